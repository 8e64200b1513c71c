//! Recomputes the trie's sums and hashes from the leaves up, after a batch of keys has changed.
//! This is the second half of an [update](crate::update).

#![allow(
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    reason = "arithmetic kernel: child_indices are 0 to 2, depths at most 162, and a batch has fewer than \
              2^32 items"
)]

use crate::cell::{Ref, Target};
use crate::levels::{Levels, short_skip};
use crate::partition::{Partition, PartitionRoot};
use crate::past::Moments;
use crate::update::{Buffers, Item};
use smt_trie_proof::{Block, EMPTY_HASH, Hash, hash_blocks, inner_block};

impl Partition {
    /// Finishes the [`Item`]s `here`, which belong to one level. Updates their sums, collapses
    /// nodes that are left with fewer than two children, and hashes the results together. Then
    /// stores each result in its parent in `above`, or as the partition's root if there is no level
    /// above.
    pub(crate) fn ascend(&mut self, above: &mut [Item], here: &mut [Item], buffers: &mut Buffers) {
        let Buffers { blocks, hashes } = buffers;
        blocks.clear();
        for item in here.iter_mut() {
            if let Target::Node(number) = item.at.target() {
                let node = self.nodes.get_mut(number);
                node.sum = node.sum.wrapping_add(item.delta);
                if node.children_count() >= 2 {
                    // Fast path: the cell itself stores all skipped trits. If it does not,
                    // `self.block` below gets them from a key under the node.
                    if let Some(skip) = short_skip(node, node.branch - item.depth) {
                        blocks.push(inner_block(item.depth, &skip, &node.hashes, node.sum));
                        continue;
                    }
                } else {
                    // The node has fewer than two children left, so replace it by its only child,
                    // or by nothing. A trie built afresh would not have this node, and the root
                    // must depend only on the content.
                    item.at = node
                        .children
                        .into_iter()
                        .find(|child| !child.is_nothing())
                        .unwrap_or(Ref::NOTHING);
                    self.drop_node(number);
                }
            }
            if let Some(block) = self.block(item.at, item.depth) {
                blocks.push(block);
            }
        }
        hashes.resize(blocks.len(), EMPTY_HASH);
        hash_blocks(blocks, hashes);
        let mut done = hashes.iter();
        for item in here.iter() {
            let hash = if item.at.is_nothing() {
                EMPTY_HASH
            } else {
                *done.next().expect("one hash a block")
            };
            let Some(parent) = above.get_mut(item.parent as usize) else {
                self.set_root(item, hash);
                continue;
            };
            parent.delta = parent.delta.wrapping_add(item.delta);
            if let Target::Node(number) = parent.at.target() {
                let node = self.nodes.get_mut(number);
                node.hashes[usize::from(item.child_index)] = hash;
                node.children[usize::from(item.child_index)] = item.at;
            }
        }
    }

    fn block(&self, at: Ref, depth: u8) -> Option<Block> {
        match at.target() {
            Target::Nothing => None,
            Target::Leaf(number) => {
                let leaf = self.leaves.get(number);
                Some(leaf.block(depth, &leaf.content(&self.long)))
            }
            Target::Node(number) => {
                let node = self.nodes.get(number);
                let levels = Levels::new(node, depth, || self.path_below(node, Moments::NOW));
                Some(levels.top().block())
            }
        }
    }

    fn set_root(&mut self, item: &Item, hash: Hash) {
        let PartitionRoot { sum, len, .. } = self.root;
        self.root = PartitionRoot {
            at: item.at,
            hash,
            sum: sum.wrapping_add(item.delta),
            len,
            apex: self.apex(item.at),
        };
    }
}
