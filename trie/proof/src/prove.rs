//! Builds the [proofs](crate#proof-encoding) with which a node convinces a client that a key is in
//! the trie, or is absent.

use alloc::vec::Vec;

use crate::key_path::KeyPath;
use crate::node::{content, midstate};
use crate::nodes::{InnerNode, LeafNode, Nodes, Position};
use crate::proof::{End, Level, OffPath, Proof};
use crate::{EMPTY_HASH, Key};

const TYPICAL_LEVELS: usize = 24;

/// Builds a proof of the value and the sum (amount) that are stored under `key`, or a proof that
/// the key is absent.
///
/// This visits one node per level. Where the path leads to child 2, the proof replaces the hashes
/// of the other two children by their [`Midstate`](crate::Midstate). Each such level costs one
/// compression.
pub fn prove<N: Nodes>(nodes: &N, key: &Key) -> Proof {
    let path = KeyPath::new(key);
    let (mut at, mut levels) = (nodes.root_position(), Vec::with_capacity(TYPICAL_LEVELS));
    let end = loop {
        let inner = match nodes.open(at) {
            Position::Empty => break End::Empty,
            Position::Leaf(leaf) => break leaf_end(&leaf, key),
            Position::Inner(inner) => inner,
        };
        if !inner.agrees(&path) {
            break End::Diverging { skip: inner.skip, sum: inner.sum, children: inner.children };
        }
        let child_index = inner.child_index(&path);
        // Look up the child first, so that the trie can prefetch it while this level is built.
        let child = (inner.child(child_index) != EMPTY_HASH).then(|| nodes.child(at, child_index));
        levels.push(level(&inner, child_index));
        let Some(child) = child else { break End::Empty };
        at = child;
    };
    // The root of an empty trie does not commit to a depth, so use depth 0 to keep the proof's
    // encoding unique.
    let is_trie_empty = levels.is_empty() && end == End::Empty;
    let root_depth = if is_trie_empty { 0 } else { nodes.root_depth() };
    Proof { root_depth, levels, end }
}

pub(crate) fn level(inner: &InnerNode, child_index: u8) -> Level {
    let [a, b, c] = inner.children;
    let off_path = match child_index {
        0 => OffPath::Siblings([b, c]),
        1 => OffPath::Siblings([a, c]),
        _ => OffPath::Midstate(midstate(&a, &b)),
    };
    Level { skip_len: inner.skip.len, sum: inner.sum, off_path }
}

fn leaf_end(leaf: &LeafNode<'_>, key: &Key) -> End {
    let sum = leaf.sum;
    if leaf.key == key {
        return End::Present { value: leaf.value.to_vec(), sum };
    }
    End::OtherLeaf {
        key: *leaf.key,
        content: content(leaf.value),
        value_len: leaf.value_len(),
        sum,
    }
}
