//! Converts the rows of a store that an earlier release has written. Only this module knows their
//! earlier forms.
//!
//! A [`Step`] converts one version to the next, in place. A node may be killed at any moment:
//!
//! 1. The file `VERSION` first gets the new number, so that earlier releases refuse the store, and
//!    a line that names the version of its rows.
//! 2. The step commits its changes in parts. Each part is atomic, and the step skips what it has
//!    converted already, so it can simply run again.
//! 3. The changes are synced, and only then does `VERSION` name the rows' next version.

use crate::files::{self, FORMAT_VERSION, Header};
use crate::{Column, Durability, KeyRange, Order, Store, StoreContext, StoreError, WriteSet};
use rocksdb::{DB, Direction, IteratorMode};
use smt_consensus::stored::{AnyRows, CUTS, Key as _, Manifest, PREPARED, REPORTS};
use smt_types::{Canonical as _, Epoch};
use std::ops::ControlFlow;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;
use std::time::{Duration, Instant};
use std::{fs, io};
use tempfile::TempDir;
use tracing::info;

const REPORT_INTERVAL: Duration = Duration::from_secs(2);

/// The conversion of one version's rows to the next.
struct Step {
    /// The columns that have rows to convert.
    columns: &'static [Column],
    /// Adds the changes for a row to the set, or none if the row has its new form.
    convert: fn(Column, &[u8], &[u8], &mut WriteSet),
}

/// The steps from version 1 on. Raising `FORMAT_VERSION` without adding one does not compile.
const STEPS: [Step; FORMAT_VERSION as usize - 1] = [Step {
    columns: &[
        Column::Number,
        Column::Pruned,
        Column::Forgotten,
        Column::LedgerMeta,
        Column::LogVote,
        Column::Outcome,
        Column::Archived,
        Column::Unindexed,
    ],
    convert: separate_kinds,
}];

/// Version 1 keeps several kinds of rows in one column, and tells them apart by their keys. Version
/// 2 has a column for each kind. It also numbers a cut's batches with the cut, instead of later.
///
/// The rows of version 1's index stay where they are, until [pruning](Store::prune_index) drops them.
fn separate_kinds(column: Column, key: &[u8], value: &[u8], set: &mut WriteSet) {
    let (new_column, new_key): (_, &[u8]) = match (column, key) {
        (Column::Number, _) if key.len() == 9 => (Column::Watermark, key),
        (Column::Pruned, b"pruned") | (Column::LedgerMeta, b"cut") => (column, &[]),
        (Column::Pruned, b"thinned") => (Column::Thinned, &[]),
        (Column::Pruned, b"fetched") => (Column::FetchedPosition, &[]),
        (Column::Pruned, b"histories") => (Column::HistoriesSince, &[]),
        (Column::Pruned, b"ids") => (Column::RequestSpan, &[]),
        (Column::Pruned, b"written") => (Column::Written, &[]),
        (Column::Pruned, [b'g', b'a', b'p', epoch @ ..]) => (Column::Gap, epoch),
        (Column::Pruned, [b'h', b'e', b'l', b'd', signer @ ..]) => (Column::HeldSince, signer),
        (Column::Forgotten, [255, 255, 255, 255, 255, 255, 255, 255, batch @ ..]) => {
            (Column::LastForgotten, batch)
        }
        (Column::LogVote, []) => (Column::LogProof, key),
        (Column::Outcome, [id @ .., 1]) if id.len() == 32 => (Column::Outputs, id),
        (Column::Outcome, [call @ .., 2]) if call.len() == 32 => (Column::FirstAttempt, call),
        (Column::Outcome, [cause @ .., 3]) if cause.len() == 32 => (Column::Caused, cause),
        (Column::Archived, [] | [_, _, _, _]) => (Column::ArchivedEpochs, key),
        (Column::Unindexed, _) => return number_batches(key, value, set),
        _ => return,
    };
    set.put(new_column, new_key, value);
    set.delete(column, key);
}

