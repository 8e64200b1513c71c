//! The voter: one vote per (gateway, number), ever (protocol.md 3.3, 5.1).

use super::gateway::relock_wait;
use super::{BatchState, Certify, Position};
use crate::archive;
use crate::clocks::{Limit, Stamp};
use crate::context::{Cx, Timer};
use crate::effect::Ignored;
use crate::fetch::{Early, Fetcher};
use crate::planted::{Bug, planted};
use crate::ports::Column;
use crate::table::Table;
use crate::timeouts::Wait;
use smt_types::batch::{Batch, BatchHeader};
use smt_types::evidence::{Evidence, SignedBatchHeader};
use smt_types::message::{Message, NodeId, VoteRefusal};
use smt_types::vote::{Vote, VotePart};
use smt_types::{Address, Amount, Bitmap, Bounded, Digest, ReplicaIndex, Seq, Signature};

impl Certify {
    /// A gateway's batch: take it in and answer it. `first`: the gateway's own vote. Returns whether the cut may go on.
    pub(crate) fn on_batch(
        &mut self,
        cx: &mut Cx<'_>,
        fetcher: &mut Fetcher,
        from: NodeId,
        batch: Batch,
        first: Option<Vote>,
    ) -> bool {
        let header = &batch.header;
        let digest = header.digest();
        let BatchHeader { count, lamport, dense, .. } = *header;
        let number = (header.gateway, header.number);
        let gateway = NodeId { shard: from.shard, replica: header.gateway };
        let live = self.batches.get(&digest).map(|state| state.voted);
        let known = self.numbers.get(&number).copied().or_else(|| cx.numbered(number.0, number.1));
        if let Some(other) = known.filter(|known| *known != digest) {
            self.two_batches(cx, &batch, other);
        }
        let is_used = known.is_some() || cx.is_number_deleted(number.0, number.1);
        if is_used && live.is_none() && self.is_needed(cx, fetcher, &batch, &digest) {
            // Forgotten, or another one has its number. It gets no vote, but what a quorum has certified or decided must be executed here too.
            self.take_back(cx, digest, batch);
            self.merge_early(cx, fetcher.take_early(&digest));
            return true;
        }
        if is_used && (live != Some(false) || known != Some(digest)) && !planted(Bug::RecomputeVote) {
            cx.ignore(Ignored::Known);
            if let Some(first) = first {
                // The batch had come from somebody else, without it.
                self.merge_vote(cx, first);
                self.recount(cx, digest);
                self.settle(cx);
            }
            // Only its gateway asks by sending it.
            if from.replica == gateway.replica && known == Some(digest) {
                self.answer_again(cx, gateway, &digest);
            }
            return false;
        }
        if known.is_none() && gateway == cx.me() {
            // From here on this replica does not vote. But it must execute cuts that hold this batch.
            cx.lost_record("a batch");
        }
        if known.is_none() && self.is_overloaded(cx, gateway.replica) && !self.is_needed(cx, fetcher, &batch, &digest) {
            cx.ignore(Ignored::Full);
            return false;
        }
        // A batch that comes from somebody else, because we asked for it, is answered all the same: its gateway may still wait for this vote.
        if live.is_none() {
            self.take_in(cx, batch, digest);
        }
        if let Some(first) = first {
            // Counted with ours.
            self.merge_vote(cx, first);
        }
        let early = fetcher.take_early(&digest);
        if known.is_none() && cx.id.is_pair_enough() && early.is_final(count, cx.id.committee.quorum()) {
            // Nobody waits for this replica's vote (protocol.md 3.4).
            fetcher.drop_hint(&digest);
            cx.clocks.merge_within(cx.now, Limit::Merge, Stamp::new(lamport, dense));
            self.store_batch(cx, &digest, None);
        } else if cx.is_working() {
            self.vote_on(cx, digest, gateway);
            // A batch that was final when it first came has no applied record of ours yet.
            self.dirty.insert(digest);
        } else if known.is_none() {
            self.store_batch(cx, &digest, None);
        }
        self.merge_early(cx, early);
        true
    }

