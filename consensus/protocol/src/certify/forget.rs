//! How batches leave memory, come back as guests, and are read at a start (protocol.md 5.6).

use super::{BatchState, Certify, Place, SlotState};
use crate::clocks::{Limit, Stamp};
use crate::context::Cx;
use crate::planted::{Bug, planted};
use crate::ports::Column;
use crate::stored;
use crate::verify::verified::BatchPayments;
use smt_types::batch::Batch;
use smt_types::vote::{Vote, VotePart};
use smt_types::{BatchNumber, Bitmap, Canonical as _, CutValue, Digest, Epoch, PaymentId, Slot};
use std::collections::BTreeSet;

/// Epochs a batch stays live after its cut while some of its payments lack their q applied records
/// here: only live batches are sent again.
const KEEP_FOR_RECEIPTS: u64 = 16;

/// Such batches of other gateways may take a gateway's room divided by this. A node that has
/// fetched a cut's batches never gets their applied records, so it would soon have no room for new
/// ones.
const ROOM_DIVISOR: usize = 16;

impl Certify {
    /// Notes which slots the newest cut has passed.
    pub(crate) fn note_passed(&mut self, cx: &Cx<'_>) {
        let is_passed = |slot: &Slot| slot.seq < cx.ledger.cut_seq(&slot.payer);
        for state in self.batches.values_mut() {
            if state.decided.is_full() {
                state.passed.join(&state.decided);
            } else {
                state.passed = Bitmap::from_fn(state.count(), |index| {
                    state.slots.get(usize::from(index)).is_some_and(is_passed)
                });
            }
        }
    }

    /// Whether a batch has had its time, apart from the wait for receipts. `decided`: the newest
    /// cut.
    fn is_over(&self, cx: &Cx<'_>, state: &BatchState, decided: Epoch) -> bool {
        // Only a payment that is applied here keeps a batch, because the next cut takes that.
        // Nothing ends a wait for anything else.
        let is_held = |index: u16| {
            let entry = state.slots.get(usize::from(index)).and_then(|slot| self.slots.get(slot));
            entry.is_some_and(|entry| entry.applied.is_some())
                || (planted(Bug::KeepLockedBatches) && state.locked.get(index))
        };
        match state.place {
            Place::Guest(epoch) => decided >= epoch,
            Place::Window if state.passed.is_full() => true,
            Place::Window => {
                cx.now >= state.since.saturating_add(cx.id.params.keep_open_us)
                    && !(0..state.count()).any(|index| !state.passed.get(index) && is_held(index))
            }
        }
    }

    /// Drops batches that have had their time, and slots that no live batch names. `decided`: the
    /// newest cut. `next`: the value of the following one, if it is decided and waits to be
    /// executed.
    ///
    /// It moves locks to the store, so the step must end before another batch is taken in.
    pub(crate) fn forget(&mut self, cx: &mut Cx<'_>, decided: Epoch, next: Option<&CutValue>) {
        let needed: BTreeSet<Digest> =
            next.iter().flat_map(|value| value.bits.iter()).map(|entry| entry.header).collect();
        let is_done = |digest: &Digest, state: &BatchState| {
            !needed.contains(digest) && self.is_over(cx, state, decided)
        };
        let (mut done, mut waiting, mut waiting_payments) = (Vec::new(), Vec::new(), 0usize);
        for (digest, state) in self.batches.iter().filter(|(digest, state)| is_done(digest, state))
        {
            let kept_long = decided.0.saturating_sub(state.decided_at.0) >= KEEP_FOR_RECEIPTS;
            if kept_long || state.applied_bits().is_subset(&state.finals) {
                done.push(*digest);
            } else if state.batch.header.gateway != cx.me().replica || state.place != Place::Window
            {
                waiting.push(*digest);
                waiting_payments = waiting_payments.saturating_add(state.count().into());
            }
        }
        let is_crowded = waiting.len() > cx.id.gateway_batches() / ROOM_DIVISOR
            || waiting_payments > cx.id.share_of(cx.id.params.window_payments) / ROOM_DIVISOR;
        // A committee that is closing needs no room, and afterwards exchanges applied records only
        // for the batches that it has kept.
        if is_crowded && !cx.right.is_closing {
            done.append(&mut waiting);
        }
        for digest in done {
            self.forget_batch(cx, digest, decided);
        }
        self.forget_contests(cx);
        self.hasten(cx);
        if decided.0.saturating_sub(cx.id.committee.since().0) >= KEEP_FOR_RECEIPTS {
            self.forget_closed(cx, decided);
        }
    }

    fn forget_batch(&mut self, cx: &mut Cx<'_>, digest: Digest, decided: Epoch) {
        let Some(state) = self.batches.remove(&digest) else { return };
        let header = &state.batch.header;
        if self.numbers.get(&(header.gateway, header.number)) == Some(&digest) {
            self.numbers.remove(&(header.gateway, header.number));
        }
        if let Some(load) =
            self.load.get_mut(&header.gateway).filter(|_| state.place == Place::Window)
        {
            load.batches = load.batches.saturating_sub(1);
            load.payments = load.payments.saturating_sub(usize::from(header.count));
        }
        cx.effects.writes.extend(stored::forget(&digest, (header.gateway, header.number), decided));
        self.locks.store(cx, &state);
        self.slots.prefetch_values(&state.slots, SlotState::touch);
        for (index, (slot, id)) in (0u16..).zip(state.slots.iter().zip(&state.ids)) {
            let Some(entry) = self.slots.get_mut(slot) else { continue };
            entry.positions.retain(|other| *other != (*id, digest, index));
            entry.certified_at = entry.certified_at.filter(|(other, _)| *other != digest);
            // A slot is there as long as a live batch names it.
            if entry.positions.is_empty() {
                self.slots.remove(slot);
            }
            if !state.passed.get(index) {
                self.reopen(cx, slot, id, header.gateway == cx.me().replica);
            }
        }
    }

