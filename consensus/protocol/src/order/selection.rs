//! How the sequencer chooses the items of its next entry (protocol.md 9.8).
//!
//! The shard's [budget](crate::budget) is a token bucket, so costs are measured as refill time. An
//! item is listed once it is in an entry, and comes from a [`Line`] of operations or
//! [tasks](crate::order).
//!
//! Each [`Share`] has a [rank](super::shares), which grows with the budget that it has used
//! recently. The sequencer takes one item at a time from the share with the lowest rank, until the
//! budget does not cover the next item.
//!
//! An item's cost is known only after it has run. So the sequencer plans with an estimate for each
//! share, both for the new entry and for earlier entries that have not run yet.

use super::HEADROOM_NS;
use super::Order;
use super::load::{TASKS_MAX, entry_time, is_paid, line_of};
use super::shares::{Line, OBJECT_TASKS, QUANTUM_NS, Work, demand_of};
use crate::budget::{Cost, ENTRY_FUEL, Share};
use crate::context::{Cx, Timer};
use smt_types::log::{Item, MAX_ENTRY_ITEMS};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};

const ITEMS_BYTES: u64 = 1 << 20;

/// The limit on the estimated cost of all items that are listed but have not run, in nanoseconds.
/// It is limited because any later item has to wait for them.
const LISTED_NS: u64 = 250_000_000;

/// An expensive item is estimated at `QUANTUM_NS` or more. It is listed only if the items that must
/// run before it cost less than this many nanoseconds plus one network round trip.
///
/// On a machine that runs items more slowly than the budget allows, expensive items would otherwise
/// queue up. With this limit, a cheap item that arrives later waits for only one expensive item.
const BEFORE_EXPENSIVE_NS: u64 = 50_000_000;

/// The minimum estimate for an item of a share that has not run anything yet.
const DEFAULT_COST: Cost = Cost { fuel: 1_000_000, bytes: 4 << 10 };

/// The minimum time between two entries that no new operation has triggered, in microseconds. Each
/// entry costs a sync, however small it is.
const PAUSE_US: u64 = 20_000;

/// The longest that the sequencer sleeps until the next task, in microseconds. It is bounded
/// because a scheduled call can be cancelled, but its timer cannot.
const SLEEP_US: u64 = 1_000_000;

fn pause_left_us(now: u64, at: u64) -> u64 {
    PAUSE_US.saturating_sub(now.abs_diff(at))
}

struct Tasks {
    first: Item,
    /// The remaining items, in reverse order. They are read from the ledger when the line gets its
    /// first turn.
    left: Option<Vec<Item>>,
}

/// A share's place in the queue for the next item. The smallest `Turn` goes first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Turn {
    rank: u64,
    /// The number of items that the share has waiting, divided by its storage quota. This breaks
    /// ties, such as those between expensive shares without debt.
    demand: u64,
    share: Share,
    last: Work,
}

impl Order {
    /// Chooses the items of the next entry, and marks its operations as listed.
    pub(super) fn select(&mut self, cx: &Cx<'_>) -> Vec<Item> {
        // Wait while the budget is empty, because only then would the entry's first item not run.
        if self.term.owes_oldest && cx.ledger.budget().at(entry_time(cx)).level_ns() > 0 {
            self.term.owes_oldest = false;
            if let Some(item) = self.list_oldest(cx) {
                return vec![item];
            }
        }
        let is_paused = pause_left_us(cx.now, self.pace.tasks_at) > 0;
        let is_held = self.pace.held_at.is_some_and(|at| pause_left_us(cx.now, at) > 0);
        if is_held || (is_paused && self.mempool.shares().next().is_none()) {
            return Vec::new();
        }
        self.pace.held_at = None;
        let items = self.fill(cx);
        let operations = items.iter().filter_map(Item::signed).count();
        if operations == 0 && is_paused {
            return Vec::new();
        }
        if operations < items.len() {
            self.pace.tasks_at = cx.now;
        }
        items
    }

