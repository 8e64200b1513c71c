//! Temporarily bans replicas that send invalid messages.
//!
//! Invalid messages waste our time: each has to be read, and verifying each signature in it takes
//! about 50 µs. So every invalid message counts as a *fault*, and each replica's faults fill a
//! leaky bucket. The bucket's level is expressed as the time that it needs to drain.
//!
//! A replica whose bucket overflows is disconnected and banned for a while, so to us it is as if
//! offline. Honest replicas verify what they send and forward, and stay far below the limit.
//!
//! A message counts only if it is invalid regardless of any state, because an honest replica never
//! sends such a message, however far behind it is. It follows that two releases that differ in
//! these checks must not share a wire version, or they would ban each other.

use smt_types::message::NodeId;
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// The time that one fault adds to the bucket.
const FAULT_COST: Duration = Duration::from_secs(1);

/// The capacity of the bucket. A replica that exceeds it is banned.
const BUCKET_CAPACITY: Duration = Duration::from_secs(64);

/// The duration of a ban. The bucket is still full when the ban ends, so a single further fault
/// causes the next one.
const BAN_DURATION: Duration = Duration::from_secs(60);

/// The faults of each replica that has had any.
#[derive(Debug, Default)]
pub struct Faults(Mutex<BTreeMap<NodeId, Record>>);

#[derive(Clone, Copy, Debug)]
struct Record {
    faults: u64,
    /// When the bucket will be empty.
    clean: Instant,
}

impl Record {
    fn owed(&self, now: Instant) -> Duration {
        self.clean.saturating_duration_since(now)
    }
}

impl Faults {
    /// Locks the table. It is valid even after a panic.
    fn records(&self) -> MutexGuard<'_, BTreeMap<NodeId, Record>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records a fault. Returns `true` if it starts a ban, in which case the replica must be
    /// disconnected.
    pub(super) fn fault(&self, node: NodeId, now: Instant) -> bool {
        let mut records = self.records();
        let record = records.entry(node).or_insert(Record { faults: 0, clean: now });
        record.faults = record.faults.saturating_add(1);
        if record.owed(now) > BUCKET_CAPACITY {
            return false;
        }
        let owed = record.owed(now).saturating_add(FAULT_COST);
        let is_over = owed > BUCKET_CAPACITY;
        let owed = if is_over { BUCKET_CAPACITY.saturating_add(BAN_DURATION) } else { owed };
        record.clean = now.checked_add(owed).unwrap_or(now);
        is_over
    }

    /// Returns the remaining time of the replica's ban, or `None` if it is not banned.
    pub(super) fn remaining_ban(&self, node: NodeId, now: Instant) -> Option<Duration> {
        let left = self.records().get(&node)?.owed(now).saturating_sub(BUCKET_CAPACITY);
        (!left.is_zero()).then_some(left)
    }

    /// Number of faults since the start.
    pub fn faults(&self, node: NodeId) -> u64 {
        self.records().get(&node).map_or(0, |record| record.faults)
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
