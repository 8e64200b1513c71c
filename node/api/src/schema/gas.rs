//! The RPC types for the gas of an object or key, and those of `smt_simulate`, which runs a call
//! without changing anything, to find its result and cost.

use crate::error::RpcError;
use crate::wire::{AddressText, Decimal, HexBytes};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The gas of an object or a key. On a network without prices, the balance is always 0 and calls
/// need no gas.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct GasInfo {
    /// Address of the object or key.
    pub address: AddressText,
    /// The address that the balance and the rates belong to. This is `address` itself, unless that
    /// is an object which uses the gas of its first ancestor, the object at the start of its chain
    /// of creators.
    pub sponsor: AddressText,
    /// The gas that is left.
    pub balance: Decimal<u64>,
    /// The part of the balance that guests' calls cannot use.
    pub kept: Decimal<u64>,
    /// The maximum gas per second that the object spends on each member. It is 0 for a key.
    pub member_rate: Decimal<u64>,
    /// The maximum gas per second that the object spends on all its guests together.
    pub guests_rate: Decimal<u64>,
    /// The maximum gas that a guest's call may cost now. Guests' calls are accepted only while this
    /// is at least 64,000,000.
    pub guests_allowance: Decimal<u64>,
    /// Whether some of the object's scheduled calls are waiting for more gas.
    pub waits_for_gas: bool,
}

/// Request of `smt_simulate`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SimulateQuery {
    /// Address of the object.
    pub object: AddressText,
    /// Id of the method.
    pub method: u32,
    /// The arguments: a CBOR array of at most 65,536 bytes.
    pub arguments: HexBytes,
    /// The call's fuel limit. By default, the highest limit that any call can have.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fuel: Option<Decimal<u64>>,
}

/// Reply of `smt_simulate`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Simulation {
    /// The method's return value in CBOR, if the call would succeed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub answer: Option<HexBytes>,
    /// The error, if the call would fail.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<RpcError>,
    /// The fuel that the simulated call has used.
    pub fuel: Decimal<u64>,
    /// The gas that the call would cost on a network with prices, as the first operation of a lane.
    /// Later operations of a lane cost a little less.
    pub gas: Decimal<u64>,
    /// The price of `gas` in base units, rounded up. Absent on a network without prices.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub price: Option<Decimal<u64>>,
    /// The simulation ran on the state after all operations up to this ordinal.
    pub ordinal: Decimal<u64>,
}

/// Whose gas pays for an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Payer {
    /// The object sponsors the call. This is the default, which operation records leave out.
    Object,
    /// The caller pays with the gas of its key.
    Caller,
}
