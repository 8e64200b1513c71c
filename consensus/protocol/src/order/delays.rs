//! Tracks how long work has waited through the sequencer's fault (protocol.md 9.3, 9.8). A replica
//! suspects the sequencer if that time gets too long.
//!
//! Under load, even an honest sequencer holds work back. Such delays must not count, or anybody
//! could get a sequencer replaced by creating load. So the sequencer has three *excuses*. But a
//! Byzantine sequencer can create the load itself, so each excuse is limited:
//!
//! 1. The budget is low, or the log must wait for a cut. This excuse ends when a cut shows that it
//!    no longer applies. Cuts need no sequencer, so a crashed sequencer is still replaced.
//! 2. The shard is busy with other payers' work. This excuse ends when those payers have used more
//!    budget than a fair sequencer would give them first.
//! 3. The shard is busy with other work of the same payer. This excuse ends when the payer has been
//!    served more often than a fair sequencer needs to reach the payer's oldest item.
//!
//! The code uses these terms:
//!
//! - A *share* is a party that pays for work. It is in *debt* if it has recently used more than its
//!   fair part of the budget (`shares.rs`).
//! - A *line* is the queue of one share's work of one kind: operations, queued calls or upgrade
//!   steps. The last two kinds are *tasks*.
//! - Amounts of budget (`_ns`) are measured in the nanoseconds that they take to refill.

use super::log::OPEN_MAX;
use super::shares::{Charge, Line, QUANTUM_NS, Shares, Work};
use crate::budget::Share;
use std::collections::BTreeMap;

/// The *busy rate* is 1 / `BUSY_PART` of the rate at which the budget refills. A shard that keeps
/// using more is busy. The threshold is low because a slow machine may be unable to use the whole
/// budget.
const BUSY_PART: u64 = 16;

/// The shard counts as busy while its use in excess of the busy rate (`Delays::ahead`) is above
/// this amount.
const BUSY_NS: u64 = 2 * QUANTUM_NS;
/// The cap on `Delays::ahead`. With it, a shard stops counting as busy after two idle seconds at
/// most.
const BUSY_NS_MAX: u64 = BUSY_NS + 2_000_000_000 / BUSY_PART;

/// The work of one line that is ready to run.
#[derive(Clone, Copy, Debug)]
pub(super) struct Ready {
    /// When the oldest item became ready.
    pub(super) since: u64,
    /// How many lanes take turns in the line.
    pub(super) lanes: u64,
}

/// The waiting history of the oldest item of a line.
#[derive(Clone, Debug, Default)]
struct Wait {
    /// When the item began to wait.
    since: u64,
    /// The number of entries that have served the item's share during the wait (excuse 3).
    turns: u64,
    /// The highest number of lanes that have taken turns in the line during the wait.
    lanes: u64,
    /// The budget that other shares have used since the item's share was last served (excuse 2).
    /// What they use while the item's share is in debt does not count.
    passed_ns: u64,
    /// How large `passed_ns` can get under a fair sequencer.
    allowed_ns: u64,
    /// When the sequencer ran out of excuses for this item.
    overdue_at: Option<u64>,
}

/// The waiting work, as one replica sees it. Points in time are in microseconds.
#[derive(Clone, Debug, Default)]
pub(super) struct Delays {
    waits: BTreeMap<Line, Wait>,
    /// Whether excuse 1 applies, so that the sequencer need not make any entry.
    is_held: bool,
    /// When excuse 1 last applied, or the shard last ran an entry while it was busy.
    excused_at: u64,
    /// A leaky bucket that fills with the budget used and drains at the busy rate: its level in
    /// nanoseconds, and when that level was computed.
    ahead: (u64, u64),
}

impl Delays {
    /// Records whether excuse 1 applies now. If it has applied until now, the time up to now is
    /// excused.
    pub(super) fn hold(&mut self, now: u64, is_held: bool) {
        if std::mem::replace(&mut self.is_held, is_held) {
            self.excused_at = now;
        }
    }

    /// Records which lines have work ready now, and forgets the other lines. The wait of a line of
    /// operations restarts when its oldest operation changes. The wait of a line of tasks counts
    /// from when the line appeared or last ran a task.
    pub(super) fn update_ready(&mut self, ready: &BTreeMap<Line, Ready>) {
        self.waits.retain(|line, _| ready.contains_key(line));
        for (line, ready) in ready {
            let wait = self
                .waits
                .entry(*line)
                .or_insert_with(|| Wait { since: ready.since, ..Wait::default() });
            if line.1 == Work::Operations && wait.since != ready.since {
                (wait.since, wait.turns, wait.lanes) = (ready.since, 0, 0);
            }
            wait.lanes = wait.lanes.max(ready.lanes);
        }
    }

