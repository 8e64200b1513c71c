//! Lookups, iteration and Merkle proofs for one state of a trie. This is either the current state,
//! or an old state that the trie has retained for an epoch.
//!
//! A [cell](crate::cell) can skip any number of trits, but a node in a proof can skip at most 105.
//! So a cell with a longer skip appears in proofs as a [chain](crate::levels) of two nodes: an
//! upper node with a single child, and a lower node that branches.

use crate::cell::{NodeCell, Ref, Target, span};
use crate::entry::Entry;
use crate::levels::{Levels, short_skip};
use crate::partition::Partition;
use crate::past::Moments;
use crate::settings::Settings;
use crate::top::Top;
use smt_trie_proof::{
    InnerNode, Key, KeyPath, LeafNode, Nodes, Position, Proof, Root, SKIP_TRITS_MAX, leading_trits,
};

/// A trie as it is now or was at a retained epoch. Reads see that state and no other.
#[derive(Clone, Copy)]
pub struct View<'a> {
    pub(crate) settings: &'a Settings,
    pub(crate) partitions: &'a [Partition],
    pub(crate) top: &'a Top,
    /// The retained epoch that this view reads, or `None` for the current state.
    pub(crate) epoch: Option<u64>,
}

impl std::fmt::Debug for View<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("View").field("root", &self.root()).field("epoch", &self.epoch).finish()
    }
}

impl<'a> View<'a> {
    /// Returns the commitment to all keys, values and sums. It is cached, so this costs nothing.
    pub fn root(&self) -> Root {
        self.top.root
    }

    /// Returns the number of keys.
    pub fn len(&self) -> usize {
        usize::try_from(self.top.len).unwrap_or(usize::MAX)
    }

    /// Returns whether this state has no keys.
    pub fn is_empty(&self) -> bool {
        self.top.len == 0
    }

    /// Returns the value and sum of `key`, if it is present.
    pub fn get(&self, key: &Key) -> Option<Entry<'a>> {
        let leading = leading_trits(key);
        let part = self.partition_of_leading(leading);
        let root = self.top.parts.get(part)?;
        if root.len == 0 {
            return None;
        }
        let partition = self.partition(part);
        let leaf = partition.find(root.at, key, leading, partition.moments(self.epoch))?;
        Some(Entry { value: partition.value(leaf), sum: leaf.sum })
    }

    /// Iterates over all entries in key order.
    pub fn iter(&self) -> impl Iterator<Item = (&'a Key, Entry<'a>)> + use<'a> {
        self.iter_from(Key::default())
    }

    /// Iterates in key order over the entries whose key is `first` or greater. Finding the start
    /// costs one descent into each partition up to the one that covers `first`.
    pub fn iter_from(&self, first: Key) -> impl Iterator<Item = (&'a Key, Entry<'a>)> + use<'a> {
        let view = *self;
        let filled = self.top.parts.iter().enumerate().filter(|(_, root)| root.len > 0);
        filled.flat_map(move |(part, root)| {
            let partition = view.partition(part);
            partition.leaves_from(first, root.at, partition.moments(view.epoch))
        })
    }

    /// Builds a Merkle proof of the value and sum of `key`, or of the key's absence.
    pub fn prove(&self, key: &Key) -> Proof {
        smt_trie_proof::prove(self, key)
    }

    /// Proves that the sums on the path to `key` add up, for
    /// [`verify_sums`](smt_trie_proof::verify_sums). The proof includes the sums of all siblings.
    pub fn prove_sums(&self, key: &Key) -> Vec<u8> {
        smt_trie_proof::prove_sums(self, key)
    }

    /// Returns the index of the partition for a key whose first 40 trits are `leading`.
    #[allow(
        clippy::arithmetic_side_effects,
        clippy::cast_possible_truncation,
        reason = "1 to 3^6 partitions"
    )]
    fn partition_of_leading(&self, leading: u64) -> usize {
        if self.partitions.len() == 1 {
            return 0;
        }
        // The division leaves the trits above the partitions' roots, and the remainder drops the
        // prefix that all keys share.
        (leading / span(self.settings.partition_depth()) % self.partitions.len() as u64) as usize
    }

    fn partition(&self, part: usize) -> &'a Partition {
        self.partitions.get(part).expect("partitions are named by numbers that they have")
    }

    fn cell(&self, at: At, number: u32) -> Option<(&'a NodeCell, Option<&'a Partition>)> {
        match at.part {
            None => Some((self.top.nodes.get(usize::try_from(number).ok()?)?, None)),
            Some(part) => {
                let partition = self.partition(part);
                Some((partition.node_at(number, at.moments.nodes), Some(partition)))
            }
        }
    }

    /// Returns a handle for the position at `depth`, whose content `at` is a reference from `Top`.
    ///
    /// `Top` has no real leaves, and uses a reference to leaf i to mean partition i. For such a
    /// reference, the handle points to the root of that partition.
    fn enter(&self, at: Ref, depth: u8) -> At {
        let above = At { part: None, at, depth, lower: false, moments: Moments::NOW };
        let Target::Leaf(number) = at.target() else { return above };
        let Ok(part) = usize::try_from(number) else { return above };
        let at = self.top.parts.get(part).map_or(Ref::NOTHING, |root| root.at);
        let moments = self.partition(part).moments(self.epoch);
        At { part: Some(part), at, moments, ..above }
    }
}

