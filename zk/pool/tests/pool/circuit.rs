//! Shows that no constraint can be removed unnoticed.
//!
//! A constraint either determines a signal, or is a check. Without one of the first kind, the
//! solver finds a signal that a prover could choose. For each of the second kind, there is an
//! attack here that nothing else stops.

use crate::world::*;
use ark_bn254::Fr;
use ark_ff::{AdditiveGroup as _, BigInteger as _, Field as _};
use smt_pool_program::DEPTH;
use smt_types::crypto::Field;
use smt_zk::Inputs;
use std::collections::BTreeSet;

/// A witness that must not pass, with a name for it.
type Attack = (String, Vec<Fr>);

/// Ann spends two notes on notes of 600 and 400, and on the fees.
fn honest() -> Inputs {
    World::new(&[700, 300 + STORAGE_FEE + GAS_FEE]).draft(ANN, &send(BOB, 600)).unwrap().inputs
}

fn with(inputs: &Inputs, changes: &[(&str, usize, i128)]) -> Inputs {
    let mut inputs = inputs.clone();
    for (name, index, value) in changes {
        input(&mut inputs, name)[*index] = Fr::from(*value).into();
    }
    inputs
}

fn solve(inputs: &Inputs) -> Vec<Fr> {
    SOLVER.signals(&R1CS, &elements(inputs)).unwrap()
}

fn invented_money(honest: &Inputs) -> [Attack; 3] {
    [
        ("more comes out than goes in", ("newAmount", 0, 601)),
        ("the first note is not in the tree", ("blinding", 0, 1)),
        ("the second note is not in the tree", ("blinding", 1, 1)),
    ]
    .map(|(name, change)| (name.to_owned(), solve(&with(honest, &[change]))))
}

/// One new note is negative, and the other is that much larger. Each bit in turn stands for the
/// whole negative amount.
fn wrapped_amounts(honest: &Inputs) -> impl Iterator<Item = Attack> {
    (0..2).flat_map(|note| (0..64).map(move |bit| (note, bit))).map(
        |(note, bit): (usize, usize)| {
            let inputs =
                with(honest, &[("newAmount", note, -1_000), ("newAmount", 1 - note, 2_000)]);
            let signals = SOLVER.signals_with(&R1CS, &elements(&inputs), &mut |number, bits| {
                if number.num_bits() > 64 {
                    bits.fill(Fr::ZERO);
                    // The lowest bit is no signal, but what the others leave over.
                    if bit > 0 {
                        bits[bit - 1] = Fr::from(-1_000) / Fr::from(2).pow([bit as u64]);
                    }
                }
            });
            (format!("new note {note} wraps in bit {bit}"), signals.unwrap())
        },
    )
}

/// Steps of a path that lead to none of the three children. With them, any leaf reaches any root.
fn false_paths(honest: &Inputs) -> impl Iterator<Item = Attack> {
    let empty = [
        ("amount", 0, 0),
        ("amount", 1, 0),
        ("newAmount", 0, 0),
        ("newAmount", 1, 0),
        ("released", 0, 0),
    ];
    let empty = with(honest, &empty);
    (0..2 * DEPTH).flat_map(move |step| {
        [(2, 0), (0, 2), (1, 1)].map(|(one, two)| {
            let inputs = with(&empty, &[("trit", 2 * step, one), ("trit", 2 * step + 1, two)]);
            (format!("step {step} has the trit ({one}, {two})"), solve(&inputs))
        })
    })
}

#[test]
fn every_constraint_determines_a_signal_or_alone_stops_an_attack() {
    let (honest, checks, mut needed) = (honest(), SOLVER.checks(&R1CS), BTreeSet::new());
    assert_eq!(R1CS.violated(&solve(&honest)), None);
    let attacks = invented_money(&honest)
        .into_iter()
        .chain(wrapped_amounts(&honest))
        .chain(false_paths(&honest));
    for (name, signals) in attacks {
        let violated: Vec<usize> =
            checks.iter().copied().filter(|check| !R1CS.holds(*check, &signals)).collect();
        assert_eq!(violated.len(), 1, "{name}");
        needed.extend(violated);
    }
    assert_eq!(Vec::from_iter(needed), checks);
    assert_eq!((R1CS.constraints(), checks.len(), R1CS.public), (11_446, 227, 2));
}

#[test]
fn no_input_changes_without_changing_the_claim_or_breaking_a_constraint() {
    let (honest, checks) = (elements(&honest()), SOLVER.checks(&R1CS));
    let claim = SOLVER.signals(&R1CS, &honest).unwrap()[1];
    for index in 0..honest.len() {
        let mut inputs = honest.clone();
        inputs[index] += Fr::ONE;
        let signals = SOLVER.signals(&R1CS, &inputs).unwrap();
        assert!(
            signals[1] != claim || checks.iter().any(|check| !R1CS.holds(*check, &signals)),
            "input {index}"
        );
    }
}

#[test]
fn a_viewing_key_does_not_spend() {
    let mut inputs = honest();
    let secret: &mut Field = &mut input(&mut inputs, "secret")[0];
    *secret = smt_types::crypto::poseidon(&[*secret]);
    assert!(R1CS.violated(&solve(&inputs)).is_some());
}
