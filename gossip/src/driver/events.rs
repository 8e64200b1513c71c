//! Handles libp2p's events in the [`Driver`]. The handlers track connections, and pass requests and
//! gossip to the application.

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
use crate::config::PROBE_TOPIC;
use crate::event::{Answer, GossipId, RequestError, Responder, SwarmEvent, Validation};
use crate::handle::{Peer, count};
use crate::handshake::HandshakeError;

/// The shortest interval between two reports of failed handshakes with peers outside the address
/// book.
const REFUSAL_REPORT_INTERVAL: Duration = Duration::from_secs(1);
/// A failed handshake counts as this many failures in the backoff, because the next attempt is
/// unlikely to succeed.
const REFUSED_FAILURES: u32 = 8;

impl From<Validation> for gossipsub::MessageAcceptance {
    fn from(validation: Validation) -> Self {
        match validation {
            Validation::Accept => Self::Accept,
            Validation::Reject => Self::Reject,
            Validation::Ignore => Self::Ignore,
        }
    }
}

impl Driver {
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
                let Some(state) = self
                    .peer_states
                    .get_mut(&peer_id)
                    .filter(|state| state.connections != connections)
                else {
                    return;
                };
                state.connections = connections;
                if connections == 0 {
                    self.on_disconnected(peer_id);
                    self.retry_or_forget(peer_id);
                }
            }
            Libp2pEvent::OutgoingConnectionError { peer_id: Some(peer), error, .. } => {
                tracing::debug!(%peer, %error, "dialling failed");
                if self.peer_states.get(&peer).is_some_and(|state| state.connections == 0) {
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

    fn on_connection(&mut self, peer: PeerId, connections: usize, version: Option<u16>) {
        let mut book = self.shared.book();
        let entry = book.peers.entry(peer);
        entry.or_insert_with(|| Peer::new(&self.config.limits)).version = version;
        drop(book);
        let state = self.peer_states.entry(peer).or_default();
        if std::mem::replace(&mut state.connections, connections) > 0 {
            return;
        }
        self.notify(SwarmEvent::Connected(peer));
        self.unschedule(peer);
    }

    pub(super) fn on_disconnected(&mut self, peer: PeerId) {
        if let Some(state) = self.peer_states.get_mut(&peer) {
            state.silent_pings = None;
        }
        self.with_peer(peer, |entry| {
            entry.version = None;
            entry.round_trip = None;
            entry.topics.clear();
        });
        self.notify(SwarmEvent::Disconnected(peer));
    }

    fn retry_or_forget(&mut self, peer: PeerId) {
        let known =
            self.shared.book().peers.get(&peer).is_some_and(|entry| !entry.addrs.is_empty());
        if known {
            self.retry(peer);
        } else {
            self.forget(peer);
        }
    }

    pub(super) fn forget(&mut self, peer: PeerId) {
        self.shared.book().peers.remove(&peer);
        self.unschedule(peer);
        self.peer_states.remove(&peer);
    }

    pub(super) fn on_refusal(&mut self, peer: PeerId, refusal: HandshakeError) {
        if let Some(state) = self.peer_states.get_mut(&peer) {
            state.failures = state.failures.max(REFUSED_FAILURES);
        } else if self.refusal_reported_at.is_some_and(|at| at.elapsed() < REFUSAL_REPORT_INTERVAL)
        {
            // Limit the rate of reports, because unknown peers can cause any number of failures.
            return;
        } else {
            self.refusal_reported_at = Some(Instant::now());
        }
        self.notify(SwarmEvent::Refused { peer, refusal });
    }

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
                        swarm.behaviour().member_protocols.subnet(connection_id),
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
        let reply = Responder::new(move |body| drop(answers.send(Answer::Reply(channel, body))));
        self.notify(SwarmEvent::Request { from, body, reply });
    }

    /// Passes a non-member's request to the application. `subnet` is the sender's IP address, or
    /// its /48 prefix with IPv6.
    ///
    /// The request is refused if the non-members' portion of the inbox is full. It is also refused
    /// without a `permit`, which means that its sender has too many requests in progress.
    fn on_other_request(
        &mut self,
        from: PeerId,
        subnet: Option<IpAddr>,
        permit: Option<OwnedSemaphorePermit>,
        body: Bytes,
        channel: ResponseChannel<Bytes>,
    ) {
        let Some(answers) = self.reply_to.upgrade() else {
            return;
        };
        if permit.is_none() {
            count(&self.shared.counters.inbound_refused, 1);
            return;
        }
        // The permit counts the request as in progress until `reply` is used or dropped.
        let reply = Responder::new(move |body| {
            drop(answers.send(Answer::OtherReply(channel, body)));
            drop(permit);
        });
        self.notify(SwarmEvent::OtherRequest { from, subnet, body, reply });
    }

    fn on_response(&mut self, id: PendingId, response: Bytes) {
        if let Some(PendingRequest { peer, answer }) = self.pending.remove(&id) {
            self.request_done(peer);
            drop(answer.send(Ok(response)));
        }
    }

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
        drop(answer.send(Err(error)));
    }

    fn request_done(&mut self, peer: PeerId) {
        if let Some(state) = self.peer_states.get_mut(&peer) {
            state.requests_in_flight = state.requests_in_flight.saturating_sub(1);
        }
    }

    fn on_gossip(&mut self, swarm: &mut Swarm<Behaviour>, event: gossipsub::Event) {
        match event {
            gossipsub::Event::Message { propagation_source: from, message_id, message }
                if message.topic.as_str() == PROBE_TOPIC =>
            {
                self.on_probe(&message.data);
                let id = GossipId { message: message_id, source: from };
                Self::on_answer(swarm, Answer::Validation(id, Validation::Ignore));
            }
            gossipsub::Event::Subscribed { peer_id, topic } if topic.as_str() == PROBE_TOPIC => {
                self.expect_probes(peer_id);
            }
            gossipsub::Event::Message { propagation_source: from, message_id, message } => {
                self.note_gossip(from);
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

    fn on_ping(&mut self, swarm: &mut Swarm<Behaviour>, event: ping::Event) {
        match event.result {
            // A non-member could have the same peer id as a member, so its round-trip time must not
            // be recorded as the member's.
            Ok(_) if !swarm.behaviour().member_protocols.is_member(event.connection) => {}
            Ok(round_trip) => {
                if let Some(state) = self.peer_states.get_mut(&event.peer) {
                    state.failures = 0;
                }
                self.with_peer(event.peer, |entry| entry.round_trip = Some(round_trip));
                self.check_probes(swarm, event.peer);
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
