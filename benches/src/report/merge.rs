//! Joins the results of the generators of one run. Rates and counts add up, and percentiles come
//! from the sum of the histograms.

use anyhow::{Context, Result, bail, ensure};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::limit;
use super::text::figure;
use crate::load::figures::{Figures, add_encoded, histogram, percentiles};
use crate::load::report::enter_latencies;
use crate::load::schedule::to_f64;
use crate::result::{Checks, Outcome, PartRecord};

/// The share of the window in which all generators must have measured. Otherwise the sum of their
/// rates was never offered.
const OVERLAP: f64 = 0.9;
/// Parameters in which the parts of a run may differ.
const OWN: [&str; 5] = ["part", "endpoints", "network", "state", "subscription_gaps"];

/// The whole run. Each part comes with the name of its file.
///
/// # Errors
/// A part is missing or incomplete, belongs to another run, or was measured at another time.
pub fn merge(parts: &[(String, Outcome)]) -> Result<Outcome> {
    let records = check(parts)?;
    let [(_, first), others @ ..] = parts else { bail!("nothing to merge") };
    let mut all = Outcome { part: None, processes: Vec::new(), ..first.clone() };
    all.parameters.remove("part");
    all.parameters.insert("generators".into(), parts.len().to_string());
    for (_, run) in others {
        add(&mut all, run)?;
    }
    let (mut figures, mut calls) = (Figures::new(0, (0, 0), 0), histogram());
    for record in records {
        figures.same.add_encoded(&record.same_shard)?;
        figures.cross.add_encoded(&record.cross_shard)?;
        add_encoded(&mut calls, &record.calls)?;
    }
    enter_latencies(&mut all, &figures);
    all.calls.iter_mut().for_each(|all| all.latency_ms = percentiles(&calls));
    let Checks { accounting, conservation, equal_roots, receipts_checked, balances } =
        &mut all.checks;
    for (index, check) in
        [accounting, conservation, equal_roots, receipts_checked, balances].into_iter().enumerate()
    {
        let each =
            parts.iter().filter_map(|(name, run)| Some((name, run.checks.all().get(index)?.1)));
        check.verdict = each.clone().map(|(_, part)| part.verdict).max().unwrap_or_default();
        check.text = each
            .map(|(name, part)| format!("{name}: {}", part.text))
            .collect::<Vec<_>>()
            .join("; ");
    }
    all.limit = Some(limit::find(&all));
    Ok(all)
}

/// Checks that these are all parts of one run, and returns their records.
fn check(parts: &[(String, Outcome)]) -> Result<Vec<&PartRecord>> {
    let mut records: Vec<&PartRecord> = Vec::new();
    let (first_name, first) = parts.first().context("nothing to merge")?;
    for (name, run) in parts {
        ensure!(
            run.complete,
            "{name} is not complete: {}",
            run.stopped.as_deref().unwrap_or("no reason is given")
        );
        let record = run
            .part
            .as_ref()
            .with_context(|| format!("{name} is not the result of a run with --part"))?;
        ensure!(run.format == first.format, "{name} and {first_name} come from different releases");
        let (number, of) = (record.part.number, record.part.of);
        ensure!(
            usize::try_from(of) == Ok(parts.len()),
            "{name} is part {number} of {of}, so merge needs {of} files"
        );
        ensure!(
            records.iter().all(|other| other.part != record.part),
            "part {number} is given twice"
        );
        let is_alike = records.first().is_none_or(|first| first.accounts == record.accounts);
        ensure!(is_alike, "{name} and {first_name} come from different networks or keys");
        for flag in run
            .parameters
            .keys()
            .chain(first.parameters.keys())
            .filter(|flag| !OWN.contains(&flag.as_str()))
        {
            let [ours, theirs] =
                [run, first].map(|run| run.parameters.get(flag).map_or("not set", String::as_str));
            ensure!(
                ours == theirs,
                "--{} is {ours} in {name}, but {theirs} in {first_name}",
                flag.replace('_', "-")
            );
        }
        records.push(record);
    }
    let starts = || records.iter().map(|record| record.window_unix_ms);
    let apart_s =
        to_f64(starts().max().unwrap_or(0).saturating_sub(starts().min().unwrap_or(0))) / 1e3;
    ensure!(
        apart_s <= (1.0 - OVERLAP) * first.window_s,
        "the parts did not measure at the same time: their windows of {} s began {} s apart. If \
         they are of one run, synchronise the generators' clocks or raise --duration",
        figure(first.window_s),
        figure(apart_s)
    );
    Ok(records)
}

