//! Frees the disk space of records that a replica has deleted from its store.
//!
//! RocksDB frees space when it compacts its tables. That leaves two problems, which `Reclaimer`
//! solves:
//!
//! 1. Long values are stored outside the tables, in blob files. A blob file is kept as long as any
//!    of its values is live, so one long-lived value retains all deleted values in its file.
//!    `Reclaimer` therefore turns on blob garbage collection, which moves live values to new files.
//! 2. Compactions start only after hundreds of megabytes of new writes. That is a lot for a small
//!    store, and an idle store never gets there. `Reclaimer` therefore starts compactions itself.

use crate::{Store, StoreError};

/// The number of deleted bytes below which a compaction is not worthwhile.
const DELETED_MIN: u64 = 4 << 20;

/// The maximum size of a store that `Reclaimer` compacts, in bytes. A full compaction of that size
/// takes seconds, during which other compactions wait.
const COMPACTED_MAX: u64 = 1 << 30;

const BLOB_BYTES: &str = "rocksdb.total-blob-file-size";

/// Keeps the size of a store on disk close to the size of its live records.
#[derive(Debug, Default)]
pub struct Reclaimer {
    deleted: u64,
    /// The fraction of blob files that garbage collection covers, in tenths, beginning with the
    /// oldest file. Compactions move the live values out of these files. At 0, blob garbage
    /// collection is off.
    tenths: u64,
}

