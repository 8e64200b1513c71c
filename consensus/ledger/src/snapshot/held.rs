//! The small parts of a cut that is being served as a snapshot.

use super::{Head, Opening};
use crate::account::StateParts;
use smt_trie::History;
use smt_types::Epoch;
use smt_types::cut::Decision;
use smt_types::header::{CertifiedHeader, LinkChanges};

/// What is kept of a held cut beside its accounts.
#[derive(Clone, Debug)]
pub struct Held {
    pub(super) epoch: Epoch,
    pub(super) parts: StateParts,
    pub(super) links: LinkChanges,
    pub(super) history: History,
    /// Bytes of the account trie when the cut was held.
    pub(super) resident_bytes: usize,
}

impl Held {
    /// Its epoch.
    #[must_use]
    pub fn epoch(&self) -> Epoch {
        self.epoch
    }

    /// The beginning of its snapshot. `certified` and `decision` are those of its epoch.
    #[must_use]
    pub fn head(&self, certified: CertifiedHeader, decision: Decision) -> Head {
        let opening = Opening { certified, parts: self.parts, links: self.links.clone() };
        Head { opening, history: self.history.clone(), decision }
    }
}
