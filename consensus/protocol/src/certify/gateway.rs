//! The gateway: admits payments, batches them, and batches again what missed its quorum
//! (protocol.md 3.1 to 3.3).

use super::pool::Pending;
use super::thrifty::Spared;
use super::{BatchState, Certify, Place, RETRY_DOUBLINGS};
use crate::clocks::Stamp;
use crate::context::{Cx, Timer};
use crate::effect::{Effect, Event, Ignored, Reject, Stage, Token};
use crate::pacing;
use crate::ports::{Ledger, Reader};
use crate::stored;
use crate::timeouts::Wait;
use crate::verify::verified::{BatchPayments, Submission, Verified};
use smt_types::batch::{self, Batch, BatchHeader};
use smt_types::message::{Message, VoteRefusal};
use smt_types::vote::{Vote, VotePart};
use smt_types::{
    Address, BatchNumber, Bounded, Digest, PaymentId, ReplicaIndex, Seq, SignedPayment, Slot,
};

/// How often a batch or its certificate is sent again to those who have not answered. Then the cut
/// catches them up.
const RESENDS: u32 = 8;

/// Longest time before a slow committee is reminded of a batch, microseconds.
const PATIENCE_US_MAX: u64 = 3_200_000;

/// Most open batches that count for the next one's wait.
const OPEN_COUNTED: usize = 64;

/// A payment for the next batch, with its id and slot.
type Chosen = (SignedPayment, PaymentId, Slot);

impl Certify {
    /// A client's payment. Idempotent: the same payment again is answered with its present stage.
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

    /// How far a payment has come, as this replica knows.
    pub(crate) fn stage_of(
        &self,
        reader: &dyn Reader,
        ledger: &dyn Ledger,
        slot: &Slot,
        id: &PaymentId,
    ) -> Option<Stage> {
        // A payment in a cut is below its payer's next seq. So the disk is read for late
        // repetitions alone.
        let is_passed = slot.seq < ledger.cut_seq(&slot.payer);
        if is_passed && self.index.joined(reader, id).is_some() {
            return Some(Stage::Snapshotted);
        }
        if is_passed && stored::void(reader, id).is_some() {
            return Some(Stage::Void);
        }
        if self.is_final(slot, id) {
            return Some(Stage::Final);
        }
        if self.slots.get(slot).is_some_and(|e| e.certified == Some(*id)) {
            return Some(Stage::Certified);
        }
        self.pool.get(slot).filter(|pending| pending.id == *id).map(|_| Stage::Received)
    }