    /// A batch has come: the records that came before it count now.
    fn merge_early(&mut self, cx: &mut Cx<'_>, early: Early) {
        if let Some(certificate) = early.certificate {
            self.merge_certificate(cx, certificate);
        }
        early.applied.into_values().for_each(|applied| self.merge_applied(cx, applied));
        self.settle(cx);
    }

    /// Whether a batch must be taken in although there is no room, or another one has its number: the cut names it, or a quorum has certified
    /// payments in it that are in no cut.
    fn is_needed(&self, cx: &Cx<'_>, fetcher: &Fetcher, batch: &Batch, digest: &Digest) -> bool {
        fetcher.needs(digest, |certificate| {
            self.names_open(cx, batch, &certificate.certified(batch.header.count, cx.id.committee.quorum()))
        })
    }

    /// Adds a batch to the live window. Nothing is decided here.
    pub(crate) fn take_in(&mut self, cx: &mut Cx<'_>, batch: Batch, digest: Digest) {
        let header = &batch.header;
        self.numbers.entry((header.gateway, header.number)).or_insert(digest);
        let load = self.load.entry(header.gateway).or_default();
        load.batches = load.batches.saturating_add(1);
        load.payments = load.payments.saturating_add(usize::from(header.count));
        let mut state = BatchState::new(cx.now, batch);
        state.prefetch(&self.slots, cx.ledger);
        let mut contested = Vec::new();
        for index in 0..state.count() {
            let Some((_, id, slot)) = state.item(index) else { continue };
            // A payment applied through another batch, or in a cut, counts as applied in this one too.
            let passed = slot.seq < cx.ledger.cut_seq(&slot.payer);
            let joined = if passed { self.index.joined(cx.reader, &id) } else { None };
            if passed {
                state.passed.set(index);
            }
            let entry = self.slots.entry(slot).or_default();
            entry.add_position((id, digest, index));
            if entry.is_contested() || (!self.rivals.is_empty() && self.rivals.contains_key(&slot)) {
                contested.push(slot);
            }
            if let Some((_, _, epoch)) = joined.filter(|(batch, _, _)| *batch == digest) {
                state.decided.set(index);
                state.decided_at = state.decided_at.max(epoch);
            }
            if entry.applied.is_none() && joined.is_some() {
                (entry.applied, entry.credited) = (Some(id), true);
            }
            entry.void |= passed && joined.is_none() && archive::void(cx.reader, &id).is_some();
            if entry.applied == Some(id) {
                state.applied_here.set(index);
            }
        }
        self.batches.insert(digest, state);
        for slot in contested {
            if self.known_at(&slot).len() > 1 {
                self.note_contested(cx, slot);
            }
        }
    }

    /// Whether a gateway has as much in the live window as its share of a cut allows.
    pub(crate) fn is_overloaded(&self, cx: &Cx<'_>, gateway: ReplicaIndex) -> bool {
        let load = self.load.get(&gateway).copied().unwrap_or_default();
        load.batches >= cx.id.share_of(cx.id.params.window_batches)
            || load.payments >= cx.id.share_of(cx.id.params.window_payments)
    }

    /// Stores a batch under its number. Of several with one number, that is the one voted on.
    fn store_batch(&mut self, cx: &mut Cx<'_>, digest: &Digest, vote: Option<Vote>) {
        let Some(state) = self.batches.get(digest) else { return };
        let key = archive::number_key(cx.id.committee.since(), state.batch.header.gateway, state.batch.header.number);
        self.keep_batch(cx, digest, vote);
        cx.write(archive::put(Column::Number, key, digest));
    }

    pub(super) fn keep_batch(&self, cx: &mut Cx<'_>, digest: &Digest, vote: Option<Vote>) {
        let Some(state) = self.batches.get(digest) else { return };
        cx.write(archive::put(Column::Batch, digest.0.to_vec(), &(&state.batch, &vote)));
        cx.write(archive::put(Column::Live, digest.0.to_vec(), &()));
    }

