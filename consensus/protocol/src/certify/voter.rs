//! The voter's role: it receives batches and votes on their payments (protocol.md 3.3, 5.1). See
//! [`crate::certify`] for the window, locks and the states of a slot.
//!
//! A gateway numbers its batches, and a voter votes at most once per (gateway, batch number), even
//! across restarts. A vote is sent with *advice*: unsigned reasons for the payments that the voter
//! refuses.

use super::slots::SlotState;
use super::{BatchState, Certify};
use crate::clocks::{Limit, Stamp};
use crate::context::Cx;
use crate::effect::Ignored;
use crate::fetch::{Early, Fetcher};
use crate::planted::{Bug, planted};
use crate::ports::Known;
use crate::table::Table;
use crate::timeouts::Wait;
use crate::verify::verified::BatchPayments;
use crate::{invariant, stored};
use smt_types::batch::{Batch, BatchHeader};
use smt_types::evidence::{Evidence, SignedBatchHeader};
use smt_types::message::{Message, NodeId, VoteRefusal};
use smt_types::vote::Vote;
use smt_types::{
    Address, Amount, Bitmap, Bounded, Digest, ReplicaIndex, RequestId, Seq, Signature,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum BatchOutcome {
    /// This replica has not voted on the batch yet. The batch enters the window, unless it is there
    /// already, and gets our vote if we are allowed to sign.
    New,
    Duplicate,
    /// The gateway has used this batch's number for another batch, or the number has been pruned so
    /// that we cannot tell. This replica may have voted on a batch with that number, so it must not
    /// vote on this one (rule "one-vote" in protocol.md).
    Conflicting,
    Refused(Ignored),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum NumberUse {
    Unused,
    ThisBatch,
    /// The number belongs to another batch, so the gateway has equivocated.
    OtherBatch,
    /// The number is so old that its record may have been pruned.
    Pruned,
}

struct Received {
    batch: Batch,
    payments: BatchPayments,
    digest: Digest,
    gateway: NodeId,
    gateway_vote: Option<Vote>,
    is_from_gateway: bool,
    number: NumberUse,
}

impl Certify {
    /// Handles a batch from its gateway or a peer. Returns whether the batch is new, so that the
    /// cut in progress may have been waiting for it.
    pub(crate) fn on_batch(
        &mut self,
        cx: &mut Cx<'_>,
        fetcher: &mut Fetcher,
        from: NodeId,
        (batch, payments): (Batch, BatchPayments),
        gateway_vote: Option<Vote>,
    ) -> bool {
        let digest = batch.header.digest();
        let gateway = NodeId { shard: from.shard, replica: batch.header.gateway };
        let number = self.check_number(cx, &batch.header, batch.signature);
        let is_from_gateway = from == gateway;
        let received =
            Received { batch, payments, digest, gateway, gateway_vote, is_from_gateway, number };
        let outcome = self.classify(cx, &received);
        match outcome {
            BatchOutcome::New => self.on_new_batch(cx, fetcher, received),
            BatchOutcome::Duplicate => self.on_duplicate_batch(cx, received),
            BatchOutcome::Conflicting => self.ignore_batch(cx, digest, received.gateway_vote),
            BatchOutcome::Refused(reason) => {
                // Keep fetching the batch only if it was refused for lack of room.
                if reason != Ignored::Full {
                    fetcher.drop_hint(&digest);
                }
                cx.ignore(reason);
            }
        }
        outcome == BatchOutcome::New
    }

    fn check_number(
        &self,
        cx: &mut Cx<'_>,
        header: &BatchHeader,
        signature: Signature,
    ) -> NumberUse {
        let BatchHeader { gateway, number, .. } = *header;
        let live = self.numbers.get(&(gateway, number)).copied();
        match live.or_else(|| cx.numbered(gateway, number)) {
            Some(known) if known == header.digest() => NumberUse::ThisBatch,
            Some(other) => {
                if let Some((first, _)) = stored::BATCHES.get(cx.reader, other) {
                    let pair = [(first.header, first.signature), (header.clone(), signature)]
                        .map(|(header, signature)| SignedBatchHeader { header, signature });
                    cx.record_misbehaviour(Evidence::Batches(Box::new(pair)), gateway);
                }
                NumberUse::OtherBatch
            }
            None if cx.is_number_deleted(gateway, number) => NumberUse::Pruned,
            None => {
                // If the batch has our own signature, our store has lost it.
                if gateway == cx.me().replica {
                    cx.lost_record("a batch");
                }
                NumberUse::Unused
            }
        }
    }

    pub(super) fn reserve_number(
        &self,
        cx: &mut Cx<'_>,
        header: &BatchHeader,
        signature: Signature,
    ) {
        if self.check_number(cx, header, signature) == NumberUse::Unused {
            store_number(cx, header, &header.digest());
        }
    }

    /// Decides what to do with a received batch, without changing anything. Only the outcome `New`
    /// leads to a vote, so this is what enforces one vote per (gateway, number).
    fn classify(&self, cx: &Cx<'_>, received: &Received) -> BatchOutcome {
        let Received { ref batch, digest, is_from_gateway, number, .. } = *received;
        let live = self.batches.get(&digest);
        let refusal = if live.is_some() {
            None
        } else {
            self.why_no_place(cx, batch, number != NumberUse::Unused, is_from_gateway)
        };
        // A batch is live without our vote if, for example, it arrived while we could not sign.
        let awaits_our_vote = live.is_some_and(|state| !state.voted);
        let admission = refusal.map_or(BatchOutcome::New, BatchOutcome::Refused);
        match number {
            NumberUse::Unused => admission,
            NumberUse::ThisBatch if awaits_our_vote => BatchOutcome::New,
            NumberUse::ThisBatch => BatchOutcome::Duplicate,
            NumberUse::OtherBatch | NumberUse::Pruned => BatchOutcome::Conflicting,
        }
    }

    /// Puts a batch into the window and votes on it, unless it is final already or this replica may
    /// not sign. A batch that a peer has passed on gets a vote too, because its gateway may still
    /// be waiting for one.
    fn on_new_batch(&mut self, cx: &mut Cx<'_>, fetcher: &mut Fetcher, received: Received) {
        let Received { batch, payments, digest, gateway, gateway_vote, number, .. } = received;
        let BatchHeader { count, lamport, dense, .. } = batch.header;
        let may_vote = payments.are_verified && cx.is_working();
        let is_first_copy = matches!(number, NumberUse::Unused | NumberUse::Pruned);
        if !self.batches.contains_key(&digest) {
            self.make_live(cx, batch, payments, digest);
        }
        if let Some(vote) = gateway_vote {
            self.merge_vote(cx, vote);
        }
        let early = fetcher.take_early(&digest);
        let is_final_without_us = is_first_copy
            && cx.id.is_pair_enough()
            && early.is_final(count, cx.id.committee.quorum());
        if is_final_without_us {
            // The other two replicas of the triad have made the batch final, so neither is waiting
            // for our vote (protocol.md 3.4). Just stop fetching the batch, advance our clocks past
            // its stamp, and store it without a vote.
            fetcher.drop_hint(&digest);
            cx.clocks.merge_within(cx.now, Limit::Merge, Stamp::new(lamport, dense));
            self.store_batch(cx, &digest, None);
        } else if may_vote {
            self.vote_on(cx, digest, gateway);
            // We skipped the applied record if an earlier copy of the batch arrived when it was
            // final already.
            self.dirty.insert(digest);
        } else if is_first_copy {
            self.store_batch(cx, &digest, None);
        }
        self.merge_early(cx, early);
    }

    fn on_duplicate_batch(&mut self, cx: &mut Cx<'_>, received: Received) {
        let Received { digest, gateway, gateway_vote, is_from_gateway, .. } = received;
        self.ignore_batch(cx, digest, gateway_vote);
        // A duplicate from the batch's gateway means that our vote was lost, so resend it.
        if is_from_gateway {
            self.resend_vote(cx, gateway, &digest);
        }
    }

    /// Ignores a batch that must not get a new vote, but counts the gateway's vote that came with
    /// it. That vote may be new, because a copy of the batch that a peer passes on comes without
    /// the gateway's vote.
    fn ignore_batch(&mut self, cx: &mut Cx<'_>, digest: Digest, gateway_vote: Option<Vote>) {
        cx.ignore(Ignored::Known);
        if let Some(vote) = gateway_vote {
            self.merge_vote(cx, vote);
            self.recount(cx, digest);
            self.settle(cx);
        }
    }

    fn merge_early(&mut self, cx: &mut Cx<'_>, early: Early) {
        if let Some(certificate) = early.certificate {
            self.merge_certificate(cx, certificate);
        }
        early.applied.into_values().for_each(|applied| self.merge_applied(cx, applied));
        self.settle(cx);
    }

    /// Returns why a batch gets no place in the window, if so. `is_used` means that its number has
    /// been seen before.
    fn why_no_place(
        &self,
        cx: &Cx<'_>,
        batch: &Batch,
        is_used: bool,
        is_from_gateway: bool,
    ) -> Option<Ignored> {
        if is_used {
            Some(Ignored::Known)
        } else if !is_from_gateway
            && batch.payments.iter().all(|signed| cx.is_passed(&signed.payment.slot()))
        {
            // Cuts have passed all of the batch's slots, so it is of no use. If such batches were
            // admitted, a Byzantine replica could replay an honest gateway's old batches that we
            // have missed, and so fill that gateway's share of the window.
            Some(Ignored::Decided)
        } else if self.is_window_full(cx, batch.header.gateway) && !planted(Bug::OverfillWindow) {
            Some(Ignored::Full)
        } else {
            repeats_a_slot(batch).then_some(Ignored::Unfit)
        }
    }

    /// Makes a batch live, without voting on it or storing it.
    ///
    /// The slots may have a history already. So this also reloads their stored locks, marks the
    /// payments that other live batches have applied, and detects contested slots.
    pub(crate) fn make_live(
        &mut self,
        cx: &mut Cx<'_>,
        batch: Batch,
        payments: BatchPayments,
        digest: Digest,
    ) {
        let header = &batch.header;
        self.numbers.entry((header.gateway, header.number)).or_insert(digest);
        let load = self.load.entry(header.gateway).or_default();
        load.batches = load.batches.saturating_add(1);
        load.payments = load.payments.saturating_add(usize::from(header.count));
        let page = self.slots.add_page(&payments.slots);
        let mut state = BatchState::new(cx, batch, payments, page);
        let mut contested = Vec::new();
        for index in 0..state.count() {
            let Some((_, id, slot)) = state.item(index) else { continue };
            let passed = state.is_passed(cx.ledger, index);
            if passed {
                state.passed.set(index);
            }
            let entry = self.slots.of_mut((page, index));
            if let Some(locked) = self.locks.stored_payment(cx.reader, &slot) {
                entry.lock = Some(locked.payment.id());
            }
            entry.add_position((id, digest, index));
            if entry.is_contested() || (!self.rivals.is_empty() && self.rivals.contains_key(&slot))
            {
                contested.push(slot);
            }
            entry.void |= passed && stored::VOIDS.get(cx.reader, id).is_some();
            // A payment applied through another batch counts as applied in this one too.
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

    /// Returns whether a gateway has used up its equal share of the window.
    pub(crate) fn is_window_full(&self, cx: &Cx<'_>, gateway: ReplicaIndex) -> bool {
        let load = self.load.get(&gateway).copied().unwrap_or_default();
        load.batches >= cx.id.gateway_batches()
            || load.payments >= cx.id.share_of(cx.id.params.window_payments)
    }

    fn store_batch(&self, cx: &mut Cx<'_>, digest: &Digest, vote: Option<&Vote>) {
        let Some(state) = self.batches.get(digest) else { return };
        cx.write(stored::put_batch(digest, &state.batch, vote));
        cx.write(stored::LIVE.put(*digest, &None));
        store_number(cx, &state.batch.header, digest);
    }

    /// Votes on a live batch. The batch and the vote are synced as one record before the vote is
    /// sent.
    pub(crate) fn vote_on(&mut self, cx: &mut Cx<'_>, digest: Digest, gateway: NodeId) {
        let Some(state) = self.batches.get(&digest) else { return };
        let header = state.batch.header.clone();
        let stamp = Stamp::new(header.lamport, header.dense);
        // The limit for advancing our clocks is half of that for voting, so that peers still vote
        // for what we stamp next.
        let (bits, advice) = if cx.clocks.check(cx.now, Limit::Vote, stamp).is_none() {
            (Bitmap::zeros(header.count), vec![(0, VoteRefusal::Clock)])
        } else {
            cx.clocks.merge_within(cx.now, Limit::Merge, stamp);
            self.judge(cx, &digest)
        };
        invariant!(
            !state.voted && self.numbers.get(&(header.gateway, header.number)) == Some(&digest),
            "batch {} of gateway {} gets a second vote",
            header.number,
            header.gateway
        );
        for index in bits.iter() {
            let Some((_, id, slot)) = state.item(index) else { continue };
            let lock = self.slots.of((state.page, index)).lock;
            invariant!(lock.is_none_or(|lock| lock == id), "{id} breaks the lock on {slot:?}");
            invariant!(!self.frozen.contains(&slot), "{id} gets a vote at the frozen {slot:?}");
        }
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
        self.store_batch(cx, &digest, Some(&vote));
        if !planted(Bug::SkipVoteSync) {
            cx.sync();
        }
        if let Some(state) = self.batches.get_mut(&digest) {
            state.voted = true;
            state.votes.add(vote.clone().into());
        }
        if gateway == cx.me() {
            self.note_spent_ids(cx, gateway.replica, &digest, &advice);
        } else {
            let certified_in = self.certificates_for(&digest, &advice, gateway);
            self.send_vote(cx, gateway, vote, advice, &certified_in);
        }
        self.recount(cx, digest);
    }

    /// Decides which payments of a batch this replica accepts (protocol.md 3.3). Returns their
    /// bits, and the reason for each refusal.
    fn judge(&self, cx: &Cx<'_>, digest: &Digest) -> (Bitmap, Vec<(u16, VoteRefusal)>) {
        let Some(state) = self.batches.get(digest) else { return (Bitmap::zeros(0), Vec::new()) };
        let mut bits = Bitmap::zeros(state.count());
        let mut advice = Vec::new();
        // Each payer's next seq and remaining balance, after the payments of this batch that have
        // been accepted so far.
        let mut runs: Table<Address, (Seq, Amount)> = Table::new();
        runs.reserve(state.slots.len());
        // The request ids of those payments.
        let mut accepted: Table<(Address, RequestId), ()> = Table::new();
        accepted.reserve(state.slots.len());
        for index in 0..state.count() {
            let Some(known @ Known { slot, payment, .. }) = state.known(index) else { continue };
            let run = runs.get(&slot.payer).copied();
            let before = run.unwrap_or_else(|| {
                let live = cx.ledger.standing(known.payer()).live.unwrap_or_default();
                (live.next_seq, live.balance)
            });
            let used = payment.used_id();
            // Never vote for a payer's second payment with one id (rule "once" in protocol.md).
            let is_spent = || {
                let is_accepted = |id| accepted.contains_key(&(slot.payer, id));
                (run.is_some() && (is_accepted(used) || is_accepted(used.revoked())))
                    || self.requests.refuses(cx, known.payer(), payment).is_some()
            };
            match self.judge_payment(cx, known, self.slots.of((state.page, index)), before) {
                Ok(_) if is_spent() => advice.push((index, VoteRefusal::SpentId)),
                Ok(after) => {
                    if !used.is_nil() && !planted(Bug::IgnoreIdsInBatch) {
                        accepted.insert((slot.payer, used), ());
                    }
                    runs.insert(slot.payer, after);
                    bits.set(index);
                }
                Err(refusal) => advice.push((index, refusal)),
            }
        }
        (bits, advice)
    }

    /// Decides whether this replica accepts one payment, given its payer's next seq and balance.
    ///
    /// Returns the seq and balance after the payment, or the reason for refusing it. `VoteRefusal`
    /// has no variant for a payment that could never be valid, so such a payment is refused as
    /// `Frozen`.
    fn judge_payment(
        &self,
        cx: &Cx<'_>,
        Known { slot, id, payment, .. }: Known<'_>,
        entry: &SlotState,
        (next, balance): (Seq, Amount),
    ) -> Result<(Seq, Amount), VoteRefusal> {
        let network = &cx.id.network;
        let is_for_this_shard =
            slot.payer.shard(network.level) == cx.me().shard && payment.network == network.id;
        if !is_for_this_shard {
            return Err(VoteRefusal::Frozen);
        }
        if entry.void {
            return Err(VoteRefusal::SeqPassed(next));
        }
        if self.is_frozen(&slot) {
            return Err(VoteRefusal::Frozen);
        }
        if entry.certified == Some(id) || entry.applied == Some(id) {
            return Err(VoteRefusal::Certified);
        }
        let conflict = || {
            let other = self.payment_at(cx.reader, &slot, |other| *other != id);
            other.map_or(VoteRefusal::Frozen, |other| VoteRefusal::Locked(Box::new(other)))
        };
        if entry.forked || entry.certified.is_some() {
            return Err(conflict());
        }
        if slot.seq < next {
            return Err(VoteRefusal::SeqPassed(next));
        }
        if slot.seq > next {
            return Err(VoteRefusal::SeqTooHigh(next));
        }
        // Never vote for two payments at one slot. Any two quorums share an honest voter, so this
        // is what keeps both from being certified (rule "lock" in protocol.md).
        let is_other_locked = entry.lock.is_some_and(|lock| lock != id);
        if is_other_locked && !planted(Bug::IgnoreLock) {
            return Err(conflict());
        }
        if payment.check_form(&slot.payer).is_err() {
            return Err(VoteRefusal::Frozen);
        }
        // Without fees, a key that has no account could afford a cancellation. No cut could free
        // its lock, because only the slots of accounts can be contested.
        if payment.amount == Amount::ZERO && cx.ledger.account(&slot.payer).is_none() {
            return Err(VoteRefusal::Unfunded);
        }
        let rest = balance.after_paying(payment.amount, network.limits.fee());
        next.next().zip(rest).ok_or(VoteRefusal::Unfunded)
    }

    /// Returns the digests of the batches whose certificates the gateway `to` lacks.
    ///
    /// We refuse a payment of the batch `digest` if it is certified already, usually in another
    /// batch. The gateway needs that certificate to apply the payment, unless its applied record
    /// shows that it has done so.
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

    /// Sends our vote to the gateway, and then the `certificates` which prove that payments that we
    /// refused are certified already.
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

    /// Resends our stored vote on a batch to its gateway. The vote is never recomputed, because it
    /// might turn out differently. The reasons for our refusals are recomputed, which is safe
    /// because they are not signed.
    fn resend_vote(&mut self, cx: &mut Cx<'_>, gateway: NodeId, digest: &Digest) {
        if gateway == cx.me() {
            return;
        }
        let Some((_, Some(vote))) = stored::BATCHES.get(cx.reader, *digest) else { return };
        let advice = match self.batches.contains_key(digest) {
            true => self
                .judge(cx, digest)
                .1
                .into_iter()
                .filter(|(index, _)| !vote.bits.get(*index))
                .collect(),
            false => Vec::new(),
        };
        // Limit how often we send the certificates that explain our refusals. Each is sent with its
        // batch, and receiving that batch can make the peer resend a vote in turn. If two batches
        // share a payment and each explains a refusal in the other, they would be sent back and
        // forth for ever.
        let interval_us = cx.wait_us(Wait::Answer);
        let due = self.batches.get_mut(digest).is_some_and(|state| {
            let due = cx.now >= state.reasons_at.saturating_add(interval_us);
            state.reasons_at = if due { cx.now } else { state.reasons_at };
            due
        });
        let certified_in =
            if due { self.certificates_for(digest, &advice, gateway) } else { Vec::new() };
        self.send_vote(cx, gateway, vote, advice, &certified_in);
    }
}

/// Returns whether a batch has two payments at one slot. No honest gateway makes such a batch, and
/// it is refused because the work for a slot grows with the number of its payments.
fn repeats_a_slot(batch: &Batch) -> bool {
    let mut slots: Vec<_> = batch
        .payments
        .iter()
        .map(|signed| (signed.payment.seq, signed.payment.payer.as_bytes()))
        .collect();
    slots.sort_unstable();
    !smt_types::codec::ascends(&slots, |slot| *slot)
}

fn store_number(cx: &mut Cx<'_>, header: &BatchHeader, digest: &Digest) {
    let key = (cx.id.committee.since(), header.gateway, header.number);
    cx.write(stored::NUMBERS.put(key, digest));
}
