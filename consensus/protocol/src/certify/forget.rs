//! Evicts batches from the window, and restores them at startup (protocol.md 5.6).
//!
//! A [live](crate::certify) batch is normally evicted once cuts have passed all of its slots. Some
//! slots stay open for ever, so there is also a timeout.
//!
//! Eviction is postponed while the batch's payments lack a quorum of applied records, because only
//! live batches are retransmitted. That wait is limited too, since a replica may be down for a long
//! time.

use super::{BatchState, Certify};
use crate::clocks::{Limit, Stamp};
use crate::context::Cx;
use crate::planted::{Bug, planted};
use crate::stored::{self, StoredBatch};
use crate::verify::verified::BatchPayments;
use smt_types::batch::Batch;
use smt_types::vote::{Certificate, Vote};
use smt_types::{BatchNumber, Bitmap, Digest, Epoch, PaymentId, Slot};

pub(super) const KEEP_FOR_RECEIPTS: u64 = 16;

/// Limits how many batches of other gateways stay live only to await applied records. Together they
/// may occupy 1 / `ROOM_DIVISOR` of one gateway's share of the window.
///
/// A node that has fetched batches never receives their applied records. Without this
/// limit, those batches would soon leave it no room for new ones.
const ROOM_DIVISOR: usize = 16;

impl Certify {
    pub(crate) fn note_passed(&mut self, cx: &Cx<'_>) {
        for state in self.batches.values_mut() {
            if state.decided.is_full() {
                state.passed.join(&state.decided);
            } else {
                cx.ledger.prefetch(&state.payers);
                state.passed =
                    Bitmap::from_fn(state.count(), |index| state.is_passed(cx.ledger, index));
            }
        }
    }

    /// Returns whether a batch may be evicted, leaving aside any wait for applied records.
    fn is_evictable(&self, cx: &Cx<'_>, state: &BatchState, has_prepared: bool) -> bool {
        // After the timeout, an open slot keeps its batch live only if this replica has applied a
        // payment at that slot. The next cut will include that payment, so the wait is short. A
        // certified payment also stays until the cut if we have prepared a value, which may name
        // it. Any other open slot might stay open for ever.
        let pins_batch = |index: u16| {
            let entry = state.slots.get(usize::from(index)).and_then(|slot| self.slots.get(slot));
            entry.is_some_and(|entry| entry.applied.is_some())
                || (has_prepared && state.certified.get(index))
                || (planted(Bug::KeepLockedBatches) && state.locked.get(index))
        };
        let is_old = cx.now >= state.since.saturating_add(cx.id.params.keep_open_us);
        state.passed.is_full()
            || (is_old
                && !(0..state.count()).any(|index| !state.passed.get(index) && pins_batch(index)))
    }

    /// Evicts the batches that are no longer needed. `decided` is the epoch of the newest cut.
    /// `has_prepared` tells whether we have voted to prepare a value for the following cut.
    ///
    /// The caller must end the current `Replica::step` before another batch becomes live. Eviction
    /// moves locks to the store, and a step cannot read its own writes, so the replica could
    /// otherwise vote without seeing those locks.
    pub(crate) fn forget(&mut self, cx: &mut Cx<'_>, decided: Epoch, has_prepared: bool) {
        // Eviction runs about once per epoch, so the table now holds a whole epoch's slots. If it
        // shrank afterwards, it would have to grow again in every epoch.
        self.slots.shrink();
        self.mempool.shrink();
        // The batches that only await applied records are evicted too if they take too much room.
        let (mut done, mut waiting, mut waiting_payments) = (Vec::new(), Vec::new(), 0usize);
        let evictable =
            self.batches.iter().filter(|(_, state)| self.is_evictable(cx, state, has_prepared));
        for (digest, state) in evictable {
            let kept_long = decided.0.saturating_sub(state.decided_at.0) >= KEEP_FOR_RECEIPTS;
            if kept_long || state.applied_bits().is_subset(&state.finals) {
                done.push(*digest);
            } else if state.batch.header.gateway != cx.me().replica {
                waiting.push(*digest);
                waiting_payments = waiting_payments.saturating_add(state.count().into());
            }
        }
        let is_crowded = waiting.len() > cx.id.gateway_batches() / ROOM_DIVISOR
            || waiting_payments > cx.id.share_of(cx.id.params.window_payments) / ROOM_DIVISOR;
        // If the committee is about to hand over to the next, keep the waiting batches. This
        // committee needs no room for new batches. And after the hand-over, replicas exchange
        // applied records only for the batches that they have kept.
        if is_crowded && !cx.right.is_closing {
            done.append(&mut waiting);
        }
        for digest in done {
            self.forget_batch(cx, digest, decided);
        }
        self.forget_contests(cx);
        // Our next batch may have been waiting for room in the window.
        self.flush_if_delayed(cx);
        self.expire_pending_receipts(cx, decided);
    }

