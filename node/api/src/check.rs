//! Checks a request: the types of its parameters, and the rules beyond them.

use crate::describe::names;
use crate::error::{ErrorKind, RpcError};
use crate::wire::BAD_ENCODING;
use serde::de::DeserializeOwned;
use serde_json::Value;

/// A request with rules beyond its types.
pub trait Check {
    /// Checks the ranges.
    ///
    /// # Errors
    /// A message with the parameter, its value and the range. It is returned as `invalid_params`.
    fn check(&self) -> Result<(), String> {
        Ok(())
    }
}

/// Decodes an object of parameters. It tracks paths, which is slow, so call it only after plain decoding has failed.
///
/// # Errors
/// `invalid_params` or `bad_encoding`. The message begins with the first parameter whose value is invalid, if there is one.
pub fn decode_named<P: DeserializeOwned>(mut named: Value) -> Result<P, RpcError> {
    let decode = |params: &Value| serde_path_to_error::deserialize::<_, P>(params);
    let text = match decode(&named) {
        Ok(request) => return Ok(request),
        Err(error) => error.into_inner().to_string(),
    };
    // Each parameter is decoded alone. An error without a path only reports that the others are missing.
    let culprit = names::<P>().iter().find(|name| {
        let alone = named.get_mut(name).map(|value| Value::from_iter([(**name, value.take())]));
        alone.is_some_and(|alone| decode(&alone).is_err_and(|error| error.path().iter().next().is_some()))
    });
    let field = culprit.map(|name| format!("{name}: ")).unwrap_or_default();
    Err(match text.strip_prefix(BAD_ENCODING) {
        Some(text) => RpcError::new(ErrorKind::BadEncoding, format!("{field}{text}")),
        None => RpcError::new(ErrorKind::InvalidParams, format!("{field}{text}")),
    })
}
