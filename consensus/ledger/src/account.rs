//! The two forms in which `ShardLedger` keeps each account: a leaf of the Merkle trie, for roots
//! and proofs, and an entry of a hash table, for fast look-ups.

use foldhash::fast::RandomState;
use hashbrown::HashTable;
use hashbrown::hash_table::Entry;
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

/// The accounts at a cut.
///
/// Each account and its address form one record of a vector, and the hash table holds only
/// positions in that vector. This saves memory: up to half of a hash table's buckets are empty, and
/// an empty bucket then wastes only the size of a position.
#[derive(Clone, Debug, Default)]
pub(crate) struct Accounts {
    records: Vec<(Address, Account)>,
    positions: HashTable<u32>,
    /// The hasher has a random seed in each process, so that an attacker cannot choose addresses
    /// that collide.
    hasher: RandomState,
}

#[allow(clippy::indexing_slicing, reason = "the table has exactly the positions of the records")]
impl Accounts {
    pub(crate) fn new(records: Vec<(Address, Account)>) -> Result<Accounts, Address> {
        let (positions, hasher) = (HashTable::with_capacity(records.len()), RandomState::default());
        let mut accounts = Accounts { records, positions, hasher };
        for position in 0..accounts.len() {
            let (address, _) = accounts.records[position];
            if accounts.find_or_add(&address, position).is_some() {
                return Err(address);
            }
        }
        Ok(accounts)
    }

    pub(crate) fn len(&self) -> usize {
        self.records.len()
    }

    /// Returns all accounts, in an order that differs between replicas.
    pub(crate) fn unordered(&self) -> &[(Address, Account)] {
        &self.records
    }

    pub(crate) fn get(&self, address: &Address) -> Option<&Account> {
        let found = self
            .positions
            .find(self.hasher.hash_one(address), |at| self.records[*at as usize].0 == *address);
        found.map(|at| &self.records[*at as usize].1)
    }

    /// Loads accounts into the CPU cache, first all positions and then all records. Two short loops
    /// let the CPU overlap many cache misses.
    pub(crate) fn prefetch<'a>(&self, addresses: impl IntoIterator<Item = &'a Address>) {
        // Accept the first candidate without comparing addresses, which would already load the
        // record. A wrong guess only wastes a prefetch.
        let likely =
            |address| self.positions.find(self.hasher.hash_one(address), |_| true).copied();
        let positions: Vec<u32> = addresses.into_iter().filter_map(likely).collect();
        for at in positions {
            std::hint::black_box(self.records[at as usize]);
        }
    }

    pub(crate) fn insert(&mut self, address: Address, account: Account) -> Option<Account> {
        let Some(position) = self.find_or_add(&address, self.len()) else {
            self.records.push((address, account));
            return None;
        };
        Some(std::mem::replace(&mut self.records[position].1, account))
    }

    /// Removes an account, and moves the last record into its position.
    pub(crate) fn remove(&mut self, address: &Address) -> Option<Account> {
        let Accounts { records, positions, hasher } = self;
        let entry = positions
            .find_entry(hasher.hash_one(address), |at| records[*at as usize].0 == *address);
        let (position, _) = entry.ok()?.remove();
        let (_, account) = records.swap_remove(position as usize);
        if let Some((moved, _)) = records.get(position as usize) {
            let last =
                positions.find_mut(hasher.hash_one(moved), |at| *at as usize == records.len());
            *last.expect("every row is in the table") = position;
        }
        Some(account)
    }

    /// Returns the position of `address`. If the address is unknown, assigns it the position `new`
    /// and returns `None`.
    fn find_or_add(&mut self, address: &Address, new: usize) -> Option<usize> {
        let Accounts { records, positions, hasher } = self;
        let key = |at: &u32| &records[*at as usize].0;
        match positions.entry(
            hasher.hash_one(address),
            |at| key(at) == address,
            |at| hasher.hash_one(key(at)),
        ) {
            Entry::Occupied(entry) => Some(*entry.get() as usize),
            Entry::Vacant(entry) => {
                entry.insert(
                    u32::try_from(new).expect("2^32 accounts would take a terabyte of memory"),
                );
                None
            }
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
        #[test]
        fn accounts_agree_with_a_model(
            changes in prop::collection::vec((0..40u8, any::<Option<u64>>()), 0..200)
        ) {
            let (mut accounts, mut model) = (Accounts::default(), BTreeMap::new());
            for (byte, balance) in changes {
                let address = Address([byte; 32]);
                prop_assert_eq!(accounts.get(&address), model.get(&address));
                match balance
                    .map(|balance| Account { balance: Amount(balance), next_seq: Seq(0) })
                {
                    Some(account) => prop_assert_eq!(
                        accounts.insert(address, account),
                        model.insert(address, account)
                    ),
                    None => prop_assert_eq!(accounts.remove(&address), model.remove(&address)),
                }
                prop_assert_eq!(accounts.len(), model.len());
            }
            let records = accounts.unordered();
            prop_assert_eq!(
                Accounts::new(records.repeat(2)).err(),
                records.first().map(|(address, _)| *address)
            );
        }
    }
}
