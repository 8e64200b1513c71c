//! Keeps the objects' state at one cut, so that a node can serve it for state sync
//! (`snapshot/serve.rs`).
//!
//! State sync sends the object trie in chunks of consecutive leaves, each chunk together with its
//! rows.
//!
//! The trie is ordered by the hashes of the keys and the map by the keys themselves, so finding a
//! chunk's rows needs an index. A permanent index would cost every replica 100 bytes per row, so
//! the index is built only for a cut that is served.

use super::state::{StateEntry, States, row_key};
use smt_trie::Key;
use std::sync::{Arc, LazyLock};

/// The rows of one cut. They share memory with the live state until that state overwrites them.
/// Clones share both the rows and the index.
#[derive(Clone, Debug)]
pub(crate) struct Pinned {
    pub(super) version: u64,
    index: Arc<LazyLock<Index, Box<dyn FnOnce() -> Index + Send>>>,
}

#[derive(Debug)]
struct Index {
    states: States,
    /// Each row's key in the trie and its key in the map, sorted by the former.
    keys: Vec<(Key, Box<[u8]>)>,
    bytes: usize,
}

impl Index {
    fn new(states: States) -> Index {
        let (mut keys, mut bytes) = (Vec::with_capacity(states.len()), 0usize);
        for (key, value) in states.iter() {
            bytes = bytes.saturating_add(key.len()).saturating_add(value.len());
            keys.push((row_key(&key), key.into()));
        }
        keys.sort_unstable_by_key(|row| row.0);
        Index { states, keys, bytes }
    }
}

impl Pinned {
    /// Pins `states` without doing any work. The index is built on first use, which takes about
    /// half a microsecond per row.
    pub(super) fn new(version: u64, states: States) -> Pinned {
        Pinned { version, index: Arc::new(LazyLock::new(Box::new(move || Index::new(states)))) }
    }

    pub(crate) fn bytes(&self) -> usize {
        self.index.bytes
    }

    /// Returns `count` rows in trie order, starting at the leaf `first`. Returns `None` if fewer
    /// rows are left, or if `count` is above 1 and the rows exceed `bytes_max` bytes.
    pub(crate) fn rows(
        &self,
        first: &Key,
        count: usize,
        bytes_max: usize,
    ) -> Option<Vec<StateEntry>> {
        let Index { states, keys, .. } = &**self.index;
        let keys = keys.get(keys.partition_point(|row| row.0 < *first)..)?.get(..count)?;
        let rows: Vec<_> =
            keys.iter().map(|(_, key)| Some((key, states.get(key)?))).collect::<Option<_>>()?;
        let bytes: usize = rows.iter().flat_map(|(key, value)| [key.len(), value.len()]).sum();
        let copy = || rows.iter().map(|(key, value)| (key.to_vec(), value.to_vec())).collect();
        (count == 1 || bytes <= bytes_max).then(copy)
    }
}
