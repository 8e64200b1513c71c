//! The hierarchy task, which performs a replica's part in computing the global cut.
//!
//! The state machine is in [`smt_hierarchy`]. Payments and credits do not depend on this task.

use crate::folded::Received;
use crate::handle::ReplicaHandle;
use crate::job::Taken;
use crate::peers::PeerBook;
use smt_base::clock::Clock;
use smt_consensus::stored;
use smt_gossip::{Bytes, fair};
use smt_hierarchy::{Effect, Hierarchy, Input, Message};
use smt_types::header::CertifiedHeader;
use smt_types::message::{MAX_MESSAGE_BYTES, NodeId};
use smt_types::{Canonical, Epoch, ShardAddress};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::broadcast::error::RecvError;
use tracing::{debug, error};

/// The first byte of a direct message for the hierarchy task. A message for the core thread begins
/// with a small number instead, so the two cannot be confused.
const TAG: u8 = 0xff;

pub(super) const WAITING_MAX: usize = 1024;
pub(super) const WAITING_BYTES_MAX: usize = 1 << 20;

/// Returns the gossip topic on which a triangle's three parts publish their headers or summaries.
#[must_use]
pub fn topic(triangle: &ShardAddress) -> String {
    format!("triangle/{triangle}")
}

pub(super) fn untagged(body: &[u8]) -> Option<&[u8]> {
    body.strip_prefix(&[TAG])
}

/// Queues a message for the hierarchy task, or drops it if its sender has too many waiting. The
/// hierarchy requests what it lacks.
pub(super) fn enqueue(handle: &ReplicaHandle, (from, message): Received) {
    let bytes = borsh::object_length(&*message).unwrap_or(usize::MAX);
    handle.hierarchy_inbox.offer(from, bytes, (from, message));
}

pub(super) fn deliver(handle: &ReplicaHandle, from: NodeId, bytes: &[u8]) -> Taken {
    let message = Message::from_bytes(bytes, MAX_MESSAGE_BYTES).ok();
    match message.map(|message| smt_hierarchy::verify(&handle.gate, message)) {
        Some(Ok(message)) => {
            enqueue(handle, (from, message));
            Taken::Handed
        }
        refused => {
            debug!(%from, ?refused, "message of the hierarchy refused");
            refused
                .and_then(Result::err)
                .map_or(Taken::Refused, |refused| handle.refused(from, &refused))
        }
    }
}

/// Gives the hierarchy task a copy of a header that arrived in a message for the core, if the
/// header belongs to another shard of our triangle.
///
/// The core receives such headers in order to verify credits. If the other shard's last header is
/// not being gossiped, this can be the only way for the hierarchy task to learn it.
pub(super) fn deliver_sibling_header(
    handle: &ReplicaHandle,
    from: NodeId,
    certified: &CertifiedHeader,
) {
    let shard = certified.header.shard;
    if shard != handle.node.shard
        && shard.parent() == handle.node.shard.parent()
        && let Ok(message) =
            smt_hierarchy::verify(&handle.gate, Message::Header(Box::new(certified.clone())))
    {
        enqueue(handle, (from, message));
    }
}

pub(super) struct HierarchyTask {
    pub(super) handle: Arc<ReplicaHandle>,
    pub(super) peer_book: Arc<PeerBook>,
    pub(super) hierarchy: Hierarchy,
    pub(super) clock: Clock,
    pub(super) inbox: fair::Receiver<NodeId, Received>,
}

/// Returns the newest stored header of each shard in this replica's triangle. The hierarchy is
/// given these at startup, because a shard that has stopped would never publish another header.
fn stored_headers(handle: &ReplicaHandle) -> Vec<CertifiedHeader> {
    let (here, reader) = (handle.node.shard, &*handle.store);
    let siblings = here.siblings().into_iter().flatten();
    let others = siblings.filter_map(|shard| {
        stored::HEADERS.get(reader, (shard, stored::newest_of(reader, shard)?))
    });
    let own = stored::HEADERS.get(reader, (here, Epoch(handle.status().epoch)));
    others.chain(own).collect()
}

impl HierarchyTask {
    pub(super) async fn run(mut self) {
        let mut headers = self.handle.events.headers();
        let mut effects = Vec::new();
        for header in stored_headers(&self.handle) {
            if let Some(input) = self.header_input(&header) {
                self.hierarchy.step(self.clock.now(), input, &mut effects);
            }
        }
        loop {
            let wait =
                Duration::from_micros(self.hierarchy.deadline().saturating_sub(self.clock.now()));
            let input = tokio::select! {
                Some((from, message)) = self.inbox.recv() => Some(Input::Message(from, message)),
                header = headers.recv() => match header {
                    Ok(header) => self.header_input(&header),
                    // Missing a header here is harmless, because other replicas of the triangle
                    // have it.
                    Err(RecvError::Lagged(_)) => None,
                    Err(RecvError::Closed) => return,
                },
                () = tokio::time::sleep(wait) => Some(Input::Tick),
            };
            if let Some(input) = input {
                self.hierarchy.step(self.clock.now(), input, &mut effects);
            }
            effects.drain(..).for_each(|effect| self.carry_out(effect));
        }
    }

    fn header_input(&self, header: &CertifiedHeader) -> Option<Input> {
        // This is cheap for a header that has just been verified, because signature checks are
        // cached.
        let checked =
            smt_hierarchy::verify(&self.handle.gate, Message::Header(Box::new(header.clone())))
                .ok()?;
        Some(Input::Message(self.handle.node, checked))
    }

    fn carry_out(&self, effect: Effect) {
        let node = self.handle.node;
        match effect {
            Effect::Send(to, message) => {
                let Some(peer) = self.peer_book.peer(to) else { return };
                let mut bytes = vec![TAG];
                bytes.extend(message.to_bytes());
                if let Err(error) = self.handle.swarm.send(peer, Bytes::from(bytes)) {
                    debug!(%node, %to, %error, "message of the hierarchy not sent");
                }
            }
            Effect::Publish(triangle, message) => {
                if let Err(refused) =
                    self.handle.swarm.publish(&topic(&triangle), Bytes::from(message.to_bytes()))
                {
                    debug!(%node, %triangle, %refused, "summary not gossiped");
                }
            }
            Effect::Folded(folded) => {
                let (summary, parts) = *folded;
                debug!(
                    %node,
                    triangle = %summary.triangle,
                    round = summary.round,
                    open = summary.open,
                    "folded"
                );
                self.handle.folded.keep(summary, parts);
            }
            Effect::Checked(round, sum) => {
                let false_sum = sum.err().map(|total| {
                    error!(
                        %node,
                        round,
                        total,
                        "balances and money in flight do not add up to the genesis supply"
                    );
                    format!(
                        "the global cut of round {round} has {total} base units in all, not the \
                         genesis supply"
                    )
                });
                self.handle.with_status(|status| status.false_sum = false_sum);
            }
        }
    }
}
