//! Derives the *value* of a cut, its content, from the replicas' reports, and validates proposed
//! values (protocol.md 4.2, 4.3).
//!
//! A value names:
//!
//! - the cut's payments, as one bitmap per batch (`BatchBits`), and its void slots;
//! - the last log entry that the cut includes;
//! - the credits to consume from each *source* shard. A source's credits form a hash chain, and the
//!   value names a *point* of it: the number of credits so far, and the chain's digest after them.
//!
//! The records that a value depends on, such as batches and log entries, are its *causes*. The
//! value's stamp must be higher than all of theirs.
//!
//! A cut *passes* a slot (payer, seq) when it moves the payer's next seq beyond it.
//!
//! `planted(..)` is false except in tests that switch on a deliberate bug.

use super::EpochState;
use super::execute::Named;
use super::union::union;
use super::vote_keeper::Opening;
use crate::certify::Certify;
use crate::clocks::{Limit, Stamp};
use crate::context::{Cx, Identity};
use crate::links::{Links, Offer, is_source};
use crate::order::Order;
use crate::order::failover::{last_cut, next_cut};
use crate::order::log::{Log, LogReport};
use crate::planted::{Bug, planted};
use crate::ports::CutError;
use crate::stored;
use smt_types::cut::Proposal;
use smt_types::report::{BatchBits, MAX_PROPOSED_BYTES, Report, SourceCount};
use smt_types::{Bounded, CutValue, LogHead, LogPoint, ReplicaIndex, Slot, View};
use std::collections::BTreeMap;

impl Certify {
    /// Returns whether this replica can confirm the payments that a report or value lists for one
    /// batch. That requires that the batch is in memory with the same gateway and number, the
    /// listed payments are certified, and no cut has passed their slots.
    pub(super) fn holds_batch_bits(&self, entry: &BatchBits) -> bool {
        self.batches.get(&entry.header).is_some_and(|state| {
            let header = &state.batch.header;
            (header.gateway, header.number) == (entry.gateway, entry.number)
                && entry.bits.is_subset(&state.certified)
                && entry.bits.both(&state.passed).is_empty()
        })
    }

    /// Returns whether `entry` lists a payment whose slot a cut has passed. No honest replica
    /// reports such a payment, and peers may have dropped its batch.
    pub(super) fn is_stale(&self, cx: &Cx<'_>, entry: &BatchBits) -> bool {
        if let Some(state) = self.batches.get(&entry.header) {
            return !entry.bits.both(&state.passed).is_empty();
        }
        stored::batch(cx.reader, &entry.header).is_some_and(|(batch, _)| {
            let slots =
                entry.bits.iter().filter_map(|index| batch.payments.get(usize::from(index)));
            slots
                .map(|signed| signed.payment.slot())
                .any(|slot| slot.seq < cx.ledger.cut_seq(&slot.payer))
        })
    }
}

/// This replica's batches and log entries, which reports and values refer to.
#[derive(Clone, Copy)]
pub(super) struct Held<'a> {
    pub(super) certify: &'a Certify,
    pub(super) order: &'a Order,
}

impl Held<'_> {
    /// Returns whether a report can be used for a cut. This replica must have all batches and log
    /// entries that the report names. And the report's stamp must not be far ahead of the wall
    /// clock, unless the stamps of those records are equally far ahead.
    ///
    /// The proposer checks every report this way, however the report arrived.
    pub(super) fn backs(self, cx: &Cx<'_>, report: &Report) -> bool {
        let is_near = || {
            let limit = Limit::Report(self.causes(&report.bits, report.log));
            cx.clocks.check(cx.now, limit, Stamp::new(report.lamport, report.dense)).is_some()
        };
        self.order.log.proves(report.log)
            && report.bits.iter().all(|entry| self.certify.holds_batch_bits(entry))
            && (is_near() || planted(Bug::JoinUncheckedStamp))
    }

    /// Returns the highest stamp among the batches in `bits` and the log entry at `log`. A quorum
    /// has accepted each of these stamps: the batches are certified, and the entry is known to be
    /// the only one that can become final at its position.
    pub(super) fn causes(self, bits: &[BatchBits], log: LogPoint) -> Stamp {
        let batches = bits.iter().filter_map(|entry| self.certify.batches.get(&entry.header));
        let batches =
            batches.map(|state| Stamp::new(state.batch.header.lamport, state.batch.header.dense));
        batches.chain(self.order.stamp_at(log.position)).fold(Stamp::default(), Stamp::join)
    }
}

