//! The requests and replies of the RPC methods for shared objects: submitting operations, calling
//! getters, and inspecting an object's state and past operations. The field comments appear in the
//! book's reference.

use super::gas::Payer;
use crate::error::RpcError;
use crate::wire::{AddressText, Decimal, Hex32, HexBytes, SafeText, ShardWord};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Maximum number of operations in one `smt_getOperations`; also the default.
pub const OPERATIONS_LIMIT_MAX: u32 = 100;

/// Largest `limit` of `smt_getObjectState`.
pub const ENTRIES_LIMIT_MAX: u32 = 10_000;

/// Maximum number of calls in a reply of `smt_getScheduledCalls`.
pub const SCHEDULED_LISTED_MAX: usize = 100;

/// Request of `smt_submitOperation`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SubmitOperation {
    /// The canonical bytes of the signed operation.
    pub operation: HexBytes,
    /// How long to wait, in milliseconds, at most 60000. Default 5000. After that, the error is
    /// `timeout`. The operation may still run: send the same bytes again.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timeout_ms: Option<u32>,
}

/// An operation that has run. Its ordinal is final.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OperationResult {
    /// Id of the operation.
    pub id: Hex32,
    /// Home shard of the object.
    pub shard: ShardWord,
    /// The operation's number in the log of its shard. Operations run in the order of their
    /// ordinals.
    pub ordinal: Decimal<u64>,
    /// The method's return value, in CBOR.
    pub answer: HexBytes,
    /// True if the object pays for the caller as a [guest](rpc.md#calls-of-guests); otherwise
    /// absent. A guest gains nothing by sending a lane's next call before this reply.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub guest: Option<bool>,
}

/// Request of `smt_getOperation`. Give either `id` or `ordinal`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OperationQuery {
    /// The id of the operation, or of the payment, message or reply that has caused it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id: Option<Hex32>,
    /// Address of the operation's object, which determines the shard.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub object: Option<AddressText>,
    /// The operation's number in the log of its shard.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ordinal: Option<Decimal<u64>>,
    /// The shard to ask if `object` is left out. Without both, the node queries all shards, and
    /// answers from the first that has such an operation.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shard: Option<ShardWord>,
}

/// Request of `smt_getOperations`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OperationsQuery {
    /// Address of the object.
    pub object: AddressText,
    /// The first ordinal wanted. Default 0, the first operation ever.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<Decimal<u64>>,
    /// Requests the operations below this ordinal, newest first. Use 18446744073709551615 to begin
    /// with the newest.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub before: Option<Decimal<u64>>,
    /// Number of operations, 1 to 100. Default 100.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<u32>,
}

/// An operation that has run, with its outcome. Also the event of topic `object`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OperationRecord {
    /// Id of the operation.
    pub id: Hex32,
    /// Address of the object.
    pub object: AddressText,
    /// The operation's number in the log of its shard.
    pub ordinal: Decimal<u64>,
    /// What caused the operation.
    pub origin: Origin,
    /// Address of the signer, of the sender of the message or reply, or of the calling object. For
    /// a scheduled call, the object itself.
    pub caller: AddressText,
    /// The lane of a signed operation.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lane: Option<Decimal<u64>>,
    /// The operation's number in its lane. For an unsigned operation, its number in the object's
    /// queue.
    pub seq: Decimal<u64>,
    /// Id of the method.
    pub method: u32,
    /// The arguments.
    pub arguments: HexBytes,
    /// The time that the program saw during the operation, microseconds since 1970.
    pub time_us: Decimal<u64>,
    /// The method's return value, if the operation succeeded.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub answer: Option<HexBytes>,
    /// The error, if the operation failed. A failed operation changes nothing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<RpcError>,
    /// The epoch of the cut that includes the operation.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub epoch: Option<Decimal<u64>>,
    /// Events that the program has emitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub events: Option<Vec<ObjectEvent>>,
    /// Lines that the program logged.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub log: Option<Vec<SafeText>>,
    /// The id of the payment or message that caused the operation. If a reply caused it, the id of
    /// the message that the reply answers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cause: Option<Hex32>,
    /// The money that has come with the message or reply.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub amount: Option<Decimal<u64>>,
    /// The payments, messages and replies that the operation has sent, in order. They leave the
    /// shard with the cut that includes the operation.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sent: Option<Vec<Sent>>,
    /// The gas that the operation has cost, including the gas for the messages that it has sent
    /// (postage) and any prepaid gas. Absent on a network without prices, and for the origin
    /// `call`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gas: Option<Decimal<u64>>,
    /// `caller` if a signed operation names its caller as the payer; otherwise absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub payer: Option<Payer>,
}

