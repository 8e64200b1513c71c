//! The operator's permission for a replica's first start: the file `STATE/first-start`, created by
//! `smt-node init --first-start`.
//!
//! An empty directory looks the same whether its keys have never run or their store is missing, and
//! only the operator knows which. A start with the permission records in the store that it has held
//! its keys since genesis, and then deletes the file. The replica signs only after both steps are
//! durable. So a crash in between leaves a permission for keys that have still signed nothing.

use smt_base::durable;
use std::io::{self, ErrorKind};
use std::path::Path;

/// Name of the file in the state directory.
pub const FILE: &str = "first-start";

/// Permits a first start in `dir`, and creates the directory if needed.
///
/// # Errors
/// An error of the file system.
pub fn permit(dir: &Path) -> io::Result<()> {
    durable::make_dir(dir)?;
    durable::replace(
        &dir.join(FILE),
        b"The next start in this directory is a first start, and deletes this file.\n",
    )?;
    durable::give_to_owner(&dir.join(FILE))
}

/// Whether the next start in `dir` is a first start.
#[must_use]
pub fn is_permitted(dir: &Path) -> bool {
    dir.join(FILE).is_file()
}

/// Deletes the permission, if there is one. Call it after the store is opened and before the
/// replica starts.
///
/// # Errors
/// An error of the file system. The replica must not start then.
pub fn use_up(dir: &Path) -> io::Result<()> {
    match std::fs::remove_file(dir.join(FILE)) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
        // Also without a file, because an earlier process may have died between deleting it and
        // syncing.
        _ => durable::sync_dir(dir),
    }
}
