//! The format of the calls that nodes forward to replicas: methods of the JSON-RPC interface, and
//! the internal calls below.
//!
//! A request carries any number of new [`Call`]s. Its response carries the [`Answer`]s that are
//! ready, which may belong to calls of earlier requests. So a call that waits occupies no request.
//! A replica holds one request of each node open until it has an answer to send, and releases it as
//! soon as the next one arrives. BOSH (XEP-0124) runs a two-way stream over HTTP in the same way.

use borsh::{BorshDeserialize, BorshSerialize};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use smt_api::error::{ErrorKind, RpcError};
use smt_api::memory::CALL_BYTES;
use smt_api::schema::WaitFor;
use smt_api::wire::HexBytes;
use smt_gossip::{Bytes, REQUEST_BYTES_MAX, RESPONSE_BYTES_MAX};
use smt_types::{Address, Bounded, Canonical as _, SignedPayment};
use std::time::Duration;

/// Submits payments. Its parameters are a [`Submit`] in canonical bytes, and its reply is that of
/// `smt_submitTransactions`.
pub const SUBMIT: &str = "submit";
/// Submits an operation. Its parameters are the operation's bytes, and its reply is that of
/// `smt_submitOperation`.
pub const OPERATE: &str = "operate";
/// Returns the epoch in which a payment was credited, or null.
pub const CREDITED: &str = "credited";
/// Waits until some payments are credited. Returns their epochs in order, with null for those that
/// are late.
pub const WAIT_CREDITED: &str = "wait_credited";
/// Returns the roots of a triangle's proofs that the replica has, each with its rounds.
pub const PROVEN: &str = "proven";
/// Returns receipts from the replica's own records, with null where it has none.
pub const RECEIPTS: &str = "receipts";
/// Runs a getter like `smt_readObject`, but also returns what the getter has read ([`Evaluation`]).
pub const EVALUATE: &str = "evaluate";
/// Runs several [`Getters`] on one state, and returns their [`Evaluations`].
pub const EVALUATE_ALL: &str = "evaluate_all";
/// Waits for entries after a position of the log, and returns the keys that they have changed
/// ([`Changes`]).
pub const CHANGES: &str = "changes";
/// Waits until the replica's counters of activity differ from those that the caller knows, and
/// returns them.
pub const ACTIVITY: &str = "activity";
/// Returns the part of `smt_getActivity` that only this replica knows: the payments that were
/// submitted to it, and their times.
pub const TIMED: &str = "timed";
/// Returns the time to `final` of a payment that was submitted to this replica, or null.
pub const TIME_TO_FINAL: &str = "time_to_final";

/// The internal calls that followers may make.
pub const FOR_FOLLOWERS: [&str; 9] =
    [ACTIVITY, CHANGES, CREDITED, EVALUATE, EVALUATE_ALL, OPERATE, PROVEN, SUBMIT, WAIT_CREDITED];

/// Most calls in a request.
pub const CALLS_MAX: usize = 512;

/// Longest time for which a replica holds a request open. The empty response after it shows that
/// the replica is alive.
pub const HOLD: Duration = Duration::from_secs(2);

/// First byte of a request. Other requests between nodes begin with marks of their own, or are
/// JSON.
const MARK: u8 = 3;

/// A forwarded call.
#[derive(Debug, BorshSerialize, BorshDeserialize)]
pub struct Call {
    /// The caller's number for the call, which its answer repeats.
    pub id: u64,
    /// Name of the method.
    pub method: String,
    /// Its parameters, in JSON unless the method says otherwise.
    pub params: Vec<u8>,
    /// The time that is left until the client's deadline.
    pub timeout_ms: u32,
    /// How much its client has under way at this replica, counted in short calls. It tells the
    /// replica whose answers to drop first, and whose calls to try last.
    pub load: u32,
    /// A pseudonym of its client, by which the replica shares out the rates for guests. A node may
    /// invent any number of them, so the replica bounds the node as a whole too.
    pub client: u64,
    /// The key that has logged in at the calling node. That is the node's word, but any node that
    /// may call could also fetch the whole state.
    pub viewer: Option<Address>,
}

