//! `smt-node light`: learns a network's state from a proof file and a genesis hash alone. A named
//! network supplies the hash and the key.
//!
//! `smt-verify` checks the proofs. This module has the command line, the files and the export to
//! snarkjs.

mod cli;
mod fetch;
mod file;
mod snarkjs;

pub use cli::LightCommand;
