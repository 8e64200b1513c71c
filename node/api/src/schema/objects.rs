//! Methods for shared objects.

use super::gas::Payer;
use crate::error::RpcError;
use crate::wire::{AddressText, Decimal, Hex32, HexBytes, ShardWord};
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
    /// Its number in the log of the shard. Operations run in the order of their ordinals.
    pub ordinal: Decimal<u64>,
    /// The method's return value, in CBOR.
    pub answer: HexBytes,
    /// True if the object pays for the caller as a [guest](rpc.md#calls-of-guests); otherwise
    /// absent. A guest gains nothing by sending a lane's next call before this reply.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub guest: Option<bool>,
}

/// Request of `smt_getOperation`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OperationQuery {
    /// Id of the operation.
    pub id: Hex32,
    /// Address of the object. Without it, the node queries all shards.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub object: Option<AddressText>,
}

/// Request of `smt_getOperationAt`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OrdinalQuery {
    /// The operation's number in the log of its shard.
    pub ordinal: Decimal<u64>,
    /// That shard. Default: the first one that has an operation with this number.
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
    /// Asks for the operations below this ordinal, newest first. 18446744073709551615 begins with
    /// the newest.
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
    /// Its number in the log of the shard.
    pub ordinal: Decimal<u64>,
    /// What has caused it.
    pub origin: Origin,
    /// Address of the signer, of the sender of the message or reply, or of the calling object. For
    /// a scheduled call, the object itself.
    pub caller: AddressText,
    /// The lane of a signed operation.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lane: Option<Decimal<u64>>,
    /// Its number in its lane. For an unsigned operation, its number in the object's queue.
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
    /// The error, if it failed. A failed operation changes nothing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<RpcError>,
    /// Epoch of the cut that has it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub epoch: Option<Decimal<u64>>,
    /// Events that the program has emitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub events: Option<Vec<ObjectEvent>>,
    /// Lines that the program logged.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub log: Option<Vec<String>>,
    /// Id of the payment or message that has caused it, or that its reply answers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cause: Option<Hex32>,
    /// The money that has come with the message or reply.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub amount: Option<Decimal<u64>>,
    /// Payments, messages and replies that it has sent, in order. They leave with its cut.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sent: Option<Vec<Sent>>,
    /// The gas that it has cost, including its postage and what was prepaid. Absent on a network
    /// without prices, and for the origin `call`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gas: Option<Decimal<u64>>,
    /// `caller` if a signed operation names its caller as the payer; otherwise absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub payer: Option<Payer>,
}

impl OperationRecord {
    /// Bytes of all its parts that a program can make long, about.
    #[must_use]
    pub fn bytes(&self) -> usize {
        let events = self
            .events
            .iter()
            .flatten()
            .flat_map(|event| [128, event.name.len(), event.value.0.len()]);
        let (log, sent) =
            (self.log.iter().flatten().map(String::len), self.sent.iter().flatten().map(|_| 256));
        let answer = self.answer.iter().map(|answer| answer.0.len());
        events.chain(log).chain(sent).chain(answer).chain([self.arguments.0.len()]).sum()
    }
}

/// What has caused an operation.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum Origin {
    /// A caller has signed it.
    Signed,
    /// A plain payment to the object. If the operation has failed, the money goes back.
    Payment,
    /// A message that names a method, from an object or with the money of a key. If the operation
    /// has failed, the money goes back.
    Message,
    /// The reply to a message of this object. If the operation has failed, the reply stays pending.
    Reply,
    /// It has begun at another object, and has called or created this one. The record has only this
    /// object's events, and neither arguments nor an answer.
    Call,
    /// The object has scheduled it.
    Schedule,
}

/// A payment, message or reply of an object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Sent {
    /// Its id in account histories. `smt_getTransaction` finds only signed payments.
    pub id: Hex32,
    /// The operation's object, or one that it has called.
    pub from: AddressText,
    /// The payee, or the object that gets the message.
    pub to: AddressText,
    /// Base units.
    pub amount: Decimal<u64>,
    /// The method that a message calls.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub method: Option<u32>,
    /// True if it is the reply to a message.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reply: Option<bool>,
}

/// Request of `smt_getOutcome`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OutcomeQuery {
    /// Id of a key's payment.
    pub id: Hex32,
    /// Address of the object that it pays.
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
    /// Why it has not. The money is then on its way back.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refusal: Option<Refusal>,
    /// The [history receipt](formats.md#history-receipt) of the reply, which proves all of this.
    pub receipt: HexBytes,
}

/// Why a message has had no effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Refusal {
    /// The program's word, or [one of the
    /// network's](../build/money-and-messages.md#when-a-message-fails).
    pub kind: String,
    /// An explanation for people.
    pub text: String,
}

/// Request of `smt_getHistoryReceipt`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RecordQuery {
    /// Id of an operation, or of an entry in an account's history that no key of this shard has
    /// signed.
    pub id: Hex32,
    /// Address of the operation's object, or of that account.
    pub address: AddressText,
}

