//! Executing a decided cut (protocol.md 4.5).

use super::OpenHeader;
use crate::certify::{Certify, Place, Position, SlotState};
use crate::context::{Cx, Timer};
use crate::effect::{Event, Ignored};
use crate::index::{JoinedPayment, Owed};
use crate::parts::Parts;
use crate::planted::{Bug, planted};
use crate::ports::{Arrivals, Column, Joined, Known};
use crate::stored;
use crate::table::PREFETCH_MAX;
use smt_types::cut::Decision;
use smt_types::hash::{self, Domain};
use smt_types::{CutValue, Digest, Reconfiguration, SnapshotHeader};

/// Shortest wait between two steps of a cut, microseconds.
pub(super) const PACE_US: u64 = 2_000;

/// Wait after a slice of a cut, in microseconds for each of its accounts. It is longer than the
/// slice takes: all replicas execute a cut at the same time, and payments would queue up behind it.
const REST_US: u64 = 4;

/// The payments that a value names.
#[derive(Default)]
pub(super) struct Named<'a> {
    pub(super) payments: Vec<Known<'a>>,
    /// Of each its batch, as an index of `batches`, and its index there.
    positions: Vec<(u16, u16)>,
    batches: Vec<Digest>,
}

impl<'a> Named<'a> {
    /// `None` if a batch is not held.
    pub(super) fn of(certify: &'a Certify, value: &CutValue) -> Option<Named<'a>> {
        let count = value.bits.iter().map(|entry| entry.bits.ones() as usize).sum();
        let mut named = Named {
            payments: Vec::with_capacity(count),
            positions: Vec::with_capacity(count),
            batches: Vec::new(),
        };
        let by_counts = planted(Bug::UnionByCounts).then(|| certify.bits_up_to_counts(&value.bits));
        for (entry, batch) in by_counts.as_deref().unwrap_or(&value.bits).iter().zip(0u16..) {
            let state = certify.batches.get(&entry.header)?;
            named.batches.push(entry.header);
            for index in entry.bits.iter() {
                named.payments.push(state.known(index)?);
                named.positions.push((batch, index));
            }
        }
        Some(named)
    }

    /// What the index needs of a payment that joined.
    fn joined(&self, joined: &Joined) -> Option<JoinedPayment> {
        let index = usize::try_from(joined.index).ok()?;
        let payee = self.payments.get(index)?.payment.payee;
        Some(JoinedPayment {
            slot: joined.slot,
            id: joined.id,
            payee,
            position: *self.positions.get(index)?,
        })
    }
}

impl Parts {
    /// A decided cut from a peer.
    pub(crate) fn on_decision(&mut self, cx: &mut Cx<'_>, decision: Decision) {
        if decision.value.epoch != self.epoch.current() || self.epoch.decision.is_some() {
            let is_early = decision.value.epoch > self.epoch.current();
            cx.ignore(if is_early { Ignored::Early } else { Ignored::Decided });
            return;
        }
        if self.epoch.is_closed(cx.id) {
            cx.ignore(Ignored::OtherCommittee);
            return;
        }
        if decision.value.base != self.epoch.base {
            // Agreed on by a quorum upon another past than ours: beyond the fault bound.
            self.epoch.diverge(cx, "a decided cut extends another past than this replica's");
            return;
        }
        self.decide(cx, decision);
    }

    /// A cut is decided. It is executed as soon as everything that it names is here.
    pub(super) fn decide(&mut self, cx: &mut Cx<'_>, decision: Decision) {
        for entry in decision.value.bits.iter() {
            // What this replica has forgotten it still has.
            if !self.certify.batches.contains_key(&entry.header)
                && let Some((batch, _)) = stored::batch(cx.reader, &entry.header)
            {
                self.certify.take_guest(cx, entry.header, batch);
            }
        }
        cx.clocks.see_decision(&decision);
        self.epoch.decision = Some(decision);
        self.try_execute(cx);
        cx.ask_within(0);
    }

