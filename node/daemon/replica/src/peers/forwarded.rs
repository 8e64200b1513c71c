//! The wire format of the calls that a node forwards to a replica, usually for a client whose
//! request concerns another shard. A call names either a JSON-RPC method or one of the internal
//! methods below.
//!
//! A call can take long, for example while it waits for a payment, and libp2p requests are limited
//! in number. So calls are not tied to requests. A request carries several new [`Call`]s. Its
//! response carries the [`Answer`]s that are ready, including answers to calls of earlier requests.
//!
//! To be able to answer at any time, the replica keeps each node's newest request open. It responds
//! when an answer is ready or when that node's next request arrives. BOSH (XEP-0124) runs a two-way
//! stream over HTTP in the same way.

use borsh::{BorshDeserialize, BorshSerialize};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use smt_api::error::{ErrorKind, RpcError};
use smt_api::memory::CALL_BYTES;
use smt_api::schema::WaitFor;
use smt_api::wire::HexBytes;
use smt_gossip::{Bytes, REQUEST_BYTES_MAX, RESPONSE_BYTES_MAX};
use smt_types::codec::{read_bytes, read_text};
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
/// Waits until the given payments are credited. Returns their epochs in order, with null for each
/// payment that was not credited in time.
pub const WAIT_CREDITED: &str = "wait_credited";
/// Returns the roots of the replica's proofs for a triangle, each with the rounds that it covers.
pub const PROVEN: &str = "proven";
/// Returns receipts from the replica's own records, with null where it has none.
pub const RECEIPTS: &str = "receipts";
/// Returns the replica's signed statement of what became of the call in a [`FindingQuery`], as a
/// [`FindingReply`].
pub const FINDING: &str = "finding";
/// Returns what became of the payments, messages and replies with the given ids, for a trace.
pub const STEPS: &str = "steps";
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
pub const FOR_FOLLOWERS: [&str; 10] = [
    ACTIVITY,
    CHANGES,
    CREDITED,
    EVALUATE,
    EVALUATE_ALL,
    OPERATE,
    PROVEN,
    STEPS,
    SUBMIT,
    WAIT_CREDITED,
];

/// Maximum number of calls in a request.
pub const CALLS_MAX: usize = 512;

/// The longest time for which a replica keeps a request open. After that, the replica sends an
/// empty response as a sign of life.
pub const HOLD: Duration = Duration::from_secs(2);

/// The first byte of a request. Other requests between nodes begin with a different byte, or are
/// JSON.
const TAG: u8 = 3;

/// A forwarded call.
#[derive(Debug, BorshSerialize, BorshDeserialize)]
pub struct Call {
    /// The caller's number for the call, which its answer repeats.
    pub id: u64,
    /// Name of the method.
    #[borsh(deserialize_with = "read_text")]
    pub method: String,
    /// The method's parameters, in JSON unless the method's description above specifies otherwise.
    #[borsh(deserialize_with = "read_bytes")]
    pub params: Vec<u8>,
    /// The time that is left until the client's deadline.
    pub timeout_ms: u32,
    /// How much work the call's client has in progress at this replica, expressed as an equivalent
    /// number of short calls. Under overload, the replica drops the answers for the clients with
    /// the highest load first, and tries their calls last.
    pub load: u32,
    /// A pseudonym for the call's client. The replica uses it to divide the gas that an object pays
    /// for its guests fairly among clients. A node may invent any number of pseudonyms, so the
    /// replica also limits the node as a whole.
    pub client: u64,
    /// The key with which the client has logged in at the calling node. It determines what the
    /// client is allowed to see. The replica accepts it without proof, because a node that is
    /// allowed to make calls could fetch the whole state anyway.
    pub viewer: Option<Address>,
}

impl Call {
    /// Estimates the memory that a replica needs for the call until it has answered, in bytes. The
    /// caller and the replica use the same estimate.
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
    #[borsh(deserialize_with = "read_bytes")]
    pub outcome: Vec<u8>,
    /// Whether the replica is behind its shard, in which case the answer may be stale.
    pub is_behind: bool,
    /// The CPU time that the call has taken, for which the calling node charges its client.
    pub spent_us: u32,
}

