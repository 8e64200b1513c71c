//! The table of all JSON-RPC methods, which is the macro `for_each_method!`.
//!
//! `docs/internals/recipes.md` has the recipe for a new method.

use super::error::ErrorKind::*;
use crate::access::Audience;
use crate::check::{Check, check_shape};
use crate::describe::{Describe as _, names};
use crate::error::{ErrorKind, RpcError};
use crate::schema;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::de::{DeserializeOwned, IgnoredAny, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;
use serde_json::value::RawValue;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// Who may call a method. `Read` and `Write` methods are open to all clients of the endpoint. A
/// proxy in front of a public endpoint can use the distinction to decide what to let through.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Permission {
    /// The method changes nothing.
    Read,
    /// The method submits something, such as a payment or an operation.
    Write,
    /// The method controls the node, and needs the token from `admin.toml` in the node's state
    /// directory.
    Admin,
}

impl Permission {
    /// Returns the permission's name in the documentation.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Permission::Read => "read",
            Permission::Write => "write",
            Permission::Admin => "admin",
        }
    }
}

/// Which nodes may forward their clients' calls of a method to a replica of the shard that the call
/// is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Forwarding {
    /// The method is never forwarded as it is. The node that was called builds the answer itself,
    /// although it may query other nodes for that.
    Never,
    /// Only replicas may forward the method.
    Replicas,
    /// Replicas and followers may forward the method.
    Followers,
}

/// A node counts as behind if its newest cut is older than both this many epochs and
/// `CUT_AGE_SECONDS`. The margin allows for replacing a cut's failed proposer, which takes a few
/// epochs.
pub const CUT_AGE_EPOCHS: u64 = 5;

/// The age in seconds that a node's newest cut must also exceed for the node to count as behind.
/// With very short epochs, a machine that is merely busy would often be more than `CUT_AGE_EPOCHS`
/// epochs late.
pub const CUT_AGE_SECONDS: u64 = 10;

/// How fresh a state of its shard a method needs. This decides how a node answers the method while
/// it is behind its shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Needs {
    /// The method needs the current state, so a node that is behind returns the error `behind`.
    Present,
    /// The method returns a fact that stays true, or a fact that comes with the time at which it
    /// was true. A node that is behind answers if it has that fact, and otherwise returns the error
    /// `behind`.
    Past,
    /// The method needs nothing that could be out of date, so a node that is behind answers as
    /// usual.
    Nothing,
}

/// An RPC method as a type, so that generic code such as `client.call::<GetAccount>(…)` knows its
/// name, parameters and reply.
pub trait MethodDef {
    /// The method's name in requests.
    const NAME: &'static str;
    /// How fresh a state of its shard the method needs.
    const NEEDS: Needs;
    /// The type of the request's parameters.
    type Params: JsonSchema + Check + Serialize + DeserializeOwned + Send;
    /// The type of the reply.
    type Reply: JsonSchema + Serialize + DeserializeOwned + Send;
}

/// A method as the table declares it, from which the documentation and the rate limit are derived.
#[derive(Clone, Copy, Debug)]
pub struct MethodSpec {
    /// The method's name in requests.
    pub name: &'static str,
    /// A description of what the method does.
    pub summary: &'static str,
    /// Which nodes may forward the method to a replica of its shard.
    pub forwarding: Forwarding,
    /// How fresh a state of its shard the method needs.
    pub needs: Needs,
    /// Whether the method is a query whose reply the client verifies. If the client repeats it, the
    /// node forwards it to another replica, because the last reply may have been forged.
    pub is_verified_by_client: bool,
    /// Who may call the method.
    pub permission: Permission,
    /// Who gets the method's answer on a closed network.
    pub audience: Audience,
    /// Cost of a call, in units of the rate limit.
    pub cost: u32,
    /// The name of an array parameter, if the call costs `cost` for each item of that array.
    pub cost_per_item: Option<&'static str>,
    /// Whether the method can only be called over a WebSocket.
    pub websocket_only: bool,
    /// The errors that the method can return in addition to [`COMMON_ERRORS`].
    pub errors: &'static [ErrorKind],
    /// The request type.
    pub params: TypeSpec,
    /// The reply type.
    pub reply: TypeSpec,
}

/// Describes the request or reply type of a method.
#[derive(Clone, Copy, Debug)]
pub struct TypeSpec {
    /// Returns the type's JSON schema, and adds the named types that it uses to the generator.
    pub schema: fn(&mut SchemaGenerator) -> Schema,
    /// Returns an example value of the type.
    pub example: fn() -> Value,
    /// Returns the names of the type's fields, in order.
    pub fields: fn() -> &'static [&'static str],
}

