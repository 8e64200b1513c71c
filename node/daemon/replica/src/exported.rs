//! The file `STATE/exported`, which records that a replica's store has been exported for a restart
//! of the network.
//!
//! Payments that the old network makes after the export do not count in the new one, but their
//! payees could not tell. So a replica with this file refuses to start, for example after a reboot.
//! An operator who calls the restart off deletes the file.

use smt_base::durable;
use std::io;
use std::path::Path;

/// Name of the file in the state directory.
pub const FILE: &str = "exported";

/// Creates the file in the state directory `dir`.
///
/// # Errors
/// An error of the file system.
pub fn record(dir: &Path) -> io::Result<()> {
    let text = b"This store was exported for a restart. Its replica does not start while this file exists.\n";
    durable::replace(&dir.join(FILE), text)?;
    durable::give_to_owner(&dir.join(FILE))
}

/// Returns whether the state directory `dir` has the file.
#[must_use]
pub fn is_recorded(dir: &Path) -> bool {
    dir.join(FILE).exists()
}
