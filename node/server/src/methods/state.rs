//! Serves other nodes' requests for the shard's state.

use smt_base::clock::Clock;
use smt_consensus::follow;
use smt_gossip::{Bytes, ReplySlot};
use smt_replica::ReplicaHandle;
use smt_replica::job::Job;
use smt_replica::sync::{Answer, Ask};
use smt_store::disk::Committed;
use smt_types::Canonical as _;
use std::sync::Arc;
use tokio::sync::{OwnedSemaphorePermit, oneshot};
use tokio::task::block_in_place;
use tracing::debug;

/// Maximum number of concurrent requests for the state: from replicas, and from other peers.
pub(crate) const STATE_REQUESTS_MAX: [usize; 2] = [16, 4];

/// Answers a request of another node. Those of followers are answered from committed records alone.
pub(crate) async fn answer(
    handle: Arc<ReplicaHandle>,
    clock: Clock,
    ask: Ask,
    reply: ReplySlot,
    permit: OwnedSemaphorePermit,
) {
    let here = handle.node().shard;
    let answer = match &ask {
        Ask::Follow(ask) => block_in_place(|| follow::answer(&Committed(handle.store()), here, clock.now(), ask)),
        _ => {
            let (sender, answered) = oneshot::channel();
            // Dropping the slot means that there is no answer.
            if handle.push(Job::Sync(ask, sender)).await.is_err() {
                return;
            }
            let Ok(answer) = answered.await else { return };
            return send(&answer, reply, permit);
        }
    };
    send(&Answer::Messages(answer), reply, permit);
}

fn send(answer: &Answer, reply: ReplySlot, permit: OwnedSemaphorePermit) {
    if let Err(error) = reply.send(Bytes::from(answer.to_bytes())) {
        debug!(%error, "cannot send part of the state");
    }
    drop(permit);
}
