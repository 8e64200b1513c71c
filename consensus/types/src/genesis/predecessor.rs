//! The part of a genesis that continues an old network (`docs/internals/restart.md`).

use crate::codec::Bounded;
use crate::limits::MAX_SHARDS;
use crate::{Amount, Digest, Epoch, NetworkId};
use borsh::{BorshDeserialize, BorshSerialize};

/// How often a network can be restarted. Ordinals stay below 2^53 for so long, which JavaScript
/// needs.
pub const MAX_ANCESTORS: usize = 1024;

/// What a genesis says about the network that it continues, and about the state that it takes over.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Predecessor {
    /// The predecessor, then its own predecessor, and so on.
    pub ancestors: Bounded<Ancestor, MAX_ANCESTORS>,
    /// The state in which each new shard starts, in shard order.
    pub starts: Bounded<StartState, MAX_SHARDS>,
    /// The header from which each old shard is continued, in shard order.
    pub last_headers: Bounded<LastHeader, MAX_SHARDS>,
    /// The plain BLAKE3 hash of the restart's report.
    pub report: Digest,
    /// Where the shielded pool was founded, if the network takes one over. A development copy never
    /// does, because its private transfers would be valid in the original too.
    pub pool: Option<PoolOrigin>,
}

/// A network that another one continues.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Ancestor {
    /// Its number.
    pub network: NetworkId,
    /// Its genesis hash.
    pub genesis_hash: Digest,
}

/// What a shard's state is made of at epoch 0. The accounts and rows themselves are in a file of
/// their own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct StartState {
    /// The root hash of the account trie.
    pub accounts: Digest,
    /// The sum of the shard's balances.
    pub supply: Amount,
    /// The root hash of the object trie.
    pub objects: Digest,
    /// The position after which the shard's log begins.
    pub position: u64,
}

/// The last header of an old shard that still counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct LastHeader {
    /// Its epoch.
    pub epoch: Epoch,
    /// Its digest.
    pub digest: Digest,
    /// Whether the shard had forked. A receipt may then belong to the side that was given up.
    pub is_forked: bool,
}

/// The facts about an ancestor from which the address and the terms of its pool follow.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct PoolOrigin {
    /// The network on which the pool was founded.
    pub network: Ancestor,
    /// That network had 3^level shards.
    pub level: u8,
    /// Its price of the first unit of storage, or 0 if it had no prices.
    pub unit_price: Amount,
}
