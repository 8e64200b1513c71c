//! Forges proofs of the shielded pool's transfers, for tests and benchmarks. Forging is hundreds of
//! times faster than proving.
//!
//! It works only for the [development key](crate::Prover::development).
#![allow(clippy::arithmetic_side_effects, reason = "field elements and points have no overflow")]

use crate::log::Log;
use crate::pool::Pool;
use crate::prover::{VerifyingKey, proof_bytes};
use ark_bn254::{Fr, G1Projective};
use ark_ff::{Field as _, PrimeField as _, UniformRand as _};
use ark_groth16::Proof;
use smt_pool_program::{Spend, Transfer};
use smt_types::crypto::{Field, poseidon};
use smt_zk::{Seeded, artefacts};
use std::sync::LazyLock;

/// Forges a Groth16 proof for the public input `claim`. With A = alpha and B = beta, the pairing
/// equation holds as soon as C cancels the term of the public input.
#[must_use]
pub fn proof_of(claim: Field) -> Vec<u8> {
    static KEY: LazyLock<VerifyingKey> = LazyLock::new(VerifyingKey::development);
    let (key, mut random) = (&KEY.points, Seeded::new(&artefacts::INSECURE_SEED));
    // Draw the secrets in the same order as the key's setup.
    let [_alpha, _beta, delta] = [(); 3].map(|()| Fr::rand(&mut random));
    let terms = key.gamma_abc_g1.iter().zip([Fr::ONE, claim.to_ark()]);
    let c: G1Projective = terms.map(|(point, factor)| *point * (-factor / delta)).sum();
    proof_bytes(&Proof { a: key.alpha_g1, b: key.beta_g2, c: c.into() })
}

/// Adds a forged proof to `spend`, the public part of a transfer. The proof verifies whether or not
/// the spent notes exist.
///
/// This computes the proof's public input as the pool's program does. Numbers are reduced modulo
/// the field's order, as a circuit would reduce them.
#[must_use]
pub fn forge(pool: &Pool, log: &Log, spend: Spend) -> Transfer {
    let field = |bytes: [u8; 32]| Field::from(Fr::from_be_bytes_mod_order(&bytes));
    let root =
        log.entries().get(spend.anchor as usize).and_then(|entry| entry.root).unwrap_or_default();
    let [first, second] = spend.nullifiers.map(field);
    let [paid, change] = match &spend.outputs {
        Some(outputs) => outputs.each_ref().map(|output| field(output.note)),
        // A transfer without outputs counts as creating two notes of amount 0.
        None => [poseidon(&[Field::ZERO; 2]); 2],
    };
    let released = Field::from_u64(spend.released(&pool.terms, pool.fee.0).unwrap_or_default());
    let binding = field(spend.binding(&pool.terms, &smt_object::Address(pool.address.0)));
    Transfer {
        proof: proof_of(poseidon(&[field(root), first, second, paid, change, released, binding])),
        spend,
    }
}
