//! Temporarily bans replicas that send invalid messages.
//!
//! Invalid messages waste our time: each has to be read, and verifying each signature in it takes
//! about 50 µs. So each replica's invalid messages count as faults, which fill a leaky bucket.
//!
//! A replica whose bucket overflows is disconnected and banned for a while. The protocol treats it
//! like a replica that is offline. Honest replicas verify what they send and forward, so they stay
//! far below the limit.
//!
//! A message counts only if it is invalid regardless of any state, because an honest replica never
//! sends such a message, however far behind it is. It follows that two releases that differ in
//! these checks must not share a wire version, or they would ban each other.

use smt_types::message::NodeId;
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

const FAULT_COST: Duration = Duration::from_secs(1);

const BUCKET_CAPACITY: Duration = Duration::from_secs(64);

/// The duration of a ban. The bucket is still full when the ban ends, so a single further fault
/// causes the next one.
const BAN_DURATION: Duration = Duration::from_secs(60);

/// The faults of each replica that has had any.
#[derive(Debug, Default)]
pub struct Faults(Mutex<BTreeMap<NodeId, Bucket>>);

/// One replica's leaky bucket. A ban is represented by a level above the capacity, and lasts until
/// the bucket has drained down to its capacity.
#[derive(Clone, Copy, Debug)]
struct Bucket {
    faults: u64,
    empty_at: Instant,
}

impl Bucket {
    fn level(&self, now: Instant) -> Duration {
        self.empty_at.saturating_duration_since(now)
    }
}

impl Faults {
    /// Locks the table. Poisoning is ignored, because the table is valid even after a panic.
    fn buckets(&self) -> MutexGuard<'_, BTreeMap<NodeId, Bucket>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records a fault of `node`. Returns `true` if the fault starts a ban, in which case the
    /// caller must disconnect the replica. A fault during a ban does not prolong the ban.
    pub(super) fn fault(&self, node: NodeId, now: Instant) -> bool {
        let mut buckets = self.buckets();
        let bucket = buckets.entry(node).or_insert(Bucket { faults: 0, empty_at: now });
        bucket.faults = bucket.faults.saturating_add(1);
        if bucket.level(now) > BUCKET_CAPACITY {
            return false;
        }
        let level = bucket.level(now).saturating_add(FAULT_COST);
        let is_over = level > BUCKET_CAPACITY;
        let level = if is_over { BUCKET_CAPACITY.saturating_add(BAN_DURATION) } else { level };
        bucket.empty_at = now.checked_add(level).unwrap_or(now);
        is_over
    }

    pub(super) fn remaining_ban(&self, node: NodeId, now: Instant) -> Option<Duration> {
        let left = self.buckets().get(&node)?.level(now).saturating_sub(BUCKET_CAPACITY);
        (!left.is_zero()).then_some(left)
    }

    /// Returns the number of faults of `node` since this node started.
    pub fn faults(&self, node: NodeId) -> u64 {
        self.buckets().get(&node).map_or(0, |bucket| bucket.faults)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_types::{ReplicaIndex, ShardAddress};

    #[test]
    fn a_replica_is_refused_for_a_while_after_many_faults() {
        let node = |replica| NodeId { shard: ShardAddress::ROOT, replica: ReplicaIndex(replica) };
        let (faults, start) = (Faults::default(), Instant::now());
        // One fault per second is always allowed.
        for second in 0..1_000 {
            assert!(!faults.fault(node(1), start + FAULT_COST * second));
        }
        let borne = (1..).take_while(|_| !faults.fault(node(0), start)).count();
        assert_eq!(borne, 64);
        assert_eq!(
            (
                faults.remaining_ban(node(0), start),
                faults.remaining_ban(node(1), start + FAULT_COST * 1_000)
            ),
            (Some(BAN_DURATION), None)
        );
        // Faults while refused are only counted.
        assert!(!faults.fault(node(0), start));
        assert_eq!(
            (faults.remaining_ban(node(0), start), faults.faults(node(0))),
            (Some(BAN_DURATION), 66)
        );
        let later = start + BAN_DURATION;
        assert_eq!(faults.remaining_ban(node(0), later), None);
        assert!(faults.fault(node(0), later), "it has not bettered itself");
        assert!(!faults.fault(node(0), later + BAN_DURATION + FAULT_COST), "it has, a little");
    }
}
