//! Decides which replicas stay connected to each other.
//!
//! A replica's *partners* are its committee, and the replica with the same index in each
//! [adjacent](crate::routes) shard.
//!
//! The number of partners grows slowly: each level of the hierarchy above a district adds two. The
//! replicas of any triangle are also connected among themselves, so the triangle's gossip needs no
//! replica outside it.
//!
//! Clients' requests are not relayed from partner to partner. A node connects directly to the shard
//! that a request is for, so that no node in between can drop or read the request.

use crate::config::Network;
use crate::routes::Routes;
use smt_types::ShardAddress;
use smt_types::message::NodeId;

/// In a network of up to this many replicas, all are partners of each other.
const FULL_MESH_MAX: usize = 27;

/// Returns the district of a shard.
#[must_use]
pub fn district(shard: ShardAddress) -> ShardAddress {
    Routes::STANDARD.district(shard)
}

/// Returns the shards that are adjacent to `shard`, those of its district first.
pub fn adjacent(shard: ShardAddress) -> impl Iterator<Item = ShardAddress> {
    Routes::STANDARD.adjacent(shard)
}

/// Returns the number of hops between adjacent shards on the shortest path from `from` to `to`.
/// Each differing trit above the district takes one hop, and all trits within the district take one
/// hop together.
#[must_use]
pub fn distance(from: ShardAddress, to: ShardAddress) -> usize {
    let (above, differs) = (district(from).level(), |at: u8| from.trit(at) != to.trit(at));
    (0..above)
        .filter(|at| differs(*at))
        .count()
        .saturating_add((above..from.level()).any(differs).into())
}

/// Returns the number of partners that each replica has in a network of 3^`level` shards, whose
/// committees have `members` replicas.
#[must_use]
pub fn partner_count(level: u8, members: usize) -> usize {
    let replicas = 3usize.saturating_pow(level.into()).saturating_mul(members);
    let others = ShardAddress::all(level).take(1).flat_map(adjacent).count();
    let group = if replicas <= FULL_MESH_MAX { replicas } else { members.saturating_add(others) };
    group.saturating_sub(1)
}

impl Network {
    /// Returns the replicas that the replica `node` stays connected to.
    #[must_use]
    pub fn partners(&self, node: NodeId) -> Vec<NodeId> {
        let is_small = self
            .committees
            .iter()
            .flat_map(|committee| committee.members())
            .nth(FULL_MESH_MAX)
            .is_none();
        let mates = self.seats(node.shard).filter(|mate| *mate != node);
        let others = self.routes.adjacent(node.shard).flat_map(|shard| self.seats(shard));
        mates.chain(others.filter(|other| is_small || other.replica == node.replica)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_level_above_a_district_adds_two_adjacent_shards() {
        for (level, count) in (0..).zip([0, 2, 8, 26, 28, 30, 32, 34, 36, 38]) {
            for shard in ShardAddress::all(level).step_by(1_001) {
                assert_eq!(adjacent(shard).count(), count);
                assert!(adjacent(shard).all(|other| adjacent(other).any(|back| back == shard)));
            }
        }
    }

    #[test]
    fn some_adjacent_shard_is_one_step_nearer_to_any_target() {
        let target = ShardAddress::new(9, 12_345).unwrap();
        for shard in ShardAddress::all(9).step_by(97) {
            let nearest = adjacent(shard).map(|next| distance(next, target)).min().unwrap();
            assert_eq!(nearest + 1, distance(shard, target), "{shard}");
        }
    }
}
