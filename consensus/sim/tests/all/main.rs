//! Tests of the simulator. They form one program, so that what they share is compiled and linked
//! once.
#![allow(
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    clippy::indexing_slicing,
    clippy::unwrap_used,
    missing_docs,
    reason = "tests"
)]

mod alarms;
mod batches;
mod budget;
mod byzantine;
mod closings;
mod executor;
mod failover;
mod fees;
mod first_start;
mod gas;
mod hierarchy;
mod ids;
mod liars;
mod objects;
mod order;
mod pacing;
mod planted;
mod progress;
mod prune;
mod restart;
mod routes;
mod scenarios;
mod seats;
mod seeds;
mod siege;
mod slots;
mod thrifty;
mod twins;
mod two_words;
mod unlock;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
