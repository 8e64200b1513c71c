//! Fair shares of a shard's budget: deficit round robin, by what items have really used (protocol.md 9.8).
//!
//! This is policy and no part of the state. Every member keeps the same accounts: the sequencer to choose items, the others to watch it.
//!
//! What a share's items use becomes its *debt*. The same amount is forgiven to all shares that contend for the budget, by their weights. The
//! share with the least debt goes next. Two things differ from the original (Shreedhar and Varghese, SIGCOMM 1995), and both keep light users
//! from waiting for a whole round of heavy ones:
//!
//! - A quarter is forgiven only to shares that are deep in debt, and only when one of them had to be served. So debts grow until all shares
//!   that use what they can get are deep in debt, and no further.
//! - A share's rank includes what its next item will probably cost. So among shares without debt the cheapest goes first.

use crate::budget::scale;
use smt_types::Address;
use std::collections::{BTreeMap, BTreeSet};

/// Most that the cost of the next item adds to a rank, in nanoseconds of the budget. A share whose items are expensive still gets its turn.
pub(super) const QUANTUM_NS: u64 = 10_000_000;

/// What it adds for a share that has not run anything yet.
const NEWCOMER_NS: u64 = QUANTUM_NS / 2;

/// A debt above this is deep.
const DEEP_NS: u64 = 2 * QUANTUM_NS;

/// Shares whose estimates are remembered at least.
const KNOWN_MAX: usize = 16_384;

/// Whose items these are.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Share {
    /// They weigh as much as all quotas together.
    Deliveries,
    /// The empty operations of confirmed reads. They weigh a quarter of that.
    Confirmations,
    /// An object, or a key that calls the registry. It weighs as much as it has units.
    Quota(Address),
}

/// The kinds of items. Within a share they take turns.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Work {
    #[default]
    Operations,
    /// Deliveries, or the calls in an object's queue.
    Queue,
    Upgrade,
}

impl Work {
    /// All kinds, beginning with the one after this.
    pub(super) fn following(self) -> [Work; 3] {
        match self {
            Work::Operations => [Work::Queue, Work::Upgrade, Work::Operations],
            Work::Queue => [Work::Upgrade, Work::Operations, Work::Queue],
            Work::Upgrade => [Work::Operations, Work::Queue, Work::Upgrade],
        }
    }
}

/// A share's items of one kind.
pub(super) type Line = (Share, Work);

/// What an item has used.
#[derive(Clone, Copy, Debug)]
pub(super) struct Charge {
    pub(super) line: Line,
    pub(super) time_ns: u64,
    pub(super) has_run: bool,
}

/// What a share's last items have shown.
#[derive(Clone, Copy, Debug)]
pub(super) struct Known {
    /// What the next one will cost. It rises at once and falls slowly.
    pub(super) estimate_ns: u64,
    /// What its rank adds for being new. Each item halves it. Otherwise many objects could each make one cheap call, and then all go first with
    /// an expensive one.
    doubt_ns: u64,
    pub(super) last: Work,
}

/// The accounts of all shares.
#[derive(Clone, Debug, Default)]
pub(super) struct Shares {
    /// Debt and weight of those that are in debt.
    debts: BTreeMap<Share, (u64, u64)>,
    /// Two generations: when the first is full, it replaces the second.
    known: [BTreeMap<Share, Known>; 2],
}

impl Shares {
    pub(super) fn debt_ns(&self, share: &Share) -> u64 {
        self.debts.get(share).map_or(0, |(debt_ns, _)| *debt_ns)
    }

    pub(super) fn known(&self, share: &Share) -> Option<Known> {
        self.known.iter().find_map(|known| known.get(share)).copied()
    }

    /// The lowest rank goes first. Newcomers and deliveries come after what is known to be cheap, and before what is known to be expensive.
    pub(super) fn rank(&self, share: &Share) -> u64 {
        let known = self.known(share).filter(|_| *share != Share::Deliveries);
        self.debt_ns(share).saturating_add(
            known.map_or(NEWCOMER_NS, |known| known.estimate_ns.saturating_add(known.doubt_ns).min(QUANTUM_NS)),
        )
    }

    /// An entry has run. `contenders`: the shares that it has charged, and those that have more to do.
    pub(super) fn settle(&mut self, charges: &[Charge], contenders: &BTreeSet<Share>, units: impl Fn(&Address) -> u32) {
        let weights = weights(contenders, units);
        let is_deep = charges.iter().any(|charge| self.debt_ns(&charge.line.0) > DEEP_NS);
        let mut spent_ns = 0u64;
        for charge in charges {
            let (share, _) = charge.line;
            let debt_ns = self.debt_ns(&share).saturating_add(charge.time_ns);
            self.debts.insert(share, (debt_ns, weights.get(&share).copied().unwrap_or(1)));
            spent_ns = spent_ns.saturating_add(charge.time_ns);
            self.learn(charge);
        }
        let all = weights.values().copied().fold(0, u64::saturating_add);
        let forgiven_ns = self.forgive(scale(spent_ns, 3, 4), all, 0, contenders);
        let deep = weights.iter().filter(|(share, _)| self.debt_ns(share) > DEEP_NS).map(|(_, weight)| *weight);
        if let Some(deep) = deep.reduce(u64::saturating_add).filter(|_| is_deep) {
            self.forgive(spent_ns.saturating_sub(forgiven_ns), deep, DEEP_NS, contenders);
        }
    }

