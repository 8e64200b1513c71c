//! Since when the sequencer is to blame for work that waits (protocol.md 9.3).
//!
//! Under load an honest sequencer holds work back, because the budget is spent or other shares come
//! first. That must not count, or strangers could depose it. But a lying sequencer can make such
//! load itself, so each excuse has an end:
//!
//! | excuse | ends |
//! | --- | --- |
//! | the buckets are low, or the log waits for a cut | with the cut that shows that they have filled; so a dead sequencer is replaced |
//! | the shard is busy with other shares | when they have used more than a fair sequencer gives them before a share without debt |
//! | the share is busy with its other items | when it has had more turns than a fair sequencer needs to reach the oldest |

use super::log::OPEN_MAX;
use super::shares::{Charge, Line, QUANTUM_NS, Shares, Work};
use crate::budget::Share;
use std::collections::BTreeMap;

/// A shard is busy while it uses more than one part in so many of its budget. A slow machine may
/// not manage all of it.
const BUSY_PART: u64 = 16;

/// The shard counts as busy once its use is so far ahead of that rate, and for at most two seconds
/// after it has fallen below.
const BUSY_NS: u64 = 2 * QUANTUM_NS;
const BUSY_NS_MAX: u64 = BUSY_NS + 2_000_000_000 / BUSY_PART;

/// Work that could run.
#[derive(Clone, Copy, Debug)]
pub(super) struct Ready {
    /// Since when its oldest item could.
    pub(super) since: u64,
    /// How many lanes take turns in it.
    pub(super) lanes: u64,
}

/// How the oldest item of a line has fared.
#[derive(Clone, Debug, Default)]
struct Wait {
    since: u64,
    /// Entries that have served its share, and the most lanes that it has had to take turns with.
    turns: u64,
    lanes: u64,
    /// What others have used since its share was last served or in debt, and how much they may.
    passed_ns: u64,
    allowed_ns: u64,
    /// When its excuses ended.
    overdue_at: Option<u64>,
}

/// What waits, as one member sees it. Times in microseconds.
#[derive(Clone, Debug, Default)]
pub(super) struct Delays {
    waits: BTreeMap<Line, Wait>,
    /// The budget keeps the sequencer from listing anything.
    is_held: bool,
    /// When that last was so, or a busy shard last ran an entry.
    excused_at: u64,
    /// How far the shard's use was ahead of the rate that makes it busy, and when.
    ahead: (u64, u64),
}

impl Delays {
    /// Notes whether the budget holds everything back.
    pub(super) fn hold(&mut self, now: u64, is_held: bool) {
        if std::mem::replace(&mut self.is_held, is_held) {
            self.excused_at = now;
        }
    }

    /// Notes which lines have work now. A line of tasks has waited since it came or since it last
    /// ran.
    pub(super) fn see(&mut self, ready: &BTreeMap<Line, Ready>) {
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

    /// An entry has run. `shares` does not include it yet. `contenders`: how many shares it has
    /// charged or left waiting.
    pub(super) fn ran(&mut self, now: u64, charges: &[Charge], contenders: usize, shares: &Shares) {
        let mut used: BTreeMap<Share, u64> = BTreeMap::new();
        for &Charge { line, time_ns, has_run } in charges {
            let sum_ns = used.entry(line.0).or_default();
            *sum_ns = sum_ns.saturating_add(time_ns);
            // Only the first of a queue can run, so that is progress. An object that cancels its
            // first call makes none.
            if let Some(wait) =
                self.waits.get_mut(&line).filter(|_| has_run && line.1 != Work::Operations)
            {
                *wait = Wait { since: now, ..Wait::default() };
            }
        }
        let spent_ns = used.values().copied().fold(0, u64::saturating_add);
        // Each other share goes first until it owes a quantum, with one surprise on top. Three
        // quarters of all that is forgiven meanwhile.
        let each_ns = used
            .values()
            .max()
            .map_or(0, |most_ns| most_ns.saturating_add(QUANTUM_NS).saturating_mul(4));
        let allowed_ns = each_ns.saturating_mul(u64::try_from(contenders).unwrap_or(u64::MAX));
        for ((share, _), wait) in &mut self.waits {
            if used.contains_key(share) {
                (wait.turns, wait.passed_ns, wait.allowed_ns) =
                    (wait.turns.saturating_add(1), 0, 0);
            } else if shares.debt_ns(share) == 0 {
                wait.passed_ns = wait.passed_ns.saturating_add(spent_ns);
                wait.allowed_ns = wait.allowed_ns.max(allowed_ns);
            }
            let turns_max = wait.lanes.saturating_add(OPEN_MAX).saturating_mul(4);
            let is_overdue = wait.passed_ns > wait.allowed_ns || wait.turns > turns_max;
            wait.overdue_at = is_overdue.then(|| wait.overdue_at.unwrap_or(now));
        }
        let (ahead_ns, at) = self.ahead;
        let due_ns = now.saturating_sub(at).saturating_mul(1_000) / BUSY_PART;
        self.ahead =
            (ahead_ns.saturating_sub(due_ns).saturating_add(spent_ns).min(BUSY_NS_MAX), now);
        if self.ahead.0 > BUSY_NS {
            self.excused_at = now;
        }
    }

    /// Another sequencer takes over. It is not to blame for what the last one has left out.
    pub(super) fn restart(&mut self) {
        self.waits
            .values_mut()
            .for_each(|wait| *wait = Wait { since: wait.since, ..Wait::default() });
    }

    /// Whether there are tasks to do.
    pub(super) fn has_tasks(&self) -> bool {
        self.waits.keys().any(|(_, work)| *work != Work::Operations)
    }

    /// Since when something has waited without an excuse. `operations`: since when the oldest
    /// operation could have run.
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

    /// The victim waits from time 0 on, while each 20 ms an entry serves `served` for `time_ns`.
    /// Returns when the sequencer's excuse ends.
    fn blamed_from(time_ns: u64, served: impl Fn(u64) -> Line) -> u64 {
        let (mut delays, shares) = (Delays::default(), Shares::default());
        for now in (20_000..20_000_000).step_by(20_000) {
            delays.see(&BTreeMap::from([(VICTIM, Ready { since: 0, lanes: 1 })]));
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
