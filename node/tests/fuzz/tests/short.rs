//! Runs each target on its corpus and some thousand mutated inputs. Measures costly and random
//! programs.
#![allow(missing_docs, reason = "tests")]

use smt_attacks::{Source, WORK, deep_stack};
use smt_fuzz::memory::{most_held, scarce};
use smt_fuzz::programs::{self, Measured, Meter};
use smt_fuzz::session::{Session, TIME_MAX, check};
use smt_fuzz::{Answer, STRICT, TARGETS, Target, corpus};
use smt_ledger::objects::Trial;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

/// The limit against hangs, for one input.
const LONG: Duration = Duration::from_secs(120);

#[test]
fn no_input_of_the_corpus_breaks_a_decoder() {
    fuzz_decoders(LONG, false);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn no_input_breaks_a_decoder() {
    fuzz_decoders(LONG, true);
}

#[test]
#[ignore = "asserts a time: scripts/test release"]
fn timed_no_input_stalls_a_decoder() {
    fuzz_decoders(TIME_MAX, true);
}

fn fuzz_decoders(time_max: Duration, with_mutations: bool) {
    for target in TARGETS {
        let mut session = Session::new(target, time_max);
        if with_mutations {
            session.mutate(target.short, Duration::MAX);
        }
        println!("{:<16} {} inputs, {} answers", target.name, session.runs, session.answers.len());
    }
}

#[test]
fn mutations_find_a_planted_panic_and_a_trusted_length() {
    let decoders: [fn(&[u8]) -> Answer; 2] = [
        |bytes| Ok(bytes[40].to_string()),
        |bytes| {
            let length =
                if bytes.windows(8).any(|number| number == [255; 8]) { 8 << 20 } else { 0 };
            Ok(std::hint::black_box(vec![0u8; length]).len().to_string())
        },
    ];
    let payment = TARGETS.iter().find(|target| target.name == "payment").unwrap();
    for read in decoders {
        let mut session = Session::new(Box::leak(Box::new(Target { read, ..*payment })), LONG);
        assert!(catch_unwind(move || session.mutate(1_000_000, LONG)).is_err());
    }
}

#[test]
fn no_decoder_of_borsh_trusts_a_length() {
    TARGETS.iter().filter(|target| target.held_max == STRICT).for_each(falsify_lengths);
}

#[test]
#[should_panic(expected = "the decoder holds")]
fn false_lengths_find_a_string_that_borsh_decodes_itself() {
    /// The fields of a forwarded answer, without the attribute that protects its string.
    type Careless = Vec<(u64, Vec<u8>, bool, u32)>;
    let read = |bytes: &[u8]| {
        let answers = <Careless as smt_types::Canonical>::from_bytes(bytes, usize::MAX);
        answers.map(|_| String::new()).map_err(|error| error.to_string())
    };
    let forwarded = TARGETS.iter().find(|target| target.name == "forwarded").unwrap();
    falsify_lengths(&Target { read, ..*forwarded });
}

/// Adds 1 MiB to everything in the target's corpus that could be a 32-bit length, one at a time.
/// Random mutations would find each of these inputs only by luck.
fn falsify_lengths(target: &Target) {
    for input in corpus::read(target.name) {
        // Let the target build its shared state before anything is measured.
        drop((target.read)(&input));
        for (at, _) in input.windows(2).enumerate().filter(|(_, high)| *high == [0, 0]) {
            let mut altered = input.clone();
            altered.splice(at..=at, [0x10]);
            drop(check(target, &altered, LONG));
        }
    }
}

#[test]
fn the_messages_of_every_release_keep_their_encoding() {
    fn check<T: smt_types::Canonical>(file: &std::path::Path) {
        let text = std::fs::read_to_string(file).unwrap();
        assert!(!text.is_empty());
        for bytes in text.lines().map(|line| hex::decode(line).unwrap()) {
            let again = T::from_bytes(&bytes, bytes.len()).map(|message| message.to_bytes());
            assert_eq!(again, Ok(bytes), "{}", file.display());
        }
    }
    let releases = concat!(env!("CARGO_MANIFEST_DIR"), "/../system/releases/messages");
    for release in std::fs::read_dir(releases).unwrap().map(|entry| entry.unwrap().path()) {
        check::<smt_types::message::Message>(&release.join("message"));
        check::<smt_hierarchy::Message>(&release.join("hierarchy"));
    }
}

#[test]
fn every_corpus_has_its_target() {
    let mut names: Vec<String> = TARGETS.iter().map(|target| target.name.to_owned()).collect();
    names.sort();
    assert_eq!(corpus::names(), names);
}

#[test]
fn memory_given_back_counts_too() {
    let (length, held) = most_held(|| {
        drop(std::hint::black_box(vec![0u8; 5 << 20]));
        std::hint::black_box(vec![1u8; 1 << 20]).len()
    });
    assert_eq!(length, 1 << 20);
    assert!((5 << 20..6 << 20).contains(&held), "{held}");
}

/// Measures cases, and fails with all that exceed a bound.
fn measure(meter: &Meter, names: impl Iterator<Item = String>) -> Vec<Measured> {
    let all: Vec<Measured> =
        names.map(|name| meter.measure(&name).expect("the case exists")).collect();
    all.iter().for_each(|measured| println!("{measured}"));
    let broken: Vec<String> =
        all.iter().filter(|measured| !measured.is_bounded()).map(Measured::to_string).collect();
    assert!(broken.is_empty(), "{}", broken.join("\n"));
    all
}

#[test]
fn no_costly_program_takes_more_memory_than_it_pays_for() {
    measure(&Meter::of_memory(), programs::written());
}

#[test]
#[ignore = "asserts a time: scripts/test release"]
fn timed_no_costly_program_takes_more_time_than_it_pays_for() {
    measure(&Meter::default(), programs::written());
}

#[test]
fn no_random_program_takes_more_memory_than_it_pays_for() {
    measure_random(&Meter::of_memory());
}

#[test]
#[ignore = "asserts a time: scripts/test release"]
fn timed_no_random_program_takes_more_time_than_it_pays_for() {
    measure_random(&Meter::default());
}

fn measure_random(meter: &Meter) {
    let all = measure(meter, (0..60).map(|seed: u64| seed.to_string()));
    let worked = all.iter().filter(|measured| measured.has_worked()).count();
    assert!(worked >= all.len() / 3, "only {worked} have used their fuel");
}

#[test]
fn a_machine_without_memory_stops_instead_of_failing_a_call() {
    let growing = Source::new(&[(WORK, "(drop (memory.grow (i32.const 100)))")]);
    let table = Source {
        more: "(table 0 funcref)".into(),
        ..Source::new(&[(WORK, "(drop (table.grow (ref.null func) (i32.const 10000)))")])
    };
    let large = Source { pages: 100, ..Source::new(&[(WORK, "")]) };
    let stops =
        |work: &mut dyn FnMut()| scarce(32 << 10, || catch_unwind(AssertUnwindSafe(work)).is_err());
    for source in [growing, table, deep_stack(1_024)]
        .map(|source| Source { pages: 0, ..source })
        .into_iter()
        .chain([large.clone()])
    {
        let mut trial = Trial::default();
        let program = trial.publish(&source.module()).unwrap();
        let object = trial.create(&program).unwrap();
        assert!(stops(&mut || drop(trial.call(object, WORK, &[]))), "{:?}", source.methods);
    }
    let mut trial = Trial::default();
    let publish = trial.upload(&large.module());
    assert!(stops(&mut || drop(publish(&mut trial))));
}
