//! What a connection remembers about objects: the newest ordinal that it has seen, and each key's lane.

use crate::{Address, lock};
use smt_types::operation::CALL_US;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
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
        lock(&self.0).values().for_each(|shared| shared.newest.store(0, SeqCst));
    }
}

/// What all clients of one object have in common on one connection.
#[derive(Default)]
pub(crate) struct Shared {
    newest: AtomicU64,
    callers: Mutex<BTreeMap<Caller, Arc<LastLane>>>,
}

/// A process and a key. A forked process must not go on with its parent's lane.
type Caller = (u32, [u8; 32]);

/// The lane of a caller's last call, if that has run. A call holds the lock until it has its outcome, and calls get it in order.
pub(crate) type LastLane = tokio::sync::Mutex<Option<Lane>>;

impl Shared {
    /// No read may be older than this ordinal.
    pub(crate) fn newest(&self) -> u64 {
        self.newest.load(SeqCst)
    }

    pub(crate) fn saw(&self, ordinal: u64) {
        self.newest.fetch_max(ordinal, SeqCst);
    }

    pub(crate) fn lane(&self, key: [u8; 32]) -> Arc<LastLane> {
        lock(&self.callers).entry((std::process::id(), key)).or_default().clone()
    }
}

/// Calls that run in the order of their seqs. Its number is random, so no other client with the same key uses it.
#[derive(Clone, Copy)]
pub(crate) struct Lane {
    pub(crate) number: u64,
    pub(crate) next: u64,
    /// How far the shard's time is ahead of this machine's.
    pub(crate) ahead_us: i64,
    /// When its last call was signed, by this machine's clock.
    pub(crate) signed_at_us: u64,
}

impl Lane {
    /// Whether the shard surely still knows it. A shard forgets a lane whose calls have all expired.
    pub(crate) fn is_recent(&self) -> bool {
        now_us() <= self.signed_at_us + CALL_US / 2
    }
}

/// This machine's time, microseconds since 1970.
pub(crate) fn now_us() -> u64 {
    SystemTime::UNIX_EPOCH.elapsed().map_or(0, |time| time.as_micros() as u64)
}
