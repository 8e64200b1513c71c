//! The gateway's role: it admits clients' payments to its mempool, batches them, collects votes,
//! and retries the payments that missed their quorum (protocol.md 3.1 to 3.3).
//!
//! A payment passes through `on_submit`, `on_flush_timer`, `on_vote` and `Certify::settle`. It is
//! [held](super::mempool) while it is outside its payer's funded run. If a payment waits too long,
//! the gateway gives it up: it drops the payment and notifies the client.
//!
//! See [`crate::certify`] for the states of a slot. `cx.arm` starts a timer, whose handler is named
//! after it: `Timer::Batch` runs `on_batch_timer`, and so on.

use super::mempool::{Funds, Pending};
use super::thrifty::Spared;
use super::{BatchState, Certify, RETRY_DOUBLINGS};
use crate::clocks::Stamp;
use crate::context::{Cx, Timer};
use crate::effect::{Effect, Event, Ignored, Reject, Stage, Token};
use crate::planted::{Bug, planted};
use crate::ports::{Ledger, Reader};
use crate::requests::Spent;
use crate::timeouts::Wait;
use crate::verify::verified::{BatchPayments, Submission, Verified};
use crate::{invariant, pacing, stored};
use smt_types::batch::{self, Batch, BatchHeader};
use smt_types::message::{Message, VoteRefusal};
use smt_types::vote::{Vote, VotePart};
use smt_types::{
    Address, BatchNumber, Bounded, Digest, Payment, PaymentId, ReplicaIndex, SignedPayment, Slot,
};
use std::collections::BTreeSet;

/// The maximum number of times that a batch or its certificate is retransmitted to replicas that
/// have not answered. After that, those replicas get the batch's payments with the cut.
const RESENDS: u32 = 8;

/// The cap on the wait before a batch is first retransmitted, however slowly the voters have been
/// answering, in microseconds.
const RESEND_DELAY_US_MAX: u64 = 3_200_000;

/// Each unanswered batch, up to this many, delays our next batch.
const UNANSWERED_COUNTED_MAX: usize = 64;

type Chosen = (SignedPayment, PaymentId, Slot);

impl Certify {
    /// Admits or refuses a client's payment, and replies. A known payment is answered with its
    /// current stage.
    pub(crate) fn on_submit(
        &mut self,
        cx: &mut Cx<'_>,
        token: Token,
        payment: Verified<Submission>,
    ) {
        let (payment, id, slot) = payment.into_inner().into_parts();
        let answer = match self.stage_of(cx.reader, cx.ledger, &slot, &id) {
            Some(stage) => Ok(stage),
            None => self.admit(cx, &payment, &id, slot).map(|()| {
                self.enqueue(cx, payment, id, slot, 0);
                Stage::Received
            }),
        };
        cx.out(Effect::Reply(token, id, answer));
    }

    /// Returns the stage of a payment that is in memory or void. It does not search the index,
    /// because anybody could make the core do that for free.
    pub(crate) fn stage_of(
        &self,
        reader: &dyn Reader,
        ledger: &dyn Ledger,
        slot: &Slot,
        id: &PaymentId,
    ) -> Option<Stage> {
        // A payment can be in a cut only if its seq is below the payer's next seq as of the newest
        // cut. Checking this first means that only late resubmissions cost a disk read.
        let is_passed = slot.seq < ledger.cut_seq(&slot.payer);
        if is_passed && self.slots.get(slot).is_some_and(|entry| entry.applied == Some(*id)) {
            return Some(Stage::Snapshotted);
        }
        if is_passed && stored::VOIDS.get(reader, *id).is_some() {
            return Some(Stage::Void);
        }
        if self.is_final(slot, id) {
            return Some(Stage::Final);
        }
        if self.slots.get(slot).is_some_and(|e| e.certified == Some(*id)) {
            return Some(Stage::Certified);
        }
        self.mempool.get(slot).filter(|pending| pending.id == *id).map(|_| Stage::Received)
    }

