//! Reads stored batches with their applied records, and builds receipts from them.

use smt_consensus::{Reader, stored};
use smt_types::batch::{Batch, BatchTree};
use smt_types::crypto::Cache;
use smt_types::receipt::{AppliedPart, Receipt};
use smt_types::vote::Applied;
use smt_types::{Bounded, Digest, Epoch, SignedPayment};
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

/// Number of batches in [`Fresh`], of some 300 KiB each at most.
const FRESH_MAX: usize = 16;

/// A stored batch with its applied records.
pub(crate) struct BatchRecord {
    pub(crate) batch: Batch,
    applied: Vec<Applied>,
    /// Computed when the first receipt needs it.
    tree: OnceLock<Option<BatchTree>>,
}

impl BatchRecord {
    fn read(reader: &dyn Reader, digest: &Digest) -> Option<BatchRecord> {
        // Applied records are deleted together with their batch.
        let applied = stored::applied(reader, digest);
        let (batch, _) = stored::batch(reader, digest)?;
        Some(BatchRecord { batch, applied, tree: OnceLock::new() })
    }

    /// The records of payment `index` that result in the earliest epoch, by replica; `None` without
    /// a quorum.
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

    /// The receipt of the payment at `index`, without hand-overs.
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

/// The batches of one call, each read once.
#[derive(Default)]
pub(crate) struct Batches(BTreeMap<Digest, Option<BatchRecord>>);

impl Batches {
    /// A stored batch, if this replica has it.
    pub(crate) fn get(&mut self, reader: &dyn Reader, digest: &Digest) -> Option<&BatchRecord> {
        self.0.entry(*digest).or_insert_with(|| BatchRecord::read(reader, digest)).as_ref()
    }
}

/// Batches that have just become final. The calls that wait for one of them share one reading of
/// it.
pub(crate) struct Fresh(Cache<Arc<BatchRecord>>);

impl Fresh {
    pub(crate) fn new() -> Fresh {
        Fresh(Cache::new(FRESH_MAX))
    }

    /// The receipt of the payment at a position. The batch is read again if it lacked records when
    /// it was read.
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
