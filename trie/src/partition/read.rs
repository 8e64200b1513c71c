//! Reads of a partition, as it is now or as a version sees it.

#![allow(clippy::indexing_slicing, reason = "turns are 0 to 2")]

use super::{Apex, Partition, turn};
use crate::cell::{LeafCell, Named, NodeCell, Ref};
use crate::entry::Entry;
use crate::past::{Moment, Moments};
use smt_trie_proof::{Key, KeyPath, LEADING_TRITS};

impl Partition {
    /// When the version `epoch` was retained; `None` is now.
    pub(crate) fn moments(&self, epoch: Option<u64>) -> Moments {
        let Some(epoch) = epoch else { return Moments::NOW };
        let found = self.versions.binary_search_by_key(&epoch, |version| version.epoch).ok();
        found
            .and_then(|found| self.versions.get(found))
            .expect("a partition has the versions of its trie")
            .moments
    }

    /// A node as it was at a moment.
    #[inline]
    pub(crate) fn node_at(&self, number: u32, moment: Moment) -> &NodeCell {
        let mut node = self.nodes.get(number);
        while moment.is_before(node.stamp) {
            node = self.nodes.get(self.past_nodes.get(node.stamp));
        }
        node
    }

    /// A leaf as it was at a moment.
    #[inline]
    pub(crate) fn leaf_at(&self, number: u32, moment: Moment) -> &LeafCell {
        let mut leaf = self.leaves.get(number);
        while moment.is_before(leaf.stamp) {
            leaf = self.leaves.get(self.past_leaves.get(leaf.stamp));
        }
        leaf
    }

    /// The value of a leaf.
    pub(crate) fn value<'a>(&'a self, leaf: &'a LeafCell) -> &'a [u8] {
        leaf.value(&self.long)
    }

    /// The path of some key below a node, as it was at a moment. Cost: a walk down; needed only for
    /// prefixes of more than 40 trits.
    pub(crate) fn path_below(&self, node: &NodeCell, moments: Moments) -> KeyPath {
        let mut node = node;
        loop {
            let turn = node.turns().next().expect("inner nodes have children");
            match node.children[turn].named() {
                Named::Leaf(leaf) => return KeyPath::new(&self.leaf_at(leaf, moments.leaves).key),
                Named::Node(below) => node = self.node_at(below, moments.nodes),
                Named::Nothing => unreachable!("`turns` names children that are there"),
            }
        }
    }

    /// The leaf of `key` below `at`, as it was at a moment.
    pub(crate) fn find(
        &self,
        mut at: Ref,
        key: &Key,
        head: u64,
        moments: Moments,
    ) -> Option<&LeafCell> {
        // Skips need no look: a leaf carries its key. Each step goes down at least one trit.
        loop {
            match at.named() {
                Named::Nothing => return None,
                Named::Leaf(leaf) => {
                    return Some(self.leaf_at(leaf, moments.leaves))
                        .filter(|leaf| leaf.key == *key);
                }
                Named::Node(node) => {
                    let node = self.node_at(node, moments.nodes);
                    at = node.children[turn(key, head, node.branch)];
                }
            }
        }
    }

    /// The greatest key below `at`, as it was at a moment.
    fn last_key(&self, mut at: Ref, moments: Moments) -> Option<&Key> {
        loop {
            match at.named() {
                Named::Nothing => return None,
                Named::Leaf(leaf) => return Some(&self.leaf_at(leaf, moments.leaves).key),
                Named::Node(node) => {
                    let node = self.node_at(node, moments.nodes);
                    at = node.children[node.turns().last()?];
                }
            }
        }
    }

    /// The leaves below `at` whose keys are not less than `first`, in key order, as they were at a
    /// moment.
    pub(crate) fn leaves_from(
        &self,
        first: Key,
        at: Ref,
        moments: Moments,
    ) -> impl Iterator<Item = (&Key, Entry<'_>)> {
        let (mut stack, mut is_seeking) = (vec![at], true);
        std::iter::from_fn(move || {
            loop {
                let at = stack.pop()?;
                if is_seeking && self.last_key(at, moments) < Some(&first) {
                    continue;
                }
                match at.named() {
                    Named::Nothing => {}
                    Named::Node(node) => {
                        stack.extend(self.node_at(node, moments.nodes).children.iter().rev())
                    }
                    Named::Leaf(leaf) => {
                        let leaf = self.leaf_at(leaf, moments.leaves);
                        is_seeking = false;
                        return Some((&leaf.key, Entry { value: self.value(leaf), sum: leaf.sum }));
                    }
                }
            }
        })
    }

    /// The topmost cell by value, to go with a root.
    pub(crate) fn apex(&self, at: Ref) -> Apex {
        match at.named() {
            Named::Nothing => Apex::Empty,
            Named::Leaf(leaf) => {
                let leaf = self.leaves.get(leaf);
                Apex::Leaf(*leaf, leaf.content(&self.long))
            }
            Named::Node(node) => {
                let node = self.nodes.get(node);
                let path = || self.path_below(node, Moments::NOW);
                Apex::Node(*node, (node.branch > LEADING_TRITS).then(path))
            }
        }
    }
}
