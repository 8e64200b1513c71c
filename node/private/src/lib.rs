//! The wallet for private payments. [`smt_pool`] has the notes and proofs; this crate adds the
//! network and the disk.
//!
//! | module | purpose |
//! | --- | --- |
//! | `node` | reads signed state from an endpoint, and submits calls |
//! | `pool` | the network's pool, which follows from its genesis, and its proving key |
//! | `reader` | fetches and verifies the pool's log |
//! | `journal` | stores each transfer, encrypted, before it is sent |
//! | `payer`, `shield` | the rules for transfers and for deposits |
//! | [`report`] | what the commands print |
//!
//! Invariants:
//!
//! - **Only the pool's log decides**, under a head that the pool's committee has signed. An
//!   endpoint's answer to a transfer never does.
//! - **No query depends on the user's notes.** Every wallet fetches the whole log, and a new key
//!   signs each call, which the pool pays for.
//! - **A payment has at most one transfer that can still run**, and that one expires within
//!   minutes.
//!
//! A network's directory has `pool/log`, `pool/proving.key`, and in `pool` a journal for each
//! account.

mod files;
mod journal;
mod node;
mod payer;
mod pool;
mod reader;
pub mod report;
mod shield;

pub use journal::{Request, has_open_payments, reserve_key};
pub use node::Node;
pub use payer::Payer;
pub use pool::NetworkPool;
pub use shield::{Deposit, shield};
