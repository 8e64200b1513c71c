//! Builds the 128-byte preimages that are hashed for trie nodes. The [crate header](crate#hashes)
//! specifies the layout.
//!
//! BLAKE3 compresses a block in two halves of 64 bytes. For an inner node, the first half has the
//! hashes of children 0 and 1. The second half, or tail, has the hash of child 2, a tag, the depth,
//! the skip and the sum.

#![allow(
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    reason = "hashing kernel: offsets are constants inside 128 bytes, skips are at most 105 trits"
)]

use crate::kernel::{self, Block, Half, Midstate, NODE_BYTES};
use crate::key_path::{KeyPath, PATH_TRITS};
use crate::{Hash, Key};

/// The maximum size of a value, in bytes.
pub const VALUE_BYTES_MAX: usize = 1024;
/// The maximum number of trits that one inner node skips. They fill 21 bytes at five trits each.
pub const SKIP_TRITS_MAX: u8 = 105;
/// Hash of the empty position and of the empty trie.
pub const EMPTY_HASH: Hash = [0; 32];
/// Tag of an inner node, byte 96 of its preimage.
pub const TAG_INNER: u8 = 1;
/// Tag of a leaf, byte 96 of its preimage.
pub const TAG_LEAF: u8 = 2;
/// The maximum size of a value that a leaf's preimage holds directly. A longer value is replaced
/// by its digest.
pub const VALUE_INLINE_MAX: usize = 64;
/// Key of the keyed BLAKE3 that digests values: 32 ASCII bytes.
pub const VALUE_DIGEST_KEY: &[u8; 32] = b"smt-trie leaf value BLAKE3 key 1";

pub(crate) const SKIP_BYTES: usize = 21;

// A skip of more than `SKIP_TRITS_MAX` trits is split over several nodes. This asserts that two
// nodes always suffice: what remains of a path after the first node fits into the second.
const _: () = assert!(PATH_TRITS - (SKIP_TRITS_MAX + 1) <= SKIP_TRITS_MAX);

pub(crate) const EMPTY_BLOCK: Block = [0; NODE_BYTES];

/// The trits that an inner node skips: their number, and the trits packed five to a byte and padded
/// with zeros.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Skip {
    pub(crate) len: u8,
    pub(crate) packed: [u8; SKIP_BYTES],
}

impl Skip {
    /// The skip of a node that branches immediately.
    pub const NONE: Self = Self { len: 0, packed: [0; SKIP_BYTES] };

    /// Number of trits.
    pub fn len(&self) -> u8 {
        self.len
    }

    /// Whether the skip has no trits.
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Creates a skip from the trits `from .. from + len` of `path`. `len` must be at most
    /// [`SKIP_TRITS_MAX`], and `from + len` at most [`PATH_TRITS`].
    pub fn of_path(path: &KeyPath, from: u8, len: u8) -> Self {
        let mut packed = [0; SKIP_BYTES];
        pack_trits(path, from, len, &mut packed);
        Self { len, packed }
    }

    /// Creates a skip from the `len` least significant base-3 digits of `number`. `len` must be at
    /// most 40.
    pub fn of_number(mut number: u64, len: u8) -> Self {
        let mut packed = [0; SKIP_BYTES];
        for i in (0..usize::from(len)).rev() {
            packed[i / 5] += (number % 3) as u8 * POWERS[i % 5];
            number /= 3;
        }
        Self { len, packed }
    }

    /// Returns whether the packing is valid: every byte is below 3^5 = 243, and the trits beyond
    /// `len` are zero. Decoding requires this, so that a skip has only one encoding.
    pub(crate) fn is_canonical(&self) -> bool {
        let len = usize::from(self.len);
        self.packed.iter().enumerate().all(|(i, &byte)| {
            let used = len.saturating_sub(5 * i);
            match used {
                0 => byte == 0,
                1..=4 => byte < 243 && byte % POWERS[used - 1] == 0,
                _ => byte < 243,
            }
        })
    }
}

#[inline]
pub(crate) fn pack_trits(path: &KeyPath, from: u8, len: u8, packed: &mut [u8; SKIP_BYTES]) {
    *packed = [0; SKIP_BYTES];
    for i in 0..len {
        packed[usize::from(i / 5)] += path.trit(from + i) * POWERS[usize::from(i % 5)];
    }
}

