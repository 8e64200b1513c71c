//! The figures and the bounds as Markdown tables, ready for the book.

use std::collections::BTreeMap;

use super::workload::{Figures, Row, System};
use crate::measure::quantile;
use crate::report::bounds::BoundVerdict;
use crate::report::text::{Table, figure, or_dash};

/// The figures of each run, in order.
pub(super) type Results = BTreeMap<System, BTreeMap<Row, Vec<Figures>>>;

type Figure = fn(&Figures) -> f64;

const MEDIAN: Figure = |run| run.median_ms;
const P99: Figure = |run| run.p99_ms;
const RATE: Figure = |run| run.per_second;
const CPU: Figure = |run| run.cpu_us;
const MEMORY: Figure = |run| run.memory_mb;
const DELIVERY_CPU: Figure = |run| run.delivery_cpu_us;
const DELAY: Figure = |run| run.delivery_ms;
const DELIVERED: Figure = |run| run.delivered_percent;

const LINES: &[(&str, Row, &[Figure])] = &[
    ("one client, write after write: median / p99, ms", Row::Lone, &[MEDIAN, P99]),
    ("one client: CPU time of a write, µs", Row::Lone, &[CPU]),
    ("one client, payments to `final`: median / p99, ms", Row::LonePay, &[MEDIAN, P99]),
    ("one client: CPU time of a payment, µs", Row::LonePay, &[CPU]),
    ("1,000 writes a second: median / p99, ms", Row::Steady, &[MEDIAN, P99]),
    ("1,000 writes a second: rate reached / CPU time of one, µs", Row::Steady, &[RATE, CPU]),
    ("1,000 payments a second, to `final`: median / p99, ms", Row::SteadyPay, &[MEDIAN, P99]),
    ("1,000 payments a second: rate reached / CPU time of one, µs", Row::SteadyPay, &[RATE, CPU]),
    ("64 clients: writes a second / CPU time of one, µs", Row::Clients64, &[RATE, CPU]),
    ("512 clients: writes a second / CPU time of one, µs", Row::Clients512, &[RATE, CPU]),
    ("equal reads: CPU time of one, µs", Row::Read, &[CPU]),
    ("reads that cannot be shared: CPU time of one, µs", Row::ReadUnshared, &[CPU]),
    (
        "1,000 watchers: CPU time of a delivery, µs / % delivered",
        Row::Watch,
        &[DELIVERY_CPU, DELIVERED],
    ),
    ("1,000 watchers: median delay, ms / memory, MB", Row::Watch, &[DELAY, MEMORY]),
    (
        "10,000 watchers: CPU time of a delivery, µs / % delivered",
        Row::Chat,
        &[DELIVERY_CPU, DELIVERED],
    ),
    ("10,000 watchers: median delay, ms / memory, MB", Row::Chat, &[DELAY, MEMORY]),
    ("100 writes a second: CPU time of one, µs", Row::Unwatched, &[CPU]),
    ("the same beside 1,000 watchers of another object", Row::Elsewhere, &[CPU]),
];

/// What a figure of smt-node is divided by.
#[derive(Clone, Copy)]
enum Over {
    Etcd,
    Own(Row),
    One,
}

/// A bound, and the goal beyond it.
#[derive(Clone, Copy)]
enum Bound {
    AtMost(f64, Option<f64>),
    AtLeast(f64, Option<f64>),
    None,
}

const BOUNDS: &[(&str, Row, Figure, Over, Bound)] = &[
    (
        "median of one client, over etcd",
        Row::Lone,
        MEDIAN,
        Over::Etcd,
        Bound::AtMost(2.0, Some(1.0)),
    ),
    (
        "median at 1,000 writes a second, over etcd",
        Row::Steady,
        MEDIAN,
        Over::Etcd,
        Bound::AtMost(3.0, Some(1.0)),
    ),
    (
        "writes a second of 64 clients, over etcd",
        Row::Clients64,
        RATE,
        Over::Etcd,
        Bound::AtLeast(0.8, Some(1.5)),
    ),
    (
        "writes a second of 512 clients, over etcd",
        Row::Clients512,
        RATE,
        Over::Etcd,
        Bound::AtLeast(0.8, Some(1.5)),
    ),
    ("CPU time of a read, over etcd", Row::Read, CPU, Over::Etcd, Bound::AtMost(0.2, Some(0.1))),
    (
        "CPU time of a read that cannot be shared, over etcd",
        Row::ReadUnshared,
        CPU,
        Over::Etcd,
        Bound::None,
    ),
    (
        "CPU time of a delivery, over etcd",
        Row::Watch,
        DELIVERY_CPU,
        Over::Etcd,
        Bound::AtMost(1.0, Some(0.5)),
    ),
    (
        "delivered to 1,000 watchers, %",
        Row::Watch,
        DELIVERED,
        Over::One,
        Bound::AtLeast(100.0, None),
    ),
    (
        "median of one client, payment over write",
        Row::LonePay,
        MEDIAN,
        Over::Own(Row::Lone),
        Bound::AtMost(1.2, None),
    ),
    (
        "the same at 1,000 a second",
        Row::SteadyPay,
        MEDIAN,
        Over::Own(Row::Steady),
        Bound::AtMost(1.2, None),
    ),
    ("memory with 10,000 watchers, MB", Row::Chat, MEMORY, Over::One, Bound::AtMost(500.0, None)),
    // They should add nothing. A tenth allows for the noise between two measurements.
    (
        "CPU time of a write, with other watchers over without",
        Row::Elsewhere,
        CPU,
        Over::Own(Row::Unwatched),
        Bound::AtMost(1.1, None),
    ),
];

