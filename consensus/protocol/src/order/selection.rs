//! How the sequencer chooses the items of its next entry (protocol.md 9.8).
//!
//! It takes one item at a time from the share with the lowest rank, until the buckets no longer
//! cover the next. What an item costs is known only when it has run, so the sequencer plans with
//! each share's estimate, also for the entries that are still on their way.

use super::Order;
use super::load::{HEADROOM_NS, TASKS_MAX, entry_time, is_paid, line_of};
use super::pool::load;
use super::shares::{Line, QUANTUM_NS, Work};
use crate::budget::{Cost, ENTRY_FUEL, Share};
use crate::context::{Cx, Timer};
use smt_types::log::{Item, MAX_ENTRY_ITEMS};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};

/// Bytes of an entry's items, about.
const ITEMS_BYTES: u64 = 1 << 20;

/// Most of the budget that is listed and has not run, in nanoseconds. Whatever comes next has to
/// wait for that.
const LISTED_NS: u64 = 250_000_000;

/// An expensive item is listed only behind less than this and a round trip. Where machines are
/// slower than the budget, a cheap item that comes later then waits for one expensive item, and not
/// for a queue of them.
const BEFORE_EXPENSIVE_NS: u64 = 50_000_000;

/// The least estimate for a share that has not run anything yet.
const UNKNOWN: Cost = Cost { fuel: 1_000_000, bytes: 4 << 10 };

/// Most tasks of one object in an entry.
const OBJECT_TASKS: usize = 64;

/// Least time between two entries that no new operation has asked for, microseconds. An entry costs
/// a sync whatever its size.
const PAUSE_US: u64 = 20_000;

/// Longest timer, microseconds. Timers cannot be cancelled, and scheduled calls can.
const SLEEP_US: u64 = 1_000_000;

/// What is left of a pause that began at `at`.
fn pause(now: u64, at: u64) -> u64 {
    PAUSE_US.saturating_sub(now.abs_diff(at))
}

/// A line of tasks, from which the sequencer takes items.
struct Tasks {
    first: Item,
    /// The items that are left, the last one first. They are read when the line gets its first
    /// turn.
    left: Option<Vec<Item>>,
}

/// A share's claim to the next item. The smallest goes first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Turn {
    rank: u64,
    /// How much it asks for, for its weight. Nothing else tells unknown shares apart, and after a
    /// restart all are unknown.
    demand: u64,
    share: Share,
    /// The kind of its last item.
    last: Work,
}

impl Order {
    /// Chooses the items of the next entry, and marks its operations as listed.
    pub(super) fn select(&mut self, cx: &Cx<'_>) -> Vec<Item> {
        let is_paused = pause(cx.now, self.pace.tasks_at) > 0;
        let is_held = self.pace.held_at.is_some_and(|at| pause(cx.now, at) > 0);
        if is_held || (is_paused && self.pool.shares().next().is_none()) {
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

    fn fill(&mut self, cx: &Cx<'_>) -> Vec<Item> {
        let (budgets, time_us) = (cx.ledger.budgets(), entry_time(cx));
        let (listed, lines) = self.listed(cx);
        let mut listed_ns = listed.values().copied().fold(0, u64::saturating_add);
        let full_ns = listed_ns
            .saturating_add(Cost { fuel: ENTRY_FUEL, bytes: 0 }.time_ns(&budgets))
            .min(LISTED_NS);
        let level_ns = cx.ledger.budget().at(time_us).level_ns();
        // The ledger names the same tasks until their entry has run.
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
                Work::Operations => self.pool.has_paid(
                    &share,
                    (cx.now, time_us),
                    |lane| cx.ledger.lane(lane),
                    |lane| is_paid(cx, lane, share),
                ),
                Work::Queue | Work::Upgrade => tasks.contains_key(&(share, *work)),
            };
            let Some(work) = last.following().into_iter().find(has_item) else { continue };
            let estimate_ns = self.estimate_ns(cx, &share);
            if estimate_ns >= QUANTUM_NS && listed_ns >= short_ns {
                break;
            }
            // An expensive item leaves as much as it takes, so a cheap one that comes meanwhile
            // never finds the buckets empty.
            let needed_ns = estimate_ns.saturating_mul(2).min(HEADROOM_NS);
            if level_ns < listed_ns.saturating_add(needed_ns) {
                self.pace.held_at = Some(cx.now);
                break;
            }
            let item = match work {
                Work::Operations => self.pool.take(&share).map(Item::Operation),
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

    /// The first turn of each share. It asks for an item for each waiting lane, and for a whole
    /// entry's worth if it has tasks.
    fn turns(
        &self,
        cx: &Cx<'_>,
        tasks: &BTreeMap<Line, Tasks>,
        listed: &BTreeMap<Share, u64>,
    ) -> BinaryHeap<Reverse<Turn>> {
        let mut asked: BTreeMap<Share, usize> =
            self.pool.shares().map(|share| (share, self.pool.lanes_of(&share))).collect();
        for (share, _) in tasks.keys() {
            let items = asked.entry(*share).or_default();
            *items = items.saturating_add(OBJECT_TASKS);
        }
        let turn = |(share, items): (Share, usize)| Turn {
            rank: self.shares.rank(&share).saturating_add(listed.get(&share).copied().unwrap_or(0)),
            demand: share.holder().map_or(0, |holder| load(items, cx.ledger.units(holder))),
            share,
            last: self.shares.known(&share).map_or(Work::Upgrade, |known| known.last),
        };
        asked.into_iter().map(turn).map(Reverse).collect()
    }

    /// What the entries that have not run will cost each share, and the lines that they take from.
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
        self.shares.estimate_ns(share, UNKNOWN.time_ns(&cx.ledger.budgets()))
    }

    fn expected_ns(&self, cx: &Cx<'_>, share: &Share, item: &Item) -> u64 {
        self.estimate_ns(cx, share).max(Cost::of_listing(item).time_ns(&cx.ledger.budgets()))
    }

    /// Wakes the sequencer when the buckets may have filled, or for the next task. What it could
    /// list now waits for votes, for the executor or for a cut, and those wake it.
    pub(super) fn arm(&mut self, cx: &mut Cx<'_>) {
        let for_task = || {
            let time_us = cx.ledger.tasks(u64::MAX, 1).iter().map(|task| task.time_us).min()?;
            let early = if time_us <= entry_time(cx) { 0 } else { time_us.saturating_sub(cx.now) };
            Some(early.max(pause(cx.now, self.pace.tasks_at)).min(SLEEP_US))
        };
        let Some(wait) = self.pace.held_at.map(|at| pause(cx.now, at)).or_else(for_task) else {
            return;
        };
        let at = cx.now.saturating_add(wait);
        if wait > 0 && (self.pace.wake_at <= cx.now || at < self.pace.wake_at) {
            self.pace.wake_at = at;
            cx.arm(wait, Timer::Tasks);
        }
    }
}

/// The next task of a line. The line is removed with its last.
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
