//! Divides a shard's budget fairly among [`Share`]s (protocol.md 9.8).
//!
//! This is a local policy and not part of the replicated state. Still, every committee member does
//! the same bookkeeping: the sequencer to choose the items of its entries, and the others so that
//! they can take over.
//!
//! Costs are measured as the [budget](crate::budget)'s refill time.
//!
//! # Debts and ranks
//!
//! The method is deficit round robin (Shreedhar and Varghese, SIGCOMM 1995). After an entry has
//! run, the actual cost of each item is added to the *debt* of its share. The entry's total cost is
//! then forgiven: it is subtracted from the debts of all shares that contend for the budget, in
//! proportion to their weights. A share's weight is normally its storage quota. So a share that
//! uses more than its fair part builds up debt.
//!
//! Debts last only while work is waiting, because budget that nobody else wanted was taken from
//! nobody.
//!
//! The share with the lowest *rank* is served next. The rank is mostly the share's debt.
//!
//! In the original method, a light user can wait for a whole round of heavy users. Two changes
//! prevent that:
//!
//! - Normally only three quarters of the total are forgiven. So the debts of heavy users grow, and
//!   light users rank ahead of them. Once an entry serves a share that is *deep* in debt
//!   (`DEEP_NS`), the rest of its total is forgiven too, but only to such shares. That stops the
//!   debts from growing forever.
//! - A share's rank includes the expected cost of its next item. So among shares without debt, the
//!   cheapest goes first.
//!
//! # New shares
//!
//! The costs of a new share are not known yet, but its *demand* is: the number of its waiting items
//! per unit of storage. The higher its demand, the closer a new share ranks to the expensive ones.
//! So splitting storage among many objects, or giving them endless tasks, only worsens their ranks.
//!
//! # Surprises and promotions
//!
//! Expected costs are estimated from a share's earlier items. An attacker with money can abuse that
//! by creating one payer after another, each with items that are cheap at first and then expensive.
//! These payers would always rank first, and honest shares would starve.
//!
//! The amount by which an item exceeds its estimate is a *surprise*. A share becomes *overdue* when
//! the surprises during its wait add up to `OVERDUE_NS`. Further surprises then *promote* overdue
//! shares, one at a time. If a share with rank r causes the surprise, the promoted share gets rank
//! r − 1, and so goes before the attacker's next payer. Shares with a still lower rank are not
//! delayed, unless they cause surprises too.
//!
//! One promotion per surprise is slow if many shares are overdue, and cheap items need no such
//! rationing. So a surprise of `QUANTUM_NS` or more also *lifts* overdue shares that are cheap and
//! weigh more than the share that caused it, to about rank r / 2. The heaviest go first, and
//! together they get half as much time as the surprise has taken.

use crate::budget::{Share, scale};
use smt_types::Address;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// The *quantum*, in nanoseconds. The expected cost of a share's next item adds at most this much
/// to its rank, so that a share with expensive items still gets its turn.
pub(super) const QUANTUM_NS: u64 = 10_000_000;

/// The expected cost that is used to rank a share that has not run anything yet.
const NEWCOMER_NS: u64 = QUANTUM_NS / 2;

/// A new share with this many units of storage per waiting item keeps half of its
/// [lead](Shares::rank) over the expensive shares.
const HALF_LEAD_UNITS: u32 = 64;

/// The maximum number of tasks of one object in an entry. A line of tasks may be endless, so it
/// counts as this many items in its share's demand.
pub(super) const OBJECT_TASKS: usize = 64;

const DEEP_NS: u64 = 2 * QUANTUM_NS;

const OVERDUE_NS: u64 = 500_000_000;

/// The capacity of each of the two maps in `Shares::known`.
const KNOWN_MAX: usize = 16_384;

/// The kinds of items, which take turns within a share.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Work {
    #[default]
    Operations,
    /// Deliveries of messages, or an object's queued calls.
    Queue,
    /// The steps of an object's upgrade.
    Upgrade,
}

