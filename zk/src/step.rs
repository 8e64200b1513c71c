//! The circuit `Step`, natively (`circuits/lib/step.circom`). It shows:
//!
//! 1. The old headers are those under the claim's origin, or those of a proven `Step` with the same
//!    origin.
//! 2. Each new header is the old one, or has a higher epoch and q signatures of the committee that
//!    the old one names as the next. So no closing header can be skipped.
//! 3. The claim's root and sums are those of the new headers. If it is balanced, no part of the
//!    triangle has received more from a sibling than that has sent.
//!
//! It does not compare origin and money with genesis: the reader does. It sees only the BabyJubJub
//! signatures, while a node demands both.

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

/// What the next proof of a triangle of shards is made from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    /// The triangle.
    pub triangle: ShardAddress,
    /// The proof of `old`; `None` if those are the headers of genesis.
    pub previous: Option<TriangleProof>,
    /// The headers that it starts from, in shard order and without padding.
    pub old: Vec<SnapshotHeader>,
    /// Later headers, at most one for each shard. The other shards keep their old ones.
    pub updates: Vec<Update>,
    /// Whether the sums are checked. Without that, a closing header can be proven whatever the
    /// other shards had sent by then.
    pub balanced: bool,
}

/// A later header of a shard.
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
    /// The headers that it ends in.
    #[must_use]
    pub fn headers(&self) -> Vec<SnapshotHeader> {
        self.old
            .iter()
            .map(|old| self.update(old.shard).map_or(old, |update| &update.header).clone())
            .collect()
    }

    /// Decides what the circuit decides, and returns its claim. Cost: q signatures for each update,
    /// and one proof.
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

    /// Checks it, and computes all inputs of the circuit.
    ///
    /// # Errors
    /// [`StatementError`], as of [`Step::check`].
    pub fn statement(&self, keys: &Keys) -> Result<Statement, StatementError> {
        let claim = self.check(keys)?;
        let mut inputs = self.body(keys, &claim)?;
        inputs.put("hint", keys.hints(self.triangle, self.previous.as_ref())?);
        Ok(Statement { triangle: self.triangle, claim, inputs })
    }

    /// The inputs of `StepBody`: all but the hints for the previous proof. Nothing is checked, so
    /// they may have no witness.
    ///
    /// # Errors
    /// [`InputError`] for points, scalars and signers that do not exist.
    pub fn body(&self, keys: &Keys, claim: &Claim) -> Result<Inputs, InputError> {
        let old_sums =
            self.previous.as_ref().map_or(Field::ZERO, |previous| previous.claim.hash_of_sums());
        let mut inputs = Inputs::default();
        inputs.put("keys", keys.hashes());
        inputs.put("origin", [keys.tiling().padded(claim.origin)]);
        inputs.put_number("first", self.previous.is_none());
        inputs.put("oldSums", [old_sums]);
        inputs.put_number("balanced", claim.balanced);
        inputs.put_number("money", claim.money);
        inputs.put_number("oldest", claim.oldest_us);

        let shards = self.old.iter().map(|old| (old.leaf(), self.update(old.shard)));
        let padded = shards.chain(std::iter::repeat((Leaf::padding(), None)));
        let unsigned = inputs::no_signers(keys.tiling().replicas())?;
        for (old, update) in padded.take(ShardAddress::count(keys.tiling().span()) as usize) {
            let new = update.map_or_else(|| old.clone(), |update| update.header.leaf());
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

    /// The root that the old headers descend from.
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
    /// A certified header with the committee that has signed it.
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
