//! `smt-node run`: one replica of a network of separate processes.
//!
//! | module | does |
//! | --- | --- |
//! | [`settings`] | what it can be set to |
//! | [`replica_files`] | genesis, address book and keys, checked against each other before anything is opened |
//! | `admission` | explains how a node without a seat gets into a closed network |
//! | `faucet` | checks a faucet's settings against the network |
//! | [`cli`] | the command: start, ready line, stop |
//!
//! A replica finds its peers in the address book, or through any running replica and the address
//! records that replicas sign and exchange ([`smt_replica::peers`]). It keeps dialling them with
//! back-off, so processes may start in any order. *Ready* means that the endpoint answers and peers
//! are being dialled. A replica votes only after q − 1 members of its committee have reported what
//! they know about its earlier votes; readiness in `smt_getNodeInfo` shows this.

pub(crate) mod admission;
pub mod cli;
mod faucet;
pub mod replica_files;
pub mod settings;

pub use cli::RunCommand;
pub use replica_files::{FilesError, ReplicaFiles};
pub use settings::RunSettings;
