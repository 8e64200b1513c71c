//! Tests of the trie's proofs. They form one program, so that what they share is compiled and
//! linked once.
#![allow(
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    clippy::indexing_slicing,
    clippy::unwrap_used,
    reason = "tests"
)]

mod cases;
mod chunk;
mod fuzz_bodies;
mod fuzz_smoke;
mod history;
mod proofs;
mod reference;
