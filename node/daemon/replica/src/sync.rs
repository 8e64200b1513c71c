//! State sync: a replica that is new or was offline for long fetches the state of a later cut and
//! continues from there.
//!
//! The data can come from any peer, because it is verified against a certified header before it is
//! kept ([`smt_ledger::snapshot`]). Afterwards the replica fetches the later cuts, as it would
//! after a short absence. A snapshot never includes votes, so the replica also checks with its
//! peers whether it is safe to vote.
//!
//! The state is fetched in [chunks](smt_ledger::snapshot::StateChunk), which are requested by their
//! position in the trie's key space. A chunk's Merkle path also proves which neighbouring parts of
//! the trie are empty. So a peer cannot leave anything out, and its first false answer is detected.
//!
//! The state is downloaded into a file first, because it can be too large for one atomic write. It
//! is then copied into the existing store, because a new store would lack the replica's votes.

pub mod file;
pub(crate) mod lag;
pub(crate) mod lease;
pub mod plan;
pub mod search;
pub(crate) mod serve;
pub mod state;
pub mod wire;

pub(crate) use serve::StateServer;
pub use wire::{Answer, Ask, Standing};
