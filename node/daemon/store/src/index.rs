//! Keeps the [index](smt_consensus::index), whose rows are most of what a replica writes.
//!
//! The rows of the newest cuts stay in memory, until there are enough for a table. Such a *flush*
//! writes them to a database of their own ([`tables`]), because ingesting a table raises a
//! database's sequence number past unflushed votes, which would blind the check in
//! [`wal`](crate::wal).
//!
//! The main database can have rows of the index's columns too: the request ids that came without a
//! cut, and all that version 1 has written. A read merges these three places.
//!
//! **Crashes.** A flush syncs the cuts, ingests their rows, and only then marks them as indexed.
//! Opening the store makes the rows of all other cuts again, and a row that is there twice is read
//! once.
//!
//! **Stamps.** Each flush draws a random number, its *stamp*, and writes it first to the index and
//! then to the main database. A crash can come in between, so the index also keeps the stamp that
//! the main database had before. If the main database's stamp is neither of the two, the index may
//! lack request ids, and the store refuses to open.

mod tables;

use crate::commit::WriteSet;
use crate::{Column, Durability, KeyRange, Order, Store, StoreContext, StoreError, column, files};
use itertools::Itertools as _;
use rocksdb::IteratorMode;
use smt_base::lock;
use smt_consensus::Write;
use smt_consensus::index::CutRows;
use smt_consensus::stored::{self, INDEX_STAMP, INDEXED, Key as _, UNINDEXED};
use smt_types::Epoch;
use std::cell::OnceCell;
use std::hash::{BuildHasher as _, RandomState};
use std::ops::ControlFlow;
use std::path::Path;
use std::sync::{Arc, Mutex, OnceLock};
use tables::Tables;

/// The number of cuts at which memory is flushed, however few rows they have. It limits the work
/// of a look-up and of a start.
const CUTS_MAX: usize = 64;

/// The size at which a span ends, in bytes. That is about four million payments.
const SPAN_BYTES: u64 = 512 << 20;

/// The number of forgotten ids in the main database for which deleting their range is worthwhile.
const DELETED_IDS_MIN: usize = 1024;

#[derive(Debug)]
pub(super) struct Index {
    context: StoreContext,
    /// The cuts whose rows are only in memory, oldest first.
    cuts: Mutex<Vec<Arc<CutRows>>>,
    /// The first flush creates them.
    tables: OnceLock<Tables>,
    /// It is held while tables are added, dropped or copied.
    changing: Mutex<()>,
}

impl Index {
    pub(super) fn new(context: &StoreContext) -> Index {
        let (cuts, tables, changing) = Default::default();
        Index { context: context.clone(), cuts, tables, changing }
    }

    pub(super) fn table_bytes(&self) -> u64 {
        self.tables.get().map_or(0, Tables::bytes)
    }

    /// Returns the cuts in memory. Call it before reading the tables, so that a flush in between
    /// hides no row.
    fn cuts(&self) -> Vec<Arc<CutRows>> {
        lock(&self.cuts).clone()
    }

    /// Returns the value at `key`, which includes the number of `column`.
    pub(super) fn get(
        &self,
        column: Column,
        key: &[u8],
    ) -> Result<Option<Vec<u8>>, rocksdb::Error> {
        if let Some(value) = self.cuts().iter().rev().find_map(|cut| cut.rows.get(key)) {
            return Ok(Some(value.to_vec()));
        }
        let Some(tables) = self.tables.get() else { return Ok(None) };
        let families = tables.families(column);
        families.iter().find_map(|family| tables.db.get_cf(family, key).transpose()).transpose()
    }
}

/// Merges `sources`, which each have their keys in `order`. Of equal keys, the first source's wins.
fn merge<K: Ord, V>(
    sources: Vec<impl Iterator<Item = (K, V)>>,
    order: Order,
) -> impl Iterator<Item = (K, V)> {
    let is_before = move |(one, _, rank): &(K, V, usize),
                          (other, _, other_rank): &(K, V, usize)| {
        let keys = if order == Order::Ascending { one.cmp(other) } else { other.cmp(one) };
        keys.then(rank.cmp(other_rank)).is_lt()
    };
    let ranked =
        sources.into_iter().zip(0..).map(|(rows, rank)| rows.map(move |(key, it)| (key, it, rank)));
    let merged = ranked.kmerge_by(is_before).dedup_by(|one, next| one.0 == next.0);
    merged.map(|(key, value, _)| (key, value))
}

impl Store {
    /// Shows the rows of a cut to all reads. The cut's manifest has to be committed next.
    pub fn add_to_index(&self, cut: Arc<CutRows>) {
        lock(&self.index.cuts).push(cut);
    }

