//! How long a replica serves one cut.
//!
//! A replica cannot tell an honest follower from a stranger, so the same two rules hold for all
//! readers. Nobody can end a lease that is in use, and nobody can extend it beyond its term. The
//! term suffices to fetch the whole state, so a reader who has joined late and loses the cut books
//! the next one and has a whole term.

/// The term of the smallest state, in microseconds.
const TERM_US: u64 = 120_000_000;

/// The term is a microsecond longer for so many bytes of the state. That is the speed of the
/// slowest reader who gets it all: 2 MB a second.
const BYTES_PER_US: u64 = 2;

/// The times of a held cut, in microseconds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Lease {
    since: u64,
    term_us: u64,
    /// When the cut was last requested.
    asked_at: u64,
}

impl Lease {
    /// For a state of so many `bytes` that is offered from `now` on.
    pub(crate) fn new(now: u64, bytes: usize) -> Lease {
        let fetch_us = u64::try_from(bytes).unwrap_or(u64::MAX) / BYTES_PER_US;
        Lease { since: now, term_us: TERM_US.saturating_add(fetch_us), asked_at: now }
    }

    pub(crate) fn asked(&mut self, now: u64) {
        self.asked_at = now;
    }

    /// Whether a booking must leave the cut alone. A reader may be restarting, and then verifies
    /// what it has fetched.
    pub(crate) fn is_used(&self, now: u64) -> bool {
        now < self.asked_at.saturating_add(self.term_us / 8)
    }

    /// Whether the term is over, or half of one has passed without a request.
    pub(crate) fn has_ended(&self, now: u64) -> bool {
        now >= self
            .since
            .saturating_add(self.term_us)
            .min(self.asked_at.saturating_add(self.term_us / 2))
    }

    /// When the last reader has stored the state and caught up, if it executes cuts one and a half
    /// times as fast as the shard decides them.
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
