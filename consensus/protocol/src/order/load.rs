//! What every member notes of the shard's load: who has used the budget, and who waits for it
//! (protocol.md 9.8).

use super::Order;
use super::delays::Ready;
use super::shares::{Charge, Line, Work};
use crate::budget::{Share, UNCUT_BYTES_MAX, Used};
use crate::context::Cx;
use smt_types::LaneId;
use smt_types::log::{Entry, Item, UPGRADE_STEP};
use std::collections::{BTreeMap, BTreeSet};

/// Objects with due calls, and objects with upgrades, that contend for the budget at a time. The
/// others wait for their turn in the ledger.
pub(super) const TASKS_MAX: usize = 256;

/// With so much in the buckets, in nanoseconds, an honest sequencer lists any item.
pub(super) const HEADROOM_NS: u64 = 500_000_000;

impl Order {
    /// An entry has run, and its items have used this.
    pub(super) fn charge(&mut self, cx: &Cx<'_>, entry: &Entry, used: &[Used]) {
        let budgets = cx.ledger.budgets();
        let charge = |(item, &Used { share, cost, has_run, .. }): (&Item, &Used)| Charge {
            line: (share, work_of(item)),
            time_ns: cost.time_ns(&budgets),
            has_run: has_run || share == Share::Confirmations,
        };
        let charges: Vec<Charge> = entry.items.iter().zip(used).map(charge).collect();
        let lines = self.see(cx).into_keys().chain(charges.iter().map(|charge| charge.line));
        let contenders: BTreeSet<Share> = lines.map(|(share, _)| share).collect();
        self.delays.ran(cx.now, &charges, contenders.len(), &self.shares);
        self.shares.settle(&charges, &contenders, |holder| cx.ledger.units(holder));
    }

    /// Notes whether the budget holds the sequencer back, and which tasks a new cut has made due.
    pub(super) fn watch(&mut self, cx: &Cx<'_>) {
        let is_low = cx.ledger.budget().at(agreed_us(cx)).level_ns() < HEADROOM_NS;
        self.delays.hold(cx.now, is_low || needs_cut(cx));
        let seen = Some((cx.ledger.epoch(), cx.is_voting()));
        if std::mem::replace(&mut self.watched, seen) != seen {
            self.see(cx);
        }
    }

    /// All that could run now.
    fn see(&mut self, cx: &Cx<'_>) -> BTreeMap<Line, Ready> {
        let mut ready: BTreeMap<Line, Ready> = self.pool.ready(entry_time(cx)).collect();
        let tasks =
            if cx.is_voting() { cx.ledger.tasks(agreed_us(cx), TASKS_MAX) } else { Vec::new() };
        ready.extend(
            tasks.iter().map(|task| (line_of(cx, &task.item), Ready { since: cx.now, lanes: 1 })),
        );
        self.delays.see(&ready);
        ready
    }
}

/// The earliest time that this replica's next entry can have.
pub(super) fn entry_time(cx: &Cx<'_>) -> u64 {
    cx.now.max(cx.clocks.last().dense.time_us).max(cx.ledger.budget().time_us)
}

/// The time of the newest cut or entry. Members judge by this, because one whose own clock is ahead
/// must not depose sequencers.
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

/// Whether a lane may go on waiting in `share`: that is still its share, and its payer can cover an
/// operation.
pub(super) fn is_paid(cx: &Cx<'_>, lane: &LaneId, share: Share) -> bool {
    cx.ledger.share(lane) == share && cx.ledger.unpaid(lane, agreed_us(cx)).is_none()
}
