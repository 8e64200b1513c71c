//! The figures of a run in tables that the terminal and the page share, so that they cannot differ.

use super::bounds::{self, BoundVerdict};
use super::text::{Table, count, figure, mebibytes, or_dash, percent, whole};
use crate::load::options::Options;
use crate::result::{Arrivals, Latencies, Mode, Outcome, Percentiles, StageCpu, Verdict};
use smt_hostile::Tally;
use std::time::{Duration, UNIX_EPOCH};

/// The kind of run, for titles.
pub(super) fn title(run: &Outcome) -> String {
    let arrivals = match run.arrivals {
        Arrivals::OpenLoop => "open loop",
        Arrivals::ClosedLoop => "closed loop (latencies hide waiting)",
        Arrivals::FullBatches => "one full batch in flight",
    };
    format!("smt-bench tps: {}, {arrivals}", run.mode.words())
}

/// The workload in one line, which belongs beside any figure that is quoted.
pub(super) fn workload(run: &Outcome) -> String {
    let number = |name: &str| run.parameters.get(name)?.parse::<f64>().ok().filter(|it| *it > 0.0);
    let prices = |has: &String| if has == "true" { "prices" } else { "no prices" }.to_owned();
    let (shards, seconds) = (bounds::shards(run), figure(run.window_s));
    let crossing = 100.0 * number("cross_share").unwrap_or(0.0);
    let parts = [
        bounds::replicas(run).map(|seats| format!("{seats} seats")),
        run.parameters.get("prices").map(prices),
        (shards > 1).then(|| format!("{crossing:.0} % crossing between {shards} shards")),
        number("accounts").map(|each| format!("{} accounts", whole(each * shards as f64))),
        number("hot_share").map(|share| format!("{:.0} % to hot accounts", 100.0 * share)),
        number("id_age").map(|age| format!("ids {} s old", whole(age))),
        Some(match is_sustained(run) {
            true => format!("sustained for {seconds} s"),
            false => format!("a burst of {seconds} s"),
        }),
    ];
    Vec::from_iter(parts.into_iter().flatten()).join(", ")
}

fn is_sustained(run: &Outcome) -> bool {
    run.window_s >= Options::SUSTAINED.as_secs_f64()
}

/// The throughput in one sentence, with what it is a rate of.
pub(super) fn headline(run: &Outcome) -> String {
    let rate = format!("{} {}", figure(run.rate()), run.stage().name());
    let payments = match bounds::shards(run) {
        1 => format!("{rate} payments a second, one shard"),
        shards if run.mode == Mode::Endpoints => {
            let all = figure(run.rate_of_all());
            format!("{rate} payments a second per shard, and {all} in all {shards} shards")
        }
        shards => format!(
            "{rate} payments a second per shard, the mean of {shards} shards that share \
             this machine; that is no figure of a network"
        ),
    };
    let calls = run.calls.as_ref().map(|calls| {
        format!(
            "; beside them {} calls a second, of {} offered",
            figure(calls.per_second),
            figure(calls.offered_per_second)
        )
    });
    let part = run
        .parameters
        .get("part")
        .map(|part| format!(" (only part {part}; `smt-bench merge` adds the others)"));
    payments + &calls.unwrap_or_default() + &part.unwrap_or_default()
}

