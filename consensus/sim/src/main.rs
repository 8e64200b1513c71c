//! `smt-sim`: run seeds of the simulator.

#![allow(
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    clippy::disallowed_methods,
    clippy::indexing_slicing,
    reason = "a tool around a test: it tells how long a run takes"
)]

mod modes;

use smt_consensus::planted::{ARE_BUILT_IN, Bug, plant};
use smt_sim::Options;
use smt_sim::run::{Totals, Verdict, simulate, sweep};
use smt_types::ShardAddress;
use std::collections::BTreeMap;
use std::process::ExitCode;
use std::time::Instant;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const USAGE: &str = "smt-sim: seeded simulation of whole networks, with faults, invariants and a \
                     demand for progress

  smt-sim [--seeds A..B] [--seconds N] [--threads N]   run seeds A to B (B not included; default \
                     0..200)
  smt-sim --seed N [--seconds N] [--trace]             run one seed; --trace prints the end of its \
                     event log
  smt-sim --hierarchy [H]                              cuts of 3^H shards with dead, lying and \
                     late replicas, round by round (default 3)
  --shards N        1, 3, 9 or 27 shards of three replicas; otherwise each seed draws three to \
                     nine replicas
  --liars N         a committee of nine with N Byzantine replicas, or one in each shard of --shards
  --fetch           pruning does not wait for late replicas, which fetch and adopt a later state
  --ids             replicas remember few request ids, and wallets and callers sign each many times
  --small           each seed draws small limits, committees of three, four or nine, and opponents \
                     without a script; one shard or three, unless --shards says
  --restart         a new genesis continues the network from a random moment, with lost stores or \
                     more shards
  --routed          districts of three shards, so that credits take two hops among 9 shards (the \
                     default) and three among 27
  --seats           every seed replaces seats; with --no-seats none does, and otherwise a third
  --siege           the adversary attacks from start to end, while oracles bound waits, memory \
and disk; each seed draws three to nine replicas, and one shard or three (8 s by default)
  --keep-going      runs all seeds, instead of stopping after five failures
  --planted NAME    with a known bug (not in a release build); succeeds if a seed catches it

Vacuous seeds (no fault injected, or fewer than 500 payments certified in 30 s; with --small, 30) \
                     do not count and are replaced by further ones.
A failure prints the seed, the invariant, what was seen, and the command that runs it again. Exit \
                     code 1 on failure.";

/// So many sieges must get a forgery of each kind accepted.
const SIEGES_FOR_ALL_FORGERIES: u64 = 2_000;

struct Arguments {
    first: u64,
    wanted: u64,
    single: bool,
    options: Options,
    threads: usize,
    failures_max: usize,
    planted: Option<String>,
}

fn arguments() -> Result<Option<Arguments>, String> {
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    let mut found = Arguments {
        first: 0,
        wanted: 200,
        single: false,
        options: Options::default(),
        threads,
        failures_max: 5,
        planted: None,
    };
    if std::env::args().any(|word| word == "--siege") {
        found.options = Options::siege();
    }
    let mut rest = std::env::args().skip(1);
    while let Some(flag) = rest.next() {
        if flag == "--help" || flag == "-h" {
            return Ok(None);
        }
        if flag == "--keep-going" {
            found.failures_max = usize::MAX;
            continue;
        }
        if switch(&mut found.options, &flag) {
            continue;
        }
        let value = rest.next().ok_or_else(|| format!("{flag} needs a value"))?;
        let number =
            || value.parse::<u64>().map_err(|_| format!("{flag}: {value} is not a number"));
        match flag.as_str() {
            "--seed" => (found.first, found.wanted, found.single) = (number()?, 1, true),
            "--seconds" => found.options.seconds = number()?.clamp(1, 3600),
            "--threads" => found.threads = number()?.clamp(1, 256) as usize,
            "--liars" => found.options.liars = number()?.min(9) as usize,
            "--shards" => {
                let level = (0..=3).find(|level| ShardAddress::count(*level).to_string() == value);
                found.options.level = Some(level.ok_or("--shards takes 1, 3, 9 or 27")?);
            }
            "--planted" => found.planted = Some(value),
            "--seeds" => {
                let (a, b) = value.split_once("..").ok_or("--seeds takes A..B")?;
                let a: u64 = a.parse().map_err(|_| "--seeds takes A..B")?;
                let b: u64 = b.parse().map_err(|_| "--seeds takes A..B")?;
                (found.first, found.wanted) =
                    (a, b.checked_sub(a).ok_or("--seeds A..B needs A ≤ B")?);
            }
            _ => return Err(format!("unknown argument {flag}; see --help")),
        }
    }
    Ok(Some(found))
}

/// Takes a flag without a value. Returns whether it is one.
fn switch(options: &mut Options, flag: &str) -> bool {
    match flag {
        "--trace" => options.trace = true,
        "--seats" | "--no-seats" => options.seats = Some(flag == "--seats"),
        "--small" => options.small = true,
        "--routed" => options.routed = true,
        "--restart" => options.restart = true,
        "--fetch" => options.fetch = true,
        "--ids" => options.ids = true,
        "--siege" => options.siege = true,
        _ => return false,
    }
    true
}