/// A reply whose method has failed. Anybody can run it again with an operation: method 4294967072,
/// arguments `[number]`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FailedReply {
    /// The number of the message among those of its sender.
    pub number: Decimal<u64>,
    /// Where the message was sent.
    pub to: AddressText,
    /// Id of the method that has failed.
    pub method: u32,
    /// The word for its failure.
    pub kind: String,
    /// Ordinal of its first run.
    pub ordinal: Decimal<u64>,
}

/// An event that a program has emitted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ObjectEvent {
    /// The object that has emitted it: that of the operation, or one that it has called.
    pub object: AddressText,
    /// Its name.
    pub name: String,
    /// Its value in CBOR.
    pub value: HexBytes,
}

/// Reply of `smt_getOperations`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Operations {
    /// Operations of the object, in order; with `before`, newest first.
    pub operations: Vec<OperationRecord>,
    /// The ordinal to continue from. If it is the `from` of the request, there is nothing new yet.
    /// With `before`, it is the `before` of the next page, or 0 if the node has nothing older.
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
    /// The ordinal of an earlier answer, so that the client never reads an older state. If this
    /// replica has not run that operation within a second, the error is `behind`.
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
    /// Why it has failed.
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

/// Reply of `smt_getObject`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ObjectInfo {
    /// Address of the object.
    pub object: AddressText,
    /// Its interface, as JSON text: name, state and methods with their types. [Host
    /// functions](host-functions.md) explains it.
    pub description: String,
    /// What its program can spend, in base units. Its account also holds money on its way in or
    /// out.
    pub balance: Decimal<u64>,
    /// Number of pending scheduled calls.
    pub scheduled: u32,
    /// Number of its messages whose replies have not run, or have failed.
    pub pending: u32,
    /// The first 20 replies whose methods have failed, among its oldest 10,000 pending messages.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failed_replies: Option<Vec<FailedReply>>,
    /// Whether its program can never be replaced. If not, its owner can take its money by an
    /// upgrade.
    pub sealed: bool,
    /// Hash of its program. Absent for built-in objects.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub program: Option<Hex32>,
    /// Address of its owner. Absent for built-in objects.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub owner: Option<AddressText>,
    /// Hash of the program that it is being upgraded to.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub upgrade: Option<Hex32>,
    /// Why its last upgrade has failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub upgrade_error: Option<String>,
    /// Its scheduled call that has failed last. Absent once a scheduled call of that method has
    /// succeeded.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub schedule_error: Option<ScheduleError>,
}

/// A scheduled call that has failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ScheduleError {
    /// Id of its method.
    pub method: u32,
    /// How often it has failed in a row.
    pub failures: u32,
    /// Ordinal of its last run.
    pub ordinal: Decimal<u64>,
    /// Why that has failed.
    pub error: RpcError,
    /// When it runs again, in microseconds since 1970. Absent if it does not repeat.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_us: Option<Decimal<u64>>,
}

/// A call that an object has scheduled.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ScheduledCall {
    /// The number by which the program can cancel it.
    pub id: Decimal<u64>,
    /// Id of its method.
    pub method: u32,
    /// The arguments.
    pub arguments: HexBytes,
    /// When it runs next, microseconds since 1970.
    pub due_us: Decimal<u64>,
    /// Its period in microseconds, if it repeats.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub every_us: Option<Decimal<u64>>,
    /// How often it has failed in a row.
    pub failures: u32,
}

/// Reply of `smt_getScheduledCalls`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ScheduledCalls {
    /// The next calls, soonest first: at most 100, and about a megabyte. `smt_getObject` has the
    /// number of all.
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
    /// Most entries, 1 to 10000. Default: as many as fit into a page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<u32>,
    /// Whether the greatest key comes first. Default `false`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub descending: Option<bool>,
}

impl ObjectStateQuery {
    /// A full page of all entries, in the order of their keys.
    #[must_use]
    pub fn page(object: AddressText, after: Option<HexBytes>) -> Self {
        ObjectStateQuery { object, after, prefix: None, limit: None, descending: None }
    }
}

/// An entry of an object's state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StateEntry {
    /// Its key: the field's name, a zero byte, and the number of a list's item or the ordered key
    /// of a table's row.
    pub key: HexBytes,
    /// Its value in CBOR.
    pub value: HexBytes,
}

/// Reply of `smt_getObjectState`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ObjectState {
    /// Entries in the order of their keys, about a megabyte. None if there are no more.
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
    /// Its key.
    pub key: HexBytes,
    /// Its value before the operation; absent if there was none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub before: Option<HexBytes>,
    /// Its value after the operation; absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub after: Option<HexBytes>,
}

/// Reply of `smt_replayOperation`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Replayed {
    /// The operation.
    pub operation: OperationRecord,
    /// Fuel that it has used.
    pub fuel: Decimal<u64>,
    /// Entries that it has read or changed, in the order of their keys.
    pub touched: Vec<Touched>,
}

/// Request of `smt_getObjectProof`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ObjectProofQuery {
    /// Address of the object.
    pub object: AddressText,
    /// The key in its state. The built-in table keeps texts under the bytes of their keys.
    pub key: HexBytes,
}
