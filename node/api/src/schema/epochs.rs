//! Everything that a shard has decided, as rows. `smt-node archive export` writes the same rows.

use crate::wire::{AddressText, Decimal, Hex32, HexBytes, ShardWord};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Request of `smt_getEpochs`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct EpochsQuery {
    /// The shard.
    pub shard: ShardWord,
    /// The epoch to begin with. The first one is 1.
    pub epoch: Decimal<u64>,
    /// How many rows of that epoch to leave out, because an earlier reply had them; by default 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub skip: Option<u32>,
    /// How long to wait if the shard has not reached that epoch yet, in milliseconds. The reply is
    /// empty after that time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timeout_ms: Option<u32>,
}

/// Reply of `smt_getEpochs`. Each list is in the order of the epochs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct EpochRows {
    /// The payments that the shard's keys and objects have made.
    pub payments: Vec<PaymentRow>,
    /// The payments that have arrived from other shards. Each is also among the `payments` of its
    /// payer's shard, with the same id.
    pub credits: Vec<PaymentRow>,
    /// The seqs that were passed without a payment.
    pub voids: Vec<VoidRow>,
    /// The operations that have run.
    pub operations: Vec<OperationRow>,
    /// The events of those operations.
    pub events: Vec<EventRow>,
    /// The `epoch` of the next request. All earlier epochs are complete with this reply.
    pub next_epoch: Decimal<u64>,
    /// The `skip` of the next request.
    pub next_skip: u32,
}

/// Who has made a payment, and why.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum PaymentKind {
    /// A key has signed it.
    Signed,
    /// An object's program has sent it.
    Object,
    /// It is an object's reply to a payment that has taken effect. Its amount is usually 0.
    Answer,
    /// It is an object's reply to a payment that has had no effect, and takes the money back.
    Refusal,
}

/// A payment as one shard has recorded it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PaymentRow {
    /// The shard that has recorded it.
    pub shard: ShardWord,
    /// The epoch of that shard's cut.
    pub epoch: Decimal<u64>,
    /// The time of that cut, in RFC 3339 and UTC.
    pub time: String,
    /// The payment's id.
    pub id: Hex32,
    /// Who has made it.
    pub kind: PaymentKind,
    /// The account that pays.
    pub payer: AddressText,
    /// The payer's number for it. A reply has that of the payment which it replies to.
    pub seq: Decimal<u64>,
    /// The account that is paid.
    pub payee: AddressText,
    /// Base units.
    pub amount: Decimal<u64>,
    /// What the payer has paid beside the amount.
    pub fee: Decimal<u64>,
    /// The memo. An answer has the method's result here, in CBOR, and a refusal has its kind, in
    /// UTF-8.
    pub memo: HexBytes,
}

/// A seq that a cut has passed without a payment, because its payer had signed two.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct VoidRow {
    /// The epoch of the cut.
    pub epoch: Decimal<u64>,
    /// The payer.
    pub payer: AddressText,
    /// The seq.
    pub seq: Decimal<u64>,
}

/// An operation that has run. The history commits to neither its gas nor its log lines, so the row
/// does not have them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OperationRow {
    /// The shard.
    pub shard: ShardWord,
    /// The epoch of its cut.
    pub epoch: Decimal<u64>,
    /// The time that its program has seen, in RFC 3339 and UTC.
    pub time: String,
    /// Its id.
    pub id: Hex32,
    /// Its number in the shard's log.
    pub ordinal: Decimal<u64>,
    /// The object. It is absent for a delivery that has refused waiting messages.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub object: Option<AddressText>,
    /// The key that has signed it. It is absent for a message, a reply or a scheduled call, and so
    /// are `method` and `arguments`.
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
    /// The word for its failure, if it has failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

/// An event that an object has emitted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct EventRow {
    /// The shard.
    pub shard: ShardWord,
    /// The epoch of its cut.
    pub epoch: Decimal<u64>,
    /// The time that its program has seen, in RFC 3339 and UTC.
    pub time: String,
    /// The id of its operation.
    pub operation: Hex32,
    /// The ordinal of its operation.
    pub ordinal: Decimal<u64>,
    /// Its number among the events of that operation, from 0.
    pub number: u32,
    /// The object that has emitted it.
    pub object: AddressText,
    /// Its name.
    pub name: String,
    /// Its value, in CBOR.
    pub value: HexBytes,
}
