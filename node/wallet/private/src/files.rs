//! File and lock helpers for the private wallet's journals and cached data.

use smt_base::durable;
use smt_base::output::{Exit, Failure};
use std::fs::{File, TryLockError};
use std::io::ErrorKind;
use std::path::Path;

/// Creates or replaces a file, atomically and durably.
pub(crate) fn write(path: &Path, bytes: &[u8]) -> Result<(), Failure> {
    let made = path.parent().map_or(Ok(()), durable::make_dir);
    made.and_then(|()| durable::replace(path, bytes)).map_err(|error| Failure::file(path, &error))
}

pub(crate) fn remove(path: &Path) -> Result<(), Failure> {
    match std::fs::remove_file(path).and_then(|()| path.parent().map_or(Ok(()), durable::sync_dir))
    {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(Failure::file(path, &error)),
        _ => Ok(()),
    }
}

/// Creates a directory if necessary, and locks it until the returned handle is dropped. If another
/// command holds the lock, the error is `busy` with `Exit::Unfinished`, so the caller can retry.
pub(crate) fn try_lock(dir: &Path) -> Result<File, Failure> {
    let file = durable::make_dir(dir)
        .and_then(|()| File::open(dir))
        .map_err(|error| Failure::file(dir, &error))?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => Err(Failure::text(
            Exit::Unfinished,
            "busy",
            "another command of this wallet is paying with this key; repeat this one later",
        )),
        Err(TryLockError::Error(error)) => Err(Failure::file(dir, &error)),
    }
}
