//! `smt-node light`: verifies a network's state from a proof file and a genesis hash alone. If the
//! wallet knows the network by name, it supplies the hash and the verifying key.
//!
//! `smt-verify` checks the proofs.

mod cli;
mod fetch;
mod file;
mod snarkjs;

pub use cli::LightCommand;