    /// Checks whether a payment may enter the mempool.
    pub(super) fn admit(
        &self,
        cx: &Cx<'_>,
        payment: &SignedPayment,
        id: &PaymentId,
        slot: Slot,
    ) -> Result<(), Reject> {
        let (body, network) = (&payment.payment, &cx.id.network);
        if let Some(reason) = cx.why_not_voting() {
            return Err(Reject::NotVoting(reason));
        }
        if body.network != network.id {
            return Err(Reject::WrongNetwork { got: body.network.0, want: network.id.0 });
        }
        let home = slot.payer.shard(network.level);
        if home != cx.me().shard {
            return Err(Reject::WrongShard { home, here: cx.me().shard });
        }
        body.check_form(&slot.payer)?;
        let live = cx.ledger.account(&slot.payer).ok_or(Reject::UnknownAccount)?;
        if slot.seq < live.next_seq {
            return Err(Reject::SeqTooLow { got: slot.seq, next: live.next_seq });
        }
        let ahead = cx.id.params.hold_per_payer;
        if slot.seq.0.saturating_sub(live.next_seq.0) > ahead {
            return Err(Reject::SeqTooHigh { got: slot.seq, next: live.next_seq, ahead });
        }
        if let Some(reject) = self.spent_id(cx, body, id, &slot) {
            return Err(reject);
        }
        let queued = self.mempool.get(&slot).map(|pending| pending.id);
        // A lock that we have given up stays until a cut voids its slot, which takes a rival.
        let is_retried = |lock: &PaymentId| self.locks.refused_at(&slot.payer, lock).is_none();
        let held = self.slots.get(&slot).and_then(|e| e.certified.or(e.lock.filter(is_retried)));
        let other = queued.or(held);
        if let Some(other) = other.filter(|other| other != id) {
            return Err(Reject::SeqConflict { seq: slot.seq, other });
        }
        // A full mempool still has a few reserved places, so that busy payers cannot shut out the
        // others. A payment qualifies if it can be batched at once and its payer has not paid since
        // the newest cut.
        let max = cx.id.params.hold_max;
        let is_held = || self.mempool.would_hold(&slot.payer, payment, self.funds(cx, slot.payer));
        let qualifies_for_reserve = || slot.seq == cx.ledger.cut_seq(&slot.payer) && !is_held();
        let is_full = self.mempool.room(max) == 0
            && !(qualifies_for_reserve() && self.mempool.has_reserve_for(&slot.payer, max));
        if is_full || (!self.mempool.may_hold(max) && is_held()) {
            return Err(Reject::Overloaded { held: self.mempool.len() });
        }
        Ok(())
    }

    fn spent_id(
        &self,
        cx: &Cx<'_>,
        payment: &Payment,
        id: &PaymentId,
        slot: &Slot,
    ) -> Option<Reject> {
        // Believe our peers' refusals only for a while. An id that they had applied may have been
        // voided since, and a liar may have been among them.
        let is_recent = |at: &u64| cx.now.saturating_sub(*at) < cx.id.params.expire_us;
        let refused = self.locks.refused_at(&slot.payer, id).filter(is_recent);
        let own = self.requests.refuses(cx, slot.payer.into(), payment);
        Some(match own.or(refused.map(|_| Spent::TooOld))? {
            Spent::By(by) => Reject::IdUsed { id: payment.request, by },
            Spent::TooOld => Reject::IdTooOld { id: payment.request },
        })
    }

    /// Puts an admitted payment into the mempool, to be batched no earlier than `not_before`.
    pub(super) fn enqueue(
        &mut self,
        cx: &mut Cx<'_>,
        payment: SignedPayment,
        id: PaymentId,
        slot: Slot,
        not_before: u64,
    ) {
        let (since, refused_by) = (cx.now, BTreeSet::new());
        let pending =
            Pending { payment, id, since, not_before, tries: 0, in_batch: false, refused_by };
        let wait = cx.id.params.hold_us;
        // One timer serves all payments that await their first check.
        if self.mempool.first_wait().is_none() {
            cx.arm(wait, Timer::Waits);
        }
        self.mempool.insert(slot, pending, cx.now.saturating_add(wait));
        self.line_up(cx, slot.payer);
        let is_funded = self.mempool.is_funded(&slot);
        self.mempool.fresh = self.mempool.fresh.saturating_add(usize::from(is_funded));
        self.mempool.flight.note_arrival();
        if self.mempool.fresh == usize::from(cx.id.params.batch_max) {
            // Enough payments for a full batch have arrived, and a full batch does not wait for
            // votes.
            self.flush_if_delayed(cx);
        }
    }

