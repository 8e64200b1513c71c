//! Runs a node that is given only an endpoint's URL and the genesis hash.
//!
//! The user trusts only the hash. The genesis must match it, and a bootnode's address must be
//! signed by a key that holds a seat according to the genesis or a chain of hand-overs. So an
//! endpoint can keep the node from joining, but cannot lead it to another network.

mod endpoint;
mod progress;
mod start;

pub use start::Join;
