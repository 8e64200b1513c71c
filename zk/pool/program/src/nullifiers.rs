//! The nullifiers of all spent notes. A row of storage costs as much as ten of them, so neighbours share one.

use crate::records::Element;
use smt_object::Map;

/// A row with more nullifiers is split in two, so each row is at least half full after the first split.
const ROW_MAX: usize = 32;

/// The key of the last row.
const HIGHEST: Element = [u8::MAX; 32];

/// Whether its note has been spent.
pub(crate) fn contains(all: &Map<Element, Vec<Element>>, nullifier: &Element) -> bool {
    all.range(*nullifier..).next().is_some_and(|(_, row)| row.binary_search(nullifier).is_ok())
}

/// Adds a nullifier that is new. Each row is sorted, and its key is the highest value that it can have.
pub(crate) fn insert(all: &mut Map<Element, Vec<Element>>, nullifier: &Element) {
    let (key, mut row) = all.range(*nullifier..).next().unwrap_or((HIGHEST, Vec::new()));
    row.insert(row.partition_point(|other| other < nullifier), *nullifier);
    if row.len() > ROW_MAX {
        let lower: Vec<Element> = row.drain(..ROW_MAX / 2).collect();
        all.insert(&lower[ROW_MAX / 2 - 1], &lower);
    }
    all.insert(&key, &row);
}
