//! The JSON interface as Rust types: requests and replies of all methods.
//!
//! The field comments appear in the reference of the book and in `rpc.discover`. Requests refuse
//! unknown fields. Replies ignore them, so that an older client can read the replies of a newer
//! server.
//!
//! 64-bit numbers are decimal strings ([`Decimal`]), bytes are hex ([`HexBytes`], [`Hex32`]).

mod activity;
mod admin;
mod bulk;
mod development;
mod epochs;
mod gas;
mod global;
mod kind;
mod limits;
mod login;
mod objects;
mod requests;
mod rules;
mod seats;
mod storage;
mod trace;

pub use activity::{
    Activity, ActivityQuery, ActivityStep, BusyObject, LISTED_MAX, RecentOperation, RecentPayment,
    STEP_MS, STEPS_MAX, ShardStatus, Timing,
};
pub use admin::{LogFilter, LogFilterSet, StoreCopied};
pub use bulk::{
    ByIds, Counters, IDS_PER_CALL_MAX, RefusedCount, StagesEvent, StagesText, Transactions,
};
pub use development::{DevelopmentAccount, DevelopmentAccounts};
pub use epochs::{
    EpochRows, EpochsQuery, EventRow, OperationRow, PaymentKind, PaymentRow, VoidRow,
};
pub use gas::{GasInfo, Payer, SimulateQuery, Simulation};
pub use global::{
    GlobalProof, HandOvers, HandOversQuery, Link, LinkQuery, PaymentProof, ProofStatus,
    StatePartsQuery, StatePartsReply, SubmittedProof, TriangleProof, TriangleProofQuery,
};
pub use kind::NetworkKind;
pub use limits::{LimitsInfo, PricesInfo};
pub use login::{LoginChallenge, WILL_BYTES_MAX, WILLS_MAX, Will, WillCount};
pub use objects::{
    AnswerEvent, AssetKind, ENTRIES_LIMIT_MAX, FailedReply, MessageOutcome, OPERATIONS_LIMIT_MAX,
    ObjectAnswer, ObjectEvent, ObjectInfo, ObjectProofQuery, ObjectQuery, ObjectState,
    ObjectStateQuery, OperationQuery, OperationRecord, OperationResult, Operations,
    OperationsQuery, Origin, OutcomeQuery, ProgramQuery, ProgramReply, ReadMode, ReadObject,
    RecordQuery, Refusal, ReplayQuery, Replayed, SCHEDULED_LISTED_MAX, ScheduleError,
    ScheduledCall, ScheduledCalls, Sent, ShardTime, StateEntry, SubmitOperation, Touched,
};
pub use requests::{
    REQUESTS_PER_CALL_MAX, RequestState, RequestStatus, Requests, RequestsQuery, VerdictQuery,
    VerdictReply,
};
pub use seats::{BudgetsInfo, Change, OwnApproval, Seat, SeatCandidate, Seats};
pub use storage::{HolderQuery, QUOTA_PROGRAMS_MAX, QuotaInfo, Resources};
pub use trace::{TRACE_DEPTH_MAX, TRACE_STEPS_MAX, Trace, TraceProgress, TraceQuery, TraceStep};

use crate::describe::{inline_schema, names};
use crate::error::RpcError;
pub use crate::stage::{STAGES_FOLLOWED, Stage};
use crate::wire::{AddressText, Decimal, Hex32, HexBytes, ShardWord, Uuid};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The stage that a submission waits for.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    Deserialize,
    JsonSchema,
    borsh::BorshSerialize,
    borsh::BorshDeserialize,
)]
#[serde(rename_all = "snake_case")]
pub enum WaitFor {
    /// Answer as soon as the node has received the payment.
    Received,
    /// Wait until a quorum has voted for the payment.
    Certified,
    /// Wait until the payment is irrevocable.
    Final,
    /// Wait until an epoch cut of the payer's shard includes the payment.
    Snapshotted,
    /// Wait until the payee can spend the money.
    Credited,
}

/// Whether an account sent or received a payment.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum Direction {
    /// The account is the payer.
    Out,
    /// The account is the payee.
    In,
}

/// What to subscribe to.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum Topic {
    /// Each decided epoch cut of one shard, in order. With `from`, starts at that earlier epoch.
    Epochs,
    /// Each stage of one payment in order, including those already reached. Needs `id`. Ends
    /// (`finished`) at `credited`, `rejected`, `void` and `expired`.
    Transaction,
    /// Each change of one account. Needs `address`. The account need not exist yet.
    Account,
    /// Payments of the node's shard that reach one of `stages` at this node, many per event.
    /// `credited` reports payments from other shards to accounts of this one. `expired` and
    /// `rejected` report only payments that this node had accepted.
    Stages,
    /// Each operation on one shared object that has run, in order and without omissions. Needs
    /// `address`. With `from`, starts with earlier operations. Ends (`finished`) if the node has
    /// deleted some of the requested operations.
    Object,
    /// The answer of a getter (a read-only method) of a shared object, sent at once and whenever it
    /// changes. Needs `address`, `method` and `arguments`. Intermediate answers may be skipped, but
    /// the newest is always sent.
    Answer,
}

