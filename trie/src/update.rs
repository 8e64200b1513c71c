//! Applies a batch of changes to one [`Partition`] of the trie.
//!
//! Updating one key at a time would wait for a cache miss at every node. So all changes move
//! through the trie together, level by level, and the nodes of the next level are prefetched.
//!
//! An [`Item`] is a position of the trie together with the changes that fall below it. Level 0 has
//! one item, the partition's root with all changes. There are two phases:
//!
//! 1. The descent changes the structure. Each item distributes its changes among new items for its
//!    children. Leaves are inserted and removed, and a new node is inserted where keys diverge. If
//!    an old version of the trie still needs a node, the node's content is first saved in a log.
//! 2. The ascent runs from the deepest level up, adjusts the sums, and hashes many nodes at a time.
//!    A node without children is removed, and a node with one child is replaced by that child.
//!    Prefetching the next partition's nodes during this phase was slower in measurements.
//!
//! Each node above a change is touched once in each direction. Nothing here can fail, because the
//! batch has been validated before.

#![allow(
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    reason = "arithmetic kernel: child_indices are 0 to 2, depths at most 162, and a batch has fewer than \
              2^32 items"
)]

use crate::cell::{Ref, Target};
use crate::entry::Leaf;
use crate::partition::Partition;
use crate::stream::Stream;
use smt_trie_proof::{Block, Hash, Key};
use std::cmp::Ordering;
use std::ops::Range;

/// The number of items that descend before their children are prefetched together. Each prefetch
/// stalls while the processor translates its address. The processor can overlap these stalls only
/// if the prefetch instructions are close together.
const DESCEND_ITEMS: usize = 8;
/// The number of items that are hashed together on the way up. That fills the hash kernel's SIMD
/// lanes four times, and the inputs still fit the first-level cache.
const ASCEND_ITEMS: usize = 64;

/// Access to the changes of a batch by their index in it.
pub(crate) trait Batch: Sync {
    fn key(&self, index: u32) -> &Key;
    /// Returns the value and sum to store, or `None` if the change removes its key.
    fn leaf(&self, index: u32) -> Option<(&[u8], u64)>;
    fn prefetch(&self, index: u32);
}

impl<V: AsRef<[u8]> + Sync> Batch for [(Key, Option<Leaf<V>>)] {
    #[inline]
    fn key(&self, index: u32) -> &Key {
        &self[index as usize].0
    }

    #[inline]
    fn leaf(&self, index: u32) -> Option<(&[u8], u64)> {
        self[index as usize].1.as_ref().map(|leaf| (leaf.value.as_ref(), leaf.sum))
    }

    #[inline]
    fn prefetch(&self, index: u32) {
        crate::prefetch::prefetch(&self[index as usize]);
    }
}

/// A compact, sortable reference to one change of a batch.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Change {
    /// The first 40 trits of the key, as one number.
    pub(crate) leading: u64,
    /// The change's index in the batch.
    pub(crate) index: u32,
}

/// A position that the batch reaches, with its state during the descent and the ascent.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Item {
    /// The position's content: the old one on the way down, and the new one on the way up.
    pub(crate) at: Ref,
    /// The index of the parent's item in the level above.
    pub(crate) parent: u32,
    /// Which child of its parent this position is: 0, 1 or 2.
    pub(crate) child_index: u8,
    /// Depth of the position.
    pub(crate) depth: u8,
    /// The changes that fall below this position are `from..to` of the sorted changes.
    pub(crate) from: u32,
    pub(crate) to: u32,
    /// The change of the position's sum, modulo 2^64. Adding it with wrapping is exact, because the
    /// old and the new sum both fit a u64.
    pub(crate) delta: u64,
}

impl Item {
    pub(crate) fn range(&self) -> Range<usize> {
        self.from as usize..self.to as usize
    }
}

/// Buffers that are reused from one update to the next.
#[derive(Clone, Debug, Default)]
pub(crate) struct Scratch {
    /// The items of each level of one partition, starting at its root.
    levels: Vec<Vec<Item>>,
    buffers: Buffers,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Buffers {
    pub(crate) blocks: Vec<Block>,
    pub(crate) hashes: Vec<Hash>,
}

impl Partition {
    /// Applies `changes`, which refer to the entries of `batch`, to this partition. The changes
    /// must be sorted by key, have no duplicates, and all belong to this partition.
    pub(crate) fn apply<B: Batch + ?Sized>(
        &mut self,
        changes: &mut [Change],
        batch: &B,
        scratch: &mut Scratch,
    ) {
        // Old node contents are logged with non-temporal stores, which must be followed by a fence
        // before anything reads them. This guard issues the fence when it is dropped. The code
        // below never reads that log.
        let _stream = Stream::open();
        let Scratch { levels, buffers } = scratch;
        let (at, depth, to) = (self.root.at, self.depth, changes.len() as u32);
        levels.resize_with(levels.len().max(1), Vec::new);
        levels[0].clear();
        levels[0].push(Item { at, parent: 0, child_index: 0, depth, from: 0, to, delta: 0 });
        let mut height = 0;
        while !levels[height].is_empty() {
            levels.resize_with(levels.len().max(height + 2), Vec::new);
            let (here, below) = levels.split_at_mut(height + 1);
            let next = &mut below[0];
            next.clear();
            let mut index = 0;
            for items in here[height].chunks_mut(DESCEND_ITEMS) {
                let first_new = next.len();
                for item in items {
                    self.descend(item, index, changes, batch, next);
                    index += 1;
                }
                self.prefetch_items(&next[first_new..], changes, batch);
            }
            height += 1;
        }
        for level in (0..height).rev() {
            let (above, here) = levels.split_at_mut(level);
            let above = above.last_mut().map_or(&mut [][..], Vec::as_mut_slice);
            for items in here[0].chunks_mut(ASCEND_ITEMS) {
                self.ascend(above, items, buffers);
            }
        }
    }

    #[inline]
    fn prefetch_items<B: Batch + ?Sized>(&self, items: &[Item], changes: &[Change], batch: &B) {
        for item in items {
            self.prefetch(item.at);
        }
        for item in items {
            if !matches!(item.at.target(), Target::Node(_)) && item.from < item.to {
                // The position is a leaf or empty, so the next step also reads the change's key and
                // value.
                batch.prefetch(changes[item.from as usize].index);
            }
        }
    }
}

/// Compares two changes by their keys. The full keys are read only if their first 40 trits are
/// equal.
#[inline]
pub(crate) fn order<B: Batch + ?Sized>(a: &Change, b: &Change, batch: &B) -> Ordering {
    a.leading.cmp(&b.leading).then_with(|| batch.key(a.index).cmp(batch.key(b.index)))
}
