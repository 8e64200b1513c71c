//! What a cut decides about contested slots (protocol.md 5.2: keep, settle, void, wait).

use crate::archive;
use crate::certify::Certify;
use crate::context::Cx;
use crate::effect::{Event, Reject, Stage};
use crate::planted::{Bug, planted};
use crate::ports::Ledger;
use smt_types::report::{BatchBits, MAX_CONTESTED, Report};
use smt_types::{Address, Bitmap, CutValue, Digest, PaymentId, Seq, Slot};
use std::collections::{BTreeMap, BTreeSet};

/// What a cut says of contested slots, both lists ascending.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Ruling {
    pub(crate) voids: Vec<Slot>,
    pub(crate) settled: Vec<(Slot, PaymentId)>,
}

/// What the reports of a union say of one slot.
#[derive(Default)]
struct Listed {
    reports: usize,
    certified: BTreeSet<PaymentId>,
}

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
        entry.is_some_and(|entry| entry.positions.iter().any(|(_, digest, index)| named(digest, *index)))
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
    /// Freezes the slots that a report of this replica lists, but for those where the report contains a payment.
    pub(crate) fn freeze(&mut self, report: &Report) {
        let taken = Taken::new(self, &report.bits);
        let open = report.contested.iter().map(|entry| entry.slot).filter(|slot| !taken.has(slot));
        let open: Vec<Slot> = open.collect();
        self.frozen.extend(open);
    }

    /// What a cut says of contested slots that is the union `bits` of `reports`.
    pub(super) fn rule(&self, cx: &Cx<'_>, reports: &[Report], bits: &[BatchBits]) -> Ruling {
        let mut listed: BTreeMap<Slot, Listed> = BTreeMap::new();
        for entry in reports.iter().flat_map(|report| report.contested.iter()) {
            if entry.slot.seq >= cx.ledger.cut_seq(&entry.slot.payer) && cx.me().shard.contains(&entry.slot.payer) {
                let known = listed.entry(entry.slot).or_default();
                known.reports = known.reports.saturating_add(1);
                if !planted(Bug::VoidCertified) {
                    known.certified.extend(entry.certified.iter().map(|(id, _, _)| *id));
                }
            }
        }
        if listed.is_empty() && self.settled.is_empty() {
            return Ruling::default();
        }
        let taken = Taken::new(self, bits);
        let mut settled = self.settled.clone();
        settled.retain(|slot, _| !taken.has(slot));
        let mut voids = Vec::new();
        for (slot, Listed { reports: listing, certified }) in listed {
            if taken.has(&slot) || settled.contains_key(&slot) {
                continue;
            }
            let mut ids = certified.into_iter();
            match (ids.next(), ids.next()) {
                (Some(id), None) if settled.len() < MAX_CONTESTED => drop(settled.insert(slot, id)),
                // Two certificates: beyond the fault bound, and no cut decides for one of them.
                (Some(_), _) => {}
                (None, _) => {
                    let all = listing == reports.len() || planted(Bug::VoidUnlisted);
                    if all && slot.seq == taken.next(cx.ledger, slot.payer) && voids.len() < MAX_CONTESTED {
                        voids.push(slot);
                    }
                }
            }
        }
        Ruling { voids, settled: settled.into_iter().collect() }
    }

    /// Batches whose certificates a report claims for contested slots and that are not held here.
    pub(super) fn lacking_claims<'a>(&'a self, report: &'a Report) -> impl Iterator<Item = Digest> + 'a {
        let holds = |slot: &Slot, (id, digest, index): &(PaymentId, Digest, u16)| {
            let state = self.batches.get(digest).filter(|state| state.certified.get(*index));
            state.and_then(|state| state.item(*index)).is_some_and(|(_, i, s)| (i, s) == (*id, *slot))
        };
        let claims = report.contested.iter().flat_map(|entry| entry.certified.iter().map(|claim| (&entry.slot, claim)));
        claims.filter(move |(slot, claim)| !holds(slot, claim)).map(|(_, (_, digest, _))| *digest)
    }

    /// Whether the certificates of all settled slots are held here.
    pub(super) fn holds_settled(&self, value: &CutValue) -> bool {
        value.settled.iter().all(|(slot, id)| self.certified_position(slot, id).is_some())
    }

    /// The cut of `value` has been executed: contested slots are free again, settled, or void.
    pub(super) fn unlock(&mut self, cx: &mut Cx<'_>, value: &CutValue, displaced: &[(Slot, PaymentId)]) {
        for slot in std::mem::take(&mut self.frozen) {
            self.look_at(slot.payer);
        }
        self.settled = value.settled.iter().copied().collect();
        for (slot, id) in displaced {
            let Certify { slots, batches, .. } = self;
            let Some(entry) = slots.get_mut(slot).filter(|entry| entry.applied == Some(*id)) else { continue };
            (entry.applied, entry.credited) = (None, false);
            // What is void is not signed as applied any more. One that fell out otherwise, beyond the fault bound, stays in reports.
            let void = slot.seq < cx.ledger.cut_seq(&slot.payer);
            for (_, digest, index) in entry.positions.iter().filter(|(other, _, _)| void && other == id) {
                if let Some(state) = batches.get_mut(digest) {
                    state.applied_here.clear(*index);
                }
            }
        }
        for (slot, id) in value.settled.iter() {
            if self.pool.get(slot).is_some_and(|pending| pending.id != *id) {
                self.give_up(cx, slot, Reject::SeqConflict { seq: slot.seq, other: *id });
            }
            self.look_at(slot.payer);
        }
        for slot in value.voids.iter() {
            self.void(cx, slot, value);
        }
    }

    fn void(&mut self, cx: &mut Cx<'_>, slot: &Slot, value: &CutValue) {
        let next = cx.ledger.account(&slot.payer).unwrap_or_default().next_seq;
        self.give_up(cx, slot, Reject::Void { seq: slot.seq, next });
        self.look_at(slot.payer);
        let Some(entry) = self.slots.get_mut(slot) else { return };
        entry.void = true;
        let mut positions = entry.positions.clone();
        positions.dedup_by_key(|(id, _, _)| *id);
        for (id, digest, index) in positions {
            if let Some(state) = self.batches.get_mut(&digest) {
                state.decided_at = state.decided_at.max(value.epoch);
            }
            cx.effects.writes.extend(archive::put_void(&id, (digest, index), value.epoch));
            let payments = vec![(id, index)];
            cx.event(Event::Stages { stage: Stage::Void, batch: digest, epoch: value.epoch, payments });
        }
    }
}
