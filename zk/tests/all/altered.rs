//! Honest witnesses of the Groth16 verifier's circuits with one thing altered as an attacker would,
//! and everything after it computed anew: some constraint must be against each.
//! `scripts/test constraints --altered` runs a hundred thousand of them.
//!
//! **What is computed from what.** Hints that are inputs come from `smt_zk::verifier`, altered at
//! one index and then closed as an honest prover closes them: transcript, challenges, quotient,
//! carries. Inner signals come from the constraints alone, by [`Solver`]: each from a constraint
//! that has no other unknown, and nothing stops where a constraint does not hold. A constraint that
//! gave its signal holds by construction; all others are assertions, and some of them must fail.
//!
//! **Why that finds signals that are bound too little.** A solver that reads constraints and not
//! sources knows no `<--`. Where a constraint is missing, its signal has to come from one that was
//! an assertion, if only from the equation that closes all: then nothing is left to fail, and the
//! attempt is accepted. Or no constraint gives the signal, and [`Solver::new`] finds no order.
//! `planted.rs` takes constraints out and weakens bounds, one kind after another, and wants an
//! accepted attempt each time.
//!
//! **What it cannot see.** A signal that two values fit where the solver takes the honest one:
//! `circuits/test` looks for those, with the Jacobian of the constraints. Freedom that no attempt
//! here uses, such as a bound that is weaker and still strong enough, or a few bits that no
//! challenge depends on. Mistakes that the native formulas share with the circuit: `tests/verifier`
//! holds those against ark-groth16.

mod assertions;
mod equation;
mod faults;
mod instance;
mod planted;
mod proofs;
mod random;

use crate::common::Network;
use ark_bn254::Fr;
use ark_ff::BigInt;
use assertions::{Lines, Points, Sums};
use instance::{Instance, file};
use proofs::{Embedded, Proofs};
use random::Random;
use rayon::prelude::*;
use smt_types::ShardAddress;
use smt_types::claim::TriangleProof;
use smt_zk::verifier::TwistLines;
use smt_zk::{Inputs, Join, Statement};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

/// What is altered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
enum Kind {
    /// Nothing: must be accepted.
    Honest,
    /// Words + p: the same classes, and must be accepted. Harmless, since all assertions are
    /// congruences and what is hashed is the word.
    Representative,
    /// A word plus or minus 1, negated, 0, or any other.
    Word,
    /// A word plus or minus r.
    WordPlusR,
    /// A limb plus 2^64, the next one minus 1.
    WordLimbs,
    /// A word of 255 bits.
    WideWord,
    /// A word chosen after the challenge that it should be bound by.
    Stale,
    /// k plus or minus 1.
    Quotient,
    /// The same as for words, in k.
    QuotientLimbs,
    /// C plus or minus 1 at an index.
    Carry,
    /// Carries of any size, so that a false assertion closes mod r.
    WideCarries,
    /// Another y.
    Point,
    /// A bit that is 2, the next one less by 1.
    BitOfTwo,
    /// A challenge's bits spell its element + r.
    OtherDecomposition,
    /// What is an attack on one template alone: no points, other points, slopes of other lines,
    /// digits, roots of unity.
    Own,
}

impl Kind {
    const ALL: [Kind; 15] = [
        Kind::Honest,
        Kind::Representative,
        Kind::Word,
        Kind::WordPlusR,
        Kind::WordLimbs,
        Kind::WideWord,
        Kind::Stale,
        Kind::Quotient,
        Kind::QuotientLimbs,
        Kind::Carry,
        Kind::WideCarries,
        Kind::Point,
        Kind::BitOfTwo,
        Kind::OtherDecomposition,
        Kind::Own,
    ];

    fn is_harmless(self) -> bool {
        matches!(self, Kind::Honest | Kind::Representative)
    }
}

