//! Every member's accounting of the shard's load: who has used the budget, and who is waiting for
//! it (protocol.md 9.8).
//!
//! A *share* is a party that pays for work, and a *line* is one share's work of one kind. *Tasks*
//! are the items of the log other than operations: deliveries, scheduled calls and upgrade steps.
//! Budget is measured as the time that it takes to refill.

use super::Order;
use super::delays::Ready;
use super::shares::{Charge, Line, Work};
use crate::budget::{Share, UNCUT_BYTES_MAX, Used};
use crate::context::Cx;
use smt_types::LaneId;
use smt_types::log::{Entry, Item, UPGRADE_STEP};
use std::collections::{BTreeMap, BTreeSet};

/// The most objects with due calls, and the most with upgrades, that compete for the budget at a
/// time. The others wait for their turn in the ledger.
pub(super) const TASKS_MAX: usize = 256;

/// The level of the budget, in nanoseconds, at which an honest sequencer can afford any item.
pub(super) const HEADROOM_NS: u64 = 500_000_000;

impl Order {
    /// Charges the shares for an entry that has run. `used` is what each of its items has used.
    pub(super) fn charge(&mut self, cx: &Cx<'_>, entry: &Entry, used: &[Used]) {
        let budgets = cx.ledger.budgets();
        let charge = |(item, &Used { share, cost, has_run, .. }): (&Item, &Used)| Charge {
            line: (share, work_of(item)),
            time_ns: cost.time_ns(&budgets),
            has_run: has_run || share == Share::Confirmations,
        };
        let charges: Vec<Charge> = entry.items.iter().zip(used).map(charge).collect();
        let lines =
            self.refresh_ready_work(cx).into_keys().chain(charges.iter().map(|charge| charge.line));
        let contenders: BTreeSet<Share> = lines.map(|(share, _)| share).collect();
        self.delays.ran(cx.now, &charges, contenders.len(), &self.shares);
        self.shares.settle(&charges, &contenders, |holder| cx.ledger.units(holder));
    }

    /// Records whether the budget is holding the sequencer back, and which tasks a new cut has made
    /// due.
    pub(super) fn track_sequencer_delays(&mut self, cx: &Cx<'_>) {
        let is_low = cx.ledger.budget().at(agreed_us(cx)).level_ns() < HEADROOM_NS;
        self.delays.hold(cx.now, is_low || needs_cut(cx));
        let seen = Some((cx.ledger.epoch(), cx.is_voting()));
        if std::mem::replace(&mut self.watched, seen) != seen {
            self.refresh_ready_work(cx);
        }
    }

    /// Returns all lines with work that could run now, and starts timing the waits of new ones.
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

/// The earliest time that this replica's next entry can have.
pub(super) fn entry_time(cx: &Cx<'_>) -> u64 {
    cx.now.max(cx.clocks.last().dense.time_us).max(cx.ledger.budget().time_us)
}

/// Returns the time of the newest cut or entry. Members judge the sequencer by this time, so that a
/// member whose own clock is ahead does not depose sequencers.
pub(super) fn agreed_us(cx: &Cx<'_>) -> u64 {
    cx.clocks.cut_us().max(cx.ledger.budget().time_us)
}

/// Whether the entries that are in no cut hold so much memory that the log has to wait for one.
pub(super) fn needs_cut(cx: &Cx<'_>) -> bool {
    cx.ledger.uncut_bytes() >= UNCUT_BYTES_MAX
}

/// The share that an item belongs to now, and its kind.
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

/// Returns whether a lane may keep waiting in `share`: it still belongs to that share, and its
/// payer can pay for an operation.
pub(super) fn is_paid(cx: &Cx<'_>, lane: &LaneId, share: Share) -> bool {
    cx.ledger.share(lane) == share && cx.ledger.unpaid(lane, agreed_us(cx)).is_none()
}