/// A manifest that does not decode is left for its next reader to report.
fn number_batches(mut key: &[u8], value: &[u8], set: &mut WriteSet) {
    let manifest = Manifest::from_bytes(value, value.len()).ok();
    if let Some((epoch, manifest)) = Epoch::read(&mut key).zip(manifest) {
        set.append(Vec::from_iter(manifest.batch_rows(epoch)).as_slice().into());
    }
}

impl Store {
    /// Runs the steps that the rows of this store still need, and passes each change of the header
    /// to `record`, which must make it durable.
    pub(super) fn migrate(
        &self,
        mut header: Header,
        record: impl Fn(&Header) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        header.version = FORMAT_VERSION;
        let (dir, first) = (self.dir.display(), header.rows);
        for (from, step) in (1..).zip(&STEPS).filter(|(from, _)| *from >= first) {
            record(&header)?;
            header.rows = from.saturating_add(1);
            info!(%dir, from, to = header.rows, "converts the store; stopping loses nothing");
            for column in step.columns {
                self.convert(*column, step)?;
            }
            self.commit(WriteSet::new(), Durability::Synced)?;
            record(&header)?;
            info!(%dir, version = header.rows, "has converted the store");
        }
        Ok(())
    }

    fn convert(&self, column: Column, step: &Step) -> Result<(), StoreError> {
        let (mut set, mut rows, mut reported) = (WriteSet::new(), 0u64, Instant::now());
        let mut committed = Ok(());
        self.visit(column, &KeyRange::all(), Order::Ascending, |key, value| {
            (step.convert)(column, key, value, &mut set);
            rows = rows.saturating_add(1);
            if set.bytes() >= crate::commit::PART_BYTES {
                committed = self.commit(std::mem::take(&mut set), Durability::Buffered);
            }
            if reported.elapsed() >= REPORT_INTERVAL {
                info!(?column, rows, "is converting the store");
                reported = Instant::now();
            }
            if committed.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        })?;
        committed.and_then(|()| self.commit(set, Durability::Buffered))
    }
}

/// Refuses a store from before the first release, without changing it. Such a store claims version
/// 1 too, but its cuts and reports have another form. If only a few have, or the database does not
/// open, the store is damaged, which the caller finds out later.
pub(super) fn refuse_unreleased(dir: &Path, context: &StoreContext) -> Result<(), StoreError> {
    let is_first = files::read_version(dir)?.is_some_and(|header| header.version == 1);
    let open = || DB::open_for_read_only(&context.options(false), files::db_dir(dir), false).ok();
    let Some(db) = is_first.then(open).flatten() else { return Ok(()) };
    let sample = [CUTS as &dyn AnyRows, REPORTS, PREPARED].into_iter().flat_map(|rows| {
        let tag = [rows.column() as u8];
        let found = db.iterator(IteratorMode::From(&tag, Direction::Forward)).map_while(Result::ok);
        found.map_while(move |row| Some(rows.decode(row.0.strip_prefix(&tag)?, &row.1))).take(8)
    });
    let (sound, other): (Vec<_>, Vec<_>) = sample.partition(Result::is_ok);
    if other.len() > sound.len() { Err(StoreError::Unreleased(dir.to_owned())) } else { Ok(()) }
}

/// Returns a temporary copy of the database in `db_dir`, which can be converted for a reader that
/// must not change the store. RocksDB never modifies table and blob files, so those are only linked.
pub(super) fn scratch_copy(db_dir: &Path) -> io::Result<TempDir> {
    let private = PermissionsExt::from_mode(0o700);
    let scratch = tempfile::Builder::new().prefix("smt-store-").permissions(private).tempdir()?;
    for file in fs::read_dir(db_dir.canonicalize()?)? {
        let file = file?;
        let (path, copy) = (file.path(), scratch.path().join(file.file_name()));
        if path.extension().is_some_and(|it| it == "sst" || it == "blob") {
            symlink(path, copy)?;
        } else {
            io::copy(&mut fs::File::open(path)?, &mut fs::File::create(copy)?)?;
        }
    }
    Ok(scratch)
}
