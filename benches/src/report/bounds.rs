//! The bounds for a run, in one table: the bound, the goal beyond it, and the measured value.
//!
//! A bound is judged only by a run that can show it ("under load" by no idle run, one shard by no
//! run of three), and by no incomplete run. A bound that a run cannot judge is left out; one that
//! it did not measure says so. CPU time depends too much on the processor for a fixed bound, so
//! [`compare`](super::compare) judges it between runs.

use super::text::{count, figure};
use crate::result::{Arrivals, Mode, Outcome, Soak, Verdict};

/// Final payments a second, one shard, under load.
const RATE: (f64, f64) = (10_000.0, 29_000.0);
/// Latency under load, milliseconds.
const P99_MS: f64 = 200.0;
/// Syncs per payment and replica under load.
const SYNCS: f64 = 0.02;
/// Latency of `certified` at low load, milliseconds beyond twice the calibration's sync: median and
/// 99 %.
const LOW_LOAD_MS: (f64, f64) = (5.0, 50.0);
/// Overload: offered over the maximum, final over the maximum, seconds until it has recovered.
const OVERLOAD: (f64, f64, f64) = (2.0, 0.8, 5.0);
/// What payments keep of their rate beside a hostile peer.
const FLOODED: f64 = 0.9;
/// How much longer the slowest payments may take beside a prover.
const PROVEN: f64 = 1.5;
/// Length of a run that can show that nothing grows, seconds: ten minutes, less a margin for how
/// windows are cut.
const SOAK_S: f64 = 590.0;
/// What counts as no growth, last fifth over first fifth: memory, latency, backlog.
const GROWTH: (f64, f64, f64) = (1.10, 1.25, 1.25);

/// Up to this rate, payments a second and shard, a run is one at low load.
const LOW_LOAD: f64 = 200.0;
/// Replicas of a shard that the bounds are for.
const REPLICAS: usize = 4;

/// One bound and the run's result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line {
    /// What is bounded.
    pub what: &'static str,
    /// The bound and, in brackets, the goal.
    pub bound: String,
    /// The figure, or a dash.
    pub measured: String,
    /// The verdict.
    pub verdict: BoundVerdict,
    /// Whether a load generator at its limit may be why it is not held.
    pub of_load: bool,
}

/// Whether a run holds a bound.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BoundVerdict {
    /// Held.
    Held,
    /// Held, and the goal reached.
    Goal,
    /// Not held.
    Missed,
    /// The run could have shown it and did not measure it.
    NotMeasured,
}

impl BoundVerdict {
    /// As reports write it.
    #[must_use]
    pub fn words(self) -> &'static str {
        match self {
            BoundVerdict::Held => "held",
            BoundVerdict::Goal => "held, goal reached",
            BoundVerdict::Missed => "MISSED",
            BoundVerdict::NotMeasured => "not measured",
        }
    }
}

/// A bound, and the goal beyond it where there is one.
type Limit = (f64, Option<f64>);

/// Which side of the bound is good.
#[derive(Clone, Copy)]
enum Good {
    AtMost,
    AtLeast,
}

/// One row of the table.
struct Row {
    what: &'static str,
    unit: &'static str,
    good: Good,
    /// Bound and goal; `None` if this run cannot judge it.
    limit: fn(&Outcome) -> Option<Limit>,
    measured: fn(&Outcome) -> Option<f64>,
}

