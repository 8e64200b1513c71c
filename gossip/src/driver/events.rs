//! Handles libp2p's events in the *driver*, the task that owns the swarm. The handlers track
//! connections, and pass requests and gossip to the *application*, the code that uses this crate.
//!
//! A *member* is a peer that has proven in the handshake that it belongs to a committee.
//! Non-members, or *other peers*, may only send requests. The *address book* lists the peers that
//! the driver dials and stays connected to. A *link* is the driver's state for one peer, and the
//! *inbox* is the application's queue of events.

use std::net::IpAddr;
use std::time::{Duration, Instant};

use libp2p::{
    PeerId, Swarm, gossipsub, ping,
    request_response::{self, Message, OutboundFailure, ResponseChannel},
    swarm::SwarmEvent as Libp2pEvent,
};
use tokio::sync::OwnedSemaphorePermit;

use super::{Bytes, Driver, PendingId, PendingRequest};
use crate::behaviour::{Behaviour, BehaviourEvent, MemberProtocolsEvent};
use crate::event::{Answer, GossipId, ReplySlot, RequestError, SwarmEvent, Verdict};
use crate::handle::{Peer, count};
use crate::handshake::HandshakeError;

/// The shortest interval between two reports of failed handshakes with peers outside the address
/// book.
const REFUSAL_REPORT_INTERVAL: Duration = Duration::from_secs(1);
/// A failed handshake counts as this many failures in the backoff, because the next attempt is
/// unlikely to succeed.
const REFUSED_FAILURES: u32 = 8;

impl From<Verdict> for gossipsub::MessageAcceptance {
    fn from(verdict: Verdict) -> Self {
        match verdict {
            Verdict::Accept => Self::Accept,
            Verdict::Reject => Self::Reject,
            Verdict::Ignore => Self::Ignore,
        }
    }
}

impl Driver {
    /// Dispatches one libp2p event to its handler. If a dial has failed or a member's last
    /// connection has closed, this schedules a redial or forgets the peer.
    pub(super) fn on_swarm(
        &mut self,
        swarm: &mut Swarm<Behaviour>,
        event: Libp2pEvent<BehaviourEvent>,
    ) {
        match event {
            Libp2pEvent::Behaviour(BehaviourEvent::MemberProtocols(
                MemberProtocolsEvent::Exchange(event),
            )) => self.on_exchange(swarm, event, false),
            Libp2pEvent::Behaviour(BehaviourEvent::OtherExchange(event)) => {
                self.on_exchange(swarm, event, true)
            }
            Libp2pEvent::Behaviour(BehaviourEvent::MemberProtocols(
                MemberProtocolsEvent::Gossip(event),
            )) => self.on_gossip(swarm, event),
            // One-way messages cause no events here, because each connection's task delivers them
            // to the application itself.
            Libp2pEvent::Behaviour(BehaviourEvent::MemberProtocols(
                MemberProtocolsEvent::Messages(event),
            )) => match event {},
            Libp2pEvent::Behaviour(BehaviourEvent::Ping(event)) => self.on_ping(swarm, event),
            // Only members' connections are tracked and reported to the application. There may be
            // thousands of other peers, and one of them could have the same peer id as a member.
            Libp2pEvent::ConnectionEstablished { peer_id, connection_id, .. }
                if swarm.behaviour().member_protocols.is_member(connection_id) =>
            {
                let member_protocols = &swarm.behaviour().member_protocols;
                self.on_connection(
                    peer_id,
                    member_protocols.connections(peer_id),
                    member_protocols.version(peer_id),
                );
            }
            Libp2pEvent::ConnectionClosed { peer_id, cause, .. } => {
                tracing::debug!(peer = %peer_id, ?cause, "connection closed");
                let connections = swarm.behaviour().member_protocols.connections(peer_id);
                // If the count is unchanged, the closed connection was not one that we track.
                let Some(link) =
                    self.links.get_mut(&peer_id).filter(|link| link.connections != connections)
                else {
                    return;
                };
                link.connections = connections;
                if connections == 0 {
                    self.on_disconnected(peer_id);
                    self.retry_or_forget(peer_id);
                }
            }
            Libp2pEvent::OutgoingConnectionError { peer_id: Some(peer), error, .. } => {
                tracing::debug!(%peer, %error, "dialling failed");
                if self.links.get(&peer).is_some_and(|link| link.connections == 0) {
                    self.retry_or_forget(peer);
                }
            }
            // `spawn` has already reported the first address, which is `config.listen`.
            Libp2pEvent::NewListenAddr { address, .. } if address != self.config.listen => {
                self.notify(SwarmEvent::Listening(address));
            }
            Libp2pEvent::ListenerClosed { reason, .. } => {
                // A listener closes only after a system error. Open connections are unaffected.
                tracing::error!(?reason, "no longer listening");
            }
            _ => {}
        }
    }

