//! Reads stored batches with their applied records, and builds receipts from them.
//!
//! An *applied record* is a replica's signed statement of which payments of a batch it has applied.
//! It also names the *open epoch*, the epoch that was in progress at that replica at the time. A
//! quorum of applied records makes a payment final, and forms its receipt.

use smt_consensus::{Reader, stored};
use smt_types::batch::{Batch, BatchTree};
use smt_types::crypto::Cache;
use smt_types::receipt::{AppliedPart, Receipt};
use smt_types::vote::Applied;
use smt_types::{Bounded, Digest, Epoch, SignedPayment};
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

/// The number of batches cached in [`Fresh`]. Each takes at most about 300 KiB.
const FRESH_MAX: usize = 16;

/// A stored batch with its applied records.
pub(crate) struct BatchRecord {
    pub(crate) batch: Batch,
    applied: Vec<Applied>,
    /// The Merkle tree over the batch's payments, computed when the first receipt needs it.
    tree: OnceLock<Option<BatchTree>>,
}

impl BatchRecord {
    fn read(reader: &dyn Reader, digest: &Digest) -> Option<BatchRecord> {
        // Applied records are deleted together with their batch.
        let applied = stored::applied(reader, digest);
        let (batch, _) = stored::batch(reader, digest)?;
        Some(BatchRecord { batch, applied, tree: OnceLock::new() })
    }

    /// Selects a quorum of applied records for the payment at `index`, preferring those with the
    /// earliest open epochs. Returns them sorted by replica, or `None` if there is no quorum.
    fn parts(&self, index: u16, quorum: usize) -> Option<Vec<&Applied>> {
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

    /// The epoch in which the payment at `index` is final.
    pub(crate) fn final_epoch(&self, index: u16, quorum: usize) -> Option<Epoch> {
        self.parts(index, quorum)?.iter().map(|part| part.open_epoch).max()
    }

    /// Builds the receipt of the payment at `index`. The caller still has to add the committee
    /// hand-overs.
    pub(crate) fn receipt(&self, index: u16, quorum: usize) -> Option<Receipt> {
        let payment = self.batch.payments.get(usize::from(index))?.clone();
        let tree = self.tree.get_or_init(|| {
            BatchTree::of(self.batch.payments.iter().map(SignedPayment::leaf).collect())
        });
        let path = tree.as_ref()?.path(index)?;
        let parts = self.parts(index, quorum)?.into_iter().map(|applied| AppliedPart {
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
    /// A stored batch, if this replica has it.
    pub(crate) fn get(&mut self, reader: &dyn Reader, digest: &Digest) -> Option<&BatchRecord> {
        self.0.entry(*digest).or_insert_with(|| BatchRecord::read(reader, digest)).as_ref()
    }
}

/// A cache of batches that have just become final, so that all calls waiting for the same batch
/// share one read of it.
pub(crate) struct Fresh(Cache<Arc<BatchRecord>>);

impl Fresh {
    pub(crate) fn new() -> Fresh {
        Fresh(Cache::new(FRESH_MAX))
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
