//! Builds the [chunks](super) in which a trie is downloaded during state sync, and computes which
//! range of keys each chunk covers.
//!
//! # Requesting chunks by path
//!
//! A verifier that has only the root could not check a peer's list of chunks until it had
//! downloaded all of them. So there is no such list, and the verifier requests chunks by path. A
//! chunk's levels show which neighbouring positions are empty, so a verified chunk is known to hold
//! all keys in a range of paths. That range is its [`Span`].
//!
//! The verifier requests the chunk for the first path that is not covered yet, and refuses an
//! answer that does not cover that path. When the spans cover the key space, nothing is missing.
//!
//! # Why spans leave no gaps
//!
//! Take two neighbouring chunks, and the node at which their paths separate. The later chunk lies
//! below one of that node's children. The earlier span ends at the first path of that child, and
//! the later span begins at the same path. So empty children between the two belong to the earlier
//! span. This holds whichever peers built the chunks, and however large the chunks are.

use alloc::vec::Vec;

use super::{CHUNK_ENTRIES_MAX, Chunk, ChunkEntry};
use crate::proof::{Level, OffPath};
use crate::prove::level;
use crate::{EMPTY_HASH, InnerNode, KeyPath, LeafNode, Nodes, Position, Skip, node};

/// A range of the key space, given as key paths.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Span {
    /// The first path in the span.
    pub from: KeyPath,
    /// The first path after the span, or `None` if the span reaches the end of the key space.
    pub until: Option<KeyPath>,
}

impl Span {
    /// Whether `path` lies in the span.
    pub fn contains(&self, path: &KeyPath) -> bool {
        self.from <= *path && self.until.is_none_or(|until| *path < until)
    }

    /// Computes the span of a chunk from its `levels`. The chunk's position is at `depth` on
    /// `path`.
    ///
    /// The start comes from the deepest level that has a non-empty sibling before the path: it is
    /// the first path of the child that `path` takes there. The end comes from the deepest level
    /// that has a non-empty sibling after the path: it is the first path of that sibling. Without
    /// such a level, the span extends to the start of the trie or to the end of the key space.
    pub(super) fn of(levels: &[Level], root_depth: u8, depth: u8, path: &KeyPath) -> Self {
        // Where the path takes child 2, a level has only the midstate after children 0 and 1. It
        // shows whether both are empty, but not which one is.
        let both_empty = node::midstate(&EMPTY_HASH, &EMPTY_HASH);
        let (mut from, mut until, mut depth) = (None, None, depth);
        for level in levels.iter().rev() {
            let branch = depth.saturating_sub(1);
            let first_path_of = |child_index| path.prefix(branch).with_trit(branch, child_index);
            let child_index = path.trit(branch);
            let (is_first, next) = match &level.off_path {
                OffPath::Siblings([b, c]) if child_index == 0 => {
                    (true, if *b != EMPTY_HASH { Some(1) } else { (*c != EMPTY_HASH).then_some(2) })
                }
                OffPath::Siblings([a, c]) => (*a == EMPTY_HASH, (*c != EMPTY_HASH).then_some(2)),
                OffPath::Midstate(before) => (*before == both_empty, None),
            };
            if !is_first {
                from = from.or_else(|| Some(first_path_of(child_index)));
            }
            until = until.or_else(|| next.map(first_path_of));
            depth = level.depth_above(depth);
        }
        Self { from: from.unwrap_or_else(|| path.prefix(root_depth)), until }
    }
}

/// How the descent to a chunk chooses the next child.
#[derive(Clone, Copy)]
enum Direction {
    /// Follow the requested path.
    Follow,
    /// The requested path lies before this subtree, so descend towards its first key.
    First,
    /// The requested path lies after this subtree, so descend towards its last key.
    Last,
}