impl OperationRecord {
    /// Estimates the size in bytes of the parts of this record that a program can make long. An
    /// event counts 128 bytes in addition to its name and value, and each element of `sent` counts
    /// 256 bytes.
    #[must_use]
    pub fn bytes(&self) -> usize {
        let events = self
            .events
            .iter()
            .flatten()
            .flat_map(|event| [128, event.name.len(), event.value.0.len()]);
        let (log, sent) = (
            self.log.iter().flatten().map(|line| line.len()),
            self.sent.iter().flatten().map(|_| 256),
        );
        let answer = self.answer.iter().map(|answer| answer.0.len());
        let error = self.error.iter().map(|error| error.message.len());
        events
            .chain(log)
            .chain(sent)
            .chain(answer)
            .chain(error)
            .chain([self.arguments.0.len()])
            .sum()
    }
}

/// What has caused an operation.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum Origin {
    /// A caller has signed the operation.
    Signed,
    /// A plain payment to the object. If the operation has failed, the money goes back.
    Payment,
    /// A message that calls a method, sent by an object or attached to a key's payment. If the
    /// operation has failed, the money goes back.
    Message,
    /// The reply to a message of this object. If the operation has failed, the reply stays pending.
    Reply,
    /// The operation began at another object, and called or created this one. The record has only
    /// this object's events, and neither arguments nor an answer.
    Call,
    /// The object has scheduled the call.
    Schedule,
}

/// A payment, message or reply of an object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Sent {
    /// The id under which account histories list this payment, message or reply.
    /// `smt_getTransaction` does not find this id, because it knows only signed payments.
    pub id: Hex32,
    /// The sender: the operation's object, or an object that it has called.
    pub from: AddressText,
    /// The payee, or the object that gets the message.
    pub to: AddressText,
    /// The amount, in base units.
    pub amount: Decimal<u64>,
    /// The method that a message calls.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub method: Option<u32>,
    /// True if this is the reply to a message.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reply: Option<bool>,
}

/// Request of `smt_getOutcome`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OutcomeQuery {
    /// The id of a payment that a key has signed.
    pub id: Hex32,
    /// The address of the object that the payment goes to.
    pub object: AddressText,
    /// How long to wait, in milliseconds, at most 60000. Default 5000. After that, the error is
    /// `timeout`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timeout_ms: Option<u32>,
}

/// Reply of `smt_getOutcome`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct MessageOutcome {
    /// The method's return value in CBOR, if the object has accepted the payment.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub answer: Option<HexBytes>,
    /// Why the object has refused the payment. The money is then on its way back.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refusal: Option<Refusal>,
    /// The [history receipt](formats.md#history-receipt) of the reply, which proves the answer or
    /// the refusal.
    pub receipt: HexBytes,
}

/// Why a message has had no effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Refusal {
    /// The program's own name for the reason, or [one of the
    /// network's](../build/money-and-messages.md#when-a-message-fails).
    pub kind: SafeText,
    /// A human-readable explanation.
    pub text: SafeText,
}

/// Request of `smt_getHistoryReceipt`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RecordQuery {
    /// The id of an operation, or of an entry in an account's history. The entry must not be a
    /// payment that was signed by a key of this shard.
    pub id: Hex32,
    /// The address of the operation's object, or of the account whose history has the entry.
    pub address: AddressText,
    /// The entry's `cursor`. With it, the node can tell an entry that it has pruned from one that
    /// is in no cut yet, and asks the replicas that keep more.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<String>,
}

