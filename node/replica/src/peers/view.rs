//! A replica's view of its network.

use super::{PeerBook, Records};
use smt_base::clock::Clock;
use smt_consensus::{Network, Roster};
use smt_types::address::Hrp;
use smt_types::{Digest, Genesis};
use std::sync::Arc;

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
}

impl NetworkView {
    /// The address prefix.
    #[must_use]
    pub fn hrp(&self) -> Hrp {
        self.genesis.hrp()
    }
}
