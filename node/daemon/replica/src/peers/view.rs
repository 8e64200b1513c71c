//! What a process knows about its network.

use super::{PeerBook, Records};
use smt_api::schema::DevelopmentAccount;
use smt_base::clock::Clock;
use smt_consensus::{Network, Roster};
use smt_genesis::NetworkKey;
use smt_gossip::PeerAddr;
use smt_types::address::Hrp;
use smt_types::message::NodeId;
use smt_types::{Digest, Genesis};
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

/// What all replicas in a process know about their network.
pub struct NetworkView {
    /// The genesis.
    pub genesis: Arc<Genesis>,
    /// The genesis hash.
    pub genesis_hash: Digest,
    /// The shards and their committees at genesis.
    pub network: Arc<Network>,
    /// The committees of all shards, as updated by hand-overs since genesis.
    pub roster: Roster,
    /// The map between peer ids and replicas.
    pub peer_book: Arc<PeerBook>,
    /// The addresses that the replicas have signed and published.
    pub records: Arc<Records>,
    /// The process's clock.
    pub clock: Clock,
    /// Further information from the command that started the node.
    pub about: About,
    /// The keys for proofs, if the network has any. Loading them is slow, so it is deferred until
    /// the first proof.
    pub proof_key: OnceLock<Option<NetworkKey>>,
}

/// What the command that has started a node knows about the network.
#[derive(Debug, Default)]
pub struct About {
    /// The operator of each seat, according to the address book.
    pub operators: BTreeMap<NodeId, String>,
    /// The address of each seat, according to the address book.
    pub addresses: BTreeMap<NodeId, PeerAddr>,
    /// The funded accounts of `smt-node dev`.
    pub accounts: Vec<DevelopmentAccount>,
    /// Whether `smt-node dev` runs a prover, or the reason why it does not.
    pub prover: OnceLock<Result<(), String>>,
}

impl NetworkView {
    /// Returns the human-readable prefix of this network's account addresses.
    #[must_use]
    pub fn hrp(&self) -> Hrp {
        self.genesis.hrp()
    }
}