/// Adds a part, apart from its latencies and checks. Where figures do not add up, the worst one
/// counts.
fn add(all: &mut Outcome, run: &Outcome) -> Result<()> {
    all.certified_per_second += run.certified_per_second;
    all.certified_per_second_by_shard =
        sum(&all.certified_per_second_by_shard, &run.certified_per_second_by_shard)?;
    all.final_per_second = sum(&all.final_per_second, &run.final_per_second)?;
    all.final_per_second_by_shard =
        sum(&all.final_per_second_by_shard, &run.final_per_second_by_shard)?;
    all.counts = sum(&all.counts, &run.counts)?;
    all.calls = sum(&all.calls, &run.calls)?;
    all.conflicts = all.conflicts.max(run.conflicts);
    all.pause_ms_max = highest(all.pause_ms_max, run.pause_ms_max);
    all.machine_busy = highest(all.machine_busy, run.machine_busy);
    if all.busiest_threads.is_empty() {
        all.busiest_threads.clone_from(&run.busiest_threads);
    }
    for (second, other) in all.seconds.iter_mut().zip(&run.seconds) {
        let (at_s, p99) = (second.at_s, highest(second.p99_ms, other.p99_ms));
        let (late, stolen) = (
            second.generator_late_s.max(other.generator_late_s),
            highest(second.stolen_cores, other.stolen_cores),
        );
        *second = sum(second, other)?;
        (second.at_s, second.p99_ms, second.generator_late_s, second.stolen_cores) =
            (at_s, p99, late, stolen);
    }
    if (run.generator_limited, run.generator.lag_p99_ms)
        > (all.generator_limited, all.generator.lag_p99_ms)
    {
        (all.generator_limited, all.generator) = (run.generator_limited, run.generator.clone());
        all.generator_reason.clone_from(&run.generator_reason);
    }
    Ok(())
}

fn highest(a: Option<f64>, b: Option<f64>) -> Option<f64> {
    a.into_iter().chain(b).reduce(f64::max)
}

/// Adds all numbers in two values of one type, field by field.
fn sum<T: Serialize + DeserializeOwned>(a: &T, b: &T) -> Result<T> {
    fn add(sum: &mut Value, more: Value) {
        match (sum, more) {
            (Value::Object(sum), Value::Object(more)) => {
                more.into_iter()
                    .for_each(|(name, more)| add(sum.entry(name).or_insert(Value::Null), more));
            }
            (Value::Array(sum), Value::Array(more)) => {
                sum.iter_mut().zip(more).for_each(|(sum, more)| add(sum, more))
            }
            (sum @ Value::Null, more) => *sum = more,
            (sum, more) => match (sum.as_i64().zip(more.as_i64()), sum.as_f64().zip(more.as_f64()))
            {
                (Some((a, b)), _) => *sum = a.saturating_add(b).into(),
                (None, Some((a, b))) => *sum = (a + b).into(),
                (None, None) => {}
            },
        }
    }
    let mut sum = serde_json::to_value(a)?;
    add(&mut sum, serde_json::to_value(b)?);
    Ok(serde_json::from_value(sum)?)
}

#[cfg(test)]
mod tests {
    use super::super::sample;
    use super::*;
    use crate::load::part::Part;
    use crate::result::Verdict;

    /// Part 1 has 980 payments of 1 ms, and part 2 has 20 of 2 ms.
    fn parts() -> Vec<(String, Outcome)> {
        let part = |number: u32, certified: &str| {
            let record = PartRecord {
                part: Part { number, of: 2 },
                accounts: "ours".into(),
                window_unix_ms: 1_000 * u64::from(number),
                same_shard: [certified, "", "", ""].map(String::from),
                cross_shard: Default::default(),
                calls: String::new(),
            };
            (format!("{number}.json"), Outcome { part: Some(record), ..sample::one_shard() })
        };
        vec![part(1, "1000:980"), part(2, "2000:20")]
    }

    #[test]
    fn rates_add_up_and_percentiles_come_from_all_payments() {
        let mut parts = parts();
        parts[1].1.counts.refusals.insert("timeout".into(), 3);
        parts[1].1.checks.balances.verdict = Verdict::Fail;
        let all = merge(&parts).unwrap();
        assert_eq!(
            (all.certified_per_second, all.certified_per_second_by_shard[0]),
            (20_920.0, 20_920.0)
        );
        assert_eq!((all.rate(), all.final_per_second_by_shard[0]), (20_920.0, 20_920.0));
        let latency = all.latency_ms.certified.unwrap();
        assert_eq!((latency.count, latency.p50, latency.p99), (1_000, 1.0, 2.0));
        assert!(all.counts.add_up() && all.counts.offered == 1_470_000);
        assert_eq!(all.counts.refusals, [("busy".into(), 24), ("timeout".into(), 3)].into());
        assert_eq!((all.seconds[0].at_s, all.seconds[0].offered), (-10, 21_000));
        assert_eq!(
            (all.checks.balances.verdict, all.checks.accounting.verdict),
            (Verdict::Fail, Verdict::Pass)
        );
        let text = &parts[0].1.checks.accounting.text;
        assert_eq!(all.checks.accounting.text, format!("1.json: {text}; 2.json: {text}"));
    }

    #[test]
    fn parts_that_do_not_belong_together_are_refused() {
        let refusal = |spoil: fn(&mut Outcome)| {
            let mut parts = parts();
            spoil(&mut parts[1].1);
            merge(&parts).unwrap_err().to_string()
        };
        assert!(refusal(|run| run.part = None).contains("--part"));
        assert!(refusal(|run| run.complete = false).contains("not complete"));
        assert!(refusal(|run| run.part.as_mut().unwrap().part.number = 1).contains("twice"));
        assert!(
            refusal(|run| run.part.as_mut().unwrap().accounts.clear()).contains("networks or keys")
        );
        assert!(
            refusal(|run| run.part.as_mut().unwrap().window_unix_ms = 8_000)
                .contains("7.00 s apart")
        );
        assert!(refusal(|run| run.part.as_mut().unwrap().calls = "5".into()).contains("histogram"));
        assert!(
            refusal(|run| drop(run.parameters.remove("cross_share")))
                .contains("--cross-share is not set")
        );
        assert!(merge(&parts()[..1]).unwrap_err().to_string().contains("needs 2 files"));
    }
}
