//! Errors, and the reading of a node's replies.

use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;
use std::str::FromStr;

/// The result of a call.
pub type Result<T> = std::result::Result<T, Error>;

/// A call has failed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, thiserror::Error)]
#[error("{message} ({kind})")]
#[serde(default)]
pub struct Error {
    /// Act on this: the program's own word, or one of the node or of this client.
    pub kind: String,
    /// For people.
    pub message: String,
    /// The same call can succeed later.
    pub retryable: bool,
    /// Values for programs. An operation that has run names its `ordinal`.
    pub details: BTreeMap<String, String>,
    /// The stage that a payment has reached.
    pub stage: Option<String>,
}

impl Error {
    /// An error that is not retryable.
    pub fn new(kind: &str, message: impl Into<String>) -> Error {
        Error { kind: kind.into(), message: message.into(), ..Error::default() }
    }

    pub(crate) fn passing(kind: &str, message: impl Into<String>) -> Error {
        Error { retryable: true, ..Error::new(kind, message) }
    }

    /// Whether it has one of these kinds. A program's own word does not count.
    pub(crate) fn is(&self, kinds: &[&str]) -> bool {
        kinds.contains(&self.kind.as_str()) && !self.details.contains_key("refusal")
    }

    pub(crate) fn number(&self, name: &str) -> Option<u64> {
        self.details.get(name)?.parse().ok()
    }
}

/// Fails if a reply or an event carries an error.
pub(crate) fn check(reply: &Value) -> Result<()> {
    let Some(error) = reply.get("error") else { return Ok(()) };
    let data = Error::deserialize(&error["data"]).unwrap_or_else(|_| Error::new("internal", ""));
    let kind = data.details.get("refusal").unwrap_or(&data.kind).clone();
    Err(Error { kind, message: field(error, "message")?, ..data })
}

/// Reads a text or a number of a reply.
pub(crate) fn field<T: FromStr>(reply: &Value, name: &str) -> Result<T> {
    let found = match &reply[name] {
        Value::String(text) => text.parse().ok(),
        Value::Number(number) => number.to_string().parse().ok(),
        _ => None,
    };
    found.ok_or_else(|| unreadable(name))
}

pub(crate) fn hex_field(reply: &Value, name: &str) -> Result<Vec<u8>> {
    hex::decode(field::<String>(reply, name)?).map_err(|_| unreadable(name))
}

pub(crate) fn unreadable(name: &str) -> Error {
    Error::new("unexpected_answer", format!("the node's reply has no valid `{name}`"))
}