/// Builds the chunk whose span contains `path`, or returns `None` if the trie is empty.
///
/// This descends from the root, and stops at the first position that has at most `entries_max`
/// entries and a depth of at least `depth_min`. If it reaches a leaf earlier, that leaf is the
/// chunk. The cost is one node per level, plus up to `entries_max` leaves for each position that it
/// tries.
pub fn chunk_at<N: Nodes>(
    nodes: &N,
    path: &KeyPath,
    depth_min: u8,
    entries_max: usize,
) -> Option<Chunk> {
    let entries_max = entries_max.clamp(1, CHUNK_ENTRIES_MAX);
    let (mut at, mut direction, mut levels) =
        (nodes.root_position(), Direction::Follow, Vec::new());
    loop {
        let inner = match nodes.open(at) {
            Position::Empty => return None,
            Position::Leaf(_) => None,
            Position::Inner(inner) => Some(inner),
        };
        if inner.is_none_or(|inner| inner.depth >= depth_min)
            && let Some(entries) = entries_below(nodes, at, entries_max)
        {
            return Some(Chunk { root_depth: nodes.root_depth(), levels, entries });
        }
        let inner = inner?;
        let child_index;
        (child_index, direction) = choose_child(&inner, path, direction)?;
        levels.push(level(&inner, child_index));
        at = nodes.child(at, child_index);
    }
}

/// Returns the entries below `at`, or `None` if there are too many.
fn entries_below<N: Nodes>(nodes: &N, at: N::At, entries_max: usize) -> Option<Vec<ChunkEntry>> {
    let mut leaves = Vec::new();
    let mut stack = Vec::from([at]);
    while let Some(at) = stack.pop() {
        match nodes.open(at) {
            Position::Empty => (),
            Position::Leaf(_) if leaves.len() == entries_max => return None,
            Position::Leaf(leaf) => leaves.push(leaf),
            Position::Inner(inner) => {
                let present = [2, 1, 0].into_iter().zip(inner.children.iter().rev());
                let present = present.filter(|(_, hash)| **hash != EMPTY_HASH);
                stack.extend(present.map(|(child_index, _)| nodes.child(at, child_index)));
            }
        }
    }
    // Copy the values only now that the position is known to fit.
    let entry = |leaf: &LeafNode<'_>| ChunkEntry {
        key: *leaf.key,
        sum: leaf.sum,
        value: leaf.value.to_vec(),
    };
    Some(leaves.iter().map(entry).collect())
}

/// Chooses the child of `inner` to descend into, and how to continue below it.
///
/// If `path` leads to an empty child, the path belongs to the span of the preceding chunk. So the
/// descent takes the nearest earlier child. If there is none, it takes the nearest later child.
fn choose_child(
    inner: &InnerNode,
    path: &KeyPath,
    direction: Direction,
) -> Option<(u8, Direction)> {
    let has_child = |child_index: &u8| inner.child(*child_index) != EMPTY_HASH;
    let direction = match direction {
        Direction::Follow if inner.agrees(path) => {
            let child_index = inner.child_index(path);
            if has_child(&child_index) {
                return Some((child_index, Direction::Follow));
            }
            return match (0..child_index).rev().find(has_child) {
                Some(before) => Some((before, Direction::Last)),
                None => (child_index..3).find(has_child).map(|after| (after, Direction::First)),
            };
        }
        Direction::Follow if is_before(inner, path) => Direction::First,
        Direction::Follow => Direction::Last,
        direction => direction,
    };
    let child_index = if matches!(direction, Direction::First) {
        (0..3).find(has_child)
    } else {
        (0..3).rev().find(has_child)
    };
    child_index.map(|child_index| (child_index, direction))
}

/// Returns whether `path`, which differs from the node's skip, sorts before all keys below the
/// node. Skips are packed five trits to a byte, and the bytes sort in the same order as the trits.
fn is_before(inner: &InnerNode, path: &KeyPath) -> bool {
    Skip::of_path(path, inner.depth, inner.skip.len).packed < inner.skip.packed
}
