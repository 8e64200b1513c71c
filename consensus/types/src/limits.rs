//! What a shard spends on objects at most, and what things cost. Genesis names both. Also the size
//! limits that several records share.

use crate::Amount;
use borsh::{BorshDeserialize, BorshSerialize};
use std::ops::RangeInclusive;

/// Longest message, in bytes.
pub const MAX_MESSAGE_BYTES: usize = 4 << 20;

/// Most shards of a network.
pub const MAX_SHARDS: usize = 19_683;

/// Most shards with which one shard exchanges credits: 26 in its district, and two for each of the
/// six levels above.
pub const MAX_SOURCES: usize = 38;

/// The highest [`Limits::arrivals_max`].
pub const MAX_ARRIVALS: u32 = 1 << 16;

/// Bytes of a unit of storage.
pub const UNIT_BYTES: u64 = 64 << 10;

/// The bounds of each shard of a network.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Limits {
    /// Fuel that all objects of a shard use together in a second of the log's time, until its
    /// operators choose other [`Budgets`].
    pub fuel_per_second: u64,
    /// Bytes that their entries store in such a second.
    pub bytes_per_second: u64,
    /// Payments and messages that wait to be delivered to its objects, at most [`MAX_ARRIVALS`].
    /// Any more go back to their senders.
    pub arrivals_max: u32,
    /// What payments and storage cost. Without prices both are free.
    pub prices: Option<Prices>,
}

/// What a public network charges.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Prices {
    /// The fee of each payment. It is also the price of [`FEE_GAS`](crate::gas::FEE_GAS).
    pub fee: Amount,
    /// The deposit for a unit of storage in an empty shard. It doubles with each sixteenth of
    /// `units_max` that is in use.
    pub unit_price: Amount,
    /// Units of storage that a shard has, [`UNIT_BYTES`] each.
    pub units_max: u32,
}

/// The rates of a shard's two buckets. A quorum of its operators can change them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct Budgets {
    /// How often they have been changed; 0 for those of the genesis. A change must have the next
    /// number, so it is made only once.
    pub number: u32,
    /// See [`Limits::fuel_per_second`].
    pub fuel_per_second: u64,
    /// See [`Limits::bytes_per_second`].
    pub bytes_per_second: u64,
}

/// A limit or price that no network can work with.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{name} is {got}, but must be between {} and {}", allowed.start(), allowed.end())]
pub struct OutOfRange {
    /// Which one, in words.
    pub name: &'static str,
    /// Its value.
    pub got: u64,
    /// What it may be.
    pub allowed: RangeInclusive<u64>,
}

fn within(name: &'static str, got: u64, allowed: RangeInclusive<u64>) -> Result<(), OutOfRange> {
    if allowed.contains(&got) { Ok(()) } else { Err(OutOfRange { name, got, allowed }) }
}

impl Budgets {
    /// Checks that a shard can work with them.
    ///
    /// # Errors
    /// The first rate that is out of its range.
    pub fn check(&self) -> Result<(), OutOfRange> {
        // A call may overdraw the buckets, so even the lowest rates run every call. The shard then
        // pauses until they have recovered.
        within("the fuel per second", self.fuel_per_second, 1_000_000..=100_000_000_000)?;
        within("the number of bytes per second", self.bytes_per_second, 64 << 10..=1 << 30)
    }

    /// Whether they can replace the budgets that a shard has.
    #[must_use]
    pub fn follow(&self, old: &Budgets) -> bool {
        old.number.checked_add(1) == Some(self.number) && self.check().is_ok()
    }
}

impl Prices {
    /// The deposits for all units of a shard together.
    #[must_use]
    pub fn cost_of_all(&self) -> u128 {
        let units_below = |sixteenths: u32| {
            u128::from(self.units_max).saturating_mul(sixteenths.into()).div_ceil(16)
        };
        let weight = |step: u32| {
            units_below(step.saturating_add(1)).saturating_sub(units_below(step)) << step
        };
        (0..16).map(weight).sum::<u128>().saturating_mul(self.unit_price.0.into())
    }
}

impl Limits {
    /// For a network that strangers use.
    pub const PUBLIC: Limits = Limits {
        fuel_per_second: 100_000_000,
        bytes_per_second: 4 << 20,
        arrivals_max: MAX_ARRIVALS,
        prices: Some(Prices { fee: Amount(10), unit_price: Amount(1_000), units_max: 1 << 15 }),
    };

    /// For development: five times the rates of [`Limits::PUBLIC`], and nothing costs money.
    pub const DEVELOPMENT: Limits = Limits {
        fuel_per_second: 500_000_000,
        bytes_per_second: 20 << 20,
        prices: None,
        ..Limits::PUBLIC
    };

    /// The budgets with which each shard begins.
    #[must_use]
    pub fn budgets(&self) -> Budgets {
        Budgets {
            number: 0,
            fuel_per_second: self.fuel_per_second,
            bytes_per_second: self.bytes_per_second,
        }
    }

    /// The fee of each payment; 0 without prices.
    #[must_use]
    pub fn fee(&self) -> Amount {
        self.prices.map_or(Amount::ZERO, |prices| prices.fee)
    }

    /// Checks that a network with this supply can work with them.
    ///
    /// # Errors
    /// The first value that is out of its range.
    pub fn check(&self, supply: Amount) -> Result<(), OutOfRange> {
        self.budgets().check()?;
        within(
            "the number of waiting arrivals",
            self.arrivals_max.into(),
            1..=MAX_ARRIVALS.into(),
        )?;
        let Some(Prices { fee, unit_price, units_max }) = self.prices else { return Ok(()) };
        // Without a fee accounts have no bound, and with the whole supply as fee nobody can pay.
        within("the fee", fee.0, 1..=supply.0.saturating_sub(1))?;
        // It doubles sixteen times.
        within("the price of a unit", unit_price.0, 1..=u64::MAX >> 16)?;
        within("the number of units", units_max.into(), 1..=1 << 20)
    }
}
