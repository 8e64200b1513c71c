//! Commands other than running seeds: the searches, and the tables of the hierarchy. A search
//! prints what it has covered and how to replay a failure.

use smt_sim::closing::{SCENES, Scene};
use smt_sim::describe::brief;
use smt_sim::hierarchy::{print, scale};
use smt_sim::order::{Bounds, search};
use smt_sim::slots::{self, Space, Start};
use smt_sim::survivors;
use smt_sim::twins::{self, Net};
use std::process::ExitCode;
use std::time::Instant;

pub(crate) const USAGE: &str = "
  smt-sim twins     forks by replicas whose key runs twice: all 8^7 partition schedules of a triad \
                                with one twin, 2^21 random
                    ones of nine with two twins, 2^18 of nine with five
  smt-sim twins one-way [SCHEDULE]       the triad again, with loss in one direction: how many \
                                forks leave no evidence
  smt-sim twins SIZE TWINS SCHEDULE      plays one schedule, as a failure prints it (numbers with \
                                dots)
  smt-sim slots     contested slots of three replicas under every schedule of the two spaces, for \
                                one slot and for two; then 1,000
                    random schedules of nine
  smt-sim slots short                    two rounds instead of three, and 100 schedules of nine
  smt-sim slots SEED                     plays one random schedule of nine
  smt-sim closing [N]                    changes of seats and rules under every schedule with one \
                                trouble, and every N-th with two
                    (default 1009; in larger networks every 10 N-th)
  smt-sim closing SCENE [HOP:TROUBLE]... plays one schedule, as a failure prints it
  smt-sim order     the ordered log under every schedule within larger bounds than the tests have: \
                                three replicas, and four of which one lies
  smt-sim order ENTRIES CUTS REPORTS [LIAR]
                    within these bounds (REPORTS: of a replica, for one cut); with LIAR, replica 0 \
                                to 3 of four lies. 0 is the sequencer
  smt-sim scale H   the traffic of the hierarchy for up to 3^H shards, healthy and with dead and \
                                lying parts, beside its formula
  smt-sim survivors [A..B]               seeds in which replicas never come back, and the others \
                                must go on (default 0..20000)
  smt-sim survivors SEED                 one of them";

/// Random schedules of nine replicas with two twins.
const MANY: u64 = 1 << 21;

/// Searches of the ordered log: three replicas, then four of which the sequencer or its successor
/// lies.
const ORDER: [Bounds; 5] = [
    Bounds::new(None, 2, 2, 1),
    Bounds::new(None, 2, 1, 2),
    Bounds::new(None, 3, 1, 1),
    Bounds::new(Some(0), 1, 1, 2),
    Bounds::new(Some(1), 2, 1, 1),
];

/// Does what the arguments name, if it is one of these.
pub(crate) fn other(arguments: &[String]) -> Option<Result<ExitCode, String>> {
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    match arguments.as_slice() {
        ["--hierarchy"] => Some(hierarchy("3", print::print)),
        ["--hierarchy", level, ..] => Some(hierarchy(level, print::print)),
        ["scale", level] => Some(hierarchy(level, scale::print)),
        ["twins"] => Some(Ok(all_twins())),
        ["twins", "one-way"] => Some(Ok(one_way())),
        ["twins", "one-way", schedule] => Some(one_twins("3", "1", schedule, true)),
        ["twins", size, twins, schedule] => Some(one_twins(size, twins, schedule, false)),
        ["slots"] => Some(Ok(all_slots(3, 1_000))),
        ["slots", "short"] => Some(Ok(all_slots(2, 100))),
        ["slots", seed] => Some(one_slots(seed)),
        ["closing"] => Some(Ok(all_closings(1_009))),
        ["closing", stride] if Scene::named(stride).is_none() => {
            Some(number(stride).map(all_closings))
        }
        ["closing", scene, schedule @ ..] => Some(one_closing(scene, schedule)),
        ["order"] => Some(Ok(all_order(&ORDER))),
        ["order", "--help"] => {
            println!("{USAGE}");
            Some(Ok(ExitCode::SUCCESS))
        }
        ["order", bounds @ ..] => Some(one_order(bounds)),
        ["survivors"] => Some(all_survivors("0..20000")),
        ["survivors", seeds] => Some(all_survivors(seeds)),
        _ => None,
    }
}

