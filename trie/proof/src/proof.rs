//! Verifies [proofs](crate#proof-encoding) that a key is in the Merkle sum trie, or is absent.
//!
//! A [`Proof`] comes only from [`crate::prove`] or [`Proof::decode`], so its structure is always
//! canonical. As `codec.rs` checks, skips and depths are in range, no child's sum exceeds its
//! parent's, and nodes with one child occur only where the format allows them. [`Proof::verify`]
//! adds the checks that depend on the key and the root.

use alloc::vec::Vec;

use crate::kernel::{self, Block, Midstate, block_hash};
use crate::key_path::KeyPath;
use crate::node::{
    Content, EMPTY_BLOCK, Skip, content, inner_block, leaf_block, pack_trits, second_half,
    second_half_mut, write_first_half, write_inner_tail,
};
use crate::{EMPTY_HASH, Hash, Key, Root};

/// A proof that a key has a certain value and sum under a root, or that it is absent.
///
/// Its content is untrusted until [`Proof::verify`] returns a [`VerifiedEntry`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proof {
    pub(crate) root_depth: u8,
    pub(crate) levels: Vec<Level>,
    pub(crate) end: End,
}

/// An inner node on the key's path. The proof omits the node's depth and skipped trits, which the
/// verifier derives from the levels above and from the key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Level {
    pub(crate) skip_len: u8,
    pub(crate) sum: u64,
    pub(crate) off_path: OffPath,
}

/// The children of a level that are not on the path.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum OffPath {
    /// The hashes of the other two children, in order, if the path leads to child 0 or 1. An empty
    /// child is [`EMPTY_HASH`].
    Siblings([Hash; 2]),
    /// BLAKE3's chaining value after children 0 and 1, if the path leads to child 2.
    Midstate(Midstate),
}

/// The content of the position that the levels lead to. `Present` proves inclusion. The others
/// prove absence: the position is empty, holds another key's leaf, or holds an inner node whose
/// skip differs from the key's path.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum End {
    Empty,
    Present { value: Vec<u8>, sum: u64 },
    OtherLeaf { key: Key, content: Content, value_len: u16, sum: u64 },
    Diverging { skip: Skip, sum: u64, children: [Hash; 3] },
}

/// Why a well-formed proof fails verification.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ProofError {
    /// The proof leads to another root: something in it is altered, or it belongs to another trie
    /// or another key.
    #[error("proof leads to root {} with sum {}, expected {} with sum {}",
        blake3::Hash::from_bytes(got.hash).to_hex(), got.sum,
        blake3::Hash::from_bytes(want.hash).to_hex(), want.sum)]
    RootMismatch {
        /// The root that the proof leads to.
        got: Root,
        /// The root that the proof was checked against.
        want: Root,
    },
    /// A level has sibling hashes although the key's path requires `OffPath::Midstate`, or the
    /// other way round.
    #[error("the level at depth {depth} has the form of another child")]
    LevelForm {
        /// Depth of the node's position.
        depth: u8,
    },
    /// The leaf that is to prove absence has the queried key itself, or a key that does not belong
    /// in that position.
    #[error("the other leaf, at depth {depth}, cannot show that the key is absent")]
    OtherLeafUnfit {
        /// Depth of the leaf's position.
        depth: u8,
    },
    /// The inner node that is to prove absence has a skip that matches the key's path.
    #[error("the skip at depth {depth} does not part from the key")]
    NotDiverging {
        /// Depth of the node's position.
        depth: u8,
    },
}

/// The verified facts about a key. This type can only be obtained by verifying a proof.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub struct VerifiedEntry {
    key: Key,
    /// The key's value and sum, or `None` if the key is absent.
    entry: Option<(Vec<u8>, u64)>,
}

impl VerifiedEntry {
    /// The key that was asked about.
    pub fn key(&self) -> &Key {
        &self.key
    }

    /// The key's value; `None` if it is absent.
    pub fn value(&self) -> Option<&[u8]> {
        self.entry.as_ref().map(|(value, _)| value.as_slice())
    }

    /// The key's sum; `None` if it is absent.
    pub fn sum(&self) -> Option<u64> {
        self.entry.as_ref().map(|(_, sum)| *sum)
    }

    /// Whether the key is not in the trie.
    pub fn is_absent(&self) -> bool {
        self.entry.is_none()
    }
}

impl Proof {
    /// Verifies the proof for `key` against `root`. This costs one hash of 128 bytes per level.
    ///
    /// Success establishes the key's value and own sum, or its absence. It also establishes that
    /// the root's hash commits to the root's total. It does not establish that the siblings' sums
    /// add up to that total: see the crate header and [`crate::prove_sums`].
    ///
    /// A trie may hold only the keys with a certain prefix, such as those of one shard. The caller
    /// must check that `key` has that prefix, because a key of another trie is simply reported as
    /// absent.
    ///
    /// # Errors
    ///
    /// [`ProofError`] if anything was altered, or belongs to another key or root.
    pub fn verify(&self, root: &Root, key: &Key) -> Result<VerifiedEntry, ProofError> {
        let path = KeyPath::new(key);
        // Decoding has checked that the depth is at most 162, so `depth_below` cannot saturate.
        let depth = Level::depth_below(&self.levels, self.root_depth);
        self.end.check(self.root_depth, depth, key, &path)?;
        let mut block = EMPTY_BLOCK;
        let has_node = self.end.write_block(depth, key, &mut block);
        let hash = if has_node { block_hash(&block) } else { EMPTY_HASH };
        let hash = Level::climb(&self.levels, depth, &path, hash)?;
        let sum = self.levels.first().map_or(self.end.sum(), |top| top.sum);
        let got = Root { hash, sum };
        if got != *root {
            return Err(ProofError::RootMismatch { got, want: *root });
        }
        Ok(VerifiedEntry { key: *key, entry: self.end.entry() })
    }
}

