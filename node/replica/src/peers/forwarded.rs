//! The format of calls that replicas forward to each other as JSON over libp2p: RPC methods, and the internal calls below.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::value::{RawValue, to_raw_value};
use smt_api::error::{ErrorKind, RpcError};
use smt_api::wire::{Hex32, HexBytes};
use smt_gossip::Bytes;
use smt_types::Address;

/// A page of address records.
pub const ADDRESSES: &str = "addresses";
/// Has this payment been credited?
pub const CREDITED: &str = "credited";
/// Wait until these payments are credited ([`WaitCredited`]); the epochs, in order, null for what was not in time.
pub const WAIT_CREDITED: &str = "wait_credited";
/// The roots of a triangle's proofs that the replica has, each with its rounds.
pub const PROVEN: &str = "proven";
/// Receipts, from this replica's own records only; null where it has none.
pub const RECEIPTS: &str = "receipts";
/// Like `smt_readObject`, but also returns what the getter has read ([`Evaluation`]).
pub const EVALUATE: &str = "evaluate";
/// The keys that have changed [`Since`] a position of the log ([`Changes`]).
pub const CHANGES: &str = "changes";
/// The replica's counters of activity, [`Since`] those that the asker knows.
pub const ACTIVITY: &str = "activity";
/// The part of `smt_getActivity` that only this replica knows: the payments that were submitted to it, and their times.
pub const TIMED: &str = "timed";
/// The time to `final` of a payment that was submitted to this replica, or null.
pub const TIME_TO_FINAL: &str = "time_to_final";

/// Those of the questions above that followers may ask.
pub const FOR_FOLLOWERS: [&str; 7] = [ACTIVITY, ADDRESSES, CHANGES, CREDITED, EVALUATE, PROVEN, WAIT_CREDITED];

/// Parameters of [`WAIT_CREDITED`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct WaitCredited {
    /// The payments to wait for.
    pub ids: Vec<Hex32>,
    /// The longest wait.
    pub timeout_ms: u32,
}

/// Parameters of [`CHANGES`] and [`ACTIVITY`].
#[derive(Debug, Serialize, Deserialize)]
pub struct Since<T> {
    /// What the asker knows.
    pub known: T,
    /// Whether to wait a while for something newer.
    pub waits: bool,
}

/// Answer to [`CHANGES`].
#[derive(Debug, Serialize, Deserialize)]
pub struct Changes {
    /// Position of the last entry that has run.
    pub end: u64,
    /// `None` if they are too many, or forgotten.
    pub keys: Option<Vec<HexBytes>>,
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

/// A forwarded call.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Call {
    /// Name of the method.
    pub method: String,
    /// Its parameters.
    pub params: Box<RawValue>,
    /// Whether a replica that is behind should refuse, whatever the method is, because the asker has others to turn to.
    pub only_if_fresh: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    viewer: Option<Hex32>,
}

impl Call {
    /// Who has logged in at the asking node. That is its word, but any node that may ask could also fetch the whole state.
    #[must_use]
    pub fn viewer(&self) -> Option<Address> {
        self.viewer.map(|address| Address(address.0))
    }
}

/// Its answer.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Answer {
    /// The method has succeeded.
    Result(Box<RawValue>),
    /// It has failed.
    Error(RpcError),
}

/// Encodes a call.
pub fn encode<P: Serialize>(
    method: &str,
    params: &P,
    viewer: Option<Address>,
    only_if_fresh: bool,
) -> Result<Bytes, RpcError> {
    let strange = |error: serde_json::Error| RpcError::new(ErrorKind::Internal, format!("encoding a call: {error}"));
    let viewer = viewer.map(|address| Hex32(address.0));
    let call =
        Call { method: method.to_owned(), params: to_raw_value(params).map_err(strange)?, only_if_fresh, viewer };
    Ok(Bytes::from(serde_json::to_vec(&call).map_err(strange)?))
}

/// Decodes an answer.
pub fn decode<R: DeserializeOwned>(answer: &[u8]) -> Result<R, RpcError> {
    let strange =
        |error: serde_json::Error| RpcError::new(ErrorKind::Internal, format!("strange answer of a replica: {error}"));
    match serde_json::from_slice::<Answer>(answer).map_err(strange)? {
        Answer::Result(value) => serde_json::from_str(value.get()).map_err(strange),
        Answer::Error(error) => Err(error),
    }
}
