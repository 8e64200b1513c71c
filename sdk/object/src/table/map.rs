//! [`Map`], an ordered map that a program can use as a field of its object. Each value is a
//! separate key-value entry of the object's state, so a call reads only the values that it uses.

use core::marker::PhantomData;
use core::ops::Bound;

use super::key::{Borrowed, KeyPrefix, KeyRange, Parts};
use super::layout::{Layout, Location, or_panic};
use super::order::is_ordered;
use super::query::Query;
use super::scan::Scan;
use crate::data::Data;
use crate::description::{Keys, Kind};
use crate::state::{self, Stored};

/// A map that is ordered by its keys. It is stored like a [`Table`](super::Table) without indexes,
/// but you need not declare a struct for its contents.
#[derive(Debug)]
pub struct Map<K, V> {
    layout: Layout,
    of: PhantomData<(K, V)>,
}

impl<K: Data, V: Data> Map<K, V> {
    /// Returns how many keys there are. The count is stored, so this takes one read.
    pub fn len(&self) -> u32 {
        self.layout.counters().0
    }

    /// Returns whether there are no keys.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the value under this key.
    pub fn get(&self, key: &K) -> Option<V> {
        self.locate(key).get()
    }

    /// Returns whether there is a value under this key.
    pub fn contains(&self, key: &K) -> bool {
        self.locate(key).read().is_some()
    }

    /// Adds the value, or replaces the existing value under this key. Panics if the key is too
    /// long.
    #[track_caller]
    pub fn insert(&mut self, key: &K, value: &V) {
        let location = self.locate(key);
        or_panic(self.layout.check_length(&location.entry));
        if location.read().is_none() {
            self.layout.adjust_len(1);
        }
        state::write(&location.entry, value);
    }

    /// Removes the value, if there is one.
    pub fn remove(&mut self, key: &K) {
        let location = self.locate(key);
        if location.read().is_some() {
            location.remove();
        }
    }

    /// Returns all keys with their values.
    pub fn iter(&self) -> Query<K, (K, V)> {
        // `None` scans the entries themselves instead of an index. A map's "row" is its value.
        Query::new(Scan::new(self.layout, None), |found| Some((found.key(), found.row())))
    }

    /// Returns the entries after `key`, which need not be in the map.
    pub fn iter_after(&self, key: &K) -> Query<K, (K, V)> {
        // The type arguments say that the bounds are whole keys, passed by reference.
        self.range::<(Parts<0>, Borrowed)>((Bound::Excluded(key), Bound::Unbounded))
    }

    /// Returns all keys.
    pub fn keys(&self) -> Query<K, K> {
        self.iter().keys()
    }

    /// Returns the entries whose keys are in `range`. See [`Query::range`].
    pub fn range<How>(&self, range: impl KeyRange<K, How>) -> Query<K, (K, V)> {
        self.iter().range(range)
    }

    /// Returns the entries whose tuple keys begin with `parts`. See [`Query::prefix`].
    pub fn prefix<How>(&self, parts: impl KeyPrefix<K, How>) -> Query<K, (K, V)> {
        self.iter().prefix(parts)
    }

    /// Returns the entries whose keys begin with this text or these bytes. See
    /// [`Query::starts_with`].
    pub fn starts_with<How>(&self, start: impl KeyPrefix<K, How>) -> Query<K, (K, V)> {
        self.iter().starts_with(start)
    }

    fn locate(&self, key: &K) -> Location {
        self.layout.locate(K::TYPE, &key.to_bytes())
    }
}

impl<K: Data, V: Data> Stored for Map<K, V> {
    const KIND: Kind = {
        assert!(
            is_ordered(K::TYPE),
            "this type cannot be a map's key: round floats to integers, and sort an enum's \
             variants by their discriminants"
        );
        Kind::Table(Keys { key: K::TYPE, fields: &[], is_auto: false, indexes: &[] }, V::TYPE)
    };

    fn load(name: &'static str) -> Self {
        Map { layout: Layout(name), of: PhantomData }
    }
}
