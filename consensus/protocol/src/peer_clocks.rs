//! Compares this replica's wall clock with those of its committee (protocol.md 5.5, the rule
//! "clock-first").
//!
//! A replica with a wrong clock would sign [stamps](crate::clocks) that the others refuse, and it
//! could not retract them. So a replica signs nothing until its clock is *confirmed*: the replica
//! and the peers whose clocks are close to its own form a quorum.
//!
//! The replica repeats the comparison every ten seconds, and at once if its clock might have
//! jumped.

use smt_types::clock::MAX_DRIFT_US;
use smt_types::message::{NodeId, Time};
use smt_types::{Committee, ReplicaIndex};
use std::collections::BTreeMap;

const COMPARE_US: u64 = 10_000_000;

/// The time between two comparisons while answers or the load suggest a high latency, in
/// microseconds. It is shorter than `COMPARE_US` because the answers also measure the round trip.
const MEASURE_US: u64 = 1_000_000;

/// The time between two comparisons for a follower that has too few answers, in microseconds.
const FOLLOWER_RETRY_US: u64 = 2_000_000;

/// The longest normal gap between two steps of the replica's state machine, in microseconds. A
/// running replica takes several steps per second. After a longer gap, either the replica was
/// paused or its clock has jumped, and only its peers can tell which.
const GAP_US: u64 = MAX_DRIFT_US / 2;

/// The longest round trip for which an answer is still used to compare clocks, in microseconds.
const ROUND_TRIP_US: u64 = 2 * MAX_DRIFT_US;

/// What a replica knows about its wall clock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClockStatus {
    /// Whether enough peers have a clock near this one. If not, the replica signs nothing.
    pub is_confirmed: bool,
    /// A lower bound on how far this clock is ahead of most others, in microseconds. It is negative
    /// if this clock is behind, and `None` until a peer has answered.
    pub ahead_us: Option<i64>,
}

impl ClockStatus {
    /// Returns whether the replica signs nothing because its peers disagree with its clock, rather
    /// than because they have not answered yet.
    #[must_use]
    pub fn is_wrong(&self) -> bool {
        !self.is_confirmed && self.ahead_us.is_some_and(|ahead| !is_near(ahead))
    }

    /// Describes the difference in words, such as "this clock is 6000 ms ahead of its peers'".
    /// Returns `None` until a peer has answered.
    #[must_use]
    pub fn difference(&self) -> Option<String> {
        let side = if self.ahead_us? > 0 { "ahead of" } else { "behind" };
        Some(format!("this clock is {} ms {side} its peers'", self.ahead_us?.unsigned_abs() / 1000))
    }
}

#[derive(Clone, Debug)]
pub(crate) struct PeerClocks {
    /// A lower bound on how far this clock was ahead of each peer's.
    ahead_us: BTreeMap<ReplicaIndex, i64>,
    status: ClockStatus,
    /// When these comparisons began. Answers to earlier requests do not count.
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
        self.status.is_confirmed
    }

    /// Discards all comparisons after a long gap between steps, because the clock may have jumped.
    pub(crate) fn step(&mut self, now: u64) {
        if now.abs_diff(self.stepped_at) > GAP_US {
            *self = PeerClocks::new(now);
        }
        self.stepped_at = now;
    }

    pub(crate) fn stepped_at(&self) -> u64 {
        self.stepped_at
    }

    pub(crate) fn status(&self) -> ClockStatus {
        self.status
    }

    /// Returns the median difference to the peers' clocks.
    fn median(&self, with_own: bool) -> Option<i64> {
        let mut all: Vec<i64> =
            self.ahead_us.values().copied().chain(with_own.then_some(0)).collect();
        all.sort_unstable();
        let middle = [all.get(all.len().saturating_sub(1) / 2), all.get(all.len() / 2)];
        middle.into_iter().flatten().copied().min_by_key(|ahead| ahead.unsigned_abs())
    }

    /// Records a peer's answer. Returns `false` if it is too old or not from a committee member.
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
        // The peer read its clock at some moment between our request and now, but we do not know
        // when. Assume the moment that makes the two clocks differ least, so that network delay
        // never makes a clock look wrong.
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
            // Stop signing only if more peers disagree than can be faulty. Then faulty peers alone
            // cannot make this replica pause.
            self.status.is_confirmed = false;
        }
        // Normally our own clock is included in the median, so that one wrong peer cannot make our
        // clock look wrong. It is left out if we are a member whose clock is not confirmed, or a
        // follower that reaches only one peer.
        let includes_own =
            self.status.is_confirmed || (me.is_follower() && self.ahead_us.len() > 1);
        self.status.ahead_us = self.median(includes_own);
        true
    }

    /// Returns whether the next comparison is due, and if so records it as begun. `retry_us` is the
    /// interval while the clock is not confirmed.
    pub(crate) fn begin_comparison(
        &mut self,
        now: u64,
        me: NodeId,
        retry_us: u64,
        may_be_slow: bool,
    ) -> bool {
        // A follower compares less often. It signs nothing, needs the time only to judge the age of
        // cuts, and may reach only a few members.
        let pause = match me.is_follower() {
            true if self.ahead_us.len() > 1 => COMPARE_US,
            true => FOLLOWER_RETRY_US,
            false if !self.status.is_confirmed => retry_us,
            false if may_be_slow => MEASURE_US,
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