    fn forget_batch(&mut self, cx: &mut Cx<'_>, digest: Digest, decided: Epoch) {
        let Some(state) = self.batches.remove(&digest) else { return };
        let header = &state.batch.header;
        if self.numbers.get(&(header.gateway, header.number)) == Some(&digest) {
            self.numbers.remove(&(header.gateway, header.number));
        }
        if let Some(load) = self.load.get_mut(&header.gateway) {
            load.batches = load.batches.saturating_sub(1);
            load.payments = load.payments.saturating_sub(usize::from(header.count));
        }
        self.locks.store(cx, &state);
        for (index, (slot, id)) in (0u16..).zip(state.slots.iter().zip(&state.ids)) {
            let Some(entry) = self.slots.get_mut(slot) else { continue };
            entry.positions.retain(|other| *other != (*id, digest, index));
            entry.certified_at = entry.certified_at.filter(|(other, _)| *other != digest);
            // Another batch that names the slot takes its state over.
            let cell =
                |(_, other, index): &(_, _, u16)| Some((self.batches.get(other)?.page, *index));
            let other = entry.positions.iter().find_map(cell);
            self.slots.move_to(slot, other);
            if !state.passed.get(index) {
                self.reopen(cx, slot, id, header.gateway == cx.me().replica);
            }
        }
        self.slots.remove_page(state.page);
        let vote = state.votes.by(cx.me().replica).map(|part| state.vote_of(digest, part));
        evict(cx, (state.batch.into(), vote), state.votes, &state.decided, decided);
    }

    /// Allows payment `id` to be batched again, after its batch was evicted while its slot was
    /// still open. `is_own` is true if this replica is the gateway of that batch.
    ///
    /// If the batch had the payment's only certificate, the payment no longer counts as certified.
    /// The replicas that have locked the payment will put it into new batches.
    fn reopen(&mut self, cx: &mut Cx<'_>, slot: &Slot, id: &PaymentId, is_own: bool) {
        if self.certified_position(slot, id).is_none()
            && let Some(entry) = self.slots.get_mut(slot).filter(|entry| entry.applied.is_none())
        {
            entry.certified = entry.certified.filter(|certified| certified != id);
        }
        if let Some(pending) =
            self.mempool.get_mut(slot).filter(|pending| is_own && pending.id == *id)
        {
            pending.in_batch = false;
        }
        self.line_up(cx, slot.payer);
    }

