//! `smt-node dev`: a whole network in one process. Each replica has its own libp2p swarm, store and
//! endpoint.

pub mod cli;
pub mod network;
mod origin;
mod proofs;
pub mod settings;
pub mod state;

pub use cli::DevCommand;
pub use network::{DevNetwork, DevOptions};
pub use settings::DevSettings;

/// The end of an error about an address with another prefix than `wanted`. It helps only on a
/// development network, because elsewhere a converted address would invite a payment on the wrong
/// network.
pub(crate) fn in_a_copy(address: &smt_types::Address, wanted: smt_types::address::Hrp) -> String {
    let is_development = wanted == smt_types::address::Hrp::Dev;
    if is_development {
        format!(". In a copy from `dev --from`, it is {}", address.to_bech32(wanted))
    } else {
        String::new()
    }
}
