//! The ingress task, which turns the events of the libp2p swarm into verified inputs for the core.
//! Signatures are verified here, so that the core thread does not spend its time on them.
//!
//! Messages that arrive together have their signatures verified together, which is cheaper per
//! signature. So the busier a replica is, the more signatures it verifies at once, even if each
//! message carries only a few payments. Large sets of signatures are split over all CPU cores
//! ([`signature_cache`](crate::signature_cache)).

use crate::gossip::Gossip;
use crate::handle::ReplicaHandle;
use crate::hierarchy;
use crate::job::{Job, Taken, Unavailable};
use crate::peers::{Contact, Guests, PeerBook};
use smt_base::clock::Clock;
use smt_consensus::verify::{Refused, VerifiedMessage};
use smt_gossip::{Bytes, EventReceiver, PeerId, Responder, SwarmEvent, Validation};
use smt_types::Canonical;
use smt_types::evidence::Evidence;
use smt_types::message::{MAX_MESSAGE_BYTES, Message, NodeId};
use std::sync::Arc;
use tracing::{debug, warn};

/// A group of messages that costs at least this many signature checks is verified on a blocking
/// thread, so that the tokio worker can keep serving sockets.
const BLOCKING_COST_MIN: usize = 96;

/// From this many signature checks on, hashing a batch twice costs more than verifying a
/// certificate by itself.
const PAIRED_COST_MAX: usize = 256;

/// The minimum cost that is assumed for verifying a message, in signature checks.
const MESSAGE_COST_MIN: usize = 8;

/// Maximum number of messages that are verified as one group. It is kept small, because a peer that
/// sends invalid messages can be banned only after the whole group is verified.
pub(crate) const GROUP_MAX: usize = 32;

/// No further message is added to a group once it has this many bytes, which corresponds to about
/// 1,500 payments.
const GROUP_BYTES: usize = 256 << 10;

/// The number of permits for peers' messages in the core's queue. A message takes one for each
/// `PERMIT_BYTES`, or part of them.
///
/// Senders take turns in the swarm's queue, and the core's queue keeps that order. So the permits
/// limit how much of a flood can be ahead of a message that has left the swarm's queue.
pub(crate) const PERMITS: usize = 1024;
const PERMIT_BYTES: usize = 8 << 10;

/// A request from another node.
pub struct Forwarded {
    /// The sender.
    pub from: PeerId,
    /// The sender's seat, if it is a replica. A replica can change its peer id at will, so it is
    /// limited by its seat.
    pub seat: Option<NodeId>,
    /// The request's bytes.
    pub body: Bytes,
    /// The channel through which to send the answer.
    pub reply: Responder,
    /// Whether the sender is a guest, meaning a node that is not a committee member.
    pub is_guest: bool,
    /// A guest's IP address. Anybody can create any number of identities, so guests are limited by
    /// address.
    pub subnet: Option<std::net::IpAddr>,
}

/// The callback that answers other nodes' requests, such as forwarded calls of their clients.
pub type Answerer = Arc<dyn Fn(Forwarded) + Send + Sync>;

