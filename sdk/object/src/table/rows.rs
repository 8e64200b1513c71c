//! [`Table`], a collection like a database table that a program can use as a field of its object.
//!
//! Each row is a struct that contains its own primary key. The table assigns a key with
//! `#[key(auto)]` automatically, counting up from 1.

use core::marker::PhantomData;

use super::key::{AsKey, KeyPrefix, KeyRange, cbor_of};
use super::layout::{Layout, Location, or_panic};
use super::query::Query;
use super::row::{Row, all_indexed, indexed, primary};
use super::scan::Scan;
use crate::call::{Refusal, Result};
use crate::data::Data;
use crate::description::{Index, Kind};
use crate::host;
use crate::state::{Filled, Stored, expect_decoded};

/// Rows in the order of their keys, with indexes that are always up to date. A method reads only
/// the rows that it asks for.
///
/// ```
/// # use smt_object::*;
/// #[derive(Row)]
/// #[index(by_due = (due, id), by_owner = (owner, id))]
/// pub struct Job {
///     #[key(auto)]
///     id: u64,
///     owner: Address,
///     /// `None`: not in `by_due`.
///     due: Option<u64>,
/// }
///
/// fn lease(jobs: &mut Table<Job>) {
///     for job in jobs.by_due().range(..=now()).take(10) {
///         jobs.update(job.id, |job| job.due = Some(now() + 30_000));
///     }
/// }
///
/// fn newest(jobs: &Table<Job>, range: PageRange) -> Page<Job> {
///     jobs.by_owner().prefix(caller()).rev().page(range)
/// }
/// ```
#[derive(Debug)]
pub struct Table<R> {
    layout: Layout,
    of: PhantomData<R>,
}

impl<R: Row> Table<R> {
    /// Returns how many rows there are. The count is stored, so this takes one read.
    pub fn len(&self) -> u32 {
        self.layout.counters().0
    }

    /// Returns whether there are no rows.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the row with this key.
    pub fn get<How>(&self, key: impl AsKey<R::Key, How>) -> Option<R> {
        self.locate(&cbor_of(&key)).get()
    }

    /// Returns whether a row has this key.
    pub fn contains<How>(&self, key: impl AsKey<R::Key, How>) -> bool {
        self.locate(&cbor_of(&key)).read().is_some()
    }

    /// Adds the row, or replaces the row with the same key, and returns the key. An automatic key
    /// must be 0, and gets the next number.
    ///
    /// Panics if another row has the same fields in a unique index, if the row or a key is too
    /// long, or if an automatic key is not 0.
    #[track_caller]
    pub fn insert(&mut self, row: R) -> R::Key {
        or_panic(if R::KEYS.is_auto { self.append(row) } else { self.put(&row, true) })
    }

    /// Adds a new row. Refuses with `duplicate` if its key or its fields in a unique index are
    /// taken, with `too_long` if the row or a key is too long, and with `has_key` if an automatic
    /// key is not 0. The table is then unchanged.
    pub fn try_insert(&mut self, row: R) -> Result<R::Key> {
        if R::KEYS.is_auto { self.append(row) } else { self.put(&row, false) }
    }

    /// Like [`Table::insert`], but keeps an automatic key as it is, which a migration needs. Later
    /// rows get higher numbers.
    #[track_caller]
    pub fn insert_with_key(&mut self, row: R) -> R::Key {
        let key = or_panic(self.put(&row, true));
        if let (true, Ok(number)) = (R::KEYS.is_auto, u64::from_bytes(&key.to_bytes())) {
            let (len, highest) = self.layout.counters();
            self.layout.set_counters((len, highest.max(number)));
        }
        key
    }

    /// Changes a row, and returns what the closure returns, or `None` if there is no such row.
    ///
    /// Panics like [`Table::insert`], and if the closure changes the key.
    #[track_caller]
    pub fn update<How, T>(
        &mut self,
        key: impl AsKey<R::Key, How>,
        change: impl FnOnce(&mut R) -> T,
    ) -> Option<T> {
        or_panic(self.change(&cbor_of(&key), |row| Ok(change(row))))
    }

    /// Changes a row, unless the closure returns a refusal. Refuses with `not_found` if there is no
    /// such row, and in the same cases as [`Table::try_insert`]. After any refusal the table is
    /// unchanged.
    pub fn try_update<How, T>(
        &mut self,
        key: impl AsKey<R::Key, How>,
        change: impl FnOnce(&mut R) -> Result<T>,
    ) -> Result<T> {
        self.change(&cbor_of(&key), change)?
            .ok_or_else(|| refuse("not_found", self.layout, "has no row with this key"))
    }

    /// Removes a row and returns it.
    pub fn remove<How>(&mut self, key: impl AsKey<R::Key, How>) -> Option<R> {
        let location = self.locate(&cbor_of(&key));
        let row = location.get()?;
        or_panic(location.reindex(R::KEYS.indexes, &all_indexed(&row), &[]));
        location.remove();
        Some(row)
    }

    /// Returns all rows, in the order of their keys.
    pub fn iter(&self) -> Query<R::Key, R> {
        self.query(None)
    }

    /// Returns all keys.
    pub fn keys(&self) -> Query<R::Key, R::Key> {
        self.iter().keys()
    }

    /// Returns the rows whose keys are in `range`. See [`Query::range`].
    pub fn range<How>(&self, range: impl KeyRange<R::Key, How>) -> Query<R::Key, R> {
        self.iter().range(range)
    }

