//! One proof to make.

use crate::round_proof::{Below, RoundProof};
use smt_types::ShardAddress;
use smt_types::claim::{Claim, PROOF_BYTES, TriangleProof};
use smt_zk::{Join, Keys, Statement, StatementError, Step};
use std::sync::Arc;

/// A proof that a worker has to make.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Job {
    /// The proof round.
    pub round: u64,
    /// The triangle.
    pub triangle: ShardAddress,
    /// What the proof will say.
    pub claim: Claim,
    /// What it is made from.
    pub circuit: Circuit,
}

/// The inputs of one of the two circuits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Circuit {
    /// Headers and the previous proof.
    Step(Box<Step>),
    /// Three proofs.
    Join(Box<Join>),
}

impl Job {
    /// Checks all signatures and proofs in it, and computes the circuit's inputs.
    ///
    /// # Errors
    /// [`StatementError`] if a node has served something false.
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
