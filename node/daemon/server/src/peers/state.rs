//! Serves other nodes' requests for the shard's state, its cuts and its archive.
//!
//! A guest here is a peer that is not a replica, such as a follower. Anybody can connect as a
//! guest, so guests have tighter limits.

use crate::lock;
use smt_base::clock::Clock;
use smt_consensus::{follow, stored};
use smt_gossip::Bytes;
use smt_replica::ingress::Forwarded;
use smt_replica::job::Job;
use smt_replica::sync::{Answer, Ask};
use smt_replica::{ReplicaHandle, stream};
use smt_types::message::NodeId;
use smt_types::{Canonical as _, Epoch};
use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot};
use tokio::task::block_in_place;
use tracing::debug;

/// The maximum number of requests of replicas that are served at once. It is small because answers
/// are large.
const FOR_REPLICAS_MAX: usize = 16;

/// The maximum number of one replica's requests that are waiting or being served. Each replica has
/// its own limit, so that a faulty one cannot keep another from catching up.
const REPLICA_WAITING_MAX: usize = 8;

/// The maximum number of guests' requests that are served at once. Chunks and segments do not
/// count, because they have their own limits of one at a time.
const FOR_GUESTS_MAX: usize = 4;

/// The maximum number of guests' requests that are waiting or being served. It is only a backstop,
/// because the network layer admits fewer requests from all guests together.
const GUESTS_WAITING_MAX: usize = 1024;

/// The shortest pause after serving a chunk or a segment to a guest. The pause also lasts at least
/// as long as the work did, so that guests can neither keep the core thread from processing
/// payments nor occupy a whole processor.
const GUEST_CHUNK_REST: Duration = Duration::from_millis(8);

/// Serves the requests, with semaphores that limit how many run at once. Requests are queued
/// instead of refused, so that an attacker can slow another node down but not lock it out.
pub(crate) struct StateServer {
    replicas: Arc<Semaphore>,
    seats: Mutex<HashMap<NodeId, Arc<Semaphore>>>,
    waiting: Arc<Semaphore>,
    guests: Arc<Semaphore>,
    guest_chunks: Arc<Semaphore>,
    segments: Arc<Semaphore>,
    /// Allows one segment at a time to be served to guests. They have a separate queue, so that
    /// they cannot keep a replica from filling its archive.
    guest_segments: Arc<Semaphore>,
}

impl Default for StateServer {
    fn default() -> StateServer {
        let [replicas, waiting, guests, guest_chunks, segments, guest_segments] =
            [FOR_REPLICAS_MAX, GUESTS_WAITING_MAX, FOR_GUESTS_MAX, 1, 1, 1]
                .map(|permits| Arc::new(Semaphore::new(permits)));
        let seats = Mutex::default();
        StateServer { replicas, seats, waiting, guests, guest_chunks, segments, guest_segments }
    }
}

impl StateServer {
    /// Counts a request of the replica in `seat`, or else of a guest, as open until the permit is
    /// dropped. Returns `None` if too many are open.
    fn admit(&self, seat: Option<NodeId>) -> Option<OwnedSemaphorePermit> {
        let Some(seat) = seat else { return self.waiting.clone().try_acquire_owned().ok() };
        let mut seats = lock(&self.seats);
        // Each permit holds a reference to its semaphore.
        seats.retain(|_, permits| Arc::strong_count(permits) > 1);
        let permits =
            seats.entry(seat).or_insert_with(|| Arc::new(Semaphore::new(REPLICA_WAITING_MAX)));
        Arc::clone(permits).try_acquire_owned().ok()
    }

    /// Answers another node's request once the limits allow it. If too many requests are open, the
    /// request is dropped, which tells the sender that there will be no answer.
    pub(crate) fn answer(
        &self,
        handle: Arc<ReplicaHandle>,
        clock: Clock,
        ask: Ask,
        request: Forwarded,
    ) {
        let Forwarded { reply, seat, is_guest, .. } = request;
        let Some(admitted) = self.admit(seat) else { return };
        // A request waits for a permit from `queue`. It keeps that permit during the pause `rest`,
        // which delays the next request.
        let (queue, rest) = match (is_guest, &ask) {
            (false, Ask::Segment(..)) => (self.segments.clone(), None),
            (false, _) => (self.replicas.clone(), None),
            (true, Ask::Segment(..)) => (self.guest_segments.clone(), Some(GUEST_CHUNK_REST)),
            (true, Ask::Chunk(..)) => (self.guest_chunks.clone(), Some(GUEST_CHUNK_REST)),
            (true, _) => (self.guests.clone(), None),
        };
        tokio::spawn(async move {
            if let Ask::Cuts((epoch, _)) = ask {
                // Wait for the requested cut before joining a queue, so that a long poll blocks no
                // other request.
                drop(tokio::time::timeout(stream::HOLD, until_certified(&handle, epoch)).await);
            }
            let _permit = queue.acquire_owned().await;
            let began = Instant::now();
            if let Some(answer) = answer(&handle, clock, ask).await
                && let Err(error) = reply.send(Bytes::from(answer.to_bytes()))
            {
                debug!(%error, "cannot send part of the state");
            }
            drop((admitted, handle));
            if let Some(rest) = rest {
                tokio::time::sleep(rest.max(began.elapsed())).await;
            }
        });
    }
}

async fn until_certified(handle: &ReplicaHandle, epoch: Epoch) {
    let mut headers = handle.events.headers();
    let is_certified =
        || stored::HEADERS.get(&**handle.store(), (handle.node().shard, epoch)).is_some();
    while handle.status().epoch <= epoch.0 && !is_certified() {
        // Check again after any header, and also if the receiver has lagged and missed some.
        drop(headers.recv().await);
    }
}

/// Builds the answer to `ask`. Only requests for the state need the core thread, and the result is
/// `None` if that thread does not answer.
async fn answer(handle: &ReplicaHandle, clock: Clock, ask: Ask) -> Option<Answer> {
    let (reader, here) = (&**handle.store(), handle.node().shard);
    match ask {
        // A follower cannot send protocol messages, so it wraps its queries, such as for a missing
        // batch, in this request.
        Ask::Follow(ask) => Some(Answer::Messages(block_in_place(|| {
            follow::answer(reader, here, clock.now(), &ask)
        }))),
        Ask::Cuts(from) => Some(block_in_place(|| {
            stream::answer(reader, here, Epoch(handle.status().epoch), from)
        })),
        Ask::Segment(span, offset) => Some(
            block_in_place(|| handle.lineage.serve(span, offset))
                .map_or(Answer::Gone, |(bytes, rest)| Answer::Segment(bytes, rest)),
        ),
        ask => {
            let (sender, answered) = oneshot::channel();
            handle.push(Job::Sync(ask, sender)).await.ok()?;
            answered.await.ok()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_types::{ReplicaIndex, ShardAddress};

    #[test]
    fn open_requests_of_faulty_replicas_keep_no_other_replica_out() {
        let server = StateServer::default();
        let fill = |index| {
            let seat = NodeId { shard: ShardAddress::ROOT, replica: ReplicaIndex(index) };
            std::iter::from_fn(|| server.admit(Some(seat))).collect::<Vec<_>>()
        };
        let open = [0, 1, 2, 3].map(fill);
        assert_eq!(open.each_ref().map(Vec::len), [REPLICA_WAITING_MAX; 4]);
        drop(open);
        assert_eq!(fill(0).len(), REPLICA_WAITING_MAX);
        assert_eq!(lock(&server.seats).len(), 1);
    }
}
