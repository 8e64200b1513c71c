//! What the commands share: reading proof files and hashes, and refusing them.

use smt_base::durable;
use smt_base::output::{Exit, Failure};
use std::path::Path;

pub(super) fn refused(error: impl std::fmt::Display) -> Failure {
    Failure::text(Exit::Failed, "proof_refused", error.to_string())
}

pub(super) fn read(file: &Path) -> Result<Vec<u8>, Failure> {
    durable::read(file, smt_verify::FILE_BYTES_MAX).map_err(|error| Failure::file(file, &error))
}

/// Demands that `file` has a path: only then does it show the state of a shard.
pub(super) fn path_of(file: &Path, path: Option<smt_verify::Path>) -> Result<smt_verify::Path, Failure> {
    path.ok_or_else(|| {
        refused(format!(
            "{} shows no account, payment or object; fetch it with --account, --payment or --object",
            file.display()
        ))
    })
}
