//! Finds the other replicas: asks connected ones for address records and lets the swarm dial the
//! addresses.
//!
//! A node asks only for the records of its district, of its other partners, and of the shard of the
//! replica that it asks. [`super::visits`] finds all others when they are needed.
//!
//! Records are only sent on request. A new or moved node connects to its bootnodes and to all
//! partners it learns of, and each of them asks it for its records in turn. So a record spreads
//! through its owner's own connections. A bootnode is a replica like any other.
//!
//! | when | who is asked |
//! | --- | --- |
//! | a replica connects | that replica |
//! | a partner is missing, or has new keys | a random replica, after half a second, then ever more rarely, at least every 15 s |
//! | none is missing | a random replica, every minute |
//!
//! A partner counts as missing unless it is connected or was found in this run, because records
//! from an earlier run may be out of date. [`super::schedule`] decides when to send a request and
//! [`super::claims`] where to dial. This module carries out their decisions.

use super::claims::{self, Claim};
use super::names::Names;
use super::record::{RECORD_BYTES_MAX, RecordError};
use super::records::{PAGE_MAX, Records};
use super::schedule::Schedule;
use super::{Contact, NetworkView, SignedRecord, handshake};
use serde::{Deserialize, Serialize};
use smt_consensus::topology::district;
use smt_gossip::{HandshakeError, Multiaddr, PeerAddr, PeerId, SwarmHandle};
use smt_types::message::NodeId;
use smt_types::{Canonical as _, ShardAddress};
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher as _, RandomState};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::broadcast::{Receiver, error::RecvError};
use tokio::task::{JoinHandle, JoinSet};
use tracing::{debug, info, warn};

/// Time limit for an answer.
const PATIENCE: Duration = Duration::from_secs(5);

/// Enough pages for a district of 27 committees of 27.
const PAGES_MAX: usize = 27 * 27 / PAGE_MAX + 1;

/// A request for records.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Ask {
    /// The last replica of the previous page, canonical bytes in hex.
    pub(crate) after: Option<String>,
    /// Only the records of this triangle are wanted.
    #[serde(skip_serializing_if = "Option::is_none")]
    triangle: Option<String>,
}

impl Ask {
    fn new(triangle: ShardAddress, after: Option<NodeId>) -> Ask {
        let triangle = (triangle != ShardAddress::ROOT).then(|| triangle.to_string());
        Ask { after: after.map(|node| hex::encode(node.to_bytes())), triangle }
    }

    /// The answer: records in hex.
    pub fn answer(&self, records: &Records) -> Result<Vec<String>, String> {
        let after = match &self.after {
            Some(text) => {
                let bytes = hex::decode(text).map_err(|error| error.to_string())?;
                Some(NodeId::from_bytes(&bytes, 64).map_err(|error| error.to_string())?)
            }
            None => None,
        };
        let triangle = self.triangle.as_deref().map_or(Ok(ShardAddress::ROOT), str::parse);
        Ok(records
            .page(triangle.map_err(|error| error.to_string())?, after)
            .iter()
            .map(hex::encode)
            .collect())
    }
}

/// What the search needs.
pub struct Discovery {
    /// The searching replica.
    pub node: NodeId,
    /// Its swarm.
    pub swarm: SwarmHandle,
    /// Its view of the network.
    pub view: Arc<NetworkView>,
    /// The directory for the records.
    pub dir: PathBuf,
    /// The replicas to stay connected to.
    pub partners: BTreeSet<NodeId>,
    /// Peers to dial regardless of records: those of the address book, and bootnodes.
    pub fixed: Vec<PeerAddr>,
    /// Resolved names of those peers and of this node.
    pub names: Arc<Names>,
    /// The bootnodes. If all belong to another network, the search fails.
    pub bootnodes: BTreeSet<PeerId>,
    /// Signs a new record of this replica's addresses.
    pub announce: Box<dyn Fn() + Send + Sync>,
    /// Connection events.
    pub contacts: Receiver<Contact>,
    /// Called when a peer has proven to hold this replica's key.
    pub doubled: Box<dyn Fn() + Send + Sync>,
}