    /// Lists the operation or task that has waited longest, whatever its share's rank. Each term
    /// begins with this item, so progress does not depend on ranks that the previous sequencer has
    /// influenced.
    fn list_oldest(&mut self, cx: &Cx<'_>) -> Option<Item> {
        let task = self.tasks.values().min_by_key(|(since, _)| *since);
        let waiting = self.mempool.waiting(entry_time(cx));
        match waiting.filter(|(_, share, lane)| is_paid(cx, lane, *share)).min() {
            Some((since, _, lane)) if task.is_none_or(|(task_since, _)| since <= *task_since) => {
                self.mempool.list_from(&lane, entry_time(cx)).map(Item::Operation)
            }
            _ => task.map(|(_, item)| item.clone()),
        }
    }

    /// Lists items from the shares in order of rank, until the entry is full or the budget runs
    /// low.
    fn fill(&mut self, cx: &Cx<'_>) -> Vec<Item> {
        let (budgets, time_us) = (cx.ledger.budgets(), entry_time(cx));
        let (listed, lines) = self.listed(cx);
        let mut listed_ns = listed.values().copied().fold(0, u64::saturating_add);
        let full_ns = listed_ns
            .saturating_add(Cost { fuel: ENTRY_FUEL, bytes: 0 }.time_ns(&budgets))
            .min(LISTED_NS);
        let level_ns = cx.ledger.budget().at(time_us).level_ns();
        // Skip lines that are in an entry already, because the ledger keeps returning the same
        // tasks until that entry has run.
        let due = cx.ledger.tasks(time_us, TASKS_MAX).into_iter();
        let due = due.map(|task| (line_of(cx, &task.item), Tasks { first: task.item, left: None }));
        let mut tasks: BTreeMap<Line, Tasks> =
            due.filter(|(line, _)| !lines.contains(line)).collect();
        let mut turns = self.turns(cx, &tasks, &listed);
        let short_ns =
            BEFORE_EXPENSIVE_NS.saturating_add(cx.round_trip().as_us().saturating_mul(1_000));
        let (mut items, mut bytes) = (Vec::new(), 0u64);
        while let Some(Reverse(Turn { rank, demand, share, last })) = turns.pop() {
            if listed_ns >= full_ns
                || bytes >= ITEMS_BYTES
                || items.len() >= usize::from(MAX_ENTRY_ITEMS)
            {
                break;
            }
            let has_item = |work: &Work| match work {
                Work::Operations => self.mempool.has_ready(
                    &share,
                    (cx.now, time_us),
                    |lane| cx.ledger.lane(lane),
                    |lane| is_paid(cx, lane, share),
                ),
                Work::Queue | Work::Upgrade => tasks.contains_key(&(share, *work)),
            };
            // A share's kinds of work take turns, starting with the kind after its last item's.
            let Some(work) = last.following().into_iter().find(has_item) else { continue };
            let estimate_ns = self.estimate_ns(cx, &share);
            if estimate_ns >= QUANTUM_NS && listed_ns >= short_ns {
                break;
            }
            // Require the budget to hold twice the item's estimate, so that an expensive item
            // leaves as much in the budget as it takes out. A cheap item that arrives meanwhile
            // then never finds the budget empty. A budget of `HEADROOM_NS` counts as enough for any
            // item.
            let needed_ns = estimate_ns.saturating_mul(2).min(HEADROOM_NS);
            if level_ns < listed_ns.saturating_add(needed_ns) {
                self.pace.held_at = Some(cx.now);
                break;
            }
            let item = match work {
                Work::Operations => self.mempool.list_next(&share, time_us).map(Item::Operation),
                Work::Queue | Work::Upgrade => take_task(cx, &mut tasks, (share, work), time_us),
            };
            let cost_ns = item.as_ref().map_or(0, |item| self.expected_ns(cx, &share, item));
            listed_ns = listed_ns.saturating_add(cost_ns);
            bytes =
                bytes.saturating_add(item.as_ref().map_or(0, |item| Cost::of_listing(item).bytes));
            items.extend(item);
            turns.push(Reverse(Turn {
                rank: rank.saturating_add(cost_ns),
                demand,
                share,
                last: work,
            }));
        }
        items
    }

