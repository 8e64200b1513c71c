//! Serves other nodes' requests for the shard's state.

use smt_base::clock::Clock;
use smt_consensus::follow;
use smt_gossip::Bytes;
use smt_replica::ReplicaHandle;
use smt_replica::ingress::Forwarded;
use smt_replica::job::Job;
use smt_replica::sync::{Answer, Ask};
use smt_store::disk::Committed;
use smt_types::Canonical as _;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Semaphore, oneshot};
use tokio::task::block_in_place;
use tracing::debug;

/// Maximum number of concurrent answers to replicas. Answers are large. A replica that is refused asks again.
const FOR_REPLICAS_MAX: usize = 16;

/// Maximum number of concurrent answers to other peers, beside one chunk.
const FOR_GUESTS_MAX: usize = 4;

/// Maximum number of open requests of other peers: more than the swarm lets all of them have.
const GUESTS_WAITING_MAX: usize = 1024;

/// Rest after a chunk for another peer. The core's thread reads chunks, and strangers must not keep it from payments.
const GUEST_CHUNK_REST: Duration = Duration::from_millis(8);

/// Limits the work for requests. Those of other peers wait in line, so that strangers can slow a follower down but not lock it out.
pub(crate) struct Turns {
    replicas: Arc<Semaphore>,
    waiting: Arc<Semaphore>,
    guests: Arc<Semaphore>,
    guest_chunks: Arc<Semaphore>,
}

impl Default for Turns {
    fn default() -> Turns {
        let [replicas, waiting, guests, guest_chunks] =
            [FOR_REPLICAS_MAX, GUESTS_WAITING_MAX, FOR_GUESTS_MAX, 1].map(|permits| Arc::new(Semaphore::new(permits)));
        Turns { replicas, waiting, guests, guest_chunks }
    }
}

impl Turns {
    /// Answers a request of another node in its turn. Dropping its slot tells the sender that there is no answer.
    pub(crate) fn answer(&self, handle: Arc<ReplicaHandle>, clock: Clock, ask: Ask, request: Forwarded) {
        let Forwarded { reply, is_guest, .. } = request;
        let (places, line, rest) = match (is_guest, &ask) {
            (false, _) => (&self.replicas, None, None),
            (true, Ask::Chunk(..)) => (&self.waiting, Some(self.guest_chunks.clone()), Some(GUEST_CHUNK_REST)),
            (true, _) => (&self.waiting, Some(self.guests.clone()), None),
        };
        let Ok(place) = places.clone().try_acquire_owned() else { return };
        tokio::spawn(async move {
            let _turn = match line {
                Some(line) => line.acquire_owned().await.ok(),
                None => None,
            };
            if let Some(answer) = answer(&handle, clock, ask).await
                && let Err(error) = reply.send(Bytes::from(answer.to_bytes()))
            {
                debug!(%error, "cannot send part of the state");
            }
            drop((place, handle));
            if let Some(rest) = rest {
                tokio::time::sleep(rest).await;
            }
        });
    }
}

/// Followers' queries are answered from committed records alone. `None` if the core does not answer.
async fn answer(handle: &ReplicaHandle, clock: Clock, ask: Ask) -> Option<Answer> {
    if let Ask::Follow(ask) = &ask {
        let (reader, here) = (Committed(handle.store()), handle.node().shard);
        return Some(Answer::Messages(block_in_place(|| follow::answer(&reader, here, clock.now(), ask))));
    }
    let (sender, answered) = oneshot::channel();
    handle.push(Job::Sync(ask, sender)).await.ok()?;
    answered.await.ok()
}