/// The state of a running search.
#[derive(Default)]
struct Progress {
    /// Peers and addresses given to the swarm.
    dialled: BTreeMap<PeerId, Vec<Multiaddr>>,
    /// Replicas whose records have arrived since the start.
    found: BTreeSet<NodeId>,
    refused: BTreeMap<PeerId, HandshakeError>,
    met: bool,
    random: RandomState,
    draws: u64,
}

impl Discovery {
    /// Starts a task that runs until the swarm ends. It returns the reason if all bootnodes belong
    /// to other networks.
    pub fn spawn(self) -> JoinHandle<Option<String>> {
        tokio::spawn(self.run())
    }

    async fn run(mut self) -> Option<String> {
        let mut progress = Progress::default();
        let mut schedule = Schedule::new(Instant::now(), progress.random());
        let mut pulls: JoinSet<(NodeId, Vec<NodeId>)> = JoinSet::new();
        let mut looks: JoinSet<bool> = JoinSet::new();
        self.plan(&mut progress);
        loop {
            let now = Instant::now();
            let random = progress.random();
            if schedule.draw(now, random, || self.is_settled(&progress)) {
                if let Some(node) = self.random_replica(&mut progress) {
                    schedule.want(node);
                }
                if looks.is_empty() {
                    looks.spawn(self.names.clone().look_up());
                }
            }
            if schedule.save(now) {
                self.save().await;
            }
            while let Some(node) = schedule.next(now) {
                match self
                    .view
                    .peer_book
                    .peer(node)
                    .filter(|peer| self.swarm.connected().contains(peer))
                {
                    Some(peer) => drop(pulls.spawn(self.pull(node, peer))),
                    // Gone again.
                    None => schedule.done(node),
                }
            }
            tokio::select! {
                contact = self.contacts.recv() => match contact {
                    Ok(Contact::Met(peer)) => self.met(&[peer], &mut schedule, &mut progress),
                    Ok(Contact::Refused(peer, refusal)) => {
                        if let Some(why) = self.refused(peer, refusal, &mut progress) {
                            return Some(why);
                        }
                    }
                    Ok(Contact::Replaced(node)) => {
                        progress.found.remove(&node);
                        schedule.hurry(Instant::now(), progress.random());
                    }
                    // The connected peers include those of missed events. Refused ones will be
                    // refused again.
                    Err(RecvError::Lagged(_)) => self.met(&self.swarm.connected(), &mut schedule, &mut progress),
                    Err(RecvError::Closed) => return None,
                },
                Some(end) = pulls.join_next() => match end {
                    Ok((node, news)) => {
                        schedule.done(node);
                        self.learned(news, &mut schedule, &mut progress);
                    }
                    // Tasks are never aborted, so it has panicked.
                    Err(error) => std::panic::resume_unwind(error.into_panic()),
                },
                Some(end) = looks.join_next() => {
                    if end.unwrap_or(false) {
                        (self.announce)();
                        self.plan(&mut progress);
                    }
                }
                () = tokio::time::sleep_until(schedule.wake().into()) => {}
            }
        }
    }

    /// Schedules requests to connected replicas. Others would not answer.
    fn met(&self, peers: &[PeerId], schedule: &mut Schedule, progress: &mut Progress) {
        for node in peers.iter().filter_map(|peer| self.view.peer_book.node(peer)) {
            progress.met = true;
            schedule.met(node, Instant::now(), progress.random());
        }
    }

    fn is_settled(&self, progress: &Progress) -> bool {
        let connected = self.swarm.connected();
        self.partners.iter().all(|node| {
            progress.found.contains(node)
                || self.view.peer_book.peer(*node).is_some_and(|peer| connected.contains(&peer))
        })
    }

