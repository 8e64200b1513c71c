//! State sync: a replica that is new or was offline for long fetches the state of a later cut and
//! continues from there.
//!
//! | module | does |
//! | --- | --- |
//! | [`wire`] | requests and answers |
//! | [`lease`] | how long a replica serves one cut |
//! | [`serve`] | serves the state of one cut while later ones are executed |
//! | [`plan`] | decides what to request from which replica, without any I/O |
//! | [`file`](mod@file) | the file format of snapshots |
//! | [`state`] | reads a complete file, and writes its state to a store |
//! | [`search`] | fetches a state into a file |
//!
//! All data is verified against a header signed by a quorum of the shard's committee before it is
//! kept ([`smt_ledger::snapshot`]), so it may come from anybody. Afterwards the replica catches up
//! with the later cuts as after a short absence, and asks its peers whether it may vote. A snapshot
//! never includes votes.
//!
//! The state is fetched in *chunks*, which are requested by their position in the trie's key space.
//! A chunk's Merkle path also proves which neighbouring parts of the trie are empty. So a peer
//! cannot leave anything out, and its first false answer is detected.
//!
//! The state goes to a file first, because it can be larger than one write set. Building a whole
//! new store instead would lose the replica's votes.

pub mod file;
pub(crate) mod lease;
pub mod plan;
pub mod search;
pub(crate) mod serve;
pub mod state;
pub mod wire;

pub(crate) use serve::StateServer;
pub use wire::{Answer, Ask, Standing};
