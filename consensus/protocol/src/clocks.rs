//! A replica's Lamport clock and hybrid clock, and which stamps may move them (protocol.md 5.5).
//!
//! There is one way in, [`Clocks::merge`], and it takes only a [`Checked`] stamp. So no message and
//! no stored record can move a clock further ahead than the other replicas accept.
//!
//! Every limit is a fixed distance from the wall clock. The shard's own time counts only where it
//! is ahead of that already, because the wall clocks of a quorum were wrong. It must not go back
//! then, and calls need it to go on. So it advances at half speed, one step with each cut, and a
//! liar can raise that to three quarters at most. Any other stamp may exceed it by [`STEP_US`]. The
//! wall clock therefore catches up.

use crate::planted::{Bug, planted};
use smt_types::clock::MAX_DRIFT_US;
use smt_types::cut::Decision;
use smt_types::header::CertifiedHeader;
use smt_types::message::NodeId;
use smt_types::{DenseTime, HybridClock, Lamport};

/// How far a stamp may exceed what a quorum has signed, whatever the wall clock says, in
/// microseconds. Honest stamps need about one each.
const STEP_US: u64 = 4_000;

/// The two clock values on a record.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Stamp {
    pub(crate) lamport: Lamport,
    pub(crate) dense: DenseTime,
}

impl Stamp {
    pub(crate) fn new(lamport: Lamport, dense: DenseTime) -> Stamp {
        Stamp { lamport, dense }
    }

    /// The lowest stamp of a microsecond.
    pub(crate) fn at(time_us: u64) -> Stamp {
        Stamp::new(Lamport(0), DenseTime { time_us, ..DenseTime::ZERO })
    }

    /// The lowest stamp that is below neither.
    pub(crate) fn join(self, other: Stamp) -> Stamp {
        Stamp { lamport: self.lamport.max(other.lamport), dense: self.dense.max(other.dense) }
    }

    pub(crate) fn is_above(self, other: Stamp) -> bool {
        self.lamport > other.lamport && self.dense > other.dense
    }

    /// What limits apply to. A Lamport clock ticks less than once a microsecond, so the limit of
    /// the time serves for it too.
    fn height(self) -> u64 {
        self.lamport.0.max(self.dense.time_us)
    }
}

/// A stamp that may enter the clocks. Only this module makes one.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Checked(Stamp);

/// How far ahead a stamp may be, by what it is needed for.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Limit {
    /// To vote for a batch or an entry.
    Vote,
    /// To merge another replica's stamp, or adopt that of another shard: half as far, so that the
    /// others still vote for what this replica stamps next.
    Merge,
    /// To merge what this replica has signed or accepted itself. Beyond that, its wall clock was
    /// wrong at the time.
    Own,
    /// To join a report with these causes. An honest report carries their stamp, one of the past,
    /// or one that it could adopt from another shard.
    Report(Stamp),
    /// To prepare a value with these causes.
    Value(Stamp),
}

/// All clocks of one replica.
#[derive(Clone, Debug)]
pub(crate) struct Clocks {
    lamport: Lamport,
    hybrid: HybridClock,
    /// The highest stamp known that a quorum of this shard has signed for a cut.
    agreed_us: u64,
    /// The time in the stamp of the newest executed cut, and when this replica executed it or
    /// started, in microseconds.
    cut_us: u64,
    executed_at: u64,
    epoch_us: u64,
}

impl Clocks {
    /// Clocks of a replica whose newest cut has the time `cut_us`.
    pub(crate) fn new(node: NodeId, cut_us: u64, epoch_us: u64) -> Clocks {
        let hybrid = HybridClock::new(node.shard.index(), node.replica.0);
        Clocks { lamport: Lamport(0), hybrid, agreed_us: cut_us, cut_us, executed_at: 0, epoch_us }
    }

    /// The replica has got a seat, or lost it.
    pub(crate) fn move_to(&mut self, node: NodeId) {
        let last = self.hybrid.last();
        self.hybrid = HybridClock::new(node.shard.index(), node.replica.0);
        self.hybrid.resume(&last);
    }

