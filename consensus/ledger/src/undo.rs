//! Recovers the state before a cut from a store.
//!
//! A replica stores a cut's state before it has the other signatures of the cut's header. If its
//! shard dies in between, nothing proves that state, and the network cannot be restarted from it.
//! So each cut also stores the values that it replaces, which the protocol deletes once the header
//! is certified. `ShardLedger::undo_to` applies them.

use crate::account::Account;
use crate::channels::ChannelPair;
use borsh::{BorshDeserialize, BorshSerialize};
use smt_consensus::ports::{Column, Reader, Write};
use smt_consensus::stored;
use smt_types::{Address, Canonical as _, Epoch, ShardAddress};

/// The values that a cut has replaced. `None` stands for something that did not exist.
#[derive(BorshSerialize, BorshDeserialize)]
pub(crate) struct Undo {
    pub(crate) epoch: Epoch,
    pub(crate) accounts: Vec<(Address, Option<Account>)>,
    pub(crate) rows: Vec<(Vec<u8>, Option<Vec<u8>>)>,
    pub(crate) channels: Vec<(ShardAddress, Option<ChannelPair>)>,
}

impl Undo {
    pub(crate) fn write(&self) -> Write {
        stored::put(Column::Undo, stored::undo_key(self.epoch), self)
    }

    pub(crate) fn read(reader: &dyn Reader, epoch: Epoch) -> Option<Undo> {
        let row = reader.get(Column::Undo, &stored::undo_key(epoch))?;
        Undo::from_bytes(&row, row.len()).ok().filter(|undo| undo.epoch == epoch)
    }
}
