//! The request and reply of `smt_getEpochs`, with which an indexer copies everything that a shard
//! has decided into its own database.
//!
//! The reply has one flat row for each payment, credit, void seq, operation and event. `smt-node
//! archive export` writes the same rows.

use crate::wire::{AddressText, Decimal, Hex32, HexBytes, SafeText, ShardWord, Uuid};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Request of `smt_getEpochs`. Without `cursor`, `shard` and `epoch`, the reply has no rows, and
/// its `next` has a cursor for each shard with which the network was founded.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct EpochsQuery {
    /// A cursor from the `next` of an earlier reply.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<String>,
    /// The shard to begin with in place of a cursor, together with `epoch`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shard: Option<ShardWord>,
    /// The epoch to begin with, from 1 on. Never continue with an epoch that you have stored,
    /// because a restarted network counts its epochs anew.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub epoch: Option<Decimal<u64>>,
    /// How long to wait if the shard has nothing new, in milliseconds. The reply has no rows after
    /// that time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timeout_ms: Option<u32>,
}

/// Reply of `smt_getEpochs`. Each list is in the order of the epochs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct EpochRows {
    /// The payments that accounts and objects of this shard have made.
    pub payments: Vec<PaymentRow>,
    /// The payments that have arrived from other shards. Each is also among the `payments` of its
    /// payer's shard, with the same id.
    pub credits: Vec<PaymentRow>,
    /// The seqs that were skipped without a payment.
    pub voids: Vec<VoidRow>,
    /// The operations that have run.
    pub operations: Vec<OperationRow>,
    /// The events that the operations have emitted.
    pub events: Vec<EventRow>,
    /// The cursors that replace the request's. Continue with each of them. There are several if a
    /// restart has split the shard.
    pub next: Vec<String>,
}

/// Who has made a payment, and why.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum PaymentKind {
    /// The owner of a key has signed the payment.
    Signed,
    /// An object's program has sent the payment.
    Object,
    /// An object's reply to a payment that has taken effect. Its amount is usually 0.
    Answer,
    /// An object's reply to a payment that has had no effect. It returns the money.
    Refusal,
    /// A restart has taken the amount from the account, which is both payer and payee.
    AdjustedDown,
    /// A restart has given the amount to the account, which is both payer and payee.
    AdjustedUp,
}

/// A payment as one shard has recorded it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PaymentRow {
    /// The number of the network. It changes with each restart, after which epochs begin anew.
    pub network: u32,
    /// The shard that has recorded the payment.
    pub shard: ShardWord,
    /// The epoch of the cut that recorded the payment.
    pub epoch: Decimal<u64>,
    /// The time of the cut that recorded the payment, in RFC 3339 and UTC.
    pub time: String,
    /// The payment's id.
    pub id: Hex32,
    /// Who has made the payment, and why.
    pub kind: PaymentKind,
    /// The account that pays.
    pub payer: AddressText,
    /// The payer's number for the payment. A reply has the number of the payment that it answers.
    pub seq: Decimal<u64>,
    /// The account that is paid.
    pub payee: AddressText,
    /// The amount, in base units.
    pub amount: Decimal<u64>,
    /// The fee that the payer has paid on top of the amount.
    pub fee: Decimal<u64>,
    /// The memo. For the kind `answer`, this is the method's result in CBOR. For the kind
    /// `refusal`, it is the name of the reason in UTF-8.
    pub memo: HexBytes,
    /// The request id of a signed payment, in its payer's shard. Otherwise null.
    pub request_id: Option<Uuid>,
}

/// A seq that a cut has skipped without a payment, because its payer had signed two payments for it
/// or for an earlier one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct VoidRow {
    /// The number of the network. It changes with each restart, after which epochs begin anew.
    pub network: u32,
    /// The epoch of the cut.
    pub epoch: Decimal<u64>,
    /// The payer.
    pub payer: AddressText,
    /// The seq.
    pub seq: Decimal<u64>,
}

/// An operation that has run. The row has neither its gas nor its log lines, because the shard's
/// history does not commit to them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OperationRow {
    /// The number of the network. It changes with each restart, after which epochs begin anew.
    pub network: u32,
    /// The shard.
    pub shard: ShardWord,
    /// The epoch of the cut that includes the operation.
    pub epoch: Decimal<u64>,
    /// The time that the program saw during the operation, in RFC 3339 and UTC.
    pub time: String,
    /// The operation's id.
    pub id: Hex32,
    /// The operation's number in the shard's log.
    pub ordinal: Decimal<u64>,
    /// The object that was called. Absent if the row is not a call, but records that the shard has
    /// returned waiting messages to their senders.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub object: Option<AddressText>,
    /// The address of the key that has signed the operation. Absent for a message, a reply or a
    /// scheduled call, as are `method` and `arguments`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub caller: Option<AddressText>,
    /// The id of the method.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub method: Option<u32>,
    /// The arguments, in CBOR.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub arguments: Option<HexBytes>,
    /// The method's result in CBOR, if it has succeeded.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub answer: Option<HexBytes>,
    /// The machine-readable name of the failure, if the operation has failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<SafeText>,
}

/// An event that an object has emitted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct EventRow {
    /// The number of the network. It changes with each restart, after which epochs begin anew.
    pub network: u32,
    /// The shard.
    pub shard: ShardWord,
    /// The epoch of the cut that includes the event's operation.
    pub epoch: Decimal<u64>,
    /// The time that the program saw during the event's operation, in RFC 3339 and UTC.
    pub time: String,
    /// The id of the operation that emitted the event.
    pub operation: Hex32,
    /// The ordinal of the operation that emitted the event.
    pub ordinal: Decimal<u64>,
    /// The event's number among the events of its operation, from 0.
    pub number: u32,
    /// The object that emitted the event.
    pub object: AddressText,
    /// The event's name.
    pub name: SafeText,
    /// The event's value, in CBOR.
    pub value: HexBytes,
}
