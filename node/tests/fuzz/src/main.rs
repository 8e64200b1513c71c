//! `smt-fuzz`: runs fuzz targets for a given time. `scripts/fuzz` starts it.
#![allow(
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    reason = "sums of a report"
)]

use clap::Parser;
use smt_fuzz::programs::{self, Measured, Meter, RATIO_MAX};
use smt_fuzz::session::{Session, TIME_MAX, check};
use smt_fuzz::{TARGETS, Target, corpus, seeds};
use std::panic::catch_unwind;
use std::process::ExitCode;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

/// The target that measures valid programs. It runs alone, and only when it is named.
const PROGRAMS: &str = "programs";

/// Alter valid inputs of every decoder of untrusted bytes. None may panic, take more memory than
/// its input justifies, or run too long.
#[derive(Parser)]
struct Cli {
    /// Targets; all without any
    targets: Vec<String>,
    /// Minutes for all targets together
    #[arg(long, default_value_t = 1)]
    minutes: u64,
    /// Seed of the random programs of the target `programs`
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Run this one input of the one target named, in hex; for `programs`, the name or number of a
    /// case
    #[arg(long, value_name = "HEX")]
    input: Option<String>,
    /// List the targets
    #[arg(long)]
    list: bool,
    /// Write the valid inputs of the corpora anew, after a format has changed
    #[arg(long)]
    write_corpus: bool,
}

fn main() -> ExitCode {
    let cli = Cli::parse();
    if cli.targets == [PROGRAMS] {
        return measure(&cli);
    }
    if let Some(unknown) =
        cli.targets.iter().find(|name| TARGETS.iter().all(|target| target.name != **name))
    {
        eprintln!("smt-fuzz: no target {unknown}; --list shows all");
        return ExitCode::from(2);
    }
    let wanted = TARGETS.iter().filter(|target| {
        cli.targets.is_empty() || cli.targets.iter().any(|name| name == target.name)
    });
    let wanted: Vec<&'static Target> = wanted.collect();
    if cli.list {
        wanted.iter().for_each(|target| println!("{:<16} {}", target.name, target.about));
        println!(
            "{PROGRAMS:<16} valid programs: their time for a unit of fuel, and their memory. Only \
             when named alone"
        );
        return ExitCode::SUCCESS;
    }
    if cli.write_corpus {
        wanted.iter().for_each(|target| corpus::write(target.name, &seeds::of(target.name)));
        return ExitCode::SUCCESS;
    }
    if let Some(input) = &cli.input {
        return one(&wanted, input);
    }
    run(&wanted, Duration::from_secs(cli.minutes * 60))
}

/// The cases that are written by hand, and then random programs for `--minutes`.
fn measure(cli: &Cli) -> ExitCode {
    let meter = Meter::default();
    let plain = (0..20).map(|_| meter.plain_ns()).fold(f64::MAX, f64::min);
    println!(
        "the plain loop counts as {plain:.2} ns a fuel, so the bound of {RATIO_MAX}× is {:.1} ns \
         here",
        plain * RATIO_MAX
    );
    let mut broken = 0;
    for name in cli.input.clone().map_or_else(|| programs::written().collect(), |name| vec![name]) {
        let Some(measured) = meter.measure(&name) else {
            eprintln!("smt-fuzz: no case {name}");
            return ExitCode::from(2);
        };
        println!("{measured}");
        broken += usize::from(!measured.is_bounded());
    }
    if cli.input.is_none() {
        let started = Instant::now();
        let has_time = |_: &u64| started.elapsed() < Duration::from_secs(cli.minutes * 60);
        let seeds = (0..).map(|number| cli.seed << 32 | number).take_while(has_time);
        let all = seeds.filter_map(|seed| meter.measure(&seed.to_string()));
        let all: Vec<Measured> = all.collect();
        for measured in all.iter().filter(|measured| !measured.is_bounded()) {
            println!("{measured}");
            broken += 1;
        }
        let worked = all.iter().filter(|measured| measured.has_worked()).count();
        println!(
            "{} random programs, of which {worked} used at least half of their fuel. The slowest, \
             and the largest:",
            all.len()
        );
        let most = |of: fn(&Measured) -> f64| {
            all.iter().max_by(|one, other| of(one).total_cmp(&of(other)))
        };
        for measured in [most(|measured| measured.ratios[1]), most(|measured| measured.memory[0])]
            .into_iter()
            .flatten()
        {
            println!("{measured}");
        }
    }
    println!("{broken} broken");
    if broken == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn one(wanted: &[&'static Target], input: &str) -> ExitCode {
    let ([target], Ok(input)) = (wanted, hex::decode(input)) else {
        eprintln!("smt-fuzz: --input wants hex, and one target");
        return ExitCode::from(2);
    };
    // The first run builds the state that targets share, and shows a panic where it happens.
    println!("{:?}", (target.read)(&input));
    drop(check(target, &input, TIME_MAX));
    ExitCode::SUCCESS
}

/// Divides the targets among the cores, and each core's `time` among its targets.
fn run(wanted: &[&'static Target], time: Duration) -> ExitCode {
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let broken = AtomicUsize::new(0);
    let search = |targets: &[&'static Target]| {
        for target in targets {
            let outcome = catch_unwind(|| {
                let mut session = Session::new(target, TIME_MAX);
                session.mutate(usize::MAX, time / targets.len() as u32);
                format!("{} inputs, {} kinds of answer", session.runs, session.answers.len())
            });
            broken.fetch_add(usize::from(outcome.is_err()), Ordering::Relaxed);
            println!("{:<16} {}", target.name, outcome.as_deref().unwrap_or("BROKEN"));
        }
    };
    std::thread::scope(|scope| {
        for targets in wanted.chunks(wanted.len().div_ceil(cores)) {
            scope.spawn(|| search(targets));
        }
    });
    let broken = broken.into_inner();
    println!("{broken} targets broken");
    if broken == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
