//! A shard's state: accounts, payments, outbox and cursors, and how an epoch cut moves them.
//!
//! # Two states
//! The *cut state* is what the newest snapshot header commits to; only a cut changes it. The *live
//! state* is the cut state plus the certified payments that this replica has applied since.
//! Applying debits the payer. The payee is credited when the payment is final ([`Ledger::credit`])
//! or in a cut: so an account spends only money that no void can take back. Live balances are never
//! stored, but replayed after each cut.
//!
//! # The commitment
//! S = H([`State`](smt_types::Domain::State), [`StateParts`]):
//!
//! | part | is |
//! | --- | --- |
//! | accounts, supply | root and sum of the account trie: key = address, value = canonical [`Account`], sum = balance. Its root depth is the shard's level h, so it is the sub-trie of the one network-wide trie below the shard's address |
//! | outbox | root of a trie: key = H(OutboxKey, destination), value = canonical [`Channel`](smt_types::credit::Channel), sum 0; destinations ever paid |
//! | cursors | the same under H(CursorKey, source): sources ever consumed |
//! | history | the accumulator over all epochs' transaction tries, see [`history`] |
//! | objects | root of the trie over all shared objects' states, see [`objects`] |
//! | log | the last entry of the ordered log that this state holds |
//!
//! # A cut
//! `plan.rs` computes and checks everything before anything changes, so a refused cut leaves no
//! trace. `execution.rs` hashes it in slices. The rules: `docs/internals/protocol.md`, 4.5.
//!
//! # Invariants
//! Σ account balances = trie sum = header supply, in 64 bits · supply changes by Σ consumed − Σ
//! sent alone, since fees stay in the shard · per-level sums are those of the channels of their
//! triangles · cursors and outboxes only grow · live balances are unsigned.
//!
//! # Dependencies
//! `smt-consensus`, for the [`Ledger`] port and its types alone. Without it the orphan rule would
//! ask for an adapter in the daemon and a second one in the simulator. No clock, no disk, no
//! threads, no iteration in hash order.

mod account;
mod contents;
mod error;
mod execution;
pub mod genesis;
pub mod history;
mod ledger;
pub mod light;
mod link;
mod live;
pub mod objects;
mod past;
mod persist;
mod plan;
mod saved;
pub mod snapshot;
mod store;
mod tries;

pub use contents::Contents;
pub use error::LedgerError;
pub use genesis::GenesisState;
pub use ledger::ShardLedger;
pub use link::Link;
pub use past::{CutAccounts, CutTrie};
pub use smt_consensus::Ledger;
pub use smt_types::proof::{
    Account, AccountProof, AccountProofError, MAX_ACCOUNT_PROOF_BYTES, MAX_OBJECT_PROOF_BYTES,
    ObjectProof, StateParts, VerifiedAccount,
};
pub use store::accounts;
