//! Serves the chunks of a [snapshot](super) from a [`Held`] cut.
//!
//! The object trie has only hashes, so its chunks carry the rows too.

use super::chunk::{StateChunk, Tree};
use super::held::Held;
use crate::channels::channel_changes;
use crate::ledger::ShardLedger;
use crate::objects::Pinned;
use smt_trie::{CHUNK_ENTRIES_MAX, KeyPath, Nodes as _, Trie, View, chunk_at};
use smt_types::Bounded;

/// The target for the maximum number of leaves in a chunk. A chunk can exceed it if keys are spread
/// unevenly. Reading this many leaves takes about a millisecond.
const CHUNK_LEAVES: usize = 4096;

/// The target for the maximum size of a chunk's rows, in bytes. A chunk can exceed it, up to
/// `CHUNK_ROW_BYTES_MAX`.
const CHUNK_ROW_BYTES: usize = 2 << 20;

/// The hard limit on the bytes of a chunk's rows. It matters if a program has chosen keys whose
/// hashes lie close together in the trie.
const CHUNK_ROW_BYTES_MAX: usize = 4 << 20;

/// The maximum number of bytes of a leaf or an inner node of a trie.
const CELL_BYTES: usize = 128;

/// The memory that old versions of the tries may take while a cut of any size is held, in bytes.
const VERSION_BYTES: usize = 512 << 20;

/// The additional memory that old versions may take for each account and row of the held cut, in
/// bytes. A larger state gets more, because it takes longer to fetch.
const VERSION_BYTES_PER_LEAF: usize = 384;

impl ShardLedger {
    /// Keeps the newest cut readable, and releases any cut that was held before. Call
    /// [`Held::prepare`] afterwards, to index the rows before the first request.
    ///
    /// # Panics
    /// Panics if the next cut is being executed, because the trie then contains part of that cut.
    pub fn hold(&mut self) {
        assert!(!self.is_executing(), "cut {} is held while the next one is executed", self.epoch);
        self.release();
        self.trie.retain(self.epoch.0);
        self.held = Some(Held {
            epoch: self.epoch,
            parts: self.parts(),
            channels: channel_changes(&self.channels),
            history: self.history.clone(),
            objects: self.objects.pin(),
            leaves: self.tries().map(Trie::len).sum(),
            cells: self.cells(),
        });
    }

    /// Stops holding the cut and returns it. Freeing its rows can be slow, so the caller can drop
    /// the result on another thread.
    pub fn release(&mut self) -> Option<Held> {
        let held = self.held.take()?;
        self.trie.prune(u64::MAX);
        self.objects.unpin();
        Some(held)
    }

    /// Returns the held cut.
    #[must_use]
    pub fn held(&self) -> Option<&Held> {
        self.held.as_ref()
    }

    /// Returns by how many bytes the tries have grown since the hold began, through old versions
    /// and new leaves.
    ///
    /// This is the only cost of a held cut that grows with time. The held object rows take no more
    /// memory than they did when their cut was the newest.
    #[must_use]
    pub fn held_bytes(&self) -> usize {
        self.held
            .as_ref()
            .map_or(0, |held| self.cells().saturating_sub(held.cells).saturating_mul(CELL_BYTES))
    }

    /// Returns the value of [`ShardLedger::held_bytes`] above which the node should release the
    /// cut, to bound its memory.
    #[must_use]
    pub fn held_bytes_max(&self) -> usize {
        let leaves = self.held.as_ref().map_or(0, |held| held.leaves);
        leaves.saturating_mul(VERSION_BYTES_PER_LEAF).saturating_add(VERSION_BYTES)
    }

