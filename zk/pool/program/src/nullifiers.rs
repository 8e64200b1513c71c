//! The set of the nullifiers of all spent notes. Spending a note publishes its nullifier, so this
//! set prevents a second spend.
//!
//! The overhead of a *row*, a key-value pair in storage, is as large as ten nullifiers. So each row
//! holds a sorted list of them, and its key is the highest nullifier that belongs into it.

use crate::records::Element;
use smt_object::Map;

/// The maximum number of nullifiers in a row. A longer row is split in two, so every row is at
/// least half full after the first split.
const ROW_MAX: usize = 32;

/// The key of the last row.
const HIGHEST: Element = [u8::MAX; 32];

/// Returns whether `nullifier` is in the set, which means that its note has been spent.
pub(crate) fn contains(all: &Map<Element, Vec<Element>>, nullifier: &Element) -> bool {
    all.range(*nullifier..).next().is_some_and(|(_, row)| row.binary_search(nullifier).is_ok())
}

/// Adds a nullifier, which must not be in the set yet.
pub(crate) fn insert(all: &mut Map<Element, Vec<Element>>, nullifier: &Element) {
    let (key, mut row) = all.range(*nullifier..).next().unwrap_or((HIGHEST, Vec::new()));
    row.insert(row.partition_point(|other| other < nullifier), *nullifier);
    if row.len() > ROW_MAX {
        let lower: Vec<Element> = row.drain(..ROW_MAX / 2).collect();
        all.insert(&lower[ROW_MAX / 2 - 1], &lower);
    }
    all.insert(&key, &row);
}
