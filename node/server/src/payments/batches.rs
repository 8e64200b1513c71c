//! Reads stored batches with their applied records, and builds receipts from them.
//!
//! An *applied record* is a replica's signed statement of which payments of a batch it has applied.
//! It also names the *open epoch*, the epoch that was in progress at that replica at the time. A
//! quorum of applied records makes a payment final, and forms its receipt.

use smt_consensus::{Reader, stored};
use smt_types::batch::{BatchTree, Excerpt};
use smt_types::crypto::Cache;
use smt_types::receipt::{AppliedPart, Receipt};
use smt_types::vote::Applied;
use smt_types::{Bounded, Digest, Epoch};
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

/// The number of batches cached in [`RecentBatches`]. Each takes at most about 300 KiB.
const RECENT_BATCHES_MAX: usize = 16;

/// A stored batch with its applied records.
pub(crate) struct BatchRecord {
    pub(crate) batch: Excerpt,
    applied: Vec<Applied>,
    /// The Merkle tree over the batch's payments, computed when the first receipt needs it.
    tree: OnceLock<Option<BatchTree>>,
}

impl BatchRecord {
    /// Reads the batch `digest` and its applied records, or returns `None` if the batch is not
    /// stored.
    fn read(reader: &dyn Reader, digest: &Digest) -> Option<BatchRecord> {
        // Applied records are deleted together with their batch.
        let applied = stored::applied(reader, digest);
        let (batch, _) = stored::batch(reader, digest)?;
        Some(BatchRecord { batch, applied, tree: OnceLock::new() })
    }

    /// Selects a quorum of applied records for the payment at `index`, preferring those with the
    /// earliest open epochs. Returns them sorted by replica, or `None` if there is no quorum.
    fn select_quorum(&self, index: u16, quorum: usize) -> Option<Vec<&Applied>> {
        let mut parts: Vec<&Applied> =
            self.applied.iter().filter(|applied| applied.bits.get(index)).collect();
        // With more signatures than needed, use those with the earliest epochs.
        parts.sort_by_key(|part| (part.open_epoch, part.replica));
        parts.truncate(quorum);
        if parts.len() < quorum {
            return None;
        }
        parts.sort_by_key(|part| part.replica);
        Some(parts)
    }

    /// Returns the latest open epoch in the receipt of the payment at `index`, or `None` if there
    /// is no quorum of applied records yet.
    pub(crate) fn final_epoch(&self, index: u16, quorum: usize) -> Option<Epoch> {
        self.select_quorum(index, quorum)?.iter().map(|part| part.open_epoch).max()
    }

    /// Builds the receipt of the payment at `index`. The caller still has to add the committee
    /// hand-overs.
    pub(crate) fn receipt(&self, index: u16, quorum: usize) -> Option<Receipt> {
        let payment = self.batch.payment(index)?.clone();
        let tree = self.tree.get_or_init(|| self.batch.tree());
        let path = tree.as_ref()?.path(index)?;
        let parts = self.select_quorum(index, quorum)?.into_iter().map(|applied| AppliedPart {
            replica: applied.replica,
            bits: applied.bits.clone(),
            open_epoch: applied.open_epoch,
            signature: applied.signature,
        });
        let applied = Bounded::truncated(parts.collect());
        Some(Receipt {
            header: self.batch.header.clone(),
            payment,
            path,
            applied,
            hand_overs: Bounded::default(),
        })
    }
}

/// A cache of batches for the duration of one call, so that each is read from the store only once.
#[derive(Default)]
pub(crate) struct Batches(BTreeMap<Digest, Option<BatchRecord>>);

impl Batches {
    /// Returns the batch `digest` if this replica has it, and reads it from the store on first use.
    pub(crate) fn get(&mut self, reader: &dyn Reader, digest: &Digest) -> Option<&BatchRecord> {
        self.0.entry(*digest).or_insert_with(|| BatchRecord::read(reader, digest)).as_ref()
    }
}

/// A cache of batches that have just become final, so that all calls waiting for the same batch
/// share one read of it.
pub(crate) struct RecentBatches(Cache<Arc<BatchRecord>>);

impl RecentBatches {
    pub(crate) fn new() -> RecentBatches {
        RecentBatches(Cache::new(RECENT_BATCHES_MAX))
    }

    /// Builds the receipt of the payment at `index` in the batch `digest`. If the cached batch has
    /// too few applied records, it is read again, because more may have arrived.
    pub(crate) fn receipt(
        &self,
        reader: &dyn Reader,
        (digest, index): (Digest, u16),
        quorum: usize,
    ) -> Option<Receipt> {
        self.0.held(&digest.0).and_then(|record| record.receipt(index, quorum)).or_else(|| {
            let record = Arc::new(BatchRecord::read(reader, &digest)?);
            self.0.hold(&digest.0, record.clone());
            record.receipt(index, quorum)
        })
    }
}
