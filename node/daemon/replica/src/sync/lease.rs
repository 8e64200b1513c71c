//! Limits how long a replica keeps the state of one cut available for state sync.
//!
//! A reader is a node that downloads the state. It books a cut by asking the replica to keep that
//! cut's state. This costs memory, so the replica keeps only one cut at a time, and only for the
//! time of a [`Lease`].
//!
//! A replica cannot tell an honest reader from an attacker, so the same two rules apply to all
//! readers:
//!
//! - No reader can end a lease that is in use by booking another cut.
//! - No reader can extend a lease beyond its fixed maximum duration.
//!
//! The maximum duration is long enough to download the whole state. If a reader joins late and the
//! lease ends before it has finished, it books the next cut, which starts a new lease.

/// The part of a lease's maximum duration that does not depend on the state's size, in
/// microseconds.
const BASE_DURATION_US: u64 = 120_000_000;

/// The assumed speed of a slow reader, in bytes per microsecond (2 MB a second). The time to
/// download the state at this speed is added to the lease's maximum duration.
const BYTES_PER_US: u64 = 2;

/// A *lease*: the limited time for which a replica keeps one cut's state. All times are in
/// microseconds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Lease {
    since: u64,
    duration_us: u64,
    asked_at: u64,
}

impl Lease {
    pub(crate) fn new(now: u64, bytes: usize) -> Lease {
        let fetch_us = u64::try_from(bytes).unwrap_or(u64::MAX) / BYTES_PER_US;
        Lease { since: now, duration_us: BASE_DURATION_US.saturating_add(fetch_us), asked_at: now }
    }

    pub(crate) fn record_request(&mut self, now: u64) {
        self.asked_at = now;
    }

    /// Returns whether the cut was requested recently, in which case a new booking must not replace
    /// it. "Recently" is an eighth of the maximum duration, which gives a reader time to restart
    /// and to verify what it has already downloaded.
    pub(crate) fn is_used(&self, now: u64) -> bool {
        now < self.asked_at.saturating_add(self.duration_us / 8)
    }

    pub(crate) fn has_ended(&self, now: u64) -> bool {
        now >= self
            .since
            .saturating_add(self.duration_us)
            .min(self.asked_at.saturating_add(self.duration_us / 2))
    }

    /// Estimates when the last reader will have stored the state and caught up with the shard.
    /// Until then, the replica must not prune the later cuts.
    ///
    /// The shard moves on while the reader downloads and stores the state. Call that time the lag.
    /// It lasts until the last request, plus an allowance for storing. A reader that executes cuts
    /// 1.5 times as fast as the shard decides them needs 2 * lag to close the gap. So it has caught
    /// up 3 * lag after the lease began.
    pub(crate) fn caught_up_by(&self) -> u64 {
        let lag_us = self.asked_at.saturating_sub(self.since).saturating_add(self.duration_us / 8);
        self.since.saturating_add(lag_us.saturating_mul(3))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: u64 = 1_000_000;

    #[test]
    fn requests_keep_a_cut_for_its_term_and_no_longer() {
        for (bytes, term) in [(0, 120), (1_600_000_000, 920)] {
            let mut lease = Lease::new(0, bytes);
            assert!(
                !lease.is_used(term * SECOND / 8) && lease.has_ended(term * SECOND / 2),
                "nobody asks"
            );
            for now in (0..term).step_by(10).map(|second| second * SECOND) {
                assert!(lease.is_used(now) && !lease.has_ended(now));
                lease.record_request(now);
            }
            assert!(lease.has_ended(term * SECOND));
            assert!((3 * term * SECOND..4 * term * SECOND).contains(&lease.caught_up_by()));
        }
    }
}
