//! The index rows of one cut, sorted, in one piece of memory.

use crate::ports::Column;
use crate::stored::{Key, Rows};
use smt_types::Canonical;

/// Where a row's key begins, where its value begins, and where that ends.
type Bounds = [u32; 3];

#[expect(clippy::indexing_slicing, reason = "bounds are made together with their bytes")]
fn row(bytes: &[u8], [key, value, end]: Bounds) -> (&[u8], &[u8]) {
    (&bytes[key as usize..value as usize], &bytes[value as usize..end as usize])
}

fn end_of(bytes: &[u8]) -> u32 {
    u32::try_from(bytes.len()).expect("a cut's rows take far less than 4 GiB")
}

/// Rows in ascending order of their keys. A key begins with the number of its [`Column`].
#[derive(Debug)]
pub struct SortedRows {
    bytes: Vec<u8>,
    rows: Vec<Bounds>,
}

impl SortedRows {
    /// Returns the keys and values with `lower ≤ key < upper`.
    pub fn range<'a>(
        &'a self,
        lower: &[u8],
        upper: &[u8],
    ) -> impl DoubleEndedIterator<Item = (&'a [u8], &'a [u8])> + use<'a> {
        let found = self.rows.get(self.count_below(lower)..self.count_below(upper));
        found.unwrap_or_default().iter().map(|bounds| row(&self.bytes, *bounds))
    }

    /// Returns the value at `key`.
    #[must_use]
    pub fn get(&self, key: &[u8]) -> Option<&[u8]> {
        let (found, value) = row(&self.bytes, *self.rows.get(self.count_below(key))?);
        (found == key).then_some(value)
    }

    /// Returns the memory that the rows take, in bytes.
    #[must_use]
    pub fn bytes(&self) -> usize {
        self.bytes.len().saturating_add(size_of_val(self.rows.as_slice()))
    }

    fn count_below(&self, key: &[u8]) -> usize {
        self.rows.partition_point(|bounds| row(&self.bytes, *bounds).0 < key)
    }
}

/// Rows in any order.
#[derive(Default)]
pub(super) struct Unsorted {
    bytes: Vec<u8>,
    /// Each row with the first eight bytes of its key, which decide most comparisons.
    rows: Vec<(u64, Bounds)>,
}

impl Unsorted {
    /// Makes room for `rows` rows of the usual length.
    pub(super) fn with_capacity(rows: usize) -> Unsorted {
        let bytes = Vec::with_capacity(rows.saturating_mul(56));
        Unsorted { bytes, rows: Vec::with_capacity(rows) }
    }

    pub(super) fn put<K: Key, V: Canonical>(&mut self, rows: &Rows<K, V>, key: K, value: &V) {
        let start = end_of(&self.bytes);
        self.bytes.push(rows.column as u8);
        key.write(&mut self.bytes);
        let middle = end_of(&self.bytes);
        value.serialize(&mut self.bytes).expect("writing to a vector cannot fail");
        let bounds = [start, middle, end_of(&self.bytes)];
        let head = row(&self.bytes, bounds).0.first_chunk().expect("the index has no short keys");
        self.rows.push((u64::from_be_bytes(*head), bounds));
    }

    /// Sorts the rows, and copies their bytes into that order, so that merging reads them in one
    /// pass.
    pub(super) fn sort(mut self) -> SortedRows {
        let bytes_of = |bounds: &Bounds| row(&self.bytes, *bounds);
        self.rows.sort_unstable_by_key(|(head, _)| *head);
        for tied in self.rows.chunk_by_mut(|(one, _), (other, _)| one == other) {
            tied.sort_unstable_by_key(|(_, bounds)| bytes_of(bounds));
        }
        let mut bytes = Vec::with_capacity(self.bytes.len());
        let copy = |(_, bounds): &(u64, Bounds)| {
            let (key, value) = bytes_of(bounds);
            [&[][..], key, value].map(|part| {
                bytes.extend_from_slice(part);
                end_of(&bytes)
            })
        };
        let rows = self.rows.iter().map(copy).collect();
        SortedRows { bytes, rows }
    }
}

/// The columns of the index, in ascending order.
pub const COLUMNS: [Column; 4] =
    [Column::Payment, Column::History, Column::Credited, Column::Request];