/// Whether the node is ready to serve clients.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum Readiness {
    /// The node accepts payments and queries.
    Ready,
    /// The node is catching up with its shard, after a start or an outage.
    CatchingUp,
    /// Too few replicas of the node's shard answer.
    NoQuorum,
    /// The shard has stopped making cuts, because its replicas reported two payments for the same
    /// slot.
    Forked,
    /// The node runs, but is degraded or about to fail because of a full disk, a wrong clock, or a
    /// shard that makes no progress.
    Impaired,
    /// The store has failed, or the state root is wrong. The replica does not sign.
    Stopped,
    /// The node is shutting down.
    Stopping,
}

impl Readiness {
    /// All values, in order.
    pub const ALL: &[Self] = &[
        Self::Ready,
        Self::CatchingUp,
        Self::NoQuorum,
        Self::Forked,
        Self::Impaired,
        Self::Stopped,
        Self::Stopping,
    ];
}

/// Implements `word` and `Display` for enums without fields. Both give a variant's name in JSON.
macro_rules! display_as_in_json {
    ($($name:ty),*) => {$(
        impl $name {
            /// Returns the name of this value in JSON.
            #[must_use]
            pub fn word(self) -> &'static str {
                // `names` lists the variants' JSON names in the order of their declaration.
                names::<Self>().get(self as usize).copied().unwrap_or_default()
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str(self.word())
            }
        }
    )*};
}
display_as_in_json!(Direction, Origin, Readiness, Stage, Topic, WaitFor);

/// Default of `timeout_ms`, milliseconds.
pub const TIMEOUT_MS_DEFAULT: u32 = 5_000;
/// Largest `timeout_ms`, milliseconds.
pub const TIMEOUT_MS_MAX: u32 = 60_000;
/// Maximum number of payments in one `smt_submitTransactions`.
pub const PAYMENTS_PER_CALL_MAX: usize = 1_024;
/// Maximum number of entries per page of history; also the default.
pub const HISTORY_LIMIT_MAX: u32 = 100;

/// Request of `smt_submitTransaction`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SubmitTransaction {
    /// The canonical bytes of the signed payment.
    pub payment: HexBytes,
    /// The stage to wait for. Default `final`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub wait: Option<WaitFor>,
    /// How long to wait, in milliseconds, at most 60000. Default 5000. After that, the error is
    /// `timeout` with the stage reached; the payment is still being processed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timeout_ms: Option<u32>,
}

/// A submitted payment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Submitted {
    /// Id of the payment.
    pub id: Hex32,
    /// The stage that the payment has reached.
    pub stage: Stage,
    /// Home shard of the payer.
    pub shard: ShardWord,
    /// The epoch of the cut that includes the payment. Before that cut is decided, this is the
    /// latest epoch whose cut can include it, as in the receipt. Present if the call waits for
    /// `final` or a later stage.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub epoch: Option<Decimal<u64>>,
    /// The canonical receipt, which `smt_getReceipt` returns too. Present if the call waits for
    /// `final` or a later stage. Each receipt repeats its shard's hand-overs, so a reply with many
    /// receipts can be large. Once these hand-overs exceed 2 MiB in one call, further receipts are
    /// left out.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub receipt: Option<HexBytes>,
}

/// Request of `smt_submitTransactions`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SubmitTransactions {
    /// Canonical bytes of 1 to 1024 signed payments. Payments of one payer must be in seq order.
    pub payments: Vec<HexBytes>,
    /// The stage to wait for, for each payment. Default `final`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub wait: Option<WaitFor>,
    /// How long to wait in total, in milliseconds, at most 60000. Default 5000.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timeout_ms: Option<u32>,
}

/// Result of one payment of `smt_submitTransactions`: exactly one of the two fields is present.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SubmitOutcome {
    /// The payment, if it has reached the wanted stage.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub result: Option<Submitted>,
    /// The error, if the payment has not reached the wanted stage.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<RpcError>,
}

impl From<Result<Submitted, RpcError>> for SubmitOutcome {
    fn from(outcome: Result<Submitted, RpcError>) -> Self {
        match outcome {
            Ok(result) => SubmitOutcome { result: Some(result), error: None },
            Err(error) => SubmitOutcome { result: None, error: Some(error) },
        }
    }
}

