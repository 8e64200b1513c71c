//! The circuit `Join`, natively (`circuits/lib/join.circom`). It shows:
//!
//! 1. Three balanced claims are proven, all by `Step`s or all by `Join`s.
//! 2. None of the three triangles has received more from another than that has sent.
//! 3. The claim's origin and root are the nodes above theirs, and its sums are their sums.
//!
//! The circuit joins any three triangles, but only siblings in their order give an origin that a
//! reader accepts.

use crate::inputs::Inputs;
use crate::keys::Keys;
use crate::statement::Statement;
use crate::statement_error::StatementError;
use smt_types::ShardAddress;
use smt_types::claim::{Claim, TriangleProof};
use smt_types::header::flow_fields;

/// What the proof of a larger triangle is made from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Join {
    /// The proofs of its three parts, in order. They may be of different ages.
    pub children: [TriangleProof; 3],
}

impl Join {
    /// The triangle that the children make.
    ///
    /// # Errors
    /// [`StatementError::Siblings`] if they make none.
    pub fn triangle(&self) -> Result<ShardAddress, StatementError> {
        let children = self.children.each_ref().map(|child| Some(child.triangle));
        let is_parent =
            |parent: &ShardAddress| [0, 1, 2].map(|trit| parent.child(trit)) == children;
        self.children[0].triangle.parent().filter(is_parent).ok_or(StatementError::Siblings)
    }

    /// Decides what the circuit decides, and returns its claim. Cost: three proofs.
    ///
    /// # Errors
    /// [`StatementError`] with the first fault.
    pub fn check(&self, keys: &Keys) -> Result<Claim, StatementError> {
        self.triangle()?;
        let claim = Claim::join(self.children.each_ref().map(|child| &child.claim))?;
        self.children.iter().try_for_each(|child| keys.check(child))?;
        Ok(claim)
    }

    /// Checks it, and computes all inputs of the circuit.
    ///
    /// # Errors
    /// [`StatementError`], as of [`Join::check`].
    pub fn statement(&self, keys: &Keys) -> Result<Statement, StatementError> {
        let claim = self.check(keys)?;
        let mut inputs = self.body(keys);
        for child in &self.children {
            inputs.put("hint", keys.hints(child.triangle, Some(child))?);
        }
        Ok(Statement { triangle: self.triangle()?, claim, inputs })
    }

    /// The inputs of `JoinBody`: all but the hints for the three proofs. Nothing is checked, so
    /// they may have no witness.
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
