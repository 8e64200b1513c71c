//! A claim that is ready to be proven.

use crate::inputs::Inputs;
use crate::prover::{ProveError, Prover, compressed};
use ark_bn254::Bn254;
use ark_groth16::Proof;
use smt_types::ShardAddress;
use smt_types::claim::{Claim, PROOF_BYTES, TriangleProof};

/// A [`Claim`] that has been checked outside the circuit, with all inputs of the circuit that
/// proves it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Statement {
    /// The triangle that the claim is about.
    pub triangle: ShardAddress,
    /// The claim. Its hash is the circuit's output.
    pub claim: Claim,
    /// The inputs, in the circuit's order.
    pub inputs: Inputs,
}

impl Statement {
    /// Proves the claim.
    ///
    /// # Errors
    /// [`ProveError`] if `prover` is for another circuit.
    pub fn prove(&self, prover: &Prover) -> Result<TriangleProof, ProveError> {
        let (proof, _) = prover.prove(&self.inputs)?;
        Ok(self.with_proof(&proof))
    }

    /// Attaches a proof that was made elsewhere to the claim, without verifying it.
    #[must_use]
    pub fn with_proof(&self, proof: &Proof<Bn254>) -> TriangleProof {
        let mut bytes = [0; PROOF_BYTES];
        bytes.copy_from_slice(&compressed(proof));
        TriangleProof { triangle: self.triangle, claim: self.claim.clone(), proof: bytes }
    }
}
