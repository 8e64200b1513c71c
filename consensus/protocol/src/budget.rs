//! A shard's budget for objects: one bucket of fuel and one of bytes (protocol.md 9.7).
//!
//! The log's time fills both at the rates of its [`Budgets`], up to one second's worth. An item
//! runs only while neither is empty, and may overdraw them. So in t seconds of the log, items use
//! at most the budget of t + 1 seconds and one more call.
//!
//! Amounts are compared as the time in which their bucket regains them, in nanoseconds. That gives
//! fuel and bytes a common measure.

use borsh::{BorshDeserialize, BorshSerialize};
use smt_types::gas::BYTE_GAS;
use smt_types::log::{Entry, Item, UPGRADE_STEP};
use smt_types::{Address, Budgets, LaneId};

/// What a full bucket holds.
const FULL_NS: u64 = 1_000_000_000;

/// Once the items of an entry have used so much fuel, the rest of them do not run. This keeps each
/// entry short, however full the buckets are.
pub const ENTRY_FUEL: u64 = 10_000_000;

/// Bytes of an entry beside its items: its header, a vote, and the rows that every entry changes.
pub const ENTRY_BYTES: u64 = 512;

/// Bytes of an item beside an operation's arguments.
pub const ITEM_BYTES: u64 = 256;

/// Bytes by which entries may overdraw their bucket and still get votes.
pub const OVERDRAFT_BYTES: u64 = 8 << 20;

/// Bytes that entries in no cut may have used. Replicas keep them in memory, so beyond this the log
/// waits for a cut.
pub const UNCUT_BYTES_MAX: u64 = 128 << 20;

/// Fuel and bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Cost {
    /// Fuel.
    pub fuel: u64,
    /// Bytes that replicas store or keep in memory.
    pub bytes: u64,
}

impl Cost {
    /// What an item costs even if it does nothing: it is stored with its entry.
    #[must_use]
    pub fn of_listing(item: &Item) -> Cost {
        let arguments = item.signed().map_or(0, |signed| signed.operation.arguments.len());
        Cost {
            fuel: 0,
            bytes: ITEM_BYTES.saturating_add(u64::try_from(arguments).unwrap_or(u64::MAX)),
        }
    }

    /// What it costs on a network with prices.
    #[must_use]
    pub fn gas(self) -> u64 {
        self.bytes.saturating_mul(BYTE_GAS).saturating_add(self.fuel)
    }

    /// The time in which both buckets regain it.
    #[must_use]
    pub fn time_ns(self, budgets: &Budgets) -> u64 {
        time_ns(self.fuel, budgets.fuel_per_second)
            .max(time_ns(self.bytes, budgets.bytes_per_second))
    }
}

/// A party among which the sequencer divides the budget (protocol.md 9.8). One with an address
/// weighs as much as that has units of storage.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Share {
    /// The deliveries of messages. They weigh as much as all shares with an address together.
    Deliveries,
    /// The empty operations of confirmed reads. They weigh a quarter of that.
    Confirmations,
    /// The operations that a key pays for.
    Caller(Address),
    /// The operations that an object pays for on behalf of its members and its owner. Without
    /// prices, this is all of an object's work.
    Members(Address),
    /// The operations that an object pays for on behalf of its guests.
    Guests(Address),
    /// An object's messages, replies and scheduled calls.
    Queue(Address),
    /// The steps of an object's upgrade or removal.
    Upgrade(Address),
}

impl Share {
    /// The share of an item. `of_lane` knows those of operations.
    pub fn of(item: &Item, has_prices: bool, of_lane: impl FnOnce(&LaneId) -> Share) -> Share {
        match *item {
            Item::Operation(ref signed) => of_lane(&signed.operation.lane_id()),
            Item::Deliver { .. } => Share::Deliveries,
            Item::Due { object, .. } if !has_prices => Share::Members(object),
            Item::Due { object, call: UPGRADE_STEP } => Share::Upgrade(object),
            Item::Due { object, .. } => Share::Queue(object),
        }
    }

    /// The key or object whose storage is its weight.
    pub(crate) fn holder(&self) -> Option<&Address> {
        match self {
            Share::Deliveries | Share::Confirmations => None,
            Share::Caller(holder)
            | Share::Members(holder)
            | Share::Guests(holder)
            | Share::Queue(holder)
            | Share::Upgrade(holder) => Some(holder),
        }
    }
}

