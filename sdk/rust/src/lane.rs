//! The state that a connection keeps for each object, so that reads and calls stay in order.
//!
//! Reads must never go back in time, even after a failover to a slower replica. So the connection
//! remembers the highest [ordinal](smt_types::log::ordinal) that an endpoint has reported, and
//! requires later reads to be at least as new.
//!
//! A dishonest endpoint could report an ordinal that does not exist, which would block all later
//! reads. The client recovers with a [confirmed read](crate::Answer::confirmed). Such a read is
//! ordered like an operation, so it reflects every operation that ran before it began.
//!
//! The connection also remembers each caller's [`Lane`].

use crate::{Address, lock};
use smt_types::Payer;
use smt_types::operation::CALL_US;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::SystemTime;

#[derive(Default)]
pub(crate) struct Objects {
    shared: Mutex<BTreeMap<Address, Arc<Shared>>>,
}

impl Objects {
    pub(crate) fn shared(&self, object: Address) -> Arc<Shared> {
        lock(&self.shared).entry(object).or_default().clone()
    }

    /// Forgets all ordinals, because they mean nothing in another network. A failover can lead to
    /// another network if the connection was not given a genesis hash.
    pub(crate) fn forget_ordinals(&self) {
        lock(&self.shared).values().for_each(|shared| *lock(&shared.seen) = Seen::default());
    }
}

/// The state that all clients of one object share on one connection.
#[derive(Default)]
pub(crate) struct Shared {
    seen: Mutex<Seen>,
    callers: Mutex<BTreeMap<Caller, Arc<LastLane>>>,
}

/// The highest ordinals that endpoints have reported.
#[derive(Default)]
struct Seen {
    /// The highest ordinal that was seen before a confirmed read began. The ordinal that the read
    /// returns will replace this value. It is 0 if no ordinal is awaiting confirmation.
    unconfirmed: u64,
    /// The highest ordinal seen since `unconfirmed` was last set.
    newest: u64,
}

/// Identifies a caller by its process id, its public key, and who pays for its gas. The process id
/// keeps a forked process from continuing its parent's lane.
type Caller = (u32, [u8; 32], Payer);

/// The lane of a caller's last call, or `None` if it is unknown whether its seq is used. A call
/// holds the lock until it has its outcome, and waiting calls acquire it in order.
pub(crate) type LastLane = tokio::sync::Mutex<Option<Lane>>;

impl Shared {
    /// Returns the highest ordinal seen. No read may be older than this.
    pub(crate) fn newest(&self) -> u64 {
        let seen = lock(&self.seen);
        seen.newest.max(seen.unconfirmed)
    }

    pub(crate) fn saw(&self, ordinal: u64) {
        let mut seen = lock(&self.seen);
        seen.newest = seen.newest.max(ordinal);
    }

    /// Sets aside the highest ordinal seen so far. Call this before a confirmed read, and pass the
    /// result to [`confirmed`](Self::confirmed).
    ///
    /// A confirmed read reflects every real ordinal that was seen before it began. Its ordinal can
    /// therefore replace the earlier ones, which discards any that a dishonest endpoint made up.
    pub(crate) fn begin_confirmed_read(&self) -> u64 {
        let mut seen = lock(&self.seen);
        if seen.unconfirmed == 0 {
            seen.unconfirmed = std::mem::take(&mut seen.newest);
        }
        seen.unconfirmed
    }

    /// Records the `ordinal` that a confirmed read has returned. It replaces `unconfirmed`, the
    /// value that `begin_confirmed_read` set aside for this read. If a concurrent read has since
    /// set aside a different value, that value is kept.
    pub(crate) fn confirmed(&self, unconfirmed: u64, ordinal: u64) {
        let mut seen = lock(&self.seen);
        seen.newest = seen.newest.max(ordinal);
        if seen.unconfirmed == unconfirmed {
            seen.unconfirmed = 0;
        }
    }

    /// Returns the lock that holds the lane for calls that `key` signs and whose gas `payer` pays.
    pub(crate) fn lane(&self, key: [u8; 32], payer: Payer) -> Arc<LastLane> {
        lock(&self.callers).entry((std::process::id(), key, payer)).or_default().clone()
    }
}

/// A sequence of calls that run in the order of their seqs. The lane's number is random, so that no
/// other client with the same key uses it.
#[derive(Clone, Copy)]
pub(crate) struct Lane {
    pub(crate) number: u64,
    /// The seq of the lane's next call.
    pub(crate) next: u64,
    /// How far the shard's time is ahead of this machine's, in microseconds.
    pub(crate) ahead_us: i64,
    /// When `ahead_us` was measured, by this machine's clock.
    pub(crate) opened_at_us: u64,
}

impl Lane {
    /// Returns whether the lane is young enough for another call: at most half the lifetime of
    /// a signed call (`CALL_US`). Old lanes are retired for two reasons:
    ///
    /// - A shard forgets a lane once all of the lane's calls have expired.
    /// - If a shard's time is ahead of the real time, the shard lets its time run at half speed. So
    ///   `ahead_us` becomes stale, even if the lane is in constant use.
    pub(crate) fn is_recent(&self) -> bool {
        now_us().abs_diff(self.opened_at_us) <= CALL_US / 2
    }
}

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