    /// Makes the rows of the added cuts, and flushes them if they are enough or if a cut is before
    /// `needed`. This can take a second.
    ///
    /// # Errors
    /// As [`Store::commit`].
    pub fn flush_index_if_due(&self, needed: Epoch) -> Result<(), StoreError> {
        let _changing = lock(&self.index.changing);
        let mut cuts = self.index.cuts();
        let bytes: usize = cuts.iter().map(|cut| cut.rows.bytes()).sum();
        let context = &self.index.context;
        let is_full =
            cuts.len() >= context.delayed(CUTS_MAX) || bytes >= context.write_buffer_bytes();
        if !is_full && cuts.first().is_none_or(|oldest| oldest.epoch >= needed) {
            return Ok(());
        }
        // The newest cuts may not be committed yet, and the index must not be ahead of those.
        let manifest = |cut: &Arc<CutRows>| Some((cut.epoch, UNINDEXED.get(self, cut.epoch)?));
        let manifests = Vec::from_iter(cuts.iter().map_while(manifest));
        cuts.truncate(manifests.len());
        let Some(first) = cuts.first().map(|cut| cut.epoch) else { return self.check_reads() };
        self.commit(WriteSet::new(), Durability::Synced)?;
        let previous = INDEX_STAMP.get(self, ()).unwrap_or(0);
        let stamp = RandomState::new().hash_one(previous);
        let tables = self.tables_to_write()?;
        let added = tables
            .end_span_if_due(first, stored::pruned(self), SPAN_BYTES)
            .and_then(|()| tables.add(&cuts, [previous, stamp]));
        let bytes =
            added.map_err(|source| self.writer.fail(&self.dir, "write the index", source))?;
        self.writer.count_written(bytes);
        let moved = |(epoch, manifest): &(Epoch, _)| {
            [UNINDEXED.delete(*epoch), INDEXED.put(*epoch, manifest)]
        };
        let mut writes = Vec::from_iter(manifests.iter().flat_map(moved));
        writes.push(INDEX_STAMP.put((), &stamp));
        self.commit(writes.as_slice().into(), Durability::Buffered)?;
        // Free the rows outside the lock, for which `cuts` still holds them.
        lock(&self.index.cuts).drain(..cuts.len());
        Ok(())
    }

    fn tables_to_write(&self) -> Result<&Tables, StoreError> {
        if let Some(tables) = self.index.tables.get() {
            return Ok(tables);
        }
        // Without a stamp, nothing relies on what an interrupted first flush has left.
        let dir = files::index_dir(&self.dir);
        files::remove(&dir)?;
        let created = Tables::create(&dir, &self.index.context)
            .map_err(|source| self.writer.fail(&self.dir, "create the index", source))?;
        files::sync_dir(&files::store_dir(&self.dir))?;
        Ok(self.index.tables.get_or_init(|| created))
    }

    /// Opens the tables, and makes the rows that a crash or a stop has left only in memory. Unless
    /// `writes` is set, no file changes.
    pub(super) fn open_index(&self, writes: bool) -> Result<(), StoreError> {
        if let Some(expected) = INDEX_STAMP.get(self, ()) {
            let dir = files::index_dir(&self.dir);
            let damaged = |source| StoreError::reading(&self.dir, "open the index", source);
            // Look before opening it for writing, which deletes the files that it does not list.
            let tables = Tables::open(&dir, &self.index.context, false).map_err(damaged)?;
            if !tables.has_stamp(expected).map_err(damaged)? {
                return Err(StoreError::Corrupt {
                    dir: self.dir.clone(),
                    operation: "open the index".to_owned(),
                    detail: format!("{} lacks tables, or is another store's", dir.display()),
                });
            }
            let reopen = || Tables::open(&dir, &self.index.context, true).map_err(damaged);
            let tables = if writes { reopen()? } else { tables };
            self.index.tables.get_or_init(|| tables);
        }
        self.add_unindexed(writes)
    }

    fn add_unindexed(&self, writes: bool) -> Result<(), StoreError> {
        for (epoch, manifest) in UNINDEXED.scan(self).rows() {
            self.add_to_index(CutRows::read(self, epoch, manifest));
            if writes {
                self.flush_index_if_due(Epoch(0))?;
            }
        }
        Ok(())
    }

    /// Frees the spans whose epochs are all pruned, and the tables of forgotten request ids.
    ///
    /// # Errors
    /// As [`Store::commit`].
    pub fn prune_index(&self) -> Result<(), StoreError> {
        let _changing = lock(&self.index.changing);
        let (pruned, spans) = (stored::pruned(self), self.spans());
        // The main database's rows are older than all spans, and a span ends where the next begins.
        let is_all_old =
            pruned > Epoch(0) && INDEXED.scan(self).from(pruned).limit(1).keys().count() == 0;
        let ended = spans.partition_point(|next| *next <= pruned).checked_sub(1);
        if let Some(count) = if is_all_old { Some(spans.len()) } else { ended } {
            self.drop_oldest(spans.into_iter().take(count).collect())?;
        }
        stored::FORGOTTEN_IDS.get(self, ()).map_or(Ok(()), |last| self.drop_ids(&last.to_key()))
    }

    /// Returns the first epoch of each span of the index.
    #[must_use]
    pub fn spans(&self) -> Vec<Epoch> {
        self.index.tables.get().map(Tables::spans).unwrap_or_default()
    }

