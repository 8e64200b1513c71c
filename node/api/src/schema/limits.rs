//! The limits and prices of a network.

use crate::wire::{AddressText, Decimal};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The present budgets of the node's shard, which its operators can change, and the prices of the
/// genesis.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LimitsInfo {
    /// Fuel that all objects of a shard use together in a second.
    pub fuel_per_second: Decimal<u64>,
    /// Bytes that their calls store in a second.
    pub bytes_per_second: Decimal<u64>,
    /// Absent if payments and storage are free.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub prices: Option<PricesInfo>,
}

/// What a network charges, in base units.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PricesInfo {
    /// What each payment costs its payer beside the amount.
    pub fee: Decimal<u64>,
    /// The gas that costs as much as one fee.
    pub gas_per_fee: Decimal<u64>,
    /// The account that collects the fees of this node's shard.
    pub fee_account: AddressText,
    /// The deposit for a unit of storage in an empty shard. It doubles with each sixteenth of
    /// `units_max` that is in use.
    pub unit_price: Decimal<u64>,
    /// Units of storage that a shard has.
    pub units_max: u32,
    /// Bytes of a unit.
    pub unit_bytes: u32,
}
