//! Tracks who has used the shard's budget, and who is waiting for it (protocol.md 9.8).
//!
//! The sequencer uses these figures to divide the budget fairly (`shares.rs`). Every other replica
//! keeps them too, to detect a sequencer that delays work without a reason (`delays.rs`).
//!
//! - A *share* is a party that pays for work, such as a key or an object.
//! - *Tasks* are the items of the log other than operations: deliveries of messages, calls from an
//!   object's queue, and the steps of upgrades.
//! - A *line* is the queue of one share's work of one kind (`Work`).
//!
//! The budget refills at a fixed rate, so amounts of it are measured in nanoseconds of refill time.

use super::Order;
use super::delays::Ready;
use super::shares::{Charge, Line, Work};
use crate::budget::{Share, UNCUT_BYTES_MAX, Used};
use crate::context::Cx;
use smt_types::LaneId;
use smt_types::log::{Entry, Item, UPGRADE_STEP};
use std::collections::{BTreeMap, BTreeSet};

/// Limits the tasks that compete for the budget at a time. This many objects with due calls are
/// considered, and as many objects with upgrades. The other objects wait for their turn in the
/// ledger.
pub(super) const TASKS_MAX: usize = 256;

/// With at least this much budget left, in nanoseconds, an honest sequencer can afford any item.
pub(super) const HEADROOM_NS: u64 = 500_000_000;

impl Order {
    /// Charges the shares for an entry that has run, and updates how long the remaining work has
    /// waited. `used` has the cost of each item of the entry.
    pub(super) fn charge(&mut self, cx: &Cx<'_>, entry: &Entry, used: &[Used]) {
        let budgets = cx.ledger.budgets();
        let charge = |(item, &Used { share, cost, has_run, .. }): (&Item, &Used)| Charge {
            line: (share, work_of(item)),
            time_ns: cost.time_ns(&budgets),
            // A confirmation is a replica's empty operation for a linearizable read. It runs no
            // program, so it counts as run once it is in an entry.
            has_run: has_run || share == Share::Confirmations,
        };
        let charges: Vec<Charge> = entry.items.iter().zip(used).map(charge).collect();
        let lines =
            self.refresh_ready_work(cx).into_keys().chain(charges.iter().map(|charge| charge.line));
        let contenders: BTreeSet<Share> = lines.map(|(share, _)| share).collect();
        // Judge the sequencer by the shares' debts from before this entry, and then update them.
        self.delays.ran(cx.now, &charges, contenders.len(), &self.shares);
        self.shares.settle(&charges, &contenders, |holder| cx.ledger.units(holder));
    }

    /// Records whether the sequencer has a valid reason to make no entries: the budget is low, or
    /// the log must wait for a cut. Also looks for newly due tasks after each cut, and whenever
    /// this replica starts or stops voting.
    pub(super) fn track_sequencer_delays(&mut self, cx: &Cx<'_>) {
        let is_low = cx.ledger.budget().at(agreed_us(cx)).level_ns() < HEADROOM_NS;
        self.delays.hold(cx.now, is_low || needs_cut(cx));
        let seen = Some((cx.ledger.epoch(), cx.is_voting()));
        if std::mem::replace(&mut self.tasks_checked_for, seen) != seen {
            self.refresh_ready_work(cx);
        }
    }

    /// Returns all lines with work that could run now, and starts timing the waits of new lines.
    fn refresh_ready_work(&mut self, cx: &Cx<'_>) -> BTreeMap<Line, Ready> {
        let mut ready: BTreeMap<Line, Ready> = self.mempool.ready(entry_time(cx)).collect();
        let tasks =
            if cx.is_voting() { cx.ledger.tasks(agreed_us(cx), TASKS_MAX) } else { Vec::new() };
        ready.extend(
            tasks.iter().map(|task| (line_of(cx, &task.item), Ready { since: cx.now, lanes: 1 })),
        );
        self.delays.update_ready(&ready);
        ready
    }
}

/// Returns the earliest time that an entry would have if this replica made it now, in microseconds.
/// It is the latest of the wall clock, our logical clock, and the time of the last entry that has
/// run.
pub(super) fn entry_time(cx: &Cx<'_>) -> u64 {
    cx.now.max(cx.clocks.last().dense.time_us).max(cx.ledger.budget().time_us)
}

/// Returns the time of the newest cut or entry, in microseconds. Replicas judge the sequencer by
/// this time, so that a replica whose own clock is ahead does not suspect an honest sequencer.
pub(super) fn agreed_us(cx: &Cx<'_>) -> u64 {
    cx.clocks.cut_us().max(cx.ledger.budget().time_us)
}

/// Returns whether the entries that are in no cut hold so much memory that the log has to wait for
/// the next cut.
pub(super) fn needs_cut(cx: &Cx<'_>) -> bool {
    cx.ledger.uncut_bytes() >= UNCUT_BYTES_MAX
}

/// Returns the line of an item: the share that currently pays for the item, and its kind of work.
pub(super) fn line_of(cx: &Cx<'_>, item: &Item) -> Line {
    (
        // With prices, an object's queued calls and its upgrade have separate shares. Without
        // prices, both use the share of the object's members.
        Share::of(item, cx.id.network.limits.prices.is_some(), |lane| cx.ledger.share(lane)),
        work_of(item),
    )
}

/// Returns the kind of work that an item is. An upgrade step is encoded as a due call with a
/// reserved number.
fn work_of(item: &Item) -> Work {
    match item {
        Item::Operation(_) => Work::Operations,
        Item::Due { call: UPGRADE_STEP, .. } => Work::Upgrade,
        Item::Deliver { .. } | Item::Due { .. } => Work::Queue,
    }
}

/// Returns whether a lane's operations may stay in the mempool, where they are queued under
/// `share`. The lane must still belong to that share, and its payer must be able to pay for an
/// operation.
pub(super) fn is_paid(cx: &Cx<'_>, lane: &LaneId, share: Share) -> bool {
    cx.ledger.share(lane) == share && cx.ledger.unpaid(lane, agreed_us(cx)).is_none()
}
