//! Decides [contested](Slot) slots, at which a payer has signed two payments (protocol.md 5.2).
//!
//! The outcome follows from the reports that a cut merges. The first matching rule applies:
//!
//! 1. If a report contains a payment at the slot, the cut keeps that payment.
//! 2. If a quorum of reports lists the slot as contested, the cut voids it: the payer's seq moves
//!    on without a payment. The following seqs that a reporter has locked are voided too.
//! 3. Otherwise the slot waits for a later cut.
//!
//! A payment must not become final while a cut is voiding its slot. So a replica
//! [freezes](crate::certify) the slots that its report lists: it neither votes nor applies there
//! until it has executed the cut.

use crate::certify::Certify;
use crate::context::Cx;
use crate::effect::{Event, Reject, Stage};
use crate::planted::{Bug, planted};
use crate::stored;
use crate::table::Table;
use smt_types::report::{MAX_CONTESTED, Report};
use smt_types::{CutValue, PaymentId, Seq, Slot};
use std::collections::BTreeSet;

/// Nobody pays for a void payment, so the store records only this many ids for each slot.
const VOID_IDS_MAX: usize = 4;

/// For the same reason, it keeps only this many bytes of the payments that one cut has voided. That
/// is enough for three lists of 1,024 payments without memos.
const VOID_BYTES_MAX: usize = 512 << 10;

/// Returns the slots that a cut of `reports` voids, in ascending order. `taken` has the slots of
/// the cut's payments.
pub(super) fn voids(cx: &Cx<'_>, reports: &[&Report], taken: &Table<Slot, PaymentId>) -> Vec<Slot> {
    let quorum =
        if planted(Bug::VoidOnlyIfAllList) { reports.len() } else { cx.id.committee.quorum() };
    let is_void = |slot: &Slot| {
        let follows = |seq| taken.contains_key(&Slot { seq: Seq(seq), ..*slot });
        reports.iter().filter(|report| report.lists(slot)).count() >= quorum
            && cx.me().shard.contains(&slot.payer)
            && !taken.contains_key(slot)
            && (slot.seq == cx.ledger.cut_seq(&slot.payer)
                || slot.seq.0.checked_sub(1).is_some_and(follows))
    };
    let listed: BTreeSet<Slot> =
        reports.iter().flat_map(|report| report.contested.iter().copied()).collect();
    let mut firsts: Vec<Slot> = listed.into_iter().filter(is_void).take(MAX_CONTESTED).collect();
    firsts.dedup_by_key(|slot| slot.payer);
    // The locked seqs after each void slot (`Report::runs`) are voided too. Each payer gets an
    // equal share of `MAX_CONTESTED`, so a report that overstates one run cannot crowd out others.
    let room = MAX_CONTESTED.checked_div(firsts.len()).unwrap_or(0);
    let with_run = |slot: Slot| {
        let run = reports.iter().map(|report| report.run_behind(&slot)).max().unwrap_or(0);
        [slot].into_iter().chain(slot.following().take(run.into())).take(room)
    };
    firsts.into_iter().flat_map(with_run).collect()
}

impl Certify {
    /// Freezes the slots that our report lists as contested, except those at which it also lists a
    /// payment.
    pub(crate) fn freeze(&mut self, report: &Report) {
        let mut open: BTreeSet<Slot> = report.contested.iter().copied().collect();
        if open.is_empty() {
            return;
        }
        for (_, payment) in report.bits.iter().flat_map(|entry| self.payments_of(entry)) {
            open.remove(&payment.slot);
        }
        self.frozen.append(&mut open);
    }

    /// Unfreezes all slots after a cut, and marks its void slots. `displaced` lists the applied
    /// payments that the cut has undone.
    pub(super) fn unlock(
        &mut self,
        cx: &mut Cx<'_>,
        value: &CutValue,
        displaced: &[(Slot, PaymentId)],
    ) {
        for slot in std::mem::take(&mut self.frozen) {
            self.queue_for_apply(slot.payer);
        }
        if !displaced.is_empty() {
            let undone: BTreeSet<&PaymentId> = displaced.iter().map(|(_, id)| id).collect();
            self.requests.undo(|id| undone.contains(id));
        }
        for (slot, id) in displaced {
            if self.is_final(slot, id) {
                // Only a shard with too many faulty replicas undoes a final payment, and no other
                // check would notice.
                cx.stop_voting(format!("cut {} has undone the final payment {id}", value.epoch));
            }
            let Certify { slots, batches, .. } = self;
            let Some(entry) = slots.get_mut(slot).filter(|entry| entry.applied == Some(*id)) else {
                continue;
            };
            (entry.applied, entry.credited) = (None, false);
            // If the cut has voided the slot, leave the payment out of our new applied records. A
            // cut can undo a payment for another reason only if more replicas are faulty than the
            // committee tolerates. In that case the payment stays in our reports.
            let void = cx.is_passed(slot);
            for (_, digest, index) in
                entry.positions.iter().filter(|(other, _, _)| void && other == id)
            {
                if let Some(state) = batches.get_mut(digest) {
                    state.applied_here.clear(*index);
                }
            }
        }
        let mut room = VOID_BYTES_MAX;
        for slot in value.voids.iter() {
            self.void(cx, slot, value, &mut room);
        }
    }

    /// Marks a slot as void and drops its payments. `room` is the number of bytes that are left for
    /// storing such payments.
    fn void(&mut self, cx: &mut Cx<'_>, slot: &Slot, value: &CutValue, room: &mut usize) {
        let next = cx.ledger.account(&slot.payer).unwrap_or_default().next_seq;
        self.give_up(cx, slot, Reject::Void { seq: slot.seq, next });
        self.queue_for_apply(slot.payer);
        self.locks.note_void(&slot.payer, next);
        let Some(entry) = self.slots.get_mut(slot) else { return };
        entry.void = true;
        // A payment can be in several batches.
        let (mut positions, mut ids) = (entry.positions.clone(), BTreeSet::new());
        positions.retain(|(id, _, _)| ids.insert(*id));
        for (count, (id, digest, index)) in positions.into_iter().enumerate() {
            let Some(state) = self.batches.get_mut(&digest) else { continue };
            state.decided_at = state.decided_at.max(value.epoch);
            if let Some((payment, ..)) = state.item(index).filter(|_| count < VOID_IDS_MAX) {
                cx.write(stored::VOIDS.put(id, &(*slot, value.epoch)));
                cx.write(stored::VOIDED.put((value.epoch, id), &()));
                if let Some(left) = room.checked_sub(borsh::object_length(payment).unwrap_or(0)) {
                    *room = left;
                    cx.write(stored::VOID_PAYMENTS.put((value.epoch, id), payment));
                }
            }
            let payments = vec![(id, index)];
            cx.event(Event::Stages {
                stage: Stage::Void,
                batch: digest,
                epoch: value.epoch,
                payments,
            });
        }
    }
}
