//! The client library's error type, and helpers that extract errors and fields from a node's JSON
//! replies. Replies are untrusted, so a malformed field yields the error `bad_reply`.

use crate::{Payment, Refusal, RequestId};
use serde_json::Value;
use smt_types::Canonical;
use std::collections::BTreeMap;
use std::str::FromStr;

/// The maximum number of characters that an error keeps of each text from the endpoint.
const TEXT_CHARACTERS_MAX: usize = 2_000;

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
    /// Whether it is proven that the payment or call can never happen, or that an object has
    /// refused it for good. An endpoint's word never makes an error final. After any other error,
    /// keep the request id.
    pub is_final: bool,
    /// Whether the object's program refused the call, and so chose the kind.
    pub refused: bool,
    /// Machine-readable details. If the operation has run, they include its `ordinal`.
    pub details: BTreeMap<String, String>,
    /// If the error concerns a payment, the stage that it has reached, such as `certified`.
    pub stage: Option<String>,
    /// The verified payment that has used the request id, if the error comes from one.
    pub payment: Option<Box<Payment>>,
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

    pub(crate) fn transient(kind: &str, message: impl Into<String>) -> Error {
        Error { retryable: true, ..Error::new(kind, message) }
    }

    pub(crate) fn proven(kind: &str, message: impl Into<String>) -> Error {
        Error { is_final: true, ..Error::new(kind, message) }
    }

    /// Creates the error for a request that has got no answer. `cause` is the last attempt's error.
    pub(crate) fn outcome_unknown(cause: Error) -> Error {
        let error = Error::transient("outcome_unknown", format!("the outcome is unknown: {cause}"));
        Error { stage: cause.stage, details: cause.details, ..error }
            .with("cause", cause.kind)
            .with("reason", cause.message)
    }

    /// Adds the id of the request that has failed, and whether this call has signed an attempt.
    pub(crate) fn of_request(mut self, id: Option<RequestId>, is_signed: bool) -> Error {
        if self.is(&["outcome_unknown"]) {
            let is_offline = |kind: &&String| {
                ["closed", "unreachable", "wrong_network"].contains(&kind.as_str())
            };
            match self.details.get("cause").filter(is_offline) {
                Some(kind) if !is_signed && self.payment.is_none() => self.kind.clone_from(kind),
                _ => {}
            }
            self.message.push_str(". Repeat with the same id, or cancel it if it is a payment's");
        }
        self.details.extend(id.map(|id| ("request_id".into(), id.to_string())));
        self.with("signed", is_signed)
    }

    /// Adds the verified payment that has used the request id.
    pub(crate) fn with_payment(self, payment: Payment) -> Error {
        let error = self.with("id", &payment.id).with("seq", payment.seq);
        Error { payment: Some(payment.into()), ..error }
    }

    pub(crate) fn with(mut self, name: &str, value: impl ToString) -> Error {
        self.details.insert(name.into(), value.to_string());
        self
    }

    pub(crate) fn number(&self, name: &str) -> Option<u64> {
        self.details.get(name)?.parse().ok()
    }
}

impl From<Refusal> for Error {
    fn from(Refusal { kind, text }: Refusal) -> Error {
        Error { refused: true, ..Error::new(&kind, text) }
    }
}

/// Fails with the error that a JSON-RPC reply or a subscription's event carries, if any. Truncates
/// the error's texts and details to their limits.
///
/// The detail `refusal` means that an object's program has returned the error. That detail then
/// becomes the kind, and the error is not retryable.
pub(crate) fn check(reply: &Value) -> Result<()> {
    let Some(error) = reply.get("error") else { return Ok(()) };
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
        ..Error::default()
    })
}

pub(crate) fn shorten(text: &str) -> String {
    text.chars().take(TEXT_CHARACTERS_MAX).collect()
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

pub(crate) fn list<'a>(reply: &'a Value, name: &str, max: usize) -> Result<&'a [Value]> {
    let items = reply[name].as_array().filter(|items| items.len() <= max);
    items.map(Vec::as_slice).ok_or_else(|| unreadable(name))
}

/// Decodes a value from the hex of its canonical bytes. Fails if there are more than `max` bytes.
/// `name` is the field's name, for the error message.
pub(crate) fn decode<T: Canonical>(text: &Value, name: &str, max: usize) -> Result<T> {
    let bytes = text.as_str().and_then(|text| hex::decode(text).ok());
    bytes.and_then(|bytes| T::from_bytes(&bytes, max).ok()).ok_or_else(|| unreadable(name))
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

pub(crate) fn unreadable(name: &str) -> Error {
    bad_reply(format!("the endpoint's reply has no valid `{name}`"))
}
