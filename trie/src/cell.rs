//! The in-memory form of the trie's leaves and inner nodes, called *cells*, and references to them.
//! Cells are stored in arenas, one for leaves and one for inner nodes, and are identified by their
//! index there.
//!
//! The first 40 trits of a key's path are kept as one number, its [leading
//! trits](smt_trie_proof::leading_trits), which fits a u64 and is nearly always enough to tell keys
//! apart.
//!
//! Adding or removing a key can move a neighbouring node to a position at another depth. The node's
//! cell need not change for that, because it does not store its depth. A traversal derives the
//! depth from the node above.

#![allow(
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    reason = "arithmetic kernel: depths are below 162, powers are looked up for depths up to 40"
)]

use crate::values::{ValueRef, Values, padded};
use bytemuck::{Pod, Zeroable};
use smt_trie_proof::{Block, Content, Hash, Key, LEADING_TRITS, leaf_block};

pub(crate) const POWERS: [u64; LEADING_TRITS as usize + 1] = {
    let mut powers = [1; LEADING_TRITS as usize + 1];
    let mut i = 1;
    while i < powers.len() {
        powers[i] = 3 * powers[i - 1];
        i += 1;
    }
    powers
};

/// Returns 3^(40 - `depth`), the number of possible leading trits with a given prefix of `depth`
/// trits. Dividing a key's leading trits by the result gives that prefix. `depth` must be at most
/// 40.
#[inline]
pub(crate) fn span(depth: u8) -> u64 {
    POWERS[usize::from(LEADING_TRITS - depth)]
}

/// Returns the length of the prefix that two numbers of 40 trits share.
pub(crate) fn common_leading(a: u64, b: u64) -> u8 {
    // Binary search for the length of the common prefix. This works because numbers that share `d`
    // trits also share every shorter prefix.
    let (mut shared, mut apart) = (0, LEADING_TRITS + 1);
    while apart - shared > 1 {
        let middle = u8::midpoint(shared, apart);
        if a / span(middle) == b / span(middle) { shared = middle } else { apart = middle }
    }
    shared
}

/// Returns the trit of `leading` at index `branch`, which must be below 40.
#[inline]
pub(crate) fn trit_of_leading(leading: u64, branch: u8) -> usize {
    (leading / span(branch + 1) % 3) as usize
}

/// A 24-bit position in the log that keeps cells' old contents, so that older versions of the trie
/// stay readable. A cell's stamp tells when the cell last changed, and where its previous content
/// is. See `past.rs`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Pod, Zeroable)]
#[repr(transparent)]
pub(crate) struct Stamp([u8; 3]);

impl Stamp {
    pub(crate) const MAX: u32 = (1 << 24) - 1;

    #[inline]
    pub(crate) fn new(number: u32) -> Self {
        let [a, b, c, _] = number.to_le_bytes();
        Self([a, b, c])
    }

    #[inline]
    pub(crate) fn number(self) -> u32 {
        let Self([a, b, c]) = self;
        u32::from_le_bytes([a, b, c, 0])
    }
}

/// A reference to a leaf, to an inner node, or to nothing, packed into 32 bits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Pod, Zeroable)]
#[repr(transparent)]
pub(crate) struct Ref(u32);

/// An unpacked [`Ref`]. The number is the cell's index in the arena of leaves or of inner nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Target {
    Nothing,
    Leaf(u32),
    Node(u32),
}

impl Ref {
    pub(crate) const NOTHING: Self = Self(0);
    const LEAF: u32 = 1 << 31;

    #[inline]
    pub(crate) fn leaf(number: u32) -> Self {
        Self(number | Self::LEAF)
    }

    #[inline]
    pub(crate) fn node(number: u32) -> Self {
        Self(number)
    }

    /// Unpacks the reference. No cell has the index 0, so 0 can stand for nothing.
    #[inline]
    pub(crate) fn target(self) -> Target {
        match self.0 {
            0 => Target::Nothing,
            leaf if leaf & Self::LEAF != 0 => Target::Leaf(leaf & !Self::LEAF),
            node => Target::Node(node),
        }
    }

