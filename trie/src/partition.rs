//! Manages the [cells](crate::cell) and the old versions of one [`Partition`]. Partitions share
//! nothing, so the trie can update them in parallel.
//!
//! # Versions
//!
//! A version is an old state that can still be read, although updates change cells in place. Two
//! mechanisms keep it readable:
//!
//! - Before an update changes a cell that a version can see, it copies the old content into a log
//!   ([`Partition::make_node_writable`]; see `past.rs`).
//! - If a cell is removed while a version can still reach it, the cell is not freed. It is added to
//!   the newest version's list of removed cells instead.
//!
//! Versions are pruned oldest first. Pruning a version frees its part of the log and the cells in
//! its list.
//!
//! # Stamps and moments
//!
//! A version's [`Moment`](crate::past::Moment) is the position that the log had reached when the
//! version was retained. A cell's [`Stamp`](crate::cell::Stamp) is the log position of its previous
//! content. A new cell has no previous content, so its stamp equals the newest version's moment.
//! `moment.is_before(stamp)` therefore tells whether a cell was changed or created after a version
//! was retained.

#![allow(
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    reason = "arithmetic kernel: child_indices are 0 to 2, depths at most 162, counters count cells in \
              memory"
)]

mod read;

use crate::cell::{LeafCell, NodeCell, Ref, Target};
use crate::levels::Levels;
use crate::past::{Moments, Past};
use crate::slab::Slab;
use crate::values::{ValueRef, Values};
use smt_trie_proof::{Content, EMPTY_HASH, Hash, Key, KeyPath, LEADING_TRITS, block_hash};
use std::collections::VecDeque;

/// A *partition*: the subtree of all keys that share their first `depth` trits.
#[derive(Clone, Debug)]
pub(crate) struct Partition {
    /// The depth of the partition's root, in trits.
    pub(crate) depth: u8,
    pub(crate) nodes: Slab<NodeCell>,
    pub(crate) leaves: Slab<LeafCell>,
    pub(crate) long: Values,
    pub(crate) root: PartitionRoot,
    /// The retained versions, oldest first.
    versions: VecDeque<Version>,
    /// The logs of the cells' old contents.
    past_nodes: Past,
    past_leaves: Past,
    /// The moments of the newest version, in the log of nodes and in the log of leaves. That
    /// version may still see any cell that has not changed since.
    newest: Moments,
}

/// A summary of a partition's content, from which the trie computes its own root.
///
/// It includes a copy of the topmost cell. If the neighbouring partitions are empty, that cell
/// moves up in the trie. A node's hash depends on its depth, so the cell must then be hashed again.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PartitionRoot {
    pub(crate) at: Ref,
    /// The hash of the topmost node at the partition's own depth.
    pub(crate) hash: Hash,
    pub(crate) sum: u64,
    pub(crate) len: u64,
    pub(crate) apex: Apex,
}

/// A copy of a partition's topmost cell.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Apex {
    Empty,
    /// A leaf, with its value in the form in which it is hashed.
    Leaf(LeafCell, Content),
    /// An inner node. A cell stores only the first 40 trits of its keys' common prefix. If the
    /// prefix is longer, the second field has all trits of some key below the node.
    Node(NodeCell, Option<KeyPath>),
}

impl PartitionRoot {
    pub(crate) const EMPTY: Self =
        Self { at: Ref::NOTHING, hash: EMPTY_HASH, sum: 0, len: 0, apex: Apex::Empty };

    pub(crate) fn hash_at(&self, depth: u8) -> Hash {
        match &self.apex {
            Apex::Empty => EMPTY_HASH,
            Apex::Leaf(leaf, content) => block_hash(&leaf.block(depth, content)),
            Apex::Node(cell, path) => {
                let path = || path.expect("a deep apex comes with its path");
                let levels = Levels::new(cell, depth, path);
                crate::levels::hash(levels.top())
            }
        }
    }

    /// Returns the first 40 trits of the topmost leaf's key, or of the topmost node's prefix, as
    /// one number. Returns 0 if the partition is empty.
    pub(crate) fn leading(&self) -> u64 {
        match &self.apex {
            Apex::Empty => 0,
            Apex::Leaf(leaf, _) => smt_trie_proof::leading_trits(&leaf.key),
            Apex::Node(cell, _) => cell.leading,
        }
    }
}

/// Two roots are equal if their content is, regardless of where their cells are stored.
impl PartialEq for PartitionRoot {
    fn eq(&self, other: &Self) -> bool {
        (self.hash, self.sum, self.len) == (other.hash, other.sum, other.len)
    }
}

