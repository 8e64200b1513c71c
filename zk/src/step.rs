//! Prepares the inputs of the circuit `Step` (`circuits/lib/step.circom`) for a prover, and repeats
//! the circuit's checks natively in Rust.
//!
//! `Step` advances the proof of a triangle from its shards' old headers to new ones. It proves
//! that:
//!
//! 1. The old headers are the result of a proven `Step` whose [`Claim`] has the same origin. In the
//!    first step, they are the genesis headers.
//! 2. Each shard either keeps its old header, or has a new header with a higher epoch. A new header
//!    is signed by a quorum of the committee that the old header names as the next.
//! 3. The claim's root and sums are those of the new headers. If the claim is balanced, no part of
//!    the triangle has received more money from a sibling than that sibling has sent.
//!
//! A step can skip epochs. But it cannot skip a committee's closing header, because only that last
//! header names the succeeding committee.
//!
//! The circuit does not compare the origin and the money with genesis, so the verifier must do
//! that.
//!
//! Replicas sign a header with both a BabyJubJub key and an ed25519 key. A node requires both
//! signatures, but the circuit checks only the BabyJubJub signature.

use crate::inputs::{self, InputError, Inputs};
use crate::keys::Keys;
use crate::statement::Statement;
use crate::statement_error::StatementError;
use smt_types::claim::{Claim, ClaimError, Tiling, TriangleProof};
use smt_types::crypto::Field;
use smt_types::header::{CertifiedHeader, HeaderSignature, Leaf, flow_fields};
use smt_types::hierarchy::root_over;
use smt_types::{Committee, ShardAddress, SnapshotHeader};
use std::collections::BTreeSet;

/// The data from which the next `Step` proof of a triangle is made.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    /// The triangle to prove.
    pub triangle: ShardAddress,
    /// The proof of the headers in `old`, or `None` if they are the genesis headers.
    pub previous: Option<TriangleProof>,
    /// The headers from which this step starts, one for each shard of the triangle, in order.
    pub old: Vec<SnapshotHeader>,
    /// Later headers, at most one for each shard. The other shards keep their old ones.
    pub updates: Vec<Update>,
    /// Whether the circuit checks the sums of money sent and received.
    ///
    /// A closing header cannot be skipped, but it may record money that the other shards' headers
    /// do not yet show as sent. A step without this check can still prove such a header.
    pub balanced: bool,
}

/// A shard's new header in a `Step`, with the signatures that certify it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Update {
    /// The header.
    pub header: SnapshotHeader,
    /// A quorum's signatures.
    pub signatures: Vec<HeaderSignature>,
    /// The committee that the header names.
    pub committee: Committee,
}

impl Step {
    /// Returns the headers after this step: each shard's update if it has one, and otherwise its
    /// old header.
    #[must_use]
    pub fn headers(&self) -> Vec<SnapshotHeader> {
        self.old
            .iter()
            .map(|old| self.update(old.shard).map_or(old, |update| &update.header).clone())
            .collect()
    }

    /// Performs the circuit's checks natively, and returns the resulting claim. This verifies the
    /// previous proof, and a quorum of signatures for each update.
    ///
    /// # Errors
    /// [`StatementError`] with the first fault.
    pub fn check(&self, keys: &Keys) -> Result<Claim, StatementError> {
        let tiling = keys.tiling();
        if !tiling.is_step(self.triangle) {
            return Err(StatementError::Triangle(self.triangle));
        }
        if !tiling.shards(self.triangle).eq(self.old.iter().map(|header| header.shard)) {
            return Err(ClaimError::Shards.into());
        }
        let mut updated = BTreeSet::new();
        for update in &self.updates {
            let shard = update.header.shard;
            let old =
                self.old.iter().find(|old| old.shard == shard).filter(|_| updated.insert(shard));
            update.check(old.ok_or(StatementError::Update(shard))?, tiling)?;
        }
        Ok(Claim::of_headers(tiling, self.origin(keys)?, &self.headers(), self.balanced)?)
    }

    /// Checks the step natively, and computes all inputs of the circuit.
    ///
    /// # Errors
    /// [`StatementError`], as for [`Step::check`].
    pub fn statement(&self, keys: &Keys) -> Result<Statement, StatementError> {
        let claim = self.check(keys)?;
        let mut inputs = self.body(keys, &claim)?;
        inputs.put("hint", keys.hints(self.triangle, self.previous.as_ref())?);
        Ok(Statement { triangle: self.triangle, claim, inputs })
    }

