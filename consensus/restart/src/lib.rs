//! A new genesis that continues an old network: the way out for a dead or forked shard, and the way
//! to grow.
//!
//! ```text
//! stores ──► exports ──► one base state a shard ──► the last cut ──► one start state for each new shard
//!            `export`    `base`                     `last_cut`       `start`
//! ```
//!
//! The result depends only on the content of the exports, so everybody can repeat the step and
//! compare the genesis hash. The step never makes or drops money in silence: the [`Report`] lists
//! what does not add up, and the operators have to settle that. `docs/internals/restart.md` has the
//! rules.
//!
//! It uses no clock, disk or network, and keeps the state of all shards in memory.

mod base;
mod books;
mod channels;
mod error;
mod export;
mod last_cut;
pub mod report;
mod start;
mod tail;

pub use error::RestartError;
pub use export::{Export, RECENT_CREDIT_BYTES};
pub use last_cut::{Choices, Inputs, LastCut};
pub use report::Report;
pub use start::POSITION_GAP;