    /// Votes on a live batch. Batch and vote are one synced record, and the vote leaves after it.
    pub(crate) fn vote_on(&mut self, cx: &mut Cx<'_>, digest: Digest, gateway: NodeId) {
        let Some(state) = self.batches.get(&digest) else { return };
        let header = state.batch.header.clone();
        let stamp = Stamp::new(header.lamport, header.dense);
        let (bits, advice) = if cx.clocks.check(cx.now, Limit::Vote, stamp).is_none() {
            (Bitmap::zeros(header.count), vec![(0, VoteRefusal::Clock)])
        } else {
            cx.clocks.merge_within(cx.now, Limit::Merge, stamp);
            self.judge(cx, &digest)
        };
        let mut vote = Vote {
            committee: header.committee,
            gateway: header.gateway,
            number: header.number,
            header: digest,
            replica: cx.me().replica,
            bits,
            signature: Signature([0; 64]),
        };
        vote.signature = cx.id.signer.sign(&vote.digest());
        self.lock(cx, &digest, &vote.bits);
        self.store_batch(cx, &digest, Some(vote.clone()));
        if !planted(Bug::SkipVoteSync) {
            cx.sync();
        }
        let part = VotePart { replica: vote.replica, bits: vote.bits.clone(), signature: vote.signature };
        if let Some(state) = self.batches.get_mut(&digest) {
            state.voted = true;
            state.votes.insert(vote.replica, part);
        }
        if gateway != cx.me() {
            let held = self.certificates_for(&digest, &advice, gateway);
            self.send_vote(cx, gateway, vote, advice, &held);
        }
        self.recount(cx, digest);
    }

    /// Which payments of a batch this replica accepts now, and advice for the others. Depends on the state alone.
    fn judge(&self, cx: &Cx<'_>, digest: &Digest) -> (Bitmap, Vec<(u16, VoteRefusal)>) {
        let Some(state) = self.batches.get(digest) else { return (Bitmap::zeros(0), Vec::new()) };
        let mut bits = Bitmap::zeros(state.count());
        let mut advice = Vec::new();
        // Per payer: next seq and money left, as far as this batch has been accepted.
        let mut runs: Table<Address, (Seq, Amount)> = Table::new();
        runs.reserve(state.slots.len());
        let network = &cx.id.network;
        for index in 0..state.count() {
            let Some((payment, id, slot)) = state.item(index) else { continue };
            let (next, left) = runs.get(&slot.payer).copied().unwrap_or_else(|| {
                let live = cx.ledger.account(&slot.payer).unwrap_or_default();
                (live.next_seq, live.balance)
            });
            let entry = self.slots.get(&slot);
            let other_lock = entry.and_then(|e| e.lock).filter(|lock| *lock != id && !planted(Bug::IgnoreLock));
            let in_the_way = || {
                let other = self.payment_at(&slot, |other| *other != id);
                Some(other.map_or(VoteRefusal::Frozen, |payment| VoteRefusal::Locked(Box::new(payment))))
            };
            let refusal = if slot.payer.shard(network.level) != cx.me().shard || payment.payment.network != network.id {
                Some(VoteRefusal::Frozen)
            } else if entry.is_some_and(|e| e.void) {
                Some(VoteRefusal::SeqPassed(next))
            } else if self.is_frozen(&slot) || self.is_settled_otherwise(&slot, &id) {
                Some(VoteRefusal::Frozen)
            } else if entry.is_some_and(|e| e.certified == Some(id) || e.applied == Some(id)) {
                Some(VoteRefusal::Certified)
            } else if entry.is_some_and(|e| e.forked || e.certified.is_some()) {
                in_the_way()
            } else if slot.seq < next {
                Some(VoteRefusal::SeqPassed(next))
            } else if slot.seq > next {
                Some(VoteRefusal::SeqTooHigh(next))
            } else if other_lock.is_some() {
                in_the_way()
            } else if payment.payment.check_form(&slot.payer).is_err() {
                Some(VoteRefusal::Frozen)
            } else {
                match (left.after_paying(payment.payment.amount, network.limits.fee()), next.next()) {
                    (Some(rest), Some(after)) => {
                        runs.insert(slot.payer, (after, rest));
                        bits.set(index);
                        None
                    }
                    _ => Some(VoteRefusal::Unfunded),
                }
            };
            advice.extend(refusal.map(|refusal| (index, refusal)));
        }
        (bits, advice)
    }

