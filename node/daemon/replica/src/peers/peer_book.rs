//! Maps libp2p peer ids to replicas, and records which replicas are banned for sending invalid
//! messages.

use super::faults::Faults;
use smt_gossip::PeerId;
use smt_types::message::NodeId;
use smt_types::{PublicKey, ReplicaIndex, ShardAddress};
use std::collections::{BTreeMap, HashMap};
use std::sync::{PoisonError, RwLock, RwLockReadGuard};
use std::time::{Duration, Instant};

/// A one-to-one map between replicas and peer ids. It has at most as many entries as the genesis
/// has seats.
#[derive(Debug, Default)]
pub struct PeerBook {
    tables: RwLock<Tables>,
    faults: Faults,
    announced: RwLock<Option<PublicKey>>,
}

#[derive(Debug, Default)]
struct Tables {
    peers: BTreeMap<NodeId, PeerId>,
    nodes: HashMap<PeerId, NodeId>,
}

impl PeerBook {
    /// Creates the map from the peer ids that the node's configuration lists. Later handshakes
    /// override them.
    pub fn new(known: impl IntoIterator<Item = (NodeId, PeerId)>) -> PeerBook {
        let peer_book = PeerBook::default();
        for (node, peer) in known {
            peer_book.bind(node, peer);
        }
        peer_book
    }

    /// Locks the tables for reading. Poisoning is ignored, because each change is complete before
    /// the lock is released.
    fn read(&self) -> RwLockReadGuard<'_, Tables> {
        self.tables.read().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the peer id of a replica.
    #[must_use]
    pub fn peer(&self, node: NodeId) -> Option<PeerId> {
        self.read().peers.get(&node).copied()
    }

    /// Returns the replica that has this peer id.
    #[must_use]
    pub fn node(&self, peer: &PeerId) -> Option<NodeId> {
        self.read().nodes.get(peer).copied()
    }

    /// Returns the replica that has this peer id, unless it is banned.
    #[must_use]
    pub fn unbanned_node(&self, peer: &PeerId) -> Option<NodeId> {
        self.node(peer).filter(|node| self.remaining_ban(*node).is_none())
    }

    pub(crate) fn blame(&self, node: NodeId) -> bool {
        self.faults.fault(node, Instant::now())
    }

    pub(crate) fn remaining_ban(&self, node: NodeId) -> Option<Duration> {
        self.faults.remaining_ban(node, Instant::now())
    }

    /// Returns the number of invalid messages from `node`.
    pub fn faults(&self, node: NodeId) -> u64 {
        self.faults.faults(node)
    }

    /// Returns all known replicas with their peer ids, in shard and replica order.
    #[must_use]
    pub fn all(&self) -> Vec<(NodeId, PeerId)> {
        self.read().peers.iter().map(|(node, peer)| (*node, *peer)).collect()
    }

    /// Returns the known replicas of one shard with their peer ids.
    #[must_use]
    pub fn of_shard(&self, shard: ShardAddress) -> Vec<(NodeId, PeerId)> {
        let seat = |replica| NodeId { shard, replica: ReplicaIndex(replica) };
        self.read()
            .peers
            .range(seat(0)..=seat(u8::MAX))
            .map(|(node, peer)| (*node, *peer))
            .collect()
    }

    /// Returns those of `peers` that are replicas, keyed by replica.
    #[must_use]
    pub fn among(&self, peers: Vec<PeerId>) -> BTreeMap<NodeId, PeerId> {
        peers.into_iter().filter_map(|peer| Some((self.node(&peer)?, peer))).collect()
    }

    pub(super) fn announced(&self) -> Option<PublicKey> {
        *self.announced.read().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn announce(&self, key: Option<PublicKey>) {
        *self.announced.write().unwrap_or_else(PoisonError::into_inner) = key;
    }

    /// Forgets which replica `peer` is.
    pub fn unbind(&self, peer: &PeerId) {
        let mut tables = self.tables.write().unwrap_or_else(PoisonError::into_inner);
        if let Some(node) = tables.nodes.remove(peer) {
            tables.peers.remove(&node);
        }
    }

    /// Records that `peer` has proven to be `node`, and removes any earlier mapping of either.
    /// Returns the replica's previous peer id, if it had a different one.
    pub fn bind(&self, node: NodeId, peer: PeerId) -> Option<PeerId> {
        if self.node(&peer) == Some(node) {
            return None;
        }
        let mut tables = self.tables.write().unwrap_or_else(PoisonError::into_inner);
        let before = tables.peers.insert(node, peer);
        if let Some(before) = before {
            tables.nodes.remove(&before);
        }
        if let Some(other) = tables.nodes.insert(peer, node) {
            tables.peers.remove(&other);
        }
        before
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replica_has_one_peer_and_a_peer_one_replica() {
        let node = |replica| NodeId { shard: ShardAddress::ROOT, replica: ReplicaIndex(replica) };
        let [a, b] = [PeerId::random(), PeerId::random()];
        let peer_book = PeerBook::new([(node(0), a)]);
        assert_eq!((peer_book.peer(node(0)), peer_book.node(&a)), (Some(a), Some(node(0))));
        assert_eq!(peer_book.bind(node(0), a), None);
        // A new identity replaces the old one.
        assert_eq!(peer_book.bind(node(0), b), Some(a));
        assert_eq!((peer_book.node(&a), peer_book.all()), (None, vec![(node(0), b)]));
        // The peer becomes another replica: the first has no peer now.
        assert_eq!(peer_book.bind(node(1), b), None);
        assert_eq!((peer_book.peer(node(0)), peer_book.all()), (None, vec![(node(1), b)]));
        assert_eq!(peer_book.bind(node(0), a), None);
        assert_eq!(peer_book.bind(node(1), a), Some(b));
        assert_eq!(peer_book.all(), vec![(node(1), a)]);
    }
}
