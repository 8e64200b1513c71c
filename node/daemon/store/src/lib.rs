//! A replica's store: all its persistent records in RocksDB, behind a small interface.
//!
//! Records are grouped by kind into columns. A [`Column`] is simply the first byte of a key, not a
//! RocksDB column family, because dozens of stores may share a process and each column family would
//! need its own write buffers and files. The [`index`] of payments is kept apart, but is read like
//! any other column.
//!
//! **Guarantees.**
//! 1. A [`WriteSet`] is atomic. After a crash it exists completely or not at all, and no later set
//!    exists without it.
//! 2. With [`Durability::Synced`], a commit returns `Ok` only when it and all earlier ones are on
//!    disk (`fdatasync` of the write-ahead log).
//! 3. After the first failed write or sync, each later commit returns [`StoreError::Failed`].
//!    Nothing is retried: a kernel reports a failed sync once and may have dropped the data, so a
//!    successful second sync proves nothing (Rebello et al., "Can Applications Recover from fsync
//!    Failures?", ATC 2020). Whether the failed set was written is known only after reopening the
//!    store.
//! 4. Damage results in an error ([`StoreError::Corrupt`]), never in a panic. Damaged files are not
//!    changed.
//! 5. Only one process can use a store. A store of another replica or network, or of a newer
//!    format, is refused and not changed. One of an earlier format is [converted](migration).
//! 6. An unreadable row never counts as a missing one. Once any thread has failed to read or decode
//!    a row, each commit returns [`StoreError::Unreadable`], and so does [`Store::check_reads`].
//!
//! **Recovery of the write-ahead log.** The kernel writes unsynced pages to disk in any order, so
//! after a crash the log can have intact records that follow damaged ones. The store must tolerate
//! that, but must refuse to open if synced data is damaged. None of RocksDB's recovery modes does
//! both:
//!
//! - *Point in time* drops everything after the first damaged byte, even synced data.
//! - *Tolerate corrupted tail* refuses some damaged tails, but silently skips synced records after
//!   a wrong length or a zeroed page.
//! - *Absolute* refuses every damaged tail.
//!
//! So [`wal`] checks the log first, and then RocksDB replays it in point-in-time mode. Each commit
//! begins with a [sync point](wal::SyncPoint), which records how far the log had been synced when
//! the commit began. If an intact sync point after the first damage shows that the damaged part had
//! been synced, data is lost, and the store refuses to open.
//!
//! The check cannot detect damage to the last synced writes if nothing intact follows them, nor a
//! log that has been cut short. Both look like an interrupted write. The protocol covers these
//! cases: a starting replica asks its peers for the newest records that it has signed.
#![cfg_attr(
    test,
    allow(clippy::arithmetic_side_effects, clippy::cast_possible_truncation, reason = "tests")
)]

mod column;
mod commit;
mod context;
mod copy;
pub mod disk;
mod error;
mod files;
mod frames;
mod index;
mod migration;
mod space;
mod wal;

pub use column::{Column, KeyRange, Order};
pub use commit::{Durability, MAX_WRITE_SET_BYTES, StoreCounters, WriteSet};
pub use context::StoreContext;
pub use error::StoreError;
pub use files::FORMAT_VERSION;
pub use space::Reclaimer;
pub use wal::Tear;

use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use rocksdb::DB;
use smt_consensus::index::COLUMNS;
use smt_consensus::stored::{Key, Rows};
use smt_consensus::{Reader, Unreadable, Write};
use smt_types::Canonical;

use commit::Writer;
use files::Header;
pub use files::{LOCK_FILE, LockFile};
use index::Index;

/// Counts the records of a write-ahead log or manifest, for the fuzz targets (`node/tests/fuzz`).
/// `secret` tags a store's commits.
#[doc(hidden)]
#[must_use]
pub fn log_records(bytes: &[u8], secret: &[u8; 16]) -> usize {
    wal::records(bytes, secret)
}

/// A key without its column byte, and its value.
pub type Entry = (Vec<u8>, Vec<u8>);

/// A replica's store. Reads run in parallel, commits one after another.
///
/// Dropping it closes the database and releases the directory, but does not sync.
#[derive(Debug)]
pub struct Store {
    writer: Writer,
    db: DB,
    index: Index,
    dir: PathBuf,
    /// Why the first failed read has failed.
    unreadable: OnceLock<String>,
    /// The converted copy that an examined store of an earlier format is read from.
    scratch: Option<tempfile::TempDir>,
    /// The directory's lock. It is the last field and so is dropped last, because the database must
    /// be closed before the directory is released.
    _lock: LockFile,
}