impl TypeSpec {
    const fn of<T: JsonSchema + DeserializeOwned>() -> TypeSpec {
        TypeSpec {
            schema: SchemaGenerator::subschema_for::<T>,
            example: T::example,
            fields: names::<T>,
        }
    }
}

/// Errors that every method can return.
pub const COMMON_ERRORS: &[ErrorKind] = &[
    MalformedJson,
    InvalidRequest,
    Forbidden,
    BadLogin,
    UnknownMethod,
    InvalidParams,
    RequestTooLarge,
    ResponseTooLarge,
    RateLimited,
    TooManyConnections,
    Overloaded,
    Timeout,
    Behind,
    Internal,
];

const PAYMENT_ERRORS: &[ErrorKind] = &[
    WrongNetwork,
    Ended,
    BadSignature,
    InvalidTerms,
    IdUsed,
    TooOld,
    SeqUsed,
    Pruned,
    SeqConflict,
    SeqTooHigh,
    InsufficientFunds,
    UnknownAccount,
    ShardUnavailable,
    Expired,
    SlotVoid,
];

const ACCOUNT_ERRORS: &[ErrorKind] = &[BadAddress, UnknownAccount, ShardUnavailable];

/// The method table. This macro passes all rows to the macro `$callback`. The methods that the
/// node's `Backend` implements come first, followed by those that the RPC server answers itself.
///
/// A `backend` row begins with the method's name, its `MethodDef` type, its function in `Backend`,
/// its routing (see below), its `Forwarding` and its `Needs`. Then comes `request => reply`. The
/// rest are the fields `permission`, `audience`, `cost`, `cost_per_item`, `errors` and `summary` of
/// `MethodSpec`. A `server` row lacks the third to sixth columns, and has `websocket_only` in place
/// of `cost_per_item`. `as Verified` after a reply sets `is_verified_by_client`.
///
/// The routing column specifies which shard a request is about, and which nodes can answer it:
///
/// | routing | the request is answered by |
/// | --- | --- |
/// | `Own` | the node that was called |
/// | `Cuts(field)` | any node of the shard that the request's `field` names, by an address, a shard name or a payment's id |
/// | `Live(field)` | a replica of that shard, because the method needs the live state, which followers lack |
/// | `Custom` | the nodes that a function of the server's router chooses |
#[macro_export]
macro_rules! for_each_method {
    ($callback:path) => {
        $callback! {
            backend {
                "smt_submitTransaction", SubmitTransaction, submit_transaction,
                    Custom, Never, Nothing,
                    schema::SubmitTransaction => schema::Submitted,
                    Write, Anyone, 10, None, PAYMENT_ERRORS,
                    "Submits a signed payment and answers when it has reached the wanted stage. \
                     Any endpoint accepts payments of all shards. Sending the same bytes again is \
                     always safe: the answer is the stage that the payment has reached.";
                "smt_submitTransactions", SubmitTransactions, submit_transactions,
                    Custom, Never, Nothing,
                    schema::SubmitTransactions => schema::SubmittedAll,
                    Write, Anyone, 10, Some("payments"), PAYMENT_ERRORS,
                    "Submits many signed payments and answers with one result for each.";
                "smt_getAccount", GetAccount, get_account, Custom, Followers, Present,
                    schema::ByAddress => schema::Account,
                    Read, Anyone, 1, None, ACCOUNT_ERRORS,
                    "An account: its spendable balance, next seq, incoming payments, and its state \
                     in the newest cut.";
                "smt_getAccountHistory", GetAccountHistory, get_account_history,
                    Custom, Followers, Present,
                    schema::AccountHistory => schema::History,
                    Read, Anyone, 5, None,
                    &[BadAddress, Pruned, Undone, NotAvailable, ShardUnavailable],
                    "Every change of an account's balance, in pages: newest first, or oldest first \
                     to follow the account with `after`. A payment appears a second or two after \
                     it is final. A list that cannot reach the network's founding ends with \
                     `pruned`.";
                "smt_getTransaction", GetTransaction, get_transaction, Custom, Followers, Past,
                    schema::ById => schema::Transaction,
                    Read, Anyone, 1, None, &[UnknownTransaction, Pruned, ShardUnavailable],
                    "A payment and the stage it has reached.";
                "smt_getTransactions", GetTransactions, get_transactions, Own, Never, Present,
                    schema::ByIds => schema::Transactions,
                    Read, Anyone, 1, Some("ids"), &[ShardUnavailable],
                    "Many payments and the stages they have reached. The node answers only from \
                     its own shard, so query a replica of the payers' shard.";
                "smt_getTiming", GetTiming, get_timing, Live(id), Followers, Past,
                    schema::ById => schema::Timing,
                    Read, Anyone, 5, None, &[UnknownTransaction, Pruned, ShardUnavailable],
                    "When a payment was made, and its time to `final` as its gateway has measured \
                     it.";
                "smt_getReceipt", GetReceipt, get_receipt, Custom, Followers, Past,
                    schema::ById => schema::ReceiptReply as Verified,
                    Read, Anyone, 2, None,
                    &[UnknownTransaction, Pruned, NotYet, SlotVoid, ShardUnavailable],
                    "The receipt of a final payment. It can be verified offline with the committee \
                     in the genesis. It is a [history receipt](formats.md#history-receipt) if only \
                     an archive has the payment, or if no quorum has signed it before its cut.";
                "smt_getRequests", GetRequests, get_requests, Custom, Followers, Present,
                    schema::RequestsQuery => schema::Requests as Verified,
                    Read, Anyone, 2, Some("ids"), &[BadAddress, ShardUnavailable],
                    "What became of a payer's request ids, with the receipts of those that are \
                     used, and the seq and balance with which to sign the others. It is the first \
                     step of [paying exactly once](rpc.md#pay-exactly-once).";
                "smt_getProof", GetProof, get_proof, Cuts(address), Followers, Past,
                    schema::ByAddress => schema::Proof as Verified,
                    Read, Anyone, 5, None, &[BadAddress, NotYet, ShardUnavailable],
                    "Proves an account's state with the newest certified header of its shard, or \
                     proves that an address has no account.";
                "smt_submitOperation", SubmitOperation, submit_operation, Custom, Never, Past,
                    schema::SubmitOperation => schema::OperationResult,
                    Write, Anyone, 10, None,
                    &[WrongNetwork, BadSignature, InvalidTerms, UnknownObject, SeqUsed,
                      SeqConflict, SeqTooHigh, ExpiresTooLate, OperationExpired, OutcomeUnknown,
                      Refused, NoSuchMethod, InvalidArguments, OutOfFuel, Panicked, Trapped, NoGas,
                      RateUsedUp, Expired, ShardUnavailable, Ended],
                    "Submits a signed operation on a shared object and answers when it has run. \
                     All replicas run the same operations in the same order. Sending the same \
                     bytes again is always safe: they run at most once. After the operation's \
                     expiry the node only looks its outcome up by id, in a confirmed read. It \
                     gives the same answer while it keeps that outcome, and `outcome_unknown` \
                     later.";
                "smt_getVerdict", GetVerdict, get_verdict, Custom, Followers, Past,
                    schema::VerdictQuery => schema::VerdictReply as Verified,
                    Read, Anyone, 20, None,
                    &[WrongNetwork, BadSignature, InvalidTerms, NotYet, TooOld, ShardUnavailable],
                    "Proves what became of a call with a request id: its outcome, or that it has \
                     expired without running. The signed operation shows that the caller asks, so \
                     a closed network needs no login for this.";
                "smt_getTime", GetTime, get_time, Cuts(object), Followers, Nothing,
                    schema::ObjectQuery => schema::ShardTime,
                    Read, Anyone, 1, None, &[BadAddress, ShardUnavailable],
                    "The time of an object's shard. Compute an operation's expiry from it, and \
                     request it again every minute: your own clock may be wrong, and after an \
                     error of its clocks a shard's time is ahead and runs at half speed.";
                "smt_getOperation", GetOperation, get_operation, Custom, Followers, Past,
                    schema::OperationQuery => schema::OperationRecord,
                    Read, Redacted, 2, None,
                    &[LoginRequired, BadAddress, UnknownObject, UnknownOperation, ShardUnavailable],
                    "An operation that has run, with its outcome, by its id or its ordinal.";
                "smt_getTrace", GetTrace, get_trace, Custom, Never, Nothing,
                    schema::TraceQuery => schema::Trace,
                    Read, Redacted, 20, None,
                    &[LoginRequired, BadAddress, UnknownOperation, ShardUnavailable],
                    "All payments, messages and replies that a call has caused in any shard, with \
                     their outcomes so far. Ask again while its `progress` is `pending`.";
                "smt_getOperations", GetOperations, get_operations,
                    Live(object), Followers, Present,
                    schema::OperationsQuery => schema::Operations,
                    Read, Owner, 10, None,
                    &[LoginRequired, AccessDenied, BadAddress, UnknownObject, Pruned,
                      ShardUnavailable],
                    "The operations of a shared object in order, in pages. A page may be short or \
                     empty although more follow, because the node scans a limited part of the log \
                     per call. The end is reached when `next` is the `from` of the call. With \
                     `before`, the newest come first, however busy other objects are.";
                "smt_readObject", ReadObject, read_object, Live(object), Followers, Present,
                    schema::ReadObject => schema::ObjectAnswer,
                    Read, Anyone, 5, None,
                    &[LoginRequired, BadAddress, UnknownObject, Refused, NoSuchMethod,
                      InvalidArguments, OutOfFuel, Panicked, Trapped, Expired, ShardUnavailable],
                    "Calls a method of a shared object that only reads. It is not recorded in the \
                     log, and needs a login only if it asks for its caller.";
                "smt_simulate", Simulate, simulate, Live(object), Followers, Present,
                    schema::SimulateQuery => schema::Simulation,
                    Read, Anyone, 10, None,
                    &[AccessDenied, BadAddress, UnknownObject, ShardUnavailable],
                    "Tells what a call would answer and cost if it ran now, whether or not anybody \
                     can pay for it. It changes nothing. The caller is the key that has logged in, \
                     or else an address that nobody has. A closed network refuses it.";
                "smt_getObject", GetObject, get_object, Live(object), Followers, Present,
                    schema::ObjectQuery => schema::ObjectInfo,
                    Read, Redacted, 2, None, &[BadAddress, UnknownObject, ShardUnavailable],
                    "A shared object's interface and owner.";
                "smt_getProgram", GetProgram, get_program, Live(object), Followers, Past,
                    schema::ProgramQuery => schema::ProgramReply as Verified,
                    Read, Anyone, 10, None, &[BadAddress, UnknownProgram, ShardUnavailable],
                    "A program that was published in the node's shard, or in that of `object`.";
                "smt_getResources", GetResources, get_resources, Custom, Followers, Present,
                    schema::HolderQuery => schema::Resources,
                    Read, Anyone, 2, None, &[BadAddress, ShardUnavailable],
                    "The gas and the storage of an object, or of a key in one shard.";
                "smt_getObjectState", GetObjectState, get_object_state,
                    Live(object), Followers, Present,
                    schema::ObjectStateQuery => schema::ObjectState,
                    Read, Owner, 20, None,
                    &[LoginRequired, AccessDenied, BadAddress, UnknownObject, ShardUnavailable],
                    "The state of a shared object, in pages. Operations may run between two pages.";
                "smt_getScheduledCalls", GetScheduledCalls, get_scheduled_calls,
                    Live(object), Followers, Present,
                    schema::ObjectQuery => schema::ScheduledCalls,
                    Read, Owner, 20, None,
                    &[LoginRequired, AccessDenied, BadAddress, UnknownObject, ShardUnavailable],
                    "The next calls that a shared object has scheduled.";
                "smt_replayOperation", ReplayOperation, replay_operation,
                    Live(object), Followers, Past,
                    schema::ReplayQuery => schema::Replayed,
                    Read, Owner, 50, None,
                    &[LoginRequired, AccessDenied, BadAddress, UnknownObject, UnknownOperation,
                      Pruned, ShardUnavailable],
                    "Replays an operation from the last few minutes, and returns the entries that \
                     it read and changed.";
                "smt_getObjectProof", GetObjectProof, get_object_proof,
                    Live(object), Followers, Past,
                    schema::ObjectProofQuery => schema::Proof as Verified,
                    Read, SoleOwner, 5, None,
                    &[LoginRequired, AccessDenied, BadAddress, UnknownObject, NotYet,
                      ShardUnavailable],
                    "Proves a value in a shared object's state with the newest certified header of \
                     its shard, or proves that there is none.";
                "smt_getPaymentProof", GetPaymentProof, get_payment_proof, Cuts(id), Replicas, Past,
                    schema::ById => schema::PaymentProof as Verified,
                    Read, Anyone, 20, None,
                    &[UnknownTransaction, Pruned, NotYet, SlotVoid, NotAvailable, ShardUnavailable],
                    "Proves a payment with the newest proven state: the payer has signed it, and \
                     its shard has applied it. The proof can be verified offline with the genesis \
                     hash.";
                "smt_getSeqProof", GetSeqProof, get_seq_proof, Cuts(id), Replicas, Past,
                    schema::ById => schema::SeqProof as Verified,
                    Read, Anyone, 20, None, &[UnknownTransaction, Pruned, NotYet, ShardUnavailable],
                    "Proves what consumed the seq of a payment (the payment itself, another one, \
                     or nothing) with the newest certified header of the payer's shard. Sign a \
                     payment without a request id again only if this proves that the first one \
                     will never be applied.";
                "smt_getOutcome", GetOutcome, get_outcome, Custom, Followers, Past,
                    schema::OutcomeQuery => schema::MessageOutcome,
                    Read, Anyone, 20, None, &[BadAddress, Pruned, NotYet, ShardUnavailable],
                    "Waits for the outcome of a payment to an object, which comes two or three \
                     epochs after the payment is final: the method's answer, or the refusal with \
                     which the money goes back. The node cannot tell an unknown id from one that \
                     is still on its way.";
                "smt_getHistoryReceipt", GetHistoryReceipt, get_history_receipt,
                    Custom, Followers, Past,
                    schema::RecordQuery => schema::ReceiptReply as Verified,
                    Read, Anyone, 20, None, &[BadAddress, Pruned, Undone, NotYet, ShardUnavailable],
                    "The [history receipt](formats.md#history-receipt) of an object's payment, of \
                     a reply, of a credit from another shard, of a cut's fees, or of an \
                     operation's outcome and events. It can be verified offline. A closed network \
                     gives none for operations.";
                "smt_getEpochs", GetEpochs, get_epochs, Custom, Followers, Past,
                    schema::EpochsQuery => schema::EpochRows,
                    Read, Redacted, 20, None,
                    &[Pruned, Undone, NotYet, AccessDenied, ShardUnavailable],
                    "Everything that a shard has decided after a cursor, without gaps: payments, \
                     credits, operations and events. It waits if there is nothing new, so an \
                     [indexer](../operate/archive.md#feed-an-indexer) calls it in a loop. A closed \
                     network refuses it.";
                "smt_getLink", GetLink, get_link, Custom, Followers, Past,
                    schema::LinkQuery => schema::Link,
                    Read, Anyone, 20, None, &[NotYet, Pruned, ShardUnavailable],
                    "Proves that a shard's state of one epoch continues that of an earlier epoch: \
                     its history begins with the earlier history, and hand-overs lead from the \
                     earlier committee to its own.";
                "smt_getSnapshot", GetSnapshot, get_snapshot, Custom, Followers, Past,
                    schema::SnapshotQuery => schema::Snapshot,
                    Read, Anyone, 2, None, &[NotYet, Pruned, NotAvailable, ShardUnavailable],
                    "A shard's certified snapshot header of one epoch.";
                "smt_getHandOvers", GetHandOvers, get_hand_overs, Custom, Followers, Nothing,
                    schema::HandOversQuery => schema::HandOvers,
                    Read, Anyone, 2, None, &[],
                    "The changes of a shard's committee since genesis. They can be verified \
                     offline, and establish the committee's current keys.";
                "smt_getGlobalCut", GetGlobalCut, get_global_cut, Custom, Followers, Present,
                    schema::GlobalCutQuery => schema::GlobalCut,
                    Read, Anyone, 5, None, &[NotYet, ShardUnavailable],
                    "The state of the whole network, or of a triangle of shards, in one round of \
                     about a second: its root, its parts, and its totals, which confirm that no \
                     money has appeared or vanished.";
                "smt_getGlobalProof", GetGlobalProof, get_global_proof, Own, Never, Nothing,
                    schema::Empty => schema::GlobalProof,
                    Read, Anyone, 1, None, &[NotYet, NotAvailable],
                    "The newest recursive proof of the whole network's state. It can be verified \
                     offline with the genesis hash.";
                "smt_getTriangleProof", GetTriangleProof, get_triangle_proof,
                    Custom, Followers, Nothing,
                    schema::TriangleProofQuery => schema::TriangleProof,
                    Read, Anyone, 5, None, &[NotYet, NotAvailable, ShardUnavailable],
                    "A triangle's proof with the headers or proofs that it was made from. Provers \
                     continue from it.";
                "smt_submitTriangleProof", SubmitTriangleProof, submit_triangle_proof,
                    Custom, Followers, Nothing,
                    schema::TriangleProof => schema::SubmittedProof,
                    Write, Anyone, 50, None, &[NotYet, NotAvailable, ShardUnavailable],
                    "Submits a triangle's proof, made by `smt-node prove`. Anybody may do so at \
                     any endpoint, because nodes verify it.";
                "smt_getStateParts", GetStateParts, get_state_parts,
                    Cuts(shard), Followers, Nothing,
                    schema::StatePartsQuery => schema::StatePartsReply,
                    Read, Anyone, 1, None, &[ShardUnavailable],
                    "The roots that make up a shard's state in a recent epoch. Provers compare \
                     them to skip shards that have not changed.";
                "smt_getProofStatus", GetProofStatus, get_proof_status, Own, Never, Nothing,
                    schema::Empty => schema::ProofStatus,
                    Read, Anyone, 1, None, &[],
                    "The age of this node's newest proof or why it has none, and whether a prover \
                     works for it.";
                "smt_getActivity", GetActivity, get_activity, Custom, Followers, Nothing,
                    schema::ActivityQuery => schema::Activity,
                    Read, Redacted, 20, None, &[ShardUnavailable],
                    "The newest payments and operations, the busiest objects, and the rates and \
                     times to `final` of the last five minutes, of the network or of one shard. \
                     Replicas report them from memory, without proofs.";
                "smt_getEvidence", GetEvidence, get_evidence, Own, Never, Nothing,
                    schema::Empty => schema::Evidence,
                    Read, Redacted, 5, None, &[],
                    "The evidence of misbehaviour that this node has.";
                "smt_getSeats", GetSeats, get_seats, Own, Never, Nothing,
                    schema::Empty => schema::Seats,
                    Read, Anyone, 5, None, &[],
                    "The seats, rules and budgets of this node's shard, and who approves which \
                     change of them.";
                "admin_copyStore", CopyStore, copy_store, Own, Never, Nothing,
                    schema::Empty => schema::StoreCopied,
                    Admin, Anyone, 1, None, &[],
                    "Copies the node's store to `store.copy` in its state directory, with hard \
                     links. `smt-node restart` reads that copy while the node runs.";
                "smt_getPeers", GetPeers, get_peers, Own, Never, Nothing,
                    schema::Empty => schema::Peers,
                    Read, Anyone, 5, None, &[],
                    "The peers of this node, and the addresses through which a new node can join.";
                "smt_faucet", CallFaucet, faucet, Custom, Replicas, Nothing,
                    schema::Faucet => schema::Submitted,
                    Write, Anyone, 50, None,
                    &[BadAddress, FaucetLimit, FaucetDrained, NotAvailable, InvalidTerms,
                      InsufficientFunds, ShardUnavailable, Expired],
                    "Pays an address from the faucet's account, on a development or test network. \
                     It creates no money. Each call is a new payment, so repeat it only after an \
                     error that is `retryable`: the faucet has then paid nothing.";
                // Keep the next line too long. That makes rustfmt leave this table alone, instead
                // of moving the continuation lines of its strings further left on every run.
                "smt_getDevelopmentAccounts", GetDevelopmentAccounts, get_development_accounts, Own, Never, Nothing,
                    schema::Empty => schema::DevelopmentAccounts,
                    Read, Anyone, 2, None, &[],
                    "The funded accounts of `smt-node dev`, with their secret keys.";
                "smt_getReplica", GetReplica, get_replica, Custom, Never, Nothing,
                    schema::ReplicaQuery => schema::NodeInfo,
                    Read, Anyone, 2, None, &[ShardUnavailable],
                    "Fetches `smt_nodeInfo` from another replica. A node of a network with more \
                     than 27 replicas reaches only its own committee and the replicas of its own \
                     index in other shards.";
                "smt_nodeInfo", GetNodeInfo, node_info, Own, Followers, Nothing,
                    schema::Empty => schema::NodeInfo,
                    Read, Anyone, 1, None, &[],
                    "The network, this node's shard and index, and whether it is ready.";
                "smt_getCounters", GetCounters, get_counters, Own, Never, Nothing,
                    schema::Empty => schema::Counters,
                    Read, Anyone, 1, None, &[ShardUnavailable],
                    "Totals and gauges of this node, for load tests and monitoring.";
                "smt_getGenesis", GetGenesis, get_genesis, Own, Never, Nothing,
                    schema::GenesisQuery => schema::GenesisReply,
                    Read, Anyone, 5, None, &[],
                    "The network's initial state: committees with their keys, supply, and the \
                     genesis file.";
            }
            server {
                "smt_subscribe", CallSubscribe,
                    schema::Subscribe => schema::Subscribed,
                    Read, Anyone, 5, true,
                    &[LoginRequired, AccessDenied, NotAvailable, ConnectionFull, BadAddress,
                      UnknownObject, ShardUnavailable],
                    "Starts a stream of `smt_subscription` notifications. WebSocket only.";
                "smt_unsubscribe", CallUnsubscribe,
                    schema::Unsubscribe => schema::Unsubscribed,
                    Read, Anyone, 1, true, &[NotAvailable],
                    "Ends a stream.";
                "smt_getChallenge", GetChallenge,
                    schema::Empty => schema::LoginChallenge,
                    Read, Anyone, 1, false, &[],
                    "A challenge that a client signs to [log in](rpc.md#login) at this endpoint.";
                "smt_setWill", SetWill,
                    schema::Will => schema::WillCount,
                    Write, Anyone, 10, true,
                    &[NotAvailable, ConnectionFull, WrongNetwork, BadSignature, InvalidTerms,
                      OperationExpired, ExpiresTooLate],
                    "Deposits, replaces or withdraws a [will](rpc.md#wills): a signed operation \
                     that the node submits when this connection ends. WebSocket only.";
                "admin_setLogLevel", SetLogLevel,
                    schema::LogFilter => schema::LogFilterSet,
                    Admin, Anyone, 1, false, &[],
                    "Changes the node's log filter until it stops.";
                "rpc.discover", Discover,
                    schema::Empty => schema::Document,
                    Read, Anyone, 10, false, &[],
                    "This interface as an OpenRPC document; also at `GET /openrpc.json`.";
            }
        }
    };
}

