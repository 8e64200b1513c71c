//! Storage for all nodes of a history's Merkle tree, from which proofs are built.

use alloc::vec::Vec;

use super::{History, HistoryFull, HistoryRoot, bag};
use crate::Hash;

/// Read access to the complete subtrees of a history. [`HistoryLog`] implements this in memory, and
/// a replica implements it on disk.
///
/// [`History::append_with`] reports the nodes to store. A complete node never changes.
pub trait HistoryNodes {
    /// Number of entries.
    fn size(&self) -> u64;

    /// Hash of the complete subtree over entries `index << height .. (index + 1) << height`, if it
    /// is kept.
    fn node(&self, height: u8, index: u64) -> Option<Hash>;

    /// The commitment to the first `size` entries; `None` if there are fewer, or if a node is not
    /// kept.
    fn root_at(&self, size: u64) -> Option<HistoryRoot> {
        if size > self.size() {
            return None;
        }
        Some(HistoryRoot { size, hash: range_hash(self, 0, size).ok()? })
    }
}

/// A node that is needed but not kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("node {index} of height {height} of the history is not kept")]
pub struct MissingNode {
    /// The node's height, where 0 is the leaf of an entry.
    pub height: u8,
    /// The node's index among the nodes of its height.
    pub index: u64,
}

/// All nodes of a history in memory: 64 bytes an entry.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HistoryLog {
    history: History,
    /// Nodes by height, then by index.
    levels: Vec<Vec<Hash>>,
}

impl HistoryLog {
    /// The history without entries.
    pub fn new() -> Self {
        Self::default()
    }

    /// Appends an entry. This costs two hashes on average.
    ///
    /// # Errors
    ///
    /// [`HistoryFull`], in which case the history is unchanged.
    pub fn append(&mut self, entry: &Hash) -> Result<(), HistoryFull> {
        let levels = &mut self.levels;
        self.history.append_with(entry, |height, _, hash| {
            if levels.len() <= usize::from(height) {
                levels.push(Vec::new());
            }
            // Nodes of one height are completed in index order, so pushing puts each at its index.
            if let Some(level) = levels.get_mut(usize::from(height)) {
                level.push(*hash);
            }
        })
    }

    /// The commitment to all entries.
    pub fn root(&self) -> HistoryRoot {
        self.history.root()
    }

    /// Returns the compact state of this history, which is enough to append to it.
    pub fn history(&self) -> &History {
        &self.history
    }
}

impl HistoryNodes for HistoryLog {
    fn size(&self) -> u64 {
        self.history.size()
    }

    fn node(&self, height: u8, index: u64) -> Option<Hash> {
        self.levels.get(usize::from(height))?.get(usize::try_from(index).ok()?).copied()
    }
}

/// Computes the hash of the tree over the `len` entries from `start` on. `start` must be a multiple
/// of the largest power of two that is at most `len`, so that the range consists of complete
/// subtrees.
pub(super) fn range_hash<N: HistoryNodes + ?Sized>(
    nodes: &N,
    start: u64,
    len: u64,
) -> Result<Hash, MissingNode> {
    let mut peaks = Vec::new();
    let mut from = start;
    for height in (0..64u8).rev().filter(|height| len >> height & 1 == 1) {
        let index = from >> height;
        peaks.push(nodes.node(height, index).ok_or(MissingNode { height, index })?);
        from = from.saturating_add(1 << height);
    }
    Ok(bag(peaks.into_iter()))
}