/// A store opened by [`Store::examine`].
#[derive(Debug)]
pub struct Examined {
    /// The store, opened read-only.
    pub store: Store,
    /// The identity of the store's owner, in hexadecimal.
    pub identity: String,
    /// The damaged end of the store's write-ahead log, if any. If intact records follow the damage,
    /// reads may return writes that the next start removes.
    pub tear: Option<Tear>,
}

impl Store {
    /// Opens the store in `dir`. Creates directory and store if needed, and converts a store of an
    /// earlier format.
    ///
    /// `identity` (at most 256 bytes, such as genesis hash and replica) is stored at creation and
    /// must match later.
    ///
    /// # Errors
    /// [`StoreError::Locked`] if another handle uses the directory, [`StoreError::Version`] for an
    /// unsupported format, [`StoreError::Identity`] for another owner, [`StoreError::Corrupt`] for
    /// damage, [`StoreError::Io`] and [`StoreError::Database`] for other failures.
    pub fn open(dir: &Path, context: &StoreContext, identity: &[u8]) -> Result<Store, StoreError> {
        let lock = LockFile::acquire(dir)?;
        migration::refuse_unreleased(dir, context)?;
        let header = match files::read_header(dir, identity)? {
            Some(header) => header,
            None => files::create(dir, identity, |db_dir| {
                DB::open(&context.options(true), db_dir)
                    .map(drop)
                    .map_err(|source| StoreError::database(dir, "create the database", source))
            })?,
        };
        let db_dir = files::db_dir(dir);
        files::require_database(dir)?;
        wal::check(dir, &db_dir, &header.secret)?;
        copy::clear(dir)?;
        let opened = DB::open(&context.options(false), &db_dir);
        let opened = opened.and_then(|db| db.set_options(&context::OPEN_OPTIONS).map(|()| db));
        let store = Store::new(dir, context, opened, &header, lock)?;
        store.migrate(header, |header| header.write(dir))?;
        store.open_index(true)?;
        Ok(store)
    }

    fn new(
        dir: &Path,
        context: &StoreContext,
        opened: Result<DB, rocksdb::Error>,
        header: &Header,
        _lock: LockFile,
    ) -> Result<Store, StoreError> {
        let db = opened.map_err(|source| StoreError::reading(dir, "open the database", source))?;
        // Opening has replayed the log into synced table files, so everything is durable now.
        let writer = Writer::new(header.secret, db.latest_sequence_number());
        let (dir, unreadable) = (dir.to_path_buf(), OnceLock::new());
        Ok(Store { writer, db, index: Index::new(context), dir, unreadable, scratch: None, _lock })
    }

    /// Returns the identity of the store in `dir` in hex, or `None` if there is no store.
    ///
    /// # Errors
    /// The store's `VERSION` file is damaged or of another format.
    pub fn identity(dir: &Path) -> Result<Option<String>, StoreError> {
        Ok(files::read_version(dir)?.map(|header| header.identity))
    }

    /// Changes the identity of the store in `dir` from `from` to `to`. Does nothing if there is no
    /// store, or if its identity is not `from`.
    ///
    /// # Errors
    /// As [`Store::open`].
    pub fn transfer(
        dir: &Path,
        context: &StoreContext,
        [from, to]: [&[u8]; 2],
    ) -> Result<(), StoreError> {
        let _lock = LockFile::acquire(dir)?;
        migration::refuse_unreleased(dir, context)?;
        files::transfer(dir, from, to)
    }

    /// Returns whether `dir` has a store, even a damaged one.
    #[must_use]
    pub fn exists(dir: &Path) -> bool {
        files::store_dir(dir).exists()
    }

    /// Opens the store in `dir` read-only, whatever its identity, for offline inspection. Nothing
    /// changes it: a store of an earlier format is converted in a temporary directory. The store's
    /// directory is locked, so no node can use the store meanwhile.
    ///
    /// # Errors
    /// As [`Store::open`], and [`StoreError::Missing`] if there is no store.
    pub fn examine(dir: &Path, context: &StoreContext) -> Result<Examined, StoreError> {
        // Check that a store exists before locking, which would create a lock file.
        let version = files::read_version(dir)?;
        let header = version.ok_or_else(|| StoreError::Missing { dir: dir.to_path_buf() })?;
        let lock = LockFile::for_reading(dir)?;
        let db_dir = files::db_dir(dir);
        files::require_database(dir)?;
        let tear = wal::inspect(dir, &db_dir, &header.secret)?;
        migration::refuse_unreleased(dir, context)?;
        let (identity, mut options) = (header.identity.clone(), context.options(false));
        if header.rows == FORMAT_VERSION {
            let opened = DB::open_for_read_only(&options, &db_dir, false);
            let store = Store::new(dir, context, opened, &header, lock)?;
            return store.open_index(false).map(|()| Examined { store, identity, tear });
        }
        let scratch = migration::scratch_copy(&db_dir).map_err(|source| {
            StoreError::io("copy the store into", &std::env::temp_dir(), source)
        })?;
        // A compaction would rewrite the linked files into the temporary directory.
        options.set_disable_auto_compactions(true);
        let mut store =
            Store::new(dir, context, DB::open(&options, scratch.path()), &header, lock)?;
        store.scratch = Some(scratch);
        store.migrate(header, |_| Ok(()))?;
        store.open_index(false)?;
        Ok(Examined { store, identity, tear })
    }

