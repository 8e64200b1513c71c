//! Tests of the trie. They form one program, so that what they share is compiled and linked once.
#![allow(
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    clippy::indexing_slicing,
    clippy::unwrap_used,
    reason = "tests"
)]

mod chunks;
mod model;
mod oracle;
mod parallel;
mod torture;
mod vectors;
