//! A cut kept readable while later ones are executed.

use super::{Head, Opening, Page};
use crate::ledger::ShardLedger;
use crate::{Link, StateParts};
use smt_trie::{CHUNK_ENTRIES_MAX, Chunk, History, KeyPath, chunk_at};
use smt_types::codec::Bounded;
use smt_types::cut::Decision;
use smt_types::header::{CertifiedHeader, LinkChange, LinkChanges};
use smt_types::{Epoch, ShardAddress};
use std::collections::BTreeMap;

/// Accounts of a chunk, about: some hundred kilobytes, and less than a millisecond for whoever reads them out of a trie.
const CHUNK_ACCOUNTS: usize = 4096;

/// Bytes of a page of objects' states, about.
pub(super) const OBJECT_BYTES: usize = 1 << 20;

/// What is kept of a held cut beside its accounts.
#[derive(Clone, Debug)]
pub struct Held {
    epoch: Epoch,
    parts: StateParts,
    links: LinkChanges,
    history: History,
    /// Bytes of the account trie when the cut was held.
    resident_bytes: usize,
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

pub(crate) fn link_changes(links: &BTreeMap<ShardAddress, Link>) -> LinkChanges {
    let link =
        |(peer, link): (&ShardAddress, &Link)| LinkChange { peer: *peer, sent: link.sent, received: link.received };
    // A network has at most as many shards as the list has room for.
    LinkChanges(Bounded::truncated(links.iter().map(link).collect()))
}

impl ShardLedger {
    /// The newest cut opened; `certified` is its header.
    #[must_use]
    pub fn opening(&self, certified: CertifiedHeader) -> Opening {
        Opening { certified, parts: self.parts(), links: link_changes(&self.links) }
    }

    /// Keeps the newest cut readable from now on, instead of one held before.
    ///
    /// # Panics
    /// If the next cut is being executed: the trie then has a part of it.
    pub fn hold(&mut self) {
        assert!(!self.is_executing(), "cut {} is held while the next one is executed", self.epoch);
        self.release();
        self.trie.retain(self.epoch.0);
        self.held = Some(Held {
            epoch: self.epoch,
            parts: self.parts(),
            links: link_changes(&self.links),
            history: self.history.clone(),
            resident_bytes: self.trie.stats().resident_bytes,
        });
    }

    /// Lets the held cut go.
    pub fn release(&mut self) {
        if self.held.take().is_some() {
            self.trie.prune(u64::MAX);
        }
    }

    /// The held cut.
    #[must_use]
    pub fn held(&self) -> Option<&Held> {
        self.held.as_ref()
    }

    /// By how many bytes the account trie has grown since the cut was held: what it costs to keep, and new accounts.
    #[must_use]
    pub fn held_bytes(&self) -> usize {
        let since = self.held.as_ref().map(|held| held.resident_bytes);
        since.map_or(0, |since| self.trie.stats().resident_bytes.saturating_sub(since))
    }

    /// The held cut's objects' states from a key on, about a megabyte, and whether that is all. `None` if no cut is held, or objects have changed
    /// too much since.
    #[must_use]
    pub fn held_objects(&self, from: &[u8]) -> Option<(Page, bool)> {
        self.objects.as_ref()?.page(self.held.as_ref()?.epoch, from, OBJECT_BYTES)
    }

    /// The chunk of the held cut's accounts around a path; `None` if no cut is held, or it has no accounts.
    #[must_use]
    pub fn held_chunk(&self, path: &KeyPath) -> Option<Chunk> {
        let view = self.trie.view(self.held.as_ref()?.epoch.0)?;
        // The first depth at which an even spread leaves no more than wanted in a slot.
        let (mut slot, mut accounts) = (self.shard.level(), view.len());
        while accounts > CHUNK_ACCOUNTS {
            (slot, accounts) = (slot.saturating_add(1), accounts / 3);
        }
        chunk_at(&view, path, slot, CHUNK_ENTRIES_MAX)
    }
}
