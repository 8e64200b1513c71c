//! Finds the other replicas. This task requests [address records](super::record::AddressRecord)
//! from connected replicas, and tells the swarm to dial the addresses of this node's
//! [partners](smt_consensus::topology).
//!
//! A node does not need the records of the whole network. It requests those of its
//! [district](smt_consensus::routes) and of its partners' shards, and it asks each connected
//! replica about that replica's own shard. [`super::visits`] finds all other records when they are
//! needed.
//!
//! Records are sent only on request. A node that is new or has moved first connects to its
//! [bootnodes](Discovery::bootnodes). It then connects to each partner that it learns of. All these
//! replicas request records from the node in turn, and that is how the node's own record spreads.
//!
//! | when | who is asked |
//! | --- | --- |
//! | a replica connects | that replica |
//! | a partner is missing, or has new keys | a random replica, after half a second, and then at growing intervals of up to 15 s |
//! | no partner is missing | a random replica, every minute |
//!
//! A partner is *missing* if it is not connected and no new record of it has arrived since this
//! node started. A record from before the start does not count, because it could be out of date.
//!
//! `schedule` decides when to send a request, and `advertised` decides where to dial.

use super::advertised::{self, Advertisement};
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

const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// Maximum number of pages of records fetched for one triangle. It is enough for a district of 27
/// committees with 27 replicas each.
const PAGES_MAX: usize = 27 * 27 / PAGE_MAX + 1;

/// A request for one page of address records.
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
    /// The directory in which the records are saved.
    pub dir: PathBuf,
    /// The replicas to stay connected to.
    pub partners: BTreeSet<NodeId>,
    /// The configured peers, which are dialled regardless of records: the bootnodes, and peers from
    /// the address book.
    pub fixed: Vec<PeerAddr>,
    /// The resolved host names of the fixed peers and of this node.
    pub names: Arc<Names>,
    /// The *bootnodes*, which are ordinary replicas whose addresses the operator has configured.
    /// Discovery fails if all of them belong to another network.
    pub bootnodes: BTreeSet<PeerId>,
    /// Signs a new record of this replica's addresses.
    pub announce: Box<dyn Fn() + Send + Sync>,
    /// Connection events.
    pub contacts: Receiver<Contact>,
    /// Called when a peer has proven that it holds this replica's consensus key, which means that
    /// two nodes are running with one key.
    pub doubled: Box<dyn Fn() + Send + Sync>,
}

#[derive(Default)]
struct Progress {
    dialled: BTreeMap<PeerId, Vec<Multiaddr>>,
    /// Replicas whose records have arrived since the start.
    found: BTreeSet<NodeId>,
    refused: BTreeMap<PeerId, HandshakeError>,
    has_connected: bool,
    random: RandomState,
    draws: u64,
}

impl Discovery {
    /// Starts the task, which normally runs until the replica shuts down and then returns `None`.
    /// If all bootnodes belong to other networks, it exits early with an error message.
    pub fn spawn(self) -> JoinHandle<Option<String>> {
        tokio::spawn(self.run())
    }

