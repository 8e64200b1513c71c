//! What the network has done in the last minutes. Nodes report it from memory, and nothing proves
//! it.

use super::Readiness;
use crate::wire::{AddressText, Decimal, Hex32, ShardWord};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Most payments, operations and objects in a reply of `smt_getActivity`, each.
pub const LISTED_MAX: usize = 20;
/// Length of a step of its series.
pub const STEP_MS: u32 = 5_000;
/// Most steps of its series.
pub const STEPS_MAX: u16 = 60;

/// Request of `smt_getActivity`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ActivityQuery {
    /// One shard; absent for the whole network or, if that is larger, the triangle of 27 shards
    /// that this node is in.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shard: Option<ShardWord>,
}

/// Reply of `smt_getActivity`. It may be a second old.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Activity {
    /// When it was collected, microseconds since 1970.
    pub time_us: Decimal<u64>,
    /// Length of a step, milliseconds.
    pub step_ms: u32,
    /// Up to 60 steps since the replicas have started, oldest first. The last one is not over yet.
    pub series: Vec<ActivityStep>,
    /// Up to 20 final payments, newest first.
    pub payments: Vec<RecentPayment>,
    /// Up to 20 operations, newest first. Empty on a closed network.
    pub operations: Vec<RecentOperation>,
    /// Up to 20 objects, busiest first. Empty on a closed network.
    pub objects: Vec<BusyObject>,
    /// The shards that have answered.
    pub shards: Vec<ShardStatus>,
    /// The shards that have not. All other fields lack their part.
    pub silent: Vec<ShardWord>,
}

/// What has happened in one step of time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ActivityStep {
    /// Its start, microseconds since 1970.
    pub time_us: Decimal<u64>,
    /// Payments that have become final.
    pub payments: Decimal<u64>,
    /// Operations that have run.
    pub operations: Decimal<u64>,
    /// Payments whose time to `final` is known. It is not if their gateway has restarted or does
    /// not answer.
    pub timed: Decimal<u64>,
    /// Their mean time to `final`, microseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub final_mean_us: Option<Decimal<u64>>,
    /// Their longest time to `final`, microseconds.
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
    /// Base units.
    pub amount: Decimal<u64>,
    /// The stamp of its batch, microseconds since 1970.
    pub time_us: Decimal<u64>,
    /// Its time to `final`, as in `smt_getTiming`.
    pub final_us: Decimal<u64>,
}

/// An operation that has run. `smt_getOperation` has the rest.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RecentOperation {
    /// Id of the operation.
    pub id: Hex32,
    /// Address of the object.
    pub object: AddressText,
    /// The name of the object's program; absent if the object is gone.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// Its number in the log of the shard.
    pub ordinal: Decimal<u64>,
    /// Id of the method.
    pub method: u32,
    /// The method's name in the object's present program.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub method_name: Option<String>,
    /// Address of the signer, the payer or the sender of the message. Absent for a scheduled call.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub caller: Option<AddressText>,
    /// When it has run, microseconds since 1970.
    pub time_us: Decimal<u64>,
    /// Whether it has failed.
    pub failed: bool,
}

/// An object, and how busy it is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BusyObject {
    /// Address of the object.
    pub object: AddressText,
    /// The name of its program, which the author has chosen. At most 64 characters.
    pub name: String,
    /// Hash of its program. Absent for built-in objects.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub program: Option<Hex32>,
    /// Address of its owner. Absent for built-in objects.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub owner: Option<AddressText>,
    /// Its operations in the last five minutes. A shard counts those of up to 1024 objects in each
    /// step.
    pub operations: Decimal<u64>,
}

/// A shard as one of its replicas sees it. Payments, operations, fuel and bytes are those of the
/// last step that is over.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ShardStatus {
    /// The shard.
    pub shard: ShardWord,
    /// Its newest cut.
    pub epoch: Decimal<u64>,
    /// Whether that replica is ready.
    pub readiness: Readiness,
    /// The indices of that replica and of those in the committee that it is connected to.
    pub connected: Vec<u8>,
    /// Payments that have become final.
    pub payments: Decimal<u64>,
    /// Operations that have run.
    pub operations: Decimal<u64>,
    /// Fuel that objects have taken from the shard's budget. Absent on a closed network.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fuel: Option<Decimal<u64>>,
    /// Bytes that they have taken from it. Absent on a closed network.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bytes: Option<Decimal<u64>>,
    /// Units of storage in use now, on a network with prices.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub units: Option<Decimal<u64>>,
    /// Replicas against which there is evidence of any age, each counted once for each kind of it.
    pub evidence: u32,
}

/// Reply of `smt_getTiming`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Timing {
    /// The stamp of the payment's batch, microseconds since 1970. Absent while it is in none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time_us: Option<Decimal<u64>>,
    /// Microseconds from its arrival at its gateway until it was final there. That includes any
    /// wait for funds or for an earlier seq, but not the way between client and gateway. A gateway
    /// remembers this for its last 50000 payments, until it stops.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub final_us: Option<Decimal<u64>>,
}
