//! Serves a snapshot: holds a cut, and reads its parts while later cuts are executed.

use super::held::Held;
use super::{OBJECT_BYTES, Page};
use crate::ledger::ShardLedger;
use crate::link::link_changes;
use smt_trie::{CHUNK_ENTRIES_MAX, Chunk, KeyPath, chunk_at};

/// Accounts of a chunk, about: some hundred kilobytes, and less than a millisecond to read from the trie.
const CHUNK_ACCOUNTS: usize = 4096;

impl ShardLedger {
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
