//! A shard's budget for running objects: two token buckets, one of fuel and one of bytes
//! (protocol.md 9.7).
//!
//! The *log's time* is the timestamp of its newest entry. As the log's time advances, both buckets
//! refill at the rates in [`Budgets`], up to one second's worth. An [`Item`] of an entry runs only
//! while neither bucket is empty, and may overdraw them. So in t seconds of the log, items use at
//! most the budget of t + 1 seconds plus one call.
//!
//! To give fuel and bytes a common measure, an amount is expressed as the time that its bucket
//! needs to regain it, in nanoseconds.

use borsh::{BorshDeserialize, BorshSerialize};
use smt_types::gas::BYTE_GAS;
use smt_types::log::{Entry, Item, UPGRADE_STEP};
use smt_types::{Address, Budgets, LaneId};

/// The capacity of a bucket, as refill time in nanoseconds.
const FULL_NS: u64 = 1_000_000_000;

/// The fuel limit of one entry. Once its items have used this much, the remaining ones do not run.
/// This keeps each entry short, however full the buckets are.
pub const ENTRY_FUEL: u64 = 10_000_000;

/// The bytes charged for an entry apart from its items. They cover its header, a vote, and the
/// state keys that every entry changes.
pub const ENTRY_BYTES: u64 = 512;

/// The bytes charged for an item, in addition to an operation's arguments.
pub const ITEM_BYTES: u64 = 256;

/// An upper bound on the bytes that a single item uses. The ledger asserts that its largest call
/// stays below it.
pub const ITEM_BYTES_MAX: u64 = 2 << 20;

/// The largest overdraft at any rate, in bytes.
const OVERDRAFT_BYTES_MAX: u64 = 8 << 20;

/// The maximum number of bytes that entries may use before a cut includes them. Replicas keep such
/// entries in memory, so beyond this limit the log waits for a cut.
pub const UNCUT_BYTES_MAX: u64 = 128 << 20;

/// An amount of the two budgeted resources, fuel and bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Cost {
    /// The fuel, which measures computation.
    pub fuel: u64,
    /// Bytes that replicas store or keep in memory.
    pub bytes: u64,
}

impl Cost {
    /// Returns the cost of storing an item with its entry, which is charged even if the item does
    /// nothing.
    #[must_use]
    pub fn of_listing(item: &Item) -> Cost {
        let arguments = item.signed().map_or(0, |signed| signed.operation.arguments.len());
        Cost {
            fuel: 0,
            bytes: ITEM_BYTES.saturating_add(u64::try_from(arguments).unwrap_or(u64::MAX)),
        }
    }

    /// Converts this cost to gas, which is what a network with prices charges for.
    #[must_use]
    pub fn gas(self) -> u64 {
        self.bytes.saturating_mul(BYTE_GAS).saturating_add(self.fuel)
    }

    /// Returns the time that both buckets need to regain this cost, in nanoseconds.
    #[must_use]
    pub fn time_ns(self, budgets: &Budgets) -> u64 {
        time_ns(self.fuel, budgets.fuel_per_second)
            .max(time_ns(self.bytes, budgets.bytes_per_second))
    }
}

/// A *share*: one of the parties among which the sequencer divides the budget (protocol.md 9.8).
/// Under load, each share gets a part in proportion to its *weight*. The weight of a share with an
/// address is the number of storage units that the address holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Share {
    /// The deliveries of messages. They weigh as much as all shares with an address together.
    Deliveries,
    /// The empty operations of [confirmed reads](crate::Input::Confirm). This share weighs a
    /// quarter as much as the deliveries.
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
    /// Returns the share that an item is charged to. For an operation, `of_lane` looks the share up
    /// by the operation's [lane](LaneId).
    pub fn of(item: &Item, has_prices: bool, of_lane: impl FnOnce(&LaneId) -> Share) -> Share {
        match *item {
            Item::Operation(ref signed) => of_lane(&signed.operation.lane_id()),
            Item::Deliver { .. } => Share::Deliveries,
            Item::Due { object, .. } if !has_prices => Share::Members(object),
            Item::Due { object, call: UPGRADE_STEP } => Share::Upgrade(object),
            Item::Due { object, .. } => Share::Queue(object),
        }
    }

    /// Returns the key or object whose storage quota determines this share's weight.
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

