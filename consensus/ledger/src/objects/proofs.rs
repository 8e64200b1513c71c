//! Implements two host functions with which programs check zero-knowledge proofs: the Poseidon
//! hash, and Groth16 verification over the curve BN254.
//!
//! Both charge their fuel before they do any work. Both refuse numbers that are not below the
//! field's modulus. Without that check, a nullifier would have several encodings, and a program
//! would let a private note be spent once with each.
//!
//! The fuel for a verification always includes checking the verifying key. Caching keys could not
//! lower that price, because an attacker could use a new key each time. Public inputs are priced by
//! their set bits, because each set bit takes one addition of curve points.

// The ledger and the SDK share `groth16.rs`. That file lives in the SDK, because the SDK is copied
// into developers' projects. All replicas must get the same results, so a change of its behaviour
// is a change of the protocol.
#[path = "../../../../sdk/object/src/zk/groth16.rs"]
#[allow(dead_code, unreachable_pub, reason = "the SDK exports it")]
#[expect(clippy::arithmetic_side_effects, reason = "group operations do not overflow")]
mod groth16;

use super::bill::Expense;
use super::call::Call;
use super::failure::refuse;
use ark_bn254::Fr;
use groth16::{Key, PreparedKey};
use smt_types::crypto::poseidon::{Field, MAX_INPUTS, poseidon_slice};
use smt_types::operation::Failure;
use std::cell::Cell;

/// The fuel of a Poseidon hash for each element of its state. The state has one element more than
/// there are inputs.
pub(super) const POSEIDON_FUEL: u64 = 6_000;

pub(super) const PROOF_FUEL: u64 = 1_500_000;
pub(super) const INPUT_FUEL: u64 = 1_000;
pub(super) const INPUT_BIT_FUEL: u64 = 200;

thread_local! {
    /// A cache of the last valid verifying key, with its bytes. It affects neither results nor
    /// fuel, because every call pays for preparing the key, even if it is cached.
    static LAST_KEY: Cell<Option<(Vec<u8>, PreparedKey)>> = const { Cell::new(None) };
}

impl Call {
    pub(super) fn poseidon(&mut self, inputs: &[[u8; 32]]) -> Result<Field, Failure> {
        let width = (inputs.len().min(MAX_INPUTS) as u64).saturating_add(1);
        self.spend(Expense::Proof, POSEIDON_FUEL.saturating_mul(width), size_of_val(inputs))?;
        let refusal = || {
            refuse(
                "bad_element",
                format!("Poseidon takes 1 to {MAX_INPUTS} inputs, not {}", inputs.len()),
            )
        };
        poseidon_slice(&elements(inputs)?).ok_or_else(refusal)
    }

    /// Returns whether `proof` is valid under `key` for these public inputs. A malformed proof
    /// yields `false`, but a malformed key fails the whole call.
    pub(super) fn groth16_verify(
        &mut self,
        key: &[u8],
        proof: &[u8],
        inputs: &[[u8; 32]],
    ) -> Result<bool, Failure> {
        let bits: u64 = inputs.as_flattened().iter().map(|byte| u64::from(byte.count_ones())).sum();
        self.spend(Expense::Proof, PROOF_FUEL, key.len().saturating_add(proof.len()))?;
        self.pay(INPUT_FUEL.saturating_mul(inputs.len() as u64), size_of_val(inputs))?;
        self.pay(INPUT_BIT_FUEL.saturating_mul(bits), 0)?;
        let inputs: Vec<_> = elements(inputs)?.iter().map(Field::to_ark).collect();
        verify(key, proof, &inputs).map_err(|text| refuse("bad_verifying_key", text))
    }
}

fn verify(key: &[u8], proof: &[u8], inputs: &[Fr]) -> Result<bool, String> {
    let (bytes, prepared) = match LAST_KEY.take().filter(|(bytes, _)| bytes == key) {
        Some(last) => last,
        None => (key.to_vec(), Key::read(key)?.prepare()),
    };
    let verdict = prepared.verify(proof, inputs);
    LAST_KEY.set(Some((bytes, prepared)));
    verdict
}

fn elements(inputs: &[[u8; 32]]) -> Result<Vec<Field>, Failure> {
    let refusal =
        |index| refuse("bad_element", format!("input {index} is not below the modulus of BN254"));
    inputs
        .iter()
        .enumerate()
        .map(|(index, input)| Field::from_bytes(*input).map_err(|_| refusal(index)))
        .collect()
}