/// Handles the swarm's events until the swarm or the core exits.
///
/// `guests` are the peers without a seat that this node serves, and `answer` handles requests.
pub(crate) async fn run(
    handle: Arc<ReplicaHandle>,
    mut events: EventReceiver,
    peer_book: Arc<PeerBook>,
    guests: Guests,
    clock: Clock,
    answer: Answerer,
) {
    let mut gossip = Gossip::default();
    // An event that was read while filling a group of messages, but did not fit into the group.
    let mut next = None;
    loop {
        let event = if next.is_some() { next.take() } else { events.recv().await };
        match event {
            None => return,
            Some(SwarmEvent::Message { from, body }) => {
                let mut bytes = body.len();
                let mut group = Vec::from_iter(decode_and_route(&handle, &peer_book, from, &body));
                for _ in 1..GROUP_MAX {
                    next = events.try_recv();
                    let fits = |event: &mut SwarmEvent| {
                        bytes < GROUP_BYTES && matches!(event, SwarmEvent::Message { .. })
                    };
                    let Some(SwarmEvent::Message { from, body }) = next.take_if(fits) else {
                        break;
                    };
                    bytes = bytes.saturating_add(body.len());
                    group.extend(decode_and_route(&handle, &peer_book, from, &body));
                }
                let (peers, messages): (Vec<_>, Vec<_>) = group.into_iter().unzip();
                let senders: Vec<NodeId> = messages.iter().map(|(sender, _)| *sender).collect();
                let Some(taken) = deliver_all(&handle, messages).await else { return };
                for ((peer, sender), taken) in peers.into_iter().zip(senders).zip(taken) {
                    if taken == Taken::Refused {
                        blame(&handle, &peer_book, sender, peer);
                    }
                }
            }
            Some(SwarmEvent::Gossip { from, topic, id, body }) => {
                let sender = peer_book.unbanned_node(&from);
                let validation = gossip.validate(&handle, &clock, sender, &topic, &body).await;
                // The swarm relays the message only if we accept it.
                handle.swarm.report(id, validation);
                if let (Validation::Reject, Some(sender)) = (validation, sender) {
                    blame(&handle, &peer_book, sender, from);
                }
            }
            // Accept requests on the committee members' protocol only from replicas that are not
            // banned.
            Some(SwarmEvent::Request { from, body, reply }) => {
                let seat = peer_book.unbanned_node(&from);
                if seat.is_some() {
                    answer(Forwarded { from, seat, body, reply, is_guest: false, subnet: None });
                }
            }
            // On the protocol for non-members, serve only admitted guests and known replicas. The
            // handshake also lets in other peers, but only so that we can request hand-overs from
            // them.
            Some(SwarmEvent::OtherRequest { from, subnet, body, reply })
                if guests.has(&from) || peer_book.node(&from).is_some() =>
            {
                let seat = peer_book.node(&from);
                answer(Forwarded { from, seat, body, reply, is_guest: true, subnet })
            }
            Some(SwarmEvent::Refused { peer, refusal }) => {
                warn!(%peer, %refusal, "disconnected from a peer");
                drop(handle.contacts.send(Contact::Refused(peer, refusal)));
            }
            Some(SwarmEvent::Connected(peer)) => {
                if let Some(node) = peer_book.node(&peer)
                    && handle.push(Job::Met(node)).await == Err(Unavailable::Stopped)
                {
                    return;
                }
                drop(handle.contacts.send(Contact::Met(peer)));
            }
            _ => {}
        }
    }
}

fn decode_and_route(
    handle: &ReplicaHandle,
    peer_book: &PeerBook,
    peer: PeerId,
    body: &[u8],
) -> Option<(PeerId, (NodeId, Message))> {
    let Some(sender) = peer_book.unbanned_node(&peer) else {
        debug!(from = %peer, "message of an unknown or disconnected peer");
        return None;
    };
    let is_refused = match hierarchy::untagged(body) {
        Some(bytes) => hierarchy::deliver(handle, sender, bytes) == Taken::Refused,
        None => match Message::from_bytes(body, MAX_MESSAGE_BYTES) {
            Ok(message) => return Some((peer, (sender, message))),
            Err(error) => {
                debug!(from = %sender, %error, "message does not decode");
                true
            }
        },
    };
    if is_refused {
        blame(handle, peer_book, sender, peer);
    }
    None
}

pub(crate) fn blame(handle: &ReplicaHandle, peer_book: &PeerBook, sender: NodeId, peer: PeerId) {
    if peer_book.blame(sender) {
        warn!(
            node = %sender,
            %peer,
            "sent invalid messages: disconnected and refused for a minute"
        );
        handle.swarm.hang_up(peer);
    }
}

pub(crate) async fn deliver(handle: &ReplicaHandle, from: NodeId, message: Message) -> Taken {
    deliver_all(handle, vec![(from, message)])
        .await
        .and_then(|mut taken| taken.pop())
        .unwrap_or(Taken::Stopped)
}

