//! The JSON interface as Rust types: requests and replies of all methods.
//!
//! The field comments appear in `RPC.md` and `rpc.discover`. Requests refuse unknown fields; replies may have them.
//! 64-bit numbers are decimal strings ([`Decimal`]), bytes are hex ([`HexBytes`], [`Hex32`]).

mod admin;
mod bulk;
mod global;
mod objects;
mod rules;
mod seats;

pub use admin::{LogFilter, LogFilterSet};
pub use bulk::{ByIds, Counters, IDS_PER_CALL_MAX, RefusedCount, StagesEvent, StagesText, Transactions};
pub use global::{
    GlobalProof, GlobalProofQuery, HandOvers, HandOversQuery, Link, LinkQuery, PaymentProof, SubmitGlobalProof,
    TakenGlobalProof,
};
pub use objects::{
    AnswerEvent, CallerQuery, CallerReply, OPERATIONS_LIMIT_MAX, ObjectAnswer, ObjectEvent, ObjectInfo,
    ObjectProofQuery, ObjectQuery, ObjectState, ObjectStateQuery, OperationQuery, OperationRecord, OperationResult,
    Operations, OperationsQuery, Origin, ProgramQuery, ProgramReply, ReadMode, ReadObject, ReplayQuery, Replayed, Sent,
    StateEntry, SubmitOperation, Touched,
};
pub use seats::{Change, OwnApproval, Seat, SeatCandidate, Seats};

use crate::describe::{Describe, Types, dto, words};
use crate::error::RpcError;
pub use crate::stage::{STAGES_FOLLOWED, Stage};
use crate::wire::{AddressText, Decimal, Hex32, HexBytes, ShardWord};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

words! {
    /// The stage that a submission waits for.
    WaitFor {
        /// Answer at once.
        Received = "received",
        /// Wait until a quorum has voted for it.
        Certified = "certified",
        /// Wait until it is irrevocable.
        Final = "final",
        /// Wait for the epoch cut of the payer's shard that has it.
        Snapshotted = "snapshotted",
        /// Wait until the payee can spend it.
        Credited = "credited",
    }
}

words! {
    /// An account's side of a payment.
    Direction {
        /// The account is the payer.
        Out = "out",
        /// The account is the payee.
        In = "in",
    }
}

words! {
    /// What to subscribe to.
    Topic {
        /// Each decided epoch cut of each shard, in order per shard. With `from`, starts with earlier ones.
        Epochs = "epochs",
        /// Each stage of one payment in order, including those already reached. Needs `id`. Ends (`finished`) at
        /// `credited`, `rejected`, `void` and `expired`.
        Transaction = "transaction",
        /// Each change of one account. Needs `address`. The account need not exist yet.
        Account = "account",
        /// Payments of the node's shard that reach one of `stages` at this node, many per event. `credited` reports
        /// payments from other shards to accounts of this one; `expired` and `rejected` those that this node had
        /// accepted.
        Stages = "stages",
        /// Each operation on one shared object that has run, in order and without omissions. Needs `address`. With `from`, starts with earlier ones.
        /// Ends (`finished`) if operations from there on were deleted.
        Object = "object",
        /// The answer of a method of a shared object that only reads: at once, and whenever it changes. Needs `address`, `method` and `arguments`.
        /// Answers in between may be left out, the newest never is.
        Answer = "answer",
    }
}

words! {
    /// Whether the node does its work.
    Readiness {
        /// It accepts payments and queries.
        Ready = "ready",
        /// It is catching up with its shard, after a start or an outage.
        CatchingUp = "catching_up",
        /// Too few replicas of its shard answer.
        NoQuorum = "no_quorum",
        /// Reports had two payments for the same slot: the shard has stopped its cuts.
        Forked = "forked",
        /// It works, but badly or not for long: a full disk, a wrong clock, or a shard without progress.
        Impaired = "impaired",
        /// The store has failed, or the state root is wrong. The replica does not sign.
        Stopped = "stopped",
        /// It is shutting down.
        Stopping = "stopping",
    }
}

// ---- payments -------------------------------------------------------------------------------------------------------

