//! Compares this replica's wall clock with those of its committee (protocol.md 5.5, rule
//! clock-first).
//!
//! A replica with a wrong clock would sign stamps that the others refuse, and could not take them
//! back. So it signs nothing until q − 1 peers have a clock near its own. It compares again every
//! ten seconds, and at once if its clock may have jumped.

use crate::planted::{Bug, planted};
use smt_types::clock::MAX_DRIFT_US;
use smt_types::message::{NodeId, Time};
use smt_types::{Committee, ReplicaIndex};
use std::collections::BTreeMap;

/// Time between two comparisons while the clock is confirmed, microseconds.
const COMPARE_US: u64 = 10_000_000;

/// The same while the committee may be far, since the answers also measure the round trip.
const MEASURE_US: u64 = 1_000_000;

/// The same for a follower that has too few answers.
const FOLLOWER_RETRY_US: u64 = 2_000_000;

/// A replica takes several steps a second. After a longer gap than this it was paused or its clock
/// has jumped, and only peers can tell which.
const GAP_US: u64 = MAX_DRIFT_US / 2;

/// Longest round trip of an answer that still says something about a clock, microseconds.
const ROUND_TRIP_US: u64 = 2 * MAX_DRIFT_US;

/// What a replica knows about its wall clock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClockStatus {
    /// Whether enough peers have a clock near this one. If not, the replica signs nothing.
    pub is_confirmed: bool,
    /// How far this clock is ahead of most others at least, in microseconds; negative if it is
    /// behind. `None` until a peer has answered.
    pub ahead_us: Option<i64>,
}

impl ClockStatus {
    /// Whether the replica signs nothing because its peers disagree with its clock, rather than
    /// because they have not answered yet.
    #[must_use]
    pub fn is_wrong(&self) -> bool {
        !self.is_confirmed && self.ahead_us.is_some_and(|ahead| !is_near(ahead))
    }

    /// The difference in words, such as "this clock is 6000 ms ahead of its peers'".
    #[must_use]
    pub fn difference(&self) -> Option<String> {
        let side = if self.ahead_us? > 0 { "ahead of" } else { "behind" };
        Some(format!("this clock is {} ms {side} its peers'", self.ahead_us?.unsigned_abs() / 1000))
    }
}

/// The comparisons since the start, or since the last gap.
#[derive(Clone, Debug)]
pub(crate) struct PeerClocks {
    /// How far this clock was ahead of each peer's at least, in microseconds.
    ahead_us: BTreeMap<ReplicaIndex, i64>,
    status: ClockStatus,
    /// Answers to earlier requests do not count.
    since: u64,
    stepped_at: u64,
    asked_at: Option<u64>,
}

fn is_near(ahead_us: i64) -> bool {
    ahead_us.unsigned_abs() <= MAX_DRIFT_US
}

impl PeerClocks {
    pub(crate) fn new(now: u64) -> PeerClocks {
        PeerClocks {
            ahead_us: BTreeMap::new(),
            status: ClockStatus::default(),
            since: now,
            stepped_at: now,
            asked_at: None,
        }
    }

    pub(crate) fn allows_signing(&self) -> bool {
        self.status.is_confirmed || planted(Bug::SignWithWrongClock)
    }

    /// A step begins.
    pub(crate) fn step(&mut self, now: u64) {
        if now.abs_diff(self.stepped_at) > GAP_US {
            *self = PeerClocks::new(now);
        }
        self.stepped_at = now;
    }

    pub(crate) fn status(&self) -> ClockStatus {
        self.status
    }

    /// The median difference; of two, the smaller one.
    fn median(&self, with_own: bool) -> Option<i64> {
        let mut all: Vec<i64> =
            self.ahead_us.values().copied().chain(with_own.then_some(0)).collect();
        all.sort_unstable();
        let middle = [all.get(all.len().saturating_sub(1) / 2), all.get(all.len() / 2)];
        middle.into_iter().flatten().copied().min_by_key(|ahead| ahead.unsigned_abs())
    }

    /// Counts an answer. Returns whether it was of use.
    pub(crate) fn take(
        &mut self,
        now: u64,
        me: NodeId,
        committee: &Committee,
        from: ReplicaIndex,
        time: Time,
    ) -> bool {
        let Time { asked_us, now_us } = time;
        if !(self.since.max(now.saturating_sub(ROUND_TRIP_US))..=now).contains(&asked_us)
            || !committee.has(from)
        {
            return false;
        }
        // The peer read its clock between our request and now. Taking the nearest such moment, no
        // delay makes a clock look wrong.
        let ours = now_us.clamp(asked_us, now);
        let distance = i64::try_from(ours.abs_diff(now_us)).unwrap_or(i64::MAX);
        self.ahead_us
            .insert(from, if ours > now_us { distance } else { distance.saturating_neg() });
        let near = self.ahead_us.values().filter(|ahead| is_near(**ahead)).count();
        if near.saturating_add(1) >= committee.quorum() {
            self.status.is_confirmed = true;
        } else if self.ahead_us.len().saturating_sub(near)
            > committee.size().saturating_sub(committee.quorum())
        {
            // More than the faulty replicas: they alone cannot make a replica pause.
            self.status.is_confirmed = false;
        }
        // One wrong peer must not make this clock look wrong. But a member that waits for its peers
        // has no say itself, nor has a follower that reaches only one.
        let has_say = self.status.is_confirmed || (me.is_follower() && self.ahead_us.len() > 1);
        self.status.ahead_us = self.median(has_say);
        true
    }

    /// Whether to compare again now. `retry_us` is the pause of a member whose clock is not
    /// confirmed.
    pub(crate) fn begin_comparison(
        &mut self,
        now: u64,
        me: NodeId,
        retry_us: u64,
        may_be_far: bool,
    ) -> bool {
        // A follower signs nothing. It needs the time only to judge the age of cuts, and may reach
        // few members.
        let pause = match me.is_follower() {
            true if self.ahead_us.len() > 1 => COMPARE_US,
            true => FOLLOWER_RETRY_US,
            false if !self.status.is_confirmed => retry_us,
            false if may_be_far => MEASURE_US,
            false => COMPARE_US,
        };
        let is_due = self.asked_at.is_none_or(|at| now.abs_diff(at) >= pause);
        if is_due {
            self.asked_at = Some(now);
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_wrong_clock_accuses_nobody_and_is_told_itself() {
        let median = |ahead_us: &[i64], with_own| {
            let ahead_us = (0..=u8::MAX).map(ReplicaIndex).zip(ahead_us.iter().copied()).collect();
            PeerClocks { ahead_us, ..PeerClocks::new(0) }.median(with_own)
        };
        assert_eq!(median(&[], false), None);
        assert_eq!(median(&[7_000_000], false), Some(7_000_000));
        assert_eq!(median(&[7_000_000], true), Some(0));
        assert_eq!(median(&[2_000_000, 2_001_000], true), Some(2_000_000));
        assert_eq!(median(&[-2_000_000, 5], true), Some(0));
        assert_eq!(median(&[-9, -8, -7, 1], true), Some(-7));
        assert_eq!(median(&[-9, -8, -7], true), Some(-7));
    }
}
