//! Chooses a new network's [`Limits`], computes the [`Bounds`] on a replica's memory and disk, and
//! explains both to the operator.

use smt_consensus::topology::partner_count;
use smt_types::gas::{BYTE_GAS, FEE_GAS};
use smt_types::limits::UNIT_BYTES;
use smt_types::report::MAX_REPORT_BATCHES;
use smt_types::{Amount, Genesis, Limits, Prices};

/// Memory that an account takes at each replica of its shard, in bytes. A test of the ledger
/// measures it.
const ACCOUNT_BYTES: u64 = 260;

/// The storage units of the two built-in objects together.
const BUILT_IN_UNITS: u64 = 512;

/// A bound on the memory for callers' [lanes](smt_types::operation::LaneId), expressed in seconds
/// of the shard's byte budget: the lanes take at most `LANE_SECONDS * bytes_per_second` bytes.
const LANE_SECONDS: u64 = 180;

/// The memory taken by the longest message that awaits delivery to an object, in bytes.
const ARRIVAL_BYTES: u64 = 3_072;

/// The disk space that a payment takes until it is pruned, in bytes.
const PAYMENT_DISK_BYTES: u64 = 900;

/// The disk space that a replica needs to remember a request id, in bytes.
const ID_DISK_BYTES: u64 = 70;

/// The fixed disk space that a batch takes in addition to its payments, in bytes.
const BATCH_DISK_BYTES: u64 = 700;
/// The disk space for one committee member's records about a batch, in bytes.
const MEMBER_DISK_BYTES: u64 = 300;

/// The number of payments per second that the printed figures assume.
const USUAL_PAYMENTS: u64 = 1_000;

/// The memory for each replica to which this one stays connected, in bytes: a full send queue of
/// 16 MiB, and an arriving message of 4 MiB.
const PARTNER_BYTES: u64 = 20 << 20;

/// The memory for one download of epochs that the archive lacks, in bytes.
const DOWNLOAD_BYTES: u64 = 512 << 20;

/// The memory for clients, forwarded calls, mempools and caches of the default size, in bytes.
const OTHER_MEMORY: u64 = 4 << 30;
/// The disk space for logs and for files that RocksDB has not deleted yet, in bytes.
const OTHER_DISK: u64 = 1 << 30;

/// The cap on the default price of a storage unit in a development network. At this price, one of
/// the network's prefunded accounts can buy 500 units.
const DEVELOPMENT_UNIT_PRICE_MAX: u64 = 2_000_000;

/// The limits that a user has asked for. Unset values come from [`Limits::PUBLIC`] or
/// [`Limits::DEVELOPMENT`], or are derived from the supply.
#[derive(Clone, Copy, Debug, Default)]
pub struct Wanted {
    /// Whether the network has prices and the rate limits of a public network.
    pub is_public: bool,
    /// See [`Limits::fuel_per_second`].
    pub fuel_per_second: Option<u64>,
    /// See [`Limits::bytes_per_second`].
    pub bytes_per_second: Option<u64>,
    /// The fee for a payment. It defaults to a hundredth of the price of a storage unit, because an
    /// account takes less than a hundredth of a unit's memory.
    pub fee: Option<u64>,
    /// The initial price of a storage unit. It defaults to the lowest price in the series 1, 2, 5,
    /// 10, 20, … at which the whole supply cannot buy all units of a shard.
    pub unit_price: Option<u64>,
    /// See [`Prices::units_max`].
    pub units_max: Option<u32>,
}

impl Wanted {
    /// Fills in the unset values, and returns the limits for a network with this supply. On a
    /// development network the default price of storage is capped, so that it stays affordable
    /// however large the supply is.
    #[must_use]
    pub fn limits(&self, supply: Amount, is_development: bool) -> Limits {
        let usual = if self.is_public { Limits::PUBLIC } else { Limits::DEVELOPMENT };
        // Only `Limits::PUBLIC` has prices.
        let prices = usual.prices.map(|usual| {
            let units_max = self.units_max.unwrap_or(usual.units_max);
            let exceeds = |price: &u64| {
                Prices { unit_price: Amount(*price), units_max, ..usual }.cost_of_all()
                    > supply.0.into()
            };
            let round = (0..19).flat_map(|digits| {
                [1u64, 2, 5].map(|first| first.saturating_mul(10u64.pow(digits)))
            });
            let safe = round.filter(exceeds).min().unwrap_or(u64::MAX);
            let affordable = if is_development { DEVELOPMENT_UNIT_PRICE_MAX } else { u64::MAX };
            let unit_price = self.unit_price.unwrap_or(safe.min(affordable));
            Prices {
                fee: Amount(self.fee.unwrap_or(unit_price.div_ceil(100))),
                unit_price: Amount(unit_price),
                units_max,
            }
        });
        Limits {
            fuel_per_second: self.fuel_per_second.unwrap_or(usual.fuel_per_second),
            bytes_per_second: self.bytes_per_second.unwrap_or(usual.bytes_per_second),
            prices,
            ..usual
        }
    }
}

