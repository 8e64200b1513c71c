//! A replica's view of its network.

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
    /// Shards, and the committees of genesis.
    pub network: Arc<Network>,
    /// The committees since.
    pub roster: Roster,
    /// Which peer is which replica.
    pub peer_book: Arc<PeerBook>,
    /// The replicas' address records.
    pub records: Arc<Records>,
    /// The process's clock.
    pub clock: Clock,
    /// What else is known.
    pub about: About,
    /// The keys for proofs, if the network has any. Reading them is slow, so it waits for the first
    /// proof.
    pub proof_key: OnceLock<Option<NetworkKey>>,
}

/// What the command that has started a node knows about the network.
#[derive(Debug, Default)]
pub struct About {
    /// The operator of each seat, by the address book.
    pub operators: BTreeMap<NodeId, String>,
    /// The address of each seat, by the address book.
    pub addresses: BTreeMap<NodeId, PeerAddr>,
    /// The funded accounts of `smt-node dev`.
    pub accounts: Vec<DevelopmentAccount>,
    /// Whether `smt-node dev` runs a prover, or why not.
    pub prover: OnceLock<Result<(), String>>,
}

impl NetworkView {
    /// The address prefix.
    #[must_use]
    pub fn hrp(&self) -> Hrp {
        self.genesis.hrp()
    }
}
