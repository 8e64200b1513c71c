//! The write path of a replica's store. Callers collect writes in a `WriteSet`, and `Writer`
//! commits the sets to RocksDB, one at a time. After the first failure, all further commits fail.
//!
//! RocksDB gives each write a sequence number. Each commit starts with a *mark*, which records the
//! sequence number up to which the write-ahead log has been synced. If the log is damaged after a
//! crash, `wal.rs` uses the marks to distinguish an interrupted write from the loss of synced data.
//!
//! A *column* holds one kind of record, and is stored as the first byte of each key.

use smt_base::latency::Latencies;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Instant;

use rocksdb::{DB, WriteBatch, WriteOptions};
use smt_consensus::Write;

use crate::wal::{BATCH_HEAD, MARK_PREFIX, Mark};
use crate::{Column, StoreError};

/// The maximum size of a write set, in bytes of keys and values. RocksDB accepts up to 4 GiB. Even
/// the largest cut fits, because the core thread holds at most 262,144 payments of about 700 bytes
/// that are not in a cut yet.
pub const MAX_WRITE_SET_BYTES: usize = 1024 * 1024 * 1024;

/// The size in bytes at which [`Store::commit_in_parts`](crate::Store::commit_in_parts) starts a
/// new write set. Other threads can commit between two sets, so they need not wait for the whole
/// series.
pub(super) const PART_BYTES: usize = 2 << 20;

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
    /// with their length as a varint. The first `BATCH_HEAD` bytes are left free for the header and
    /// the mark, so that the writes need not be moved.
    records: Vec<u8>,
    /// The number of puts and deletions.
    count: usize,
    /// The total length of the keys, including their column bytes, and of the values.
    bytes: usize,
}

impl Default for WriteSet {
    fn default() -> WriteSet {
        WriteSet { records: vec![0; BATCH_HEAD], count: 0, bytes: 0 }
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
        self.records.extend_from_slice(later.records.get(BATCH_HEAD..).unwrap_or_default());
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

    /// Appends a put, or a deletion if `value` is `None`, in RocksDB's write batch encoding.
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

    /// Appends the length of a key or value as a varint, and adds the length to the set's size.
    fn push_length(&mut self, mut length: usize) {
        self.bytes = self.bytes.saturating_add(length);
        while length >= 0x80 {
            self.records.push(length.to_le_bytes()[0] | 0x80);
            length >>= 7;
        }
        self.records.push(length.to_le_bytes()[0]);
    }

    /// Converts the set to a RocksDB write batch. The mark comes first, where the check of the
    /// write-ahead log expects it.
    fn batch(mut self, mark: &Mark) -> WriteBatch {
        // The count fits into 32 bits, because each record has at least one byte of key and
        // `MAX_WRITE_SET_BYTES` bounds the bytes. The eight zero bytes are the sequence number,
        // which RocksDB fills in.
        let count = u32::try_from(self.count).unwrap_or(u32::MAX).to_le_bytes();
        let head = [&[0; 8][..], &count, &MARK_PREFIX, &mark.encode()].concat();
        self.records.splice(..BATCH_HEAD, head);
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
    /// Bytes handed to the write-ahead log, not counting the log's own headers.
    pub bytes_written: u64,
    /// How long the commits with a sync have taken.
    pub syncs: Latencies,
}

/// The write side of a store.
#[derive(Debug)]
pub(super) struct Writer {
    state: Mutex<WriterState>,
    /// Whether `state.failure` is set. This copy can be read without waiting for a commit.
    failed: AtomicBool,
    synced_commits: AtomicU64,
    buffered_commits: AtomicU64,
    bytes_written: AtomicU64,
    syncs: Mutex<Latencies>,
}

/// The state that stays locked for the duration of a commit.
#[derive(Debug)]
struct WriterState {
    /// The mark for the next commit.
    mark: Mark,
    /// The error message of the first failed commit, if any.
    failure: Option<String>,
}

impl Writer {
    /// Creates the writer of a store. `store_mark` is the store's random secret, which every mark
    /// includes so that marks cannot be forged. `floor` is the sequence number up to which
    /// everything was durable when the store was opened.
    pub(super) fn new(store_mark: [u8; 16], floor: u64) -> Self {
        Self {
            state: Mutex::new(WriterState {
                mark: Mark { store: store_mark, floor, synced: floor },
                failure: None,
            }),
            failed: AtomicBool::new(false),
            synced_commits: AtomicU64::new(0),
            buffered_commits: AtomicU64::new(0),
            bytes_written: AtomicU64::new(0),
            syncs: Mutex::default(),
        }
    }

    /// Writes `set` atomically, and syncs the log if `durability` requires it. An empty set with
    /// `Synced` only syncs the earlier commits. `dir` is used only in errors. Returns `false` and
    /// does nothing if `condition` is false once the earlier commits have ended.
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
        // Commit one set at a time, although RocksDB could group concurrent commits. The marks must
        // be in the order of the log, and no commit may succeed after a failed one. Callers combine
        // writes that should share a sync.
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
            let batch = set.batch(&state.mark);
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
        self.bytes_written.fetch_add(u64::try_from(written).unwrap_or(u64::MAX), Ordering::Relaxed);
        if synced {
            state.mark.synced = db.latest_sequence_number();
            self.synced_commits.fetch_add(1, Ordering::Relaxed);
            smt_base::lock(&self.syncs).record(began.elapsed());
        } else {
            self.buffered_commits.fetch_add(1, Ordering::Relaxed);
        }
        Ok(true)
    }

    pub(super) fn is_failed(&self) -> bool {
        self.failed.load(Ordering::Acquire)
    }

    /// Returns statistics on the commits since the store was opened.
    pub(super) fn counters(&self) -> StoreCounters {
        StoreCounters {
            synced_commits: self.synced_commits.load(Ordering::Relaxed),
            buffered_commits: self.buffered_commits.load(Ordering::Relaxed),
            bytes_written: self.bytes_written.load(Ordering::Relaxed),
            syncs: *smt_base::lock(&self.syncs),
        }
    }
}
