//! Tracks which [`Share`]s have used the shard's [budget](crate::budget), and which [`Line`]s of
//! operations and [tasks](crate::order) are waiting for it (protocol.md 9.8).
//!
//! Every replica keeps these figures, so that it can take over as the sequencer, and complain if
//! work waits too long.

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

/// A line's wait restarts whenever one of its tasks has run, but counts at the latest from this
/// many microseconds after its next task became due. Otherwise a Byzantine sequencer could let a
/// queue grow without bound, by serving it just often enough.
const QUEUED_US_MAX: u64 = 10_000_000;

impl Order {
    /// Charges the shares for an entry that has run. `used` has the cost of each item.
    pub(super) fn charge(&mut self, cx: &Cx<'_>, entry: &Entry, used: &[Used]) {
        let budgets = cx.ledger.budgets();
        let (mut charges, mut ran_ns) = (Vec::new(), 0u64);
        for (item, &Used { share, cost, has_run, .. }) in entry.items.iter().zip(used) {
            let (line, time_ns) = ((share, work_of(item)), cost.time_ns(&budgets));
            if has_run {
                ran_ns = ran_ns.saturating_add(time_ns);
            }
            // A [confirmation](super::gateway) runs no program, so for its share it counts as run
            // once it is in an entry.
            let has_run = has_run || share == Share::Confirmations;
            // A Byzantine sequencer could put any share into debt with items that do not run, so
            // these count only if we have listed them ourselves.
            if has_run || self.log.is_sequencer() {
                charges.push(Charge { line, time_ns, has_run });
            }
        }
        self.refresh_tasks(cx, &charges);
        self.excuse(cx, ran_ns / 1_000);
        let callers = self.mempool.waiting(entry_time(cx)).map(|(_, share, _)| share);
        let waiting = self.tasks.keys().map(|(share, _)| *share).chain(callers).collect();
        self.shares.settle(&charges, &waiting, |holder| cx.ledger.units(holder));
    }

    /// Returns when the longest wait began among the operations and tasks that could run, or `None`
    /// if there are none.
    pub(super) fn waiting_since(&self, cx: &Cx<'_>) -> Option<u64> {
        let tasks = self.tasks.values().map(|(since, _)| *since);
        tasks.chain(self.mempool.waiting(entry_time(cx)).map(|(since, ..)| since)).min()
    }

    pub(super) fn track_tasks(&mut self, cx: &Cx<'_>) {
        let seen = Some((cx.ledger.epoch(), cx.is_voting()));
        if std::mem::replace(&mut self.tasks_checked_for, seen) != seen {
            self.refresh_tasks(cx, &[]);
        }
    }

    /// Reads the due tasks from the ledger, and restarts the waits of the lines that `charges` have
    /// served.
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

pub(super) fn line_of(cx: &Cx<'_>, item: &Item) -> Line {
    (
        Share::of(item, cx.id.network.limits.prices.is_some(), |lane| cx.ledger.share(lane)),
        work_of(item),
    )
}

fn work_of(item: &Item) -> Work {
    match item {
        Item::Operation(_) => Work::Operations,
        Item::Due { call: UPGRADE_STEP, .. } => Work::Upgrade,
        Item::Deliver { .. } | Item::Due { .. } => Work::Queue,
    }
}

/// Returns whether a [lane](LaneId) still belongs to `share`, and its payer can pay for an
/// operation.
pub(super) fn is_paid(cx: &Cx<'_>, lane: &LaneId, share: Share) -> bool {
    share == Share::Confirmations
        || (cx.ledger.share(lane) == share && cx.ledger.unpaid(lane, agreed_us(cx)).is_none())
}
