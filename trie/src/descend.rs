//! Changes the trie's structure for a batch of insertions, updates and removals. This is the first
//! half of an [update](crate::update).
//!
//! - Full paths are computed only where a key's 40 leading trits are not enough.
//! - All keys below a node share the trits before its `branch`, the node's prefix.
//! - A node's `leading` is its prefix padded with zeros. The leading trits of its keys lie in the
//!   range of length `span(branch)` that begins there.

#![allow(
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    reason = "arithmetic kernel: child_indices are 0 to 2, depths at most 162, and a batch has fewer than \
              2^32 items"
)]

use crate::cell::{NodeCell, Ref, Target, common_leading, span, trit_of_leading};
use crate::partition::{Partition, child_index};
use crate::past::Moments;
use crate::update::{Batch, Change, Item};
use smt_trie_proof::{Key, KeyPath, LEADING_TRITS, leading_trits};

/// How the changes of a position are divided among the children of its node.
struct Fork {
    children: [Ref; 3],
    /// The index of the trit on which the node branches.
    branch: u8,
    /// The offsets, within the position's changes, at which those for child 1 and for child 2
    /// begin.
    splits: [usize; 2],
}

impl Partition {
    /// Updates the structure of the position `item`, and appends an [`Item`] to `next` for each
    /// child that needs work. `index` is the position of `item` in its own level.
    ///
    /// Two common cases take a fast path: all changes fall below an existing node, or a single
    /// change hits an existing leaf.
    #[inline]
    pub(crate) fn descend<B: Batch + ?Sized>(
        &mut self,
        item: &mut Item,
        index: u32,
        changes: &mut [Change],
        batch: &B,
        next: &mut Vec<Item>,
    ) {
        let here = &changes[item.range()];
        let (Some(first), Some(last)) = (here.first(), here.last()) else {
            // An item without changes is for a subtree that has moved down below a new node. Its
            // structure stays the same, and it only needs hashing again on the way up.
            return;
        };
        match item.at.target() {
            Target::Node(number) => {
                let node = self.nodes.get(number);
                // Check that the node branches within the first 40 trits, and that all changes have
                // its prefix. They are sorted, so checking the first and the last is enough.
                if node.is_shallow()
                    && first.leading >= node.leading
                    && last.leading - node.leading < span(node.branch)
                {
                    let number = self.make_node_writable(number);
                    item.at = Ref::node(number);
                    let node = self.nodes.get(number);
                    let splits = split_changes(here, node.leading, node.branch);
                    let fork = Fork { children: node.children, branch: node.branch, splits };
                    self.push_children(item, index, &fork, next);
                    return;
                }
            }
            Target::Leaf(number) => {
                if here.len() == 1 && *batch.key(first.index) == self.leaves.get(number).key {
                    self.change_leaf(item, number, batch.leaf(first.index));
                    return;
                }
            }
            Target::Nothing => {}
        }
        self.reshape(item, index, changes, batch, next);
    }

    fn push_children(&self, item: &Item, index: u32, fork: &Fork, next: &mut Vec<Item>) {
        let &Fork { children, branch, splits } = fork;
        let bounds =
            [item.from, item.from + splits[0] as u32, item.from + splits[1] as u32, item.to];
        for child_index in 0..3 {
            let (from, to) = (bounds[child_index], bounds[child_index + 1]);
            if from < to {
                let at = children[child_index];
                next.push(Item {
                    at,
                    parent: index,
                    child_index: child_index as u8,
                    depth: branch + 1,
                    from,
                    to,
                    delta: 0,
                });
            }
        }
    }

    fn change_leaf(&mut self, item: &mut Item, number: u32, leaf: Option<(&[u8], u64)>) {
        match leaf {
            Some((value, sum)) => {
                let (number, before) = self.set_leaf(number, value, sum);
                item.at = Ref::leaf(number);
                item.delta = sum.wrapping_sub(before);
            }
            None => {
                item.delta = 0u64.wrapping_sub(self.leaves.get(number).sum);
                item.at = Ref::NOTHING;
                self.root.len -= 1;
                self.drop_leaf(number);
            }
        }
    }

