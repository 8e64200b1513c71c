//! What a target answers.

use smt_types::Canonical;
use std::fmt::Display;

/// How far an input has come: taken, or why not. Its words tell inputs apart, its numbers do not.
pub type Answer = Result<String, String>;

pub(crate) fn text(error: impl Display) -> String {
    error.to_string()
}

/// Reads a value and holds its bytes against those it would be written as.
pub(crate) fn exact<T: Canonical>(bytes: &[u8], max: usize) -> Result<T, String> {
    let value = T::from_bytes(bytes, max).map_err(text)?;
    assert!(value.to_bytes() == bytes, "one value has two byte forms");
    Ok(value)
}
