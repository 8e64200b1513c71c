//! Turns swarm events into verified inputs. Signatures are verified here, not on the core's thread.

use super::gossip::Gossip;
use super::handle::ReplicaHandle;
use super::hierarchy;
use super::job::{Job, Taken, Unavailable};
use crate::clock::Clock;
use crate::join::{Contact, Places};
use smt_consensus::verify::Refused;
use smt_gossip::swarm::{Bytes, EventReceiver, PeerId, ReplySlot, SwarmEvent, Verdict};
use smt_types::Canonical;
use smt_types::message::{MAX_MESSAGE_BYTES, Message, NodeId};
use std::sync::Arc;
use std::time::Duration;
use tracing::{debug, warn};

/// Number of payments from which verifying a batch blocks a runtime worker long enough to move its other tasks.
const MANY: usize = 64;

/// A client's request that another replica has forwarded.
pub struct Forwarded {
    /// What is asked.
    pub body: Bytes,
    /// The slot for the answer.
    pub reply: ReplySlot,
    /// Whether the sender is no replica.
    pub is_guest: bool,
}

/// Answers clients' requests that other replicas forward.
pub(crate) type Answerer = Arc<dyn Fn(Forwarded) + Send + Sync>;

/// Handles the swarm's events until it ends.
pub(crate) async fn run(
    handle: Arc<ReplicaHandle>,
    mut events: EventReceiver,
    places: Arc<Places>,
    clock: Clock,
    answer: Answerer,
) {
    let mut gossip = Gossip::default();
    while let Some(event) = events.recv().await {
        match event {
            SwarmEvent::Message { from, body } => {
                let Some(sender) = places.speaker(&from) else {
                    debug!(%from, "message of an unknown or disconnected peer");
                    continue;
                };
                let taken = match hierarchy::unmarked(&body) {
                    Some(bytes) => hierarchy::take(&handle, sender, bytes),
                    None => match decode(sender, &body) {
                        Some(message) => take(&handle, sender, message).await,
                        None => Taken::Refused,
                    },
                };
                match taken {
                    Taken::Handed | Taken::Dropped => {}
                    Taken::Refused => blame(&handle, &places, sender, from),
                    Taken::Stopped => return,
                }
            }
            SwarmEvent::Gossip { from, topic, id, body } => {
                let sender = places.speaker(&from);
                let verdict = gossip.take(&handle, &clock, sender, &topic, &body).await;
                handle.swarm.report(id, verdict);
                if let (Verdict::Reject, Some(sender)) = (verdict, sender) {
                    blame(&handle, &places, sender, from);
                }
            }
            // Only replicas may forward requests.
            SwarmEvent::Request { from, body, reply } if places.speaker(&from).is_some() => {
                answer(Forwarded { body, reply, is_guest: false })
            }
            SwarmEvent::OtherRequest { body, reply, .. } => answer(Forwarded { body, reply, is_guest: true }),
            SwarmEvent::Refused { peer, refusal } => {
                warn!(%peer, %refusal, "disconnected from a peer");
                // There may be no subscribers.
                drop(handle.contacts.send(Contact::Refused(peer, refusal)));
            }
            SwarmEvent::Connected(peer) => {
                if let Some(node) = places.node(&peer)
                    && handle.push(Job::Met(node)).await == Err(Unavailable::Stopped)
                {
                    return;
                }
                drop(handle.contacts.send(Contact::Met(peer)));
            }
            // Connections come and go. The swarm knows who is connected.
            _ => {}
        }
    }
}

fn decode(from: NodeId, body: &[u8]) -> Option<Message> {
    match Message::from_bytes(body, MAX_MESSAGE_BYTES) {
        Ok(message) => Some(message),
        Err(error) => {
            debug!(%from, %error, "message does not decode");
            None
        }
    }
}

/// Counts a message that no honest replica sends. After too many, disconnects the sender and refuses it for a while.
pub(crate) fn blame(handle: &ReplicaHandle, places: &Places, sender: NodeId, peer: PeerId) {
    if places.blame(sender) {
        warn!(node = %sender, %peer, "sent invalid messages: disconnected and refused for a minute");
        handle.swarm.hang_up(peer);
    }
}

/// Verifies a message and passes it to the core.
pub(crate) async fn take(handle: &ReplicaHandle, from: NodeId, message: Message) -> Taken {
    let kind = message.kind();
    // Moving this worker's other tasks to another thread costs more than verifying the few signatures of most messages.
    let checked = match &message {
        Message::Batch(batch, _) if batch.payments.len() >= MANY => {
            tokio::task::block_in_place(|| handle.gate.message(from, message))
        }
        _ => handle.gate.message(from, message),
    };
    let mut taken = Taken::Handed;
    let job = match checked {
        Ok(message) => {
            match &*message {
                Message::Header(certified) => hierarchy::overhear(handle, from, certified),
                Message::Credits(credits) => hierarchy::overhear(handle, from, &credits.header),
                _ => {}
            }
            Job::Message(from, Box::new(message))
        }
        Err(Refused::Misbehaviour(evidence)) => {
            warn!(%from, kind, "a gateway signed an invalid payment");
            let smt_types::evidence::Evidence::BadPayment(bad) = evidence.as_ref() else { return Taken::Refused };
            let gateway = bad.batch.header.gateway;
            // No honest replica keeps or forwards such a batch.
            taken = Taken::Refused;
            Job::Evidence(evidence, gateway)
        }
        Err(refused) => {
            debug!(%from, kind, %refused, "message refused");
            return handle.refused(from, &refused);
        }
    };
    // Waiting here stops reading from the swarm, which slows down the senders: the queue stays bounded.
    let mut job = Some(job);
    while let Some(next) = job.take() {
        match handle.jobs.try_send(next) {
            Ok(()) => {}
            Err(std::sync::mpsc::TrySendError::Full(back)) => {
                job = Some(back);
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
            Err(std::sync::mpsc::TrySendError::Disconnected(_)) => return Taken::Stopped,
        }
    }
    taken
}
