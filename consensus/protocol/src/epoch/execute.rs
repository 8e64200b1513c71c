//! Executes a decided cut: applies its value to the ledger, derives the header, and moves on to the
//! next epoch (protocol.md 4.5).
//!
//! Execution starts once this replica has fetched everything that the [cut](crate::epoch) names,
//! and has run its log entries.
//!
//! Hashing a large cut is slow. So the ledger does that work in slices, one per call of
//! `Replica::step`, and payments proceed in between.

use super::{OPEN_HEADERS_MAX, OpenHeader};
use crate::certify::{Certify, Position};
use crate::context::{Cx, Timer};
use crate::effect::{Event, Ignored};
use crate::index::CutContents;
use crate::parts::Parts;
use crate::planted::{Bug, planted};
use crate::ports::{Arrivals, Joined, JoinedPayment, Known, history_order};
use crate::{invariant, stored};
use smt_types::credit::Credit;
use smt_types::cut::{Decision, Phase};
use smt_types::hash::{self, Domain};
use smt_types::message::Message;
use smt_types::{CutValue, Digest, Epoch, Reconfiguration, Rules, SnapshotHeader};

pub(super) const PACE_US: u64 = 2_000;

/// The pause after a slice of a cut, in microseconds per account in the slice. It is longer than
/// the slice itself takes, because all replicas execute a cut at the same time and payments would
/// otherwise queue up.
const PAUSE_US_PER_ACCOUNT: u64 = 4;

pub(super) struct Named<'a> {
    pub(super) payments: Vec<Known<'a>>,
    /// The position of each payment: an index into `batches`, and the payment's index in that
    /// batch.
    positions: Vec<(u16, u16)>,
    batches: Vec<Digest>,
}

