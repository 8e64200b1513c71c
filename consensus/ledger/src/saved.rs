//! How accounts are stored: a *base* with all of them in pages, and the changes of each cut since then.
//!
//! A row per account would be written again with every payment of its owner. Here a cut writes one row with all its changes. Once the changes
//! since the base are twice as many as the accounts, a new base is written. So a changed account costs at most 1.5 × 48 bytes written in the
//! long run, and opening reads at most three times the state.
//!
//! | column | key | value |
//! | --- | --- | --- |
//! | `Account` | page, u32 big endian | accounts ascending by address, 1,024 in each page but the last |
//! | `AccountDelta` | epoch, u64 big endian | the accounts a cut changed, as they are after it, ascending; a deleted one is empty |
//!
//! The meta record, part of the same write set, has base, page count and epoch, and the [`Side`] that the pages are on.

use crate::account::{ACCOUNT_BYTES, Account};
use crate::error::{LedgerError, read, wrong_key};
use borsh::{BorshDeserialize, BorshSerialize};
use smt_consensus::archive::{self, epoch_key, put};
use smt_consensus::ports::{Column, Reader, Write};
use smt_trie::Trie;
use smt_types::{Address, Canonical, Epoch};
use std::collections::BTreeMap;

/// Accounts of a page.
const PAGE_ACCOUNTS: usize = 1024;

/// Bytes of an account with its address.
const ENTRY_BYTES: usize = 32 + ACCOUNT_BYTES;

/// Changes are folded into a new base when they are this many times the accounts.
const FOLD_FACTOR: usize = 2;

/// A state smaller than this counts as this large: a handful of accounts is not folded with every cut.
const FOLD_ACCOUNTS_MIN: usize = 16;

/// Epochs after which changes are folded however few they are: bounds the rows that opening reads.
const FOLD_EPOCHS: u64 = 4096;

/// Longest row of changes: every account of a large shard at once.
const DELTA_BYTES_MAX: usize = 1 << 30;

/// A store has two places for pages of accounts and rows of objects. One is in use. A fetched state is written to the other, in as many
/// write sets as it takes, and then one small set changes sides. So a crash leaves the old state or the new one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, BorshSerialize, BorshDeserialize)]
pub(crate) enum Side {
    #[default]
    First,
    Second,
}

impl Side {
    pub(crate) fn other(self) -> Side {
        if self == Side::First { Side::Second } else { Side::First }
    }

    pub(crate) fn accounts(self) -> Column {
        if self == Side::First { Column::Account } else { Column::SecondAccount }
    }

    pub(crate) fn objects(self) -> Column {
        if self == Side::First { Column::Object } else { Column::SecondObject }
    }
}

/// What is on disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, BorshSerialize, BorshDeserialize)]
pub(crate) struct Saved {
    pub(crate) side: Side,
    /// Epoch of the base.
    base: Epoch,
    /// Its pages.
    pages: u32,
    /// Accounts in the changes since.
    changes: u64,
}

impl Saved {
    /// A base of that many accounts, and no changes, on the same side.
    pub(crate) fn whole(self, epoch: Epoch, accounts: usize) -> Saved {
        let pages = u32::try_from(accounts.div_ceil(PAGE_ACCOUNTS)).unwrap_or(u32::MAX);
        Saved { side: self.side, base: epoch, pages, changes: 0 }
    }

    /// All accounts of `trie` as pages.
    pub(crate) fn pages(self, trie: &Trie) -> impl Iterator<Item = Write> {
        // The trie holds what `leaf_of` has made.
        let read = |value: &[u8]| Account::from_bytes(value, value.len()).unwrap_or_default();
        let mut accounts = trie.iter().map(move |(key, entry)| (Address(*key), read(entry.value)));
        (0u32..).map_while(move |number| {
            let page: Vec<(Address, Account)> = accounts.by_ref().take(PAGE_ACCOUNTS).collect();
            (!page.is_empty()).then(|| put(self.side.accounts(), number.to_be_bytes().to_vec(), &page))
        })
    }