    /// The rules of admission that depend on state.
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
        let queued = self.pool.get(&slot).map(|pending| pending.id);
        let other = queued.or_else(|| self.slots.get(&slot).and_then(|e| e.certified.or(e.lock)));
        if let Some(other) = other.filter(|other| other != id) {
            return Err(Reject::SeqConflict { seq: slot.seq, other });
        }
        // A full queue still takes a payment that can go at once, if its payer has made none since
        // the newest cut.
        let max = cx.id.params.hold_max;
        let is_held = || self.is_held(cx, payment, &slot);
        let has_waited = || slot.seq == cx.ledger.cut_seq(&slot.payer) && !is_held();
        let is_full = self.pool.room(max) == 0
            && !(has_waited() && self.pool.has_reserve_for(&slot.payer, max));
        if is_full || (!self.pool.may_hold(max) && is_held()) {
            return Err(Reject::Overloaded { held: self.pool.len() });
        }
        Ok(())
    }

    pub(super) fn enqueue(
        &mut self,
        cx: &mut Cx<'_>,
        payment: SignedPayment,
        id: PaymentId,
        slot: Slot,
        not_before: u64,
    ) {
        let held = self.is_held(cx, &payment, &slot);
        let pending = Pending {
            payment,
            id,
            since: cx.now,
            not_before,
            tries: 0,
            in_batch: false,
            held,
            is_stuck: false,
        };
        self.pool.fresh = self.pool.fresh.saturating_add(usize::from(!held));
        if self.pool.fresh == usize::from(cx.id.params.batch_max) {
            self.hasten(cx);
        }
        let wait = cx.id.params.hold_us;
        if self.pool.first_wait().is_none() {
            cx.arm(wait, Timer::Waits);
        }
        self.pool.insert(slot, pending, cx.now.saturating_add(wait));
        self.line_up(cx, slot.payer);
    }

    /// Whether an earlier seq or the funds of a payment are missing.
    fn is_held(&self, cx: &Cx<'_>, payment: &SignedPayment, slot: &Slot) -> bool {
        let live = cx.ledger.account(&slot.payer).unwrap_or_default();
        if slot.seq <= live.next_seq {
            return live
                .balance
                .after_paying(payment.payment.amount, cx.id.network.limits.fee())
                .is_none();
        }
        let Some(before) =
            slot.seq.0.checked_sub(1).map(|seq| Slot { payer: slot.payer, seq: Seq(seq) })
        else {
            return false;
        };
        // The payment before it moves if a batch names it, or if it is queued and not held.
        let batched = self.slots.get(&before).is_some_and(|entry| !entry.positions.is_empty());
        !batched && self.pool.get(&before).is_none_or(|pending| pending.held)
    }

    /// The payer may have something to batch now, in its queue or behind a sleeping lock.
    pub(crate) fn line_up(&mut self, cx: &mut Cx<'_>, payer: Address) {
        self.locks.stir(cx, payer);
        if self.pool.line_up(payer) && self.flush_at.is_none() {
            self.flush_in(cx, 0);
        }
    }

    /// How much longer the next batch has to wait, microseconds. A full one waits for no answers.
    fn batch_wait_us(&self, cx: &Cx<'_>) -> u64 {
        let (me, params) = (cx.me().replica, &cx.id.params);
        let numbers = self
            .numbers
            .range((me, BatchNumber(0))..=(me, self.next_number))
            .rev()
            .take(OPEN_COUNTED);
        let mut own = numbers.filter_map(|(_, digest)| self.batches.get(digest)).peekable();
        let Some(newest_at) = own.peek().map(|state| state.opened_at) else { return 0 };
        let is_full = self.pool.fresh >= usize::from(params.batch_max);
        let open = own.take_while(|state| {
            !is_full && !state.returned && state.votes.len() < cx.id.committee.quorum()
        });
        let for_answers = pacing::for_answers_us(params, open.map(BatchState::count));
        let live = self.load.get(&me).map_or(0, |load| load.batches);
        let for_room = pacing::for_room_us(params, live as u64, cx.id.gateway_batches() as u64);
        for_answers.max(for_room).saturating_sub(cx.now.abs_diff(newest_at))
    }

    fn flush_in(&mut self, cx: &mut Cx<'_>, wait: u64) {
        cx.rearm(&mut self.flush_at, Some(wait), Timer::Flush);
    }

    /// If a batch waits, its reason may be gone.
    pub(crate) fn hasten(&mut self, cx: &mut Cx<'_>) {
        if self.flush_at.is_some() {
            self.flush_in(cx, 0);
        }
    }

    /// Makes batches of what is ready.
    pub(crate) fn on_flush_timer(&mut self, cx: &mut Cx<'_>) {
        if self.flush_at.is_none_or(|due| due > cx.now) {
            return;
        }
        self.flush_at = None;
        if !cx.is_working() || self.is_overloaded(cx, cx.me().replica) {
            // The queue waits until this replica may vote, or until cuts have caught up. When it is
            // full, clients hear so.
            let wait = cx.id.params.ask_us;
            self.flush_in(cx, wait);
            return;
        }
        if let wait @ 1.. = self.batch_wait_us(cx) {
            return self.flush_in(cx, wait);
        }
        self.pool.fresh = 0;
        let limit = usize::from(cx.id.params.batch_max.clamp(1, batch::MAX_BATCH_PAYMENTS));
        let mut payments: Vec<Chosen> = Vec::new();
        while let Some(payer) = self.pool.next_payer() {
            let room = limit.saturating_sub(payments.len());
            if self.ready_run(cx, payer, room, &mut payments) {
                self.pool.line_up(payer);
            }
            if payments.len() >= limit {
                self.open_batch(cx, std::mem::take(&mut payments));
                if self.is_overloaded(cx, cx.me().replica) {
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

    /// Adds at most `room` of the payer's payments that can go into a batch now, in seq order.
    /// Returns whether room was too small.
    fn ready_run(
        &mut self,
        cx: &mut Cx<'_>,
        payer: Address,
        room: usize,
        batch: &mut Vec<Chosen>,
    ) -> bool {
        let live = cx.ledger.account(&payer).unwrap_or_default();
        let (mut next, mut left) = (live.next_seq, live.balance);
        let full = batch.len().saturating_add(room);
        loop {
            let slot = Slot { payer, seq: next };
            let (is_certified, is_forked) =
                self.slots.get(&slot).map_or((false, false), |e| (e.certified.is_some(), e.forked));
            if is_certified {
                break;
            }
            if is_forked || self.is_frozen(&slot) {
                self.stop_at(cx, &slot);
                break;
            }
            let Some(pending) = self.pool.get_mut(&slot) else { break };
            if pending.in_batch || pending.not_before > cx.now {
                break;
            }
            let rest =
                left.after_paying(pending.payment.payment.amount, cx.id.network.limits.fee());
            let (Some(rest), Some(after)) = (rest, next.next()) else {
                self.stop_at(cx, &slot);
                break;
            };
            if batch.len() >= full {
                return true;
            }
            pending.in_batch = true;
            batch.push((pending.payment.clone(), pending.id, slot));
            (next, left) = (after, rest);
            // A cut decides one contested slot of a payer. The payments behind it would only be
            // locked, and batched again after each cut.
            if self.contested.contains(&slot) {
                break;
            }
        }
        false
    }

    /// A payer's queue cannot go on at this slot, for a reason that costs the payer nothing. So it
    /// must not take the room of other payers.
    fn stop_at(&mut self, cx: &mut Cx<'_>, slot: &Slot) {
        for surplus in self.pool.stop_at(slot, cx.id.params.hold_max) {
            self.give_up(
                cx,
                &surplus,
                Reject::Expired { waiting_for: "funds, or an earlier payment of the same payer" },
            );
        }
    }

    /// Signs a batch over `payments`, votes on it, and sends it out. Header, payments and own vote
    /// are one synced record.
    fn open_batch(&mut self, cx: &mut Cx<'_>, chosen: Vec<Chosen>) {
        let (payments, ids, slots): (Vec<_>, _, _) = chosen.into_iter().collect();
        let (Ok(count), Some(after)) = (u16::try_from(payments.len()), self.next_number.next())
        else {
            return;
        };
        let Some(Stamp { lamport, dense }) = cx.clocks.stamp(cx.now) else { return };
        let leaves: Vec<Digest> = payments.iter().map(SignedPayment::leaf).collect();
        let me = cx.me();
        let header = BatchHeader {
            network: cx.id.network.id,
            shard: me.shard,
            committee: cx.id.committee.digest(),
            gateway: me.replica,
            number: self.next_number,
            root: batch::root(&leaves),
            count,
            lamport,
            dense,
        };
        self.next_number = after;
        let digest = header.digest();
        let signature = cx.id.signer.sign(&digest);
        let batch = Batch { header, signature, payments: Bounded::truncated(payments) };
        self.take_in(
            cx,
            batch,
            BatchPayments { ids, slots, are_verified: true },
            digest,
            Place::Window,
        );
        self.vote_on(cx, digest, me);
        if let Some(opening) = self.opening(cx, &digest) {
            self.ask_voters(cx, digest, opening);
        }
        if let Some(state) = self.batches.get_mut(&digest) {
            state.opened_at = cx.now;
        }
        cx.arm(self.patience(cx), Timer::Batch(digest));
    }

    /// How long a batch of ours waits before voters are reminded of it. Longer where they answer
    /// slowly: an overloaded shard would only resend.
    fn patience(&self, cx: &Cx<'_>) -> u64 {
        self.answer_us.saturating_mul(4).min(PATIENCE_US_MAX).max(cx.wait_us(Wait::Batch))
    }

    /// A batch of ours as voters get it.
    pub(super) fn opening(&self, cx: &Cx<'_>, digest: &Digest) -> Option<Message> {
        let state = self.batches.get(digest)?;
        let own = state.votes.get(&cx.me().replica).filter(|_| cx.id.is_pair_enough());
        let vote = own.map(|part| Box::new(state.vote_of(*digest, part)));
        Some(Message::Batch(Box::new(state.batch.clone()), vote))
    }

    /// A voter's answer to one of our batches. Returns whether the cut may go on.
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
        self.hasten(cx);
        if was_open && voter != cx.me().replica {
            self.note_answer(cx, digest, voter);
        }
        for (index, refusal) in advice {
            let item = self.batches.get(&digest).and_then(|state| state.item(index));
            let Some((_, _, slot)) = item else { continue };
            // At that slot alone: a voter could name any number of others, and all would be
            // remembered.
            if let VoteRefusal::Locked(other) = refusal
                && other.payment.slot() == slot
            {
                self.learn_rival(cx, *other);
            }
        }
        // The certificate goes before the applied record: whoever got the latter first would ask
        // for the whole batch.
        self.announce(cx, digest, voter);
        self.settle(cx);
        let all =
            self.batches.get(&digest).is_some_and(|s| s.votes.len() >= cx.id.committee.size());
        if all {
            self.return_uncertified(cx, &digest);
        }
        true
    }

    /// Sends a certificate of ours, after `voter` has answered, to whoever may lack one of
    /// something new.
    fn announce(&mut self, cx: &mut Cx<'_>, digest: Digest, voter: ReplicaIndex) {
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
        // Voters that have accepted less than others. Those that have not answered are reminded by
        // the timer.
        let Some(own) = state.votes.get(&me) else { return };
        let lacks = |part: &&VotePart| {
            let knows = part.bits.both(&own.bits);
            part.replica != me
                && (is_new || part.replica == voter)
                && !state.certified.is_subset(&knows)
        };
        let lacking: Vec<ReplicaIndex> =
            state.votes.values().filter(lacks).map(|part| part.replica).collect();
        for replica in lacking {
            if let Some(certificate) = self.certificate(&digest) {
                cx.send(cx.id.peer(replica), Message::Certificate(Box::new(certificate)));
            }
        }
    }

    /// Payments of a batch of ours that missed the quorum go back to the queue, with growing waits.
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
            let Some(pending) = self.pool.get_mut(&slot).filter(|p| p.id == id && !certified)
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

    /// A batch of ours has been out for a while: remind those who have not answered, and queue
    /// again what missed its quorum.
    pub(crate) fn on_batch_timer(&mut self, cx: &mut Cx<'_>, digest: Digest) {
        let (me, committee) = (cx.me().replica, &cx.id.committee);
        let Some(state) = self.batches.get_mut(&digest) else { return };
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
            committee.indices().filter(|r| *r != me && !state.votes.contains_key(r)).collect();
        let unapplied: Vec<_> = committee
            .indices()
            .filter(|r| *r != me && !state.certified.is_empty())
            .filter(|r| state.applied.get(r).is_none_or(|a| !state.certified.is_subset(&a.bits)))
            .collect();
        if !state.certified.is_full()
            && let Some(batch) = self.opening(cx, &digest)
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
        cx.arm(self.patience(cx).saturating_mul(times), Timer::Batch(digest));
    }

    /// The first wait of some queued payments is over.
    pub(crate) fn on_waits_timer(&mut self, cx: &mut Cx<'_>) {
        while let Some(slot) = self.pool.waited(cx.now) {
            self.on_pending_timer(cx, slot);
        }
        if let Some(at) = self.pool.first_wait() {
            cx.arm(at.saturating_sub(cx.now), Timer::Waits);
        }
    }

    /// A queued payment has waited: batch it again, or give it up. Time spent behind earlier
    /// payments of its payer does not count: the one that keeps the others waiting is given up
    /// first, and they after it.
    pub(crate) fn on_pending_timer(&mut self, cx: &mut Cx<'_>, slot: Slot) {
        let Some(pending) = self.pool.get(&slot) else { return };
        let live = cx.ledger.account(&slot.payer).unwrap_or_default();
        let (amount, tried) =
            (pending.payment.payment.amount, pending.tries > 0 || pending.in_batch);
        let (is_next, held) =
            (slot.seq == live.next_seq, self.is_held(cx, &pending.payment, &slot));
        let is_behind = !is_next && !held && !tried;
        let since = self.pool.look(&slot, held, is_behind, cx.now);
        let waits = |limit: u64| cx.now.saturating_sub(since) < limit;
        let params = &cx.id.params;
        let reject = if slot.seq < live.next_seq {
            Some(Reject::SeqTooLow { got: slot.seq, next: live.next_seq })
        } else if is_behind || waits(if tried || !held { params.expire_us } else { params.hold_us })
        {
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
            Some(reject) => self.give_up(cx, &slot, reject),
            None => {
                cx.arm(params.hold_us.max(1), Timer::Pending(slot));
                self.line_up(cx, slot.payer);
            }
        }
    }

    /// A queued payment is given up: its slot is void, or another payment's, or it has waited too
    /// long.
    pub(crate) fn give_up(&mut self, cx: &mut Cx<'_>, slot: &Slot, reject: Reject) {
        if let Some(Pending { id, payment, .. }) = self.pool.remove(slot) {
            cx.event(Event::GaveUp { id, payment: Box::new(payment), reject });
        }
    }

    /// Payment `id` is applied at the slot: the queued one has done its work, or lost.
    pub(crate) fn done_in_pool(&mut self, cx: &mut Cx<'_>, slot: &Slot, id: &PaymentId) {
        let Some(Pending { id: queued, payment, .. }) = self.pool.remove(slot) else { return };
        self.pool.departures.count(cx.now);
        if queued != *id {
            let next = cx.ledger.account(&slot.payer).unwrap_or_default().next_seq;
            let reject = Reject::SeqTooLow { got: slot.seq, next };
            cx.event(Event::GaveUp { id: queued, payment: Box::new(payment), reject });
        }
    }
}