impl SubmitOutcome {
    /// Converts the outcome to a `Result`. An outcome with neither field is malformed, and becomes
    /// an `internal` error.
    ///
    /// # Errors
    /// Why the payment has not reached the wanted stage.
    pub fn into_result(self) -> Result<Submitted, RpcError> {
        let neither = || {
            RpcError::new(
                crate::error::ErrorKind::Internal,
                "an outcome with neither a result nor an error",
            )
        };
        self.result.ok_or_else(|| self.error.unwrap_or_else(neither))
    }
}

/// Reply of `smt_submitTransactions`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SubmittedAll {
    /// One result per payment, in the order of the request.
    pub outcomes: Vec<SubmitOutcome>,
}

/// Request of `smt_faucet`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Faucet {
    /// The payee.
    pub address: AddressText,
    /// The amount, in base units. `smt_nodeInfo` has the default and the maximum.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub amount: Option<Decimal<u64>>,
    /// The stage to wait for. By default the call returns when the payee can spend the money.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub wait: Option<WaitFor>,
    /// How long to wait, in milliseconds, at most 60000. Default 5000.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timeout_ms: Option<u32>,
}

/// A request about one payment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ById {
    /// Id of the payment.
    pub id: Hex32,
}

/// The fields of a payment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PaymentFields {
    /// Network number.
    pub network: u32,
    /// Address of the payer.
    pub payer: AddressText,
    /// Public key of the payer.
    pub payer_key: Hex32,
    /// The payer's payment number, from 0.
    pub seq: Decimal<u64>,
    /// Address of the payee.
    pub payee: AddressText,
    /// The amount, in base units.
    pub amount: Decimal<u64>,
    /// The memo; may be empty.
    pub memo: HexBytes,
    /// The request id, or null if the payment has none.
    pub request_id: Option<Uuid>,
    /// The payer's signature, 64 bytes.
    pub signature: HexBytes,
}

/// A payment's position in a batch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BatchPosition {
    /// Digest of the batch header.
    pub header: Hex32,
    /// Replica of the payer's shard that made the batch.
    pub gateway: u8,
    /// The batch's number at its gateway.
    pub number: Decimal<u64>,
    /// Index in the batch, from 0.
    pub index: u32,
}

/// Reply of `smt_getTransaction`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Transaction {
    /// Id of the payment.
    pub id: Hex32,
    /// The signed payment.
    pub payment: PaymentFields,
    /// The stage that the payment has reached, as far as this node knows.
    pub stage: Stage,
    /// Home shard of the payer.
    pub shard: ShardWord,
    /// Home shard of the payee.
    pub payee_shard: ShardWord,
    /// Why the payment is waiting, rejected, void or expired, as an error kind.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The last known batch that contains the payment.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub batch: Option<BatchPosition>,
    /// The epoch of the cut that includes the payment. If the payment is final but that cut is not
    /// decided yet, this is the latest epoch whose cut can include it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub epoch: Option<Decimal<u64>>,
    /// The epoch in which the payee's shard credited the payment.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credited_epoch: Option<Decimal<u64>>,
}

/// Reply of `smt_getReceipt`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ReceiptReply {
    /// The canonical receipt.
    pub receipt: HexBytes,
}

/// A request about one account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ByAddress {
    /// Address of the account.
    pub address: AddressText,
}

/// A payment that is final in the payer's shard, but not spendable yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct IncomingPayment {
    /// Id of the payment.
    pub id: Hex32,
    /// Address of the payer.
    pub payer: AddressText,
    /// Home shard of the payer.
    pub shard: ShardWord,
    /// The amount, in base units.
    pub amount: Decimal<u64>,
    /// The epoch of the payer's shard whose cut includes the payment.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub epoch: Option<Decimal<u64>>,
}

/// An account in the newest decided cut of its shard.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AccountSnapshot {
    /// Epoch of the cut.
    pub epoch: Decimal<u64>,
    /// The balance in base units, or 0 if the account did not exist at that cut.
    pub balance: Decimal<u64>,
    /// Next seq in this cut.
    pub next_seq: Decimal<u64>,
}

/// Reply of `smt_getAccount`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Account {
    /// Address of the account.
    pub address: AddressText,
    /// Home shard.
    pub shard: ShardWord,
    /// Spendable balance in base units.
    pub balance: Decimal<u64>,
    /// The seq for the account's next payment.
    pub next_seq: Decimal<u64>,
    /// Incoming payments that are not spendable yet, at most 100, oldest first.
    pub incoming: Vec<IncomingPayment>,
    /// The account in the newest cut.
    pub snapshot: AccountSnapshot,
}

