//! Decides whether this node's state is recent enough to serve.
//!
//! A shard makes a cut every epoch, so the age of the newest cut that a node has executed indicates
//! how much the node may have missed. The node is [`Behind`] if that age exceeds a limit. There are
//! three ways to measure the age. Each can underestimate it, so the highest value counts:
//!
//! | measure | too low if |
//! | --- | --- |
//! | time since the cut was executed here, by the monotonic clock | the node is catching up on old cuts |
//! | time since the cut's timestamp, by the median of the peers' clocks | that median is slow or not known yet, or timestamps run ahead |
//! | number of later epochs known to be certified, times the length of an epoch | no peer has sent us their headers |
//!
//! Only the second measure can overestimate the age. That happens if this node's clock is fast and
//! has not yet been compared with the peers' clocks.
//!
//! A node that has just started may have a store of any age. So it counts as behind until it has
//! executed a cut that was made after its start. The last state of a shard that has ended is never
//! outdated.

use smt_api::methods::{CUT_AGE_EPOCHS, CUT_AGE_SECONDS};
use smt_replica::gauges::Pulse;

/// Replicas that have stopped together can differ by this many epochs when they start again.
const START_GAP_EPOCHS_MAX: u64 = 2;

/// Why a node is *behind*: its state is too old to serve.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Behind {
    #[error("it has not caught up with its shard since its start")]
    Starting,
    #[error("it is catching up, and its newest cut is {seconds} s old")]
    Replaying { seconds: u64 },
    #[error("it has seen no cut of its shard for {seconds} s")]
    NoCuts { seconds: u64 },
}

pub(crate) fn age_max_us(epoch_us: u64) -> u64 {
    epoch_us.saturating_mul(CUT_AGE_EPOCHS).max(CUT_AGE_SECONDS.saturating_mul(1_000_000))
}

impl Behind {
    /// Returns why the node is behind, or `None` if its state is recent.
    ///
    /// `now_us` is the current time by the peers' clocks, as far as they are known.
    pub(crate) fn judge(pulse: &Pulse, now_us: u64, epoch_us: u64) -> Option<Behind> {
        let age_max_us = age_max_us(epoch_us);
        let stamp_age_us = now_us.saturating_sub(pulse.cut_us);
        let age_us = stamp_age_us.max(pulse.behind.saturating_mul(epoch_us));
        if pulse.has_ended {
            None
        } else if pulse.idle_us() > age_max_us {
            Some(Behind::NoCuts { seconds: pulse.idle_us() / 1_000_000 })
        } else if pulse.since_cut_us.is_none() || stamp_age_us > pulse.uptime_us {
            Some(Behind::Starting)
        } else {
            (age_us > age_max_us).then_some(Behind::Replaying { seconds: age_us / 1_000_000 })
        }
    }
}

/// Returns whether the node executes its shard's current cuts. If so, its own lag cannot explain
/// why another shard has consumed credits that it has not sent. Unlike [`Behind::judge`], this uses
/// neither certified headers nor the peers' clocks, because seats that forge such credits control
/// both. `now_us` is the node's own time.
pub(crate) fn has_current_cuts(pulse: &Pulse, now_us: u64, epoch_us: u64) -> bool {
    let age_us = pulse.since_cut_us.unwrap_or(u64::MAX).max(now_us.saturating_sub(pulse.cut_us));
    age_us <= epoch_us.saturating_add(CUT_AGE_SECONDS.saturating_mul(1_000_000))
}