/// The resources that one item of an entry has used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Used {
    /// The share that the item belonged to when it started.
    pub share: Share,
    /// The fuel and bytes that the item has used.
    pub cost: Cost,
    /// Whether the item has changed anything.
    pub has_run: bool,
    /// The gas that the item has taken from balances.
    pub gas: u64,
}

/// The state of both buckets after an entry. The default is the state at genesis, when both are
/// full.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Budget {
    /// The log's time, in microseconds since 1970.
    pub time_us: u64,
    /// How long each bucket needs to be full again.
    fuel_ns: u64,
    bytes_ns: u64,
    /// The total cost of all entries so far.
    pub total: Cost,
}

impl Budget {
    /// Returns the buckets as refilled up to `time_us`. A time in the past changes nothing.
    #[must_use]
    pub fn at(self, time_us: u64) -> Budget {
        let passed_ns = time_us.saturating_sub(self.time_us).saturating_mul(1_000);
        let [fuel_ns, bytes_ns] =
            [self.fuel_ns, self.bytes_ns].map(|ns| ns.saturating_sub(passed_ns));
        Budget { time_us: time_us.max(self.time_us), fuel_ns, bytes_ns, ..self }
    }

    /// Takes a cost out of the buckets, which may overdraw them.
    pub fn spend(&mut self, Cost { fuel, bytes }: Cost, budgets: &Budgets) {
        self.fuel_ns = self.fuel_ns.saturating_add(time_ns(fuel, budgets.fuel_per_second));
        self.bytes_ns = self.bytes_ns.saturating_add(time_ns(bytes, budgets.bytes_per_second));
        self.total = Cost {
            fuel: self.total.fuel.saturating_add(fuel),
            bytes: self.total.bytes.saturating_add(bytes),
        };
    }

    /// Returns the content of the emptier bucket as refill time in nanoseconds, or 0 if that bucket
    /// is empty or overdrawn.
    #[must_use]
    pub fn level_ns(&self) -> u64 {
        FULL_NS.saturating_sub(self.fuel_ns.max(self.bytes_ns))
    }

    /// Returns how much is missing from each bucket. A full bucket holds one second's worth, so a
    /// bucket that lacks more than that is overdrawn.
    #[must_use]
    pub fn taken(&self, budgets: &Budgets) -> Cost {
        Cost {
            fuel: scale(self.fuel_ns, budgets.fuel_per_second, FULL_NS),
            bytes: scale(self.bytes_ns, budgets.bytes_per_second, FULL_NS),
        }
    }

    /// Returns whether merely storing the next `entries`, without running any item, would overdraw
    /// the byte bucket by more than [`overdraft_bytes`] at the time of the last entry.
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
        self.taken(budgets).bytes
            > budgets.bytes_per_second.saturating_add(overdraft_bytes(budgets))
    }
}

/// Returns the number of bytes by which entries may overdraw the byte bucket and still get votes.
/// An item is stored even if an empty bucket keeps it from running. So only withholding votes stops
/// a Byzantine sequencer from filling the disks.
///
/// An honest sequencer needs room for one item and for the entries that are on their way. A low
/// refill rate allows little more than that, because no call runs until the overdraft is repaid.
#[must_use]
pub fn overdraft_bytes(budgets: &Budgets) -> u64 {
    scale(budgets.bytes_per_second, 3, 2).saturating_add(ITEM_BYTES_MAX).min(OVERDRAFT_BYTES_MAX)
}

fn time_ns(amount: u64, per_second: u64) -> u64 {
    scale(amount, FULL_NS, per_second)
}

/// Returns `value` × `times` / `per`, rounded up.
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
