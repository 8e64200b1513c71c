//! `smt-node dev`: runs a whole network in one process, for developing and testing applications.
//! Each replica has its own libp2p swarm, store and RPC endpoint.

pub mod cli;
pub mod network;
mod origin;
mod proofs;
pub mod settings;
pub mod state;

pub use cli::DevCommand;
pub use network::{DevNetwork, DevOptions};
pub use settings::DevSettings;

/// Returns a hint to append to an error about an address that lacks this network's prefix,
/// `wanted`.
///
/// `dev --from` copies another network's accounts, whose addresses then get the development prefix.
/// So on a development network, the hint gives the same address with that prefix. On any other
/// network the hint is empty, because it would invite the user to pay on the wrong network.
pub(crate) fn in_a_copy(address: &smt_types::Address, wanted: smt_types::address::Hrp) -> String {
    let is_development = wanted == smt_types::address::Hrp::Dev;
    if is_development {
        format!(". In a copy from `dev --from`, it is {}", address.to_bech32(wanted))
    } else {
        String::new()
    }
}