/// Weight of each of the five trits of a byte.
const POWERS: [u8; 5] = [81, 27, 9, 3, 1];

/// Builds the preimage of an inner node at `depth`.
#[inline]
pub fn inner_block(depth: u8, skip: &Skip, children: &[Hash; 3], sum: u64) -> Block {
    let mut block = EMPTY_BLOCK;
    write_first_half(&mut block, &children[0], &children[1]);
    *second_half_mut(&mut block) = inner_tail(depth, skip, &children[2], sum);
    block
}

#[inline]
pub(crate) fn write_first_half(block: &mut Block, child_0: &Hash, child_1: &Hash) {
    block[..32].copy_from_slice(child_0);
    block[32..64].copy_from_slice(child_1);
}

#[inline]
pub(crate) fn second_half(block: &Block) -> &Half {
    &block.as_chunks().0[1]
}

#[inline]
pub(crate) fn second_half_mut(block: &mut Block) -> &mut Half {
    &mut block.as_chunks_mut().0[1]
}

pub(crate) fn midstate(child_0: &Hash, child_1: &Hash) -> Midstate {
    let mut first = [0; 64];
    first[..32].copy_from_slice(child_0);
    first[32..].copy_from_slice(child_1);
    kernel::midstate(&first)
}

#[inline]
fn inner_tail(depth: u8, skip: &Skip, child: &Hash, sum: u64) -> Half {
    let mut tail = [0; 64];
    *write_inner_tail(&mut tail, depth, skip.len, child, sum) = skip.packed;
    tail
}

/// Writes the second half of an inner node's preimage like [`inner_tail`], except for the skipped
/// trits. Returns the bytes in `tail` where the caller must write those trits.
#[inline]
pub(crate) fn write_inner_tail<'a>(
    tail: &'a mut Half,
    depth: u8,
    skip_len: u8,
    child: &Hash,
    sum: u64,
) -> &'a mut [u8; SKIP_BYTES] {
    tail[..32].copy_from_slice(child);
    tail[32] = TAG_INNER;
    tail[33] = depth;
    tail[34] = skip_len;
    tail[35..43].copy_from_slice(&sum.to_le_bytes());
    tail.last_chunk_mut().expect("a skip is shorter than half a preimage")
}

/// Bytes 32..96 of a leaf's preimage: the value padded with zeros, or its digest and zeros.
pub type Content = [u8; VALUE_INLINE_MAX];

/// Returns the form in which a leaf's preimage holds `value`: the value itself up to
/// [`VALUE_INLINE_MAX`] bytes, and otherwise its digest, which costs one hash. `value` has at most
/// [`VALUE_BYTES_MAX`] bytes.
///
/// The two forms cannot be confused, because the value's length decides between them and is hashed
/// too.
#[inline]
pub fn content(value: &[u8]) -> Content {
    let mut content = [0; VALUE_INLINE_MAX];
    match content.get_mut(..value.len()) {
        Some(inline) => inline.copy_from_slice(value),
        None => {
            content[..32].copy_from_slice(blake3::keyed_hash(VALUE_DIGEST_KEY, value).as_bytes())
        }
    }
    content
}

/// Builds the preimage of a leaf at `depth`. `value_len` is the value's length in bytes.
#[inline]
pub fn leaf_block(depth: u8, key: &Key, content: &Content, value_len: u16, sum: u64) -> Block {
    let mut block = [0; NODE_BYTES];
    block[..32].copy_from_slice(key);
    block[32..96].copy_from_slice(content);
    block[96] = TAG_LEAF;
    block[97] = depth;
    block[99..107].copy_from_slice(&sum.to_le_bytes());
    block[107..109].copy_from_slice(&value_len.to_le_bytes());
    block
}

/// Reads a preimage's tag, its first three 32-byte fields, and its sum. The fields are an inner
/// node's child hashes, or a leaf's key and content.
pub(crate) fn block_fields(block: &Block) -> (u8, [Hash; 3], u64) {
    let mut fields = [EMPTY_HASH; 3];
    for (field, source) in fields.iter_mut().zip(block.as_chunks().0) {
        *field = *source;
    }
    let mut sum = [0; 8];
    sum.copy_from_slice(&block[99..107]);
    (block[96], fields, u64::from_le_bytes(sum))
}
