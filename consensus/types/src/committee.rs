//! A shard's committee: the public keys of the replicas that may sign for the shard, and the number
//! of signatures that form a quorum.
//!
//! | replicas | mode | quorum | survives |
//! | --- | --- | --- | --- |
//! | 3 | crash | 2 | one crashed replica, no Byzantine one; double signing is detected and provable |
//! | n ≥ 4 | BFT | ⌊2n/3⌋ + 1 | ⌊(n − 1)/3⌋ Byzantine or crashed |

use crate::codec::Bounded;
use crate::crypto::{Field, poseidon, poseidon_many};
use crate::hash::{self, Digest, Domain};
use crate::{
    Canonical, Epoch, JubPublicKey, JubSignature, NetworkId, PublicKey, ReplicaIndex, ShardAddress,
    Signature,
};
use borsh::{BorshDeserialize, BorshSerialize};

/// The maximum number of replicas in a committee.
pub const MAX_REPLICAS: usize = 27;

/// A replica's two public keys with proof that one owner holds both secrets.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct ReplicaKeys {
    /// The key with which the replica signs all its records.
    pub ed25519: PublicKey,
    /// The BabyJubJub key, with which the replica signs snapshot headers a second time. Signatures
    /// on that curve are cheap to verify in a circuit.
    pub jub: JubPublicKey,
    /// ed25519 signature over [`ReplicaKeys::possession_digest`].
    pub ed25519_possession: Signature,
    /// The BabyJubJub signature over the possession digest, whose two 128-bit halves are first
    /// hashed with Poseidon.
    pub jub_possession: JubSignature,
}

impl ReplicaKeys {
    /// Returns the hash of the two public keys, which each of them signs to prove possession.
    #[must_use]
    pub fn possession_digest(ed25519: &PublicKey, jub: &JubPublicKey) -> Digest {
        hash::hash_of(Domain::Possession, &(ed25519, jub))
    }

    /// Derives the public keys from the two secret keys, and signs the proofs of possession.
    #[must_use]
    pub fn prove(
        ed25519: &crate::crypto::SecretKey,
        jub: &crate::crypto::JubSecretKey,
    ) -> ReplicaKeys {
        let digest = Self::possession_digest(&ed25519.public(), &jub.public());
        ReplicaKeys {
            ed25519: ed25519.public(),
            jub: jub.public(),
            ed25519_possession: ed25519.sign(digest.as_bytes()),
            jub_possession: jub.sign(&digest_field(&digest)),
        }
    }

    /// Returns whether both proofs of possession verify, and the BabyJubJub key is in the
    /// prime-order subgroup.
    #[must_use]
    pub fn are_possessed(&self) -> bool {
        let digest = Self::possession_digest(&self.ed25519, &self.jub);
        self.jub.is_valid()
            && self.ed25519.verify(digest.as_bytes(), &self.ed25519_possession)
            && self.jub.verify(&digest_field(&digest), &self.jub_possession)
    }
}

/// Maps a BLAKE3 digest to a field element, by hashing its two 128-bit halves with Poseidon.
#[must_use]
pub fn digest_field(digest: &Digest) -> Field {
    let (high, low) = Field::from_digest_halves(digest);
    poseidon(&[high, low])
}

/// Why a list of keys is not a committee.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum CommitteeError {
    /// The committee has fewer than 3 or more than 27 replicas.
    #[error("a committee has 3 to {MAX_REPLICAS} replicas, not {0}")]
    Size(usize),
    /// Two replicas share a key.
    #[error("replicas {0} and {1} share a key")]
    Repeated(usize, usize),
    /// A key without proof of possession.
    #[error("replica {0} does not prove possession of both its keys")]
    NotPossessed(usize),
}

/// A shard's committee. Cheap to share behind an `Arc`; its hashes are computed once.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Committee {
    network: NetworkId,
    shard: ShardAddress,
    since: Epoch,
    replicas: Bounded<ReplicaKeys, MAX_REPLICAS>,
    digest: Digest,
    element: Field,
}

impl Committee {
    /// Builds a genesis committee, after checking its size, that no key is repeated, and each
    /// replica's proof of possession.
    ///
    /// # Errors
    /// [`CommitteeError`] naming the first fault.
    pub fn new(
        network: NetworkId,
        shard: ShardAddress,
        replicas: Vec<ReplicaKeys>,
    ) -> Result<Self, CommitteeError> {
        if let Some(index) = replicas.iter().position(|keys| !keys.are_possessed()) {
            return Err(CommitteeError::NotPossessed(index));
        }
        Self::assume_possessed(network, shard, replicas)
    }

    /// Builds a committee like [`Committee::new`], but skips the proofs of possession. This is for
    /// the simulator, whose signatures are fake, and for a genesis that has already been checked.
    ///
    /// # Errors
    /// [`CommitteeError`] for a wrong size or a repeated key.
    pub fn assume_possessed(
        network: NetworkId,
        shard: ShardAddress,
        replicas: Vec<ReplicaKeys>,
    ) -> Result<Self, CommitteeError> {
        Self::from_epoch(network, shard, Epoch(0), replicas)
    }

