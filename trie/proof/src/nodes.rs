//! The trait through which this crate reads a [trie](crate#structure)'s nodes, to build proofs and
//! the chunks for state sync.

use crate::kernel::Block;
use crate::key_path::KeyPath;
use crate::node::{Skip, content, inner_block, leaf_block};
use crate::{Hash, Key};

/// Presents a trie's nodes in the form in which they are hashed, whatever its layout in memory. All
/// code that builds proofs or chunks is generic over this trait.
pub trait Nodes {
    /// A handle for one position.
    type At: Copy;

    /// Returns the depth of the root position.
    fn root_depth(&self) -> u8;

    /// Returns the handle of the root position.
    fn root_position(&self) -> Self::At;

    /// Reads the content of the position `at`.
    fn open(&self, at: Self::At) -> Position<'_>;

    /// Returns the handle of child `child_index` (0 to 2) of the inner node at `at`. Callers ask
    /// only for children that are not empty.
    fn child(&self, at: Self::At, child_index: u8) -> Self::At;
}

/// The content of a position.
#[derive(Clone, Copy, Debug)]
pub enum Position<'a> {
    /// No key.
    Empty,
    /// One key.
    Leaf(LeafNode<'a>),
    /// Several keys.
    Inner(InnerNode),
}

/// A leaf with its position's depth.
#[derive(Clone, Copy, Debug)]
pub struct LeafNode<'a> {
    /// The depth of the leaf's position.
    pub depth: u8,
    /// The leaf's key.
    pub key: &'a Key,
    /// The leaf's value.
    pub value: &'a [u8],
    /// The amount that the leaf adds to the trie's sum.
    pub sum: u64,
}

/// An inner node in the form in which it is hashed.
#[derive(Clone, Copy, Debug)]
pub struct InnerNode {
    /// The depth of the node's position.
    pub depth: u8,
    /// The trits that the node skips, which are those at `depth .. depth + skip.len()`.
    pub skip: Skip,
    /// Sum of all leaves below.
    pub sum: u64,
    /// Hashes of its children, [`crate::EMPTY_HASH`] where there is none.
    pub children: [Hash; 3],
}

impl Position<'_> {
    /// Returns the preimage of the position's hash, or `None` if the position is empty.
    pub fn block(&self) -> Option<Block> {
        match self {
            Self::Empty => None,
            Self::Leaf(leaf) => Some(leaf.block()),
            Self::Inner(inner) => Some(inner.block()),
        }
    }
}

impl LeafNode<'_> {
    /// Returns the preimage of the leaf's hash.
    pub fn block(&self) -> Block {
        leaf_block(self.depth, self.key, &content(self.value), self.value_len(), self.sum)
    }

    pub(crate) fn value_len(&self) -> u16 {
        // The conversion cannot fail, because a value has at most `VALUE_BYTES_MAX` bytes.
        u16::try_from(self.value.len()).unwrap_or(u16::MAX)
    }
}

impl InnerNode {
    /// Returns the preimage of the node's hash.
    pub fn block(&self) -> Block {
        inner_block(self.depth, &self.skip, &self.children, self.sum)
    }

    /// Returns whether `path`, a key in trits, matches the trits that this node skips. If it does
    /// not, the key cannot be below the node.
    pub(crate) fn agrees(&self, path: &KeyPath) -> bool {
        Skip::of_path(path, self.depth, self.skip.len) == self.skip
    }

    pub(crate) fn child(&self, child_index: u8) -> Hash {
        let [a, b, c] = self.children;
        match child_index {
            0 => a,
            1 => b,
            _ => c,
        }
    }

    pub(crate) fn child_index(&self, path: &KeyPath) -> u8 {
        path.trit(self.depth.saturating_add(self.skip.len))
    }
}
