//! A ternary, path-compressed Merkle sum trie over BLAKE3. The ledger keeps a shard's state in it.
//!
//! A [`Trie`] maps 32-byte keys to a value (0 to [`VALUE_BYTES_MAX`] bytes) and a sum (u64). Its
//! [`Root`] commits to all entries and to the total of their sums. The root depends only on the
//! content, and not on the order or batching of updates, or on the layout in memory.
//! [`Trie::prove`] builds a [`Proof`] of a key's inclusion or absence, and [`Trie::prove_sums`]
//! lets anyone check the additions.
//!
//! The crate `smt-trie-proof` defines the format (paths, nodes, hashes and proofs) and has
//! everything that a verifier needs. It works without std, and is re-exported here.
//!
//! # In memory
//!
//! Keys are divided by their first trits into [partitions](partition::Partition), which can be
//! updated on different threads. A node in memory, a [cell], takes 128 bytes for an inner node or
//! 64 for a leaf. Each partition keeps its cells in its own arenas, and identifies them by 32-bit
//! numbers.
//!
//! The trie is [updated](update) with a batch of changes at a time.
//!
//! [`Trie::retain`] keeps the current state as a *version*. Later updates copy a cell's old content
//! into a log before they change it, and [`Trie::prune`] frees that memory again. [`Trie::view`]
//! reads a version, even after newer batches have been applied.

mod ascend;
mod cell;
mod descend;
mod entry;
mod error;
mod levels;
mod partition;
mod past;
mod prefetch;
mod settings;
mod slab;
mod stream;
mod top;
mod trie;
mod update;
mod values;
mod view;

pub use entry::{Entry, Leaf};
pub use error::UpdateError;
pub use settings::{PARTITION_TRITS_MAX, Parallel, Settings};
pub use smt_trie_proof::*;
pub use trie::{Stats, Trie};
pub use view::View;