/// Default of `timeout_ms`, milliseconds.
pub const TIMEOUT_MS_DEFAULT: u32 = 5_000;
/// Largest `timeout_ms`, milliseconds.
pub const TIMEOUT_MS_MAX: u32 = 60_000;
/// Maximum number of payments in one `smt_submitTransactions`.
pub const PAYMENTS_PER_CALL_MAX: usize = 1_024;
/// Maximum number of entries per page of history; also the default.
pub const HISTORY_LIMIT_MAX: u32 = 100;

dto! {
    /// Request of `smt_submitTransaction`.
    checked SubmitTransaction {
        /// The canonical bytes of the signed payment.
        payment: HexBytes,
    } optional {
        /// The stage to wait for. Default `final`.
        wait: WaitFor,
        /// How long to wait, in milliseconds, at most 60000. Default 5000. After that, the error is `timeout` with the
        /// stage reached; the payment continues.
        timeout_ms: u32,
    }
}

dto! {
    /// A submitted payment.
    reply Submitted {
        /// Id of the payment.
        id: Hex32,
        /// The stage it has reached.
        stage: Stage,
        /// Home shard of the payer.
        shard: ShardWord,
    } optional {
        /// Epoch of the cut that has the payment or, before that cut, of the latest cut that can have it, as in the
        /// receipt. From `final` on, if the call waits for that.
        epoch: Decimal<u64>,
        /// The canonical receipt. From `final` on, if the call waits for that. `smt_getReceipt` returns it too. Once the
        /// hand-overs in the receipts of one call exceed 2 MiB, further receipts are left out.
        receipt: HexBytes,
    }
}

dto! {
    /// Request of `smt_submitTransactions`.
    checked SubmitTransactions {
        /// Canonical bytes of 1 to 1024 signed payments. Payments of one payer must be in seq order.
        payments: Vec<HexBytes>,
    } optional {
        /// The stage to wait for, for each payment. Default `final`.
        wait: WaitFor,
        /// How long to wait in all, in milliseconds, at most 60000. Default 5000.
        timeout_ms: u32,
    }
}

dto! {
    /// Result of one payment of `smt_submitTransactions`: exactly one of the two fields is present.
    reply SubmitOutcome {
    } optional {
        /// If the payment has reached the wanted stage.
        result: Submitted,
        /// If it has not.
        error: RpcError,
    }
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
    /// The result itself. Having neither field is an error of the sender.
    ///
    /// # Errors
    /// Why the payment has not reached the wanted stage.
    pub fn into_result(self) -> Result<Submitted, RpcError> {
        let neither =
            || RpcError::new(crate::error::ErrorKind::Internal, "an outcome with neither a result nor an error");
        self.result.ok_or_else(|| self.error.unwrap_or_else(neither))
    }
}

dto! {
    /// Reply of `smt_submitTransactions`.
    reply SubmittedAll {
        /// One result per payment, in the order of the request.
        outcomes: Vec<SubmitOutcome>,
    }
}

dto! {
    /// Request of `smt_faucet`.
    checked Faucet {
        /// The payee.
        address: AddressText,
    } optional {
        /// Base units. The default and the maximum are in `smt_nodeInfo`.
        amount: Decimal<u64>,
        /// The stage to wait for. Default `final`.
        wait: WaitFor,
        /// How long to wait, in milliseconds, at most 60000. Default 5000.
        timeout_ms: u32,
    }
}

dto! {
    /// A request about one payment.
    params ById {
        /// Id of the payment.
        id: Hex32,
    }
}

dto! {
    /// The fields of a payment.
    reply PaymentFields {
        /// Network number.
        network: u32,
        /// Address of the payer.
        payer: AddressText,
        /// Public key of the payer.
        payer_key: Hex32,
        /// The payer's payment number, from 0.
        seq: Decimal<u64>,
        /// Address of the payee.
        payee: AddressText,
        /// Base units.
        amount: Decimal<u64>,
        /// The memo; may be empty.
        memo: HexBytes,
        /// Largest Lamport value known to the wallet; optional.
        after: Decimal<u64>,
        /// The payer's signature, 64 bytes.
        signature: HexBytes,
    }
}

