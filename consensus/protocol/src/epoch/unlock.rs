//! What a cut decides about contested slots (protocol.md 5.2: keep, void, wait).

use crate::certify::Certify;
use crate::context::Cx;
use crate::effect::{Event, Reject, Stage};
use crate::planted::{Bug, planted};
use crate::ports::Ledger;
use crate::stored;
use smt_types::report::{BatchBits, MAX_CONTESTED, Report};
use smt_types::{Address, Bitmap, CutValue, Digest, PaymentId, Seq, Slot};
use std::collections::BTreeMap;

/// The slots of the payments that `bits` name. All their batches must be held.
struct Taken<'a> {
    certify: &'a Certify,
    bits: BTreeMap<&'a Digest, &'a Bitmap>,
}

impl<'a> Taken<'a> {
    fn new(certify: &'a Certify, bits: &'a [BatchBits]) -> Taken<'a> {
        Taken { certify, bits: bits.iter().map(|entry| (&entry.header, &entry.bits)).collect() }
    }

    fn has(&self, slot: &Slot) -> bool {
        let named = |digest, index| self.bits.get(digest).is_some_and(|bits| bits.get(index));
        let entry = self.certify.slots.get(slot);
        entry.is_some_and(|entry| {
            entry.positions.iter().any(|(_, digest, index)| named(digest, *index))
        })
    }

    /// The payer's next seq after the cut.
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
    /// Freezes the slots that a report of this replica lists, but for those where the report
    /// contains a payment.
    pub(crate) fn freeze(&mut self, report: &Report) {
        let taken = Taken::new(self, &report.bits);
        let open = report.contested.iter().copied().filter(|slot| !taken.has(slot));
        let open: Vec<Slot> = open.collect();
        self.frozen.extend(open);
    }

    /// The slots that a cut voids which is the union `bits` of `reports`, ascending: each is its
    /// payer's next, and all reports list it.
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

    /// The cut of `value` has been executed: contested slots are free again, or void.
    pub(super) fn unlock(
        &mut self,
        cx: &mut Cx<'_>,
        value: &CutValue,
        displaced: &[(Slot, PaymentId)],
    ) {
        for slot in std::mem::take(&mut self.frozen) {
            self.look_at(slot.payer);
        }
        for (slot, id) in displaced {
            let Certify { slots, batches, .. } = self;
            let Some(entry) = slots.get_mut(slot).filter(|entry| entry.applied == Some(*id)) else {
                continue;
            };
            (entry.applied, entry.credited) = (None, false);
            // What is void is not signed as applied any more. One that fell out otherwise, beyond
            // the fault bound, stays in reports.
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

    fn void(&mut self, cx: &mut Cx<'_>, slot: &Slot, value: &CutValue) {
        let next = cx.ledger.account(&slot.payer).unwrap_or_default().next_seq;
        self.give_up(cx, slot, Reject::Void { seq: slot.seq, next });
        self.look_at(slot.payer);
        self.locks.note_void(&slot.payer, next);
        let Some(entry) = self.slots.get_mut(slot) else { return };
        entry.void = true;
        let mut positions = entry.positions.clone();
        positions.dedup_by_key(|(id, _, _)| *id);
        for (id, digest, index) in positions {
            if let Some(state) = self.batches.get_mut(&digest) {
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
