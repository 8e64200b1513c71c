//! A store in memory. The tests of smt-zk use it too.

use smt_consensus::ports::{Column, Reader, Unreadable, Write};
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Store(pub(crate) BTreeMap<(Column, Vec<u8>), Vec<u8>>);

impl Store {
    pub(crate) fn write(&mut self, writes: Vec<Write>) {
        for Write { column, key, value } in writes {
            match value {
                Some(value) => self.0.insert((column, key), value),
                None => self.0.remove(&(column, key)),
            };
        }
    }
}

impl Reader for Store {
    fn get(&self, column: Column, key: &[u8]) -> Option<Vec<u8>> {
        self.0.get(&(column, key.to_vec())).cloned()
    }

    fn range(
        &self,
        column: Column,
        prefix: &[u8],
        from: &[u8],
        limit: usize,
    ) -> Vec<(Vec<u8>, Vec<u8>)> {
        let start = (column, from.max(prefix).to_vec());
        let entries = self
            .0
            .range(start..)
            .take_while(|((c, key), _)| *c == column && key.starts_with(prefix));
        entries.take(limit).map(|((_, key), value)| (key.clone(), value.clone())).collect()
    }

    fn unreadable(&self, row: Unreadable) {
        panic!("{row}");
    }
}
