//! `smt-node dev`: a whole network in one process. Each replica has its own libp2p swarm, store and endpoint.

pub mod cli;
pub mod network;
mod proofs;
pub mod settings;
pub mod state;

pub use cli::DevCommand;
pub use network::{DevNetwork, DevOptions};
pub use settings::DevSettings;
