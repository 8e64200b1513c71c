#![allow(clippy::arithmetic_side_effects, clippy::indexing_slicing, reason = "tests")]

use super::*;
use crate::account::leaf_of;
use smt_consensus::{Column, Unreadable};
use smt_types::{Amount, Domain, Seq, hash};
use std::collections::BTreeMap;

/// The cuts that can be undone.
const OPEN: usize = 2;

/// Accounts with their log, and a plain map as the model.
struct Shard {
    trie: Trie,
    saved: Saved,
    model: BTreeMap<Address, Account>,
    rows: BTreeMap<Vec<u8>, Vec<u8>>,
}

impl Reader for Shard {
    fn get(&self, _: Column, key: &[u8]) -> Option<Vec<u8>> {
        self.rows.get(key).cloned()
    }

    fn range(&self, _: Column, _: &[u8], from: &[u8], limit: usize) -> Vec<(Vec<u8>, Vec<u8>)> {
        self.rows
            .range(from.to_vec()..)
            .take(limit)
            .map(|(key, value)| (key.clone(), value.clone()))
            .collect()
    }

    fn unreadable(&self, row: Unreadable) {
        panic!("{row}");
    }
}

fn address(number: u64) -> Address {
    Address(hash::hash_of(Domain::Address, &number).0)
}

/// The address of an object that shares its first eight bytes with `near`.
fn object_near(near: &Address, number: u64) -> Address {
    let mut bytes = address(number).0;
    bytes[..8].copy_from_slice(&near.0[..8]);
    Address::of_object(bytes)
}

fn account(balance: u64) -> Account {
    Account { balance: Amount(balance), next_seq: Seq(0) }
}

impl Shard {
    fn new(accounts: u64) -> Shard {
        let model: BTreeMap<_, _> =
            (0..accounts).map(|number| (address(number), account(1))).collect();
        let leaves: Vec<_> =
            model.iter().map(|(address, account)| (address.0, Some(leaf_of(account)))).collect();
        let mut trie = Trie::new(0);
        trie.update(&leaves).unwrap();
        let rows = Extent::bulk(Side::First, &trie)
            .map(|write| (write.key, write.value.unwrap()))
            .collect();
        Shard { saved: Saved::whole(&trie), trie, model, rows }
    }

    /// Saves a cut, and returns the bytes that it has written.
    fn cut(&mut self, changed: impl IntoIterator<Item = (Address, Account)>) -> usize {
        let changed = Vec::from_iter(BTreeMap::from_iter(changed));
        let leaf = |(address, account): &(Address, Account)| {
            (address.0, account.kept_at(address).as_ref().map(leaf_of))
        };
        self.trie.update(&changed.iter().map(leaf).collect::<Vec<_>>()).unwrap();
        for (address, account) in &changed {
            match account.kept_at(address) {
                Some(account) => self.model.insert(*address, account),
                None => self.model.remove(address),
            };
        }
        let mut writes = Vec::new();
        self.saved.save(&changed, &self.trie, OPEN, &mut writes);
        let bytes = writes
            .iter()
            .map(|write| write.key.len() + write.value.as_ref().map_or(0, Vec::len))
            .sum();
        for Write { key, value, .. } in writes {
            match value {
                Some(value) => self.rows.insert(key, value),
                None => self.rows.remove(&key),
            };
        }
        bytes
    }

    /// Goes on from what the rows say, which has to be the model.
    fn restart(&mut self) {
        let (saved, accounts) = Saved::load(self.saved.extent, self).unwrap();
        assert!(accounts.into_iter().eq(self.model.clone()));
        assert_eq!(saved.cursors, self.saved.cursors);
        self.saved = saved;
    }

    /// The bytes of the log, over those of its accounts.
    fn overhead(&self) -> f64 {
        self.rows.values().map(Vec::len).sum::<usize>() as f64 / (48 * self.model.len()) as f64
    }
}

#[test]
fn the_rows_give_the_state_after_every_cut_and_before_the_open_ones() {
    for accounts in [0, 1, 64, 65, 1_024, 1_025, 3_000] {
        let (mut shard, mut before) = (Shard::new(accounts), VecDeque::new());
        shard.restart();
        for cut in 0..150 {
            before.push_front((shard.saved.extent.end, shard.model.clone()));
            before.truncate(OPEN);
            let count = [0, 1, 3, 70, 1, 1, 400][usize::try_from(cut % 7).unwrap()];
            let random = |index: u64| {
                u64::from_le_bytes(address(cut << 32 | index).0[..8].try_into().unwrap())
            };
            let keys =
                (0..count).map(|index| (address(random(index) % (accounts + 500)), account(cut)));
            // An object's account is deleted when it becomes empty.
            let objects = (0..count / 3).map(|index| random(index) % 200);
            shard.cut(keys.chain(
                objects.map(|number| (object_near(&address(number), number), account(cut % 2))),
            ));
            shard.restart();
            for (end, model) in &before {
                let found = shard.saved.accounts_before(*end, &shard).unwrap();
                assert!(found.into_iter().eq(model.clone()), "{accounts} accounts, cut {cut}");
            }
        }
        assert!(shard.saved.extent.first > 0, "no row was deleted among {accounts} accounts");
    }
}

#[test]
fn accounts_that_come_and_go_ahead_of_the_sweep_do_not_make_the_log_grow() {
    let (mut shard, mut objects) = (Shard::new(5_000), Vec::new());
    for cut in 0..300 {
        let cursor = shard.saved.cursors.back().unwrap().next;
        let ahead = *shard
            .model
            .keys()
            .filter(|address| !address.is_object())
            .find(|key| **key > cursor)
            .unwrap_or(&cursor);
        let new: Vec<_> = (0..100).map(|index| object_near(&ahead, cut * 100 + index)).collect();
        let emptied = std::mem::replace(&mut objects, new.clone())
            .into_iter()
            .map(|object| (object, account(0)));
        shard.cut(emptied.chain(new.into_iter().map(|object| (object, account(1)))));
        assert!(shard.overhead() < 4.5, "{} times the state after cut {cut}", shard.overhead());
    }
    shard.restart();
}

/// Runs cuts of a fiftieth of the accounts each, for three laps.
fn no_cut_writes_more_than_four_times_the_median(accounts: u64) {
    let (mut shard, load) = (Shard::new(accounts), accounts / 50);
    let payments = |cut: u64| {
        (0..load).map(move |index| (address((cut * load + index) * 7_919 % accounts), account(cut)))
    };
    let mut bytes: Vec<usize> = (0..600).map(|cut| shard.cut(payments(cut))).collect();
    bytes.sort_unstable();
    let (median, largest) = (bytes[bytes.len() / 2], bytes[bytes.len() - 1]);
    println!(
        "{accounts} accounts: the median cut has written {median} bytes, and the largest {largest}"
    );
    assert!(
        largest <= 4 * median && shard.overhead() < 5.1,
        "{largest} and {median} bytes; {}",
        shard.overhead()
    );
    shard.restart();
}

#[test]
fn the_writes_of_cuts_are_even() {
    no_cut_writes_more_than_four_times_the_median(20_000);
}

#[test]
#[ignore = "a million accounts"]
fn the_writes_of_cuts_are_even_with_a_million_accounts() {
    no_cut_writes_more_than_four_times_the_median(1_000_000);
}
