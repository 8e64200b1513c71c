//! Finds the other replicas by requesting signed address records from connected ones, and lets the
//! swarm dial those addresses.
//!
//! A node's *partners* are the replicas that it stays connected to, and its *district* is the
//! triangle of 27 shards that it belongs to. A node requests only the records of its district, of
//! its other partners, and of the shard of the replica that it asks. [`super::visits`] finds all
//! others when they are needed.
//!
//! Records are sent only on request. A new or moved node connects to its bootnodes and to all
//! partners that it learns of, and each of them requests its records in turn. So a record spreads
//! through its owner's own connections. A bootnode is a replica like any other.
//!
//! | when | who is asked |
//! | --- | --- |
//! | a replica connects | that replica |
//! | a partner is missing, or has new keys | a random replica, after half a second, and then at growing intervals of up to 15 s |
//! | no partner is missing | a random replica, every minute |
//!
//! A partner counts as missing unless it is connected or its record has arrived since the node
//! started, because older records may be out of date. [`super::schedule`] decides when to send a
//! request, and [`super::claims`] decides where to dial. This module carries out their decisions.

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
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// The most pages fetched for one triangle. It is enough for a district of 27 committees with 27
/// replicas each.
const PAGES_MAX: usize = 27 * 27 / PAGE_MAX + 1;

/// A request for records.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Ask {
    /// The last replica of the previous page, as canonical bytes in hex.
    pub(crate) after: Option<String>,
    /// The triangle whose records are requested. `None` requests all records.
    #[serde(skip_serializing_if = "Option::is_none")]
    triangle: Option<String>,
}

impl Ask {
    fn new(triangle: ShardAddress, after: Option<NodeId>) -> Ask {
        let triangle = (triangle != ShardAddress::ROOT).then(|| triangle.to_string());
        Ask { after: after.map(|node| hex::encode(node.to_bytes())), triangle }
    }

    /// Answers this request with one page of records, each in hex.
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

/// The task that discovers other replicas.
pub struct Discovery {
    /// This node's id.
    pub node: NodeId,
    /// This node's swarm.
    pub swarm: SwarmHandle,
    /// This node's view of the network.
    pub view: Arc<NetworkView>,
    /// The directory for the records.
    pub dir: PathBuf,
    /// The replicas to stay connected to.
    pub partners: BTreeSet<NodeId>,
    /// The peers to dial regardless of records, which are those in the address book and the
    /// bootnodes.
    pub fixed: Vec<PeerAddr>,
    /// The resolved host names of the fixed peers and of this node.
    pub names: Arc<Names>,
    /// The bootnodes. Discovery fails if all of them belong to another network.
    pub bootnodes: BTreeSet<PeerId>,
    /// Signs a new record of this replica's addresses.
    pub announce: Box<dyn Fn() + Send + Sync>,
    /// Connection events.
    pub contacts: Receiver<Contact>,
    /// Called when a peer has proven to hold this replica's key.
    pub doubled: Box<dyn Fn() + Send + Sync>,
}

/// The state of the running discovery task.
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
        self.update_dialled_addresses(&mut progress);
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
                    // The replica has disconnected in the meantime.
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
                    // Some events were missed, so treat all connected peers as new. Missed refusals
                    // do not matter, because those peers will be refused again.
                    Err(RecvError::Lagged(_)) => self.met(&self.swarm.connected(), &mut schedule, &mut progress),
                    Err(RecvError::Closed) => return None,
                },
                Some(end) = pulls.join_next() => match end {
                    Ok((node, news)) => {
                        schedule.done(node);
                        self.on_records_fetched(news, &mut schedule, &mut progress);
                    }
                    // These tasks are never aborted, so the error is a panic.
                    Err(error) => std::panic::resume_unwind(error.into_panic()),
                },
                Some(end) = looks.join_next() => {
                    if end.unwrap_or(false) {
                        (self.announce)();
                        self.update_dialled_addresses(&mut progress);
                    }
                }
                () = tokio::time::sleep_until(schedule.wake().into()) => {}
            }
        }
    }

    /// Schedules a request to each of these newly connected peers that is a replica. Other peers
    /// would not answer.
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

    /// Returns the triangles whose address records to request from `node`.
    ///
    /// Every replica is asked about its own shard. Partners and bootnodes are also asked about our
    /// shard, and about the shards of our disconnected partners. If any of these shards is in our
    /// district, the whole district is requested instead.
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

    /// Requests records from one replica. The future returns that replica and the replicas whose
    /// records were new.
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

    /// Handles a finished request. The addresses to dial are updated even if it brought nothing
    /// new, because another request that is still running may have added a record.
    fn on_records_fetched(
        &self,
        news: Vec<NodeId>,
        schedule: &mut Schedule,
        progress: &mut Progress,
    ) {
        self.update_dialled_addresses(progress);
        if news.is_empty() {
            return;
        }
        if news.contains(&self.node) {
            // A peer had an earlier record of ours with a higher sequence number, signed while our
            // clock was fast. Sign a new record to replace it.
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
    fn update_dialled_addresses(&self, progress: &mut Progress) {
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
        // Stop dialling peer ids that no record mentions any more. A peer that has proven to be a
        // replica stays connected regardless.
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
        let knows_other_peers =
            self.fixed.iter().any(|entry| !self.bootnodes.contains(&entry.peer))
                || self.partners.iter().any(|node| self.view.records.of(*node).is_some());
        let are_all_foreign = progress.refused.len() >= self.bootnodes.len();
        (are_all_foreign && !knows_other_peers && !progress.met)
            .then(|| format!("no bootnode belongs to this network: {peer}: {refusal}"))
    }
}

impl Progress {
    /// Returns a pseudorandom number, which is not suitable for secrets.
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
        // A record for our seat under another peer id comes from an earlier identity of this
        // replica, or from a running node that has our key. Dial it to find out which.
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
    let answer =
        swarm.request(peer, body, REQUEST_TIMEOUT).await.map_err(|error| error.to_string())?;
    let records: Vec<String> =
        serde_json::from_slice(&answer).map_err(|error| error.to_string())?;
    if records.len() > PAGE_MAX {
        Err(format!("a page of {} records", records.len()))
    } else {
        Ok(records)
    }
}

/// Adds a page of records, and returns the last replica on it. An invalid record aborts the page,
/// because its sender has failed to verify it.
///
/// A record whose addresses this node cannot use may be useful elsewhere, so it is only skipped.
/// Aborting would hide all later records.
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
