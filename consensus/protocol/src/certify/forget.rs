//! How batches leave the live window, come back into it, and are read at a start (protocol.md 5.6).

use super::{BatchState, Certify, SlotState};
use crate::archive;
use crate::clocks::{Limit, Stamp};
use crate::context::Cx;
use crate::planted::{Bug, planted};
use crate::ports::Column;
use smt_types::batch::Batch;
use smt_types::vote::{Vote, VotePart};
use smt_types::{BatchNumber, Bitmap, Digest, Epoch, Slot};

/// Epochs a batch stays live after its cut while some of its payments lack their q applied records here: only live batches are sent again.
const KEEP_FOR_RECEIPTS: u64 = 16;

/// Such batches of other gateways may take a gateway's room divided by this. A node that has fetched a cut's batches never gets their applied
/// records, so it would soon have no room for new ones.
const ROOM_DIVISOR: usize = 16;

impl Certify {
    /// Notes which slots the newest cut has passed.
    pub(crate) fn note_passed(&mut self, cx: &Cx<'_>) {
        let is_passed = |slot: &Slot| slot.seq < cx.ledger.cut_seq(&slot.payer);
        for state in self.batches.values_mut() {
            if state.decided.is_full() {
                state.passed.join(&state.decided);
            } else {
                state.passed =
                    Bitmap::from_fn(state.count(), |index| state.slots.get(usize::from(index)).is_some_and(is_passed));
            }
        }
        self.contested.retain(|slot| !is_passed(slot));
        self.rivals.retain(|slot, _| !is_passed(slot));
    }

    /// Drops batches that no cut needs any more, and slots that no live batch names. `decided`: the newest cut.
    pub(crate) fn forget(&mut self, cx: &mut Cx<'_>, decided: Epoch) {
        let is_done = |state: &BatchState| {
            (state.passed.is_full() || cx.now >= state.since.saturating_add(cx.id.params.keep_open_us))
                && state.certified.is_subset(&state.passed)
                && state.locked.is_subset(&state.passed)
                && !state.applied.values().any(|record| state.lacks(&record.bits.without(&state.passed)))
        };
        let (mut done, mut waiting, mut waiting_payments) = (Vec::new(), Vec::new(), 0usize);
        for (digest, state) in self.batches.iter().filter(|(_, state)| is_done(state)) {
            let kept_long = decided.0.saturating_sub(state.decided_at.0) >= KEEP_FOR_RECEIPTS;
            if kept_long || state.certified.is_subset(&state.finals) {
                done.push(*digest);
            } else if state.batch.header.gateway != cx.me().replica {
                waiting.push(*digest);
                waiting_payments = waiting_payments.saturating_add(state.count().into());
            }
        }
        let is_crowded = waiting.len() > cx.id.share_of(cx.id.params.window_batches) / ROOM_DIVISOR
            || waiting_payments > cx.id.share_of(cx.id.params.window_payments) / ROOM_DIVISOR;
        // A committee that is closing needs no room, and afterwards exchanges applied records only for the batches that it has kept.
        if is_crowded && !cx.right.is_closing {
            done.append(&mut waiting);
        }
        for digest in done {
            self.forget_batch(cx, digest, decided);
        }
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
        if let Some(load) = self.load.get_mut(&header.gateway) {
            load.batches = load.batches.saturating_sub(1);
            load.payments = load.payments.saturating_sub(usize::from(header.count));
        }
        cx.effects.writes.extend(archive::forget(&digest, (header.gateway, header.number), decided));
        self.slots.prefetch_values(&state.slots, SlotState::touch);
        for (index, (slot, id)) in state.slots.iter().zip(&state.ids).enumerate() {
            let Some(entry) = self.slots.get_mut(slot) else { continue };
            let position = (*id, digest, u16::try_from(index).unwrap_or(u16::MAX));
            entry.positions.retain(|other| *other != position);
            entry.certified_at = entry.certified_at.filter(|(other, _)| *other != digest);
            // A slot is there as long as a live batch names it; all slots of this one are passed.
            if entry.positions.is_empty() {
                self.slots.remove(slot);
            }
        }
    }

