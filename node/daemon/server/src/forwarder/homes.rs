//! Decides which shards to ask when a client looks up a payment or operation by its id. The id does
//! not reveal the *home*, the shard that processes the payment or operation.
//!
//! In a network of up to 243 shards, a node asks all shards. In a larger network, it asks only the
//! shards of its [`district`].
//!
//! A search that covers only a district can miss a payment. The client then gets
//! `unknown_transaction` and submits the same payment again, which is always safe.

use smt_consensus::routes::DISTRICT_LEVELS;
use smt_consensus::topology::district;
use smt_types::ShardAddress;
use smt_types::crypto::Cache;
use std::sync::OnceLock;

const SEARCHED_LEVELS: u8 = 5;

/// The number of ids whose homes are remembered, which takes 3 MiB.
const IDS_MAX: usize = 1 << 16;

/// A cache of the homes of recent ids, which are asked first.
#[derive(Debug)]
pub(crate) struct Homes {
    own: ShardAddress,
    known: OnceLock<Cache<ShardAddress>>,
}

impl Homes {
    pub(super) fn new(own: ShardAddress) -> Homes {
        Homes { own, known: OnceLock::new() }
    }

    /// Remembers the home of `id`, unless the whole network fits into one district, where all
    /// shards are adjacent anyway.
    pub(crate) fn remember(&self, id: &[u8; 32], home: ShardAddress) {
        if home.level() > DISTRICT_LEVELS {
            self.known.get_or_init(|| Cache::new(IDS_MAX)).hold(id, home);
        }
    }

    pub(crate) fn of(&self, id: &[u8; 32]) -> Option<ShardAddress> {
        self.known.get()?.held(id)
    }

    /// Returns a suffix for a "not found" message, which warns that this node searches only part of
    /// the network. It is empty if the node searches all shards.
    pub(crate) fn caveat(&self) -> String {
        match self.searched() {
            ShardAddress::ROOT => String::new(),
            triangle => {
                format!(
                    ", but this node searches only the shards in {triangle}: ask a node of the \
                     right shard"
                )
            }
        }
    }

    /// Returns the shards to ask: first `likely` and those of this node's district, then the more
    /// distant ones.
    pub(super) fn search_order(&self, likely: Option<ShardAddress>) -> [Vec<ShardAddress>; 2] {
        let others =
            self.searched().shards(self.own.level()).filter(|shard| Some(*shard) != likely);
        let (near, far): (Vec<_>, Vec<_>) =
            others.partition(|shard| district(*shard) == district(self.own));
        [likely.into_iter().chain(near).collect(), far]
    }

    fn searched(&self) -> ShardAddress {
        if self.own.level() <= SEARCHED_LEVELS { ShardAddress::ROOT } else { district(self.own) }
    }
}
