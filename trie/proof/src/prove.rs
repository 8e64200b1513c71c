//! Building proofs from a trie.

use alloc::vec::Vec;

use crate::key_path::KeyPath;
use crate::node::{content, midstate};
use crate::nodes::{InnerNode, LeafNode, Nodes, Slot};
use crate::proof::{End, Level, OffPath, Proof};
use crate::{EMPTY_HASH, Key};

/// Levels above a leaf of a large trie.
const TYPICAL_LEVELS: usize = 24;

/// The proof that `key` has its value and sum, or that it is absent.
///
/// Cost: one visit a level, and one compression for each where the key turns to child 2.
pub fn prove<N: Nodes>(nodes: &N, key: &Key) -> Proof {
    let path = KeyPath::new(key);
    let (mut at, mut levels) = (nodes.root_slot(), Vec::with_capacity(TYPICAL_LEVELS));
    let end = loop {
        let inner = match nodes.open(at) {
            Slot::Empty => break End::Empty,
            Slot::Leaf(leaf) => break leaf_end(&leaf, key),
            Slot::Inner(inner) => inner,
        };
        if !inner.agrees(&path) {
            break End::Diverging { skip: inner.skip, sum: inner.sum, children: inner.children };
        }
        let turn = inner.turn(&path);
        // First, so that the trie can fetch the child while this level is made.
        let child = (inner.child(turn) != EMPTY_HASH).then(|| nodes.child(at, turn));
        levels.push(level(&inner, turn));
        let Some(child) = child else { break End::Empty };
        at = child;
    };
    // One encoding for "nothing is in the empty trie", whose root says no depth.
    let nothing = levels.is_empty() && end == End::Empty;
    let root_depth = if nothing { 0 } else { nodes.root_depth() };
    Proof { root_depth, levels, end }
}

/// An inner node as a proof by way of child `turn` has it.
pub(crate) fn level(inner: &InnerNode, turn: u8) -> Level {
    let [a, b, c] = inner.children;
    let off_path = match turn {
        0 => OffPath::Siblings([b, c]),
        1 => OffPath::Siblings([a, c]),
        _ => OffPath::Midstate(midstate(&a, &b)),
    };
    Level { skip_len: inner.skip.len, sum: inner.sum, off_path }
}

/// What a leaf shows of `key`.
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
