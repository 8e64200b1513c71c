//! Fair shares of a shard's budget: deficit round robin, by what items have really used
//! (protocol.md 9.8).
//!
//! This is policy and no part of the state. Every member keeps the same accounts: the sequencer to
//! choose items, the others to watch it.
//!
//! What a share's items use becomes its *debt*. The same amount is forgiven to all shares that
//! contend for the budget, by their weights. The share with the least debt goes next. Two things
//! differ from the original (Shreedhar and Varghese, SIGCOMM 1995), and both keep light users from
//! waiting for a whole round of heavy ones:
//!
//! - A quarter is forgiven only to shares that are deep in debt, and only when one of them had to
//!   be served. So debts grow until all shares that use what they can get are deep in debt, and no
//!   further.
//! - A share's rank includes what its next item will probably cost. So among shares without debt
//!   the cheapest goes first.
//!
//! A rank trusts a share's past, and whoever has money can bring ever new payers that are cheap at
//! first. So a share that has waited for many such surprises becomes *overdue*, and each further
//! surprise *promotes* one overdue share to just before the rank that was abused. Shares with a
//! better rank are not held up by that, unless they surprise too.

use crate::budget::{Share, scale};
use smt_types::Address;
use std::collections::{BTreeMap, BTreeSet};

/// Most that the cost of the next item adds to a rank, in nanoseconds of the budget. A share whose
/// items are expensive still gets its turn.
pub(super) const QUANTUM_NS: u64 = 10_000_000;

/// What it adds for a share that has not run anything yet.
const NEWCOMER_NS: u64 = QUANTUM_NS / 2;

/// A debt above this is deep.
const DEEP_NS: u64 = 2 * QUANTUM_NS;

/// A share is overdue when others have used so much more than expected while it waited.
const OVERDUE_NS: u64 = 500_000_000;

/// Shares whose estimates are remembered at least.
const KNOWN_MAX: usize = 16_384;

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
    estimate_ns: u64,
    /// What its rank adds for being new. Each item halves it. Otherwise many objects could each
    /// make one cheap call, and then all go first with an expensive one.
    doubt_ns: u64,
    pub(super) last: Work,
}

impl Known {
    /// Whether it has run only one item. That is often the call that starts the real work.
    fn is_new(&self) -> bool {
        self.doubt_ns >= NEWCOMER_NS / 2
    }
}

/// The accounts of all shares.
#[derive(Clone, Debug, Default)]
pub(super) struct Shares {
    /// Debt and weight of those that are in debt.
    debts: BTreeMap<Share, (u64, u64)>,
    /// Two generations: when the first is full, it replaces the second.
    known: [BTreeMap<Share, Known>; 2],
    /// What the items of new shares have cost lately.
    new_ns: u64,
    /// For those that wait and owe at most a quantum: what others have used beyond their estimates
    /// meanwhile, and the weight.
    overtaken: BTreeMap<Share, (u64, u64)>,
    /// An overdue share, and the rank that it has until it is served.
    promoted: Option<(Share, u64)>,
    /// Surprises that have not added up to a quantum yet. Then they earn a promotion.
    small_surprises_ns: u64,
}

impl Shares {
    pub(super) fn debt_ns(&self, share: &Share) -> u64 {
        self.debts.get(share).map_or(0, |(debt_ns, _)| *debt_ns)
    }

    pub(super) fn known(&self, share: &Share) -> Option<Known> {
        self.known.iter().find_map(|known| known.get(share)).copied()
    }

    /// What a share's next item will probably cost. A new share is also judged by the other new
    /// ones, and `unknown_ns` stands in for its first item.
    pub(super) fn estimate_ns(&self, share: &Share, unknown_ns: u64) -> u64 {
        match self.known(share) {
            Some(known) if !known.is_new() => known.estimate_ns,
            known => known.map_or(unknown_ns, |known| known.estimate_ns).max(self.new_ns),
        }
    }

    /// The overdue share that has lost most by waiting.
    fn most_overdue(&self) -> Option<Share> {
        let overdue = self.overtaken.iter().filter(|(_, (time_ns, _))| *time_ns >= OVERDUE_NS);
        overdue
            .max_by_key(|(_, (time_ns, weight))| time_ns.saturating_mul(*weight))
            .map(|(share, _)| *share)
    }

