//! The command `smt-node zk`, which makes, imports and exports the proving and verifying keys for
//! the proofs of a network's state.
//!
//! Anybody who knows the secrets from which a key was generated can forge proofs. So the source of
//! a key depends on the kind of network:
//!
//! - A development network uses keys that anybody can derive.
//! - The person who coordinates a test network may generate its key alone, with `smt_zk::solo`.
//! - A network with real money needs a key from a multi-party setup ceremony, which is held and
//!   verified with snarkjs.

mod cli;
mod exchange;
mod files;
mod setup;

pub use cli::ZkCommand;
