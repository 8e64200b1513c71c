//! Recovers the state before a cut from a store.
//!
//! A replica stores a cut's state before it has the other signatures of the cut's header. If its
//! shard dies in between, nothing proves that state, and the network cannot be restarted from it.
//! So each cut also stores the values that it replaces, which the protocol deletes once the header
//! is certified. The old accounts are not stored again, because their [log](crate::saved) still has
//! them. `ShardLedger::undo_to` puts the earlier state together.

use crate::account::Account;
use crate::channels::ChannelPair;
use borsh::{BorshDeserialize, BorshSerialize};
use smt_consensus::ports::Reader;
use smt_consensus::stored;
use smt_types::{Address, Epoch, ShardAddress};

/// The values that a cut has replaced. `None` stands for something that did not exist.
#[derive(Debug, BorshSerialize, BorshDeserialize)]
pub(crate) struct Undo {
    pub(crate) epoch: Epoch,
    /// Only a cut that version 1 of the store has written lists them.
    pub(crate) accounts: Vec<(Address, Option<Account>)>,
    pub(crate) rows: Vec<(Vec<u8>, Option<Vec<u8>>)>,
    pub(crate) channels: Vec<(ShardAddress, Option<ChannelPair>)>,
}

smt_consensus::declare_rows! {
    /// The cuts whose headers are not certified yet, by [`stored::undo_key`].
    pub(crate) UNDO in Undo: u8 => Undo;
    /// The same cuts, and where the log of accounts has ended before each.
    pub(crate) LOG_ENDS in AccountLogEnd: u8 => (Epoch, u64);
}

pub(crate) fn log_end_before(reader: &dyn Reader, epoch: Epoch) -> Option<u64> {
    let (cut, end) = LOG_ENDS.get(reader, stored::undo_key(epoch))?;
    (cut == epoch).then_some(end)
}

impl Undo {
    pub(crate) fn read(reader: &dyn Reader, epoch: Epoch) -> Option<Undo> {
        UNDO.get(reader, stored::undo_key(epoch)).filter(|undo| undo.epoch == epoch)
    }
}
