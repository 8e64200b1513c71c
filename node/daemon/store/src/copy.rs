//! Makes large changes to a replica's store atomic, by preparing them in a separate directory.
//!
//! To change a whole store, a caller makes a copy in `store.copy/` with `Store::copy`, and changes
//! the copy. It then either swaps the copy in with `replace_by_copy`, or calls `discard_copy`.

use crate::{Store, StoreContext, StoreError, files};
use rocksdb::DB;
use rocksdb::checkpoint::Checkpoint;
use rustix::fs::{CWD, RenameFlags, renameat_with};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

pub(super) fn clear(dir: &Path) -> Result<(), StoreError> {
    files::remove(&Store::copy_dir(dir))
}

fn exchange(one: &Path, other: &Path) -> Result<(), StoreError> {
    renameat_with(CWD, one, CWD, other, RenameFlags::EXCHANGE)
        .map_err(|errno| StoreError::io("exchange with its copy", other, errno.into()))
}

impl Store {
    /// Creates the store in `dir` with the data that `fill` commits. If this fails or is
    /// interrupted, there is no store.
    ///
    /// # Errors
    /// As [`Store::open`], errors of `fill`, and [`StoreError::Io`] if a store exists.
    pub fn create<E: From<StoreError>>(
        dir: &Path,
        context: &StoreContext,
        identity: &[u8],
        fill: impl FnOnce(Arc<Store>) -> Result<(), E>,
    ) -> Result<(), E> {
        let _lock = files::LockFile::acquire(dir)?;
        let (part, target) = (dir.join("store.part"), files::store_dir(dir));
        files::remove(&part)?;
        fill(Arc::new(Store::open(&part, context, identity)?))?;
        // Check that `fill` has closed the new store, by taking and releasing its lock.
        drop(files::LockFile::acquire(&part)?);
        renameat_with(CWD, files::store_dir(&part), CWD, &target, RenameFlags::NOREPLACE)
            .map_err(|errno| StoreError::io("create", &target, errno.into()))?;
        files::sync_dir(dir)?;
        Ok(files::remove(&part)?)
    }

    /// Creates and opens a copy of this store. The copy shares RocksDB's immutable table files
    /// through hard links, so copying is fast. The next [`Store::open`] of this store deletes the
    /// copy.
    ///
    /// # Errors
    /// As [`Store::open`], and [`StoreError::Io`] on a file system that cannot exchange
    /// directories.
    pub fn copy(&self, context: &StoreContext, identity: &[u8]) -> Result<Store, StoreError> {
        clear(&self.dir)?;
        let dir = Store::copy_dir(&self.dir);
        // Exchange two empty directories as a test, so that a file system without atomic exchange
        // fails now, and not after all the work on the copy.
        let trial = ["one", "other"].map(|name| dir.join(name));
        for dir in &trial {
            fs::create_dir_all(dir).map_err(|source| StoreError::io("create", dir, source))?;
        }
        let [one, other] = &trial;
        exchange(one, other)?;
        files::create(&dir, identity, |db_dir| {
            let copy_main = || Checkpoint::new(&self.db)?.create_checkpoint(db_dir);
            self.copy_with_index(&db_dir.with_file_name(files::INDEX_DIR), copy_main)
                // A RocksDB checkpoint may have no write-ahead log file, and `Store::open` treats a
                // store without one as damaged. Opening the database once creates that file.
                .and_then(|()| DB::open(&context.options(false), db_dir).map(drop))
                .map_err(|source| StoreError::database(&dir, "copy the database", source))
        })?;
        Store::open(&dir, context, identity)
    }

    /// Returns the directory in which [`Store::copy`] puts the copy of the store in `dir`.
    #[must_use]
    pub fn copy_dir(dir: &Path) -> PathBuf {
        dir.join("store.copy")
    }

    /// Deletes the copy, which must be closed.
    ///
    /// # Errors
    /// [`StoreError::Io`].
    pub fn discard_copy(&self) -> Result<(), StoreError> {
        clear(&self.dir)
    }

    /// Closes this store, puts the copy in its place, and deletes the old data. The exchange is
    /// atomic, so after a crash either the old store or the copy is in place.
    ///
    /// # Errors
    /// [`StoreError::Io`] or [`StoreError::Locked`] if there is no copy, the copy is still open, or
    /// the disk fails. One complete store remains.
    pub fn replace_by_copy(self) -> Result<(), StoreError> {
        // Keep the lock until the end.
        let Store { db, index, dir, _lock, .. } = self;
        drop((db, index));
        let copy = Store::copy_dir(&dir);
        // Check that the copy is closed, by taking and releasing its lock.
        drop(files::LockFile::acquire(&copy)?);
        exchange(&files::store_dir(&copy), &files::store_dir(&dir))?;
        files::sync_dir(&dir)?;
        if let Err(error) = clear(&dir) {
            // This is not fatal, because the next start deletes the old store.
            tracing::warn!(
                error = &error as &dyn std::error::Error,
                "cannot delete the old store, which still uses disk space"
            );
        }
        Ok(())
    }
}
