//! Writes a whole ledger to a store, as after genesis or a state sync, and loads the ledger when a
//! node starts.
//!
//! A state can be too large for one atomic write set. So a store has two
//! [sides](crate::saved::Side) for accounts and objects, of which one is in use. A new state
//! replaces the old one in three steps, and a crash before the last step leaves the old state
//! intact.
//!
//! 1. [`ShardLedger::spare_rows`] clears the side that is not in use.
//! 2. [`ShardLedger::move_beside`] selects that side, and [`ShardLedger::bulk`] fills it. The
//!    store's replica may keep running meanwhile.
//! 3. [`ShardLedger::replacing`] switches sides in one small write set. Repeating step 1 then frees
//!    the old state's space.

use crate::error::LedgerError;
use crate::history::{HISTORY_NODES, PARTS};
use crate::ledger::{CutParts, ShardLedger};
use crate::saved::{Extent, Saved};
use crate::store::{LINKS, read_channels, read_meta};
use smt_consensus::ports::{Reader, Write};
use smt_types::ShardAddress;

impl ShardLedger {
    /// Returns the writes that put this ledger into an empty store. They hold everything that
    /// [`ShardLedger::open`] reads, and the nodes of the history's Merkle tree that later proofs
    /// need.
    ///
    /// This copies the whole state, so a node writes [`ShardLedger::bulk`] in parts instead.
    #[must_use]
    pub fn writes(&self) -> Vec<Write> {
        self.bulk().chain(self.replacing()).collect()
    }

    /// Returns the writes of all accounts and object rows, produced lazily. They do not change the
    /// store's state until [`ShardLedger::replacing`] is written too.
    pub fn bulk(&self) -> impl Iterator<Item = Write> {
        let (rows, side) = (self.live_objects().all(), self.saved.extent.side);
        let rows = rows.map(move |(key, value)| side.write_object((key, Some(value.to_vec()))));
        Extent::bulk(side, &self.trie).chain(rows)
    }

    /// Returns the writes that delete all rows on the unused side of the store of `shard`. That
    /// side may hold an old state, or part of a state from an interrupted state sync.
    ///
    /// # Errors
    /// [`LedgerError`] if the store holds no ledger of that shard.
    pub fn spare_rows(
        shard: ShardAddress,
        reader: &dyn Reader,
    ) -> Result<impl Iterator<Item = Write>, LedgerError> {
        let spare = read_meta(shard, reader)?.saved.side.other();
        let (accounts, objects) = (spare.accounts(), spare.objects());
        let deleted = accounts.scan(reader).keys().map(|key| accounts.delete(key));
        Ok(deleted.chain(objects.scan(reader).keys().map(|key| objects.delete(key))))
    }

    /// Makes all writes of this ledger go to the side that the store does not use.
    ///
    /// # Errors
    /// [`LedgerError`] if the store holds no ledger of this shard.
    pub fn move_beside(&mut self, reader: &dyn Reader) -> Result<(), LedgerError> {
        self.saved.extent.side = read_meta(self.shard, reader)?.saved.side.other();
        Ok(())
    }

    /// Returns the write set that makes this ledger the store's state, once the store has all of
    /// [`ShardLedger::bulk`].
    ///
    /// The set holds the small parts of the state: the channels to other shards, the roots of the
    /// history's complete subtrees, the components of the state root, and the meta record, which
    /// names the side in use.
    #[must_use]
    pub fn replacing(&self) -> Vec<Write> {
        let channels = self.channels.iter().map(|(peer, pair)| LINKS.put(*peer, pair));
        let peaks = self
            .history
            .peaks()
            .map(|(height, index, peak)| HISTORY_NODES.put((height, index), peak));
        let meta = self.meta_write(Extent::whole(self.saved.extent.side, &self.trie));
        channels.chain(peaks).chain([PARTS.put(self.epoch, &(self.parts(), None)), meta]).collect()
    }

    /// Loads the ledger of `shard` from a store, with a live state that equals the cut state.
    ///
    /// Only the form of the records is checked, so the caller must compare
    /// [`ShardLedger::state_root`] with the header of [`epoch`](crate::Ledger::epoch).
    ///
    /// Cost: one hash of 128 bytes per trie node, and a few microseconds per account.
    ///
    /// # Errors
    /// [`LedgerError`] if the store is empty, belongs to another shard, or has damaged records.
    pub fn open(shard: ShardAddress, reader: &dyn Reader) -> Result<ShardLedger, LedgerError> {
        let meta = read_meta(shard, reader)?;
        // A valid record has sums of exchanged money for each level of triangles above the shard,
        // and one element of the history for each epoch.
        if meta.levels.levels.len() != usize::from(shard.level()) {
            return Err(LedgerError::Record { kind: "meta" });
        }
        if meta.history.size() != meta.epoch.0 {
            return Err(LedgerError::Record { kind: "meta" });
        }
        let (saved, accounts) = Saved::load(meta.saved, reader)?;
        let channels = read_channels(shard, reader)?;
        let rows = meta.saved.side.objects().scan(reader).rows().map(|(key, value)| (key, value.0));
        let objects = (meta.rules, rows.collect(), meta.log);
        let parts = CutParts {
            limits: meta.limits,
            fee_account: meta.fee_account,
            epoch: meta.epoch,
            channels,
            history: meta.history,
            levels: meta.levels,
            objects,
        };
        ShardLedger::from_parts(shard, accounts, parts, Some(saved))
    }
}
