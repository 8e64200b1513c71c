//! Invariant 26: in t seconds of the log, objects use at most the budget of t + 1 seconds and one more call.

use crate::hold;
use crate::watch::Check;
use smt_consensus::budget::Budget;
use smt_ledger::objects::MAX_REGISTRY_FUEL;
use smt_types::{Limits, ShardAddress};
use std::collections::BTreeMap;

const NAME: &str = "26 objects keep to their budget";

/// More bytes than any call of the simulator's programs takes, together with the entry that lists it.
const CALL_BYTES: u64 = 256 << 10;

/// What the shards have used.
#[derive(Clone, Debug, Default)]
pub struct Budgets {
    /// The newest state seen, and how far fuel and bytes were then ahead of their rates, in millionths.
    seen: BTreeMap<ShardAddress, (Budget, [u128; 2])>,
    /// Bytes of all outcomes, measured in the stores.
    stored: BTreeMap<ShardAddress, u64>,
}

impl Budgets {
    /// A replica is the first to store so many bytes for an operation.
    pub(super) fn stores(&mut self, shard: ShardAddress, bytes: usize) {
        *self.stored.entry(shard).or_default() += bytes as u64;
    }

    /// A replica has run its log up to this state.
    ///
    /// # Errors
    /// If the shard has used too much.
    pub fn see(&mut self, shard: ShardAddress, limits: &Limits, now: Budget) -> Check {
        let (before, ahead) = self.seen.entry(shard).or_default();
        if now.total.bytes <= before.total.bytes {
            return Ok(());
        }
        let fuel = ("fuel", now.total.fuel - before.total.fuel, limits.fuel_per_second, MAX_REGISTRY_FUEL);
        let bytes = ("bytes", now.total.bytes - before.total.bytes, limits.bytes_per_second, CALL_BYTES);
        for (ahead, (what, used, rate, call)) in ahead.iter_mut().zip([fuel, bytes]) {
            let regained = u128::from(rate) * u128::from(now.time_us - before.time_us);
            *ahead = (*ahead + u128::from(used) * 1_000_000).saturating_sub(regained);
            let excess = *ahead / 1_000_000;
            hold!(NAME, excess <= u128::from(rate + call), "shard {shard} is {excess} {what} ahead of {rate} a second");
        }
        *before = now;
        Ok(())
    }

    /// At the end, the ledgers have counted at least what the stores have got.
    ///
    /// # Errors
    /// If they have not.
    pub fn cover_stores(&self) -> Check {
        for (shard, stored) in &self.stored {
            let counted = self.seen.get(shard).map_or(0, |(budget, _)| budget.total.bytes);
            hold!(
                NAME,
                *stored <= counted,
                "shard {shard} has stored {stored} bytes of outcomes, and counted {counted}"
            );
        }
        Ok(())
    }
}