/// Upper bounds on the memory and disk that a replica needs. `docs/operate/limits.md` derives the
/// formulas.
#[derive(Clone, Copy, Debug)]
pub struct Bounds {
    /// The memory taken by the largest possible state of a shard, in bytes, counting only the
    /// accounts in the genesis.
    state: u64,
    /// The shard's budget of bytes that objects can store per second.
    bytes_per_second: u64,
    epoch_ms: u32,
    /// The disk space that a batch takes in addition to its payments, in bytes.
    batch_bytes: u64,
    /// The number of replicas to which a replica stays connected.
    partners: u64,
    /// The number of simultaneous downloads into the archive: one from an honest replica, and one
    /// that each Byzantine replica keeps open.
    downloads: u64,
}

impl Bounds {
    /// Returns the bounds for the shard with the most accounts. Returns `None` for a network
    /// without prices, where anybody can create any number of accounts and objects.
    #[must_use]
    pub fn of(genesis: &Genesis) -> Option<Bounds> {
        let Limits { bytes_per_second, arrivals_max, prices, .. } = genesis.limits;
        let shards = genesis
            .accounts
            .chunk_by(|(one, _), (next, _)| one.shard(genesis.level) == next.shard(genesis.level));
        let accounts = u64::try_from(shards.map(<[_]>::len).max().unwrap_or(0)).unwrap_or(u64::MAX);
        let state = sum([
            (accounts, ACCOUNT_BYTES),
            (u64::from(prices?.units_max).saturating_add(BUILT_IN_UNITS), UNIT_BYTES),
            (bytes_per_second, LANE_SECONDS),
            (arrivals_max.into(), ARRIVAL_BYTES),
        ]);
        let members = genesis.committees.iter().map(|members| members.len()).max().unwrap_or(0);
        let batch_bytes = sum([(1, BATCH_DISK_BYTES), (members as u64, MEMBER_DISK_BYTES)]);
        let partners = partner_count(genesis.level, members) as u64;
        let downloads = members.div_ceil(3) as u64;
        Some(Bounds {
            state,
            bytes_per_second,
            epoch_ms: genesis.epoch_ms,
            batch_bytes,
            partners,
            downloads,
        })
    }

    /// Returns the maximum memory that a replica needs, in bytes: three times the state plus an
    /// overhead. The factor is three because serving the state to a syncing replica can take
    /// twice the state's size in addition to the state itself.
    #[must_use]
    pub fn memory_bytes(&self) -> u64 {
        sum([
            (self.state, 3),
            (self.partners, PARTNER_BYTES),
            (self.downloads, DOWNLOAD_BYTES),
            (OTHER_MEMORY, 1),
        ])
    }

    /// Returns the bytes of recent epochs that a store can be forced to keep at this rate of
    /// payments, even if the operator's pruning target, `--retain-bytes`, is lower.
    fn unprunable_bytes(&self, payments_per_second: u64) -> u64 {
        // A peer that syncs its state from this replica gets a lease on that state. Meanwhile the
        // replica keeps all later epochs, which the peer needs to catch up. That can last up to 3.4
        // lease periods. One period is 120 s plus the time to send the state at 2 MB/s.
        let served_s = (self.state / 2_000_000).saturating_add(120).saturating_mul(34) / 10;
        // A store also always keeps the last 64 epochs.
        let kept_s = served_s.max(u64::from(self.epoch_ms).saturating_mul(64) / 1_000);
        // In the worst case each payment has a batch of its own, up to the number of batches that
        // fit into one epoch's report.
        let batches_max = (MAX_REPORT_BATCHES as u64)
            .saturating_mul(1_000)
            .checked_div(self.epoch_ms.into())
            .unwrap_or(u64::MAX);
        let batches = (payments_per_second.min(batches_max), self.batch_bytes);
        let written =
            sum([(self.bytes_per_second, 1), (payments_per_second, PAYMENT_DISK_BYTES), batches]);
        written.saturating_mul(kept_s)
    }

