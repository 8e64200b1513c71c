//! Decodes arguments and encodes answers in CBOR, for the built-in programs.

use super::failure::{invalid_arguments, refuse};
use ciborium::Value;
use serde::Serialize;
use serde::de::DeserializeOwned;
use smt_types::operation::{Failure, Outcome};

/// The CBOR head byte of an array. A length of up to 23 goes into its low bits.
const ARRAY: usize = 0x80;

/// Decodes a CBOR array of exactly `count` items, none of which is an array or map. Any other input
/// is refused before it is decoded, because decoding thousands of tiny items would take more time
/// than the fuel for their bytes covers.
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

pub(super) fn unwritten(error: ciborium::ser::Error<std::io::Error>) -> Failure {
    refuse("unwritten", error.to_string())
}
