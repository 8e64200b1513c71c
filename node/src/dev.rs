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

/// Returns a hint to append to an error about an address whose prefix is not `wanted`.
///
/// On a development network, which may be a copy of another network, the hint gives the same
/// address with the right prefix. On any other network the hint is empty, because it would invite
/// the user to pay on the wrong network.
pub(crate) fn in_a_copy(address: &smt_types::Address, wanted: smt_types::address::Hrp) -> String {
    let is_development = wanted == smt_types::address::Hrp::Dev;
    if is_development {
        format!(". In a copy from `dev --from`, it is {}", address.to_bech32(wanted))
    } else {
        String::new()
    }
}
