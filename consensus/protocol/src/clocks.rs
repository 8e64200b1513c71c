//! A replica's Lamport clock and hybrid clock, and which stamps may move them (protocol.md 5.5).
//!
//! There is one way in, [`Clocks::merge`], and it takes only a [`Checked`] stamp. So no message and no stored record can move a clock further
//! ahead than the other replicas accept.
//!
//! Every limit is a fixed distance from the wall clock. The shard's own time counts only where it is ahead of that already, because all wall
//! clocks were set back. A stamp may then exceed it by [`STEP_US`]. That is far less than the time between two cuts, so the wall clock catches
//! up whatever a liar does.

use crate::planted::{Bug, planted};
use smt_types::clock::MAX_DRIFT_US;
use smt_types::cut::Decision;
use smt_types::header::CertifiedHeader;
use smt_types::message::NodeId;
use smt_types::{DenseTime, HybridClock, Lamport};

/// How far a stamp may exceed what a quorum has signed, whatever the wall clock says, in microseconds. Honest stamps need about one each.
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

    /// What limits apply to. A Lamport clock ticks less than once a microsecond, so the limit of the time serves for it too.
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
    /// To merge another replica's stamp: half as far, so that the others still vote for what this replica stamps next.
    Merge,
    /// To merge what this replica has signed or accepted itself. Beyond that, its wall clock was wrong at the time.
    Own,
    /// To take credits under another shard's header.
    Credits,
    /// To join a report with these causes. An honest report carries their stamp, or one of the past.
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
    /// Wall time of the newest executed cut, and of the newest one at the start, in microseconds.
    cut_us: u64,
    start_cut_us: u64,
}

impl Clocks {
    /// Clocks of a replica whose newest cut has the time `cut_us`.
    pub(crate) fn new(node: NodeId, cut_us: u64) -> Clocks {
        let hybrid = HybridClock::new(node.shard.index(), node.replica.0);
        Clocks { lamport: Lamport(0), hybrid, agreed_us: cut_us, cut_us, start_cut_us: cut_us }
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
        let (wall_us, drift_us, causes_us, step_us) = match limit {
            Limit::Vote => (now, MAX_DRIFT_US, 0, step),
            Limit::Merge => (now, MAX_DRIFT_US / 2, 0, step / 2),
            Limit::Own => (now, 3 * MAX_DRIFT_US, 0, step),
            // If the clocks of all shards were set back, their times stand still, each at another point.
            Limit::Credits => (now.max(self.start_cut_us), MAX_DRIFT_US, 0, step),
            Limit::Report(causes) => (now, 0, causes.height(), step / 2),
            Limit::Value(causes) => (now, MAX_DRIFT_US, causes.height(), step),
        };
        let latest = wall_us.saturating_add(drift_us).max(self.agreed_us.max(causes_us).saturating_add(step_us));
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

    /// A cut is decided. Its quorum has checked the stamp, so what the cut needs is accepted here even if this wall clock is behind.
    pub(crate) fn see_decision(&mut self, decision: &Decision) -> Checked {
        let stamp = Stamp::new(decision.value.lamport, decision.value.dense);
        self.agreed_us = self.agreed_us.max(stamp.height());
        Checked(stamp)
    }

    /// The same for a certified header of this shard.
    pub(crate) fn see_header(&mut self, CertifiedHeader { header, .. }: &CertifiedHeader) {
        self.agreed_us = self.agreed_us.max(Stamp::new(header.lamport, header.dense).height());
    }

    /// A cut has been executed.
    pub(crate) fn execute(&mut self, decision: &Decision) {
        let checked = self.see_decision(decision);
        self.merge(checked);
        self.cut_us = decision.value.dense.time_us;
    }

    /// After a start: the newest cut in the store.
    pub(crate) fn restore(&mut self, decision: &Decision) {
        self.execute(decision);
        self.start_cut_us = self.cut_us;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_types::{ReplicaIndex, ShardAddress};

    const NOW: u64 = 1_800_000_000_000_000;
    const DAY_US: u64 = 86_400_000_000;

    fn clocks(cut_us: u64) -> Clocks {
        Clocks::new(NodeId { shard: ShardAddress::ROOT, replica: ReplicaIndex(1) }, cut_us)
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
            (Limit::Credits, 5_000_000),
            (Limit::Report(none), 0),
            (Limit::Value(none), 5_000_000),
            (Limit::Report(at(NOW + DAY_US)), DAY_US + STEP_US / 2),
            (Limit::Value(at(NOW + DAY_US)), DAY_US + STEP_US),
        ] {
            let passes = |stamp| clocks(NOW - 1_000_000).check(NOW, limit, stamp).is_some();
            for (height, expected) in [(NOW + ahead_us, true), (NOW + ahead_us + 1, false), (u64::MAX, false)] {
                assert_eq!(passes(at(height)), expected, "{limit:?}: time {height}");
                assert_eq!(passes(Stamp { lamport: Lamport(height), ..none }), expected, "{limit:?}: L {height}");
            }
        }
    }

    #[test]
    fn a_value_above_far_causes_leaves_the_clocks_alone() {
        let mut clocks = clocks(0);
        assert!(clocks.stamp_above(NOW, at(NOW + DAY_US)).unwrap().is_above(at(NOW + DAY_US)));
        assert_eq!(clocks.stamp(NOW).unwrap().dense.time_us, NOW);
    }
}
