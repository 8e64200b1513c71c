//! Proofs of the network's state: statements, circuit inputs, and a Groth16 prover.
//!
//! | item | does |
//! | --- | --- |
//! | [`Statement`], [`PublicState`] | what a proof shows; [`Statement::check`] decides natively what the circuit decides |
//! | [`Inputs`] | the inputs of a circuit, from the node's records. Wrong records give inputs without a witness |
//! | [`Prover`], [`artefacts`] | Groth16 proofs from circom's files |
//! | [`recursion`] | inputs of a proof that verifies the one before it |
//! | [`Proven`] | a proof file: a state, its proof, and what opens the genesis hash |
//! | [`tree`], [`Branch`] | separate proofs for each triangle |
//! | [`ceremony`] | keys from a trusted set-up |
//! | [`solo`] | keys that one person makes, for test networks |
//! | [`verifier`] | hints for the circuits that verify a Groth16 proof |
//!
//! `tests/` compares `circuits/vectors` with this code, and `scripts/circuits --test` compares the compiled circuits with those files.

pub mod artefacts;
mod branch;
pub mod ceremony;
mod domain;
mod flows;
mod inputs;
mod msm;
mod proven;
mod prover;
mod r1cs;
pub mod recursion;
mod setup;
pub mod solo;
mod solver;
mod state;
mod statement;
mod statement_error;
mod step;
pub mod tree;
pub mod verifier;
mod wide;
mod witness;

pub use branch::Branch;
pub use inputs::{
    InputError, Inputs, certified_header, committee, header_digest, quorum, signature, statement, ternary_path,
};
pub use proven::Proven;
pub use prover::{ProveError, Prover, Verifier};
pub use r1cs::{R1cs, R1csError};
pub use setup::Seeded;
pub use solver::Solver;
pub use state::{Origin, PublicState};
pub use statement::{SHAPES, Statement};
pub use statement_error::StatementError;
pub use step::Step;
pub use witness::{WitnessError, WitnessProgram};
