//! Opens temporary connections to other shards, so that clients' requests can be forwarded there. A
//! node is permanently connected only to its [partners](smt_consensus::topology). That is enough
//! for credits, which travel from partner to partner, but a client's request goes directly to its
//! shard.
//!
//! A *visit* is such a temporary connection to a shard. It first dials one replica, and then the
//! whole committee if that replica does not answer. The addresses come from the address book and
//! from [address records](super::record::AddressRecord).
//!
//! If no replica answers, the visit searches for newer records. Every replica knows the records of
//! its adjacent shards. So the search walks towards the target from shard to shard, which takes at
//! most seven hops.
//!
//! A replica has a partner in every shard of its own [district](smt_consensus::routes). It visits
//! such a shard only if a request needs another replica there.

use super::discovery::fetch;
use super::{Names, NetworkView};
use smt_consensus::topology::{adjacent, distance, district};
use smt_gossip::{PeerId, SwarmHandle};
use smt_types::ShardAddress;
use smt_types::message::NodeId;
use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use tokio::sync::Semaphore;
use tracing::debug;

/// Maximum number of shards visited at a time. A further visit ends the least recently used one.
const VISITS_MAX: usize = 1_024;
const SEARCHES_MAX: usize = 64;
/// A visit ends when it has not been used for this long. No forwarded request takes longer.
const IDLE_TIMEOUT: Duration = Duration::from_secs(120);
const SEARCH_INTERVAL: Duration = Duration::from_secs(10);
/// How long to wait for a dialled replica before trying others.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
/// How long requests wait for a search, counted from its start.
const SEARCH_WAIT_MAX: Duration = Duration::from_secs(4);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// A node's visits.
pub struct Visits {
    node: NodeId,
    swarm: SwarmHandle,
    view: Arc<NetworkView>,
    searches: Semaphore,
    shards: Mutex<BTreeMap<ShardAddress, Visit>>,
}

struct Visit {
    used: Instant,
    searched: Option<Instant>,
    names: Arc<Names>,
    /// The replicas that the visit has dialled, to be disconnected when it ends.
    dialled: BTreeMap<NodeId, PeerId>,
}

impl Visits {
    pub(crate) fn new(node: NodeId, swarm: SwarmHandle, view: Arc<NetworkView>) -> Arc<Visits> {
        let searches = Semaphore::new(SEARCHES_MAX);
        Arc::new(Visits { node, swarm, view, searches, shards: Mutex::default() })
    }

    /// Dials `shard` if it is outside our district, and waits up to a few seconds until one of its
    /// replicas is connected. If necessary, it starts a search for the shard's addresses.
    pub async fn reach(self: &Arc<Self>, shard: ShardAddress) {
        if self.is_in_district(shard) {
            return;
        }
        let Some(counterpart) = self.counterpart(shard) else { return };
        self.dial(counterpart);
        if let Some(since) = self.search_if_unreached(shard) {
            self.wait(shard, SEARCH_WAIT_MAX.saturating_sub(since.elapsed())).await;
        }
    }

    /// Dials `node` as an additional replica of its shard, unless this node keeps a permanent
    /// connection to it. This is needed when the usual replica has failed, or when a read needs
    /// answers from a quorum.
    ///
    /// It waits for the connection only on the first attempt, and only if another replica of the
    /// shard is connected. That keeps dead replicas from slowing requests down.
    pub async fn reach_another(&self, node: NodeId) {
        let is_partner =
            || self.node.is_follower() || self.view.network.partners(self.node).contains(&node);
        if !(self.is_in_district(node.shard) && is_partner()) {
            self.reach_replica(node).await;
        }
    }