    /// Returns the value of `--retain-bytes` to suggest to the operator, in whole GiB or MiB. It is
    /// the highest value that does not raise the bound on disk space, because the store can be
    /// forced to keep that much anyway.
    #[must_use]
    pub fn retention(&self) -> String {
        match self.unprunable_bytes(USUAL_PAYMENTS) {
            bytes if bytes >> 30 > 0 => format!("{}GiB", bytes >> 30),
            bytes => format!("{}MiB", bytes >> 20),
        }
    }

    /// Returns the maximum disk space that a replica needs, in bytes, for this `--retain-bytes` and
    /// rate of payments: three times the state, 1.5 times the retained epochs, the default
    /// number of request ids, and a fixed overhead.
    #[must_use]
    pub fn disk_bytes(&self, retain_bytes: u64, payments_per_second: u64) -> u64 {
        let retained = retain_bytes.max(self.unprunable_bytes(payments_per_second));
        let ids = smt_consensus::Params::default().retain_ids;
        sum([(self.state, 3), (retained / 2, 3), (ids, ID_DISK_BYTES), (OTHER_DISK, 1)])
    }
}

fn sum<const N: usize>(terms: [(u64, u64); N]) -> u64 {
    terms.into_iter().fold(0, |sum, (count, each)| sum.saturating_add(count.saturating_mul(each)))
}

/// Describes the maximum memory and disk that a replica needs, as indented lines for the operator.
/// The text is empty for a network without prices, which has no such bound.
#[must_use]
pub fn explain_bounds(genesis: &Genesis) -> String {
    let line = |bounds: Bounds| {
        // The memory for a million accounts, with the factor of three from `memory_bytes`.
        let million = ACCOUNT_BYTES.saturating_mul(3_000_000);
        let [memory, million, disk] =
            [bounds.memory_bytes(), million, bounds.disk_bytes(0, USUAL_PAYMENTS)]
                .map(|bytes| size(bytes.into()));
        let retention = bounds.retention();
        format!(
            "  replicas  need at most {memory} of memory, plus {million} for each million further \
             accounts in their shard,\n            and {disk} of disk at {USUAL_PAYMENTS} \
             payments a second, with --retain-bytes {retention} or less. Without it, the disk \
             fills up\n"
        )
    };
    Bounds::of(genesis).map(line).unwrap_or_default()
}

/// Explains what these limits and prices mean in a network with this supply, as indented lines for
/// the operator.
#[must_use]
pub fn explain(limits: &Limits, supply: Amount) -> String {
    let (fuel, bytes) = (limits.fuel_per_second, size(limits.bytes_per_second.into()));
    let rates = format!(
        "  objects   use at most {fuel} fuel and store at most {bytes} a second, in each shard\n"
    );
    let Some(prices @ Prices { fee, unit_price, units_max }) = limits.prices else {
        return rates
            + "  prices    none: anybody can fill the memory with accounts and objects, so let \
               only people you trust use it\n";
    };
    let (unit, all) =
        (size(UNIT_BYTES.into()), size(u128::from(units_max).saturating_mul(UNIT_BYTES.into())));
    let cost = prices.cost_of_all();
    let reach =
        if cost > supply.0.into() { "more than the supply" } else { "WHICH THE SUPPLY CAN PAY" };
    // As an example, suppose that strangers get a millionth of the supply each day, and spend it
    // all on fees to create accounts.
    let daily = supply.0.div_ceil(1_000_000).max(fee.0);
    let growth = size(
        u128::from(daily.checked_div(fee.0).unwrap_or(0)).saturating_mul(ACCOUNT_BYTES.into()),
    );
    let accounts = supply.0.checked_div(fee.0).unwrap_or(0);
    let accounts_size = size(u128::from(accounts).saturating_mul(ACCOUNT_BYTES.into()));
    let full_second = sum([(fuel, 1), (limits.bytes_per_second, BYTE_GAS)]);
    let full_second = prices.price_of_gas(full_second).unwrap_or(Amount(u64::MAX));
    format!(
        "{rates}  calls     cost gas: their fuel, and {BYTE_GAS} for each byte. {fee} base units \
         buy {FEE_GAS} gas,\n            so using all of a shard's fuel and bytes costs \
         {full_second} a second\n  storage   {units_max} units of {unit} in each shard, {all}. A \
         unit locks {unit_price} base units at first, and twice as much\n            with each \
         sixteenth that is in use. All units of a shard lock {cost}, {reach}\n  payments  cost a \
         fee of {fee}, which goes to the fee account of the payer's shard\n  accounts  take \
         {ACCOUNT_BYTES} bytes for ever, and each has cost a fee. So they grow by at most \
         {growth} a day\n            for each {daily} base units a day that strangers get. At \
         this fee, the supply pays for\n            {accounts} accounts, which take \
         {accounts_size}. A higher fee allows fewer\n"
    )
}

