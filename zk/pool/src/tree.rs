//! The ternary Merkle tree of all [notes](crate::note) in the shielded pool.
//!
//! The pool's program keeps only the tree's right edge. A wallet builds the whole tree itself,
//! because asking an endpoint for a path would reveal which note it is about to spend.

use smt_pool_program::DEPTH;
use smt_types::crypto::{Field, poseidon};

/// The nodes of each level, from the leaves to the root. A missing node counts as 0.
pub(crate) struct Tree(Vec<Vec<Field>>);

/// The inputs of the circuit's `TernaryPath` template for several paths, concatenated.
#[derive(Default)]
pub(crate) struct Paths {
    /// For each level, the node's position among its siblings as two flags: (0, 0) for the first
    /// child, (1, 0) for the second and (0, 1) for the third.
    pub(crate) trits: Vec<Field>,
    /// For each level, the hashes of the node's two siblings, from left to right.
    pub(crate) siblings: Vec<Field>,
}

impl Tree {
    /// Builds the tree over `leaves`. This costs about one hash for every two leaves.
    pub(crate) fn new(leaves: Vec<Field>) -> Tree {
        let above = |level: &Vec<Field>| {
            Some(level.chunks(3).map(|children| poseidon(&padded(children))).collect())
        };
        Tree(std::iter::successors(Some(leaves), above).take(DEPTH + 1).collect())
    }

    pub(crate) fn root(&self) -> Field {
        self.0.last().and_then(|level| level.first()).copied().unwrap_or_default()
    }

    pub(crate) fn paths(&self, positions: [u64; 2]) -> Paths {
        let mut paths = Paths::default();
        for position in positions {
            let mut index = usize::try_from(position).unwrap_or(usize::MAX);
            for level in self.0.iter().take(DEPTH) {
                let [first, second, third] =
                    padded(level.chunks(3).nth(index / 3).unwrap_or_default());
                let (trit, siblings) = match index % 3 {
                    0 => ([0, 0], [second, third]),
                    1 => ([1, 0], [first, third]),
                    _ => ([0, 1], [first, second]),
                };
                paths.trits.extend(trit.map(Field::from_u64));
                paths.siblings.extend(siblings);
                index /= 3;
            }
        }
        paths
    }
}

fn padded(children: &[Field]) -> [Field; 3] {
    std::array::from_fn(|place| children.get(place).copied().unwrap_or_default())
}
