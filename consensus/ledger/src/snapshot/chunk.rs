//! The unit in which state sync transfers accounts and objects.
//!
//! A chunk holds consecutive leaves of one trie with their proof, so the receiver can verify each
//! chunk on its own.

use crate::objects::StateEntry;
use borsh::{BorshDeserialize, BorshSerialize};
use smt_trie::CHUNK_ENTRIES_MAX;
use smt_types::Bounded;
use smt_types::codec::{read_bytes, read_list};
use std::io;

/// The maximum size of an encoded [`StateChunk`], in bytes.
pub const MAX_CHUNK_BYTES: usize = 6 << 20;

/// The two large tries of a shard's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub enum Tree {
    /// The account trie, whose leaves are the accounts themselves.
    Accounts,
    /// The trie over the rows of all objects, whose leaves are hashes of keys and values.
    Objects,
}

impl Tree {
    /// Both tries.
    pub const ALL: [Tree; 2] = [Tree::Accounts, Tree::Objects];
}

/// All that a trie holds in a part of its key space.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct StateChunk {
    /// The trie to which the leaves belong.
    pub tree: Tree,
    /// An encoded [`smt_trie::Chunk`], which has the leaves and their proof against the root.
    #[borsh(deserialize_with = "read_bytes")]
    pub leaves: Vec<u8>,
    /// For objects, the row of each leaf, in the same order. Empty for accounts.
    #[borsh(deserialize_with = "read_rows")]
    pub rows: Bounded<StateEntry, CHUNK_ENTRIES_MAX>,
}

fn read_rows<R: io::Read>(reader: &mut R) -> io::Result<Bounded<StateEntry, CHUNK_ENTRIES_MAX>> {
    read_list(reader, CHUNK_ENTRIES_MAX, |reader| Ok((read_bytes(reader)?, read_bytes(reader)?)))
        .map(Bounded::truncated)
}

impl StateChunk {
    /// Returns the total size of the chunk's leaves, keys and values, in bytes.
    #[must_use]
    pub fn bytes(&self) -> usize {
        let rows = self.rows.iter().flat_map(|(key, value)| [key.len(), value.len()]);
        rows.fold(self.leaves.len(), usize::saturating_add)
    }
}
