//! A shard's history: an append-only Merkle tree, with which old transactions can be proven against
//! a recent header.
//!
//! A replica appends one 32-byte entry per epoch, the digest of that epoch's transactions. This
//! module treats the entries as opaque.
//!
//! [`History`] appends entries and computes the root while holding at most 48 hashes. Building
//! proofs needs all nodes of the tree, which are read through [`HistoryNodes`]. [`HistoryLog`]
//! keeps them in memory.
//!
//! # Tree
//!
//! The tree has the shape of RFC 6962 and RFC 9162 (section 2.1), but uses our own hashes. For
//! entries `D = d[0], …, d[n-1]`:
//!
//! * `n = 0`: the tree's hash `H(D)` is 32 zero bytes;
//! * `n = 1`: `H(D)` is keyed BLAKE3 of `d[0]` (32 bytes) under [`HISTORY_LEAF_KEY`];
//! * `n > 1`: with `k` the largest power of two strictly below `n`, `H(D)` is keyed BLAKE3 of the
//!   64 bytes `H(d[0..k]) ‖ H(d[k..n])` under [`HISTORY_NODE_KEY`].
//!
//! The two keys are the ASCII texts `smt-trie history leaf BLAKE3 k 1` and
//! `smt-trie history node BLAKE3 k 1`. The commitment is the [`HistoryRoot`], which is the pair of
//! the size `n` and `H(D)`, encoded in 40 bytes as `n (u64) ‖ H(D)`. `n` is at most
//! [`HISTORY_SIZE_MAX`]. All integers are little-endian.
//!
//! # Proofs
//!
//! The [`InclusionProof`] of entry `m` in a history of `n` entries, with `m < n`, is `m (u64) · n
//! (u64) · hashes`. The hashes are the RFC's `PATH(m, D)`, starting at the leaf:
//!
//! * `n = 1`: none;
//! * otherwise, with `k` as above: `PATH(m, d[0..k])` and then `H(d[k..n])` if `m < k`, else
//!   `PATH(m - k, d[k..n])` and then `H(d[0..k])`.
//!
//! The [`ConsistencyProof`] of the first `m` of `n` entries, with `m <= n`, is `m (u64) · n (u64) ·
//! hashes`. There are no hashes if `m = 0`, since every history begins with the empty one.
//! Otherwise they are the RFC's `PROOF(m, D) = SUBPROOF(m, D, true)`, where `SUBPROOF(m, D, whole)`
//! is
//!
//! * `m = n`: nothing if `whole`, else `H(D)`;
//! * `m <= k`: `SUBPROOF(m, d[0..k], whole)` and then `H(d[k..n])`;
//! * `m > k`: `SUBPROOF(m - k, d[k..n], false)` and then `H(d[0..k])`.
//!
//! In both proofs, `m` and `n` determine the number of hashes. Decoding refuses any other length,
//! so a proof has only one encoding.
//!
//! # Why proofs cannot be forged
//!
//! Leaves and inner nodes are hashed under different keys, so neither can be mistaken for the
//! other. The size in a `HistoryRoot` determines the tree's shape, and so the index of each leaf.
//! Finding two histories with the same `HistoryRoot` therefore means finding a collision of keyed
//! BLAKE3.
//!
//! The tree's hash alone is not enough, because the size is not an input to it. Paired with a false
//! size, a true hash could prove entries at the wrong indices. So a signature of a history must
//! cover both the size and the hash.

mod log;
mod proof;

pub use log::{HistoryLog, HistoryNodes, MissingNode};
pub use proof::{
    ConsistencyProof, HISTORY_PROOF_BYTES_MAX, HistoryDecodeError, HistoryError, InclusionProof,
    VerifiedExtension, VerifiedHistoryEntry,
};

use alloc::string::ToString;
use alloc::vec::Vec;
use borsh::io::{Error, ErrorKind, Read, Result as IoResult, Write};
use borsh::{BorshDeserialize, BorshSerialize};

use crate::Hash;

/// Key of the keyed BLAKE3 that hashes an entry: 32 ASCII bytes.
pub const HISTORY_LEAF_KEY: &[u8; 32] = b"smt-trie history leaf BLAKE3 k 1";
/// Key of the keyed BLAKE3 that hashes two subtrees: 32 ASCII bytes.
pub const HISTORY_NODE_KEY: &[u8; 32] = b"smt-trie history node BLAKE3 k 1";
/// The maximum number of entries in a history. It keeps every path within 48 hashes.
pub const HISTORY_SIZE_MAX: u64 = 1 << 48;

/// The commitment to a history: its number of entries, and the hash of the tree over them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct HistoryRoot {
    /// Number of entries.
    pub size: u64,
    /// Hash of the tree; zeros if there are no entries.
    pub hash: Hash,
}

impl HistoryRoot {
    /// The root of the history without entries.
    pub const EMPTY: Self = Self { size: 0, hash: [0; 32] };
}

/// The error for appending to a history that already has [`HISTORY_SIZE_MAX`] entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a history has at most {HISTORY_SIZE_MAX} entries")]
pub struct HistoryFull;

