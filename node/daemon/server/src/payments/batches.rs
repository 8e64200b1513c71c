//! Reads stored batches with their [`Applied`] records, and builds receipts from them.

use smt_consensus::{Reader, stored};
use smt_types::batch::{BatchTree, Excerpt};
use smt_types::crypto::Cache;
use smt_types::receipt::{AppliedPart, Receipt};
use smt_types::vote::Applied;
use smt_types::{Bounded, Digest, Epoch};
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

/// Each cached batch takes at most about 300 KiB.
const RECENT_BATCHES_MAX: usize = 16;

pub(crate) struct BatchRecord {
    pub(crate) batch: Excerpt,
    applied: Vec<Applied>,
    tree: OnceLock<Option<BatchTree>>,
}

impl BatchRecord {
    fn read(reader: &dyn Reader, digest: &Digest) -> Option<BatchRecord> {
        // Applied records are deleted together with their batch.
        let applied = stored::applied(reader, digest);
        let (batch, _) = stored::BATCHES.get(reader, *digest)?;
        Some(BatchRecord { batch, applied, tree: OnceLock::new() })
    }

    /// Selects a quorum of applied records for the payment at `index`, preferring those with the
    /// earliest [open epochs](Applied::open_epoch).
    fn select_quorum(&self, index: u16, quorum: usize) -> Option<Vec<&Applied>> {
        let mut parts: Vec<&Applied> =
            self.applied.iter().filter(|applied| applied.bits.get(index)).collect();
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

    /// Builds the receipt of the payment at `index`. The caller still has to add the hand-overs.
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
