//! `smt-node run`: one replica of a network of separate processes.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`settings`] | the settings and their validation |
//! | [`replica_files`] | genesis, address book and keys, checked against each other before anything is opened |
//! | `admission` | checks the settings for admission to a closed network |
//! | `faucet` | checks a faucet's settings against the network |
//! | `addresses` | chooses the addresses to listen at and to announce |
//! | `start` | the steps from reading the files to the ready line |
//! | [`cli`] | the command line, and the loop that supervises, restarts and stops the node |
//!
//! A replica finds its peers in the address book, or through any running replica and the address
//! records that replicas sign and exchange ([`smt_replica::peers`]). It keeps dialling them with
//! back-off, so processes may start in any order. *Ready* means that the endpoint answers and peers
//! are being dialled. A replica votes only after q − 1 members of its committee (q is the quorum)
//! have reported what they know about its earlier votes; readiness in `smt_getNodeInfo` shows this.
//!
//! A node that gains or loses its seat restarts inside its process. Followers and replicas connect,
//! gossip and forward differently, and one way to start is simpler than a second way to switch
//! roles.

pub(crate) mod addresses;
pub(crate) mod admission;
pub mod cli;
mod faucet;
pub mod replica_files;
pub mod settings;
mod start;

pub use cli::RunCommand;
pub use replica_files::{FilesError, ReplicaFiles};
pub use settings::RunSettings;
