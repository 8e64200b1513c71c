//! Lets a program verify zero-knowledge proofs. It offers circomlib's Poseidon hash, and a verifier
//! for the Groth16 proofs over the curve BN254 that snarkjs produces.
//!
//! ```
//! use smt_object::*;
//!
//! /// `key` and `proof` are the texts of `verification_key.json` and `proof.json`.
//! fn check(key: &str, proof: &str, hash: zk::Element) -> Result<()> {
//!     let (key, proof) = (zk::key_from_json(key)?, zk::proof_from_json(proof)?);
//!     let is_valid = groth16_verify(&key, &proof, &[hash]);
//!     ensure!(is_valid, "bad_proof", "the proof is not about this hash");
//!     Ok(())
//! }
//! ```
//!
//! On a network, the node computes these functions for the program. Unit tests need this crate's
//! feature `zk`, which compiles the arithmetic for them.

pub(crate) mod elements;
#[cfg(all(feature = "zk", not(target_arch = "wasm32")))]
pub mod groth16;
mod snarkjs;

pub use elements::{Element, element, element_from_decimal, halves, is_element};
pub use snarkjs::{key_from_json, proof_from_json};

use crate::host;

/// Returns the hash of 1 to 12 elements, equal to circomlib's `Poseidon(n)`.
///
/// Any other count, or a number that is not below the modulus of BN254's scalar field, aborts the
/// call with `bad_element`.
#[must_use]
pub fn poseidon(inputs: &[Element]) -> Element {
    host::poseidon(inputs)
}

/// Returns whether `proof` is valid for these public inputs. Their order is that of snarkjs's
/// `public.json`: the circuit's outputs come first.
///
/// A malformed proof is not valid. An input that is not below the modulus aborts the call with
/// `bad_element`. A key that is malformed, or for another number of inputs, aborts the call with
/// `bad_verifying_key`.
///
/// Anybody who sees a proof can submit it, and can turn it into a different valid proof. So detect
/// replays by a public input, never by the proof's bytes.
#[must_use]
pub fn groth16_verify(key: &[u8], proof: &[u8], inputs: &[Element]) -> bool {
    host::groth16_verify(key, proof, inputs)
}
