//! Builds the keys and key ranges with which the store reads from RocksDB.
//!
//! Every [`Column`] shares one RocksDB key space, in which the first byte of a key identifies its
//! column. Users of the store pass keys without that byte.

use rocksdb::ReadOptions;
pub use smt_consensus::Column;

pub(super) fn key_of(column: Column, key: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(key.len().saturating_add(1));
    bytes.push(column as u8);
    bytes.extend_from_slice(key);
    bytes
}

/// Returns the options of a scan of the keys with `lower ≤ key < upper`.
pub(super) fn within(lower: &[u8], upper: &[u8]) -> ReadOptions {
    let mut options = ReadOptions::default();
    options.set_iterate_lower_bound(lower);
    options.set_iterate_upper_bound(upper);
    options
}

/// Order of a scan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    /// Smallest key first.
    Ascending,
    /// Largest key first.
    Descending,
}

/// A range of keys within a column, compared bytewise: `lower ≤ key < upper`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KeyRange {
    lower: Vec<u8>,
    /// The exclusive upper bound, or `None` for the end of the column.
    upper: Option<Vec<u8>>,
}

impl KeyRange {
    /// Returns the range that covers a whole column.
    #[must_use]
    pub fn all() -> Self {
        Self::default()
    }

    /// Returns the range of the keys that start with `prefix`.
    #[must_use]
    pub fn prefix(prefix: &[u8]) -> Self {
        Self { lower: prefix.to_vec(), upper: successor(prefix) }
    }

    /// Narrows the range to the keys that are greater than or equal to `key`.
    #[must_use]
    pub fn from(mut self, key: &[u8]) -> Self {
        if self.lower.as_slice() < key {
            self.lower = key.to_vec();
        }
        self
    }

    /// Narrows the range to the keys that are greater than `key`.
    #[must_use]
    pub fn after(self, key: &[u8]) -> Self {
        // The smallest key above `key` is `key` followed by a zero byte.
        let mut next = key.to_vec();
        next.push(0);
        self.from(&next)
    }

    /// Narrows the range to the keys that are less than `key`.
    #[must_use]
    pub fn before(mut self, key: &[u8]) -> Self {
        if self.upper.as_deref().is_none_or(|upper| key < upper) {
            self.upper = Some(key.to_vec());
        }
        self
    }

    pub(super) fn bounds(&self, column: Column) -> (Vec<u8>, Vec<u8>) {
        let upper = match &self.upper {
            Some(upper) => key_of(column, upper),
            // No column has the byte 255, so adding one always gives a bound above the whole
            // column.
            None => vec![(column as u8).saturating_add(1)],
        };
        (key_of(column, &self.lower), upper)
    }
}

/// Returns the smallest key above every key that starts with `prefix`. There is none if `prefix` is
/// empty or consists only of the byte 255.
pub(super) fn successor(prefix: &[u8]) -> Option<Vec<u8>> {
    let mut bytes = prefix.to_vec();
    while let Some(last) = bytes.pop() {
        if let Some(next) = last.checked_add(1) {
            bytes.push(next);
            return Some(bytes);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tags_are_unique_and_ascending() {
        assert!(Column::ALL.windows(2).all(|pair| pair[0] < pair[1]));
        assert!(Column::ALL.iter().all(|column| (1..255).contains(&(*column as u8))));
    }

    #[test]
    fn prefix_bounds_hold_exactly_the_prefix() {
        for prefix in [&b""[..], b"a", b"a\xff", b"\xff", b"\xff\xff", b"ab\x00"] {
            let (lower, upper) = KeyRange::prefix(prefix).bounds(Column::Cut);
            for tail in [&b""[..], b"\x00", b"\xff", b"\xff\xff\xff"] {
                let key = key_of(Column::Cut, &[prefix, tail].concat());
                assert!(lower <= key && key < upper, "{prefix:?} {tail:?}");
            }
            assert!(key_of(Column::OwnHeader, b"") >= upper);
            assert!(key_of(Column::Prepared, b"\xff\xff\xff\xff") < lower);
        }
    }
}
