//! Writes a whole ledger to a store, and opens it again. `store.rs` defines the rows.

use crate::error::LedgerError;
use crate::history;
use crate::ledger::{CutParts, ShardLedger};
use crate::objects::LiveObjects;
use crate::saved::Saved;
use crate::store::{link_write, object_write, read_links, read_meta};
use smt_consensus::archive;
use smt_consensus::ports::{Column, Reader, Write};
use smt_types::ShardAddress;

impl ShardLedger {
    /// Everything that [`ShardLedger::open`] reads, and the history nodes that later proofs need: for an empty store. A cut writes its changes
    /// alone.
    #[must_use]
    pub fn writes(&self) -> Vec<Write> {
        let mut writes = Vec::new();
        Saved::pages(&self.trie, &mut writes);
        writes.extend(self.links.iter().map(|(peer, link)| link_write(*peer, link)));
        writes.extend(self.history.peaks().map(|(height, index, peak)| history::node_write(height, index, peak)));
        let states = self.live_objects().into_iter().flat_map(LiveObjects::all);
        writes.extend(states.map(|(key, value)| object_write((key.to_vec(), Some(value.to_vec())))));
        writes.push(self.meta_write(Saved::whole(self.epoch, self.trie.len())));
        writes
    }

    /// What makes a store that holds another cut hold this one: [`ShardLedger::writes`], and the end of the other cut's accounts and objects.
    #[must_use]
    pub fn replacing(&self, reader: &dyn Reader) -> Vec<Write> {
        let old = |column| archive::rows(reader, column, &[], &[]).map(move |(key, _)| archive::delete(column, key));
        let mut writes: Vec<Write> =
            [Column::Account, Column::AccountDelta, Column::Object].into_iter().flat_map(old).collect();
        writes.append(&mut self.writes());
        writes
    }

    /// Reads the ledger of `shard` back, live = cut. The caller compares [`ShardLedger::state_root`] with the header of
    /// [`epoch`](crate::Ledger::epoch): records are checked for their form alone.
    /// Cost: one hash of 128 bytes a trie node, some microseconds an account.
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
        let accounts = meta.saved.load(meta.epoch, reader)?;
        let links = read_links(shard, reader)?;
        let objects =
            meta.log.map(|(rules, end)| (rules, archive::rows(reader, Column::Object, &[], &[]).collect(), end));
        let parts = CutParts {
            limits: meta.limits,
            fee_account: meta.fee_account,
            epoch: meta.epoch,
            links,
            history: meta.history,
            levels: meta.levels,
            objects,
        };
        let mut ledger = ShardLedger::from_parts(shard, accounts, parts)?;
        ledger.saved = meta.saved;
        Ok(ledger)
    }
}
