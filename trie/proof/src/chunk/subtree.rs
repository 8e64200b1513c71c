//! Computes the hash of a [subtree](crate#structure) from its entries alone, without building a
//! trie.

use alloc::vec::Vec;

use super::ChunkEntry;
use crate::kernel::{Block, hash_blocks};
use crate::node::{SKIP_TRITS_MAX, Skip, VALUE_BYTES_MAX, inner_block};
use crate::nodes::LeafNode;
use crate::{EMPTY_HASH, Key, KeyPath, PATH_TRITS, Root};

/// Why a list of entries cannot be the content of one position.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum SubtreeError {
    /// The position's depth exceeds the length of a path.
    #[error("position at depth {0}")]
    Depth(u8),
    /// The keys do not ascend strictly.
    #[error("key {} does not follow the one before it", blake3::Hash::from_bytes(*.0).to_hex())]
    KeyOrder(Key),
    /// The keys differ in a trit above the position.
    #[error("the keys share {got} trits, those of the position share {want}")]
    Prefix {
        /// The number of leading trits that the first and the last key share.
        got: u8,
        /// Depth of the position.
        want: u8,
    },
    /// A value is longer than the format allows.
    #[error("value of {0} bytes")]
    ValueLength(usize),
    /// The total of the sums does not fit a u64.
    #[error("the sums overflow")]
    SumOverflow,
}

/// Computes the hash and the sum of the position at `depth` that holds exactly `entries`. Given a
/// trie's root depth and all its entries, this is the trie's root.
///
/// It costs about two hashes of 128 bytes per entry. The nodes are hashed one level at a time, and
/// all their preimages are held in memory.
///
/// # Errors
///
/// [`SubtreeError`] if the keys do not ascend strictly or do not share the trits before `depth`, if
/// a value is too long, or if the sums overflow.
pub fn subtree_root(depth: u8, entries: &[ChunkEntry]) -> Result<Root, SubtreeError> {
    let sum = check(depth, entries)?;
    let items: Vec<_> = entries.iter().map(|entry| (KeyPath::new(&entry.key), entry)).collect();
    // Going down, build the preimages of each level. Those of inner nodes still lack their
    // children's hashes.
    let mut levels = Vec::new();
    let mut parts = Vec::from([Part { items: &items, depth, parent: 0, child_index: 0 }]);
    parts.retain(|part| !part.items.is_empty());
    while !parts.is_empty() {
        let mut below = Vec::new();
        let blocks: Vec<Block> =
            parts.iter().enumerate().map(|(index, part)| part.block(index, &mut below)).collect();
        levels.push((parts, blocks));
        parts = below;
    }
    // Going up, fill in the children's hashes, and hash each level in one SIMD call.
    let mut hashes = Vec::new();
    for (here, mut blocks) in levels.into_iter().rev() {
        for (child, hash) in parts.iter().zip(&hashes) {
            let place = blocks
                .get_mut(child.parent)
                .and_then(|block| block.as_chunks_mut().0.get_mut(child.child_index));
            *place.expect("a part is a child of a node in the level above") = *hash;
        }
        hashes.resize(blocks.len(), EMPTY_HASH);
        hash_blocks(&blocks, &mut hashes);
        parts = here;
    }
    Ok(Root { hash: hashes.first().copied().unwrap_or(EMPTY_HASH), sum })
}

pub(super) fn check(depth: u8, entries: &[ChunkEntry]) -> Result<u64, SubtreeError> {
    if let Some([_, entry]) = entries.array_windows().find(|[a, b]| a.key >= b.key) {
        return Err(SubtreeError::KeyOrder(entry.key));
    }
    // The keys are sorted, so all of them share any prefix that the first and the last share.
    if let [first, .., last] = entries {
        let got = KeyPath::new(&first.key).common_trits(&KeyPath::new(&last.key));
        if got < depth {
            return Err(SubtreeError::Prefix { got, want: depth });
        }
    } else if depth > PATH_TRITS {
        return Err(SubtreeError::Depth(depth));
    }
    if let Some(entry) = entries.iter().find(|entry| entry.value.len() > VALUE_BYTES_MAX) {
        return Err(SubtreeError::ValueLength(entry.value.len()));
    }
    entries
        .iter()
        .try_fold(0u64, |sum, entry| sum.checked_add(entry.sum))
        .ok_or(SubtreeError::SumOverflow)
}

/// A non-empty position of the subtree, with the entries below it. They have passed [`check`].
struct Part<'a> {
    items: &'a [(KeyPath, &'a ChunkEntry)],
    depth: u8,
    parent: usize,
    child_index: usize,
}

impl Part<'_> {
    /// Builds the hash preimage of this position's node, but leaves the children's hashes empty.
    /// Appends a `Part` for each non-empty child to `below`. `index` is this part's position in its
    /// own level, by which the children refer to it.
    fn block(&self, index: usize, below: &mut Vec<Self>) -> Block {
        let Self { items, depth, .. } = *self;
        let (first, last) = match items {
            [] => unreachable!("empty positions have no part"),
            [(_, entry)] => {
                return LeafNode { depth, key: &entry.key, value: &entry.value, sum: entry.sum }
                    .block();
            }
            [(first, _), .., (last, _)] => (first, last),
        };
        // A node can skip at most `SKIP_TRITS_MAX` trits. If the keys share more, it gets a single
        // child, which skips the rest.
        let shared = first.common_trits(last).saturating_sub(depth).min(SKIP_TRITS_MAX);
        let branch = depth.saturating_add(shared);
        let mut rest = items;
        for child_index in 0..3 {
            let items;
            (items, rest) = rest.split_at(
                rest.partition_point(|(path, _)| usize::from(path.trit(branch)) <= child_index),
            );
            if !items.is_empty() {
                below.push(Self {
                    items,
                    depth: branch.saturating_add(1),
                    parent: index,
                    child_index,
                });
            }
        }
        let sum = items.iter().map(|(_, entry)| entry.sum).sum();
        inner_block(depth, &Skip::of_path(first, depth, shared), &[EMPTY_HASH; 3], sum)
    }
}