/// The reply to one of the object's messages, which the object's program has failed to handle.
/// Anybody can make the program try again, with an operation that has the reserved method id
/// 4294967072 and the arguments `[number]`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FailedReply {
    /// The number of the message among those of its sender.
    pub number: Decimal<u64>,
    /// Where the message was sent.
    pub to: AddressText,
    /// Id of the method that has failed.
    pub method: u32,
    /// The machine-readable name of the failure.
    pub kind: SafeText,
    /// The ordinal at which the reply first ran.
    pub ordinal: Decimal<u64>,
}

/// An event that a program has emitted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ObjectEvent {
    /// The object that emitted the event: the operation's object, or an object that it has called.
    pub object: AddressText,
    /// The event's name.
    pub name: SafeText,
    /// The event's value, in CBOR.
    pub value: HexBytes,
}

/// Reply of `smt_getOperations`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Operations {
    /// Operations of the object, in order; with `before`, newest first.
    pub operations: Vec<OperationRecord>,
    /// The `from` for the next request. If it equals this request's `from`, there is nothing new
    /// yet. If the request had `before`, this is the `before` for the next page, or 0 if the node
    /// has nothing older.
    pub next: Decimal<u64>,
}

/// How fresh the state for a read must be.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum ReadMode {
    /// The current state of this replica. Not linearizable, because it may lack operations that
    /// other replicas have confirmed, for [some seconds at most](rpc.md#how-new-an-answer-is).
    Live,
    /// Linearizable: the state includes every operation that was confirmed to any client before
    /// this call. Costs as much as an operation.
    Confirmed,
}

/// Request of `smt_readObject`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ReadObject {
    /// Address of the object.
    pub object: AddressText,
    /// Id of a method that only reads.
    pub method: u32,
    /// The arguments: a CBOR array.
    pub arguments: HexBytes,
    /// How fresh the state must be. Default `live`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub read: Option<ReadMode>,
    /// The ordinal of an earlier answer. The read then reflects at least the operations up to this
    /// ordinal, so a client never sees an older state than before. If this replica has not run that
    /// operation within a second, the error is `behind`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub after: Option<Decimal<u64>>,
}

/// Reply of `smt_readObject`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ObjectAnswer {
    /// The method's return value.
    pub answer: HexBytes,
    /// The state includes all operations up to this ordinal.
    pub ordinal: Decimal<u64>,
}

/// Event of topic `answer`: a getter's newest answer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AnswerEvent {
    /// The state includes all operations up to this ordinal.
    pub ordinal: Decimal<u64>,
    /// The method's return value.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub answer: Option<HexBytes>,
    /// The error, if the getter has failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<RpcError>,
}

/// A request about one object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ObjectQuery {
    /// Address of the object.
    pub object: AddressText,
}

/// A standard interface for assets.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum AssetKind {
    /// A fungible token.
    Token,
    /// A collection of inscriptions.
    Inscriptions,
}

/// Reply of `smt_getObject`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ObjectInfo {
    /// Address of the object.
    pub object: AddressText,
    /// The object's interface as JSON text: its name, state and methods, with their types. [Host
    /// functions](host-functions.md) explains the format.
    pub description: String,
    /// The money that the object's program can spend, in base units. The object's account also
    /// holds money that is on its way in or out.
    pub balance: Decimal<u64>,
    /// Number of pending scheduled calls.
    pub scheduled: u32,
    /// The number of the object's messages whose replies have not run yet, or have failed.
    pub pending: u32,
    /// The first 20 replies that the object's program has failed to handle. Only the object's
    /// oldest 10,000 pending messages are searched.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failed_replies: Option<Vec<FailedReply>>,
    /// Whether the object's program can never be replaced. The owner of an object that is not
    /// sealed can take its money by upgrading it.
    pub sealed: bool,
    /// The standard interface that the description has, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub asset: Option<AssetKind>,
    /// The hash of the object's program. Absent for built-in objects.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub program: Option<Hex32>,
    /// The address of the object's owner. Absent for built-in objects.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub owner: Option<AddressText>,
    /// The hash of the program that the object is being upgraded to.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub upgrade: Option<Hex32>,
    /// Why the object's last upgrade failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub upgrade_error: Option<SafeText>,
    /// The object's most recently failed scheduled call. Absent once a scheduled call of that
    /// method has succeeded.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub schedule_error: Option<ScheduleError>,
}

