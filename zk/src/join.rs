//! Prepares the inputs of the circuit `Join` (`circuits/lib/join.circom`) for a prover, and repeats
//! the circuit's checks natively in Rust.
//!
//! `Join` combines the proofs of three triangles into a proof of their parent. It proves that:
//!
//! 1. Three [`Claim`]s are proven, all by `Step`s or all by `Join`s. Each claim is balanced.
//! 2. No triangle has received more money from a sibling than the sibling has sent to it.
//! 3. The new claim's root is the Merkle parent of the three roots. Likewise its origin is the
//!    parent of the three origins. Its sums are the totals of the three claims.
//!
//! The circuit joins any three triangles, but only siblings in their proper order give an origin
//! that a verifier accepts.
//!
//! A `Join` does not need to verify the previous `Join` of its triangle. Each `Step` verifies the
//! previous `Step`, and that chain already proves that the committees descend from genesis.

use crate::inputs::Inputs;
use crate::keys::Keys;
use crate::statement::Statement;
use crate::statement_error::StatementError;
use smt_types::ShardAddress;
use smt_types::claim::{Claim, TriangleProof};
use smt_types::header::flow_fields;

/// The data from which a `Join` proof is made.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Join {
    /// The proofs of the triangle's three parts, in order. They may be of different ages.
    pub children: [TriangleProof; 3],
}

impl Join {
    /// Returns the parent triangle of the three children.
    ///
    /// # Errors
    /// [`StatementError::Siblings`] unless they are the three parts of one triangle, in order.
    pub fn triangle(&self) -> Result<ShardAddress, StatementError> {
        let children = self.children.each_ref().map(|child| Some(child.triangle));
        let is_parent =
            |parent: &ShardAddress| [0, 1, 2].map(|trit| parent.child(trit)) == children;
        self.children[0].triangle.parent().filter(is_parent).ok_or(StatementError::Siblings)
    }

    /// Performs the circuit's checks natively, and returns the joined claim. This verifies three
    /// proofs.
    ///
    /// # Errors
    /// [`StatementError`] with the first fault.
    pub fn check(&self, keys: &Keys) -> Result<Claim, StatementError> {
        self.triangle()?;
        let claim = Claim::join(self.children.each_ref().map(|child| &child.claim))?;
        self.children.iter().try_for_each(|child| keys.check(child))?;
        Ok(claim)
    }

    /// Checks the join natively, and computes all inputs of the circuit.
    ///
    /// # Errors
    /// [`StatementError`], as for [`Join::check`].
    pub fn statement(&self, keys: &Keys) -> Result<Statement, StatementError> {
        let claim = self.check(keys)?;
        let mut inputs = self.body(keys);
        for child in &self.children {
            inputs.put("hint", keys.hints(child.triangle, Some(child))?);
        }
        Ok(Statement { triangle: self.triangle()?, claim, inputs })
    }

    /// Returns the inputs of the template `JoinBody`. These are all inputs of `Join` except the
    /// [hints](crate::verifier) for verifying the three proofs. This function checks nothing, so
    /// the circuit may reject the inputs.
    #[must_use]
    pub fn body(&self, keys: &Keys) -> Inputs {
        let claims = self.children.each_ref().map(|child| &child.claim);
        let mut inputs = Inputs::default();
        inputs.put("keys", keys.hashes());
        inputs.put_number("ofSteps", keys.tiling().is_step(self.children[0].triangle));
        inputs.put_number(
            "oldest",
            claims.iter().map(|claim| claim.oldest_us).min().unwrap_or_default(),
        );
        for claim in claims {
            inputs.put("origin", [claim.origin]);
            inputs.put("root", [claim.root]);
            inputs.put_number("money", claim.money);
            inputs.put_number("time", claim.oldest_us);
            inputs.put_number("epochs", claim.epochs);
            inputs.put("flow", flow_fields(&claim.flows));
        }
        inputs
    }
}