/// What a shard can carry, as far as the run has measured it.
pub(super) fn capacity(run: &Outcome) -> Table {
    let mut table = Table::new(&[]).of_words();
    let mut row = |name: &str, value: Option<f64>, unit: &str| {
        value.into_iter().for_each(|value| table.row([name, &format!("{} {unit}", figure(value))]));
    };
    let (costs, rate) = (run.costs.clone().unwrap_or_default(), "payments a second and shard");
    let highest = if is_sustained(run) { "sustained rate" } else { "rate in a burst" };
    let capacity = bounds::is_capacity(run).then(|| run.rate());
    row(&format!("highest {highest} (closed loop)"), capacity, rate);
    let bound = run.parameters.get("p99_bound").map_or("?", |bound| bound.trim_end_matches(".0"));
    row(&format!("highest rate with a p99 of at most {bound} ms"), run.rate_within_p99, rate);
    let (thread, thread_us) = (costs.busiest_thread.unwrap_or_default(), costs.busiest_thread_us);
    let unit = format!("{rate} ({thread}, {} µs each)", or_dash(thread_us, figure));
    row("ESTIMATE: the busiest thread is full at", thread_us.map(|us| 1e6 / us), &unit);
    row("CPU time of a batch, all replicas", costs.batch_cpu_us, "µs");
    row("CPU time of a payment in full batches", costs.payment_cpu_us, "µs");
    let checks = format!(
        "the same over {} signature checks",
        or_dash(bounds::replicas(run), |count| count.to_string())
    );
    row(&checks, costs.payment_over_signature_checks, "×");
    table
}

/// Share of the machine from which on neighbours' part is worth a warning.
const STOLEN: f64 = 0.02;

/// What neighbours took of this machine's cores in the window: the mean second and the worst;
/// `None` where the kernel does not tell.
fn stolen(run: &Outcome) -> Option<(f64, f64)> {
    let cores = f64::from(run.machine.cores.max(1));
    let window =
        run.seconds.iter().filter(|second| second.at_s >= 0 && (second.at_s as f64) < run.window_s);
    let shares: Vec<f64> = window.filter_map(|second| Some(second.stolen_cores? / cores)).collect();
    let worst = shares.iter().copied().reduce(f64::max)?;
    Some((shares.iter().sum::<f64>() / shares.len() as f64, worst))
}

/// What a reader has to know before any figure; empty if there is nothing.
pub(super) fn warnings(run: &Outcome) -> Vec<String> {
    let mut warnings = Vec::new();
    if !run.complete {
        let why = run.stopped.as_deref().unwrap_or("no reason is given");
        warnings.push(format!(
            "This run is not complete ({why}): its figures are good for nothing but finding out \
             why."
        ));
    }
    for (name, check) in run.checks.all() {
        if check.verdict == Verdict::Fail {
            warnings.push(format!("The check '{name}' failed: {}", check.text));
        }
    }
    for (kind, number) in run.calls.iter().flat_map(|calls| &calls.failed) {
        warnings.push(format!("{} calls have failed with `{kind}`.", count(*number)));
    }
    if run.generator_limited {
        let why = &run.generator_reason;
        warnings.push(format!(
            "The load generator has not kept up ({why}): throughput is a lower bound, latency is \
             too high."
        ));
    }
    if let Some((mean, _)) = stolen(run).filter(|(mean, _)| *mean >= STOLEN) {
        let mean = percent(mean);
        warnings.push(format!(
            "Other virtual machines took {mean} of the cores: latencies are too high."
        ));
    }
    if run.parameters.get("node_version").is_some_and(|version| version.contains("debug build")) {
        warnings.push("This is a development build, which is much slower than a release.".into());
    }
    if run.commit.ends_with("+dirty") || run.commit == "unknown" {
        warnings.push(format!(
            "The code is not that of a commit ({}): nobody can repeat this run.",
            run.commit
        ));
    }
    warnings
}

/// Where, when and with what.
pub(super) fn circumstances(run: &Outcome) -> Table {
    let machine = &run.machine;
    let mut table = Table::new(&[]).of_words();
    let started =
        UNIX_EPOCH.checked_add(Duration::from_secs(run.started_unix_s.min(u32::MAX.into())));
    let started = or_dash(started, |time| humantime::format_rfc3339_seconds(time).to_string());
    table.row(["run", &format!("{started}, window of {} s", figure(run.window_s))]);
    table.row(["code", &run.commit]);
    let memory = mebibytes(machine.memory_bytes);
    let described =
        format!("{}, {} cores, {memory}, {}", machine.cpu, machine.cores, machine.kernel);
    if run.mode == Mode::Endpoints {
        table.row(["generator's machine", &described]);
    } else {
        table.row(["machine", &described]);
        table.row(["instructions", &machine.simd]);
        table.row(["state on", &machine.file_system]);
        table.row(["sync option", &run.sync]);
    }
    if run.mode == Mode::Namespaces {
        let of = |name: &str| run.parameters.get(name).map_or("?", String::as_str);
        let links = format!(
            "{} ms one way, up to {} ms more, {} of packets lost, by benches/shaper, not tc netem",
            of("delay_ms"),
            of("jitter_ms"),
            of("loss")
        );
        table.row(["links", &links]);
        table.row(["packets, whole run", of("packets")]);
    }
    let signed = if run.generator.pre_signed {
        "all payments signed first"
    } else {
        "some or all signed under load"
    };
    table.row(["generator", &format!("{}, {signed}", run.generator.placed)]);
    table
}

