//! Invariant 26: in t seconds of the log, objects use at most the budget of t + 1 seconds and one
//! more call. The budgets are those of the newest change, and each change is made once.

use crate::hold;
use crate::shape::Shape;
use crate::watch::Check;
use smt_consensus::budget::{Budget, Cost, overdraft_bytes};
use smt_ledger::objects::{LiveObjects, MAX_REGISTRY_FUEL};
use smt_types::{Budgets as Rates, ShardAddress};
use std::collections::{BTreeMap, BTreeSet};

const NAME: &str = "26 objects keep to their budget";

/// More bytes than any call of the simulator's programs takes, together with the entry that lists
/// it.
const CALL_BYTES: u64 = 256 << 10;

const SECOND_NS: u128 = 1_000_000_000;

/// What the shards have used.
#[derive(Clone, Debug, Default)]
pub struct Budgets {
    /// The budgets of genesis, and those that cuts have announced.
    agreed: BTreeMap<ShardAddress, Vec<Rates>>,
    /// The newest state seen, the number of its budgets, and how far fuel and bytes were then ahead
    /// of their rates, in nanoseconds.
    seen: BTreeMap<ShardAddress, (Budget, u32, [u128; 2])>,
    /// Shards in which a liar has forged an entry. Rule "overdraft" lets it list further bytes.
    pub(crate) forged_in: BTreeSet<ShardAddress>,
    /// Bytes of all outcomes, measured in the stores.
    stored: BTreeMap<ShardAddress, u64>,
}

impl Budgets {
    pub(super) fn new(shape: &Shape) -> Budgets {
        let agreed =
            shape.shards.iter().map(|shard| (*shard, vec![shape.genesis.limits.budgets()]));
        Budgets { agreed: agreed.collect(), ..Budgets::default() }
    }

    /// A replica is the first to store so many bytes for an operation.
    pub(super) fn stores(&mut self, shard: ShardAddress, bytes: usize) {
        *self.stored.entry(shard).or_default() += bytes as u64;
    }

    /// What a shard has used since genesis, as far as the watch has seen.
    pub(crate) fn used(&self, shard: ShardAddress) -> Cost {
        self.seen.get(&shard).map(|(budget, ..)| budget.total).unwrap_or_default()
    }

    /// A cut announces new budgets.
    pub(super) fn announces(&mut self, shard: ShardAddress, budgets: Rates) -> Check {
        let agreed = self.agreed.entry(shard).or_default();
        hold!(
            NAME,
            budgets.number as usize == agreed.len(),
            "shard {shard} announces {budgets:?} after {agreed:?}"
        );
        agreed.push(budgets);
        Ok(())
    }

    /// A replica has run its log up to this state.
    ///
    /// # Errors
    /// If the shard has used too much, or has budgets that no cut has announced.
    pub fn see(&mut self, shard: ShardAddress, live: &LiveObjects) -> Check {
        let (now, rates, agreed) = (live.budget(), live.budgets(), &self.agreed[&shard]);
        // The watch learns of a cut only when it is durable.
        let Some(known) = agreed.get(rates.number as usize) else { return Ok(()) };
        hold!(NAME, *known == rates, "shard {shard} has {rates:?}, and has agreed on {known:?}");
        let (before, number, ahead) = self.seen.entry(shard).or_default();
        if now.total.bytes <= before.total.bytes {
            return Ok(());
        }
        let (all, since) = (&agreed[..=rates.number as usize], rates.number.min(*number) as usize);
        let fuel = ("fuel", now.total.fuel - before.total.fuel, MAX_REGISTRY_FUEL);
        let overdraft =
            all.iter().map(overdraft_bytes).max().filter(|_| self.forged_in.contains(&shard));
        let bytes =
            ("bytes", now.total.bytes - before.total.bytes, CALL_BYTES + overdraft.unwrap_or(0));
        for (bucket, (what, used, call)) in [fuel, bytes].into_iter().enumerate() {
            let rate =
                |rates: &Rates| u128::from([rates.fuel_per_second, rates.bytes_per_second][bucket]);
            // Only what was used around a change is measured by the higher rate.
            let used_ns =
                u128::from(used) * SECOND_NS / all[since..].iter().map(rate).max().unwrap();
            let call_ns = u128::from(call) * SECOND_NS / all.iter().map(rate).min().unwrap();
            let ahead_ns = (ahead[bucket] + used_ns)
                .saturating_sub(u128::from(now.time_us - before.time_us) * 1_000);
            hold!(
                NAME,
                ahead_ns <= SECOND_NS + call_ns,
                "the {what} of shard {shard} is {ahead_ns} ns ahead of {rates:?}"
            );
            ahead[bucket] = ahead_ns;
        }
        (*before, *number) = (now, rates.number);
        Ok(())
    }

    /// At the end, the ledgers have counted at least what the stores have got.
    ///
    /// # Errors
    /// If they have not.
    pub fn cover_stores(&self) -> Check {
        for (shard, stored) in &self.stored {
            let counted = self.seen.get(shard).map_or(0, |(budget, ..)| budget.total.bytes);
            hold!(
                NAME,
                *stored <= counted,
                "shard {shard} has stored {stored} bytes of outcomes, and counted {counted}"
            );
        }
        Ok(())
    }
}
