//! Makes the recursive proofs of the network's state. This crate turns shards' headers and earlier
//! proofs into inputs for the circuits, and proves them with its own Groth16 prover.
//!
//! | item | does |
//! | --- | --- |
//! | [`Step`], [`Join`] | the two circuits: each repeats its circuit's checks in Rust, and makes a [`Statement`] to prove |
//! | [`Keys`] | a network's two verifying keys; verifies the proof of a triangle |
//! | [`Origin`] | the inputs of the genesis hash; writes the proof file for light clients |
//! | [`Inputs`] | the inputs of a circuit, from the node's records. Wrong records give inputs that the circuit rejects |
//! | [`Prover`], [`artefacts`] | Groth16 proofs from circom's files |
//! | [`recursion`] | the hash of a verifying key |
//! | [`ceremony`] | keys from a trusted set-up |
//! | [`solo`] | keys that one person makes, for test networks |
//! | [`verifier`] | the precomputed inputs of the circuits that verify a Groth16 proof |
//!
//! [`smt_types::claim`] defines what a proof states.
//!
//! `tests/` compares `circuits/vectors` with this code, and `scripts/test constraints` compares the
//! compiled circuits with those files.

pub mod artefacts;
pub mod ceremony;
mod domain;
mod inputs;
mod join;
mod keys;
mod msm;
mod origin;
mod prover;
mod r1cs;
pub mod recursion;
mod setup;
pub mod solo;
mod solver;
mod statement;
mod statement_error;
mod step;
pub mod verifier;
mod witness;

pub use inputs::{InputError, Inputs, committee, quorum, signature, ternary_path};
pub use join::Join;
pub use keys::Keys;
pub use origin::Origin;
pub use prover::{ProveError, Prover, Verifier, compressed, fits};
pub use r1cs::{R1cs, R1csError};
pub use setup::Seeded;
pub use solver::Solver;
pub use statement::Statement;
pub use statement_error::StatementError;
pub use step::{Step, Update};
pub use witness::{WitnessError, WitnessProgram};
