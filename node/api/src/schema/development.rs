//! Replies of the methods that only a development network offers.

use crate::wire::{AddressText, Hex32, ShardWord};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// An account that the genesis of a development network has funded.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DevelopmentAccount {
    /// The account's name, such as `dev0`.
    pub name: String,
    /// The account's address.
    pub address: AddressText,
    /// The shard that holds the account.
    pub shard: ShardWord,
    /// The account's secret key, which anybody can derive from the network's seed.
    pub secret: Hex32,
}

/// Reply of `smt_getDevelopmentAccounts`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DevelopmentAccounts {
    /// The accounts that `smt-node dev` prints. Empty if the node was not started by that command.
    pub accounts: Vec<DevelopmentAccount>,
}
