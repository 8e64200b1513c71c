//! The trait through which this crate reads a trie's nodes, to build proofs and the chunks for
//! state sync. The crate `smt-trie` implements it.
//!
//! A *slot* is a position in the trie, at a depth that is counted in trits (base-3 digits). It is
//! empty, or holds a leaf or an inner node. An inner node's *skip* is the run of trits that all
//! keys below it share, and the next trit, the *turn*, selects one of three children.

use crate::kernel::Block;
use crate::key_path::KeyPath;
use crate::node::{Skip, content, inner_block, leaf_block};
use crate::{Hash, Key};

/// Presents a trie's nodes in the form in which they are hashed, whatever its layout in memory. All
/// code that builds proofs or chunks is generic over this trait.
pub trait Nodes {
    /// A handle for one slot.
    type At: Copy;

    /// Returns the depth of the root slot. A shard's trie holds only keys that begin with the
    /// shard's address, so its root depth is the number of trits in that address.
    fn root_depth(&self) -> u8;

    /// Returns the handle of the root slot.
    fn root_slot(&self) -> Self::At;

    /// Reads the content of the slot `at`.
    fn open(&self, at: Self::At) -> Slot<'_>;

    /// Returns the slot of child `turn` (0 to 2) of the inner node at `at`. Callers ask only for
    /// children that are not empty.
    fn child(&self, at: Self::At, turn: u8) -> Self::At;
}

/// The content of a slot.
#[derive(Clone, Copy, Debug)]
pub enum Slot<'a> {
    /// No key.
    Empty,
    /// One key.
    Leaf(LeafNode<'a>),
    /// Several keys.
    Inner(InnerNode),
}

/// A leaf with its slot's depth.
#[derive(Clone, Copy, Debug)]
pub struct LeafNode<'a> {
    /// The depth of the leaf's slot.
    pub slot: u8,
    /// The leaf's key.
    pub key: &'a Key,
    /// The leaf's value.
    pub value: &'a [u8],
    /// The amount that the leaf adds to the trie's sum.
    pub sum: u64,
}

/// An inner node in the form in which it is hashed. A skip that is too long for one node is split
/// over two, of which the upper has one child.
#[derive(Clone, Copy, Debug)]
pub struct InnerNode {
    /// The depth of the node's slot.
    pub slot: u8,
    /// The trits that the node skips, which are those at `slot .. slot + skip.len()`.
    pub skip: Skip,
    /// Sum of all leaves below.
    pub sum: u64,
    /// Hashes of its children, [`crate::EMPTY_HASH`] where there is none.
    pub children: [Hash; 3],
}

impl Slot<'_> {
    /// Returns the preimage of the slot's hash, or `None` if the slot is empty.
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
        leaf_block(self.slot, self.key, &content(self.value), self.value_len(), self.sum)
    }

    /// Returns the value's length in bytes, as the u16 that the preimage contains.
    pub(crate) fn value_len(&self) -> u16 {
        // The conversion cannot fail, because a value has at most `VALUE_BYTES_MAX` (1,024) bytes.
        u16::try_from(self.value.len()).unwrap_or(u16::MAX)
    }
}

impl InnerNode {
    /// Returns the preimage of the node's hash.
    pub fn block(&self) -> Block {
        inner_block(self.slot, &self.skip, &self.children, self.sum)
    }

    /// Returns whether `path`, a key in trits, matches the trits that this node skips. If it does
    /// not, the key cannot be below the node.
    pub(crate) fn agrees(&self, path: &KeyPath) -> bool {
        Skip::of_path(path, self.slot, self.skip.len) == self.skip
    }

    /// Returns the hash of child `turn` (0 to 2).
    pub(crate) fn child(&self, turn: u8) -> Hash {
        let [a, b, c] = self.children;
        match turn {
            0 => a,
            1 => b,
            _ => c,
        }
    }

    /// Returns the index of the child (0 to 2) that `path` leads to.
    pub(crate) fn turn(&self, path: &KeyPath) -> u8 {
        path.trit(self.slot.saturating_add(self.skip.len))
    }
}
