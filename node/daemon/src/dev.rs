//! Runs a whole network in one process, for developing and testing applications. Each replica has
//! its own libp2p swarm, store and RPC endpoint.

pub mod network;
pub mod origin;
pub mod proofs;
pub mod settings;
pub mod state;

pub use network::{DevNetwork, DevOptions};
pub use settings::DevSettings;
