//! Polls replicas on behalf of a follower, which receives no broadcasts.
//!
//! A follower runs a replica's core but sends only its queries, each as a request to one replica. The answers are messages, which are
//! verified and handled as usual. The follower polls for new cuts twice per epoch. If its replica falls short of the shard's pace, it
//! switches to the next one, because that replica may be cut off or lying.

use crate::handle::ReplicaHandle;
use crate::ingress;
use crate::job::Taken;
use crate::peers::PeerBook;
use crate::sync::{Answer, Ask};
use smt_types::message::{self, NodeId};
use smt_types::{Canonical as _, Epoch};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tracing::debug;

/// Maximum number of waiting queries. The core repeats what it still needs.
pub(crate) const WAITING_MAX: usize = 64;

/// Maximum number of concurrent requests.
const ASKED_MAX: usize = 8;

/// Time limit for an answer.
const PATIENCE: Duration = Duration::from_secs(5);

/// Cuts that a replica may fall short of the shard's pace before the next one is asked for news.
const SHORTFALL_MAX: u64 = 2;

/// Sends a follower's queries.
pub(crate) struct Follower {
    pub(crate) handle: Arc<ReplicaHandle>,
    pub(crate) peer_book: Arc<PeerBook>,
    /// The core's queries.
    pub(crate) asks: mpsc::Receiver<(NodeId, message::Ask)>,
    /// Time between two requests for news.
    pub(crate) pace: Duration,
}

impl Follower {
    /// Runs until the follower's core ends.
    pub(crate) async fn run(mut self) {
        let mut pace = tokio::time::interval(self.pace);
        pace.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        // Running requests by their bytes, so that none is sent twice.
        let mut asked: BTreeSet<Vec<u8>> = BTreeSet::new();
        let mut answers: JoinSet<(Vec<u8>, bool)> = JoinSet::new();
        let (mut source, mut newest, mut since) = (self.handle.node(), Epoch(0), Instant::now());
        loop {
            let (to, ask) = tokio::select! {
                next = self.asks.recv(), if asked.len() < ASKED_MAX => match next {
                    Some((to, ask)) => (to, Ask::Follow(ask)),
                    None => return,
                },
                Some(answer) = answers.join_next() => {
                    let Ok((bytes, goes_on)) = answer else { continue };
                    asked.remove(&bytes);
                    if !goes_on {
                        return;
                    }
                    continue;
                }
                _ = pace.tick() => {
                    let decided = Epoch(self.handle.status().epoch);
                    let ask = Ask::Follow(message::Ask::Headers(Epoch(decided.0.saturating_add(1))));
                    let due = since.elapsed().as_micros().checked_div(self.pace.saturating_mul(2).as_micros());
                    let due = newest.0.saturating_add(due.and_then(|due| u64::try_from(due).ok()).unwrap_or(0));
                    let is_slow = due >= decided.0.saturating_add(SHORTFALL_MAX) && !asked.contains(&ask.to_bytes());
                    if is_slow {
                        source.replica.0 = source.replica.0.wrapping_add(1);
                    }
                    if is_slow || decided.0 > due {
                        (newest, since) = (decided, Instant::now());
                    }
                    (source, ask)
                }
            };
            // Any replica has the same answer, except for its time.
            let bytes = if matches!(ask, Ask::Follow(message::Ask::Time(_))) { to.to_bytes() } else { ask.to_bytes() };
            if asked.contains(&bytes) {
                continue;
            }
            let Some(node) = self.connected_replica(to) else { continue };
            asked.insert(bytes.clone());
            let (handle, peer_book) = (self.handle.clone(), self.peer_book.clone());
            answers.spawn(async move { (bytes, request(&handle, &peer_book, node, &ask).await) });
        }
    }

    /// The requested replica, or another connected one of its shard.
    fn connected_replica(&self, to: NodeId) -> Option<NodeId> {
        let connected = self.handle.swarm().connected();
        let mut here: Vec<NodeId> = connected.iter().filter_map(|peer| self.peer_book.node(peer)).collect();
        here.retain(|node| node.shard == to.shard);
        here.sort_unstable();
        let index = usize::from(to.replica.0).checked_rem(here.len())?;
        if here.contains(&to) { Some(to) } else { here.get(index).copied() }
    }
}

/// Sends a request and handles the answer. Returns `false` if the core has ended.
async fn request(handle: &ReplicaHandle, peer_book: &PeerBook, node: NodeId, ask: &Ask) -> bool {
    let Some(peer) = peer_book.peer(node) else { return true };
    let answer = match handle.swarm().request(peer, ask.encode(), PATIENCE).await {
        Ok(answer) => Answer::decode(&answer).map_err(|error| error.to_string()),
        Err(error) => Err(error.to_string()),
    };
    match answer {
        Ok(Answer::Messages(messages)) => {
            // A cut has hundreds of small batches. One by one, each would cost a check of its own and a commit.
            let mut messages = messages.into_iter().map(|message| (node, message)).peekable();
            while messages.peek().is_some() {
                let group = messages.by_ref().take(ingress::GROUP_MAX).collect();
                let Some(taken) = ingress::take_all(handle, group).await else { return false };
                for _ in taken.into_iter().filter(|taken| *taken == Taken::Refused) {
                    ingress::blame(handle, peer_book, node, peer);
                }
            }
        }
        Ok(_) => debug!(%node, "an answer to another question"),
        Err(error) => debug!(%node, error, "no answer"),
    }
    true
}
