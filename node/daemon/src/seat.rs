//! Asks an operator's own node about its shard, and leaves approvals of changes for it.

pub mod node;
pub mod shard;
