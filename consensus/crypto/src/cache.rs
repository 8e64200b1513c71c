//! A bounded cache of values that are computed from 32 bytes, such as a public key or a digest.

use std::fmt;
use std::sync::{Mutex, MutexGuard, PoisonError};

type Entry<V> = Option<([u8; 32], V)>;

/// A direct-mapped cache: a fixed number of slots, each with its own lock. The first bytes of a key
/// choose its slot, and a new key evicts the slot's previous entry.
///
/// The cache holds only what `compute` returned for the same bytes, so an attacker cannot make it
/// return a wrong value. Flooding it with keys is no worse for other users than having no cache.
pub struct Cache<V>(Box<[Mutex<Entry<V>>]>);

impl<V: Clone> Cache<V> {
    /// A cache with `slots` slots; with 0 it remembers nothing.
    #[must_use]
    pub fn new(slots: usize) -> Cache<V> {
        Cache(std::iter::repeat_with(Mutex::default).take(slots).collect())
    }

    fn slot(&self, key: &[u8; 32]) -> Option<MutexGuard<'_, Entry<V>>> {
        let [a, b, c, d, e, f, g, h, ..] = *key;
        let first = u64::from_le_bytes([a, b, c, d, e, f, g, h]);
        let index =
            first.checked_rem(self.0.len() as u64).and_then(|index| usize::try_from(index).ok());
        // A poisoned lock is safe to use: an entry is replaced in one assignment, so a panic cannot
        // leave it half written.
        index
            .and_then(|index| self.0.get(index))
            .map(|slot| slot.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Returns the cached value for `key`, if there is one.
    #[must_use]
    pub fn held(&self, key: &[u8; 32]) -> Option<V> {
        let slot = self.slot(key)?;
        slot.as_ref().filter(|(held, _)| held == key).map(|(_, value)| value.clone())
    }

    /// Removes and returns the cached value for `key`, if there is one.
    pub fn take(&self, key: &[u8; 32]) -> Option<V> {
        self.slot(key)?.take_if(|(held, _)| held == key).map(|(_, value)| value)
    }

    /// Caches `value` for `key`, evicting the slot's previous entry.
    pub fn hold(&self, key: &[u8; 32], value: V) {
        if let Some(mut slot) = self.slot(key) {
            *slot = Some((*key, value));
        }
    }

    /// Returns the cached value for `key`, or calls `compute` and caches its result.
    pub fn get(&self, key: &[u8; 32], compute: impl FnOnce() -> V) -> V {
        self.held(key).unwrap_or_else(|| {
            let value = compute();
            self.hold(key, value.clone());
            value
        })
    }
}

impl<V> fmt::Debug for Cache<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} slots", self.0.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Keys that share their first 31 bytes share a slot; each still gets its own value.
    #[test]
    fn keys_that_differ_in_the_last_byte_are_not_confused() {
        let cache = Cache::new(1 << 10);
        for last in (0..=0xff).chain((0..=0xff).rev()) {
            let mut key = [7; 32];
            key[31] = last;
            assert_eq!(cache.get(&key, || last), last);
            assert_eq!(cache.get(&key, || unreachable!("remembered")), last);
        }
    }

    #[test]
    fn without_slots_everything_is_computed() {
        let cache = Cache::new(0);
        assert_eq!([cache.get(&[1; 32], || 1), cache.get(&[1; 32], || 2)], [1, 2]);
    }

    #[test]
    fn a_poisoned_slot_still_works() {
        let cache = Cache::new(1);
        assert_eq!(cache.get(&[1; 32], || 1), 1);
        std::thread::scope(|scope| {
            let died = scope.spawn(|| {
                let _held = cache.0.first().unwrap().lock();
                panic!("on purpose, with the lock in hand");
            });
            assert!(died.join().is_err());
        });
        assert!(cache.0.first().unwrap().is_poisoned());
        for key in [1, 2, 1, 2] {
            assert_eq!(cache.get(&[key; 32], || key), key);
        }
    }
}
