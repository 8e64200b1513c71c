//! Compiles a program for the `object` commands.

use smt_base::output::{Exit, Failure, say};
use smt_compile::Trace;
use smt_ledger::objects::Description;
use std::path::Path;

/// Compiles the program in `folder`, and returns its module with its description.
pub fn compile_program(folder: &Path) -> Result<(Vec<u8>, Description), Failure> {
    compile_with_trace(folder, &mut Trace::default())
}

/// Compiles like [`compile_program`], and records the build's input files and compiler errors in
/// `trace`.
pub(crate) fn compile_with_trace(
    folder: &Path,
    trace: &mut Trace,
) -> Result<(Vec<u8>, Description), Failure> {
    smt_compile::module(folder, trace, say)
        .map_err(|failure| Failure::text(Exit::Failed, &failure.kind, failure.text))
}
