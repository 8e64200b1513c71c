//! Builds, encodes and verifies the proofs that [`history`](super) specifies.

use alloc::vec::Vec;

use super::log::range_hash;
use super::{HISTORY_SIZE_MAX, HistoryNodes, HistoryRoot, MissingNode, leaf_hash, node_hash};
use crate::Hash;

/// The maximum size of an encoded history proof, in bytes: two numbers and at most 49 hashes.
pub const HISTORY_PROOF_BYTES_MAX: usize = 16 + 49 * 32;

/// Why bytes cannot be decoded as a history proof.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum HistoryDecodeError {
    /// The input is too short for the two leading numbers.
    #[error("history proof of {got} bytes")]
    TooShort {
        /// Length of the input.
        got: usize,
    },
    /// The two leading numbers are out of range: the index is not below the size, the old size
    /// exceeds the new one, or the size is too large.
    #[error("history proof for {first} in {size}")]
    Numbers {
        /// The entry's index (inclusion), or the old size (consistency).
        first: u64,
        /// The history's size (inclusion), or the new size (consistency).
        size: u64,
    },
    /// The input does not have the length that the two leading numbers imply.
    #[error("history proof of {got} bytes, its numbers ask for {want}")]
    Length {
        /// Length of the input.
        got: usize,
        /// The expected length.
        want: usize,
    },
}

/// Why a history proof cannot be built, or fails verification.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum HistoryError {
    /// The requested index or sizes lie outside the stored history.
    #[error("no proof of {first} in {size} entries: the history has {kept}")]
    OutOfRange {
        /// The entry's index (inclusion), or the old size (consistency).
        first: u64,
        /// The requested size (inclusion), or the new size (consistency).
        size: u64,
        /// The number of entries in the stored history.
        kept: u64,
    },
    /// A tree node that the proof needs is not stored.
    #[error("cannot read the history")]
    Missing(#[from] MissingNode),
    /// The proof is for another index or other sizes than the verifier asked about.
    #[error("history proof for {got_first} in {got_size}, asked for {want_first} in {want_size}")]
    OtherQuestion {
        /// The proof's index or old size.
        got_first: u64,
        /// The proof's size.
        got_size: u64,
        /// The index or old size asked about.
        want_first: u64,
        /// The size of the root given.
        want_size: u64,
    },
    /// The proof yields the wrong root hash, so it was altered or is for a different entry or
    /// history.
    #[error("history proof leads to {}, the history of {size} entries has {}",
        blake3::Hash::from_bytes(*got).to_hex(), blake3::Hash::from_bytes(*want).to_hex())]
    HashMismatch {
        /// The size of the history whose hash does not match.
        size: u64,
        /// The hash that the proof leads to.
        got: Hash,
        /// The hash in the given root.
        want: Hash,
    },
}

/// A proof that a history has a certain entry at a certain index.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InclusionProof {
    index: u64,
    size: u64,
    hashes: Vec<Hash>,
}

/// A proof that a history begins with an older one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConsistencyProof {
    old: u64,
    new: u64,
    hashes: Vec<Hash>,
}

/// An entry whose inclusion in a history has been verified.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub struct VerifiedHistoryEntry {
    index: u64,
    entry: Hash,
}

impl VerifiedHistoryEntry {
    /// The entry's index in the history.
    pub fn index(&self) -> u64 {
        self.index
    }

    /// The entry.
    pub fn entry(&self) -> &Hash {
        &self.entry
    }
}

/// Two histories, the newer of which has been shown to begin with the older.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub struct VerifiedExtension {
    old: HistoryRoot,
    new: HistoryRoot,
}

impl VerifiedExtension {
    /// The older history.
    pub fn older(&self) -> &HistoryRoot {
        &self.old
    }

    /// The newer history.
    pub fn newer(&self) -> &HistoryRoot {
        &self.new
    }
}

impl InclusionProof {
    /// Builds the proof that entry `index` is among the first `size` entries of a history. This
    /// reads at most 96 nodes.
    ///
    /// # Errors
    ///
    /// [`HistoryError::OutOfRange`], [`HistoryError::Missing`].
    pub fn new<N: HistoryNodes>(nodes: &N, index: u64, size: u64) -> Result<Self, HistoryError> {
        let kept = nodes.size();
        if index >= size || size > kept {
            return Err(HistoryError::OutOfRange { first: index, size, kept });
        }
        let hashes =
            inclusion_path(index, size).into_iter().rev().map(|sibling| sibling.hash(nodes));
        Ok(Self { index, size, hashes: hashes.collect::<Result<_, MissingNode>>()? })
    }

    /// The index the proof is for.
    pub fn index(&self) -> u64 {
        self.index
    }

    /// The size of the history the proof is for.
    pub fn size(&self) -> u64 {
        self.size
    }

    /// Encodes the proof, in at most [`HISTORY_PROOF_BYTES_MAX`] bytes.
    pub fn encode(&self) -> Vec<u8> {
        encode(self.index, self.size, &self.hashes)
    }