dto! {
    /// A payment's position in a batch.
    reply BatchPosition {
        /// Digest of the batch header.
        header: Hex32,
        /// Replica of the payer's shard that made the batch.
        gateway: u8,
        /// The batch's number at its gateway.
        number: Decimal<u64>,
        /// Index in the batch, from 0.
        index: u32,
    }
}

dto! {
    /// Reply of `smt_getTransaction`.
    reply Transaction {
        /// Id of the payment.
        id: Hex32,
        /// The signed payment.
        payment: PaymentFields,
        /// The stage it has reached, as known to this node.
        stage: Stage,
        /// Home shard of the payer.
        shard: ShardWord,
        /// Home shard of the payee.
        payee_shard: ShardWord,
    } optional {
        /// Why it is waiting, rejected, void or expired, as an error kind.
        reason: String,
        /// The last known batch with it.
        batch: BatchPosition,
        /// Epoch of the cut that has the payment or, before that cut and from `final` on, of the latest cut that can
        /// have it.
        epoch: Decimal<u64>,
        /// Epoch of the cut of the payee's shard that credited it.
        credited_epoch: Decimal<u64>,
    }
}

dto! {
    /// Reply of `smt_getReceipt`.
    reply ReceiptReply {
        /// The canonical receipt.
        receipt: HexBytes,
    }
}

// ---- accounts -------------------------------------------------------------------------------------------------------

dto! {
    /// A request about one account.
    params ByAddress {
        /// Address of the account.
        address: AddressText,
    }
}

dto! {
    /// A payment that is final in the payer's shard, but not spendable yet.
    reply IncomingPayment {
        /// Id of the payment.
        id: Hex32,
        /// Address of the payer.
        payer: AddressText,
        /// Home shard of the payer.
        shard: ShardWord,
        /// Base units.
        amount: Decimal<u64>,
    } optional {
        /// Epoch of the cut of the payer's shard that has it.
        epoch: Decimal<u64>,
    }
}

dto! {
    /// An account in the newest decided cut of its shard.
    reply AccountSnapshot {
        /// Epoch of the cut.
        epoch: Decimal<u64>,
        /// Base units; 0 if the cut does not have the account.
        balance: Decimal<u64>,
        /// Next seq in this cut.
        next_seq: Decimal<u64>,
    }
}

dto! {
    /// Reply of `smt_getAccount`.
    reply Account {
        /// Address of the account.
        address: AddressText,
        /// Home shard.
        shard: ShardWord,
        /// Spendable balance in base units.
        balance: Decimal<u64>,
        /// The seq for its next payment.
        next_seq: Decimal<u64>,
        /// Incoming payments that are not spendable yet, at most 100, oldest first.
        incoming: Vec<IncomingPayment>,
        /// The account in the newest cut.
        snapshot: AccountSnapshot,
        /// Largest Lamport value of this replica. Wallets use it for `after`.
        lamport: Decimal<u64>,
    }
}

dto! {
    /// Request of `smt_getAccountHistory`.
    checked AccountHistory {
        /// Address of the account.
        address: AddressText,
    } optional {
        /// The `next` of the previous page; absent for the newest page.
        before: String,
        /// Number of entries, 1 to 100. Default 100.
        limit: u32,
    }
}

dto! {
    /// One payment of an account.
    reply HistoryEntry {
        /// Id of the payment.
        id: Hex32,
        /// The account's side.
        direction: Direction,
        /// The other account.
        counterparty: AddressText,
        /// Base units.
        amount: Decimal<u64>,
        /// The payer's seq.
        seq: Decimal<u64>,
        /// The stage on the account's side.
        stage: Stage,
        /// The memo.
        memo: HexBytes,
    } optional {
        /// True if it returns a payment that an object has not accepted. The memo is then that of the refused payment.
        returned: bool,
        /// Epoch of the account's shard that has the payment.
        epoch: Decimal<u64>,
    }
}

dto! {
    /// Reply of `smt_getAccountHistory`.
    reply History {
        /// Newest first.
        entries: Vec<HistoryEntry>,
    } optional {
        /// Cursor of the next page with older payments; absent at the end.
        next: String,
        /// The node has no payments from before this epoch; absent if it has all.
        first_epoch: Decimal<u64>,
    }
}

