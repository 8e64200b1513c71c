//! Measures each payment's time from its submission to this replica until it is final, and adds
//! these times up for each [step](super::STEP_US).
//!
//! Only a payment's gateway can measure this time. Other replicas do not see the payment arrive,
//! have different clocks, and can learn late that it is final. Timing a payment costs a few hash
//! map lookups and no write to the store.

use super::steps::Steps;
use smt_api::schema::LISTED_MAX;
use smt_base::latency::Latencies;
use smt_consensus::table::Table;
use smt_types::{Digest, PaymentId};
use std::collections::VecDeque;
use std::time::{Duration, Instant};

/// Maximum number of payments in each of the two maps in `RecentPayments::timers`. A full map takes
/// 2 MB.
const GENERATION_MAX: usize = 50_000;

/// A payment that was submitted here and has become final.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FinalPayment {
    /// Header digest of its batch.
    pub batch: Digest,
    /// The payment's index in its batch.
    pub index: u16,
    /// The time from the payment's arrival until it was final, in microseconds.
    pub final_us: u64,
    /// When it became final, microseconds since 1970.
    pub time_us: u64,
}

/// The payments that have become final in a step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PaymentStep {
    /// The number of final payments in the whole shard.
    pub count: u64,
    /// The number of final payments that were submitted to this replica.
    pub timed: u64,
    /// The sum of the times to `final` of the payments submitted here, in microseconds.
    pub sum_us: u64,
    /// The longest time to `final` of a payment submitted here, in microseconds.
    pub max_us: u64,
}

#[derive(Clone, Copy, Debug)]
enum Timer {
    Running(Instant),
    Stopped { final_us: u64 },
}

/// The newest payments and their times.
#[derive(Debug, Default)]
pub struct RecentPayments {
    /// The current and the previous generation of timers, keyed by [`key`]. When the current
    /// generation is full, it replaces the previous generation, which bounds the memory.
    timers: [Table<u64, Timer>; 2],
    newest: VecDeque<FinalPayment>,
    steps: Steps<PaymentStep>,
    /// The times to `final` of all payments that were submitted here.
    pub latencies: Latencies,
}

/// Shortens a payment id to its first eight bytes. A payer who finds a collision only mixes up the
/// timings of two of their own payments.
fn key(id: &PaymentId) -> u64 {
    id.0.0.first_chunk().copied().map_or(0, u64::from_le_bytes)
}

fn micros(time: Duration) -> u64 {
    u64::try_from(time.as_micros()).unwrap_or(u64::MAX)
}

impl RecentPayments {
    /// Returns the time to `final` of a payment in microseconds, or `None` if the payment is not
    /// final or was not submitted here recently.
    #[must_use]
    pub fn final_us(&self, id: &PaymentId) -> Option<u64> {
        match self.timers.iter().find_map(|timers| timers.get(&key(id)))? {
            Timer::Running(_) => None,
            Timer::Stopped { final_us } => Some(*final_us),
        }
    }

    /// Returns the latest final payments that were submitted here, newest first.
    #[must_use]
    pub fn newest(&self) -> Vec<FinalPayment> {
        self.newest.iter().copied().collect()
    }

    /// Returns the totals of the step that contains `time_us`.
    #[must_use]
    pub fn step(&self, time_us: u64) -> PaymentStep {
        self.steps.get(time_us).copied().unwrap_or_default()
    }

    /// Starts the timer of a payment that the core has accepted. If the payment was submitted
    /// before, its first arrival counts.
    pub(crate) fn start(&mut self, id: &PaymentId, arrived: Instant) {
        let [new, old] = &mut self.timers;
        if new.len() >= GENERATION_MAX {
            std::mem::swap(new, old);
            new.clear();
        }
        if !old.contains_key(&key(id)) {
            new.entry(key(id)).or_insert(Timer::Running(arrived));
        }
    }

    /// Removes the timer of a payment that the core has abandoned, so that a resubmission is timed
    /// afresh.
    pub(crate) fn cancel(&mut self, id: &PaymentId) {
        self.timers.iter_mut().for_each(|timers| _ = timers.remove(&key(id)));
    }

    pub(crate) fn finish(
        &mut self,
        batch: Digest,
        payments: &[(PaymentId, u16)],
        now: Instant,
        now_us: u64,
    ) {
        let step = self.steps.entry(now_us);
        for (id, index) in payments {
            step.count = step.count.saturating_add(1);
            let Some(timer) = self.timers.iter_mut().find_map(|timers| timers.get_mut(&key(id)))
            else {
                continue;
            };
            let Timer::Running(arrived) = *timer else { continue };
            let final_us = micros(now.duration_since(arrived));
            *timer = Timer::Stopped { final_us };
            self.latencies.record(now.duration_since(arrived));
            step.timed = step.timed.saturating_add(1);
            step.sum_us = step.sum_us.saturating_add(final_us);
            step.max_us = step.max_us.max(final_us);
            self.newest.push_front(FinalPayment {
                batch,
                index: *index,
                final_us,
                time_us: now_us,
            });
            self.newest.truncate(LISTED_MAX);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id(number: usize) -> PaymentId {
        let mut bytes = [0; 32];
        bytes.iter_mut().zip(number.to_le_bytes()).for_each(|(byte, value)| *byte = value);
        PaymentId(Digest(bytes))
    }

    #[test]
    fn time_runs_from_the_first_arrival_that_was_not_given_up() {
        let (mut recent, begin) = (RecentPayments::default(), Instant::now());
        let at = |us| begin + Duration::from_micros(us);
        (0..3).for_each(|number| recent.start(&id(number), at(0)));
        recent.cancel(&id(1));
        (0..3).for_each(|number| recent.start(&id(number), at(700)));
        // The last one has another gateway.
        recent.finish(Digest::ZERO, &[(id(0), 0), (id(1), 1), (id(3), 2)], at(1_000), 0);
        assert_eq!(
            recent.step(0),
            PaymentStep { count: 3, timed: 2, sum_us: 1_300, max_us: 1_000 }
        );
        recent.finish(Digest::ZERO, &[(id(0), 0)], at(9_000), 0);
        assert_eq!(
            [0, 1, 2, 3].map(|number| recent.final_us(&id(number))),
            [Some(1_000), Some(300), None, None]
        );
    }

    #[test]
    fn the_last_generation_is_remembered_and_older_ones_are_not() {
        let (mut recent, now) = (RecentPayments::default(), Instant::now());
        for number in 0..=2 * GENERATION_MAX {
            recent.start(&id(number), now);
            recent.finish(Digest::ZERO, &[(id(number), 0)], now, 0);
        }
        assert_eq!(
            [GENERATION_MAX - 1, GENERATION_MAX].map(|number| recent.final_us(&id(number))),
            [None, Some(0)]
        );
        assert_eq!(recent.newest().len(), LISTED_MAX);
    }
}