/// Request of `smt_getAccountHistory`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AccountHistory {
    /// Address of the account.
    pub address: AddressText,
    /// The `next` of the previous page; absent for the newest page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub before: Option<String>,
    /// Requests the entries after this position, oldest first. Use an entry's `cursor`, or the
    /// `next` of a page that was requested with `after`. To begin, use the empty string for the
    /// network's founding, `oldest` to accept the part that the node has, or `now` to skip all
    /// entries so far. Cannot be combined with `before`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub after: Option<String>,
    /// Number of entries, 1 to 100. Default 100.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<u32>,
}

/// One payment of an account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct HistoryEntry {
    /// Id of the payment.
    pub id: Hex32,
    /// Whether the account has sent or received the payment.
    pub direction: Direction,
    /// The other account.
    pub counterparty: AddressText,
    /// The amount, in base units.
    pub amount: Decimal<u64>,
    /// The fee that the account has paid on top of the amount; absent if there was none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fee: Option<Decimal<u64>>,
    /// The payer's seq.
    pub seq: Decimal<u64>,
    /// The stage on the account's side.
    pub stage: Stage,
    /// The memo, which may be a [call](formats.md#payment).
    pub memo: HexBytes,
    /// True if the entry is an object's reply that returns money. Such an entry has the seq of the
    /// payment that it answers, and no memo.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub returned: Option<bool>,
    /// For a reply that returns money, why the object has refused the original payment.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refusal: Option<Refusal>,
    /// True if the entry is not a payment, but the sum of the fees that a fee account has collected
    /// in `epoch`. The counterparty is then the account itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub collected: Option<bool>,
    /// True if the entry is not a payment, but a change that a restart of the network has made to
    /// the balance. The counterparty is then the account itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub adjusted: Option<bool>,
    /// The number of the earlier network that `epoch` belongs to, if the entry is from before a
    /// restart.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub network: Option<u32>,
    /// The epoch of the account's shard whose cut includes the payment.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub epoch: Option<Decimal<u64>>,
    /// The time of that cut, in RFC 3339 and UTC.
    pub time: String,
    /// The entry's position, for use in `before` and `after`. It is the same at every node, and
    /// later entries have greater cursors when compared as strings, also after a restart.
    pub cursor: String,
}

/// Reply of `smt_getAccountHistory`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct History {
    /// The entries, newest first, or oldest first with `after`. Within an epoch, the order is the
    /// same on all nodes, but is not chronological.
    pub entries: Vec<HistoryEntry>,
    /// The `before` for the next page, which has older payments. Absent if there are none. If the
    /// request had `after`, this is always present, and is the `after` for the next request. Store
    /// it even if the page is empty, because an old cursor can be pruned.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// The first epoch that the node has, counted from the founding through all restarts. Present
    /// only if this page reaches that epoch, and the account may have entries from before it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_epoch: Option<Decimal<u64>>,
}

/// A replica's signatures of a header. Both must be valid.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct HeaderSignature {
    /// Index of the replica in its committee.
    pub replica: u8,
    /// ed25519 signature, 64 bytes.
    pub ed25519: HexBytes,
    /// EdDSA-Poseidon signature on BabyJubJub, 64 bytes.
    pub jub: HexBytes,
}

/// Reply of `smt_getProof` and `smt_getObjectProof`: the account or the value, proven with a
/// certified header.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Proof {
    /// Address of the account or object.
    pub address: AddressText,
    /// Home shard.
    pub shard: ShardWord,
    /// Epoch of the header.
    pub epoch: Decimal<u64>,
    /// The canonical header.
    pub header: HexBytes,
    /// A quorum of signatures; empty at epoch 0, which the genesis defines.
    pub signatures: Vec<HeaderSignature>,
    /// The canonical trie path from the header's state root to the account or value. If there is no
    /// such account or value, the path proves that.
    pub proof: HexBytes,
    /// A file of a few KB for `smt-node light verify`: the newest global proof, with the path from
    /// the proven root. Absent if there is no proof yet, or if this node no longer has the state of
    /// the proven cut.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub light: Option<HexBytes>,
}

/// Reply of `smt_getSeqProof`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SeqProof {
    /// Home shard of the payer.
    pub shard: ShardWord,
    /// Epoch of the header.
    pub epoch: Decimal<u64>,
    /// The canonical header.
    pub header: HexBytes,
    /// A quorum of signatures.
    pub signatures: Vec<HeaderSignature>,
    /// The canonical seq proof, from the header's state root to the record of how the seq was used:
    /// by a payment, or as void.
    pub proof: HexBytes,
}

