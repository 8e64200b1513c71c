//! Builds the top levels of the trie and computes its root, after every batch of updates.
//!
//! The few nodes of these levels join the roots of the [partitions](crate::partition::Partition).
//!
//! A node's hash includes its depth. If a partition's neighbours are empty, path compression moves
//! the partition's topmost node up to a higher position. That node must then be hashed again for
//! its actual depth.

#![allow(
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    reason = "arithmetic kernel: at most 3^6 partitions; sums are parts of a total that fits u64"
)]

use crate::cell::{NodeCell, POWERS, Ref};
use crate::levels::Levels;
use crate::partition::PartitionRoot;
use smt_trie_proof::{EMPTY_HASH, Hash, Root};
use std::ops::Range;

/// The root of a trie, and the inner nodes between that root and the partitions.
#[derive(Clone, Debug)]
pub(crate) struct Top {
    /// The inner nodes above the partitions. Their children are other such nodes, or partitions. A
    /// child that is a partition is stored as a [`Ref`] to a leaf, whose number is the partition's
    /// index. Index 0 of this vector is unused.
    pub(crate) nodes: Vec<NodeCell>,
    pub(crate) parts: Vec<PartitionRoot>,
    /// The node or partition in the root position.
    pub(crate) at: Ref,
    pub(crate) root: Root,
    pub(crate) len: u64,
}

impl Top {
    pub(crate) fn new(parts: Vec<PartitionRoot>, root_depth: u8, trits: u8) -> Self {
        let len = parts.iter().map(|part| part.len).sum();
        let nodes = Vec::new();
        let mut top = Self { nodes, parts, at: Ref::NOTHING, root: Root::EMPTY, len };
        top.nodes.push(NodeCell::new(0, 0, 0));
        let (at, hash, sum) = top.build_subtree(0..top.parts.len(), root_depth, root_depth, trits);
        (top.at, top.root) = (at, Root { hash, sum });
        top
    }

    /// Builds the subtree over the partitions in `range`, for a position at `depth`. Returns a
    /// reference to the subtree's topmost node, with that node's hash and sum.
    fn build_subtree(
        &mut self,
        range: Range<usize>,
        depth: u8,
        root_depth: u8,
        trits: u8,
    ) -> (Ref, Hash, u64) {
        let mut filled = range.filter(|&part| self.parts[part].len > 0);
        let Some(first) = filled.next() else { return (Ref::NOTHING, EMPTY_HASH, 0) };
        let Some(last) = filled.next_back() else {
            // A single non-empty partition needs no node above it, so it takes this position
            // itself.
            let part = &self.parts[first];
            let hash = if depth == root_depth + trits { part.hash } else { part.hash_at(depth) };
            return (Ref::leaf(first as u32), hash, part.sum);
        };
        // A partition's index, written with `trits` trits, is its path below the root. The node
        // branches on the first trit in which the first and the last non-empty partition differ.
        let width = |level: u8| POWERS[usize::from(trits - level)] as usize;
        let level =
            (1..=trits).find(|&level| first / width(level) != last / width(level)).unwrap_or(trits);
        let branch = root_depth + level - 1;
        let (start, width) = (first / width(level - 1) * width(level - 1), width(level));
        let mut cell = NodeCell::new(branch, self.parts[first].leading(), 0);
        for child_index in 0..3 {
            let from = start + child_index * width;
            let (at, hash, sum) =
                self.build_subtree(from..from + width, branch + 1, root_depth, trits);
            cell.children[child_index] = at;
            cell.hashes[child_index] = hash;
            // The sum never wraps for a state that an update has checked. It may wrap for a state
            // read from files, whose root then does not match.
            cell.sum = cell.sum.wrapping_add(sum);
        }
        let levels = Levels::new(&cell, depth, || {
            unreachable!("prefixes above partitions have at most 40 trits")
        });
        let hash = crate::levels::hash(levels.top());
        self.nodes.push(cell);
        (Ref::node(self.nodes.len() as u32 - 1), hash, cell.sum)
    }
}
