//! The RPC types that tell what became of a request id: that of a payment, or that of a call.

use crate::wire::{AddressText, Decimal, Hex32, HexBytes, SafeText, Uuid};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The maximum number of ids in one `smt_getRequests`.
pub const REQUESTS_PER_CALL_MAX: usize = 1_000;

/// Request of `smt_getRequests`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RequestsQuery {
    /// The payer.
    pub address: AddressText,
    /// 1 to 1000 request ids.
    pub ids: Vec<Uuid>,
}

/// Reply of `smt_getRequests`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Requests {
    /// The seq of the payer's next payment.
    pub next_seq: Decimal<u64>,
    /// The payer's spendable balance, which is 0 if it has no account.
    pub balance: Decimal<u64>,
    /// One item for each id, in the order of the request.
    pub requests: Vec<RequestStatus>,
}

/// What became of a request id.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RequestStatus {
    /// The id's state. Only the receipt proves it.
    pub state: RequestState,
    /// The id of the payment that has used the request id, if the node knows one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub payment: Option<Hex32>,
    /// That payment's receipt or history receipt, if the state is `paid`, `cancelled` or `revoked`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub receipt: Option<HexBytes>,
}

/// The state of a request id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum RequestState {
    /// The id has paid.
    Paid,
    /// No payment has used the id so far, so sign one and submit it.
    Unused,
    /// A payment has used the id, but is not final yet, or its receipt did not fit into this reply.
    /// Ask again.
    Pending,
    /// The id is cancelled. It has never paid, and never will.
    Cancelled,
    /// The id is revoked. It will never pay again, but it may have paid before.
    Revoked,
    /// Too few replicas remember ids of that time, or they have deleted the receipt.
    TooOld,
}

/// Request of `smt_getVerdict`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct VerdictQuery {
    /// Any signed [operation](formats.md#operation) with the call's request id, in canonical bytes.
    pub operation: HexBytes,
}

/// Reply of `smt_getVerdict`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct VerdictReply {
    /// The [verdict](formats.md#verdict).
    pub verdict: HexBytes,
    /// The description of the call's failure, if it has failed. The verdict does not prove it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub message: Option<SafeText>,
}