/// Request of `smt_getSnapshot`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SnapshotQuery {
    /// The shard.
    pub shard: ShardWord,
    /// The epoch; absent for the newest.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub epoch: Option<Decimal<u64>>,
    /// Requests the newest header that was stamped before the end of this round of the global cut.
    /// Ignored if `epoch` is given.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub round: Option<Decimal<u64>>,
}

/// Reply of `smt_getSnapshot`: a header with its fields, canonical bytes and signatures.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Snapshot {
    /// The shard.
    pub shard: ShardWord,
    /// The epoch.
    pub epoch: Decimal<u64>,
    /// BLAKE3 digest of the header.
    pub digest: Hex32,
    /// Digest of the previous epoch's header.
    pub predecessor: Hex32,
    /// The shard's state root (S in the protocol specification).
    pub state_root: Hex32,
    /// Sum of all balances of the shard, in base units.
    pub supply: Decimal<u128>,
    /// Digest of the vector clock (V in the protocol specification).
    pub vector_digest: Hex32,
    /// The Lamport clock (L in the protocol specification).
    pub lamport: Decimal<u64>,
    /// The hybrid logical clock, or dense time (D in the protocol specification), as canonical
    /// bytes.
    pub time: HexBytes,
    /// The signing committee: its `element` in `smt_getGenesis`.
    pub committee: Hex32,
    /// The canonical header.
    pub header: HexBytes,
    /// Known signatures, at least a quorum; empty at epoch 0.
    pub signatures: Vec<HeaderSignature>,
}

/// Request of `smt_getGlobalCut`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct GlobalCutQuery {
    /// One of the last 64 rounds; absent for the newest.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub round: Option<Decimal<u64>>,
    /// A triangle of shards, given as the common prefix of their names, such as `0.2`. Absent for
    /// the whole network.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub triangle: Option<ShardWord>,
}

/// The state of a shard or a triangle of shards in a round.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Part {
    /// The shard or triangle.
    pub triangle: ShardWord,
    /// The round that this state is from. It is earlier than the cut's round if the triangle is
    /// silent, which means that no newer state has arrived from it.
    pub round: Decimal<u64>,
    /// Digest of the shard's header, or root over the headers of all its shards.
    pub root: Hex32,
    /// The shard's epoch, or the smallest epoch among the triangle's shards.
    pub epoch: Decimal<u64>,
    /// Sum of all balances in base units.
    pub supply: Decimal<u128>,
    /// Money that was sent between the triangle's shards but is not credited yet, in base units.
    pub in_flight: Decimal<u128>,
    /// Money that one of the triangle's shards has credited, but that its sender has not sent
    /// according to this cut, in base units. This happens if the cut has an outdated header of the
    /// payer's shard.
    pub early: Decimal<u128>,
    /// The number of the triangle's parts that may have newer headers for this round. These are
    /// shards and triangles from which no state has arrived for the round, and shards whose time is
    /// ahead.
    pub open: u32,
    /// The newest timestamp of the headers in this part, in microseconds since 1970. It is after
    /// the cut's `end_us` if a shard's time is ahead.
    pub time_us: Decimal<u64>,
    /// The canonical record.
    pub record: HexBytes,
}

/// Reply of `smt_getGlobalCut`: each shard's newest header up to the end of a round.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct GlobalCut {
    /// Number of the round.
    pub round: Decimal<u64>,
    /// The end of the round, in microseconds since 1970. Headers stamped up to this time belong to
    /// the cut.
    pub end_us: Decimal<u64>,
    /// Root over the headers. It identifies the cut.
    pub root: Hex32,
    /// Smallest shard epoch in the cut.
    pub epoch: Decimal<u64>,
    /// Sum of all balances in base units. For the whole network, `supply` + `in_flight` - `early`
    /// is the genesis supply.
    pub supply: Decimal<u128>,
    /// Money sent but not credited yet, in base units.
    pub in_flight: Decimal<u128>,
    /// Money that a shard has credited, but that its sender has not sent according to this cut, in
    /// base units. This happens if the cut has an outdated header of the payer's shard.
    pub early: Decimal<u128>,
    /// The number of parts that may have newer headers for this round. These are shards and
    /// triangles from which no state has arrived for the round, and shards whose time is ahead. If
    /// the number is 0, all replicas have the same root.
    pub open: u32,
    /// The three triangles or shards that make up this cut. Empty in a network of one shard.
    pub parts: Vec<Part>,
}

