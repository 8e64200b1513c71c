//! Headers, cuts and proofs.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`snapshots`] | serves headers, global cuts, hand-overs and links, from here or from other shards |
//! | [`store`] | verifies and keeps the proofs of this node's triangles |
//! | [`exchange`] | moves those proofs between provers and nodes |
//! | [`paths`] | proves accounts, objects and payments of this shard |

pub(crate) mod exchange;
pub(crate) mod paths;
pub(crate) mod snapshots;
pub(crate) mod store;
