//! Builds a new genesis that continues an old network. This is how a network recovers from a dead
//! or forked shard, and how it grows.
//!
//! ```text
//! stores ──► exports ──► one base state per shard ──► the last cut ──► new shards' start states
//!            `export`    `base`                       `last_cut`       `start`
//! ```
//!
//! For each shard, the state in one [`Export`] is chosen as the base state. The [`LastCut`] then
//! completes the payments, operations and credits that were still in progress, in all shards at
//! once. It becomes the [`LastEpoch`] of each old shard's history, and its result is divided into
//! the [`Start`] of the new network's shards.
//!
//! The result depends only on the content of the exports, so anyone can repeat the computation and
//! compare the genesis hash. Money is never created or dropped silently: the [`Report`] lists what
//! does not add up, and the operators have to settle it. `docs/internals/restart.md` has the rules.
//!
//! The crate uses no clock, disk or network, and keeps the state of all shards in memory.

mod attempts;
mod base;
mod books;
mod channels;
mod error;
mod evidence;
mod export;
mod last_cut;
mod last_epoch;
pub mod report;
mod settle;
mod start;
mod tail;
pub mod version0;

pub use error::RestartError;
pub use evidence::Evidence;
pub use export::{Export, RECENT_CREDIT_BYTES, State};
pub use last_cut::{Choices, Inputs, LastCut};
pub use last_epoch::LastEpoch;
pub use report::Report;
pub use start::{POSITION_GAP, Start};
