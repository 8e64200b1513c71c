//! The unit in which state sync transfers accounts and objects: a part of one of the two tries,
//! with its proof.

use crate::objects::StateEntry;
use borsh::{BorshDeserialize, BorshSerialize};
use smt_trie::CHUNK_ENTRIES_MAX;
use smt_types::Bounded;

/// Longest canonical [`StateChunk`].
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
    /// The trie.
    pub tree: Tree,
    /// An encoded [`smt_trie::Chunk`], which has the leaves and their proof against the root.
    pub leaves: Vec<u8>,
    /// For objects, the row of each leaf, in the same order. Empty for accounts.
    pub rows: Bounded<StateEntry, CHUNK_ENTRIES_MAX>,
}

impl StateChunk {
    /// Returns the total size of the chunk's leaves, keys and values, in bytes.
    #[must_use]
    pub fn bytes(&self) -> usize {
        let rows = self.rows.iter().flat_map(|(key, value)| [key.len(), value.len()]);
        rows.fold(self.leaves.len(), usize::saturating_add)
    }
}