/// Checks that the ledger can execute a value. The caller must ensure that this replica has the
/// value's batches and credits, because missing data is left out of the check.
pub(super) fn check(
    cx: &Cx<'_>,
    certify: &Certify,
    links: &Links,
    value: &CutValue,
) -> Result<(), CutError> {
    let Named { payments, .. } = Named::of(certify, value).unwrap_or_default();
    let credits = links.credits_of(value).unwrap_or_default();
    cx.ledger.check_cut(value, &payments, &credits)
}

/// Returns whether a point of a source's chain of credits is *attested*: so many reports name it
/// that their signers could also fork the shard. So one of them is honest, and has verified the
/// credits against a header. They are also more than may be down, so the credits can be fetched.
fn is_attested(id: &Identity, reports: &[Report], point: &SourceCount) -> bool {
    let agrees = |report: &&Report| {
        report
            .source(point.source)
            .is_some_and(|own| (own.count, own.chain) == (point.count, point.chain))
    };
    reports.iter().filter(agrees).count() >= id.committee.witnesses()
}

impl EpochState {
    /// Returns whether a proposal vouches for the credits up to `point`. A replica normally accepts
    /// credits only if a certified header of their source shard proves them, but vouched credits
    /// need no header.
    ///
    /// A proposal vouches for them if its reports attest the point, or if it repeats a value that
    /// got a quorum of prepare votes in an earlier view. The result means nothing for an invalid
    /// proposal.
    pub(super) fn vouches(&self, id: &Identity, proposal: &Proposal, point: &SourceCount) -> bool {
        let is_repeated = matches!(
            self.keeper.opening(proposal.view, &proposal.view_changes),
            Some(Opening::Bound(_))
        );
        is_repeated || is_attested(id, &proposal.reports, point)
    }

