//! Sequencer failover: when a replica suspects the sequencer, and what a cut decides about the log
//! (protocol.md 9).
//!
//! A replica that *suspects* the sequencer of having failed states that in its report for the next
//! cut (the field `doubt`). If a quorum (q) of reports do, the cut appoints the next sequencer,
//! which begins a new term.
//!
//! The timeout for suspecting the sequencer backs off exponentially, and *patience* is the number
//! of times that it has doubled. Patience rises with each cut in which more replicas suspect the
//! sequencer than can be Byzantine. With other cuts it slowly falls.
//!
//! `planted(..)` is false except in tests that switch on a deliberate bug.

use super::log::{Log, LogReport};
use crate::planted::{Bug, planted};
use crate::timeouts::{DOUBLINGS_MAX, RoundTrip, Wait};
use smt_types::{Epoch, LogHead, ReplicaIndex};
use std::collections::BTreeMap;

/// The highest patience. Each step doubles [`Wait::Sequencer`].
pub const PATIENCE_MAX: u8 = DOUBLINGS_MAX;

/// The cap on how long the sequencer may skip a waiting operation while other operations become
/// final, in microseconds.
const STARVED_US: u64 = 10_000_000;

/// The time without a final entry after which the sequencer suspects itself, in microseconds. It is
/// longer than the other replicas wait at any patience and distance.
const RESIGN_US: u64 = 5_000_000;

/// The number of epochs after which patience falls by one.
const CALM_EPOCHS: u64 = 8;

/// The observations by which a replica judges the sequencer. Times are in microseconds.
#[derive(Clone, Copy, Debug, Default)]
pub struct Progress {
    /// When this replica executed the cut that appointed the sequencer.
    pub appointed_at: u64,
    /// When an entry last became final here.
    pub final_at: u64,
    /// When the oldest operation or task that is ready to run began to wait.
    pub waiting_since: Option<u64>,
    /// The number of reports for the next cut that suspect the sequencer.
    pub suspecting: usize,
}

/// Returns the time from which this replica suspects the sequencer if nothing changes, or `None` if
/// it has no reason to. From then on the replica reports for the next cut without waiting for the
/// end of the epoch.
///
/// There are two deadlines, and the earlier applies:
///
/// - The sequencer is *silent*: work has waited for one timeout, and no entry has become final in
///   that time.
/// - Work is *starved*: it has waited for eight timeouts, or `STARVED_US` if that is shorter, even
///   if other entries have become final.
#[must_use]
pub fn suspects_from(log: &Log, progress: &Progress, round_trip: RoundTrip) -> Option<u64> {
    if log.is_sequencer() {
        // The sequencer must be able to suspect itself. After a long outage, its entries may be too
        // old to get votes, so it has to be replaced. That takes a quorum of suspicions, and if
        // only a quorum of replicas is up, the sequencer is one of them.
        let idle_since = progress.waiting_since?.max(progress.final_at).max(progress.appointed_at);
        return Some(idle_since.saturating_add(RESIGN_US));
    }
    let (_, liars) = log.committee();
    // If more replicas suspect the sequencer than can be Byzantine, at least one of them is honest.
    // In that case, suspect it after half the usual time, even if no work waits here. Without this
    // rule, our report might come without a suspicion, and the cut would keep a dead sequencer.
    let follows = progress.suspecting > liars;
    let wait = round_trip.backed_off_us(Wait::Sequencer, log.cut().patience.into());
    let starved = wait.saturating_mul(8).min(STARVED_US);
    // Count no time before the sequencer's appointment, so that a new sequencer gets the whole
    // timeout.
    let after =
        |at: u64, us: u64| {
            at.max(progress.appointed_at)
                .saturating_add(if follows && !planted(Bug::FollowSlowly) { us / 2 } else { us })
        };
    let silent = after(progress.final_at, wait);
    let silent = if follows {
        Some(silent)
    } else {
        progress.waiting_since.map(|since| silent.max(after(since, wait)))
    };
    silent.into_iter().chain(progress.waiting_since.map(|since| after(since, starved))).min()
}

/// Why no cut can be derived from a set of reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoCut {
    /// The report of the given replica names entries that we lack, or lack the votes for. The
    /// caller should request them or leave the report out.
    Unproved(ReplicaIndex),
    /// The log has forked, so the shard's cuts must stop.
    Forked,
}

/// Returns the log's end, sequencer and patience after a cut of `epoch` that merges `reports`.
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
    if log.is_forked() {
        return Err(NoCut::Forked);
    }
    if let Some((replica, _)) = reports.iter().find(|(_, report)| !log.proves(report.log)) {
        return Err(NoCut::Unproved(*replica));
    }
    let (quorum, liars) = log.committee();
    let suspecting = reports.values().filter(|report| report.doubt).count();
    let mut cut = *log.cut();
    // All these points are on the one chain that this replica holds, so the highest covers the
    // others.
    cut.end = reports.values().map(|report| report.log).max().unwrap_or(cut.end);
    if suspecting > liars {
        cut.patience = cut.patience.saturating_add(1).min(PATIENCE_MAX);
    } else if epoch.0.is_multiple_of(CALM_EPOCHS) {
        cut.patience = cut.patience.saturating_sub(1);
    }
    if suspecting >= quorum || (suspecting > 0 && planted(Bug::HandOverIfOneDoubts)) {
        cut.sequencer = next_sequencer(cut.sequencer, reports.keys().copied());
        cut.term = epoch;
    }
    Ok(cut)
}

/// Computes the same as `next_cut`, for the cut after which new keys, rules or budgets take effect.
///
/// Every report for that cut has to suspect the sequencer, in order to end the term. That is no
/// sign of a fault, so patience does not change. `replaced` is the seat that gets new keys. It is
/// not appointed as the sequencer, because it may be offline for a while.
pub(crate) fn last_cut(
    log: &Log,
    epoch: Epoch,
    reports: &BTreeMap<ReplicaIndex, LogReport>,
    replaced: Option<ReplicaIndex>,
) -> Result<LogHead, NoCut> {
    let (before, cut) = (log.cut(), next_cut(log, epoch, reports)?);
    let staying = reports.keys().copied().filter(|replica| Some(*replica) != replaced);
    let sequencer = if cut.term == epoch {
        next_sequencer(before.sequencer, staying)
    } else {
        before.sequencer
    };
    Ok(LogHead { patience: before.patience, sequencer, ..cut })
}

/// Chooses the next sequencer round-robin among the replicas that have reported, and so are up.
/// Returns the first of the ascending `reporters` after `old`, wrapping around at the end.
fn next_sequencer(
    old: ReplicaIndex,
    mut reporters: impl Iterator<Item = ReplicaIndex> + Clone,
) -> ReplicaIndex {
    reporters.clone().find(|replica| *replica > old).or_else(|| reporters.next()).unwrap_or(old)
}