/// What became of all payments.
pub(super) fn counts(run: &Outcome) -> Table {
    let counts = &run.counts;
    let mut table = Table::new(&["payments", "number", "of offered"]);
    let mut row = |name: &str, number: u64| {
        let share = if counts.offered > 0 {
            percent(number as f64 / counts.offered as f64)
        } else {
            "–".into()
        };
        table.row([name.to_owned(), count(number), share]);
    };
    row("offered", counts.offered);
    row("= final", counts.r#final);
    row("+ rejected", counts.rejected_total());
    row("+ expired (never taken)", counts.expired);
    row("+ timed out", counts.timed_out);
    row("+ in flight at the end", counts.in_flight_at_end);
    row("certified", counts.certified);
    row("snapshotted", counts.snapshotted);
    if counts.cross_shard > 0 {
        row("to another shard", counts.cross_shard);
        row("credited there", counts.credited);
    }
    row("sent again", counts.resent);
    for (kind, number) in &counts.rejected {
        row(&format!("rejected: {kind}"), *number);
    }
    for (kind, number) in &counts.refusals {
        row(&format!("refused for now: {kind}"), *number);
    }
    table
}

/// Latencies by stage.
pub(super) fn latencies(run: &Outcome) -> Table {
    let mut table =
        Table::new(&["latency, ms", "p50", "p90", "p99", "p99.9", "max", "mean", "number"]);
    let mut row = |name: String, found: Option<Percentiles>| {
        let Some(found) = found else { return };
        let figures =
            [found.p50, found.p90, found.p99, found.p999, found.max, found.mean].map(figure);
        table.row([name].into_iter().chain(figures).chain([count(found.count)]));
    };
    for (kind, latencies) in [
        ("", Some(&run.latency_ms)),
        (", same shard", run.latency_same_shard_ms.as_ref()),
        (", cross-shard", run.latency_cross_shard_ms.as_ref()),
    ] {
        latencies
            .into_iter()
            .flat_map(stages)
            .for_each(|(stage, found)| row(format!("{stage}{kind}"), found));
    }
    row("calls of the object".into(), run.calls.as_ref().and_then(|calls| calls.latency_ms));
    table
}

/// A run's stages, in the order in which a payment passes them.
pub(super) fn stages(latencies: &Latencies) -> [(&'static str, Option<Percentiles>); 4] {
    [
        ("certified", latencies.certified),
        ("final", latencies.r#final),
        ("snapshotted", latencies.snapshotted),
        ("credited", latencies.credited),
    ]
}

/// What a payment costs.
pub(super) fn costs(run: &Outcome) -> Table {
    let mut table = Table::new(&[]).of_words();
    let us = |cpu: Option<f64>| or_dash(cpu, |cpu| format!("{} µs", figure(cpu)));
    table.row(["CPU per payment at this load, all replicas", &us(run.replica_cpu_us_per_payment)]);
    table.row(["CPU per payment, load generator", &us(run.generator_cpu_us_per_payment)]);
    table.row(["syncs per payment and replica", &or_dash(run.fsyncs_per_payment, figure)]);
    let bytes = or_dash(run.bytes_written_per_payment, |bytes| format!("{} B", figure(bytes)));
    table.row(["written per payment and replica", &bytes]);
    table.row(["batches held back", &or_dash(run.holds, count)]);
    table.row(["slots with two payments", &or_dash(run.conflicts, count)]);
    let generator = &run.generator;
    let lag =
        [generator.lag_p50_ms, generator.lag_p99_ms, generator.lag_max_ms].map(figure).join(" / ");
    table.row(["sent behind schedule, ms", &format!("{lag} (p50 / p99 / max)")]);
    let busy = or_dash(generator.busiest_thread, percent);
    let waited = percent(generator.socket_wait);
    table.row([
        "load generator",
        &format!("busiest thread {busy} of a core, waited for sockets {waited} of the time"),
    ]);
    let taken = or_dash(stolen(run), |(mean, worst)| {
        format!("{} of all cores, {} in the worst second", percent(mean), percent(worst))
    });
    table.row(["taken by the machine's neighbours", &taken]);
    table
}

/// The machine's primitives beside the run.
pub(super) fn calibration(run: &Outcome) -> Option<Table> {
    let calibration = run.calibration.as_ref()?;
    let (before, after) = (&calibration.before, calibration.after.as_ref());
    let mut table = Table::new(&["the machine's primitives", "before", "after"]);
    let mut row = |name: &str, of: fn(&crate::result::Primitives) -> f64| {
        table.row([name.to_owned(), figure(of(before)), or_dash(after, |after| figure(of(after)))]);
    };
    row("ed25519, batches of 1,024, checks per CPU-second", |primitives| {
        primitives.ed25519_batch_per_cpu_second
    });
    row("BLAKE3 of 1 MiB, one thread, GB/s", |primitives| primitives.blake3_gb_per_second);
    row("fdatasync after 4 KiB, p50 ms", |primitives| primitives.fdatasync_p50_ms);
    row("fdatasync after 4 KiB, p99 ms", |primitives| primitives.fdatasync_p99_ms);
    Some(table)
}

/// CPU of the replicas by stage: in full batches if those were measured, and then with the time of
/// a payment.
pub(super) fn stage_shares(run: &Outcome) -> (&[StageCpu], Option<f64>) {
    run.costs.as_ref().map_or((&run.stages, None), |costs| (&costs.stages, costs.payment_cpu_us))
}

/// The same as a table.
pub(super) fn stage_cpu(run: &Outcome) -> Table {
    let mut table =
        Table::new(&["stage of all replicas", "CPU s", "share", "µs per payment in full batches"]);
    let (stages, payment_us) = stage_shares(run);
    for stage in stages {
        let each = payment_us.map(|cpu| cpu * stage.share);
        table.row([
            stage.name.clone(),
            figure(stage.cpu_s),
            percent(stage.share),
            or_dash(each, figure),
        ]);
    }
    table
}

/// Every process.
pub(super) fn processes(run: &Outcome) -> Table {
    let mut table =
        Table::new(&["process", "CPU s", "cores", "memory, start", "memory, end", "written"]);
    for process in &run.processes {
        table.row([
            process.name.clone(),
            figure(process.cpu_s),
            figure(process.cores),
            mebibytes(process.rss_start_bytes),
            mebibytes(process.rss_end_bytes),
            or_dash(process.bytes_written, mebibytes),
        ]);
    }
    table
}

/// The busiest thread of each process with replicas.
pub(super) fn threads(run: &Outcome) -> Table {
    let mut table = Table::new(&["process", "busiest thread", "share of a core"]);
    for busiest in &run.busiest_threads {
        table.row([&busiest.process, &busiest.thread, &percent(busiest.cores)]);
    }
    let all = bounds::replicas(run).unwrap_or(0).saturating_mul(bounds::shards(run));
    if run.mode == Mode::Endpoints && run.busiest_threads.len() < all {
        let unread = format!("{} of {all} replicas", all.saturating_sub(run.busiest_threads.len()));
        table.row([unread.as_str(), "not read: rate-limited, unreachable or not listed", "–"]);
    }
    table
}

/// The rates tried.
pub(super) fn sweep(run: &Outcome) -> Table {
    let mut table = Table::new(&[
        "offered/s and shard",
        &format!("{}/s", run.stage().name()),
        "p50 ms",
        "p99 ms",
        "backlog grew by",
        "verdict",
    ]);
    for point in &run.sweep {
        let limited = if point.generator_limited { ", generator at its limit" } else { "" };
        let verdict =
            if point.held { "held".to_owned() } else { format!("not held: {}", point.reason) };
        table.row([
            figure(point.rate),
            figure(point.per_second),
            figure(point.p50_ms),
            figure(point.p99_ms),
            point.backlog_growth.to_string(),
            verdict + limited,
        ]);
    }
    table
}

/// The checks after the run.
pub(super) fn checks(run: &Outcome) -> Table {
    let mut table = Table::new(&["check", "verdict", "what was compared"]).of_words();
    for (name, check) in run.checks.all() {
        let verdict = match check.verdict {
            Verdict::Pass => "pass",
            Verdict::Fail => "FAILED",
            Verdict::NotMade => "not made",
        };
        table.row([name, verdict, &check.text]);
    }
    table
}

/// The bounds that this run can judge.
pub(super) fn bound_lines(run: &Outcome) -> Table {
    let mut table = Table::new(&["what has to hold", "bound", "this run", "verdict"]).of_words();
    for line in bounds::judge(run) {
        let limited = run.generator_limited && line.of_load && line.verdict == BoundVerdict::Missed;
        let verdict = if limited {
            format!("{} (generator at its limit)", line.verdict.words())
        } else {
            line.verdict.words().into()
        };
        table.row([line.what.to_owned(), line.bound, line.measured, verdict]);
    }
    table
}

/// Overload and long run, in sentences.
pub(super) fn special(run: &Outcome) -> Vec<String> {
    let stage = run.stage().name();
    let overload = run.overload.as_ref().map(|overload| {
        let recovered = overload.recovered_after_s.map_or_else(
            || "it did not recover".to_owned(),
            |seconds| format!("it recovered {} s after the overload ended", figure(seconds)),
        );
        format!(
            "Overload: {} times the maximum of {} payments a second and shard was offered; {} \
             were {stage} ({} of the maximum), {} entries were refused for now; {recovered}.",
            figure(overload.factor),
            figure(overload.maximum_per_second),
            figure(overload.per_second),
            percent(overload.ratio),
            count(overload.refused)
        )
    });
    let soak = run.soak.as_ref().map(|soak| {
        let memory = |bytes: Option<u64>| or_dash(bytes, mebibytes);
        format!(
            "Long run of {} s, first fifth and last fifth: {stage} p99 {} and {} ms, in flight \
             {} and {} (medians), memory of all replicas {} and {}.",
            figure(soak.duration_s),
            figure(soak.p99_first_ms),
            figure(soak.p99_last_ms),
            figure(soak.in_flight_first),
            figure(soak.in_flight_last),
            memory(soak.rss_first_bytes),
            memory(soak.rss_last_bytes)
        )
    });
    let flood = run.flood.as_ref().map(|flood| {
        let Tally { frames, connections, refused, ended, .. } = flood.harm;
        format!(
            "Beside a hostile peer: {} payments a second and shard were {stage} ({} of those \
             without it), with a p99 of {} ms; it sent {} frames over {} connections, {} of them \
             ended by replicas, and got none {} times.",
            figure(flood.per_second),
            percent(flood.ratio),
            or_dash(flood.p99_ms, figure),
            count(frames),
            count(connections),
            count(ended),
            count(refused)
        )
    });
    let prover = run.prover.as_ref().map(|beside| {
        format!(
            "Beside a prover, which made {} proofs: {} payments a second and shard were \
             {stage}, with p99 {} ms instead of {}; without it replicas and load generator used \
             {} cores.",
            count(beside.proofs),
            figure(beside.per_second),
            figure(beside.p99_ms),
            figure(beside.p99_without_ms),
            figure(beside.cores_without)
        )
    });
    overload.into_iter().chain(soak).chain(flood).chain(prover).collect()
}