/// The state that is needed to append to a history: its size and its *peaks*, the roots of the
/// complete subtrees that it consists of. For example, a history of 6 entries has one peak over the
/// first 4 entries, and one over the last 2.
///
/// The borsh encoding is `size (u64) · peaks`, with 32 bytes for each bit that is set in the size,
/// highest bit first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct History {
    size: u64,
    /// The peaks, largest first. Each bit `h` that is set in the size has one, the root of a
    /// subtree of `2^h` entries.
    peaks: Vec<Hash>,
}

impl History {
    /// Creates an empty history.
    pub fn new() -> Self {
        Self::default()
    }

    /// Number of entries.
    pub fn size(&self) -> u64 {
        self.size
    }

    /// Computes the commitment to all entries. This costs at most 47 hashes.
    pub fn root(&self) -> HistoryRoot {
        HistoryRoot { size: self.size, hash: combine_peaks(self.peaks.iter().copied()) }
    }

    /// Iterates over the peaks, largest first. Each item is the peak's height, its index among the
    /// nodes of that height, and its hash.
    ///
    /// A replica may start from this state without having the earlier nodes of the tree. It must
    /// store the peaks, because proofs of later entries include them.
    pub fn peaks(&self) -> impl Iterator<Item = (u8, u64, &Hash)> {
        let size = self.size;
        let heights = (0..64u8).rev().filter(move |height| size >> height & 1 == 1);
        // There are `size >> height` complete nodes of a height, and the peak is the last. That
        // count is odd, so `^ 1` subtracts one.
        heights.zip(&self.peaks).map(move |(height, peak)| (height, (size >> height) ^ 1, peak))
    }

    /// Appends an entry. This costs two hashes on average.
    ///
    /// # Errors
    ///
    /// [`HistoryFull`], in which case the history is unchanged.
    pub fn append(&mut self, entry: &Hash) -> Result<(), HistoryFull> {
        self.append_with(entry, |_, _, _| ())
    }

    /// Appends an entry like [`History::append`], and calls `completed` for every node that the
    /// entry completes, starting with the leaf. The arguments are the node's height, its index
    /// among the nodes of that height, and its hash. A [`HistoryNodes`] stores exactly these nodes.
    ///
    /// # Errors
    ///
    /// [`HistoryFull`], in which case the history is unchanged.
    pub fn append_with(
        &mut self,
        entry: &Hash,
        mut completed: impl FnMut(u8, u64, &Hash),
    ) -> Result<(), HistoryFull> {
        let size =
            self.size.checked_add(1).filter(|&size| size <= HISTORY_SIZE_MAX).ok_or(HistoryFull)?;
        let mut hash = leaf_hash(entry);
        completed(0, self.size, &hash);
        // Merge peaks like the carries of a binary addition. Each 1 bit at the low end of the old
        // size stands for a peak. That peak becomes the left half of a subtree of twice its size.
        for height in (1..=48).take(usize_of_u32(self.size.trailing_ones())) {
            let left = self.peaks.pop().expect("there is a peak for each bit of the size");
            hash = node_hash(&left, &hash);
            completed(height, self.size >> height, &hash);
        }
        self.peaks.push(hash);
        self.size = size;
        Ok(())
    }
}

impl BorshSerialize for History {
    fn serialize<W: Write>(&self, writer: &mut W) -> IoResult<()> {
        self.size.serialize(writer)?;
        self.peaks.iter().try_for_each(|peak| writer.write_all(peak))
    }
}

impl BorshDeserialize for History {
    fn deserialize_reader<R: Read>(reader: &mut R) -> IoResult<Self> {
        let size = u64::deserialize_reader(reader)?;
        if size > HISTORY_SIZE_MAX {
            return Err(Error::new(ErrorKind::InvalidData, HistoryFull.to_string()));
        }
        let peaks = (0..size.count_ones())
            .map(|_| Hash::deserialize_reader(reader))
            .collect::<IoResult<_>>()?;
        Ok(Self { size, peaks })
    }
}

fn leaf_hash(entry: &Hash) -> Hash {
    *blake3::keyed_hash(HISTORY_LEAF_KEY, entry).as_bytes()
}

fn node_hash(left: &Hash, right: &Hash) -> Hash {
    let mut both = [0; 64];
    both.split_at_mut(32).0.copy_from_slice(left);
    both.split_at_mut(32).1.copy_from_slice(right);
    *blake3::keyed_hash(HISTORY_NODE_KEY, &both).as_bytes()
}

fn combine_peaks(peaks: impl DoubleEndedIterator<Item = Hash>) -> Hash {
    peaks.rev().reduce(|right, left| node_hash(&left, &right)).unwrap_or(HistoryRoot::EMPTY.hash)
}

/// Converts a count to `usize`, saturating on platforms with fewer than 32 bits.
fn usize_of_u32(count: u32) -> usize {
    usize::try_from(count).unwrap_or(usize::MAX)
}