macro_rules! is_verified {
    () => {
        false
    };
    (Verified) => {
        true
    };
}

macro_rules! define {
    (
        backend {
            $($name:literal, $def:ident, $call:ident, $home:ident $(($field:ident))?,
              $forwarding:ident, $needs:ident, $params:ty => $reply:ty $(as $verified:ident)?,
              $permission:ident, $audience:ident, $cost:literal, $per_item:expr, $errors:expr,
              $summary:literal;)*
        }
        server {
            $($sname:literal, $sdef:ident, $sparams:ty => $sreply:ty,
              $spermission:ident, Anyone, $scost:literal, $websocket:literal, $serrors:expr,
              $ssummary:literal;)*
        }
    ) => {
        $(
            #[doc = concat!("`", $name, "`")]
            #[derive(Clone, Copy, Debug)]
            pub struct $def;
            impl MethodDef for $def {
                const NAME: &'static str = $name;
                const NEEDS: Needs = Needs::$needs;
                type Params = $params;
                type Reply = $reply;
            }
        )*
        $(
            #[doc = concat!("`", $sname, "`")]
            #[derive(Clone, Copy, Debug)]
            pub struct $sdef;
            impl MethodDef for $sdef {
                const NAME: &'static str = $sname;
                const NEEDS: Needs = Needs::Nothing;
                type Params = $sparams;
                type Reply = $sreply;
            }
        )*

        /// All methods, in the order in which the documentation lists them.
        pub static METHODS: &[MethodSpec] = &[
            $(MethodSpec {
                name: $name,
                summary: $summary,
                forwarding: Forwarding::$forwarding,
                needs: Needs::$needs,
                is_verified_by_client: is_verified!($($verified)?),
                permission: Permission::$permission,
                audience: Audience::$audience,
                cost: $cost,
                cost_per_item: $per_item,
                websocket_only: false,
                errors: $errors,
                params: TypeSpec::of::<$params>(),
                reply: TypeSpec::of::<$reply>(),
            },)*
            $(MethodSpec {
                name: $sname,
                summary: $ssummary,
                forwarding: Forwarding::Never,
                needs: Needs::Nothing,
                is_verified_by_client: false,
                permission: Permission::$spermission,
                audience: Audience::Anyone,
                cost: $scost,
                cost_per_item: None,
                websocket_only: $websocket,
                errors: $serrors,
                params: TypeSpec::of::<$sparams>(),
                reply: TypeSpec::of::<$sreply>(),
            },)*
        ];

        /// Returns whether `params` and `reply` decode as the types of the method `name`.
        #[inline] // Only tests call it, so the decoders are compiled only there.
        #[must_use]
        pub fn decodes(name: &str, params: &Value, reply: &Value) -> bool {
            match name {
                $($name => <$params>::deserialize(params).is_ok()
                    && <$reply>::deserialize(reply).is_ok(),)*
                $($sname => <$sparams>::deserialize(params).is_ok()
                    && <$sreply>::deserialize(reply).is_ok(),)*
                _ => false,
            }
        }
    };
}
for_each_method!(define);