    /// The lowest rank goes first. Newcomers and deliveries come after what is known to be cheap,
    /// and before what is known to be expensive.
    pub(super) fn rank(&self, share: &Share) -> u64 {
        let known = self.known(share).filter(|_| *share != Share::Deliveries);
        let next_ns = known.map_or(NEWCOMER_NS, |known| {
            known.estimate_ns.saturating_add(known.doubt_ns).min(QUANTUM_NS)
        });
        let own = self.debt_ns(share).saturating_add(next_ns);
        self.promoted
            .filter(|(promoted, _)| promoted == share)
            .map_or(own, |(_, rank)| rank.min(own))
    }

    /// An entry has run. `contenders`: the shares that it has charged, and those that have more to
    /// do.
    pub(super) fn settle(
        &mut self,
        charges: &[Charge],
        contenders: &BTreeSet<Share>,
        units: impl Fn(&Address) -> u32,
    ) {
        let weights = weights(contenders, units);
        let is_deep = charges.iter().any(|charge| self.debt_ns(&charge.line.0) > DEEP_NS);
        let (mut spent_ns, mut surprise_ns) = (0u64, 0u64);
        let mut abused_rank = None;
        let ranks: Vec<u64> = charges.iter().map(|charge| self.rank(&charge.line.0)).collect();
        for (charge, rank) in charges.iter().zip(ranks) {
            let (share, _) = charge.line;
            let debt_ns = self.debt_ns(&share).saturating_add(charge.time_ns);
            self.debts.insert(share, (debt_ns, weights.get(&share).copied().unwrap_or(1)));
            spent_ns = spent_ns.saturating_add(charge.time_ns);
            let excess_ns = self.learn(charge);
            surprise_ns = surprise_ns.saturating_add(excess_ns);
            if self.earns_promotion(share, excess_ns) {
                abused_rank.get_or_insert(rank);
            }
        }
        self.overtake(charges, surprise_ns, &weights);
        if let Some(rank) = abused_rank {
            self.promote(rank);
        }
        let all = weights.values().copied().fold(0, u64::saturating_add);
        let forgiven_ns = self.forgive(scale(spent_ns, 3, 4), all, 0, contenders);
        let deep = weights
            .iter()
            .filter(|(share, _)| self.debt_ns(share) > DEEP_NS)
            .map(|(_, weight)| *weight);
        if let Some(deep) = deep.reduce(u64::saturating_add).filter(|_| is_deep) {
            self.forgive(spent_ns.saturating_sub(forgiven_ns), deep, DEEP_NS, contenders);
        }
    }

    /// Lowers each debt by its part of `amount_ns`, but not below `floor_ns`. `all`: the weight
    /// that would get the whole amount. Returns how much contenders have got.
    fn forgive(
        &mut self,
        amount_ns: u64,
        all: u64,
        floor_ns: u64,
        contenders: &BTreeSet<Share>,
    ) -> u64 {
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

    /// Notes that the contenders that have not run have waited for a surprise.
    fn overtake(&mut self, charges: &[Charge], surprise_ns: u64, weights: &BTreeMap<Share, u64>) {
        let waited = |(share, weight): (&Share, &u64)| {
            let before_ns = self.overtaken.get(share).map_or(0, |(time_ns, _)| *time_ns);
            (self.debt_ns(share) <= QUANTUM_NS)
                .then_some((*share, (before_ns.saturating_add(surprise_ns), *weight)))
        };
        self.overtaken = weights.iter().filter_map(waited).collect();
        for charge in charges.iter().filter(|charge| charge.has_run) {
            self.overtaken.remove(&charge.line.0);
        }
        self.promoted = self.promoted.filter(|(share, _)| self.overtaken.contains_key(share));
    }

    /// Adds up surprises. Those of the promoted share do not count: overdue shares may be attackers
    /// too, and must not pass the turn around.
    fn earns_promotion(&mut self, share: Share, surprise_ns: u64) -> bool {
        if self.promoted.is_some_and(|(promoted, _)| promoted == share) {
            return false;
        }
        let sum_ns = self.small_surprises_ns.saturating_add(surprise_ns);
        self.small_surprises_ns = if sum_ns < QUANTUM_NS { sum_ns } else { 0 };
        sum_ns >= QUANTUM_NS
    }

    /// Puts the most overdue share before `abused_rank`. If the last promotion was not enough, its
    /// rank is at least halved, so that strangers cannot keep undercutting it.
    fn promote(&mut self, abused_rank: u64) {
        let halved = self.promoted.map_or(u64::MAX, |(_, rank)| rank / 2);
        self.promoted =
            self.most_overdue().map(|share| (share, abused_rank.saturating_sub(1).min(halved)));
    }

    /// Updates the estimates. Returns how much more the item has cost than its share's past
    /// suggested.
    fn learn(&mut self, &Charge { line: (share, last), time_ns, has_run }: &Charge) -> u64 {
        if !has_run {
            return 0;
        }
        let before =
            self.known(&share).unwrap_or(Known { estimate_ns: 0, doubt_ns: NEWCOMER_NS, last });
        let updated = |estimate_ns| time_ns.max(scale(estimate_ns, 3, 4));
        if before.is_new() {
            self.new_ns = updated(self.new_ns);
        }
        let [new, old] = &mut self.known;
        new.insert(
            share,
            Known { estimate_ns: updated(before.estimate_ns), doubt_ns: before.doubt_ns / 2, last },
        );
        if new.len() >= KNOWN_MAX {
            *old = std::mem::take(new);
        }
        time_ns.saturating_sub(before.estimate_ns)
    }
}

fn weights(shares: &BTreeSet<Share>, units: impl Fn(&Address) -> u32) -> BTreeMap<Share, u64> {
    let units = |share: &Share| share.holder().map_or(0, |holder| u64::from(units(holder)));
    let mut weights: BTreeMap<Share, u64> =
        shares.iter().map(|share| (*share, units(share))).collect();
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
        Share::Members(Address(address))
    }

