//! Tracks who has used the shard's budget, and who is waiting for it (protocol.md 9.8).
//!
//! The sequencer uses these figures to divide the budget fairly (`shares.rs`). Every other replica
//! keeps them too, so that it can take over, and complain if work waits too long (`complaints.rs`).
//!
//! - A *share* is a party that pays for work, such as a key or an object.
//! - *Tasks* are the items of the log other than operations: deliveries of messages, calls from an
//!   object's queue, and the steps of upgrades.
//! - A *line* is the queue of one share's work of one kind (`Work`).
//!
//! The budget refills at a fixed rate, so amounts of it are measured in nanoseconds of refill time.

use super::Order;
use super::shares::{Charge, Line, Work};
use crate::budget::{Share, UNCUT_BYTES_MAX, Used};
use crate::context::Cx;
use smt_types::LaneId;
use smt_types::log::{Entry, Item, UPGRADE_STEP};
use std::collections::BTreeSet;

/// Limits the tasks that compete for the budget at a time. This many objects with due calls are
/// considered, and as many objects with upgrades. The other objects wait for their turn in the
/// ledger.
pub(super) const TASKS_MAX: usize = 256;

/// A line's wait starts anew whenever one of its tasks has run, but no later than this many
/// microseconds after its next task became due. Otherwise a Byzantine sequencer could let a queue
/// grow without bound, by serving it just often enough.
const QUEUED_US_MAX: u64 = 10_000_000;

impl Order {
    /// Charges the shares for an entry that has run, and updates how long the remaining work has
    /// waited. `used` has the cost of each item of the entry.
    pub(super) fn charge(&mut self, cx: &Cx<'_>, entry: &Entry, used: &[Used]) {
        let budgets = cx.ledger.budgets();
        let (mut charges, mut ran_ns) = (Vec::new(), 0u64);
        for (item, &Used { share, cost, has_run, .. }) in entry.items.iter().zip(used) {
            let (line, time_ns) = ((share, work_of(item)), cost.time_ns(&budgets));
            if has_run {
                ran_ns = ran_ns.saturating_add(time_ns);
            }
            // A confirmation is a replica's empty operation for a linearizable read. It runs no
            // program, so for its share it counts as run once it is in an entry.
            let has_run = has_run || share == Share::Confirmations;
            // A Byzantine sequencer could put any share into debt with items that do not run, so
            // these count only if we have listed them ourselves.
            if has_run || self.log.is_sequencer() {
                charges.push(Charge { line, time_ns, has_run });
            }
        }
        self.refresh_tasks(cx, &charges);
        self.excuse(cx, ran_ns / 1_000);
        let lines = self.tasks.keys().chain(charges.iter().map(|charge| &charge.line));
        let callers = self.mempool.waiting(entry_time(cx)).map(|(_, share, _)| share);
        let contenders: BTreeSet<Share> = lines.map(|(share, _)| *share).chain(callers).collect();
        self.shares.settle(&charges, &contenders, |holder| cx.ledger.units(holder));
    }

    /// Returns when the longest wait began among the operations and tasks that could run, or `None`
    /// if there are none.
    pub(super) fn waiting_since(&self, cx: &Cx<'_>) -> Option<u64> {
        let tasks = self.tasks.values().map(|(since, _)| *since);
        tasks.chain(self.mempool.waiting(entry_time(cx)).map(|(since, ..)| since)).min()
    }

    /// Looks for newly due tasks after each cut, and whenever this replica starts or stops voting.
    pub(super) fn track_tasks(&mut self, cx: &Cx<'_>) {
        let seen = Some((cx.ledger.epoch(), cx.is_voting()));
        if std::mem::replace(&mut self.tasks_checked_for, seen) != seen {
            self.refresh_tasks(cx, &[]);
        }
    }

    /// Reads the due tasks from the ledger, and starts timing the waits of new lines and of those
    /// that have run a task among `charges`.
    fn refresh_tasks(&mut self, cx: &Cx<'_>, charges: &[Charge]) {
        let before = std::mem::take(&mut self.tasks);
        if !cx.is_voting() {
            return;
        }
        let served: BTreeSet<Line> =
            charges.iter().filter(|charge| charge.has_run).map(|charge| charge.line).collect();
        for task in cx.ledger.tasks(agreed_us(cx), TASKS_MAX) {
            let line = line_of(cx, &task.item);
            let mut since = before.get(&line).map_or(cx.now, |(since, _)| *since);
            if served.contains(&line) {
                since = since.max(cx.now.min(task.due_us.saturating_add(QUEUED_US_MAX)));
            }
            self.tasks.insert(line, (since, task.item));
        }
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
/// operation. Confirmations are free.
pub(super) fn is_paid(cx: &Cx<'_>, lane: &LaneId, share: Share) -> bool {
    share == Share::Confirmations
        || (cx.ledger.share(lane) == share && cx.ledger.unpaid(lane, agreed_us(cx)).is_none())
}
