//! The format of the ternary Merkle sum trie over BLAKE3, with its proofs and their verification.
//!
//! A trie maps 32-byte keys to a value (0 to [`VALUE_BYTES_MAX`] bytes) and a sum (u64). Its
//! [`Root`] commits to all entries and to the total of their sums. The root depends only on the
//! content, and not on the order or batching of updates. [`prove`] builds a [`Proof`] of a key's
//! inclusion or absence, and [`prove_sums`] lets anyone check the additions.
//!
//! This crate needs an allocator but not std, so it also compiles to WASM. The trie itself is
//! `smt-trie`, which re-exports everything here. Proofs are built through the trait [`Nodes`]. An
//! implementation of a trie also needs the preimages ([`inner_block`], [`leaf_block`], [`content`],
//! [`Skip`]) and their hashes ([`block_hash`], [`hash_blocks`], [`midstate`]).
//!
//! The rest of this text specifies the format, and `consensus/vectors/vectors_trie.py` recomputes
//! `trie/vectors/*.json` from this text alone.
//!
//! # Key path
//!
//! A key, read as a big-endian integer, is the fraction `key / 2^256`. Its path is that fraction's
//! first 162 base-3 digits (*trits*), most significant first: with `x = key`,
//! `floor(x * 3^40 / 2^256)` is the number whose 40 trits come first, and `x = x * 3^40 mod 2^256`
//! gives the next 40. Equivalently the path is `floor(key * 3^162 / 2^256)` written with 162 trits.
//! As `3^162 > 2^256`, two keys never share a path, and path order is key order.
//!
//! # Structure
//!
//! A *position* at depth `p` stands for all keys that begin with the same `p` trits. The depth of
//! the root's position, the *root depth*, is chosen when the trie is created, and all keys of the
//! trie share that many trits. It is 0 for a whole network, and h for a shard whose address has h
//! trits.
//!
//! The content of a position at depth `p` depends on how many keys it has:
//!
//! * no key: the position is empty, its hash is 32 zero bytes and its sum 0;
//! * one key: the position holds a leaf;
//! * more: with `L` the number of trits, from trit `p` on, that all of them share, the position
//!   holds an inner node with a *skip* of `s = min(L, 105)` trits, those at `p .. p + s`. Trit `p +
//!   s` then leads each key to one of three child positions at depth `p + s + 1`.
//!
//! A node has room for 105 skipped trits. If `L` is larger, the rule yields a *chain*: a node whose
//! only child is another inner node. No other node has just one child. For example, two keys that
//! share 161 trits give an upper node that skips 105 trits. The next trit selects its only child,
//! which skips the remaining 55 trits and has the two leaves.
//!
//! # Hashes
//!
//! A node's hash is plain BLAKE3 of exactly 128 bytes. Integers are little-endian.
//!
//! | bytes | inner node | leaf |
//! | --- | --- | --- |
//! | 0..32 | hash of child 0 | key |
//! | 32..64 | hash of child 1 | content: the value, zeros after it, |
//! | 64..96 | hash of child 2 | or the value's digest and 32 zero bytes |
//! | 96 | tag 1 | tag 2 |
//! | 97 | depth `p` of its position | depth `p` of its position |
//! | 98 | `s`, skipped trits, 0 to 105 | zero |
//! | 99..107 | sum (u64): the children's sums added | sum (u64) |
//! | 107..128 | skipped trits: 21 bytes, five a byte | value's length (u16), then 19 zero bytes |
//!
//! Skipped trits `a b c d e` make the byte `81a + 27b + 9c + 3d + e`, first trit first; those
//! beyond `s` count as 0. A leaf holds a value of at most 64 bytes directly. For a longer value it
//! holds the digest, which is BLAKE3 in keyed mode with key [`VALUE_DIGEST_KEY`]. Sums are u64 and
//! never wrap: an update whose total does not fit is refused. The empty trie's root is the empty
//! position's: 32 zero bytes, sum 0.
//!
//! # Proof encoding
//!
//! `root depth (u8), level count (u8), levels, end`. A *level* is an inner node on the key's path,
//! root side first: `s (u8), flags (u8), sum (u64), hashes`. The key's trit at which the node
//! branches decides its form:
//!
//! * trit 0 or 1, siblings: the children off the path, in child order; bit 0 of the flags says that
//!   the first is not empty, bit 1 the second; only non-empty ones follow, 32 bytes each;
//! * trit 2, *midstate*: flags 0x80 and 32 bytes, BLAKE3's chaining value (eight u32) after the
//!   first 64 bytes of the node's preimage, which are children 0 and 1:
//!   `compress(IV, block, counter 0, length 64, CHUNK_START)`. The verifier resumes from that
//!   state: `compress(midstate, bytes 64..128, 0, 64, CHUNK_END | ROOT)` is the node's hash. This
//!   form saves 32 bytes in the proof and one compression in its verification.
//!
//! The *end* is the content of the position that the levels lead to:
//!
//! | tag (u8) | end | body |
//! | --- | --- | --- |
//! | 0 | empty position: absence | nothing |
//! | 1 | the key's leaf: inclusion | sum (u64), length (u16), value |
//! | 2 | another key's leaf: absence | its key, sum (u64), length (u16), value; its digest if longer than 64 bytes |
//! | 3 | inner node whose skip the key leaves: absence | `s` (u8), `ceil(s / 5)` bytes of skipped trits, flags (u8, bits 0 to 2: children), sum (u64), non-empty children |
//!
//! A proof in the empty trie has root depth 0, no levels and an empty end, whatever the trie's root
//! depth. The formats of snapshot chunks and of the history are specified in the headers of their
//! own modules.
//!
//! # Why proofs cannot be forged
//!
//! We assume that BLAKE3 is collision resistant, and that nobody can find a preimage of zero. We
//! also assume two things of its compression function, even if the attacker chooses the chaining
//! value: nobody can find another chaining value and block for a given output (2^256 trials), and
//! nobody who builds a trie can find two such inputs with the same output (2^128 trials).
//!
//! * *Collision, second preimage.* Every input has 128 bytes at fixed offsets, so equal hashes mean
//!   equal fields; by induction from the root, equal roots mean equal tries.
//! * *Leaf or inner node.* The tag has its own byte, which the verifier writes itself. So a leaf's
//!   key and value cannot be mistaken for an inner node's children. A value's digest cannot be
//!   mistaken for a node's hash, because keyed BLAKE3 is a different function. The value's length,
//!   which is hashed, decides whether a leaf's bytes 32..96 are a value or a digest.
//! * *Position.* Depth and skipped trits are hashed. In a proof the skip is not even sent: the
//!   verifier takes it from the key it asks about. A leaf carries its full key and depth.
//! * *Sum.* Every node's own sum is in its preimage, so a hash has one sum.
//! * *Midstate.* Tag, depth, skip, sum and the child on the path are all in the second half, which
//!   the verifier writes itself. To alter them, an attacker would need another chaining value that
//!   leads to the same node hash, which is the second preimage excluded above. A midstate hides
//!   children 0 and 1, but no answer about a key under child 2 depends on them. A midstate cannot
//!   pass for a node's hash, which is computed with the flags CHUNK_END and ROOT.
//! * *Uniqueness.* The key's trit decides whether a level has siblings or a midstate.
//!   [`Proof::verify`] refuses the wrong form, even where it would lead to the same root. Counts,
//!   flags, packed trits and padding also have only one form that decoding accepts. So there is one
//!   proof for each trie and key, and one encoding for each proof.
//!
//! An inclusion proof shows that a key has a certain value and sum in the trie with this root hash,
//! and that the hash commits to the stated total. It does **not** show that the total is the sum of
//! the leaves, because it has only the siblings' hashes and not their sums. The verifier checks
//! only `child <= parent` along the path and, where the siblings are sent, equality in nodes with
//! one child. Each replica establishes that the sums add up when it computes the root. Others can
//! check this for the path to one key with [`prove_sums`], which sends each node on that path and
//! its children as 128-byte preimages, so that anyone can detect a wrong addition.
#![no_std]

