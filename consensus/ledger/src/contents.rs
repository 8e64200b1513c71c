//! Converts a shard's ledger to and from plain lists of its accounts and objects. When a stopped
//! network is restarted under a new genesis, `smt-restart` carries the state over in this form.

use crate::account::Account;
use crate::channels::channel_changes;
use crate::error::LedgerError;
use crate::ledger::ShardLedger;
use crate::objects::StateEntry;
use crate::undo::{Undo, log_end_before};
use borsh::{BorshDeserialize, BorshSerialize};
use smt_consensus::ports::Reader;
use smt_types::codec::ascends;
use smt_types::codec::{read_bytes, read_list};
use smt_types::genesis::StartState;
use smt_types::header::ChannelChanges;
use smt_types::{Address, Epoch, Genesis, ShardAddress};
use std::collections::BTreeMap;
use std::io;

/// All accounts and objects of a shard.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Contents {
    /// The accounts, ascending by address.
    pub accounts: Vec<(Address, Account)>,
    /// The rows that make up the state of all objects, ascending by key.
    #[borsh(deserialize_with = "read_rows")]
    pub rows: Vec<StateEntry>,
}

fn read_rows<R: io::Read>(reader: &mut R) -> io::Result<Vec<StateEntry>> {
    read_list(reader, usize::MAX, |reader| Ok((read_bytes(reader)?, read_bytes(reader)?)))
}

impl ShardLedger {
    /// Returns a copy of all accounts and objects. Call it only while no log entry beyond the
    /// newest cut has run, because the accounts come from the cut state and the objects from the
    /// live state.
    #[must_use]
    pub fn contents(&self) -> Contents {
        let mut accounts = Vec::from_iter(self.accounts.unordered());
        accounts.sort_unstable_by_key(|(address, _)| *address);
        Contents {
            accounts,
            rows: self.live_objects().all().map(|(key, value)| (key, value.to_vec())).collect(),
        }
    }

    /// Returns the accounts, objects and channels after the cut of `epoch`, by undoing all later
    /// cuts. The ledger must have just been opened from `reader`.
    ///
    /// Returns `None` if one of those cuts has a certified header, or if there are more than 256.
    #[must_use]
    pub fn undo_to(&self, reader: &dyn Reader, epoch: Epoch) -> Option<(Contents, ChannelChanges)> {
        let Contents { mut accounts, rows } = self.contents();
        let later = (epoch.next()?.0..=self.epoch.0).map(Epoch);
        let undos = later.clone().map(|cut| Undo::read(reader, cut)).collect::<Option<Vec<_>>>()?;
        if let Some(end) = later.clone().find_map(|cut| log_end_before(reader, cut)) {
            accounts = self.saved.accounts_before(end, reader).ok()?;
        }
        let (mut accounts, mut rows) = (BTreeMap::from_iter(accounts), BTreeMap::from_iter(rows));
        let mut channels = self.channels.clone();
        for undo in undos.into_iter().rev() {
            restore(&mut accounts, undo.accounts);
            restore(&mut rows, undo.rows);
            restore(&mut channels, undo.channels);
        }
        let contents = Contents { accounts: Vec::from_iter(accounts), rows: Vec::from_iter(rows) };
        Some((contents, channel_changes(&channels)))
    }

    /// Builds a ledger at epoch 0 with these contents, whose log begins after `position`. The
    /// caller must compare [`ShardLedger::start_state`] with the state that it expects.
    ///
    /// Cost: a few microseconds for each account and row, plus compiling all programs.
    ///
    /// # Errors
    /// [`LedgerError`] if the contents are out of order, or belong to another shard.
    pub fn from_contents(
        genesis: &Genesis,
        shard: ShardAddress,
        Contents { accounts, rows }: Contents,
        position: u64,
    ) -> Result<ShardLedger, LedgerError> {
        if !ascends(&accounts, |(address, _)| *address)
            || !rows.is_sorted_by(|(one, _), (next, _)| one < next)
        {
            return Err(LedgerError::Record { kind: "state" });
        }
        ShardLedger::at_start(shard, genesis, accounts, rows.into_iter().collect(), position)
    }

    /// Returns the start state that a genesis must record for a shard that starts with this ledger.
    #[must_use]
    pub fn start_state(&self) -> StartState {
        let parts = self.parts();
        StartState {
            accounts: parts.accounts,
            supply: parts.supply,
            objects: parts.objects,
            position: parts.log.position,
        }
    }
}

fn restore<K: Ord, V>(map: &mut BTreeMap<K, V>, replaced: Vec<(K, Option<V>)>) {
    for (key, value) in replaced {
        match value {
            Some(value) => map.insert(key, value),
            None => map.remove(&key),
        };
    }
}
