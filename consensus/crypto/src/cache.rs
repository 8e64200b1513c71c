//! A bounded, thread-safe cache of values that are computed from 32 bytes, such as a public key or
//! a digest.

use std::fmt;
use std::sync::{Mutex, MutexGuard, PoisonError};

type Entry<V> = Option<([u8; 32], V)>;

/// A cache with a fixed number of slots, each with its own lock. The first bytes of a key choose
/// two slots, so that few keys compete while the cache has room. If both are taken, a new key
/// evicts the entry in the first.
///
/// A look-up compares the whole key, so an attacker cannot make the cache return another key's
/// value. Flooding the cache only evicts entries, which is no worse than having no cache.
pub struct Cache<V>(Box<[Mutex<Entry<V>>]>);

impl<V: Clone> Cache<V> {
    /// Creates a cache with `slots` slots. With 0, nothing is cached.
    #[must_use]
    pub fn new(slots: usize) -> Cache<V> {
        Cache(std::iter::repeat_with(Mutex::default).take(slots).collect())
    }

    fn slots(&self, key: &[u8; 32]) -> impl Iterator<Item = MutexGuard<'_, Entry<V>>> {
        key.as_chunks().0.iter().take(2).filter_map(|word| {
            let index = u64::from_le_bytes(*word).checked_rem(self.0.len() as u64)?;
            let slot = self.0.get(usize::try_from(index).ok()?)?;
            // A poisoned lock is safe to use: an entry is replaced in one assignment, so a panic
            // cannot leave it half written.
            Some(slot.lock().unwrap_or_else(PoisonError::into_inner))
        })
    }

    fn slot_of(&self, key: &[u8; 32]) -> Option<MutexGuard<'_, Entry<V>>> {
        self.slots(key).find(|slot| slot.as_ref().is_some_and(|(held, _)| held == key))
    }

    /// Returns the cached value for `key`, if there is one.
    #[must_use]
    pub fn held(&self, key: &[u8; 32]) -> Option<V> {
        self.slot_of(key)?.as_ref().map(|(_, value)| value.clone())
    }

    /// Removes and returns the cached value for `key`, if there is one.
    pub fn take(&self, key: &[u8; 32]) -> Option<V> {
        // Empty both slots, because two threads that hold a key at once can each fill one.
        let taken = self.slots(key).map(|mut slot| slot.take_if(|(held, _)| held == key));
        taken.fold(None, Option::or).map(|(_, value)| value)
    }

    /// Caches `value` for `key`, which may evict another entry.
    pub fn hold(&self, key: &[u8; 32], value: V) {
        let slot = self.slot_of(key).or_else(|| self.slots(key).find(|slot| slot.is_none()));
        if let Some(mut slot) = slot.or_else(|| self.slots(key).next()) {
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
    fn a_cache_that_is_half_full_has_lost_few_keys() {
        let cache = Cache::new(2_000);
        let keys = (0..1_000u32).map(|number| *blake3::hash(&number.to_le_bytes()).as_bytes());
        keys.clone().for_each(|key| cache.hold(&key, ()));
        assert!(keys.filter_map(|key| cache.take(&key)).count() > 900);
    }

    #[test]
    fn a_key_in_both_its_slots_is_taken_once() {
        let (cache, key) = (Cache::new(7), std::array::from_fn(|at| u8::from(at == 0)));
        cache.slots(&key).for_each(|mut slot| *slot = Some((key, ())));
        assert_eq!([cache.take(&key), cache.take(&key)], [Some(()), None]);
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