    /// Lowers each debt by its part of `amount_ns`, but not below `floor_ns`. `all`: the weight that would get the whole amount. Returns how
    /// much contenders have got.
    fn forgive(&mut self, amount_ns: u64, all: u64, floor_ns: u64, contenders: &BTreeSet<Share>) -> u64 {
        let mut sum_ns = 0u64;
        self.debts.retain(|share, (debt_ns, weight)| {
            let part_ns = scale(amount_ns, *weight, all).min(debt_ns.saturating_sub(floor_ns));
            if contenders.contains(share) {
                sum_ns = sum_ns.saturating_add(part_ns);
            }
            *debt_ns = debt_ns.saturating_sub(part_ns);
            *debt_ns > 0
        });
        sum_ns
    }

    fn learn(&mut self, &Charge { line: (share, last), time_ns, has_run }: &Charge) {
        if !has_run {
            return;
        }
        let before_ns = self.known(&share).map_or(0, |known| scale(known.estimate_ns, 3, 4));
        let doubt_ns = self.known(&share).map_or(NEWCOMER_NS, |known| known.doubt_ns) / 2;
        let [new, old] = &mut self.known;
        new.insert(share, Known { estimate_ns: time_ns.max(before_ns), doubt_ns, last });
        if new.len() >= KNOWN_MAX {
            *old = std::mem::take(new);
        }
    }
}

fn weights(shares: &BTreeSet<Share>, units: impl Fn(&Address) -> u32) -> BTreeMap<Share, u64> {
    let units = |share: &Share| if let Share::Quota(holder) = share { u64::from(units(holder)) } else { 0 };
    let mut weights: BTreeMap<Share, u64> = shares.iter().map(|share| (*share, units(share))).collect();
    let quotas = weights.values().copied().fold(0, u64::saturating_add);
    for (share, weight) in [(Share::Deliveries, quotas), (Share::Confirmations, quotas / 4)] {
        weights.entry(share).and_modify(|old| *old = weight.max(1));
    }
    weights
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: u64 = 1_000_000;

    /// A share with so many units.
    fn quota(units: u8, number: u8) -> Share {
        let mut address = [number; 32];
        address[0] = units;
        Share::Quota(Address(address))
    }

    /// Serves the first of these shares, whose items cost so much. Returns its index.
    fn serve(shares: &mut Shares, waiting: &[(Share, u64)]) -> usize {
        let first = (0..waiting.len()).min_by_key(|index| shares.rank(&waiting[*index].0)).unwrap();
        let charge = Charge { line: (waiting[first].0, Work::Operations), time_ns: waiting[first].1, has_run: true };
        shares.settle(&[charge], &waiting.iter().map(|(share, _)| *share).collect(), |holder| holder.0[0].into());
        first
    }

    #[test]
    fn shares_follow_weights_whatever_items_cost() {
        let waiting = [(quota(1, 0), MS), (quota(1, 1), 90 * MS), (quota(6, 2), 7 * MS), (Share::Deliveries, 40 * MS)];
        let (mut shares, mut got) = (Shares::default(), [0; 4]);
        while got.iter().sum::<u64>() < 64_000 * MS {
            let served = serve(&mut shares, &waiting);
            got[served] += waiting[served].1;
        }
        for (got, seconds) in got.into_iter().zip([4, 4, 24, 32]) {
            assert!(got.abs_diff(seconds * 1_000 * MS) < seconds * 100 * MS, "{got} ns instead of {seconds} s");
        }
        assert!(waiting.iter().all(|(share, _)| shares.debt_ns(share) < 300 * MS), "debts do not pile up");
    }

    #[test]
    fn one_cheap_call_does_not_put_strangers_before_a_share_that_is_known() {
        let (mut shares, known) = (Shares::default(), (quota(1, 99), MS));
        let strangers = |cost| (0..50).map(move |number| (quota(1, number), cost));
        for cheap in [known; 4].into_iter().chain(strangers(MS / 4)) {
            serve(&mut shares, &[cheap]);
        }
        assert_eq!(serve(&mut shares, &strangers(100 * MS).chain([known]).collect::<Vec<_>>()), 50);
    }

    #[test]
    fn a_light_share_goes_before_heavy_ones_from_their_first_round_on() {
        for cost in [10 * MS, 120 * MS] {
            let (mut shares, light) = (Shares::default(), (quota(1, 99), MS / 10));
            let heavy: Vec<_> = (0..50).map(|number| (quota(1, number), cost)).collect();
            let all = [heavy.as_slice(), &[light]].concat();
            serve(&mut shares, &[light]);
            for _ in 0..300 {
                serve(&mut shares, &heavy);
                assert_eq!(serve(&mut shares, &all), 50);
            }
        }
    }
}
