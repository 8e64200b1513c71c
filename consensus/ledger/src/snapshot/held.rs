//! A cut that is being served as a snapshot.

use super::{Head, Opening};
use crate::account::StateParts;
use crate::objects::Pinned;
use smt_trie::History;
use smt_types::Epoch;
use smt_types::cut::Decision;
use smt_types::header::{CertifiedHeader, LinkChanges};

/// Bytes of a leaf in a chunk, about.
const LEAF_BYTES: usize = 80;

/// What is kept of a held cut beside the versions of its tries. A copy shares its rows.
#[derive(Clone, Debug)]
pub struct Held {
    pub(super) epoch: Epoch,
    pub(super) parts: StateParts,
    pub(super) links: LinkChanges,
    pub(super) history: History,
    pub(super) objects: Pinned,
    /// Its accounts and rows.
    pub(super) leaves: usize,
    /// Leaves and nodes that both tries had in memory when it was held.
    pub(super) cells: usize,
}

impl Held {
    /// Its epoch.
    #[must_use]
    pub fn epoch(&self) -> Epoch {
        self.epoch
    }

    /// Sorts its rows for chunks, and returns about how many bytes all chunks have. That takes
    /// seconds for millions of rows, so call it on another thread, with a copy. Otherwise the first
    /// chunk of objects takes as long.
    #[must_use]
    pub fn prepare(&self) -> usize {
        self.leaves.saturating_mul(LEAF_BYTES).saturating_add(self.objects.bytes())
    }

    /// The beginning of its snapshot. `certified` and `decision` are those of its epoch.
    #[must_use]
    pub fn head(&self, certified: CertifiedHeader, decision: Decision) -> Head {
        let opening = Opening { certified, parts: self.parts, links: self.links.clone() };
        Head { opening, history: self.history.clone(), decision }
    }
}
