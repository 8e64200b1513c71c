//! Tests of archives that are written from the stores of simulated networks.
#![allow(
    missing_docs,
    clippy::unwrap_used,
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    reason = "tests"
)]

mod folders;
mod replay;
mod restarts;
mod statements;
mod support;
mod tampering;
