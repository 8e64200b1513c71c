//! Lays a table out as key-value entries in the object's state, for the collections `Table` and
//! `Map`. Keys use the order-preserving encoding of [`order`].
//!
//! Each entry's key begins with the name of the table's field and the byte `00`. The parts in the
//! left column follow, concatenated:
//!
//! | rest of the key | value |
//! | --- | --- |
//! | nothing | the number of rows and the highest auto-incremented key, in CBOR |
//! | the row's key, `00` | the row, in CBOR |
//! | `ff`, the index's name, `00`, the indexed fields, the row's key, `00` | the row's key |
//!
//! The last line describes an index entry. The entry's key omits the row's key if the indexed
//! fields alone identify the row.
//!
//! The trailing `00` makes it possible to name a position between entries. An entry's key without
//! that byte sorts just before the entry, and with `ff` in its place just after it. Ranges use
//! these positions as their bounds, so a bound never equals an entry's key.
//!
//! The types here are not generic over the row type, so a compiled program contains their code only
//! once.

use super::key::buffer;
use super::order::{self, BEYOND, END};
use crate::call::{Refusal, Result};
use crate::cbor::{Reader, Writer};
use crate::data::Data;
use crate::description::{Index, Type};
use crate::host;
use crate::state::{self, KEY_BYTES_MAX, VALUE_BYTES_MAX, expect_decoded};

