//! The data of a *held* cut: a cut that the ledger keeps readable while it executes later cuts, so
//! that peers can fetch its [snapshot](super).

use super::{Manifest, Opening};
use crate::account::StateParts;
use crate::objects::Pinned;
use smt_trie::History;
use smt_types::Epoch;
use smt_types::cut::Decision;
use smt_types::header::{CertifiedHeader, ChannelChanges};

const LEAF_BYTES: usize = 80;

/// The data of a cut that is held for serving. The tries are not included, because the ledger's
/// tries keep that cut's version themselves. Clones share the object rows.
#[derive(Clone, Debug)]
pub struct Held {
    pub(super) epoch: Epoch,
    pub(super) parts: StateParts,
    pub(super) channels: ChannelChanges,
    pub(super) history: History,
    pub(super) objects: Pinned,
    pub(super) leaves: usize,
    /// The number of leaves and nodes that both tries had in memory when the hold began.
    pub(super) cells: usize,
}

impl Held {
    /// Returns the epoch of the cut.
    #[must_use]
    pub fn epoch(&self) -> Epoch {
        self.epoch
    }

    /// Sorts the object rows into trie order, and returns the approximate size of all chunks in
    /// bytes.
    ///
    /// Sorting millions of rows takes seconds, so call this on a clone in another thread. If this
    /// is never called, the first request for a chunk of objects has to do the sorting.
    #[must_use]
    pub fn prepare(&self) -> usize {
        self.leaves.saturating_mul(LEAF_BYTES).saturating_add(self.objects.bytes())
    }

    /// Returns the manifest of this cut's snapshot. `certified` and `decision` must belong to the
    /// cut's epoch.
    #[must_use]
    pub fn manifest(&self, certified: CertifiedHeader, decision: Decision) -> Manifest {
        let opening = Opening { certified, parts: self.parts, channels: self.channels.clone() };
        Manifest { opening, history: self.history.clone(), decision }
    }
}
