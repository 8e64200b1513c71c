//! The rules for making and keeping recursive proofs in a running network.
//!
//! [Workers](Worker) make the proofs and submit them to nodes. Nodes keep the proofs and serve them
//! to clients and other workers. This crate contains the decisions of both sides, and uses no
//! clocks, sockets or disks. `docs/internals/proof-workers.md` gives the reasons for the rules.
//!
//! | item | decides |
//! | --- | --- |
//! | [`Rounds`] | which global cuts are proven |
//! | [`RoundProof`] | what is sent with a proof, and which of two proofs is newer |
//! | [`Held`] | which proofs a node keeps: those of the triangles that contain its shard |
//! | [`Worker`] | which proof is made next, given what a [`Source`] reads from the network |
//! | `cut` | whether a triangle has changed, and which `Step`s lead to its new headers |
//! | `turns` | which worker has to make a proof, and when others take over |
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
