//! Helpers that the `light` commands share for reading and rejecting proof files.

use smt_base::durable;
use smt_base::output::{Exit, Failure};
use smt_verify::PROOF_FILE_VERSION;
use std::path::Path;

pub(super) fn refused(error: impl std::fmt::Display) -> Failure {
    Failure::text(Exit::Failed, "proof_refused", error.to_string())
}

/// Reads a proof file without verifying it. Fails if the file is too large, or if its version is
/// newer than this release supports.
pub(super) fn read(file: &Path) -> Result<Vec<u8>, Failure> {
    let bytes = durable::read(file, smt_verify::FILE_BYTES_MAX)
        .map_err(|error| Failure::file(file, &error))?;
    match bytes.first() {
        // The version byte is all that identifies a proof file, so this may also be an unrelated
        // file.
        Some(found) if *found > PROOF_FILE_VERSION => Err(refused(format!(
            "{} is no proof file of version {PROOF_FILE_VERSION}. If it is one of version \
             {found}, install a newer release",
            file.display()
        ))),
        _ => Ok(bytes),
    }
}

/// Unwraps `path`, the Merkle path in the proof file `file`, or fails if the file has none.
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
