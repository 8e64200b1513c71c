//! Headers, cuts and proofs.

pub(crate) mod exchange;
pub(crate) mod link;
pub(crate) mod paths;
pub(crate) mod seq;
pub(crate) mod snapshots;
pub(crate) mod store;
