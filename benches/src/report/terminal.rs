//! The report on the terminal: one screen that answers, and further tables on request.

use super::summary;
use super::text::{Table, count, figure};
use crate::result::{Arrivals, Outcome, Verdict};

/// Longest line before it is broken between words.
const WIDTH: usize = 80;
/// Width of the column of labels.
const LABEL: usize = 9;

/// The answer: rate, latency, what has limited them and the checks. `plots` says where the plots
/// are, or how to get them.
#[must_use]
pub fn answer(run: &Outcome, plots: &str) -> String {
    let mut rows = Vec::from_iter(summary::warnings(run).into_iter().map(|text| ("warning", text)));
    if run.window_s > 0.0 {
        rows.extend([("run", summary::workload(run)), ("", run.mode.words().to_owned())]);
        rows.push(("rate", summary::headline(run)));
    }
    let counts = &run.counts;
    if let unpaid @ 1.. = counts.offered.saturating_sub(counts.r#final) {
        rows.push((
            "",
            format!("{} of {} payments did not become final", count(unpaid), count(counts.offered)),
        ));
    }
    let capacity = summary::capacity(run);
    if run.costs.is_some() || run.rate_within_p99.is_some() {
        rows.extend(
            capacity.rows().iter().filter(|row| !row.is_empty()).map(|row| ("", row.join(": "))),
        );
    }
    let latencies = &run.latency_ms;
    for (label, stage, found) in
        [("latency", "final", latencies.r#final), ("", "certified", latencies.certified)]
    {
        let text = found.map(|it| {
            format!("{stage} in {} ms (median), {} ms (p99)", figure(it.p50), figure(it.p99))
        });
        rows.extend(text.map(|text| (label, text)));
    }
    if run.arrivals == Arrivals::ClosedLoop {
        rows.push(("", "in a closed loop; --rate measures it at a given load".into()));
    }
    rows.extend(run.limit.iter().map(|limit| ("limit", limit.text.clone())));
    rows.extend(summary::special(run).into_iter().map(|text| ("also", text)));
    rows.extend([("checks", checks(run)), ("plots", plots.to_owned())]);
    let indent = format!("\n{:LABEL$}", "");
    let line = |(label, text): (&str, String)| {
        // The workload stays on one line, so that it can be quoted.
        let text = if label == "run" { text } else { fold(&text).replace('\n', &indent) };
        format!("{label:LABEL$}{text}\n")
    };
    rows.into_iter().map(line).collect()
}

/// The names of the checks, by verdict.
fn checks(run: &Outcome) -> String {
    let named = |(verdict, word)| {
        let found = run.checks.all().into_iter().filter(|(_, check)| check.verdict == verdict);
        let names = Vec::from_iter(found.map(|(name, _)| name));
        (!names.is_empty()).then(|| format!("{word}: {}", names.join(", ")))
    };
    let verdicts =
        [(Verdict::Fail, "FAILED"), (Verdict::NotMade, "not made"), (Verdict::Pass, "passed")];
    Vec::from_iter(verdicts.into_iter().filter_map(named)).join("; ")
}

/// The project's own [bounds](super::bounds), as far as this run can judge them.
#[must_use]
pub fn own_bounds(run: &Outcome) -> String {
    summary::bound_lines(run).text()
}

/// All other tables.
#[must_use]
pub fn tables(run: &Outcome) -> String {
    let mut parts =
        vec![format!("{}\n{}", summary::title(run), table(&summary::circumstances(run)))];
    parts.push(table(&summary::counts(run)));
    parts.push(table(&summary::latencies(run)));
    parts.push(table(&summary::costs(run)));
    parts.extend(summary::calibration(run).as_ref().map(table));
    let lists = [
        summary::stage_cpu(run),
        summary::processes(run),
        summary::threads(run),
        summary::sweep(run),
    ];
    parts.extend(lists.iter().filter(|list| list.rows().len() > 1).map(table));
    parts.push(table(&summary::checks(run)));
    parts.push(fold(&run.not_shown));
    parts.join("\n\n") + "\n"
}

fn table(table: &Table) -> String {
    table.text().trim_end().to_owned()
}

/// Breaks `text` into lines that fit beside a label.
fn fold(text: &str) -> String {
    let mut lines = vec![String::new()];
    for word in text.split_whitespace() {
        let length = |line: &str| line.chars().count();
        match lines.last_mut() {
            Some(line) if line.is_empty() => line.push_str(word),
            Some(line) if length(line).saturating_add(length(word)) < WIDTH - LABEL => {
                line.push(' ');
                line.push_str(word);
            }
            _ => lines.push(word.to_owned()),
        }
    }
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use super::super::sample;
    use super::*;

    /// The answer without its line breaks.
    fn text(run: &Outcome) -> String {
        Vec::from_iter(answer(run, "").split_whitespace()).join(" ")
    }

    #[test]
    fn the_answer_fits_a_screen_and_our_bounds_are_apart() {
        for mut run in [sample::one_shard(), sample::three_shards(), sample::capacity()] {
            run.limit = Some(super::super::limit::find(&run));
            let text = answer(&run, "--html");
            assert!(text.lines().count() < 24, "{text}");
            let mut folded = text.lines().filter(|line| !line.starts_with("run "));
            assert!(folded.all(|line| line.chars().count() <= WIDTH), "{text}");
            for part in ["payments a second", "(p99)", "Limited by", "passed: ", "--html"] {
                assert!(text.contains(part), "no '{part}' in\n{text}");
            }
            let all = text + &tables(&run) + &super::super::html::page(&run);
            assert!(all.contains("p99.9") && all.contains("does not show"), "{all}");
            assert!(!all.contains("what has to hold"), "{all}");
        }
        let bounds = own_bounds(&sample::one_shard());
        assert!(bounds.contains("held") && !bounds.contains("MISSED"), "{bounds}");
    }

    #[test]
    fn one_line_names_the_workload() {
        let line = |run: &Outcome| answer(run, "").lines().next().unwrap().to_owned();
        let mut run = sample::three_shards();
        run.parameters.extend(
            [("prices", "true"), ("accounts", "1000"), ("replicas", "4")]
                .map(|(name, value)| (name.to_owned(), value.to_owned())),
        );
        assert_eq!(
            line(&run),
            "run      4 seats, prices, 50 % crossing between 3 shards, 3,000 accounts, a burst of 60.0 s"
        );
        run.window_s = 300.0;
        run.parameters.insert("prices".into(), "false".into());
        assert!(line(&run).contains(" no prices, ") && line(&run).ends_with("sustained for 300 s"));
        run.window_s = 0.0;
        assert!(!text(&run).contains("payments a second"), "nothing was measured");
    }

    #[test]
    fn the_estimate_is_marked() {
        let text = text(&sample::capacity());
        for part in [
            "(closed loop): 10,460",
            "200 ms: 6,000",
            "ESTIMATE: the busiest thread is full at: 50,000",
            "checks: 3.00 ×",
        ] {
            assert!(text.contains(part), "no '{part}' in\n{text}");
        }
    }

    #[test]
    fn shards_are_not_added_up() {
        let run = sample::three_shards();
        let text = text(&run);
        assert!(text.contains("per shard, the mean of 3 shards that share this machine"), "{text}");
        let sum = run.rate_of_all();
        assert!(!text.contains(&super::super::text::figure(sum)), "{text}");
    }

    #[test]
    fn what_spoils_a_run_comes_first() {
        let mut run = sample::one_shard();
        run.complete = false;
        run.stopped = Some("stopped by Ctrl-C".into());
        run.generator_limited = true;
        let text = text(&run);
        assert!(text.starts_with("warning This run is not complete (stopped by Ctrl-C)"), "{text}");
        assert!(text.contains("warning The load generator has not kept up"), "{text}");
        assert!(!own_bounds(&run).contains("held"), "{text}");
    }

    #[test]
    fn sentences_are_folded() {
        let folded = fold(&"word ".repeat(60));
        assert!(
            folded.lines().count() == 5 && folded.lines().all(|line| line.chars().count() <= WIDTH),
            "{folded}"
        );
    }
}