impl Reclaimer {
    /// Adjusts blob garbage collection, and compacts the store if enough has been deleted. Call it
    /// about once a second, and pass in `deleted` the number of bytes deleted since the last call.
    /// It may block for some seconds.
    ///
    /// # Errors
    /// [`StoreError::Database`] if an option cannot be set.
    pub fn reclaim(&mut self, store: &Store, deleted: u64) -> Result<(), StoreError> {
        let size = |name| store.property(name).unwrap_or(0);
        let tables = size("rocksdb.total-sst-files-size");
        // Compact only if enough has been deleted, because a compaction has to rewrite all tables.
        // For example, once a third of the tables' bytes is deleted, it rewrites the other two
        // thirds, which is twice as much as it frees.
        let all = tables.saturating_add(size(BLOB_BYTES));
        self.deleted = self.deleted.saturating_add(deleted);
        if all <= COMPACTED_MAX && self.deleted >= DELETED_MIN.max(tables / 3).max(all / 4) {
            self.deleted = 0;
            store.compact();
        }
        // RocksDB counts a value as garbage only after a compaction has processed its deletion. By
        // then the files without a live value are gone, and nothing has been moved for them.
        let garbage = size("rocksdb.live-blob-file-garbage-size");
        // Once at least two tenths of the blob bytes are garbage, collect a slightly larger
        // fraction of the files, oldest first. Newer files hold values that will soon be deleted
        // anyway, so moving them would be wasted work. If half of those files is garbage, RocksDB
        // starts a compaction for them by itself.
        let garbage = garbage.saturating_mul(10).checked_div(size(BLOB_BYTES));
        let tenths = garbage
            .filter(|tenths| *tenths >= 2)
            .map_or(0, |tenths| tenths.saturating_add(1).min(10));
        if tenths != self.tenths {
            let cutoff = format!("{}.{}", tenths / 10, tenths % 10);
            let options = [
                ("enable_blob_garbage_collection", if tenths > 0 { "true" } else { "false" }),
                ("blob_garbage_collection_age_cutoff", &cutoff),
                ("blob_garbage_collection_force_threshold", "0.5"),
            ];
            let set = store.db.set_options(&options);
            set.map_err(|source| {
                StoreError::database(&store.dir, "collect deleted values", source)
            })?;
            self.tenths = tenths;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Column, Durability, StoreContext, WriteSet, files};
    use rocksdb::WaitForCompactOptions;
    use std::hash::{BuildHasher as _, RandomState};

    /// Returns a value that compression does not shorten.
    fn noise(bytes: u64) -> Vec<u8> {
        let random = RandomState::new();
        (0..bytes / 8).flat_map(|word| random.hash_one(word).to_le_bytes()).collect()
    }

    /// Stands for the second that passes between two calls of `reclaim`.
    fn await_compactions(store: &Store) {
        store.db.wait_for_compact(&WaitForCompactOptions::default()).unwrap();
    }

    #[test]
    fn values_that_are_deleted_in_their_order_are_never_moved() {
        const EPOCH_BYTES: u64 = 256 << 10;
        const KEPT: u64 = 64;
        let dir = tempfile::tempdir().unwrap();
        let store =
            Store::open(dir.path(), &StoreContext::new(16 << 20, 8 << 20), b"space").unwrap();
        let mut reclaimer = Reclaimer::default();
        for epoch in 0..3 * KEPT {
            let mut set = WriteSet::new();
            set.put(Column::Outcome, &epoch.to_be_bytes(), noise(EPOCH_BYTES));
            let old = epoch
                .checked_sub(KEPT)
                .inspect(|old| set.delete(Column::Outcome, &old.to_be_bytes()));
            store.commit(set, Durability::Buffered).unwrap();
            reclaimer.reclaim(&store, old.map_or(0, |_| EPOCH_BYTES)).unwrap();
            await_compactions(&store);
            assert_eq!(reclaimer.tenths, 0, "in epoch {epoch}");
        }
        assert!(store.property(BLOB_BYTES).unwrap() < 2 * KEPT * EPOCH_BYTES);
    }

    #[test]
    fn tables_stop_growing_when_short_rows_are_deleted_as_fast_as_they_come() {
        const ROW_BYTES: u64 = 2 << 10;
        const KEPT: u64 = 4_096;
        let dir = tempfile::tempdir().unwrap();
        let store =
            Store::open(dir.path(), &StoreContext::new(16 << 20, 8 << 20), b"space").unwrap();
        let mut reclaimer = Reclaimer::default();
        for row in 0..4 * KEPT {
            let mut set = WriteSet::new();
            set.put(Column::Outcome, &row.to_be_bytes(), vec![1; ROW_BYTES as usize]);
            let old = row
                .checked_sub(KEPT)
                .inspect(|old| set.delete(Column::Outcome, &old.to_be_bytes()));
            store.commit(set, Durability::Buffered).unwrap();
            reclaimer.reclaim(&store, old.map_or(0, |_| ROW_BYTES)).unwrap();
            let tables = store.property("rocksdb.live-sst-files-size").unwrap();
            assert!(tables < 2 * KEPT * ROW_BYTES, "{tables} bytes after row {row}");
        }
    }

    #[test]
    fn lasting_values_keep_no_deleted_ones_on_the_disk() {
        const EPOCH_BYTES: u64 = 256 << 10;
        const KEPT: u64 = 64;
        let dir = tempfile::tempdir().unwrap();
        let store =
            Store::open(dir.path(), &StoreContext::new(16 << 20, 8 << 20), b"space").unwrap();
        let disk = || {
            let files = std::fs::read_dir(files::db_dir(dir.path())).unwrap();
            files.filter_map(|file| Some(file.ok()?.metadata().ok()?.len())).sum::<u64>()
        };
        let (mut reclaimer, mut largest) = (Reclaimer::default(), 0);
        for epoch in 0..6 * KEPT {
            let mut set = WriteSet::new();
            if epoch < 5 * KEPT {
                set.put(Column::Outcome, &epoch.to_be_bytes(), noise(EPOCH_BYTES));
                set.put(Column::Object, &epoch.to_be_bytes(), noise(4 << 10));
            }
            let old = epoch
                .checked_sub(KEPT)
                .inspect(|old| set.delete(Column::Outcome, &old.to_be_bytes()));
            store.commit(set, Durability::Buffered).unwrap();
            reclaimer.reclaim(&store, old.map_or(0, |_| EPOCH_BYTES)).unwrap();
            await_compactions(&store);
            largest = largest.max(disk());
        }
        assert!(largest < 3 * KEPT * EPOCH_BYTES, "{largest} bytes");
        assert!(disk() < KEPT * EPOCH_BYTES, "{} bytes when all is deleted", disk());
    }
}
