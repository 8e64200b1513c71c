//! A network's limits and prices, which its genesis sets: how many resources a shard spends on
//! objects at most, and what payments and storage cost.

use crate::Amount;
use borsh::{BorshDeserialize, BorshSerialize};
use std::ops::RangeInclusive;

/// The maximum size of a message between replicas, in bytes.
pub const MAX_MESSAGE_BYTES: usize = 4 << 20;

/// The maximum number of shards in a network.
pub const MAX_SHARDS: usize = 19_683;

/// The maximum number of shards with which one shard exchanges credits directly. In the largest
/// network, they are the 26 other shards in its district (a triangle of 27 shards), and two more
/// for each of the six levels above the district.
pub const MAX_SOURCES: usize = 38;

/// The highest value that a genesis can set for [`Limits::arrivals_max`].
pub const MAX_ARRIVALS: u32 = 1 << 16;

/// The size of one *unit* of storage, in bytes.
pub const UNIT_BYTES: u64 = 64 << 10;

/// The resource limits that apply to each shard of a network, and the network's prices.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Limits {
    /// The fuel that all objects of a shard may use together per second, as measured by the
    /// timestamps of log entries. This is the initial rate, and the shard's operators can later
    /// choose other [`Budgets`].
    pub fuel_per_second: u64,
    /// The bytes that a shard's log entries may store per second, as measured by their timestamps.
    pub bytes_per_second: u64,
    /// The maximum number of payments and messages that may wait for delivery to a shard's objects.
    /// Further ones are returned to their senders. The limit is at most [`MAX_ARRIVALS`].
    pub arrivals_max: u32,
    /// What payments and storage cost. Without prices both are free.
    pub prices: Option<Prices>,
}

/// What a public network charges.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Prices {
    /// The fee of each payment. It is also the price of [`FEE_GAS`](crate::gas::FEE_GAS) gas.
    pub fee: Amount,
    /// The deposit for a unit of storage in an empty shard. It doubles with each sixteenth of
    /// `units_max` that is in use.
    pub unit_price: Amount,
    /// The number of storage units that a shard has, of [`UNIT_BYTES`] each.
    pub units_max: u32,
}

/// A shard's *budgets*: the rates at which its token buckets of fuel and of bytes refill. A quorum
/// of the shard's operators can change them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct Budgets {
    /// How many times the budgets have been changed since genesis. Each change must carry the next
    /// number, so that it cannot be applied twice.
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
    /// The name of the limit or price, in words.
    pub name: &'static str,
    /// The value that was given.
    pub got: u64,
    /// The range of allowed values.
    pub allowed: RangeInclusive<u64>,
}

fn check_range(
    name: &'static str,
    got: u64,
    allowed: RangeInclusive<u64>,
) -> Result<(), OutOfRange> {
    if allowed.contains(&got) { Ok(()) } else { Err(OutOfRange { name, got, allowed }) }
}

impl Budgets {
    /// Checks that both rates are within the range that a shard can work with.
    ///
    /// # Errors
    /// The first rate that is out of its range.
    pub fn check(&self) -> Result<(), OutOfRange> {
        // Even the lowest rates are enough for any call, because a call is allowed to overdraw the
        // buckets. The shard then pauses its objects until the buckets have refilled.
        check_range("the fuel per second", self.fuel_per_second, 1_000_000..=100_000_000_000)?;
        check_range("the number of bytes per second", self.bytes_per_second, 64 << 10..=1 << 30)
    }

    /// Returns whether these budgets may replace `old`: they must have the next number, and valid
    /// rates.
    #[must_use]
    pub fn follow(&self, old: &Budgets) -> bool {
        old.number.checked_add(1) == Some(self.number) && self.check().is_ok()
    }
}

impl Prices {
    /// Returns the total deposit that it takes to occupy all storage units of a shard. The units
    /// are priced in sixteen equal groups. A unit of the first group costs `unit_price`, and the
    /// price doubles from each group to the next.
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
    /// The default limits and prices of a network that strangers can use.
    pub const PUBLIC: Limits = Limits {
        fuel_per_second: 100_000_000,
        bytes_per_second: 4 << 20,
        arrivals_max: MAX_ARRIVALS,
        prices: Some(Prices { fee: Amount(10), unit_price: Amount(1_000), units_max: 1 << 15 }),
    };

    /// The limits of a development network, which has five times the rates of [`Limits::PUBLIC`]
    /// and no prices.
    pub const DEVELOPMENT: Limits = Limits {
        fuel_per_second: 500_000_000,
        bytes_per_second: 20 << 20,
        prices: None,
        ..Limits::PUBLIC
    };

    /// Returns the budgets with which each shard begins.
    #[must_use]
    pub fn budgets(&self) -> Budgets {
        Budgets {
            number: 0,
            fuel_per_second: self.fuel_per_second,
            bytes_per_second: self.bytes_per_second,
        }
    }

    /// Returns the fee of each payment, or 0 without prices.
    #[must_use]
    pub fn fee(&self) -> Amount {
        self.prices.map_or(Amount::ZERO, |prices| prices.fee)
    }

    /// Checks that a network with this money `supply` can work with these limits and prices.
    ///
    /// # Errors
    /// The first value that is out of its range.
    pub fn check(&self, supply: Amount) -> Result<(), OutOfRange> {
        self.budgets().check()?;
        check_range(
            "the number of waiting arrivals",
            self.arrivals_max.into(),
            1..=MAX_ARRIVALS.into(),
        )?;
        let Some(Prices { fee, unit_price, units_max }) = self.prices else { return Ok(()) };
        // Without a fee, anybody could create accounts without bound. With the whole supply as the
        // fee, nobody could pay.
        check_range("the fee", fee.0, 1..=supply.0.saturating_sub(1))?;
        // Leave room for the price to double sixteen times.
        check_range("the price of a unit", unit_price.0, 1..=u64::MAX >> 16)?;
        check_range("the number of units", units_max.into(), 1..=1 << 20)
    }
}