// ---- snapshots, proofs, cuts ----------------------------------------------------------------------------------------

dto! {
    /// A replica's signatures of a header. Both must be valid.
    reply HeaderSignature {
        /// Index of the replica in its committee.
        replica: u8,
        /// ed25519 signature, 64 bytes.
        ed25519: HexBytes,
        /// EdDSA-Poseidon signature on BabyJubJub, 64 bytes.
        jub: HexBytes,
    }
}

dto! {
    /// Reply of `smt_getProof` and `smt_getObjectProof`: the account or the value, proven with a certified header.
    reply Proof {
        /// Address of the account or object.
        address: AddressText,
        /// Home shard.
        shard: ShardWord,
        /// Epoch of the header.
        epoch: Decimal<u64>,
        /// The canonical header.
        header: HexBytes,
        /// A quorum of signatures; empty at epoch 0, which the genesis defines.
        signatures: Vec<HeaderSignature>,
        /// The canonical trie path from the header's state root to the account or value, or to its absence.
        proof: HexBytes,
    } optional {
        /// The newest global proof with the path from the proven root, some KB: a file for `smt-node light
        /// verify`. Absent if there is no proof yet, or if this node no longer has the state of the proven cut.
        light: HexBytes,
    }
}

dto! {
    /// Reply of `smt_getSeqProof`.
    reply SeqProof {
        /// Home shard of the payer.
        shard: ShardWord,
        /// Epoch of the header.
        epoch: Decimal<u64>,
        /// The canonical header.
        header: HexBytes,
        /// A quorum of signatures.
        signatures: Vec<HeaderSignature>,
        /// The canonical seq proof, from the header's state root to what took the seq.
        proof: HexBytes,
    }
}

dto! {
    /// Request of `smt_getSnapshot`.
    params SnapshotQuery {
        /// The shard.
        shard: ShardWord,
    } optional {
        /// The epoch; absent for the newest.
        epoch: Decimal<u64>,
        /// A round of the hierarchy, for the newest header stamped before it ended. Ignored if `epoch` is given.
        round: Decimal<u64>,
    }
}

dto! {
    /// Reply of `smt_getSnapshot`: a header with its fields, canonical bytes and signatures.
    reply Snapshot {
        /// The shard.
        shard: ShardWord,
        /// The epoch.
        epoch: Decimal<u64>,
        /// BLAKE3 digest of the header.
        digest: Hex32,
        /// Digest of the previous epoch's header.
        predecessor: Hex32,
        /// State root S.
        state_root: Hex32,
        /// Sum of all balances of the shard, in base units.
        supply: Decimal<u128>,
        /// Digest of the vector clock V.
        vector_digest: Hex32,
        /// Lamport clock L.
        lamport: Decimal<u64>,
        /// Dense timestamp D, canonical bytes.
        time: HexBytes,
        /// The signing committee: its `element` in `smt_getGenesis`.
        committee: Hex32,
        /// The canonical header.
        header: HexBytes,
        /// Known signatures, at least a quorum; empty at epoch 0.
        signatures: Vec<HeaderSignature>,
    }
}

dto! {
    /// Request of `smt_getGlobalCut`.
    params GlobalCutQuery {
    } optional {
        /// One of the last 64 rounds; absent for the newest.
        round: Decimal<u64>,
        /// A triangle of shards: the beginning of their words, like `0.2`. Absent for the whole network.
        triangle: ShardWord,
    }
}

dto! {
    /// The state of a shard or a triangle of shards in a round.
    reply Part {
        /// The shard or triangle.
        triangle: ShardWord,
        /// The round whose state this is. An earlier one than that of the cut stands in for a triangle that is silent.
        round: Decimal<u64>,
        /// Digest of the shard's header, or root over the headers of all its shards.
        root: Hex32,
        /// The shard's epoch; of a triangle, the smallest.
        epoch: Decimal<u64>,
        /// Sum of all balances in base units.
        supply: Decimal<u128>,
        /// Money sent between its shards but not credited yet, in base units.
        in_flight: Decimal<u128>,
        /// Money credited between its shards that the cut does not show as sent, because the payer's shard is silent, in base units.
        early: Decimal<u128>,
        /// Number of its parts that may have newer headers of that round: silent shards and triangles.
        open: u32,
        /// The canonical record.
        record: HexBytes,
    }
}