    /// Dials `node` like [`Self::reach_another`], but also if this node is a follower in the same
    /// district. A follower needs this because it stays connected to only half of the replicas of
    /// another shard there.
    pub async fn reach_replica(&self, node: NodeId) {
        if node.shard == self.node.shard {
            return;
        }
        let is_new = self.with_visit(node.shard, |visit| !visit.dialled.contains_key(&node));
        if self.dial(node).is_some() && is_new && self.connected(node.shard).is_some() {
            wait_until(CONNECT_TIMEOUT, || self.connected_peer(node).is_some()).await;
        }
    }

    /// Returns the peer id of the replica `node` if that replica is connected.
    #[must_use]
    pub fn connected_peer(&self, node: NodeId) -> Option<PeerId> {
        self.view.peer_book.peer(node).filter(|peer| self.swarm.version(peer).is_some())
    }

    pub(crate) async fn run(self: Arc<Self>) {
        loop {
            tokio::time::sleep(SEARCH_INTERVAL).await;
            self.end_where(&mut self.shards(), |visit| visit.used.elapsed() >= IDLE_TIMEOUT);
            if district(self.node.shard) == ShardAddress::ROOT {
                continue;
            }
            let partners =
                self.view.network.partners(self.node).into_iter().map(|partner| partner.shard);
            let random = RandomState::new();
            let missing = partners.filter(|shard| self.connected(*shard).is_none());
            if let Some(shard) = missing.min_by_key(|shard| random.hash_one(shard)) {
                self.walk_to(shard).await;
            }
        }
    }

    fn is_in_district(&self, shard: ShardAddress) -> bool {
        district(shard) == district(self.node.shard)
    }

    /// Locks the table of visits. Poisoning is ignored, because each change is complete before the
    /// lock is released.
    fn shards(&self) -> MutexGuard<'_, BTreeMap<ShardAddress, Visit>> {
        self.shards.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn with_visit<T>(&self, shard: ShardAddress, change: impl FnOnce(&mut Visit) -> T) -> T {
        let mut shards = self.shards();
        if shards.len() >= VISITS_MAX && !shards.contains_key(&shard) {
            let oldest = shards.values().map(|visit| visit.used).min();
            self.end_where(&mut shards, |visit| Some(visit.used) == oldest);
        }
        let used = Instant::now();
        let visit = shards.entry(shard).or_insert_with(|| {
            let listed = self
                .view
                .network
                .seats(shard)
                .filter_map(|seat| self.view.about.addresses.get(&seat));
            let names = Arc::new(Names::new(listed.map(|entry| &entry.addr)));
            Visit { used, searched: None, names, dialled: BTreeMap::new() }
        });
        visit.used = used;
        change(visit)
    }

    fn end_where(
        &self,
        shards: &mut BTreeMap<ShardAddress, Visit>,
        is_over: impl Fn(&Visit) -> bool,
    ) {
        shards.retain(|_, visit| {
            let is_over = is_over(visit);
            if is_over {
                visit.dialled.values().for_each(|peer| self.swarm.leave(*peer));
            }
            !is_over
        });
    }

    /// Dials a replica without waiting. Returns its peer id, or `None` if no usable peer id is
    /// known.
    fn dial(&self, node: NodeId) -> Option<PeerId> {
        let (record, listed) = (self.view.records.of(node), self.view.about.addresses.get(&node));
        self.with_visit(node.shard, |visit| {
            let peer = record
                .as_ref()
                .and_then(|record| record.peer())
                .or(listed.map(|entry| entry.peer))?;
            // Never dial ourselves, or a peer id that belongs to another replica, which a false
            // record may claim.
            if node == self.node
                || self.view.peer_book.node(&peer).is_some_and(|owner| owner != node)
            {
                return None;
            }
            let listed = listed.filter(|entry| entry.peer == peer);
            let mut addrs =
                listed.map(|entry| visit.names.multiaddrs(&entry.addr)).unwrap_or_default();
            addrs.extend(record.iter().flat_map(|record| record.multiaddrs()));
            addrs.dedup();
            self.swarm.visit(peer, addrs);
            if let Some(outdated) =
                visit.dialled.insert(node, peer).filter(|before| *before != peer)
            {
                self.swarm.leave(outdated);
            }
            Some(peer)
        })
    }

