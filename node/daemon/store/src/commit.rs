//! The write path of a replica's store.

use smt_base::latency::Latencies;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Instant;

use rocksdb::{DB, WriteBatch, WriteOptions};
use smt_consensus::Write;

use crate::wal::{BATCH_PREFIX, SYNC_POINT_TAG, SyncPoint};
use crate::{Column, StoreError};

/// The maximum size of a write set, in bytes of keys and values. RocksDB accepts up to 4 GiB. Even
/// the largest cut fits, because the core thread holds at most 262,144 payments of about 700 bytes
/// that are not in a cut yet.
pub const MAX_WRITE_SET_BYTES: usize = 1024 * 1024 * 1024;

/// The size in bytes at which [`Store::commit_in_parts`](crate::Store::commit_in_parts) starts a
/// new write set. Other threads can commit between two sets, so they need not wait for the whole
/// series.
pub(super) const PART_BYTES: usize = 2 << 20;

/// The first byte of a record that deletes a range, in a RocksDB write batch.
const RANGE_DELETION: u8 = 0x0f;

/// How durable a commit must be before it returns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Durability {
    /// The commit returns once it is on disk, together with all earlier commits.
    Synced,
    /// The commit returns once it is written to the log file, without a sync. It survives a crash
    /// of the process, but not of the machine.
    Buffered,
}

/// Writes and deletions that become visible and durable together, applied in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WriteSet {
    /// The writes, encoded as in a RocksDB write batch (`db/write_batch.cc`). A put is the byte 1,
    /// the key and the value. A deletion is the byte 0 and the key. Keys and values are prefixed
    /// with their length as a varint. The first `BATCH_PREFIX` bytes are left free for the header
    /// and the [`SyncPoint`], so that the writes need not be moved.
    records: Vec<u8>,
    count: usize,
    bytes: usize,
}

impl Default for WriteSet {
    fn default() -> WriteSet {
        WriteSet { records: vec![0; BATCH_PREFIX], count: 0, bytes: 0 }
    }
}

impl From<&[Write]> for WriteSet {
    fn from(writes: &[Write]) -> WriteSet {
        WriteSet::of(
            writes.iter().map(|write| (write.column, write.key.as_slice(), write.value.as_deref())),
        )
    }
}

impl WriteSet {
    /// Creates an empty set.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Builds a set from `(column, key, value)` triples, where a value of `None` is a deletion. The
    /// memory is allocated up front, because a buffer that grows to a megabyte would be copied
    /// again and again.
    pub(super) fn of<'a>(
        writes: impl Iterator<Item = (Column, &'a [u8], Option<&'a [u8]>)> + Clone,
    ) -> WriteSet {
        // The record's kind, the column and the two lengths take at most 8 bytes, or a few more for
        // values of megabytes.
        let bytes = |(_, key, value): (_, &[u8], Option<&[u8]>)| {
            key.len().saturating_add(value.map_or(0, <[u8]>::len)).saturating_add(8)
        };
        let mut set = WriteSet::new();
        set.records.reserve_exact(writes.clone().map(bytes).sum());
        writes.for_each(|(column, key, value)| set.push(column, key, value));
        set
    }

    /// Returns the set that deletes the keys with `lower ≤ key < upper`, which include their column.
    pub(super) fn deleting(lower: &[u8], upper: &[u8]) -> WriteSet {
        let mut set = WriteSet { count: 1, ..WriteSet::new() };
        set.records.push(RANGE_DELETION);
        for key in [lower, upper] {
            set.push_length(key.len());
            set.records.extend_from_slice(key);
        }
        set
    }

    /// Sets `key` to `value`.
    pub fn put(&mut self, column: Column, key: &[u8], value: impl AsRef<[u8]>) {
        self.push(column, key, Some(value.as_ref()));
    }

    /// Removes `key`, which need not exist.
    pub fn delete(&mut self, column: Column, key: &[u8]) {
        self.push(column, key, None);
    }

    /// Appends the writes of `later`.
    pub fn append(&mut self, later: WriteSet) {
        self.bytes = self.bytes.saturating_add(later.bytes);
        self.count = self.count.saturating_add(later.count);
        self.records.extend_from_slice(later.records.get(BATCH_PREFIX..).unwrap_or_default());
    }

    /// Returns the number of puts and deletions.
    #[must_use]
    pub fn len(&self) -> usize {
        self.count
    }

    /// Returns whether there is nothing to write.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// Returns the total size of the keys and values, in bytes.
    #[must_use]
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    pub(super) fn push(&mut self, column: Column, key: &[u8], value: Option<&[u8]>) {
        self.count = self.count.saturating_add(1);
        self.records.push(u8::from(value.is_some()));
        self.push_length(key.len().saturating_add(1));
        self.records.push(column as u8);
        self.records.extend_from_slice(key);
        if let Some(value) = value {
            self.push_length(value.len());
            self.records.extend_from_slice(value);
        }
    }

    fn push_length(&mut self, mut length: usize) {
        self.bytes = self.bytes.saturating_add(length);
        while length >= 0x80 {
            self.records.push(length.to_le_bytes()[0] | 0x80);
            length >>= 7;
        }
        self.records.push(length.to_le_bytes()[0]);
    }

    /// Converts the set to a RocksDB write batch. The sync point comes first, where the check of
    /// the write-ahead log expects it.
    fn batch(mut self, sync_point: &SyncPoint) -> WriteBatch {
        // The count fits into 32 bits, because each record has at least one byte of key and
        // `MAX_WRITE_SET_BYTES` bounds the bytes. The eight zero bytes are the sequence number,
        // which RocksDB fills in.
        let count = u32::try_from(self.count).unwrap_or(u32::MAX).to_le_bytes();
        let prefix = [&[0; 8][..], &count, &SYNC_POINT_TAG, &sync_point.encode()].concat();
        self.records.splice(..BATCH_PREFIX, prefix);
        WriteBatch::from_data(&self.records)
    }
}

