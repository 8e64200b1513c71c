//! Changes of a shard's seats, rules and budgets. A change takes effect once a quorum of node
//! operators has approved it. This module passes the local operator's approvals to the core thread.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`request`] | the public file with which a newcomer requests a seat, and fingerprints of keys |
//! | [`approvals`] | the node operator's approvals, one file each |
//! | [`candidates`] | the progress reports of nodes that wait for a seat |
//! | [`service`] | passes approvals to the core while it is safe to act on them |
//!
//! The commands are in `node/src/admin/seat.rs`.

pub mod approvals;
pub mod candidates;
pub mod request;
pub mod service;

pub use approvals::{Approval, Approvals};
pub use request::{Fingerprint, Request};
pub use service::SeatService;