    /// Returns the directory that this store was opened in.
    #[must_use]
    pub fn dir(&self) -> &Path {
        &self.dir
    }

    /// Returns the value at `key`, if any, as of the last commit.
    ///
    /// # Errors
    /// [`StoreError::Corrupt`] if its block is damaged, [`StoreError::Database`] if it cannot be
    /// read.
    pub fn get(&self, column: Column, key: &[u8]) -> Result<Option<Vec<u8>>, StoreError> {
        let key = column::key_of(column, key);
        let found = match self.db.get_pinned(&key) {
            Ok(None) if COLUMNS.contains(&column) => self.index.get(column, &key),
            found => found.map(|value| value.map(|value| value.to_vec())),
        };
        found.map_err(|source| self.read_error("read", column, source))
    }

    /// Returns up to `limit` entries of `range` in `order`, from one consistent view. In
    /// the index's columns, that view can lack or have rows that are being dropped.
    ///
    /// To read the next page, pass the last returned key to [`KeyRange::after`], or to
    /// [`KeyRange::before`] if the order is descending.
    ///
    /// # Errors
    /// As [`Store::get`].
    pub fn scan(
        &self,
        column: Column,
        range: &KeyRange,
        order: Order,
        limit: usize,
    ) -> Result<Vec<Entry>, StoreError> {
        let mut entries = Vec::new();
        if limit == 0 {
            return Ok(entries);
        }
        self.visit(column, range, order, |key, value| {
            entries.push((key.to_vec(), value.to_vec()));
            if entries.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        })?;
        Ok(entries)
    }

    /// Like [`Store::scan`], but decodes the rows.
    ///
    /// # Errors
    /// As [`Store::check_reads`].
    pub fn select<K: Key, V: Canonical>(
        &self,
        rows: &Rows<K, V>,
        range: &KeyRange,
        order: Order,
        limit: usize,
    ) -> Result<Vec<(K, V)>, StoreError> {
        let entries = self.scan(rows.column, range, order, limit)?;
        let decoded =
            entries.iter().map_while(|(key, value)| rows.read(self, key, value)).collect();
        self.check_reads().map(|()| decoded)
    }

    /// Calls `visitor` for the entries of `range` in `order`, as [`Store::scan`] sees them, until
    /// `visitor` returns `Break`. Memory use does not grow with the range.
    ///
    /// # Errors
    /// As [`Store::get`].
    pub fn visit(
        &self,
        column: Column,
        range: &KeyRange,
        order: Order,
        mut visitor: impl FnMut(&[u8], &[u8]) -> ControlFlow<()>,
    ) -> Result<(), StoreError> {
        let (lower, upper) = range.bounds(column);
        if lower >= upper {
            return Ok(());
        }
        let mut visitor =
            |key: &[u8], value: &[u8]| visitor(key.get(1..).unwrap_or_default(), value);
        if COLUMNS.contains(&column) {
            let visited = self.visit_index(column, (&lower, &upper), order, visitor);
            return visited.map_err(|source| self.read_error("scan", column, source));
        }
        let mut entries = self.db.raw_iterator_opt(column::within(&lower, &upper));
        match order {
            Order::Ascending => entries.seek_to_first(),
            Order::Descending => entries.seek_to_last(),
        }
        while let Some((key, value)) = entries.item() {
            if visitor(key, value).is_break() {
                return Ok(());
            }
            match order {
                Order::Ascending => entries.next(),
                Order::Descending => entries.prev(),
            }
        }
        // An iterator stops both at the end of the range and at a damaged block. Its status tells
        // which.
        entries.status().map_err(|source| self.read_error("scan", column, source))
    }

    /// Commits `set` atomically. With [`Durability::Synced`], all earlier commits become durable
    /// too, even if `set` is empty.
    ///
    /// # Errors
    /// [`StoreError::TooLarge`] above [`MAX_WRITE_SET_BYTES`] (nothing is written, and the store
    /// still works); [`StoreError::Write`] for the first failed write or sync,
    /// [`StoreError::Failed`] afterwards; [`StoreError::Unreadable`] after a failed read.
    pub fn commit(&self, set: WriteSet, durability: Durability) -> Result<(), StoreError> {
        self.check_reads()?;
        self.writer.commit(&self.db, &self.dir, set, durability, || true).map(drop)
    }