/// A retained version, with the memory that can be freed when it is pruned.
#[derive(Clone, Debug)]
struct Version {
    epoch: u64,
    moments: Moments,
    /// The number of old node contents that were logged while this version was the newest, not
    /// counting nodes that are also in `removed_nodes`. It is used only for statistics.
    past_nodes: usize,
    /// The same count for leaves.
    past_leaves: usize,
    /// The removed cells that this version can reach, but no newer one can. They are freed when
    /// this version is pruned.
    removed_nodes: Vec<u32>,
    removed_leaves: Vec<u32>,
    /// The removed long values that this version can reach, but no newer one can. They are freed
    /// when this version is pruned.
    removed_long: Vec<ValueRef>,
}

impl Partition {
    pub(crate) fn new(depth: u8, huge_pages: bool) -> Self {
        Self {
            depth,
            nodes: Slab::new(huge_pages),
            leaves: Slab::new(huge_pages),
            long: Values::new(huge_pages),
            root: PartitionRoot::EMPTY,
            versions: VecDeque::new(),
            past_nodes: Past::default(),
            past_leaves: Past::default(),
            newest: Moments::START,
        }
    }

    /// Retains the current content as the version `epoch`, which must be newer than all others.
    pub(crate) fn retain(&mut self, epoch: u64) {
        self.rebase();
        self.newest = Moments { nodes: self.past_nodes.begin(), leaves: self.past_leaves.begin() };
        self.versions.push_back(Version {
            epoch,
            moments: self.newest,
            past_nodes: 0,
            past_leaves: 0,
            removed_nodes: Vec::new(),
            removed_leaves: Vec::new(),
            removed_long: Vec::new(),
        });
    }

    /// Shifts all log positions down once a few million records have been pruned, so that the
    /// 24-bit stamps do not run out.
    fn rebase(&mut self) {
        if let Some(by) = self.past_nodes.to_rebase() {
            self.past_nodes.rebase(by);
            self.nodes.for_each_mut(|node| node.stamp.rebase(by));
            self.versions.iter_mut().for_each(|version| version.moments.nodes.rebase(by));
        }
        if let Some(by) = self.past_leaves.to_rebase() {
            self.past_leaves.rebase(by);
            self.leaves.for_each_mut(|leaf| leaf.stamp.rebase(by));
            self.versions.iter_mut().for_each(|version| version.moments.leaves.rebase(by));
        }
    }

    pub(crate) fn prune(&mut self, before: u64) {
        while let Some(version) = self.versions.pop_front_if(|version| version.epoch < before) {
            for node in version.removed_nodes {
                self.nodes.free(node);
            }
            for leaf in version.removed_leaves {
                self.leaves.free(leaf);
            }
            for long in version.removed_long {
                self.long.free(long);
            }
        }
        // Free the log's records from before the oldest version. `NOW` frees all of them.
        let oldest = self.versions.front().map_or(Moments::NOW, |version| version.moments);
        self.past_nodes.drop_before(oldest.nodes, &mut self.nodes);
        self.past_leaves.drop_before(oldest.leaves, &mut self.leaves);
        if self.versions.is_empty() {
            // `START` is before every stamp, so updates no longer log any old content.
            self.newest = Moments::START;
        }
    }

    #[inline]
    pub(crate) fn prefetch(&self, at: Ref) {
        match at.target() {
            Target::Node(node) => self.nodes.prefetch(node),
            Target::Leaf(leaf) => self.leaves.prefetch(leaf),
            Target::Nothing => {}
        }
    }

    pub(crate) fn resident_bytes(&self) -> usize {
        let list_bytes = |version: &Version| {
            let Version { removed_nodes, removed_leaves, removed_long, .. } = version;
            4 * (removed_nodes.capacity() + removed_leaves.capacity())
                + size_of::<ValueRef>() * removed_long.capacity()
        };
        self.nodes.bytes()
            + self.leaves.bytes()
            + self.long.bytes()
            + self.versions.iter().map(list_bytes).sum::<usize>()
            + size_of::<Self>()
    }

    pub(crate) fn leaf_count(&self) -> usize {
        self.leaves.used() + self.versions.iter().map(|version| version.past_leaves).sum::<usize>()
    }

    pub(crate) fn node_count(&self) -> usize {
        self.nodes.used() + self.versions.iter().map(|version| version.past_nodes).sum::<usize>()
    }

