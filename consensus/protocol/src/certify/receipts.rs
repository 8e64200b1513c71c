//! Completes the receipts of batches outside the window, because every payment in a cut needs a
//! receipt. There are two kinds of such batches:
//!
//! - A cut has taken payments that this replica had only on its [shelf](super::shelf). It signs
//!   them as applied after the cut.
//! - The batch's committee has closed (protocol.md 10.2). Its votes, locks and certificates no
//!   longer count, so the payments that are in no cut are batched again.

use super::forget::{KEEP_FOR_RECEIPTS, evict};
use super::settle::keep_applied;
use super::{Certify, PendingReceipts};
use crate::clocks::{Limit, Stamp};
use crate::context::{Cx, Timer};
use crate::effect::Event;
use crate::fetch::Missing;
use crate::stored;
use crate::timeouts::Wait;
use smt_types::message::{Ask, Message};
use smt_types::vote::{Applied, Certificate};
use smt_types::{BatchHeader, Bitmap, Digest, Epoch, Excerpt};

/// Returns whether a payment of a batch has an incomplete receipt: at least one of the applied
/// `records` names it, but fewer than a quorum do. Only the payments in `passed`, whose slots a cut
/// has decided, are considered.
fn lacks_receipts(cx: &Cx<'_>, passed: &Bitmap, records: &[Applied]) -> bool {
    let signed_by =
        |least| Bitmap::at_least(passed.count(), least, records.iter().map(|record| &record.bits));
    !signed_by(1).both(passed).is_subset(&signed_by(cx.id.committee.quorum()))
}

impl Certify {
    /// Resets the state for the next committee, whose first epoch is `open_epoch`.
    pub(crate) fn begin_committee(&mut self, cx: &mut Cx<'_>, open_epoch: Epoch) {
        let Certify { mempool, mut requests, flush_at, .. } = std::mem::take(self);
        requests.undo(|_| true);
        *self = Certify { mempool, requests, flush_at, open_epoch, ..Certify::default() };
        self.restore(cx);
    }

    /// Returns the payments of a closed committee's batch to the mempool, except those whose slots
    /// a cut has already decided. The batch's gateway retries them at once. Other replicas retry
    /// them after a delay, in case the gateway is gone.
    ///
    /// A replica adds the payments to its mempool only if it `has_voted` on the batch. If it has
    /// not voted, it may never have verified the payers' signatures.
    pub(super) fn restore_closed(
        &mut self,
        cx: &mut Cx<'_>,
        digest: Digest,
        batch: Excerpt,
        has_voted: bool,
    ) {
        let Excerpt { header, selected, bits, .. } = batch;
        if header.gateway == cx.me().replica {
            // Advance our clocks past the stamp of our own batch, because a replica must never
            // issue a stamp twice. The batch's stamp can be higher than the newest cut's.
            cx.clocks.merge_within(cx.now, Limit::Own, Stamp::new(header.lamport, header.dense));
        }
        let wait = if header.gateway == cx.me().replica {
            0
        } else {
            // The jitter differs by replica, so that they do not all retry at once.
            cx.id.jitter(&digest, cx.wait_us(Wait::Lock))
        };
        let mut passed = Bitmap::zeros(header.count);
        for (index, payment) in bits.iter().zip(selected.into_inner()) {
            let (slot, id) = (payment.payment.slot(), payment.payment.id());
            if cx.is_passed(&slot) {
                passed.set(index);
            } else if let Some(pending) = self.mempool.get_mut(&slot) {
                pending.in_batch = false;
                pending.not_before = pending.not_before.min(cx.now.saturating_add(wait));
                cx.arm(wait, Timer::Pending(slot));
            } else if has_voted && self.admit(cx, &payment, &id, slot).is_ok() {
                self.enqueue(cx, payment, id, slot, cx.now.saturating_add(wait));
                cx.arm(wait, Timer::Pending(slot));
            }
        }
        let lacks_receipts = lacks_receipts(cx, &passed, &stored::applied(cx.reader, &digest));
        let until = Epoch(cx.id.committee.since().0.saturating_add(KEEP_FOR_RECEIPTS));
        self.pending_receipts
            .insert(digest, PendingReceipts { header, passed, until, lacks_receipts });
    }

