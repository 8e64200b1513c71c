//! The part of a genesis that continues an old network (`docs/internals/restart.md`).
//!
//! Operators can *restart* a stopped network: they derive a new genesis from its stores, and the
//! new network takes over the accounts and objects.

use crate::codec::Bounded;
use crate::limits::MAX_SHARDS;
use crate::{Amount, Digest, Epoch, NetworkId, ShardAddress};
use borsh::{BorshDeserialize, BorshSerialize};

/// The maximum number of times that a network can be restarted. Each restart skips 2^32 log
/// positions, which raises the [ordinals](crate::log::ordinal) of all later operations. This bound
/// keeps the ordinals below 2^53, so that JavaScript clients can represent them exactly.
pub const MAX_ANCESTORS: usize = 1024;

/// Describes the *predecessor*, the old network that a genesis continues, and the state that the
/// new network takes over.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Predecessor {
    /// All earlier networks, starting with the most recent.
    pub ancestors: Bounded<Ancestor, MAX_ANCESTORS>,
    /// The state in which each new shard starts, in shard order.
    pub starts: Bounded<StartState, MAX_SHARDS>,
    /// The network on which the [shielded pool](super::NamedPool) was created, if the new network
    /// takes a pool over. A copy of a network that is made for development never takes the pool
    /// over, because private transfers made in the copy would also be valid in the original.
    pub pool: Option<PoolOrigin>,
}

/// A network that another one continues. Its keys may have leaked since it stopped, so its
/// signatures prove nothing. A record from this network is trusted only if hashes link it to one of
/// the `last_headers`.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Ancestor {
    /// The ancestor's network number.
    pub network: NetworkId,
    /// The ancestor's genesis hash.
    pub genesis_hash: Digest,
    /// The fee that each of its payments has cost.
    pub fee: Amount,
    /// The ancestor had 3^level shards.
    pub level: u8,
    /// The last header of each of its shards, in shard order.
    pub last_headers: Bounded<LastHeader, MAX_SHARDS>,
}

impl Ancestor {
    /// Returns the ancestor's shard that contains `shard`, and its last header.
    #[must_use]
    pub fn end_of(&self, shard: ShardAddress) -> Option<(ShardAddress, LastHeader)> {
        let old = shard.prefix(self.level)?;
        Some((old, *self.last_headers.get(usize::try_from(old.index()).ok()?)?))
    }
}

/// The commitments to a shard's state at epoch 0. The accounts and the objects' data themselves are
/// in a separate file.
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

/// The header of an old shard's *last epoch*, which records what the restart itself has done.
/// Nobody signs that header, and the new genesis vouches for it instead.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct LastHeader {
    /// The header's epoch.
    pub epoch: Epoch,
    /// The header's digest.
    pub digest: Digest,
    /// The header's time, in microseconds since 1970. All later dates belong to the next network.
    pub time_us: u64,
}

/// The facts about a network from which the address and the parameters of its shielded pool are
/// derived.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct PoolOrigin {
    /// The number of the network on which the pool was created.
    pub network: NetworkId,
    /// That network's genesis hash.
    pub genesis_hash: Digest,
    /// That network's level: it had 3^level shards.
    pub level: u8,
    /// That network's price for the first unit of storage, or 0 if it had no prices.
    pub unit_price: Amount,
}
