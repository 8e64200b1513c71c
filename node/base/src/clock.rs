//! The process's clock. It never goes backwards.

use std::time::{Instant, SystemTime, UNIX_EPOCH};

/// The wall time at the start plus the monotonic time since, in microseconds since 1970. Later changes of the system
/// clock are ignored: the protocol tolerates a wrong clock, but a jump would cause view changes.
#[derive(Clone, Copy, Debug)]
pub struct Clock {
    wall_us: u64,
    started: Instant,
}

impl Clock {
    /// Reads the wall clock once.
    #[must_use]
    pub fn start() -> Clock {
        let wall = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        Clock { wall_us: u64::try_from(wall.as_micros()).unwrap_or(u64::MAX / 2), started: Instant::now() }
    }

    /// Now, in microseconds since 1970.
    #[must_use]
    pub fn now(&self) -> u64 {
        self.wall_us.saturating_add(u64::try_from(self.started.elapsed().as_micros()).unwrap_or(u64::MAX))
    }

    /// Milliseconds since the start.
    #[must_use]
    pub fn uptime_ms(&self) -> u64 {
        u64::try_from(self.started.elapsed().as_millis()).unwrap_or(u64::MAX)
    }
}
