//! The nodes on the path from a root to a key with their children, so that anyone can check the
//! sums.
//!
//! Whoever makes a root could let a node state less than its children have together, so that
//! accounts show more money than there is. If the sums on each path add up, the sums of any set of
//! keys are at most the root's. Encoded it is the 128-byte preimages of the root's node and then,
//! for each inner node on the way, of its non-empty children in order.

use alloc::vec::Vec;

use crate::codec::check_skip;
use crate::kernel::{Block, NODE_BYTES, block_hash};
use crate::key_path::KeyPath;
use crate::node::{Skip, TAG_INNER, TAG_LEAF, block_fields};
use crate::nodes::{InnerNode, Nodes, Slot};
use crate::{EMPTY_HASH, Hash, Key, Root};

/// The way to `key` or to where it would be, for [`verify_sums`].
pub fn prove_sums<N: Nodes>(nodes: &N, key: &Key) -> Vec<u8> {
    let path = KeyPath::new(key);
    let mut at = nodes.root_slot();
    let mut bytes = Vec::new();
    bytes.extend(nodes.open(at).block().into_iter().flatten());
    while let Slot::Inner(inner) = nodes.open(at) {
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

/// Why a way does not show that sums add up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum SumsError {
    /// Other nodes than the root's hash leads to, or fewer, or more.
    #[error("the opened nodes are not those on the way to the key")]
    Nodes,
    /// The children have another sum than their parent states.
    #[error("a node states {stated}, its children have {children}")]
    Sum {
        /// The node's sum.
        stated: u64,
        /// What its children's sums add up to.
        children: u128,
    },
}

/// Checks that sums add up on the whole way from `root` to `key`, or to where it would be. Cost: a
/// hash for each node and child.
///
/// # Errors
///
/// [`SumsError`].
pub fn verify_sums(bytes: &[u8], root: &Root, key: &Key) -> Result<(), SumsError> {
    let (blocks, rest) = bytes.as_chunks::<NODE_BYTES>();
    let mut blocks = blocks.iter();
    // The next block, which has to be the node with this hash; none for an empty slot.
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
    if at.map_or(0, |block| block_fields(block).2) != root.sum {
        return Err(SumsError::Nodes);
    }
    while let Some(node) = at {
        let (tag, hashes, stated) = block_fields(node);
        if tag == TAG_LEAF {
            break;
        }
        let turn = turn_at(node, &path).filter(|_| tag == TAG_INNER).ok_or(SumsError::Nodes)?;
        // Where its skip leaves the key, the way ends.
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

/// The child of an inner node that a path leads to; the inner option is none where the node's skip
/// leaves the path. None for a node that no trie has.
fn turn_at(node: &Block, path: &KeyPath) -> Option<Option<u8>> {
    let [depth, len, ..] = *node.get(97..)? else { return None };
    check_skip(len, depth).ok()?;
    let is_on_path = node.ends_with(&Skip::of_path(path, depth, len).packed);
    Some(is_on_path.then(|| path.trit(depth.saturating_add(len))))
}

/// The slots of an inner node's non-empty children.
fn child_slots<N: Nodes>(nodes: &N, at: N::At, inner: &InnerNode) -> [Option<N::At>; 3] {
    let mut turn = 0..;
    inner
        .children
        .map(|hash| turn.next().filter(|_| hash != EMPTY_HASH).map(|turn| nodes.child(at, turn)))
}