impl Answer {
    /// Decodes the outcome into the method's reply or its error.
    pub fn decode<R: DeserializeOwned>(&self) -> Result<R, RpcError> {
        let malformed = |error| {
            RpcError::new(ErrorKind::Internal, format!("malformed answer of a replica: {error}"))
        };
        serde_json::from_slice(&self.outcome).map_err(malformed)?
    }

    /// Returns the error if the call has failed, without decoding a successful reply.
    #[must_use]
    pub fn error(&self) -> Option<RpcError> {
        self.outcome.starts_with(br#"{"Err""#).then(|| self.decode::<()>().err())?
    }
}

/// Encodes a request with at most [`CALLS_MAX`] calls. A request without calls only polls for
/// answers.
#[must_use]
pub fn encode_request(calls: Vec<Call>) -> Bytes {
    (TAG, calls).to_bytes().into()
}

/// Decodes the calls in a request. Returns `None` if the request is malformed or of another kind.
#[must_use]
pub fn decode_request(request: &[u8]) -> Option<Bounded<Call, CALLS_MAX>> {
    Bounded::from_bytes(request.strip_prefix(&[TAG])?, REQUEST_BYTES_MAX).ok()
}

/// Decodes a response, which is a list of answers in canonical bytes.
#[must_use]
pub fn decode_response(response: &[u8]) -> Option<Vec<Answer>> {
    Vec::from_bytes(response, RESPONSE_BYTES_MAX).ok()
}

/// Parameters of [`SUBMIT`].
#[derive(Debug, BorshSerialize, BorshDeserialize)]
pub struct Submit {
    /// The stage that the payments should reach before the call is answered, such as `final`.
    pub wait: WaitFor,
    /// The signed payments.
    pub payments: Bounded<SignedPayment, PAYMENTS_MAX>,
}

/// Maximum number of payments in a [`Submit`]. That many fit into a follower's request, and their
/// receipts fit into a response.
pub const PAYMENTS_MAX: usize = 256;

/// Parameters of [`FINDING`].
#[derive(Debug, Serialize, Deserialize)]
pub struct FindingQuery {
    /// The [`CallId`](smt_types::verdict::CallId), in canonical bytes.
    pub call: HexBytes,
    /// The position up to which the replica should first run the log.
    pub after: u64,
}

/// Answer to [`FINDING`].
#[derive(Debug, Serialize, Deserialize)]
pub struct FindingReply {
    /// The [`Finding`](smt_types::verdict::Finding) and the replica's signature, in canonical
    /// bytes.
    pub signed: HexBytes,
    /// The text of the call's failure, if it has failed.
    pub message: Option<String>,
}

/// Answer to [`CHANGES`].
#[derive(Debug, Serialize, Deserialize)]
pub struct Changes {
    /// Position of the last entry that has run.
    pub end: u64,
    /// The changed keys, or `None` if there are too many or the replica no longer remembers them.
    pub keys: Option<Vec<HexBytes>>,
}

/// Parameters of [`EVALUATE_ALL`].
#[derive(Debug, Serialize, Deserialize)]
pub struct Getters {
    /// The address of the object.
    pub object: [u8; 32],
    /// The getters to run on the object.
    pub getters: Vec<Getter>,
    /// The state must include all operations up to this [ordinal](smt_types::log::ordinal).
    pub after: u64,
}

/// One getter call in [`Getters`].
#[derive(Debug, Serialize, Deserialize)]
pub struct Getter {
    /// Id of the method.
    pub method: u32,
    /// Its arguments.
    pub arguments: HexBytes,
    /// The key with which the client has logged in. The replica trusts the calling node on this, as
    /// with [`Call::viewer`].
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
    /// The first and last key of each range that the getter has read.
    pub reads: Vec<(HexBytes, HexBytes)>,
    /// Whether the getter has read the caller's identity.
    pub has_read_caller: bool,
}