    /// Updates all waits after an entry has run. `charges` has the cost of each of its items.
    /// `shares` must not include the entry's charges yet. `contenders` is the number of shares that
    /// the entry has charged or left waiting.
    pub(super) fn ran(&mut self, now: u64, charges: &[Charge], contenders: usize, shares: &Shares) {
        let mut used: BTreeMap<Share, u64> = BTreeMap::new();
        for &Charge { line, time_ns, has_run } in charges {
            let sum_ns = used.entry(line.0).or_default();
            *sum_ns = sum_ns.saturating_add(time_ns);
            // An object's queued calls run strictly in order, so any call that has run was the
            // oldest, and the line's wait restarts. If the object has only cancelled its first
            // call, nothing has run and the wait continues.
            if let Some(wait) =
                self.waits.get_mut(&line).filter(|_| has_run && line.1 != Work::Operations)
            {
                *wait = Wait { since: now, ..Wait::default() };
            }
        }
        let spent_ns = used.values().copied().fold(0, u64::saturating_add);
        // Work out how much a fair sequencer may give each other share before it serves a waiting
        // share. It may serve the other share until that share's debt reaches `QUANTUM_NS`, plus
        // one unexpectedly expensive item. Debts are also reduced continually, so as little as a
        // quarter of what a share uses stays as debt. Hence the factor of four.
        let each_ns = used
            .values()
            .max()
            .map_or(0, |max_ns| max_ns.saturating_add(QUANTUM_NS).saturating_mul(4));
        let allowed_ns = each_ns.saturating_mul(u64::try_from(contenders).unwrap_or(u64::MAX));
        for ((share, _), wait) in &mut self.waits {
            if used.contains_key(share) {
                (wait.turns, wait.passed_ns, wait.allowed_ns) =
                    (wait.turns.saturating_add(1), 0, 0);
            } else if shares.debt_ns(share) == 0 {
                wait.passed_ns = wait.passed_ns.saturating_add(spent_ns);
                wait.allowed_ns = wait.allowed_ns.max(allowed_ns);
            }
            // Allow one turn for each lane and for each entry that can be in flight, times four.
            let turns_max = wait.lanes.saturating_add(OPEN_MAX).saturating_mul(4);
            let is_overdue = wait.passed_ns > wait.allowed_ns || wait.turns > turns_max;
            wait.overdue_at = is_overdue.then(|| wait.overdue_at.unwrap_or(now));
        }
        let (ahead_ns, at) = self.ahead;
        let drained_ns = now.saturating_sub(at).saturating_mul(1_000) / BUSY_PART;
        self.ahead =
            (ahead_ns.saturating_sub(drained_ns).saturating_add(spent_ns).min(BUSY_NS_MAX), now);
        if self.ahead.0 > BUSY_NS {
            self.excused_at = now;
        }
    }

    /// Resets the counts against the sequencer when a new sequencer takes over, because it is not
    /// to blame for the work that its predecessor has skipped.
    pub(super) fn restart(&mut self) {
        self.waits
            .values_mut()
            .for_each(|wait| *wait = Wait { since: wait.since, ..Wait::default() });
    }

    /// Returns whether there are tasks to do.
    pub(super) fn has_tasks(&self) -> bool {
        self.waits.keys().any(|(_, work)| *work != Work::Operations)
    }

    /// Returns when the longest wait without an excuse began, or `None` if there is no such wait.
    /// `operations` is when the oldest waiting operation became ready, if there is one.
    pub(super) fn waiting_since(&self, operations: Option<u64>) -> Option<u64> {
        let is_there =
            |(line, _): &(&Line, &Wait)| line.1 != Work::Operations || operations.is_some();
        let overdue = self.waits.iter().filter(is_there).filter_map(|(_, wait)| wait.overdue_at);
        let tasks = self
            .waits
            .iter()
            .filter(|(line, _)| line.1 != Work::Operations)
            .map(|(_, wait)| wait.since);
        let oldest = tasks.chain(operations).min().filter(|_| !self.is_held);
        overdue.chain(oldest.map(|since| since.max(self.excused_at))).min()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_types::Address;

    const VICTIM: Line = (Share::Members(Address([0; 32])), Work::Operations);

    /// Returns the victim waits from time 0 on, while each 20 ms an entry serves `served` for
    /// `time_ns`. Returns when the sequencer's excuse ends.
    fn blamed_from(time_ns: u64, served: impl Fn(u64) -> Line) -> u64 {
        let (mut delays, shares) = (Delays::default(), Shares::default());
        for now in (20_000..20_000_000).step_by(20_000) {
            delays.update_ready(&BTreeMap::from([(VICTIM, Ready { since: 0, lanes: 1 })]));
            delays.ran(now, &[Charge { line: served(now), time_ns, has_run: true }], 10, &shares);
        }
        delays.waiting_since(Some(0)).unwrap()
    }

    #[test]
    fn load_excuses_a_sequencer_but_not_for_ever() {
        let fresh = |now: u64| {
            (Share::Members(Address([(now / 20_000 % 255) as u8 + 1; 32])), Work::Operations)
        };
        assert_eq!(blamed_from(100_000, fresh), 0, "a shard that is nearly idle has no excuse");
        assert_eq!(blamed_from(20_000_000, fresh), 1_220_000, "ten shares may have 120 ms each");
        assert_eq!(blamed_from(20_000_000, |_| VICTIM), 740_000, "other callers of its object");
        assert_eq!(
            blamed_from(20_000_000, |_| (VICTIM.0, Work::Queue)),
            740_000,
            "its object's tasks"
        );
    }

    #[test]
    fn waiting_counts_from_when_the_buckets_have_filled() {
        let mut delays = Delays::default();
        delays.hold(5, true);
        assert_eq!(delays.waiting_since(Some(1)), None);
        delays.hold(7, false);
        delays.hold(9, false);
        assert_eq!([1, 8].map(|since| delays.waiting_since(Some(since))), [Some(7), Some(8)]);
    }
}
