//! The value of a cut: what reports give, and whether a proposed one is valid (protocol.md 4.2, 4.3).

use super::EpochState;
use super::execute::Named;
use super::union::union;
use super::unlock::Ruling;
use super::vote_keeper::Opening;
use crate::archive;
use crate::certify::Certify;
use crate::clocks::{Limit, Stamp};
use crate::context::Cx;
use crate::links::{Links, is_source};
use crate::order::Order;
use crate::order::failover::{last_cut, next_cut};
use crate::order::log::{Log, LogReport};
use crate::planted::{Bug, planted};
use crate::ports::CutError;
use smt_types::cut::Proposal;
use smt_types::report::{BatchBits, Report, SourceCount};
use smt_types::{Bounded, CutValue, LogHead, LogPoint, ReplicaIndex, Slot};
use std::collections::BTreeMap;

impl Certify {
    /// A batch is held, under that gateway and number and certified that far, and no cut has passed the slots meant.
    pub(super) fn holds_entry(&self, entry: &BatchBits) -> bool {
        self.batches.get(&entry.header).is_some_and(|state| {
            let header = &state.batch.header;
            (header.gateway, header.number) == (entry.gateway, entry.number)
                && entry.bits.is_subset(&state.certified)
                && entry.bits.both(&state.passed).is_empty()
        })
    }

    /// Whether an entry has payments whose slots are passed. No honest replica reports them, and others may have forgotten the batch.
    pub(super) fn is_stale(&self, cx: &Cx<'_>, entry: &BatchBits) -> bool {
        if let Some(state) = self.batches.get(&entry.header) {
            return !entry.bits.both(&state.passed).is_empty();
        }
        archive::batch(cx.reader, &entry.header).is_some_and(|(batch, _)| {
            let slots = entry.bits.iter().filter_map(|index| batch.payments.get(usize::from(index)));
            slots.map(|signed| signed.payment.slot()).any(|slot| slot.seq < cx.ledger.cut_seq(&slot.payer))
        })
    }
}

/// The records here that reports and values can name.
#[derive(Clone, Copy)]
pub(super) struct Held<'a> {
    pub(super) certify: &'a Certify,
    pub(super) links: &'a Links,
    pub(super) order: &'a Order,
}

impl Held<'_> {
    /// Whether a report can join a cut: all that it names is held here, and explains its stamp. Every report passes here before it is used,
    /// however it came.
    pub(super) fn backs(self, cx: &Cx<'_>, report: &Report) -> bool {
        let is_near = || {
            let limit = Limit::Report(self.causes(&report.bits, &report.sources, report.log));
            cx.clocks.check(cx.now, limit, Stamp::new(report.lamport, report.dense)).is_some()
        };
        self.order.log.proves(report.log)
            && report.bits.iter().all(|entry| self.certify.holds_entry(entry))
            && self.certify.lacking_claims(report).next().is_none()
            && report.sources.iter().all(|source| is_source(cx, source) && self.links.holds(cx, source))
            && (is_near() || planted(Bug::JoinUncheckedStamp))
    }

    /// The highest stamp among certified batches, the headers over credits, and a fixed entry. Quorums have accepted all of them.
    pub(super) fn causes(self, bits: &[BatchBits], sources: &[SourceCount], log: LogPoint) -> Stamp {
        let batches = bits.iter().filter_map(|entry| self.certify.batches.get(&entry.header));
        let batches = batches.map(|state| Stamp::new(state.batch.header.lamport, state.batch.header.dense));
        let headers = sources.iter().filter_map(|source| self.links.stamp(source));
        batches.chain(headers).chain(self.order.stamp_at(log.position)).fold(Stamp::default(), Stamp::join)
    }
}

/// Whether the ledger can execute a value.
pub(super) fn check(cx: &Cx<'_>, certify: &Certify, links: &Links, value: &CutValue) -> Result<(), CutError> {
    let Named { payments, .. } = Named::of(certify, value).unwrap_or_default();
    let credits = links.credits_of(cx, value).unwrap_or_default();
    cx.ledger.check_cut(value, &payments, &credits)
}

impl EpochState {
    /// The value that is the union of `reports`, with the largest clocks among them instead of its own stamps.
    pub(super) fn value_of(&self, cx: &Cx<'_>, certify: &Certify, log: &Log, reports: &[Report]) -> Option<CutValue> {
        let union = union(reports.iter())?;
        let ruling = self.ruling(cx, certify, reports, &union.bits);
        Some(CutValue {
            network: cx.id.network.id,
            shard: cx.me().shard,
            epoch: self.current(),
            base: self.base,
            bits: Bounded::new(union.bits).ok()?,
            voids: Bounded::new(ruling.voids).ok()?,
            settled: Bounded::new(ruling.settled).ok()?,
            consumed: Bounded::new(union.consumed).ok()?,
            lamport: union.lamport,
            dense: union.dense,
            log: self.log_of(log, reports)?,
            announced: self.announcement(cx.id, reports.iter()),
        })
    }

