//! Poseidon and Groth16 in the program `sdk/fixtures/verifier`. Each call runs in the engine and as
//! a unit test, and both must agree.

#![allow(clippy::indexing_slicing, reason = "tests")]

use super::module;
use crate::objects::{Trial, proofs};
use ark_bn254::{Fq, Fq2, Fr, G1Affine, G2Affine};
use ark_ec::{AffineRepr as _, CurveGroup as _};
use ark_ff::{BigInteger as _, PrimeField as _};
use serde_json::Value;
use smt_attacks::{COSTLY, WORK};
use smt_object::Data;
use smt_object::test::{Local, user};
use smt_object::zk::groth16::{g1_bytes, g2_bytes};
use smt_object::zk::{Element, element, element_from_decimal};
use smt_types::Address;
use smt_types::crypto::poseidon::{Field, MODULUS};
use smt_types::operation::Cause;
use verifier::Verifier;

/// The logarithms of the test key's alpha, beta, gamma and delta. `IC[i]` has `FIRST_IC + i`.
const TRAPDOOR: [u64; 4] = [2, 3, 5, 7];
const FIRST_IC: u64 = 11;

pub(super) struct Program(Trial, Address);

impl Program {
    fn new(module: &[u8]) -> Program {
        let mut trial = Trial::default();
        let object = trial.publish(module).and_then(|program| trial.create(&program)).unwrap();
        Program(trial, object)
    }

    /// The answer, or the kind of the refusal.
    pub(super) fn call<A: Data>(&mut self, method: u32, arguments: impl Data) -> Result<A, String> {
        let real = self.0.call(self.1, method, &arguments.to_bytes()).0.map_err(|failure| {
            match failure.cause {
                Cause::OutOfFuel => "out_of_fuel".into(),
                _ => failure.kind,
            }
        });
        let local = Local::<Verifier>::new(user(1)).call(user(1), method, &arguments.to_bytes());
        assert_eq!(real, local.map_err(|refusal| refusal.kind));
        real.map(|answer| A::from_bytes(&answer).unwrap())
    }

    fn hash(&mut self, inputs: Vec<Element>) -> Result<Element, String> {
        self.call(1, (inputs,))
    }

    fn verify(&mut self, key: &[u8], proof: &[u8], inputs: &[Element]) -> Result<bool, String> {
        self.call(2, (key.to_vec(), proof.to_vec(), inputs.to_vec()))
    }
}

pub(super) fn program() -> Program {
    Program::new(&module("verifier"))
}

fn g1(logarithm: Fr) -> Vec<u8> {
    g1_bytes(&(G1Affine::generator() * logarithm).into_affine())
}

fn g2(logarithm: Fr) -> Vec<u8> {
    g2_bytes(&(G2Affine::generator() * logarithm).into_affine())
}

/// The points of a key and of a valid proof, and the inputs as bytes.
fn forge(inputs: &[Fr]) -> (Vec<Vec<u8>>, Vec<Vec<u8>>, Vec<Element>) {
    let [alpha, beta, gamma, delta] = TRAPDOOR.map(Fr::from);
    let ic: Vec<Fr> = (FIRST_IC..).take(inputs.len() + 1).map(Fr::from).collect();
    let public =
        ic[0] + inputs.iter().zip(&ic[1..]).map(|(input, factor)| *input * factor).sum::<Fr>();
    let [a, b] = [101u64, 103].map(Fr::from);
    let proof = vec![g1(a), g2(b), g1((a * b - alpha * beta - public * gamma) / delta)];
    let key = [g1(alpha), g2(beta), g2(gamma), g2(delta)]
        .into_iter()
        .chain(ic.into_iter().map(g1))
        .collect();
    (key, proof, inputs.iter().map(|input| *Field::from_ark(input).as_bytes()).collect())
}

/// What must not pass for this point: infinity, other lengths, off the curve, outside the subgroup,
/// and its other spellings.
fn spoil(point: &[u8]) -> Vec<Vec<u8>> {
    let mut all = vec![vec![0; point.len()], point[1..].to_vec(), [point, &[0]].concat()];
    for at in (0..point.len()).step_by(32) {
        for more in [1u64.into(), Fq::MODULUS, ark_ff::BigInt([0, 0, 0, 1 << 63])] {
            let mut number = Fq::from_be_bytes_mod_order(&point[at..at + 32]).into_bigint();
            number.add_with_carry(&more);
            all.push([&point[..at], &number.to_bytes_be(), &point[at + 32..]].concat());
        }
    }
    if point.len() == 128 {
        let outside = (1u64..)
            .find_map(|x| G2Affine::get_point_from_x_unchecked(Fq2::from(x), true))
            .unwrap();
        assert!(outside.is_on_curve() && !outside.mul_bigint(Fr::MODULUS).into_affine().is_zero());
        all.push(g2_bytes(&outside));
    }
    all
}

/// The bytes of these points, with each of them spoilt in each way.
fn spoilt(points: &[Vec<u8>]) -> Vec<Vec<u8>> {
    let with =
        |at: usize, other| [points[..at].concat(), other, points[at + 1..].concat()].concat();
    (0..points.len())
        .flat_map(|at| spoil(&points[at]).into_iter().map(move |other| with(at, other)))
        .collect()
}