    /// Returns the credits that this replica proposes to consume in a cut of `reports`.
    ///
    /// In the first view, it proposes all credits that it has. If the source is honest, replicas
    /// differ only in how much of the same chain they hold, so the others can fetch the rest.
    ///
    /// But a faulty source may have given each replica a different chain, and such a proposal might
    /// then get no quorum. So in later views, or if too many reports name points that this replica
    /// does not hold, it proposes only the highest attested point that it holds. Every replica
    /// accepts an attested point.
    fn credits_to_consume(
        &self,
        cx: &Cx<'_>,
        links: &Links,
        reports: &[Report],
    ) -> Vec<SourceCount> {
        let choose = |source, held: &Offer<'_>| {
            let named = reports.iter().filter_map(|report| report.source(source));
            let disputes = named.clone().filter(|point| !links.holds(point)).count();
            if self.keeper.view() == View(0) && disputes <= cx.id.committee.liars() {
                return held.last();
            }
            named
                .filter(|point| held.has(point) && is_attested(cx.id, reports, point))
                .map(|point| point.count)
                .max()
        };
        // `offer` calls `choose` with each source's available credits, for the count to consume.
        links.offer(cx, self.header.supply, choose)
    }

    /// Returns the value that is the union of `reports`. It has no credits yet, and carries the
    /// reports' highest stamps instead of its own.
    pub(super) fn value_of(
        &self,
        cx: &Cx<'_>,
        certify: &Certify,
        log: &Log,
        reports: &[Report],
    ) -> Option<CutValue> {
        let union = union(reports.iter())?;
        let voids = self.voids(cx, certify, reports, &union.bits);
        Some(CutValue {
            network: cx.id.network.id,
            shard: cx.me().shard,
            epoch: self.current(),
            base: self.base,
            bits: Bounded::new(union.bits).ok()?,
            voids: Bounded::new(voids).ok()?,
            consumed: Bounded::default(),
            lamport: union.lamport,
            dense: union.dense,
            log: self.log_of(log, reports)?,
            // The change of keys, rules or budgets that a quorum of the reports approves, if any.
            announced: self.announcement(cx, reports.iter()),
        })
    }

    /// Returns the slots that a cut voids. A committee's last cut voids none.
    fn voids(
        &self,
        cx: &Cx<'_>,
        certify: &Certify,
        reports: &[Report],
        bits: &[BatchBits],
    ) -> Vec<Slot> {
        // `replaced` is the seat that gets new keys after this cut.
        if self.replaced().is_some() { Vec::new() } else { certify.voids(cx, reports, bits) }
    }

    /// Returns the log's end and sequencer after a cut of `reports`. Returns `None` if this replica
    /// lacks entries that the reports name, or if the log has forked.
    fn log_of(&self, log: &Log, reports: &[Report]) -> Option<LogHead> {
        let log_report =
            |report: &Report| (report.replica, LogReport { log: report.log, doubt: report.doubt });
        let (epoch, reports) = (self.current(), reports.iter().map(log_report).collect());
        // If the previous cut has announced new keys, rules or budgets, this cut ends the
        // sequencer's term, and `last_cut` does not count that as the sequencer's failure.
        match self.announced {
            Some(_) => last_cut(log, epoch, &reports, self.replaced()).ok(),
            None => next_cut(log, epoch, &reports).ok(),
        }
    }

    /// Returns the value to propose, and the reports that it merges. `reports` are all usable
    /// reports, with our own first.
    pub(super) fn best_value(
        &self,
        cx: &Cx<'_>,
        certify: &Certify,
        links: &Links,
        log: &Log,
        reports: &[Report],
    ) -> Option<(CutValue, Vec<Report>)> {
        // First try a subset of the reports that voids more slots. This fails if a Byzantine report
        // has to be left out of the subset and the rest are no quorum. In that case, fall back to
        // all reports.
        let listing = self.subset_voiding_more(cx, certify, log, reports);
        listing
            .and_then(|listing| self.largest_union(cx, certify, links, log, &listing))
            .or_else(|| self.largest_union(cx, certify, links, log, reports))
    }

    /// Returns the union of all `reports` if it fits into a message and can be executed. Otherwise
    /// it picks reports greedily, in the given order, and returns their union if they are a quorum.
    ///
    /// The result is the value, and the reports that it merges.
    fn largest_union(
        &self,
        cx: &Cx<'_>,
        certify: &Certify,
        links: &Links,
        log: &Log,
        reports: &[Report],
    ) -> Option<(CutValue, Vec<Report>)> {
        let possible = |reports: &[Report]| {
            let mut value = self.value_of(cx, certify, log, reports)?;
            value.consumed = Bounded::truncated(self.credits_to_consume(cx, links, reports));
            borsh::object_length(&(&value, reports))
                .ok()
                .filter(|bytes| *bytes <= MAX_PROPOSED_BYTES)?;
            // No payment depends on the credits of its own cut, so if the value cannot be executed,
            // try it without them.
            let is_possible = |value: &CutValue| check(cx, certify, links, value).is_ok();
            (is_possible(&value)
                || (!std::mem::take(&mut value.consumed).is_empty() && is_possible(&value)))
            .then_some(value)
        };
        let sorted = |mut reports: Vec<Report>| {
            reports.sort_by_key(|report| report.replica);
            reports
        };
        let whole = sorted(reports.to_vec());
        if let Some(value) = possible(&whole) {
            return Some((value, whole));
        }
        let mut fitting: Vec<Report> = Vec::new();
        for report in reports {
            fitting.push(report.clone());
            if possible(&sorted(fitting.clone())).is_none() {
                fitting.pop();
            }
        }
        let fitting = sorted(fitting);
        let value = possible(&fitting)?;
        (fitting.len() >= cx.id.committee.quorum()).then_some((value, fitting))
    }

    /// Looks for a subset of `reports` that voids more slots than all of them do. A slot is voided
    /// only if every report in the cut lists it, so it can help to leave out the reports that do
    /// not. Returns `None` if the remaining reports are not a quorum, or void no more slots.
    fn subset_voiding_more(
        &self,
        cx: &Cx<'_>,
        certify: &Certify,
        log: &Log,
        reports: &[Report],
    ) -> Option<Vec<Report>> {
        let mut listing: BTreeMap<Slot, usize> = BTreeMap::new();
        for slot in reports.iter().flat_map(|report| report.contested.iter()) {
            let count = listing.entry(*slot).or_default();
            *count = count.saturating_add(1);
        }
        let quorum = cx.id.committee.quorum();
        listing.retain(|_, count| *count >= quorum && *count < reports.len());
        if listing.is_empty() {
            return None;
        }
        let fewer: Vec<Report> = reports
            .iter()
            .filter(|report| listing.keys().all(|slot| report.lists(slot)))
            .cloned()
            .collect();
        let freed = |reports: &[Report]| {
            self.value_of(cx, certify, log, reports).map_or(0, |value| value.voids.len())
        };
        (fewer.len() >= quorum && freed(&fewer) > freed(reports)).then_some(fewer)
    }

    /// Returns the stamp that a value must exceed, not counting the headers that prove its credits.
    /// It covers the value's batches and log entries, and the previous cut.
    pub(super) fn causes(&self, cx: &Cx<'_>, held: Held<'_>, value: &CutValue) -> Stamp {
        // After a committee's last cut, the next cut must be stamped in a later round of the global
        // cut.
        let round = Stamp::at(self.closing_round_end(cx.id).map_or(0, |end| end.saturating_add(1)));
        held.causes(&value.bits, value.log.end).join(self.stamp()).join(round)
    }

    /// Returns whether a proposal's value follows from the reports or view changes that it carries.
    /// All signatures have been verified before.
    pub(super) fn is_valid(&self, cx: &Cx<'_>, held: Held<'_>, proposal: &Proposal) -> bool {
        let (value, certify, log) = (&proposal.value, held.certify, &held.order.log);
        // Each source must be adjacent, and its credits must be new and within the limit per cut.
        let has_valid_sources = value.consumed.iter().all(|source| is_source(cx, source));
        let extends_our_cut = value.base == self.base;
        let are_changes_current =
            proposal.view_changes.iter().all(|change| change.epoch == proposal.epoch);
        if !has_valid_sources || !extends_our_cut || !are_changes_current {
            return false;
        }
        match self.keeper.opening(proposal.view, &proposal.view_changes) {
            // The view changes are not a quorum for this view.
            None => return false,
            // A value got a quorum of prepare votes in an earlier view, so the proposer must repeat
            // it. That quorum has already validated the value, including its stamp.
            Some(Opening::Bound(prepared)) => return value.digest() == prepared,
            // The proposer was free to choose, so the value must follow from its reports.
            Some(Opening::Free) => {}
        }
        let distinct: BTreeMap<ReplicaIndex, &Report> =
            proposal.reports.iter().map(|r| (r.replica, r)).collect();
        // `admits` matters only after a change of keys, rules or budgets has been announced. A
        // report must then suspect the sequencer and, in a triad, not be from the replaced seat.
        let are_reports_usable = distinct
            .values()
            .all(|r| r.epoch == proposal.epoch && r.base == self.base && self.admits(cx.id, r));
        let is_quorum = distinct.len() >= cx.id.committee.quorum();
        let repeats_a_signer = distinct.len() != proposal.reports.len();
        if !is_quorum || repeats_a_signer || !are_reports_usable {
            return false;
        }
        let Some(union) = union(proposal.reports.iter()) else { return false };
        let stamp = Stamp::new(value.lamport, value.dense);
        let causes = self.causes(cx, held, value);
        let follows_from_reports = *value.bits == *union.bits
            && *value.voids == *self.voids(cx, certify, &proposal.reports, &union.bits)
            && self.log_of(log, &proposal.reports) == Some(value.log)
            && value.announced == self.announcement(cx, proposal.reports.iter());
        let is_above_causes = stamp.is_above(causes.join(Stamp::new(union.lamport, union.dense)));
        let is_too_far_ahead = cx.clocks.check(cx.now, Limit::Value(causes), stamp).is_none();
        follows_from_reports && is_above_causes && !is_too_far_ahead
    }
}