    /// Takes in a batch that this replica does not vote on, or not again: with all that is stored of it.
    pub(crate) fn take_back(&mut self, cx: &mut Cx<'_>, digest: Digest, batch: Batch) {
        let (batch, vote) = archive::batch(cx.reader, &digest).unwrap_or((batch, None));
        self.restore_batch(cx, digest, batch, vote.clone());
        if let Some(state) = self.batches.get_mut(&digest) {
            state.voted = true;
        }
        self.keep_batch(cx, &digest, vote);
    }

    /// After a start: reads the live batches.
    pub(crate) fn restore(&mut self, cx: &mut Cx<'_>) {
        let me = cx.me().replica;
        for (key, _) in archive::rows(cx.reader, Column::Live, &[], &[]) {
            let Ok(bytes) = <[u8; 32]>::try_from(key.as_slice()) else { continue };
            let digest = Digest(bytes);
            let Some((batch, vote)) = archive::batch(cx.reader, &digest) else { continue };
            if batch.header.committee == cx.id.committee.digest() || planted(Bug::CountOldCertificates) {
                self.restore_batch(cx, digest, batch, vote);
            } else {
                self.restore_closed(cx, digest, batch);
            }
        }
        // Own numbers go on after the highest ever used, forgotten batches included.
        let newest = cx.newest_number(me);
        self.next_number = newest.and_then(BatchNumber::next).unwrap_or_default();
        // So do own stamps: the newest own batch may be forgotten without a cut above it, if its payments joined by other batches.
        let newest = newest.and_then(|number| cx.numbered(me, number));
        if let Some((batch, _)) = newest.and_then(|digest| archive::batch(cx.reader, &digest)) {
            cx.clocks.merge_within(cx.now, Limit::Own, Stamp::new(batch.header.lamport, batch.header.dense));
        }
    }

    fn restore_batch(&mut self, cx: &mut Cx<'_>, digest: Digest, batch: Batch, vote: Option<Vote>) {
        let me = cx.me().replica;
        let header = batch.header.clone();
        // Of several batches with one number, only that one is ever voted on.
        let is_first = cx.numbered(header.gateway, header.number) == Some(digest);
        let limit = if header.gateway == me { Limit::Own } else { Limit::Merge };
        cx.clocks.merge_within(cx.now, limit, Stamp::new(header.lamport, header.dense));
        self.take_in(cx, batch, digest);
        if is_first {
            self.numbers.insert((header.gateway, header.number), digest);
        } else if let Some(state) = self.batches.get_mut(&digest) {
            state.voted = true;
        }
        if let Some(vote) = vote {
            self.lock(cx, &digest, &vote.bits);
            // Not always `me`: a replica whose key has been replaced is a follower, and the vote is its former seat's.
            let part = VotePart { replica: vote.replica, bits: vote.bits, signature: vote.signature };
            if let Some(state) = self.batches.get_mut(&digest) {
                state.voted = true;
                state.votes.insert(part.replica, part);
            }
        }
        let applied = archive::applied(cx.reader, &digest);
        if let Some(state) = self.batches.get_mut(&digest) {
            for record in applied {
                if record.bits.count() == state.count() {
                    state.applied.insert(record.replica, record);
                }
            }
            let quorum = cx.id.committee.quorum();
            state.finals = Bitmap::at_least(state.count(), quorum, state.applied.values().map(|record| &record.bits));
        }
        for certificate in archive::certificates(cx.reader, &digest) {
            for vote in certificate.votes().filter(|vote| vote.replica != me) {
                self.merge_vote(cx, vote);
            }
            self.keep_proof(cx, &certificate);
        }
        self.recount(cx, digest);
    }
}
