//! A network's verifying keys, and the [hints](crate::verifier) with which a circuit verifies a
//! proof under them.

use crate::recursion::{self, KeyError};
use crate::statement_error::StatementError;
use ark_bn254::Bn254;
use ark_groth16::{Proof, VerifyingKey};
use ark_serialize::CanonicalDeserialize as _;
use smt_types::ShardAddress;
use smt_types::claim::{Claim, Tiling, TriangleProof};
use smt_types::crypto::{Field, poseidon};
use std::sync::Arc;

/// The verifying keys of `Step` and `Join`, with the [`Tiling`] that assigns one of them to each
/// triangle. Clones share the keys.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Keys {
    tiling: Tiling,
    step: Arc<Key>,
    join: Option<Arc<Key>>,
}

/// One circuit's verifying key, in the three forms in which it is needed.
#[derive(Debug, PartialEq)]
struct Key {
    /// The curve points, from which hints are computed.
    points: VerifyingKey<Bn254>,
    /// The light client's form, which verifies proofs.
    verifier: smt_verify::VerifyingKey,
    /// The key's hash, as the circuits compute it.
    hash: Field,
}

impl Eq for Key {}

impl Key {
    fn read(bytes: &[u8]) -> Result<Arc<Key>, KeyError> {
        // Reading the key this way checks that its points are in their groups, so the second
        // decoding below can skip that check.
        let verifier = smt_verify::VerifyingKey::read(bytes)?;
        let points = VerifyingKey::deserialize_compressed_unchecked(bytes);
        let points = points.map_err(|_| smt_verify::KeyError::Malformed)?;
        Ok(Arc::new(Key { hash: recursion::vk_hash(&points)?, points, verifier }))
    }
}

impl Keys {
    /// Decodes the compressed verifying keys. A network that one `Step` covers needs no key for
    /// `Join`. This computes a [`recursion::vk_hash`] for each key.
    ///
    /// # Errors
    /// [`KeyError`].
    pub fn new(tiling: Tiling, step: &[u8], join: Option<&[u8]>) -> Result<Keys, KeyError> {
        if tiling.has_joins() && join.is_none() {
            return Err(KeyError::NoJoin);
        }
        Ok(Keys { tiling, step: Key::read(step)?, join: join.map(Key::read).transpose()? })
    }

    /// Returns the tiling, which determines the circuit that proves each triangle.
    #[must_use]
    pub fn tiling(&self) -> Tiling {
        self.tiling
    }

    /// Returns the hash of the key of `Step`.
    #[must_use]
    pub fn step_hash(&self) -> Field {
        self.step.hash
    }

    /// Returns the hash of the key of `Join`, if the network has such a key.
    #[must_use]
    pub fn join_hash(&self) -> Option<Field> {
        self.join.as_ref().map(|key| key.hash)
    }

    /// Returns the hash of both keys, which the genesis hash and every claim commit to.
    #[must_use]
    pub fn hash(&self) -> Field {
        poseidon(&self.hashes())
    }

    /// Returns the public input that a proof of `claim` has.
    #[must_use]
    pub fn public_input(&self, claim: &Claim) -> Field {
        claim.hash(self.tiling, &self.hash())
    }

    /// Returns the key that verifies a triangle's proofs, or `None` if the triangle is smaller than
    /// a `Step`'s triangle.
    #[must_use]
    pub fn key(&self, triangle: ShardAddress) -> Option<&VerifyingKey<Bn254>> {
        self.key_for(triangle).map(|key| &key.points)
    }

    /// Returns whether `proof` is valid, and is about the triangle whose root at genesis was
    /// `origin`. This takes about 3 ms.
    ///
    /// A valid proof may still show that money was created, so also check [`Claim::conserves`].
    #[must_use]
    pub fn verify(&self, proof: &TriangleProof, origin: &Field) -> bool {
        proof.claim.origin == *origin && self.check(proof).is_ok()
    }

    /// Verifies a proof without checking the origin of its claim.
    pub(crate) fn check(&self, proof: &TriangleProof) -> Result<(), StatementError> {
        let key = self.key_for(proof.triangle).ok_or(StatementError::Triangle(proof.triangle))?;
        let is_valid = key.verifier.verify(&proof.proof, self.public_input(&proof.claim).to_ark());
        if is_valid { Ok(()) } else { Err(StatementError::Proof(proof.triangle)) }
    }

    /// Returns the hints with which a circuit verifies `proof` under the key for `triangle`. If
    /// `proof` is `None`, returns the hints with which the circuit skips the verification.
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

    /// Returns the hashes of the keys of `Step` and `Join`. A missing `Join` key is represented by
    /// 0, which is not the hash of any key.
    pub(crate) fn hashes(&self) -> [Field; 2] {
        [self.step_hash(), self.join_hash().unwrap_or_default()]
    }

    /// Selects the key of `Step` for a triangle of a `Step`'s size, and the key of `Join` for a
    /// larger triangle, which has a lower level. Returns `None` for a smaller triangle.
    fn key_for(&self, triangle: ShardAddress) -> Option<&Key> {
        if self.tiling.is_step(triangle) {
            return Some(&self.step);
        }
        self.join.as_deref().filter(|_| triangle.level() < self.tiling.step_level())
    }
}