fn main() -> ExitCode {
    if let Some(done) = modes::other(&std::env::args().skip(1).collect::<Vec<_>>()) {
        return done.unwrap_or_else(|error| {
            eprintln!("smt-sim: {error}");
            ExitCode::from(2)
        });
    }
    let arguments = match arguments() {
        Ok(Some(arguments)) => arguments,
        Ok(None) => {
            println!("{USAGE}\n{}", modes::USAGE);
            return ExitCode::SUCCESS;
        }
        Err(error) => {
            eprintln!("smt-sim: {error}");
            return ExitCode::from(2);
        }
    };
    if let Some(name) = &arguments.planted {
        return planted(name, &arguments);
    }
    if arguments.single {
        return single(&arguments);
    }
    let started = Instant::now();
    let step = (arguments.wanted / 20).max(1);
    let totals = sweep(
        arguments.first,
        arguments.wanted,
        arguments.options,
        arguments.threads,
        arguments.failures_max,
        |outcome, totals| {
            if let Verdict::Failed(name, what) = &outcome.verdict {
                eprintln!(
                    "seed {} FAILED after {:.3} s: {name}: {what}",
                    outcome.seed, outcome.seconds
                );
                eprintln!("  again: {}", arguments.options.command(outcome.seed));
            }
            let done = totals.passed + totals.failed.len() as u64;
            if done.is_multiple_of(step) {
                eprintln!(
                    "{done} of {} seeds, {:.0} s",
                    arguments.wanted,
                    started.elapsed().as_secs_f64()
                );
            }
        },
    );
    summary(&totals, started);
    failures(&totals, arguments.options);
    let is_thorough = arguments.options.siege && totals.passed >= SIEGES_FOR_ALL_FORGERIES;
    if is_thorough && let unused @ [_, ..] = &totals.never_accepted()[..] {
        println!("FAILED: no honest replica has accepted a forgery of {unused:?}");
        return ExitCode::FAILURE;
    }
    if totals.failed.is_empty() && totals.passed >= arguments.wanted {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    }
}

fn single(arguments: &Arguments) -> ExitCode {
    let outcome = simulate(arguments.first, Options { digest: true, ..arguments.options });
    for line in &outcome.log {
        println!("{line}");
    }
    println!("seed {} after {:.3} s: {:?}", outcome.seed, outcome.seconds, outcome.verdict);
    println!("{:?}", outcome.counts);
    println!("effects {}", outcome.digest.unwrap_or_default());
    match outcome.verdict {
        Verdict::Passed => ExitCode::SUCCESS,
        Verdict::Vacuous => ExitCode::from(3),
        Verdict::Failed(..) => {
            println!("again: {}", arguments.options.command(outcome.seed));
            ExitCode::FAILURE
        }
    }
}

fn summary(totals: &Totals, started: Instant) {
    println!(
        "{} seeds passed, {} failed, {} vacuous {:?}; {:.0} s",
        totals.passed,
        totals.failed.len(),
        totals.vacuous.len(),
        totals.vacuous,
        started.elapsed().as_secs_f64()
    );
    println!(
        "{:.0} simulated seconds, {:.0} times real time; no cut for {} s at most (seed {})",
        totals.seconds,
        totals.seconds / started.elapsed().as_secs_f64(),
        totals.standstill.0,
        totals.standstill.1
    );
    println!("seeds by the size of their committees: {:?}", totals.committees);
    println!(
        "recovered within {} s after the end of faults (seed {})",
        totals.recovery.0, totals.recovery.1
    );
    println!(
        "{} payments certified, {} credited in another shard, {} contested slots voided, {} cuts, \
         {} steps",
        totals.certified, totals.credited, totals.voided, totals.cuts, totals.steps
    );
    println!("{} times a shard has passed a credit on", totals.relayed);
    println!("{} cursors of partners that were up to date have matched", totals.compared);
    let (operations, logs) = totals.operations;
    println!("{operations} operations on objects, {logs} logs that got another sequencer");
    println!(
        "{} payments and messages have reached objects, {} have found a shard full",
        totals.delivered, totals.overflowed
    );
    println!(
        "{} seats replaced, {} shards have changed their rules",
        totals.changes.0, totals.changes.1
    );
    println!("forgeries accepted: {:?}", totals.accepted);
    for (kind, count) in &totals.faults {
        println!("  {count:>10} {kind}");
    }
}

/// Lists the failing seeds by the invariant that they break.
fn failures(totals: &Totals, options: Options) {
    let mut groups: BTreeMap<&str, Vec<u64>> = BTreeMap::new();
    totals.failed.iter().for_each(|(seed, name, _)| groups.entry(name).or_default().push(*seed));
    for (name, mut seeds) in groups {
        seeds.sort_unstable();
        println!("{name}: {} seeds, first {:?}", seeds.len(), &seeds[..seeds.len().min(20)]);
        println!("  again: {}", options.command(seeds[0]));
    }
}

fn planted(name: &str, arguments: &Arguments) -> ExitCode {
    if !ARE_BUILT_IN {
        eprintln!("smt-sim: a release build contains no planted bugs; build it without --release");
        return ExitCode::from(2);
    }
    let Some(&bug) = Bug::ALL.iter().find(|bug| format!("{bug:?}") == name) else {
        eprintln!("smt-sim: no planted bug {name}; there are {:?}", Bug::ALL);
        return ExitCode::from(2);
    };
    plant(Some(bug));
    for seed in arguments.first..arguments.first + arguments.wanted {
        let outcome = simulate(seed, arguments.options);
        if let Verdict::Failed(invariant, what) = outcome.verdict {
            plant(None);
            let control = simulate(seed, arguments.options).verdict;
            plant(Some(bug));
            if matches!(control, Verdict::Failed(..)) {
                eprintln!("seed {seed} fails without the bug too: {control:?}");
                continue;
            }
            for line in &outcome.log {
                println!("{line}");
            }
            println!(
                "{name} is caught by seed {seed} after {:.3} s: {invariant}: {what}",
                outcome.seconds
            );
            return ExitCode::SUCCESS;
        }
    }
    eprintln!("{name} is not caught by {} seeds", arguments.wanted);
    ExitCode::FAILURE
}
