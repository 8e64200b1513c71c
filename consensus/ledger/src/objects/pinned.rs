//! The rows of a held cut in the order of the object trie, so that a chunk of the trie can travel with its rows.
//!
//! The trie has only hashes, and the map of rows is ordered by key. An index from one to the other would cost every replica 64 bytes a row all
//! the time, so it is built when a cut is held.

use super::state::{Bytes, StateEntry, States, row_key};
use smt_trie::Key;
use std::sync::{Arc, LazyLock};

/// The rows of one cut. They share their bytes with the running state until that replaces them. Copies share everything.
#[derive(Clone, Debug)]
pub(crate) struct Pinned {
    /// The version of the object trie that commits to them.
    pub(super) version: u64,
    index: Arc<LazyLock<Index, Box<dyn FnOnce() -> Index + Send>>>,
}

#[derive(Debug)]
struct Index {
    /// Key in the trie, key and value; ascending.
    rows: Vec<(Key, Bytes, Bytes)>,
    bytes: usize,
}

impl Index {
    fn new(states: &States) -> Index {
        let mut rows = Vec::with_capacity(states.len());
        rows.extend(states.iter().map(|(key, value)| (row_key(key), key.clone(), value.clone())));
        rows.sort_unstable_by_key(|row| row.0);
        Index { bytes: bytes_of(&rows), rows }
    }
}

fn bytes_of(rows: &[(Key, Bytes, Bytes)]) -> usize {
    rows.iter().flat_map(|(_, key, value)| [key.len(), value.len()]).sum()
}

impl Pinned {
    /// Costs nothing. The first use builds the index, in about half a microsecond a row.
    pub(super) fn new(version: u64, states: States) -> Pinned {
        Pinned { version, index: Arc::new(LazyLock::new(Box::new(move || Index::new(&states)))) }
    }

    /// Bytes of all keys and values.
    pub(crate) fn bytes(&self) -> usize {
        self.index.bytes
    }

    /// `count` rows from the leaf `first` on. `None` if they are several and have more than `bytes_max` bytes.
    pub(crate) fn rows(&self, first: &Key, count: usize, bytes_max: usize) -> Option<Vec<StateEntry>> {
        let rows = &self.index.rows;
        let rows = rows.get(rows.partition_point(|row| row.0 < *first)..)?.get(..count)?;
        let copy = || rows.iter().map(|(_, key, value)| (key.to_vec(), value.to_vec())).collect();
        (count == 1 || bytes_of(rows) <= bytes_max).then(copy)
    }
}