/// Returns the spec of the method called `name`.
#[must_use]
pub fn find(name: &str) -> Option<&'static MethodSpec> {
    METHODS.iter().find(|spec| spec.name == name)
}

impl MethodSpec {
    /// Converts positional parameters (a JSON array) to named ones (a JSON object), so that
    /// [`cost_of`](Self::cost_of) and the decoders need to handle only named ones. A `null` in the
    /// array leaves its parameter out. Any text but an array is returned as it is.
    ///
    /// # Errors
    /// `invalid_params` for too many values or an overlong text.
    pub fn by_name<'a>(&self, params: &'a str) -> Result<Cow<'a, str>, RpcError> {
        if !params.starts_with('[') {
            return Ok(params.into());
        }
        check_shape(params)?;
        let invalid = |error: serde_json::Error| RpcError::new(InvalidParams, error.to_string());
        let values: Vec<Option<&RawValue>> = serde_json::from_str(params).map_err(invalid)?;
        let names = (self.params.fields)();
        if values.len() > names.len() {
            let text = format!("too many params: {} takes [{}]", self.name, names.join(", "));
            return Err(RpcError::new(InvalidParams, text));
        }
        let given = names.iter().zip(values).filter(|(_, value)| value.is_some());
        serde_json::to_string(&BTreeMap::from_iter(given)).map(Cow::Owned).map_err(invalid)
    }

    /// Returns what a call costs in units of the rate limit. `params` is the JSON text of its
    /// parameters, which matters for methods that charge for each item of an array.
    #[must_use]
    pub fn cost_of(&self, params: &str) -> u32 {
        // Do not count the items if `check_shape` finds the text too expensive to parse. Such a
        // call is refused anyway, and costs as much as one item.
        let items = self
            .cost_per_item
            .filter(|_| check_shape(params).is_ok())
            .map_or(1, |field| count_items(params, field));
        self.cost.saturating_mul(items.max(1))
    }
}

