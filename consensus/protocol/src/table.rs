//! A hash map for look-ups on the hot path. It offers no iterators, because their order would
//! differ between runs.

#![expect(clippy::disallowed_types, reason = "wrapped here so that nobody can iterate it")]

use std::borrow::Borrow;
use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::hash::Hash;

/// Returns the capacity that a collection keeps after a cut, given its length `len` at that cut.
///
/// A collection that never shrinks keeps the memory of its largest burst. Twice the length is
/// enough for a steady load, so only a burst makes it grow again.
#[must_use]
pub fn capacity_after_cut(len: usize) -> usize {
    len.saturating_mul(2)
}

/// A hash map that is accessed by key only. It is seeded per process, so an attacker cannot choose
/// colliding keys. Runs are still deterministic, because no result depends on the order of entries.
#[derive(Clone, Debug)]
pub struct Table<K, V>(HashMap<K, V, foldhash::fast::RandomState>);

impl<K, V> Default for Table<K, V> {
    fn default() -> Self {
        Table(HashMap::default())
    }
}

impl<K: Eq + Hash, V> Table<K, V> {
    /// Returns an empty table.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns the value at `key`.
    pub fn get<Q: Eq + Hash + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        self.0.get(key)
    }

    /// Returns a mutable reference to the value at `key`.
    pub fn get_mut<Q: Eq + Hash + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        self.0.get_mut(key)
    }

    /// Returns whether there is a value at `key`.
    pub fn contains_key<Q: Eq + Hash + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.0.contains_key(key)
    }

    /// Returns the entry of `key`, with or without a value.
    pub fn entry(&mut self, key: K) -> Entry<'_, K, V> {
        self.0.entry(key)
    }

    /// Sets the value at `key`, and returns the previous one.
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        self.0.insert(key, value)
    }

    /// Removes and returns the value at `key`.
    pub fn remove<Q: Eq + Hash + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        self.0.remove(key)
    }

    /// Removes the values for which `is_gone` holds, and returns their number.
    pub fn remove_if(&mut self, is_gone: impl Fn(&V) -> bool) -> usize {
        self.0.extract_if(|_, value| is_gone(value)).count()
    }

    /// Removes all entries, but keeps the allocated memory.
    pub fn clear(&mut self) {
        self.0.clear();
    }

    /// Makes room for `more` values.
    pub fn reserve(&mut self, more: usize) {
        self.0.reserve(more);
    }

    /// Frees unused memory, but keeps room for at least `capacity` entries.
    pub fn shrink_to(&mut self, capacity: usize) {
        self.0.shrink_to(capacity);
    }

    /// Returns the number of entries.
    #[must_use]
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Returns whether the table has no entries.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Visits all values in an order that differs between runs. Use it only where the result does
    /// not depend on that order.
    pub fn for_each(&self, visit: impl FnMut(&V)) {
        self.0.values().for_each(visit);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_table_keeps_the_room_of_a_steady_load_but_not_of_a_burst() {
        let mut table = Table::new();
        let mut capacity_after = |load: usize| {
            (0..load).for_each(|key| _ = table.insert(key, ()));
            table.shrink_to(capacity_after_cut(table.len()));
            table.clear();
            table.0.capacity()
        };
        let [burst, steady, again] = [100_000, 100, 100].map(&mut capacity_after);
        assert!(burst >= 100_000 && (100..500).contains(&steady) && again == steady);
    }
}
