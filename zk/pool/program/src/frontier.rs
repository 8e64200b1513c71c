//! Appends notes to the pool's Merkle tree. The pool stores only the tree's right edge, the
//! *frontier*, because that is enough to compute each new root.
//!
//! The tree is ternary, and a node is the Poseidon hash of its children. An empty subtree is 0 at
//! every level, which is safe because nobody knows a preimage of 0. Leaves are added in *groups* of
//! three siblings: up to two notes, and an empty leaf.

use crate::records::Element;
use smt_object::{Data, poseidon};

/// The number of levels below the root.
pub const DEPTH: usize = 16;

/// The number of groups of three leaves that the tree can hold.
pub const GROUPS_MAX: u32 = 3u32.pow(DEPTH as u32 - 1);

pub(crate) const ZERO: Element = [0; 32];

/// The three children of each node above the newest group, from the lowest node to the root.
#[derive(Data, Default)]
pub(crate) struct Frontier([[Element; 3]; DEPTH - 1]);

impl Frontier {
    /// Adds a group with two notes, and returns the new root. `number` is the number of groups that
    /// the tree already has.
    pub(crate) fn append(&mut self, mut number: u32, [first, second]: [Element; 2]) -> Element {
        let mut node = poseidon(&[first, second, ZERO]);
        for children in &mut self.0 {
            let place = number as usize % 3;
            children[place] = node;
            children[place + 1..].fill(ZERO);
            node = poseidon(children);
            number /= 3;
        }
        node
    }
}
