//! `smt-fuzz`: runs fuzz targets for a given time. `scripts/fuzz` starts it.
#![allow(
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    reason = "sums of a report"
)]

use clap::Parser;
use smt_fuzz::programs::{self, Measured, Meter, RATIO_MAX};
use smt_fuzz::session::{Session, TIME_MAX};
use smt_fuzz::{TARGETS, Target, corpus, seeds};
use std::collections::VecDeque;
use std::process::ExitCode;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

/// Longest time for a target before the next one runs.
const TURN: Duration = Duration::from_secs(5);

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
    /// The same seed alters in the same ways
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
    run(&wanted, cli.seed, Duration::from_secs(cli.minutes * 60))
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
    println!("{:?}", (target.read)(&input));
    match Session::new(target, vec![input], 0, TIME_MAX) {
        Ok(session) => println!("{:?}", session.tally),
        Err(broken) => {
            println!("{broken}");
            return ExitCode::FAILURE;
        }
    }
    ExitCode::SUCCESS
}

/// All targets in turn, on all cores, until the time is over or something breaks.
fn run(wanted: &[&'static Target], seed: u64, time: Duration) -> ExitCode {
    let waiting: Mutex<VecDeque<Session>> = Mutex::default();
    let broken = Mutex::new(Vec::new());
    let lock = |message| broken.lock().unwrap_or_else(PoisonError::into_inner).push(message);
    for target in wanted {
        match Session::new(target, corpus::read(target.name), seed, TIME_MAX) {
            Ok(session) => {
                waiting.lock().unwrap_or_else(PoisonError::into_inner).push_back(session)
            }
            Err(error) => lock(error.to_string()),
        }
    }
    let cores = std::thread::available_parallelism().map_or(1, usize::from).min(wanted.len());
    // Even a short run comes to all of them, twice.
    let turn = TURN.min(time * cores as u32 / (2 * wanted.len() as u32));
    let started = Instant::now();
    std::thread::scope(|scope| {
        for _ in 0..cores {
            scope.spawn(|| {
                while started.elapsed() < time {
                    let Some(mut session) =
                        waiting.lock().unwrap_or_else(PoisonError::into_inner).pop_front()
                    else {
                        return;
                    };
                    let begun = Instant::now();
                    let mut outcome = Ok(());
                    while outcome.is_ok() && begun.elapsed() < turn && started.elapsed() < time {
                        outcome = session.step();
                    }
                    // One that is broken stays so: the others go on.
                    match outcome {
                        Ok(()) => waiting
                            .lock()
                            .unwrap_or_else(PoisonError::into_inner)
                            .push_back(session),
                        Err(error) => lock(error.to_string()),
                    }
                }
            });
        }
    });
    let mut sessions: Vec<Session> =
        waiting.into_inner().unwrap_or_else(PoisonError::into_inner).into();
    sessions.sort_by_key(|session| session.target.name);
    println!("seed {seed}, {} s on {cores} cores", started.elapsed().as_secs());
    println!(
        "| target | inputs | taken | answers | slowest, ms | most held, KiB |\n| --- | --- | --- \
         | --- | --- | --- |"
    );
    for session in &sessions {
        let (tally, answers) = (session.tally, session.answers());
        let (slowest, held) = (tally.slowest.as_secs_f64() * 1e3, tally.held >> 10);
        println!(
            "| {} | {} | {} | {answers} | {slowest:.1} | {held} |",
            session.target.name, tally.runs, tally.taken
        );
    }
    let broken = broken.into_inner().unwrap_or_else(PoisonError::into_inner);
    broken.iter().for_each(|text| println!("BROKEN {text}"));
    println!(
        "{} inputs, {} targets broken",
        sessions.iter().map(|session| session.tally.runs).sum::<u64>(),
        broken.len()
    );
    if broken.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
