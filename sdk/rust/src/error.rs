//! The client library's error type, and helpers that extract errors and fields from a node's JSON
//! replies. Replies are untrusted, so a malformed field yields the error `bad_reply`.

use serde_json::Value;
use std::collections::BTreeMap;
use std::str::FromStr;

/// The maximum number of characters that an error keeps of each text from the endpoint.
const TEXT_CHARACTERS_MAX: usize = 2_000;

/// The maximum number of details that an error keeps.
const DETAILS_MAX: usize = 32;

/// The result of a call.
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// The error of a failed call.
#[derive(Clone, Debug, Default, PartialEq, Eq, thiserror::Error)]
#[error("{message} ({kind})")]
pub struct Error {
    /// The machine-readable kind, which your code should match on. If [`refused`](Self::refused) is
    /// set, the program chose it. Otherwise it comes from the node or from this client.
    pub kind: String,
    /// A description for people.
    pub message: String,
    /// Whether the same call can succeed later.
    pub retryable: bool,
    /// Whether the object's program refused the call, and so chose the kind.
    pub refused: bool,
    /// Machine-readable details. If the operation has run, they include its `ordinal`.
    pub details: BTreeMap<String, String>,
    /// If the error concerns a payment, the stage that it has reached, such as `certified`.
    pub stage: Option<String>,
}

impl Error {
    /// Creates an error that is not retryable.
    pub fn new(kind: &str, message: impl Into<String>) -> Error {
        Error { kind: kind.into(), message: message.into(), ..Error::default() }
    }

    /// Returns whether this is an error of the node or of this client with one of these kinds. An
    /// error from an object's program never matches, because a program can choose any kind.
    pub fn is(&self, kinds: &[&str]) -> bool {
        !self.refused && kinds.contains(&self.kind.as_str())
    }

    /// Creates an error that is retryable.
    pub(crate) fn transient(kind: &str, message: impl Into<String>) -> Error {
        Error { retryable: true, ..Error::new(kind, message) }
    }

    /// Returns the detail called `name`, if it is present and is a number.
    pub(crate) fn number(&self, name: &str) -> Option<u64> {
        self.details.get(name)?.parse().ok()
    }
}

/// Fails with the error that a JSON-RPC reply or a subscription's event carries, if any. Truncates
/// the error's texts and details to their limits.
///
/// The detail `refusal` means that an object's program has returned the error. That detail then
/// becomes the kind, and the error is not retryable.
pub(crate) fn check(reply: &Value) -> Result<()> {
    let Some(error) = reply.get("error") else { return Ok(()) };
    let shorten = |text: &str| text.chars().take(TEXT_CHARACTERS_MAX).collect::<String>();
    let (text, data) = (|value: &Value| value.as_str().map(shorten), &error["data"]);
    let (Some(kind), Some(message), Some(retryable)) =
        (text(&data["kind"]), text(&error["message"]), data["retryable"].as_bool())
    else {
        return Err(unreadable("error"));
    };
    let details = data["details"].as_object().into_iter().flatten().take(DETAILS_MAX);
    let details = details.filter_map(|(name, value)| Some((shorten(name), text(value)?))).collect();
    let refusal = text(&data["details"]["refusal"]);
    Err(Error {
        retryable: retryable && refusal.is_none(),
        refused: refusal.is_some(),
        kind: refusal.unwrap_or(kind),
        message,
        details,
        stage: text(&data["stage"]),
    })
}

/// Parses the field `name` of a reply, which may be a JSON string or number.
pub(crate) fn field<T: FromStr>(reply: &Value, name: &str) -> Result<T> {
    let found = match &reply[name] {
        Value::String(text) => text.parse().ok(),
        Value::Number(number) => number.to_string().parse().ok(),
        _ => None,
    };
    found.ok_or_else(|| unreadable(name))
}

/// Reads a field that may be absent.
pub(crate) fn optional_field<T: FromStr>(reply: &Value, name: &str) -> Result<Option<T>> {
    reply.get(name).map(|_| field(reply, name)).transpose()
}

/// Parses each item of the list in the field `name` with `read`. A missing field counts as an empty
/// list.
pub(crate) fn list_field<T>(
    reply: &Value,
    name: &str,
    read: impl Fn(&Value) -> Result<T>,
) -> Result<Vec<T>> {
    let Some(list) = reply.get(name) else { return Ok(Vec::new()) };
    list.as_array().ok_or_else(|| unreadable(name))?.iter().map(read).collect()
}

pub(crate) fn hex_field(reply: &Value, name: &str) -> Result<Vec<u8>> {
    reply[name].as_str().and_then(|text| hex::decode(text).ok()).ok_or_else(|| unreadable(name))
}

pub(crate) fn digest_field(reply: &Value, name: &str) -> Result<smt_types::Digest> {
    reply[name].as_str().and_then(smt_types::Digest::from_hex).ok_or_else(|| unreadable(name))
}

/// Returns the error for a reply that no honest node sends. The client then retries at the next
/// endpoint.
pub(crate) fn bad_reply(why: impl Into<String>) -> Error {
    Error::transient("bad_reply", why)
}

/// Returns the error for a reply whose field `name` is missing or malformed.
pub(crate) fn unreadable(name: &str) -> Error {
    bad_reply(format!("the endpoint's reply has no valid `{name}`"))
}
