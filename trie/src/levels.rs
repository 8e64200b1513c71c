//! Converts an inner node from its [cell](crate::cell) to the form that hashes and proofs use.
//!
//! A node sits at the depth `depth`, and selects its child by the trit at index `branch`. The trits
//! in between are its skip.
//!
//! Usually a cell becomes one hashed node, and the skip is read from the cell's `leading`, which
//! holds the first 40 trits of its keys' common prefix as a number. There are two exceptions:
//!
//! - If the skip reaches beyond these 40 trits, it is read from the path of a key below the node.
//! - A hashed node can skip at most 105 trits. A longer skip is hashed as a chain: a node with one
//!   child, above the node that branches.

use crate::cell::NodeCell;
use smt_trie_proof::{
    EMPTY_HASH, Hash, InnerNode, KeyPath, LEADING_TRITS, SKIP_TRITS_MAX, Skip, block_hash,
};

/// An inner node in the form in which it is hashed, which is two nodes if its skip is long.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Levels {
    pub(crate) chain: Option<InnerNode>,
    pub(crate) last: InnerNode,
}

impl Levels {
    /// Converts `cell` for a position at `depth`. `path` must return the path of any key below the
    /// cell. It is called only if the skip reaches beyond the 40 trits that the cell stores.
    pub(crate) fn new(cell: &NodeCell, depth: u8, path: impl FnOnce() -> KeyPath) -> Self {
        let len = cell.branch.saturating_sub(depth);
        let node = |depth, skip, children| InnerNode { depth, skip, sum: cell.sum, children };
        if let Some(skip) = short_skip(cell, len) {
            return Self { chain: None, last: node(depth, skip, cell.hashes) };
        }
        let path = path();
        // The upper node of a chain skips 105 trits, and uses one more to select its only child.
        // The lower node skips the `rest`.
        let Some(rest) = len.checked_sub(SKIP_TRITS_MAX.saturating_add(1)) else {
            return Self {
                chain: None,
                last: node(depth, Skip::of_path(&path, depth, len), cell.hashes),
            };
        };
        let below = cell.branch.saturating_sub(rest);
        let last = node(below, Skip::of_path(&path, below, rest), cell.hashes);
        let hash = hash(&last);
        let child_index = path.trit(below.saturating_sub(1));
        let only = [0, 1, 2].map(|trit| if trit == child_index { hash } else { EMPTY_HASH });
        Self { chain: Some(node(depth, Skip::of_path(&path, depth, SKIP_TRITS_MAX), only)), last }
    }

    /// Returns the upper node of a chain, or else the only node. Its hash is the one that the
    /// cell's parent stores.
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
            let prefix = cell.leading.checked_div(crate::cell::span(cell.branch))?;
            Some(Skip::of_number(prefix, len))
        }
        _ => None,
    }
}

pub(crate) fn hash(node: &InnerNode) -> Hash {
    block_hash(&node.block())
}