#[test]
fn a_proof_of_snarkjs_for_a_circuit_of_circomlib_is_accepted() {
    let key = include_str!("../../../../../sdk/fixtures/verifier/snarkjs/verification_key.json");
    let proof = include_str!("../../../../../sdk/fixtures/verifier/snarkjs/proof.json");
    let public = include_str!("../../../../../sdk/fixtures/verifier/snarkjs/public.json");
    let (mut program, public) = (program(), serde_json::from_str::<Vec<String>>(public).unwrap());
    let mut verify =
        |public: Vec<String>| program.call(3, (key.to_owned(), proof.to_owned(), public));
    assert_eq!(verify(public.clone()), Ok(true));
    for index in 0..public.len() {
        let mut other = public.clone();
        other[index] = "9".into();
        assert_eq!(verify(other), Ok(false));
    }
}

#[test]
fn hashes_of_all_widths_are_those_of_circomlib() {
    let vectors: Value =
        serde_json::from_str(include_str!("../../../../crypto/vectors/poseidon.json")).unwrap();
    let number = |text: &Value| element_from_decimal(text.as_str().unwrap()).unwrap();
    let (mut program, mut widths) = (program(), std::collections::BTreeSet::new());
    for vector in vectors["hashes"].as_array().unwrap() {
        let inputs: Vec<Element> =
            vector["inputs"].as_array().unwrap().iter().map(number).collect();
        widths.insert(inputs.len());
        assert_eq!(program.hash(inputs), Ok(number(&vector["hash"])));
    }
    assert!(widths.into_iter().eq(1..=12));
    for inputs in [
        vec![],
        vec![element(1); 13],
        vec![element(1); 1_500],
        vec![element(1), MODULUS],
        vec![[255; 32]],
    ] {
        assert_eq!(program.hash(inputs), Err("bad_element".into()));
    }
}

#[test]
fn proofs_with_few_and_many_inputs_fit_a_call() {
    let mut program = program();
    let cancelling = -Fr::from(FIRST_IC) / Fr::from(FIRST_IC + 1);
    let most_bits = Fr::from_be_bytes_mod_order(&[&[0x1f][..], &[255; 31]].concat());
    for inputs in [
        vec![],
        vec![cancelling],
        vec![-Fr::from(1); 2],
        vec![most_bits; 128],
        vec![Fr::from(1); 512],
    ] {
        let (key, proof, inputs) = forge(&inputs);
        assert_eq!(
            program.verify(&key.concat(), &proof.concat(), &inputs),
            Ok(true),
            "{} inputs",
            inputs.len()
        );
    }
    let (key, proof, inputs) = forge(&[most_bits; 200]);
    assert_eq!(program.verify(&key.concat(), &proof.concat(), &inputs), Err("out_of_fuel".into()));
}

#[test]
fn no_bad_point_passes_in_a_key_or_a_proof() {
    let (mut program, (key, proof, inputs)) = (program(), forge(&[Fr::from(9)]));
    assert_eq!(program.verify(&key.concat(), &proof.concat(), &inputs), Ok(true));
    for proof in spoilt(&proof).into_iter().chain([vec![]]) {
        assert_eq!(program.verify(&key.concat(), &proof, &inputs), Ok(false));
    }
    let gamma = Fr::from(TRAPDOOR[2]);
    let forgeable =
        [gamma, -gamma].map(|delta| [key[..3].concat(), g2(delta), key[4..].concat()].concat());
    for key in spoilt(&key)
        .into_iter()
        .chain(forgeable)
        .chain((0..key.len()).map(|count| key[..count].concat()))
    {
        assert_eq!(program.verify(&key, &proof.concat(), &inputs), Err("bad_verifying_key".into()));
    }
}

#[test]
fn the_key_of_the_last_call_does_not_stand_in_for_a_similar_one() {
    let (mut program, (key, proof, inputs)) = (program(), forge(&[Fr::from(9)]));
    let other = [key[..5].concat(), g1(Fr::from(1))].concat();
    let keys = [key.concat(), key.concat(), other.clone(), other, key.concat()];
    let verdicts = keys.map(|key| program.verify(&key, &proof.concat(), &inputs).unwrap());
    assert_eq!(verdicts, [true, true, false, false, true]);
}

#[test]
fn an_input_of_zero_cannot_be_written_as_the_modulus_or_left_out() {
    let (mut program, (key, proof, _)) = (program(), forge(&[Fr::from(0)]));
    let mut verify = |inputs: &[Element]| program.verify(&key.concat(), &proof.concat(), inputs);
    assert_eq!(verify(&[element(0)]), Ok(true));
    assert_eq!(verify(&[MODULUS]), Err("bad_element".into()));
    assert_eq!(verify(&[]), Err("bad_verifying_key".into()));
    assert_eq!(verify(&[element(0); 2]), Err("bad_verifying_key".into()));
}

/// A refusal would be quick, and the measurement of these programs would mean nothing.
#[test]
fn the_costly_proofs_and_signatures_are_valid() {
    for name in ["proofs", "proofs-with-full-inputs", "proofs-with-many-inputs", "ed25519", "p256"]
    {
        let (_, module) = COSTLY.iter().find(|(other, _)| *other == name).unwrap();
        let Program(mut trial, object) = Program::new(&module());
        let (outcome, fuel) = trial.call(object, WORK, &[]);
        assert!(outcome.is_ok() && fuel > proofs::PROOF_FUEL, "{name}: {outcome:?}");
    }
}
