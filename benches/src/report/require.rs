//! `--require`: thresholds that decide the exit code, like those of k6.

use std::str::FromStr;

use super::text::{Table, figure, or_dash, whole};
use crate::load::schedule::to_f64;
use crate::result::{Outcome, Percentiles};

/// Reads a figure from a run, if it was measured.
type Figure = fn(&Outcome) -> Option<f64>;

const FIGURES: [(&str, Figure); 6] = [
    ("rate", |run| Some(run.rate() * parts(run))),
    ("p50", |run| latency(run.latency(), lost(run), 0.5, |latency| latency.p50)),
    ("p99", |run| latency(run.latency(), lost(run), 0.01, |latency| latency.p99)),
    ("failed", |run| (run.counts.offered > 0).then(|| lost(run) + failed_calls(run))),
    ("call_rate", |run| Some(run.calls.as_ref()?.per_second * parts(run))),
    ("call_p99", |run| {
        latency(run.calls.as_ref()?.latency_ms, failed_calls(run), 0.01, |latency| latency.p99)
    }),
];

/// A threshold, such as `p99<=200`.
#[derive(Clone, Debug)]
pub struct Requirement {
    text: String,
    figure: Figure,
    holds: fn(&f64, &f64) -> bool,
    bound: f64,
}

impl FromStr for Requirement {
    type Err = String;

    fn from_str(text: &str) -> Result<Requirement, String> {
        let signs = [
            ("<=", f64::le as fn(&f64, &f64) -> bool),
            (">=", f64::ge),
            ("<", f64::lt),
            (">", f64::gt),
        ];
        let read = |(sign, holds)| {
            let (name, bound) = text.split_once(sign)?;
            let &(_, figure) = FIGURES.iter().find(|(known, _)| *known == name.trim())?;
            let bound = bound.trim().parse().ok().filter(|bound: &f64| bound.is_finite())?;
            Some(Requirement { text: text.trim().to_owned(), figure, holds, bound })
        };
        signs.into_iter().find_map(read).ok_or_else(|| {
            let names = FIGURES.map(|(name, _)| name).join(", ");
            format!(
                "expected a figure ({names}), one of < <= > >=, and a number, such as 'p99<=200' \
                 in quotes"
            )
        })
    }
}

/// A table of the verdicts, and whether all requirements are met. A figure that was not measured
/// meets none.
#[must_use]
pub fn judge(run: &Outcome, requirements: &[Requirement]) -> (Table, bool) {
    let (mut table, mut are_met) =
        (Table::new(&["required", "this run", "verdict"]).of_words(), true);
    for Requirement { text, figure: of, holds, bound } in requirements {
        let measured = of(run).filter(|_| run.complete);
        let is_met = measured.is_some_and(|value| holds(&value, bound));
        let shown = or_dash(measured, if text.starts_with("failed") { whole } else { figure });
        table.row([text.as_str(), &shown, if is_met { "met" } else { "MISSED" }]);
        are_met &= is_met;
    }
    (table, are_met)
}

/// Rates are required of all generators together, so a part has to reach its share.
fn parts(run: &Outcome) -> f64 {
    run.part.as_ref().map_or(1.0, |record| record.part.of.into())
}

fn lost(run: &Outcome) -> f64 {
    [run.counts.rejected_total(), run.counts.expired, run.counts.timed_out]
        .into_iter()
        .map(to_f64)
        .sum()
}

fn failed_calls(run: &Outcome) -> f64 {
    run.calls
        .iter()
        .flat_map(|calls| calls.failed.values())
        .fold(0.0, |sum, count| sum + to_f64(*count))
}

/// A percentile covers only what has succeeded. It does not exist if more has failed than the
/// `tail` beyond it.
fn latency(
    all: Option<Percentiles>,
    failed: f64,
    tail: f64,
    pick: fn(Percentiles) -> f64,
) -> Option<f64> {
    all.filter(|all| failed <= tail * (failed + to_f64(all.count))).map(pick)
}

#[cfg(test)]
mod tests {
    use super::super::sample;
    use super::*;

    fn meets(run: &Outcome, text: &str) -> bool {
        judge(run, &text.split(',').map(|one| one.parse().unwrap()).collect::<Vec<_>>()).1
    }

    #[test]
    fn thresholds_are_met_or_missed() {
        let mut run = sample::one_shard();
        assert!(meets(&run, "rate>=10460, p99 <= 131,p50<46,failed<=10"));
        for missed in ["rate>10460", "p99<130", "failed<=0,rate>1", "call_p99<1000", "call_rate>=0"]
        {
            assert!(!meets(&run, missed), "{missed}");
        }
        run.counts.expired = 10_000;
        assert!(
            !meets(&run, "p99<=1000") && meets(&run, "p50<=1000"),
            "what was given up is slower than any bound"
        );
        run.counts = crate::result::Counts::default();
        assert!(!meets(&run, "failed<=0"), "nothing was sent");
        run.counts.offered = 1;
        assert_eq!(
            judge(&run, &["failed<=0".parse().unwrap()]).0.rows()[1],
            ["failed<=0", "0", "met"]
        );
        run.complete = false;
        assert!(!meets(&run, "rate>=0"));
        for nonsense in ["", "rate", "rate=5", "speed>5", "p99<", "p99<nan", "p99<200ms"] {
            assert!(nonsense.parse::<Requirement>().is_err(), "{nonsense}");
        }
    }
}