dto! {
    /// Reply of `smt_getGlobalCut`: each shard's newest header up to the end of a round.
    reply GlobalCut {
        /// Number of the round.
        round: Decimal<u64>,
        /// Time limit of its headers, microseconds since 1970.
        end_us: Decimal<u64>,
        /// Root over the headers. It identifies the cut.
        root: Hex32,
        /// Smallest shard epoch in the cut.
        epoch: Decimal<u64>,
        /// Sum of all balances in base units. For the whole network, `supply` + `in_flight` - `early` is the genesis supply.
        supply: Decimal<u128>,
        /// Money sent but not credited yet, in base units.
        in_flight: Decimal<u128>,
        /// Money credited that the cut does not show as sent, because the payer's shard is silent, in base units.
        early: Decimal<u128>,
        /// Number of silent shards and triangles, which may have newer headers. If it is 0, all replicas have the same root.
        open: u32,
        /// The three triangles or shards that it is made of; none in a network of one shard.
        parts: Vec<Part>,
    }
}

// ---- the network and the node ---------------------------------------------------------------------------------------

dto! {
    /// Evidence that a replica has signed what no honest replica signs.
    reply EvidenceRecord {
        /// Id of the record.
        id: Hex32,
        /// The kind of misbehaviour.
        kind: String,
        /// Shard of the replica.
        shard: ShardWord,
        /// Index of the replica in its committee.
        replica: u8,
        /// The canonical evidence: the conflicting signed records.
        record: HexBytes,
    }
}

dto! {
    /// Reply of `smt_getEvidence`.
    reply Evidence {
        /// The evidence this node has, at most 1000 records, newest first.
        records: Vec<EvidenceRecord>,
    }
}

dto! {
    /// A peer.
    reply Peer {
        /// libp2p peer id.
        peer_id: String,
        /// Whether a connection is open.
        connected: bool,
        /// Number of messages waiting for it.
        waiting: u32,
    } optional {
        /// The last address at which it was reached.
        multiaddr: String,
        /// Its shard, if it is a replica.
        shard: ShardWord,
        /// Its index in the committee, if it is a replica.
        replica: u8,
        /// Last measured round trip, microseconds.
        round_trip_us: Decimal<u64>,
        /// The wire version of the connection: the newest that both nodes speak.
        wire_version: u16,
    }
}

dto! {
    /// Reply of `smt_getPeers`.
    reply Peers {
        /// Known peers, without this node.
        peers: Vec<Peer>,
    }
}

dto! {
    /// The faucet's settings.
    reply FaucetInfo {
        /// The paying address.
        address: AddressText,
        /// Default of `amount`, in base units.
        amount_default: Decimal<u64>,
        /// Largest `amount`, in base units.
        amount_max: Decimal<u64>,
    }
}

dto! {
    /// Request of `smt_getReplica`.
    params ReplicaQuery {
        /// Shard of the replica.
        shard: ShardWord,
        /// Its index in the committee.
        replica: u8,
    }
}

dto! {
    /// Reply of `smt_nodeInfo`.
    reply NodeInfo {
        /// Network number, part of every payment.
        network: u32,
        /// Prefix of addresses.
        address_prefix: String,
        /// The genesis hash.
        genesis_hash: Hex32,
        /// Version of the software.
        version: String,
        /// Version of this interface. It changes when a method or field changes its meaning.
        api_version: String,
        /// Shard of this node.
        shard: ShardWord,
        /// Its index in the committee; 255 for a follower.
        replica: u8,
        /// Levels of the network: 3^level shards.
        level: u8,
        /// Replicas per shard.
        committee_size: u8,
        /// Number of signatures in a quorum.
        quorum: u8,
        /// Newest decided epoch of its shard.
        epoch: Decimal<u64>,
        /// First epoch with all its payments; 0 if this node has all payments ever made.
        first_epoch: Decimal<u64>,
        /// Length of an epoch, milliseconds.
        epoch_ms: u32,
        /// Whether it is ready.
        readiness: Readiness,
        /// Why it is not ready; empty when it is.
        readiness_reasons: Vec<String>,
        /// Milliseconds since the start of the process.
        uptime_ms: Decimal<u64>,
        /// Largest Lamport value of this replica.
        lamport: Decimal<u64>,
        /// Payments of its shard that have become final here since the start of the process.
        payments: Decimal<u64>,
        /// Number of connected replicas.
        peers: u32,
    } optional {
        /// Free disk space for the state directory, bytes.
        disk_free_bytes: Decimal<u64>,
        /// Present on networks with a faucet.
        faucet: FaucetInfo,
        /// Address of the built-in table of this shard: texts that everybody may change. Present on networks with shared objects.
        object: AddressText,
        /// Address of the built-in registry of this shard, where programs are published and objects created. Present on networks with shared objects.
        registry: AddressText,
    }
}

