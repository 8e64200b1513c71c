//! The types of `smt_getResources`, which tells a client how much gas and storage an object or key
//! has, and what more storage would cost.

use super::GasInfo;
use crate::wire::{AddressText, Decimal, Hex32, ShardWord};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The maximum number of programs that a reply of `smt_getResources` lists.
pub const QUOTA_PROGRAMS_MAX: usize = 100;

/// A request about the storage or gas of an object or a key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct HolderQuery {
    /// Address of the object or key.
    pub address: AddressText,
    /// The shard to report on, because a key has separate storage and gas in each. By default, the
    /// node's shard. Not allowed for an object.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shard: Option<ShardWord>,
}

/// Reply of `smt_getResources`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Resources {
    /// The gas that is left, and the rates at which an object pays for its callers.
    pub gas: GasInfo,
    /// The units of storage, their use and deposit, and the present price.
    pub storage: QuotaInfo,
}

/// The storage of an object or a key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct QuotaInfo {
    /// Address of the object or key.
    pub address: AddressText,
    /// The units of storage that were bought for the object or key. Always 0 on a network without
    /// prices.
    pub units: u32,
    /// The deposit that the registry holds for these units, in base units.
    pub deposit: Decimal<u64>,
    /// The bytes that the object or key uses.
    pub used_bytes: Decimal<u64>,
    /// The bytes that the object or key may use.
    pub capacity_bytes: Decimal<u64>,
    /// Units of all quotas in the shard.
    pub units_in_use: u32,
    /// The deposit for the next unit. Absent if storage is free, or if all of it is sold.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub price: Option<Decimal<u64>>,
    /// Hashes of the programs that a key has uploaded, published or not; at most 100.
    pub programs: Vec<Hex32>,
}
