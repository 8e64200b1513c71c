//! Takes a replica's place among its peers, with its real keys and at its address.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Context, Result};
use smt_consensus::Network;
use smt_genesis::keys::ReplicaSecrets;
use smt_genesis::{AddressBook, KeyFile, network_of};
use smt_gossip::{EventReceiver, PeerId, SwarmConfig, SwarmHandle, keypair_from_seed};
use smt_replica::peers::{Authenticator, PeerBook, tag};
use smt_types::message::NodeId;
use smt_types::{Digest, ReplicaIndex};

use super::target;

/// What the files of a test network say.
pub(crate) struct Founded {
    pub(crate) network: Arc<Network>,
    hash: Digest,
    book: AddressBook,
}

/// A seat whose replica is stopped.
pub(crate) struct Seat {
    pub(crate) index: ReplicaIndex,
    pub(crate) secrets: ReplicaSecrets,
    pub(crate) swarm: SwarmHandle,
    /// The other members of its committee.
    pub(crate) committee: Vec<(ReplicaIndex, PeerId)>,
}

impl Founded {
    /// Reads `genesis.bin` and `network.toml` in `dir`.
    pub(crate) fn read(dir: &Path) -> Result<Founded> {
        let (network, hash) = network_of(&target::read(&dir.join("genesis.bin"))?)?;
        let book = AddressBook::read(&dir.join("network.toml"))?;
        Ok(Founded { network: Arc::new(network), hash, book })
    }

    /// Takes the seat that has these keys, and dials the other replicas for which `dials` holds.
    pub(crate) async fn take_seat(
        &self,
        keys: &Path,
        dials: impl Fn(NodeId) -> bool,
    ) -> Result<(Seat, EventReceiver)> {
        let secrets = KeyFile::read(keys)?.secrets();
        let own_peer = secrets.peer_id()?;
        let (own, others): (Vec<_>, Vec<_>) =
            self.book.places.iter().partition(|(_, place)| place.peer == own_peer);
        let (me, place) = own.first().context("these keys have no seat in the address book")?;

        let (signer, book) = (Box::new(secrets.clone()), Arc::new(PeerBook::default()));
        let network = Arc::clone(&self.network);
        let authenticator = Arc::new(Authenticator::new(**me, signer, self.hash, network, book));
        let keypair = keypair_from_seed(&mut secrets.identity_seed())?;
        let tag = tag(self.network.id, self.hash);
        let mut config = SwarmConfig::loopback(keypair, tag, authenticator, &[]);
        config.listen = place.addr.clone();
        let (swarm, events) = smt_gossip::spawn(config).await?;
        let dialled = others.iter().filter(|(node, _)| dials(**node));
        dialled.for_each(|(_, place)| swarm.add_peer(place.peer_addr()));

        let members = others.iter().filter(|(node, _)| node.shard == me.shard);
        let committee = members.map(|(node, place)| (node.replica, place.peer)).collect();
        Ok((Seat { index: me.replica, secrets, swarm, committee }, events))
    }
}