/// Evidence that a replica has signed what no honest replica signs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct EvidenceRecord {
    /// Id of the record.
    pub id: Hex32,
    /// The kind of misbehaviour.
    pub kind: String,
    /// Shard of the replica.
    pub shard: ShardWord,
    /// Index of the replica in its committee.
    pub replica: u8,
    /// The canonical evidence: the conflicting signed records. Empty on a closed network.
    pub record: HexBytes,
}

/// Reply of `smt_getEvidence`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Evidence {
    /// The evidence this node has, at most 1000 records, newest first.
    pub records: Vec<EvidenceRecord>,
}

/// A peer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Peer {
    /// libp2p peer id.
    pub peer_id: String,
    /// Whether a connection is open.
    pub connected: bool,
    /// The number of messages that are waiting to be sent to the peer.
    pub waiting: u32,
    /// The last address at which the peer was reached.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub multiaddr: Option<String>,
    /// The peer's shard, if it is a replica.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shard: Option<ShardWord>,
    /// The peer's index in its committee, if it is a replica.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replica: Option<u8>,
    /// Last measured round trip, microseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub round_trip_us: Option<Decimal<u64>>,
    /// The wire version of the connection: the newest that both nodes speak.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub wire_version: Option<u16>,
}

/// Reply of `smt_getPeers`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Peers {
    /// Known peers, without this node.
    pub peers: Vec<Peer>,
    /// The address records of up to 64 replicas, in canonical bytes. Each is signed by its replica,
    /// so a node that joins need not trust the endpoint.
    pub bootnodes: Vec<HexBytes>,
}

/// The faucet's settings.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FaucetInfo {
    /// The paying address.
    pub address: AddressText,
    /// Default of `amount`, in base units.
    pub amount_default: Decimal<u64>,
    /// Largest `amount`, in base units. On a test network, also the maximum that a client can
    /// receive in a day.
    pub amount_max: Decimal<u64>,
}

/// Request of `smt_getReplica`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ReplicaQuery {
    /// Shard of the replica.
    pub shard: ShardWord,
    /// The replica's index in the committee.
    pub replica: u8,
}

/// Reply of `smt_nodeInfo`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct NodeInfo {
    /// Network number, part of every payment.
    pub network: u32,
    /// Whether the network is for development, for tests, or for real money.
    pub kind: NetworkKind,
    /// Whether this is a [closed network](../concepts/privacy.md), which shows an object's state
    /// and log only to its owner.
    pub closed: bool,
    /// Prefix of addresses: `smtdev`, `smttest` or `smt`, by the kind of network.
    pub address_prefix: String,
    /// The genesis hash.
    pub genesis_hash: Hex32,
    /// Version of the software.
    pub version: String,
    /// Version of this interface. It changes when a method or field changes its meaning.
    pub api_version: String,
    /// Shard of this node.
    pub shard: ShardWord,
    /// This node's index in the committee, or 255 for a follower.
    pub replica: u8,
    /// Levels of the network: 3^level shards.
    pub level: u8,
    /// Replicas per shard.
    pub committee_size: u8,
    /// Number of signatures in a quorum.
    pub quorum: u8,
    /// The newest decided epoch of this node's shard.
    pub epoch: Decimal<u64>,
    /// The first epoch for which this node has all payments, or 0 if it has all payments ever made.
    pub first_epoch: Decimal<u64>,
    /// Length of an epoch, milliseconds.
    pub epoch_ms: u32,
    /// Whether the node is ready to serve clients.
    pub readiness: Readiness,
    /// Why the node is not ready. Empty if it is ready.
    pub readiness_reasons: Vec<String>,
    /// Whether the node's shard has ended for a restart. The node then serves its last state, which
    /// the new network may have changed since.
    #[schemars(example = false)]
    pub ended: bool,
    /// The time of this node's shard, microseconds since 1970. For an operation's expiry use
    /// `smt_getTime`, because shards can differ.
    pub time_us: Decimal<u64>,
    /// Milliseconds since the start of the process.
    pub uptime_ms: Decimal<u64>,
    /// Largest Lamport value of this replica.
    pub lamport: Decimal<u64>,
    /// The number of payments of this node's shard that have become final here since the process
    /// started.
    pub payments: Decimal<u64>,
    /// Number of connected replicas.
    pub peers: u32,
    /// Free disk space for the state directory, bytes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disk_free_bytes: Option<Decimal<u64>>,
    /// The network's limits and prices.
    pub limits: LimitsInfo,
    /// Present if this node has a faucet.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub faucet: Option<FaucetInfo>,
    /// The endpoint of the network's faucet, if this node has none and its operator has named one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub faucet_url: Option<String>,
    /// Address of the built-in key-value object of this shard, which stores strings that anyone may
    /// change.
    pub object: AddressText,
    /// Address of the built-in registry of this shard, where programs are published and objects
    /// created.
    pub registry: AddressText,
}

