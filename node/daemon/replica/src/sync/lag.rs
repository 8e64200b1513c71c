//! Decides whether a late node catches up cut by cut, or fetches a state.
//!
//! Cuts are preferred. A node that skips them takes the quorum's word for them, lacks their
//! history, and refuses the request ids of that time until an archive supplies them. So it fetches
//! a state only if that is much quicker, or if it gets no further otherwise.

use crate::gauges::Pulse;
use smt_types::Epoch;

/// A node fetches a state if catching up cut by cut would take longer than this, in microseconds.
const CATCH_UP_US: u64 = 120_000_000;

/// A large state is slow to fetch too, so each of its rows adds this much to [`CATCH_UP_US`].
const ROW_US: u64 = 200;

/// The time that catching up is assumed to take for an epoch until it is measured, in microseconds.
const EPOCH_US: u64 = 10_000;

/// A node that is at most this many epochs behind catches up cut by cut, however slowly it gains.
const REACH_MIN: u64 = 64;

/// A follower that starts from the genesis catches up with at most this many epochs, because its
/// user is waiting. It never votes, so it does not need the request ids that it skips.
const REACH_OF_NEW_FOLLOWER: u64 = 8;

/// Whether a node needs a later state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Need {
    No,
    /// Only if its shard is more than this many epochs ahead, or if no peer has its next cut.
    Beyond(u64),
    Yes,
}

#[derive(Debug)]
pub(crate) struct LagTracker {
    /// The length of the shard's epochs, in microseconds.
    epoch_us: u64,
    /// Whether the node has a seat or is waiting for one.
    is_for_seat: bool,
    /// The replica's newest epoch at the last check, and how many epochs it was behind then.
    last: Option<(u64, u64)>,
    /// The lag up to which another fetch would not help, in microseconds. It is set after a fetch.
    lag_us_max: Option<u64>,
    /// The replica's uptime and its newest epoch when it was first found far behind.
    began: Option<(u64, u64)>,
}

impl LagTracker {
    pub(crate) fn new(epoch_us: u64, is_for_seat: bool) -> LagTracker {
        LagTracker { epoch_us, is_for_seat, last: None, lag_us_max: None, began: None }
    }

    /// Records that the replica has just adopted the state of the cut with this epoch and time.
    /// `pulse` is a reading of the core thread's progress, whose `beat_us` serves as the current
    /// time. The replica's lag is the age of its newest cut.
    ///
    /// The shard moves on during a fetch, so a slow fetch leaves the replica far behind. Fetching
    /// again would leave it just as far behind. So while it makes progress, the replica may lag by
    /// up to twice its current lag without another fetch.
    pub(crate) fn adopted(&mut self, (epoch, time_us): (Epoch, u64), pulse: &Pulse) {
        self.lag_us_max = Some(pulse.beat_us.saturating_sub(time_us).saturating_mul(2));
        (self.last, self.began) = (Some((epoch.0, 0)), None);
    }

    /// Decides whether the replica needs a later state, given its newest `epoch`.
    pub(crate) fn assess(&mut self, epoch: u64, pulse: &Pulse) -> Need {
        let (reach, newest) = (self.reach(epoch, pulse), epoch.saturating_add(pulse.behind));
        let is_within =
            self.lag_us_max.is_some_and(|max| pulse.beat_us.saturating_sub(pulse.cut_us) <= max);
        match self.last.replace((epoch, pulse.behind)) {
            Some((before, 1..)) if before == epoch && pulse.behind > 0 => Need::Yes,
            Some((before, _)) if before < epoch && is_within => Need::No,
            _ if epoch == 0 && !self.is_for_seat => Need::Beyond(REACH_OF_NEW_FOLLOWER),
            // The shard has stopped, and may be waiting for this replica.
            Some((before, behind @ 1..)) if before.saturating_add(behind) == newest => {
                Need::Beyond(REACH_MIN)
            }
            _ => Need::Beyond(reach),
        }
    }

    /// Returns how many epochs the replica may be behind and still catch up in time. This assumes
    /// that it goes on gaining on its shard as quickly as it has since it fell behind.
    fn reach(&mut self, epoch: u64, pulse: &Pulse) -> u64 {
        let is_far = pulse.behind > REACH_MIN;
        let began = self.began.filter(|_| is_far);
        self.began = began.or(is_far.then_some((pulse.uptime_us, epoch)));
        let (gained, took_us) = began.map_or((1, EPOCH_US), |(since, first)| {
            let took_us = pulse.uptime_us.saturating_sub(since);
            let made = took_us.checked_div(self.epoch_us).unwrap_or(0);
            (epoch.saturating_sub(first).saturating_sub(made), took_us)
        });
        let allowed_us = pulse.rows.saturating_mul(ROW_US).saturating_add(CATCH_UP_US);
        allowed_us.saturating_mul(gained).checked_div(took_us).unwrap_or(0).max(REACH_MIN)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: u64 = 1_000_000;

    /// The pulse at `now` of a replica at `epoch`, in a shard that makes one cut a second.
    fn pulse(epoch: u64, now: u64) -> Pulse {
        let (beat_us, cut_us) = (now * SECOND, epoch * SECOND);
        Pulse { uptime_us: beat_us, beat_us, cut_us, behind: now - epoch, ..Pulse::default() }
    }

    #[test]
    fn a_replica_that_catches_up_from_a_long_fetch_does_not_fetch_again() {
        let mut tracker = LagTracker::new(SECOND, true);
        tracker.adopted((Epoch(100), 100 * SECOND), &pulse(0, 400));
        for (epoch, now, need) in [
            (130, 410, Need::No),
            (135, 420, Need::No),
            (135, 430, Need::Yes),
            (140, 440, Need::No),
            (150, 800, Need::Beyond(REACH_MIN)),
        ] {
            assert_eq!(tracker.assess(epoch, &pulse(epoch, now)), need, "at {now}");
        }
    }

    #[test]
    fn the_reach_follows_the_speed_of_catching_up_and_the_size_of_the_state() {
        let mut tracker = LagTracker::new(SECOND, true);
        for (epoch, now, rows, reach) in [
            (100, 1_000, 0, 12_000),
            // It gains five epochs a second.
            (160, 1_010, 0, 600),
            (220, 1_020, 600_000, 1_200),
            // It has caught up, and then falls behind again.
            (2_000, 2_000, 0, 12_000),
            (2_001, 3_000, 0, 12_000),
            (2_005, 3_010, 0, REACH_MIN),
        ] {
            let need = tracker.assess(epoch, &Pulse { rows, ..pulse(epoch, now) });
            assert_eq!(need, Need::Beyond(reach), "at {now}");
        }
    }

    #[test]
    fn a_new_follower_fetches_a_state_much_sooner_than_a_new_seat() {
        let need = |is_for_seat, epoch| {
            LagTracker::new(SECOND, is_for_seat).assess(epoch, &pulse(epoch, 9))
        };
        assert_eq!(need(false, 0), Need::Beyond(8));
        assert_eq!([need(true, 0), need(false, 1)], [Need::Beyond(12_000); 2]);
    }

    #[test]
    fn a_shard_that_has_stopped_does_not_wait_for_minutes_of_catching_up() {
        let mut tracker = LagTracker::new(SECOND, true);
        tracker.assess(100, &pulse(100, 1_000));
        let later = Pulse { behind: 800, ..pulse(200, 1_010) };
        assert_eq!(tracker.assess(200, &later), Need::Beyond(REACH_MIN));
    }
}
