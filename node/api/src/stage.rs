//! The stages of a payment, as the RPC interface reports them.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use smt_consensus::Reject;
use std::time::Duration;

/// A payment's progress. On the payer's side: `received` → `certified` → `final` → `snapshotted` →
/// `proven`. On the payee's side: `incoming` → `credited`. `rejected`, `void` and `expired` mean
/// that the node has stopped processing the payment.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum Stage {
    /// A replica has the payment in memory.
    Received,
    /// A quorum has voted for the payment. It will be applied unless the payer has signed a second
    /// payment with the same seq.
    Certified,
    /// A quorum of replicas has applied the payment durably. It is irrevocable.
    Final,
    /// A decided epoch cut of the payer's shard includes the payment.
    Snapshotted,
    /// A proof of the global state covers the payment.
    Proven,
    /// On the payee's side: the payment is final in the payer's shard, but not spendable yet.
    Incoming,
    /// On the payee's side: the money is part of the payee's balance.
    Credited,
    /// Another payment has taken the seq, so these signed bytes will never be applied.
    Rejected,
    /// A cut has voided the payment's seq, because the payer has signed two payments with it or
    /// with an earlier one. The payment will never be applied.
    Void,
    /// This node has stopped retrying. The payment may still succeed, so resubmit the same bytes
    /// and never sign another payment with that seq. The node remembers this for ten minutes.
    Expired,
}

/// The stages to which a client can subscribe with the topic `stages`.
pub const STAGES_FOLLOWED: [Stage; 7] = [
    Stage::Certified,
    Stage::Final,
    Stage::Snapshotted,
    Stage::Credited,
    Stage::Expired,
    Stage::Rejected,
    Stage::Void,
];

/// How long a node remembers the outcome of a payment that it has stopped retrying.
pub const GIVEN_UP_KEPT: Duration = Duration::from_secs(600);

/// The maximum number of payments that a node remembers after it has stopped retrying them. It
/// keeps the newest ones, which take about 5 MB.
pub const GIVEN_UP_MAX: usize = 16_384;

/// Returns a number that grows with a payment's progress, so that callers can check whether a
/// payment has reached a given stage. `Incoming` is the payee's view of `Final`, so both have the
/// same rank. The stages at which the node has stopped processing the payment rank highest.
#[must_use]
pub fn rank(stage: Stage) -> u8 {
    match stage {
        Stage::Received => 0,
        Stage::Certified => 1,
        Stage::Final | Stage::Incoming => 2,
        Stage::Snapshotted => 3,
        Stage::Credited => 4,
        Stage::Proven => 5,
        Stage::Rejected | Stage::Void | Stage::Expired => 6,
    }
}

/// Converts a stage of the consensus protocol to the stage that the RPC interface reports.
#[must_use]
pub fn core_stage(stage: smt_consensus::Stage) -> Stage {
    match stage {
        smt_consensus::Stage::Received => Stage::Received,
        smt_consensus::Stage::Certified => Stage::Certified,
        smt_consensus::Stage::Final => Stage::Final,
        smt_consensus::Stage::Snapshotted => Stage::Snapshotted,
        smt_consensus::Stage::Void => Stage::Void,
    }
}

/// Returns the stage to report for a payment that a replica has stopped retrying for the reason
/// `reject`. The payment counts as rejected only if another payment has taken its seq.
/// Any other reason except a void slot gives `Expired`, because the payment may still succeed.
#[must_use]
pub fn end_stage(reject: &Reject) -> Stage {
    match reject {
        Reject::Void { .. } => Stage::Void,
        Reject::SeqTooLow { .. } => Stage::Rejected,
        _ => Stage::Expired,
    }
}
