//! The wallet for private payments. [`smt_pool`] has the notes and proofs; this crate adds the network and the disk.
//!
//! | module | purpose |
//! | --- | --- |
//! | `node` | reads signed state from an endpoint, and submits calls |
//! | `choice` | which pool the user has chosen, and the key that it must have |
//! | `reader` | verifies a pool, and fetches its log |
//! | [`development`] | how all wallets of a development network find the same pool |
//! | `journal` | stores each transfer, encrypted, before it is sent |
//! | `payer`, `shield` | the rules for transfers and for deposits |
//! | [`report`] | what the commands print |
//!
//! Invariants:
//!
//! - **Only the pool's log decides**, under a head that the pool's committee has signed. An endpoint's answer to a transfer never does.
//! - **No query depends on the user's notes.** Every wallet fetches the whole log, and a new key signs each call, which the pool pays for.
//! - **A payment has at most one transfer that can still run.**
//!
//! A network's directory has `pools/{chosen, <proving key>}`, `pools/<pool>/log`, and in `pools` a journal for each account.

mod choice;
pub mod development;
mod files;
mod journal;
mod node;
mod payer;
mod reader;
pub mod report;
mod shield;

pub use choice::{Chosen, PoolKey};
pub use journal::{Request, reserve_key};
pub use node::Node;
pub use payer::Payer;
pub use reader::verify;
pub use shield::{Deposit, shield};
