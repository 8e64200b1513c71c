//! Buffers the writes of protocol steps, so that later steps can read them before the commit.

use crate::{Durability, Store, StoreError, WriteSet};
use smt_consensus::{Column, Reader, Unreadable, Write};
use std::collections::BTreeMap;
use std::sync::Arc;

type ColumnWrites = BTreeMap<Vec<u8>, Option<Vec<u8>>>;

/// A [`Reader`] that also sees uncommitted writes.
#[derive(Debug)]
pub struct Disk {
    store: Arc<Store>,
    pending: BTreeMap<Column, ColumnWrites>,
}

impl Disk {
    /// Creates a reader over `store`, with no uncommitted writes.
    #[must_use]
    pub fn new(store: Arc<Store>) -> Disk {
        Disk { store, pending: BTreeMap::new() }
    }

    /// Returns the underlying store.
    #[must_use]
    pub fn store(&self) -> &Arc<Store> {
        &self.store
    }

    /// Buffers the writes of a protocol step until the next commit.
    pub fn push(&mut self, writes: impl IntoIterator<Item = Write>) {
        for write in writes {
            self.pending.entry(write.column).or_default().insert(write.key, write.value);
        }
    }

    /// Commits all pushed writes as one atomic set.
    ///
    /// # Errors
    /// [`StoreError`]. The store accepts no further commits then.
    pub fn commit(&mut self, durability: Durability) -> Result<(), StoreError> {
        if self.pending.is_empty() && matches!(durability, Durability::Buffered) {
            return self.store.check_reads();
        }
        let set = self.take_pending();
        self.store.commit(set, durability)
    }

    /// Commits all pushed writes as [`Store::commit_if`] does. They are dropped if `condition` is
    /// false for the committed records, or if one of its reads fails.
    ///
    /// # Errors
    /// As [`Disk::commit`].
    pub fn commit_if(&mut self, condition: impl FnOnce(&Disk) -> bool) -> Result<bool, StoreError> {
        let set = self.take_pending();
        self.store.commit_if(set, || condition(self))
    }

    /// Removes the uncommitted writes. They need not be kept for a retry, because after a failed
    /// commit the store accepts no further commits.
    fn take_pending(&mut self) -> WriteSet {
        let pending = std::mem::take(&mut self.pending);
        let writes = pending.iter().flat_map(|(column, by_key)| {
            by_key.iter().map(|(key, value)| (*column, key.as_slice(), value.as_deref()))
        });
        WriteSet::of(writes)
    }
}

impl Reader for Disk {
    fn get(&self, column: Column, key: &[u8]) -> Option<Vec<u8>> {
        if let Some(value) = self.pending.get(&column).and_then(|by_key| by_key.get(key)) {
            return value.clone();
        }
        Reader::get(&*self.store, column, key)
    }

    fn range(
        &self,
        column: Column,
        prefix: &[u8],
        from: &[u8],
        limit: usize,
    ) -> Vec<(Vec<u8>, Vec<u8>)> {
        let lower = if from < prefix { prefix } else { from };
        let uncommitted: Vec<(&Vec<u8>, &Option<Vec<u8>>)> = self
            .pending
            .get(&column)
            .into_iter()
            .flat_map(|by_key| by_key.range(lower.to_vec()..))
            .take_while(|(key, _)| key.starts_with(prefix))
            .collect();
        // Read extra records, because each pending deletion may hide a stored record.
        let wanted = limit.saturating_add(uncommitted.len());
        let stored = self.store.range(column, prefix, lower, wanted);
        if uncommitted.is_empty() {
            return stored;
        }
        let mut merged: BTreeMap<Vec<u8>, Option<Vec<u8>>> =
            stored.into_iter().map(|(key, value)| (key, Some(value))).collect();
        for (key, value) in uncommitted {
            merged.insert(key.clone(), value.clone());
        }
        merged
            .into_iter()
            .filter_map(|(key, value)| value.map(|value| (key, value)))
            .take(limit)
            .collect()
    }

    fn unreadable(&self, row: Unreadable) {
        self.store.unreadable(row);
    }
}
