//! The wallet for private payments, which `smt-node wallet` uses. [`smt_pool`] implements the
//! shielded pool's notes and proofs. This crate adds network access and local storage. A payment
//! consists of one or more [transfers](smt_pool::Transfer), which the pool lists in its
//! [log](smt_pool::Log).
//!
//! | module | purpose |
//! | --- | --- |
//! | `node` | reads signed state from an endpoint, and submits calls |
//! | `pool` | derives the network's pool from the genesis, and fetches its proving key |
//! | `reader` | fetches and verifies the pool's log |
//! | `journal` | stores each transfer, encrypted, before it is sent |
//! | `payer`, `shield` | the rules for transfers and for deposits |
//! | [`report`] | what the commands print |
//!
//! Invariants:
//!
//! - **Only the pool's log decides the outcome of a transfer.** The log is verified against its
//!   length and digest in state that the pool's committee has signed. An endpoint's answer is never
//!   accepted as the outcome.
//! - **No query depends on the user's notes.** Every wallet fetches the whole log. Each call is
//!   signed with a new key and the pool pays for its gas, unless the user names a key for both.
//! - **A payment has at most one transfer that can still run**, and that transfer expires within
//!   minutes.
//! - **The request id of a payment from the pool never leaves the journal.** So the id prevents a
//!   second payment only on this device.
//!
//! The wallet's directory for a network holds `pool/log`, `pool/proving.key`, and one journal per
//! account under `pool`.

mod files;
mod journal;
mod node;
mod payer;
mod pool;
mod reader;
pub mod report;
mod shield;

pub use journal::{Request, check_public, has_open_payments};
pub use node::Node;
pub use payer::{BuyGas, Payer};
pub use pool::NetworkPool;
pub use shield::{shield, shield_terms};
