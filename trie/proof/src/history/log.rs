//! Storage for all nodes of a [history](super)'s Merkle tree, from which proofs are built.
//!
//! A node at height h is *complete* once all 2^h entries below it have been appended. Only complete
//! nodes are stored, and all other hashes are computed from them.

use alloc::vec::Vec;

use super::{History, HistoryFull, HistoryRoot, combine_peaks};
use crate::Hash;

/// Read access to the complete subtrees of a history. [`HistoryLog`] implements this in memory, and
/// a replica implements it on disk.
///
/// [`History::append_with`] reports the nodes to store. A complete node never changes.
pub trait HistoryNodes {
    /// Number of entries.
    fn size(&self) -> u64;

    /// Returns the hash of the complete subtree over the entries
    /// `index << height .. (index + 1) << height`, or `None` if that node is not stored.
    fn node(&self, height: u8, index: u64) -> Option<Hash>;

    /// Computes the root that the history had with its first `size` entries. Returns `None` if the
    /// history is shorter than that, or if a required node is not stored.
    fn root_at(&self, size: u64) -> Option<HistoryRoot> {
        if size > self.size() {
            return None;
        }
        Some(HistoryRoot { size, hash: range_hash(self, 0, size).ok()? })
    }
}

/// The error for a tree node that a proof needs, but that is not stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("node {index} of height {height} of the history is not kept")]
pub struct MissingNode {
    /// The node's height, where 0 is the leaf of an entry.
    pub height: u8,
    /// The node's index among the nodes of its height.
    pub index: u64,
}

/// A history that keeps all its nodes in memory, which takes about 64 bytes per entry.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HistoryLog {
    history: History,
    levels: Vec<Vec<Hash>>,
}

impl HistoryLog {
    /// Creates an empty history.
    pub fn new() -> Self {
        Self::default()
    }

    /// Appends an entry.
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

    /// Computes the commitment to all entries.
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
    // Each bit that is set in `len` stands for one complete subtree.
    let mut peaks = Vec::new();
    let mut from = start;
    for height in (0..64u8).rev().filter(|height| len >> height & 1 == 1) {
        let index = from >> height;
        peaks.push(nodes.node(height, index).ok_or(MissingNode { height, index })?);
        from = from.saturating_add(1 << height);
    }
    Ok(combine_peaks(peaks.into_iter()))
}