    /// Begins to execute the decision if everything that it names is here, and its entries have
    /// run.
    pub(super) fn try_execute(&mut self, cx: &mut Cx<'_>) {
        let Parts { certify, epoch, links, order, .. } = self;
        // From the end, because missing batches arrive from the front, and each leads here.
        let is_here = |value: &CutValue| {
            value.bits.iter().rev().all(|e| certify.batches.contains_key(&e.header))
        };
        let waiting = epoch
            .decision
            .as_ref()
            .filter(|_| epoch.executing.is_none() && epoch.unknown_rules().is_none());
        // The log comes first: every payment's message leads here while the cut waits for the
        // executor, and the rest costs much more.
        let waiting =
            waiting.filter(|decision| order.cover(cx, &decision.value) && is_here(&decision.value));
        let Some(Decision { value, .. }) = waiting else { return };
        let (Some(named), Some(credits)) = (Named::of(certify, value), links.credits_of(value))
        else {
            return;
        };
        match cx.ledger.begin_cut(value, &named.payments, &credits, cx.id.params.cut_slice) {
            Ok(Arrivals { joined, paid, fees }) => {
                let mut payments = Vec::with_capacity(joined.len());
                payments.extend(joined.iter().filter_map(|joined| named.joined(joined)));
                epoch.executing = Some(Owed::new(
                    cx.me().shard,
                    value.epoch,
                    named.batches,
                    payments,
                    credits,
                    paid,
                    fees,
                ));
                match epoch.announced {
                    Some(Reconfiguration::Rules(rules)) => cx.ledger.change_rules(rules),
                    Some(Reconfiguration::Budgets(budgets)) => cx.ledger.change_budgets(budgets),
                    Some(Reconfiguration::Seat(_)) | None => {}
                }
                self.execute(cx);
            }
            Err(error) => {
                // Decided by a quorum, and not possible on our state: beyond the fault bound.
                epoch.decision = None;
                epoch.stop_cuts(cx, error.to_string());
                epoch.diverge(cx, "a decided cut cannot be executed on this replica's state");
            }
        }
    }

    /// Goes on with the cut that is being executed. Once the ledger is done, this replica takes up
    /// the next one.
    pub(crate) fn execute(&mut self, cx: &mut Cx<'_>) {
        let Parts { certify, epoch, links, order, .. } = self;
        let Some(owed) = epoch.executing.take() else { return };
        let mut writes = Vec::new();
        let Some(snapshot) = cx.ledger.continue_cut(&mut writes) else {
            epoch.executing = Some(owed);
            // A replica that is behind hurries.
            let slice =
                if epoch.claimed > epoch.current() { 0 } else { cx.id.params.cut_slice as u64 };
            cx.arm(slice.saturating_mul(REST_US).max(PACE_US), Timer::Execute);
            return;
        };
        let Some(decision) = epoch.decision.take() else { return };
        let value = &decision.value;
        cx.effects.writes.append(&mut writes);
        let digest = value.digest();
        cx.write(stored::put(Column::Cut, stored::epoch_key(value.epoch), &decision));
        // For those who ask later what they have signed.
        let me = cx.me().replica;
        for vote in decision.commits.votes().filter(|vote| vote.replica != me) {
            cx.write(stored::put(Column::Seen, vec![vote.replica.0], &vote));
        }
        if planted(Bug::CloseAtOnce) {
            epoch.announced.clone_from(&value.announced);
        }
        let next = epoch.successor(cx.id, value.epoch);
        // Other shards take no earlier header of a closed committee, so its last one shows all
        // credits.
        let changes = if next.is_some() { cx.ledger.channels() } else { snapshot.changes };
        let header = SnapshotHeader {
            epoch: value.epoch,
            predecessor: epoch.header.digest(),
            state: snapshot.state,
            supply: snapshot.supply,
            vector: hash::hash_of(Domain::Vector, &(epoch.header.vector, digest)),
            lamport: value.lamport,
            dense: value.dense,
            committee: epoch.header.next,
            next: next.map_or(epoch.header.next, |next| next.element()),
            rules: cx.ledger.rules(),
            levels: snapshot.levels.clone(),
            links: changes.digest(),
            ..epoch.header.clone()
        };
        let mut joined: Vec<(_, Position)> = Vec::with_capacity(owed.payments().len());
        joined.extend(owed.positions());
        certify.close_slots(cx, &owed);
        certify.unlock(cx, value, &snapshot.displaced);
        for credit in owed.credits() {
            let (id, epoch) = (credit.payment, value.epoch);
            cx.event(Event::Credited { id, payee: credit.payee, amount: credit.amount, epoch });
            certify.look_at(credit.payee);
        }
        owed.paid().iter().for_each(|credit| certify.look_at(credit.payee));
        owed.fee_account().into_iter().for_each(|account| certify.look_at(account));
        certify.index.owe(cx, owed);
        certify.close_batches(cx, value);
        certify.note_passed(cx);
        cx.clocks.execute(cx.now, &decision);
        links.consume(cx, value);
        order.execute(cx, value);
        epoch.decided = value.epoch;
        epoch.base = digest;
        epoch.header = header.clone();
        if header.is_closing() {
            // What the closing report kept from being signed as applied may be in this cut.
            certify.dirty.extend(certify.batches.keys());
        } else {
            epoch.announced.clone_from(&value.announced);
        }
        epoch.begin_next(cx.id);
        certify.open_epoch = epoch.open_epoch(me);
        cx.event(Event::Decided(value.epoch));
        epoch.sign_header(cx, OpenHeader { header, changes, signed: None, joined, since: cx.now });
        epoch.limit_signing(cx);
        if value.announced.is_some() {
            cx.arm(1, Timer::Report);
        }
        certify.settle(cx);
        // Where two are a quorum, only the gateway has been sent who applied what. If it is gone,
        // receipts of payments in this cut would lack a signature until the timers of its batches
        // are due.
        if cx.id.is_pair_enough() {
            for entry in value.bits.iter() {
                certify.spread_applied(cx, &entry.header);
            }
        }
        // Entries may have waited for this cut, and it may have brought something to deliver.
        order.go_on(cx);
        // In a step of its own, since it takes milliseconds.
        cx.arm(PACE_US, Timer::Forget);
        if epoch.claimed > epoch.decided {
            cx.ask_within(0);
        }
    }

