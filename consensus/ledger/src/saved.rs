//! Stores a shard's accounts on disk, as a log of rows that each hold many accounts.
//!
//! The two simple layouts are too costly. One row per account would be rewritten with every payment
//! of its owner, and a copy of all accounts is too large for one write set.
//!
//! So each cut appends a single row. It holds the accounts that the cut has changed. It also holds
//! a quarter as many other accounts, taken by a *sweep* that cycles through the address space. One
//! full cycle is a *lap*. Once the sweep has made a full lap since a row was written, the later rows
//! contain all accounts. The old row is then deleted, once the cuts of that lap need not be
//! [undone](crate::undo). This is a fuzzy checkpoint, as in ARIES (Mohan et al., 1992).
//!
//! For each changed account, a cut writes about 60 bytes, whatever the size of the state. Loading
//! reads about five times the size of the state, and uses the newest value of each account.
//!
//! The ledger's meta record (`store.rs`) is written in the same write set, and has the [`Extent`]
//! of the log.

use crate::account::Account;
use crate::error::LedgerError;
use borsh::{BorshDeserialize, BorshSerialize};
use smt_consensus::ports::{Reader, Write};
use smt_consensus::stored::Rows;
use smt_trie::Trie;
use smt_types::{Address, Canonical};
use std::collections::VecDeque;
use std::io;

smt_consensus::declare_rows! {
    /// The log of accounts, by the number of the row.
    ACCOUNTS in Account: u64 => Row;
    SECOND_ACCOUNTS in SecondAccount: u64 => Row;
    /// The objects' values at the newest cut, by the object's address followed by its own key.
    OBJECTS in Object: Vec<u8> => ObjectValue;
    SECOND_OBJECTS in SecondObject: Vec<u8> => ObjectValue;
}

/// The bytes that an object has stored. They fill their row, so they are encoded without a length.
#[derive(Debug)]
pub(crate) struct ObjectValue(pub(crate) Vec<u8>);

impl BorshSerialize for ObjectValue {
    fn serialize<W: io::Write>(&self, writer: &mut W) -> io::Result<()> {
        writer.write_all(&self.0)
    }
}

impl BorshDeserialize for ObjectValue {
    fn deserialize_reader<R: io::Read>(reader: &mut R) -> io::Result<Self> {
        let mut bytes = Vec::new();
        reader.read_to_end(&mut bytes).map(|_| ObjectValue(bytes))
    }
}

const PAGE_ACCOUNTS: usize = 1024;

/// The minimum number of accounts that a cut sweeps. Without it, a lap in a quiet shard would take
/// very many cuts, and the log would have as many rows.
const SWEEP_MIN: usize = 64;

/// The number of changed accounts for which a cut sweeps one.
const CHANGED_PER_SWEPT: usize = 4;

/// One of the two places in a store for the rows of accounts and objects, of which one is in use.
///
/// State sync writes a new state to the other side, in as many write sets as it takes, and then one
/// small write set switches sides. So a crash leaves either the old state or the new one.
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

    pub(crate) fn accounts(self) -> &'static Rows<u64, Row> {
        if self == Side::First { ACCOUNTS } else { SECOND_ACCOUNTS }
    }

    pub(crate) fn objects(self) -> &'static Rows<Vec<u8>, ObjectValue> {
        if self == Side::First { OBJECTS } else { SECOND_OBJECTS }
    }

    /// Returns the write that sets or deletes a value of an object.
    pub(crate) fn write_object(self, (key, value): (Vec<u8>, Option<Vec<u8>>)) -> Write {
        Write { column: self.objects().column, key, value }
    }
}

/// How far the sweep has come.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize,
)]
pub(crate) struct Cursor {
    lap: u64,
    /// The first address that this lap has not passed.
    next: Address,
}

impl Cursor {
    /// Returns the next `count` accounts of `trie`, and moves the cursor past them. Returns fewer
    /// if the lap ends first.
    fn sweep(&mut self, trie: &Trie, count: usize) -> Vec<(Address, Account)> {
        // Decoding cannot fail, because `leaf_of` has encoded every leaf of the trie.
        let read = |value: &[u8]| Account::from_bytes(value, value.len()).unwrap_or_default();
        let mut ahead = trie
            .current()
            .iter_from(self.next.0)
            .map(|(key, entry)| (Address(*key), read(entry.value)));
        let mut swept = Vec::with_capacity(count.min(trie.len()));
        swept.extend(ahead.by_ref().take(count));
        *self = match ahead.next() {
            Some((next, _)) => Cursor { next, ..*self },
            None => Cursor { next: Address::default(), ..self.a_lap_later() },
        };
        swept
    }

    fn a_lap_later(self) -> Cursor {
        Cursor { lap: self.lap.saturating_add(1), ..self }
    }
}

/// The cursor after a row, and accounts with their values at that time. A deleted account is empty.
type Row = (Cursor, Vec<(Address, Account)>);

fn pages(trie: &Trie) -> impl Iterator<Item = Row> {
    let mut cursor = Cursor::default();
    std::iter::from_fn(move || {
        let accounts = (cursor.lap == 0).then(|| cursor.sweep(trie, PAGE_ACCOUNTS))?;
        Some((cursor, accounts))
    })
}

