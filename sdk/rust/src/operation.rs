//! Operations that have run, and their events.

use crate::error::{check, digest_field, field, hex_field, list_field, optional_field, unreadable};
use crate::{Address, Cbor, Result};
use serde_json::Value;

/// An operation that has run, according to the endpoint.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Operation {
    /// Its id, in hex.
    pub id: String,
    /// Its number in the log of the shard.
    pub ordinal: u64,
    /// What has caused it.
    pub origin: Origin,
    /// Who has signed it, paid, or sent the message. For a scheduled call, the object itself.
    pub caller: Address,
    /// Its number in its lane, or in the object's queue if nobody has signed it.
    pub seq: u64,
    /// The method's id.
    pub method: u32,
    /// A CBOR array.
    pub arguments: Vec<u8>,
    /// Milliseconds since 1970.
    pub time: u64,
    /// The answer in CBOR, or why it has changed nothing.
    pub answer: Result<Vec<u8>>,
    /// The events that it has emitted, in order.
    pub events: Vec<Emitted>,
    /// The lines that it has logged.
    pub log: Vec<String>,
    /// The amount of the payment that has caused it, or 0.
    pub amount: u64,
    /// The payments and messages that it has sent, in order.
    pub sent: Vec<Sent>,
    /// The gas that it has cost; 0 without prices.
    pub gas: u64,
}

/// What has caused an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Origin {
    /// A caller has signed it.
    Signed,
    /// A payment that names no method.
    Payment,
    /// A call that an object has sent, or that a key has sent with money.
    Message,
    /// The reply to one of the object's own messages.
    Reply,
    /// An operation of another object has called this one, or has created it. The record has this
    /// object's events, but neither arguments nor an answer.
    Call,
    /// The object has scheduled it.
    Schedule,
}

/// An event of an operation, of any type.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Emitted {
    /// The object that has emitted it: that of the operation, or one that it has called.
    pub object: Address,
    /// Its name.
    pub name: String,
    /// Its value, or `None` if the program has emitted something that is no CBOR.
    pub value: Option<Cbor>,
    /// Its value as the program has encoded it.
    pub bytes: Vec<u8>,
}

/// An event of a known type.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Event<T> {
    /// What the program has emitted.
    pub value: T,
    /// The ordinal of its operation. All events of one operation have the same.
    pub ordinal: u64,
    /// The caller of its operation.
    pub caller: Address,
}

/// A payment or message that an object has sent.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Sent {
    /// Its id in account histories, in hex.
    pub id: String,
    /// The operation's object, or one that it has called.
    pub from: Address,
    /// The payee, or the object that gets the message.
    pub to: Address,
    /// The money that goes with it.
    pub amount: u64,
    /// The method that a message calls.
    pub method: Option<u32>,
    /// Whether it replies to a payment or message that the object has received.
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

/// The answer in a record or an event. The inner error is the method's, the outer one the
/// endpoint's.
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
