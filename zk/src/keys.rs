//! The two verifying keys of a network.

use crate::recursion::{self, KeyError};
use crate::statement_error::StatementError;
use ark_bn254::Bn254;
use ark_groth16::{Proof, VerifyingKey};
use ark_serialize::CanonicalDeserialize as _;
use smt_types::ShardAddress;
use smt_types::claim::{Claim, Tiling, TriangleProof};
use smt_types::crypto::{Field, poseidon};
use std::sync::Arc;

/// The verifying keys of `Step` and `Join`, and which triangles each is for. Clones share them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Keys {
    tiling: Tiling,
    step: Arc<Key>,
    join: Option<Arc<Key>>,
}

#[derive(Debug, PartialEq)]
struct Key {
    points: VerifyingKey<Bn254>,
    verifier: smt_verify::VerifyingKey,
    hash: Field,
}

impl Eq for Key {}

impl Key {
    fn read(bytes: &[u8]) -> Result<Arc<Key>, KeyError> {
        // This checks that the points are in their groups.
        let verifier = smt_verify::VerifyingKey::read(bytes)?;
        let points = VerifyingKey::deserialize_compressed_unchecked(bytes);
        let points = points.map_err(|_| smt_verify::KeyError::Malformed)?;
        Ok(Arc::new(Key { hash: recursion::vk_hash(&points)?, points, verifier }))
    }
}

impl Keys {
    /// Reads compressed keys. A network that one `Step` covers needs no key for `Join`. Cost: a
    /// [`recursion::vk_hash`] for each.
    ///
    /// # Errors
    /// [`KeyError`].
    pub fn new(tiling: Tiling, step: &[u8], join: Option<&[u8]>) -> Result<Keys, KeyError> {
        if tiling.has_joins() && join.is_none() {
            return Err(KeyError::NoJoin);
        }
        Ok(Keys { tiling, step: Key::read(step)?, join: join.map(Key::read).transpose()? })
    }

    /// Which circuit proves which triangle.
    #[must_use]
    pub fn tiling(&self) -> Tiling {
        self.tiling
    }

    /// The hash of the key of `Step`.
    #[must_use]
    pub fn step_hash(&self) -> Field {
        self.step.hash
    }

    /// The hash of the key of `Join`, if the network has one.
    #[must_use]
    pub fn join_hash(&self) -> Option<Field> {
        self.join.as_ref().map(|key| key.hash)
    }

    /// The hash of both keys, which the genesis hash and every claim commit to.
    #[must_use]
    pub fn hash(&self) -> Field {
        poseidon(&self.hashes())
    }

    /// The public input of a claim's proof.
    #[must_use]
    pub fn public_input(&self, claim: &Claim) -> Field {
        claim.hash(self.tiling, &self.hash())
    }

    /// The key for a triangle's proofs; `None` for a triangle that is smaller than a `Step`.
    #[must_use]
    pub fn key(&self, triangle: ShardAddress) -> Option<&VerifyingKey<Bn254>> {
        self.of(triangle).map(|key| &key.points)
    }

    /// Whether a proof is valid, and about the triangle whose root at genesis was `origin`. Cost:
    /// some 3 ms.
    ///
    /// A valid proof may still show that money was made: see [`Claim::conserves`].
    #[must_use]
    pub fn verify(&self, proof: &TriangleProof, origin: &Field) -> bool {
        proof.claim.origin == *origin && self.check(proof).is_ok()
    }

    /// Verifies a proof, whatever its origin.
    pub(crate) fn check(&self, proof: &TriangleProof) -> Result<(), StatementError> {
        let key = self.of(proof.triangle).ok_or(StatementError::Triangle(proof.triangle))?;
        let is_valid = key.verifier.verify(&proof.proof, self.public_input(&proof.claim).to_ark());
        if is_valid { Ok(()) } else { Err(StatementError::Proof(proof.triangle)) }
    }

    /// The hints with which a circuit verifies this proof of a triangle, or skips the verification.
    pub(crate) fn hints(
        &self,
        triangle: ShardAddress,
        proof: Option<&TriangleProof>,
    ) -> Result<Vec<Field>, StatementError> {
        let key = self.key(triangle).ok_or(StatementError::Triangle(triangle))?;
        let read = |proof: &TriangleProof| {
            let points = Proof::deserialize_compressed(proof.proof.as_slice());
            points
                .map(|points| (points, self.public_input(&proof.claim)))
                .map_err(|_| StatementError::Proof(triangle))
        };
        recursion::hints(key, proof.map(read).transpose()?).ok_or(StatementError::Proof(triangle))
    }

    /// No key has the hash 0, so it stands for a missing one.
    pub(crate) fn hashes(&self) -> [Field; 2] {
        [self.step_hash(), self.join_hash().unwrap_or_default()]
    }

    fn of(&self, triangle: ShardAddress) -> Option<&Key> {
        if self.tiling.is_step(triangle) {
            return Some(&self.step);
        }
        self.join.as_deref().filter(|_| triangle.level() < self.tiling.step_level())
    }
}