    /// Drops what no cut needs any more. One that is being executed needs its batches.
    pub(crate) fn forget(&mut self, cx: &mut Cx<'_>) {
        if self.epoch.executing.is_none() {
            self.certify.forget(
                cx,
                self.epoch.decided,
                self.epoch.decision.as_ref().map(|next| &next.value),
            );
        }
    }
}

impl Certify {
    /// The payments of a cut hold their slots.
    fn close_slots(&mut self, cx: &mut Cx<'_>, owed: &Owed) {
        for payments in owed.payments().chunks(PREFETCH_MAX) {
            self.slots
                .prefetch_values(payments.iter().map(|payment| &payment.slot), SlotState::touch);
            for JoinedPayment { slot, id, payee, .. } in payments {
                self.locks.stir(cx, *payee);
                let entry = self.slots.entry(*slot).or_default();
                entry.certified.get_or_insert(*id);
                entry.credited = true;
                // Mostly this replica has applied it: then only the ledger needs the cut.
                if entry.applied != Some(*id) {
                    self.mark_applied(slot, *id);
                    self.done_in_pool(cx, slot, id);
                    self.look_at(slot.payer);
                }
            }
        }
    }

    /// What a cut holds of batches is certified, and may bring funds that this replica had not
    /// seen.
    fn close_batches(&mut self, cx: &mut Cx<'_>, value: &CutValue) {
        for payer in std::mem::take(&mut self.unfunded) {
            self.look_at(payer);
        }
        if planted(Bug::ForgetLateBits) {
            self.listed.extend(value.bits.iter().map(|entry| entry.header));
        }
        for entry in value.bits.iter() {
            if let Some(state) = self.batches.get_mut(&entry.header) {
                state.decided.join(&entry.bits);
                state.decided_at = value.epoch;
                if state.place != Place::Window {
                    // Its payments can be signed as applied only now.
                    self.dirty.insert(entry.header);
                }
            }
            self.recount(cx, entry.header);
        }
    }
}
