//! The time series behind the statistics on recent payments and operations. Steps begin at
//! multiples of their length, so the totals of different replicas can be added.

use smt_api::schema::{STEP_MS, STEPS_MAX};
use std::collections::BTreeMap;

/// The length of a step, the interval of time that has its own totals, in microseconds.
pub const STEP_US: u64 = STEP_MS as u64 * 1_000;

/// Returns the start times of the recent steps up to `now_us`, oldest first.
pub fn step_starts(now_us: u64) -> impl Iterator<Item = u64> {
    let steps =
        (0..STEPS_MAX).rev().filter_map(move |age| (now_us / STEP_US).checked_sub(age.into()));
    steps.map(|step| step.saturating_mul(STEP_US))
}

/// The totals `T` of the newest steps in which something has happened, by step number.
#[derive(Debug, Default)]
pub(super) struct Steps<T>(BTreeMap<u64, T>);

impl<T: Default> Steps<T> {
    pub(super) fn get(&self, time_us: u64) -> Option<&T> {
        self.0.get(&(time_us / STEP_US))
    }

    pub(super) fn entry(&mut self, time_us: u64) -> &mut T {
        if self.0.len() > usize::from(STEPS_MAX) {
            self.0.pop_first();
        }
        self.0.entry(time_us / STEP_US).or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_whole_series_is_kept_and_little_more() {
        let mut steps = Steps::<u32>::default();
        (0..1_000).for_each(|half| *steps.entry(half * STEP_US / 2) += 1);
        let series: Vec<_> = step_starts(500 * STEP_US - 1).map(|start| steps.get(start)).collect();
        assert_eq!(series, [Some(&2); STEPS_MAX as usize]);
        assert!(steps.0.len() <= series.len() + 1);
    }
}
