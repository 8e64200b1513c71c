//! Chunks by their part of the key space: which part a chunk is all of, and the chunk that is all
//! around a path.
//!
//! A reader that has only the root cannot check a list of chunks until it has all of them, so it
//! asks by part instead: a chunk's levels show which slots beside it are empty, so that a checked
//! chunk is the whole content of its [`Span`], a part of the key space. Spans of neighbours meet,
//! whoever cut the chunks and however large. So a reader asks for the chunk around the first path
//! that nothing covers yet, an answer that does not cover it is refused at once, and when the spans
//! cover everything nothing is missing.
//!
//! A span ends where the next key's slot begins. It begins where the slot of the key before ends,
//! or later, where a midstate hides what stands between: but never after that next slot's
//! beginning, so no gap is left.

use alloc::vec::Vec;

use super::{CHUNK_ENTRIES_MAX, Chunk, ChunkEntry};
use crate::proof::{Level, OffPath};
use crate::prove::level;
use crate::{EMPTY_HASH, InnerNode, KeyPath, LeafNode, Nodes, Skip, Slot, node};

/// A part of the key space, by paths.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Span {
    /// The first path in it.
    pub from: KeyPath,
    /// The first path behind it; `None` if it reaches to the end.
    pub until: Option<KeyPath>,
}

impl Span {
    /// Whether a path is in it.
    pub fn contains(&self, path: &KeyPath) -> bool {
        self.from <= *path && self.until.is_none_or(|until| *path < until)
    }

    /// Of the chunk whose slot, at depth `slot` on `path`, is below all `levels`.
    pub(super) fn of(levels: &[Level], root_depth: u8, slot: u8, path: &KeyPath) -> Self {
        let nothing = node::midstate(&EMPTY_HASH, &EMPTY_HASH);
        let (mut from, mut until, mut slot) = (None, None, slot);
        for level in levels.iter().rev() {
            let branch = slot.saturating_sub(1);
            let begin = |turn| path.head(branch).with_trit(branch, turn);
            let turn = path.trit(branch);
            // The nearest sibling on each side that is there, as far as the level shows them.
            let (is_first, next) = match &level.off_path {
                OffPath::Siblings([b, c]) if turn == 0 => {
                    (true, if *b != EMPTY_HASH { Some(1) } else { (*c != EMPTY_HASH).then_some(2) })
                }
                OffPath::Siblings([a, c]) => (*a == EMPTY_HASH, (*c != EMPTY_HASH).then_some(2)),
                OffPath::Midstate(before) => (*before == nothing, None),
            };
            if !is_first {
                from = from.or_else(|| Some(begin(turn)));
            }
            until = until.or_else(|| next.map(begin));
            slot = level.slot_above(slot);
        }
        Self { from: from.unwrap_or_else(|| path.head(root_depth)), until }
    }
}

/// Where to turn next on the way to a chunk.
#[derive(Clone, Copy)]
enum Way {
    /// To the path.
    On,
    /// To the first key of what is left.
    First,
    /// To the last.
    Last,
}

/// The chunk whose span holds `path`, not above depth `slot_min` and of at most `entries_max`
/// entries, where that leaves a choice; `None` if the trie is empty.
///
/// Cost: a visit a level, and one an entry for each slot from `slot_min` on that is tried.
pub fn chunk_at<N: Nodes>(
    nodes: &N,
    path: &KeyPath,
    slot_min: u8,
    entries_max: usize,
) -> Option<Chunk> {
    let entries_max = entries_max.clamp(1, CHUNK_ENTRIES_MAX);
    let (mut at, mut way, mut levels) = (nodes.root_slot(), Way::On, Vec::new());
    loop {
        let inner = match nodes.open(at) {
            Slot::Empty => return None,
            Slot::Leaf(_) => None,
            Slot::Inner(inner) => Some(inner),
        };
        if inner.is_none_or(|inner| inner.slot >= slot_min)
            && let Some(entries) = slot_entries(nodes, at, entries_max)
        {
            return Some(Chunk { root_depth: nodes.root_depth(), levels, entries });
        }
        let inner = inner?;
        let turn;
        (turn, way) = choose(&inner, path, way)?;
        levels.push(level(&inner, turn));
        at = nodes.child(at, turn);
    }
}

/// The entries of a slot in key order; `None` if there are more than `entries_max`, which is known
/// once one too many is seen.
fn slot_entries<N: Nodes>(nodes: &N, at: N::At, entries_max: usize) -> Option<Vec<ChunkEntry>> {
    let mut leaves = Vec::new();
    let mut stack = Vec::from([at]);
    while let Some(at) = stack.pop() {
        match nodes.open(at) {
            Slot::Empty => (),
            Slot::Leaf(_) if leaves.len() == entries_max => return None,
            Slot::Leaf(leaf) => leaves.push(leaf),
            Slot::Inner(inner) => {
                let present = [2, 1, 0].into_iter().zip(inner.children.iter().rev());
                let present = present.filter(|(_, hash)| **hash != EMPTY_HASH);
                stack.extend(present.map(|(turn, _)| nodes.child(at, turn)));
            }
        }
    }
    // Values are copied only now.
    let entry = |leaf: &LeafNode<'_>| ChunkEntry {
        key: *leaf.key,
        sum: leaf.sum,
        value: leaf.value.to_vec(),
    };
    Some(leaves.iter().map(entry).collect())
}

/// The child to go on with. Where the path leads to nothing, what lies before it covers it; where
/// nothing does, what lies behind.
fn choose(inner: &InnerNode, path: &KeyPath, way: Way) -> Option<(u8, Way)> {
    let is_there = |turn: &u8| inner.child(*turn) != EMPTY_HASH;
    let way = match way {
        Way::On if inner.agrees(path) => {
            let turn = inner.turn(path);
            if is_there(&turn) {
                return Some((turn, Way::On));
            }
            return match (0..turn).rev().find(is_there) {
                Some(before) => Some((before, Way::Last)),
                None => (turn..3).find(is_there).map(|behind| (behind, Way::First)),
            };
        }
        Way::On if is_before(inner, path) => Way::First,
        Way::On => Way::Last,
        way => way,
    };
    let turn =
        if matches!(way, Way::First) { (0..3).find(is_there) } else { (0..3).rev().find(is_there) };
    turn.map(|turn| (turn, way))
}

/// Whether the path, which leaves the node's skip, does so before it: packed trits are ordered as
/// trits are.
fn is_before(inner: &InnerNode, path: &KeyPath) -> bool {
    Skip::of_path(path, inner.slot, inner.skip.len).packed < inner.skip.packed
}
