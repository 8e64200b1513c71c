//! Decodes arguments and encodes answers in CBOR for the built-in programs, such as the registry.

use super::failure::{invalid_arguments, refuse};
use ciborium::Value;
use serde::Serialize;
use serde::de::DeserializeOwned;
use smt_types::operation::{Failure, Outcome};

const ARRAY: usize = 0x80;

/// Decodes a method's arguments, which must be a CBOR array of exactly `count` items. No item may
/// be an array or a map. `usage` describes the expected arguments in the error.
///
/// The length and the nesting are limited up front. Without these limits, a caller could send
/// thousands of tiny items, and decoding them would take more time than the fuel for their bytes
/// covers.
pub(super) fn read<T: DeserializeOwned>(
    mut arguments: &[u8],
    count: usize,
    usage: &str,
) -> Result<T, Failure> {
    let has_count = arguments.first().is_some_and(|head| usize::from(*head) == ARRAY | count);
    let items =
        has_count.then(|| ciborium::de::from_reader_with_recursion_limit(&mut arguments, 1).ok());
    let items: Option<Vec<Value>> = items.flatten().filter(|_| arguments.is_empty());
    let read = items.and_then(|items| Value::Array(items).deserialized().ok());
    read.ok_or_else(|| invalid_arguments(format!("{usage}, as a CBOR array")))
}

pub(super) fn answer<T: Serialize + ?Sized>(value: &T) -> Outcome {
    let mut bytes = Vec::new();
    ciborium::into_writer(value, &mut bytes).map_err(unwritten)?;
    Ok(bytes)
}

/// Converts an error of the CBOR encoder into a failure with our own text (see `defect.rs`).
pub(super) fn unwritten(_: ciborium::ser::Error<std::io::Error>) -> Failure {
    refuse("unwritten", "the value cannot be encoded")
}
