//! Tests of the trie. They form one program, so that what they share is compiled and linked once.
#![allow(
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    clippy::indexing_slicing,
    clippy::unwrap_used,
    reason = "tests"
)]

#[path = "../../proof/tests/all/cases.rs"]
mod cases;
mod chunks;
mod model;
mod oracle;
mod parallel;
#[path = "../../proof/tests/all/reference.rs"]
mod reference;
mod torture;
mod vectors;
