//! What a node does for changes of its shard's seats and rules. The core decides them; this module tells it what the operator wants.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`request`] | the public file with which a newcomer asks for a seat; fingerprints of keys |
//! | [`approvals`] | the operator's approvals, one file each |
//! | [`candidates`] | how a node whose keys wait for a seat shows the members that it follows |
//! | [`service`] | passes approvals to the core while it is safe to act on them |
//!
//! The commands are in [`smt_node::admin::seat`].

pub mod approvals;
pub mod candidates;
pub mod request;
pub mod service;

pub use approvals::{Approval, Approvals};
pub use request::{Fingerprint, Request};
pub use service::SeatService;