/// A handle for one position of a [`View`].
#[derive(Clone, Copy, Debug)]
pub struct At {
    /// The index of the position's partition, or `None` above the partitions.
    part: Option<usize>,
    at: Ref,
    depth: u8,
    /// Whether this is the lower node of a chain.
    lower: bool,
    /// Selects the version to read.
    moments: Moments,
}

impl At {
    /// Returns whether `cell`, in this position, skips so many trits that it appears as a chain.
    fn has_chain(&self, cell: &NodeCell) -> bool {
        cell.branch.saturating_sub(self.depth) > SKIP_TRITS_MAX
    }
}

/// Returns all trits of some key below `cell`. A cell stores only the first 40 trits that its keys
/// share, so any further skipped trits have to be read from a key.
fn path(at: At, cell: &NodeCell, partition: Option<&Partition>) -> KeyPath {
    partition.expect("prefixes above partitions have at most 40 trits").path_below(cell, at.moments)
}

impl Nodes for View<'_> {
    type At = At;

    fn root_depth(&self) -> u8 {
        self.settings.root_depth
    }

    fn root_position(&self) -> At {
        self.enter(self.top.at, self.root_depth())
    }

    #[inline]
    fn open(&self, at: At) -> Position<'_> {
        match at.at.target() {
            Target::Nothing => Position::Empty,
            Target::Leaf(number) => {
                let Some(part) = at.part else { return Position::Empty };
                let partition = self.partition(part);
                let leaf = partition.leaf_at(number, at.moments.leaves);
                let value = partition.value(leaf);
                Position::Leaf(LeafNode { depth: at.depth, key: &leaf.key, value, sum: leaf.sum })
            }
            Target::Node(number) => {
                let Some((cell, partition)) = self.cell(at, number) else { return Position::Empty };
                Position::Inner(match short_skip(cell, cell.branch.saturating_sub(at.depth)) {
                    Some(skip) => {
                        InnerNode { depth: at.depth, skip, sum: cell.sum, children: cell.hashes }
                    }
                    None => {
                        let levels = Levels::new(cell, at.depth, || path(at, cell, partition));
                        if at.lower { levels.last } else { *levels.top() }
                    }
                })
            }
        }
    }

    #[inline]
    fn child(&self, at: At, child_index: u8) -> At {
        let nothing = At { at: Ref::NOTHING, ..at };
        let Target::Node(number) = at.at.target() else { return nothing };
        let Some((cell, partition)) = self.cell(at, number) else { return nothing };
        if at.has_chain(cell) && !at.lower {
            // The upper node of a chain has one child, at the trit that follows its skip.
            let on = path(at, cell, partition).trit(at.depth.saturating_add(SKIP_TRITS_MAX));
            return if on == child_index { At { lower: true, ..at } } else { nothing };
        }
        let child = cell.children.get(usize::from(child_index)).copied().unwrap_or(Ref::NOTHING);
        let depth = cell.branch.saturating_add(1);
        match partition {
            Some(partition) => {
                partition.prefetch(child);
                At { at: child, depth, lower: false, ..at }
            }
            None => self.enter(child, depth),
        }
    }
}
