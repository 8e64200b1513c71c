//! Reconstructs the accounts of earlier cuts. By the time a recursive proof of a cut arrives, the
//! ledger has executed later cuts. Clients still need Merkle paths to their accounts in the proven
//! cut.
//!
//! Each cut records the previous values of the accounts that it changed, in a bounded amount of
//! memory. Undoing these changes yields the accounts of an earlier cut. The caller builds the trie
//! over them.
//!
//! Provers and proofs of payments need only a cut's [`StateParts`], so those are
//! kept even if the cut's changes no longer fit.

use crate::account::{Account, StateParts, leaf_of};
use crate::{AccountProof, LedgerError};
use smt_trie::{Settings, Trie};
use smt_types::{Address, Epoch, ShardAddress};
use std::collections::{BTreeMap, VecDeque};

const CHANGE_BYTES: u64 = size_of::<(Address, Option<Account>)>() as u64;
const CUTS_MAX: usize = 4096;
/// How long a shard of a small network keeps a cut after the next cut has replaced it, in
/// microseconds. The cut's recursive proof arrives much sooner. A larger network multiplies this by
/// `proof_levels`.
const AGE_US_PER_LEVEL: u64 = 15 * 60 * 1_000_000;
/// The age limit applies only while more than this many changes are kept. Fewer changes take less
/// than a megabyte.
const CHANGES_FEW: usize = 1 << 14;

/// The memory that earlier cuts take or may take, in bytes.
#[derive(Clone, Copy, Debug, Default)]
pub struct PastBytes {
    /// The old values of accounts.
    pub accounts: u64,
    /// The old states of objects, with the old versions of their trie. This is an estimate.
    pub objects: u64,
}

impl PastBytes {
    pub(crate) const DEFAULT_MAX: PastBytes = PastBytes { accounts: 32 << 20, objects: 256 << 20 };
}

/// Returns the factor by which the limits on earlier cuts scale. Each level of the proof tree
/// delays the global proof, so a shard of a larger network keeps more cuts.
#[must_use]
pub fn proof_levels(shard: ShardAddress) -> u8 {
    shard.level().saturating_sub(1).max(1)
}

/// Returns how long a shard keeps a cut after the next one has replaced it, in microseconds.
/// Without this limit, a shard with light traffic would take more than an hour to reach the size
/// limits, and its memory would grow for all that time.
pub(crate) fn age_us_max(shard: ShardAddress) -> u64 {
    AGE_US_PER_LEVEL.saturating_mul(proof_levels(shard).into())
}

#[derive(Clone, Debug)]
struct Earlier {
    epoch: Epoch,
    replaced_us: u64,
    /// This cut's values of the accounts that the next cut changed. The value is `None` for an
    /// account that did not exist yet.
    changed: Box<[(Address, Option<Account>)]>,
}

/// The cuts before the newest one, the oldest first.
#[derive(Clone, Debug)]
pub(crate) struct Past {
    /// The parts of the last `CUTS_MAX` cuts, which take about a megabyte.
    parts: VecDeque<(Epoch, StateParts)>,
    /// The cuts whose accounts can still be reconstructed.
    cuts: VecDeque<Earlier>,
    changes: usize,
    pub(crate) bytes_max: u64,
    age_us_max: u64,
}

impl Past {
    pub(crate) fn new(shard: ShardAddress) -> Past {
        Past {
            parts: VecDeque::new(),
            cuts: VecDeque::new(),
            changes: 0,
            bytes_max: PastBytes::DEFAULT_MAX.accounts,
            age_us_max: age_us_max(shard),
        }
    }

    pub(crate) fn bytes(&self) -> u64 {
        CHANGE_BYTES.saturating_mul(self.changes as u64)
    }

    pub(crate) fn oldest(&self) -> Option<Epoch> {
        self.cuts.front().map(|cut| cut.epoch)
    }

    pub(crate) fn push(
        &mut self,
        epoch: Epoch,
        replaced_us: u64,
        parts: StateParts,
        changed: Vec<(Address, Option<Account>)>,
    ) {
        if self.parts.len() == CUTS_MAX {
            self.parts.pop_front();
        }
        self.parts.push_back((epoch, parts));
        self.changes = self.changes.saturating_add(changed.len());
        self.cuts.push_back(Earlier { epoch, replaced_us, changed: changed.into() });
        while self.bytes() > self.bytes_max
            || self.cuts.len() > CUTS_MAX
            || self.has_expired_cut(replaced_us)
        {
            let Some(oldest) = self.cuts.pop_front() else { return };
            self.changes = self.changes.saturating_sub(oldest.changed.len());
        }
    }

    fn has_expired_cut(&self, now_us: u64) -> bool {
        let since_us = now_us.saturating_sub(self.age_us_max);
        self.changes > CHANGES_FEW
            && self.cuts.front().is_some_and(|oldest| oldest.replaced_us < since_us)
    }

