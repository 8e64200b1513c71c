//! Proofs that the sums along the path from a [trie](crate#structure)'s root to a key add up.
//!
//! Every node of the trie states the sum of the balances below it. A dishonest builder of a trie
//! could give a node a smaller sum than its children have together. The accounts would then hold
//! more money than the root states. A light client can detect that with these proofs: if the sums
//! add up on the paths to several keys, those keys together hold at most the root's sum.
//!
//! A proof is a sequence of nodes, each given as its 128-byte hash preimage, a [`Block`]. The
//! root's block comes first. Then, for each inner node on the path, the blocks of its non-empty
//! children follow in order.

use alloc::vec::Vec;

use crate::codec::check_skip;
use crate::kernel::{Block, NODE_BYTES, block_hash};
use crate::key_path::KeyPath;
use crate::node::{Skip, TAG_INNER, TAG_LEAF, block_fields};
use crate::nodes::{InnerNode, Nodes, Position};
use crate::{EMPTY_HASH, Hash, Key, Root};

/// Builds the proof for [`verify_sums`] along the path to `key`, or to where `key` would be if it
/// is absent.
pub fn prove_sums<N: Nodes>(nodes: &N, key: &Key) -> Vec<u8> {
    let path = KeyPath::new(key);
    let mut at = nodes.root_position();
    let mut bytes = Vec::new();
    bytes.extend(nodes.open(at).block().into_iter().flatten());
    while let Position::Inner(inner) = nodes.open(at) {
        if !inner.agrees(&path) {
            break;
        }
        let below = child_positions(nodes, at, &inner);
        bytes.extend(
            below.into_iter().flatten().filter_map(|child| nodes.open(child).block()).flatten(),
        );
        match below.into_iter().nth(usize::from(inner.child_index(&path))).flatten() {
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
        let child_index =
            child_index_at(node, &path).filter(|_| tag == TAG_INNER).ok_or(SumsError::Nodes)?;
        // The key's path differs from this node's skip, so the key is absent and the path ends
        // here.
        let Some(child_index) = child_index else { break };
        let mut children = [None; 3];
        for (child, hash) in children.iter_mut().zip(&hashes) {
            *child = open(hash)?;
        }
        let sum = children.iter().flatten().map(|child| u128::from(block_fields(child).2)).sum();
        if sum != u128::from(stated) {
            return Err(SumsError::Sum { stated, children: sum });
        }
        at = children.into_iter().nth(usize::from(child_index)).flatten();
    }
    if blocks.next().is_none() && rest.is_empty() { Ok(()) } else { Err(SumsError::Nodes) }
}

fn child_index_at(node: &Block, path: &KeyPath) -> Option<Option<u8>> {
    // Byte 97 of a block is the node's depth, and byte 98 the length of its skip. The skipped trits
    // are at the end of the block.
    let [depth, len, ..] = *node.get(97..)? else { return None };
    check_skip(len, depth).ok()?;
    let is_on_path = node.ends_with(&Skip::of_path(path, depth, len).packed);
    Some(is_on_path.then(|| path.trit(depth.saturating_add(len))))
}

fn child_positions<N: Nodes>(nodes: &N, at: N::At, inner: &InnerNode) -> [Option<N::At>; 3] {
    let mut child_index = 0..;
    inner.children.map(|hash| {
        child_index
            .next()
            .filter(|_| hash != EMPTY_HASH)
            .map(|child_index| nodes.child(at, child_index))
    })
}
