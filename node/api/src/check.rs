//! Decodes and validates the parameters of an RPC request: first their types, and then further
//! rules such as ranges.

use crate::describe::names;
use crate::error::{ErrorKind, RpcError};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

/// The maximum number of JSON values in the parameters of a call. The longest list that any method
/// accepts has 1,024 items.
const VALUES_MAX: usize = 4_096;

const TEXT_BYTES_MAX: usize = 4_096;

/// The parameter with the arguments of an object's method.
pub(crate) const ARGUMENTS: &str = "arguments";

/// Its name in the OpenRPC document, which requests may use too.
pub(crate) const ARGUMENTS_ALIAS: &str = "args";

/// The parameters of a request, which may have rules that their types do not express.
pub trait Check {
    /// Checks that each parameter is within its range.
    ///
    /// # Errors
    /// A message with the parameter, its value and the range. It is returned as `invalid_params`.
    fn check(&self) -> Result<(), String> {
        Ok(())
    }
}

/// Decodes parameters from their JSON text, and checks them. Time and memory stay proportional to
/// the length of the text.
///
/// # Errors
/// `invalid_params` or `malformed_json`.
pub fn decode<P: Check + DeserializeOwned>(params: &str) -> Result<P, RpcError> {
    check_shape(params)?;
    // Try the fast path only if the text is a JSON object, because serde would also accept an array
    // as the struct's fields in order. Any other text, and any failure, takes the slow path, which
    // gives better errors.
    let request = match params.starts_with('{').then(|| serde_json::from_str::<P>(params)) {
        Some(Ok(request)) => request,
        _ => decode_named(parse_object(params)?)?,
    };
    request.check().map_err(|text| RpcError::new(ErrorKind::InvalidParams, text))?;
    Ok(request)
}

/// Scans the JSON text and refuses parameters with too many values, or with a long string that is
/// not hex.
///
/// No method accepts such parameters, so they would be refused anyway, but parsing them first would
/// be expensive. Many tiny values take a hundred times as much memory when parsed as their text
/// does. A long string would be quoted whole in the decoder's error, with up to six bytes for each
/// character.
pub(crate) fn check_shape(params: &str) -> Result<(), RpcError> {
    if params.len() <= TEXT_BYTES_MAX {
        return Ok(());
    }
    let (mut values, mut bytes) = (0usize, params.as_bytes().iter());
    while let Some(byte) = bytes.next() {
        match byte {
            b',' | b'[' | b'{' if values >= VALUES_MAX => {
                let text = format!("params has more than {VALUES_MAX} values");
                return Err(RpcError::new(ErrorKind::InvalidParams, text));
            }
            b',' | b'[' | b'{' => values = values.saturating_add(1),
            b'"' => check_string(&mut bytes)?,
            _ => {}
        }
    }
    Ok(())
}

/// Advances `bytes` from just after a JSON string's opening quote to just after its closing quote.
/// Refuses a long string unless it looks like hex, meaning that it has only ASCII letters and
/// digits.
fn check_string(bytes: &mut std::slice::Iter<'_, u8>) -> Result<(), RpcError> {
    let text = bytes.as_slice();
    // Find the closing quote first, and check the characters only if the string is long, which is
    // rare. That check is slow, because the processor cannot predict whether the next hex digit is
    // a letter.
    while bytes.find(|byte| matches!(byte, b'"' | b'\\')) == Some(&b'\\') {
        bytes.next();
    }
    let text = text.get(..text.len().saturating_sub(bytes.len())).unwrap_or_default();
    if text.len() <= TEXT_BYTES_MAX
        || text.strip_suffix(b"\"").unwrap_or(text).iter().all(u8::is_ascii_alphanumeric)
    {
        return Ok(());
    }
    Err(RpcError::new(
        ErrorKind::InvalidParams,
        format!("a string of more than {TEXT_BYTES_MAX} bytes must be hex"),
    ))
}

fn parse_object(params: &str) -> Result<Value, RpcError> {
    let malformed = |error| {
        RpcError::new(ErrorKind::MalformedJson, format!("the request is not JSON: {error}"))
    };
    match serde_json::from_str(params).map_err(malformed)? {
        Value::Object(mut named) => {
            if !named.contains_key(ARGUMENTS)
                && let Some(value) = named.remove(ARGUMENTS_ALIAS)
            {
                named.insert(ARGUMENTS.into(), value);
            }
            Ok(named.into())
        }
        Value::Null => Ok(json!({})),
        _ => Err(RpcError::new(ErrorKind::InvalidParams, "params must be an object or an array")),
    }
}

/// Decodes an object of parameters, and names the invalid parameter if that fails. Tracking where
/// an error occurs is slow, so call this only after plain decoding has failed.
///
/// # Errors
/// `invalid_params`. The message begins with the first parameter whose value is invalid, if there
/// is one.
pub fn decode_named<P: DeserializeOwned>(mut named: Value) -> Result<P, RpcError> {
    let decode = |params: &Value| serde_path_to_error::deserialize::<_, P>(params);
    let text = match decode(&named) {
        Ok(request) => return Ok(request),
        Err(error) => error.into_inner().to_string(),
    };
    // Find the invalid parameter by decoding each parameter alone. Decoding can then fail for a
    // valid parameter too, because the others are missing, but such an error has no path to a
    // field.
    let culprit = names::<P>().iter().find_map(|name| {
        let alone = Value::from_iter([(*name, named.get_mut(name)?.take())]);
        let error = decode(&alone).err().filter(|error| error.path().iter().next().is_some())?;
        Some((format!("{name}: "), error.into_inner().to_string()))
    });
    let (field, text) = culprit.unwrap_or((String::new(), text));
    Err(RpcError::new(ErrorKind::InvalidParams, format!("{field}{text}")))
}
