//! The wall clock that all replicas of a process use. It follows the system clock, but never goes
//! backwards while a replica runs.
//!
//! A replica's timers and timestamps assume that time never goes back, but the system clock can be
//! set back. To follow such a step at once, the process has to stop each replica and rebuild it
//! from its store, which interrupts clients. That would be too disruptive for the small steps that
//! NTP, leap seconds and virtual machines cause. So after a small step, this clock slows down until
//! the system clock has caught up.
//!
//! | the system clock | this clock |
//! | --- | --- |
//! | runs, is slewed by NTP, or jumps ahead | shows the same time |
//! | is set back by up to 10 s | runs at half speed until the two agree |
//! | is set back further | runs at half speed until the process has stopped its replicas and called [`set_back`] |

use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Instant, UNIX_EPOCH};

const LEAD_US_MAX: u64 = 10_000_000;

static FIRST_READ: LazyLock<Instant> = LazyLock::new(Instant::now);

/// The clock's base, in microseconds since 1970. The current time is this value plus half of the
/// monotonic time since [`FIRST_READ`]. Each reading raises the base as far as is needed to keep up
/// with the system clock. Only `set_back` lowers the base, so the clock otherwise advances at half
/// speed or more.
static BASE_US: AtomicU64 = AtomicU64::new(0);

/// A node's access to the process's clock.
#[derive(Clone, Copy, Debug)]
pub struct Clock {
    started: Instant,
}

impl Clock {
    /// Returns the clock of a node that starts now. The uptime counts from this call.
    #[must_use]
    pub fn start() -> Clock {
        Clock { started: Instant::now() }
    }

    /// Returns the current time in microseconds since 1970, like [`now_us`].
    #[must_use]
    pub fn now(&self) -> u64 {
        now_us()
    }

    /// Returns the milliseconds since the node started.
    #[must_use]
    pub fn uptime_ms(&self) -> u64 {
        u64::try_from(self.started.elapsed().as_millis()).unwrap_or(u64::MAX)
    }
}

/// Returns the current time, in microseconds since 1970.
#[must_use]
pub fn now_us() -> u64 {
    // The system clock is read first, so that a pause between the two readings cannot put this
    // clock ahead of it.
    follow_system_clock(
        &BASE_US,
        system_us(),
        u64::try_from(FIRST_READ.elapsed().as_micros()).unwrap_or(0),
    )
}

/// Returns whether the system clock has been set back so far that the caller should stop its
/// replicas and call [`set_back`].
#[must_use]
pub fn is_far_ahead() -> bool {
    now_us().saturating_sub(system_us()) > LEAD_US_MAX
}

/// Sets the clock to the system's time. The caller must first stop all replicas of this process.
pub fn set_back() {
    let seconds = now_us().saturating_sub(system_us()) / 1_000_000;
    tracing::warn!(
        seconds,
        "the system clock was set back, so the node reopens its store and continues with the new \
         time"
    );
    // The next reading raises the base again, to match the system clock.
    BASE_US.store(0, Ordering::Relaxed);
}

fn system_us() -> u64 {
    u64::try_from(UNIX_EPOCH.elapsed().unwrap_or_default().as_micros()).unwrap_or(u64::MAX / 2)
}

fn follow_system_clock(base_us: &AtomicU64, system_us: u64, monotonic_us: u64) -> u64 {
    let half_us = monotonic_us / 2;
    let wanted_us = system_us.saturating_sub(half_us);
    base_us.fetch_max(wanted_us, Ordering::Relaxed).max(wanted_us).saturating_add(half_us)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_jumps_ahead_with_the_system_clock_and_waits_for_it_at_half_speed() {
        let base_us = AtomicU64::new(0);
        for (case, monotonic_us, system_us, expected_us) in [
            ("the start", 0, 1_000, 1_000),
            ("in step", 100, 1_100, 1_100),
            ("a jump ahead", 200, 5_200, 5_200),
            ("set back by 100", 200, 5_100, 5_200),
            ("half of that is worked off", 300, 5_200, 5_250),
            ("all of it is", 400, 5_300, 5_300),
            ("in step again", 500, 5_400, 5_400),
            ("set back to 1970", 600, 0, 5_450),
        ] {
            assert_eq!(
                follow_system_clock(&base_us, system_us, monotonic_us),
                expected_us,
                "{case}"
            );
        }
    }
}
