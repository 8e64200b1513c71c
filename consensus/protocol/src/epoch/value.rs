//! The value of a cut: what reports give, and whether a proposed one is valid (protocol.md 4.2,
//! 4.3).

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
    /// A batch is held, under that gateway and number and certified that far, and no cut has passed
    /// the slots meant.
    pub(super) fn holds_entry(&self, entry: &BatchBits) -> bool {
        self.batches.get(&entry.header).is_some_and(|state| {
            let header = &state.batch.header;
            (header.gateway, header.number) == (entry.gateway, entry.number)
                && entry.bits.is_subset(&state.certified)
                && entry.bits.both(&state.passed).is_empty()
        })
    }

    /// Whether an entry has payments whose slots are passed. No honest replica reports them, and
    /// others may have forgotten the batch.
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

/// The records here that reports and values can name.
#[derive(Clone, Copy)]
pub(super) struct Held<'a> {
    pub(super) certify: &'a Certify,
    pub(super) order: &'a Order,
}

impl Held<'_> {
    /// Whether a report can join a cut: all its batches and entries are held here, and explains its
    /// stamp. Every report passes here before it is used, however it came.
    pub(super) fn backs(self, cx: &Cx<'_>, report: &Report) -> bool {
        let is_near = || {
            let limit = Limit::Report(self.causes(&report.bits, report.log));
            cx.clocks.check(cx.now, limit, Stamp::new(report.lamport, report.dense)).is_some()
        };
        self.order.log.proves(report.log)
            && report.bits.iter().all(|entry| self.certify.holds_entry(entry))
            && (is_near() || planted(Bug::JoinUncheckedStamp))
    }

    /// The highest stamp among certified batches and a fixed entry. Quorums have accepted all of
    /// them.
    pub(super) fn causes(self, bits: &[BatchBits], log: LogPoint) -> Stamp {
        let batches = bits.iter().filter_map(|entry| self.certify.batches.get(&entry.header));
        let batches =
            batches.map(|state| Stamp::new(state.batch.header.lamport, state.batch.header.dense));
        batches.chain(self.order.stamp_at(log.position)).fold(Stamp::default(), Stamp::join)
    }
}

/// Whether the ledger can execute a value.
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

/// Whether so many reports name a point of a source's chain that an honest replica which stays up
/// has verified and stored those credits.
fn is_attested(id: &Identity, reports: &[Report], point: &SourceCount) -> bool {
    let agrees = |report: &&Report| {
        report
            .source(point.source)
            .is_some_and(|own| (own.count, own.chain) == (point.count, point.chain))
    };
    reports.iter().filter(agrees).count()
        > id.committee.size().saturating_sub(id.committee.quorum())
}

impl EpochState {
    /// Whether a proposal vouches for credits that it names, so that a replica may take them
    /// without a header. Only a valid proposal does.
    pub(super) fn vouches(&self, id: &Identity, proposal: &Proposal, point: &SourceCount) -> bool {
        let is_repeated = matches!(
            self.keeper.opening(proposal.view, &proposal.view_changes),
            Some(Opening::Bound(_))
        );
        is_repeated || is_attested(id, &proposal.reports, point)
    }

