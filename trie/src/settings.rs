//! The settings of a trie. Except for the root depth, they only choose the layout in memory, and do
//! not affect the root.

use smt_trie_proof::{LEADING_TRITS, ROOT_DEPTH_MAX};

/// The greatest value of `Settings::partition_trits`.
pub const PARTITION_TRITS_MAX: u8 = 6;

/// Layout of a [`crate::Trie`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Settings {
    /// The depth of the trie's root below the network's root, in trits: 0 to [`ROOT_DEPTH_MAX`].
    /// All keys must share this many leading trits. Unlike the other settings, it affects the
    /// hashes.
    pub root_depth: u8,
    /// The number of trits that select a partition, at most [`PARTITION_TRITS_MAX`]. The trie has
    /// `3^partition_trits` partitions, which are the units of parallel work. If the partitions
    /// would start deeper than trit 40, there is only one.
    pub partition_trits: u8,
    /// Whether batches are spread over threads.
    pub parallel: Parallel,
    /// Whether to ask Linux for 2 MiB pages. They make a trie about a quarter faster from a million
    /// keys on.
    pub huge_pages: bool,
}

/// Whether work on partitions is spread over rayon's threads. Results are the same.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Parallel {
    /// The calling thread alone.
    Never,
    /// Batches of a few thousand changes or more use all threads of rayon's current thread pool.
    #[default]
    Auto,
}

impl Default for Settings {
    /// Root depth 0, 27 partitions, threads and huge pages where they help.
    fn default() -> Self {
        Self { root_depth: 0, partition_trits: 3, parallel: Parallel::Auto, huge_pages: true }
    }
}

impl Settings {
    /// For tries of some hundred keys: one partition, no threads.
    pub fn small(root_depth: u8) -> Self {
        Self { root_depth, partition_trits: 0, parallel: Parallel::Never, huge_pages: false }
    }

    /// Validates the settings, and falls back to one partition if the partitions would start deeper
    /// than trit 40.
    ///
    /// # Panics
    ///
    /// If the root depth or the number of partition trits is out of range. Both are constants of a
    /// program, never input.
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

    /// Depth of the partitions' slots.
    pub(crate) fn partition_slot(&self) -> u8 {
        self.root_depth.saturating_add(self.partition_trits)
    }
}