pub(crate) async fn deliver_all(
    handle: &ReplicaHandle,
    messages: Vec<(NodeId, Message)>,
) -> Option<Vec<Taken>> {
    let (taken, valid) = check_all(handle, messages).await?;
    if !valid.is_empty() {
        let cost = |(_, message): &(NodeId, VerifiedMessage)| {
            borsh::object_length(&**message).map_or(PERMITS, |bytes| bytes.div_ceil(PERMIT_BYTES))
        };
        let count = valid.iter().map(cost).sum::<usize>().min(PERMITS);
        // While this waits, the swarm is not read, which slows down the senders.
        let permits =
            handle.messages.clone().acquire_many_owned(u32::try_from(count).ok()?).await.ok()?;
        handle.push_waiting(Job::Messages(valid, Some(permits))).await.ok()?;
    }
    Some(taken)
}

/// Verifies messages. Returns the outcome for each message and the list of valid messages, which
/// the caller has to pass to the core. Returns `None` if the replica is shutting down.
pub(crate) async fn check_all(
    handle: &ReplicaHandle,
    messages: Vec<(NodeId, Message)>,
) -> Option<(Vec<Taken>, Vec<(NodeId, VerifiedMessage)>)> {
    let named: Vec<_> = messages.iter().map(|(from, message)| (*from, message.kind())).collect();
    let (mut taken, mut valid) = (Vec::new(), Vec::new());
    for ((from, kind), checked) in named.into_iter().zip(verify(handle, messages).await?) {
        taken.push(match checked {
            Ok(message) => {
                match &*message {
                    Message::Header(certified) => {
                        hierarchy::deliver_sibling_header(handle, from, certified)
                    }
                    Message::Credits(credits) => {
                        hierarchy::deliver_sibling_header(handle, from, &credits.header)
                    }
                    _ => {}
                }
                valid.push((from, message));
                Taken::Handed
            }
            Err(Refused::Misbehaviour(evidence)) => {
                warn!(%from, kind, "a gateway signed an invalid payment");
                if let Evidence::BadPayment(bad) = evidence.as_ref() {
                    let gateway = bad.batch.header.gateway;
                    handle.push_waiting(Job::Evidence(evidence, gateway)).await.ok()?;
                }
                // Blame the sender too, because no honest replica keeps or forwards such a batch.
                Taken::Refused
            }
            Err(refused) => {
                debug!(%from, kind, %refused, "message refused");
                handle.refused(from, &refused)
            }
        });
    }
    Some((taken, valid))
}

/// Returns the number of clients' signatures and double votes in a message, as an estimate of the
/// cost of verifying it.
fn signatures(message: &Message) -> usize {
    match message {
        Message::Batch(batch, _) => batch.payments.len(),
        Message::Excerpt(excerpt, votes) => {
            excerpt.selected.len().max(votes.as_ref().map_or(0, |votes| votes.votes.len()))
        }
        Message::Certificate(votes) => votes.votes.len().saturating_sub(votes.voters()),
        Message::Operations(operations) => operations.len(),
        Message::Entry(entry, _) => entry.items.len(),
        _ => 0,
    }
}

async fn verify(
    handle: &ReplicaHandle,
    messages: Vec<(NodeId, Message)>,
) -> Option<Vec<Result<VerifiedMessage, Refused>>> {
    let (gate, here) = (handle.gate.clone(), handle.node.shard);
    let count: usize =
        messages.iter().map(|(_, message)| signatures(message).max(MESSAGE_COST_MIN)).sum();
    let work = move || {
        let ours =
            messages.iter().filter(|(from, _)| from.shard == here).map(|(_, message)| message);
        let client_signed = ours.clone().filter(|message| signatures(message) > 0).count();
        // `check_ahead` verifies the signatures of all messages from our shard at once, and caches
        // the results for the per-message checks below. The price is that each message is hashed
        // twice, so it pays off in only two cases:
        // - Several messages have clients' signatures.
        // - One message has a few clients' signatures, and another is a certificate. In a triad, a
        //   final batch arrives as such a pair, with four signatures to verify together.
        if client_signed > 1
            || (client_signed == 1
                && count < PAIRED_COST_MAX
                && ours.clone().any(|message| matches!(message, Message::Certificate(_))))
        {
            gate.check_ahead(ours);
        }
        messages.into_iter().map(|(from, message)| gate.message(from, message)).collect()
    };
    if count < BLOCKING_COST_MIN {
        return Some(work());
    }
    match tokio::task::spawn_blocking(work).await {
        Ok(checked) => Some(checked),
        Err(error) => std::panic::resume_unwind(error.try_into_panic().ok()?),
    }
}