    /// Deletes the changes since the base, up to those of `epoch`.
    pub(crate) fn without_changes(self, epoch: Epoch) -> impl Iterator<Item = Write> {
        let epochs = self.base.0.saturating_add(1)..=epoch.0;
        epochs.map(|epoch| archive::delete(Column::AccountDelta, epoch_key(Epoch(epoch))))
    }

    /// Writes all of `trie` as the base of `epoch`, and forgets the changes before.
    fn fold(&mut self, epoch: Epoch, trie: &Trie, writes: &mut Vec<Write>) {
        let (new, column) = (self.whole(epoch, trie.len()), self.side.accounts());
        writes.extend(self.pages(trie));
        writes.extend((new.pages..self.pages).map(|page| archive::delete(column, page.to_be_bytes().to_vec())));
        writes.extend(self.without_changes(Epoch(epoch.0.saturating_sub(1))));
        *self = new;
    }

    /// Writes what the cut of `epoch` has changed; `trie` is the state after it.
    pub(crate) fn save(
        &mut self,
        epoch: Epoch,
        changed: &Vec<(Address, Account)>,
        trie: &Trie,
        writes: &mut Vec<Write>,
    ) {
        let count = u64::try_from(changed.len()).unwrap_or(u64::MAX);
        let changes = self.changes.saturating_add(count);
        let many = trie.len().max(FOLD_ACCOUNTS_MIN).saturating_mul(FOLD_FACTOR);
        let late = epoch.0.saturating_sub(self.base.0) >= FOLD_EPOCHS;
        if usize::try_from(changes).unwrap_or(usize::MAX) > many || late {
            self.fold(epoch, trie, writes);
        } else {
            self.changes = changes;
            if !changed.is_empty() {
                writes.push(put(Column::AccountDelta, epoch_key(epoch), changed));
            }
        }
    }

    /// Reads all accounts at `epoch` back, ascending by address.
    pub(crate) fn load(&self, epoch: Epoch, reader: &dyn Reader) -> Result<Vec<(Address, Account)>, LedgerError> {
        let mut base: Vec<(Address, Account)> = Vec::new();
        let mut expected = 0u32;
        for (key, value) in archive::rows(reader, self.side.accounts(), &[], &[]) {
            if key != expected.to_be_bytes() {
                return Err(wrong_key("account page"));
            }
            expected = expected.saturating_add(1);
            let max = PAGE_ACCOUNTS.saturating_mul(ENTRY_BYTES).saturating_add(4);
            base.append(&mut read("account page", &value, max)?);
        }
        if expected != self.pages || !base.windows(2).all(|pair| matches!(pair, [(a, _), (b, _)] if a < b)) {
            return Err(wrong_key("account page"));
        }
        let mut later: BTreeMap<Address, Account> = BTreeMap::new();
        let mut changes = 0usize;
        for (key, value) in archive::rows(reader, Column::AccountDelta, &[], &[]) {
            let written = <[u8; 8]>::try_from(key.as_slice())
                .map(u64::from_be_bytes)
                .map_err(|_| wrong_key("account changes"))?;
            if written <= self.base.0 || written > epoch.0 {
                return Err(wrong_key("account changes"));
            }
            let changed: Vec<(Address, Account)> = read("account changes", &value, DELTA_BYTES_MAX)?;
            changes = changes.saturating_add(changed.len());
            later.extend(changed);
        }
        if u64::try_from(changes) != Ok(self.changes) {
            return Err(wrong_key("account changes"));
        }
        base.retain(|(address, _)| !later.contains_key(address));
        base.extend(later.into_iter().filter(|(address, account)| account.kept_at(address).is_some()));
        base.sort_unstable_by_key(|(address, _)| *address);
        Ok(base)
    }
}
