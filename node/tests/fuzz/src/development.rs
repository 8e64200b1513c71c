//! A network with real keys, for the inputs that carry real signatures.

use smt_genesis::keys::ReplicaSecrets;
use smt_genesis::{Shape, network_of};
use smt_gossip::{NetworkTag, PeerId, keypair_from_seed};
use smt_replica::peers::{Authenticator, PeerBook, tag};
use smt_types::message::NodeId;
use smt_types::{Digest, ReplicaIndex, ShardAddress};
use std::sync::{Arc, OnceLock};

/// A development network with real keys, as nodes know it.
pub(crate) struct Dev {
    pub(crate) network: Arc<smt_consensus::Network>,
    pub(crate) hash: Digest,
    pub(crate) tag: NetworkTag,
    pub(crate) authenticator: Authenticator,
    pub(crate) peers: [PeerId; 2],
}

/// The seed of the development network.
pub(crate) const SEED: u64 = 1;

pub(crate) fn dev() -> &'static Dev {
    static DEV: OnceLock<Dev> = OnceLock::new();
    DEV.get_or_init(|| {
        let (network, hash) = network_of(&Shape::new(1, 3, SEED, 500).genesis()).unwrap();
        let (network, peer_book) = (Arc::new(network), Arc::new(PeerBook::default()));
        let node = NodeId { shard: ShardAddress::ROOT, replica: ReplicaIndex(0) };
        let signer = Box::new(ReplicaSecrets::development(SEED, node));
        let tag = tag(network.id, hash);
        let peers =
            [3, 4].map(|seed| keypair_from_seed(&mut [seed; 32]).unwrap().public().to_peer_id());
        Dev {
            authenticator: Authenticator::new(node, signer, hash, network.clone(), peer_book),
            network,
            hash,
            tag,
            peers,
        }
    })
}
