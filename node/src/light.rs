//! `smt-node light`: verifies a network's state from a proof file and a genesis hash alone. If the
//! wallet knows the network by name, it supplies the hash and the verifying key.
//!
//! `smt-verify` checks the proofs. This module has the command line, the files and the export to
//! snarkjs.

mod cli;
mod fetch;
mod file;
mod snarkjs;

pub use cli::LightCommand;