/// Every bound of a single run.
const ROWS: [Row; 14] = [
    Row {
        what: "final payments a second, one shard",
        unit: "/s",
        good: Good::AtLeast,
        // A long run stays below the maximum on purpose.
        limit: |run| (loaded_shard(run) && run.soak.is_none()).then_some((RATE.0, Some(RATE.1))),
        measured: |run| Some(run.rate()),
    },
    Row {
        what: "final p99 at that rate",
        unit: " ms",
        good: Good::AtMost,
        limit: |run| {
            (loaded_shard(run) && run.arrivals == Arrivals::OpenLoop).then_some((P99_MS, None))
        },
        measured: |run| run.latency().map(|latency| latency.p99),
    },
    Row {
        what: "syncs per payment and replica",
        unit: "",
        good: Good::AtMost,
        limit: |run| {
            (separate(run) && (under_load(run) || !run.sweep.is_empty())).then_some((SYNCS, None))
        },
        measured: |run| run.fsyncs_per_payment,
    },
    Row {
        what: "certified p50 at low load",
        unit: " ms",
        good: Good::AtMost,
        limit: |run| low_load_limit(run, LOW_LOAD_MS.0, sync_ms(run, |before, _| before)),
        measured: |run| run.latency_ms.certified.map(|latency| latency.p50),
    },
    Row {
        what: "certified p99 at low load",
        unit: " ms",
        good: Good::AtMost,
        limit: |run| low_load_limit(run, LOW_LOAD_MS.1, sync_ms(run, |_, after| after)),
        measured: |run| run.latency_ms.certified.map(|latency| latency.p99),
    },
    Row {
        what: "overload: offered over the maximum",
        unit: " ×",
        good: Good::AtLeast,
        limit: |run| run.overload.as_ref().map(|_| (OVERLOAD.0, None)),
        measured: |run| run.overload.as_ref().map(|overload| overload.factor),
    },
    Row {
        what: "overload: final over the maximum",
        unit: " ×",
        good: Good::AtLeast,
        limit: |run| run.overload.as_ref().map(|_| (OVERLOAD.1, None)),
        measured: |run| run.overload.as_ref().map(|overload| overload.ratio),
    },
    Row {
        what: "overload: recovered after",
        unit: " s",
        good: Good::AtMost,
        limit: |run| run.overload.as_ref().map(|_| (OVERLOAD.2, None)),
        // A network that never recovered took for ever.
        measured: |run| {
            run.overload
                .as_ref()
                .map(|overload| overload.recovered_after_s.unwrap_or(f64::INFINITY))
        },
    },
    Row {
        what: "beside a hostile peer: final over without it",
        unit: " ×",
        good: Good::AtLeast,
        limit: |run| run.flood.as_ref().map(|_| (FLOODED, None)),
        measured: |run| run.flood.as_ref().map(|flood| flood.ratio),
    },
    Row {
        what: "beside a prover: final p99 over without it",
        unit: " ×",
        good: Good::AtMost,
        limit: |run| run.prover.as_ref().map(|_| (PROVEN, None)),
        measured: |run| {
            let beside = run
                .prover
                .as_ref()
                .filter(|beside| beside.proofs > 0 && beside.p99_without_ms > 0.0)?;
            Some(beside.p99_ms / beside.p99_without_ms)
        },
    },
    Row {
        what: "long run: length",
        unit: " s",
        good: Good::AtLeast,
        limit: |run| run.soak.as_ref().map(|_| (SOAK_S, None)),
        measured: |run| run.soak.as_ref().map(|soak| soak.duration_s),
    },
    Row {
        what: "long run: memory, last fifth over first",
        unit: " ×",
        good: Good::AtMost,
        limit: |run| run.soak.as_ref().map(|_| (GROWTH.0, None)),
        measured: |run| {
            growth(run, |soak| Some((soak.rss_first_bytes? as f64, soak.rss_last_bytes? as f64)))
        },
    },
    Row {
        what: "long run: final p99, last fifth over first",
        unit: " ×",
        good: Good::AtMost,
        limit: |run| run.soak.as_ref().map(|_| (GROWTH.1, None)),
        measured: |run| growth(run, |soak| Some((soak.p99_first_ms, soak.p99_last_ms))),
    },
    Row {
        what: "long run: in flight, last fifth over first",
        unit: " ×",
        good: Good::AtMost,
        limit: |run| run.soak.as_ref().map(|_| (GROWTH.2, None)),
        measured: |run| growth(run, |soak| Some((soak.in_flight_first, soak.in_flight_last))),
    },
];

/// The bounds that this run can judge.
#[must_use]
pub fn judge(run: &Outcome) -> Vec<Line> {
    if !run.complete {
        return Vec::new();
    }
    let line = |row: &Row| {
        let (bound, goal) = (row.limit)(run)?;
        let measured = (row.measured)(run);
        let good = |value: f64, limit: f64| match row.good {
            Good::AtMost => value <= limit,
            Good::AtLeast => value >= limit,
        };
        let verdict = match measured {
            None => BoundVerdict::NotMeasured,
            Some(value) if goal.is_some_and(|goal| good(value, goal)) => BoundVerdict::Goal,
            Some(value) if good(value, bound) => BoundVerdict::Held,
            Some(_) => BoundVerdict::Missed,
        };
        let sign = match row.good {
            Good::AtMost => "≤",
            Good::AtLeast => "≥",
        };
        let goal = goal
            .map(|goal| format!(" (goal {sign} {}{})", figure(goal), row.unit))
            .unwrap_or_default();
        let value = |value: f64| {
            if value.is_finite() {
                format!("{}{}", figure(value), row.unit)
            } else {
                "never".into()
            }
        };
        Some(Line {
            what: row.what,
            bound: format!("{sign} {}{}{goal}", figure(bound), row.unit),
            measured: measured.map_or_else(|| "–".to_owned(), value),
            verdict,
            of_load: true,
        })
    };
    ROWS.iter().filter_map(line).chain(sound(run)).collect()
}