    fn funds(&self, cx: &Cx<'_>, payer: Address) -> Funds {
        let live = cx.ledger.account(&payer).unwrap_or_default();
        let (next, fee) = (Slot { payer, seq: live.next_seq }, cx.id.network.limits.fee());
        let is_disputed = self.contested.contains(&next)
            || self.is_frozen(&next)
            || self.slots.get(&next).is_some_and(|entry| entry.forked);
        Funds { next_seq: live.next_seq, balance: live.balance, fee, is_disputed }
    }

    /// Updates a payer's funded run and queues the payer for the next flush, because its account or
    /// its payments have changed.
    pub(crate) fn line_up(&mut self, cx: &mut Cx<'_>, payer: Address) {
        self.locks.wake_if_sleeping(cx, payer);
        if !self.mempool.has(&payer) {
            return;
        }
        for surplus in self.mempool.update_run(payer, self.funds(cx, payer), cx.id.params.hold_max)
        {
            let waiting_for = "funds, or an earlier payment of the same payer";
            self.give_up(cx, &surplus, Reject::Expired { waiting_for });
        }
        if self.mempool.line_up(payer) && self.flush_at.is_none() {
            self.flush_in(cx, 0);
        }
    }

    /// Returns how much longer our next batch has to wait, in microseconds. Three delays run from
    /// when our newest batch was sent, and the longest applies:
    ///
    /// - While earlier batches still await a quorum of votes, we wait so that more payments share
    ///   the next batch. A full batch skips this delay.
    /// - If recent batches have waited in queues, we pause so that those drain. A full batch skips
    ///   this delay too.
    /// - As our share of the window fills up, we slow down so that the room lasts until a cut.
    fn batch_wait_us(&self, cx: &Cx<'_>) -> u64 {
        let (me, params) = (cx.me().replica, &cx.id.params);
        let numbers = self
            .numbers
            .range((me, BatchNumber(0))..=(me, self.next_number))
            .rev()
            .take(UNANSWERED_COUNTED_MAX);
        let mut own = numbers.filter_map(|(_, digest)| self.batches.get(digest)).peekable();
        let Some(newest_at) = own.peek().map(|state| state.opened_at) else { return 0 };
        let is_full = self.mempool.fresh >= usize::from(params.batch_max);
        let open = own.take_while(|state| {
            !is_full && !state.returned && state.votes.voters() < cx.id.committee.quorum()
        });
        let for_answers = pacing::for_answers_us(params, open.map(BatchState::count));
        let for_queues = if is_full { 0 } else { self.mempool.flight.pause() };
        let live = self.load.get(&me).map_or(0, |load| load.batches);
        let for_room = pacing::for_room_us(params, live as u64, cx.id.gateway_batches() as u64);
        for_answers.max(for_queues).max(for_room).saturating_sub(cx.now.abs_diff(newest_at))
    }

    fn flush_in(&mut self, cx: &mut Cx<'_>, wait: u64) {
        cx.rearm(&mut self.flush_at, Some(wait), Timer::Flush);
    }

    pub(crate) fn flush_if_delayed(&mut self, cx: &mut Cx<'_>) {
        if self.flush_at.is_some() {
            self.flush_in(cx, 0);
        }
    }

    /// Stops counting a batch as in flight, if it is one of ours.
    pub(super) fn end_flight(&mut self, cx: &mut Cx<'_>, digest: &Digest) {
        if self.mempool.flight.end(digest, cx.now, cx.wait_us(Wait::Final)) {
            self.flush_if_delayed(cx);
        }
    }

    /// Batches the ready payments, unless the gateway has to wait.
    pub(crate) fn on_flush_timer(&mut self, cx: &mut Cx<'_>) {
        if self.flush_at.is_none_or(|due| due > cx.now) {
            return;
        }
        self.flush_at = None;
        let mut allowed = self.mempool.flight.room();
        if allowed == 0 || !cx.is_working() || self.is_window_full(cx, cx.me().replica) {
            // Try again later, when this replica may vote, its batches in flight are final, and
            // cuts have made room in the window.
            let wait = cx.id.params.ask_us;
            self.flush_in(cx, wait);
            return;
        }
        if let wait @ 1.. = self.batch_wait_us(cx) {
            return self.flush_in(cx, wait);
        }
        self.mempool.fresh = 0;
        let limit = usize::from(cx.id.params.batch_max.clamp(1, batch::MAX_BATCH_PAYMENTS));
        let mut payments: Vec<Chosen> = Vec::new();
        while let Some(payer) = self.mempool.next_payer() {
            let room = limit.min(allowed).saturating_sub(payments.len());
            if self.take_ready_payments(cx, payer, room, &mut payments) {
                self.mempool.line_up(payer);
            }
            if payments.len() >= limit.min(allowed) {
                allowed = allowed.saturating_sub(payments.len());
                self.open_batch(cx, std::mem::take(&mut payments));
                if allowed == 0 || self.is_window_full(cx, cx.me().replica) {
                    self.flush_in(cx, cx.id.params.ask_us);
                    break;
                }
            }
        }
        if !payments.is_empty() {
            self.open_batch(cx, payments);
        }
        self.settle(cx);
    }

