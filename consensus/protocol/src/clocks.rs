//! A replica's Lamport clock and hybrid logical clock, and the limits on the stamps that may
//! advance them (protocol.md 5.5).
//!
//! To merge a [`Stamp`] is to advance the clocks to it, so that later stamps are higher. A replica
//! that merged a stamp from the far future would issue stamps that its peers refuse. So
//! [`Clocks::merge`] accepts only a [`Checked`] stamp.
//!
//! Normally a stamp passes the check if it is at most a few seconds ahead of the wall clock.
//!
//! There is one exception. Suppose that the wall clocks of a quorum were an hour fast, and have
//! been corrected. The *shard's time*, which is the stamp of its newest cut, is then an hour ahead.
//! It must never go back, and calls to objects need it to keep advancing. So stamps that are only
//! slightly above the shard's time pass the check too:
//!
//! - Cuts advance the shard's time at half the speed of the wall clock. Replicas accept up to three
//!   quarters of that speed, which limits a Byzantine proposer.
//! - Any other stamp may exceed the shard's time by [`STEP_US`].
//!
//! The wall clock runs faster than that, so it eventually catches up.

use smt_types::clock::MAX_DRIFT_US;
use smt_types::cut::Decision;
use smt_types::header::CertifiedHeader;
use smt_types::message::NodeId;
use smt_types::{DenseTime, HybridClock, Lamport};

/// How far a stamp may exceed the shard's time regardless of the wall clock, in microseconds. While
/// the shard's time is ahead, each new stamp advances the clocks by only about one microsecond, so
/// this leaves room for many stamps.
const STEP_US: u64 = 4_000;

/// A *stamp*: the two clock values on a record.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Stamp {
    pub(crate) lamport: Lamport,
    pub(crate) dense: DenseTime,
}

impl Stamp {
    pub(crate) fn new(lamport: Lamport, dense: DenseTime) -> Stamp {
        Stamp { lamport, dense }
    }

    pub(crate) fn at(time_us: u64) -> Stamp {
        Stamp::new(Lamport(0), DenseTime { time_us, ..DenseTime::ZERO })
    }

    pub(crate) fn join(self, other: Stamp) -> Stamp {
        Stamp { lamport: self.lamport.max(other.lamport), dense: self.dense.max(other.dense) }
    }

    pub(crate) fn is_above(self, other: Stamp) -> bool {
        self.lamport > other.lamport && self.dense > other.dense
    }

    /// Returns the larger of the two clock values, so that one comparison checks both against a
    /// limit in microseconds since 1970. An honest Lamport clock ticks less than once per
    /// microsecond, so it stays below such a limit too.
    fn height(self) -> u64 {
        self.lamport.0.max(self.dense.time_us)
    }
}

/// A stamp that may be merged into the clocks.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Checked(Stamp);

/// The purpose for which a stamp is checked, which determines how far ahead it may be.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Limit {
    /// Voting for a batch or a log entry.
    Vote,
    /// Merging the stamp of another replica or another shard. The limit is half of that for voting,
    /// so that peers still vote for whatever this replica stamps next.
    Merge,
    /// Merging a stamp that this replica has signed or accepted itself. A stamp beyond this limit
    /// means that its wall clock was wrong at the time.
    Own,
    /// Including a report in a cut. The field is the highest stamp among the report's *causes*, the
    /// batches and the log entry that it names.
    ///
    /// The report may be as far ahead as its causes, or as `Merge` allows. That admits every honest
    /// report, whose stamp comes from its causes, from the past, or from another shard's header
    /// that has passed the `Merge` check.
    Report(Stamp),
    /// Casting a prepare vote for the value of a cut. The field is the highest stamp among the
    /// records that the value depends on.
    Value(Stamp),
}

