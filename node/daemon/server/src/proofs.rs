//! The services that give clients and provers verifiable data: snapshot headers, global cuts,
//! Merkle proofs and recursive proofs.

pub(crate) mod exchange;
pub(crate) mod paths;
pub(crate) mod snapshots;
pub(crate) mod store;