    /// Returns the replica of `shard` to dial first, which is the one with the same index as this
    /// node, modulo the committee's size.
    fn counterpart(&self, shard: ShardAddress) -> Option<NodeId> {
        let size = self.view.network.committee(shard)?.size();
        self.view.network.seats(shard).nth(usize::from(self.node.replica.0).checked_rem(size)?)
    }

    /// Returns a connected replica of `shard`. The swarm knows a peer's wire version only while
    /// that peer is connected.
    fn connected(&self, shard: ShardAddress) -> Option<(NodeId, PeerId)> {
        self.view
            .peer_book
            .of_shard(shard)
            .into_iter()
            .find(|(_, peer)| self.swarm.version(peer).is_some())
    }

    async fn wait(&self, shard: ShardAddress, timeout: Duration) {
        wait_until(timeout, || self.connected(shard).is_some()).await;
    }

    fn search_if_unreached(self: &Arc<Self>, shard: ShardAddress) -> Option<Instant> {
        if self.connected(shard).is_some() {
            return None;
        }
        self.with_visit(shard, |visit| {
            if visit.searched.is_none_or(|since| since.elapsed() >= SEARCH_INTERVAL) {
                visit.searched = Some(Instant::now());
                let visits = self.clone();
                tokio::spawn(async move {
                    tokio::time::timeout(SEARCH_INTERVAL, visits.search(shard)).await
                });
            }
            visit.searched
        })
    }

    async fn search(&self, shard: ShardAddress) {
        let _permit = self.searches.acquire().await;
        if self.connect(shard).await.is_none() && self.walk_to(shard).await.is_none() {
            debug!(node = %self.node, %shard, "no replica of a distant shard can be reached");
        }
    }

    async fn connect(&self, shard: ShardAddress) -> Option<(NodeId, PeerId)> {
        self.with_visit(shard, |visit| visit.names.clone()).look_up().await;
        for seats in [vec![self.counterpart(shard)?], self.view.network.seats(shard).collect()] {
            if self.connected(shard).is_none()
                && seats.into_iter().filter_map(|seat| self.dial(seat)).count() > 0
            {
                self.wait(shard, CONNECT_TIMEOUT).await;
            }
        }
        self.connected(shard)
    }

    /// Connects to `target` by walking through ever nearer shards and requesting address records at
    /// each. Returns `None` if a shard on the way cannot be reached. Every walk picks a random
    /// route, so a dead or Byzantine replica cannot block every attempt.
    async fn walk_to(&self, target: ShardAddress) -> Option<()> {
        let random = RandomState::new();
        let connected = self.view.peer_book.among(self.swarm.connected());
        // The guide is the replica that we ask for address records next. Prefer one from another
        // shard at first, because our own committee knows only the same shards as we do.
        let order =
            |(node, _): &(NodeId, PeerId)| (node.shard == self.node.shard, random.hash_one(node));
        let (mut guide, mut peer) = connected.into_iter().min_by_key(order)?;
        while guide.shard != target {
            let is_known = !self.fetch(peer, target).await.is_empty();
            let nearer = adjacent(guide.shard)
                .min_by_key(|shard| (distance(*shard, target), random.hash_one(shard)))?;
            let next = if is_known { target } else { nearer };
            if next != target {
                self.fetch(peer, next).await;
            }
            (guide, peer) = self.connect(next).await?;
        }
        Some(())
    }

    async fn fetch(&self, peer: PeerId, shard: ShardAddress) -> Vec<NodeId> {
        fetch(self.node, &self.swarm, &self.view.records, peer, shard).await
    }
}

async fn wait_until(timeout: Duration, is_done: impl Fn() -> bool) {
    let since = Instant::now();
    while !is_done() && since.elapsed() < timeout {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