    /// A random connected replica.
    fn random_replica(&self, progress: &mut Progress) -> Option<NodeId> {
        let connected = self.swarm.connected();
        let replicas: Vec<NodeId> =
            connected.iter().filter_map(|peer| self.view.peer_book.node(peer)).collect();
        let draw = usize::try_from(progress.draw() >> 32).unwrap_or_default();
        replicas.get(draw.checked_rem(replicas.len())?).copied()
    }

    /// The triangles whose records a replica is asked for.
    fn wanted_from(&self, node: NodeId, peer: PeerId) -> BTreeSet<ShardAddress> {
        let home = district(self.node.shard);
        let mut shards = vec![node.shard];
        if self.partners.contains(&node) || self.bootnodes.contains(&peer) {
            let connected = self.view.peer_book.among(self.swarm.connected());
            let missing = self.partners.iter().filter(|partner| !connected.contains_key(partner));
            shards.extend(missing.chain([&self.node]).map(|partner| partner.shard));
        }
        shards.into_iter().map(|shard| if district(shard) == home { home } else { shard }).collect()
    }

    /// Asks one replica for records. Returns the replicas with new ones.
    fn pull(
        &self,
        node: NodeId,
        peer: PeerId,
    ) -> impl Future<Output = (NodeId, Vec<NodeId>)> + Send + use<> {
        let (me, swarm, records) = (self.node, self.swarm.clone(), self.view.records.clone());
        let triangles = self.wanted_from(node, peer);
        async move {
            let mut news = Vec::new();
            for triangle in triangles {
                news.extend(fetch(me, &swarm, &records, peer, triangle).await);
            }
            (node, news)
        }
    }

    /// Handles a finished request. Updates the addresses to dial even without news: a request that
    /// is still running may have brought a record.
    fn learned(&self, news: Vec<NodeId>, schedule: &mut Schedule, progress: &mut Progress) {
        self.plan(progress);
        if news.is_empty() {
            return;
        }
        if news.contains(&self.node) {
            // An earlier record has a higher sequence number, from a fast clock: replace it.
            (self.announce)();
        }
        progress.found.extend(news);
        schedule.news(Instant::now());
    }

    async fn save(&self) {
        let (records, dir) = (self.view.records.clone(), self.dir.clone());
        if let Ok(Err(error)) = tokio::task::spawn_blocking(move || records.save(&dir)).await {
            warn!(%error, "cannot store address records");
        }
    }

    /// Tells the swarm which addresses to dial.
    fn plan(&self, progress: &mut Progress) {
        let peer_book = &self.view.peer_book;
        let claim = |node: &NodeId| {
            let record = self.view.records.of(*node)?;
            let peer = record.peer()?;
            Some(Claim {
                is_proven: peer_book.node(&peer) == Some(*node),
                peer,
                addrs: record.multiaddrs(),
            })
        };
        let claims: Vec<Claim> = self.partners.iter().filter_map(claim).collect();
        let at = |entry: &PeerAddr| {
            let peer = entry.peer;
            self.names.multiaddrs(&entry.addr).into_iter().map(move |addr| PeerAddr { peer, addr })
        };
        let fixed: Vec<PeerAddr> = self.fixed.iter().flat_map(at).collect();
        let mut wanted = claims::addresses(&fixed, &claims);
        wanted.remove(&self.swarm.local_peer());
        for (peer, addrs) in &wanted {
            if progress.dialled.get(peer) != Some(addrs) {
                self.swarm.set_peer(*peer, addrs.clone());
            }
        }
        // An outdated identity. Peers that have proven to be replicas stay connected regardless of
        // records.
        for peer in progress
            .dialled
            .keys()
            .filter(|peer| !wanted.contains_key(peer) && peer_book.node(peer).is_none())
        {
            self.swarm.remove_peer(*peer);
        }
        progress.dialled = wanted;
    }

