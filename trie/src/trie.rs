//! The public interface of the Merkle sum trie: batch updates, reads and old versions.

#![allow(
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    reason = "arithmetic kernel: at most 3^6 partitions, batches of fewer than 2^32 items, sums \
              in u128"
)]

use crate::cell::{POWERS, common_leading, span};
use crate::entry::{Entry, Leaf};
use crate::error::UpdateError;
use crate::partition::{Apex, Partition, PartitionRoot};
use crate::settings::{Parallel, Settings};
use crate::top::Top;
use crate::update::{self, Batch, Change, Scratch};
use crate::view::View;
use rayon::prelude::*;
use smt_trie_proof::{Key, KeyPath, LEADING_TRITS, Proof, Root, VALUE_BYTES_MAX, leading_trits};
use std::collections::VecDeque;
use std::ops::Range;

/// The minimum size of a batch that is applied on several threads. The ledger executes a cut in
/// many smaller batches, for which waking threads would cost more than it saves.
const PARALLEL_FROM: usize = 4_096;
/// The smallest batch that is also sorted on several threads.
const PARALLEL_SORT_FROM: usize = 50_000;

/// Statistics about a trie's memory.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Stats {
    /// Leaves in memory, those of retained versions included.
    pub leaves: usize,
    /// Inner nodes in memory, those of retained versions included.
    pub nodes: usize,
    /// The bytes of memory that are held for leaves and nodes, whether in use or reserved.
    pub resident_bytes: usize,
}

/// A ternary Merkle sum trie in memory.
///
/// All reads, including those of retained versions, take `&self`, so any number of threads may read
/// at once. An update needs exclusive access. Cloning copies every node.
#[derive(Clone)]
pub struct Trie {
    settings: Settings,
    pub(crate) partitions: Vec<Partition>,
    top: Top,
    /// The epoch and the top nodes of each retained version, oldest first.
    versions: VecDeque<(u64, Top)>,
    scratch: Vec<Scratch>,
    changes: Vec<Change>,
}

impl std::fmt::Debug for Trie {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let retained: Vec<u64> = self.retained().collect();
        f.debug_struct("Trie")
            .field("root", &self.root())
            .field("len", &self.len())
            .field("retained", &retained)
            .finish()
    }
}

impl Default for Trie {
    fn default() -> Self {
        Self::new(0)
    }
}

impl Trie {
    /// Creates an empty trie with default settings, for keys that all share their first
    /// `root_depth` trits. For a shard's accounts, this prefix is the shard's address.
    ///
    /// # Panics
    ///
    /// If `root_depth` is above [`crate::ROOT_DEPTH_MAX`]. The depth is a constant of the network,
    /// and never comes from untrusted input.
    pub fn new(root_depth: u8) -> Self {
        Self::with_settings(Settings { root_depth, ..Settings::default() })
    }

    /// Creates an empty trie with these settings.
    ///
    /// # Panics
    ///
    /// If the settings are out of range. They must not come from untrusted input.
    pub fn with_settings(settings: Settings) -> Self {
        let settings = settings.checked();
        let count =
            POWERS.get(usize::from(settings.partition_trits)).map_or(1, |&count| count as usize);
        let depth = settings.partition_depth();
        let partition = || Partition::new(depth, settings.huge_pages);
        Self {
            settings,
            partitions: std::iter::repeat_with(partition).take(count).collect(),
            top: Top::new(
                vec![PartitionRoot::EMPTY; count],
                settings.root_depth,
                settings.partition_trits,
            ),
            versions: VecDeque::new(),
            scratch: Vec::new(),
            changes: Vec::new(),
        }
    }

