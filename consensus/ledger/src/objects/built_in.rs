//! Decodes arguments and encodes answers in CBOR, for the built-in programs.

use super::failure::{invalid_arguments, refuse};
use ciborium::Value;
use serde::Serialize;
use serde::de::DeserializeOwned;
use smt_types::operation::{Failure, Outcome};

/// Reads a CBOR array of `count` items.
pub(super) fn read<T: DeserializeOwned>(mut arguments: &[u8], count: usize, usage: &str) -> Result<T, Failure> {
    let items: Option<Vec<Value>> = ciborium::from_reader(&mut arguments).ok();
    let items = items.filter(|items| items.len() == count && arguments.is_empty());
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
