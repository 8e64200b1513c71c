//! The index's own database, in `store/index/`. It only ingests sorted tables, without a log or a
//! write buffer.
//!
//! Request ids are in the default column family. Their keys begin with their time, so new tables
//! hardly overlap old ones. The other keys are random, so each *span* of epochs has a family of its
//! own, which is named after its first epoch. Once a span is full, its tables are merged for the
//! last time. So the cost of a row does not grow with history, and pruning drops whole families.

use super::merge;
use crate::context::{OPEN_OPTIONS, SPAN_TABLES, SUBJECT_BYTES, StoreContext};
use crate::{Column, Order, column};
use rocksdb::checkpoint::Checkpoint;
use rocksdb::{
    BoundColumnFamily, ColumnFamilyDescriptor, DBIteratorWithThreadMode, DBWithThreadMode,
    DEFAULT_COLUMN_FAMILY_NAME as IDS, Direction, Error, IngestExternalFileOptions, IteratorMode,
    MultiThreaded, SstFileWriter,
};
use smt_base::lock;
use smt_consensus::index::CutRows;
use smt_types::Epoch;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

type Db = DBWithThreadMode<MultiThreaded>;

/// The key of the row with the [stamps](super), which comes last in each table of ids. So all those
/// tables overlap, which makes RocksDB merge the many small ones of a quiet shard.
const STAMP: [u8; 1] = [u8::MAX];

#[derive(Debug)]
pub(super) struct Tables {
    pub(super) db: Db,
    context: StoreContext,
    /// The first epoch of each span, in ascending order.
    spans: Mutex<Vec<Epoch>>,
}

impl Tables {
    pub(super) fn create(dir: &Path, context: &StoreContext) -> Result<Tables, Error> {
        let mut options = context.id_options();
        options.create_if_missing(true);
        drop(Db::open(&options, dir)?);
        Tables::open(dir, context, true)
    }

    pub(super) fn open(dir: &Path, context: &StoreContext, writes: bool) -> Result<Tables, Error> {
        let options = context.id_options();
        let names = Db::list_cf(&options, dir)?;
        let mut spans = Vec::from_iter(names.iter().filter_map(|it| it.parse().ok()).map(Epoch));
        spans.sort_unstable();
        let span = |first: &Epoch| {
            let tables = if spans.last() == Some(first) { SPAN_TABLES } else { 1 };
            ColumnFamilyDescriptor::new(first.to_string(), context.span_options(tables))
        };
        let ids = ColumnFamilyDescriptor::new(IDS, options.clone());
        let families = spans.iter().map(span).chain([ids]);
        let db = if writes {
            let db = Db::open_cf_descriptors(&options, dir, families)?;
            db.set_options(&OPEN_OPTIONS).map(|()| db)?
        } else {
            Db::open_cf_descriptors_read_only(&options, dir, families, false)?
        };
        Ok(Tables { db, context: context.clone(), spans: Mutex::new(spans) })
    }

    pub(super) fn spans(&self) -> Vec<Epoch> {
        lock(&self.spans).clone()
    }