    /// Builds a committee that signs from epoch `since` on. Proofs of possession are not checked
    /// here, because the quorum that appointed the committee has checked them.
    pub(crate) fn from_epoch(
        network: NetworkId,
        shard: ShardAddress,
        since: Epoch,
        replicas: Vec<ReplicaKeys>,
    ) -> Result<Self, CommitteeError> {
        let size = replicas.len();
        if size < 3 {
            return Err(CommitteeError::Size(size));
        }
        let replicas = Bounded::new(replicas).map_err(|_| CommitteeError::Size(size))?;
        for (i, a) in replicas.iter().enumerate() {
            if let Some(j) = replicas
                .iter()
                .skip(i.saturating_add(1))
                .position(|b| a.ed25519 == b.ed25519 || a.jub == b.jub)
            {
                return Err(CommitteeError::Repeated(i, i.saturating_add(j).saturating_add(1)));
            }
        }

        let mut bytes = (network, shard, since).to_bytes();
        bytes.extend(replicas.to_bytes());
        let digest = hash::hash(Domain::Committee, &bytes);
        let element = element(&digest, &replicas);
        Ok(Committee { network, shard, since, replicas, digest, element })
    }

    /// Returns the network.
    #[must_use]
    pub fn network(&self) -> NetworkId {
        self.network
    }

    /// Returns the shard.
    #[must_use]
    pub fn shard(&self) -> ShardAddress {
        self.shard
    }

    /// Returns the first epoch that this committee signs for, which is 0 for a genesis committee.
    #[must_use]
    pub fn since(&self) -> Epoch {
        self.since
    }

    /// Returns the keys of all seats, in order.
    #[must_use]
    pub fn members(&self) -> &[ReplicaKeys] {
        &self.replicas
    }

    /// Returns whether `key` is the ed25519 key of the replica in `seat`.
    #[must_use]
    pub fn seats(&self, seat: ReplicaIndex, key: &PublicKey) -> bool {
        self.keys(seat).is_some_and(|keys| keys.ed25519 == *key)
    }

    /// Returns the digest by which votes identify this committee. It covers the network, the shard,
    /// the first epoch and all keys.
    #[must_use]
    pub fn digest(&self) -> Digest {
        self.digest
    }

    /// Returns the field element by which snapshot headers identify this committee.
    ///
    /// It is the Poseidon hash of the two halves of the digest, followed by x and y of each
    /// replica's BabyJubJub key in committee order. A circuit recomputes it to learn that it checks
    /// signatures under the right keys.
    #[must_use]
    pub fn element(&self) -> Field {
        self.element
    }

    /// Returns the number of replicas.
    #[must_use]
    pub fn size(&self) -> usize {
        self.replicas.len()
    }

    /// Returns the number of signatures that form a quorum: 2 of 3, or ⌊2n/3⌋ + 1 of n ≥ 4.
    #[must_use]
    pub fn quorum(&self) -> usize {
        quorum(self.size())
    }

    /// Returns the number of Byzantine replicas that the committee tolerates. For a committee of
    /// three it is 0, because its replicas are assumed to fail only by crashing.
    #[must_use]
    pub fn liars(&self) -> usize {
        if self.size() <= 3 { 0 } else { self.size().saturating_sub(self.quorum()) }
    }

    /// Returns how many members must make a statement for it to count as true without other proof.
    ///
    /// That is 2q − n, the number of Byzantine replicas that could fork the shard, but at least
    /// two. Fewer members, n − q + 1, are enough only to show that data is available.
    #[must_use]
    pub fn witnesses(&self) -> usize {
        self.quorum().saturating_mul(2).saturating_sub(self.size()).max(2)
    }

    /// Returns the most Byzantine replicas that cannot fork the shard. More than
    /// [`liars`](Self::liars) can already stall it. For a committee of three it is 0, so a node
    /// trusts the answer of a single replica.
    #[must_use]
    pub fn liars_max(&self) -> usize {
        if self.liars() == 0 { 0 } else { self.witnesses().saturating_sub(1) }
    }

    /// Returns all replica indices.
    pub fn indices(&self) -> impl Iterator<Item = ReplicaIndex> + use<> {
        (0..u8::try_from(self.size()).unwrap_or(u8::MAX)).map(ReplicaIndex)
    }

    /// Returns whether `replica` is an index of this committee.
    #[must_use]
    pub fn has(&self, replica: ReplicaIndex) -> bool {
        usize::from(replica.0) < self.size()
    }

    /// Returns the keys of a replica.
    #[must_use]
    pub fn keys(&self, replica: ReplicaIndex) -> Option<&ReplicaKeys> {
        self.replicas.get(usize::from(replica.0))
    }

    /// Returns the replica that proposes the cut of `epoch` in `view`. The role moves to the next
    /// replica with each epoch and with each view.
    #[must_use]
    pub fn proposer(&self, epoch: crate::Epoch, view: crate::View) -> ReplicaIndex {
        let turn = epoch.0.wrapping_add(u64::from(view.0));
        let size = u64::try_from(self.size()).unwrap_or(u64::MAX);
        ReplicaIndex(u8::try_from(turn.checked_rem(size).unwrap_or(0)).unwrap_or(0))
    }
}

/// Computes [`Committee::element`]. A key that is not a curve point is hashed as (0, 0), which is
/// not a curve point either, so no signature is valid under it. Genesis refuses such keys.
fn element(digest: &Digest, replicas: &[ReplicaKeys]) -> Field {
    let (high, low) = Field::from_digest_halves(digest);
    let points = replicas.iter().map(|keys| keys.jub.coordinates().unwrap_or_default());
    poseidon_many(
        &[high, low].into_iter().chain(points.flat_map(|(x, y)| [x, y])).collect::<Vec<_>>(),
    )
}

/// Returns the quorum of a committee of `size`: 2 for 3, ⌊2n/3⌋ + 1 from 4 on.
#[must_use]
pub fn quorum(size: usize) -> usize {
    if size <= 3 { 2 } else { (size.saturating_mul(2) / 3).saturating_add(1) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quorums_are_those_of_the_fault_model() {
        for (size, expected) in [(3, 2), (4, 3), (5, 4), (6, 5), (9, 7), (27, 19)] {
            assert_eq!(quorum(size), expected);
        }
    }
}