/// Counts the items of the array `field`, if any, without decoding them.
fn count_items(params: &str, field: &str) -> u32 {
    struct Count(u32);
    impl<'de> Deserialize<'de> for Count {
        fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
            struct Counting;
            impl<'de> Visitor<'de> for Counting {
                type Value = Count;
                fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                    f.write_str("an array")
                }
                fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Count, A::Error> {
                    let mut count = 0u32;
                    while items.next_element::<IgnoredAny>()?.is_some() {
                        count = count.saturating_add(1);
                    }
                    Ok(Count(count))
                }
            }
            deserializer.deserialize_seq(Counting)
        }
    }
    let fields =
        serde_json::from_str::<BTreeMap<Cow<'_, str>, &RawValue>>(params).unwrap_or_default();
    let list = fields.get(field).and_then(|list| serde_json::from_str::<Count>(list.get()).ok());
    list.map_or(0, |count| count.0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn names_are_unique_and_found() {
        let names: BTreeSet<_> = METHODS.iter().map(|spec| spec.name).collect();
        assert_eq!(names.len(), METHODS.len());
        for spec in METHODS {
            assert_eq!(find(spec.name).unwrap().summary, spec.summary);
        }
        assert!(find("smt_nothing").is_none());
    }

    #[test]
    fn every_example_decodes_as_its_type() {
        for spec in METHODS {
            assert!(
                decodes(spec.name, &(spec.params.example)(), &(spec.reply.example)()),
                "{}",
                spec.name
            );
        }
    }

    #[test]
    fn every_error_kind_is_reachable_from_some_method() {
        let mut seen: BTreeSet<_> = COMMON_ERRORS.iter().copied().collect();
        seen.extend(METHODS.iter().flat_map(|spec| spec.errors.iter().copied()));
        let all: BTreeSet<_> = ErrorKind::ALL.iter().copied().collect();
        assert_eq!(seen, all);
    }

    #[test]
    fn many_payments_cost_as_many_calls() {
        let spec = find("smt_submitTransactions").unwrap();
        assert_eq!(spec.cost_of(r#"{"payments": ["00", "01", "02"]}"#), 30);
        assert_eq!(spec.cost_of(r#"{"payments": "x"}"#), 10);
        assert_eq!(spec.cost_of("[]"), 10);
    }

    #[test]
    fn every_method_takes_its_parameters_by_position() {
        for spec in METHODS {
            let example = (spec.params.example)();
            let mut values =
                Vec::from_iter((spec.params.fields)().iter().map(|name| example.get(name)));
            let text = serde_json::to_string(&values).unwrap();
            assert_eq!(spec.by_name(&text).unwrap().parse::<Value>().unwrap(), example);
            values.push(None);
            assert!(spec.by_name(&serde_json::to_string(&values).unwrap()).is_err());
        }
        let spec = find("smt_submitTransaction").unwrap();
        assert_eq!(spec.by_name(r#"["00",null,7]"#).unwrap(), r#"{"payment":"00","timeout_ms":7}"#);
    }
}