#[derive(Clone, Debug)]
pub(crate) struct Clocks {
    lamport: Lamport,
    hybrid: HybridClock,
    /// The height (`Stamp::height`) of the highest known stamp that a quorum of this shard has
    /// signed for a cut. This replica need not have executed that cut yet.
    agreed_us: u64,
    cut_us: u64,
    /// When this replica executed the newest cut, or when it restarted if that was later.
    executed_at: u64,
    epoch_us: u64,
}

impl Clocks {
    pub(crate) fn new(node: NodeId, cut_us: u64, epoch_us: u64) -> Clocks {
        let hybrid = HybridClock::new(node.shard.index(), node.replica.0);
        Clocks { lamport: Lamport(0), hybrid, agreed_us: cut_us, cut_us, executed_at: 0, epoch_us }
    }

    pub(crate) fn move_to(&mut self, node: NodeId) {
        let last = self.hybrid.last();
        self.hybrid = HybridClock::new(node.shard.index(), node.replica.0);
        self.hybrid.resume(&last);
    }

    pub(crate) fn last(&self) -> Stamp {
        Stamp::new(self.lamport, self.hybrid.last())
    }

    pub(crate) fn cut_us(&self) -> u64 {
        self.cut_us
    }

    /// Returns what the shard's time would be if it had run at `quarters` / 4 of the wall clock's
    /// speed since this replica executed the newest cut.
    ///
    /// At most one epoch of elapsed time counts. A restarted replica measures from its startup
    /// instead, so this cap lets it reach the same result as its peers within an epoch.
    fn paced_us(&self, now: u64, quarters: u64) -> u64 {
        let passed_us = now.saturating_sub(self.executed_at).min(self.epoch_us);
        self.cut_us.saturating_add((passed_us / 4).saturating_mul(quarters))
    }

    /// Returns the stamp that a proposer's next value must exceed, regardless of its wall clock.
    /// This makes the shard's time advance at half speed while it is ahead.
    pub(crate) fn least_next_cut(&self, now: u64) -> Stamp {
        Stamp::at(self.paced_us(now, 2))
    }

    pub(crate) fn stamp(&mut self, now: u64) -> Option<Stamp> {
        self.lamport = self.lamport.tick().ok()?;
        Some(Stamp::new(self.lamport, self.hybrid.stamp(now)))
    }

    /// Issues a stamp for the value of a cut. The stamp exceeds `causes`, the stamp of the records
    /// that the value depends on, however far ahead that is.
    pub(crate) fn stamp_above(&mut self, now: u64, causes: Stamp) -> Option<Stamp> {
        // Stamp on a copy of the clock, so that a stamp which is too far ahead does not advance the
        // replica's own clocks.
        let mut hybrid = self.hybrid.clone();
        hybrid.resume(&causes.dense);
        let stamp = Stamp::new(self.lamport.max(causes.lamport).tick().ok()?, hybrid.stamp(now));
        self.merge_within(now, Limit::Own, stamp);
        Some(stamp)
    }

    /// Returns the stamp as checked, or `None` if it is further ahead than `limit` allows.
    pub(crate) fn check(&self, now: u64, limit: Limit, stamp: Stamp) -> Option<Checked> {
        let (drift_us, causes_us, step_us) = match limit {
            Limit::Vote => (MAX_DRIFT_US, 0, STEP_US),
            Limit::Merge => (MAX_DRIFT_US / 2, 0, STEP_US / 2),
            Limit::Own => (3 * MAX_DRIFT_US, 0, STEP_US),
            Limit::Report(causes) => (MAX_DRIFT_US / 2, causes.height(), STEP_US / 2),
            Limit::Value(causes) => {
                (MAX_DRIFT_US, causes.height().max(self.paced_us(now, 3)), STEP_US)
            }
        };
        let latest =
            now.saturating_add(drift_us).max(self.agreed_us.max(causes_us).saturating_add(step_us));
        (stamp.height() <= latest).then_some(Checked(stamp))
    }

    pub(crate) fn merge_within(&mut self, now: u64, limit: Limit, stamp: Stamp) {
        if let Some(checked) = self.check(now, limit, stamp) {
            self.merge(checked);
        }
    }