    /// The highest stamp made or merged.
    pub(crate) fn last(&self) -> Stamp {
        Stamp::new(self.lamport, self.hybrid.last())
    }

    /// Wall time of the newest executed cut, microseconds.
    pub(crate) fn cut_us(&self) -> u64 {
        self.cut_us
    }

    /// The time of the newest cut, plus so many quarters of the time that has passed since. At most
    /// one epoch counts, so that replicas agree soon after a start.
    fn paced_us(&self, now: u64, quarters: u64) -> u64 {
        let passed_us = now.saturating_sub(self.executed_at).min(self.epoch_us);
        self.cut_us.saturating_add((passed_us / 4).saturating_mul(quarters))
    }

    /// What a proposer stamps its value above, whatever its wall clock says.
    pub(crate) fn least_next_cut(&self, now: u64) -> Stamp {
        Stamp::at(self.paced_us(now, if planted(Bug::TimeStandsStill) { 0 } else { 2 }))
    }

    /// The next stamp. `None` at the end of all numbers.
    pub(crate) fn stamp(&mut self, now: u64) -> Option<Stamp> {
        self.lamport = self.lamport.tick().ok()?;
        Some(Stamp::new(self.lamport, self.hybrid.stamp(now)))
    }

    /// A stamp for a value, which has to be above its `causes` however far ahead they are.
    pub(crate) fn stamp_above(&mut self, now: u64, causes: Stamp) -> Option<Stamp> {
        let mut hybrid = self.hybrid.clone();
        hybrid.resume(&causes.dense);
        let stamp = Stamp::new(self.lamport.max(causes.lamport).tick().ok()?, hybrid.stamp(now));
        self.merge_within(now, Limit::Own, stamp);
        Some(stamp)
    }

    /// The stamp, unless it is too far ahead.
    pub(crate) fn check(&self, now: u64, limit: Limit, stamp: Stamp) -> Option<Checked> {
        let step = if planted(Bug::MovingClockLimit) { MAX_DRIFT_US } else { STEP_US };
        let (drift_us, causes_us, step_us) = match limit {
            Limit::Vote => (MAX_DRIFT_US, 0, step),
            Limit::Merge => (MAX_DRIFT_US / 2, 0, step / 2),
            Limit::Own => (3 * MAX_DRIFT_US, 0, step),
            Limit::Report(causes) => (MAX_DRIFT_US / 2, causes.height(), step / 2),
            Limit::Value(causes) => {
                (MAX_DRIFT_US, causes.height().max(self.paced_us(now, 3)), step)
            }
        };
        let latest =
            now.saturating_add(drift_us).max(self.agreed_us.max(causes_us).saturating_add(step_us));
        (stamp.height() <= latest).then_some(Checked(stamp))
    }

    /// Merges a stamp unless it is too far ahead.
    pub(crate) fn merge_within(&mut self, now: u64, limit: Limit, stamp: Stamp) {
        if let Some(checked) = self.check(now, limit, stamp) {
            self.merge(checked);
        }
    }

    fn merge(&mut self, Checked(stamp): Checked) {
        self.lamport = self.lamport.max(stamp.lamport);
        self.hybrid.resume(&stamp.dense);
    }

    /// A cut is decided. Its quorum has checked the stamp, so what the cut needs is accepted here
    /// even if this wall clock is behind.
    pub(crate) fn see_decision(&mut self, decision: &Decision) -> Checked {
        let stamp = Stamp::new(decision.value.lamport, decision.value.dense);
        self.agreed_us = self.agreed_us.max(stamp.height());
        Checked(stamp)
    }

    /// The same for a certified header of this shard.
    pub(crate) fn see_header(&mut self, CertifiedHeader { header, .. }: &CertifiedHeader) {
        self.agreed_us = self.agreed_us.max(Stamp::new(header.lamport, header.dense).height());
    }

    /// A cut has been executed, or is the newest one in the store at a start.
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
