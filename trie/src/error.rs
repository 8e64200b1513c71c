//! The error that the trie returns when it refuses a batch of changes.

use smt_trie_proof::{Key, VALUE_BYTES_MAX};

/// Why a batch was refused. The trie is unchanged.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum UpdateError {
    /// The batch has two changes for the same key.
    #[error("batch names key {} twice", hex(key))]
    DuplicateKey {
        /// The key.
        key: Key,
    },
    /// A value is longer than the format allows.
    #[error("value of {got} bytes, at most {VALUE_BYTES_MAX} are allowed")]
    ValueTooLong {
        /// The key of the value.
        key: Key,
        /// The value's length, in bytes.
        got: usize,
    },
    /// A key does not belong in this trie. All keys of the trie and the batch must share their
    /// first `root_depth` trits.
    #[error("key {} shares {got} leading trits with the trie's keys, {want} are needed", hex(key))]
    ForeignKey {
        /// The key.
        key: Key,
        /// The number of leading trits that the key shares with the others.
        got: u8,
        /// The trie's root depth.
        want: u8,
    },
    /// The total of all leaves' sums would overflow a u64.
    #[error("the sums would add up to {total}, more than u64 holds")]
    SumOverflow {
        /// What all leaves would add up to.
        total: u128,
    },
}

fn hex(key: &Key) -> impl std::fmt::Display {
    blake3::Hash::from_bytes(*key).to_hex()
}
