//! What the commands share: reading proof files and hashes, and refusing them.

use smt_base::durable;
use smt_base::output::{Exit, Failure};
use smt_verify::PROOF_FILE_VERSION;
use std::path::Path;

pub(super) fn refused(error: impl std::fmt::Display) -> Failure {
    Failure::text(Exit::Failed, "proof_refused", error.to_string())
}

pub(super) fn read(file: &Path) -> Result<Vec<u8>, Failure> {
    let bytes = durable::read(file, smt_verify::FILE_BYTES_MAX)
        .map_err(|error| Failure::file(file, &error))?;
    match bytes.first() {
        // Only this byte marks a proof file, so any other file may end up here too.
        Some(found) if *found > PROOF_FILE_VERSION => Err(refused(format!(
            "{} is no proof file of version {PROOF_FILE_VERSION}. If it is one of version \
             {found}, install a newer release",
            file.display()
        ))),
        _ => Ok(bytes),
    }
}

/// Demands that `file` has a path: only then does it show the state of a shard.
pub(super) fn path_of(
    file: &Path,
    path: Option<smt_verify::Path>,
) -> Result<smt_verify::Path, Failure> {
    path.ok_or_else(|| {
        refused(format!(
            "{} shows no account, payment or object; fetch it with --account, --payment or \
             --object",
            file.display()
        ))
    })
}