    /// Appends up to `room` of the payer's ready payments to `batch`, in seq order. Returns whether
    /// more were ready than fitted.
    fn take_ready_payments(
        &mut self,
        cx: &mut Cx<'_>,
        payer: Address,
        room: usize,
        batch: &mut Vec<Chosen>,
    ) -> bool {
        let live = cx.ledger.account(&payer).unwrap_or_default();
        let (mut next, mut left) = (live.next_seq, live.balance);
        let full = batch.len().saturating_add(room);
        let mut taken = BTreeSet::new();
        loop {
            let slot = Slot { payer, seq: next };
            let is_taken = self.slots.get(&slot).is_some_and(|e| e.certified.is_some() || e.forked);
            if is_taken || self.is_frozen(&slot) {
                break;
            }
            let Some(pending) = self.mempool.get_mut(&slot) else { break };
            if pending.in_batch || pending.not_before > cx.now {
                break;
            }
            let rest =
                left.after_paying(pending.payment.payment.amount, cx.id.network.limits.fee());
            let (Some(rest), Some(after)) = (rest, next.next()) else { break };
            if batch.len() >= full {
                return true;
            }
            // Never batch a second payment with one request id. No voter would accept it, so it
            // would fill the batch for free.
            let (id, used) = (pending.payment.payment.request, pending.payment.payment.used_id());
            let is_repeated =
                !id.is_nil() && (taken.contains(&id.revoked()) || !taken.insert(used));
            match self.requests.used_by(cx.reader, cx.ledger, payer.into(), used) {
                Some(by) => {
                    self.give_up(cx, &slot, Reject::IdUsed { id, by });
                    self.line_up(cx, payer);
                    break;
                }
                None if is_repeated && !planted(Bug::IgnoreIdsInBatch) => break,
                None => {}
            }
            pending.in_batch = true;
            batch.push((pending.payment.clone(), pending.id, slot));
            (next, left) = (after, rest);
            // Stop after a contested slot. The payer's later payments could not be applied yet.
            // They would only be locked, and a cut that voids the slot would void them too.
            if self.contested.contains(&slot) {
                break;
            }
        }
        false
    }

    /// Signs a batch of the `chosen` payments, votes on it, and sends it to the voters. The header,
    /// the payments and our vote are synced as one record.
    fn open_batch(&mut self, cx: &mut Cx<'_>, chosen: Vec<Chosen>) {
        let (payments, ids, slots): (Vec<_>, _, _) = chosen.into_iter().collect();
        let (Ok(count), Some(after)) = (u16::try_from(payments.len()), self.next_number.next())
        else {
            return;
        };
        let Some(Stamp { lamport, dense }) = cx.clocks.stamp(cx.now) else { return };
        let me = cx.me();
        let header = BatchHeader {
            network: cx.id.network.id,
            shard: me.shard,
            committee: cx.id.committee.digest(),
            gateway: me.replica,
            number: self.next_number,
            root: batch::root(&batch::leaves(&payments)),
            count,
            lamport,
            dense,
        };
        invariant!(!self.is_window_full(cx, me.replica), "batch {} has no room", header.number);
        self.next_number = after;
        let digest = header.digest();
        self.mempool.flight.begin(digest, count.into(), cx.now);
        let signature = cx.id.signer.sign(&digest);
        let batch = Batch { header, signature, payments: Bounded::truncated(payments) };
        self.make_live(cx, batch, BatchPayments { ids, slots, are_verified: true }, digest);
        self.vote_on(cx, digest, me);
        if let Some(request) = self.vote_request(cx, &digest) {
            self.ask_voters(cx, digest, request);
        }
        if let Some(state) = self.batches.get_mut(&digest) {
            state.opened_at = cx.now;
        }
        cx.arm(self.resend_delay_us(cx), Timer::Batch(digest));
    }

