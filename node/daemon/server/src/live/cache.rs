//! Caches recent answers of getters, so that reads and subscriptions need not rerun a getter whose
//! inputs are unchanged.
//!
//! Writes never invalidate the cache. Instead, the code that looks an answer up passes in the
//! shard's [`ChangeLog`]. A cached answer is used only if none of the keys that its getter read has
//! changed since the getter ran. So it is exactly the answer that running the getter again would
//! give.
//!
//! New answers go into a young generation. When that is full, it becomes the old generation, and
//! the previous old generation is dropped.

use super::Query;
use crate::lock;
use smt_ledger::objects::{ChangeLog, Queried};
use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

/// The approximate memory of an entry besides its arguments, answer and keys, in bytes.
const ENTRY_BYTES: usize = 384;

pub(crate) struct Cache {
    generations: Mutex<Generations>,
    generation_bytes: usize,
}

#[derive(Default)]
struct Generations {
    young: HashMap<Arc<Query>, Arc<Entry>>,
    young_bytes: usize,
    runs: usize,
    old: HashMap<Arc<Query>, Arc<Entry>>,
    old_bytes: usize,
}

struct Entry {
    queried: Arc<Queried>,
    /// The newest position of the log at which the answer is known to be valid.
    position: AtomicU64,
    bytes: usize,
}

impl Cache {
    pub(crate) fn new(bytes_max: usize) -> Cache {
        Cache { generations: Mutex::default(), generation_bytes: bytes_max / 2 }
    }

    pub(crate) fn bytes(&self) -> usize {
        let generations = lock(&self.generations);
        generations.young_bytes.saturating_add(generations.old_bytes)
    }

    /// Returns the cached answer if it is still valid at the end of `change_log`. Returns `None` if
    /// validating it would mean checking more than `keys_max` changed keys.
    pub(crate) fn get(
        &self,
        query: &Query,
        change_log: &ChangeLog,
        keys_max: usize,
    ) -> Option<Arc<Queried>> {
        self.find(query, change_log, keys_max).or_else(|| {
            query.caller?;
            self.find(&query.anonymous(), change_log, keys_max)
                .filter(|queried| !queried.has_read_caller)
        })
    }

    /// Looks up exactly `query`, and validates its answer as `get` describes. Records how far the
    /// answer is valid, so that the next lookup checks only newer changes.
    fn find(&self, query: &Query, change_log: &ChangeLog, keys_max: usize) -> Option<Arc<Queried>> {
        let entry = {
            let generations = lock(&self.generations);
            generations.young.get(query).or_else(|| generations.old.get(query))?.clone()
        };
        let position = entry.position.load(Ordering::Relaxed);
        // The answer cannot be validated if it is newer than the change log, or if the change log
        // does not reach back to it.
        let mut changed =
            change_log.since(position).filter(|_| position <= change_log.end())?.enumerate();
        if changed.any(|(count, key)| count >= keys_max || entry.queried.reads.contains(key)) {
            return None;
        }
        entry.position.fetch_max(change_log.end(), Ordering::Relaxed);
        Some(entry.queried.clone())
    }

    pub(crate) fn runs(&self) -> usize {
        lock(&self.generations).runs
    }

    /// Caches the answer of a getter that ran at `position` of the log, and counts the run. If the
    /// getter has not read its caller's address, the answer is cached for all callers.
    pub(crate) fn insert(&self, query: Arc<Query>, position: u64, queried: Arc<Queried>) {
        let is_shared = query.caller.is_some() && !queried.has_read_caller;
        let query = if is_shared { Arc::new(query.anonymous()) } else { query };
        let Generations { young, young_bytes, old, old_bytes, runs } =
            &mut *lock(&self.generations);
        *runs = runs.wrapping_add(1);
        // Do not cache an answer that can change while no key does, such as one that uses the time.
        if queried.reads.is_volatile() {
            return;
        }
        let bytes =
            queried.bytes().saturating_add(query.arguments.len()).saturating_add(ENTRY_BYTES);
        if bytes > self.generation_bytes {
            return;
        }
        let replaced = young.remove(&query).map_or(0, |entry| entry.bytes);
        *young_bytes = young_bytes.saturating_sub(replaced);
        if young_bytes.saturating_add(bytes) > self.generation_bytes {
            (*old, *old_bytes) = (std::mem::take(young), std::mem::take(young_bytes));
        }
        young.insert(query, Arc::new(Entry { queried, position: position.into(), bytes }));
        *young_bytes = young_bytes.saturating_add(bytes);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_ledger::objects::ReadSet;

    fn insert(cache: &Cache, method: u32) -> Arc<Query> {
        let query = Arc::new(Query {
            object: smt_types::Address::default(),
            method,
            arguments: Vec::new(),
            caller: None,
        });
        let queried = Queried {
            outcome: Ok(vec![0; 1 << 20]),
            fuel: 0,
            has_read_caller: false,
            reads: ReadSet::new(vec![(vec![1], vec![2])]),
        };
        cache.insert(query.clone(), 5, Arc::new(queried));
        query
    }

    #[test]
    fn answer_is_served_only_for_states_in_which_it_is_known_to_hold() {
        let (cache, mut change_log) = (Cache::new(16 << 20), ChangeLog::after(5));
        let query = insert(&cache, 1);
        let hits =
            |change_log: &ChangeLog, keys_max| cache.get(&query, change_log, keys_max).is_some();
        assert_eq!(
            [4, 5, 6].map(|position| hits(&ChangeLog::after(position), 9)),
            [false, true, false]
        );
        change_log.push(6, vec![vec![3]]);
        assert_eq!([0, 1, 0].map(|keys_max| hits(&change_log, keys_max)), [false, true, true]);
        change_log.push(7, vec![vec![1, 0]]);
        assert!(!hits(&change_log, 9));
    }

    #[test]
    fn memory_is_bounded() {
        let cache = Cache::new(16 << 20);
        let queries: Vec<_> = (0..40).map(|method| insert(&cache, method)).collect();
        let kept =
            queries.iter().filter_map(|query| cache.get(query, &ChangeLog::after(5), 0)).count();
        assert!((8..=16).contains(&kept), "{kept}");
        assert_eq!(cache.bytes() >> 20, kept);

        let small = Cache::new(1 << 20);
        insert(&small, 0);
        assert_eq!(small.bytes(), 0, "an answer that does not fit is not cached");
    }
}
