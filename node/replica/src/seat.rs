//! Changes of a shard's seats and rules. The core decides them, and this module passes it the node
//! operator's approvals.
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
