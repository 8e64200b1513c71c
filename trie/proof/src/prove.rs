//! Builds the proofs with which a node convinces a client that a key is in the trie, or is absent.
//!
//! A key's *path* is the key written in trits (base-3 digits). Each inner node *skips* the trits
//! that all keys below it share. The next trit, the *turn*, selects one of its three children.
//!
//! A proof lists the inner nodes on the key's path, called *levels*. It finishes with its *end*:
//! the content of the *slot* (position in the trie) that the levels lead to.

use alloc::vec::Vec;

use crate::key_path::KeyPath;
use crate::node::{content, midstate};
use crate::nodes::{InnerNode, LeafNode, Nodes, Slot};
use crate::proof::{End, Level, OffPath, Proof};
use crate::{EMPTY_HASH, Key};

/// The typical number of levels above a leaf in a large trie, used to preallocate a proof.
const TYPICAL_LEVELS: usize = 24;

/// Builds a proof of the value and the sum (amount) that are stored under `key`, or a proof that
/// the key is absent.
///
/// This visits one node per level. Where the path leads to child 2, the proof replaces the hashes
/// of the other two children by BLAKE3's state after them, the *midstate*. Each such level costs
/// one compression.
pub fn prove<N: Nodes>(nodes: &N, key: &Key) -> Proof {
    let path = KeyPath::new(key);
    let (mut at, mut levels) = (nodes.root_slot(), Vec::with_capacity(TYPICAL_LEVELS));
    let end = loop {
        let inner = match nodes.open(at) {
            Slot::Empty => break End::Empty,
            Slot::Leaf(leaf) => break leaf_end(&leaf, key),
            Slot::Inner(inner) => inner,
        };
        // If the path differs from the node's skipped trits, this node proves the key's absence.
        if !inner.agrees(&path) {
            break End::Diverging { skip: inner.skip, sum: inner.sum, children: inner.children };
        }
        let turn = inner.turn(&path);
        // Look up the child first, so that the trie can prefetch it while this level is built.
        let child = (inner.child(turn) != EMPTY_HASH).then(|| nodes.child(at, turn));
        levels.push(level(&inner, turn));
        let Some(child) = child else { break End::Empty };
        at = child;
    };
    // The root of an empty trie does not commit to a depth, so use depth 0 to keep the proof's
    // encoding unique.
    let is_trie_empty = levels.is_empty() && end == End::Empty;
    let root_depth = if is_trie_empty { 0 } else { nodes.root_depth() };
    Proof { root_depth, levels, end }
}

/// Converts an inner node to a level of a proof whose path leads to child `turn`. The level omits
/// that child's hash, because the verifier computes it.
pub(crate) fn level(inner: &InnerNode, turn: u8) -> Level {
    let [a, b, c] = inner.children;
    let off_path = match turn {
        0 => OffPath::Siblings([b, c]),
        1 => OffPath::Siblings([a, c]),
        _ => OffPath::Midstate(midstate(&a, &b)),
    };
    Level { skip_len: inner.skip.len, sum: inner.sum, off_path }
}

/// Converts the leaf at the end of the path of `key` to the proof's end: inclusion if it is that
/// key's leaf, and otherwise absence.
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
