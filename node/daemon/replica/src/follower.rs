//! The task that sends a follower's queries to replicas. Followers receive no broadcasts, so they
//! have to request everything.
//!
//! A separate task, the [`stream`](crate::stream), downloads the decided cuts. The follower's core
//! thread issues queries for everything else: the time, the headers of other shards, and any part
//! of a cut that the stream has not delivered. The answers are ordinary protocol messages, which
//! this task verifies and passes to the core.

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

/// Maximum number of waiting queries. Dropping a query is harmless, because the core repeats it for
/// as long as it needs the answer.
pub(crate) const WAITING_MAX: usize = 256;

/// How long a query stays queued unless the core repeats it. An older query is probably obsolete,
/// and would only delay others.
const QUEUE_TIMEOUT: Duration = Duration::from_secs(2);

const IN_FLIGHT_MAX: usize = 8;

/// Maximum number of concurrent queries to one replica. A replica accepts six concurrent requests
/// from each follower, and the other four are needed elsewhere: two for forwarding clients' calls,
/// one for the stream of cuts, and one for archive downloads.
const IN_FLIGHT_PER_REPLICA_MAX: usize = 2;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

const AVOID_AFTER_TIMEOUT: Duration = Duration::from_secs(30);

const BUSY_TIMEOUT: Duration = Duration::from_millis(50);

pub(crate) struct Follower {
    pub(crate) handle: Arc<ReplicaHandle>,
    pub(crate) peer_book: Arc<PeerBook>,
    pub(crate) asks: mpsc::Receiver<(NodeId, message::Ask)>,
}

impl Follower {
    /// Sends the core's queries until the core ends. After a replica has timed out, other replicas
    /// are preferred for `AVOID_AFTER_TIMEOUT`.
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
            silent.retain(|_, since| since.elapsed() < AVOID_AFTER_TIMEOUT);
            if let Some(node) = self.connected_replica(to, &silent) {
                queries.add(Instant::now(), node, ask);
            }
        }
    }

    /// Returns `to` if it is connected, and otherwise another connected replica of its shard.
    /// Replicas in `silent` have timed out recently, and are chosen only if there is no other.
    fn connected_replica(&self, to: NodeId, silent: &BTreeMap<NodeId, Instant>) -> Option<NodeId> {
        let connected = self.handle.swarm().connected();
        let mut candidates: Vec<NodeId> =
            connected.iter().filter_map(|peer| self.peer_book.node(peer)).collect();
        candidates.retain(|node| node.shard == to.shard);
        if !candidates.iter().all(|node| silent.contains_key(node)) {
            candidates.retain(|node| !silent.contains_key(node));
        }
        candidates.sort_unstable();
        let index = usize::from(to.replica.0).checked_rem(candidates.len())?;
        if candidates.contains(&to) { Some(to) } else { candidates.get(index).copied() }
    }
}

#[derive(Default)]
struct Queries {
    waiting: BTreeMap<Vec<u8>, (Instant, NodeId, Ask)>,
    running: BTreeMap<Vec<u8>, NodeId>,
}

impl Queries {
    /// Queues a query for `node`. If the same query is already waiting, it is redirected to `node`,
    /// so that an unresponsive replica cannot hold it up.
    fn add(&mut self, now: Instant, node: NodeId, ask: Ask) {
        // Use the query itself as the key, because all replicas give the same answer and one is
        // enough. The exception is a query for the time. Each replica has its own clock, so that
        // query is keyed by the replica.
        let key = if matches!(ask, Ask::Follow(message::Ask::Time(_))) {
            node.to_bytes()
        } else {
            ask.to_bytes()
        };
        if self.running.contains_key(&key) {
            return;
        }
        // If the queue is full, evict another query instead of dropping the new one. The queued
        // ones may all be waiting for one slow replica, and must not block queries to others.
        if self.waiting.len() >= WAITING_MAX && !self.waiting.contains_key(&key) {
            self.waiting.pop_last();
        }
        self.waiting.insert(key, (now, node, ask));
    }

    fn start_next(&mut self, now: Instant) -> Option<(Vec<u8>, NodeId, Ask)> {
        if self.running.len() >= IN_FLIGHT_MAX {
            return None;
        }
        self.waiting.retain(|_, (since, ..)| now.saturating_duration_since(*since) < QUEUE_TIMEOUT);
        let has_room = |node: NodeId| {
            self.running.values().filter(|other| **other == node).count()
                < IN_FLIGHT_PER_REPLICA_MAX
        };
        let (key, (_, node, ask)) =
            self.waiting.extract_if(.., |_, (_, node, _)| has_room(*node)).next()?;
        self.running.insert(key.clone(), node);
        Some((key, node, ask))
    }
}

enum Outcome {
    /// The request was answered, or failed for a reason other than a timeout.
    Done,
    TimedOut,
    CoreEnded,
}

async fn request(handle: &ReplicaHandle, peer_book: &PeerBook, node: NodeId, ask: &Ask) -> Outcome {
    let Some(peer) = peer_book.peer(node) else { return Outcome::Done };
    let answer = match handle
        .swarm()
        .request_when_free(peer, ask.encode(), BUSY_TIMEOUT, REQUEST_TIMEOUT)
        .await
    {
        Ok(answer) => Answer::decode(&answer).map_err(|error| error.to_string()),
        Err(RequestError::Timeout) => {
            debug!(%node, "no answer in time");
            return Outcome::TimedOut;
        }
        Err(error) => Err(error.to_string()),
    };
    match answer {
        Ok(Answer::Messages(messages)) => {
            // Verify the messages in groups. A cut has hundreds of small batches, and each would
            // otherwise cost its own verification and commit.
            let mut messages = messages.into_iter().map(|message| (node, message)).peekable();
            while messages.peek().is_some() {
                let group = messages.by_ref().take(ingress::GROUP_MAX).collect();
                let Some(taken) = ingress::deliver_all(handle, group).await else {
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
        assert!(queries.start_next(*NOW + QUEUE_TIMEOUT).is_none());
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
