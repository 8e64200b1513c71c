//! Tests of the prover and its circuits. They form one program, so that what they share is compiled
//! and linked once.
#![allow(
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    clippy::indexing_slicing,
    clippy::unwrap_used,
    reason = "tests"
)]

mod altered;
mod common;
mod proof_file;
mod prove;
mod recursion;
mod trapdoor;
mod tree;
mod vectors;
mod verifier;
