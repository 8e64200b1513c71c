//! The two forms in which `ShardLedger` keeps each account: a leaf of the Merkle trie, for roots
//! and proofs, and a [`Record`], for fast look-ups.

use foldhash::fast::RandomState;
use hashbrown::HashTable;
use smt_consensus::ports::{AccountNumber, LiveAccount, Numbered};
use smt_consensus::table::capacity_after_cut;
use smt_trie::Leaf;
use smt_types::Address;
pub(crate) use smt_types::proof::{ACCOUNT_BYTES, Account, StateParts};
use std::hash::BuildHasher;

/// Encodes an account as a leaf of the Merkle sum trie. The leaf's sum is the balance, so the
/// root's sum is the shard's supply.
pub(crate) fn leaf_of(account: &Account) -> Leaf<[u8; ACCOUNT_BYTES]> {
    let mut value = [0; ACCOUNT_BYTES];
    borsh::to_writer(&mut value[..], account).expect("an account has a fixed length");
    Leaf { value, sum: account.balance.0 }
}

/// All that a replica knows of an account.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Record {
    address: Address,
    /// The account at the newest cut, or `None` if only a payment since then has created it.
    pub(crate) cut: Option<Account>,
    pub(crate) live: LiveAccount,
    pub(crate) newest_id_us: u64,
}

/// The accounts at the newest cut, and in the live state.
///
/// The records lie in a vector, and an [`AccountNumber`] is a position in it. The hash table holds
/// only such positions. This saves memory: up to half of a hash table's buckets are empty, and an
/// empty bucket then wastes only the size of a position.
#[derive(Clone, Debug, Default)]
pub(crate) struct Accounts {
    records: Vec<Record>,
    positions: HashTable<u32>,
    /// The hasher has a random seed in each process, so that an attacker cannot choose addresses
    /// that collide.
    hasher: RandomState,
    /// The positions of the records that `reset_live` has to visit.
    changed: Vec<u32>,
    /// The number of accounts at the newest cut.
    len: usize,
}

#[allow(clippy::indexing_slicing, reason = "the table has exactly the positions of the records")]
impl Accounts {
    /// Returns the accounts of a cut, or else an address that occurs twice.
    pub(crate) fn new(cut: Vec<(Address, Account)>) -> Result<Accounts, Address> {
        // Without spare room, the first new account after each start would stall the core, which
        // would have to copy all records.
        let records = Vec::with_capacity(cut.len().saturating_add(cut.len() / 16));
        let positions = HashTable::with_capacity(records.capacity());
        let mut accounts = Accounts { records, positions, ..Accounts::default() };
        for (address, account) in cut {
            if accounts.set_cut(address.into(), Some(account)).is_some() {
                return Err(address);
            }
        }
        Ok(accounts)
    }

    pub(crate) fn len(&self) -> usize {
        self.len
    }

    /// Returns the accounts at the newest cut, in an order that differs between replicas.
    pub(crate) fn unordered(&self) -> impl Iterator<Item = (Address, Account)> {
        self.records.iter().filter_map(|record| Some((record.address, record.cut?)))
    }

    fn position(&self, Numbered(address, number): Numbered) -> Option<u32> {
        let is_at =
            |at: &u32| self.records.get(*at as usize).is_some_and(|it| it.address == address);
        let find = || self.positions.find(self.hasher.hash_one(address), is_at).copied();
        Some(number.0).filter(is_at).or_else(find)
    }

    pub(crate) fn record(&self, account: Numbered) -> Option<&Record> {
        Some(&self.records[self.position(account)? as usize])
    }

    /// Returns an account at the newest cut.
    pub(crate) fn cut(&self, account: Numbered) -> Option<Account> {
        self.record(account)?.cut
    }

    /// Returns the accounts' numbers, and loads their records into the processor's cache.
    pub(crate) fn numbers(&self, addresses: &[Address]) -> Vec<AccountNumber> {
        // Guess first, without comparing addresses, which would wait for each record in turn.
        let guess = |address| {
            let first = self.positions.find(self.hasher.hash_one(address), |_| true);
            first.copied().map(AccountNumber).unwrap_or_default()
        };
        let mut numbers: Vec<_> = addresses.iter().map(guess).collect();
        self.prefetch(numbers.iter().copied());
        for (number, address) in numbers.iter_mut().zip(addresses) {
            *number =
                self.position(Numbered(*address, *number)).map(AccountNumber).unwrap_or_default();
        }
        numbers
    }

    pub(crate) fn prefetch(&self, numbers: impl Iterator<Item = AccountNumber>) {
        for record in numbers.filter_map(|number| self.records.get(number.0 as usize)) {
            std::hint::black_box(*record);
        }
    }