/// Bits that are not a number's own.
#[derive(Clone, Copy, Debug)]
enum Bits {
    Own,
    /// Those of the second number instead of the first one's.
    Spell(BigInt<4>, BigInt<4>),
    /// In one of the numbers that are taken apart, from an index on: the first pair x, 1 becomes
    /// x + 2, 0.
    Two(usize, usize),
}

/// What an attacker hands in.
struct Attempt {
    kind: Kind,
    inputs: Inputs,
    bits: Bits,
    /// The first output, where somebody knows what it has to be.
    output: Option<Fr>,
    /// It says nothing that is false: the constraints must accept it.
    is_true: bool,
}

impl Attempt {
    fn new(kind: Kind, inputs: Inputs, is_true: bool) -> Attempt {
        Attempt { kind, inputs, bits: Bits::Own, output: None, is_true }
    }
}

/// Where attempts on one instance come from.
trait Source: Sync {
    /// The names of the circuit's inputs, in its order.
    fn inputs(&self) -> &[&'static str];
    /// An honest witness with one thing of this kind altered.
    fn attempt(&self, kind: Kind, random: &mut Random) -> Attempt;
}

/// Runs attempts 0 to `count` of a seed; prints how many of each kind there were, and panics with
/// what replays one that went wrong. `report` shows how far it is.
fn run(instance: &Instance, seed: u64, count: u64, report: bool) {
    let (done, start) = (AtomicU64::new(0), Instant::now());
    let one = |index: u64| {
        let attempt = instance.attempt(seed, index);
        let wrong = instance.verdict(&attempt);
        let done = done.fetch_add(1, Ordering::Relaxed) + 1;
        if report && done.is_multiple_of(count.div_ceil(10)) {
            eprintln!("{}: {done} of {count}, {} s", instance.name, start.elapsed().as_secs());
        }
        if let Some(wrong) = wrong {
            eprintln!("{}: {:?} at {index} is {wrong}", instance.name, attempt.kind);
        }
        (attempt.kind, attempt.is_true, wrong.map(|_| index))
    };
    let all: Vec<_> = (0..count).into_par_iter().map(one).collect();
    let mut kinds: BTreeMap<Kind, [usize; 2]> = BTreeMap::new();
    for (kind, is_true, _) in &all {
        kinds.entry(*kind).or_default()[usize::from(*is_true)] += 1;
    }
    let text: Vec<String> = kinds
        .iter()
        .map(|(kind, [refused, accepted])| format!("{kind:?} {refused}+{accepted}"))
        .collect();
    println!(
        "{}, seed {seed}: {count} in {} s; refused+accepted: {}",
        instance.name,
        start.elapsed().as_secs(),
        text.join(", ")
    );
    if let Some(index) = all.iter().find_map(|(_, _, wrong)| *wrong) {
        panic!(
            "{0}: to see it again: SMT_SEED={seed} SMT_REPLAY={0}/{index} scripts/test \
             constraints --altered",
            instance.name
        );
    }
}

fn number(name: &str, default: u64) -> u64 {
    std::env::var(name).map_or(default, |text| text.parse().unwrap())
}

/// Two thousand, in some seconds.
#[test]
#[ignore = "for scripts/test constraints --altered"]
fn altered_witnesses_are_refused() {
    let sources: [(_, _, &dyn Source); 3] = [
        ("g1-points-2", 1200, &Points),
        ("twist-lines-2", 400, &Lines(TwistLines::steps(&[1, -1]))),
        ("comb-2", 400, &Sums::new(2)),
    ];
    for (name, count, source) in sources {
        run(&Instance::new(name, &file(name), source), 1, count, false);
    }
}

type Maker<'a> = &'a dyn Fn() -> Box<dyn Source>;

/// `SMT_ALTERED` on all templates, most of them on the small ones, and some on the whole circuit.
#[test]
#[ignore = "for scripts/test constraints --altered"]
fn many_altered_witnesses_are_refused() {
    let (seed, count) = (number("SMT_SEED", 1), number("SMT_ALTERED", 100_000));
    let replay = std::env::var("SMT_REPLAY").ok();
    let (few, whole) = (TwistLines::steps(&[1, -1]), TwistLines::whole());
    // Shares of a thousand.
    let sources: [(&'static str, u64, Maker); 6] = [
        ("g1-points-2", 520, &|| Box::new(Points)),
        ("twist-lines-2", 220, &|| Box::new(Lines(few.clone()))),
        ("comb-2", 220, &|| Box::new(Sums::new(2))),
        ("verifier-2", 30, &|| Box::new(Proofs::of_few())),
        ("twist-lines", 5, &|| Box::new(Lines(whole.clone()))),
        ("comb", 5, &|| Box::new(Sums::new(32))),
    ];
    for (name, share, source) in sources {
        let wanted = replay.as_ref().map(|text| text.split_once('/').unwrap());
        if wanted.is_some_and(|(other, _)| other != name) {
            continue;
        }
        let source = source();
        let instance = Instance::new(name, &file(name), &*source);
        match wanted {
            Some((_, index)) => again(&instance, seed, index.parse().unwrap()),
            None => run(&instance, seed, count * share / 1000, true),
        }
    }
}

/// `SMT_WHOLE` on a `Step` that verifies its predecessor.
#[test]
#[ignore = "for scripts/test constraints --altered"]
fn altered_witnesses_of_a_step_are_refused() {
    let mut network = Network::new(1, 3, 1000);
    let first = network.first_steps().remove(0);
    network.cut(0, &[(1, 10)], &[]);
    let step = network.step_after(&first);
    run_whole(
        "step-3-3-2",
        &network,
        &step.statement(&network.keys).unwrap(),
        step.previous.as_slice(),
    );
}

/// `SMT_WHOLE` on a `Join`, spread over its three verifiers.
#[test]
#[ignore = "for scripts/test constraints --altered"]
fn altered_witnesses_of_a_join_are_refused() {
    let mut network = Network::new(4, 3, 1000);
    network.cut(0, &[(80, 10)], &[]);
    let join = Join {
        children: [0, 1, 2].map(|trit| network.proof_of(ShardAddress::ROOT.child(trit).unwrap())),
    };
    run_whole("join", &network, &join.statement(&network.keys).unwrap(), &join.children);
}

/// Attempts on a circuit that networks are proven with. `embedded`: the proofs that the statement
/// verifies.
fn run_whole(
    name: &'static str,
    network: &Network,
    statement: &Statement,
    embedded: &[TriangleProof],
) {
    let (seed, count) = (number("SMT_SEED", 1), number("SMT_WHOLE", 200));
    let replay = std::env::var("SMT_REPLAY").ok();
    if replay.as_ref().is_some_and(|text| !text.starts_with(name)) {
        println!("SKIPPED: SMT_REPLAY names another circuit");
        return;
    }
    let verifier = |proof: &TriangleProof| {
        Proofs::whole(
            &network.trapdoor(proof.triangle),
            network.keys.public_input(&proof.claim).to_ark(),
        )
    };
    let source = Embedded::new(statement.inputs.clone(), embedded.iter().map(verifier).collect());
    let instance = Instance::new(name, &file(name), &source);
    match replay {
        Some(text) => again(&instance, seed, text.split_once('/').unwrap().1.parse().unwrap()),
        None => run(&instance, seed, count, true),
    }
}

/// One attempt, and the constraints against it.
fn again(instance: &Instance, seed: u64, index: u64) {
    let attempt = instance.attempt(seed, index);
    let against = instance.against(&attempt);
    println!(
        "{} {index}: {:?}, true: {}; constraints against it: {against:?}",
        instance.name, attempt.kind, attempt.is_true
    );
    println!("circom's program: {}", instance.by_program(&attempt));
    assert_eq!(instance.verdict(&attempt), None);
}
