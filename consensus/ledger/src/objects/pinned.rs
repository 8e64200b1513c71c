//! The rows of a held cut in the order of the object trie, so that a chunk of the trie can travel
//! with its rows.
//!
//! The trie has only hashes, and the map of rows is ordered by key. An index from one to the other
//! would cost every replica 100 bytes a row all the time, so it is built when a cut is held.

use super::state::{StateEntry, States, row_key};
use smt_trie::Key;
use std::sync::{Arc, LazyLock};

/// The rows of one cut. They share their bytes with the running state until that replaces them.
/// Copies share everything.
#[derive(Clone, Debug)]
pub(crate) struct Pinned {
    /// The version of the object trie that commits to them.
    pub(super) version: u64,
    index: Arc<LazyLock<Index, Box<dyn FnOnce() -> Index + Send>>>,
}

#[derive(Debug)]
struct Index {
    states: States,
    /// Each row's key in the trie and in the map; ascending.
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
    /// Costs nothing. The first use builds the index, in about half a microsecond a row.
    pub(super) fn new(version: u64, states: States) -> Pinned {
        Pinned { version, index: Arc::new(LazyLock::new(Box::new(move || Index::new(states)))) }
    }

    /// Bytes of all keys and values.
    pub(crate) fn bytes(&self) -> usize {
        self.index.bytes
    }

    /// `count` rows from the leaf `first` on. `None` if they are several and have more than
    /// `bytes_max` bytes.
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