    /// Locks the slots that a vote of ours accepts, and arms a timer for those that get no certificate.
    pub(crate) fn lock(&mut self, cx: &mut Cx<'_>, digest: &Digest, bits: &Bitmap) {
        let Certify { batches, slots, .. } = self;
        let Some(state) = batches.get_mut(digest) else { return };
        // Older batches with the same payments.
        let mut older: Vec<Position> = Vec::new();
        for index in bits.iter() {
            let Some((_, id, slot)) = state.item(index) else { continue };
            let entry = slots.entry(slot).or_default();
            if entry.lock.is_none_or(|lock| lock == id) || planted(Bug::IgnoreLock) {
                entry.lock = Some(id);
                state.locked.set(index);
                let others = entry.positions.iter().filter(|(other, batch, _)| *other == id && batch != digest);
                older.extend(others.map(|(_, batch, index)| (*batch, *index)));
            }
        }
        if state.locked.is_empty() {
            return;
        }
        let mut relocks = state.relocks;
        for (batch, index) in older {
            if let Some(state) = batches.get_mut(&batch).filter(|state| state.locked.get(index)) {
                state.locked.clear(index);
                relocks = relocks.max(state.relocks);
            }
        }
        if let Some(state) = batches.get_mut(digest) {
            state.relocks = relocks;
        }
        cx.arm(relock_wait(cx, digest, relocks), Timer::Locks(*digest));
    }

    /// Batches whose certificates explain the bits refused as certified, but for payments that `to` is known to have applied.
    fn certificates_for(&self, digest: &Digest, advice: &[(u16, VoteRefusal)], to: NodeId) -> Vec<Digest> {
        let Some(state) = self.batches.get(digest) else { return Vec::new() };
        let mut found: Vec<Digest> = advice
            .iter()
            .filter(|(_, refusal)| matches!(refusal, VoteRefusal::Certified))
            .filter_map(|(index, _)| state.item(*index))
            .filter_map(|(_, id, slot)| self.certified_position(&slot, &id))
            .filter(|(digest, index)| {
                let applied = self.batches.get(digest).and_then(|state| state.applied.get(&to.replica));
                applied.is_none_or(|record| !record.bits.get(*index))
            })
            .map(|(digest, _)| digest)
            .collect();
        found.sort_unstable();
        found.dedup();
        found
    }

    fn send_vote(
        &self,
        cx: &mut Cx<'_>,
        gateway: NodeId,
        vote: Vote,
        advice: Vec<(u16, VoteRefusal)>,
        certificates: &[Digest],
    ) {
        cx.send(gateway, Message::Vote(Box::new(vote), Bounded::truncated(advice)));
        for digest in certificates {
            self.send_certificate(cx, gateway, digest);
        }
    }

    /// The batch has been answered before: the same bytes go out again.
    fn answer_again(&mut self, cx: &mut Cx<'_>, gateway: NodeId, digest: &Digest) {
        if gateway == cx.me() {
            return;
        }
        let Some((_, Some(vote))) = archive::batch(cx.reader, digest) else { return };
        let advice = match self.batches.contains_key(digest) {
            true => self.judge(cx, digest).1.into_iter().filter(|(index, _)| !vote.bits.get(*index)).collect(),
            false => Vec::new(),
        };
        // Not at once: two batches with one payment, each the reason why the other was refused, would be answered with one another for ever.
        let again = cx.wait_us(Wait::Answer);
        let due = self.batches.get_mut(digest).is_some_and(|state| {
            let due = cx.now >= state.reasons_at.saturating_add(again);
            state.reasons_at = if due { cx.now } else { state.reasons_at };
            due
        });
        let held = if due { self.certificates_for(digest, &advice, gateway) } else { Vec::new() };
        self.send_vote(cx, gateway, vote, advice, &held);
    }

    /// A gateway has signed two batches with one number.
    fn two_batches(&mut self, cx: &mut Cx<'_>, batch: &Batch, other: Digest) {
        let stored = match self.batches.get(&other) {
            Some(state) => Some(state.batch.clone()),
            None => archive::batch(cx.reader, &other).map(|(batch, _)| batch),
        };
        if let Some(first) = stored {
            let signed = |b: &Batch| SignedBatchHeader { header: b.header.clone(), signature: b.signature };
            let pair = Box::new([signed(&first), signed(batch)]);
            cx.record_misbehaviour(Evidence::Batches(pair), batch.header.gateway);
        }
    }
}
