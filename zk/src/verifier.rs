//! Computes the prover's inputs for the circuits that verify a Groth16 proof on BN254, which make
//! recursive proofs possible. These circuits are `circuits/lib/closing.circom` and the templates
//! that build on it.
//!
//! The circuits work in the scalar field Fr, but the curve's coordinates are in the base field Fp,
//! whose arithmetic is expensive to emulate. So the prover supplies the intermediate results as
//! extra inputs, called hints, and the circuit only checks them. Soundness does not depend on this
//! code, because the circuit rejects a wrong hint.
//!
//! An element of Fp is passed as a [`Word`], and each part of the circuit checks an [`Assertion`]
//! about such words.
//!
//! Each formula is written once, for any [`Ring`]:
//!
//! - Over Fp, it tells whether an assertion is true.
//! - Over [`Polynomial`], it gives the quotient by p, which the prover supplies as a hint.
//! - Over [`Weight`], it gives the bounds with which the circuit rules out overflow.
//!
//! This is also a second implementation of the circuits' formulas, against which they are tested.
//!
//! | module | circuit |
//! | --- | --- |
//! | `transcript` | `transcript.circom` |
//! | `word` | `word.circom` |
//! | `relation`, `ring` | the relations and weights of `closing.circom` |
//! | `closing` | `closing.circom`, `challenge.circom` |
//! | `g1` | `g1-point.circom` |
//! | `twist` | `twist.circom` |
//! | `comb` | `comb.circom` |
//! | `fp12`, `residue`, `miller` | `miller.circom` |
//! | `verification` | `verifier.circom` |
#![expect(
    clippy::arithmetic_side_effects,
    clippy::indexing_slicing,
    reason = "fields and big integers; fixed sizes"
)]

mod closing;
mod comb;
mod fp12;
mod g1;
mod miller;
mod relation;
mod residue;
mod ring;
mod transcript;
mod twist;
mod verification;
mod word;

pub use closing::{Closing, Equation, Open, carry_bits};
pub use comb::{Comb, comb_origin};
pub use g1::G1Points;
pub use relation::Assertion;
pub use ring::{Polynomial, Ring, Weight};
pub use transcript::Transcript;
pub use twist::{Line, TwistLines};
pub use verification::{Attacker, Section, Shape, Verification, key_hash};
pub use word::Word;
