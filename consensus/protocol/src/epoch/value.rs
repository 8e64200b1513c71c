//! Derives the [`CutValue`] from the replicas' reports, and validates proposed values (protocol.md
//! 4.2, 4.3).
//!
//! The records that a value depends on, such as batches and log entries, are its causes. The
//! value's [`Stamp`] must be higher than all of theirs.

use super::EpochState;
use super::execute::Named;
use super::union::{is_attested, union};
use super::unlock::voids;
use super::vote_keeper::Opening;
use crate::certify::Certify;
use crate::channels::{Channels, Offer, is_source};
use crate::clocks::{Limit, Stamp};
use crate::context::Cx;
use crate::order::Order;
use crate::order::failover::{last_cut, next_cut};
use crate::order::log::{Log, LogReport};
use crate::planted::{Bug, planted};
use crate::ports::CutError;
use crate::table::Table;
use smt_types::cut::Proposal;
use smt_types::report::{BatchBits, MAX_PROPOSED_BYTES, Report, SourceCount};
use smt_types::{Bounded, Canonical, CutValue, LogHead, LogPoint, PaymentId, Slot, View};
use std::collections::BTreeSet;

#[derive(Clone, Copy)]
pub(super) struct Held<'a> {
    pub(super) certify: &'a Certify,
    pub(super) order: &'a Order,
}

impl Held<'_> {
    /// Returns whether a report can be used for a cut. This replica must have all batches and log
    /// entries that the report names. And the report's stamp must not be far ahead of the wall
    /// clock, unless the stamps of those records are equally far ahead.
    pub(super) fn backs(self, cx: &Cx<'_>, report: &Report) -> bool {
        let is_near = || {
            let limit = Limit::Report(self.causes(&report.bits, report.log));
            cx.clocks.check(cx.now, limit, Stamp::new(report.lamport, report.dense)).is_some()
        };
        self.order.log.proves(report.log)
            && report.bits.iter().all(|entry| self.certify.confirms(entry))
            && (is_near() || planted(Bug::JoinUncheckedStamp))
    }

    /// Returns the highest stamp among the batches in `bits` and the log entry at `log`. A quorum
    /// has accepted each of these stamps: the batches are certified, and the entry is known to be
    /// the only one that can become final at its position.
    pub(super) fn causes(self, bits: &[BatchBits], log: LogPoint) -> Stamp {
        let headers = bits.iter().filter_map(|entry| self.certify.header_of(&entry.header));
        let batches = headers.map(|header| Stamp::new(header.lamport, header.dense));
        batches.chain(self.order.stamp_at(log.position)).fold(Stamp::default(), Stamp::join)
    }
}

/// Leaves each payment only in the first batch of `list` that has it, and drops the batches that
/// become empty. A payment pays one fee, so it must not make the store keep several batches.
/// Returns the payments by slot.
fn name_once(certify: &Certify, list: &mut Vec<BatchBits>) -> Table<Slot, PaymentId> {
    let mut taken = Table::new();
    taken.reserve(list.iter().map(|entry| entry.bits.ones() as usize).sum());
    list.retain_mut(|entry| {
        for (index, payment) in certify.payments_of(&entry.clone()) {
            if taken.insert(payment.slot, payment.id) == Some(payment.id) {
                entry.bits.clear(index);
            }
        }
        !entry.bits.is_empty()
    });
    taken
}

/// Checks that the ledger can execute a value. The caller must have the value's batches and
/// credits, because missing data is left out of the check.
pub(super) fn check(
    cx: &Cx<'_>,
    certify: &Certify,
    channels: &Channels,
    value: &CutValue,
) -> Result<(), CutError> {
    let Named { payments, .. } = Named::of(certify, value);
    let credits = channels.credits_of(value).unwrap_or_default();
    cx.ledger.check_cut(value, &payments, &credits)
}

