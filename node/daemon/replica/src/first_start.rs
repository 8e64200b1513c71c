//! The operator's permission for a replica's first start. It is the file `STATE/first-start`, which
//! `smt-node init --first-start` creates.
//!
//! A replica that has lost its store might contradict votes that it signed earlier. But an empty
//! directory looks the same whether the store was lost or the keys have never been used, and only
//! the operator knows which. With this file, the operator states that the keys have signed nothing.
//!
//! A replica that starts with the permission records in its store that it has held its keys since
//! genesis, and then deletes the file. It signs nothing until both steps are durable. So if it
//! crashes in between and the file remains, it is still true that the keys have signed nothing.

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

/// Returns whether the state directory `dir` contains the permission for a first start.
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
        // Sync even if the file was missing, because an earlier process may have died between
        // deleting it and syncing.
        _ => durable::sync_dir(dir),
    }
}
