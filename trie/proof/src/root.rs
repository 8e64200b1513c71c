//! The root of a trie, which commits to its whole content.

use crate::{EMPTY_HASH, Hash, PATH_TRITS};

/// The greatest depth of a trie's root. It leaves one trit in which keys can differ.
pub const ROOT_DEPTH_MAX: u8 = PATH_TRITS - 1;

/// The commitment to a trie's content: the hash of its root node, and the sum of all its leaves.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, Hash, borsh::BorshSerialize, borsh::BorshDeserialize,
)]
pub struct Root {
    /// Hash of the root slot.
    pub hash: Hash,
    /// Sum of all leaves; the hash of a non-empty trie commits to it.
    pub sum: u64,
}

impl Root {
    /// The root of every trie without keys.
    pub const EMPTY: Self = Self { hash: EMPTY_HASH, sum: 0 };
}
