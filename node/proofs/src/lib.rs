//! The tree of proofs in a running network, without clocks, sockets or disks.
//! `docs/internals/proof-workers.md` gives the reasons.
//!
//! | item | decides |
//! | --- | --- |
//! | [`Rounds`] | which cuts are proven |
//! | [`RoundProof`] | what travels with a proof, and which of two proofs is newer |
//! | [`Held`] | which proofs a node keeps: those of the triangles that contain its shard |
//! | [`Worker`] | which proof is made next, from what a [`Source`] shows of the network |
//! | `cut` | whether a triangle of shards has changed, and the `Step`s that lead to its headers |
//! | `turns` | whose job a proof is, and when others take over |
#![cfg_attr(
    test,
    allow(clippy::arithmetic_side_effects, clippy::cast_possible_truncation, reason = "tests")
)]

mod cut;
mod held;
mod job;
mod round_proof;
mod rounds;
mod source;
mod turns;
mod wire;
mod worker;

pub use held::{Held, ROUNDS_MAX, Refusal, Top};
pub use job::{Circuit, Job};
pub use round_proof::{Below, RoundProof};
pub use rounds::Rounds;
pub use source::{Source, WorkError};
pub use wire::Malformed;
pub use worker::{Action, Settings, Worker};
