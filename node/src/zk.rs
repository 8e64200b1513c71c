//! `smt-node zk`: the keys that proofs are made and checked with.
//!
//! Anybody can derive development keys. A network of value needs a key from a ceremony, which is
//! held with snarkjs and verified by `smt_zk::ceremony`. The coordinator of a test network may make
//! its key alone, with `smt_zk::solo`. This module has the command line, the files and the progress
//! reports.

mod ceremony;
mod cli;
mod exchange;
mod files;
mod setup;

pub use cli::ZkCommand;
