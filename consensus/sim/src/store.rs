//! A replica's disk: an ordered log of write sets over a map.
//!
//! A crash keeps everything up to the last sync and a prefix, drawn by the seed, of the write sets
//! after it; a write set is never torn (the real store writes each as one batch).

use crate::random::Random;
use crate::shape::Shape;
use smt_consensus::index::{self, CutRows};
use smt_consensus::ports::{Column, Reader, Unreadable, Write};
use smt_consensus::{Effects, stored};
use smt_types::{Epoch, ShardAddress};
use std::collections::BTreeMap;

type Undo = Vec<(Column, Vec<u8>, Option<Vec<u8>>)>;

/// Turns the index rows of a step's cuts into plain writes, so that they are durable with their cut.
/// They then stay for ever, which is the worst that a node's store may do.
pub fn index_at_once(effects: &mut Effects) {
    for write in effects.writes.iter_mut().filter(|write| write.column == Column::Unindexed) {
        write.column = Column::Indexed;
    }
    for cut in effects.index.drain(..) {
        for column in index::COLUMNS {
            let rows = cut.rows.range(&[column as u8], &[column as u8 + 1]);
            let write = |(key, value): (&[u8], &[u8])| Write {
                column,
                key: key[1..].to_vec(),
                value: Some(value.to_vec()),
            };
            effects.writes.extend(rows.map(write));
        }
    }
}

/// The disk of one replica.
#[derive(Clone, Debug, Default)]
pub struct Store {
    now: BTreeMap<Column, BTreeMap<Vec<u8>, Vec<u8>>>,
    /// Write sets after the last sync: of each, the values that it replaced.
    unsynced: Vec<Undo>,
}

impl Store {
    /// The disk of a replica that has never run.
    #[must_use]
    pub fn genesis(shape: &Shape, shard: ShardAddress) -> Store {
        let ledger = shape.first_ledger(shard);
        let mut store = Store::default();
        store.write(&ledger.writes());
        store.sync();
        store
    }

    /// Appends one write set.
    pub fn write(&mut self, writes: &[Write]) {
        if writes.is_empty() {
            return;
        }
        let mut undo = Vec::with_capacity(writes.len());
        for write in writes {
            let column = self.now.entry(write.column).or_default();
            let before = match &write.value {
                Some(value) => column.insert(write.key.clone(), value.clone()),
                None => column.remove(&write.key),
            };
            undo.push((write.column, write.key.clone(), before));
        }
        self.unsynced.push(undo);
    }

    /// Everything so far is durable.
    pub fn sync(&mut self) {
        self.unsynced.clear();
    }

    /// What a crash now would certainly leave at a key.
    #[must_use]
    pub fn durable(&self, column: Column, key: &[u8]) -> Option<&[u8]> {
        // The oldest replacement of a key shows its synced value.
        match self.unsynced.iter().flatten().find(|(c, k, _)| *c == column && k == key) {
            Some((_, _, before)) => before.as_deref(),
            None => self.now.get(&column)?.get(key).map(Vec::as_slice),
        }
    }

    /// A crash: an unsynced tail is lost. Returns how many write sets.
    pub fn crash(&mut self, random: &mut Random) -> usize {
        let kept = random.index(self.unsynced.len() + 1);
        let lost = self.unsynced.split_off(kept);
        for (column, key, before) in lost.iter().rev().flat_map(|undo| undo.iter().rev()) {
            let column = self.now.entry(*column).or_default();
            match before {
                Some(value) => column.insert(key.clone(), value.clone()),
                None => column.remove(key),
            };
        }
        // What the crash left is what the next start reads, and later crashes keep it.
        self.unsynced.clear();
        lost.len()
    }

    /// Everything that is there, in order.
    pub fn rows(&self) -> impl Iterator<Item = (Column, &[u8], &[u8])> {
        self.now.iter().flat_map(|(column, rows)| {
            let column = *column;
            rows.iter().map(move |(key, value)| (column, key.as_slice(), value.as_slice()))
        })
    }

    /// Decodes every row. A real replica would stop at one that it cannot decode, so no liar may be
    /// able to make it write one.
    pub fn check_readable(&self) -> Result<(), Unreadable> {
        for typed in smt_ledger::all_rows().iter().chain(stored::ALL_ROWS) {
            let mut rows = self.now.get(&typed.column()).into_iter().flatten();
            rows.try_for_each(|(key, value)| typed.decode(key, value).map(drop))?;
        }
        Ok(())
    }

    /// Makes the index rows of each kept cut again, as a node does after a crash. Returns an epoch
    /// for which they differ from those that the cut itself has made.
    #[must_use]
    pub fn unrepeatable_cut(&self) -> Option<Epoch> {
        let listed = Vec::from_iter(stored::PAYMENTS.scan(self).values());
        let mut cuts = stored::INDEXED.scan(self).from(stored::pruned(self)).rows();
        cuts.find_map(|(epoch, manifest)| {
            let mut again = Effects::default();
            again.index.push(CutRows::read(self, epoch, manifest));
            index_at_once(&mut again);
            let is_same = |row: &Write| self.get(row.column, &row.key) == row.value;
            let made = again.writes.iter().filter(|row| row.column == Column::Payment).count();
            let listed = listed.iter().filter(|it| it.0 == epoch).count();
            (made != listed || !again.writes.iter().all(is_same)).then_some(epoch)
        })
    }

    /// Entries of a column.
    #[must_use]
    pub fn len(&self, column: Column) -> usize {
        self.now.get(&column).map_or(0, BTreeMap::len)
    }
}

impl Reader for Store {
    fn get(&self, column: Column, key: &[u8]) -> Option<Vec<u8>> {
        self.now.get(&column)?.get(key).cloned()
    }

    fn range(
        &self,
        column: Column,
        prefix: &[u8],
        from: &[u8],
        limit: usize,
    ) -> Vec<(Vec<u8>, Vec<u8>)> {
        let Some(rows) = self.now.get(&column) else { return Vec::new() };
        let start = if from > prefix { from } else { prefix };
        rows.range(start.to_vec()..)
            .take_while(|(key, _)| key.starts_with(prefix))
            .take(limit)
            .map(|(key, value)| (key.clone(), value.clone()))
            .collect()
    }

    fn unreadable(&self, row: Unreadable) {
        panic!("a replica has written what it cannot read: {row}");
    }
}
