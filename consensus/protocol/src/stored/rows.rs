//! Typed access to the rows of a column.
//!
//! A row that cannot be decoded is never taken for a missing one, because it may be a lock or a
//! vote. The read reports it to [`Reader::unreadable`], and the driver then discards everything
//! that depends on the read. So callers need not handle the case.

use super::key::{Key, Prefix};
use crate::ports::{Column, Reader, Unreadable, Write};
use borsh::BorshSerialize;
use smt_types::{Canonical, DecodeError, codec};
use std::fmt::Debug;
use std::marker::PhantomData;

/// The number of rows that a scan without a limit reads at once. Some rows are megabytes long.
const PAGE_ROWS: usize = 256;

/// The rows of one column, whose keys are of type `K` and whose values are canonical bytes of `V`.
/// [`declare_rows`](crate::declare_rows) creates one for each column.
#[derive(Debug)]
pub struct Rows<K, V> {
    /// The column.
    pub column: Column,
    types: PhantomData<fn() -> (K, V)>,
}

/// Declares the types of columns as constants, and lists those in `ALL_ROWS`.
#[macro_export]
macro_rules! declare_rows {
    ($($(#[$doc:meta])* $vis:vis $name:ident in $column:ident: $key:ty => $value:ty;)*) => {
        $(
            $(#[$doc])*
            $vis const $name: &$crate::stored::Rows<$key, $value> =
                &$crate::stored::Rows::new($crate::Column::$column);
        )*

        /// The columns whose types this module declares.
        pub const ALL_ROWS: &[&dyn $crate::stored::AnyRows] = &[$($name),*];
    };
}

impl<K: Key, V: Canonical> Rows<K, V> {
    #[doc(hidden)]
    #[must_use]
    pub const fn new(column: Column) -> Self {
        Rows { column, types: PhantomData }
    }

    /// Returns the value at `key`.
    #[must_use]
    pub fn get(&self, reader: &dyn Reader, key: K) -> Option<V> {
        report(reader, self.decode_value(&reader.get(self.column, &key.to_key())?))
    }

    /// Returns whether there is a row at `key`, without decoding its value.
    #[must_use]
    pub fn has(&self, reader: &dyn Reader, key: K) -> bool {
        reader.get(self.column, &key.to_key()).is_some()
    }

    /// Begins a scan of all rows, in ascending order of keys.
    #[must_use]
    pub fn scan<'a>(&'a self, reader: &'a dyn Reader) -> Scan<'a, K, V> {
        Scan { rows: self, reader, prefix: Vec::new(), from: Vec::new(), limit: None }
    }

    /// Returns the write that sets the value at `key`.
    #[must_use]
    pub fn put(&self, key: K, value: &V) -> Write {
        self.put_as(key, value)
    }

    /// Like `put`, for a borrowed `value` of another type that is encoded like `V`.
    pub(super) fn put_as(&self, key: K, value: &impl BorshSerialize) -> Write {
        Write { column: self.column, key: key.to_key(), value: Some(codec::to_bytes(value)) }
    }

    /// Returns the write that deletes the row at `key`.
    #[must_use]
    pub fn delete(&self, key: K) -> Write {
        Write::delete(self.column, key.to_key())
    }

    /// Decodes a row that was read from `reader` as bytes.
    #[must_use]
    pub fn read(&self, reader: &dyn Reader, key: &[u8], value: &[u8]) -> Option<(K, V)> {
        report(reader, self.decode_key(key)).zip(report(reader, self.decode_value(value)))
    }

    fn decode_key(&self, mut bytes: &[u8]) -> Result<K, Unreadable> {
        K::read(&mut bytes).filter(|_| bytes.is_empty()).ok_or_else(|| Unreadable {
            column: self.column,
            cause: DecodeError::Malformed("its key has another form".to_owned()),
        })
    }

    fn decode_value(&self, bytes: &[u8]) -> Result<V, Unreadable> {
        V::from_bytes(bytes, bytes.len()).map_err(|cause| Unreadable { column: self.column, cause })
    }
}

impl<K: Key, A: Canonical, B: Canonical> Rows<K, (A, B)> {
    /// Like [`Rows::put`], but borrows the two halves of the value.
    #[must_use]
    pub fn put_pair(&self, key: K, first: &A, second: &B) -> Write {
        self.put_as(key, &(first, second))
    }
}

fn report<T>(reader: &dyn Reader, decoded: Result<T, Unreadable>) -> Option<T> {
    decoded.map_err(|unreadable| reader.unreadable(unreadable)).ok()
}

/// [`Rows`] of any type, with which a whole store can be checked.
pub trait AnyRows {
    /// Returns the column.
    fn column(&self) -> Column;

    /// Decodes the key and the value of a row.
    ///
    /// # Errors
    /// One of them is not of the column's type.
    fn decode(&self, key: &[u8], value: &[u8]) -> Result<Box<dyn Debug>, Unreadable>;
}

impl<K: Key + Debug + 'static, V: Canonical + Debug + 'static> AnyRows for Rows<K, V> {
    fn column(&self) -> Column {
        self.column
    }

    fn decode(&self, key: &[u8], value: &[u8]) -> Result<Box<dyn Debug>, Unreadable> {
        Ok(Box::new((self.decode_key(key)?, self.decode_value(value)?)))
    }
}

/// A selection of a column's rows. Its iterators end at an unreadable row.
pub struct Scan<'a, K, V> {
    rows: &'a Rows<K, V>,
    reader: &'a dyn Reader,
    prefix: Vec<u8>,
    from: Vec<u8>,
    limit: Option<usize>,
}

impl<'a, K: Key, V: Canonical> Scan<'a, K, V> {
    /// Selects the keys that begin with `prefix`.
    #[must_use]
    pub fn under(self, prefix: impl Prefix<K>) -> Self {
        Scan { prefix: prefix.to_key(), ..self }
    }

    /// Selects the keys from `first` on.
    #[must_use]
    pub fn from(self, first: impl Prefix<K>) -> Self {
        Scan { from: first.to_key(), ..self }
    }

    /// Selects the keys above `key`.
    #[must_use]
    pub fn after(self, key: K) -> Self {
        Scan { from: (key, 0u8).to_key(), ..self }
    }

    /// Selects only the first `limit` rows, and reads them at once.
    #[must_use]
    pub fn limit(self, limit: usize) -> Self {
        Scan { limit: Some(limit), ..self }
    }

    /// Returns the first row, without reading further ones.
    #[must_use]
    pub fn first(self) -> Option<(K, V)> {
        self.limit(1).rows().next()
    }

    /// Returns the keys with their values.
    pub fn rows(self) -> impl Iterator<Item = (K, V)> + use<'a, K, V> {
        let Scan { rows, reader, .. } = self;
        self.bytes().map_while(move |(key, value)| rows.read(reader, &key, &value))
    }

    /// Returns the values.
    pub fn values(self) -> impl Iterator<Item = V> + use<'a, K, V> {
        self.rows().map(|(_, value)| value)
    }

    /// Returns the keys, without decoding the values.
    pub fn keys(self) -> impl Iterator<Item = K> + use<'a, K, V> {
        let Scan { rows, reader, .. } = self;
        self.bytes().map_while(move |(key, _)| report(reader, rows.decode_key(&key)))
    }

    fn bytes(self) -> impl Iterator<Item = (Vec<u8>, Vec<u8>)> + use<'a, K, V> {
        let Scan { rows, reader, prefix, from, limit } = self;
        let mut next = Some(from.max(prefix.clone()));
        let pages = std::iter::from_fn(move || {
            let page =
                reader.range(rows.column, &prefix, &next.take()?, limit.unwrap_or(PAGE_ROWS));
            let has_more = limit.is_none() && page.len() >= PAGE_ROWS;
            next = page.last().filter(|_| has_more).map(|(last, _)| [last, &[0][..]].concat());
            Some(page)
        });
        pages.flatten()
    }
}
