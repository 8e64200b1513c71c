//! The RPC types that describe the network's activity in the last few minutes, as a series of fixed
//! time steps. Nodes report these figures from memory, without proofs.
//!
//! A closed network leaves out the figures about objects.

use super::Readiness;
use crate::wire::{AddressText, Decimal, Hex32, SafeText, ShardWord};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The maximum length of each list of payments, operations and objects in a reply of
/// `smt_getActivity`.
pub const LISTED_MAX: usize = 20;
/// The length of one step of the activity series, in milliseconds.
pub const STEP_MS: u32 = 5_000;
/// The maximum number of steps in the activity series.
pub const STEPS_MAX: u16 = 60;

/// Request of `smt_getActivity`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ActivityQuery {
    /// The shard to report on. If absent, the reply covers the whole network, or this node's
    /// triangle of 27 shards if the network is larger.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shard: Option<ShardWord>,
}

/// Reply of `smt_getActivity`. It may be a second old.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Activity {
    /// When the figures were collected, in microseconds since 1970.
    pub time_us: Decimal<u64>,
    /// Length of a step, milliseconds.
    pub step_ms: u32,
    /// Up to 60 steps since the replicas have started, oldest first. The last step is not over yet.
    pub series: Vec<ActivityStep>,
    /// Up to 20 final payments, newest first.
    pub payments: Vec<RecentPayment>,
    /// Up to 20 operations, newest first. Empty on a closed network.
    pub operations: Vec<RecentOperation>,
    /// Up to 20 objects, busiest first. Empty on a closed network.
    pub objects: Vec<BusyObject>,
    /// The shards that have answered.
    pub shards: Vec<ShardStatus>,
    /// The shards that have not answered. Their activity is missing from all other fields.
    pub silent: Vec<ShardWord>,
}

/// What has happened in one step of time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ActivityStep {
    /// The start of the step, in microseconds since 1970.
    pub time_us: Decimal<u64>,
    /// Payments that have become final.
    pub payments: Decimal<u64>,
    /// Operations that have run.
    pub operations: Decimal<u64>,
    /// The number of payments whose time to `final` is known. That time is unknown if the payment's
    /// gateway has restarted or does not answer.
    pub timed: Decimal<u64>,
    /// The mean time to `final` of the `timed` payments, in microseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub final_mean_us: Option<Decimal<u64>>,
    /// The longest time to `final` of the `timed` payments, in microseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub final_max_us: Option<Decimal<u64>>,
}

/// A payment that has become final.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RecentPayment {
    /// Id of the payment.
    pub id: Hex32,
    /// Address of the payer.
    pub payer: AddressText,
    /// Address of the payee.
    pub payee: AddressText,
    /// The amount, in base units.
    pub amount: Decimal<u64>,
    /// The timestamp of the payment's batch, in microseconds since 1970.
    pub time_us: Decimal<u64>,
    /// The payment's time to `final` in microseconds, as in `smt_getTiming`.
    pub final_us: Decimal<u64>,
}

/// A summary of an operation that has run. `smt_getOperation` returns the details.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RecentOperation {
    /// Id of the operation.
    pub id: Hex32,
    /// Address of the object.
    pub object: AddressText,
    /// The name of the object's program; absent if the object is gone.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<SafeText>,
    /// The operation's number in the log of its shard.
    pub ordinal: Decimal<u64>,
    /// Id of the method.
    pub method: u32,
    /// The method's name in the object's current program.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub method_name: Option<SafeText>,
    /// Address of the signer, the payer or the sender of the message. Absent for a scheduled call.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub caller: Option<AddressText>,
    /// When the operation ran, in microseconds since 1970.
    pub time_us: Decimal<u64>,
    /// Whether the operation failed.
    pub failed: bool,
}

/// An object, and how busy it is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BusyObject {
    /// Address of the object.
    pub object: AddressText,
    /// The name of the object's program, which its author has chosen. At most 64 characters.
    pub name: SafeText,
    /// The hash of the object's program. Absent for built-in objects.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub program: Option<Hex32>,
    /// The address of the object's owner. Absent for built-in objects.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub owner: Option<AddressText>,
    /// The number of the object's operations in the last five minutes. In each step, a shard counts
    /// the operations of up to 1024 objects.
    pub operations: Decimal<u64>,
}

/// A shard as one of its replicas reports it. Payments, operations, fuel and bytes refer to the
/// last completed step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ShardStatus {
    /// The shard.
    pub shard: ShardWord,
    /// The epoch of the shard's newest cut.
    pub epoch: Decimal<u64>,
    /// Whether the reporting replica is ready.
    pub readiness: Readiness,
    /// The indices of the reporting replica and of the committee members that it is connected to.
    pub connected: Vec<u8>,
    /// Payments that have become final.
    pub payments: Decimal<u64>,
    /// Operations that have run.
    pub operations: Decimal<u64>,
    /// Fuel that objects have taken from the shard's budget. Absent on a closed network.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fuel: Option<Decimal<u64>>,
    /// Bytes that objects have taken from the shard's budget. Absent on a closed network.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bytes: Option<Decimal<u64>>,
    /// Units of storage in use now, on a network with prices.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub units: Option<Decimal<u64>>,
    /// The number of replicas against which there is evidence, of any age. A replica counts once
    /// for each kind of evidence against it.
    pub evidence: u32,
}

/// Reply of `smt_getTiming`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Timing {
    /// The timestamp of the payment's batch, in microseconds since 1970. Absent while the payment
    /// is not in a batch.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time_us: Option<Decimal<u64>>,
    /// The time from the payment's arrival at its gateway until it was final there, in
    /// microseconds. This includes any wait for funds or for an earlier seq, but not the latency
    /// between client and gateway. A gateway remembers the times of its last 50000 payments, until
    /// it stops.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub final_us: Option<Decimal<u64>>,
}