dto! {
    /// A replica of a committee.
    reply GenesisReplica {
        /// Index in the committee.
        index: u8,
        /// ed25519 public key.
        ed25519: Hex32,
        /// BabyJubJub public key, canonical bytes.
        jub: HexBytes,
        /// Both keys with their proofs of possession, as the committee's hash covers them: 192 bytes.
        record: HexBytes,
    }
}

dto! {
    /// A shard's committee.
    reply GenesisShard {
        /// The shard.
        shard: ShardWord,
        /// Digest of the committee, as votes and receipts name it.
        committee: Hex32,
        /// Element of the committee, as snapshot headers name it.
        element: Hex32,
        /// Number of signatures in a quorum.
        quorum: u8,
        /// The replicas by index.
        replicas: Vec<GenesisReplica>,
    }
}

dto! {
    /// Reply of `smt_getGenesis`: all that is needed to verify receipts and headers.
    reply GenesisReply {
        /// The genesis hash.
        hash: Hex32,
        /// Network number.
        network: u32,
        /// Prefix of addresses.
        address_prefix: String,
        /// Levels of the network: 3^level shards.
        level: u8,
        /// Total supply in base units.
        supply: Decimal<u128>,
        /// Committees in shard order.
        shards: Vec<GenesisShard>,
        /// Digest of the genesis file, domain `GenesisFile`.
        file_digest: Hex32,
    } optional {
        /// The canonical genesis file, if it fits into a reply. Clients that do not trust the node can compare its
        /// digest with one from another source.
        file: HexBytes,
        /// The key for proofs of the state, if the genesis file has one: 296 bytes, compressed.
        verifying_key: HexBytes,
        /// Hash of the verifying key, or of the built-in key of a development network. The genesis hash covers it.
        /// Absent if there is no key, which counts as 0 in the genesis hash.
        verifying_key_hash: Hex32,
    }
}

dto! {
    /// A request without parameters.
    params Empty {
    }
}

// ---- subscriptions --------------------------------------------------------------------------------------------------

dto! {
    /// Request of `smt_subscribe`.
    checked Subscribe {
        /// What to subscribe to.
        topic: Topic,
    } optional {
        /// The payment, for topic `transaction`.
        id: Hex32,
        /// The account, for topic `account`, or the object, for the topics `object` and `answer`.
        address: AddressText,
        /// The shard, for topic `epochs`; absent for the node's own.
        shard: ShardWord,
        /// The first epoch wanted, for topic `epochs`. Sends the headers from this epoch on, then new ones, without
        /// omissions. So a client that has lost its connection can continue after its last epoch. If the node lacks
        /// headers, it sends a `GapEvent`. For topic `object`, the first ordinal wanted.
        from: Decimal<u64>,
        /// The stages, for topic `stages`: one or more of `certified`, `final`, `snapshotted`, `credited`, `expired`, `rejected`, `void`.
        stages: Vec<Stage>,
        /// Id of the method, for topic `answer`.
        method: u32,
        /// Its arguments, a CBOR array, for topic `answer`.
        arguments: HexBytes,
    }
}

dto! {
    /// Reply of `smt_subscribe`.
    reply Subscribed {
        /// Id of the subscription, unique within the connection.
        subscription: String,
    }
}

