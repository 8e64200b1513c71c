//! Workers and nodes in a model of a network with 81 or 243 shards. Proofs are counted, and not
//! made.
#![allow(
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    clippy::indexing_slicing,
    clippy::unwrap_used,
    clippy::panic,
    unreachable_pub,
    reason = "tests"
)]

mod crew;
mod model;
mod strangers;
mod workers;