    /// What a cut says of contested slots. A closing cut says nothing, and drops what earlier ones have settled: their certificates are void
    /// after it, and the next committee would wait for them for ever.
    fn ruling(&self, cx: &Cx<'_>, certify: &Certify, reports: &[Report], bits: &[BatchBits]) -> Ruling {
        let closes = self.replaced().is_some() && !planted(Bug::KeepOldSettledSlots);
        if closes { Ruling::default() } else { certify.rule(cx, reports, bits) }
    }

    /// What the cut that joins `reports` says of the log. `None` while their entries are not held here, and if the log has forked.
    fn log_of(&self, log: &Log, reports: &[Report]) -> Option<LogHead> {
        let log_report = |report: &Report| (report.replica, LogReport { log: report.log, doubt: report.doubt });
        let (epoch, reports) = (self.current(), reports.iter().map(log_report).collect());
        match self.announced {
            Some(_) => last_cut(log, epoch, &reports, self.replaced()).ok(),
            None => next_cut(log, epoch, &reports).ok(),
        }
    }

    /// The value to propose and the reports it is the union of. `reports`: all that can be used, our own first.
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

    /// The union of all `reports` if it can be executed. If not, one of them is false: then of those that fit, the first ones first.
    fn largest_union(
        &self,
        cx: &Cx<'_>,
        certify: &Certify,
        links: &Links,
        log: &Log,
        reports: &[Report],
    ) -> Option<(CutValue, Vec<Report>)> {
        let possible = |reports: &[Report]| {
            let value = self.value_of(cx, certify, log, reports)?;
            check(cx, certify, links, &value).is_ok().then_some(value)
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

    /// Of more reports than a quorum those that list contested slots, if a slot is freed by leaving the others out.
    fn prefer_listing(&self, cx: &Cx<'_>, certify: &Certify, log: &Log, reports: &[Report]) -> Option<Vec<Report>> {
        let mut listing: BTreeMap<Slot, usize> = BTreeMap::new();
        for entry in reports.iter().flat_map(|report| report.contested.iter()) {
            let count = listing.entry(entry.slot).or_default();
            *count = count.saturating_add(1);
        }
        let quorum = cx.id.committee.quorum();
        listing.retain(|_, count| *count >= quorum && *count < reports.len());
        if listing.is_empty() {
            return None;
        }
        let fewer: Vec<Report> =
            reports.iter().filter(|report| listing.keys().all(|slot| report.lists(slot))).cloned().collect();
        let freed = |reports: &[Report]| self.value_of(cx, certify, log, reports).map_or(0, |value| value.voids.len());
        (fewer.len() >= quorum && freed(&fewer) > freed(reports)).then_some(fewer)
    }

    /// What a value has to be stamped above, as far as this replica knows.
    pub(super) fn causes(&self, cx: &Cx<'_>, held: Held<'_>, value: &CutValue) -> Stamp {
        let round = Stamp::at(self.closing_round_end(cx.id).map_or(0, |end| end.saturating_add(1)));
        held.causes(&value.bits, &value.consumed, value.log.end).join(self.stamp()).join(round)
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
        let distinct: BTreeMap<ReplicaIndex, &Report> = proposal.reports.iter().map(|r| (r.replica, r)).collect();
        let right =
            distinct.values().all(|r| r.epoch == proposal.epoch && r.base == self.base && self.admits(cx.id, r));
        if distinct.len() < cx.id.committee.quorum() || distinct.len() != proposal.reports.len() || !right {
            return false;
        }
        let Some(union) = union(proposal.reports.iter()) else { return false };
        let ruling = self.ruling(cx, certify, &proposal.reports, &union.bits);
        let stamp = Stamp::new(value.lamport, value.dense);
        let causes = self.causes(cx, held, value);
        *value.bits == *union.bits
            && *value.voids == *ruling.voids
            && *value.settled == *ruling.settled
            && *value.consumed == *union.consumed
            && self.log_of(log, &proposal.reports) == Some(value.log)
            && stamp.is_above(causes.join(Stamp::new(union.lamport, union.dense)))
            && cx.clocks.check(cx.now, Limit::Value(causes), stamp).is_some()
            && value.announced == self.announcement(cx.id, proposal.reports.iter())
    }
}
