//! Accounts at earlier cuts, for proofs about a cut that was proven while the ledger went on.
//!
//! Each cut leaves the earlier values of the accounts that it changed, in memory and bounded. Undoing these changes gives the accounts of an
//! earlier cut. Whoever asks for them builds the trie.

use crate::account::{Account, StateParts, leaf_of};
use crate::{AccountProof, LedgerError};
use smt_trie::{Settings, Trie};
use smt_types::{Address, Epoch, ShardAddress};
use std::collections::{BTreeMap, VecDeque};

/// Changes of accounts remembered for each level of a network above the first: at full load those of a minute and a half, some 30 MB.
const CHANGES_PER_LEVEL: usize = 1 << 19;
/// Cuts remembered.
const CUTS_MAX: usize = 4096;

/// A cut before the newest one.
#[derive(Clone, Debug)]
struct Earlier {
    epoch: Epoch,
    parts: StateParts,
    /// What the next cut has changed; none for accounts that this one does not have.
    changed: Vec<(Address, Option<Account>)>,
}

/// The cuts before the newest one, the oldest first.
#[derive(Clone, Debug)]
pub(crate) struct Past {
    cuts: VecDeque<Earlier>,
    changes: usize,
    changes_max: usize,
}

impl Past {
    /// Each level of the tree of proofs delays the global proof, so a shard of a higher network remembers more.
    pub(crate) fn new(shard: ShardAddress) -> Past {
        let levels = usize::from(shard.level().saturating_sub(1).max(1));
        Past { cuts: VecDeque::new(), changes: 0, changes_max: CHANGES_PER_LEVEL.saturating_mul(levels) }
    }

    pub(crate) fn push(&mut self, epoch: Epoch, parts: StateParts, changed: Vec<(Address, Option<Account>)>) {
        self.changes = self.changes.saturating_add(changed.len());
        self.cuts.push_back(Earlier { epoch, parts, changed });
        while self.changes > self.changes_max || self.cuts.len() > CUTS_MAX {
            let Some(oldest) = self.cuts.pop_front() else { return };
            self.changes = self.changes.saturating_sub(oldest.changed.len());
        }
    }

    /// Parts of the state at `epoch`.
    pub(crate) fn parts(&self, epoch: Epoch) -> Option<StateParts> {
        let first = self.cuts.partition_point(|cut| cut.epoch < epoch);
        self.cuts.get(first).filter(|cut| cut.epoch == epoch).map(|cut| cut.parts)
    }

    /// Parts of the state at `epoch`, and what accounts were then that have changed since.
    pub(crate) fn at(&self, epoch: Epoch) -> Option<(StateParts, BTreeMap<Address, Option<Account>>)> {
        let parts = self.parts(epoch)?;
        let first = self.cuts.partition_point(|cut| cut.epoch < epoch);
        // The oldest change counts, so it is entered last.
        let changes = self.cuts.range(first..).rev().flat_map(|cut| cut.changed.iter().copied());
        Some((parts, changes.collect()))
    }
}

/// The accounts of one cut.
#[derive(Clone, Debug)]
pub struct CutAccounts {
    pub(crate) shard: ShardAddress,
    pub(crate) parts: StateParts,
    pub(crate) accounts: Vec<(Address, Account)>,
}

/// The accounts of one cut, ready for proofs.
#[derive(Debug)]
pub struct CutTrie {
    parts: StateParts,
    trie: Trie,
}

impl CutAccounts {
    /// Builds the trie. Cost: a hash an account.
    ///
    /// # Errors
    /// [`LedgerError::Accounts`], never for accounts that a ledger has given.
    pub fn build(self) -> Result<CutTrie, LedgerError> {
        let CutAccounts { shard, parts, accounts } = self;
        let settings = Settings { root_depth: shard.level(), ..Settings::default() };
        let leaves = accounts.iter().map(|(address, account)| (address.0, leaf_of(account)));
        let trie = Trie::build(settings, leaves).map_err(|source| LedgerError::Accounts { shard, source })?;
        Ok(CutTrie { parts, trie })
    }
}

impl CutTrie {
    /// The account, or its absence, provable against the header of this cut.
    #[must_use]
    pub fn account_proof(&self, address: &Address) -> AccountProof {
        AccountProof::new(self.parts, &self.trie.prove(&address.0))
    }

    /// What shows that balances add up on the way to the account.
    #[must_use]
    pub fn sums(&self, address: &Address) -> Vec<u8> {
        self.trie.prove_sums(&address.0)
    }
}
