//! Upper bounds on real time. Only the suite `release` asserts them, because it runs optimised
//! code, one test at a time.
//!
//! A test that checks both behaviour and a time has a twin whose name starts with `timed_`. The two
//! share their body.

use crate::support::net::LONG;
use std::time::Duration;

/// Whether a test asserts its bounds on real time.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Times {
    /// Only the limit against hangs applies.
    Unbounded,
    /// For tests whose names start with `timed_`.
    Bounded,
}

impl Times {
    /// Fails if bounds apply and `took` exceeds `bound`.
    #[track_caller]
    pub fn check(self, what: &str, took: Duration, bound: Duration) {
        assert!(
            self == Times::Unbounded || took <= bound,
            "{what} took {took:?}, more than {bound:?}"
        );
    }

    /// How long to wait for something that has this bound.
    pub fn limit(self, bound: Duration) -> Duration {
        if self == Times::Bounded { bound } else { LONG }
    }
}
