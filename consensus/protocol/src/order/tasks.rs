//! Tasks: work for the log that no client asks for (protocol.md 9.5).
//!
//! The ledger knows what there is to do. The sequencer puts that into entries, with pauses. The other members watch that it does.

use crate::context::{Cx, Timer};
use crate::ports::Task;
use smt_types::log::Item;

/// Most tasks of an entry.
const ENTRY_TASKS: usize = 64;

/// Pause between two entries with tasks, microseconds. Such an entry runs for a few milliseconds, and the rest is left to payments.
const PAUSE_US: u64 = 20_000;

/// Longest timer, microseconds. Timers cannot be cancelled, and scheduled calls can.
const SLEEP_US: u64 = 1_000_000;

/// Tasks that members watch: upgrades, the oldest delivery and the oldest call. Progress of one does not excuse the others.
const WATCHED: usize = 3;

/// When tasks are listed next, and how long they have waited.
#[derive(Clone, Debug, Default)]
pub(super) struct Tasks {
    /// When the last entry with tasks ran here.
    ran_at: u64,
    /// No time has passed since. The pause begins with the next step: only its time shows how long the entry took.
    has_just_run: bool,
    wake_at: u64,
    /// The most urgent tasks that were due at the newest cut, and since when this replica knows each.
    overdue: Vec<(Task, u64)>,
}

/// The earliest time that this replica's next entry can have.
pub(super) fn entry_time(cx: &Cx<'_>) -> u64 {
    cx.now.max(cx.clocks.last().dense.time_us).max(cx.ledger.log_time_us())
}

impl Tasks {
    /// An entry with tasks has run.
    pub(super) fn ran(&mut self, now: u64) {
        (self.ran_at, self.has_just_run) = (now, true);
    }

    /// How long to wait before tasks are looked at again, microseconds.
    fn pause(&mut self, now: u64) -> u64 {
        if self.has_just_run && now == self.ran_at {
            return 1;
        }
        if std::mem::take(&mut self.has_just_run) {
            self.ran_at = now;
        }
        PAUSE_US.saturating_sub(now.abs_diff(self.ran_at))
    }

    /// Items for the sequencer's next entry.
    pub(super) fn items(&mut self, cx: &Cx<'_>) -> Vec<Item> {
        if self.pause(cx.now) > 0 {
            return Vec::new();
        }
        cx.ledger.tasks(entry_time(cx), ENTRY_TASKS).into_iter().map(|task| task.item).collect()
    }

    /// Wakes the sequencer for the next task. One that it could list now waits for votes or for a cut, and those wake it.
    pub(super) fn arm(&mut self, cx: &mut Cx<'_>) {
        let Some(next) = cx.ledger.tasks(u64::MAX, 1).pop() else { return };
        let early = if next.time_us <= entry_time(cx) { 0 } else { next.time_us.saturating_sub(cx.now) };
        let wait = early.max(self.pause(cx.now)).min(SLEEP_US);
        let at = cx.now.saturating_add(wait);
        if wait > 0 && (self.wake_at <= cx.now || at < self.wake_at) {
            self.wake_at = at;
            cx.arm(wait, Timer::Tasks);
        }
    }

    /// Notes which tasks are overdue. The time of the newest cut decides: a member whose own clock is ahead must not depose sequencers.
    pub(super) fn watch(&mut self, cx: &Cx<'_>) {
        let tasks = if cx.is_voting() { cx.ledger.tasks(cx.clocks.cut_us(), WATCHED) } else { Vec::new() };
        // Not by the number of a call: its object could cancel it, and that is no progress.
        let mark = |task: &Task| (task.item.object(), task.time_us, task.step);
        let with_time = |task: Task| {
            let known = self.overdue.iter().find(|(known, _)| mark(known) == mark(&task));
            (task, known.map_or(cx.now, |(_, since)| *since))
        };
        self.overdue = tasks.into_iter().map(with_time).collect();
    }

    /// Since when the oldest overdue task has waited.
    pub(super) fn waiting_since(&self) -> Option<u64> {
        self.overdue.iter().map(|(_, since)| *since).min()
    }
}
