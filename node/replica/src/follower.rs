//! Sends the requests of a follower's core, which has no other way to reach replicas.
//!
//! Cuts come from the [`stream`](crate::stream). The core requests the rest: the time, the headers
//! of other shards, and whatever the stream's source has left out. The answers are messages, which
//! are verified and handled as usual.

use crate::handle::ReplicaHandle;
use crate::ingress;
use crate::job::Taken;
use crate::peers::PeerBook;
use crate::sync::{Answer, Ask};
use smt_gossip::RequestError;
use smt_types::Canonical as _;
use smt_types::message::{self, NodeId};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tracing::debug;

/// Maximum number of waiting queries. The core repeats what it still needs.
pub(crate) const WAITING_MAX: usize = 256;

/// How long a query waits unless the core repeats it. After that it is probably obsolete, and would
/// only delay others.
const WAITING_PATIENCE: Duration = Duration::from_secs(2);

/// Maximum number of concurrent requests.
const ASKED_MAX: usize = 8;

/// The same for one replica. It accepts six requests of a follower at a time. Forwarded calls take
/// two, and the stream of cuts and the archive one each.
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
        let mut queries = Queries::default();
        let (mut answers, mut silent) = (JoinSet::new(), BTreeMap::new());
        loop {
            while let Some((key, node, ask)) = queries.start_next(Instant::now()) {
                let (handle, peer_book) = (self.handle.clone(), self.peer_book.clone());
                answers.spawn(async move { (key, request(&handle, &peer_book, node, &ask).await) });
            }
            let (to, ask) = tokio::select! {
                next = self.asks.recv() => match next {
                    Some((to, ask)) => (to, Ask::Follow(ask)),
                    None => return,
                },
                Some(answer) = answers.join_next() => {
                    let Ok((key, outcome)) = answer else { continue };
                    let node = queries.running.remove(&key);
                    match outcome {
                        Outcome::Done => {}
                        Outcome::TimedOut => silent.extend(node.map(|node| (node, Instant::now()))),
                        Outcome::CoreEnded => return,
                    }
                    continue;
                }
            };
            silent.retain(|_, since| since.elapsed() < SHUNNED);
            if let Some(node) = self.connected_replica(to, &silent) {
                queries.add(Instant::now(), node, ask);
            }
        }
    }

    /// The requested replica, or another connected one of its shard. One that is `silent` is chosen
    /// only if all are.
    fn connected_replica(&self, to: NodeId, silent: &BTreeMap<NodeId, Instant>) -> Option<NodeId> {
        let connected = self.handle.swarm().connected();
        let mut here: Vec<NodeId> =
            connected.iter().filter_map(|peer| self.peer_book.node(peer)).collect();
        here.retain(|node| node.shard == to.shard);
        if !here.iter().all(|node| silent.contains_key(node)) {
            here.retain(|node| !silent.contains_key(node));
        }
        here.sort_unstable();
        let index = usize::from(to.replica.0).checked_rem(here.len())?;
        if here.contains(&to) { Some(to) } else { here.get(index).copied() }
    }
}

/// Queries by their bytes, so that none is sent twice. The core makes many at once, but only two go
/// to a replica at a time.
#[derive(Default)]
struct Queries {
    waiting: BTreeMap<Vec<u8>, (Instant, NodeId, Ask)>,
    running: BTreeMap<Vec<u8>, NodeId>,
}

impl Queries {
    /// A query that is already waiting moves to `node`, so a replica that hangs cannot hold it up.
    fn add(&mut self, now: Instant, node: NodeId, ask: Ask) {
        // Any replica has the same answer, except for its time.
        let key = if matches!(ask, Ask::Follow(message::Ask::Time(_))) {
            node.to_bytes()
        } else {
            ask.to_bytes()
        };
        if self.running.contains_key(&key) {
            return;
        }
        // The newest query always gets a place, because older ones may all wait for one replica.
        if self.waiting.len() >= WAITING_MAX && !self.waiting.contains_key(&key) {
            self.waiting.pop_last();
        }
        self.waiting.insert(key, (now, node, ask));
    }

    /// Takes a waiting query whose replica has room, and counts it as running.
    fn start_next(&mut self, now: Instant) -> Option<(Vec<u8>, NodeId, Ask)> {
        if self.running.len() >= ASKED_MAX {
            return None;
        }
        self.waiting
            .retain(|_, (since, ..)| now.saturating_duration_since(*since) < WAITING_PATIENCE);
        let has_room = |node: NodeId| {
            self.running.values().filter(|other| **other == node).count() < ASKED_OF_EACH_MAX
        };
        let (key, (_, node, ask)) =
            self.waiting.extract_if(.., |_, (_, node, _)| has_room(*node)).next()?;
        self.running.insert(key.clone(), node);
        Some((key, node, ask))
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
    let answer =
        match handle.swarm().request_when_free(peer, ask.encode(), BUSY_PATIENCE, PATIENCE).await {
            Ok(answer) => Answer::decode(&answer).map_err(|error| error.to_string()),
            Err(RequestError::Timeout) => {
                debug!(%node, "no answer in time");
                return Outcome::TimedOut;
            }
            Err(error) => Err(error.to_string()),
        };
    match answer {
        Ok(Answer::Messages(messages)) => {
            // A cut has hundreds of small batches. One by one, each would cost a check of its own
            // and a commit.
            let mut messages = messages.into_iter().map(|message| (node, message)).peekable();
            while messages.peek().is_some() {
                let group = messages.by_ref().take(ingress::GROUP_MAX).collect();
                let Some(taken) = ingress::take_all(handle, group).await else {
                    return Outcome::CoreEnded;
                };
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

#[cfg(test)]
mod tests {
    use super::*;
    use smt_types::Epoch;
    use smt_types::{ReplicaIndex, ShardAddress};
    use std::ops::Range;
    use std::sync::LazyLock;

    static NOW: LazyLock<Instant> = LazyLock::new(Instant::now);

    fn add(queries: &mut Queries, replica: u8, epochs: Range<u64>) {
        let node = NodeId { shard: ShardAddress::ROOT, replica: ReplicaIndex(replica) };
        epochs.for_each(|epoch| {
            queries.add(*NOW, node, Ask::Follow(message::Ask::Cut(Epoch(epoch))))
        });
    }

    /// The replicas that get a request now.
    fn start(queries: &mut Queries) -> Vec<u8> {
        std::iter::from_fn(|| queries.start_next(*NOW)).map(|(_, node, _)| node.replica.0).collect()
    }

    #[test]
    fn queries_wait_until_their_replica_has_room() {
        let mut queries = Queries::default();
        add(&mut queries, 0, 0..5);
        for count in [2, 2, 1, 0] {
            assert_eq!(start(&mut queries).len(), count);
            queries.running.clear();
        }
    }

    #[test]
    fn queries_that_are_not_repeated_expire() {
        let mut queries = Queries::default();
        add(&mut queries, 0, 0..5);
        assert!(queries.start_next(*NOW + WAITING_PATIENCE).is_none());
    }

    #[test]
    fn a_replica_that_hangs_holds_up_only_the_queries_that_it_has_got() {
        let mut queries = Queries::default();
        add(&mut queries, 0, 0..3);
        assert_eq!(start(&mut queries), [0, 0]);
        add(&mut queries, 1, 0..3);
        assert_eq!(start(&mut queries), [1]);
        add(&mut queries, 0, 3..1_000);
        assert_eq!(queries.waiting.len(), WAITING_MAX);
        add(&mut queries, 2, 1_000..1_001);
        assert_eq!(start(&mut queries), [2]);
    }
}
