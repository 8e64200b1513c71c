//! Limits for replicas that send invalid messages.
//!
//! Reading such a message takes time, and each signature in it some 50 µs. A replica that sends
//! more than a few is disconnected and refused for a while; its committee sees it as offline.
//! Honest replicas verify what they send and forward, and stay far below the limit.

use smt_types::message::NodeId;
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// Time after which one fault is forgotten.
const EACH: Duration = Duration::from_secs(1);

/// The allowed faults, expressed as the time in which they are forgotten.
const BORNE: Duration = Duration::from_secs(64);

/// How long a replica is refused. Afterwards a single fault suffices, until the others are
/// forgotten.
const SHUT: Duration = Duration::from_secs(60);

/// The faults of each replica that has had any.
#[derive(Debug, Default)]
pub struct Faults(Mutex<BTreeMap<NodeId, Record>>);

#[derive(Clone, Copy, Debug)]
struct Record {
    faults: u64,
    /// When all faults are forgotten.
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

    /// Counts a fault. Returns whether the replica must be disconnected now.
    pub(super) fn fault(&self, node: NodeId, now: Instant) -> bool {
        let mut records = self.records();
        let record = records.entry(node).or_insert(Record { faults: 0, clean: now });
        record.faults = record.faults.saturating_add(1);
        if record.owed(now) > BORNE {
            return false;
        }
        let owed = record.owed(now).saturating_add(EACH);
        let is_over = owed > BORNE;
        let owed = if is_over { BORNE.saturating_add(SHUT) } else { owed };
        record.clean = now.checked_add(owed).unwrap_or(now);
        is_over
    }

    /// How much longer the replica is refused.
    pub(super) fn shut(&self, node: NodeId, now: Instant) -> Option<Duration> {
        let left = self.records().get(&node)?.owed(now).saturating_sub(BORNE);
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
            assert!(!faults.fault(node(1), start + EACH * second));
        }
        let borne = (1..).take_while(|_| !faults.fault(node(0), start)).count();
        assert_eq!(borne, 64);
        assert_eq!(
            (faults.shut(node(0), start), faults.shut(node(1), start + EACH * 1_000)),
            (Some(SHUT), None)
        );
        // Faults while refused are only counted.
        assert!(!faults.fault(node(0), start));
        assert_eq!((faults.shut(node(0), start), faults.faults(node(0))), (Some(SHUT), 66));
        let later = start + SHUT;
        assert_eq!(faults.shut(node(0), later), None);
        assert!(faults.fault(node(0), later), "it has not bettered itself");
        assert!(!faults.fault(node(0), later + SHUT + EACH), "it has, a little");
    }
}
