//! Sends the requests of a follower's core, which has no other way to reach replicas.
//!
//! Cuts come from the [`stream`](crate::stream). The core requests the rest: the time, the headers of other shards, and whatever the stream's
//! source has left out. The answers are messages, which are verified and handled as usual.

use crate::handle::ReplicaHandle;
use crate::ingress;
use crate::job::Taken;
use crate::peers::PeerBook;
use crate::sync::{Answer, Ask};
use smt_gossip::RequestError;
use smt_types::Canonical as _;
use smt_types::message::{self, NodeId};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::{Semaphore, mpsc};
use tokio::task::JoinSet;
use tracing::debug;

/// Maximum number of waiting queries. The core repeats what it still needs.
pub(crate) const WAITING_MAX: usize = 256;

/// How long a query waits for its turn at a replica. After that it is probably obsolete, and would only delay others.
const WAITING_PATIENCE: Duration = Duration::from_secs(2);

/// Maximum number of concurrent requests to one replica. It accepts six requests of a follower at a time. Forwarded calls take two, and the
/// stream of cuts and the archive one each.
const ASKED_OF_EACH_MAX: usize = 2;

/// Time limit for an answer.
const PATIENCE: Duration = Duration::from_secs(5);

/// For so long, other replicas get the queries of one that has not answered in time.
const SHUNNED: Duration = Duration::from_secs(30);

/// How long a query tries again while other requests take the room at its replica.
const BUSY_PATIENCE: Duration = Duration::from_millis(50);

/// Sends a follower's queries.
pub(crate) struct Follower {
    pub(crate) handle: Arc<ReplicaHandle>,
    pub(crate) peer_book: Arc<PeerBook>,
    /// The core's queries.
    pub(crate) asks: mpsc::Receiver<(NodeId, message::Ask)>,
}

impl Follower {
    /// Runs until the follower's core ends.
    pub(crate) async fn run(mut self) {
        // The open queries by their bytes, so that none is sent twice.
        let (mut open, mut answers) = (BTreeSet::new(), JoinSet::new());
        let (mut turns, mut silent) = (BTreeMap::new(), BTreeMap::new());
        loop {
            let (to, ask) = tokio::select! {
                next = self.asks.recv() => match next {
                    Some(next) => next,
                    None => return,
                },
                Some(Ok((key, node, outcome))) = answers.join_next() => {
                    open.remove(&key);
                    match outcome {
                        Outcome::Done => {}
                        Outcome::TimedOut => drop(silent.insert(node, Instant::now())),
                        Outcome::CoreEnded => return,
                    }
                    continue;
                }
            };
            silent.retain(|_, since| since.elapsed() < SHUNNED);
            let Some(node) = self.connected_replica(to, &silent) else { continue };
            // Any replica has the same answer, except for its time.
            let key = if matches!(ask, message::Ask::Time(_)) { node.to_bytes() } else { ask.to_bytes() };
            if open.len() >= WAITING_MAX || !open.insert(key.clone()) {
                continue;
            }
            let turn = turns.entry(node).or_insert_with(|| Arc::new(Semaphore::new(ASKED_OF_EACH_MAX))).clone();
            let (handle, peer_book) = (self.handle.clone(), self.peer_book.clone());
            answers.spawn(async move {
                let outcome = match tokio::time::timeout(WAITING_PATIENCE, turn.acquire()).await {
                    Ok(_turn) => request(&handle, &peer_book, node, &Ask::Follow(ask)).await,
                    Err(_) => Outcome::Done,
                };
                (key, node, outcome)
            });
        }
    }

    /// The requested replica, or another connected one of its shard. One that is `silent` is chosen only if all are.
    fn connected_replica(&self, to: NodeId, silent: &BTreeMap<NodeId, Instant>) -> Option<NodeId> {
        let connected = self.handle.swarm().connected();
        let mut here: Vec<NodeId> = connected.iter().filter_map(|peer| self.peer_book.node(peer)).collect();
        here.retain(|node| node.shard == to.shard);
        if !here.iter().all(|node| silent.contains_key(node)) {
            here.retain(|node| !silent.contains_key(node));
        }
        here.sort_unstable();
        let index = usize::from(to.replica.0).checked_rem(here.len())?;
        if here.contains(&to) { Some(to) } else { here.get(index).copied() }
    }
}

/// How a request has ended.
enum Outcome {
    Done,
    TimedOut,
    CoreEnded,
}

/// Sends a request and handles the answer.
async fn request(handle: &ReplicaHandle, peer_book: &PeerBook, node: NodeId, ask: &Ask) -> Outcome {
    let Some(peer) = peer_book.peer(node) else { return Outcome::Done };
    let answer = match handle.swarm().request_when_free(peer, ask.encode(), BUSY_PATIENCE, PATIENCE).await {
        Ok(answer) => Answer::decode(&answer).map_err(|error| error.to_string()),
        Err(RequestError::Timeout) => {
            debug!(%node, "no answer in time");
            return Outcome::TimedOut;
        }
        Err(error) => Err(error.to_string()),
    };
    match answer {
        Ok(Answer::Messages(messages)) => {
            // One by one, each message would cost a check of its own and a commit.
            let mut messages = messages.into_iter().map(|message| (node, message)).peekable();
            while messages.peek().is_some() {
                let group = messages.by_ref().take(ingress::GROUP_MAX).collect();
                let Some(taken) = ingress::take_all(handle, group).await else { return Outcome::CoreEnded };
                for _ in taken.into_iter().filter(|taken| *taken == Taken::Refused) {
                    ingress::blame(handle, peer_book, node, peer);
                }
            }
        }
        Ok(_) => debug!(%node, "an answer to another question"),
        Err(error) => debug!(%node, error, "no answer"),
    }
    Outcome::Done
}
