//! Iterates over a range of a table's rows, or of one of its indexes.
//!
//! The [layout](super::layout) describes the entries that a scan reads.
//!
//! An entry's key consists of a prefix that names the table and the index, the encoded key, and a
//! zero byte. The middle part alone is the entry's cursor, from which a later scan can resume.

use core::ops::Bound;

use super::layout::{INDEX_WRITES, Layout, Location, decode};
use super::order::BEYOND;
use crate::data::{Data, Malformed};
use crate::description::Index;
use crate::host;
use crate::state::{KEY_BYTES_MAX, expect_decoded};

/// A scan of the entries whose keys lie strictly between `low` and `high`. Each step makes a new
/// request to the host, so the program is free to change the table between steps.
#[derive(Clone)]
pub(super) struct Scan {
    table: Layout,
    low: Vec<u8>,
    high: Vec<u8>,
    /// The length of the prefix that all entries share, which holds the names of the table and the
    /// index.
    base: usize,
    /// The length of the common prefix of `low` and `high`. The host searches only among keys with
    /// this prefix. So if a client watches this query, changes to other keys do not cause it to run
    /// again.
    shared: usize,
    pub(super) is_reversed: bool,
    /// The rows that were already returned. It is `None` unless the scan is over an index.
    visited: Option<Visited>,
}

/// A row that a query has found. In an index, the row itself has not been read yet.
pub struct Found {
    pub(super) location: Location,
    /// The encoded row, or `None` if the row was found through an index.
    bytes: Option<Vec<u8>>,
}

impl Found {
    pub(super) fn key<K: Data>(&self) -> K {
        decode(self.location.key())
    }

    /// Decodes the row, after reading it if it was found through an index.
    pub(super) fn row<T: Data>(&self) -> T {
        expect_decoded(match &self.bytes {
            Some(bytes) => T::from_bytes(bytes),
            None => self.location.get().ok_or(Malformed),
        })
    }
}

impl Scan {
    /// Starts a scan of all of `index`, or of all rows if `index` is `None`.
    pub(super) fn new(table: Layout, index: Option<&Index>) -> Scan {
        let (low, mut high) = (table.prefix(index).0, table.prefix(index));
        high.put(&[BEYOND]);
        let visited = index.map(|_| Visited {
            keys: Vec::new(),
            unsorted: Vec::new(),
            writes: INDEX_WRITES.get(),
        });
        Scan {
            table,
            base: low.len(),
            shared: low.len(),
            low,
            high: high.0,
            is_reversed: false,
            visited,
        }
    }

    /// Narrows the scan to the entries between two key prefixes. The range can only shrink, so it
    /// is safe to pass bounds from an untrusted client.
    pub(super) fn narrow(&mut self, low: Bound<&[u8]>, high: Bound<&[u8]>) {
        if let Bound::Included(prefix) | Bound::Excluded(prefix) = low {
            self.low = self
                .position(prefix, matches!(low, Bound::Excluded(_)))
                .max(core::mem::take(&mut self.low));
        }
        if let Bound::Included(prefix) | Bound::Excluded(prefix) = high {
            self.high = self
                .position(prefix, matches!(high, Bound::Included(_)))
                .min(core::mem::take(&mut self.high));
        }
        let rest = self.low[self.base..].iter().zip(&self.high[self.base..]);
        self.shared = self.base + rest.take_while(|(low, high)| low == high).count();
    }

    /// Returns the position just before all entries that start with `prefix`, or just after them if
    /// `is_after`. The prefix must end on the boundary between two encoded values.
    fn position(&self, prefix: &[u8], is_after: bool) -> Vec<u8> {
        let mut place = super::key::buffer();
        place.put(&self.low[..self.base]);
        place.put(prefix);
        if is_after {
            place.put(&[BEYOND]);
        }
        // No key is longer than this, so further bytes cannot affect a comparison.
        place.0.truncate(KEY_BYTES_MAX);
        place.0
    }

    /// Narrows the scan to the entries after the cursor `after`, up to and including the cursor
    /// `until`, in the scan's direction. An empty cursor stands for the start.
    pub(super) fn resume(&mut self, after: &[u8], until: Option<&[u8]>) {
        let after = if after.is_empty() { Bound::Unbounded } else { Bound::Excluded(after) };
        let until = until.map_or(Bound::Unbounded, |until| {
            if until.is_empty() { Bound::Excluded(until) } else { Bound::Included(until) }
        });
        if self.is_reversed { self.narrow(until, after) } else { self.narrow(after, until) }
    }

    /// Returns the cursor of the entry that [`Scan::next`] has just found.
    pub(super) fn cursor(&self) -> &[u8] {
        let entry = if self.is_reversed { &self.high } else { &self.low };
        &entry[self.base..entry.len() - 1]
    }

    pub(super) fn next(&mut self) -> Option<Found> {
        self.step(self.is_reversed)
    }

    /// Returns the next row from the high end of the range if `is_down`, and otherwise from the low
    /// end. In an index, skips the rows that this scan has already returned.
    pub(super) fn step(&mut self, is_down: bool) -> Option<Found> {
        loop {
            let value = self.advance(is_down)?;
            let Some(visited) = &mut self.visited else {
                let entry = if is_down { &self.high } else { &self.low }.clone();
                return Some(Found {
                    location: Location { table: self.table, entry },
                    bytes: Some(value),
                });
            };
            // An index entry's value is the row's primary key, from which we locate the row.
            let location = self.table.locate_with(|entry| entry.put(&value));
            if visited.insert(value) {
                return Some(Found { location, bytes: None });
            }
        }
    }

    /// Moves `low` up, or `high` down if `is_down`, to the nearest entry in the range, and returns
    /// that entry's value.
    fn advance(&mut self, is_down: bool) -> Option<Vec<u8>> {
        let (prefix, low) = self.low.split_at(self.shared);
        if is_down {
            let (key, value) =
                host::previous(prefix, &self.high).filter(|(key, _)| key[self.shared..] > *low)?;
            self.high = key;
            Some(value)
        } else {
            let (key, value) = host::next(prefix, &self.low)
                .filter(|(key, _)| key[self.shared..] < self.high[self.shared..])?;
            self.low = key;
            Some(value)
        }
    }
}

/// The rows that a scan of an index has already returned. An update can move a row ahead of the
/// scan, which would then find and update it again and again (the Halloween problem).
#[derive(Clone)]
struct Visited {
    /// The keys of visited rows, sorted.
    keys: Vec<Vec<u8>>,
    /// The keys of the rows that were visited before any index entry was written. No row can repeat
    /// until such a write, so these keys are sorted into `keys` only then. A scan that only reads
    /// thus never pays for comparing keys.
    unsorted: Vec<Vec<u8>>,
    /// The value of `INDEX_WRITES`, the counter of writes to index entries, when the scan began.
    writes: u32,
}

impl Visited {
    fn insert(&mut self, key: Vec<u8>) -> bool {
        if self.writes != INDEX_WRITES.get() {
            return self.insert_sorted(key);
        }
        self.unsorted.push(key);
        true
    }

    /// Moves any unsorted keys into `keys`, and then inserts `key`.
    #[inline(never)]
    fn insert_sorted(&mut self, key: Vec<u8>) -> bool {
        let mut insert = |key| {
            self.keys.binary_search(&key).map_err(|place| self.keys.insert(place, key)).is_err()
        };
        for earlier in self.unsorted.drain(..) {
            insert(earlier);
        }
        insert(key)
    }
}
