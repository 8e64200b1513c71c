//! Runs one replica or follower in this process.
//!
//! A replica finds its peers in the [address book](smt_genesis::AddressBook). It can also ask any
//! running replica, because replicas sign their addresses and exchange them
//! ([`smt_replica::peers`]). It keeps dialling its peers with back-off, so the processes can start
//! in any order.
//!
//! The node prints `ready` once its endpoint answers and it has begun to dial. That does not mean
//! that it votes yet. First, q − 1 other replicas of its committee (q is the quorum) must report
//! what they know about its earlier votes. The readiness in `smt_getNodeInfo` shows whether they
//! have.
//!
//! A node that gains or loses its seat restarts inside its process. Followers and replicas connect,
//! gossip and forward differently, and reusing the start-up code is simpler than switching roles
//! while running.

pub(crate) mod addresses;
pub(crate) mod admission;
pub mod faucet;
pub mod replica_files;
pub mod settings;
mod start;
pub mod supervise;

pub use replica_files::{FilesError, ReplicaFiles};
pub use settings::RunSettings;
pub use start::start;
