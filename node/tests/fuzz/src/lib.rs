//! Fuzz targets for every decoder of untrusted bytes, from the network or from a disk: see
//! [`TARGETS`].
//!
//! | module | does |
//! | --- | --- |
//! | [`session`] | runs one target on altered inputs and reports panics, excessive memory and time limits |
//! | [`memory`] | measures the memory that an input takes |
//! | `targets` | the table, and what each target reads and checks |
//! | [`programs`] | measures the time and memory of valid programs against their fuel and price |
//! | [`seeds`] | the valid inputs of `corpus/`, from a simulated network |
//!
//! A target reads its input as the program does, and checks that each value has one encoding. Its
//! answer says how far the input came. An input with a new answer is kept and altered further. This
//! is coarser than libFuzzer's coverage, but needs no other compiler and no second build. The
//! targets run in every test run, and longer with `scripts/fuzz`.
//!
//! `corpus/NAME` holds a target's inputs, one a line, in hex. Inputs that once broke a decoder
//! follow the line `# found`.

#![allow(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    clippy::missing_panics_doc,
    reason = "a test: a panic is what it looks for, and its own are reported with it"
)]

pub mod corpus;
mod development;
pub mod memory;
pub mod programs;
mod scratch;
pub mod seeds;
pub mod session;
mod simulated;
mod targets;

// The trie's proofs have targets with a reference trie behind them, which the tests beside them run
// too.
#[path = "../../../../trie/proof/tests/all/fuzz_bodies.rs"]
mod fuzz_bodies;
#[path = "../../../../trie/proof/tests/all/reference.rs"]
mod reference;

pub use targets::{Answer, STRICT, TARGETS, Target};