/// Returns whether a replica declines new operations, because it could not run them soon. The
/// arguments are those of [`Behind::judge`].
///
/// A replica that has just started declines only if it sees that it has missed cuts. Otherwise the
/// whole shard may have restarted, and clients would find no better replica.
pub(crate) fn declines_operations(pulse: &Pulse, now_us: u64, epoch_us: u64) -> bool {
    let is_replaying =
        pulse.since_cut_us.is_some() && now_us.saturating_sub(pulse.cut_us) > age_max_us(epoch_us);
    Behind::judge(pulse, now_us, epoch_us).is_some_and(|why| {
        why != Behind::Starting || is_replaying || pulse.behind > START_GAP_EPOCHS_MAX
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replica_that_has_missed_cuts_declines_operations() {
        const SECOND: u64 = 1_000_000;
        // Seconds: uptime, since the cut was executed, its age. Then epochs known to be missing.
        let cases = [
            ("a slow shard", 100, Some(4), 6, 1, false),
            ("cut off", 100, Some(11), 11, 0, true),
            ("replays after it was cut off", 100, Some(0), 12, 0, true),
            ("replays after a start", 5, Some(0), 20, 0, true),
            ("has started, and its peers are ahead", 1, None, 5, 4, true),
            ("has started with its whole shard", 1, None, 60, 1, false),
            ("has finished the cut that a short outage interrupted", 2, Some(0), 7, 0, false),
        ];
        for (case, uptime, since_cut, age, behind, expected) in cases {
            let pulse = Pulse {
                uptime_us: uptime * SECOND,
                since_cut_us: since_cut.map(|seconds: u64| seconds * SECOND),
                behind,
                ..Pulse::default()
            };
            assert_eq!(declines_operations(&pulse, age * SECOND, SECOND), expected, "{case}");
        }
    }

    #[test]
    fn cuts_are_current_whatever_the_headers_say() {
        const SECOND: u64 = 1_000_000;
        // Seconds since the cut was executed, its age, and the length of an epoch.
        for (since_cut, age, epoch, expected) in [
            (Some(0), 1, 1, true),
            (Some(0), 12, 1, false),
            (Some(12), 0, 1, false),
            (None, 0, 1, false),
            (Some(60), 60, 60, true),
            (Some(90), 90, 60, false),
        ] {
            let since_cut_us = since_cut.map(|seconds: u64| seconds * SECOND);
            let pulse = Pulse { since_cut_us, behind: 1_000, uncertified: 99, ..Pulse::default() };
            assert_eq!(has_current_cuts(&pulse, age * SECOND, epoch * SECOND), expected, "{age}");
        }
    }

    #[test]
    fn the_highest_measure_of_age_counts() {
        const SECOND: u64 = 1_000_000;
        const NOW: u64 = 1_000_000;
        let (starting, replaying) =
            (Some(Behind::Starting), |seconds| Some(Behind::Replaying { seconds }));
        let no_cuts = |seconds| Some(Behind::NoCuts { seconds });
        // Seconds: uptime, since the cut was executed, its stamp. Then epochs known to be missing,
        // and the epoch in milliseconds.
        let cases = [
            ("in step", 100, Some(1), NOW - 1, 0, 1_000, None),
            ("at the limit", 100, Some(10), NOW - 10, 0, 1_000, None),
            ("cut off", 100, Some(11), NOW - 11, 0, 1_000, no_cuts(11)),
            ("cut off, with a slow clock", 100, Some(11), NOW + 3_600, 0, 1_000, no_cuts(11)),
            ("short epochs on a busy machine", 100, Some(4), NOW - 9, 90, 100, None),
            ("long epochs", 1_000, Some(299), NOW - 299, 0, 60_000, None),
            ("long epochs, cut off", 1_000, Some(301), NOW - 301, 0, 60_000, no_cuts(301)),
            ("replays after a pause", 100, Some(0), NOW - 30, 0, 1_000, replaying(30)),
            ("replays with a slow clock", 100, Some(0), NOW + 3_600, 30, 1_000, replaying(30)),
            ("only the stored cut", 1, None, NOW - 2, 0, 1_000, starting),
            ("only the stored cut, with a slow clock", 1, None, NOW + 3_600, 0, 1_000, starting),
            ("replays a cut from before its start", 1, Some(0), NOW - 6, 0, 1_000, starting),
            ("has a cut from after its start", 2, Some(0), NOW - 1, 0, 1_000, None),
            ("started alone", 11, None, NOW - 20, 0, 1_000, no_cuts(11)),
        ];
        for (case, uptime, since_cut, stamp, behind, epoch_ms, expected) in cases {
            let pulse = Pulse {
                uptime_us: uptime * SECOND,
                since_cut_us: since_cut.map(|seconds: u64| seconds * SECOND),
                cut_us: stamp * SECOND,
                behind,
                ..Pulse::default()
            };
            assert_eq!(Behind::judge(&pulse, NOW * SECOND, epoch_ms * 1_000), expected, "{case}");
        }
    }
}
