//! Reads and verifies keys from a trusted set-up ceremony. A single person who makes a circuit's
//! keys knows secrets and can forge proofs. After a ceremony nobody knows them if **one**
//! contributor has deleted their part.
//!
//! snarkjs holds the ceremony; the operator's guide says how. The first phase, the powers of a
//! secret tau, serves all circuits ([`Phase1`], a `.ptau` file). The second phase is for one
//! circuit. It begins with a key whose delta is 1. Each contributor multiplies delta by a secret
//! and proves to know it. The last factor follows from a public value that nobody could choose. Key
//! and transcript are one `.zkey` file ([`Zkey`]). [`Zkey::verify`] checks it against circuit and
//! first phase, independently of snarkjs.
//!
//! Source: Bowe, Gabizon, Miers, "Scalable Multi-party Computation for zk-SNARK Parameters in the
//! Random Beacon Model" (2017); the formats are those of snarkjs 0.7.
#![allow(
    clippy::arithmetic_side_effects,
    reason = "field elements and points have no overflow; numbers saturate"
)]

mod begin;
mod contribution;
mod error;
mod forms;
mod meter;
mod phase1;
mod points;
mod random;
mod sections;
#[cfg(test)]
mod tests;
mod verify;
mod zkey;

pub use contribution::{Contribution, Origin};
pub use error::CeremonyError;
pub use phase1::{Phase1, is_insecure};
pub use zkey::{Zkey, export};
