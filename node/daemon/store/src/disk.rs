//! Implements `Reader`, the trait through which the protocol reads stored records.

use crate::{Durability, KeyRange, Order, Store, StoreError, WriteSet};
use smt_consensus::{Column, Reader, Write};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;

type ColumnWrites = BTreeMap<Vec<u8>, Option<Vec<u8>>>;

/// A [`Reader`] that also sees uncommitted writes.
///
/// `Reader` cannot return errors, so a failed read looks like a missing record, and its error is
/// kept for `failure`. If `failure` returns an error, the caller must discard all uncommitted
/// writes, because they may be based on a wrong "no such record".
#[derive(Debug)]
pub struct Disk {
    store: Arc<Store>,
    pending: BTreeMap<Column, ColumnWrites>,
    failed: RefCell<Option<StoreError>>,
}

impl Disk {
    /// Creates a reader over `store`, with no uncommitted writes.
    #[must_use]
    pub fn new(store: Arc<Store>) -> Disk {
        Disk { store, pending: BTreeMap::new(), failed: RefCell::new(None) }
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

    /// Returns and clears the error of the first read that has failed since the last call, if any.
    pub fn failure(&self) -> Option<StoreError> {
        self.failed.borrow_mut().take()
    }

    /// Returns whether [`Disk::failure`] would return an error.
    #[must_use]
    pub fn has_failed(&self) -> bool {
        self.failed.borrow().is_some()
    }

    /// Commits all pushed writes as one atomic set.
    ///
    /// # Errors
    /// [`StoreError`]. The store accepts no further commits then.
    pub fn commit(&mut self, durability: Durability) -> Result<(), StoreError> {
        if self.pending.is_empty() && matches!(durability, Durability::Buffered) {
            return Ok(());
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
        self.store.commit_if(set, || condition(self) && self.failed.borrow().is_none())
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

    fn remember(&self, error: StoreError) {
        self.failed.borrow_mut().get_or_insert(error);
    }
}

impl Reader for Disk {
    fn get(&self, column: Column, key: &[u8]) -> Option<Vec<u8>> {
        if let Some(value) = self.pending.get(&column).and_then(|by_key| by_key.get(key)) {
            return value.clone();
        }
        self.store.get(column, key).unwrap_or_else(|error| {
            self.remember(error);
            None
        })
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
        let range = KeyRange::prefix(prefix).from(lower);
        // Read extra records, because each pending deletion may hide a stored record.
        let wanted = limit.saturating_add(uncommitted.len());
        let stored =
            self.store.scan(column, &range, Order::Ascending, wanted).unwrap_or_else(|error| {
                self.remember(error);
                Vec::new()
            });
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
}

/// A [`Reader`] of committed records, for queries outside the core thread. A failed read is treated
/// as a missing record.
pub struct Committed<'a>(pub &'a Store);

impl Reader for Committed<'_> {
    fn get(&self, column: Column, key: &[u8]) -> Option<Vec<u8>> {
        self.0.get(column, key).ok().flatten()
    }

    fn range(
        &self,
        column: Column,
        prefix: &[u8],
        from: &[u8],
        limit: usize,
    ) -> Vec<(Vec<u8>, Vec<u8>)> {
        let lower = if from < prefix { prefix } else { from };
        let range = KeyRange::prefix(prefix).from(lower);
        self.0.scan(column, &range, Order::Ascending, limit).unwrap_or_default()
    }
}