    pub(crate) fn parts(&self, epoch: Epoch) -> Option<StateParts> {
        let index = self.parts.binary_search_by_key(&epoch, |(epoch, _)| *epoch).ok()?;
        self.parts.get(index).map(|(_, parts)| *parts)
    }

    /// Returns the parts of the state at `epoch`, and the values at `epoch` of all accounts that
    /// have changed since.
    pub(crate) fn at(
        &self,
        epoch: Epoch,
    ) -> Option<(StateParts, BTreeMap<Address, Option<Account>>)> {
        let parts = self.parts(epoch)?;
        let first = self.cuts.binary_search_by_key(&epoch, |cut| cut.epoch).ok()?;
        // Iterate from newest to oldest, so that each account ends up with the value from before
        // its first change.
        let changes = self.cuts.range(first..).rev().flat_map(|cut| cut.changed.iter().copied());
        Some((parts, changes.collect()))
    }
}

/// The accounts of one cut.
#[derive(Clone, Debug)]
pub struct CutAccounts {
    /// The shard.
    pub shard: ShardAddress,
    /// The parts of the shard's state after the cut.
    pub parts: StateParts,
    /// All accounts, in any order.
    pub accounts: Vec<(Address, Account)>,
}

/// The accounts of one cut, ready for proofs.
#[derive(Debug)]
pub struct CutTrie {
    parts: StateParts,
    trie: Trie,
}

impl CutAccounts {
    /// Builds the trie. Cost: one hash per account.
    ///
    /// # Errors
    /// [`LedgerError::Accounts`], which cannot occur for accounts that came from a ledger.
    pub fn build(self) -> Result<CutTrie, LedgerError> {
        let CutAccounts { shard, parts, accounts } = self;
        let settings = Settings { root_depth: shard.level(), ..Settings::default() };
        let leaves = accounts.iter().map(|(address, account)| (address.0, leaf_of(account)));
        let trie = Trie::build(settings, leaves)
            .map_err(|source| LedgerError::Accounts { shard, source })?;
        Ok(CutTrie { parts, trie })
    }
}

impl CutTrie {
    /// Returns whether the trie's root and sum are those that the cut's state commits to.
    #[must_use]
    pub fn matches_parts(&self) -> bool {
        (self.trie.root().hash, self.trie.root().sum)
            == (self.parts.accounts.0, self.parts.supply.0)
    }

    /// Returns a proof of the account at `address`, or of its absence, which a client can verify
    /// against this cut's header.
    #[must_use]
    pub fn account_proof(&self, address: &Address) -> AccountProof {
        AccountProof::new(self.parts, &self.trie.prove(&address.0))
    }

    /// Returns the encoded proof that the balances add up along the path to the account.
    #[must_use]
    pub fn sums(&self, address: &Address) -> Vec<u8> {
        self.trie.prove_sums(&address.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_types::{Amount, Digest, LogPoint};

    fn parts() -> StateParts {
        StateParts {
            accounts: Digest::ZERO,
            supply: Amount::ZERO,
            outbox: Digest::ZERO,
            cursors: Digest::ZERO,
            history: Digest::ZERO,
            objects: Digest::ZERO,
            log: LogPoint::default(),
        }
    }

    #[test]
    fn a_small_limit_drops_accounts_but_keeps_the_parts_that_provers_need() {
        let mut past = Past::new(ShardAddress::ROOT);
        past.bytes_max = CHANGE_BYTES.saturating_mul(25);
        for epoch in 0..5_000 {
            past.push(Epoch(epoch), 0, parts(), vec![(Address([0; 32]), None); 10]);
            assert!(past.bytes() <= past.bytes_max);
        }
        let epochs = || (0..5_000).map(Epoch);
        assert_eq!(epochs().find(|epoch| past.at(*epoch).is_some()), Some(Epoch(4_998)));
        assert_eq!(epochs().filter_map(|epoch| past.parts(epoch)).count(), CUTS_MAX);
    }

    #[test]
    fn old_cuts_are_forgotten_unless_they_have_few_changes() {
        let mut past = Past::new(ShardAddress::ROOT);
        let cuts = [(0, 100u64, CHANGES_FEW, 0), (1, 115, 1, 0), (2, 116, 1, 1), (3, 500, 1, 1)];
        for (epoch, minute, changes, oldest) in cuts {
            past.push(
                Epoch(epoch),
                minute.saturating_mul(60_000_000),
                parts(),
                vec![(Address([0; 32]), None); changes],
            );
            assert_eq!(
                (0..4).find(|epoch| past.at(Epoch(*epoch)).is_some()),
                Some(oldest),
                "in minute {minute}"
            );
        }
    }
}
