//! Compiles a program for a command, with `smt-compile`.

use smt_base::output::{Exit, Failure, say};
use smt_compile::Trace;
use smt_ledger::objects::Description;
use std::path::Path;

/// Compiles the program in `folder`, and returns its module and description. Prints the compiler's
/// messages and our own warnings.
pub(super) fn described(folder: &Path) -> Result<(Vec<u8>, Description), Failure> {
    described_with_trace(folder, &mut Trace::default())
}

/// Does the same as [`described`], and updates `trace`.
pub(super) fn described_with_trace(
    folder: &Path,
    trace: &mut Trace,
) -> Result<(Vec<u8>, Description), Failure> {
    smt_compile::module(folder, trace, say)
        .map_err(|failure| Failure::text(Exit::Failed, &failure.kind, failure.text))
}
