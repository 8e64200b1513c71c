//! The data of a *held* cut: a cut that the ledger keeps readable while it executes later cuts, so
//! that peers can fetch that state (`serve.rs`).
//!
//! The state is sent as a *snapshot*. Its *head* has the certified header and the small parts of
//! the state. *Chunks* then carry the leaves of two Merkle tries, one over the accounts and one
//! over the objects' *rows* (key-value pairs).

use super::{Head, Opening};
use crate::account::StateParts;
use crate::objects::Pinned;
use smt_trie::History;
use smt_types::Epoch;
use smt_types::cut::Decision;
use smt_types::header::{CertifiedHeader, LinkChanges};

/// The approximate size of a leaf in a chunk, in bytes.
const LEAF_BYTES: usize = 80;

/// The data of a cut that is held for serving. The tries are not included, because the ledger's
/// tries keep that cut's version themselves. Clones share the object rows.
#[derive(Clone, Debug)]
pub struct Held {
    pub(super) epoch: Epoch,
    /// The values that are hashed into the cut's state root.
    pub(super) parts: StateParts,
    /// The state of the channels to other shards.
    pub(super) links: LinkChanges,
    pub(super) history: History,
    pub(super) objects: Pinned,
    /// The number of accounts and object rows in the cut.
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

    /// Returns the head of this cut's snapshot. `certified` and `decision` must belong to the cut's
    /// epoch.
    #[must_use]
    pub fn head(&self, certified: CertifiedHeader, decision: Decision) -> Head {
        let opening = Opening { certified, parts: self.parts, links: self.links.clone() };
        Head { opening, history: self.history.clone(), decision }
    }
}
