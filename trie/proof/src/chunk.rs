//! Splits a snapshot of a trie into chunks for state sync. Each chunk can be verified on its own
//! against the root, so a node can download chunks from peers that it does not trust.
//!
//! A [`Chunk`] has all entries below one [position](crate#structure). Like a proof of a single key,
//! it also has the levels from the root down to that position.
//!
//! [`Chunk::verify`] recomputes the position's hash from the entries and then hashes up through the
//! levels. A chunk is requested by the range of the key space that it covers, which is its
//! [`Span`].
//!
//! # Cutting
//!
//! Let `m` be the maximum number of entries in a chunk. A position with 1 to `m` keys is one chunk.
//! A position with more keys is split into the chunks of its node's children. An empty position has
//! no chunk. Applying this rule from the root's position yields the chunks in key order.
//!
//! # Encoding
//!
//! Integers are little-endian. A chunk has at most [`CHUNK_BYTES_MAX`] bytes:
//!
//! `root depth (u8) · level count (u8) · levels · entry count (u32) · entries`
//!
//! The levels are those of a single proof (see the crate header) for any key of the chunk, starting
//! at the root. Below the last level is the leaf or inner node in the chunk's position. An entry is
//! `key (32) · sum (u64) · length (u16) · value`. There are 1 to [`CHUNK_ENTRIES_MAX`] entries.
//! Their keys ascend strictly and share all trits before the position's depth, and the total of
//! their sums fits a u64.
//!
//! # What a chunk proves
//!
//! A verified chunk is the complete content of its position. The root commits to the position's
//! hash, and the verifier recomputes that hash from the entries alone, so a missing entry would
//! change it. That also verifies the sums, since all additions are redone. Once the spans of the
//! chunks cover the key space, no position is missing.

mod span;
mod subtree;

pub use span::{Span, chunk_at};
pub use subtree::{SubtreeError, subtree_root};

use alloc::vec::Vec;

use crate::codec::{Below, DecodeError, Reader, ShapeError, check_levels, checked_len};
use crate::node::VALUE_BYTES_MAX;
use crate::proof::{Level, ProofError};
use crate::{Key, KeyPath, PATH_TRITS, ROOT_DEPTH_MAX, Root};

/// The maximum number of entries in a chunk.
pub const CHUNK_ENTRIES_MAX: usize = 1 << 14;
/// The maximum size of an encoded chunk, in bytes. It allows for 162 levels and a full chunk of
/// entries with the longest values.
pub const CHUNK_BYTES_MAX: usize =
    6 + PATH_TRITS as usize * (10 + 64) + CHUNK_ENTRIES_MAX * (42 + VALUE_BYTES_MAX);

/// One entry of the trie: a key, with its sum and value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChunkEntry {
    /// The key.
    pub key: Key,
    /// The amount that this key adds to the trie's sum.
    pub sum: u64,
    /// The key's value, which has at most [`VALUE_BYTES_MAX`] bytes.
    pub value: Vec<u8>,
}

/// All entries below one position of a trie, with the levels that lead to the position from the
/// root.
///
/// The content is untrusted until [`Chunk::verify`] has turned it into a [`VerifiedChunk`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Chunk {
    root_depth: u8,
    levels: Vec<Level>,
    /// The entries, of which there is at least one. They have passed [`subtree::check`].
    entries: Vec<ChunkEntry>,
}

