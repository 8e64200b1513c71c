//! The settings with which a trie is created. Only the root depth affects the hashes.

use smt_trie_proof::{LEADING_TRITS, ROOT_DEPTH_MAX};

/// The maximum value of `Settings::partition_trits`.
pub const PARTITION_TRITS_MAX: u8 = 6;

/// The settings of a [`crate::Trie`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Settings {
    /// The number of leading trits that all keys must share, from 0 to [`ROOT_DEPTH_MAX`]. For a
    /// shard's trie, this is the length of the shard's address.
    pub root_depth: u8,
    /// The number of trits that select a partition, at most [`PARTITION_TRITS_MAX`]. The trie has
    /// `3^partition_trits` partitions, or only one if `root_depth + partition_trits` exceeds 40.
    pub partition_trits: u8,
    /// Whether a batch of changes is spread over threads.
    pub parallel: Parallel,
    /// Whether to ask Linux for 2 MiB pages. They make a trie with a million keys or more about a
    /// quarter faster.
    pub huge_pages: bool,
}

/// Whether work on partitions is spread over rayon's threads. Results are the same.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Parallel {
    /// All work runs on the calling thread.
    Never,
    /// Batches of a few thousand changes or more use all threads of rayon's current thread pool.
    #[default]
    Auto,
}

impl Default for Settings {
    /// Returns settings for a large trie: root depth 0, 27 partitions, threads and huge pages.
    fn default() -> Self {
        Self { root_depth: 0, partition_trits: 3, parallel: Parallel::Auto, huge_pages: true }
    }
}

impl Settings {
    /// Returns settings for a small or short-lived trie: one partition, and no threads or huge
    /// pages.
    pub fn small(root_depth: u8) -> Self {
        Self { root_depth, partition_trits: 0, parallel: Parallel::Never, huge_pages: false }
    }

    /// Validates the settings, and falls back to one partition if the partitions would start deeper
    /// than trit 40.
    ///
    /// # Panics
    ///
    /// If the root depth or the number of partition trits is out of range. That is a bug in the
    /// caller, because neither comes from untrusted input.
    pub(crate) fn checked(mut self) -> Self {
        let Self { root_depth, partition_trits, .. } = self;
        assert!(
            root_depth <= ROOT_DEPTH_MAX,
            "root depth {root_depth} leaves no trit for keys to differ in"
        );
        assert!(
            partition_trits <= PARTITION_TRITS_MAX,
            "at most {PARTITION_TRITS_MAX} trits choose a partition"
        );
        if root_depth.saturating_add(partition_trits) > LEADING_TRITS {
            self.partition_trits = 0;
        }
        self
    }

    /// Returns the depth of the partitions' roots, in trits.
    pub(crate) fn partition_depth(&self) -> u8 {
        self.root_depth.saturating_add(self.partition_trits)
    }
}
