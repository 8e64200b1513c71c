//! Contested slots: the rule of the cut, computed a second time from proposals; the freeze; and
//! that nothing final is void.

use crate::hold;
use crate::watch::{Check, Watch};
use smt_types::cut::Proposal;
use smt_types::message::NodeId;
use smt_types::report::{MAX_CONTESTED, Report};
use smt_types::{CutValue, Epoch, PaymentId, Slot};
use std::collections::{BTreeMap, BTreeSet};

const NAME: &str = "unlock";

/// What reports and cuts have said of contested slots.
#[derive(Clone, Debug, Default)]
pub struct Listings {
    /// Slots that each replica's reports list, by epoch, with the payments applied there that the
    /// first such report named.
    listed: BTreeMap<(NodeId, Epoch), BTreeMap<Slot, BTreeSet<PaymentId>>>,
}

impl Watch {
    /// The payments that a report's bits name at one slot.
    fn applied_at(&self, report: &Report, slot: &Slot) -> BTreeSet<PaymentId> {
        let named = report.bits.iter().flat_map(|entry| {
            let batch = self.batches.get(&entry.header);
            entry.bits.iter().filter_map(move |index| batch?.get(usize::from(index)).copied())
        });
        named.filter(|(other, _)| other == slot).map(|(_, id)| id).collect()
    }

    /// A report leaves: the slots that it lists are frozen from here on.
    pub(super) fn lists(&mut self, from: NodeId, report: &Report) {
        for slot in report.contested.iter() {
            let applied = self.applied_at(report, slot);
            let listed = self.listings.listed.entry((from, report.epoch)).or_default();
            listed.entry(*slot).or_insert(applied);
        }
    }

    /// A replica signs a payment as applied under `open`: it has not done so at a slot that its
    /// last report had frozen.
    pub(super) fn is_not_frozen(&self, from: NodeId, id: PaymentId, open: Epoch) -> Check {
        let Some(slot) = self.payments.get(&id).map(|p| p.payment.slot()) else { return Ok(()) };
        // An open epoch above the cut to come says that the report for that cut has been signed.
        let listed =
            self.listings.listed.get(&(from, Epoch(open.0 - 1))).and_then(|slots| slots.get(&slot));
        let decided = self.model.epoch(from.shard).0 + 1 >= open.0;
        if let Some(applied) = listed.filter(|_| !decided) {
            hold!(
                NAME,
                applied.contains(&id),
                "{from} applies {id} at {slot:?}, which it has frozen"
            );
        }
        Ok(())
    }

    /// A proposal leaves: each slot it voids is applied in none of its reports, and is either
    /// listed by a quorum or lies in a stated run behind such a slot. It voids each next slot of a
    /// payer that a quorum lists and no report has applied.
    pub(super) fn unlocks(&self, from: NodeId, proposal: &Proposal) -> Check {
        if proposal.reports.is_empty() {
            return Ok(());
        }
        let quorum = self.shape.network.committees[0].quorum();
        for run in proposal.value.voids.chunk_by(|one, next| one.payer == next.payer) {
            let listing = proposal.reports.iter().filter(|report| report.lists(&run[0])).count();
            let stated = proposal.reports.iter().map(|report| report.run_behind(&run[0])).max();
            hold!(
                NAME,
                listing >= quorum,
                "{from} voids {:?}, which {listing} reports list",
                run[0]
            );
            hold!(
                NAME,
                stated >= Some(run.len() as u16 - 1),
                "{from} voids {run:?}, with a run of {stated:?}"
            );
        }
        // The model knows the next seqs only until the cut is agreed.
        let is_open = self.model.epoch(from.shard) < proposal.epoch;
        let has_room = proposal.value.voids.len() < MAX_CONTESTED;
        let listed = proposal.reports.iter().flat_map(|report| report.contested.iter());
        for slot in listed.collect::<BTreeSet<_>>().into_iter().filter(|_| is_open && has_room) {
            let is_due = slot.seq.0 == self.model.account(&slot.payer).next
                && proposal.reports.iter().filter(|report| report.lists(slot)).count() >= quorum
                && proposal.reports.iter().all(|report| self.applied_at(report, slot).is_empty());
            let is_void = proposal.value.voids.contains(slot);
            hold!(NAME, is_void || !is_due, "{from} leaves {slot:?} open, which a quorum lists");
        }
        for slot in proposal.value.voids.iter() {
            for report in proposal.reports.iter() {
                let applied = self.applied_at(report, slot);
                hold!(
                    NAME,
                    applied.is_empty(),
                    "{from} voids {slot:?}, where {} has applied {applied:?}",
                    report.replica
                );
            }
        }
        Ok(())
    }

    /// Invariant: a final payment is never void.
    pub(super) fn voids_nothing_final(&self, value: &CutValue) -> Check {
        if value.voids.is_empty() {
            return Ok(());
        }
        let lost = self.finals.iter().find(|id| {
            let slot = self.payments.get(id).map(|payment| payment.payment.slot());
            slot.is_some_and(|slot| value.voids.binary_search(&slot).is_ok())
        });
        hold!(
            NAME,
            lost.is_none(),
            "cut {} voids the slot of {lost:?}, which is final",
            value.epoch
        );
        Ok(())
    }
}