impl<'a> Named<'a> {
    /// Collects the payments that `value` names, which this replica must have.
    pub(super) fn of(certify: &'a Certify, value: &CutValue) -> Named<'a> {
        let count = value.bits.iter().map(|entry| entry.bits.ones() as usize).sum();
        let mut named = Named {
            payments: Vec::with_capacity(count),
            positions: Vec::with_capacity(count),
            batches: Vec::new(),
        };
        for (entry, batch) in value.bits.iter().zip(0u16..) {
            named.batches.push(entry.header);
            for (index, payment) in certify.payments_of(entry) {
                named.payments.push(payment);
                named.positions.push((batch, index));
            }
        }
        named
    }

    fn joined(&self, joined: &Joined) -> Option<JoinedPayment> {
        let index = usize::try_from(joined.index).ok()?;
        Some(JoinedPayment::new(self.payments.get(index)?, *self.positions.get(index)?))
    }
}

impl Parts {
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
            // A quorum has built on a different previous cut than ours, which is possible only with
            // more faulty replicas than the committee tolerates.
            self.epoch.diverge(cx, "a decided cut extends another past than this replica's");
            // Send the peers our newest certified header, because comparing it with theirs reveals
            // who signed both. The headers of our last cuts may still lack a quorum.
            let newest = (0..=self.epoch.decided.0)
                .rev()
                .take(OPEN_HEADERS_MAX.saturating_add(1))
                .find_map(|epoch| stored::HEADERS.get(cx.reader, (cx.me().shard, Epoch(epoch))));
            if let Some(header) = newest {
                cx.broadcast(Message::Header(Box::new(header)));
            }
            return;
        }
        self.decide(cx, decision);
    }

    /// Records the decision of the cut in progress.
    pub(super) fn decide(&mut self, cx: &mut Cx<'_>, decision: Decision) {
        cx.clocks.see_decision(&decision);
        self.epoch.decision = Some(decision);
        self.try_execute(cx);
        cx.ask_within(0);
    }

    /// Begins to execute the decided cut, if all its data is here and its log entries have run.
    pub(super) fn try_execute(&mut self, cx: &mut Cx<'_>) {
        let Parts { certify, epoch, channels, order, .. } = self;
        // Check the last batch first. Missing batches arrive in order and each arrival triggers
        // this check, so the last batch is the most likely to be missing.
        let is_here = |value: &CutValue| value.bits.iter().rev().all(|entry| certify.has(entry));
        let waiting = epoch
            .decision
            .as_ref()
            .filter(|_| epoch.executing.is_none() && epoch.unknown_rules().is_none());
        // Check that the cut's log entries have run (`cover`) before checking the batches, because
        // that is much cheaper. While those entries are running, every batch, vote and certificate
        // triggers this function.
        let waiting =
            waiting.filter(|decision| order.cover(cx, &decision.value) && is_here(&decision.value));
        let Some(Decision { value, .. }) = waiting else { return };
        let Some(credits) = channels.credits_of(value) else { return };
        let named = Named::of(certify, value);
        match cx.ledger.begin_cut(value, &named.payments, &credits, cx.id.params.cut_slice) {
            Ok(Arrivals { joined, mut paid, fees }) => {
                let mut payments = Vec::with_capacity(joined.len());
                payments.extend(joined.iter().filter_map(|joined| named.joined(joined)));
                paid.sort_by(history_order);
                epoch.executing = Some(CutContents {
                    shard: cx.me().shard,
                    epoch: value.epoch,
                    batches: named.batches,
                    payments,
                    consumed: credits,
                    paid,
                    fees: fees
                        .map(|(to, sum)| Credit::of_fees(value.network, to, value.epoch, sum)),
                    has_histories: cx.id.params.account_histories,
                });
                match epoch.announced {
                    Some(Reconfiguration::Rules(rules)) => cx.ledger.change_rules(rules),
                    Some(Reconfiguration::Budgets(budgets)) => cx.ledger.change_budgets(budgets),
                    Some(Reconfiguration::Seat(_) | Reconfiguration::End(_)) | None => {}
                }
                self.execute(cx);
            }
            Err(error) => {
                // A quorum has decided a value that does not fit our state, which is possible only
                // with more faulty replicas than the committee tolerates.
                epoch.decision = None;
                epoch.stop_cuts(cx, error.to_string());
                epoch.diverge(cx, "a decided cut cannot be executed on this replica's state");
            }
        }
    }

    /// Executes the next slice of the decided cut. After the last slice, it stores the cut, signs
    /// its header and begins the next epoch.
    pub(crate) fn execute(&mut self, cx: &mut Cx<'_>) {
        let Parts { certify, epoch, channels, order, .. } = self;
        let Some(contents) = epoch.executing.take() else { return };
        let (mut writes, open) = (Vec::new(), epoch.open_headers.len().saturating_add(1));
        let Some(snapshot) = cx.ledger.continue_cut(open, &mut writes) else {
            epoch.executing = Some(contents);
            let slice =
                if epoch.claimed > epoch.current() { 0 } else { cx.id.params.cut_slice as u64 };
            cx.arm(slice.saturating_mul(PAUSE_US_PER_ACCOUNT).max(PACE_US), Timer::Execute);
            return;
        };
        let Some(decision) = epoch.decision.take() else { return };
        let value = &decision.value;
        cx.effects.writes.append(&mut writes);
        let digest = value.digest();
        cx.write(stored::CUTS.put(value.epoch, &decision));
        // Store the peers' commit votes, so that a restarted peer can check its store against them
        // (`records_of`).
        let me = cx.me().replica;
        for vote in decision.commits.votes().filter(|vote| vote.replica != me) {
            cx.write(stored::SEEN.put(vote.replica, &vote));
        }
        let next = epoch.next_signer(cx.id, value.epoch);
        // Before rules 3, a header lists only the channels that its cut has changed. A closing
        // header always lists them all, because once a committee has closed, other shards accept
        // only its last header as proof of credits.
        let lists_all = next != epoch.header.next
            || (cx.ledger.rules() >= Rules::ALL_CHANNELS && !planted(Bug::ListOnlyChanges));
        let changes = if lists_all { cx.ledger.channels() } else { snapshot.changes };
        let header = SnapshotHeader {
            epoch: value.epoch,
            predecessor: epoch.header.digest(),
            state: snapshot.state,
            supply: snapshot.supply,
            vector: hash::hash_of(Domain::Vector, &(epoch.header.vector, digest)),
            lamport: value.lamport,
            dense: value.dense,
            committee: epoch.header.next,
            next,
            rules: cx.ledger.rules(),
            levels: snapshot.levels.clone(),
            links: changes.digest(),
            ..epoch.header.clone()
        };
        invariant!(
            value.epoch == epoch.current() && value.epoch == cx.ledger.epoch(),
            "header {} does not follow header {}",
            value.epoch,
            epoch.decided
        );
        // Accounts that have received money may now be able to fund their own certified payments.
        let mut joined: Vec<(_, Position)> = Vec::with_capacity(contents.payments.len());
        joined.extend(contents.positions());
        certify.close_slots(cx, &contents);
        certify.unlock(cx, value, &snapshot.displaced);
        let payment = |(.., credit): (_, _, &Credit)| (credit.payment, credit.payee, credit.amount);
        let credited: Vec<_> = contents.credits().map(payment).collect();
        credited.iter().for_each(|(_, payee, _)| certify.line_up(cx, *payee));
        if !credited.is_empty() {
            cx.event(Event::Credited(value.epoch, credited));
        }
        let paid = contents.paid.iter().chain(&contents.fees);
        paid.for_each(|credit| certify.queue_for_apply(credit.payee));
        certify.requests.add_cut(cx, value.epoch, &contents.payments);
        cx.effects.index.extend(contents.store(&mut cx.effects.writes));
        certify.close_batches(cx, value);
        certify.note_passed(cx);
        cx.clocks.execute(cx.now, &decision);
        channels.consume(cx, value);
        order.execute(cx, value);
        epoch.decided = value.epoch;
        epoch.base = digest;
        epoch.header = header.clone();
        if header.is_closing() {
            // Since it reported for the closing cut, this replica has signed applied records only
            // for payments that are in a cut. This cut may have added such payments, so check every
            // batch for a new record to sign.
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
            // The announced change takes effect after the next cut, so start that at once.
            cx.arm(1, Timer::Report);
        }
        certify.clear_shelf(cx, value, epoch.claimed > epoch.decided);
        certify.settle(cx);
        // In a triad, voters send their applied records only to the gateway. If it has crashed, the
        // receipts for this cut's payments would lack a signature until the batches' timers fire.
        // So broadcast our records now.
        if cx.id.is_pair_enough() {
            for entry in value.bits.iter() {
                certify.rebroadcast_applied(cx, &entry.header);
            }
        }
        // Log entries may have been waiting for this cut.
        order.advance(cx);
        // Evict batches in a separate step, because that takes milliseconds.
        cx.arm(PACE_US, Timer::Forget);
        if epoch.claimed > epoch.decided {
            cx.ask_within(0);
        }
    }

    /// Evicts batches, but not while a cut is being executed, because that cut still needs its
    /// batches.
    pub(crate) fn forget(&mut self, cx: &mut Cx<'_>) {
        if self.epoch.executing.is_none() {
            let prepare = self.epoch.keeper.newest_vote(cx.me().replica, Phase::Prepare);
            self.certify.forget(cx, self.epoch.decided, prepare.is_some());
        }
    }
}

