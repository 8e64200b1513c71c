//! Merges the answers of several replicas into one reply of `smt_getActivity`.
//!
//! A faulty replica can report false figures, but cannot inflate the size of the result.

use smt_api::schema::{Activity, ActivityStep, LISTED_MAX, STEP_MS};
use smt_api::wire::Decimal;
use smt_replica::recent::step_starts;
use smt_types::clock::MAX_DRIFT_US;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// The maximum JSON length of one row of a list, in bytes. Honest rows are at most half as long.
const ROW_BYTES_MAX: usize = 4 << 10;

pub(crate) fn merge(parts: Vec<Activity>, now_us: u64) -> Activity {
    let mut all = Activity { time_us: Decimal(now_us), step_ms: STEP_MS, ..Activity::default() };
    let mut steps: BTreeMap<u64, ActivityStep> = BTreeMap::new();
    // Drop rows with timestamps in the future, which would otherwise stay at the top of their list.
    let latest_us = now_us.saturating_add(MAX_DRIFT_US);
    for part in parts {
        part.series.iter().for_each(|step| add(steps.entry(step.time_us.0).or_default(), step));
        all.payments.extend(part.payments.into_iter().filter(|row| row.time_us.0 <= latest_us));
        all.operations.extend(part.operations.into_iter().filter(|row| row.time_us.0 <= latest_us));
        all.objects.extend(part.objects);
    }
    // The series begins at the first step with data, and later gaps are filled with zeros.
    let known = step_starts(now_us).skip_while(|start| !steps.contains_key(start));
    let step = |start| ActivityStep {
        time_us: Decimal(start),
        ..steps.get(&start).cloned().unwrap_or_default()
    };
    all.series = known.map(step).collect();
    // A client may have submitted a payment to several gateways.
    let mut seen = BTreeSet::new();
    all.payments.retain(|row| seen.insert(row.id));
    keep_greatest(&mut all.payments, |row| row.time_us);
    keep_greatest(&mut all.operations, |row| (row.time_us, row.ordinal));
    // Among equally busy objects, the built-in ones, which have no owner, come last.
    keep_greatest(&mut all.objects, |row| (row.operations, row.owner.is_some()));
    all
}

/// Keeps the `LISTED_MAX` rows with the greatest keys, in descending order. Also drops oversized
/// rows, which only a faulty replica sends.
fn keep_greatest<T: serde::Serialize, K: Ord>(rows: &mut Vec<T>, key: impl Fn(&T) -> K) {
    rows.sort_by_key(|row| Reverse(key(row)));
    rows.truncate(LISTED_MAX);
    rows.retain(|row| serde_json::to_vec(row).is_ok_and(|json| json.len() <= ROW_BYTES_MAX));
}

/// Adds `step` to `sum`, which covers the same five seconds. The mean times to finality are
/// weighted by `timed`, the number of payments that were measured.
fn add(sum: &mut ActivityStep, step: &ActivityStep) {
    let total_us = |step: &ActivityStep| {
        step.final_mean_us.map_or(0, |mean| mean.0.saturating_mul(step.timed.0))
    };
    let total_us = total_us(sum).saturating_add(total_us(step));
    sum.payments.0 = sum.payments.0.saturating_add(step.payments.0);
    sum.operations.0 = sum.operations.0.saturating_add(step.operations.0);
    sum.timed.0 = sum.timed.0.saturating_add(step.timed.0);
    sum.final_mean_us = total_us.checked_div(sum.timed.0).map(Decimal);
    sum.final_max_us = sum.final_max_us.max(step.final_max_us);
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_api::schema::RecentPayment;
    use smt_api::wire::Hex32;
    use smt_replica::recent::STEP_US;

    const NOW_US: u64 = 100 * STEP_US;

    #[test]
    fn means_are_weighted_and_the_series_has_no_holes_or_foreign_times() {
        let step = |number: u64, timed, mean: Option<u64>| ActivityStep {
            time_us: Decimal(number.saturating_mul(STEP_US)),
            timed: Decimal(timed),
            final_mean_us: mean.map(Decimal),
            ..ActivityStep::default()
        };
        let steps = [
            step(98, 3, Some(10)),
            step(98, 1, Some(50)),
            step(1, 1, Some(1)),
            step(101, u64::MAX, Some(9)),
        ];
        let parts = steps.map(|step| Activity { series: vec![step], ..Activity::default() });
        assert_eq!(
            merge(parts.into(), NOW_US).series,
            [step(98, 4, Some(20)), step(99, 0, None), step(100, 0, None)]
        );
    }

    #[test]
    fn lists_have_the_newest_rows_once_and_none_that_is_long_or_from_the_future() {
        let payment = |number: u8| RecentPayment {
            id: Hex32([number; 32]),
            payer: "payer".into(),
            payee: "payee".into(),
            amount: Decimal(1),
            time_us: Decimal(number.into()),
            final_us: Decimal(1),
        };
        let long =
            RecentPayment { payer: "a".repeat(ROW_BYTES_MAX).as_str().into(), ..payment(200) };
        let early = RecentPayment { time_us: Decimal(u64::MAX), ..payment(201) };
        let part = Activity {
            payments: (0..50).map(payment).chain([long, early]).collect(),
            ..Activity::default()
        };
        assert_eq!(
            merge(vec![part; 2], NOW_US).payments,
            Vec::from_iter((31..50).rev().map(payment))
        );
    }
}