    /// Returns the rows whose tuple keys begin with `parts`. See [`Query::prefix`].
    pub fn prefix<How>(&self, parts: impl KeyPrefix<R::Key, How>) -> Query<R::Key, R> {
        self.iter().prefix(parts)
    }

    /// Returns the rows whose keys begin with this text or these bytes. See [`Query::starts_with`].
    pub fn starts_with<How>(&self, start: impl KeyPrefix<R::Key, How>) -> Query<R::Key, R> {
        self.iter().starts_with(start)
    }

    /// Returns the rows in the order of `index`, whose keys have the type `K`, or in the order of
    /// their primary keys if `index` is `None`. The methods that `#[derive(Row)]` generates for
    /// indexes call this.
    #[doc(hidden)]
    pub fn query<K>(&self, index: Option<&Index>) -> Query<K, R> {
        Query::new(Scan::new(self.layout, index), |found| Some(found.row()))
    }

    fn locate(&self, key: &[u8]) -> Location {
        self.layout.locate(R::Key::TYPE, key)
    }

    /// Assigns the next automatic key to a new row, stores the row, and returns the key.
    fn append(&mut self, mut row: R) -> Result<R::Key> {
        // Refuse a row whose automatic key is already set. The caller has probably read the row,
        // changed it and inserted it again, and would not want a second copy under a new key.
        // `primary` returns the key's CBOR, which for the number 0 is a single zero byte.
        if !matches!(primary(&row)[..], [0]) {
            let text = "numbers its rows itself: give a new row the key 0, or use `update` or \
                        `insert_with_key`";
            return Err(refuse("has_key", self.layout, text));
        }
        let (len, highest) = self.layout.counters();
        let number = highest.checked_add(1).filter(|number| row.set_number(*number).is_some());
        let number = number.ok_or_else(|| {
            refuse("table_full", self.layout, "has used all its keys: widen their type")
        })?;
        let key = primary(&row);
        store(&self.locate(&key), &[], &row)?;
        self.layout.set_counters((len + 1, number));
        Ok(expect_decoded(Data::from_bytes(&key)))
    }

    /// Stores a row under the key that it contains, and returns that key. If the key is taken,
    /// replaces the old row if `may_replace`, and otherwise fails with `duplicate`.
    fn put(&mut self, row: &R, may_replace: bool) -> Result<R::Key> {
        let key = primary(row);
        let location = self.locate(&key);
        match location.get::<R>() {
            Some(old) if may_replace => store(&location, &all_indexed(&old), row)?,
            Some(_) => {
                return Err(refuse("duplicate", self.layout, "already has a row with this key"));
            }
            None => store(&location, &[], row).map(|()| self.layout.adjust_len(1))?,
        }
        Ok(expect_decoded(Data::from_bytes(&key)))
    }

    /// Reads the row whose key has the CBOR `key`, applies `change`, and writes the row back.
    /// Returns `None` if there is no such row. Writes nothing if `change` fails or alters the key.
    fn change<T>(
        &mut self,
        key: &[u8],
        change: impl FnOnce(&mut R) -> Result<T>,
    ) -> Result<Option<T>> {
        let location = self.locate(key);
        let Some(mut row) = location.get() else { return Ok(None) };
        let old = all_indexed(&row);
        let answer = change(&mut row)?;
        if primary(&row) != key {
            return Err(refuse(
                "key_changed",
                self.layout,
                "cannot change a row's key: remove the row and insert it again",
            ));
        }
        store(&location, &old, &row).map(|()| Some(answer))
    }
}

/// Writes a row and updates its indexes. `old` has the encoded fields of each index before the
/// change, and is empty for a new row.
fn store<R: Row>(location: &Location, old: &[Vec<u8>], row: &R) -> Result<()> {
    location.table.check_length(&location.entry)?;
    let bytes = row.to_bytes();
    location.table.check_row(&bytes)?;
    if !R::KEYS.indexes.is_empty() {
        location.reindex(R::KEYS.indexes, old, &all_indexed(row))?;
    }
    host::write(&location.entry, &bytes);
    Ok(())
}

#[inline(never)]
fn refuse(kind: &str, Layout(name): Layout, text: &str) -> Refusal {
    Refusal::new(kind, format!("`{name}` {text}"))
}

impl<R: Row> Stored for Table<R> {
    const KIND: Kind = Kind::Table(R::KEYS, R::TYPE);

    fn load(name: &'static str) -> Self {
        Table { layout: Layout(name), of: PhantomData }
    }

    fn fill_index(name: &'static str, prefix: &[u8], cursor: &[u8]) -> Option<Filled> {
        let place = R::KEYS
            .indexes
            .iter()
            .position(|index| Layout(name).prefix(Some(index)).0 == prefix)?;
        Some(fill::<R>(Layout(name), place, cursor))
    }
}

/// Adds the rows after `cursor` to index number `place`. Returns the cursor to continue from, or
/// `None` at the end of the table.
///
/// It stops after using a quarter of the call's fuel. A program never frees memory during a call,
/// so with large rows a longer run would exhaust the memory.
fn fill<R: Row>(table: Layout, place: usize, cursor: &[u8]) -> Filled {
    let (mut scan, reserve) = (Scan::new(table, None), host::fuel() / 4 * 3);
    scan.resume(cursor, None);
    while let Some(found) = scan.next() {
        // Add the row to this one index, in which it has no old entry (`&[]`).
        found.location.reindex(
            &R::KEYS.indexes[place..=place],
            &[],
            &[indexed(&found.row::<R>(), place)],
        )?;
        if host::fuel() < reserve {
            return Ok(Some(scan.cursor().to_vec()));
        }
    }
    Ok(None)
}
