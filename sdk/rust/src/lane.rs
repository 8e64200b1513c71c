//! What a connection remembers about objects: the newest ordinal that it has seen, and each key's
//! lane.

use crate::{Address, lock};
use smt_types::Payer;
use smt_types::operation::CALL_US;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::SystemTime;

/// The objects that a connection has used.
#[derive(Default)]
pub(crate) struct Objects(Mutex<BTreeMap<Address, Arc<Shared>>>);

impl Objects {
    pub(crate) fn shared(&self, object: Address) -> Arc<Shared> {
        lock(&self.0).entry(object).or_default().clone()
    }

    /// Ordinals mean nothing in another network, which a connection without a genesis can reach.
    pub(crate) fn forget_ordinals(&self) {
        lock(&self.0).values().for_each(|shared| *lock(&shared.seen) = Seen::default());
    }
}

/// What all clients of one object have in common on one connection.
#[derive(Default)]
pub(crate) struct Shared {
    seen: Mutex<Seen>,
    callers: Mutex<BTreeMap<Caller, Arc<LastLane>>>,
}

/// The highest ordinals that endpoints have reported.
#[derive(Default)]
struct Seen {
    /// From before a confirmed read, which replaces it. 0 if there is none.
    doubted: u64,
    /// From since then.
    newest: u64,
}

/// A process, a key and who pays. A forked process must not go on with its parent's lane.
type Caller = (u32, [u8; 32], Payer);

/// The lane of a caller's last call, if that has run. A call holds the lock until it has its
/// outcome, and calls get it in order.
pub(crate) type LastLane = tokio::sync::Mutex<Option<Lane>>;

impl Shared {
    /// No read may be older than this ordinal.
    pub(crate) fn newest(&self) -> u64 {
        let seen = lock(&self.seen);
        seen.newest.max(seen.doubted)
    }

    pub(crate) fn saw(&self, ordinal: u64) {
        let mut seen = lock(&self.seen);
        seen.newest = seen.newest.max(ordinal);
    }

    /// Call this before a confirmed read, and pass the result to [`confirmed`](Self::confirmed).
    /// Such a read includes every true ordinal that was seen before it, so its own replaces them,
    /// and a false one is gone.
    pub(crate) fn doubt(&self) -> u64 {
        let mut seen = lock(&self.seen);
        if seen.doubted == 0 {
            seen.doubted = std::mem::take(&mut seen.newest);
        }
        seen.doubted
    }

    pub(crate) fn confirmed(&self, doubted: u64, ordinal: u64) {
        let mut seen = lock(&self.seen);
        seen.newest = seen.newest.max(ordinal);
        if seen.doubted == doubted {
            seen.doubted = 0;
        }
    }

    pub(crate) fn lane(&self, key: [u8; 32], payer: Payer) -> Arc<LastLane> {
        lock(&self.callers).entry((std::process::id(), key, payer)).or_default().clone()
    }
}

/// Calls that run in the order of their seqs. Its number is random, so no other client with the
/// same key uses it.
#[derive(Clone, Copy)]
pub(crate) struct Lane {
    pub(crate) number: u64,
    pub(crate) next: u64,
    /// How far the shard's time is ahead of this machine's.
    pub(crate) ahead_us: i64,
    /// When that was measured, by this machine's clock.
    pub(crate) opened_at_us: u64,
}

impl Lane {
    /// Whether it may take another call. A shard forgets a lane whose calls have all expired, and a
    /// shard whose time is ahead runs at half speed, so `ahead_us` goes out of date however busy
    /// the lane is.
    pub(crate) fn is_recent(&self) -> bool {
        now_us().abs_diff(self.opened_at_us) <= CALL_US / 2
    }
}

/// This machine's time, microseconds since 1970.
pub(crate) fn now_us() -> u64 {
    SystemTime::UNIX_EPOCH.elapsed().map_or(0, |time| time.as_micros() as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lane_ends_a_minute_after_the_shards_time_was_measured_or_when_this_clock_is_set_back() {
        let is_recent =
            |opened_at_us| Lane { number: 1, next: 1_000, ahead_us: 0, opened_at_us }.is_recent();
        assert_eq!(
            [now_us(), now_us() - CALL_US, now_us() + CALL_US].map(is_recent),
            [true, false, false]
        );
    }
}