    /// Returns the inputs of the template `StepBody`. These are all inputs of `Step` except the
    /// [hints](crate::verifier) for verifying the previous proof. This function checks nothing, so
    /// the circuit may reject the inputs.
    ///
    /// # Errors
    /// [`InputError`] if a point or a scalar is invalid, or if a signer is not in its committee.
    pub fn body(&self, keys: &Keys, claim: &Claim) -> Result<Inputs, InputError> {
        // The circuit needs the previous claim to verify its proof. This hash covers all of that
        // claim's fields except its origin and its root.
        let old_sums =
            self.previous.as_ref().map_or(Field::ZERO, |previous| previous.claim.hash_of_sums());
        let mut inputs = Inputs::default();
        inputs.put("keys", keys.hashes());
        // `padded` extends the root of a small network with the placeholder shards added below.
        inputs.put("origin", [keys.tiling().padded(claim.origin)]);
        inputs.put_number("first", self.previous.is_none());
        inputs.put("oldSums", [old_sums]);
        inputs.put_number("balanced", claim.balanced);
        inputs.put_number("money", claim.money);
        inputs.put_number("oldest", claim.oldest_us);

        // The circuit has a fixed number of shards, 3^span, so pad a smaller network with
        // placeholders.
        let shards = self.old.iter().map(|old| (old.leaf(), self.update(old.shard)));
        let padded = shards.chain(std::iter::repeat((Leaf::padding(), None)));
        let unsigned = inputs::no_signers(keys.tiling().replicas())?;
        for (old, update) in padded.take(ShardAddress::count(keys.tiling().span()) as usize) {
            let new = update.map_or_else(|| old.clone(), |update| update.header.leaf());
            // The circuit gets the new flows in full, and hashes them itself.
            let [new_fields @ .., _hash_of_flows] = new.fields();
            inputs.put_number("fresh", update.is_some());
            inputs.put_number("address", old.address);
            inputs.put("old", old.fields());
            inputs.put("new", new_fields);
            inputs.put("flow", flow_fields(&new.flows));
            inputs.extend(update.map_or_else(|| Ok(unsigned.clone()), Update::signers)?);
        }
        Ok(inputs)
    }

    fn update(&self, shard: ShardAddress) -> Option<&Update> {
        self.updates.iter().find(|update| update.header.shard == shard)
    }

    /// Returns the origin from which the old headers descend. If there is a previous proof, this
    /// verifies it and checks that it ends in the old headers.
    fn origin(&self, keys: &Keys) -> Result<Field, StatementError> {
        let root = root_over(&self.old).ok_or(ClaimError::Shards)?;
        let Some(previous) = &self.previous else { return Ok(root) };
        if (previous.triangle, previous.claim.root) != (self.triangle, root) {
            return Err(StatementError::Previous);
        }
        keys.check(previous)?;
        Ok(previous.claim.origin)
    }
}

impl Update {
    /// Creates an update from a certified header and the committee that has signed it.
    #[must_use]
    pub fn new(certified: &CertifiedHeader, committee: &Committee) -> Update {
        let CertifiedHeader { header, signatures, .. } = certified;
        Update {
            header: header.clone(),
            signatures: signatures.to_vec(),
            committee: committee.clone(),
        }
    }

    fn check(&self, old: &SnapshotHeader, tiling: Tiling) -> Result<(), StatementError> {
        let Update { header, committee, .. } = self;
        let is_named =
            header.committee == committee.element() && committee.size() == tiling.replicas();
        if header.network != old.network || !is_named {
            return Err(StatementError::Foreign(old.shard));
        }
        if header.epoch <= old.epoch {
            return Err(StatementError::Epoch(old.shard));
        }
        if header.committee != old.next {
            return Err(StatementError::Committee(old.shard));
        }
        if self.has_quorum() { Ok(()) } else { Err(StatementError::Quorum(old.shard)) }
    }

    fn has_quorum(&self) -> bool {
        let Update { header, signatures, committee } = self;
        let message = header.poseidon();
        let signers: BTreeSet<_> = signatures.iter().map(|signature| signature.replica).collect();
        let is_valid = |signature: &HeaderSignature| {
            committee
                .keys(signature.replica)
                .is_some_and(|keys| keys.jub.verify(&message, &signature.jub))
        };
        signatures.len() == committee.quorum()
            && signers.len() == signatures.len()
            && signatures.iter().all(is_valid)
    }

    fn signers(&self) -> Result<Inputs, InputError> {
        let mut inputs = inputs::committee(&self.committee)?;
        inputs.extend(inputs::signers(&self.committee, &self.signatures)?);
        Ok(inputs)
    }
}
