//! Batches of a committee that has closed (protocol.md 10.2). Their votes, locks and certificates
//! are void. What is left of them is payments that no cut holds, and receipts for the others.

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

fn lacks_receipts(cx: &Cx<'_>, passed: &Bitmap, records: &[Applied]) -> bool {
    let signed_by =
        |least| Bitmap::at_least(passed.count(), least, records.iter().map(|record| &record.bits));
    !signed_by(1).both(passed).is_subset(&signed_by(cx.id.committee.quorum()))
}

impl Certify {
    /// Starts anew for the next committee, whose first epoch is `open_epoch`. The queue and the
    /// index stay.
    pub(crate) fn begin_committee(&mut self, cx: &mut Cx<'_>, open_epoch: Epoch) {
        let Certify { pool, index, flush_at, .. } = std::mem::take(self);
        *self = Certify { pool, index, flush_at, open_epoch, ..Certify::default() };
        self.restore(cx);
    }

    /// Queues the payments of a closed committee's batch that no cut holds: at its gateway at once,
    /// elsewhere if that gateway seems gone. Only a replica that `has_voted` on the batch is
    /// certain to have verified their signatures, so no other one takes them over.
    pub(super) fn restore_closed(
        &mut self,
        cx: &mut Cx<'_>,
        digest: Digest,
        batch: Batch,
        has_voted: bool,
    ) {
        let Batch { header, payments, .. } = batch;
        if header.gateway == cx.me().replica {
            // No cut may be stamped above it, and a seat gives no stamp twice.
            cx.clocks.merge_within(cx.now, Limit::Own, Stamp::new(header.lamport, header.dense));
        }
        let wait = if header.gateway == cx.me().replica {
            0
        } else {
            cx.id.jitter(&digest, cx.wait_us(Wait::Lock))
        };
        let mut passed = Bitmap::zeros(header.count);
        for (index, payment) in (0..header.count).zip(payments.into_inner()) {
            let (slot, id) = (payment.payment.slot(), payment.payment.id());
            if slot.seq < cx.ledger.cut_seq(&slot.payer) {
                passed.set(index);
            } else if let Some(pending) = self.pool.get_mut(&slot) {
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

    /// An applied record that names another committee than this replica's. It is kept for receipts
    /// if its batch is of that committee.
    pub(crate) fn on_closed_applied(&mut self, cx: &mut Cx<'_>, applied: Applied) {
        cx.ignore(Ignored::OtherCommittee);
        let fits = |batch: &Batch| {
            (batch.header.committee, batch.header.count)
                == (applied.committee, applied.bits.count())
        };
        if !stored::batch(cx.reader, &applied.header).is_some_and(|(batch, _)| fits(&batch))
            || !keep_applied(cx, &applied)
        {
            return;
        }
        if let Some(closed) = self.closed.get_mut(&applied.header) {
            let mut records = stored::applied(cx.reader, &applied.header);
            records.retain(|record| record.replica != applied.replica);
            records.push(applied);
            closed.lacks_receipts = lacks_receipts(cx, &closed.passed, &records);
        }
    }

    /// Batches for whose applied records this replica asks. Nobody repeats them by himself any
    /// more.
    pub(crate) fn missing_receipts(&self) -> impl Iterator<Item = Missing> {
        self.closed
            .iter()
            .filter(|(_, closed)| closed.lacks_receipts)
            .map(|(digest, _)| (Ask::Batch(*digest), None))
    }

    /// Sends all applied records of a batch, if it is of a closed committee.
    pub(crate) fn send_closed_applied(&self, cx: &mut Cx<'_>, to: NodeId, digest: &Digest) {
        if self.closed.contains_key(digest) {
            for applied in stored::applied(cx.reader, digest) {
                cx.send(to, Message::Applied(Box::new(applied)));
            }
        }
    }

    /// Drops them all. `decided`: the newest cut.
    pub(super) fn forget_closed(&mut self, cx: &mut Cx<'_>, decided: Epoch) {
        for (digest, ClosedBatch { gateway, number, .. }) in std::mem::take(&mut self.closed) {
            cx.effects.writes.extend(stored::forget(&digest, (gateway, number), decided));
        }
    }
}