/// What an item of an entry has used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Used {
    /// The share that it belonged to when it began.
    pub share: Share,
    /// Its fuel and bytes.
    pub cost: Cost,
    /// Whether it has changed anything.
    pub has_run: bool,
    /// The gas that it has taken from balances.
    pub gas: u64,
}

/// The buckets after an entry. The default is that of genesis: both are full.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Budget {
    /// The log's time, microseconds since 1970.
    pub time_us: u64,
    /// How long each bucket needs to be full again.
    fuel_ns: u64,
    bytes_ns: u64,
    /// What all entries have used.
    pub total: Cost,
}

impl Budget {
    /// The buckets at a later time. An earlier one changes nothing.
    #[must_use]
    pub fn at(self, time_us: u64) -> Budget {
        let passed_ns = time_us.saturating_sub(self.time_us).saturating_mul(1_000);
        let [fuel_ns, bytes_ns] =
            [self.fuel_ns, self.bytes_ns].map(|ns| ns.saturating_sub(passed_ns));
        Budget { time_us: time_us.max(self.time_us), fuel_ns, bytes_ns, ..self }
    }

    /// Takes from the buckets.
    pub fn spend(&mut self, Cost { fuel, bytes }: Cost, budgets: &Budgets) {
        self.fuel_ns = self.fuel_ns.saturating_add(time_ns(fuel, budgets.fuel_per_second));
        self.bytes_ns = self.bytes_ns.saturating_add(time_ns(bytes, budgets.bytes_per_second));
        self.total = Cost {
            fuel: self.total.fuel.saturating_add(fuel),
            bytes: self.total.bytes.saturating_add(bytes),
        };
    }

    /// What the lower bucket holds; 0 if it is empty or overdrawn.
    #[must_use]
    pub fn level_ns(&self) -> u64 {
        FULL_NS.saturating_sub(self.fuel_ns.max(self.bytes_ns))
    }

    /// How much of each bucket is taken. More than its rate means that it is overdrawn.
    #[must_use]
    pub fn taken(&self, budgets: &Budgets) -> Cost {
        Cost {
            fuel: scale(self.fuel_ns, budgets.fuel_per_second, FULL_NS),
            bytes: scale(self.bytes_ns, budgets.bytes_per_second, FULL_NS),
        }
    }

    /// Whether the next `entries` would overdraw the byte bucket too far at the stamp of the last
    /// one, even if none of their items runs.
    pub fn is_overdrawn_by<'a>(
        mut self,
        entries: impl Iterator<Item = &'a Entry>,
        budgets: &Budgets,
    ) -> bool {
        for entry in entries {
            let bytes = entry.items.iter().map(|item| Cost::of_listing(item).bytes);
            self = self.at(entry.signed.header.dense.time_us);
            self.spend(
                Cost { fuel: 0, bytes: bytes.fold(ENTRY_BYTES, u64::saturating_add) },
                budgets,
            );
        }
        self.taken(budgets).bytes > budgets.bytes_per_second.saturating_add(OVERDRAFT_BYTES)
    }
}

fn time_ns(amount: u64, per_second: u64) -> u64 {
    scale(amount, FULL_NS, per_second)
}

/// `value` × `times` / `per`, rounded up.
pub(crate) fn scale(value: u64, times: u64, per: u64) -> u64 {
    let scaled = u128::from(value).saturating_mul(times.into()).div_ceil(per.max(1).into());
    u64::try_from(scaled).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lower_bucket_decides_and_time_fills_both_up_to_a_second() {
        let (budgets, mut budget) =
            (smt_types::Limits::PUBLIC.budgets(), Budget::default().at(5_000_000));
        budget.spend(
            Cost { fuel: budgets.fuel_per_second / 4, bytes: budgets.bytes_per_second * 2 },
            &budgets,
        );
        let levels = [0, 5_000_000, 6_000_000, 6_500_000, u64::MAX]
            .map(|time_us| budget.at(time_us).level_ns());
        assert_eq!(levels, [0, 0, 0, FULL_NS / 2, FULL_NS]);
        assert_eq!(
            budget.at(5_500_000).taken(&budgets),
            Cost { fuel: 0, bytes: budgets.bytes_per_second * 3 / 2 }
        );
    }
}
