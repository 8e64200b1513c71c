//! The root of a trie, which commits to its whole content.

use crate::{EMPTY_HASH, Hash, PATH_TRITS};

/// The maximum depth of a trie's root. All keys of a trie with root depth d share their first d
/// trits, so this limit leaves one trit in which they can differ.
pub const ROOT_DEPTH_MAX: u8 = PATH_TRITS - 1;

/// The commitment to a trie's content: the hash of its root node, and the sum of all its leaves.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, Hash, borsh::BorshSerialize, borsh::BorshDeserialize,
)]
pub struct Root {
    /// The hash of the root node, or all zeros if the trie is empty.
    pub hash: Hash,
    /// Sum of all leaves; the hash of a non-empty trie commits to it.
    pub sum: u64,
}

impl Root {
    /// The root of every trie without keys.
    pub const EMPTY: Self = Self { hash: EMPTY_HASH, sum: 0 };
}
