//! Proofs that the sums along the path from a trie's root to a key add up.
//!
//! Every node of the trie states the sum of the balances below it. A dishonest builder of a trie
//! could give a node a smaller sum than its children have together. The accounts would then hold
//! more money than the root states. A light client can detect that with these proofs: if the sums
//! add up on the paths to several keys, those keys together hold at most the root's sum.
//!
//! A proof is a sequence of nodes, each given as its 128-byte hash preimage, or *block*. The root's
//! block comes first. Then, for each inner node on the path, the blocks of its non-empty children
//! follow in order.
//!
//! A key's *path* is the key written in trits (base-3 digits), and a *slot* is a position in the
//! trie. An inner node's *skip* is the run of trits that all keys below it share. The next trit,
//! the *turn*, selects one of the node's three children.

use alloc::vec::Vec;

use crate::codec::check_skip;
use crate::kernel::{Block, NODE_BYTES, block_hash};
use crate::key_path::KeyPath;
use crate::node::{Skip, TAG_INNER, TAG_LEAF, block_fields};
use crate::nodes::{InnerNode, Nodes, Slot};
use crate::{EMPTY_HASH, Hash, Key, Root};

/// Builds the proof for [`verify_sums`] along the path to `key`, or to where `key` would be if it
/// is absent.
pub fn prove_sums<N: Nodes>(nodes: &N, key: &Key) -> Vec<u8> {
    let path = KeyPath::new(key);
    let mut at = nodes.root_slot();
    let mut bytes = Vec::new();
    bytes.extend(nodes.open(at).block().into_iter().flatten());
    while let Slot::Inner(inner) = nodes.open(at) {
        // Stop if the path differs from the node's skip, because the key is then absent.
        if !inner.agrees(&path) {
            break;
        }
        let below = child_slots(nodes, at, &inner);
        bytes.extend(
            below.into_iter().flatten().filter_map(|child| nodes.open(child).block()).flatten(),
        );
        match below.into_iter().nth(usize::from(inner.turn(&path))).flatten() {
            Some(child) => at = child,
            None => break,
        }
    }
    bytes
}

/// Why a proof of sums is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum SumsError {
    /// The proof's nodes do not match the hashes below the root, or there are too few or too many.
    #[error("the opened nodes are not those on the way to the key")]
    Nodes,
    /// A node's sum differs from the total of its children's sums.
    #[error("a node states {stated}, its children have {children}")]
    Sum {
        /// The node's sum.
        stated: u64,
        /// What its children's sums add up to.
        children: u128,
    },
}

/// Verifies that the sums add up on the whole path from `root` to `key`, or to where `key` would be
/// if it is absent. This costs one hash for each node on the path and for each of its children.
///
/// # Errors
///
/// [`SumsError`] if the proof does not match `root` and `key`, or if a sum is wrong.
pub fn verify_sums(bytes: &[u8], root: &Root, key: &Key) -> Result<(), SumsError> {
    let (blocks, rest) = bytes.as_chunks::<NODE_BYTES>();
    let mut blocks = blocks.iter();
    // `open` reads the next block and checks that it has the expected hash. An empty slot has no
    // block.
    let mut open = |hash: &Hash| match hash {
        &EMPTY_HASH => Ok(None),
        _ => blocks
            .next()
            .filter(|block| block_hash(block) == *hash)
            .map(Some)
            .ok_or(SumsError::Nodes),
    };
    let path = KeyPath::new(key);
    let mut at = open(&root.hash)?;
    // `block_fields` returns a node's tag, its children's hashes and its sum.
    if at.map_or(0, |block| block_fields(block).2) != root.sum {
        return Err(SumsError::Nodes);
    }
    while let Some(node) = at {
        let (tag, hashes, stated) = block_fields(node);
        if tag == TAG_LEAF {
            break;
        }
        let turn = turn_at(node, &path).filter(|_| tag == TAG_INNER).ok_or(SumsError::Nodes)?;
        // The key's path differs from this node's skip, so the key is absent and the path ends
        // here.
        let Some(turn) = turn else { break };
        let mut children = [None; 3];
        for (child, hash) in children.iter_mut().zip(&hashes) {
            *child = open(hash)?;
        }
        let sum = children.iter().flatten().map(|child| u128::from(block_fields(child).2)).sum();
        if sum != u128::from(stated) {
            return Err(SumsError::Sum { stated, children: sum });
        }
        at = children.into_iter().nth(usize::from(turn)).flatten();
    }
    if blocks.next().is_none() && rest.is_empty() { Ok(()) } else { Err(SumsError::Nodes) }
}

/// Returns which child of the inner node `node` the `path` leads to. Returns `Some(None)` if the
/// path differs from the node's skip, and `None` if the node is malformed.
fn turn_at(node: &Block, path: &KeyPath) -> Option<Option<u8>> {
    // Byte 97 of a block is the node's depth, and byte 98 the length of its skip. The skipped trits
    // are at the end of the block.
    let [depth, len, ..] = *node.get(97..)? else { return None };
    // The skip must fit into a node, and leave a trit of the path to branch on.
    check_skip(len, depth).ok()?;
    let is_on_path = node.ends_with(&Skip::of_path(path, depth, len).packed);
    Some(is_on_path.then(|| path.trit(depth.saturating_add(len))))
}

/// Returns the slots of the three children of `inner`, which is the node at `at`. An empty child
/// gives `None`.
fn child_slots<N: Nodes>(nodes: &N, at: N::At, inner: &InnerNode) -> [Option<N::At>; 3] {
    let mut turn = 0..;
    inner
        .children
        .map(|hash| turn.next().filter(|_| hash != EMPTY_HASH).map(|turn| nodes.child(at, turn)))
}
