//! The pool's circuit, and its built-in module on a real ledger.
#![allow(
    unreachable_pub,
    clippy::unwrap_used,
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    reason = "tests"
)]

mod circuit;
mod gas;
mod growth;
mod key_parts;
mod payments;
mod random;
mod refusals;
mod shard;
mod storage;
mod world;