    /// Serves the first of these shares, whose items cost so much. Returns its index.
    fn serve(shares: &mut Shares, waiting: &[(Share, u64)]) -> usize {
        let first = (0..waiting.len()).min_by_key(|index| shares.rank(&waiting[*index].0)).unwrap();
        let charge = Charge {
            line: (waiting[first].0, Work::Operations),
            time_ns: waiting[first].1,
            has_run: true,
        };
        shares.settle(&[charge], &waiting.iter().map(|(share, _)| *share).collect(), |holder| {
            holder.0[0].into()
        });
        first
    }

    #[test]
    fn shares_follow_weights_whatever_items_cost() {
        let waiting = [
            (quota(1, 0), MS),
            (quota(1, 1), 90 * MS),
            (quota(6, 2), 7 * MS),
            (Share::Deliveries, 40 * MS),
        ];
        let (mut shares, mut got) = (Shares::default(), [0; 4]);
        while got.iter().sum::<u64>() < 64_000 * MS {
            let served = serve(&mut shares, &waiting);
            got[served] += waiting[served].1;
        }
        for (got, seconds) in got.into_iter().zip([4, 4, 24, 32]) {
            assert!(
                got.abs_diff(seconds * 1_000 * MS) < seconds * 100 * MS,
                "{got} ns instead of {seconds} s"
            );
        }
        assert!(
            waiting.iter().all(|(share, _)| shares.debt_ns(share) < 300 * MS),
            "debts do not pile up"
        );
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
    fn only_surprises_make_a_share_overdue_and_the_heaviest_goes_first() {
        let (mut shares, waiting) = (Shares::default(), [quota(1, 98), quota(9, 99)]);
        let mut run = |share: Share| {
            let charge =
                Charge { line: (share, Work::Operations), time_ns: 100 * MS, has_run: true };
            shares.settle(&[charge], &waiting.into_iter().chain([share]).collect(), |holder| {
                holder.0[0].into()
            });
            shares.most_overdue()
        };
        assert!((0..20).all(|_| run(quota(1, 0)).is_none()));
        assert_eq!(
            [1, 2, 3, 4].map(|number| run(quota(1, number))),
            [None, None, None, Some(waiting[1])]
        );
        assert_eq!(run(waiting[1]), Some(waiting[0]));
    }

    #[test]
    fn ever_cheaper_strangers_cannot_keep_an_overdue_share_waiting() {
        for surprise in [5 * MS, 100 * MS] {
            let (mut shares, victim) = (Shares::default(), (quota(1, 255), MS));
            for number in (0..200).flat_map(|number| [number; 8]) {
                serve(&mut shares, &[(quota(1, number), MS / 4 - u64::from(number) * 100)]);
            }
            let passed = (0..200).position(|number| {
                serve(&mut shares, &[(quota(1, number), surprise), victim]) == 1
            });
            assert!(passed.is_some_and(|count| count as u64 * surprise <= 800 * MS), "{passed:?}");
        }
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