    /// Decodes a proof. Accepts exactly the outputs of [`InclusionProof::encode`].
    ///
    /// # Errors
    ///
    /// [`HistoryDecodeError`] for any other input. Decoding never allocates more than the longest
    /// valid proof needs.
    pub fn decode(bytes: &[u8]) -> Result<Self, HistoryDecodeError> {
        let (index, size, rest) = read_numbers(bytes)?;
        if index >= size || size > HISTORY_SIZE_MAX {
            return Err(HistoryDecodeError::Numbers { first: index, size });
        }
        Ok(Self {
            index,
            size,
            hashes: read_hashes(bytes, rest, inclusion_path(index, size).len())?,
        })
    }

    /// Verifies that the history with this `root` has `entry` at `index`. This costs at most 49
    /// hashes.
    ///
    /// # Errors
    ///
    /// [`HistoryError::OtherQuestion`], [`HistoryError::HashMismatch`].
    pub fn verify(
        &self,
        root: &HistoryRoot,
        index: u64,
        entry: &Hash,
    ) -> Result<VerifiedHistoryEntry, HistoryError> {
        check_numbers((self.index, self.size), (index, root.size))?;
        check_hash(&self.root(entry).hash, root)?;
        Ok(VerifiedHistoryEntry { index, entry: *entry })
    }

    /// Computes the root that the history must have if this proof is valid for `entry`.
    ///
    /// It is for verifiers that know only a digest of the true root. They must hash the result and
    /// compare the two digests.
    pub fn root(&self, entry: &Hash) -> HistoryRoot {
        let path = inclusion_path(self.index, self.size);
        let climb = path.iter().rev().zip(&self.hashes);
        let hash =
            climb.fold(leaf_hash(entry), |below, (sibling, hash)| sibling.join(&below, hash));
        HistoryRoot { size: self.size, hash }
    }
}

impl ConsistencyProof {
    /// Builds the proof that the history of size `new` extends the history of size `old`. This
    /// reads at most 96 nodes.
    ///
    /// # Errors
    ///
    /// [`HistoryError::OutOfRange`], [`HistoryError::Missing`].
    pub fn new<N: HistoryNodes>(nodes: &N, old: u64, new: u64) -> Result<Self, HistoryError> {
        let kept = nodes.size();
        if old > new || new > kept {
            return Err(HistoryError::OutOfRange { first: old, size: new, kept });
        }
        let path = ConsistencyPath::new(old, new);
        let base = path.base.iter().map(|&(start, len)| range_hash(nodes, start, len));
        let siblings = path.siblings.iter().rev().map(|sibling| sibling.hash(nodes));
        Ok(Self { old, new, hashes: base.chain(siblings).collect::<Result<_, MissingNode>>()? })
    }

    /// Size of the older history.
    pub fn old_size(&self) -> u64 {
        self.old
    }

    /// Size of the newer history.
    pub fn new_size(&self) -> u64 {
        self.new
    }

    /// Encodes the proof, in at most [`HISTORY_PROOF_BYTES_MAX`] bytes.
    pub fn encode(&self) -> Vec<u8> {
        encode(self.old, self.new, &self.hashes)
    }

    /// Decodes a proof. Accepts exactly the outputs of [`ConsistencyProof::encode`].
    ///
    /// # Errors
    ///
    /// [`HistoryDecodeError`] for any other input. Decoding never allocates more than the longest
    /// valid proof needs.
    pub fn decode(bytes: &[u8]) -> Result<Self, HistoryDecodeError> {
        let (old, new, rest) = read_numbers(bytes)?;
        if old > new || new > HISTORY_SIZE_MAX {
            return Err(HistoryDecodeError::Numbers { first: old, size: new });
        }
        Ok(Self {
            old,
            new,
            hashes: read_hashes(bytes, rest, ConsistencyPath::new(old, new).hashes())?,
        })
    }

    /// Checks that the history `new` begins with the history `old`. Cost: at most 96 hashes.
    ///
    /// # Errors
    ///
    /// [`HistoryError::OtherQuestion`], [`HistoryError::HashMismatch`].
    pub fn verify(
        &self,
        old: &HistoryRoot,
        new: &HistoryRoot,
    ) -> Result<VerifiedExtension, HistoryError> {
        check_numbers((self.old, self.new), (old.size, new.size))?;
        if self.old == 0 {
            // Every history begins with the empty one, so the proof has no hashes. Only check that
            // an empty history has the empty hash.
            check_hash(&HistoryRoot::EMPTY.hash, old)?;
            if self.new == 0 {
                check_hash(&HistoryRoot::EMPTY.hash, new)?;
            }
            return Ok(VerifiedExtension { old: *old, new: *new });
        }
        let path = ConsistencyPath::new(self.old, self.new);
        let mut hashes = self.hashes.iter();
        // If the old history is itself a subtree of the new one, the proof omits its hash, which
        // the verifier already has.
        let base =
            if path.base.is_some() { hashes.next().copied().unwrap_or_default() } else { old.hash };
        // Compute both roots in one pass. Siblings on the right hold only newer entries, so they
        // are not part of the old root.
        let (mut old_hash, mut new_hash) = (base, base);
        for (sibling, hash) in path.siblings.iter().rev().zip(hashes) {
            new_hash = sibling.join(&new_hash, hash);
            if sibling.is_left {
                old_hash = sibling.join(&old_hash, hash);
            }
        }
        check_hash(&old_hash, old)?;
        check_hash(&new_hash, new)?;
        Ok(VerifiedExtension { old: *old, new: *new })
    }
}