/// The layout of one table, which is identified by the name of its field.
#[derive(Clone, Copy, Debug)]
pub(super) struct Layout(pub(super) &'static str);

/// The location of one row: its table and the key of its entry. The row need not exist.
pub(super) struct Location {
    pub(super) table: Layout,
    pub(super) entry: Vec<u8>,
}

impl Layout {
    /// Returns the common key prefix of the entries of `index`, or of the rows if that is `None`.
    pub(super) fn prefix(self, index: Option<&Index>) -> Writer {
        let mut prefix = buffer();
        prefix.put(self.0.as_bytes());
        prefix.put(&[0]);
        if let Some(index) = index {
            // `BEYOND` is the byte `ff`, so index entries sort after all rows.
            prefix.put(&[BEYOND]);
            prefix.put(index.name.as_bytes());
            prefix.put(&[0]);
        }
        prefix
    }

    /// Returns the location of the row whose key has the type `of` and the encoding `cbor`.
    pub(super) fn locate(self, of: &Type, cbor: &[u8]) -> Location {
        self.locate_with(|entry| order::encode(of, cbor, entry))
    }

    /// Returns the location of the row whose key `write_key` appends, in the order-preserving
    /// encoding.
    pub(super) fn locate_with(self, write_key: impl FnOnce(&mut Writer)) -> Location {
        let mut entry = self.prefix(None);
        write_key(&mut entry);
        entry.put(&[END]);
        Location { table: self, entry: entry.0 }
    }

    /// Returns the number of rows, and the highest auto-incremented key so far.
    pub(super) fn counters(self) -> (u32, u64) {
        state::read(&self.prefix(None).0).unwrap_or_default()
    }

    /// Stores the pair that `counters` returns. Two zeros are the default, and so need no entry.
    pub(super) fn set_counters(self, counters: (u32, u64)) {
        let key = self.prefix(None).0;
        if counters == (0, 0) { host::remove(&key) } else { state::write(&key, &counters) }
    }

    pub(super) fn adjust_len(self, change: i32) {
        let (len, highest) = self.counters();
        self.set_counters((len.saturating_add_signed(change), highest));
    }

    pub(super) fn check_length(self, entry: &[u8]) -> Result<()> {
        if entry.len() <= KEY_BYTES_MAX {
            Ok(())
        } else {
            Err(self.too_long("a key in", entry, KEY_BYTES_MAX))
        }
    }

    pub(super) fn check_row(self, row: &[u8]) -> Result<()> {
        if row.len() <= VALUE_BYTES_MAX {
            Ok(())
        } else {
            Err(self.too_long("a row of", row, VALUE_BYTES_MAX))
        }
    }

    #[inline(never)]
    fn too_long(self, what: &str, bytes: &[u8], max: usize) -> Refusal {
        Refusal::new(
            "too_long",
            format!("{what} `{}` has {} bytes; {max} are allowed", self.0, bytes.len()),
        )
    }

    #[inline(never)]
    fn duplicate(self, Index { name, fields, .. }: &Index) -> Refusal {
        let (table, fields) = (self.0, fields.join(", "));
        Refusal::new(
            "duplicate",
            format!("two rows of `{table}` have the same `{fields}`, but `{name}` is unique"),
        )
    }
}

impl Location {
    /// Returns the row's key, in the encoding of [`order`].
    pub(super) fn key(&self) -> &[u8] {
        &self.entry[self.table.0.len() + 1..self.entry.len() - 1]
    }

    /// Reads the row's bytes. If the key is too long, no such row can exist, so this returns
    /// `None`.
    pub(super) fn read(&self) -> Option<Vec<u8>> {
        if self.entry.len() <= KEY_BYTES_MAX { host::read(&self.entry) } else { None }
    }

    pub(super) fn get<T: Data>(&self) -> Option<T> {
        self.read().map(|bytes| expect_decoded(T::from_bytes(&bytes)))
    }

    /// Removes a row that exists.
    pub(super) fn remove(&self) {
        host::remove(&self.entry);
        self.table.adjust_len(-1);
    }

    /// Updates the row's entries in the indexes whose fields have changed. Fails if a new entry's
    /// key is too long or violates a unique index. All checks precede the first write, so a failure
    /// changes nothing.
    ///
    /// `old` and `new` hold the CBOR of the indexed fields, with one item for each index. An empty
    /// or missing item means that the row is not in that index.
    pub(super) fn reindex(
        &self,
        indexes: &[Index],
        old: &[Vec<u8>],
        new: &[Vec<u8>],
    ) -> Result<()> {
        let mut moves = Vec::new();
        for (place, index) in
            indexes.iter().enumerate().filter(|(place, _)| old.get(*place) != new.get(*place))
        {
            let (from, to) = (
                self.index_entry_key(index, old.get(place)),
                self.index_entry_key(index, new.get(place)),
            );
            if let Some(to) = &to {
                if to.len() > KEY_BYTES_MAX {
                    return Err(self.table.too_long(
                        &format!("a key in the index `{}` of", index.name),
                        to,
                        KEY_BYTES_MAX,
                    ));
                }
                if index.is_unique && host::read(to).is_some() {
                    return Err(self.table.duplicate(index));
                }
            }
            moves.push((from, to));
        }
        for (from, to) in moves {
            if let Some(from) = from {
                host::remove(&from);
            }
            if let Some(to) = to {
                host::write(&to, self.key());
                INDEX_WRITES.set(INDEX_WRITES.get().wrapping_add(1));
            }
        }
        Ok(())
    }

    /// Returns the key of this row's entry in `index`, given the CBOR of the indexed fields.
    /// Returns `None` if `fields` is missing or empty, which means that the row is not in the
    /// index.
    fn index_entry_key(&self, index: &Index, fields: Option<&Vec<u8>>) -> Option<Vec<u8>> {
        let fields = fields.filter(|fields| !fields.is_empty())?;
        let mut entry = self.table.prefix(Some(index));
        order::encode(index.key, fields, &mut entry);
        // The indexed fields identify the row if they are unique or include its whole key.
        if !index.is_unique && !index.includes_key {
            entry.put(self.key());
        }
        entry.put(&[END]);
        Some(entry.0)
    }
}

thread_local! {
    /// The number of index entries that this call has written. A query that iterates over an index
    /// can encounter a row a second time only if the row has moved within the index. So as long as
    /// this number is unchanged, a query need not check for repeated rows.
    pub(super) static INDEX_WRITES: core::cell::Cell<u32> = const { core::cell::Cell::new(0) };
}

/// Decodes a key from the encoding of [`order`], by way of CBOR. A native unit test cannot count
/// instructions, so it is charged an estimate of the fuel.
pub(super) fn decode<K: Data>(key: &[u8]) -> K {
    let mut cbor = buffer();
    #[cfg(not(target_arch = "wasm32"))]
    host::charge(host::limits::CONVERSION_FUEL);
    expect_decoded(order::decode(&mut Reader(key), &mut cbor).and_then(|()| K::from_bytes(&cbor.0)))
}

/// Unwraps `result`, or panics with the error's text. This is for the table methods that do not
/// return a `Result`.
#[track_caller]
pub(super) fn or_panic<T>(result: Result<T>) -> T {
    match result {
        Ok(value) => value,
        Err(refusal) => panic!("{}", refusal.text),
    }
}