    /// Returns how long to wait before retransmitting one of our batches. The wait grows when
    /// voters answer slowly or have much to do, because an overloaded shard would otherwise do
    /// nothing but retransmit.
    fn resend_delay_us(&self, cx: &Cx<'_>) -> u64 {
        let least = if self.mempool.flight.is_full() { Wait::Final } else { Wait::Batch };
        self.answer_us.saturating_mul(4).min(RESEND_DELAY_US_MAX).max(cx.wait_us(least))
    }

    pub(super) fn vote_request(&self, cx: &Cx<'_>, digest: &Digest) -> Option<Message> {
        let state = self.batches.get(digest)?;
        let own = state.votes.by(cx.me().replica).filter(|_| cx.id.is_pair_enough());
        let vote = own.map(|part| Box::new(state.vote_of(*digest, part)));
        Some(Message::Batch(Box::new(state.batch.clone()), vote))
    }

    /// Handles a vote on one of our batches. `advice` gives the voter's reasons for the payments
    /// that it refused. Returns `true` if the batch is in memory, so that the cut in progress may
    /// have been waiting for this vote.
    pub(crate) fn on_vote(
        &mut self,
        cx: &mut Cx<'_>,
        vote: Vote,
        advice: Vec<(u16, VoteRefusal)>,
    ) -> bool {
        let (digest, voter) = (vote.header, vote.replica);
        let Some(state) = self.batches.get(&digest) else {
            cx.ignore(Ignored::NoBatch);
            return false;
        };
        if state.opened_at > 0 && state.certified.is_empty() {
            let took = cx.now.saturating_sub(state.opened_at);
            self.answer_us = self.answer_us.saturating_mul(7).saturating_add(took) / 8;
        }
        let was_open = !state.certified.is_full();
        self.merge_vote(cx, vote);
        self.recount(cx, digest);
        self.flush_if_delayed(cx);
        if was_open && voter != cx.me().replica {
            self.note_answer(cx, digest, voter);
        }
        self.note_spent_ids(cx, voter, &digest, &advice);
        for (index, refusal) in advice {
            let item = self.batches.get(&digest).and_then(|state| state.item(index));
            let Some((_, _, slot)) = item else { continue };
            // Accept a conflicting payment only for the refused slot. Without this check, a voter
            // could make us remember any number of other slots.
            if let VoteRefusal::Locked(other) = refusal
                && other.payment.slot() == slot
                && self.learn_rival(cx, voter, *other)
            {
                self.note_contested(cx, slot);
            }
        }
        // Send the certificate before our applied record, because a replica that got the record
        // first would request the whole batch.
        self.distribute_certificate(cx, digest, voter);
        self.settle(cx);
        let Some(state) = self.batches.get(&digest) else { return true };
        let voters = state.votes.voters();
        // Refused payments never become final, so their payer could otherwise hold up all others.
        if voters >= cx.id.committee.quorum() && state.certified.is_empty() {
            self.end_flight(cx, &digest);
        }
        if voters >= cx.id.committee.size() {
            self.return_uncertified(cx, &digest);
        }
        true
    }

    /// Counts the request ids that a voter has refused in one of our batches. That voter can be this
    /// replica, whose floor may have passed an id since it admitted the payment.
    pub(super) fn note_spent_ids(
        &mut self,
        cx: &mut Cx<'_>,
        voter: ReplicaIndex,
        digest: &Digest,
        advice: &[(u16, VoteRefusal)],
    ) {
        for (index, _) in advice.iter().filter(|(_, refusal)| *refusal == VoteRefusal::SpentId) {
            if let Some((_, id, slot)) = self.batches.get(digest).and_then(|it| it.item(*index)) {
                self.note_spent_id(cx, voter, slot, id);
            }
        }
    }