    fn merge(&mut self, Checked(stamp): Checked) {
        self.lamport = self.lamport.max(stamp.lamport);
        self.hybrid.resume(&stamp.dense);
    }

    /// Records the stamp of a decided cut. A quorum has checked that stamp, so the records that the
    /// cut needs are accepted from now on, even if our wall clock is behind.
    pub(crate) fn see_decision(&mut self, decision: &Decision) -> Checked {
        let stamp = Stamp::new(decision.value.lamport, decision.value.dense);
        self.agreed_us = self.agreed_us.max(stamp.height());
        Checked(stamp)
    }

    /// Records the stamp of a certified header. Stamps up to it are accepted from now on.
    pub(crate) fn see_header(&mut self, CertifiedHeader { header, .. }: &CertifiedHeader) {
        self.agreed_us = self.agreed_us.max(Stamp::new(header.lamport, header.dense).height());
    }

    pub(crate) fn execute(&mut self, now: u64, decision: &Decision) {
        let checked = self.see_decision(decision);
        self.merge(checked);
        (self.cut_us, self.executed_at) = (decision.value.dense.time_us, now);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_types::{ReplicaIndex, ShardAddress};

    const NOW: u64 = 1_800_000_000_000_000;
    const DAY_US: u64 = 86_400_000_000;

    fn clocks(cut_us: u64) -> Clocks {
        Clocks::new(
            NodeId { shard: ShardAddress::ROOT, replica: ReplicaIndex(1) },
            cut_us,
            1_000_000,
        )
    }

    fn at(time_us: u64) -> Stamp {
        Stamp::new(Lamport(1), DenseTime { time_us, ..DenseTime::ZERO })
    }

    #[test]
    fn each_limit_holds_for_both_clocks() {
        let none = Stamp::default();
        for (limit, ahead_us) in [
            (Limit::Vote, 5_000_000),
            (Limit::Merge, 2_500_000),
            (Limit::Own, 15_000_000),
            (Limit::Report(none), 2_500_000),
            (Limit::Value(none), 5_000_000),
            (Limit::Report(at(NOW + DAY_US)), DAY_US + STEP_US / 2),
            (Limit::Value(at(NOW + DAY_US)), DAY_US + STEP_US),
        ] {
            let passes = |stamp| clocks(NOW - 1_000_000).check(NOW, limit, stamp).is_some();
            for (height, expected) in
                [(NOW + ahead_us, true), (NOW + ahead_us + 1, false), (u64::MAX, false)]
            {
                assert_eq!(passes(at(height)), expected, "{limit:?}: time {height}");
                assert_eq!(
                    passes(Stamp { lamport: Lamport(height), ..none }),
                    expected,
                    "{limit:?}: L {height}"
                );
            }
        }
    }

    #[test]
    fn a_time_that_is_ahead_advances_more_slowly_than_the_wall_clock() {
        let clocks = Clocks { executed_at: NOW, ..clocks(NOW + DAY_US) };
        for (passed_us, least_us, most_us) in
            [(0, 0, 0), (400_000, 200_000, 300_000), (DAY_US / 2, 500_000, 750_000)]
        {
            assert_eq!(clocks.least_next_cut(NOW + passed_us), Stamp::at(NOW + DAY_US + least_us));
            let passes = |step_us| {
                clocks
                    .check(
                        NOW + passed_us,
                        Limit::Value(Stamp::default()),
                        at(NOW + DAY_US + step_us),
                    )
                    .is_some()
            };
            assert!(passes(most_us + STEP_US) && !passes(most_us + STEP_US + 1), "{passed_us}");
        }
    }

    #[test]
    fn a_value_above_far_causes_leaves_the_clocks_alone() {
        let mut clocks = clocks(0);
        assert!(clocks.stamp_above(NOW, at(NOW + DAY_US)).unwrap().is_above(at(NOW + DAY_US)));
        assert_eq!(clocks.stamp(NOW).unwrap().dense.time_us, NOW);
    }
}
