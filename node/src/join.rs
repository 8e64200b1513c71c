//! `smt-node join`: `smt-node run` for somebody who has only an endpoint's URL and the genesis
//! hash.
//!
//! | module | does |
//! | --- | --- |
//! | [`cli`] | the command: fills in the settings that are not given, and names the network in the wallet |
//! | `endpoint` | fetches the genesis and the bootnodes, and verifies them |
//! | `progress` | reports how far the node is, until it is ready |
//!
//! The hash is all that the user trusts. The genesis must have it, and a bootnode's address must be
//! signed by a key that the genesis or a chain of hand-overs gives a seat. So an endpoint can
//! withhold the network, but cannot lead the node to another one.

pub mod cli;
mod endpoint;
mod progress;

pub use cli::JoinCommand;
