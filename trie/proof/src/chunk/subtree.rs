//! The hash of a slot from its entries, by the rules of the format alone.

use alloc::vec::Vec;

use super::ChunkEntry;
use crate::kernel::{Block, hash_blocks};
use crate::node::{SKIP_TRITS_MAX, Skip, VALUE_BYTES_MAX, inner_block};
use crate::nodes::LeafNode;
use crate::{EMPTY_HASH, Key, KeyPath, PATH_TRITS, Root};

/// Why entries are not those of one slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum SubtreeError {
    /// A slot no path has.
    #[error("slot at depth {0}")]
    Slot(u8),
    /// Keys that do not ascend strictly.
    #[error("key {} does not follow the one before it", blake3::Hash::from_bytes(*.0).to_hex())]
    KeyOrder(Key),
    /// Keys that part above the slot.
    #[error("the keys share {got} trits, those of the slot share {want}")]
    Prefix {
        /// Trits the first and the last key share.
        got: u8,
        /// Depth of the slot.
        want: u8,
    },
    /// A value longer than a trie holds.
    #[error("value of {0} bytes")]
    ValueLength(usize),
    /// Sums that do not fit u64 together.
    #[error("the sums overflow")]
    SumOverflow,
}

/// Hash and sum of the slot at depth `slot` that holds exactly these entries; with a trie's root
/// depth and all its entries, the trie's root.
///
/// Cost: about two hashes of 128 bytes an entry, a level at a time; all preimages are in memory
/// meanwhile.
///
/// # Errors
///
/// [`SubtreeError`] if the keys do not ascend strictly or do not share the trits before `slot`, if
/// a value is too long, or if the sums overflow.
pub fn subtree_root(slot: u8, entries: &[ChunkEntry]) -> Result<Root, SubtreeError> {
    let sum = check(slot, entries)?;
    let items: Vec<_> = entries.iter().map(|entry| (KeyPath::new(&entry.key), entry)).collect();
    // Down: the preimages by distance from the slot. Inner nodes lack the hashes of their children
    // so far.
    let mut levels = Vec::new();
    let mut parts = Vec::from([Part { items: &items, slot, parent: 0, turn: 0 }]);
    parts.retain(|part| !part.items.is_empty());
    while !parts.is_empty() {
        let mut below = Vec::new();
        let blocks: Vec<Block> =
            parts.iter().enumerate().map(|(index, part)| part.block(index, &mut below)).collect();
        levels.push((parts, blocks));
        parts = below;
    }
    // Up: each level goes through the many-lane kernel in one call.
    let mut hashes = Vec::new();
    for (here, mut blocks) in levels.into_iter().rev() {
        for (child, hash) in parts.iter().zip(&hashes) {
            let place = blocks
                .get_mut(child.parent)
                .and_then(|block| block.as_chunks_mut().0.get_mut(child.turn));
            *place.expect("a part is a child of a node in the level above") = *hash;
        }
        hashes.resize(blocks.len(), EMPTY_HASH);
        hash_blocks(&blocks, &mut hashes);
        parts = here;
    }
    Ok(Root { hash: hashes.first().copied().unwrap_or(EMPTY_HASH), sum })
}

/// What entries of one slot have to fulfil; answers their sum.
pub(super) fn check(slot: u8, entries: &[ChunkEntry]) -> Result<u64, SubtreeError> {
    if let Some([_, entry]) = entries.array_windows().find(|[a, b]| a.key >= b.key) {
        return Err(SubtreeError::KeyOrder(entry.key));
    }
    if let [first, .., last] = entries {
        let got = KeyPath::new(&first.key).common_trits(&KeyPath::new(&last.key));
        if got < slot {
            return Err(SubtreeError::Prefix { got, want: slot });
        }
    } else if slot > PATH_TRITS {
        return Err(SubtreeError::Slot(slot));
    }
    if let Some(entry) = entries.iter().find(|entry| entry.value.len() > VALUE_BYTES_MAX) {
        return Err(SubtreeError::ValueLength(entry.value.len()));
    }
    entries
        .iter()
        .try_fold(0u64, |sum, entry| sum.checked_add(entry.sum))
        .ok_or(SubtreeError::SumOverflow)
}

/// The entries of one slot: at least one, and such that they pass [`check`].
struct Part<'a> {
    items: &'a [(KeyPath, &'a ChunkEntry)],
    /// Depth of the slot.
    slot: u8,
    /// Index of its parent in the level above, and which child it is.
    parent: usize,
    turn: usize,
}

impl Part<'_> {
    /// The preimage of what stands in the slot, without the hashes of children. Adds those to
    /// `below`; `index` is this part's in its level.
    fn block(&self, index: usize, below: &mut Vec<Self>) -> Block {
        let Self { items, slot, .. } = *self;
        let (first, last) = match items {
            [] => unreachable!("empty slots have no part"),
            [(_, entry)] => {
                return LeafNode { slot, key: &entry.key, value: &entry.value, sum: entry.sum }
                    .block();
            }
            [(first, _), .., (last, _)] => (first, last),
        };
        let shared = first.common_trits(last).saturating_sub(slot).min(SKIP_TRITS_MAX);
        let branch = slot.saturating_add(shared);
        let mut rest = items;
        for turn in 0..3 {
            let items;
            (items, rest) = rest
                .split_at(rest.partition_point(|(path, _)| usize::from(path.trit(branch)) <= turn));
            if !items.is_empty() {
                below.push(Self { items, slot: branch.saturating_add(1), parent: index, turn });
            }
        }
        let sum = items.iter().map(|(_, entry)| entry.sum).sum();
        inner_block(slot, &Skip::of_path(first, slot, shared), &[EMPTY_HASH; 3], sum)
    }
}