    /// Records a member's new connection and its wire `version`. `connections` is the number that
    /// the member has now. For the first connection, this notifies the application and cancels any
    /// scheduled dial.
    fn on_connection(&mut self, peer: PeerId, connections: usize, version: Option<u16>) {
        let mut book = self.shared.book();
        let entry = book.peers.entry(peer);
        entry.or_insert_with(|| Peer::new(&self.config.limits)).version = version;
        drop(book);
        let link = self.links.entry(peer).or_default();
        if std::mem::replace(&mut link.connections, connections) > 0 {
            return;
        }
        self.notify(SwarmEvent::Connected(peer));
        self.unschedule(peer);
    }

    /// Clears the peer's connection state and notifies the application after the last connection
    /// has closed.
    pub(super) fn on_disconnected(&mut self, peer: PeerId) {
        self.with_peer(peer, |entry| {
            entry.version = None;
            entry.round_trip = None;
            entry.topics.clear();
        });
        self.notify(SwarmEvent::Disconnected(peer));
    }

    /// Schedules a redial if the peer is in the address book, and otherwise drops its state.
    fn retry_or_forget(&mut self, peer: PeerId) {
        let known =
            self.shared.book().peers.get(&peer).is_some_and(|entry| !entry.addrs.is_empty());
        if known {
            // Count a failure, and dial again after the backoff.
            self.retry(peer);
        } else {
            self.forget(peer);
        }
    }

    /// Drops the state of a peer without connections.
    pub(super) fn forget(&mut self, peer: PeerId) {
        self.shared.book().peers.remove(&peer);
        self.unschedule(peer);
        self.links.remove(&peer);
    }

    /// Backs off from a peer whose handshake failed, and reports the failure to the application.
    pub(super) fn on_refusal(&mut self, peer: PeerId, refusal: HandshakeError) {
        if let Some(link) = self.links.get_mut(&peer) {
            link.failures = link.failures.max(REFUSED_FAILURES);
        } else if self.refusal_reported_at.is_some_and(|at| at.elapsed() < REFUSAL_REPORT_INTERVAL)
        {
            // Limit the rate of reports, because unknown peers can cause any number of failures.
            return;
        } else {
            self.refusal_reported_at = Some(Instant::now());
        }
        self.notify(SwarmEvent::Refused { peer, refusal });
    }

    /// Passes an event to the application, or drops it if its sender's portion of the inbox is
    /// full.
    fn notify(&mut self, event: SwarmEvent) {
        if !self.inbox.offer(event) {
            count(&self.shared.counters.inbound_refused, 1);
        }
    }

    /// Dispatches an event of a request-response protocol: an incoming request, or the response to
    /// or failure of a request of ours. `is_other` is set if the event comes from the protocol for
    /// non-members.
    fn on_exchange(
        &mut self,
        swarm: &Swarm<Behaviour>,
        event: request_response::Event<Bytes, Bytes>,
        is_other: bool,
    ) {
        let id = |request_id| PendingId { as_other: is_other, request_id };
        match event {
            request_response::Event::Message {
                peer,
                connection_id,
                message: Message::Request { request, channel, .. },
            } => {
                if is_other {
                    self.on_other_request(
                        peer,
                        swarm.behaviour().member_protocols.origin(connection_id),
                        swarm.behaviour().member_protocols.permit_request(connection_id),
                        request,
                        channel,
                    );
                } else {
                    self.on_request(peer, request, channel);
                }
            }
            request_response::Event::Message {
                message: Message::Response { request_id, response },
                ..
            } => self.on_response(id(request_id), response),
            request_response::Event::OutboundFailure { request_id, error, .. } => {
                self.on_failure(id(request_id), &error)
            }
            request_response::Event::InboundFailure { peer, error, .. } => {
                tracing::debug!(%peer, %error, "inbound stream failed");
            }
            request_response::Event::ResponseSent { .. } => {}
        }
    }

    /// Passes a member's request to the application, if the inbox has room for it. Dropping
    /// `channel` tells the peer that the request was refused.
    fn on_request(&mut self, from: PeerId, body: Bytes, channel: ResponseChannel<Bytes>) {
        // If the application has dropped all its handles to the swarm, nobody is left to reply.
        let Some(answers) = self.reply_to.upgrade() else {
            return;
        };
        let reply = ReplySlot::new(move |body| drop(answers.send(Answer::Reply(channel, body))));
        self.notify(SwarmEvent::Request { from, body, reply });
    }

