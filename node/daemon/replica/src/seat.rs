//! Changes of a shard's seats, rules and budgets. A change takes effect once a quorum of node
//! operators has approved it.
//!
//! The commands are in `node/src/admin/seat.rs`.

pub mod approvals;
pub mod candidates;
pub mod request;
pub mod service;

pub use approvals::{Approval, Approvals};
pub use request::{Fingerprint, Request};
pub use service::SeatService;
