//! A shard's state (accounts, objects and channels), and how an epoch cut changes it.
//!
//! # Two states
//! The *cut state* is what the newest snapshot header commits to, and only a cut changes it. The
//! *live state* is the cut state plus the certified payments that this replica has applied since.
//! Applying a payment debits the payer. The payee is credited only when the payment is final
//! ([`Ledger::credit`]) or in a cut, so an account never spends money that a cut could take back by
//! voiding the payment's slot. Live balances are never stored. They are rebuilt by replaying
//! payments after each cut.
//!
//! # The commitment
//! Below, H(D, x) is the hash of x in the domain D. The state root is
//! H([`State`](smt_types::Domain::State), [`StateParts`]), with these parts:
//!
//! | part | meaning |
//! | --- | --- |
//! | accounts, supply | The root and sum of the account trie: key = address, value = canonical [`Account`], sum = balance. Its root depth is the shard's level h, so it is the sub-trie of one network-wide trie below the shard's address. |
//! | outbox | The root of a trie with a leaf for each destination ever paid: key = H(OutboxKey, destination), value = canonical [`Channel`](smt_types::credit::Channel), sum 0. |
//! | cursors | The root of a similar trie with a leaf for each source whose credits were ever consumed, under H(CursorKey, source). |
//! | history | The accumulator over the transaction tries of all epochs. See [`history`]. |
//! | objects | The root of the trie over the states of all shared objects. See [`objects`]. |
//! | log | The last entry of the ordered log that this state includes. |
//!
//! # A cut
//! `plan.rs` computes and checks all changes before any is made, so a refused cut leaves no trace.
//! `execution.rs` then hashes the changes into the tries, a few at a time, so that payments can be
//! processed in between. The rules are in `docs/internals/protocol.md`, 4.5.
//!
//! # Invariants
//! - The sum of all account balances equals the trie's sum and the header's supply, and fits in 64
//!   bits.
//! - The supply changes only by the credits consumed minus the credits sent, since fees stay in the
//!   shard.
//! - A header's totals of the money exchanged with other triangles equal the sums over the channels
//!   to the shards in those triangles.
//! - Cursors and outboxes only grow.
//! - Live balances are never negative.
//!
//! # Dependencies
//! This crate depends on `smt-consensus` only to implement its [`Ledger`] trait. If the trait were
//! not implemented here, Rust's orphan rule would force the node and the simulator to each have a
//! wrapper type.
//!
//! The ledger is deterministic: it uses no clock or disk, starts no threads of its own, and never
//! iterates in hash order.

mod account;
mod channels;
mod contents;
mod error;
mod execution;
pub mod genesis;
pub mod history;
mod ledger;
pub mod light;
mod live;
pub mod objects;
mod past;
mod persist;
mod plan;
mod saved;
pub mod snapshot;
mod store;
mod tries;
mod undo;

pub use channels::ChannelPair;
pub use contents::Contents;
pub use error::LedgerError;
pub use genesis::GenesisState;
pub use ledger::ShardLedger;
pub use past::{CutAccounts, CutTrie, PastBytes, proof_levels};
pub use smt_consensus::Ledger;
pub use smt_types::proof::{
    Account, AccountProof, AccountProofError, MAX_ACCOUNT_PROOF_BYTES, MAX_OBJECT_PROOF_BYTES,
    ObjectProof, StateParts, VerifiedAccount,
};
pub use store::{accounts, all_rows};