/// Counters of commits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct StoreCounters {
    /// Commits with a sync.
    pub synced_commits: u64,
    /// Commits without a sync.
    pub buffered_commits: u64,
    /// Bytes handed to the write-ahead log, not counting the log's own headers, and those of the
    /// tables that were added to the index.
    pub bytes_written: u64,
    /// How long the commits with a sync have taken.
    pub syncs: Latencies,
}

#[derive(Debug)]
pub(super) struct Writer {
    state: Mutex<WriterState>,
    failed: AtomicBool,
    synced_commits: AtomicU64,
    buffered_commits: AtomicU64,
    bytes_written: AtomicU64,
    syncs: Mutex<Latencies>,
}

#[derive(Debug)]
struct WriterState {
    sync_point: SyncPoint,
    failure: Option<String>,
}

impl Writer {
    /// Creates the writer for a store. `secret` and `floor` go into each commit's [`SyncPoint`].
    pub(super) fn new(secret: [u8; 16], floor: u64) -> Self {
        Self {
            state: Mutex::new(WriterState {
                sync_point: SyncPoint { store: secret, floor, synced: floor },
                failure: None,
            }),
            failed: AtomicBool::new(false),
            synced_commits: AtomicU64::new(0),
            buffered_commits: AtomicU64::new(0),
            bytes_written: AtomicU64::new(0),
            syncs: Mutex::default(),
        }
    }

    /// Writes `set` atomically, and syncs the log if `durability` requires it. Returns `false` and
    /// does nothing if `condition` is false. It is evaluated once the earlier commits have ended.
    ///
    /// A failure is permanent, because the kernel may drop the data of a failed sync and still let
    /// the next sync succeed.
    pub(super) fn commit(
        &self,
        db: &DB,
        dir: &Path,
        set: WriteSet,
        durability: Durability,
        condition: impl FnOnce() -> bool,
    ) -> Result<bool, StoreError> {
        if set.bytes > MAX_WRITE_SET_BYTES {
            return Err(StoreError::TooLarge { got: set.bytes, max: MAX_WRITE_SET_BYTES });
        }
        // Commit one set at a time, although RocksDB could group concurrent commits. The sync
        // points must be in the order of the log, and no commit may succeed after a failed one.
        // Callers combine writes that should share a sync.
        //
        // A poisoned lock can be ignored, because the state changes only after RocksDB has
        // returned.
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(cause) = &state.failure {
            return Err(StoreError::Failed { dir: dir.to_path_buf(), cause: cause.clone() });
        }
        if !condition() {
            return Ok(false);
        }
        let synced = durability == Durability::Synced;
        if set.is_empty() && !synced {
            return Ok(true);
        }
        let began = Instant::now();
        let (written, result) = if set.is_empty() {
            (0, db.flush_wal(true))
        } else {
            let batch = set.batch(&state.sync_point);
            let mut options = WriteOptions::default();
            options.set_sync(synced);
            (batch.size_in_bytes(), db.write_opt(batch, &options))
        };
        if let Err(source) = result {
            state.failure = Some(source.to_string());
            self.failed.store(true, Ordering::Release);
            return Err(StoreError::Write {
                dir: dir.to_path_buf(),
                operation: if synced { "write and sync" } else { "write" },
                source,
            });
        }
        self.count_written(u64::try_from(written).unwrap_or(u64::MAX));
        if synced {
            state.sync_point.synced = db.latest_sequence_number();
            self.synced_commits.fetch_add(1, Ordering::Relaxed);
            smt_base::lock(&self.syncs).record(began.elapsed());
        } else {
            self.buffered_commits.fetch_add(1, Ordering::Relaxed);
        }
        Ok(true)
    }

    /// Makes all later commits fail, because a change of the index has.
    pub(super) fn fail(
        &self,
        dir: &Path,
        operation: &'static str,
        source: rocksdb::Error,
    ) -> StoreError {
        smt_base::lock(&self.state).failure.get_or_insert(source.to_string());
        self.failed.store(true, Ordering::Release);
        StoreError::Write { dir: dir.to_path_buf(), operation, source }
    }

    pub(super) fn count_written(&self, bytes: u64) {
        self.bytes_written.fetch_add(bytes, Ordering::Relaxed);
    }

    pub(super) fn is_failed(&self) -> bool {
        self.failed.load(Ordering::Acquire)
    }

    pub(super) fn counters(&self) -> StoreCounters {
        StoreCounters {
            synced_commits: self.synced_commits.load(Ordering::Relaxed),
            buffered_commits: self.buffered_commits.load(Ordering::Relaxed),
            bytes_written: self.bytes_written.load(Ordering::Relaxed),
            syncs: *smt_base::lock(&self.syncs),
        }
    }
}
