//! Works on a node's store while the node does not use it.

pub mod check;
pub mod export;
pub mod prune;
pub mod snapshot;
pub mod successor;
