//! What a shard spends on objects at most, and what things cost. Genesis names both. Also the size limits that several records share.

use crate::Amount;
use borsh::{BorshDeserialize, BorshSerialize};

/// Longest message, in bytes.
pub const MAX_MESSAGE_BYTES: usize = 4 << 20;

/// Most source shards a report or cut names.
pub const MAX_SOURCES: usize = 19_683;

/// Bytes of a unit of storage.
pub const UNIT_BYTES: u64 = 64 << 10;

/// The bounds of each shard of a network.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Limits {
    /// Fuel that all objects of a shard use together in a second of the log's time.
    pub fuel_per_second: u64,
    /// Bytes that their entries store in such a second.
    pub bytes_per_second: u64,
    /// What payments and storage cost. Without prices both are free.
    pub prices: Option<Prices>,
}

/// What a public network charges.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Prices {
    /// The fee of each payment.
    pub fee: Amount,
    /// The deposit for a unit of storage in an empty shard. It doubles with each sixteenth of `units_max` that is in use.
    pub unit_price: Amount,
    /// Units of storage that a shard has, [`UNIT_BYTES`] each.
    pub units_max: u32,
}

impl Limits {
    /// For a network that strangers use.
    pub const PUBLIC: Limits = Limits {
        fuel_per_second: 100_000_000,
        bytes_per_second: 4 << 20,
        prices: Some(Prices { fee: Amount(10), unit_price: Amount(1_000), units_max: 1 << 15 }),
    };

    /// For development: five times the rates of [`Limits::PUBLIC`], and nothing costs money.
    pub const DEVELOPMENT: Limits = Limits { fuel_per_second: 500_000_000, bytes_per_second: 20 << 20, prices: None };

    /// The fee of each payment; 0 without prices.
    #[must_use]
    pub fn fee(&self) -> Amount {
        self.prices.map_or(Amount::ZERO, |prices| prices.fee)
    }
}