    /// Returns the chunk of the held cut that covers `path`, or `None` if no cut is held or the
    /// trie is empty.
    #[must_use]
    pub fn held_chunk(&self, tree: Tree, path: &KeyPath) -> Option<StateChunk> {
        let held = self.held.as_ref()?;
        match tree {
            Tree::Accounts => {
                let view = self.trie.view(held.epoch.0)?;
                let chunk = chunk_at(&view, path, chunk_depth(&view, 0), CHUNK_ENTRIES_MAX)?;
                Some(StateChunk { tree, leaves: chunk.encode(), rows: Bounded::default() })
            }
            Tree::Objects => object_chunk(&self.objects.view(&held.objects)?, &held.objects, path),
        }
    }

    fn tries(&self) -> impl Iterator<Item = &Trie> {
        [self.objects.trie(), &self.trie].into_iter()
    }

    fn cells(&self) -> usize {
        self.tries().map(Trie::stats).flat_map(|stats| [stats.leaves, stats.nodes]).sum()
    }
}

/// Returns the smallest depth at which each subtree fits into one chunk, if keys are spread evenly.
/// `bytes` is the size of all rows. The trie is ternary, so each level divides a subtree's size by
/// three.
fn chunk_depth(view: &View<'_>, mut bytes: usize) -> u8 {
    let (mut depth, mut leaves) = (view.root_depth(), view.len());
    while leaves > CHUNK_LEAVES || bytes > CHUNK_ROW_BYTES {
        (depth, leaves, bytes) = (depth.saturating_add(1), leaves / 3, bytes / 3);
    }
    depth
}

fn object_chunk(view: &View<'_>, pinned: &Pinned, path: &KeyPath) -> Option<StateChunk> {
    let (depth, mut leaves_max) = (chunk_depth(view, pinned.bytes()), CHUNK_ENTRIES_MAX);
    while leaves_max > 0 {
        let chunk = chunk_at(view, path, depth, leaves_max)?;
        let (first, count) = (chunk.entries().first()?, chunk.entries().len());
        if let Some(rows) = pinned.rows(&first.key, count, CHUNK_ROW_BYTES_MAX) {
            return Some(StateChunk {
                tree: Tree::Objects,
                leaves: chunk.encode(),
                rows: Bounded::truncated(rows),
            });
        }
        leaves_max = count / 2;
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_types::{Epoch, Genesis, LogPoint, NetworkId, ShardAddress};
    use std::sync::Arc;

    /// A cut that gives 100 rows a value of 64 KiB, as far as objects go.
    fn overwrite(ledger: &mut ShardLedger, byte: u8) {
        let value: Arc<[u8]> = vec![byte; 64 << 10].into();
        let changes = (1..=100u8).map(|key| (vec![key; 33].into(), Some(value.clone()))).collect();
        let objects = &mut ledger.objects;
        let mut settlement = objects.settle(LogPoint::default(), changes);
        objects.enter(&mut settlement, usize::MAX);
        objects.finish(Epoch(byte.into()), settlement);
    }

    #[test]
    fn a_held_cut_outlasts_the_remembered_ones_at_a_cost_that_is_counted() {
        let genesis = Genesis::development(NetworkId(7), 0, Bounded::default(), Bounded::default());
        let mut ledger = ShardLedger::genesis(&genesis, ShardAddress::ROOT).unwrap().0;
        overwrite(&mut ledger, 1);
        ledger.hold();
        let chunk =
            |ledger: &ShardLedger| ledger.held_chunk(Tree::Objects, &KeyPath::new(&[0; 32]));
        let is_remembered = |ledger: &ShardLedger| {
            ledger.objects.prove(Epoch(1), &Default::default(), &[]).is_some()
        };
        let first = chunk(&ledger).unwrap();
        // Each cut replaces 6.25 MiB, which count as 9.5.
        for byte in 2..=30 {
            overwrite(&mut ledger, byte);
        }
        assert!(!is_remembered(&ledger));
        assert_eq!(chunk(&ledger), Some(first));
        assert!((29 * 100 * CELL_BYTES..29 * 200 * CELL_BYTES).contains(&ledger.held_bytes()));
        let cells = ledger.cells();
        ledger.release();
        assert!(chunk(&ledger).is_none() && ledger.cells() < cells);
    }
}
