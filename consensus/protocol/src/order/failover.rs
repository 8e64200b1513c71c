//! What a cut decides about the log: where it ends, and who the sequencer is (protocol.md 9.2).
//!
//! A replica that [suspects](super::complaints) the sequencer states that in its report for the
//! next cut, in the field `doubt`. If a quorum (q) of reports do, the cut appoints the next
//! sequencer, which begins a new term.

use super::log::{Log, LogReport};
use crate::planted::{Bug, planted};
use smt_types::{Epoch, LogHead, ReplicaIndex};
use std::collections::BTreeMap;

/// Why no cut can be derived from a set of reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoCut {
    /// The report of the given replica names entries that we lack, or lack the votes for. The
    /// caller should request them or leave the report out.
    Unproved(ReplicaIndex),
    /// The log has forked, so the shard's cuts must stop.
    Forked,
}

/// Returns the log's end and sequencer after a cut of `epoch` that merges `reports`.
/// There must be at least q reports, and all must build on the same cut as `log`.
///
/// # Errors
/// [`NoCut`] if the log has forked or this replica lacks entries that a report names. A replica
/// must hold the log up to a cut's end before it votes for the cut, and syncs those entries with
/// its vote.
pub fn next_cut(
    log: &Log,
    epoch: Epoch,
    reports: &BTreeMap<ReplicaIndex, LogReport>,
) -> Result<LogHead, NoCut> {
    last_cut(log, epoch, reports, None)
}

/// Computes the same as [`next_cut`], for a cut that may be a committee's last. `replaced` is the
/// seat that gets new keys. It is not appointed, because it may be offline for a while.
pub(crate) fn last_cut(
    log: &Log,
    epoch: Epoch,
    reports: &BTreeMap<ReplicaIndex, LogReport>,
    replaced: Option<ReplicaIndex>,
) -> Result<LogHead, NoCut> {
    if log.is_forked() {
        return Err(NoCut::Forked);
    }
    if let Some((replica, _)) = reports.iter().find(|(_, report)| !log.proves(report.log)) {
        return Err(NoCut::Unproved(*replica));
    }
    let suspecting = reports.values().filter(|report| report.doubt).count();
    let mut cut = *log.cut();
    // All these points are on the one chain that this replica holds, so the highest covers the
    // others.
    cut.end = reports.values().map(|report| report.log).max().unwrap_or(cut.end);
    if suspecting >= log.quorum || (suspecting > 0 && planted(Bug::HandOverIfOneDoubts)) {
        appoint(&mut cut, reports.keys().copied().filter(|seat| Some(*seat) != replaced));
        cut.term = epoch;
    }
    Ok(cut)
}

/// Appoints the reporter that has been out of office longest (the rule "succession" in
/// protocol.md). Only reporters are candidates, because they are known to be up.
///
/// A cut has at least q reports, so any q successive terms have different sequencers. If seats took
/// turns in a fixed order, Byzantine proposers could leave out the honest reporters between their
/// own seats.
fn appoint(cut: &mut LogHead, reporters: impl Iterator<Item = ReplicaIndex>) {
    for (seat, recency) in (0..).map(ReplicaIndex).zip(&mut cut.recency) {
        *recency = if seat == cut.sequencer { u8::MAX } else { recency.saturating_sub(1) };
    }
    let next = if planted(Bug::RingOfSequencers) {
        reporters.min_by_key(|seat| *seat <= cut.sequencer)
    } else {
        reporters.min_by_key(|seat| cut.recency.get(usize::from(seat.0)))
    };
    cut.sequencer = next.unwrap_or(cut.sequencer);
}