    /// Passes a non-member's request to the application. `origin` is the sender's IP address.
    ///
    /// The request is refused if the non-members' portion of the inbox is full. It is also refused
    /// without a `permit`, which means that its sender has too many requests in progress.
    fn on_other_request(
        &mut self,
        from: PeerId,
        origin: Option<IpAddr>,
        permit: Option<OwnedSemaphorePermit>,
        body: Bytes,
        channel: ResponseChannel<Bytes>,
    ) {
        // As in `on_request`, this fails only if the application has dropped all its handles.
        let Some(answers) = self.reply_to.upgrade() else {
            return;
        };
        if permit.is_none() {
            count(&self.shared.counters.inbound_refused, 1);
            return;
        }
        // The permit counts the request as in progress until `reply` is used or dropped.
        let reply = ReplySlot::new(move |body| {
            drop(answers.send(Answer::OtherReply(channel, body)));
            drop(permit);
        });
        self.notify(SwarmEvent::OtherRequest { from, origin, body, reply });
    }

    /// Completes our request `id` by passing `response` to the caller that waits for it.
    fn on_response(&mut self, id: PendingId, response: Bytes) {
        if let Some(PendingRequest { peer, answer }) = self.pending.remove(&id) {
            self.request_done(peer);
            // The caller may have given up.
            drop(answer.send(Ok(response)));
        }
    }

    /// Fails our request `id`, and passes the matching `RequestError` to the caller that waits for
    /// it.
    fn on_failure(&mut self, id: PendingId, error: &OutboundFailure) {
        let Some(PendingRequest { peer, answer }) = self.pending.remove(&id) else {
            return;
        };
        self.request_done(peer);
        let error = match error {
            OutboundFailure::DialFailure => RequestError::NotConnected,
            OutboundFailure::Timeout => RequestError::Timeout,
            OutboundFailure::UnsupportedProtocols => RequestError::WrongProtocol,
            OutboundFailure::ConnectionClosed | OutboundFailure::Io(_) => RequestError::NoAnswer,
        };
        // The caller may have given up.
        drop(answer.send(Err(error)));
    }

    /// Removes a finished request from the count that limits our concurrent requests to `peer`.
    fn request_done(&mut self, peer: PeerId) {
        if let Some(link) = self.links.get_mut(&peer) {
            link.requests_in_flight = link.requests_in_flight.saturating_sub(1);
        }
    }

    /// Passes a gossip message to the application for validation, or records that a peer has
    /// subscribed to or unsubscribed from a topic.
    fn on_gossip(&mut self, swarm: &mut Swarm<Behaviour>, event: gossipsub::Event) {
        match event {
            gossipsub::Event::Message { propagation_source: from, message_id, message } => {
                let body = Bytes::from(message.data);
                let topic = message.topic.into_string();
                let id = GossipId { message: message_id.clone(), source: from };
                if self.inbox.offer(SwarmEvent::Gossip { from, topic, id, body }) {
                    count(&self.shared.counters.gossip_received, 1);
                } else {
                    // The loss is harmless, because gossip arrives over several paths and again in
                    // the next epoch.
                    count(&self.shared.counters.gossip_ignored, 1);
                    let ignore = gossipsub::MessageAcceptance::Ignore;
                    swarm
                        .behaviour_mut()
                        .member_protocols
                        .inner
                        .gossip
                        .report_message_validation_result(&message_id, &from, ignore);
                }
            }
            gossipsub::Event::Subscribed { peer_id, topic } => {
                self.with_peer(peer_id, |entry| {
                    entry.topics.insert(topic.into_string());
                });
            }
            gossipsub::Event::Unsubscribed { peer_id, topic } => {
                self.with_peer(peer_id, |entry| {
                    entry.topics.remove(topic.as_str());
                });
            }
            gossipsub::Event::GossipsubNotSupported { peer_id } => {
                tracing::debug!(peer = %peer_id, "peer does not gossip");
            }
            gossipsub::Event::SlowPeer { peer_id, .. } => {
                tracing::debug!(peer = %peer_id, "peer is slow to take gossip");
            }
        }
    }

    /// Records a member's round-trip time after a successful ping, or closes the connection after a
    /// failed ping.
    fn on_ping(&mut self, swarm: &mut Swarm<Behaviour>, event: ping::Event) {
        match event.result {
            // A non-member could have the same peer id as a member, so its round-trip time must not
            // be recorded as the member's.
            Ok(_) if !swarm.behaviour().member_protocols.is_member(event.connection) => {}
            Ok(round_trip) => {
                // An answered ping resets the backoff.
                if let Some(link) = self.links.get_mut(&event.peer) {
                    link.failures = 0;
                }
                self.with_peer(event.peer, |entry| entry.round_trip = Some(round_trip));
            }
            Err(ping::Failure::Unsupported) => {}
            Err(error) => {
                // libp2p only reports a failed ping. A dead connection would swallow messages, so
                // close it, which causes a redial.
                tracing::debug!(peer = %event.peer, %error, "ping failed");
                swarm.close_connection(event.connection);
            }
        }
    }
}
