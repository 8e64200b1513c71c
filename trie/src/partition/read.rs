//! Looks up and iterates over the keys of a [partition](super), in its current state or in a
//! retained version.

#![allow(clippy::indexing_slicing, reason = "child indices are 0 to 2")]

use super::{Apex, Partition, child_index};
use crate::cell::{LeafCell, NodeCell, Ref, Target};
use crate::entry::Entry;
use crate::past::{Moment, Moments};
use smt_trie_proof::{Key, KeyPath, LEADING_TRITS};

impl Partition {
    /// Returns the [`Moments`] at which the version `epoch` was retained, or those of the current
    /// state if `epoch` is `None`.
    ///
    /// Panics if that version is not retained.
    pub(crate) fn moments(&self, epoch: Option<u64>) -> Moments {
        let Some(epoch) = epoch else { return Moments::NOW };
        let found = self.versions.binary_search_by_key(&epoch, |version| version.epoch).ok();
        found
            .and_then(|found| self.versions.get(found))
            .expect("a partition has the versions of its trie")
            .moments
    }

    /// Returns the node `number` as it was at `moment`, by following its stamps back through the
    /// [undo log](crate::past).
    #[inline]
    pub(crate) fn node_at(&self, number: u32, moment: Moment) -> &NodeCell {
        let mut node = self.nodes.get(number);
        while moment.is_before(node.stamp) {
            node = self.nodes.get(self.past_nodes.get(node.stamp));
        }
        node
    }

    /// Returns the leaf `number` as it was at `moment`, by following its stamps back through the
    /// log.
    #[inline]
    pub(crate) fn leaf_at(&self, number: u32, moment: Moment) -> &LeafCell {
        let mut leaf = self.leaves.get(number);
        while moment.is_before(leaf.stamp) {
            leaf = self.leaves.get(self.past_leaves.get(leaf.stamp));
        }
        leaf
    }

    pub(crate) fn value<'a>(&'a self, leaf: &'a LeafCell) -> &'a [u8] {
        leaf.value(&self.long)
    }

    /// Returns the path of some key below `node` in the version at `moments`, by walking down to a
    /// leaf. Callers use it to learn the prefix that the node's keys share, if that is longer than
    /// the 40 trits that a cell stores.
    pub(crate) fn path_below(&self, node: &NodeCell, moments: Moments) -> KeyPath {
        let mut node = node;
        loop {
            let child_index = node.child_indices().next().expect("inner nodes have children");
            match node.children[child_index].target() {
                Target::Leaf(leaf) => return KeyPath::new(&self.leaf_at(leaf, moments.leaves).key),
                Target::Node(below) => node = self.node_at(below, moments.nodes),
                Target::Nothing => unreachable!("`child_indices` names children that are there"),
            }
        }
    }

    /// Looks up `key` in the subtree `at` of the version at `moments`. `leading` is the key's first
    /// 40 trits.
    pub(crate) fn find(
        &self,
        mut at: Ref,
        key: &Key,
        leading: u64,
        moments: Moments,
    ) -> Option<&LeafCell> {
        // The skipped trits need no check, because the leaf's full key is compared at the end. The
        // loop ends because each step descends at least one trit.
        loop {
            match at.target() {
                Target::Nothing => return None,
                Target::Leaf(leaf) => {
                    return Some(self.leaf_at(leaf, moments.leaves))
                        .filter(|leaf| leaf.key == *key);
                }
                Target::Node(node) => {
                    let node = self.node_at(node, moments.nodes);
                    at = node.children[child_index(key, leading, node.branch)];
                }
            }
        }
    }

    fn last_key(&self, mut at: Ref, moments: Moments) -> Option<&Key> {
        loop {
            match at.target() {
                Target::Nothing => return None,
                Target::Leaf(leaf) => return Some(&self.leaf_at(leaf, moments.leaves).key),
                Target::Node(node) => {
                    let node = self.node_at(node, moments.nodes);
                    at = node.children[node.child_indices().last()?];
                }
            }
        }
    }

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
                // Until the first leaf is found, skip subtrees whose keys are all less than
                // `first`.
                if is_seeking && self.last_key(at, moments) < Some(&first) {
                    continue;
                }
                match at.target() {
                    Target::Nothing => {}
                    Target::Node(node) => {
                        stack.extend(self.node_at(node, moments.nodes).children.iter().rev())
                    }
                    Target::Leaf(leaf) => {
                        let leaf = self.leaf_at(leaf, moments.leaves);
                        is_seeking = false;
                        return Some((&leaf.key, Entry { value: self.value(leaf), sum: leaf.sum }));
                    }
                }
            }
        })
    }

    /// Returns a self-contained copy of `at`, the partition's topmost cell, so that the trie can
    /// hash the cell at any depth without reading the partition. A leaf comes with its value in
    /// hashable form. An inner node comes with a key's path if its prefix is longer than 40 trits.
    pub(crate) fn apex(&self, at: Ref) -> Apex {
        match at.target() {
            Target::Nothing => Apex::Empty,
            Target::Leaf(leaf) => {
                let leaf = self.leaves.get(leaf);
                Apex::Leaf(*leaf, leaf.content(&self.long))
            }
            Target::Node(node) => {
                let node = self.nodes.get(node);
                let path = || self.path_below(node, Moments::NOW);
                Apex::Node(*node, (node.branch > LEADING_TRITS).then(path))
            }
        }
    }
}
