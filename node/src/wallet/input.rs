//! Reads the files that the wallet's commands take as arguments.

use smt_base::durable;
use smt_base::output::Failure;
use std::io;
use std::path::Path;

/// Reads at most `max` bytes from a file, or from standard input if `path` is `-`.
pub(super) fn read_input(path: &Path, max: usize) -> Result<Vec<u8>, Failure> {
    let read = if path == Path::new("-") {
        durable::read_from(io::stdin().lock(), max)
    } else {
        durable::read(path, max)
    };
    read.map_err(|error| Failure::file(path, &error))
}