    /// Commits `set` without a sync if `condition` holds, and returns whether it did. All other
    /// commits wait meanwhile, so what `condition` has read is still true when `set` is written.
    ///
    /// # Errors
    /// As [`Store::commit`].
    pub fn commit_if(
        &self,
        set: WriteSet,
        condition: impl FnOnce() -> bool,
    ) -> Result<bool, StoreError> {
        let holds = || condition() && self.check_reads().is_ok();
        let is_committed =
            self.writer.commit(&self.db, &self.dir, set, Durability::Buffered, holds)?;
        self.check_reads().map(|()| is_committed)
    }

    /// Commits any number of writes in order, as a series of write sets of a few megabytes each.
    /// The series is not atomic, and becomes durable with the next synced commit.
    ///
    /// Calls `should_continue` before each set, and stops early if that returns `false`. Returns
    /// whether all writes were committed.
    ///
    /// # Errors
    /// As [`Store::commit`].
    pub fn commit_in_parts(
        &self,
        writes: &mut dyn Iterator<Item = Write>,
        should_continue: &dyn Fn() -> bool,
    ) -> Result<bool, StoreError> {
        while should_continue() {
            let mut set = WriteSet::new();
            while set.bytes() < commit::PART_BYTES
                && let Some(Write { column, key, value }) = writes.next()
            {
                set.push(column, &key, value.as_deref());
            }
            if set.is_empty() {
                // A failed read may have ended `writes` early.
                return self.check_reads().map(|()| true);
            }
            self.commit(set, Durability::Buffered)?;
        }
        Ok(false)
    }

    /// Rewrites the main database's table files, dropping deleted and overwritten data. This takes as
    /// long as writing the whole store, and temporarily doubles its disk space.
    pub fn compact(&self) {
        self.db.compact_range(None::<&[u8]>, None::<&[u8]>);
    }

    /// Returns statistics on the commits since the store was opened.
    #[must_use]
    pub fn counters(&self) -> StoreCounters {
        self.writer.counters()
    }

    fn property(&self, name: &str) -> Option<u64> {
        self.db.property_int_value(name).ok().flatten()
    }

    /// Returns the total size in bytes of RocksDB's table files and of its blob files, which hold
    /// large values. Returns `None` if RocksDB does not report the sizes.
    #[must_use]
    pub fn table_bytes(&self) -> Option<u64> {
        self.property("rocksdb.total-sst-files-size")?
            .checked_add(self.property("rocksdb.total-blob-file-size")?)?
            .checked_add(self.index.table_bytes())
    }

    /// Returns the usage and the capacity, in bytes, of the cache that all stores of the process
    /// share. Both include the write buffers. Returns `None` if RocksDB does not report them.
    #[must_use]
    pub fn cache_bytes(&self) -> Option<(u64, u64)> {
        Some((
            self.property("rocksdb.block-cache-usage")?,
            self.property("rocksdb.block-cache-capacity")?,
        ))
    }

    /// Returns whether a write has failed, so that all further commits fail.
    #[must_use]
    pub fn is_failed(&self) -> bool {
        self.writer.is_failed()
    }

    /// Checks that no read has failed since the store was opened. A [`Reader`] cannot return errors,
    /// so call this before using what was read through one, unless a commit comes first.
    ///
    /// # Errors
    /// [`StoreError::Unreadable`].
    pub fn check_reads(&self) -> Result<(), StoreError> {
        let Some(cause) = self.unreadable.get() else { return Ok(()) };
        Err(StoreError::Unreadable { dir: self.dir.clone(), cause: cause.clone() })
    }

    fn read_error(
        &self,
        operation: &'static str,
        column: Column,
        source: rocksdb::Error,
    ) -> StoreError {
        let operation = format!("{operation} in column {column:?}");
        let detail = format!("{operation}: {source}");
        let error = StoreError::reading(&self.dir, operation, source);
        self.unreadable.get_or_init(|| match error {
            StoreError::Corrupt { .. } => format!("it is damaged: {detail}"),
            _ => format!("a read has failed: {detail}"),
        });
        error
    }
}

/// Reads the committed rows. [`Store::check_reads`] returns the error of a failed read.
impl Reader for Store {
    fn get(&self, column: Column, key: &[u8]) -> Option<Vec<u8>> {
        Store::get(self, column, key).unwrap_or_default()
    }

    fn range(&self, column: Column, prefix: &[u8], from: &[u8], limit: usize) -> Vec<Entry> {
        let range = KeyRange::prefix(prefix).from(from);
        self.scan(column, &range, Order::Ascending, limit).unwrap_or_default()
    }

    fn unreadable(&self, row: Unreadable) {
        self.unreadable.get_or_init(|| row.to_string());
    }
}
