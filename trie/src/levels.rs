//! Converts an inner node's cell in memory to the one or two nodes that are hashed for it.
//!
//! A node's *skip* is the run of trits between its *slot* (its position in the trie) and the trit
//! on which it branches. A cell can skip any number of trits, but a hashed node holds at most 105.
//! A longer skip is hashed as a *chain*: a node with one child, above the node that branches.

use crate::cell::NodeCell;
use smt_trie_proof::{
    EMPTY_HASH, Hash, InnerNode, KeyPath, LEADING_TRITS, SKIP_TRITS_MAX, Skip, block_hash,
};

/// An inner node in the form in which it is hashed, which is two nodes if its skip is long.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Levels {
    /// The node with one child above `last`, if the skip is too long for `last` alone.
    pub(crate) chain: Option<InnerNode>,
    /// The node that branches.
    pub(crate) last: InnerNode,
}

impl Levels {
    /// Converts `cell` for a slot at depth `slot`. `path` must return the path of any key below the
    /// cell. It is called only if the skip reaches beyond the 40 trits that the cell stores.
    pub(crate) fn new(cell: &NodeCell, slot: u8, path: impl FnOnce() -> KeyPath) -> Self {
        let len = cell.branch.saturating_sub(slot);
        let node = |slot, skip, children| InnerNode { slot, skip, sum: cell.sum, children };
        if let Some(skip) = short_skip(cell, len) {
            return Self { chain: None, last: node(slot, skip, cell.hashes) };
        }
        let path = path();
        let Some(rest) = len.checked_sub(SKIP_TRITS_MAX.saturating_add(1)) else {
            return Self {
                chain: None,
                last: node(slot, Skip::of_path(&path, slot, len), cell.hashes),
            };
        };
        let below = cell.branch.saturating_sub(rest);
        let last = node(below, Skip::of_path(&path, below, rest), cell.hashes);
        let hash = hash(&last);
        let turn = path.trit(below.saturating_sub(1));
        let only = [0, 1, 2].map(|trit| if trit == turn { hash } else { EMPTY_HASH });
        Self { chain: Some(node(slot, Skip::of_path(&path, slot, SKIP_TRITS_MAX), only)), last }
    }

    /// Returns the upper node, whose hash is the slot's hash.
    pub(crate) fn top(&self) -> &InnerNode {
        self.chain.as_ref().unwrap_or(&self.last)
    }
}

/// Returns the skip that consists of the `len` trits before the cell's branch. Returns `None` if
/// they reach beyond the 40 trits that the cell stores.
#[inline]
pub(crate) fn short_skip(cell: &NodeCell, len: u8) -> Option<Skip> {
    match len {
        0 => Some(Skip::NONE),
        _ if cell.branch <= LEADING_TRITS => {
            let prefix = cell.head.checked_div(crate::cell::span(cell.branch))?;
            Some(Skip::of_number(prefix, len))
        }
        _ => None,
    }
}

/// Hash of one node.
pub(crate) fn hash(node: &InnerNode) -> Hash {
    block_hash(&node.block())
}
