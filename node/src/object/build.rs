//! Compiles a program for the `object` commands. This wraps `smt-compile`, and converts its errors.

use smt_base::output::{Exit, Failure, say};
use smt_compile::Trace;
use smt_ledger::objects::Description;
use std::path::Path;

/// Compiles the program in `folder`, and returns its WebAssembly module and the description of its
/// interface. Prints the compiler's messages and the warnings of `smt-compile`.
pub(super) fn compile_program(folder: &Path) -> Result<(Vec<u8>, Description), Failure> {
    compile_with_trace(folder, &mut Trace::default())
}

/// Does the same as [`compile_program`], and records the build's input files and compiler errors in
/// `trace`. `object dev` watches those files and displays the errors.
pub(super) fn compile_with_trace(
    folder: &Path,
    trace: &mut Trace,
) -> Result<(Vec<u8>, Description), Failure> {
    smt_compile::module(folder, trace, say)
        .map_err(|failure| Failure::text(Exit::Failed, &failure.kind, failure.text))
}