fn runs(results: &Results, system: System, row: Row, of: Figure) -> Option<Vec<f64>> {
    Some(results.get(&system)?.get(&row)?.iter().map(of).collect())
}

/// The median of each figure, with a column for each system.
pub(super) fn figures(results: &Results) -> Table {
    let mut table = Table::new(
        &[""].into_iter().chain(results.keys().map(|system| system.name())).collect::<Vec<_>>(),
    );
    for &(title, row, parts) in
        LINES.iter().filter(|(_, row, _)| results.values().any(|rows| rows.contains_key(row)))
    {
        let cell = |system: &System| {
            let medians = parts
                .iter()
                .map(|part| Some(figure(quantile(runs(results, *system, row, *part)?, 0.5))));
            or_dash(medians.collect::<Option<Vec<_>>>(), |medians| medians.join(" / "))
        };
        table.row([title.to_owned()].into_iter().chain(results.keys().map(cell)));
    }
    table
}

/// The bounds that these results can judge. Ratios are taken within each run, and their median
/// counts.
pub(super) fn bounds(results: &Results) -> Table {
    let mut table = Table::new(&["smt-node", "median", "runs", "bound", "goal", ""]);
    for &(title, row, of, over, bound) in BOUNDS {
        let Some(ours) = runs(results, System::Smt, row, of) else { continue };
        let divisors = match over {
            Over::Etcd => runs(results, System::Etcd, row, of),
            Over::Own(other) => runs(results, System::Smt, other, of),
            Over::One => Some(vec![1.0; ours.len()]),
        };
        let Some(divisors) = divisors else { continue };
        let ratios: Vec<f64> =
            ours.iter().zip(divisors).map(|(ours, divisor)| ours / divisor).collect();
        let each = ratios.iter().copied().map(figure).collect::<Vec<_>>().join("; ");
        let median = quantile(ratios, 0.5);
        table.row([title.to_owned(), figure(median), each].into_iter().chain(bound.judge(median)));
    }
    table
}

impl Bound {
    /// The cells for bound, goal and verdict.
    fn judge(self, value: f64) -> [String; 3] {
        let (sign, holds, bound, goal): (_, fn(&f64, &f64) -> bool, _, _) = match self {
            Bound::AtMost(bound, goal) => ("≤", f64::le, bound, goal),
            Bound::AtLeast(bound, goal) => ("≥", f64::ge, bound, goal),
            Bound::None => return ["–", "–", ""].map(String::from),
        };
        let verdict = match goal {
            Some(goal) if holds(&value, &goal) => BoundVerdict::Goal,
            _ if holds(&value, &bound) => BoundVerdict::Held,
            _ => BoundVerdict::Missed,
        };
        [
            format!("{sign} {bound}"),
            or_dash(goal, |goal| goal.to_string()),
            verdict.words().to_owned(),
        ]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_median_of_the_ratios_within_each_run_is_judged() {
        let rows = |values: [f64; 3]| {
            let runs = values.map(|value| Figures {
                median_ms: value,
                per_second: value,
                ..Figures::default()
            });
            BTreeMap::from([Row::Lone, Row::Steady, Row::Clients64].map(|row| (row, runs.to_vec())))
        };
        let table = bounds(
            &[(System::Smt, rows([3.0, 4.0, 12.0])), (System::Etcd, rows([1.0, 4.0, 4.0]))].into(),
        );
        let judged: Vec<_> =
            table.rows()[1..].iter().map(|row| (row[1].as_str(), row[5].as_str())).collect();
        assert_eq!(judged, [("3.00", "MISSED"), ("3.00", "held"), ("3.00", "held, goal reached")]);
    }
}