/// A replica of a committee.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct GenesisReplica {
    /// Index in the committee.
    pub index: u8,
    /// ed25519 public key.
    pub ed25519: Hex32,
    /// BabyJubJub public key, canonical bytes.
    pub jub: HexBytes,
    /// Both keys with their proofs of possession, as the committee's hash covers them: 192 bytes.
    pub record: HexBytes,
}

/// A shard's committee.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct GenesisShard {
    /// The shard.
    pub shard: ShardWord,
    /// Digest of the committee, as votes and receipts name it.
    pub committee: Hex32,
    /// The committee's Poseidon hash, by which snapshot headers identify it.
    pub element: Hex32,
    /// Number of signatures in a quorum.
    pub quorum: u8,
    /// The replicas by index.
    pub replicas: Vec<GenesisReplica>,
}

/// Request of `smt_getGenesis`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct GenesisQuery {
    /// The triangle of up to 27 shards whose committees are wanted; absent for the largest such
    /// triangle that this node is in.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub triangle: Option<ShardWord>,
    /// Asks for the part of the genesis file that begins at this byte, instead of the committees
    /// and the whole file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub offset: Option<u32>,
}

/// Reply of `smt_getGenesis`: all that is needed to verify receipts and headers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct GenesisReply {
    /// The genesis hash.
    pub hash: Hex32,
    /// Network number.
    pub network: u32,
    /// Prefix of addresses.
    pub address_prefix: String,
    /// Levels of the network: 3^level shards.
    pub level: u8,
    /// Total supply in base units.
    pub supply: Decimal<u128>,
    /// The name and decimals of money, such as `GOLD:6`, if the genesis file has them. Amounts in
    /// this API are always base units.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub currency: Option<String>,
    /// The committees of the requested `triangle`, in shard order. The genesis file has all
    /// committees.
    pub shards: Vec<GenesisShard>,
    /// Digest of the genesis file, domain `GenesisFile`.
    pub file_digest: Hex32,
    /// Root of the headers of epoch 0. With it, a client can recompute the genesis hash from the
    /// file.
    pub root: Hex32,
    /// The canonical genesis file, if it has at most 1 MiB.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<HexBytes>,
    /// The file's length in bytes, if it exceeds 1 MiB. Fetch such a file in parts, with `offset`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file_bytes: Option<u32>,
    /// Up to 1 MiB of the file, starting at the requested `offset`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub part: Option<HexBytes>,
    /// The key for proofs of the state, if the genesis file has one: 296 bytes, compressed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub verifying_key: Option<HexBytes>,
    /// Hash of the verifying key, or of the built-in key of a development network. The genesis hash
    /// covers it. Absent if there is no key, which counts as 0 in the genesis hash.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub verifying_key_hash: Option<Hex32>,
    /// Who could forge proofs, and must therefore be trusted in addition to the committees. It is
    /// `everybody` for a built-in key, and `coordinator` for a test network whose key one person
    /// has made. It is `ceremony` if all participants of the setup ceremony would have to collude.
    /// Absent if there is no key.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub trust: Option<String>,
}

/// A request without parameters.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Empty {}

/// Request of `smt_subscribe`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Subscribe {
    /// What to subscribe to.
    pub topic: Topic,
    /// The payment, for topic `transaction`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id: Option<Hex32>,
    /// The account, for topic `account`, or the object, for the topics `object` and `answer`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub address: Option<AddressText>,
    /// The shard, for topic `epochs`; absent for the node's own.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shard: Option<ShardWord>,
    /// For topic `epochs`, the first epoch wanted. The node sends the headers from this epoch on
    /// and then new ones, without omissions, so a client that has lost its connection can continue
    /// after its last epoch. If the node lacks headers, it sends a `GapEvent`. For topic `object`,
    /// the first ordinal wanted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<Decimal<u64>>,
    /// The stages, for topic `stages`: one or more of `certified`, `final`, `snapshotted`,
    /// `credited`, `expired`, `rejected`, `void`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stages: Option<Vec<Stage>>,
    /// Id of the method, for topic `answer`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub method: Option<u32>,
    /// The method's arguments as a CBOR array, for topic `answer`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub arguments: Option<HexBytes>,
    /// For topic `answer`, whether answers are sent as [patches in binary
    /// messages](rpc-methods.md#patches). By default, each answer is sent whole, in JSON.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub patches: Option<bool>,
}

