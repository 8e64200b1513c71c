//! Fast BLAKE3 for the 128-byte preimages of trie nodes: one at a time, many in parallel with SIMD,
//! or resumed from a [`Midstate`].
//!
//! In BLAKE3's terms, a preimage is one chunk of two 64-byte blocks, so it takes two compressions.
//! This crate calls the whole preimage a `Block`, and each 64 bytes a `Half`. Batches use the
//! `blake3` crate's own SIMD function, `hash_many`.

#![allow(
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    reason = "hashing kernel on fixed-size arrays; every index is a constant or bounded by a \
              constant length"
)]

use blake3::IncrementCounter;
use blake3::platform::Platform;

use crate::Hash;

/// Bytes hashed for every node.
pub const NODE_BYTES: usize = 128;

/// The preimage of a node's hash.
pub type Block = [u8; NODE_BYTES];

/// Half of a node's preimage, which is the input of one compression.
pub type Half = [u8; NODE_BYTES / 2];

/// BLAKE3's chaining value between the halves of a preimage: eight u32, little-endian.
pub type Midstate = [u8; 32];

const HALF_BYTES: u8 = 64;
/// BLAKE3's initial chaining value, which is that of SHA-256.
const IV: [u32; 8] = [
    0x6A09_E667,
    0xBB67_AE85,
    0x3C6E_F372,
    0xA54F_F53A,
    0x510E_527F,
    0x9B05_688C,
    0x1F83_D9AB,
    0x5BE0_CD19,
];
const CHUNK_START: u8 = 1;
const CHUNK_END: u8 = 2;
const ROOT: u8 = 8;

const GROUP: usize = 64;

/// Hashes many preimages, writing the hash of `blocks[i]` to `hashes[i]`. If one slice is longer,
/// its excess is ignored.
///
/// Each preimage takes two compressions, and up to sixteen preimages are hashed in parallel.
pub fn hash_blocks(blocks: &[Block], hashes: &mut [Hash]) {
    hash_blocks_on(Platform::detect(), blocks, hashes);
}

fn hash_blocks_on(platform: Platform, blocks: &[Block], hashes: &mut [Hash]) {
    for (blocks, hashes) in blocks.chunks(GROUP).zip(hashes.chunks_mut(GROUP)) {
        let count = blocks.len().min(hashes.len());
        let mut refs = [&[0; NODE_BYTES]; GROUP];
        refs.iter_mut().zip(blocks).for_each(|(to, block)| *to = block);
        let out = hashes[..count].as_flattened_mut();
        // Each preimage is a separate message, so its chunk counter is 0 and does not advance. The
        // three sets of flags are for both halves, for the first half, and for the second.
        platform.hash_many(
            &refs[..count],
            &IV,
            0,
            IncrementCounter::No,
            0,
            CHUNK_START,
            CHUNK_END | ROOT,
            out,
        );
    }
}

/// Hashes one preimage with two direct compressions, bypassing the `blake3` crate's general-purpose
/// hasher.
pub fn block_hash(block: &Block) -> Hash {
    let platform = Platform::detect();
    let (halves, _) = block.as_chunks();
    let mut state = IV;
    platform.compress_in_place(&mut state, &halves[0], HALF_BYTES, 0, CHUNK_START);
    platform.compress_in_place(&mut state, &halves[1], HALF_BYTES, 0, CHUNK_END | ROOT);
    to_bytes(&state)
}

/// Returns BLAKE3's chaining value after the first half of a preimage. Costs one compression.
pub fn midstate(first: &Half) -> Midstate {
    let mut state = IV;
    Platform::detect().compress_in_place(&mut state, first, HALF_BYTES, 0, CHUNK_START);
    to_bytes(&state)
}

/// Completes the hash of a preimage from the `midstate` of its first half and from its `second`
/// half. Costs one compression.
pub(crate) fn finish(midstate: &Midstate, second: &Half) -> Hash {
    let mut state = [0; 8];
    for (word, bytes) in state.iter_mut().zip(midstate.as_chunks().0) {
        *word = u32::from_le_bytes(*bytes);
    }
    Platform::detect().compress_in_place(&mut state, second, HALF_BYTES, 0, CHUNK_END | ROOT);
    to_bytes(&state)
}

fn to_bytes(state: &[u32; 8]) -> [u8; 32] {
    let mut bytes = [0; 32];
    for (bytes, word) in bytes.as_chunks_mut().0.iter_mut().zip(state) {
        *bytes = word.to_le_bytes();
    }
    bytes
}

#[cfg(test)]
mod tests;
