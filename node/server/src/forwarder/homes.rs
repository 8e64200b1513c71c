//! Where to look for a payment or operation, whose id does not name its shard.
//!
//! In a network of up to 243 shards a node asks them all. In a larger one it asks those of its
//! district, and the shard that it remembers for an id which has passed through it. A client that
//! is told `unknown_transaction` submits its payment again, which is always safe.

use smt_consensus::routes::DISTRICT_LEVELS;
use smt_consensus::topology::district;
use smt_types::ShardAddress;
use smt_types::crypto::Cache;
use std::sync::OnceLock;

/// Levels of the largest network that is searched as a whole.
const SEARCHED_LEVELS: u8 = 5;

/// Ids that are remembered: 3 MiB.
const IDS_MAX: usize = 1 << 16;

/// The shards of recent ids. They are only hints.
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

    /// What to add to the message that a search has found nothing.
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

    /// The shards to ask: `likely` and those of the own district, and then the distant ones.
    pub(super) fn in_turn(&self, likely: Option<ShardAddress>) -> [Vec<ShardAddress>; 2] {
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
