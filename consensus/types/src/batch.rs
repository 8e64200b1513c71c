//! Batches of payments, and the Merkle tree over a batch.
//!
//! A gateway groups its clients' payments under one signed header, so that each replica needs only
//! one signature to vote on all of them. The header has the root of a Merkle tree over the
//! payments, so a short path proves that a payment is in the batch.

use crate::codec::Bounded;
use crate::hash::{self, Digest, Domain};
use crate::payment::SignedPayment;
use crate::{BatchNumber, DenseTime, Lamport, NetworkId, ReplicaIndex, ShardAddress, Signature};
use borsh::{BorshDeserialize, BorshSerialize};

mod excerpt;

pub use excerpt::Excerpt;

/// The maximum number of payments in a batch.
pub const MAX_BATCH_PAYMENTS: u16 = 1024;

/// The maximum number of siblings in a path of a batch tree.
pub const MAX_BATCH_PATH: usize = 10;

/// The part of a batch that its gateway signs. A gateway numbers its batches without gaps, and two
/// different headers with the same number are evidence of its misbehaviour.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct BatchHeader {
    /// The network.
    pub network: NetworkId,
    /// The shard whose accounts pay.
    pub shard: ShardAddress,
    /// Digest of the committee that may vote.
    pub committee: Digest,
    /// The replica that made the batch.
    pub gateway: ReplicaIndex,
    /// The batch's sequence number among this gateway's batches, from 0 and without gaps.
    pub number: BatchNumber,
    /// Root of the batch tree over the signed payments.
    pub root: Digest,
    /// Number of payments, 1 to [`MAX_BATCH_PAYMENTS`].
    pub count: u16,
    /// Lamport stamp.
    pub lamport: Lamport,
    /// The batch's hybrid logical timestamp. The payment at index i has the stamp (lamport, dense,
    /// i).
    pub dense: DenseTime,
}

impl BatchHeader {
    /// Returns the digest that is signed and voted on.
    #[must_use]
    pub fn digest(&self) -> Digest {
        hash::hash_of(Domain::BatchHeader, self)
    }
}

/// A header with its gateway's signature and payments.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Batch {
    /// The header.
    pub header: BatchHeader,
    /// The gateway's ed25519 signature over the header digest.
    pub signature: Signature,
    /// The payments, in the order of the tree.
    pub payments: Bounded<SignedPayment, { MAX_BATCH_PAYMENTS as usize }>,
}

impl Batch {
    /// Returns whether the batch is not empty, and the header's count and root match its payments.
    #[must_use]
    pub fn is_consistent(&self) -> bool {
        !self.payments.is_empty()
            && usize::from(self.header.count) == self.payments.len()
            && root(&leaves(&self.payments)) == self.header.root
    }
}

/// Returns the [leaf](SignedPayment::leaf) of each payment.
#[must_use]
pub fn leaves(payments: &[SignedPayment]) -> Vec<Digest> {
    hash::hash_each(Domain::BatchLeaf, payments)
}

/// Computes the root of the binary Merkle tree over `leaves`. Neighbours are paired level by level,
/// and an unpaired last node moves up unchanged. The signed header includes the number of leaves,
/// which makes the tree's shape unambiguous.
#[must_use]
pub fn root(leaves: &[Digest]) -> Digest {
    let mut level = leaves.to_vec();
    while level.len() > 1 {
        let (pairs, unpaired) = level.as_chunks::<2>();
        level = [&hash::hash_each(Domain::BatchNode, pairs), unpaired].concat();
    }
    level.first().copied().unwrap_or(Digest::ZERO)
}

fn node(left: &Digest, right: &Digest) -> Digest {
    let mut hasher = hash::hasher(Domain::BatchNode);
    hasher.update(&left.0);
    hasher.update(&right.0);
    Digest(*hasher.finalize().as_bytes())
}

/// A batch's Merkle tree with all its levels, so that many paths can be read from it without
/// hashing again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BatchTree {
    /// The levels of the tree, from the leaves to the root. The tree of an [`Excerpt`] lacks the
    /// nodes that no path of its payments needs.
    levels: Vec<Vec<Option<Digest>>>,
}

