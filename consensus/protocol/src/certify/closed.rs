//! Handles the batches of a committee that has *closed*, that is, handed the shard over to its
//! successor (protocol.md 10.2).
//!
//! The closed committee's votes, locks and certificates no longer count. Two tasks remain. Payments
//! that are in no cut must be batched again, and those that are in a cut still need a *receipt*:
//! applied records signed by a quorum.

use super::settle::keep_applied;
use super::{Certify, ClosedBatch};
use crate::clocks::{Limit, Stamp};
use crate::context::{Cx, Timer};
use crate::effect::Ignored;
use crate::fetch::Missing;
use crate::stored;
use crate::timeouts::Wait;
use smt_types::batch::Batch;
use smt_types::message::{Ask, Message, NodeId};
use smt_types::vote::Applied;
use smt_types::{Bitmap, Digest, Epoch};

/// Returns whether a payment of a batch has an incomplete receipt: at least one of the applied
/// `records` names it, but fewer than a quorum do. Only the payments in `passed`, whose slots a cut
/// has decided, are considered.
fn lacks_receipts(cx: &Cx<'_>, passed: &Bitmap, records: &[Applied]) -> bool {
    let signed_by =
        |least| Bitmap::at_least(passed.count(), least, records.iter().map(|record| &record.bits));
    !signed_by(1).both(passed).is_subset(&signed_by(cx.id.committee.quorum()))
}

impl Certify {
    /// Resets the state for the next committee, whose first epoch is `open_epoch`. The mempool, its
    /// timer and the index of past payments are kept. Everything else is rebuilt from the store.
    pub(crate) fn begin_committee(&mut self, cx: &mut Cx<'_>, open_epoch: Epoch) {
        let Certify { mempool, index, flush_at, .. } = std::mem::take(self);
        *self = Certify { mempool, index, flush_at, open_epoch, ..Certify::default() };
        self.restore(cx);
    }

    /// Returns the payments of a closed committee's batch to the mempool, except those whose slots
    /// a cut has already decided. The batch's gateway retries them at once. Other replicas retry
    /// them after a delay, in case the gateway is gone. The batch is also recorded in `closed`, so
    /// that its receipts can still be completed.
    ///
    /// A replica adds the payments to its mempool only if it `has_voted` on the batch. If it has
    /// not voted, it may never have verified the payers' signatures.
    pub(super) fn restore_closed(
        &mut self,
        cx: &mut Cx<'_>,
        digest: Digest,
        batch: Batch,
        has_voted: bool,
    ) {
        let Batch { header, payments, .. } = batch;
        if header.gateway == cx.me().replica {
            // Advance our clocks past the stamp of our own batch, because a replica must never
            // issue a stamp twice. The clocks are already past the newest cut's stamp, but the
            // batch's stamp can be higher.
            cx.clocks.merge_within(cx.now, Limit::Own, Stamp::new(header.lamport, header.dense));
        }
        let wait = if header.gateway == cx.me().replica {
            0
        } else {
            // Wait about as long as a voter waits for a certificate. The jitter differs by replica,
            // so that they do not all retry at once.
            cx.id.jitter(&digest, cx.wait_us(Wait::Lock))
        };
        // `cut_seq` is a payer's next seq as of the newest cut, and `admit` runs the mempool's
        // usual checks. `Timer::Pending` makes this replica retry a payment once the wait is over.
        let mut passed = Bitmap::zeros(header.count);
        for (index, payment) in (0..header.count).zip(payments.into_inner()) {
            let (slot, id) = (payment.payment.slot(), payment.payment.id());
            if slot.seq < cx.ledger.cut_seq(&slot.payer) {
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
        self.closed.insert(
            digest,
            ClosedBatch { gateway: header.gateway, number: header.number, passed, lacks_receipts },
        );
    }

    /// Handles an applied record of a committee other than the current one. The record is stored
    /// for receipts if its batch belongs to that same committee.
    pub(crate) fn on_closed_applied(&mut self, cx: &mut Cx<'_>, applied: Applied) {
        // Record why the message does not affect the current committee's state.
        cx.ignore(Ignored::OtherCommittee);
        let fits = |batch: &Batch| {
            (batch.header.committee, batch.header.count)
                == (applied.committee, applied.bits.count())
        };
        // `keep_applied` stores the record, unless it fails to extend its signer's stored one.
        if !stored::batch(cx.reader, &applied.header).is_some_and(|(batch, _)| fits(&batch))
            || !keep_applied(cx, &applied)
        {
            return;
        }
        if let Some(closed) = self.closed.get_mut(&applied.header) {
            // The write of the new record is not committed yet, so add the record to those read.
            let mut records = stored::applied(cx.reader, &applied.header);
            records.retain(|record| record.replica != applied.replica);
            records.push(applied);
            closed.lacks_receipts = lacks_receipts(cx, &closed.passed, &records);
        }
    }

    /// Returns requests for the batches of closed committees that still lack applied records. These
    /// records have to be fetched, because peers no longer retransmit them.
    pub(crate) fn missing_receipts(&self) -> impl Iterator<Item = Missing> {
        // `None` means that no particular replica is known to have the records.
        self.closed
            .iter()
            .filter(|(_, closed)| closed.lacks_receipts)
            .map(|(digest, _)| (Ask::Batch(*digest), None))
    }

    /// Answers a peer's request for a batch by sending all its stored applied records, if the batch
    /// belongs to a closed committee.
    pub(crate) fn send_closed_applied(&self, cx: &mut Cx<'_>, to: NodeId, digest: &Digest) {
        if self.closed.contains_key(digest) {
            for applied in stored::applied(cx.reader, digest) {
                cx.send(to, Message::Applied(Box::new(applied)));
            }
        }
    }

    /// Drops all batches of closed committees from memory, and records that in the store. This is
    /// called some epochs after the hand-over, when peers have had time to complete their receipts.
    /// `decided` is the epoch of the newest cut.
    pub(super) fn forget_closed(&mut self, cx: &mut Cx<'_>, decided: Epoch) {
        for (digest, ClosedBatch { gateway, number, .. }) in std::mem::take(&mut self.closed) {
            cx.effects.writes.extend(stored::forget(&digest, (gateway, number), decided));
        }
    }
}