/// The sibling of a node on a proof's path. It is the subtree over `len` entries from `start` on.
struct Sibling {
    is_left: bool,
    start: u64,
    len: u64,
}

impl Sibling {
    fn hash<N: HistoryNodes>(&self, nodes: &N) -> Result<Hash, MissingNode> {
        range_hash(nodes, self.start, self.len)
    }

    fn join(&self, below: &Hash, hash: &Hash) -> Hash {
        if self.is_left { node_hash(hash, below) } else { node_hash(below, hash) }
    }
}

/// The subtree that a descent from the root has reached. It covers `len` entries from `start` on.
#[derive(Clone, Copy)]
struct Range {
    start: u64,
    len: u64,
}

impl Range {
    /// Descends into the half that contains the entry `index`, and returns the other half. The
    /// range splits at the largest power of two below `len`, which must be at least 2.
    fn descend(&mut self, index: u64) -> Sibling {
        let left = 1 << self.len.saturating_sub(1).ilog2();
        let (middle, right) = (self.start.saturating_add(left), self.len.saturating_sub(left));
        if index < middle {
            self.len = left;
            Sibling { is_left: false, start: middle, len: right }
        } else {
            let sibling = Sibling { is_left: true, start: self.start, len: left };
            *self = Self { start: middle, len: right };
            sibling
        }
    }
}

fn inclusion_path(index: u64, size: u64) -> Vec<Sibling> {
    let mut range = Range { start: 0, len: size };
    let mut siblings = Vec::new();
    while range.len > 1 {
        siblings.push(range.descend(index));
    }
    siblings
}

struct ConsistencyPath {
    /// The siblings on the path from the root to `base`.
    siblings: Vec<Sibling>,
    /// The subtree that ends with the old history's last entry, as (start, length). It is `None` if
    /// that subtree is the whole old history, whose hash the verifier already has.
    base: Option<(u64, u64)>,
}

impl ConsistencyPath {
    fn new(old: u64, new: u64) -> Self {
        let mut siblings = Vec::new();
        let Some(last) = old.checked_sub(1) else {
            return Self { siblings, base: None };
        };
        let mut range = Range { start: 0, len: new };
        // Descend towards the old history's last entry, until the subtree ends exactly where the
        // old history ends.
        while range.start.saturating_add(range.len) != old {
            siblings.push(range.descend(last));
        }
        let base = (range.start > 0).then_some((range.start, range.len));
        Self { siblings, base }
    }

    fn hashes(&self) -> usize {
        self.siblings.len().saturating_add(usize::from(self.base.is_some()))
    }
}

fn encode(first: u64, size: u64, hashes: &[Hash]) -> Vec<u8> {
    let mut bytes = Vec::new();
    bytes.extend_from_slice(&first.to_le_bytes());
    bytes.extend_from_slice(&size.to_le_bytes());
    bytes.extend(hashes.iter().flatten());
    bytes
}

fn read_numbers(bytes: &[u8]) -> Result<(u64, u64, &[u8]), HistoryDecodeError> {
    let too_short = HistoryDecodeError::TooShort { got: bytes.len() };
    let (first, rest) = bytes.split_first_chunk().ok_or(too_short)?;
    let (second, rest) = rest.split_first_chunk().ok_or(too_short)?;
    Ok((u64::from_le_bytes(*first), u64::from_le_bytes(*second), rest))
}

fn read_hashes(bytes: &[u8], rest: &[u8], count: usize) -> Result<Vec<Hash>, HistoryDecodeError> {
    let (hashes, left) = rest.as_chunks::<32>();
    if hashes.len() != count || !left.is_empty() {
        let want = count.saturating_mul(32).saturating_add(16);
        return Err(HistoryDecodeError::Length { got: bytes.len(), want });
    }
    Ok(hashes.to_vec())
}

fn check_numbers(got: (u64, u64), want: (u64, u64)) -> Result<(), HistoryError> {
    if got != want {
        let ((got_first, got_size), (want_first, want_size)) = (got, want);
        return Err(HistoryError::OtherQuestion { got_first, got_size, want_first, want_size });
    }
    Ok(())
}

fn check_hash(got: &Hash, root: &HistoryRoot) -> Result<(), HistoryError> {
    if *got != root.hash {
        return Err(HistoryError::HashMismatch { size: root.size, got: *got, want: root.hash });
    }
    Ok(())
}