/// What every complete run has to show, whatever it measures.
fn sound(run: &Outcome) -> Vec<Line> {
    let failed: Vec<&str> = run
        .checks
        .all()
        .into_iter()
        .filter(|(_, check)| check.verdict == Verdict::Fail)
        .map(|(name, _)| name)
        .collect();
    let unmade =
        run.checks.all().into_iter().filter(|(_, check)| check.verdict == Verdict::NotMade).count();
    let checks = Line {
        what: "checks after the run",
        bound: "all pass".into(),
        measured: match (failed.is_empty(), unmade) {
            (true, 0) => "all pass".into(),
            (true, _) => format!("{unmade} not made"),
            (false, _) => format!("failed: {}", failed.join(", ")),
        },
        verdict: match (failed.is_empty(), unmade) {
            (true, 0) => BoundVerdict::Held,
            (true, _) => BoundVerdict::NotMeasured,
            (false, _) => BoundVerdict::Missed,
        },
        of_load: false,
    };
    let counts = Line {
        what: "offered payments accounted for",
        bound: "all".into(),
        measured: if run.counts.add_up() { "all".into() } else { "the sums differ".into() },
        verdict: if run.counts.add_up() { BoundVerdict::Held } else { BoundVerdict::Missed },
        of_load: false,
    };
    let conflicts = run.conflicts.map(|conflicts| Line {
        what: "slots with two payments (the generator makes none)",
        bound: "0".into(),
        measured: count(conflicts),
        verdict: if conflicts == 0 { BoundVerdict::Held } else { BoundVerdict::Missed },
        of_load: false,
    });
    [counts, checks].into_iter().chain(conflicts).collect()
}

/// Number of shards.
#[must_use]
pub fn shards(run: &Outcome) -> usize {
    run.certified_per_second_by_shard.len().max(1)
}

/// Replicas of each shard, from the run's parameters or its processes.
#[must_use]
pub fn replicas(run: &Outcome) -> Option<usize> {
    let told = run.parameters.get("replicas").and_then(|text| text.parse().ok());
    let seen = run.processes.iter().filter(|process| process.name.starts_with("replica")).count();
    told.or((seen > 0).then(|| seen.div_ceil(shards(run))))
}

/// Payments offered a second and shard in the window.
#[must_use]
pub fn load(run: &Outcome) -> f64 {
    let in_window =
        run.seconds.iter().filter(|second| second.at_s >= 0 && (second.at_s as f64) < run.window_s);
    let offered: f64 = in_window.map(|second| second.offered as f64).sum();
    if run.window_s > 0.0 { offered / run.window_s / shards(run) as f64 } else { 0.0 }
}

fn separate(run: &Outcome) -> bool {
    run.mode == Mode::Processes && replicas(run).is_none_or(|replicas| replicas == REPLICAS)
}

fn loaded_shard(run: &Outcome) -> bool {
    separate(run) && shards(run) == 1 && under_load(run)
}

/// Offered as much as the bound asks for, or as much as the network takes. A search within a bound
/// on latency shows neither.
fn under_load(run: &Outcome) -> bool {
    (load(run) >= RATE.0 && run.arrivals == Arrivals::OpenLoop) || is_capacity(run)
}

/// Whether the run's rate is the highest sustained one of `--capacity`.
#[must_use]
pub fn is_capacity(run: &Outcome) -> bool {
    run.costs.is_some() && run.arrivals == Arrivals::ClosedLoop
}

fn low_load_limit(run: &Outcome, base_ms: f64, sync_ms: Option<f64>) -> Option<Limit> {
    let low = separate(run) && shards(run) == 1 && load(run) > 0.0 && load(run) <= LOW_LOAD;
    low.then_some((base_ms + 2.0 * sync_ms?, None))
}

/// The run's sync time, median and 99 % picked by `of`: the mean of the calibrations before and
/// after.
fn sync_ms(run: &Outcome, of: fn(f64, f64) -> f64) -> Option<f64> {
    let calibration = run.calibration.as_ref()?;
    let ms = |primitives: &crate::result::Primitives| {
        of(primitives.fdatasync_p50_ms, primitives.fdatasync_p99_ms)
    };
    let before = ms(&calibration.before);
    Some(calibration.after.as_ref().map_or(before, |after| f64::midpoint(before, ms(after))))
}

/// Last over first; from nothing to nothing is no growth.
fn growth(run: &Outcome, of: fn(&Soak) -> Option<(f64, f64)>) -> Option<f64> {
    let (first, last) = of(run.soak.as_ref()?)?;
    Some(if first > 0.0 {
        last / first
    } else if last > 0.0 {
        f64::INFINITY
    } else {
        1.0
    })
}

#[cfg(test)]
mod tests {
    use super::super::sample;
    use super::*;
    use crate::result::{BesideProver, Flood, Overload, Percentiles};

    fn verdict(run: &Outcome, what: &str) -> Option<BoundVerdict> {
        judge(run).into_iter().find(|line| line.what.starts_with(what)).map(|line| line.verdict)
    }