impl Level {
    pub(crate) fn depth_below(levels: &[Self], depth: u8) -> u8 {
        levels
            .iter()
            .fold(depth, |depth, level| depth.saturating_add(level.skip_len).saturating_add(1))
    }

    /// Hashes up through `levels` along `path`, and returns the hash of the topmost level's node.
    /// `depth` and `hash` are the depth and the hash of the position below the last level.
    pub(crate) fn climb(
        levels: &[Self],
        depth: u8,
        path: &KeyPath,
        hash: Hash,
    ) -> Result<Hash, ProofError> {
        let mut block = EMPTY_BLOCK;
        let (mut depth, mut hash) = (depth, hash);
        for level in levels.iter().rev() {
            depth = level.depth_above(depth);
            hash = match level.write_block(depth, path, &hash, &mut block)? {
                None => block_hash(&block),
                Some(midstate) => kernel::finish(midstate, second_half(&block)),
            };
        }
        Ok(hash)
    }

    pub(crate) fn depth_above(&self, below: u8) -> u8 {
        below.saturating_sub(self.skip_len).saturating_sub(1)
    }

    /// Writes the preimage of this level's node into `block`. The node is at `depth` on
    /// `path`, and `on_path` is the hash of its child on that path.
    ///
    /// If the path leads to child 0 or 1, the level must have sibling hashes. The whole preimage is
    /// then written, and the result is `None`.
    ///
    /// If the path leads to child 2, the level must have a midstate. Only the second half is then
    /// written, and the midstate is returned so that the caller can resume hashing from it.
    fn write_block(
        &self,
        depth: u8,
        path: &KeyPath,
        on_path: &Hash,
        block: &mut Block,
    ) -> Result<Option<&Midstate>, ProofError> {
        let child_index = path.trit(depth.saturating_add(self.skip_len));
        let (last, midstate) = match &self.off_path {
            OffPath::Siblings([first, second]) if child_index < 2 => {
                let (a, b) = if child_index == 0 { (on_path, first) } else { (first, on_path) };
                write_first_half(block, a, b);
                (second, None)
            }
            OffPath::Midstate(midstate) if child_index == 2 => (on_path, Some(midstate)),
            _ => return Err(ProofError::LevelForm { depth }),
        };
        // The second half has a gap for the skipped trits, which `pack_trits` fills from the key's
        // path.
        let skip = write_inner_tail(second_half_mut(block), depth, self.skip_len, last, self.sum);
        pack_trits(path, depth, self.skip_len, skip);
        Ok(midstate)
    }
}

impl End {
    /// Checks that this end, in the position at `depth`, can prove anything about `key`. If the end
    /// is another key's leaf, that key must share `path` down to the position. If it is an inner
    /// node, its skip must differ from `path`.
    fn check(
        &self,
        root_depth: u8,
        depth: u8,
        key: &Key,
        path: &KeyPath,
    ) -> Result<(), ProofError> {
        match self {
            Self::Empty | Self::Present { .. } => Ok(()),
            Self::OtherLeaf { key: other, .. } => {
                let is_other_key_here =
                    other != key && KeyPath::new(other).agrees(path, root_depth, depth);
                if is_other_key_here { Ok(()) } else { Err(ProofError::OtherLeafUnfit { depth }) }
            }
            Self::Diverging { skip, .. } => {
                let diverges = Skip::of_path(path, depth, skip.len) != *skip;
                if diverges { Ok(()) } else { Err(ProofError::NotDiverging { depth }) }
            }
        }
    }

    fn write_block(&self, depth: u8, key: &Key, block: &mut Block) -> bool {
        *block = match self {
            Self::Empty => return false,
            Self::Present { value, sum } => {
                // The conversion cannot fail, because a value has at most 1,024 bytes.
                let value_len = u16::try_from(value.len()).unwrap_or(u16::MAX);
                leaf_block(depth, key, &content(value), value_len, *sum)
            }
            Self::OtherLeaf { key, content, value_len, sum } => {
                leaf_block(depth, key, content, *value_len, *sum)
            }
            Self::Diverging { skip, sum, children } => inner_block(depth, skip, children, *sum),
        };
        true
    }

    fn sum(&self) -> u64 {
        match self {
            Self::Empty => 0,
            Self::Present { sum, .. }
            | Self::OtherLeaf { sum, .. }
            | Self::Diverging { sum, .. } => *sum,
        }
    }

    fn entry(&self) -> Option<(Vec<u8>, u64)> {
        match self {
            Self::Present { value, sum } => Some((value.clone(), *sum)),
            _ => None,
        }
    }
}