    /// Prepares the node `number` for being changed, and returns the number of the cell to change.
    ///
    /// If a version can see the node's content, that content is first copied into the log. If the
    /// log is full, the old cell stays unchanged for the versions, and the returned number is that
    /// of a new copy.
    ///
    /// The log is written with stores that bypass the cache. So the caller must hold a
    /// [`crate::stream::Stream`], the guard that issues the necessary memory fence afterwards.
    #[inline]
    pub(crate) fn make_node_writable(&mut self, number: u32) -> u32 {
        let node = *self.nodes.get(number);
        if self.newest.nodes.is_before(node.stamp) {
            return number;
        }
        let newest =
            self.versions.back_mut().expect("without versions every stamp is after the newest");
        let Some((stamp, index)) = self.past_nodes.push(&mut self.nodes) else {
            newest.removed_nodes.push(number);
            return self.new_node(node);
        };
        newest.past_nodes += 1;
        crate::stream::write(self.nodes.get_mut(index), &node);
        self.nodes.get_mut(number).stamp = stamp;
        number
    }

    pub(crate) fn new_node(&mut self, cell: NodeCell) -> u32 {
        self.nodes.alloc(NodeCell { stamp: self.newest.nodes.stamp(), ..cell })
    }

    /// Releases a node that was removed from the current content. It is freed at once unless a
    /// version can still reach it.
    pub(crate) fn drop_node(&mut self, number: u32) {
        let stamp = self.nodes.get(number).stamp;
        match self.versions.back_mut() {
            // The node was created after the newest version, so no version can see it.
            Some(_) if stamp == self.newest.nodes.stamp() => self.nodes.free(number),
            Some(newest) => {
                // A version finds the node's old contents by starting at this cell, so keep the
                // cell until the newest version is pruned. If the node also has a copy in the log,
                // `node_count` would count it twice, so subtract the copy.
                newest.past_nodes -= usize::from(self.newest.nodes.is_before(stamp));
                newest.removed_nodes.push(number);
            }
            None => self.nodes.free(number),
        }
    }

    /// Releases a leaf that was removed from the current content, and its long value if it has one.
    /// Each is freed at once unless a version can still reach it. The cases are the same as in
    /// `drop_node`.
    pub(crate) fn drop_leaf(&mut self, number: u32) {
        let leaf = self.leaves.get(number);
        let (long, stamp) = (leaf.long(), leaf.stamp);
        let changed = self.newest.leaves.is_before(stamp);
        match self.versions.back_mut() {
            Some(_) if stamp == self.newest.leaves.stamp() => self.leaves.free(number),
            Some(newest) => {
                newest.past_leaves -= usize::from(changed);
                newest.removed_leaves.push(number);
            }
            None => self.leaves.free(number),
        }
        self.drop_long(long, changed);
    }

    /// Releases a long value that was removed from the current content. If its leaf has `changed`
    /// since the newest version, no version has the value, and it is freed at once.
    fn drop_long(&mut self, long: Option<ValueRef>, changed: bool) {
        let Some(long) = long else { return };
        match self.versions.back_mut() {
            Some(newest) if !changed => newest.removed_long.push(long),
            _ => self.long.free(long),
        }
    }

    pub(crate) fn new_leaf(&mut self, key: &Key, value: &[u8], sum: u64) -> u32 {
        let cell = LeafCell::new(*key, value, sum, self.newest.leaves.stamp(), &mut self.long);
        self.leaves.alloc(cell)
    }

    /// Replaces the value and the sum of the leaf `number`, logging the old content first if a
    /// version can see it.
    ///
    /// Returns the leaf's number and its old sum. The number changes only if the log is full. The
    /// old cell then stays unchanged for the versions, and the leaf gets a new cell.
    ///
    /// As for `make_node_writable`, the caller must hold a [`crate::stream::Stream`].
    #[inline]
    pub(crate) fn set_leaf(&mut self, number: u32, value: &[u8], sum: u64) -> (u32, u64) {
        let old = *self.leaves.get(number);
        let LeafCell { key, sum: before, mut stamp, .. } = old;
        let changed = self.newest.leaves.is_before(stamp);
        if !changed {
            let Some((kept, index)) = self.past_leaves.push(&mut self.leaves) else {
                self.drop_leaf(number);
                return (self.new_leaf(&key, value, sum), before);
            };
            crate::stream::write(self.leaves.get_mut(index), &old);
            self.versions
                .back_mut()
                .expect("without versions every stamp is after the newest")
                .past_leaves += 1;
            stamp = kept;
        }
        self.drop_long(old.long(), changed);
        *self.leaves.get_mut(number) = LeafCell::new(key, value, sum, stamp, &mut self.long);
        (number, before)
    }
}

