//! Reads the Groth16 key that a trusted setup ceremony has produced, and writes keys in the same
//! format.
//!
//! A person who makes a circuit's keys alone knows their secrets, and can forge proofs. In a
//! ceremony, several contributors each add a secret. Nobody can forge proofs as long as **one** of
//! them has deleted theirs.
//!
//! The ceremony is run and verified with the external tool snarkjs, as `docs/operate/proof-keys.md`
//! describes. The result is a `.zkey` file ([`Zkey`]).
//!
//! This module does not repeat that verification. It only refuses keys that are malformed or whose
//! secrets are evidently public. snarkjs accepts some such keys, for example a key to which nobody
//! has contributed. No program can tell whether a listed secret was really kept.
//!
//! Source: Bowe, Gabizon, Miers, "Scalable Multi-party Computation for zk-SNARK Parameters in the
//! Random Beacon Model" (2017). The format is that of snarkjs 0.7.
#![allow(
    clippy::arithmetic_side_effects,
    reason = "field elements and points have no overflow; numbers saturate"
)]

mod error;
mod forms;
mod points;
mod sections;
#[cfg(test)]
mod tests;
mod zkey;

pub use error::CeremonyError;
pub use zkey::{Zkey, export, is_insecure};
