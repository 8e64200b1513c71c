//! Defines how the ledger is laid out in the store's columns, and reads and writes its small
//! records.
//!
//! Accounts and objects have two sets of columns, one for each [`Side`](saved::Side). The ledger also writes the
//! [outbox](smt_consensus::stored::OUTBOX), but never reads it back: the protocol does that when it
//! sends the credits.

use crate::account::Account;
use crate::channels::ChannelPair;
use crate::error::LedgerError;
use crate::saved::{self, Extent, Saved};
use crate::{history, undo};
use borsh::{BorshDeserialize, BorshSerialize};
use smt_consensus::Reader;
use smt_consensus::stored::AnyRows;
use smt_trie::History;
use smt_types::clock::SierpinskiClock;
use smt_types::{Address, Epoch, Limits, LogPoint, Rules, ShardAddress};
use std::collections::BTreeMap;

smt_consensus::declare_rows! {
    pub(crate) META in LedgerMeta: () => Meta;
    /// The channels with each other shard at the newest cut.
    pub(crate) LINKS in Link: ShardAddress => ChannelPair;
}

/// Returns the types of the ledger's columns.
#[must_use]
pub fn all_rows() -> Vec<&'static dyn AnyRows> {
    [ALL_ROWS, saved::ALL_ROWS, history::ALL_ROWS, undo::ALL_ROWS].concat()
}

/// The meta record: the small parts of the ledger's state at the newest cut.
#[derive(Debug, BorshSerialize, BorshDeserialize)]
pub(crate) struct Meta {
    pub(crate) shard: ShardAddress,
    pub(crate) limits: Limits,
    pub(crate) fee_account: Option<Address>,
    pub(crate) epoch: Epoch,
    pub(crate) history: History,
    pub(crate) levels: SierpinskiClock,
    /// The side in use, and the range of keys under which the accounts are stored.
    pub(crate) saved: Extent,
    pub(crate) rules: Rules,
    pub(crate) log: LogPoint,
}

/// Reads the stored accounts of `shard`, ascending by address.
///
/// # Errors
/// [`LedgerError`] if the store is empty, belongs to another shard, or has damaged records.
pub fn accounts(
    shard: ShardAddress,
    reader: &dyn Reader,
) -> Result<Vec<(Address, Account)>, LedgerError> {
    Ok(Saved::load(read_meta(shard, reader)?.saved, reader)?.1)
}

pub(crate) fn read_meta(shard: ShardAddress, reader: &dyn Reader) -> Result<Meta, LedgerError> {
    let meta = META.get(reader, ()).ok_or(LedgerError::Empty)?;
    if meta.shard != shard {
        return Err(LedgerError::Shard { got: meta.shard, want: shard });
    }
    Ok(meta)
}

/// Reads the stored channels. Fails if a key does not name another shard of the same level.
pub(crate) fn read_channels(
    shard: ShardAddress,
    reader: &dyn Reader,
) -> Result<BTreeMap<ShardAddress, ChannelPair>, LedgerError> {
    let channels = BTreeMap::from_iter(LINKS.scan(reader).rows());
    let is_sound = channels.keys().all(|peer| peer.level() == shard.level() && *peer != shard);
    is_sound.then_some(channels).ok_or(LedgerError::Record { kind: "link" })
}