impl EpochState {
    /// Returns the credits that this replica proposes to consume in a cut of `reports`, as one
    /// [point](SourceCount) for each source.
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
        channels: &Channels,
        reports: &[&Report],
    ) -> Vec<SourceCount> {
        let choose = |source, held: &Offer<'_>| {
            let named = reports.iter().filter_map(|report| report.source(source));
            let disputes = named.clone().filter(|point| !channels.holds(point)).count();
            if self.keeper.view() == View(0) && disputes <= cx.id.committee.liars() {
                return held.last();
            }
            named
                .filter(|point| held.has(point) && is_attested(cx.id, reports, point))
                .map(|point| point.count)
                .max()
        };
        channels.offer(cx, self.header.supply, choose)
    }

    /// Returns the value that is the union of `reports`. This replica must have their payments.
    ///
    /// The value is not ready to be proposed: it consumes no credits, and its [`Stamp`] is only the
    /// maximum of the reports' stamps, which a proposal must exceed.
    ///
    /// Returns `None` if [`union`] or [`Self::log_of`] does, or if the value would have too many
    /// batches.
    pub(super) fn value_of(
        &self,
        cx: &Cx<'_>,
        certify: &Certify,
        log: &Log,
        reports: &[&Report],
    ) -> Option<CutValue> {
        let mut union = union(reports.iter().copied())?;
        let taken = name_once(certify, &mut union.bits);
        // A committee's last cut voids nothing.
        let voids = if self.closes() { Vec::new() } else { voids(cx, reports, &taken) };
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
            announced: self.announcement(cx, reports.iter().copied()),
        })
    }

    /// Returns the log's head after a cut of `reports`, or `None` if this replica lacks entries
    /// that they name or the log has forked.
    pub(super) fn log_of(&self, log: &Log, reports: &[&Report]) -> Option<LogHead> {
        let log_report =
            |report: &&Report| (report.replica, LogReport { log: report.log, doubt: report.doubt });
        let (epoch, reports) = (self.current(), reports.iter().map(log_report).collect());
        match self.announced {
            Some(_) => last_cut(log, epoch, &reports, self.replaced()).ok(),
            None => next_cut(log, epoch, &reports).ok(),
        }
    }

    /// Returns the value to propose for `reports`. Drops reports beyond a quorum while the proposal
    /// would not fit into a message.
    pub(super) fn fitting_value(
        &self,
        cx: &Cx<'_>,
        held: Held<'_>,
        channels: &Channels,
        reports: &mut Vec<&Report>,
    ) -> Option<CutValue> {
        // Drop the longest reports first, but keep those that suspect the sequencer, because
        // replacing it needs a quorum of them.
        reports.sort_by_cached_key(|report| (!report.doubt, report.to_bytes().len()));
        while reports.len() >= cx.id.committee.quorum() {
            let mut value = self.value_of(cx, held.certify, &held.order.log, reports)?;
            value.consumed = Bounded::truncated(self.credits_to_consume(cx, channels, reports));
            if borsh::object_length(&(&value, &*reports)).ok()? <= MAX_PROPOSED_BYTES {
                return Some(value);
            }
            reports.pop();
        }
        None
    }

    /// Returns the stamp that a value must exceed, not counting the headers that prove its credits.
    /// It covers the value's batches and log entries, and the previous cut.
    pub(super) fn causes(&self, cx: &Cx<'_>, held: Held<'_>, value: &CutValue) -> Stamp {
        // After a committee's last cut, the next cut must be stamped in a later round of the global
        // cut.
        let round = Stamp::at(self.closing_round_end(cx.id).map_or(0, |end| end.saturating_add(1)));
        held.causes(&value.bits, value.log.end).join(self.stamp()).join(round)
    }

    /// Returns whether a proposal carries what its view requires. That is either proof that its
    /// value was prepared in a lower view, or a quorum of reports for this cut.
    pub(super) fn is_justified(&self, cx: &Cx<'_>, proposal: &Proposal) -> bool {
        let Proposal { epoch, view, value, reports, view_changes, .. } = proposal;
        if value.base != self.base || view_changes.iter().any(|change| change.epoch != *epoch) {
            return false;
        }
        match self.keeper.opening(*view, view_changes) {
            None => false,
            Some(Opening::Bound(prepared)) => value.digest() == prepared && reports.is_empty(),
            Some(Opening::Free) => {
                let signers: BTreeSet<_> = reports.iter().map(|report| report.replica).collect();
                let is_usable = |report: &Report| {
                    report.epoch == *epoch && report.base == self.base && self.admits(cx.id, report)
                };
                signers.len() == reports.len()
                    && signers.len() >= cx.id.committee.quorum()
                    && reports.iter().all(is_usable)
                    && value.consumed.iter().all(|source| is_source(cx, source))
            }
        }
    }
}