    #[inline]
    pub(crate) fn is_nothing(self) -> bool {
        self.0 == 0
    }
}

/// An inner node. It has two or three children, except during an update.
///
/// The node skips the trits that all keys below it share. The hash format limits one node to 105
/// skipped trits, but a cell has no such limit.
#[derive(Clone, Copy, Debug, Pod, Zeroable)]
#[repr(C, align(128))]
pub(crate) struct NodeCell {
    pub(crate) hashes: [Hash; 3],
    pub(crate) children: [Ref; 3],
    /// The index of the trit on which the node branches.
    pub(crate) branch: u8,
    pub(crate) stamp: Stamp,
    /// The prefix that all keys below share, as a number of 40 trits. Its trits from `branch` on
    /// are zero.
    pub(crate) leading: u64,
    pub(crate) sum: u64,
}

impl NodeCell {
    /// Creates a node without children that branches on trit `branch`. `leading` has the leading
    /// trits of any key below it.
    pub(crate) fn new(branch: u8, leading: u64, sum: u64) -> Self {
        let rest = if branch < LEADING_TRITS { leading % span(branch) } else { 0 };
        Self { branch, leading: leading - rest, sum, ..Self::zeroed() }
    }

    /// Whether the node branches within the first 40 trits. If so, a key's leading trits are enough
    /// to choose the child, and its full path is not needed.
    #[inline]
    pub(crate) fn is_shallow(&self) -> bool {
        self.branch < LEADING_TRITS
    }

    #[inline]
    pub(crate) fn children_count(&self) -> usize {
        self.children.iter().filter(|child| !child.is_nothing()).count()
    }

    pub(crate) fn child_indices(&self) -> impl Iterator<Item = usize> + '_ {
        (0..3).filter(|&child_index| !self.children[child_index].is_nothing())
    }
}

/// The maximum size of a value that is stored in the leaf's cell itself, in bytes.
const SHORT_MAX: usize = 16;

/// A leaf. It fills exactly one cache line.
#[derive(Clone, Copy, Debug, Pod, Zeroable)]
#[repr(C, align(64))]
pub(crate) struct LeafCell {
    pub(crate) key: Key,
    /// The value itself if it has at most `SHORT_MAX` bytes, and otherwise its index in `Values`,
    /// the separate storage for long values. Either is padded with zeros.
    value: [u8; SHORT_MAX],
    pub(crate) sum: u64,
    value_len: u16,
    pub(crate) stamp: Stamp,
    _unused: [u8; 3],
}

impl LeafCell {
    #[inline]
    pub(crate) fn new(key: Key, value: &[u8], sum: u64, stamp: Stamp, long: &mut Values) -> Self {
        let value_len = u16::try_from(value.len())
            .expect("an update checks that values are at most 1,024 bytes");
        let value = if value.len() <= SHORT_MAX {
            padded(value)
        } else {
            padded(&long.put(value).to_le_bytes())
        };
        Self { key, value, sum, value_len, stamp, ..Self::zeroed() }
    }

    #[inline]
    pub(crate) fn long(&self) -> Option<ValueRef> {
        let ([a, b, c, d, ..], len) = (self.value, self.value_len);
        (usize::from(len) > SHORT_MAX)
            .then_some(ValueRef { number: u32::from_le_bytes([a, b, c, d]), len })
    }

    #[inline]
    pub(crate) fn value<'a>(&'a self, long: &'a Values) -> &'a [u8] {
        self.long().map_or_else(|| &self.value[..self.value_len.into()], |at| long.get(at))
    }

    /// Returns the leaf's value in the form in which it is hashed: padded to 64 bytes, or replaced
    /// by its digest if it is longer.
    #[inline]
    pub(crate) fn content(&self, long: &Values) -> Content {
        self.long().map_or_else(|| padded(&self.value), |at| smt_trie_proof::content(long.get(at)))
    }

    /// Returns the preimage of the leaf's hash for a position at `depth`.
    #[inline]
    pub(crate) fn block(&self, depth: u8, content: &Content) -> Block {
        leaf_block(depth, &self.key, content, self.value_len, self.sum)
    }
}
