//! The keys that separate the children of a B+ tree branch, laid out for fast searching.
//!
//! Comparing whole keys would be slow for two reasons. Keys begin with an address, so neighbours
//! share long prefixes. And each key is a separate allocation.
//!
//! So a search compares the prefix that all bounds share only once, and then compares the next
//! eight bytes of each bound as a number. It reads the keys themselves only to break ties. Graefe
//! calls this "poor man's normalized keys" (Modern B-Tree Techniques, 2011).

use super::page::common_prefix_len;
use std::cmp::Ordering;
use std::ops::Deref;
use std::sync::Arc;

/// The separator keys of a branch, in ascending order.
pub(super) struct Bounds {
    keys: Box<[Arc<[u8]>]>,
    /// The length of the prefix that all keys share.
    shared: usize,
    /// For each key, the eight bytes after the shared prefix as a number (see [`short_prefix`]).
    short_prefixes: Box<[u64]>,
}

/// Returns the first eight bytes as a big-endian number, padded with zeros. If this number is less
/// for `a` than for `b`, then `a` sorts before `b`.
fn short_prefix(bytes: &[u8]) -> u64 {
    let padded = || std::array::from_fn(|index| bytes.get(index).copied().unwrap_or(0));
    u64::from_be_bytes(bytes.first_chunk().copied().unwrap_or_else(padded))
}

impl Bounds {
    /// `keys` must be in ascending order.
    pub(super) fn new(keys: Vec<Arc<[u8]>>) -> Arc<Bounds> {
        let shared =
            keys.first().zip(keys.last()).map_or(0, |(first, last)| common_prefix_len(first, last));
        let short_prefixes = keys.iter().map(|key| short_prefix(&key[shared..])).collect();
        Arc::new(Bounds { keys: keys.into(), shared, short_prefixes })
    }

    /// Returns the number of bounds that are less than or equal to `key`. This is the index of the
    /// child to which `key` belongs.
    pub(super) fn count_up_to(&self, key: &[u8]) -> usize {
        let Some(first) = self.keys.first() else { return 0 };
        let (prefix, rest) = key.split_at(self.shared.min(key.len()));
        match prefix.cmp(&first[..self.shared]) {
            Ordering::Less => 0,
            Ordering::Greater => self.keys.len(),
            Ordering::Equal => {
                let own = short_prefix(rest);
                // Count instead of searching, because counting has no branches that the CPU could
                // mispredict.
                let less =
                    self.short_prefixes.iter().filter(|short_prefix| **short_prefix < own).count();
                let up_to =
                    self.short_prefixes.iter().filter(|short_prefix| **short_prefix <= own).count();
                less + self.keys[less..up_to].partition_point(|bound| **bound <= *key)
            }
        }
    }
}

impl Deref for Bounds {
    type Target = [Arc<[u8]>];

    fn deref(&self) -> &[Arc<[u8]>] {
        &self.keys
    }
}