    /// Gives a payment up once so many voters have refused its request id that no quorum is left.
    fn note_spent_id(&mut self, cx: &mut Cx<'_>, voter: ReplicaIndex, slot: Slot, id: PaymentId) {
        let Some(pending) = self.mempool.get_mut(&slot).filter(|pending| pending.id == id) else {
            return;
        };
        let payment = pending.payment.payment.clone();
        // Only a liar refuses the nil id.
        if payment.request.is_nil() {
            return;
        }
        pending.refused_by.insert(voter);
        let committee = &cx.id.committee;
        if committee.size().saturating_sub(pending.refused_by.len()) >= committee.quorum() {
            return;
        }
        self.stop_retrying_if_refused(cx, slot);
        let reject = self.spent_id(cx, &payment, &id, &slot);
        self.give_up(cx, &slot, reject.unwrap_or(Reject::IdTooOld { id: payment.request }));
        self.line_up(cx, slot.payer);
    }

    /// Sends the certificate to the replicas that may not know of all certified payments.
    fn distribute_certificate(&mut self, cx: &mut Cx<'_>, digest: Digest, voter: ReplicaIndex) {
        let me = cx.me().replica;
        let Some(state) = self.batches.get_mut(&digest) else { return };
        let is_new = !state.certified.is_subset(&state.sent);
        state.sent.join(&state.certified);
        if !cx.id.is_pair_enough() {
            if is_new && let Some(certificate) = self.certificate(&digest) {
                cx.broadcast(Message::Certificate(Box::new(certificate)));
            }
            return;
        }
        // In a triad, two votes are a certificate, and a voter has its own vote and ours. So a
        // voter already knows that the payments which we both accepted are certified. It needs our
        // certificate only if further payments are certified.
        let Some(own) = state.votes.by(me) else { return };
        let lacks = |part: &&VotePart| {
            let knows = part.bits.both(&own.bits);
            part.replica != me
                && (is_new || part.replica == voter)
                && !state.certified.is_subset(&knows)
        };
        let lacking: Vec<ReplicaIndex> =
            state.votes.votes.iter().filter(lacks).map(|part| part.replica).collect();
        for replica in lacking {
            if let Some(certificate) = self.certificate(&digest) {
                cx.send(cx.id.peer(replica), Message::Certificate(Box::new(certificate)));
            }
        }
    }

    fn return_uncertified(&mut self, cx: &mut Cx<'_>, digest: &Digest) {
        let Some(state) = self.batches.get_mut(digest) else { return };
        if state.returned {
            return;
        }
        state.returned = true;
        let missed: Vec<(Slot, PaymentId)> = (0..state.count())
            .filter(|index| !state.certified.get(*index))
            .filter_map(|index| state.item(index).map(|(_, id, slot)| (slot, id)))
            .collect();
        for (slot, id) in missed {
            let certified = self.slots.get(&slot).is_some_and(|e| e.certified == Some(id));
            let Some(pending) = self.mempool.get_mut(&slot).filter(|p| p.id == id && !certified)
            else {
                continue;
            };
            pending.in_batch = false;
            let wait =
                cx.id.params.retry_us.saturating_mul(1 << pending.tries.min(RETRY_DOUBLINGS));
            pending.tries = pending.tries.saturating_add(1);
            pending.not_before = cx.now.saturating_add(wait);
            cx.arm(wait, Timer::Pending(slot));
        }
    }

    /// Retransmits one of our batches to the replicas that have not voted or applied, and retries
    /// the payments that missed their quorum.
    pub(crate) fn on_batch_timer(&mut self, cx: &mut Cx<'_>, digest: Digest) {
        let (me, committee) = (cx.me().replica, &cx.id.committee);
        let Some(state) = self.batches.get_mut(&digest) else { return };
        // In a triad, a replica whose vote was not needed gets only the proof that the batch is
        // final (`thrifty.rs`). That replica sends no applied record, so do not wait for one.
        let is_told = matches!(state.spared, Some(Spared::Told(_)));
        let done = state.finals.is_full() && (is_told || state.applied.len() >= committee.size());
        if done || state.resent >= RESENDS {
            let slots = state.slots.clone();
            self.return_uncertified(cx, &digest);
            for slot in slots {
                self.line_up(cx, slot.payer);
            }
            return;
        }
        state.resent = state.resent.saturating_add(1);
        let times = 1 << state.resent.min(6);
        let unanswered: Vec<_> =
            committee.indices().filter(|r| *r != me && state.votes.by(*r).is_none()).collect();
        let unapplied: Vec<_> = committee
            .indices()
            .filter(|r| *r != me && !state.certified.is_empty())
            .filter(|r| state.applied.get(r).is_none_or(|a| !state.certified.is_subset(&a.bits)))
            .collect();
        if !state.certified.is_full()
            && let Some(batch) = self.vote_request(cx, &digest)
        {
            for replica in unanswered {
                cx.send(cx.id.peer(replica), batch.clone());
            }
        }
        for replica in unapplied {
            let to = cx.id.peer(replica);
            self.send_certificate(cx, to, &digest);
        }
        self.return_uncertified(cx, &digest);
        cx.arm(self.resend_delay_us(cx).saturating_mul(times), Timer::Batch(digest));
    }

