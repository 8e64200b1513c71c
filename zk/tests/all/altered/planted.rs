//! Do the attempts see anything? One kind of constraint after another is forgotten or weakened, and
//! some attempt must be accepted then.

use super::assertions::{Points, Sums, Unbound};
use super::faults::{Constraints, is_bit};
use super::instance::{Instance, file};
use super::random::Random;
use super::{Kind, Source};
use std::collections::BTreeSet;

/// Attempts until a fault must have been seen.
const ATTEMPTS: u64 = 1000;

/// Constraints that are against attempts of this kind, of which `is` says which are meant.
fn against(instance: &Instance, kind: Kind, is: impl Fn(usize) -> bool) -> Vec<usize> {
    let constraints = (0..40).flat_map(|index| {
        let attempt = instance.source.attempt(kind, &mut Random::new(1, instance.name, index));
        if attempt.is_true { Vec::new() } else { instance.against(&attempt) }
    });
    constraints.filter(|constraint| is(*constraint)).collect::<BTreeSet<_>>().into_iter().collect()
}

/// Asserts that some false attempt is accepted with this fault, of those that the sound constraints
/// are asked about too.
fn is_seen(
    name: &'static str,
    what: &str,
    sound: &Constraints,
    source: &dyn Source,
    change: impl FnOnce(&mut Constraints),
) {
    let mut faulty = sound.clone();
    change(&mut faulty);
    let instance = Instance::faulty(name, sound, &faulty, source);
    let found = (0..ATTEMPTS).find_map(|index| {
        let attempt = instance.attempt(0, index);
        (!attempt.is_true && instance.accepts(&attempt)).then_some((index, attempt.kind))
    });
    let (index, kind) =
        found.unwrap_or_else(|| panic!("{name}: nothing sees that this is missing: {what}"));
    println!("{name} without '{what}': accepts attempt {index}, {kind:?}");
}

fn forget(constraints: Vec<usize>) -> impl FnOnce(&mut Constraints) {
    assert!(!constraints.is_empty());
    move |faulty| constraints.into_iter().for_each(|constraint| faulty.forget(constraint))
}

fn widen(constraints: Vec<usize>) -> impl FnOnce(&mut Constraints) {
    assert!(!constraints.is_empty());
    move |faulty| constraints.into_iter().for_each(|constraint| faulty.widen(constraint))
}

#[test]
fn forgotten_rows_and_weaker_bounds_are_seen() {
    let name = "g1-points-2";
    let bytes = file(name);
    let (sound, instance) = (Constraints::read(&bytes), Instance::new(name, &bytes, &Points));
    let stop =
        |kind| against(&instance, kind, |constraint| !is_bit(&sound.constraints[constraint]));
    assert_eq!(stop(Kind::Word).len(), 1, "one constraint is against all false claims");
    is_seen(name, "the equation", &sound, &Points, forget(stop(Kind::Word)));
    is_seen(name, "y is the transcript's", &sound, &Points, forget(stop(Kind::Point)));
    is_seen(name, "limbs of words have 64 bits", &sound, &Points, forget(stop(Kind::WordLimbs)));
    is_seen(name, "and not 65", &sound, &Points, widen(stop(Kind::WordLimbs)));
    is_seen(name, "limbs of k have 64 bits", &sound, &Points, forget(stop(Kind::QuotientLimbs)));
    is_seen(name, "and not 65", &sound, &Points, widen(stop(Kind::QuotientLimbs)));
    is_seen(name, "carries have a range", &sound, &Points, forget(stop(Kind::WideCarries)));
    is_seen(
        name,
        "challenges are canonical",
        &sound,
        &Points,
        forget(stop(Kind::OtherDecomposition)),
    );
    is_seen(name, "bits are bits", &sound, &Points, forget(sound.find(is_bit)));

    // A product that nothing asks for: the constraint is gone that has it, and another has it once.
    let uses = |signal: u32| {
        sound
            .find(|constraint| constraint.iter().flatten().any(|(other, _)| *other == signal))
            .len()
    };
    let y = sound.inputs().end - 1;
    let powers = sound.find(|[a, b, c]| {
        let is_power = a.len() == 1 && b.len() == 1 && c.len() == 1 && (a[0].0 == y || b[0].0 == y);
        is_power && uses(c[0].0) == 2
    });
    is_seen(name, "the last power of y", &sound, &Points, forget(powers));
    // U U and V V of both points: squares that a relation compares with another signal. Those of
    // the transcript are multiplied on.
    let compared: BTreeSet<u32> = sound
        .constraints
        .iter()
        .filter(|[a, ..]| a.len() == 2)
        .flat_map(|[a, ..]| a.iter().map(|(signal, _)| *signal))
        .collect();
    let squares = sound.find(|[a, b, c]| {
        a.len() == 1
            && b.len() == 1
            && c.len() == 1
            && a[0].0 == b[0].0
            && compared.contains(&c[0].0)
    });
    assert_eq!(squares.len(), 4);
    is_seen(name, "U U is a product", &sound, &Points, forget(squares[..1].to_vec()));
    // The linear constraint that has all limbs of word 2 has its pack too.
    let limbs = sound.inputs().start + 8..sound.inputs().start + 12;
    let packs = sound.find(|[a, b, c]| {
        a.is_empty()
            && b.is_empty()
            && limbs.clone().all(|limb| c.iter().any(|(signal, _)| *signal == limb))
    });
    let bits: BTreeSet<u32> = sound
        .find(is_bit)
        .iter()
        .map(|constraint| sound.constraints[*constraint][0][0].0)
        .collect();
    let is_pack = |signal: &u32| !limbs.contains(signal) && !bits.contains(signal);
    let pack =
        sound.constraints[packs[0]][2].iter().map(|(signal, _)| *signal).find(is_pack).unwrap();
    is_seen(name, "a word is in the transcript", &sound, &Unbound, |faulty| {
        faulty.unbind(pack, packs[0])
    });
}

#[test]
fn forgotten_digits_are_seen() {
    let (name, source) = ("comb-2", Sums::new(2));
    let bytes = file(name);
    let (sound, instance) = (Constraints::read(&bytes), Instance::new(name, &bytes, &source));
    let linear =
        against(&instance, Kind::Own, |constraint| sound.constraints[constraint][0].is_empty());
    is_seen(name, "digits are those of h", &sound, &source, forget(linear));
    let digits = sound.find(|constraint| {
        is_bit(constraint) && sound.inputs().contains(&constraint[0][0].0.max(constraint[1][0].0))
    });
    assert_eq!(digits.len(), 16);
    is_seen(name, "digits are 0 or 1", &sound, &source, forget(digits));
}
