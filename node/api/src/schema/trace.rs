//! The request and the reply of `smt_getTrace`. The field comments appear in the book's reference.

use super::objects::Refusal;
use crate::wire::{AddressText, Decimal, Hex32, ShardWord};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The maximum number of steps in a trace.
pub const TRACE_STEPS_MAX: usize = 256;

/// The maximum number of messages in a trace that each follow from the one before. Each costs the
/// endpoint a round trip to another shard.
pub const TRACE_DEPTH_MAX: usize = 32;

/// Request of `smt_getTrace`. Give either `id` or `ordinal`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TraceQuery {
    /// The address of the object at which the call has run.
    pub object: AddressText,
    /// The id of the operation, or of the payment or message that has caused it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id: Option<Hex32>,
    /// The operation's number in the log of the object's shard.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ordinal: Option<Decimal<u64>>,
}

/// All that a call has caused so far: its payments and messages, their replies, and whatever those
/// have sent in turn. Scheduled calls are no part of it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Trace {
    /// Whether there is more to wait for.
    pub progress: TraceProgress,
    /// The call's own failure, or else the first refusal among the steps. A closed network gives
    /// only its `kind`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refusal: Option<Refusal>,
    /// The steps, each after its parent. A closed network lists none.
    pub steps: Vec<TraceStep>,
}

/// How far a trace has got.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum TraceProgress {
    /// Some step has no outcome yet.
    Pending,
    /// Every step has its outcome.
    Complete,
    /// The trace has more than 256 steps, or a chain of more than 32 messages, so some outcomes are
    /// left out. Ask for the traces of single steps.
    TooLong,
}

/// A payment, a message, or a reply that calls a method.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TraceStep {
    /// The id of the payment, message or reply.
    pub id: Hex32,
    /// The id of the step that has caused this one. Absent if the call itself has.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub parent: Option<Hex32>,
    /// Whether this is a reply.
    pub reply: bool,
    /// The account or object that gets it.
    pub to: AddressText,
    /// The shard of `to`.
    pub shard: ShardWord,
    /// The money that a payment or message carries, in base units. It is 0 for a reply.
    pub amount: Decimal<u64>,
    /// The id of the method that it calls, if that is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub method: Option<u32>,
    /// Whether its outcome is known. It is not while the step is on its way, and no longer once its
    /// shard has pruned it.
    pub done: bool,
    /// Why a message was refused, or why a reply method has failed at its first run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refusal: Option<Refusal>,
    /// The ordinal of the operation that has run it, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ordinal: Option<Decimal<u64>>,
}