    #[test]
    fn capacity_is_judged_by_its_rate_and_a_search_for_latency_is_not() {
        let mut search = Outcome { sweep: sample::three_shards().sweep, ..sample::one_shard() };
        search.seconds.iter_mut().for_each(|second| second.offered = 4_000);
        assert_eq!(verdict(&search, "final payments"), None);
        let run = sample::capacity();
        assert_eq!(verdict(&run, "final payments"), Some(BoundVerdict::Held));
        assert_eq!(verdict(&run, "final p99"), None);
    }

    #[test]
    fn a_run_under_load_is_judged_by_rate_and_syncs() {
        let mut run = sample::one_shard();
        assert_eq!(verdict(&run, "final payments"), Some(BoundVerdict::Held));
        assert_eq!(verdict(&run, "certified p50 at low"), None);
        let mut smoke = run.clone();
        smoke.seconds.iter_mut().for_each(|second| second.offered = 1_000);
        assert_eq!(verdict(&smoke, "final payments"), None);
        assert_eq!(verdict(&smoke, "syncs"), None);
        run.final_per_second = Some(9_999.0);
        run.fsyncs_per_payment = None;
        assert_eq!(verdict(&run, "final payments"), Some(BoundVerdict::Missed));
        assert_eq!(verdict(&run, "syncs"), Some(BoundVerdict::NotMeasured));
        run.complete = false;
        assert_eq!(judge(&run), []);
    }

    #[test]
    fn three_shards_on_one_machine_are_not_one_shard() {
        let run = sample::three_shards();
        assert_eq!(verdict(&run, "final payments"), None);
        assert_eq!(verdict(&run, "syncs"), Some(BoundVerdict::Held));
    }

    #[test]
    fn low_load_is_judged_against_the_runs_own_syncs() {
        let mut run = sample::one_shard();
        for second in &mut run.seconds {
            second.offered = 100;
        }
        // The sample's syncs take 1 ms before and 2 ms after: 5 + 2 × 1.5.
        run.latency_ms.certified =
            Some(Percentiles { p50: 8.0, p99: 1000.0, ..Percentiles::default() });
        assert_eq!(verdict(&run, "certified p50 at low"), Some(BoundVerdict::Held));
        assert_eq!(verdict(&run, "certified p99 at low"), Some(BoundVerdict::Missed));
        assert_eq!(verdict(&run, "final payments"), None);
        run.latency_ms.certified = Some(Percentiles { p50: 8.1, ..Percentiles::default() });
        assert_eq!(verdict(&run, "certified p50 at low"), Some(BoundVerdict::Missed));
    }

    #[test]
    fn no_recovery_and_growth_are_missed() {
        let mut run = sample::one_shard();
        run.overload = Some(Overload { factor: 2.0, ratio: 0.8, ..Overload::default() });
        assert_eq!(verdict(&run, "overload: offered"), Some(BoundVerdict::Held));
        assert_eq!(verdict(&run, "overload: recovered"), Some(BoundVerdict::Missed));
        run.overload = None;
        run.flood = Some(Flood { ratio: 0.89, ..Flood::default() });
        assert_eq!(verdict(&run, "beside a hostile peer"), Some(BoundVerdict::Missed));
        let beside = BesideProver {
            p99_without_ms: 10.0,
            p99_ms: 15.1,
            proofs: 1,
            ..BesideProver::default()
        };
        run.prover = Some(beside.clone());
        assert_eq!(verdict(&run, "beside a prover"), Some(BoundVerdict::Missed));
        run.prover = Some(BesideProver { proofs: 0, ..beside });
        assert_eq!(verdict(&run, "beside a prover"), Some(BoundVerdict::NotMeasured));
        run.soak = Some(Soak {
            duration_s: 600.0,
            p99_first_ms: 10.0,
            p99_last_ms: 20.0,
            ..Soak::default()
        });
        assert_eq!(verdict(&run, "long run: final p99"), Some(BoundVerdict::Missed));
        assert_eq!(verdict(&run, "long run: in flight"), Some(BoundVerdict::Held));
        assert_eq!(verdict(&run, "long run: memory"), Some(BoundVerdict::NotMeasured));
    }

    #[test]
    fn checks_and_counts_decide_too() {
        let mut run = sample::one_shard();
        assert_eq!(verdict(&run, "checks"), Some(BoundVerdict::Held));
        run.checks.equal_roots.verdict = Verdict::NotMade;
        assert_eq!(verdict(&run, "checks"), Some(BoundVerdict::NotMeasured));
        run.checks.conservation.verdict = Verdict::Fail;
        run.counts.offered += 1;
        run.conflicts = Some(1);
        for what in ["checks", "offered", "slots"] {
            assert_eq!(verdict(&run, what), Some(BoundVerdict::Missed));
        }
    }
}
