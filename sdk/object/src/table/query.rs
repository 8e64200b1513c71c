//! Defines `Query`, with which a program iterates over a range of a table, a map or an index, in
//! either direction.
//!
//! A query adds types to a [`Scan`], which works on keys in the [ordered encoding](super::order).

use core::marker::PhantomData;
use core::ops::Bound::{self, Included};

use super::key::{AsKey, KeyPrefix, KeyRange, Parts, bytes_of};
use super::order::{BEYOND, END};
use super::page::{self, Page, PageRange};
use super::row::Row;
use super::scan::{Found, Scan};
use crate::data::Data;
use crate::description::Type;
use crate::state::KEY_BYTES_MAX;

/// An iterator over items of the type `T`, in the order of keys of the type `K`. Each step reads
/// one row, so `take(10)` is cheap in a large table.
///
/// A query does not borrow its table. It sees changes to the rows that are still ahead, and yields
/// no row twice.
#[derive(Clone)]
#[must_use = "a query reads nothing until you iterate over it"]
pub struct Query<K, T, F = fn(&Found) -> Option<T>> {
    scan: Scan,
    /// The function that converts a row into an item, or returns `None` to skip the row.
    select: F,
    of: PhantomData<fn(K) -> T>,
}

impl<K, T, F: FnMut(&Found) -> Option<T>> Query<K, T, F> {
    pub(super) fn new(scan: Scan, select: F) -> Self {
        Query { scan, select, of: PhantomData }
    }

    /// Restricts the query to a range of keys. The bounds may be leading parts of a key: with the
    /// key `(due, id)`, `..=now` includes every row with `due <= now`, whatever its `id`.
    pub fn range<How>(mut self, range: impl KeyRange<K, How>) -> Self {
        let [low, high] = range.ends();
        self.scan.narrow(as_slice(&low), as_slice(&high));
        self
    }

    /// Keeps the keys whose leading parts equal these: `prefix(owner)` or `prefix((owner, day))`.
    ///
    /// If the whole key is one string, `prefix` would be ambiguous and does not compile. Use
    /// [`Query::starts_with`] or [`Query::equal_to`]:
    ///
    /// ```compile_fail,E0080
    /// smt_object::old::<smt_object::Map<String, u8>>("names").prefix("de").count();
    /// ```
    pub fn prefix<How>(self, parts: impl KeyPrefix<K, How>) -> Self
    where
        K: Data,
    {
        const {
            assert!(
                !is_string(K::TYPE),
                "this key is one string: use `starts_with` or `equal_to` instead of `prefix`"
            )
        };
        self.within(&bytes_of(&parts))
    }

    /// Keeps the rows with exactly this key. In an index that is not unique, many rows can share a
    /// key.
    pub fn equal_to<How>(self, key: impl AsKey<K, How>) -> Self
    where
        K: Data,
    {
        // `Parts<0>` selects the whole key instead of some of its leading parts.
        self.within(&bytes_of::<K, (Parts<0>, How)>(&key))
    }

    /// Returns the first item with exactly this key. Use it for a lookup in a unique index.
    pub fn get<How>(self, key: impl AsKey<K, How>) -> Option<T>
    where
        K: Data,
    {
        self.equal_to(key).next()
    }

    /// Like [`Query::prefix`], but the last part is only the start of a text or of bytes:
    /// `starts_with("de")`, `starts_with((team, "de"))`.
    pub fn starts_with<How, Q: KeyPrefix<K, How>>(mut self, start: Q) -> Self {
        const {
            assert!(
                ends_in_string(Q::PARTS),
                "`starts_with` needs a text or bytes as its last part: use `prefix`"
            )
        };
        let mut low = bytes_of(&start);
        // Strip the end markers of the string and of the tuples around it. This removes nothing
        // else, because an encoded string contains no zero.
        while low.pop_if(|last| *last == END).is_some() {}
        // This bound sorts after every key that begins with `low`.
        let high = [&low[..], &[BEYOND; KEY_BYTES_MAX]].concat();
        self.scan.narrow(Included(&low), Included(&high));
        self
    }

    /// Reverses the direction.
    pub fn rev(mut self) -> Self {
        self.scan.is_reversed ^= true;
        self
    }

    /// Like [`Iterator::filter`], but the result can still be paged. The rows that it drops cost
    /// fuel too.
    pub fn filter(
        self,
        mut keep: impl FnMut(&T) -> bool,
    ) -> Query<K, T, impl FnMut(&Found) -> Option<T>> {
        self.filter_map(move |item| keep(&item).then_some(item))
    }

    /// Like [`Iterator::map`], but the result can still be paged.
    pub fn map<U>(
        self,
        mut convert: impl FnMut(T) -> U,
    ) -> Query<K, U, impl FnMut(&Found) -> Option<U>> {
        self.filter_map(move |item| Some(convert(item)))
    }

    /// Like [`Iterator::filter_map`], but the result can still be paged.
    pub fn filter_map<U>(
        self,
        mut convert: impl FnMut(T) -> Option<U>,
    ) -> Query<K, U, impl FnMut(&Found) -> Option<U>> {
        let Query { scan, mut select, .. } = self;
        Query::new(scan, move |found: &Found| select(found).and_then(&mut convert))
    }

    /// Returns the page that a client has asked for. It ends early at 1,000 items, at 120 KiB, or
    /// when it has used half of the fuel that was left.
    pub fn page(self, range: PageRange) -> Page<T>
    where
        T: Data,
    {
        page::collect(self.scan, range, self.select)
    }

    fn within(mut self, prefix: &[u8]) -> Self {
        self.scan.narrow(Included(prefix), Included(prefix));
        self
    }

    /// Returns the next item that `select` accepts, from the high end of the remaining range if
    /// `is_down`, and otherwise from the low end.
    fn step(&mut self, is_down: bool) -> Option<T> {
        loop {
            if let Some(item) = (self.select)(&self.scan.step(is_down)?) {
                return Some(item);
            }
        }
    }
}

impl<K, R: Row> Query<K, R> {
    /// Yields the rows' primary keys instead of the rows. In an index this reads no row, which
    /// saves much fuel if rows are large.
    pub fn keys(self) -> Query<K, R::Key> {
        Query::new(self.scan, |found| Some(found.key()))
    }
}

impl<K: Data, V> Query<K, (K, V)> {
    /// Returns the keys of a map, without decoding their values.
    pub fn keys(self) -> Query<K, K> {
        Query::new(self.scan, |found| Some(found.key()))
    }
}

impl<K, T, F: FnMut(&Found) -> Option<T>> Iterator for Query<K, T, F> {
    type Item = T;

    fn next(&mut self) -> Option<T> {
        self.step(self.scan.is_reversed)
    }
}

impl<K, T, F: FnMut(&Found) -> Option<T>> DoubleEndedIterator for Query<K, T, F> {
    fn next_back(&mut self) -> Option<T> {
        self.step(!self.scan.is_reversed)
    }
}

fn as_slice(end: &Bound<Vec<u8>>) -> Bound<&[u8]> {
    end.as_ref().map(Vec::as_slice)
}

const fn is_string(of: &Type) -> bool {
    matches!(of, Type::Plain(name) if matches!(name.as_bytes(), b"string" | b"bytes"))
}

const fn ends_in_string(of: &Type) -> bool {
    if let Type::Tuple([.., last]) = of { ends_in_string(last) } else { is_string(of) }
}