/// Why bytes cannot be decoded as a chunk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ChunkDecodeError {
    /// The input is too long or too short, or its levels cannot occur in a trie.
    #[error(transparent)]
    Proof(#[from] DecodeError),
    /// No entries, or too many.
    #[error("{0} entries, a chunk has 1 to {CHUNK_ENTRIES_MAX}")]
    EntryCount(u32),
    /// The entries cannot be the content of one position, for example because they are out of
    /// order.
    #[error("the entries are not those of one position")]
    Entries(#[from] SubtreeError),
}

impl From<ShapeError> for ChunkDecodeError {
    fn from(error: ShapeError) -> Self {
        Self::Proof(error.into())
    }
}

/// Why a well-formed chunk does not belong to the trie.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ChunkError {
    /// Hashing the entries and the levels does not give the expected root.
    #[error("the chunk does not lead to the root")]
    Proof(#[from] ProofError),
    /// The entries cannot be the content of one position, for example because they are out of
    /// order.
    #[error("the entries are not those of one position")]
    Entries(#[from] SubtreeError),
}

/// The complete content of one position, verified against a root.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub struct VerifiedChunk {
    depth: u8,
    span: Span,
    entries: Vec<ChunkEntry>,
}

impl VerifiedChunk {
    /// Returns the depth of the chunk's position. The chunk contains every key of the trie that
    /// shares this many trits with the chunk's keys.
    pub fn depth(&self) -> u8 {
        self.depth
    }

    /// Returns the range of the key space that this chunk covers: its position, and the empty space
    /// around the position. Every key that the trie has in this range is in the chunk.
    pub fn span(&self) -> &Span {
        &self.span
    }

    /// Returns the position's entries in key order. There is at least one.
    pub fn entries(&self) -> &[ChunkEntry] {
        &self.entries
    }

    /// Consumes the chunk and returns its entries.
    pub fn into_entries(self) -> Vec<ChunkEntry> {
        self.entries
    }
}

impl Chunk {
    /// Returns the unverified entries in key order. There is at least one.
    pub fn entries(&self) -> &[ChunkEntry] {
        &self.entries
    }

    /// Encodes the chunk, in at most [`CHUNK_BYTES_MAX`] bytes.
    pub fn encode(&self) -> Vec<u8> {
        let levels = u8::try_from(self.levels.len()).expect("a path has at most 162 levels");
        let count = u32::try_from(self.entries.len()).expect("a chunk has at most 2^14 entries");
        let mut bytes = Vec::new();
        bytes.extend([self.root_depth, levels]);
        self.levels.iter().for_each(|level| level.write(&mut bytes));
        bytes.extend(count.to_le_bytes());
        for entry in &self.entries {
            let len = u16::try_from(entry.value.len()).expect("a value has at most 1024 bytes");
            bytes.extend(entry.key);
            bytes.extend(entry.sum.to_le_bytes());
            bytes.extend(len.to_le_bytes());
            bytes.extend(&entry.value);
        }
        bytes
    }

    /// Decodes a chunk. Accepts exactly the outputs of [`Chunk::encode`].
    ///
    /// # Errors
    ///
    /// [`ChunkDecodeError`] for any other input. Decoding never panics, and its allocations are
    /// proportional to the length of `bytes`.
    pub fn decode(bytes: &[u8]) -> Result<Self, ChunkDecodeError> {
        let mut reader = Reader::new(bytes, CHUNK_BYTES_MAX)?;
        let [root_depth, level_count] = reader.array()?;
        if root_depth > ROOT_DEPTH_MAX {
            return Err(ShapeError::RootDepth(root_depth).into());
        }
        if level_count > PATH_TRITS {
            return Err(ShapeError::LevelCount(level_count).into());
        }
        let levels: Vec<_> =
            (0..level_count).map(|_| Level::read(&mut reader)).collect::<Result<_, _>>()?;
        let count = u32::from_le_bytes(reader.array()?);
        if count == 0 || usize::try_from(count).map_or(true, |count| count > CHUNK_ENTRIES_MAX) {
            return Err(ChunkDecodeError::EntryCount(count));
        }
        let entries = (0..count).map(|_| read_entry(&mut reader)).collect::<Result<Vec<_>, _>>()?;
        reader.finish()?;
        let chunk = Self { root_depth, levels, entries };
        let sum = subtree::check(chunk.depth(), &chunk.entries)?;
        let below = if count == 1 { Below::Leaf(sum) } else { Below::Inner(sum) };
        check_levels(root_depth, &chunk.levels, below)?;
        Ok(chunk)
    }

    /// Verifies that the chunk is the complete content of its position in the trie with this root.
    ///
    /// This costs about two hashes of 128 bytes per entry.
    ///
    /// # Errors
    ///
    /// [`ChunkError`] if anything was altered or belongs to another trie.
    pub fn verify(self, root: &Root) -> Result<VerifiedChunk, ChunkError> {
        let depth = self.depth();
        let subtree = subtree_root(depth, &self.entries)?;
        // All keys of the chunk have the same path down to the position, so any of them will do.
        let path =
            self.entries.first().map_or(KeyPath::new(&[0; 32]), |entry| KeyPath::new(&entry.key));
        let hash = Level::climb(&self.levels, depth, &path, subtree.hash)?;
        let got = Root { hash, sum: self.levels.first().map_or(subtree.sum, |top| top.sum) };
        if got != *root {
            return Err(ProofError::RootMismatch { got, want: *root }.into());
        }
        let span = Span::of(&self.levels, self.root_depth, depth, &path);
        Ok(VerifiedChunk { depth, span, entries: self.entries })
    }

    fn depth(&self) -> u8 {
        Level::depth_below(&self.levels, self.root_depth)
    }
}

fn read_entry(reader: &mut Reader<'_>) -> Result<ChunkEntry, DecodeError> {
    let key = reader.array()?;
    let sum = reader.u64()?;
    let len = checked_len(reader.u16()?)?;
    Ok(ChunkEntry { key, sum, value: reader.bytes(usize::from(len))?.to_vec() })
}
