//! Where to look for a payment or operation, whose id does not name its shard.
//!
//! In a network of up to 243 shards a node asks them all. In a larger one it asks those of its district, and the shard that it remembers
//! for an id which has passed through it. A client that is told `unknown_transaction` submits its payment again, which is always safe.

use futures::future::join_all;
use futures::stream::{self, BoxStream, StreamExt as _};
use smt_consensus::topology::{DISTRICT_LEVELS, district};
use smt_replica::ReplicaHandle;
use smt_types::ShardAddress;
use smt_types::crypto::Cache;
use std::sync::OnceLock;

/// Levels of the largest network that is searched as a whole.
const SEARCHED_LEVELS: u8 = 5;

/// Ids that are remembered: 3 MiB.
const IDS_MAX: usize = 1 << 16;

/// The shards of recent ids. They are only hints.
#[derive(Debug, Default)]
pub(crate) struct Homes(OnceLock<Cache<ShardAddress>>);

impl Homes {
    pub(crate) fn note(&self, id: &[u8; 32], home: ShardAddress) {
        if home.level() > DISTRICT_LEVELS {
            self.0.get_or_init(|| Cache::new(IDS_MAX)).hold(id, home);
        }
    }

    pub(crate) fn of(&self, id: &[u8; 32]) -> Option<ShardAddress> {
        self.0.get()?.held(id)
    }
}

/// The triangle that a node of `shard` searches.
fn searched(shard: ShardAddress) -> ShardAddress {
    if shard.level() <= SEARCHED_LEVELS { ShardAddress::ROOT } else { district(shard) }
}

/// What to add to the message that a search by a node of `shard` has found nothing.
pub(crate) fn caveat(shard: ShardAddress) -> String {
    match searched(shard) {
        ShardAddress::ROOT => String::new(),
        triangle => format!(", but this node searches only the shards in {triangle}: ask a node of the right shard"),
    }
}

/// The shards to ask, `likely` first. The distant ones come last, and are dialled together when the first of them has its turn.
pub(crate) fn in_turn(handle: &ReplicaHandle, likely: Option<ShardAddress>) -> BoxStream<'_, ShardAddress> {
    let own = handle.node().shard;
    let others = searched(own).shards(own.level()).filter(|shard| Some(*shard) != likely);
    let (near, far): (Vec<_>, Vec<_>) = others.partition(|shard| district(*shard) == district(own));
    let far = async move {
        join_all(far.clone().into_iter().map(|shard| handle.visits.reach(shard))).await;
        stream::iter(far)
    };
    stream::iter(likely.into_iter().chain(near)).chain(stream::once(far).flatten()).boxed()
}
