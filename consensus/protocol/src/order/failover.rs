//! Sequencer failover: when a replica suspects the sequencer, and what a cut decides about the log
//! (protocol.md 9).

use super::log::{Log, LogReport};
use crate::planted::{Bug, planted};
use crate::timeouts::{DOUBLINGS_MAX, RoundTrip, Wait};
use smt_types::{Epoch, LogHead, ReplicaIndex};
use std::collections::BTreeMap;

/// Highest patience. Each step doubles [`Wait::Sequencer`].
pub const PATIENCE_MAX: u8 = DOUBLINGS_MAX;

/// Longest time that an operation may wait while others become final, in µs.
const STARVED_US: u64 = 10_000_000;

/// Time without a final entry after which the sequencer suspects itself, in µs. It is longer than
/// the others wait at any patience and distance.
const RESIGN_US: u64 = 5_000_000;

/// Epochs after which patience falls by one.
const CALM_EPOCHS: u64 = 8;

/// What a replica judges the sequencer by. Times in µs.
#[derive(Clone, Copy, Debug, Default)]
pub struct Progress {
    /// When it executed the cut that appointed the sequencer.
    pub appointed_at: u64,
    /// When an entry last became final here.
    pub final_at: u64,
    /// Since when the oldest operation that could be run has waited.
    pub waiting_since: Option<u64>,
    /// Reports of the open epoch that suspect the sequencer.
    pub suspecting: usize,
}

/// From when on this replica suspects the sequencer if nothing changes. Its first report of an
/// epoch is then signed at once.
#[must_use]
pub fn suspects_from(log: &Log, progress: &Progress, round_trip: RoundTrip) -> Option<u64> {
    if log.is_sequencer() {
        // Its entries may be too old to get votes, after a long outage. If only a quorum is up, a
        // hand-over takes its own suspicion too.
        let idle_since = progress.waiting_since?.max(progress.final_at).max(progress.appointed_at);
        return Some(idle_since.saturating_add(RESIGN_US));
    }
    let (_, liars) = log.committee();
    // An honest replica suspects it already. Half the time is enough to follow it, or the cut would
    // keep a dead sequencer.
    let follows = progress.suspecting > liars;
    let wait = round_trip.backed_off_us(Wait::Sequencer, log.cut().patience.into());
    let starved = wait.saturating_mul(8).min(STARVED_US);
    // A new sequencer gets the whole time.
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

/// Why reports give no cut.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoCut {
    /// This replica's entries, or the votes behind them, are not held here. Ask for them, or leave
    /// the report out.
    Unproved(ReplicaIndex),
    /// The log has forked: the shard's cuts stop.
    Forked,
}

/// What the cut of `epoch` says of the log, if it joins these reports: q or more, all upon the cut
/// that `log` goes on from.
///
/// # Errors
/// [`NoCut`]: nobody votes for a cut without holding the log up to its end. The vote is synced together with those entries.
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
    // All these points are on the one chain held here, so the highest covers the others.
    cut.end = reports.values().map(|report| report.log).max().unwrap_or(cut.end);
    if suspecting > liars {
        cut.patience = cut.patience.saturating_add(1).min(PATIENCE_MAX);
    } else if epoch.0.is_multiple_of(CALM_EPOCHS) {
        cut.patience = cut.patience.saturating_sub(1);
    }
    if suspecting >= quorum || (suspecting > 0 && planted(Bug::HandOverIfOneDoubts)) {
        cut.sequencer = after(cut.sequencer, reports.keys().copied());
        cut.term = epoch;
    }
    Ok(cut)
}

/// The same for the cut after an announcement. Its suspicions say nothing about the sequencer, and
/// the `replaced` seat may not be there for a while.
pub(crate) fn last_cut(
    log: &Log,
    epoch: Epoch,
    reports: &BTreeMap<ReplicaIndex, LogReport>,
    replaced: Option<ReplicaIndex>,
) -> Result<LogHead, NoCut> {
    let (before, cut) = (log.cut(), next_cut(log, epoch, reports)?);
    let staying = reports.keys().copied().filter(|replica| Some(*replica) != replaced);
    let sequencer =
        if cut.term == epoch { after(before.sequencer, staying) } else { before.sequencer };
    Ok(LogHead { patience: before.patience, sequencer, ..cut })
}

/// The next one after `old` in committee order among `reporters`, which ascend.
fn after(
    old: ReplicaIndex,
    mut reporters: impl Iterator<Item = ReplicaIndex> + Clone,
) -> ReplicaIndex {
    reporters.clone().find(|replica| *replica > old).or_else(|| reporters.next()).unwrap_or(old)
}