/// The location of the log in the store: its side and its range of row numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Extent {
    pub(crate) side: Side,
    first: u64,
    pub(crate) end: u64,
}

impl Extent {
    pub(crate) fn whole(side: Side, trie: &Trie) -> Extent {
        Extent { side, first: 0, end: trie.len().div_ceil(PAGE_ACCOUNTS).max(1) as u64 }
    }

    pub(crate) fn bulk(side: Side, trie: &Trie) -> impl Iterator<Item = Write> {
        (0u64..).zip(pages(trie)).map(move |(number, row)| side.accounts().put(number, &row))
    }
}

/// The in-memory summary of the account log in the store.
#[derive(Clone, Debug)]
pub(crate) struct Saved {
    pub(crate) extent: Extent,
    /// The cursor of each row, the oldest first.
    cursors: VecDeque<Cursor>,
}

impl Saved {
    pub(crate) fn whole(trie: &Trie) -> Saved {
        Saved {
            extent: Extent::whole(Side::default(), trie),
            cursors: pages(trie).map(|(cursor, _)| cursor).collect(),
        }
    }

    /// Appends a row with a cut's `changed` accounts and the next part of the sweep, and deletes
    /// the rows that are no longer needed. `trie` is the state after the cut. The accounts before
    /// each of the newest `open` cuts stay in the log.
    pub(crate) fn save(
        &mut self,
        changed: &[(Address, Account)],
        trie: &Trie,
        open: usize,
        writes: &mut Vec<Write>,
    ) {
        if changed.is_empty() {
            return;
        }
        let Extent { side, first, end } = &mut self.extent;
        let mut cursor = self.cursors.back().copied().unwrap_or_default();
        // Sweep one more for each object. Their accounts can come and go ahead of the cursor, which
        // would otherwise never end its lap, although the state does not grow.
        let objects = changed.iter().filter(|(address, _)| address.is_object()).count();
        let count =
            changed.len().div_ceil(CHANGED_PER_SWEPT).saturating_add(objects).max(SWEEP_MIN);
        let mut accounts = cursor.sweep(trie, count);
        // Both lists are ascending, so one pass finds the accounts that are in both.
        let mut ahead = changed.iter().map(|(address, _)| address).peekable();
        accounts.retain(|(swept, _)| {
            while ahead.next_if(|address| *address < swept).is_some() {}
            ahead.peek() != Some(&swept)
        });
        accounts.extend_from_slice(changed);
        writes.push(side.accounts().put(*end, &(cursor, accounts)));
        *end = end.saturating_add(1);
        self.cursors.push_back(cursor);
        let Some(&settled) = self.cursors.iter().nth_back(open) else { return };
        while self.cursors.pop_front_if(|oldest| oldest.a_lap_later() <= settled).is_some() {
            writes.push(side.accounts().delete(*first));
            *first = first.saturating_add(1);
        }
    }

    /// Returns the accounts as they were before the row `end`, which an open cut has written.
    pub(crate) fn accounts_before(
        &self,
        end: u64,
        reader: &dyn Reader,
    ) -> Result<Vec<(Address, Account)>, LedgerError> {
        Ok(Saved::read(Extent { end, ..self.extent }, end, reader)?.1)
    }

    pub(crate) fn load(
        extent: Extent,
        reader: &dyn Reader,
    ) -> Result<(Saved, Vec<(Address, Account)>), LedgerError> {
        Saved::read(extent, u64::MAX, reader)
    }

    /// Reads the rows before `end`, which must be exactly those of `extent`.
    fn read(
        extent: Extent,
        end: u64,
        reader: &dyn Reader,
    ) -> Result<(Saved, Vec<(Address, Account)>), LedgerError> {
        let (mut cursors, mut accounts, mut numbers) =
            (VecDeque::new(), Vec::new(), extent.first..extent.end);
        // Read one row at a time, and drop outdated values on the way, to save memory.
        let rows = || extent.side.accounts().scan(reader);
        let (mut rest, mut distinct) = (rows(), 0usize);
        while let Some((number, (cursor, mut row))) =
            rest.first().filter(|(number, _)| *number < end)
        {
            if numbers.next() != Some(number) {
                return Err(LedgerError::Record { kind: "accounts" });
            }
            cursors.push_back(cursor);
            accounts.append(&mut row);
            rest = rows().after(number);
            if accounts.len() / 2 > distinct {
                distinct = keep_newest(&mut accounts);
            }
        }
        if !numbers.is_empty() {
            return Err(LedgerError::Record { kind: "accounts" });
        }
        keep_newest(&mut accounts);
        // Drop the deleted accounts, which are the empty accounts of objects.
        accounts.retain(|(address, account)| account.kept_at(address).is_some());
        accounts.shrink_to_fit();
        Ok((Saved { extent, cursors }, accounts))
    }
}

/// Sorts accounts by address, keeps the last value of each, and returns their number.
fn keep_newest(accounts: &mut Vec<(Address, Account)>) -> usize {
    accounts.sort_by_key(|(address, _)| *address);
    accounts.dedup_by(|later, kept| {
        let is_same = later.0 == kept.0;
        if is_same {
            *kept = *later;
        }
        is_same
    });
    accounts.len()
}

#[cfg(test)]
mod tests;
