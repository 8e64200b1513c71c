//! A trie at one moment: now, or at an epoch that is retained.

use crate::cell::{Named, NodeCell, Ref, span};
use crate::entry::Entry;
use crate::levels::{Levels, short_skip};
use crate::partition::Partition;
use crate::past::Moments;
use crate::settings::Settings;
use crate::top::Top;
use smt_trie_proof::{
    InnerNode, Key, KeyPath, LeafNode, Nodes, Proof, Root, SKIP_TRITS_MAX, Slot, leading_trits,
};

/// A trie as it is now or was at a retained epoch. Reads see that state and no other.
#[derive(Clone, Copy)]
pub struct View<'a> {
    pub(crate) settings: &'a Settings,
    pub(crate) partitions: &'a [Partition],
    pub(crate) top: &'a Top,
    /// `None` is now.
    pub(crate) epoch: Option<u64>,
}

impl std::fmt::Debug for View<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("View").field("root", &self.root()).field("epoch", &self.epoch).finish()
    }
}

impl<'a> View<'a> {
    /// The commitment to all keys, values and sums. Cost: none, it is kept.
    pub fn root(&self) -> Root {
        self.top.root
    }

    /// Number of keys.
    pub fn len(&self) -> usize {
        usize::try_from(self.top.len).unwrap_or(usize::MAX)
    }

    /// Whether there is no key.
    pub fn is_empty(&self) -> bool {
        self.top.len == 0
    }

    /// What `key` maps to.
    pub fn get(&self, key: &Key) -> Option<Entry<'a>> {
        let head = leading_trits(key);
        let part = self.partition_of_head(head);
        let root = self.top.parts.get(part)?;
        if root.len == 0 {
            return None;
        }
        let partition = self.partition(part);
        let leaf = partition.find(root.at, key, head, partition.moments(self.epoch))?;
        Some(Entry { value: partition.value(leaf), sum: leaf.sum })
    }

    /// All keys in key order.
    pub fn iter(&self) -> impl Iterator<Item = (&'a Key, Entry<'a>)> + use<'a> {
        self.iter_from(Key::default())
    }

    /// The keys that are not less than `first`, in key order. Cost of finding the first: a walk
    /// down each partition before it.
    pub fn iter_from(&self, first: Key) -> impl Iterator<Item = (&'a Key, Entry<'a>)> + use<'a> {
        let view = *self;
        let filled = self.top.parts.iter().enumerate().filter(|(_, root)| root.len > 0);
        filled.flat_map(move |(part, root)| {
            let partition = view.partition(part);
            partition.leaves_from(first, root.at, partition.moments(view.epoch))
        })
    }

    /// The proof that `key` has its value and sum, or that it is absent.
    pub fn prove(&self, key: &Key) -> Proof {
        smt_trie_proof::prove(self, key)
    }

    /// The way to `key` with the sums of all siblings, for
    /// [`verify_sums`](smt_trie_proof::verify_sums).
    pub fn prove_sums(&self, key: &Key) -> Vec<u8> {
        smt_trie_proof::prove_sums(self, key)
    }

    /// The partition of a key that begins with `head`.
    #[allow(
        clippy::arithmetic_side_effects,
        clippy::cast_possible_truncation,
        reason = "1 to 3^6 partitions"
    )]
    fn partition_of_head(&self, head: u64) -> usize {
        if self.partitions.len() == 1 {
            return 0;
        }
        (head / span(self.settings.partition_slot()) % self.partitions.len() as u64) as usize
    }

    /// The partition with this number.
    fn partition(&self, part: usize) -> &'a Partition {
        self.partitions.get(part).expect("partitions are named by numbers that they have")
    }

    /// The cell of an inner node and, where it is not above the partitions, its partition.
    fn cell(&self, at: At, number: u32) -> Option<(&'a NodeCell, Option<&'a Partition>)> {
        match at.part {
            None => Some((self.top.nodes.get(usize::try_from(number).ok()?)?, None)),
            Some(part) => {
                let partition = self.partition(part);
                Some((partition.node_at(number, at.moments.nodes), Some(partition)))
            }
        }
    }

    /// A slot above the partitions, or that of a partition.
    fn enter(&self, at: Ref, slot: u8) -> At {
        let above = At { part: None, at, slot, lower: false, moments: Moments::NOW };
        let Named::Leaf(number) = at.named() else { return above };
        let Ok(part) = usize::try_from(number) else { return above };
        let at = self.top.parts.get(part).map_or(Ref::NOTHING, |root| root.at);
        let moments = self.partition(part).moments(self.epoch);
        At { part: Some(part), at, moments, ..above }
    }
}

/// Names a slot of a [`View`].
#[derive(Clone, Copy, Debug)]
pub struct At {
    /// `None` above the partitions.
    part: Option<usize>,
    at: Ref,
    slot: u8,
    /// The second node of a long skip.
    lower: bool,
    /// When what stands there is to be seen, for its partition.
    moments: Moments,
}

impl At {
    fn has_chain(&self, cell: &NodeCell) -> bool {
        cell.branch.saturating_sub(self.slot) > SKIP_TRITS_MAX
    }
}

/// The prefix of a node's keys, from whose cell it cannot be read.
fn path(at: At, cell: &NodeCell, partition: Option<&Partition>) -> KeyPath {
    partition.expect("prefixes above partitions have at most 40 trits").path_below(cell, at.moments)
}

impl Nodes for View<'_> {
    type At = At;

    fn root_depth(&self) -> u8 {
        self.settings.root_depth
    }

    fn root_slot(&self) -> At {
        self.enter(self.top.at, self.root_depth())
    }

    #[inline]
    fn open(&self, at: At) -> Slot<'_> {
        match at.at.named() {
            Named::Nothing => Slot::Empty,
            Named::Leaf(number) => {
                let Some(part) = at.part else { return Slot::Empty };
                let partition = self.partition(part);
                let leaf = partition.leaf_at(number, at.moments.leaves);
                let value = partition.value(leaf);
                Slot::Leaf(LeafNode { slot: at.slot, key: &leaf.key, value, sum: leaf.sum })
            }
            Named::Node(number) => {
                let Some((cell, partition)) = self.cell(at, number) else { return Slot::Empty };
                Slot::Inner(match short_skip(cell, cell.branch.saturating_sub(at.slot)) {
                    Some(skip) => {
                        InnerNode { slot: at.slot, skip, sum: cell.sum, children: cell.hashes }
                    }
                    None => {
                        let levels = Levels::new(cell, at.slot, || path(at, cell, partition));
                        if at.lower { levels.last } else { *levels.top() }
                    }
                })
            }
        }
    }

    #[inline]
    fn child(&self, at: At, turn: u8) -> At {
        let nothing = At { at: Ref::NOTHING, ..at };
        let Named::Node(number) = at.at.named() else { return nothing };
        let Some((cell, partition)) = self.cell(at, number) else { return nothing };
        if at.has_chain(cell) && !at.lower {
            let on = path(at, cell, partition).trit(at.slot.saturating_add(SKIP_TRITS_MAX));
            return if on == turn { At { lower: true, ..at } } else { nothing };
        }
        let child = cell.children.get(usize::from(turn)).copied().unwrap_or(Ref::NOTHING);
        let slot = cell.branch.saturating_add(1);
        match partition {
            Some(partition) => {
                partition.prefetch(child);
                At { at: child, slot, lower: false, ..at }
            }
            None => self.enter(child, slot),
        }
    }
}