fn all_survivors(seeds: &str) -> Result<ExitCode, String> {
    let (first, end) = match seeds.split_once("..") {
        Some((first, end)) => (number(first)?, number(end)?),
        None => (number(seeds)?, number(seeds)? + 1),
    };
    let started = Instant::now();
    let failed = survivors::sweep(first..end, |seed, what| {
        println!("FAILED: smt-sim survivors {seed}: {what}")
    });
    println!(
        "{failed} of {} seeds failed, {:.0} s",
        end.saturating_sub(first),
        started.elapsed().as_secs_f64()
    );
    Ok(if failed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn hierarchy(level: &str, print: fn(u8, u64)) -> Result<ExitCode, String> {
    match level.parse().map_err(|_| format!("{level} is not a level"))? {
        level @ 1..=9 => print(level, 1),
        _ => return Err("levels are 1 to 9".to_owned()),
    }
    Ok(ExitCode::SUCCESS)
}

fn number(text: &str) -> Result<u64, String> {
    text.parse().map_err(|_| format!("{text} is not a number"))
}

fn dotted(schedule: &[u32]) -> String {
    schedule.iter().map(u32::to_string).collect::<Vec<_>>().join(".")
}

fn tell_twins(size: usize, twins: usize, found: &twins::Found, started: Instant) -> bool {
    let seconds = started.elapsed().as_secs_f64();
    println!(
        "{size} replicas, {twins} of them twice: {} schedules ({} rounds played, {seconds:.0} s), \
         {} decide, {} fork",
        found.schedules, found.rounds, found.decided, found.forks
    );
    for (named, forks) in &found.named {
        println!("  {forks:>10} forks with evidence against {named}");
    }
    for schedule in &found.failed {
        println!("  FAILED: smt-sim twins {size} {twins} {}", dotted(schedule));
    }
    found.failed.is_empty()
}

fn all_twins() -> ExitCode {
    let started = Instant::now();
    let mut found = twins::Found::default();
    let net = Net::new(3, 1);
    for first in 0..8 {
        found.add(twins::every(&net, 7, &[first]));
        eprintln!(
            "{} of 2097152 schedules, {:.0} s",
            found.schedules,
            started.elapsed().as_secs_f64()
        );
    }
    let mut good = tell_twins(3, 1, &found, started) && found.forks > 0;
    for (twins, wanted) in [(2, MANY), (5, MANY >> 3)] {
        let started = Instant::now();
        let net = Net::new(9, twins);
        let mut found = twins::Found::default();
        for part in 0..16 {
            found.add(twins::some(&net, 7, wanted / 16, 8, part));
            eprintln!(
                "{} of {wanted} schedules, {:.0} s",
                found.schedules,
                started.elapsed().as_secs_f64()
            );
        }
        // Two twins are within what a committee of nine bears; five are not, though chance hardly
        // ever draws a fork.
        good &= tell_twins(9, twins, &found, started) && (found.forks == 0 || twins > 2);
    }
    if good { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Partitions cut both ways: whoever helps a node to decide hears of it, decides too, and signs the
/// header. With loss in one direction that need not be, and the evidence does not name everybody
/// (`docs/internals/protocol.md`, 7).
fn one_way() -> ExitCode {
    let started = Instant::now();
    let mut net = Net::new(3, 1);
    net.one_way = true;
    let mut found = twins::some(&net, 7, MANY, 8, 0);
    let unnamed = std::mem::take(&mut found.failed);
    tell_twins(3, 1, &found, started);
    unnamed.iter().for_each(|schedule| println!("  smt-sim twins one-way {}", dotted(schedule)));
    ExitCode::SUCCESS
}

fn one_twins(size: &str, twins: &str, schedule: &str, one_way: bool) -> Result<ExitCode, String> {
    let (size, twins) = (number(size)?.clamp(3, 9) as usize, number(twins)? as usize);
    let schedule: Result<Vec<u32>, String> =
        schedule.split('.').map(|part| Ok(number(part)? as u32)).collect();
    let mut net = Net::new(size, twins.min(size));
    net.one_way = one_way;
    for line in twins::replay(&net, &schedule?) {
        println!("{line}");
    }
    Ok(ExitCode::SUCCESS)
}

fn tell_slots(what: &str, found: &slots::Found, started: Instant) -> bool {
    println!(
        "{what}: {} schedules ({} rounds played, {} different states, {:.0} s); a payment kept \
         the slot in {}, void in {}",
        found.schedules,
        found.rounds,
        found.states,
        started.elapsed().as_secs_f64(),
        found.kept,
        found.void
    );
    for (schedule, (name, what)) in &found.failed {
        println!("  FAILED {schedule:?}: {name}: {what}");
    }
    found.failed.is_empty() && found.kept > 0
}

fn all_slots(length: usize, runs: u64) -> ExitCode {
    let mut good = true;
    for slots in [1, 2] {
        let start = Start::new(3, slots, [0, 2]);
        for (space, length) in [(Space::Replicas, length), (Space::Ways, length - 1)] {
            let started = Instant::now();
            let all = slots::rounds(space).len();
            let found = slots::every(&start, space, length, |first, found| {
                if first % 8 == 7 {
                    let seconds = started.elapsed().as_secs_f64();
                    eprintln!(
                        "{} of {all} first rounds, {} states, {seconds:.0} s",
                        first + 1,
                        found.states
                    );
                }
            });
            good &=
                tell_slots(&format!("{slots} slots, {length} rounds, {space:?}"), &found, started);
            for (schedule, _) in &found.failed {
                let rounds = slots::rounds(space);
                schedule.iter().for_each(|number| println!("    {}", rounds[*number]));
            }
        }
    }
    let started = Instant::now();
    good &= tell_slots("nine replicas, random schedules", &slots::some(9, runs, 0), started);
    if good { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn one_slots(seed: &str) -> Result<ExitCode, String> {
    let (start, schedule) = slots::draw(9, number(seed)?);
    schedule.iter().for_each(|round| println!("{round}"));
    Ok(match start.run(&schedule) {
        Ok(_) => ExitCode::SUCCESS,
        Err((name, what)) => {
            println!("{name}: {what}");
            ExitCode::FAILURE
        }
    })
}

fn all_closings(stride: u64) -> ExitCode {
    let mut good = true;
    for (troubles, scene) in
        [1, 2].into_iter().flat_map(|troubles| SCENES.map(|scene| (troubles, scene)))
    {
        let started = Instant::now();
        let stride =
            if troubles == 1 { 1 } else { stride.max(1) * if scene.is_large() { 10 } else { 1 } };
        let mut turns = (0..stride).cycle();
        let found = scene.search(troubles, |_| turns.next() == Some(0));
        println!(
            "{}, {troubles} troubles, 1 of {stride}: {} schedules ({:.0} s); views changed in {}",
            scene.name,
            found.schedules,
            started.elapsed().as_secs_f64(),
            found.later_views
        );
        for (command, (name, what)) in &found.failed {
            println!("  FAILED: {command}: {name}: {what}");
        }
        good &= found.failed.is_empty();
    }
    if good { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn one_closing(scene: &str, schedule: &[&str]) -> Result<ExitCode, String> {
    let scene = Scene::named(scene)
        .ok_or_else(|| format!("the scenes are {:?}", SCENES.map(|scene| scene.name)))?;
    let trouble = |text: &&str| {
        let (hop, trouble) =
            text.split_once(':').ok_or_else(|| format!("{text} is not HOP:TROUBLE"))?;
        Ok((number(hop)? as usize, number(trouble)? as usize))
    };
    let schedule: Vec<_> = schedule.iter().map(trouble).collect::<Result<_, String>>()?;
    let ended = scene.run(&schedule, |hop, trouble, mail| {
        println!("hop {hop}: {trouble:?}");
        for (number, mail) in mail.iter().enumerate() {
            println!("  {number}: {} -> {}: {}", mail.from, mail.to, brief(&mail.message));
        }
    });
    println!("{ended:?}");
    Ok(if ended.is_ok() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn all_order(all: &[Bounds]) -> ExitCode {
    let mut good = true;
    for bounds in all {
        let started = Instant::now();
        let found = search(*bounds, |found| {
            eprintln!(
                "{} steps, {} states, {:.0} s",
                found.depth,
                found.states,
                started.elapsed().as_secs_f64()
            );
        });
        let whole = if found.is_whole { "all" } else { "NOT ALL" };
        println!(
            "{bounds:?}: {whole} schedules, {} states, {} of them checked for progress, {:.0} s",
            found.states,
            found.checked,
            started.elapsed().as_secs_f64()
        );
        if let Some((broken, schedule)) = &found.failed {
            println!("  FAILED: {broken}");
            schedule.iter().for_each(|step| println!("    {step}"));
        }
        good &= found.failed.is_none();
    }
    if good { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn one_order(bounds: &[&str]) -> Result<ExitCode, String> {
    let numbers: Vec<u64> = bounds.iter().map(|text| number(text)).collect::<Result<_, _>>()?;
    let (&[positions, epochs, reports], liar) =
        numbers.split_first_chunk().ok_or("order takes ENTRIES CUTS REPORTS [LIAR]")?;
    let liar = liar.first().map(|liar| (*liar).min(3) as u8);
    Ok(all_order(&[Bounds::new(liar, positions.min(20), epochs.min(10), reports as usize)]))
}