    /// Builds a trie from many entries at once, such as the transactions of an epoch.
    ///
    /// # Errors
    ///
    /// As [`Trie::update`].
    ///
    /// # Panics
    ///
    /// As [`Trie::with_settings`].
    pub fn build<V: AsRef<[u8]> + Sync>(
        settings: Settings,
        entries: impl IntoIterator<Item = (Key, Leaf<V>)>,
    ) -> Result<Self, UpdateError> {
        let mut trie = Self::with_settings(settings);
        let batch: Vec<_> = entries.into_iter().map(|(key, leaf)| (key, Some(leaf))).collect();
        trie.update(&batch)?;
        Ok(trie)
    }

    /// Returns the number of leading trits that all keys in this trie must share.
    pub fn root_depth(&self) -> u8 {
        self.settings.root_depth
    }

    /// Returns a read-only view of the current state.
    pub fn current(&self) -> View<'_> {
        View { settings: &self.settings, partitions: &self.partitions, top: &self.top, epoch: None }
    }

    /// Returns the commitment to all keys, values and sums.
    pub fn root(&self) -> Root {
        self.top.root
    }

    /// Returns the number of keys.
    pub fn len(&self) -> usize {
        self.current().len()
    }

    /// Returns whether the trie has no keys.
    pub fn is_empty(&self) -> bool {
        self.current().is_empty()
    }

    /// Returns the value and sum of `key`, if it is present.
    pub fn get(&self, key: &Key) -> Option<Entry<'_>> {
        self.current().get(key)
    }

    /// Iterates over all entries in key order.
    pub fn iter(&self) -> impl Iterator<Item = (&Key, Entry<'_>)> {
        self.current().iter()
    }

    /// Proves the inclusion or absence of `key` in the current state. See [`View::prove`].
    pub fn prove(&self, key: &Key) -> Proof {
        self.current().prove(key)
    }

    /// Proves that the sums on the path to `key` add up in the current state. See
    /// [`View::prove_sums`].
    pub fn prove_sums(&self, key: &Key) -> Vec<u8> {
        self.current().prove_sums(key)
    }

    /// Counts the trie's leaves, nodes and bytes of memory.
    pub fn stats(&self) -> Stats {
        self.partitions.iter().fold(Stats::default(), |stats, partition| Stats {
            leaves: stats.leaves + partition.leaf_count(),
            nodes: stats.nodes + partition.node_count(),
            resident_bytes: stats.resident_bytes + partition.resident_bytes(),
        })
    }

    /// Stores (`Some`) and removes (`None`) keys atomically, and returns the new root.
    ///
    /// The order within the batch does not matter, and removing an absent key does nothing. Sorting
    /// a batch of b changes takes O(b log b), and each node above a changed leaf is hashed once.
    ///
    /// # Errors
    ///
    /// Fails if a key occurs twice, a value is too long, a key lacks the prefix that all keys must
    /// share, or the total of all sums would not fit a u64. The trie is then unchanged.
    pub fn update<V: AsRef<[u8]> + Sync>(
        &mut self,
        batch: &[(Key, Option<Leaf<V>>)],
    ) -> Result<Root, UpdateError> {
        let mut changes = std::mem::take(&mut self.changes);
        let checked = self.sort(batch, &mut changes).and_then(|()| self.check(batch, &changes));
        if checked.is_ok() && !changes.is_empty() {
            self.apply(batch, &mut changes);
        }
        changes.clear();
        self.changes = changes;
        checked.map(|()| self.top.root)
    }

    /// Fills `changes` in key order. Refuses duplicate keys and oversized values.
    fn sort<V: AsRef<[u8]> + Sync>(
        &self,
        batch: &[(Key, Option<Leaf<V>>)],
        changes: &mut Vec<Change>,
    ) -> Result<(), UpdateError> {
        changes.clear();
        changes.reserve(batch.len());
        for (index, (key, leaf)) in (0u32..).zip(batch) {
            let got = leaf.as_ref().map_or(0, |leaf| leaf.value.as_ref().len());
            if got > VALUE_BYTES_MAX {
                return Err(UpdateError::ValueTooLong { key: *key, got });
            }
            changes.push(Change { leading: leading_trits(key), index });
        }
        let order = |a: &Change, b: &Change| update::order(a, b, batch);
        if self.is_parallel(changes.len(), PARALLEL_SORT_FROM) {
            changes.par_sort_unstable_by(order);
        } else {
            changes.sort_unstable_by(order);
        }
        let twice = changes.windows(2).find_map(|pair| match pair {
            [a, b] if a.leading == b.leading && batch.key(a.index) == batch.key(b.index) => {
                Some(*batch.key(a.index))
            }
            _ => None,
        });
        twice.map_or(Ok(()), |key| Err(UpdateError::DuplicateKey { key }))
    }

    fn is_parallel(&self, len: usize, from: usize) -> bool {
        self.settings.parallel == Parallel::Auto && len >= from && rayon::current_num_threads() > 1
    }

    /// Checks the keys' prefix and the new total.
    fn check<V: AsRef<[u8]> + Sync>(
        &self,
        batch: &[(Key, Option<Leaf<V>>)],
        changes: &[Change],
    ) -> Result<(), UpdateError> {
        let (Some(first), Some(last)) = (changes.first(), changes.last()) else { return Ok(()) };
        let want = self.root_depth();
        // All keys must share a prefix, which is not stored. So take it from the topmost node
        // (`apex`) of any non-empty partition. In an empty trie, the batch's first key defines the
        // prefix.
        let prefix = self.top.parts.iter().find(|root| root.len > 0);
        // The batch is sorted, so if its first and last keys have the prefix, all keys do.
        for change in [first, last] {
            let key = batch.key(change.index);
            // An inner node comes with a whole path only if its prefix is longer than 40 trits.
            let got = match prefix.map(|root| &root.apex) {
                Some(Apex::Leaf(leaf, _)) => {
                    KeyPath::new(&leaf.key).common_trits(&KeyPath::new(key))
                }
                Some(Apex::Node(_, Some(path))) => path.common_trits(&KeyPath::new(key)),
                Some(Apex::Node(cell, None)) => common_leading(cell.leading, change.leading),
                _ => KeyPath::new(batch.key(first.index)).common_trits(&KeyPath::new(key)),
            };
            if got < want {
                return Err(UpdateError::ForeignKey { key: *key, got, want });
            }
        }
        self.check_total(batch)
    }

    /// Checks that the total after the batch fits a u64, in which case every sum below the root
    /// fits too. Only the final total counts, so a batch may move an amount from one leaf to
    /// another in any order.
    fn check_total<V>(&self, batch: &[(Key, Option<Leaf<V>>)]) -> Result<(), UpdateError> {
        let new = |(_, leaf): &(Key, Option<Leaf<V>>)| {
            leaf.as_ref().map_or(0, |leaf| u128::from(leaf.sum))
        };
        // First try an upper bound that ignores the replaced sums, because it needs no lookups.
        let upper_bound = u128::from(self.root().sum) + batch.iter().map(new).sum::<u128>();
        if u64::try_from(upper_bound).is_ok() {
            return Ok(());
        }
        let old = |(key, _): &(Key, Option<Leaf<V>>)| {
            self.get(key).map_or(0, |entry| u128::from(entry.sum))
        };
        let total = upper_bound - batch.iter().map(old).sum::<u128>();
        match u64::try_from(total) {
            Ok(_) => Ok(()),
            Err(_) => Err(UpdateError::SumOverflow { total }),
        }
    }

    /// Applies the sorted `changes` to their partitions, and recomputes the root.
    fn apply<B: Batch + ?Sized>(&mut self, batch: &B, changes: &mut [Change]) {
        let parallel = self.is_parallel(changes.len(), PARALLEL_FROM);
        let mut rest = changes;
        let mut work = Vec::with_capacity(self.partitions.len());
        let bounds: Vec<Range<u64>> =
            self.bounds(rest.first().map_or(0, |change| change.leading)).collect();
        for (partition, bounds) in self.partitions.iter_mut().zip(bounds) {
            let here = rest.partition_point(|change| change.leading < bounds.end);
            let (part, later) = rest.split_at_mut(here);
            rest = later;
            if !part.is_empty() {
                work.push((partition, part));
            }
        }
        if parallel {
            // Use two jobs per thread, to even out the differences between partitions. Each job
            // keeps its buffers from batch to batch.
            let jobs = 2 * rayon::current_num_threads();
            let share = work.len().div_ceil(jobs).max(1);
            self.scratch.resize_with(self.scratch.len().max(jobs), Scratch::default);
            work.par_chunks_mut(share)
                .zip(&mut self.scratch)
                .for_each(|(work, scratch)| apply_to_partitions(work, batch, scratch));
        } else {
            self.scratch.resize_with(self.scratch.len().max(1), Scratch::default);
            self.scratch
                .iter_mut()
                .take(1)
                .for_each(|scratch| apply_to_partitions(&mut work, batch, scratch));
        }
        self.rebuild_top();
    }

    /// Returns the range of leading trits that each partition covers. `leading` belongs to any key
    /// in the trie, and supplies the prefix that all keys share.
    fn bounds(&self, leading: u64) -> impl Iterator<Item = Range<u64>> + use<> {
        let Settings { root_depth, partition_trits, .. } = self.settings;
        let count = self.partitions.len() as u64;
        // A trie whose root is deeper than 40 trits has a single partition, which covers all keys.
        let deep = root_depth.saturating_add(partition_trits) > LEADING_TRITS;
        let width = if deep { u64::MAX } else { span(root_depth + partition_trits) };
        let start = if deep { 0 } else { leading / width / count * count };
        (start..start + count).map(move |part| part * width..(part + 1).saturating_mul(width))
    }

    fn rebuild_top(&mut self) {
        let parts = self.partitions.iter().map(|partition| partition.root).collect();
        self.top = Top::new(parts, self.settings.root_depth, self.settings.partition_trits);
    }

    /// Retains the current content as the version `epoch`, which stays readable until it is pruned.
    ///
    /// This takes about a kilobyte per partition now. From then on, each node is copied once, when
    /// it first changes.
    ///
    /// # Panics
    ///
    /// If `epoch` is not above all retained epochs.
    pub fn retain(&mut self, epoch: u64) {
        let newest = self.versions.back().map(|(newest, _)| *newest);
        assert!(newest < Some(epoch), "epoch {epoch} does not follow epoch {newest:?}");
        for partition in &mut self.partitions {
            partition.retain(epoch);
        }
        self.versions.push_back((epoch, self.top.clone()));
    }

    /// Drops the retained versions of all epochs before `before`. The cost grows with the number of
    /// nodes that only these versions use.
    pub fn prune(&mut self, before: u64) {
        for partition in &mut self.partitions {
            partition.prune(before);
        }
        while self.versions.pop_front_if(|(epoch, _)| *epoch < before).is_some() {}
    }

    /// Iterates over the retained epochs, oldest first.
    pub fn retained(&self) -> impl Iterator<Item = u64> {
        self.versions.iter().map(|(epoch, _)| *epoch)
    }

    /// Returns the trie as it was when `epoch` was retained, or `None` if that epoch was never
    /// retained or has been pruned.
    pub fn view(&self, epoch: u64) -> Option<View<'_>> {
        let found = self.versions.binary_search_by_key(&epoch, |(epoch, _)| *epoch).ok()?;
        self.versions.get(found).map(|(_, top)| View {
            settings: &self.settings,
            partitions: &self.partitions,
            top,
            epoch: Some(epoch),
        })
    }
}

fn apply_to_partitions<B: Batch + ?Sized>(
    work: &mut [(&mut Partition, &mut [Change])],
    batch: &B,
    scratch: &mut Scratch,
) {
    for (partition, part) in work {
        partition.apply(part, batch, scratch);
    }
}
