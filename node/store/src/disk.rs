//! The core's view of the store: the committed data, overlaid with the writes that are not
//! committed yet.

use crate::{Durability, KeyRange, Order, Store, StoreError, WriteSet};
use smt_consensus::{Column, Reader, Write};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;

type Rows = BTreeMap<Vec<u8>, Option<Vec<u8>>>;

/// A [`Reader`] that also sees uncommitted writes.
///
/// A failed read returns nothing, and its error is remembered. The caller must then discard all
/// uncommitted writes, because they may be based on a wrong "no such record".
#[derive(Debug)]
pub struct Disk {
    store: Arc<Store>,
    /// Uncommitted writes.
    pending: BTreeMap<Column, Rows>,
    failed: RefCell<Option<StoreError>>,
}

impl Disk {
    /// A reader over `store`.
    #[must_use]
    pub fn new(store: Arc<Store>) -> Disk {
        Disk { store, pending: BTreeMap::new(), failed: RefCell::new(None) }
    }

    /// The underlying store.
    #[must_use]
    pub fn store(&self) -> &Arc<Store> {
        &self.store
    }

    /// Adds the writes of a step.
    pub fn push(&mut self, writes: impl IntoIterator<Item = Write>) {
        for write in writes {
            self.pending.entry(write.column).or_default().insert(write.key, write.value);
        }
    }

    /// Takes the error of the first read that has failed since the last call, if any.
    pub fn failure(&self) -> Option<StoreError> {
        self.failed.borrow_mut().take()
    }

    /// Commits all pushed writes as one atomic set.
    ///
    /// # Errors
    /// [`StoreError`]. The store accepts no further commits then.
    pub fn commit(&mut self, durability: Durability) -> Result<(), StoreError> {
        if self.pending.is_empty() && matches!(durability, Durability::Buffered) {
            return Ok(());
        }
        // The pending writes need not be kept for a retry, because after a failed commit the store
        // accepts no other.
        let pending = std::mem::take(&mut self.pending);
        let writes = pending.iter().flat_map(|(column, rows)| {
            rows.iter().map(|(key, value)| (*column, key.as_slice(), value.as_deref()))
        });
        self.store.commit(WriteSet::of(writes), durability)
    }

    fn remember(&self, error: StoreError) {
        self.failed.borrow_mut().get_or_insert(error);
    }
}

impl Reader for Disk {
    fn get(&self, column: Column, key: &[u8]) -> Option<Vec<u8>> {
        if let Some(value) = self.pending.get(&column).and_then(|rows| rows.get(key)) {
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
        let fresh: Vec<(&Vec<u8>, &Option<Vec<u8>>)> = self
            .pending
            .get(&column)
            .into_iter()
            .flat_map(|rows| rows.range(lower.to_vec()..))
            .take_while(|(key, _)| key.starts_with(prefix))
            .collect();
        let range = KeyRange::prefix(prefix).from(lower);
        // Read extra rows, because each pending deletion may hide a stored row.
        let wanted = limit.saturating_add(fresh.len());
        let stored =
            self.store.scan(column, &range, Order::Ascending, wanted).unwrap_or_else(|error| {
                self.remember(error);
                Vec::new()
            });
        if fresh.is_empty() {
            return stored;
        }
        let mut merged: BTreeMap<Vec<u8>, Option<Vec<u8>>> =
            stored.into_iter().map(|(key, value)| (key, Some(value))).collect();
        for (key, value) in fresh {
            merged.insert(key.clone(), value.clone());
        }
        merged
            .into_iter()
            .filter_map(|(key, value)| value.map(|value| (key, value)))
            .take(limit)
            .collect()
    }
}

/// A [`Reader`] of committed records, for queries outside the core's thread.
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