impl Work {
    /// Returns all kinds in the order of their turns, starting with the one after `self`.
    pub(super) fn following(self) -> [Work; 3] {
        match self {
            Work::Operations => [Work::Queue, Work::Upgrade, Work::Operations],
            Work::Queue => [Work::Upgrade, Work::Operations, Work::Queue],
            Work::Upgrade => [Work::Operations, Work::Queue, Work::Upgrade],
        }
    }
}

/// A *line*: a share's items of one kind.
pub(super) type Line = (Share, Work);

#[derive(Clone, Copy, Debug)]
pub(super) struct Charge {
    pub(super) line: Line,
    pub(super) time_ns: u64,
    /// Whether the item has run. If not, its cost adds to the debt but does not affect estimates.
    pub(super) has_run: bool,
}

/// What a share's recent items have revealed about its costs.
#[derive(Clone, Copy, Debug)]
pub(super) struct Known {
    /// The expected cost of the share's next item. It rises at once and falls slowly.
    estimate_ns: u64,
    /// A penalty that is added to the rank of a new share, and is halved with each item that the
    /// share runs. Without it, many objects could each make one cheap call, and then all go first
    /// with an expensive call.
    newcomer_penalty_ns: u64,
    pub(super) last: Work,
}

impl Known {
    /// Returns whether the share is *new*: it has run at most one item. A first item is a poor
    /// predictor, because it is often just the call that starts the real work.
    fn is_new(&self) -> bool {
        self.newcomer_penalty_ns >= NEWCOMER_NS / 2
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Shares {
    /// The debt and the weight of each share that is in debt.
    debts: BTreeMap<Share, (u64, u64)>,
    /// The estimates of the shares, in a newer and an older map. When the newer map is full, it
    /// replaces the older map. This bounds memory by forgetting shares that have long been idle.
    known: [BTreeMap<Share, Known>; 2],
    /// What the items of new shares have cost lately.
    new_ns: u64,
    /// The waiting shares whose debt is at most a quantum. Each value is the sum of the surprises
    /// during the share's wait, and the share's weight.
    overtaken: BTreeMap<Share, (u64, u64)>,
    /// The promoted share, and its rank until it is served.
    promoted: Option<(Share, u64)>,
    /// The lifted shares, and their ranks until they are served.
    lifted: BTreeMap<Share, u64>,
    /// The sum of the surprises since the last promotion. The next promotion happens when this
    /// reaches a quantum.
    small_surprises_ns: u64,
}

impl Shares {
    fn debt_ns(&self, share: &Share) -> u64 {
        self.debts.get(share).map_or(0, |(debt_ns, _)| *debt_ns)
    }

    pub(super) fn known(&self, share: &Share) -> Option<Known> {
        self.known.iter().find_map(|known| known.get(share)).copied()
    }

    /// Returns the expected cost of a share's next item. For a new share, that is at least what
    /// other new shares' items have cost lately. `unknown_ns` is the estimate for a share that has
    /// run nothing.
    pub(super) fn estimate_ns(&self, share: &Share, unknown_ns: u64) -> u64 {
        match self.known(share) {
            Some(known) if !known.is_new() => known.estimate_ns,
            known => known.map_or(unknown_ns, |known| known.estimate_ns).max(self.new_ns),
        }
    }

    fn most_overdue(&self) -> Option<Share> {
        let overdue = self.overtaken.iter().filter(|(_, (time_ns, _))| *time_ns >= OVERDUE_NS);
        overdue
            .max_by_key(|(_, (time_ns, weight))| time_ns.saturating_mul(*weight))
            .map(|(share, _)| *share)
    }

    /// Returns a share's rank, where the lowest goes first. It is the share's debt plus the
    /// expected cost of its next item.
    ///
    /// The amount by which the rank is below a quantum is the share's *lead* over the expensive
    /// shares. A new share loses a part of its lead, which grows with its `demand`. To a replica
    /// that has just started, all shares are new.
    ///
    /// Whatever its demand, a share ranks at most a quantum above its debt.
    pub(super) fn rank(&self, share: &Share, demand: u64) -> u64 {
        // Deliveries come from many senders, so their past costs say little about the next one.
        let known = self.known(share).filter(|_| *share != Share::Deliveries);
        let next_ns = known.map_or(NEWCOMER_NS, |known| {
            known.estimate_ns.saturating_add(known.newcomer_penalty_ns).min(QUANTUM_NS)
        });
        let mut own = self.debt_ns(share).saturating_add(next_ns);
        if known.is_none_or(|known| known.is_new()) {
            let lead_ns = QUANTUM_NS.saturating_sub(own);
            let lost_ns = scale(lead_ns, demand, demand.saturating_add(load(1, HALF_LEAD_UNITS)));
            own = own.saturating_add(lost_ns);
        }
        let promoted =
            self.promoted.filter(|(promoted, _)| promoted == share).map(|(_, rank)| rank);
        promoted.into_iter().chain(self.lifted.get(share).copied()).fold(own, u64::min)
    }

    /// Updates the debts and estimates after an entry has run. `waiting` are the shares that still
    /// have work. `units` returns the storage quota of a key or object.
    pub(super) fn settle(
        &mut self,
        charges: &[Charge],
        waiting: &BTreeSet<Share>,
        units: impl Fn(&Address) -> u32,
    ) {
        let charged = charges.iter().map(|charge| charge.line.0);
        let contenders = &charged.chain(waiting.iter().copied()).collect();
        let weights = weights(contenders, &units);
        let is_deep = charges.iter().any(|charge| self.debt_ns(&charge.line.0) > DEEP_NS);
        let (mut spent_ns, mut surprise_ns) = (0u64, 0u64);
        let (mut abused_rank, mut largest_surprise) = (None, None);
        // An entry does not show what else its shares had waiting, so assume the least demand.
        let ranks: Vec<u64> = charges
            .iter()
            .map(|charge| self.rank(&charge.line.0, least_demand(charge.line, &units)))
            .collect();
        for (charge, rank) in charges.iter().zip(ranks) {
            let (share, _) = charge.line;
            let debt_ns = self.debt_ns(&share).saturating_add(charge.time_ns);
            self.debts.insert(share, (debt_ns, weights.get(&share).copied().unwrap_or(1)));
            spent_ns = spent_ns.saturating_add(charge.time_ns);
            let excess_ns = self.update_estimates(charge);
            surprise_ns = surprise_ns.saturating_add(excess_ns);
            largest_surprise = largest_surprise.max(Some((excess_ns, share, rank)));
            if self.earns_promotion(share, excess_ns) {
                abused_rank.get_or_insert(rank);
            }
        }
        self.update_overtaken(charges, surprise_ns, &weights);
        if let Some(rank) = abused_rank {
            self.promote(rank);
        }
        if let Some((excess_ns @ QUANTUM_NS.., share, rank)) = largest_surprise {
            self.lift(&share, weights.get(&share).copied().unwrap_or(1), rank, excess_ns);
        }
        self.lifted.retain(|share, _| self.overtaken.contains_key(share));
        if waiting.is_empty() {
            self.debts.clear();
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

    /// Reduces each share's debt by `amount_ns` · weight / `total_weight`, but not below
    /// `floor_ns`. Returns the sum by which the debts of `contenders` were reduced.
    fn forgive(
        &mut self,
        amount_ns: u64,
        total_weight: u64,
        floor_ns: u64,
        contenders: &BTreeSet<Share>,
    ) -> u64 {
        let mut sum_ns = 0u64;
        self.debts.retain(|share, (debt_ns, weight)| {
            let part_ns =
                scale(amount_ns, *weight, total_weight).min(debt_ns.saturating_sub(floor_ns));
            if contenders.contains(share) {
                sum_ns = sum_ns.saturating_add(part_ns);
            }
            *debt_ns = debt_ns.saturating_sub(part_ns);
            *debt_ns > 0
        });
        sum_ns
    }

    /// Adds `surprise_ns` for each share that is still waiting, and removes those that the entry
    /// has served.
    fn update_overtaken(
        &mut self,
        charges: &[Charge],
        surprise_ns: u64,
        weights: &BTreeMap<Share, u64>,
    ) {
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

    /// Adds a surprise to the running sum, and returns whether that triggers a promotion. The
    /// promoted share's own surprises do not count, because overdue shares may be attackers too and
    /// must not pass the promotion among themselves.
    fn earns_promotion(&mut self, share: Share, surprise_ns: u64) -> bool {
        if self.promoted.is_some_and(|(promoted, _)| promoted == share) {
            return false;
        }
        let sum_ns = self.small_surprises_ns.saturating_add(surprise_ns);
        self.small_surprises_ns = if sum_ns < QUANTUM_NS { sum_ns } else { 0 };
        sum_ns >= QUANTUM_NS
    }

    /// Promotes the most overdue share to just ahead of `abused_rank`, the rank of the share that
    /// has caused a surprise.
    ///
    /// If the previous promotion has not got its share served yet, the new rank is at most half of
    /// that promotion's rank. So attackers cannot stay ahead by using slightly lower ranks each
    /// time.
    fn promote(&mut self, abused_rank: u64) {
        let halved = self.promoted.map_or(u64::MAX, |(_, rank)| rank / 2);
        self.promoted =
            self.most_overdue().map(|share| (share, abused_rank.saturating_sub(1).min(halved)));
    }

    /// Lifts the cheap overdue shares that weigh more than a share which has caused a surprise.
    ///
    /// They get half of that share's rank, because the ranks of the attacker's other payers fall
    /// meanwhile, as their debts are forgiven. If the surprising share was lifted itself, all lifts
    /// end instead, so that attackers cannot lift each other further and further.
    ///
    /// Heavier shares get lower ranks, so that a lighter attacker cannot end their lifts before
    /// they are served. The lifted items may cost half of `surprise_ns` in total, because an
    /// attacker's own cheap payers could otherwise hold up all shares that are not lifted.
    fn lift(&mut self, surprising: &Share, its_weight: u64, its_rank: u64, surprise_ns: u64) {
        if self.lifted.contains_key(surprising) {
            self.lifted.clear();
            return;
        }
        let heaviest_first: BTreeSet<_> = self
            .overtaken
            .iter()
            .filter(|(_, (time_ns, weight))| *time_ns >= OVERDUE_NS && *weight > its_weight)
            .filter(|(share, _)| self.estimate_ns(share, QUANTUM_NS) < QUANTUM_NS)
            .map(|(share, (_, weight))| (Reverse(*weight), *share))
            .collect();
        let mut left_ns = surprise_ns / 2;
        let fitting = heaviest_first.into_iter().map_while(|(_, share)| {
            left_ns = left_ns.checked_sub(self.estimate_ns(&share, QUANTUM_NS))?;
            Some(share)
        });
        self.lifted = fitting.zip(its_rank / 2..).collect();
    }

    /// Updates the estimates with an item's actual cost, and returns the surprise.
    fn update_estimates(
        &mut self,
        &Charge { line: (share, last), time_ns, has_run }: &Charge,
    ) -> u64 {
        if !has_run {
            return 0;
        }
        let before = self.known(&share).unwrap_or(Known {
            estimate_ns: 0,
            newcomer_penalty_ns: NEWCOMER_NS,
            last,
        });
        let updated = |estimate_ns| time_ns.max(scale(estimate_ns, 3, 4));
        if before.is_new() {
            self.new_ns = updated(self.new_ns);
        }
        let [new, old] = &mut self.known;
        new.insert(
            share,
            Known {
                estimate_ns: updated(before.estimate_ns),
                newcomer_penalty_ns: before.newcomer_penalty_ns / 2,
                last,
            },
        );
        if new.len() >= KNOWN_MAX {
            *old = std::mem::take(new);
        }
        time_ns.saturating_sub(before.estimate_ns)
    }
}

/// Returns `count` divided by `weight`, in fixed point.
pub(super) fn load(count: usize, weight: u32) -> u64 {
    scale(u64::try_from(count).unwrap_or(u64::MAX), 1 << 20, weight.into())
}

/// Returns a share's demand, which is 0 for deliveries and confirmations because they have no
/// quota.
pub(super) fn demand_of(share: &Share, items: usize, units: impl Fn(&Address) -> u32) -> u64 {
    share.holder().map_or(0, |holder| load(items, units(holder)))
}

fn least_demand((share, work): Line, units: impl Fn(&Address) -> u32) -> u64 {
    demand_of(&share, if work == Work::Operations { 1 } else { OBJECT_TASKS }, units)
}

/// Returns the weight of each contending [`Share`].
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

    fn units_of(holder: &Address) -> u32 {
        holder.0[0].into()
    }

    /// Returns the queues of 120 objects with 7 to 245 units, whose calls cost so much.
    fn queues(cost: u64) -> Vec<(Share, u64)> {
        (7..=245u8).step_by(2).map(|units| (Share::Queue(Address([units; 32])), cost)).collect()
    }

    /// Serves the first of these shares, whose items cost so much. Returns its index.
    fn serve(shares: &mut Shares, waiting: &[(Share, u64)]) -> usize {
        let line = |share: Share| {
            (share, if matches!(share, Share::Queue(_)) { Work::Queue } else { Work::Operations })
        };
        let rank = |share: Share| shares.rank(&share, least_demand(line(share), units_of));
        let first = (0..waiting.len()).min_by_key(|index| rank(waiting[*index].0)).unwrap();
        let (share, time_ns) = waiting[first];
        let charge = Charge { line: line(share), time_ns, has_run: true };
        shares.settle(&[charge], &waiting.iter().map(|(share, _)| *share).collect(), units_of);
        first
    }

    #[test]
    fn a_first_call_goes_before_queues_that_have_run_one_cheap_item() {
        let mut shares = Shares::default();
        for cheap in queues(MS) {
            serve(&mut shares, &[cheap]);
        }
        let mut waiting = queues(330 * MS);
        serve(&mut shares, &waiting);
        waiting.push((quota(85, 0), 3 * MS));
        assert_eq!(serve(&mut shares, &waiting), 120);
    }

    #[test]
    fn after_a_restart_a_small_debt_does_not_put_a_caller_behind_unknown_queues() {
        let (mut shares, mut waiting) = (Shares::default(), queues(330 * MS));
        serve(&mut shares, &waiting);
        waiting.push((quota(85, 0), 3 * MS));
        assert_eq!(serve(&mut shares, &waiting), 120, "the first call");
        assert_eq!(serve(&mut shares, &waiting), 120, "the second call");
    }

    #[test]
    fn calls_that_have_kept_nobody_waiting_do_not_put_their_share_behind_a_flood() {
        let (mut shares, caller) = (Shares::default(), quota(1, 99));
        let call = Charge { line: (caller, Work::Operations), time_ns: MS, has_run: true };
        for _ in 0..200 {
            shares.settle(&[call], &BTreeSet::new(), units_of);
        }
        let flood = (0..50).map(|number| (quota(5, number), 400 * MS));
        assert_eq!(serve(&mut shares, &flood.chain([(caller, MS)]).collect::<Vec<_>>()), 50);
    }

    #[test]
    fn no_demand_puts_a_share_without_debt_behind_a_quantum() {
        let ranks = [0, u64::MAX].map(|demand| Shares::default().rank(&quota(1, 0), demand));
        assert_eq!(ranks, [NEWCOMER_NS, QUANTUM_NS]);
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
    fn a_crowd_of_expensive_newcomers_does_not_go_before_a_share_with_moderate_costs() {
        for has_made_a_cheap_call in [false, true] {
            let (mut shares, honest) = (Shares::default(), (quota(99, 99), 6 * MS));
            let strangers = |cost| (0..50).map(move |number| (quota(1, number), cost));
            let cheap_calls = strangers(MS / 4).filter(|_| has_made_a_cheap_call);
            for call in [honest; 2].into_iter().chain(cheap_calls) {
                serve(&mut shares, &[call]);
            }
            let all: Vec<_> = strangers(100 * MS).chain([honest]).collect();
            let passed = (0..50).position(|_| serve(&mut shares, &all) == 50);
            assert!(passed.is_some_and(|count| count <= 1), "{passed:?}");
        }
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

    /// Returns shares whose first items have cost so much, and whose debts are gone.
    fn accustomed_to(calls: &[(Share, u64)]) -> Shares {
        let mut shares = Shares::default();
        for call in calls.iter().flat_map(|call| [*call; 12]) {
            serve(&mut shares, &[call]);
        }
        Shares { debts: BTreeMap::new(), ..shares }
    }

    #[test]
    fn small_payers_that_turn_expensive_hold_up_all_cheap_shares_for_one_item() {
        let strangers = |cost| (0..15).map(move |number| (quota(9, number), cost));
        let honest = (0..5).map(|number| (quota(250, number), 5 * MS));
        let calls = |cost| strangers(cost).chain(honest.clone()).collect::<Vec<_>>();
        let (mut shares, waiting) = (accustomed_to(&calls(3 * MS)), calls(770 * MS));
        assert_eq!([(); 6].map(|()| serve(&mut shares, &waiting)), [0, 15, 16, 17, 18, 19]);
    }

    #[test]
    fn strangers_that_lift_each_other_hold_up_a_promoted_share_for_one_more_item() {
        let calls = |cost| {
            let strangers = (1..=50).map(|units| (quota(units, 0), cost));
            strangers.chain([(quota(250, 0), 50 * MS)]).collect::<Vec<_>>()
        };
        let (mut shares, waiting) = (accustomed_to(&calls(3 * MS)), calls(770 * MS));
        assert_eq!([(); 3].map(|()| serve(&mut shares, &waiting)), [0, 49, 50]);
    }

    #[test]
    fn a_lifted_stranger_cannot_end_the_lifts_of_heavier_shares() {
        let strangers = |cost| (0..20).map(move |number| (quota(100 + number / 10, number), cost));
        let honest = (0..5).map(|number| (quota(250, number), 3 * MS));
        let calls = |cost| strangers(cost).chain(honest.clone()).collect::<Vec<_>>();
        let (mut shares, waiting) = (accustomed_to(&calls(MS)), calls(770 * MS));
        assert_eq!([(); 6].map(|()| serve(&mut shares, &waiting)), [0, 20, 21, 22, 23, 24]);
    }

    #[test]
    fn a_crowd_of_lifted_shares_takes_at_most_half_as_long_as_the_surprise() {
        let calls = |cost| {
            let crowd = (0..200).map(|number| (quota(10, number), 9 * MS));
            [(quota(9, 0), cost), (quota(5, 0), MS)].into_iter().chain(crowd).collect::<Vec<_>>()
        };
        let (mut shares, waiting) = (accustomed_to(&calls(MS / 10)), calls(600 * MS));
        assert_eq!(serve(&mut shares, &waiting), 0);
        let passed = (0..200).position(|_| serve(&mut shares, &waiting) == 1);
        assert_eq!(passed, Some(300 / 9 + 1), "the lifted shares and the promoted one");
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