    /// The credits that this replica proposes together with `reports`.
    ///
    /// A source may have given each replica another chain, so that only what reports attest is
    /// certain to be prepared. But replicas often hold different lengths of the one chain of an
    /// honest source. So the first view names all that is held here, unless the reports dispute it.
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
        links.offer(cx, self.header.supply, choose)
    }

    /// The value that is the union of `reports`, without credits, and with the largest clocks among
    /// them instead of its own stamps.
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
            announced: self.announcement(cx, reports.iter()),
        })
    }

    /// The slots that a cut voids. A closing cut voids none.
    fn voids(
        &self,
        cx: &Cx<'_>,
        certify: &Certify,
        reports: &[Report],
        bits: &[BatchBits],
    ) -> Vec<Slot> {
        if self.replaced().is_some() { Vec::new() } else { certify.voids(cx, reports, bits) }
    }

    /// What the cut that joins `reports` says of the log. `None` while their entries are not held
    /// here, and if the log has forked.
    fn log_of(&self, log: &Log, reports: &[Report]) -> Option<LogHead> {
        let log_report =
            |report: &Report| (report.replica, LogReport { log: report.log, doubt: report.doubt });
        let (epoch, reports) = (self.current(), reports.iter().map(log_report).collect());
        match self.announced {
            Some(_) => last_cut(log, epoch, &reports, self.replaced()).ok(),
            None => next_cut(log, epoch, &reports).ok(),
        }
    }

    /// The value to propose and the reports it is the union of. `reports`: all that can be used,
    /// our own first.
    pub(super) fn best_value(
        &self,
        cx: &Cx<'_>,
        certify: &Certify,
        links: &Links,
        log: &Log,
        reports: &[Report],
    ) -> Option<(CutValue, Vec<Report>)> {
        // Those that free a slot come first. If one of them is false, too few of them may be left.
        let listing = self.prefer_listing(cx, certify, log, reports);
        listing
            .and_then(|listing| self.largest_union(cx, certify, links, log, &listing))
            .or_else(|| self.largest_union(cx, certify, links, log, reports))
    }

    /// The union of all `reports` if it fits a message and can be executed. Otherwise that of as
    /// many as possible, the first ones first.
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
            // No payment depends on the credits of its own cut, so a cut can always do without
            // them.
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

    /// Of more reports than a quorum those that list contested slots, if a slot is freed by leaving
    /// the others out.
    fn prefer_listing(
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

    /// What a value has to be stamped above, apart from the headers over its credits.
    pub(super) fn causes(&self, cx: &Cx<'_>, held: Held<'_>, value: &CutValue) -> Stamp {
        let round = Stamp::at(self.closing_round_end(cx.id).map_or(0, |end| end.saturating_add(1)));
        held.causes(&value.bits, value.log.end).join(self.stamp()).join(round)
    }

    /// Whether a proposal follows from what it carries. The gate has checked its signatures.
    pub(super) fn is_valid(&self, cx: &Cx<'_>, held: Held<'_>, proposal: &Proposal) -> bool {
        let (value, certify, log) = (&proposal.value, held.certify, &held.order.log);
        if !value.consumed.iter().all(|source| is_source(cx, source))
            || value.base != self.base
            || !proposal.view_changes.iter().all(|change| change.epoch == proposal.epoch)
        {
            return false;
        }
        match self.keeper.opening(proposal.view, &proposal.view_changes) {
            None => return false,
            // A quorum has checked it, stamp included.
            Some(Opening::Bound(prepared)) => return value.digest() == prepared,
            Some(Opening::Free) => {}
        }
        let distinct: BTreeMap<ReplicaIndex, &Report> =
            proposal.reports.iter().map(|r| (r.replica, r)).collect();
        let right = distinct
            .values()
            .all(|r| r.epoch == proposal.epoch && r.base == self.base && self.admits(cx.id, r));
        if distinct.len() < cx.id.committee.quorum()
            || distinct.len() != proposal.reports.len()
            || !right
        {
            return false;
        }
        let Some(union) = union(proposal.reports.iter()) else { return false };
        let stamp = Stamp::new(value.lamport, value.dense);
        let causes = self.causes(cx, held, value);
        *value.bits == *union.bits
            && *value.voids == *self.voids(cx, certify, &proposal.reports, &union.bits)
            && self.log_of(log, &proposal.reports) == Some(value.log)
            && stamp.is_above(causes.join(Stamp::new(union.lamport, union.dense)))
            && cx.clocks.check(cx.now, Limit::Value(causes), stamp).is_some()
            && value.announced == self.announcement(cx, proposal.reports.iter())
    }
}
