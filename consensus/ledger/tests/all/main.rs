//! Tests of the ledger. They form one program, so that what they share is compiled and linked once.
#![allow(
    clippy::arithmetic_side_effects,
    clippy::indexing_slicing,
    clippy::unwrap_used,
    reason = "tests"
)]

mod common;
mod cuts;
mod dispatch;
mod fees;
mod network;
mod returns;
mod snapshot;
mod state;
mod store;
