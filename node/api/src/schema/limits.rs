//! The limits and prices of a network, as `smt_nodeInfo` reports them to clients.

use crate::wire::{AddressText, Decimal};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The current budgets of the node's shard, which its operators can change, and the prices, which
/// the genesis fixes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LimitsInfo {
    /// The fuel that all objects of a shard may use together per second.
    pub fuel_per_second: Decimal<u64>,
    /// The bytes that all objects of a shard may store together per second.
    pub bytes_per_second: Decimal<u64>,
    /// The prices. Absent if payments and storage are free.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub prices: Option<PricesInfo>,
}

/// What a network charges, in base units.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PricesInfo {
    /// The fee that each payment costs its payer on top of the amount.
    pub fee: Decimal<u64>,
    /// The price of gas, given as the amount of gas that `fee` base units buy.
    pub gas_per_fee: Decimal<u64>,
    /// The account that collects the fees of this node's shard.
    pub fee_account: AddressText,
    /// The deposit for a unit of storage in an empty shard. It doubles with each sixteenth of
    /// `units_max` that is in use.
    pub unit_price: Decimal<u64>,
    /// Units of storage that a shard has.
    pub units_max: u32,
    /// The size of one unit of storage, in bytes.
    pub unit_bytes: u32,
}
