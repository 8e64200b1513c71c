//! Writes a whole ledger to a store, and opens it again. `store.rs` defines the rows.
//!
//! A state can be larger than a write set, so it replaces the one in a store in three steps. A
//! crash before the last leaves the old state.
//!
//! 1. [`ShardLedger::spare_rows`] clears the side of the store that is not in use.
//! 2. [`ShardLedger::move_beside`] chooses that side, and [`ShardLedger::bulk`] fills it. The
//!    store's replica may run meanwhile.
//! 3. [`ShardLedger::replacing`] changes sides, in one small set. Step 1 then frees the old state's
//!    space.

use crate::error::LedgerError;
use crate::history;
use crate::ledger::{CutParts, ShardLedger};
use crate::saved::{Extent, Saved};
use crate::store::{link_write, object_write, read_links, read_meta};
use smt_consensus::ports::{Reader, Write};
use smt_consensus::stored;
use smt_types::ShardAddress;

impl ShardLedger {
    /// Everything that [`ShardLedger::open`] reads, and the history nodes that later proofs need:
    /// for an empty store. It is a copy of the whole state, so a node writes [`ShardLedger::bulk`]
    /// in parts instead. A cut writes its changes alone.
    #[must_use]
    pub fn writes(&self) -> Vec<Write> {
        self.bulk().chain(self.replacing()).collect()
    }

    /// The accounts and the objects' rows, made one at a time. They have no effect on a store until
    /// [`ShardLedger::replacing`] follows.
    pub fn bulk(&self) -> impl Iterator<Item = Write> {
        let (rows, side) = (self.live_objects().all(), self.saved.extent.side);
        let rows = rows.map(move |(key, value)| object_write(side, (key, Some(value.to_vec()))));
        Extent::bulk(side, &self.trie).chain(rows)
    }

    /// Deletes all rows on the side that the store of `shard` does not use: an old state, or a part
    /// of a fetched one.
    ///
    /// # Errors
    /// [`LedgerError`] if the store holds no ledger of that shard.
    pub fn spare_rows(
        shard: ShardAddress,
        reader: &dyn Reader,
    ) -> Result<impl Iterator<Item = Write>, LedgerError> {
        let spare = read_meta(shard, reader)?.saved.side.other();
        let delete = move |column| {
            stored::rows(reader, column, &[], &[]).map(move |(key, _)| stored::delete(column, key))
        };
        Ok([spare.accounts(), spare.objects()].into_iter().flat_map(delete))
    }

    /// Makes all writes of this ledger go to the side that the store does not use.
    ///
    /// # Errors
    /// [`LedgerError`] if the store holds no ledger of this shard.
    pub fn move_beside(&mut self, reader: &dyn Reader) -> Result<(), LedgerError> {
        self.saved.extent.side = read_meta(self.shard, reader)?.saved.side.other();
        Ok(())
    }

    /// The write set that makes this ledger the store's state, once the store has all of
    /// [`ShardLedger::bulk`].
    #[must_use]
    pub fn replacing(&self) -> Vec<Write> {
        let links = self.links.iter().map(|(peer, link)| link_write(*peer, link));
        let peaks = self
            .history
            .peaks()
            .map(|(height, index, peak)| history::node_write(height, index, peak));
        let meta = self.meta_write(Extent::whole(self.saved.extent.side, &self.trie));
        links
            .chain(peaks)
            .chain([history::parts_write(self.epoch, self.parts(), None), meta])
            .collect()
    }

    /// Reads the ledger of `shard` back, live = cut. The caller compares
    /// [`ShardLedger::state_root`] with the header of [`epoch`](crate::Ledger::epoch): records are
    /// checked for their form alone. Cost: one hash of 128 bytes a trie node, some microseconds an
    /// account.
    ///
    /// # Errors
    /// [`LedgerError`] for an empty store, another shard's, and damaged records.
    pub fn open(shard: ShardAddress, reader: &dyn Reader) -> Result<ShardLedger, LedgerError> {
        let meta = read_meta(shard, reader)?;
        if meta.levels.levels.len() != usize::from(shard.level()) {
            return Err(LedgerError::Record { kind: "meta", source: None });
        }
        if meta.history.size() != meta.epoch.0 {
            return Err(LedgerError::Record { kind: "meta", source: None });
        }
        let (saved, accounts) = Saved::load(meta.saved, reader)?;
        let links = read_links(shard, reader)?;
        let rows = stored::rows(reader, meta.saved.side.objects(), &[], &[]);
        let objects = (meta.rules, rows.collect(), meta.log);
        let parts = CutParts {
            limits: meta.limits,
            fee_account: meta.fee_account,
            epoch: meta.epoch,
            links,
            history: meta.history,
            levels: meta.levels,
            objects,
        };
        ShardLedger::from_parts(shard, accounts, parts, Some(saved))
    }
}