impl Certify {
    fn close_slots(&mut self, cx: &mut Cx<'_>, contents: &CutContents) {
        // Go through the payments batch by batch, because that is their order in memory.
        let mut payments = Vec::from_iter(contents.payments.iter().map(|it| (it.position, it)));
        payments.sort_unstable_by_key(|(position, _)| *position);
        let page = |digest| Some(self.batches.get(digest)?.page);
        let pages = Vec::from_iter(contents.batches.iter().map(page));
        for ((batch, index), JoinedPayment { slot, id, payee, .. }) in payments {
            // The money may fund a payment of the payee that we have voted for and must retry.
            self.locks.wake_if_sleeping(cx, *payee);
            let entry = match pages.get(usize::from(batch)).copied().flatten() {
                Some(page) => Some(self.slots.of_mut((page, index))),
                // The payment is from the shelf, and its slot may have no state.
                None => self.slots.get_mut(slot),
            };
            if let Some(entry) = entry {
                entry.certified.get_or_insert(*id);
                entry.credited = true;
                if entry.applied == Some(*id) {
                    continue;
                }
                self.mark_applied(slot, *id);
            }
            self.remove_from_mempool(cx, slot, id);
            self.queue_for_apply(slot.payer);
        }
    }

    fn close_batches(&mut self, cx: &mut Cx<'_>, value: &CutValue) {
        for payer in std::mem::take(&mut self.unfunded) {
            self.queue_for_apply(payer);
        }
        for entry in value.bits.iter() {
            if let Some(state) = self.batches.get_mut(&entry.header) {
                state.decided.join(&entry.bits);
                state.decided_at = value.epoch;
            }
            self.recount(cx, entry.header);
        }
    }
}