extern crate alloc;

mod audit;
mod chunk;
mod codec;
mod history;
mod kernel;
mod key_path;
mod node;
mod nodes;
mod proof;
mod prove;
mod root;

pub use audit::{SumsError, prove_sums, verify_sums};
pub use chunk::{
    CHUNK_BYTES_MAX, CHUNK_ENTRIES_MAX, Chunk, ChunkDecodeError, ChunkEntry, ChunkError, Span,
    SubtreeError, VerifiedChunk, chunk_at, subtree_root,
};
pub use codec::{DecodeError, PROOF_BYTES_MAX, ShapeError};
pub use history::{
    ConsistencyProof, HISTORY_LEAF_KEY, HISTORY_NODE_KEY, HISTORY_PROOF_BYTES_MAX,
    HISTORY_SIZE_MAX, History, HistoryDecodeError, HistoryError, HistoryFull, HistoryLog,
    HistoryNodes, HistoryRoot, InclusionProof, MissingNode, VerifiedExtension,
    VerifiedHistoryEntry,
};
pub use kernel::{Block, Half, Midstate, NODE_BYTES, block_hash, hash_blocks, midstate};
pub use key_path::{KeyPath, LEADING_TRITS, PATH_BYTES, PATH_TRITS, leading_trits};
pub use node::{
    Content, EMPTY_HASH, SKIP_TRITS_MAX, Skip, TAG_INNER, TAG_LEAF, VALUE_BYTES_MAX,
    VALUE_DIGEST_KEY, VALUE_INLINE_MAX, content, inner_block, leaf_block,
};
pub use nodes::{InnerNode, LeafNode, Nodes, Position};
pub use proof::{Proof, ProofError, VerifiedEntry};
pub use prove::prove;
pub use root::{ROOT_DEPTH_MAX, Root};

/// A key of 32 bytes. Keys sort lexicographically, and should be hashes. An attacker who searches
/// for keys with a long common prefix can make the trie deeper, but cannot forge proofs.
pub type Key = [u8; 32];

/// A BLAKE3 digest of a node, or [`EMPTY_HASH`].
pub type Hash = [u8; 32];