/// Reply of `smt_subscribe`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Subscribed {
    /// Id of the subscription, unique within the connection.
    pub subscription: String,
}

/// Request of `smt_unsubscribe`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Unsubscribe {
    /// Id of the subscription.
    pub subscription: String,
}

/// Reply of `smt_unsubscribe`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Unsubscribed {
    /// Whether the subscription existed.
    pub removed: bool,
}

/// Event of topic `epochs`: a shard has decided a cut.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct EpochEvent {
    /// The shard.
    pub shard: ShardWord,
    /// The epoch.
    pub epoch: Decimal<u64>,
    /// The digest of the epoch's header.
    pub digest: Hex32,
    /// Sum of all balances of the shard, in base units.
    pub supply: Decimal<u128>,
}

/// Event of topic `epochs`: the node lacks some headers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct GapEvent {
    /// The shard.
    pub shard: ShardWord,
    /// The first missing epoch.
    pub first: Decimal<u64>,
    /// The last missing epoch.
    pub last: Decimal<u64>,
}

/// Event of topic `transaction`: a payment has reached a stage.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TransactionEvent {
    /// Id of the payment.
    pub id: Hex32,
    /// The stage.
    pub stage: Stage,
    /// Why the payment is waiting, rejected, void or expired, as an error kind.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The epoch in which the payment is final.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub epoch: Option<Decimal<u64>>,
    /// The epoch in which the payee's shard credited the payment.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credited_epoch: Option<Decimal<u64>>,
}

/// Event of topic `account`: an account has changed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AccountEvent {
    /// Address of the account.
    pub address: AddressText,
    /// Spendable balance in base units.
    pub balance: Decimal<u64>,
    /// The seq for the account's next payment.
    pub next_seq: Decimal<u64>,
}

/// An event of a subscription. The topic determines the type.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Event {
    /// Topic `transaction`.
    Transaction(TransactionEvent),
    /// Topic `account`.
    Account(AccountEvent),
    /// Topic `epochs`.
    Epoch(EpochEvent),
    /// Topic `epochs`: missing headers.
    Gap(GapEvent),
    /// Topic `stages`.
    Stages(StagesText),
    /// Topic `object`.
    Operation(Box<OperationRecord>),
    /// Topic `answer`.
    Answer(Box<AnswerEvent>),
}

impl Event {
    /// Estimates the memory that this event takes while it is queued for a subscriber, in bytes.
    /// The estimate is charged to the subscriber's memory allowance.
    #[must_use]
    pub fn bytes(&self) -> usize {
        match self {
            // This event is already encoded as JSON, so its size is known.
            Event::Stages(text) => text.bytes(),
            // Hex encoding doubles the length of the operation's byte strings.
            Event::Operation(operation) => {
                operation.bytes().saturating_mul(2).saturating_add(1_024)
            }
            _ => 256,
        }
    }
}

inline_schema!(Event, |generator| {
    "oneOf": [
        generator.subschema_for::<EpochEvent>(),
        generator.subschema_for::<GapEvent>(),
        generator.subschema_for::<TransactionEvent>(),
        generator.subschema_for::<AccountEvent>(),
        generator.subschema_for::<StagesEvent>(),
        generator.subschema_for::<OperationRecord>(),
        generator.subschema_for::<AnswerEvent>(),
    ],
});

/// Parameters of a `smt_subscription` notification: an event, or the end of the subscription.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Notification {
    /// Id of the subscription.
    pub subscription: String,
    /// The subscription's topic.
    pub topic: Topic,
    /// The event.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub event: Option<Event>,
    /// Why the server has ended the subscription. `slow_reader` means that events were dropped, so
    /// subscribe again and read the state again. `behind` means that this node has no recent state
    /// of the shard, so subscribe at another node. `finished` means that no more events can come,
    /// and `stopping` that the node is shutting down.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub closed: Option<String>,
    /// For topic `answer`: `true` if the next notification belongs to [the same
    /// change](rpc-methods.md#answers-that-change-together).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub more: Option<bool>,
}

/// The version of the OpenRPC specification that the reply of `rpc.discover` follows.
pub const OPENRPC_VERSION: &str = "1.3.2";

/// An OpenRPC document.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Document(pub Value);

inline_schema!(Document, |_| {
    "title": "OpenRPC document", "type": "object", "examples": [{ "openrpc": OPENRPC_VERSION }]
});

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_lists_every_readiness_with_its_json_value() {
        assert_eq!(
            Readiness::ALL.iter().map(|state| state.word()).collect::<Vec<_>>(),
            names::<Readiness>()
        );
        assert!(Readiness::ALL.iter().all(|state| serde_json::json!(state) == state.word()));
    }
}
