//! Stores signed calls of shared objects on disk, so that a client can resend them after a crash
//! instead of signing them twice.
//!
//! A signed call is *open* until a caller has received its outcome. Each open call has a file with
//! the signed operation, `<folder>/<genesis hash>/<operation id>.call`.
//!
//! The process that sends a call holds a lock on its file, which the system releases when that
//! process dies. The lock only hides the call from other processes that list open calls. Safety
//! does not depend on it, because sending the same bytes twice is harmless.
//!
//! The file of a call that was turned away moves to the subfolder `turned-away/<name>`, where equal
//! calls have the same name. It moves back when the call is repeated.

use crate::{Digest, Error, Result, durable};
use smt_types::operation::MAX_OPERATION_BYTES;
use smt_types::{Canonical as _, SignedOperation};
use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind, Read as _, Write as _};
use std::path::{Path, PathBuf};

const EXTENSION: &str = "call";
const TURNED_AWAY: &str = "turned-away";

/// How many turned-away calls are remembered.
pub(super) const TURNED_AWAY_MAX: usize = 256;

/// The directory with the open calls of one network.
pub(super) struct Journal(PathBuf);

/// The file of a call that this process is sending. Dropping the record releases the lock, but
/// leaves the call open.
pub(super) struct Record {
    path: PathBuf,
    _locked: File,
}

impl Journal {
    pub(super) fn new(folder: &Path, genesis: Digest) -> Journal {
        Journal(folder.join(genesis.to_hex()))
    }

    /// Stores a call durably, and returns its locked record. The file is written under a temporary
    /// name and then renamed, so that no process can list it while it is incomplete.
    pub(super) async fn insert(self, signed: &SignedOperation) -> Result<Record> {
        let (path, bytes) = (self.path(signed), signed.to_bytes());
        self.on_disk(move |folder| {
            durable::make_dir(folder)?;
            let unfinished = path.with_extension("new");
            let mut file = File::create_new(&unfinished)?;
            file.lock()?;
            let written = file.write_all(&bytes).and_then(|()| file.sync_all());
            let stored = written
                .and_then(|()| fs::rename(&unfinished, &path))
                .and_then(|()| durable::sync_dir(folder));
            // If storing fails, the caller is told that nothing was sent. So remove the file,
            // because a later process could otherwise find the call and send it.
            stored.inspect_err(|_| drop([&unfinished, &path].map(fs::remove_file)))?;
            Ok(Record { path, _locked: file })
        })
        .await
    }

    /// Opens and tries to lock the file of an open call, before the call is resent. Returns `None`
    /// if the file cannot be opened, normally because the call has been finished.
    pub(super) fn claim(&self, signed: &SignedOperation) -> Option<Record> {
        let path = self.path(signed);
        let file = File::open(&path).ok()?;
        // Failing to lock is harmless: if another process also sends the call, both get the same
        // outcome.
        drop(file.try_lock());
        Some(Record { path, _locked: file })
    }

    /// Returns the calls that no process is sending, in the order in which they were signed.
    pub(super) async fn list(self) -> Result<Vec<SignedOperation>> {
        self.on_disk(|folder| {
            let entries = match fs::read_dir(folder) {
                Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
                entries => entries?,
            };
            let mut calls = Vec::new();
            for entry in entries {
                let path = entry?.path();
                if path.extension().is_some_and(|extension| extension == EXTENSION) {
                    calls.extend(read_abandoned(&path)?);
                }
            }
            calls.sort_by_key(|SignedOperation { operation, .. }| {
                (operation.expires_us, operation.seq)
            });
            Ok(calls)
        })
        .await
    }

    /// Files an open call under `name` as turned away. Only the newest names are kept.
    pub(super) async fn set_aside(
        self,
        name: &str,
        signed: &SignedOperation,
        record: Record,
    ) -> Result<()> {
        let aside = self.aside(name);
        let path = aside.path(signed);
        self.on_disk(move |folder| {
            durable::make_dir(&aside.0)?;
            fs::rename(&record.path, path)?;
            drop(record);
            durable::sync_dir(&aside.0)?;
            durable::sync_dir(folder)?;
            let mut names: Vec<_> = fs::read_dir(folder.join(TURNED_AWAY))?.flatten().collect();
            names.sort_by_cached_key(|name| name.metadata().and_then(|data| data.modified()).ok());
            for old in names.iter().rev().skip(TURNED_AWAY_MAX) {
                drop(fs::remove_dir_all(old.path()));
            }
            Ok(())
        })
        .await
    }

    /// Makes the oldest turned-away call under `name` open again, and returns it with its record.
    pub(super) async fn reopen(self, name: &str) -> Result<Option<(SignedOperation, Record)>> {
        let Some(signed) = self.aside(name).list().await?.into_iter().next() else {
            return Ok(None);
        };
        let (from, path) = (self.aside(name).path(&signed), self.path(&signed));
        self.on_disk(move |folder| {
            let file = File::open(&from)?;
            drop(file.try_lock());
            // If two processes repeat the call at once, one of them fails here and sends nothing.
            fs::rename(&from, &path)?;
            durable::sync_dir(folder)?;
            Ok(Some((signed, Record { path, _locked: file })))
        })
        .await
    }

    fn aside(&self, name: &str) -> Journal {
        Journal(self.0.join(TURNED_AWAY).join(name))
    }

    fn path(&self, signed: &SignedOperation) -> PathBuf {
        self.0.join(signed.operation.id().0.to_hex()).with_extension(EXTENSION)
    }

    /// Runs `work` with the journal's directory on a thread for blocking I/O. Reports a failure as
    /// an error of the kind `store`.
    async fn on_disk<T: Send + 'static>(
        self,
        work: impl FnOnce(&Path) -> io::Result<T> + Send + 'static,
    ) -> Result<T> {
        let folder = self.0.clone();
        let done = tokio::task::spawn_blocking(move || work(&folder))
            .await
            .unwrap_or_else(|error| Err(error.into()));
        done.map_err(|error| {
            Error::new(
                "store",
                format!("the journal of calls in {} has failed: {error}", self.0.display()),
            )
        })
    }
}

impl Record {
    /// Removes the call from the journal. If that fails, or a power cut undoes it, the call is
    /// listed again, and resending it yields the same outcome.
    pub(super) fn remove(self) {
        drop(fs::remove_file(&self.path));
    }
}

/// Reads the call in the file at `path`. Returns `None` if a process is sending the call or has
/// just finished it.
fn read_abandoned(path: &Path) -> io::Result<Option<SignedOperation>> {
    let file = match File::open(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        file => file?,
    };
    match file.try_lock_shared() {
        Err(TryLockError::Error(error)) => return Err(error),
        Ok(()) if path.try_exists()? => {}
        Ok(()) | Err(TryLockError::WouldBlock) => return Ok(None),
    }
    let mut bytes = Vec::new();
    file.take(MAX_OPERATION_BYTES as u64 + 1).read_to_end(&mut bytes)?;
    let damaged = |_| {
        io::Error::other(format!("{} is damaged; remove it to give up that call", path.display()))
    };
    SignedOperation::from_bytes(&bytes, MAX_OPERATION_BYTES).map(Some).map_err(damaged)
}