impl Call {
    /// The memory that a replica needs for the call until it has answered, about. Both sides count
    /// this much.
    #[must_use]
    pub fn held_bytes(&self) -> usize {
        self.params.len().saturating_mul(2).saturating_add(CALL_BYTES)
    }
}

/// The answer to a [`Call`].
#[derive(Debug, BorshSerialize, BorshDeserialize)]
pub struct Answer {
    /// The id of the call.
    pub id: u64,
    /// A `Result` with the reply or an [`RpcError`], in JSON.
    pub outcome: Vec<u8>,
    /// Whether the replica is behind its shard. Its answer may then be true and still old.
    pub is_behind: bool,
    /// The CPU time that the call has taken, for which the calling node charges its client.
    pub spent_us: u32,
}

impl Answer {
    /// The reply or the error.
    pub fn decode<R: DeserializeOwned>(&self) -> Result<R, RpcError> {
        let malformed = |error| {
            RpcError::new(ErrorKind::Internal, format!("malformed answer of a replica: {error}"))
        };
        serde_json::from_slice(&self.outcome).map_err(malformed)?
    }

    /// The error, if the call has failed. A reply is not decoded.
    #[must_use]
    pub fn error(&self) -> Option<RpcError> {
        self.outcome.starts_with(br#"{"Err""#).then(|| self.decode::<()>().err())?
    }
}

/// Encodes a request with at most [`CALLS_MAX`] calls. One without calls only collects answers.
#[must_use]
pub fn encode_request(calls: Vec<Call>) -> Bytes {
    (MARK, calls).to_bytes().into()
}

/// Decodes a request; `None` if it is malformed or of another kind.
#[must_use]
pub fn decode_request(request: &[u8]) -> Option<Bounded<Call, CALLS_MAX>> {
    Bounded::from_bytes(request.strip_prefix(&[MARK])?, REQUEST_BYTES_MAX).ok()
}

/// Decodes a response, which is a list of answers in canonical bytes.
#[must_use]
pub fn decode_response(response: &[u8]) -> Option<Vec<Answer>> {
    Vec::from_bytes(response, RESPONSE_BYTES_MAX).ok()
}

/// Parameters of [`SUBMIT`].
#[derive(Debug, BorshSerialize, BorshDeserialize)]
pub struct Submit {
    /// The stage to wait for.
    pub wait: WaitFor,
    /// The signed payments.
    pub payments: Bounded<SignedPayment, PAYMENTS_MAX>,
}

/// Most payments in a [`Submit`]. They fit into a follower's request, and their receipts into a
/// response.
pub const PAYMENTS_MAX: usize = 256;

/// Answer to [`CHANGES`].
#[derive(Debug, Serialize, Deserialize)]
pub struct Changes {
    /// Position of the last entry that has run.
    pub end: u64,
    /// `None` if they are too many, or forgotten.
    pub keys: Option<Vec<HexBytes>>,
}

/// Parameters of [`EVALUATE_ALL`].
#[derive(Debug, Serialize, Deserialize)]
pub struct Getters {
    /// The address of the object.
    pub object: [u8; 32],
    /// Its getters.
    pub getters: Vec<Getter>,
    /// The state must include all operations up to this ordinal.
    pub after: u64,
}

/// One of [`Getters`].
#[derive(Debug, Serialize, Deserialize)]
pub struct Getter {
    /// Id of the method.
    pub method: u32,
    /// Its arguments.
    pub arguments: HexBytes,
    /// Who has logged in. It is the node's word, like [`Call::viewer`].
    pub caller: Option<[u8; 32]>,
}

/// Answer to [`EVALUATE_ALL`].
#[derive(Debug, Serialize, Deserialize)]
pub struct Evaluations {
    /// The state includes all operations up to this ordinal.
    pub ordinal: u64,
    /// Each getter's answer or failure.
    pub outcomes: Vec<Result<HexBytes, RpcError>>,
}

/// Answer to [`EVALUATE`].
#[derive(Debug, Serialize, Deserialize)]
pub struct Evaluation {
    /// The state includes all operations up to this ordinal.
    pub ordinal: u64,
    /// The getter's answer or failure.
    pub outcome: Result<HexBytes, RpcError>,
    /// The first and last key of each range that it has read.
    pub reads: Vec<(HexBytes, HexBytes)>,
    /// Whether it has asked who calls.
    pub has_read_caller: bool,
}