/// A scheduled call that has failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ScheduleError {
    /// The id of the method that is called.
    pub method: u32,
    /// How many times in a row the call has failed.
    pub failures: u32,
    /// The ordinal of the call's last run.
    pub ordinal: Decimal<u64>,
    /// Why the last run failed.
    pub error: RpcError,
    /// When the call runs again, in microseconds since 1970. Absent if it does not repeat.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_us: Option<Decimal<u64>>,
}

/// A call that an object has scheduled.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ScheduledCall {
    /// The number by which the program can cancel the call.
    pub id: Decimal<u64>,
    /// The id of the method that is called.
    pub method: u32,
    /// The arguments.
    pub arguments: HexBytes,
    /// When the call runs next, in microseconds since 1970.
    pub due_us: Decimal<u64>,
    /// The call's period in microseconds, if it repeats.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub every_us: Option<Decimal<u64>>,
    /// How many times in a row the call has failed.
    pub failures: u32,
}

/// Reply of `smt_getScheduledCalls`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ScheduledCalls {
    /// The next calls, soonest first: at most 100, and at most about a megabyte. `smt_getObject`
    /// returns the total number.
    pub calls: Vec<ScheduledCall>,
}

/// Reply of `smt_getTime`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ShardTime {
    /// The time of the object's shard, microseconds since 1970.
    pub time_us: Decimal<u64>,
}

/// Request of `smt_getProgram`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ProgramQuery {
    /// Hash of the program.
    pub program: Hex32,
    /// An object of the shard in which the program was published. Default: the node's own shard.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub object: Option<AddressText>,
}

/// Reply of `smt_getProgram`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ProgramReply {
    /// The WebAssembly module.
    pub module: HexBytes,
}

/// Request of `smt_getObjectState`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ObjectStateQuery {
    /// Address of the object.
    pub object: AddressText,
    /// The last key of the previous page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub after: Option<HexBytes>,
    /// Only the entries whose keys begin with these bytes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub prefix: Option<HexBytes>,
    /// The maximum number of entries to return, 1 to 10000. By default, as many as fit into a page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<u32>,
    /// Whether the greatest key comes first. Default `false`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub descending: Option<bool>,
}

impl ObjectStateQuery {
    /// Builds a request for a full page of the object's entries after the key `after`, in ascending
    /// order of key.
    #[must_use]
    pub fn page(object: AddressText, after: Option<HexBytes>) -> Self {
        ObjectStateQuery { object, after, prefix: None, limit: None, descending: None }
    }
}

/// An entry of an object's state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StateEntry {
    /// The entry's key. It begins with the name of a field of the object's state and a zero byte.
    /// For a list, the item's number follows. For a table, the row's key follows, in an encoding
    /// that preserves its order.
    pub key: HexBytes,
    /// The entry's value, in CBOR.
    pub value: HexBytes,
}

/// Reply of `smt_getObjectState`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ObjectState {
    /// The entries in the order of their keys, up to about a megabyte. Empty if there are no more.
    pub entries: Vec<StateEntry>,
    /// The state includes all operations up to this ordinal.
    pub ordinal: Decimal<u64>,
}

/// Request of `smt_replayOperation`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ReplayQuery {
    /// Address of the object.
    pub object: AddressText,
    /// The operation's number in the log of the shard.
    pub ordinal: Decimal<u64>,
}

/// An entry that an operation has read or changed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Touched {
    /// The entry's key.
    pub key: HexBytes,
    /// The entry's value before the operation. Absent if there was none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub before: Option<HexBytes>,
    /// The entry's value after the operation. Absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub after: Option<HexBytes>,
}

/// Reply of `smt_replayOperation`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Replayed {
    /// The operation.
    pub operation: OperationRecord,
    /// The fuel that the operation has used.
    pub fuel: Decimal<u64>,
    /// The entries that the operation has read or changed, in the order of their keys.
    pub touched: Vec<Touched>,
}

/// Request of `smt_getObjectProof`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ObjectProofQuery {
    /// Address of the object.
    pub object: AddressText,
    /// The key in the object's state. For the shard's built-in key-value object, this is simply the
    /// bytes of the key string.
    pub key: HexBytes,
}