    /// Drops `spans`, and the rows of payments and credits in the main database.
    fn drop_oldest(&self, spans: Vec<Epoch>) -> Result<(), StoreError> {
        for column in [Column::Payment, Column::History, Column::Credited] {
            self.delete_main_rows(column, &KeyRange::all(), 1)?;
        }
        let Some(tables) = self.index.tables.get().filter(|_| !spans.is_empty()) else {
            return Ok(());
        };
        // A crash must not bring back epochs whose rows are gone.
        self.commit(WriteSet::new(), Durability::Synced)?;
        let dropped = spans.into_iter().try_for_each(|first| tables.drop_span(first));
        dropped.map_err(|source| self.writer.fail(&self.dir, "prune the index", source))
    }

    /// Drops most of the ids below `end`.
    fn drop_ids(&self, end: &[u8]) -> Result<(), StoreError> {
        let range = KeyRange::all().before(end);
        self.delete_main_rows(Column::Request, &range, DELETED_IDS_MIN)?;
        let Some(tables) = self.index.tables.get() else { return Ok(()) };
        // A crash must not bring back a floor below the dropped ids.
        self.commit(WriteSet::new(), Durability::Synced)?;
        let (lower, upper) = range.bounds(Column::Request);
        let dropped = tables.db.delete_file_in_range(lower, upper);
        dropped.map_err(|source| self.writer.fail(&self.dir, "prune the index", source))
    }

    /// Deletes a range from the main database, if it has at least `least` rows there.
    fn delete_main_rows(
        &self,
        column: Column,
        range: &KeyRange,
        least: usize,
    ) -> Result<(), StoreError> {
        let (lower, upper) = range.bounds(column);
        let rows = self.db.iterator_opt(IteratorMode::Start, column::within(&lower, &upper));
        if rows.take(least).count() < least {
            return Ok(());
        }
        self.commit(WriteSet::deleting(&lower, &upper), Durability::Synced)?;
        // Nothing new is written there, so it could be long until a compaction frees the space.
        let dropped = self.db.delete_file_in_range(lower, upper);
        dropped.map_err(|source| self.writer.fail(&self.dir, "prune the index", source))
    }

    /// Makes the index anew from the cuts that are kept, so that no row of a pruned epoch remains.
    /// Nothing else may use the store meanwhile.
    ///
    /// # Errors
    /// As [`Store::commit`].
    pub fn rebuild_index(&self) -> Result<(), StoreError> {
        let unmark = |(epoch, manifest)| -> [Write; 2] {
            [UNINDEXED.put(epoch, &manifest), INDEXED.delete(epoch)]
        };
        self.commit_in_parts(&mut INDEXED.scan(self).rows().flat_map(unmark), &|| true)?;
        self.drop_oldest(self.spans())?;
        lock(&self.index.cuts).clear();
        self.add_unindexed(true)?;
        // The request ids of those cuts are there twice now.
        self.index
            .tables
            .get()
            .iter()
            .for_each(|it| it.db.compact_range(None::<&[u8]>, None::<&[u8]>));
        Ok(())
    }

    /// Calls `copy_main`, and copies the tables of the same moment to `dir`.
    pub(super) fn copy_with_index(
        &self,
        dir: &Path,
        copy_main: impl FnOnce() -> Result<(), rocksdb::Error>,
    ) -> Result<(), rocksdb::Error> {
        let _changing = lock(&self.index.changing);
        copy_main()?;
        self.index.tables.get().map_or(Ok(()), |tables| tables.copy_to(dir))
    }

    /// Works like [`Store::visit`] for a column of the index, whose keys are within the bounds.
    pub(super) fn visit_index(
        &self,
        column: Column,
        (lower, upper): (&[u8], &[u8]),
        order: Order,
        mut visitor: impl FnMut(&[u8], &[u8]) -> ControlFlow<()>,
    ) -> Result<(), rocksdb::Error> {
        type Source<'a> = Box<dyn Iterator<Item = (Box<[u8]>, Box<[u8]>)> + 'a>;
        let (cuts, failure) = (self.index.cuts(), OnceCell::new());
        let mode = if order == Order::Ascending { IteratorMode::Start } else { IteratorMode::End };
        let until_failure = |row: Result<_, _>| row.map_err(|error| failure.set(error)).ok();
        let main = self.db.iterator_opt(mode, column::within(lower, upper));
        let mut sources: Vec<Source<'_>> = vec![Box::new(main.map_while(until_failure))];
        for cut in cuts.iter().rev() {
            let rows = cut.rows.range(lower, upper).map(|(key, value)| (key.into(), value.into()));
            sources.push(if order == Order::Ascending {
                Box::new(rows)
            } else {
                Box::new(rows.rev())
            });
        }
        if let Some(tables) = self.index.tables.get() {
            for rows in tables.rows(column, (lower, upper), order) {
                sources.push(Box::new(rows.map_while(until_failure)));
            }
        }
        let sound = merge(sources, order).take_while(|_| failure.get().is_none());
        sound.take_while(|(key, value)| visitor(key, value).is_continue()).for_each(drop);
        failure.into_inner().map_or(Ok(()), Err)
    }
}