    /// A batch has left although a slot of it is open. If it had the only certificate there, the
    /// payment has to be certified again, which the locks of its voters see to. `is_own`: this
    /// replica is the batch's gateway.
    fn reopen(&mut self, cx: &mut Cx<'_>, slot: &Slot, id: &PaymentId, is_own: bool) {
        if self.certified_position(slot, id).is_none()
            && let Some(entry) = self.slots.get_mut(slot).filter(|entry| entry.applied.is_none())
        {
            entry.certified = entry.certified.filter(|certified| certified != id);
        }
        if let Some(pending) = self.pool.get_mut(slot).filter(|pending| is_own && pending.id == *id)
        {
            pending.in_batch = false;
        }
        self.line_up(cx, slot.payer);
    }

    /// Takes in a batch that the next cut names and that gets no place in the window, with all that
    /// is stored of it.
    pub(crate) fn take_guest(&mut self, cx: &mut Cx<'_>, digest: Digest, batch: Batch) {
        let (batch, vote) = stored::batch(cx.reader, &digest).unwrap_or((batch, None));
        let place = if planted(Bug::TakeEveryCertifiedBatch) { Place::Window } else { guest(cx) };
        self.restore_batch(cx, digest, batch, vote.clone(), place);
        if let Some(state) = self.batches.get_mut(&digest) {
            state.voted = true;
        }
        self.keep_batch(cx, &digest, vote);
    }

    /// After a start: reads the live batches.
    pub(crate) fn restore(&mut self, cx: &mut Cx<'_>) {
        let me = cx.me().replica;
        self.locks.restore(cx);
        for (key, value) in stored::rows(cx.reader, Column::Live, &[], &[]) {
            let Ok(bytes) = <[u8; 32]>::try_from(key.as_slice()) else { continue };
            let digest = Digest(bytes);
            let Some((batch, vote)) = stored::batch(cx.reader, &digest) else { continue };
            if batch.header.committee == cx.id.committee.digest()
                || planted(Bug::CountOldCertificates)
            {
                let place =
                    if bool::from_bytes(&value, 1) == Ok(true) { Place::Window } else { guest(cx) };
                self.restore_batch(cx, digest, batch, vote, place);
            } else {
                self.restore_closed(cx, digest, batch, vote.is_some());
            }
        }
        // Own numbers go on after the highest ever used, forgotten batches included.
        let newest = cx.newest_number(me);
        self.next_number = newest.and_then(BatchNumber::next).unwrap_or_default();
        // So do own stamps: the newest own batch may be forgotten without a cut above it, if its
        // payments joined by other batches.
        let newest = newest.and_then(|number| cx.numbered(me, number));
        if let Some((batch, _)) = newest.and_then(|digest| stored::batch(cx.reader, &digest)) {
            cx.clocks.merge_within(
                cx.now,
                Limit::Own,
                Stamp::new(batch.header.lamport, batch.header.dense),
            );
        }
    }

    fn restore_batch(
        &mut self,
        cx: &mut Cx<'_>,
        digest: Digest,
        batch: Batch,
        vote: Option<Vote>,
        place: Place,
    ) {
        let me = cx.me().replica;
        let header = batch.header.clone();
        // Of several batches with one number, only that one is ever voted on.
        let is_first = cx.numbered(header.gateway, header.number) == Some(digest);
        let limit = if header.gateway == me { Limit::Own } else { Limit::Merge };
        cx.clocks.merge_within(cx.now, limit, Stamp::new(header.lamport, header.dense));
        let payments = BatchPayments::of(&batch);
        self.take_in(cx, batch, payments, digest, place);
        if is_first {
            self.numbers.insert((header.gateway, header.number), digest);
        } else if let Some(state) = self.batches.get_mut(&digest) {
            state.voted = true;
        }
        if let Some(vote) = vote {
            self.lock(cx, &digest, &vote.bits);
            // Not always `me`: a replica whose key has been replaced is a follower, and the vote is
            // its former seat's.
            let part =
                VotePart { replica: vote.replica, bits: vote.bits, signature: vote.signature };
            if let Some(state) = self.batches.get_mut(&digest) {
                state.voted = true;
                state.votes.insert(part.replica, part);
            }
        }
        let applied = stored::applied(cx.reader, &digest);
        if let Some(state) = self.batches.get_mut(&digest) {
            for record in applied {
                if record.bits.count() == state.count() {
                    state.applied.insert(record.replica, record);
                }
            }
            let quorum = cx.id.committee.quorum();
            state.finals = Bitmap::at_least(
                state.count(),
                quorum,
                state.applied.values().map(|record| &record.bits),
            );
        }
        for certificate in stored::certificates(cx.reader, &digest) {
            for vote in certificate.votes().filter(|vote| vote.replica != me) {
                self.merge_vote(cx, vote);
            }
            self.keep_proof(cx, &certificate);
        }
        self.recount(cx, digest);
    }
}

/// The place of a guest of the next cut.
fn guest(cx: &Cx<'_>) -> Place {
    Place::Guest(Epoch(cx.ledger.epoch().0.saturating_add(1)))
}
