//! The proofs that a [`Worker`](crate::Worker) plans and the prover computes.

use crate::round_proof::{Below, RoundProof};
use smt_types::ShardAddress;
use smt_types::claim::{Claim, PROOF_BYTES, TriangleProof};
use smt_zk::{Join, Keys, Statement, StatementError, Step};
use std::sync::Arc;

/// A proof that a worker has to make.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Job {
    /// The round of the global cut that is being proven.
    pub round: u64,
    /// The triangle to prove.
    pub triangle: ShardAddress,
    /// The claim that the proof will establish.
    pub claim: Claim,
    /// The circuit that makes the proof, with its inputs.
    pub circuit: Circuit,
}

/// The inputs of one of the two circuits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Circuit {
    /// A `Step`, which extends the previous proof to new headers.
    Step(Box<Step>),
    /// A `Join`, which combines the proofs of a triangle's three parts.
    Join(Box<Join>),
}

impl Job {
    /// Verifies all signatures and proofs in the job, and computes the circuit's inputs.
    ///
    /// # Errors
    /// [`StatementError`] if a node has served false data.
    pub fn statement(&self, keys: &Keys) -> Result<Statement, StatementError> {
        match &self.circuit {
            Circuit::Step(step) => step.statement(keys),
            Circuit::Join(join) => join.statement(keys),
        }
    }

    pub(crate) fn with_proof(self, proof: [u8; PROOF_BYTES]) -> RoundProof {
        let Job { round, triangle, claim, circuit } = self;
        let below = match circuit {
            Circuit::Step(step) => Below::Headers(step.headers().into()),
            Circuit::Join(join) => Below::Parts(Arc::new(join.children)),
        };
        RoundProof { round, proof: TriangleProof { triangle, claim, proof }, below }
    }
}
