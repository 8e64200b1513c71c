//! Leaves and inner nodes in memory, and references to them.
//!
//! A cell does not know its slot's depth: who walks the trie knows it from the node above. So a
//! node that only moves up or down (a neighbour came or went) keeps its cell.

#![allow(
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    reason = "arithmetic kernel: depths are below 162, powers are looked up for depths up to 40"
)]

use crate::values::{ValueRef, Values, padded};
use bytemuck::{Pod, Zeroable};
use smt_trie_proof::{Block, Content, Hash, Key, LEADING_TRITS, leaf_block};

/// Powers of three up to the number of trits in a head.
pub(crate) const POWERS: [u64; LEADING_TRITS as usize + 1] = {
    let mut powers = [1; LEADING_TRITS as usize + 1];
    let mut i = 1;
    while i < powers.len() {
        powers[i] = 3 * powers[i - 1];
        i += 1;
    }
    powers
};

/// Numbers that share their first `depth` trits (at most 40) with a given one: so many.
#[inline]
pub(crate) fn span(depth: u8) -> u64 {
    POWERS[usize::from(LEADING_TRITS - depth)]
}

/// Leading trits two heads share.
pub(crate) fn common_head(a: u64, b: u64) -> u8 {
    // Sharing `d` trits is monotone in `d`: find the first that differs.
    let (mut shared, mut apart) = (0, LEADING_TRITS + 1);
    while apart - shared > 1 {
        let middle = u8::midpoint(shared, apart);
        if a / span(middle) == b / span(middle) { shared = middle } else { apart = middle }
    }
    shared
}

/// Trit `branch`, below 40, of a head.
#[inline]
pub(crate) fn trit_of_head(head: u64, branch: u8) -> usize {
    // At most 2.
    (head / span(branch + 1) % 3) as usize
}

/// Says when a cell last changed, and where what it was before is kept; see `past.rs`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Pod, Zeroable)]
#[repr(transparent)]
pub(crate) struct Stamp([u8; 3]);

impl Stamp {
    pub(crate) const MAX: u32 = (1 << 24) - 1;

    /// Of a number that is at most [`Self::MAX`].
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

/// Names a cell: nothing, a leaf, or an inner node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Pod, Zeroable)]
#[repr(transparent)]
pub(crate) struct Ref(u32);

/// What a [`Ref`] names, by its number in the slab of its kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Named {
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

    #[inline]
    pub(crate) fn named(self) -> Named {
        match self.0 {
            0 => Named::Nothing,
            leaf if leaf & Self::LEAF != 0 => Named::Leaf(leaf & !Self::LEAF),
            node => Named::Node(node),
        }
    }

    #[inline]
    pub(crate) fn is_nothing(self) -> bool {
        self.0 == 0
    }
}

/// An inner node of any skip; two or three children once an update is over.
#[derive(Clone, Copy, Debug, Pod, Zeroable)]
#[repr(C, align(128))]
pub(crate) struct NodeCell {
    /// The children's hashes; [`smt_trie_proof::EMPTY_HASH`] where there is none.
    pub(crate) hashes: [Hash; 3],
    pub(crate) children: [Ref; 3],
    /// Trit at which the keys part.
    pub(crate) branch: u8,
    pub(crate) stamp: Stamp,
    /// The first 40 trits of all keys below as far as they agree, zero from `branch` on.
    pub(crate) head: u64,
    /// Of all leaves below.
    pub(crate) sum: u64,
}

impl NodeCell {
    /// A node without children yet. `head` is that of any key below.
    pub(crate) fn new(branch: u8, head: u64, sum: u64) -> Self {
        let rest = if branch < LEADING_TRITS { head % span(branch) } else { 0 };
        Self { branch, head: head - rest, sum, ..Self::zeroed() }
    }

    /// Whether the prefix before `branch` is all in `head`.
    #[inline]
    pub(crate) fn is_shallow(&self) -> bool {
        self.branch < LEADING_TRITS
    }

    /// Number of children.
    #[inline]
    pub(crate) fn children_count(&self) -> usize {
        self.children.iter().filter(|child| !child.is_nothing()).count()
    }

    /// Numbers of child slots in use.
    pub(crate) fn turns(&self) -> impl Iterator<Item = usize> + '_ {
        (0..3).filter(|&turn| !self.children[turn].is_nothing())
    }
}

/// Longest value that a leaf's cell holds itself.
const SHORT_MAX: usize = 16;

/// A leaf: one cache line.
#[derive(Clone, Copy, Debug, Pod, Zeroable)]
#[repr(C, align(64))]
pub(crate) struct LeafCell {
    pub(crate) key: Key,
    /// A short value, or the number of a long one; then zeros.
    value: [u8; SHORT_MAX],
    pub(crate) sum: u64,
    /// Length of the value in bytes.
    value_len: u16,
    pub(crate) stamp: Stamp,
    _unused: [u8; 3],
}

impl LeafCell {
    /// A long value is put into `long`.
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

    /// Where its value is kept, if that is long.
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

    /// Its value as it is hashed.
    #[inline]
    pub(crate) fn content(&self, long: &Values) -> Content {
        self.long().map_or_else(|| padded(&self.value), |at| smt_trie_proof::content(long.get(at)))
    }

    /// The preimage of its hash in a slot at depth `slot`.
    #[inline]
    pub(crate) fn block(&self, slot: u8, content: &Content) -> Block {
        leaf_block(slot, &self.key, content, self.value_len, self.sum)
    }
}