    /// Builds the priority queue of the shares that have items waiting. `listed` is the expected
    /// cost of each share's listed items, which is added to its rank. For the share's `demand`,
    /// each waiting [lane](smt_types::LaneId) counts as one item, and each line of tasks as
    /// `OBJECT_TASKS` items.
    fn turns(
        &self,
        cx: &Cx<'_>,
        tasks: &BTreeMap<Line, Tasks>,
        listed: &BTreeMap<Share, u64>,
    ) -> BinaryHeap<Reverse<Turn>> {
        let mut asked: BTreeMap<Share, usize> =
            self.mempool.shares().map(|share| (share, self.mempool.lanes_of(&share))).collect();
        for (share, _) in tasks.keys() {
            let items = asked.entry(*share).or_default();
            *items = items.saturating_add(OBJECT_TASKS);
        }
        let turn = |(share, items): (Share, usize)| {
            let demand = demand_of(&share, items, |holder| cx.ledger.units(holder));
            let listed_ns = listed.get(&share).copied().unwrap_or(0);
            Turn {
                rank: self.shares.rank(&share, demand).saturating_add(listed_ns),
                demand,
                share,
                // Operations come after `Upgrade`, so a share without a history starts with them.
                last: self.shares.known(&share).map_or(Work::Upgrade, |known| known.last),
            }
        };
        asked.into_iter().map(turn).map(Reverse).collect()
    }

    /// Returns the expected cost per share of the items that are listed but have not run, and their
    /// lines.
    fn listed(&self, cx: &Cx<'_>) -> (BTreeMap<Share, u64>, BTreeSet<Line>) {
        let (mut costs, mut lines) = (BTreeMap::<Share, u64>::new(), BTreeSet::new());
        for item in self
            .entries
            .range(cx.ledger.ran().saturating_add(1)..)
            .flat_map(|(_, entry)| entry.items.iter())
        {
            let line @ (share, _) = line_of(cx, item);
            let cost_ns = costs.entry(share).or_default();
            *cost_ns = cost_ns.saturating_add(self.expected_ns(cx, &share, item));
            lines.insert(line);
        }
        (costs, lines)
    }

    fn estimate_ns(&self, cx: &Cx<'_>, share: &Share) -> u64 {
        self.shares.estimate_ns(share, DEFAULT_COST.time_ns(&cx.ledger.budgets()))
    }

    fn expected_ns(&self, cx: &Cx<'_>, share: &Share, item: &Item) -> u64 {
        self.estimate_ns(cx, share).max(Cost::of_listing(item).time_ns(&cx.ledger.budgets()))
    }

    /// Arms the timer for a refilled budget or the next task. Items that are ready now need no
    /// timer. They are waiting for votes, for earlier entries to run, or for a cut, and each of
    /// these events wakes the sequencer.
    pub(super) fn arm_next_entry_timer(&mut self, cx: &mut Cx<'_>) {
        let for_task = || {
            let time_us = cx.ledger.tasks(u64::MAX, 1).iter().map(|task| task.time_us).min()?;
            let early = if time_us <= entry_time(cx) { 0 } else { time_us.saturating_sub(cx.now) };
            Some(early.max(pause_left_us(cx.now, self.pace.tasks_at)).min(SLEEP_US))
        };
        let Some(wait) = self.pace.held_at.map(|at| pause_left_us(cx.now, at)).or_else(for_task)
        else {
            return;
        };
        let at = cx.now.saturating_add(wait);
        if wait > 0 && (self.pace.wake_at <= cx.now || at < self.pace.wake_at) {
            self.pace.wake_at = at;
            cx.arm(wait, Timer::Tasks);
        }
    }
}

fn take_task(
    cx: &Cx<'_>,
    tasks: &mut BTreeMap<Line, Tasks>,
    line: Line,
    time_us: u64,
) -> Option<Item> {
    let Tasks { first, left } = tasks.get_mut(&line)?;
    let left = left.get_or_insert_with(|| {
        cx.ledger.tasks_from(first, time_us, OBJECT_TASKS).into_iter().rev().collect()
    });
    let item = left.pop();
    if left.is_empty() {
        tasks.remove(&line);
    }
    item
}