/// Formats a size, rounded up, in the largest unit that leaves at least two digits or divides it
/// exactly.
fn size(bytes: u128) -> String {
    let fits = |(shift, _): &(u32, &str)| {
        bytes >> shift >= 10 || (bytes > 0 && bytes.trailing_zeros() >= *shift)
    };
    let (shift, unit) =
        [(30, "GiB"), (20, "MiB"), (10, "KiB")].into_iter().find(fits).unwrap_or((0, "bytes"));
    format!("{} {unit}", bytes.div_ceil(1 << shift))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `docs/operate/limits.md` has these figures.
    #[test]
    fn a_public_network_has_the_bounds_of_the_guide_and_a_free_one_has_none() {
        let free = crate::Shape::new(1, 3, 1, 1_000);
        let text = explain_bounds(&crate::Shape { public_limits: true, ..free }.genesis());
        assert!(text.contains("14 GiB of memory") && text.contains("70 GiB of disk"), "{text}");
        assert!(
            text.contains("744 MiB for each million") && text.contains("--retain-bytes 35GiB"),
            "{text}"
        );
        assert!(Bounds::of(&free.genesis()).is_none());
    }

    #[test]
    fn the_bound_on_memory_counts_every_partner() {
        for (shards, replicas) in [(1, 3), (3, 4), (9, 3), (9, 4)] {
            let shape = crate::Shape::new(shards, replicas, 1, 1_000);
            let genesis = crate::Shape { public_limits: true, ..shape }.genesis();
            let (network, _) = crate::network_of(&genesis).unwrap();
            let shard = smt_types::ShardAddress::new(genesis.level, 0).unwrap();
            let partners = network.partners(network.seats(shard).next().unwrap());
            assert_eq!(Bounds::of(&genesis).unwrap().partners, partners.len() as u64);
        }
    }

    #[test]
    fn the_supply_cannot_buy_a_shard_unless_developers_could_not_afford_storage() {
        let public = Wanted { is_public: true, ..Wanted::default() };
        for supply in [2, 1_000, 9_010_000_000_000, u64::MAX].map(Amount) {
            let limits = public.limits(supply, false);
            assert_eq!(limits.check(supply), Ok(()));
            assert!(limits.prices.unwrap().cost_of_all() > supply.0.into());
            assert!(explain(&limits, supply).contains("more than the supply"));
        }
        let usual = public.limits(Amount(9_010_000_000_000), true);
        assert_eq!(
            usual.prices,
            Some(Prices { fee: Amount(1_000), unit_price: Amount(100_000), units_max: 1 << 15 })
        );
        assert_eq!(usual.prices.unwrap().cost_of_all(), 100_000 * 2_048 * 65_535);
        let text = explain(&usual, Amount(9_010_000_000_000));
        assert!(
            text.contains("units of 64 KiB in each shard, 2 GiB")
                && text.contains("2288 KiB a day"),
            "{text}"
        );
        assert!(
            text.contains("1000 base units buy 2000000 gas")
                && text.contains("costs 100332 a second"),
            "{text}"
        );
        let rich = public.limits(Amount(1 << 60), true);
        assert_eq!(rich.prices.unwrap().unit_price, Amount(DEVELOPMENT_UNIT_PRICE_MAX));
        assert!(explain(&rich, Amount(1 << 60)).contains("THE SUPPLY CAN PAY"));
        assert_eq!(Wanted::default().limits(Amount(5), true), Limits::DEVELOPMENT);
    }
}