    fn span(&self, first: Epoch) -> Option<Arc<BoundColumnFamily<'_>>> {
        self.db.cf_handle(&first.to_string())
    }

    /// Returns the families that can have rows of `column`, the newest first.
    pub(super) fn families(&self, column: Column) -> Vec<Arc<BoundColumnFamily<'_>>> {
        match column {
            Column::Request => Vec::from_iter(self.db.cf_handle(IDS)),
            _ => self.spans().into_iter().rev().filter_map(|first| self.span(first)).collect(),
        }
    }

    /// Returns the rows of `column` with `lower ≤ key < upper` in each of its families.
    pub(super) fn rows(
        &self,
        column: Column,
        (lower, upper): (&[u8], &[u8]),
        order: Order,
    ) -> Vec<DBIteratorWithThreadMode<'_, Db>> {
        // RocksDB asks the filters about the key at which a scan starts. So it may do that only if
        // the whole range has one subject, and the scan has to start at a key of that subject.
        let last_of = |subject: &[u8]| [subject, &[u8::MAX; SUBJECT_BYTES]].concat();
        let is_whole = |subject: &&[u8]| column::successor(subject).is_some_and(|it| *upper <= *it);
        let last = lower.get(..SUBJECT_BYTES).filter(is_whole).map(last_of);
        let mode = match (order, &last) {
            (Order::Ascending, _) => IteratorMode::From(lower, Direction::Forward),
            (Order::Descending, Some(last)) => IteratorMode::From(last, Direction::Reverse),
            (Order::Descending, None) => IteratorMode::End,
        };
        let scan = |family| {
            let mut options = column::within(lower, upper);
            options.set_total_order_seek(last.is_none());
            self.db.iterator_cf_opt(family, options, mode)
        };
        self.families(column).iter().map(scan).collect()
    }

    fn bytes_of(&self, family: &Arc<BoundColumnFamily<'_>>) -> u64 {
        let bytes = self.db.property_int_value_cf(family, "rocksdb.total-sst-files-size");
        bytes.ok().flatten().unwrap_or(0)
    }

    pub(super) fn bytes(&self) -> u64 {
        let families = [Column::Request, Column::Payment].map(|column| self.families(column));
        families.iter().flatten().map(|family| self.bytes_of(family)).sum()
    }

    pub(super) fn has_stamp(&self, stamp: u64) -> Result<bool, Error> {
        let stamps = self.db.get(STAMP)?.unwrap_or_default();
        Ok(stamps.as_chunks().0.contains(&stamp.to_le_bytes()))
    }

    /// Starts a span with the epoch `first`, if the newest span has `bytes_max` or begins before
    /// `pruned`.
    pub(super) fn end_span_if_due(
        &self,
        first: Epoch,
        pruned: Epoch,
        bytes_max: u64,
    ) -> Result<(), Error> {
        let newest = self.spans().pop().and_then(|since| Some((since, self.span(since)?)));
        if let Some((since, family)) = newest {
            // After a crash, the cuts from `first` on may be those with which the span has begun.
            let is_full = self.bytes_of(&family) >= bytes_max;
            if since >= first || (since >= pruned && !is_full) {
                return Ok(());
            }
            // A span that pruning has reached is the next to go, so merging it would not pay.
            if is_full {
                self.db.set_options_cf(&family, &[("level0_file_num_compaction_trigger", "1")])?;
            }
        }
        self.db.create_cf(first.to_string(), &self.context.span_options(SPAN_TABLES))?;
        lock(&self.spans).push(first);
        self.span(first).map_or(Ok(()), |family| self.db.set_options_cf(&family, &OPEN_OPTIONS))
    }

    /// Makes the rows of `cuts` durable, and then the previous and the new [stamp](super). Returns
    /// the bytes of the new tables.
    pub(super) fn add(&self, cuts: &[Arc<CutRows>], stamps: [u64; 2]) -> Result<u64, Error> {
        let rows = |lower: &[u8], upper: &[u8]| {
            let each = cuts.iter().rev().map(|cut| cut.rows.range(lower, upper).map(with_head));
            merge(each.collect(), Order::Ascending).map(|((_, key), value)| (key, value))
        };
        let (ids, stamps) = ([Column::Request as u8], stamps.map(u64::to_le_bytes));
        let others = self.ingest(Column::Payment, rows(&[], &ids))?;
        let last = (&STAMP[..], stamps.as_flattened());
        let ids = self.ingest(Column::Request, rows(&ids, &STAMP).chain([last]))?;
        Ok(others.saturating_add(ids))
    }

    /// Adds a table to the newest family of `column`, unless there are no rows.
    fn ingest<'a>(
        &self,
        column: Column,
        rows: impl Iterator<Item = (&'a [u8], &'a [u8])>,
    ) -> Result<u64, Error> {
        let (mut rows, families) = (rows.peekable(), self.families(column));
        let Some(family) = families.first().filter(|_| rows.peek().is_some()) else { return Ok(0) };
        let options = match column {
            Column::Request => self.context.id_options(),
            _ => self.context.span_options(SPAN_TABLES),
        };
        let path = self.unfinished_table();
        // After a crash, this name can be a second link to a table that is in use.
        drop(std::fs::remove_file(&path));
        let mut table = SstFileWriter::create(&options);
        table.open(&path)?;
        rows.try_for_each(|(key, value)| table.put(key, value))?;
        table.finish()?;
        let mut moved = IngestExternalFileOptions::default();
        moved.set_move_files(true);
        self.db.ingest_external_file_cf_opts(family, &moved, vec![path])?;
        Ok(table.file_size())
    }

    fn unfinished_table(&self) -> PathBuf {
        self.db.path().join("table.part")
    }

    pub(super) fn drop_span(&self, first: Epoch) -> Result<(), Error> {
        lock(&self.spans).retain(|other| *other != first);
        self.db.drop_cf(&first.to_string())
    }

    /// Makes a copy in `dir`, which shares the tables through hard links.
    pub(super) fn copy_to(&self, dir: &Path) -> Result<(), Error> {
        Checkpoint::new(&self.db)?.create_checkpoint(dir)
    }
}

/// Puts the first eight bytes of a key before it as a number, which decides most comparisons.
fn with_head<V>((key, value): (&[u8], V)) -> ((u64, &[u8]), V) {
    ((key.first_chunk().map_or(0, |head| u64::from_be_bytes(*head)), key), value)
}
