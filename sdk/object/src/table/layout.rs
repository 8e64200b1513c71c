//! The entries of a table. Keys have the form of [`order`].
//!
//! | key, after the field's name and `00` | value |
//! | --- | --- |
//! | nothing | the number of rows and the highest automatic key, in CBOR |
//! | the row's key, `00` | the row, in CBOR |
//! | `ff`, the index's name, `00`, the indexed fields, the row's key unless these identify the row, `00` | the row's key |
//!
//! Because of the last `00`, there is a place just before each entry (without that byte) and one
//! just behind it (with `ff` instead). So the ends of ranges never hit an entry.
//!
//! Nothing here is generic over rows, so a module has this code once.

use super::key::buffer;
use super::order::{self, BEYOND, END};
use crate::call::{Refusal, Result};
use crate::cbor::{Reader, Writer};
use crate::data::Data;
use crate::description::{Index, Type};
use crate::host;
use crate::state::{self, KEY_BYTES_MAX, VALUE_BYTES_MAX, known};

/// The entries of the field with this name.
#[derive(Clone, Copy, Debug)]
pub(super) struct Layout(pub(super) &'static str);

/// The entry of one row, which need not exist.
pub(super) struct Slot {
    pub(super) table: Layout,
    pub(super) entry: Vec<u8>,
}

impl Layout {
    /// What the entries of the rows, or those of an index, begin with.
    pub(super) fn prefix(self, index: Option<&Index>) -> Writer {
        let mut prefix = buffer();
        prefix.put(self.0.as_bytes());
        prefix.put(&[0]);
        if let Some(index) = index {
            prefix.put(&[BEYOND]);
            prefix.put(index.name.as_bytes());
            prefix.put(&[0]);
        }
        prefix
    }

    /// The slot for the key with this CBOR.
    pub(super) fn slot(self, of: &Type, cbor: &[u8]) -> Slot {
        self.slot_with(|entry| order::encode(of, cbor, entry))
    }

    pub(super) fn slot_with(self, write_key: impl FnOnce(&mut Writer)) -> Slot {
        let mut entry = self.prefix(None);
        write_key(&mut entry);
        entry.put(&[END]);
        Slot { table: self, entry: entry.0 }
    }

    /// The number of rows, and the highest automatic key so far.
    pub(super) fn counters(self) -> (u32, u64) {
        state::read(&self.prefix(None).0).unwrap_or_default()
    }

    pub(super) fn set_counters(self, counters: (u32, u64)) {
        let key = self.prefix(None).0;
        if counters == (0, 0) { host::remove(&key) } else { state::write(&key, &counters) }
    }

    /// Counts a row that has come or gone.
    pub(super) fn count(self, change: i32) {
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

impl Slot {
    /// The row's key, in the form of [`order`].
    pub(super) fn key(&self) -> &[u8] {
        &self.entry[self.table.0.len() + 1..self.entry.len() - 1]
    }

    /// The row's bytes. No row has a key that is too long.
    pub(super) fn read(&self) -> Option<Vec<u8>> {
        if self.entry.len() <= KEY_BYTES_MAX { host::read(&self.entry) } else { None }
    }

    pub(super) fn get<T: Data>(&self) -> Option<T> {
        self.read().map(|bytes| known(T::from_bytes(&bytes)))
    }

    /// Removes a row that exists.
    pub(super) fn remove(&self) {
        host::remove(&self.entry);
        self.table.count(-1);
    }

    /// Moves the row in the indexes whose fields have changed, or changes nothing and fails. `old`
    /// and `new` have the CBOR of these fields for each index. Where that is empty or missing, the
    /// row is not in the index.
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
            let (from, to) =
                (self.entry_in(index, old.get(place)), self.entry_in(index, new.get(place)));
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

    fn entry_in(&self, index: &Index, fields: Option<&Vec<u8>>) -> Option<Vec<u8>> {
        let fields = fields.filter(|fields| !fields.is_empty())?;
        let mut entry = self.table.prefix(Some(index));
        order::encode(index.key, fields, &mut entry);
        if !index.is_unique && !index.includes_key {
            entry.put(self.key());
        }
        entry.put(&[END]);
        Some(entry.0)
    }
}

thread_local! {
    /// Counts new entries of indexes. While it stays the same, no query can meet a row twice.
    pub(super) static INDEX_WRITES: core::cell::Cell<u32> = const { core::cell::Cell::new(0) };
}

/// The key that has these bytes in the form of [`order`].
pub(super) fn decode<K: Data>(key: &[u8]) -> K {
    let mut cbor = buffer();
    #[cfg(not(target_arch = "wasm32"))]
    host::charge(host::limits::CONVERSION_FUEL);
    known(order::decode(&mut Reader(key), &mut cbor).and_then(|()| K::from_bytes(&cbor.0)))
}

/// Ends the call on a refusal, for the methods that return none.
#[track_caller]
pub(super) fn insist<T>(result: Result<T>) -> T {
    match result {
        Ok(value) => value,
        Err(refusal) => panic!("{}", refusal.text),
    }
}
