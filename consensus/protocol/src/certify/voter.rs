//! The voter: one vote per (gateway, number), ever (protocol.md 3.3, 5.1).

use super::{BatchState, Certify, Need, Place};
use crate::clocks::{Limit, Stamp};
use crate::context::Cx;
use crate::effect::Ignored;
use crate::fetch::{Early, Fetcher};
use crate::planted::{Bug, planted};
use crate::ports::Column;
use crate::stored;
use crate::table::Table;
use crate::timeouts::Wait;
use crate::verify::verified::BatchPayments;
use smt_types::batch::{Batch, BatchHeader};
use smt_types::evidence::{Evidence, SignedBatchHeader};
use smt_types::message::{Message, NodeId, VoteRefusal};
use smt_types::vote::{Vote, VotePart};
use smt_types::{Address, Amount, Bitmap, Bounded, Digest, ReplicaIndex, Seq, Signature};

impl Certify {
    /// A gateway's batch: take it in and answer it. `first`: the gateway's own vote. Returns
    /// whether the cut may go on.
    pub(crate) fn on_batch(
        &mut self,
        cx: &mut Cx<'_>,
        fetcher: &mut Fetcher,
        from: NodeId,
        (batch, payments): (Batch, BatchPayments),
        first: Option<Vote>,
        need: Need,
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
        if !is_used && gateway == cx.me() {
            // From here on this replica does not vote. But it must execute cuts that hold this
            // batch.
            cx.lost_record("a batch");
        }
        let refusal = if live.is_some() {
            None
        } else {
            self.why_no_place(cx, &batch, is_used, from == gateway || need != Need::None)
        };
        if refusal.is_some() && self.is_needed(cx, fetcher, &batch, &digest, need) {
            self.take_guest(cx, digest, batch);
            if !is_used {
                self.store_number(cx, &digest);
            }
            self.merge_early(cx, fetcher.take_early(&digest));
            return true;
        }
        if is_used && (live != Some(false) || known != Some(digest)) && !planted(Bug::RecomputeVote)
        {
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
        if let Some(reason) = refusal {
            if reason != Ignored::Full {
                fetcher.drop_hint(&digest);
            }
            cx.ignore(reason);
            return false;
        }
        // A batch that comes from somebody else, because we asked for it, is answered all the same:
        // its gateway may still wait for this vote.
        let may_vote = payments.are_verified && cx.is_working();
        if live.is_none() {
            self.take_in(cx, batch, payments, digest, Place::Window);
        }
        if let Some(first) = first {
            // Counted with ours.
            self.merge_vote(cx, first);
        }
        let early = fetcher.take_early(&digest);
        if known.is_none()
            && cx.id.is_pair_enough()
            && early.is_final(count, cx.id.committee.quorum())
        {
            // Nobody waits for this replica's vote (protocol.md 3.4).
            fetcher.drop_hint(&digest);
            cx.clocks.merge_within(cx.now, Limit::Merge, Stamp::new(lamport, dense));
            self.store_batch(cx, &digest, None);
        } else if may_vote {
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

    /// Why a batch that is not live gets no place in the window. `is_used`: its number has been
    /// answered. `is_wanted`: its gateway has sent it, or the cut names it.
    fn why_no_place(
        &self,
        cx: &Cx<'_>,
        batch: &Batch,
        is_used: bool,
        is_wanted: bool,
    ) -> Option<Ignored> {
        if is_used && !planted(Bug::RecomputeVote) {
            Some(Ignored::Known)
        } else if !is_wanted
            && !self.names_open(cx, batch, &Bitmap::from_fn(batch.header.count, |_| true))
        {
            // Otherwise a liar could fill an honest gateway's places with old batches that this
            // replica has missed.
            Some(Ignored::Decided)
        } else if self.is_overloaded(cx, batch.header.gateway) {
            Some(Ignored::Full)
        } else {
            repeats_a_slot(batch).then_some(Ignored::Unfit)
        }
    }

    /// Whether a batch without a place must come in as a guest. What only a report or a proposal
    /// names needs a certificate first, because a liar can name any number of batches.
    fn is_needed(
        &self,
        cx: &Cx<'_>,
        fetcher: &Fetcher,
        batch: &Batch,
        digest: &Digest,
        need: Need,
    ) -> bool {
        let is_certified = || {
            fetcher
                .early_certificate(digest)
                .is_some_and(|votes| self.certifies_open(cx, batch, votes))
        };
        need == Need::Decided
            || ((need == Need::Claimed || planted(Bug::TakeEveryCertifiedBatch)) && is_certified())
    }

    /// Makes a batch live. Nothing is decided here.
    pub(crate) fn take_in(
        &mut self,
        cx: &mut Cx<'_>,
        batch: Batch,
        payments: BatchPayments,
        digest: Digest,
        place: Place,
    ) {
        let header = &batch.header;
        self.numbers.entry((header.gateway, header.number)).or_insert(digest);
        if place == Place::Window {
            let load = self.load.entry(header.gateway).or_default();
            load.batches = load.batches.saturating_add(1);
            load.payments = load.payments.saturating_add(usize::from(header.count));
        }
        let mut state = BatchState::new(cx.now, batch, payments, place);
        state.prefetch(&self.slots, cx.ledger);
        let mut contested = Vec::new();
        for index in 0..state.count() {
            let Some((_, id, slot)) = state.item(index) else { continue };
            // A payment applied through another batch, or in a cut, counts as applied in this one
            // too.
            let passed = slot.seq < cx.ledger.cut_seq(&slot.payer);
            let joined = if passed { self.index.joined(cx.reader, &id) } else { None };
            if passed {
                state.passed.set(index);
            }
            let entry = self.slots.entry(slot).or_default();
            if let Some(locked) = self.locks.sleeping(cx.reader, &slot) {
                entry.lock = Some(locked.payment.id());
            }
            entry.add_position((id, digest, index));
            if entry.is_contested() || (!self.rivals.is_empty() && self.rivals.contains_key(&slot))
            {
                contested.push(slot);
            }
            if let Some((_, _, epoch)) = joined.filter(|(batch, _, _)| *batch == digest) {
                state.decided.set(index);
                state.decided_at = state.decided_at.max(epoch);
            }
            if entry.applied.is_none() && joined.is_some() {
                (entry.applied, entry.credited) = (Some(id), true);
            }
            entry.void |= passed && joined.is_none() && stored::void(cx.reader, &id).is_some();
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

    /// Whether a gateway has used up its share of the window.
    pub(crate) fn is_overloaded(&self, cx: &Cx<'_>, gateway: ReplicaIndex) -> bool {
        let load = self.load.get(&gateway).copied().unwrap_or_default();
        load.batches >= cx.id.gateway_batches()
            || load.payments >= cx.id.share_of(cx.id.params.window_payments)
    }

    /// Stores a batch under its number. Of several with one number, that is the one voted on.
    fn store_batch(&mut self, cx: &mut Cx<'_>, digest: &Digest, vote: Option<Vote>) {
        self.keep_batch(cx, digest, vote);
        self.store_number(cx, digest);
    }

    fn store_number(&self, cx: &mut Cx<'_>, digest: &Digest) {
        let Some(state) = self.batches.get(digest) else { return };
        let key = stored::number_key(
            cx.id.committee.since(),
            state.batch.header.gateway,
            state.batch.header.number,
        );
        cx.write(stored::put(Column::Number, key, digest));
    }

    pub(super) fn keep_batch(&self, cx: &mut Cx<'_>, digest: &Digest, vote: Option<Vote>) {
        let Some(state) = self.batches.get(digest) else { return };
        cx.write(stored::put(Column::Batch, digest.0.to_vec(), &(&state.batch, &vote)));
        cx.write(stored::put(Column::Live, digest.0.to_vec(), &(state.place == Place::Window)));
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
        let part =
            VotePart { replica: vote.replica, bits: vote.bits.clone(), signature: vote.signature };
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

    /// Which payments of a batch this replica accepts now, and advice for the others. Depends on
    /// the state alone.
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
            let other_lock =
                entry.and_then(|e| e.lock).filter(|lock| *lock != id && !planted(Bug::IgnoreLock));
            let in_the_way =
                || {
                    let other = self.payment_at(cx.reader, &slot, |other| *other != id);
                    Some(other.map_or(VoteRefusal::Frozen, |payment| {
                        VoteRefusal::Locked(Box::new(payment))
                    }))
                };
            let refusal = if slot.payer.shard(network.level) != cx.me().shard
                || payment.payment.network != network.id
            {
                Some(VoteRefusal::Frozen)
            } else if entry.is_some_and(|e| e.void) {
                Some(VoteRefusal::SeqPassed(next))
            } else if self.is_frozen(&slot) {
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
                match (left.after_paying(payment.payment.amount, network.limits.fee()), next.next())
                {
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

    /// Batches whose certificates explain the bits refused as certified, but for payments that `to`
    /// is known to have applied.
    fn certificates_for(
        &self,
        digest: &Digest,
        advice: &[(u16, VoteRefusal)],
        to: NodeId,
    ) -> Vec<Digest> {
        let Some(state) = self.batches.get(digest) else { return Vec::new() };
        let mut found: Vec<Digest> = advice
            .iter()
            .filter(|(_, refusal)| matches!(refusal, VoteRefusal::Certified))
            .filter_map(|(index, _)| state.item(*index))
            .filter_map(|(_, id, slot)| self.certified_position(&slot, &id))
            .filter(|(digest, index)| {
                let applied =
                    self.batches.get(digest).and_then(|state| state.applied.get(&to.replica));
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
        let Some((_, Some(vote))) = stored::batch(cx.reader, digest) else { return };
        let advice = match self.batches.contains_key(digest) {
            true => self
                .judge(cx, digest)
                .1
                .into_iter()
                .filter(|(index, _)| !vote.bits.get(*index))
                .collect(),
            false => Vec::new(),
        };
        // Not at once: two batches with one payment, each the reason why the other was refused,
        // would be answered with one another for ever.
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
            None => stored::batch(cx.reader, &other).map(|(batch, _)| batch),
        };
        if let Some(first) = stored {
            let signed =
                |b: &Batch| SignedBatchHeader { header: b.header.clone(), signature: b.signature };
            let pair = Box::new([signed(&first), signed(batch)]);
            cx.record_misbehaviour(Evidence::Batches(pair), batch.header.gateway);
        }
    }
}

/// Whether a batch has two payments at one slot. No honest gateway makes such a batch, and the work
/// for a slot grows with its payments.
fn repeats_a_slot(batch: &Batch) -> bool {
    let mut slots: Vec<_> = batch
        .payments
        .iter()
        .map(|signed| (signed.payment.seq, signed.payment.payer.as_bytes()))
        .collect();
    slots.sort_unstable();
    !smt_types::codec::ascends(&slots, |slot| *slot)
}