    /// Runs the first check of each payment that has been in the mempool for `hold_us`.
    pub(crate) fn on_waits_timer(&mut self, cx: &mut Cx<'_>) {
        while let Some(slot) = self.mempool.pop_ended_wait(cx.now) {
            self.on_pending_timer(cx, slot);
        }
        if let Some(at) = self.mempool.first_wait() {
            cx.arm(at.saturating_sub(cx.now), Timer::Waits);
        }
    }

    /// Checks a payment that has waited in the mempool, and either retries it or gives it up.
    ///
    /// A held payment is given up after `hold_us`, unless it or its payer's next payment has been
    /// batched. Any other payment is given up after `expire_us`. Time spent behind earlier payments
    /// of a funded run does not count, so a payment that blocks later ones is given up before them.
    pub(crate) fn on_pending_timer(&mut self, cx: &mut Cx<'_>, slot: Slot) {
        if self.mempool.get(&slot).is_none() {
            return;
        }
        self.line_up(cx, slot.payer);
        let held = !self.mempool.is_funded(&slot);
        let Some(pending) = self.mempool.get_mut(&slot) else { return };
        let live = cx.ledger.account(&slot.payer).unwrap_or_default();
        let (is_next, tried) = (slot.seq == live.next_seq, pending.tries > 0 || pending.in_batch);
        if !is_next && !held && !tried {
            pending.since = cx.now;
        }
        let (amount, since) = (pending.payment.payment.amount, pending.since);
        let next = self.slots.get(&Slot { seq: live.next_seq, ..slot }).filter(|_| !is_next);
        let awaits_votes = tried || !held || next.is_some_and(|next| !next.positions.is_empty());
        let waits = |limit: u64| cx.now.saturating_sub(since) < limit;
        let params = &cx.id.params;
        let reject = if slot.seq < live.next_seq {
            Some(Reject::SeqTooLow { got: slot.seq, next: live.next_seq })
        } else if waits(if awaits_votes { params.expire_us } else { params.hold_us }) {
            None
        } else if tried || !held {
            Some(Reject::Expired { waiting_for: "a quorum of votes" })
        } else if is_next {
            Some(Reject::InsufficientFunds {
                balance: live.balance,
                amount,
                fee: cx.id.network.limits.fee(),
            })
        } else {
            Some(Reject::Expired { waiting_for: "an earlier payment of the same payer" })
        };
        match reject {
            Some(reject) => {
                // A single refusal can keep a payment from its quorum while another voter is down.
                self.stop_retrying_if_refused(cx, slot);
                self.give_up(cx, &slot, reject);
                self.line_up(cx, slot.payer);
            }
            None => cx.arm(params.hold_us.max(1), Timer::Pending(slot)),
        }
    }

    pub(crate) fn give_up(&mut self, cx: &mut Cx<'_>, slot: &Slot, reject: Reject) {
        if let Some(Pending { id, payment, .. }) = self.mempool.remove(slot) {
            cx.event(Event::GaveUp { id, payment: Box::new(payment), reject });
        }
    }

    /// Removes the mempool's payment at `slot`, and reports it as given up unless it is `id`.
    pub(crate) fn remove_from_mempool(&mut self, cx: &mut Cx<'_>, slot: &Slot, id: &PaymentId) {
        let Some(Pending { id: queued, payment, .. }) = self.mempool.remove(slot) else { return };
        if queued != *id {
            let next = cx.ledger.account(&slot.payer).unwrap_or_default().next_seq;
            let reject = Reject::SeqTooLow { got: slot.seq, next };
            cx.event(Event::GaveUp { id: queued, payment: Box::new(payment), reject });
        }
    }
}