    async fn run(mut self) -> Option<String> {
        let mut progress = Progress::default();
        let mut schedule = Schedule::new(Instant::now(), progress.random());
        let mut pulls: JoinSet<(NodeId, Vec<NodeId>)> = JoinSet::new();
        let mut lookups: JoinSet<bool> = JoinSet::new();
        self.update_dialled_addresses(&mut progress);
        loop {
            let now = Instant::now();
            let random = progress.random();
            if schedule.poll_random_request(now, random, || self.is_settled(&progress)) {
                if let Some(node) = self.random_replica(&mut progress) {
                    schedule.enqueue(node);
                }
                if lookups.is_empty() {
                    lookups.spawn(self.names.clone().look_up());
                }
            }
            if schedule.poll_save(now) {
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
                    None => schedule.done(node),
                }
            }
            tokio::select! {
                contact = self.contacts.recv() => match contact {
                    Ok(Contact::Met(peer)) =>
                        self.on_connected(&[peer], &mut schedule, &mut progress),
                    Ok(Contact::Refused(peer, refusal)) => {
                        if let Some(why) = self.on_refused(peer, refusal, &mut progress) {
                            return Some(why);
                        }
                    }
                    // The seat has new keys, so its record is invalid. Ask for a new one soon.
                    Ok(Contact::Replaced(node)) => {
                        progress.found.remove(&node);
                        schedule.reset_backoff(Instant::now(), progress.random());
                    }
                    // Some events were missed, so treat all connected peers as new. Missed refusals
                    // do not matter, because those peers will be refused again.
                    Err(RecvError::Lagged(_)) => {
                        self.on_connected(&self.swarm.connected(), &mut schedule, &mut progress)
                    }
                    Err(RecvError::Closed) => return None,
                },
                Some(end) = pulls.join_next() => match end {
                    Ok((node, updated)) => {
                        schedule.done(node);
                        self.on_records_fetched(updated, &mut schedule, &mut progress);
                    }
                    // These tasks are never aborted, so the error is a panic.
                    Err(error) => std::panic::resume_unwind(error.into_panic()),
                },
                Some(end) = lookups.join_next() => {
                    // A lookup returns `true` if a host name's addresses have changed.
                    if end.unwrap_or(false) {
                        (self.announce)();
                        self.update_dialled_addresses(&mut progress);
                    }
                }
                () = tokio::time::sleep_until(schedule.next_deadline().into()) => {}
            }
        }
    }

    /// Schedules a request to each of these newly connected peers that is a replica. Other peers
    /// would not answer.
    fn on_connected(&self, peers: &[PeerId], schedule: &mut Schedule, progress: &mut Progress) {
        for node in peers.iter().filter_map(|peer| self.view.peer_book.node(peer)) {
            progress.has_connected = true;
            schedule.on_connected(node, Instant::now(), progress.random());
        }
    }

    fn is_settled(&self, progress: &Progress) -> bool {
        let connected = self.swarm.connected();
        self.partners.iter().all(|node| {
            progress.found.contains(node)
                || self.view.peer_book.peer(*node).is_some_and(|peer| connected.contains(&peer))
        })
    }

    fn random_replica(&self, progress: &mut Progress) -> Option<NodeId> {
        let connected = self.swarm.connected();
        let replicas: Vec<NodeId> =
            connected.iter().filter_map(|peer| self.view.peer_book.node(peer)).collect();
        let draw = usize::try_from(progress.draw() >> 32).unwrap_or_default();
        replicas.get(draw.checked_rem(replicas.len())?).copied()
    }

    /// Returns the triangles whose address records to request from `node`.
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
            let mut updated = Vec::new();
            for triangle in triangles {
                updated.extend(fetch(me, &swarm, &records, peer, triangle).await);
            }
            (node, updated)
        }
    }

    /// Handles a finished request, which has brought new records for the replicas in `updated`. The
    /// addresses to dial are refreshed even if that list is empty, because another request that is
    /// still running could have added a record.
    fn on_records_fetched(
        &self,
        updated: Vec<NodeId>,
        schedule: &mut Schedule,
        progress: &mut Progress,
    ) {
        self.update_dialled_addresses(progress);
        if updated.is_empty() {
            return;
        }
        if updated.contains(&self.node) {
            // A peer had an earlier record of ours with a higher sequence number, signed while our
            // clock was fast. Sign a new record to replace it.
            (self.announce)();
        }
        progress.found.extend(updated);
        schedule.schedule_save(Instant::now());
    }

    /// Saves the records for the next start. A failure is only logged, because the file is a cache.
    async fn save(&self) {
        let (records, dir) = (self.view.records.clone(), self.dir.clone());
        if let Ok(Err(error)) = tokio::task::spawn_blocking(move || records.save(&dir)).await {
            warn!(%error, "cannot store address records");
        }
    }

    fn update_dialled_addresses(&self, progress: &mut Progress) {
        let peer_book = &self.view.peer_book;
        let advertisement = |node: &NodeId| {
            let record = self.view.records.of(*node)?;
            let peer = record.peer()?;
            Some(Advertisement {
                is_proven: peer_book.node(&peer) == Some(*node),
                peer,
                addrs: record.multiaddrs(),
            })
        };
        let advertisements: Vec<Advertisement> =
            self.partners.iter().filter_map(advertisement).collect();
        let at = |entry: &PeerAddr| {
            let peer = entry.peer;
            self.names.multiaddrs(&entry.addr).into_iter().map(move |addr| PeerAddr { peer, addr })
        };
        let fixed: Vec<PeerAddr> = self.fixed.iter().flat_map(at).collect();
        let mut wanted = advertised::addresses(&fixed, &advertisements);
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

    /// Handles a failed handshake, and calls `doubled` if the peer holds our consensus key. Returns
    /// an error message if discovery should give up. It should if every bootnode has another
    /// network or an incompatible version, and no other peer is known or has ever connected.
    fn on_refused(
        &self,
        peer: PeerId,
        refusal: HandshakeError,
        progress: &mut Progress,
    ) -> Option<String> {
        if handshake::is_duplicate_key(&refusal) {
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
        (are_all_foreign && !knows_other_peers && !progress.has_connected)
            .then(|| format!("no bootnode belongs to this network: {peer}: {refusal}"))
    }
}

impl Progress {
    fn draw(&mut self) -> u64 {
        self.draws = self.draws.wrapping_add(1);
        self.random.hash_one(self.draws)
    }

    fn random(&mut self) -> u8 {
        u8::try_from(self.draw() & 0xff).unwrap_or_default()
    }
}

/// Fetches the records of `triangle` from `peer`, and returns the replicas whose records were new.
pub(super) async fn fetch(
    me: NodeId,
    swarm: &SwarmHandle,
    records: &Records,
    peer: PeerId,
    triangle: ShardAddress,
) -> Vec<NodeId> {
    let (mut after, mut updated) = (None, Vec::new());
    for _ in 0..PAGES_MAX {
        let page = match request_page(swarm, peer, &Ask::new(triangle, after)).await {
            Ok(page) => page,
            Err(why) => {
                debug!(%peer, why, "no address records");
                break;
            }
        };
        let last = add_page(records, peer, &page, &mut updated);
        // A record for our seat with another peer id has two possible causes. Either this replica
        // used that peer id earlier, or a second node is running with our consensus key. Dial the
        // peer, so that the handshake detects a second node.
        let rival =
            |text: &String| records.rival_record(me, swarm.local_peer(), &hex::decode(text).ok()?);
        for record in page.iter().filter_map(rival) {
            if let Some(other) = record.peer() {
                swarm.set_peer(other, record.multiaddrs());
            }
        }
        if page.len() < PAGE_MAX || last <= after {
            break;
        }
        after = last;
    }
    updated
}

async fn request_page(swarm: &SwarmHandle, peer: PeerId, ask: &Ask) -> Result<Vec<String>, String> {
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

/// Verifies and adds a page of records. Returns the last replica on the page, after which the next
/// page begins, or `None` if the page is empty or has an invalid record.
///
/// An invalid record aborts the page, because the sender should have verified it. But an honest
/// peer can send a record whose addresses we cannot dial, or whose key has been replaced. Such a
/// record is only skipped, because aborting would hide all later records.
fn add_page(
    records: &Records,
    peer: PeerId,
    page: &[String],
    updated: &mut Vec<NodeId>,
) -> Option<NodeId> {
    let mut last = None;
    for text in page {
        let Ok(bytes) = hex::decode(text) else { return None };
        let signed = SignedRecord::from_bytes(&bytes, RECORD_BYTES_MAX).map_err(RecordError::from);
        let node = signed.as_ref().map(|signed| signed.record.node).ok();
        match signed.and_then(|signed| records.take(signed)) {
            Ok(Some(record)) => {
                info!(
                    replica = %record.node,
                    sequence = record.sequence,
                    "found through an address record"
                );
                updated.push(record.node);
            }
            // We already have this record, or a newer one.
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
