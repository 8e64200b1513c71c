//! Defines how the ledger is laid out in the store's columns, and reads and writes its small
//! records.
//!
//! Accounts and objects have two sets of columns, one for each [`Side`].
//!
//! | column | key | value |
//! | --- | --- | --- |
//! | `Account` | see `saved.rs` | the log of accounts |
//! | `Link` | peer: level u8, index u32 big endian | [`ChannelPair`] |
//! | `Outbox` | destination as above, number of its last credit u64 big endian | a [`Parcel`](smt_types::credit::Parcel) |
//! | `HistoryNode` | height u8, index u64 big endian | hash of that complete subtree of the history |
//! | `Object` | object ‖ key | value |
//! | `SecondAccount`, `SecondObject` | as `Account` and `Object` | the same on the store's other side, see `saved.rs` |
//! | `Undo` | the low byte of an epoch | what that cut has replaced, see `undo.rs` |
//! | `LedgerMeta` | `cut` | shard, limits, fee account, epoch, history accumulator, per-level sums, rules, end of the log |
//!
//! All values are canonical bytes. The ledger never reads outbox credits back: the protocol reads
//! them from the store when it sends them.

use crate::account::Account;
use crate::channels::{ChannelPair, PAIR_BYTES};
use crate::error::{LedgerError, read, wrong_key};
use crate::saved::{Extent, Saved, Side};
use borsh::{BorshDeserialize, BorshSerialize};
use smt_consensus::ports::{Column, Reader, Write};
use smt_consensus::stored::{self, put};
use smt_trie::History;
use smt_types::clock::SierpinskiClock;
use smt_types::{Address, Epoch, Limits, LogPoint, Rules, ShardAddress};
use std::collections::BTreeMap;

const META_KEY: &[u8] = b"cut";

/// The longest meta record, in bytes. The terms are, in order: the shard (5), the limits (37), the
/// fee account (33), the epoch (8), the history (8 and up to 48 hashes), the per-level sums (a
/// count of 4, and up to 9 levels of two 40-byte entries), the extent of the account log (17), the
/// rules (2), and the end of the log (40).
const META_BYTES_MAX: usize = 5 + 37 + 33 + 8 + 8 + 48 * 32 + 4 + 9 * 2 * 40 + 17 + 2 + 40;

/// The meta record: the small parts of the ledger's state at the newest cut.
#[derive(BorshSerialize, BorshDeserialize)]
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

impl Meta {
    pub(crate) fn write(&self) -> Write {
        put(Column::LedgerMeta, META_KEY.to_vec(), self)
    }
}

pub(crate) fn object_write(side: Side, (key, value): (Vec<u8>, Option<Vec<u8>>)) -> Write {
    Write { column: side.objects(), key, value }
}

fn peer_key(peer: ShardAddress) -> Vec<u8> {
    let mut key = vec![peer.level()];
    key.extend(peer.index().to_be_bytes());
    key
}

pub(crate) fn pair_write(peer: ShardAddress, pair: &ChannelPair) -> Write {
    put(Column::Link, peer_key(peer), pair)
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
    let meta = reader.get(Column::LedgerMeta, META_KEY).ok_or(LedgerError::Empty)?;
    let meta: Meta = read("meta", &meta, META_BYTES_MAX)?;
    if meta.shard != shard {
        return Err(LedgerError::Shard { got: meta.shard, want: shard });
    }
    Ok(meta)
}

/// Reads the stored channels. Fails if a record is damaged, or if its key does not name another
/// shard of the same level.
pub(crate) fn read_channels(
    shard: ShardAddress,
    reader: &dyn Reader,
) -> Result<BTreeMap<ShardAddress, ChannelPair>, LedgerError> {
    let mut channels = BTreeMap::new();
    for (key, value) in stored::rows(reader, Column::Link, &[], &[]) {
        let peer = read_peer(&key).filter(|peer| peer.level() == shard.level() && *peer != shard);
        let pair: ChannelPair = read("link", &value, PAIR_BYTES)?;
        channels.insert(peer.ok_or_else(|| wrong_key("link"))?, pair);
    }
    Ok(channels)
}

fn read_peer(key: &[u8]) -> Option<ShardAddress> {
    let (level, index) = key.split_first()?;
    ShardAddress::new(*level, u32::from_be_bytes(index.try_into().ok()?))
}