    pub(crate) fn restore(&mut self, cx: &mut Cx<'_>) {
        let me = cx.me().replica;
        self.locks.restore(cx);
        for (digest, taken) in stored::LIVE.scan(cx.reader).rows() {
            let Some((batch, vote)) = stored::BATCHES.get(cx.reader, digest) else { continue };
            if batch.header.committee != cx.id.committee.digest() {
                // A batch of an earlier committee does not become live.
                self.restore_closed(cx, digest, batch, vote.is_some());
            } else if let Some(taken) = taken {
                self.await_receipts(cx, batch.header, taken, true);
            } else if let Some(batch) = batch.into_batch() {
                self.restore_batch(cx, digest, batch, vote);
            }
        }
        self.shelf.restore(cx);
        // Our batch numbers continue after the highest that was ever used, even by an evicted
        // batch.
        let newest = cx.newest_number(me);
        self.next_number = newest.map_or(BatchNumber(0), |number| number.next().unwrap_or(number));
        // Advance the clocks past the stamp of our newest batch, so that our next stamp is higher.
        // The loop above has not done so if that batch was evicted. The newest cut's stamp may be
        // lower too, if the batch's payments entered cuts through other batches.
        let newest = newest.and_then(|number| cx.numbered(me, number));
        if let Some((batch, _)) = newest.and_then(|digest| stored::BATCHES.get(cx.reader, digest)) {
            cx.clocks.merge_within(
                cx.now,
                Limit::Own,
                Stamp::new(batch.header.lamport, batch.header.dense),
            );
        }
    }

    fn restore_batch(&mut self, cx: &mut Cx<'_>, digest: Digest, batch: Batch, vote: Option<Vote>) {
        let me = cx.me().replica;
        let header = batch.header.clone();
        // If a gateway has signed several batches with one number, only the one stored under that
        // number may ever get our vote.
        let is_first = cx.numbered(header.gateway, header.number) == Some(digest);
        let limit = if header.gateway == me { Limit::Own } else { Limit::Merge };
        cx.clocks.merge_within(cx.now, limit, Stamp::new(header.lamport, header.dense));
        let payments = BatchPayments::of(&batch.payments);
        self.make_live(cx, batch, payments, digest);
        if let Some(passed) = self.batches.get(&digest).map(|state| state.passed.clone()) {
            self.find_in_cuts(cx, digest, &passed);
        }
        if is_first {
            self.numbers.insert((header.gateway, header.number), digest);
        } else if let Some(state) = self.batches.get_mut(&digest) {
            state.voted = true;
        }
        if let Some(vote) = vote {
            self.lock(cx, &digest, &vote.bits);
            // The voter is not always `me`. A replica whose key has been replaced is a follower,
            // and the vote belongs to its former seat.
            if let Some(state) = self.batches.get_mut(&digest) {
                state.voted = true;
                state.votes.add(vote.into());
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
        if let Some(certificate) = stored::CERTIFICATES.get(cx.reader, digest) {
            for vote in certificate.votes().filter(|vote| vote.replica != me) {
                self.merge_vote(cx, vote);
            }
        }
        self.recount(cx, digest);
    }
}

/// Records in the store that a batch has left memory while `decided` is the newest cut. `taken`
/// marks its payments that are in cuts. The store drops the other payments, unless `taken` covers
/// at least half of the batch's bytes (rule "thin" in protocol.md). Our vote stays too, so that we
/// never vote on the batch again.
pub(super) fn evict(
    cx: &mut Cx<'_>,
    (batch, vote): StoredBatch,
    mut votes: Certificate,
    taken: &Bitmap,
    decided: Epoch,
) {
    let evictions = if taken.is_empty() { stored::UNUSED } else { stored::FORGOTTEN };
    cx.effects.writes.extend(stored::forget(evictions, &batch.header, decided));
    let bytes = |bits: &Bitmap| -> usize {
        bits.iter().filter_map(|index| borsh::object_length(batch.payment(index)?).ok()).sum()
    };
    if taken.is_full() || bytes(taken) >= bytes(&batch.bits) / 2 || planted(Bug::KeepJunk) {
        return;
    }
    if let Some(excerpt) = batch.only(taken) {
        let digest = excerpt.header.digest();
        votes.reduce_to(taken);
        cx.write(stored::BATCHES.put(digest, &(excerpt, vote)));
        cx.write(stored::CERTIFICATES.put(digest, &votes));
    }
}
