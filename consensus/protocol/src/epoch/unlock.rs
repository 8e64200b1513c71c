//! Decides contested slots, at which a payer has signed two payments with the same seq (protocol.md
//! 5.2).
//!
//! The outcome follows from the reports that a cut merges. The first matching rule applies:
//!
//! 1. If a report contains a payment at the slot, the cut *keeps* that payment.
//! 2. If all reports list the slot as contested, the cut *voids* it: the payer's seq moves on
//!    without a payment.
//! 3. Otherwise the slot waits for a later cut.
//!
//! A payment must not become final while a cut is voiding its slot. So a replica *freezes* the
//! slots that its report lists: it neither votes nor applies there until it has executed the cut.
//!
//! `planted(..)` is false except in tests that switch on a deliberate bug.

use crate::certify::Certify;
use crate::context::Cx;
use crate::effect::{Event, Reject, Stage};
use crate::planted::{Bug, planted};
use crate::ports::Ledger;
use crate::stored;
use smt_types::report::{BatchBits, MAX_CONTESTED, Report};
use smt_types::{Address, Bitmap, CutValue, Digest, PaymentId, Seq, Slot};
use std::collections::BTreeMap;

/// The set of slots that the payments of a report or a cut occupy. All batches of those payments
/// must be in memory.
struct Taken<'a> {
    certify: &'a Certify,
    /// The payments, as a bitmap for each batch's digest.
    bits: BTreeMap<&'a Digest, &'a Bitmap>,
}

impl<'a> Taken<'a> {
    fn new(certify: &'a Certify, bits: &'a [BatchBits]) -> Taken<'a> {
        Taken { certify, bits: bits.iter().map(|entry| (&entry.header, &entry.bits)).collect() }
    }

    /// Returns whether one of the payments is at `slot`.
    fn has(&self, slot: &Slot) -> bool {
        let named = |digest, index| self.bits.get(digest).is_some_and(|bits| bits.get(index));
        let entry = self.certify.slots.get(slot);
        // `positions` lists the payments known at the slot as (id, batch, index in the batch).
        entry.is_some_and(|entry| {
            entry.positions.iter().any(|(_, digest, index)| named(digest, *index))
        })
    }

    /// Returns the next seq that `payer` will have once these payments are added to the newest cut.
    fn next(&self, ledger: &dyn Ledger, payer: Address) -> Seq {
        let mut seq = ledger.cut_seq(&payer);
        while self.has(&Slot { payer, seq }) {
            let Some(next) = seq.next() else { break };
            seq = next;
        }
        seq
    }
}

impl Certify {
    /// Freezes the slots that our report lists as contested, except those for which it also
    /// contains a payment.
    pub(crate) fn freeze(&mut self, report: &Report) {
        let taken = Taken::new(self, &report.bits);
        let open = report.contested.iter().copied().filter(|slot| !taken.has(slot));
        let open: Vec<Slot> = open.collect();
        self.frozen.extend(open);
    }

    /// Returns the slots that a cut of `reports` voids, in ascending order. `bits` is the union of
    /// those reports. A slot is voided if all reports list it as contested, and its seq is the
    /// payer's next seq once the cut's payments are applied.
    pub(super) fn voids(&self, cx: &Cx<'_>, reports: &[Report], bits: &[BatchBits]) -> Vec<Slot> {
        let mut listed: Vec<Slot> =
            reports.iter().flat_map(|report| report.contested.iter().copied()).collect();
        listed.sort_unstable();
        listed.dedup();
        listed.retain(|slot| {
            reports.iter().all(|report| report.lists(slot)) || planted(Bug::VoidUnlisted)
        });
        if !listed.is_empty() {
            let taken = Taken::new(self, bits);
            listed.retain(|slot| {
                cx.me().shard.contains(&slot.payer) && slot.seq == taken.next(cx.ledger, slot.payer)
            });
        }
        listed.truncate(MAX_CONTESTED);
        listed
    }

    /// Unfreezes all slots after the cut of `value` has been executed, and marks its void slots.
    /// `displaced` lists the payments that were applied here and that the cut has undone.
    pub(super) fn unlock(
        &mut self,
        cx: &mut Cx<'_>,
        value: &CutValue,
        displaced: &[(Slot, PaymentId)],
    ) {
        for slot in std::mem::take(&mut self.frozen) {
            self.queue_for_apply(slot.payer);
        }
        for (slot, id) in displaced {
            let Certify { slots, batches, .. } = self;
            let Some(entry) = slots.get_mut(slot).filter(|entry| entry.applied == Some(*id)) else {
                continue;
            };
            (entry.applied, entry.credited) = (None, false);
            // If the cut has voided the slot, leave the payment out of our new applied records. A
            // cut can undo a payment for another reason only if more replicas are faulty than the
            // committee tolerates. In that case the payment stays in our reports.
            let void = slot.seq < cx.ledger.cut_seq(&slot.payer);
            for (_, digest, index) in
                entry.positions.iter().filter(|(other, _, _)| void && other == id)
            {
                if let Some(state) = batches.get_mut(digest) {
                    state.applied_here.clear(*index);
                }
            }
        }
        for slot in value.voids.iter() {
            self.void(cx, slot, value);
        }
    }

    /// Marks a slot as voided by the cut of `value`, and lets its payer continue with the next seq.
    /// Each payment at the slot is dropped from the mempool or recorded as void, and waiting
    /// clients are notified.
    fn void(&mut self, cx: &mut Cx<'_>, slot: &Slot, value: &CutValue) {
        let next = cx.ledger.account(&slot.payer).unwrap_or_default().next_seq;
        self.give_up(cx, slot, Reject::Void { seq: slot.seq, next });
        self.queue_for_apply(slot.payer);
        // The payer's later slots are probably contested too, so from now on retry its locked
        // payments one at a time.
        self.locks.note_void(&slot.payer, next);
        let Some(entry) = self.slots.get_mut(slot) else { return };
        entry.void = true;
        // A position is (payment id, batch, index), and a payment can be in several batches.
        let mut positions = entry.positions.clone();
        positions.dedup_by_key(|(id, _, _)| *id);
        for (id, digest, index) in positions {
            if let Some(state) = self.batches.get_mut(&digest) {
                // This is the newest epoch whose cut has decided one of the batch's slots.
                state.decided_at = state.decided_at.max(value.epoch);
            }
            cx.effects.writes.extend(stored::put_void(&id, (digest, index), value.epoch));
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
