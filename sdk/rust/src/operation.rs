//! The types in which an application receives an object's past operations and their events.

use crate::error::{check, digest_field, field, hex_field, list_field, optional_field, unreadable};
use crate::{Address, Cbor, Result};
use serde_json::Value;

/// An operation that has run, according to the endpoint.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Operation {
    /// The operation's id, in hex.
    pub id: String,
    /// The operation's position in the shard's log.
    pub ordinal: u64,
    /// What caused the operation.
    pub origin: Origin,
    /// The account or object that signed the operation, paid, or sent the message. For a scheduled
    /// call, this is the object itself.
    pub caller: Address,
    /// The operation's sequence number. Signed calls are numbered within their caller's
    /// [lane](smt_types::operation::LaneId), and all other operations within the object's queue.
    pub seq: u64,
    /// The method's id.
    pub method: u32,
    /// The arguments, as a CBOR array.
    pub arguments: Vec<u8>,
    /// The operation's time, in milliseconds since 1970.
    pub time: u64,
    /// The answer in CBOR, or the error if the operation failed and changed nothing.
    pub answer: Result<Vec<u8>>,
    /// The events that the operation emitted, in order.
    pub events: Vec<Emitted>,
    /// The lines that the operation logged.
    pub log: Vec<String>,
    /// The amount of the payment that caused the operation, or 0.
    pub amount: u64,
    /// The payments and messages that the operation sent, in order.
    pub sent: Vec<Sent>,
    /// The gas that the operation cost, which is 0 on a network without prices.
    pub gas: u64,
}

/// What has caused an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Origin {
    /// A call that its caller has signed.
    Signed,
    /// A payment that names no method.
    Payment,
    /// A call that an object has sent, or that a key has sent with money.
    Message,
    /// The reply to one of the object's own messages.
    Reply,
    /// Another object has called or created this object directly, as part of its own operation. The
    /// `Operation` then has this object's events, but neither arguments nor an answer.
    Call,
    /// A call that the object has scheduled.
    Schedule,
}

/// An event that an operation has emitted, as untyped CBOR.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Emitted {
    /// The object that emitted the event: the operation's own object, or one that it called.
    pub object: Address,
    /// The event's name.
    pub name: String,
    /// The event's decoded value, or `None` if it is not valid CBOR.
    pub value: Option<Cbor>,
    /// The event's value, as the program encoded it.
    pub bytes: Vec<u8>,
}

/// An event whose value has been decoded as a `T`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Event<T> {
    /// What the program has emitted.
    pub value: T,
    /// The ordinal of the operation that emitted the event. All events of one operation share it.
    pub ordinal: u64,
    /// The caller of the operation that emitted the event.
    pub caller: Address,
}

/// A payment or message that an object has sent.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Sent {
    /// The id under which account histories list the payment or message, in hex.
    pub id: String,
    /// The sender: the operation's own object, or one that it called.
    pub from: Address,
    /// The payee, or the object that gets the message.
    pub to: Address,
    /// The amount that was sent, in base units.
    pub amount: u64,
    /// The method that a message calls.
    pub method: Option<u32>,
    /// Whether this is a reply to a payment or message that the object received.
    pub reply: bool,
}

impl Operation {
    pub(crate) fn read(record: &Value) -> Result<Operation> {
        Ok(Operation {
            id: digest_field(record, "id")?.to_hex(),
            ordinal: field(record, "ordinal")?,
            origin: serde::Deserialize::deserialize(&record["origin"])
                .map_err(|_| unreadable("origin"))?,
            caller: field(record, "caller")?,
            seq: field(record, "seq")?,
            method: field(record, "method")?,
            arguments: hex_field(record, "arguments")?,
            time: field::<u64>(record, "time_us")? / 1_000,
            answer: read_answer(record)?,
            events: list_field(record, "events", read_event)?,
            log: list_field(record, "log", |line| {
                line.as_str().map(str::to_owned).ok_or_else(|| unreadable("log"))
            })?,
            amount: optional_field(record, "amount")?.unwrap_or(0),
            sent: list_field(record, "sent", read_sent)?,
            gas: optional_field(record, "gas")?.unwrap_or(0),
        })
    }
}

/// Parses a method's answer from an operation's JSON or from a subscription's notification. The
/// inner error is the method's failure. The outer error means that the endpoint's message is
/// malformed.
pub(crate) fn read_answer(record: &Value) -> Result<Result<Vec<u8>>> {
    match check(record) {
        Ok(()) => hex_field(record, "answer").map(Ok),
        Err(error) if error.is(&["bad_reply"]) => Err(error),
        Err(error) => Ok(Err(error)),
    }
}

fn read_event(event: &Value) -> Result<Emitted> {
    let bytes = hex_field(event, "value")?;
    let value = ciborium::from_reader(bytes.as_slice()).ok();
    Ok(Emitted { object: field(event, "object")?, name: field(event, "name")?, value, bytes })
}

fn read_sent(sent: &Value) -> Result<Sent> {
    Ok(Sent {
        id: digest_field(sent, "id")?.to_hex(),
        from: field(sent, "from")?,
        to: field(sent, "to")?,
        amount: field(sent, "amount")?,
        method: optional_field(sent, "method")?,
        reply: sent["reply"] == true,
    })
}