impl BatchTree {
    /// Builds the tree over `leaves`. Returns `None` if there are more leaves than a batch may
    /// have.
    #[must_use]
    pub fn of(leaves: Vec<Digest>) -> Option<BatchTree> {
        if leaves.len() > usize::from(MAX_BATCH_PAYMENTS) {
            return None;
        }
        BatchTree::complete(leaves.into_iter().map(Some).collect(), |_, _| None)
    }

    /// Builds the tree above the known `leaves`. `sibling` must supply each missing sibling, given
    /// its height and position.
    fn complete(
        leaves: Vec<Option<Digest>>,
        mut sibling: impl FnMut(usize, usize) -> Option<Digest>,
    ) -> Option<BatchTree> {
        let (mut levels, mut level) = (Vec::new(), leaves);
        while level.len() > 1 {
            let mut parents = Vec::with_capacity(level.len().div_ceil(2));
            for (pair, position) in level.chunks_mut(2).zip((0..).step_by(2)) {
                match pair {
                    [left @ None, Some(_)] => *left = Some(sibling(levels.len(), position)?),
                    [Some(_), right @ None] => *right = Some(sibling(levels.len(), position | 1)?),
                    _ => {}
                }
                parents.push(match pair {
                    [Some(left), Some(right)] => Some(node(left, right)),
                    [single] => *single,
                    _ => None,
                });
            }
            levels.push(std::mem::replace(&mut level, parents));
        }
        levels.push(level);
        Some(BatchTree { levels })
    }

    fn node_at(&self, height: usize, position: usize) -> Option<Digest> {
        *self.levels.get(height)?.get(position)?
    }

    /// Returns the path of leaf `index`, or `None` if there is no such leaf.
    #[must_use]
    pub fn path(&self, index: u16) -> Option<BatchPath> {
        let mut position = usize::from(index);
        self.node_at(0, position)?;
        let mut siblings = Vec::new();
        for level in self.levels.iter().filter(|level| level.len() > 1) {
            siblings.extend(level.get(position ^ 1).copied().flatten());
            position /= 2;
        }
        Some(BatchPath { index, siblings: Bounded::truncated(siblings) })
    }
}

/// A Merkle path in a batch tree: the siblings from the leaf up to the root. Levels at which the
/// node has no sibling are left out.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct BatchPath {
    /// Index of the leaf.
    pub index: u16,
    /// Sibling digests.
    pub siblings: Bounded<Digest, MAX_BATCH_PATH>,
}

impl BatchPath {
    /// Builds the whole tree over `leaves` and returns the path of leaf `index`. Returns `None` if
    /// there is no such leaf, or if there are more leaves than a batch may have.
    #[must_use]
    pub fn of(leaves: &[Digest], index: u16) -> Option<BatchPath> {
        BatchTree::of(leaves.to_vec())?.path(index)
    }

    /// Computes the root that `leaf` has under this path in a tree of `count` leaves. Returns
    /// `None` if the index or the number of siblings does not fit such a tree.
    #[must_use]
    pub fn root(&self, leaf: Digest, count: u16) -> Option<Digest> {
        if self.index >= count {
            return None;
        }
        let (mut digest, mut position, mut width) = (leaf, self.index, count);
        let mut siblings = self.siblings.iter();
        while width > 1 {
            if position % 2 == 1 {
                digest = node(siblings.next()?, &digest);
            } else if position < width.saturating_sub(1) {
                digest = node(&digest, siblings.next()?);
            }
            position /= 2;
            width = width.div_ceil(2);
        }
        siblings.next().is_none().then_some(digest)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_path_leads_to_the_root_and_no_other_index_does() {
        for count in 1..=33u16 {
            let leaves: Vec<Digest> =
                (0..count).map(|i| hash::hash(Domain::BatchLeaf, &i.to_le_bytes())).collect();
            let root = root(&leaves);
            for index in 0..count {
                let path = BatchPath::of(&leaves, index).unwrap();
                let leaf = leaves.get(usize::from(index)).copied().unwrap();
                assert_eq!(path.root(leaf, count), Some(root));
                for other in (0..count).filter(|other| *other != index) {
                    let moved = BatchPath { index: other, ..path.clone() };
                    assert_ne!(moved.root(leaf, count), Some(root), "{count} {index} {other}");
                }
            }
            assert_eq!(BatchPath::of(&leaves, count), None);
        }
    }
}