dto! {
    /// Request of `smt_unsubscribe`.
    params Unsubscribe {
        /// Id of the subscription.
        subscription: String,
    }
}

dto! {
    /// Reply of `smt_unsubscribe`.
    reply Unsubscribed {
        /// Whether the subscription existed.
        removed: bool,
    }
}

dto! {
    /// Event of topic `epochs`: a shard has decided a cut.
    reply EpochEvent {
        /// The shard.
        shard: ShardWord,
        /// The epoch.
        epoch: Decimal<u64>,
        /// Digest of its header.
        digest: Hex32,
        /// Sum of all balances of the shard, in base units.
        supply: Decimal<u128>,
    }
}

dto! {
    /// Event of topic `epochs`: the node lacks some headers.
    reply GapEvent {
        /// The shard.
        shard: ShardWord,
        /// The first missing epoch.
        first: Decimal<u64>,
        /// The last missing epoch.
        last: Decimal<u64>,
    }
}

dto! {
    /// Event of topic `transaction`: a payment has reached a stage.
    reply TransactionEvent {
        /// Id of the payment.
        id: Hex32,
        /// The stage.
        stage: Stage,
    } optional {
        /// Why it is waiting, rejected, void or expired, as an error kind.
        reason: String,
        /// The epoch in which it is final.
        epoch: Decimal<u64>,
        /// Epoch of the cut of the payee's shard that credited it.
        credited_epoch: Decimal<u64>,
    }
}

dto! {
    /// Event of topic `account`: an account has changed.
    reply AccountEvent {
        /// Address of the account.
        address: AddressText,
        /// Spendable balance in base units.
        balance: Decimal<u64>,
        /// The seq for its next payment.
        next_seq: Decimal<u64>,
    }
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
    /// Approximate memory in bytes while it waits for its reader.
    #[must_use]
    pub fn bytes(&self) -> usize {
        match self {
            Event::Stages(text) => text.bytes(),
            // Hex doubles their length.
            Event::Operation(operation) => {
                let answer = operation.answer.as_ref().map_or(0, |answer| answer.0.len());
                answer.saturating_add(operation.arguments.0.len()).saturating_mul(2).saturating_add(1_024)
            }
            Event::Answer(event) => {
                let answer = event.answer.as_ref().map_or(0, |answer| answer.0.len());
                answer.saturating_mul(2).saturating_add(1_024)
            }
            _ => 256,
        }
    }
}

impl Describe for Event {
    fn label() -> String {
        "EpochEvent, GapEvent, TransactionEvent, AccountEvent, StagesEvent, OperationRecord or AnswerEvent".into()
    }
    fn schema() -> Value {
        json!({ "oneOf": [
            EpochEvent::schema(), GapEvent::schema(), TransactionEvent::schema(), AccountEvent::schema(), StagesEvent::schema(),
            OperationRecord::schema(), AnswerEvent::schema(),
        ] })
    }
    fn example() -> Value {
        EpochEvent::example()
    }
    fn collect(into: &mut Types) {
        EpochEvent::collect(into);
        GapEvent::collect(into);
        TransactionEvent::collect(into);
        AccountEvent::collect(into);
        StagesEvent::collect(into);
        OperationRecord::collect(into);
        AnswerEvent::collect(into);
    }
}

dto! {
    /// Parameters of a `smt_subscription` notification: an event, or the end of the subscription.
    reply Notification {
        /// Id of the subscription.
        subscription: String,
        /// Its topic.
        topic: Topic,
    } optional {
        /// The event.
        event: Event,
        /// Why the server has ended the subscription: `slow_reader` (events were dropped: subscribe again and read the
        /// state again), `behind` (this node has no recent state of the shard: subscribe at another one), `finished` (no
        /// more events can come) or `stopping`.
        closed: String,
    }
}

/// Version of the OpenRPC specification the document follows.
pub const OPENRPC_VERSION: &str = "1.3.2";

/// An OpenRPC document.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Document(pub Value);

impl Describe for Document {
    fn label() -> String {
        "OpenRPC document".into()
    }
    fn schema() -> Value {
        json!({ "type": "object" })
    }
    fn example() -> Value {
        json!({ "openrpc": OPENRPC_VERSION })
    }
}
