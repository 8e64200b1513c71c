//! The *lease*, which limits how long a replica keeps the state of one cut available for *readers*,
//! the nodes that fetch it. A reader *books* a cut by asking the replica to keep it.
//!
//! A replica cannot tell an honest follower from an attacker, so the same two rules apply to all
//! readers:
//!
//! - Nobody can end a lease that is in use.
//! - Nobody can extend a lease beyond its *term*, its fixed maximum duration.
//!
//! The term is long enough to fetch the whole state. A reader that joins late may see the lease end
//! before it has finished. It can then book the next cut and gets a whole term.

/// The shortest term, in microseconds.
const TERM_US: u64 = 120_000_000;

/// The speed of the slowest reader that can still fetch the whole state within one term, in bytes
/// per microsecond (2 MB a second). The term grows with the state at this rate.
const BYTES_PER_US: u64 = 2;

/// The lease of a held cut. All times are in microseconds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Lease {
    since: u64,
    term_us: u64,
    /// When the cut was last requested.
    asked_at: u64,
}

impl Lease {
    /// Starts a lease at `now` for a state of `bytes` bytes.
    pub(crate) fn new(now: u64, bytes: usize) -> Lease {
        let fetch_us = u64::try_from(bytes).unwrap_or(u64::MAX) / BYTES_PER_US;
        Lease { since: now, term_us: TERM_US.saturating_add(fetch_us), asked_at: now }
    }

    pub(crate) fn asked(&mut self, now: u64) {
        self.asked_at = now;
    }

    /// Returns whether the cut was requested recently, in which case a new booking must not replace
    /// it. The grace period of an eighth of the term lets a reader restart and verify what it has
    /// fetched.
    pub(crate) fn is_used(&self, now: u64) -> bool {
        now < self.asked_at.saturating_add(self.term_us / 8)
    }

    /// Returns whether the term is over, or half a term has passed without a request.
    pub(crate) fn has_ended(&self, now: u64) -> bool {
        now >= self
            .since
            .saturating_add(self.term_us)
            .min(self.asked_at.saturating_add(self.term_us / 2))
    }

    /// Estimates when the last reader will have stored the state and caught up with the shard.
    ///
    /// The reader starts as far behind as fetching and storing took. Assuming that it executes cuts
    /// one and a half times as fast as the shard decides them, it needs twice that lag to catch up.
    /// That makes three times the lag since the lease began.
    pub(crate) fn caught_up_by(&self) -> u64 {
        let lag_us = self.asked_at.saturating_sub(self.since).saturating_add(self.term_us / 8);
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
                lease.asked(now);
            }
            assert!(lease.has_ended(term * SECOND));
            assert!((3 * term * SECOND..4 * term * SECOND).contains(&lease.caught_up_by()));
        }
    }
}