    /// Handles the cases that `descend` has no fast path for:
    ///
    /// - the position is empty;
    /// - the position has a leaf, and the changes include other keys;
    /// - the position has an inner node, and some changed key does not share the node's prefix;
    /// - the position has an inner node that branches beyond the first 40 trits.
    fn reshape<B: Batch + ?Sized>(
        &mut self,
        item: &mut Item,
        index: u32,
        changes: &mut [Change],
        batch: &B,
        next: &mut Vec<Item>,
    ) {
        // First discard removals of keys that cannot be in this position. They change nothing, but
        // the code below would copy or create nodes for them.
        let here = &mut changes[item.range()];
        let kept = retain_changes(here, |change| {
            batch.leaf(change.index).is_some()
                || self.may_hold(item.at, change, batch.key(change.index))
        });
        let here = &here[..kept];
        item.to = item.from + kept as u32;
        let [first, rest @ ..] = here else { return };
        let last = rest.last().unwrap_or(first);
        let shared = |change: &Change| self.shared_trits(item.at, change, batch.key(change.index));
        let (branch, old_sum) = match item.at.target() {
            Target::Nothing => {
                if here.len() == 1 {
                    if let Some((value, sum)) = batch.leaf(first.index) {
                        item.at = Ref::leaf(self.new_leaf(batch.key(first.index), value, sum));
                        item.delta = sum;
                        self.root.len += 1;
                    }
                    return;
                }
                (common_trits_of(first, last, batch), 0)
            }
            Target::Leaf(number) => {
                if here.len() == 1 && *batch.key(first.index) == self.leaves.get(number).key {
                    return self.change_leaf(item, number, batch.leaf(first.index));
                }
                (shared(first).min(shared(last)), self.leaves.get(number).sum)
            }
            Target::Node(number) => {
                let node = self.nodes.get(number);
                let branch = shared(first).min(shared(last));
                if branch >= node.branch {
                    // All changes have the node's prefix, so the node stays.
                    let number = self.make_node_writable(number);
                    item.at = Ref::node(number);
                    let node = self.nodes.get(number);
                    let splits = split_changes_deep(here, node.leading, node.branch, batch);
                    let fork = Fork { children: node.children, branch: node.branch, splits };
                    return self.push_children(item, index, &fork, next);
                }
                (branch, node.sum)
            }
        };
        // Insert a new node at the first trit in which the keys differ, and make the position's old
        // content, if any, one of its children. That child is now deeper, and its hash depends on
        // its depth. So it needs an item even if no change falls below it.
        let old = item.at;
        let node = NodeCell::new(branch, first.leading, old_sum);
        let splits = split_changes_deep(here, node.leading, branch, batch);
        let mut children = [Ref::NOTHING; 3];
        if let Some(child_index) = self.child_index_of(old, branch) {
            children[child_index] = old;
            let bounds = [0, splits[0], splits[1], kept];
            if bounds[child_index] == bounds[child_index + 1] {
                let at = item.from + bounds[child_index] as u32;
                let moved = Item {
                    at: old,
                    parent: index,
                    child_index: child_index as u8,
                    depth: branch + 1,
                    from: at,
                    to: at,
                    delta: 0,
                };
                next.push(moved);
            }
        }
        self.push_children(item, index, &Fork { children, branch, splits }, next);
        // The new node is stored without children. The pass upwards links them from their items.
        item.at = Ref::node(self.new_node(node));
    }

    fn may_hold(&self, at: Ref, change: &Change, key: &Key) -> bool {
        match at.target() {
            Target::Nothing => false,
            Target::Leaf(leaf) => self.leaves.get(leaf).key == *key,
            Target::Node(node) => self.shared_trits(at, change, key) >= self.nodes.get(node).branch,
        }
    }

    /// Returns how many leading trits `key` shares with all keys in the subtree `at`. For an inner
    /// node, this is at most its branch.
    fn shared_trits(&self, at: Ref, change: &Change, key: &Key) -> u8 {
        let (leading, branch) = match at.target() {
            Target::Nothing => return 0,
            Target::Leaf(leaf) => {
                (leading_trits(&self.leaves.get(leaf).key), smt_trie_proof::PATH_TRITS)
            }
            Target::Node(node) => (self.nodes.get(node).leading, self.nodes.get(node).branch),
        };
        let shared = common_leading(leading, change.leading);
        if shared < LEADING_TRITS || branch <= LEADING_TRITS {
            return shared.min(branch);
        }
        // The leading trits are equal and the prefix is longer than they are, so compare full
        // paths. An inner node stores only 40 trits, so use the path of any key that is now below
        // it.
        let path = match at.target() {
            Target::Leaf(leaf) => KeyPath::new(&self.leaves.get(leaf).key),
            Target::Node(node) => self.path_below(self.nodes.get(node), Moments::NOW),
            Target::Nothing => return 0,
        };
        path.common_trits(&KeyPath::new(key)).min(branch)
    }

    /// Returns which child the subtree `at` becomes in a new parent that branches on trit `branch`,
    /// or `None` if the subtree is empty.
    fn child_index_of(&self, at: Ref, branch: u8) -> Option<usize> {
        match at.target() {
            Target::Nothing => None,
            Target::Leaf(leaf) => {
                let key = &self.leaves.get(leaf).key;
                Some(child_index(key, leading_trits(key), branch))
            }
            Target::Node(node) => {
                let node = self.nodes.get(node);
                if branch < LEADING_TRITS {
                    Some(trit_of_leading(node.leading, branch))
                } else {
                    // A node stores only 40 trits, so read the trit from any key that is now below
                    // it.
                    Some(usize::from(self.path_below(node, Moments::NOW).trit(branch)))
                }
            }
        }
    }
}

fn retain_changes(changes: &mut [Change], mut wanted: impl FnMut(&Change) -> bool) -> usize {
    let mut kept = 0;
    for index in 0..changes.len() {
        if wanted(&changes[index]) {
            changes.swap(kept, index);
            kept += 1;
        }
    }
    kept
}

fn common_trits_of<B: Batch + ?Sized>(a: &Change, b: &Change, batch: &B) -> u8 {
    if a.leading != b.leading {
        return common_leading(a.leading, b.leading);
    }
    KeyPath::new(batch.key(a.index)).common_trits(&KeyPath::new(batch.key(b.index)))
}

/// Splits sorted `changes` among the three children of a node, and returns the offsets at which
/// those for child 1 and for child 2 begin. `leading` is the node's prefix, which all changes must
/// share, and `branch` must be below 40.
#[inline]
fn split_changes(changes: &[Change], leading: u64, branch: u8) -> [usize; 2] {
    let third = span(branch + 1);
    if let [only] = changes {
        let offset = only.leading - leading;
        return [usize::from(offset < third), usize::from(offset < 2 * third)];
    }
    let one = changes.partition_point(|change| change.leading < leading + third);
    let two = one + changes[one..].partition_point(|change| change.leading < leading + 2 * third);
    [one, two]
}

fn split_changes_deep<B: Batch + ?Sized>(
    changes: &[Change],
    leading: u64,
    branch: u8,
    batch: &B,
) -> [usize; 2] {
    if branch < LEADING_TRITS {
        return split_changes(changes, leading, branch);
    }
    let upto = |trit| {
        changes.partition_point(|change| KeyPath::new(batch.key(change.index)).trit(branch) < trit)
    };
    [upto(1), upto(2)]
}
