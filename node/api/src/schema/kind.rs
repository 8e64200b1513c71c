//! The kind of a network (development, test or real money), as `smt_nodeInfo` reports it.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Whether a network is for development, for tests, or for real money.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum NetworkKind {
    /// Anybody can derive the network's keys. Addresses begin with `smtdev1`.
    Development,
    /// The network's keys are secret, and its money is worthless. Addresses begin with `smttest1`.
    Test,
    /// The network's keys are secret, and its money is real. Addresses begin with `smt1`.
    Value,
}

impl From<smt_types::NetworkKind> for NetworkKind {
    fn from(kind: smt_types::NetworkKind) -> NetworkKind {
        match kind {
            smt_types::NetworkKind::Development => NetworkKind::Development,
            smt_types::NetworkKind::Test => NetworkKind::Test,
            smt_types::NetworkKind::Value => NetworkKind::Value,
        }
    }
}

impl From<NetworkKind> for smt_types::NetworkKind {
    fn from(kind: NetworkKind) -> smt_types::NetworkKind {
        match kind {
            NetworkKind::Development => smt_types::NetworkKind::Development,
            NetworkKind::Test => smt_types::NetworkKind::Test,
            NetworkKind::Value => smt_types::NetworkKind::Value,
        }
    }
}
