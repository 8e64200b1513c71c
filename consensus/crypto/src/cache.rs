//! A bounded cache of what is computed from 32 bytes: a key, or a digest.

use std::fmt;
use std::sync::{Mutex, MutexGuard, PoisonError};

type Entry<V> = Option<([u8; 32], V)>;

/// A fixed number of slots, each with a lock of its own. The first bytes of a key choose its slot;
/// a new key replaces the one there.
///
/// It holds only what `compute` returned for the same bytes, so nobody can make it answer falsely.
/// Flooding it with keys costs others no more than having no cache.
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
        // An entry is replaced at once, so a thread that panicked while it held the lock has left a
        // whole one.
        index
            .and_then(|index| self.0.get(index))
            .map(|slot| slot.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// What is remembered for `key`.
    #[must_use]
    pub fn held(&self, key: &[u8; 32]) -> Option<V> {
        let slot = self.slot(key)?;
        slot.as_ref().filter(|(held, _)| held == key).map(|(_, value)| value.clone())
    }

    /// The same, but it is forgotten now.
    pub fn take(&self, key: &[u8; 32]) -> Option<V> {
        self.slot(key)?.take_if(|(held, _)| held == key).map(|(_, value)| value)
    }

    /// Remembers a value.
    pub fn hold(&self, key: &[u8; 32], value: V) {
        if let Some(mut slot) = self.slot(key) {
            *slot = Some((*key, value));
        }
    }

    /// What `compute` gives for `key`, remembered or computed.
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