    /// Records that cuts have taken the payments `passed` of a batch outside the window, so that
    /// they need our applied record. If `completes` is set, a member also fetches its peers'
    /// records.
    pub(super) fn await_receipts(
        &mut self,
        cx: &mut Cx<'_>,
        header: BatchHeader,
        mut passed: Bitmap,
        completes: bool,
    ) {
        let digest = header.digest();
        if let Some(earlier) = self.pending_receipts.get(&digest) {
            passed.join(&earlier.passed);
        }
        cx.write(stored::LIVE.put(digest, &Some(passed.clone())));
        let lacks_receipts = completes && !cx.me().is_follower();
        let epochs = if lacks_receipts || cx.right.is_closing { KEEP_FOR_RECEIPTS } else { 0 };
        let until = Epoch(cx.ledger.epoch().0.saturating_add(epochs));
        self.pending_receipts
            .insert(digest, PendingReceipts { header, passed, until, lacks_receipts });
        self.unsigned.insert(digest);
    }

    pub(crate) fn sign_pending_receipts(&mut self, cx: &mut Cx<'_>) {
        if !cx.is_voting() {
            return;
        }
        for digest in &std::mem::take(&mut self.unsigned) {
            let Some(PendingReceipts { passed, .. }) = self.pending_receipts.get(digest) else {
                continue;
            };
            let before = stored::APPLIED.get(cx.reader, (*digest, cx.me().replica));
            if before.as_ref().is_none_or(|before| !passed.is_subset(&before.bits)) {
                let applied = self.applied_record(cx, digest, passed.clone(), before.as_ref());
                cx.broadcast(Message::Applied(Box::new(applied)));
                cx.event(Event::LateRecord);
            }
        }
    }

    /// Stores an applied record of a batch outside the window, for receipts.
    pub(crate) fn on_late_applied(&mut self, cx: &mut Cx<'_>, applied: Applied) {
        let fits = |(batch, _): stored::StoredBatch| {
            (batch.header.committee, batch.header.count)
                == (applied.committee, applied.bits.count())
        };
        if !stored::BATCHES.get(cx.reader, applied.header).is_some_and(fits) {
            return;
        }
        let is_new = keep_applied(cx, &applied);
        if let Some(pending) = self.pending_receipts.get_mut(&applied.header) {
            let mut records = stored::applied(cx.reader, &applied.header);
            // The write of a new record is not committed yet, so add the record to those read.
            if is_new {
                records.retain(|record| record.replica != applied.replica);
                records.push(applied);
            }
            pending.lacks_receipts = lacks_receipts(cx, &pending.passed, &records);
        }
    }

    /// Returns requests for the applied records that incomplete receipts lack, because peers no
    /// longer retransmit them.
    pub(crate) fn missing_receipts(&self) -> impl Iterator<Item = Missing> {
        self.pending_receipts
            .iter()
            .filter(|(_, closed)| closed.lacks_receipts)
            .map(|(digest, _)| (Ask::Applied(*digest), None))
    }

    pub(super) fn expire_pending_receipts(&mut self, cx: &mut Cx<'_>, decided: Epoch) {
        let expired = self.pending_receipts.extract_if(.., |_, batch| batch.until <= decided);
        for (digest, PendingReceipts { header, .. }) in expired {
            self.unsigned.remove(&digest);
            // A closed committee's batch is stored whole, so reduce it to the payments in cuts. A
            // batch from the shelf has no others.
            let is_closed = header.committee != cx.id.committee.digest();
            let Some((batch, vote)) =
                is_closed.then(|| stored::BATCHES.get(cx.reader, digest)).flatten()
            else {
                cx.effects.writes.extend(stored::forget(stored::FORGOTTEN, &header, decided));
                continue;
            };
            let joined = |index| stored::payment(cx.reader, &batch.payment(index)?.payment.id());
            let taken = Bitmap::from_fn(header.count, |index| {
                joined(index).is_some_and(|(through, ..)| through == digest)
            });
            let votes = stored::CERTIFICATES.get(cx.reader, digest);
            let votes = votes.unwrap_or_else(|| Certificate::empty(&header));
            evict(cx, (batch, vote), votes, &taken, decided);
        }
    }
}
