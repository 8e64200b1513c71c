//! The services that give clients and provers verifiable data: snapshot headers, global cuts,
//! Merkle proofs and recursive proofs.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`snapshots`] | serves headers, global cuts, hand-overs and proofs that one epoch continues another, from here or from other shards |
//! | [`store`] | verifies and keeps the proofs of this node's triangles |
//! | [`exchange`] | moves those proofs between provers and nodes |
//! | [`paths`] | proves accounts, objects and payments of this shard |

pub(crate) mod exchange;
pub(crate) mod paths;
pub(crate) mod snapshots;
pub(crate) mod store;
