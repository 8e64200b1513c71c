//! Decides which shards to ask for a payment or operation. Its id does not reveal its *home*, the
//! shard that processes it.
//!
//! In a network of up to 243 shards, a node asks all shards. In a larger one, it asks only the
//! shards of its *district*, the nearby shards in an enclosing triangle. It also remembers the home
//! of recent ids that have passed through it. A client that gets `unknown_transaction` submits its
//! payment again, which is always safe.

use smt_consensus::routes::DISTRICT_LEVELS;
use smt_consensus::topology::district;
use smt_types::ShardAddress;
use smt_types::crypto::Cache;
use std::sync::OnceLock;

/// The number of levels of the largest network in which a node asks all shards.
const SEARCHED_LEVELS: u8 = 5;

/// The number of ids whose homes are remembered, which takes 3 MiB.
const IDS_MAX: usize = 1 << 16;

/// A cache of the home shards of recent ids. Its entries are only hints.
#[derive(Debug)]
pub(crate) struct Homes {
    own: ShardAddress,
    known: OnceLock<Cache<ShardAddress>>,
}

impl Homes {
    pub(super) fn new(own: ShardAddress) -> Homes {
        Homes { own, known: OnceLock::new() }
    }

    pub(crate) fn note(&self, id: &[u8; 32], home: ShardAddress) {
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

    /// Returns the shards to ask, in two rounds: first `likely` and the shards of this node's
    /// district, then the distant ones.
    pub(super) fn search_order(&self, likely: Option<ShardAddress>) -> [Vec<ShardAddress>; 2] {
        let others =
            self.searched().shards(self.own.level()).filter(|shard| Some(*shard) != likely);
        let (near, far): (Vec<_>, Vec<_>) =
            others.partition(|shard| district(*shard) == district(self.own));
        [likely.into_iter().chain(near).collect(), far]
    }

    /// The triangle that this node searches.
    fn searched(&self) -> ShardAddress {
        if self.own.level() <= SEARCHED_LEVELS { ShardAddress::ROOT } else { district(self.own) }
    }
}