    /// Handles a refused peer. If every bootnode belongs to another network and no other peer is
    /// known, returns the reason to stop.
    fn refused(
        &self,
        peer: PeerId,
        refusal: HandshakeError,
        progress: &mut Progress,
    ) -> Option<String> {
        if handshake::is_double(&refusal) {
            (self.doubled)();
        }
        let foreign = matches!(
            refusal,
            HandshakeError::OtherNetwork { .. } | HandshakeError::OtherVersion { .. }
        );
        if !foreign || !self.bootnodes.contains(&peer) {
            return None;
        }
        progress.refused.insert(peer, refusal.clone());
        let others = self.fixed.iter().any(|entry| !self.bootnodes.contains(&entry.peer))
            || self.partners.iter().any(|node| self.view.records.of(*node).is_some());
        let all = progress.refused.len() >= self.bootnodes.len();
        (all && !others && !progress.met)
            .then(|| format!("no bootnode belongs to this network: {peer}: {refusal}"))
    }
}

impl Progress {
    /// Random, but not secret.
    fn draw(&mut self) -> u64 {
        self.draws = self.draws.wrapping_add(1);
        self.random.hash_one(self.draws)
    }

    fn random(&mut self) -> u8 {
        u8::try_from(self.draw() & 0xff).unwrap_or_default()
    }
}

/// Fetches the records of a shard or district from a peer, for the node `me`. Returns the replicas
/// with new records.
pub(super) async fn fetch(
    me: NodeId,
    swarm: &SwarmHandle,
    records: &Records,
    peer: PeerId,
    triangle: ShardAddress,
) -> Vec<NodeId> {
    let (mut after, mut news) = (None, Vec::new());
    for _ in 0..PAGES_MAX {
        let page = match ask(swarm, peer, &Ask::new(triangle, after)).await {
            Ok(page) => page,
            Err(why) => {
                debug!(%peer, why, "no address records");
                break;
            }
        };
        let last = take(records, peer, &page, &mut news);
        // An earlier identity of this replica, or a running node with its key. Connecting to it
        // reveals which.
        let double =
            |text: &String| records.double(me, swarm.local_peer(), &hex::decode(text).ok()?);
        for record in page.iter().filter_map(double) {
            if let Some(other) = record.peer() {
                swarm.set_peer(other, record.multiaddrs());
            }
        }
        if page.len() < PAGE_MAX || last <= after {
            break;
        }
        after = last;
    }
    news
}

async fn ask(swarm: &SwarmHandle, peer: PeerId, ask: &Ask) -> Result<Vec<String>, String> {
    let body = serde_json::to_vec(ask).map_err(|error| error.to_string())?.into();
    let answer = swarm.request(peer, body, PATIENCE).await.map_err(|error| error.to_string())?;
    let records: Vec<String> =
        serde_json::from_slice(&answer).map_err(|error| error.to_string())?;
    if records.len() > PAGE_MAX {
        Err(format!("a page of {} records", records.len()))
    } else {
        Ok(records)
    }
}

/// Adds a page of records and returns its last replica. An invalid record ends the page, since its
/// sender has not verified it. A record whose addresses are useless for this node may be useful
/// elsewhere and is only ignored; otherwise it would hide all later ones.
fn take(
    records: &Records,
    peer: PeerId,
    page: &[String],
    news: &mut Vec<NodeId>,
) -> Option<NodeId> {
    let mut last = None;
    for text in page {
        let Ok(bytes) = hex::decode(text) else { return None };
        let signed = SignedRecord::from_bytes(&bytes, RECORD_BYTES_MAX).map_err(RecordError::from);
        let node = signed.as_ref().map(|signed| signed.record.node).ok();
        match signed.and_then(|signed| records.take(signed)) {
            Ok(Some(record)) => {
                info!(replica = %record.node, sequence = record.sequence, "found through an address record");
                news.push(record.node);
            }
            Ok(None) => {}
            Err(error @ (RecordError::Address(_) | RecordError::Replaced(_))) => {
                debug!(%peer, %error, "ignoring an address record")
            }
            Err(error) => {
                warn!(%peer, %error, "refusing an address record");
                return None;
            }
        }
        last = last.max(node);
    }
    last
}

#[cfg(test)]
mod tests;
