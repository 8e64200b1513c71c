//! The right edge of the tree of notes, which is all that appending needs.
//!
//! The tree is ternary, and a node is Poseidon of its children. An empty subtree is 0 at every level: nobody knows a preimage of 0.

use crate::records::Element;
use smt_object::{Data, poseidon};

/// Levels of the tree.
pub const DEPTH: usize = 16;

/// How many groups of three leaves it holds.
pub const GROUPS_MAX: u32 = 3u32.pow(DEPTH as u32 - 1);

pub(crate) const ZERO: Element = [0; 32];

/// The children of each node above the newest group, from the bottom.
#[derive(Data, Default)]
pub(crate) struct Frontier([[Element; 3]; DEPTH - 1]);

impl Frontier {
    /// Adds the next group, which has this number. Returns the new root.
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