    /// Returns the position of an account's record, which is added if there is none.
    fn open(&mut self, account: Numbered) -> u32 {
        self.position(account).unwrap_or_else(|| {
            let Accounts { records, positions, hasher, .. } = self;
            let new = u32::try_from(records.len()).expect("2^32 accounts would take a terabyte");
            let live = LiveAccount::default();
            records.push(Record { address: account.0, cut: None, live, newest_id_us: 0 });
            let hash = |at: &u32| hasher.hash_one(records[*at as usize].address);
            positions.insert_unique(hash(&new), new, hash);
            new
        })
    }

    /// Returns a live account for a change. It is created if it does not exist.
    pub(crate) fn live_mut(&mut self, account: Numbered) -> &mut LiveAccount {
        let position = self.open(account);
        self.changed.push(position);
        &mut self.records[position as usize].live
    }

    /// Returns whether the payer has an account at the cut, which as a key it then keeps for ever.
    pub(crate) fn raise_newest_id(&mut self, payer: Numbered, time_us: u64) -> bool {
        let Some(position) = self.position(payer) else { return false };
        let record = &mut self.records[position as usize];
        record.newest_id_us = record.newest_id_us.max(time_us);
        record.cut.is_some()
    }

    /// Sets an account's value at a new cut, or deletes it, and returns its value before.
    /// `reset_live` has to follow.
    pub(crate) fn set_cut(&mut self, account: Numbered, value: Option<Account>) -> Option<Account> {
        let position = self.open(account);
        self.changed.extend(value.is_none().then_some(position));
        let record = &mut self.records[position as usize];
        record.live = value.unwrap_or_default().into();
        let before = std::mem::replace(&mut record.cut, value);
        self.len = self.len.saturating_add(value.iter().len()).saturating_sub(before.iter().len());
        before
    }

    /// Makes the live state equal to that of the newest cut. This is the only function that
    /// changes accounts' numbers.
    pub(crate) fn reset_live(&mut self) {
        let mut gone = Vec::new();
        self.changed.shrink_to(capacity_after_cut(self.changed.len()));
        for position in self.changed.drain(..) {
            let record = &mut self.records[position as usize];
            match record.cut {
                Some(account) => record.live = account.into(),
                None => gone.push(record.address),
            }
        }
        gone.iter().for_each(|address| self.remove(address));
    }

    /// Removes a record, and moves the last one into its position.
    fn remove(&mut self, address: &Address) {
        let Accounts { records, positions, hasher, .. } = self;
        let is_its = |at: &u32| records[*at as usize].address == *address;
        let Ok(entry) = positions.find_entry(hasher.hash_one(address), is_its) else { return };
        let (position, _) = entry.remove();
        records.swap_remove(position as usize);
        if let Some(moved) = records.get(position as usize) {
            let is_last = |at: &u32| *at as usize == records.len();
            let last = positions.find_mut(hasher.hash_one(moved.address), is_last);
            *last.expect("every record is in the table") = position;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use smt_types::{Amount, Seq};
    use std::collections::BTreeMap;

    proptest! {
        /// Most numbers are wrong or outdated.
        #[test]
        fn accounts_agree_with_a_model_whatever_their_numbers(
            changes in prop::collection::vec((0..40u8, 0..50u32, 0..4u8, any::<u64>()), 0..200)
        ) {
            let (mut accounts, mut cut, mut live) =
                (Accounts::default(), BTreeMap::new(), BTreeMap::new());
            for (byte, number, kind, balance) in changes {
                let address = Address([byte; 32]);
                let numbered = Numbered(address, AccountNumber(number));
                let account = Account { balance: Amount(balance), next_seq: Seq(0) };
                if kind < 2 {
                    *accounts.live_mut(numbered) = account.into();
                    live.insert(address, account);
                } else {
                    let value = (kind == 2).then_some(account);
                    prop_assert_eq!(accounts.set_cut(numbered, value), cut.remove(&address));
                    cut.extend(value.map(|value| (address, value)));
                    accounts.reset_live();
                    live.clone_from(&cut);
                }
                let all = Vec::from_iter((0..40).map(|byte| Address([byte; 32])));
                for (address, number) in all.iter().zip(accounts.numbers(&all)) {
                    let record = accounts.records.get(number.0 as usize);
                    let expected = live.get(address).map(|live| (*address, (*live).into()));
                    prop_assert_eq!(record.map(|it| (it.address, it.live)), expected);
                }
                prop_assert_eq!(&BTreeMap::from_iter(accounts.unordered()), &cut);
                prop_assert_eq!(accounts.len(), cut.len());
            }
            let listed = Vec::from_iter(accounts.unordered());
            let first = listed.first().map(|(address, _)| *address);
            prop_assert_eq!(Accounts::new(listed.repeat(2)).err(), first);
        }
    }
}