/// Returns the index of the child (0 to 2) that `key` belongs to in a node that branches on trit
/// `branch`. `leading` is the key's first 40 trits, which usually saves converting the whole key to
/// trits.
#[inline]
pub(crate) fn child_index(key: &Key, leading: u64, branch: u8) -> usize {
    if branch < LEADING_TRITS {
        crate::cell::trit_of_leading(leading, branch)
    } else {
        usize::from(KeyPath::new(key).trit(branch))
    }
}

#[cfg(test)]
mod tests {
    use crate::{Entry, Leaf, Settings, Trie};

    /// A trie of one partition whose log has this many records behind it.
    fn trie_after(records: u32) -> Trie {
        let mut trie = Trie::with_settings(Settings::small(0));
        trie.partitions[0].past_nodes.skip(records);
        trie.partitions[0].past_leaves.skip(records);
        trie
    }

    fn sums(trie: &Trie, epoch: u64) -> Vec<u64> {
        trie.view(epoch).unwrap().iter().map(|(_, entry)| entry.sum).collect()
    }

    /// Versions 1 to 3 of three keys, of which each changes one after the one before was retained.
    fn assert_versions_hold(trie: &mut Trie, value_len: usize) {
        let entry = |byte: u8, sum| ([byte; 32], Some(Leaf { value: vec![byte; value_len], sum }));
        trie.update(&[entry(1, 1), entry(2, 2), entry(200, 3)]).unwrap();
        for epoch in 1..4 {
            trie.retain(epoch);
            // Twice, as what changes again is not kept again; and one that comes and goes.
            trie.update(&[entry(1, 99), entry(2, 99), entry(3, 0)]).unwrap();
            trie.update(&[entry(1, 10 * epoch), entry(2, 2), ([3; 32], None)]).unwrap();
        }
        for epoch in 1..4 {
            let whole =
                |(key, entry): (&[u8; 32], Entry<'_>)| entry.value == vec![key[0]; value_len];
            assert!(trie.view(epoch).unwrap().iter().all(whole));
            assert_eq!(
                sums(trie, epoch),
                [if epoch == 1 { 1 } else { 10 * (epoch - 1) }, 2, 3],
                "epoch {epoch}"
            );
        }
        trie.prune(3);
        assert_eq!(sums(trie, 3), [20, 2, 3]);
        let removal = |byte: u8| ([byte; 32], None::<Leaf>);
        trie.update(&[removal(1), removal(2), removal(200)]).unwrap();
        trie.prune(4);
        let partition = &trie.partitions[0];
        assert_eq!((partition.leaf_count(), partition.node_count()), (0, 0));
        assert!(partition.long.is_empty());
    }

    #[test]
    fn versions_outlive_the_count_of_records() {
        for skipped in [0, 1, 1 << 22, (1 << 22) + 1] {
            let mut trie = trie_after(skipped);
            for value_len in [0, 16, 17, 32, 33, 64, 65, 100] {
                assert_versions_hold(&mut trie, value_len);
            }
        }
    }

    #[test]
    fn positions_become_smaller_under_versions_that_are_read() {
        let mut trie = trie_after((1 << 22) - 1);
        let batch = |sum| -> Vec<_> {
            (0..=255).map(|byte| ([byte; 32], Some(Leaf { value: [byte], sum }))).collect()
        };
        trie.update(&batch(0)).unwrap();
        let (mut smaller, mut last) = (0, trie.partitions[0].newest);
        for epoch in 1..12 {
            trie.retain(epoch);
            let newest = trie.partitions[0].newest;
            smaller += usize::from(newest.nodes < last.nodes && newest.leaves < last.leaves);
            last = newest;
            trie.update(&batch(epoch)).unwrap();
            trie.prune(epoch.saturating_sub(2));
            for retained in epoch.saturating_sub(2).max(1)..=epoch {
                assert_eq!(
                    sums(&trie, retained),
                    [retained - 1; 256],
                    "version {retained} at epoch {epoch}"
                );
            }
        }
        assert_eq!(smaller, 1);
    }

    #[test]
    fn versions_hold_where_the_log_is_full() {
        for (nodes, leaves) in (0..8).flat_map(|nodes| (0..8).map(move |leaves| (nodes, leaves))) {
            let mut trie = trie_after(0);
            trie.partitions[0].past_nodes.limit(nodes);
            trie.partitions[0].past_leaves.limit(leaves);
            assert_versions_hold(&mut trie, 100);
        }
    }
}
