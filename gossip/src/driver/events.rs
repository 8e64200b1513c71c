//! Handles libp2p's events.
//!
//! A *member* is a peer that has proven in the handshake that it belongs to a committee. *Other
//! peers* may only send requests.

use std::net::IpAddr;
use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use libp2p::{
    PeerId, Swarm, gossipsub, ping,
    request_response::{self, Message, OutboundFailure, ResponseChannel},
    swarm::SwarmEvent as Happened,
};

use super::{Bytes, Driver, PendingId, PendingRequest};
use crate::behaviour::{Behaviour, BehaviourEvent, TalkEvent};
use crate::codec::Request;
use crate::event::{GossipId, ReplySlot, RequestError, SwarmEvent, Verdict};
use crate::handle::{Peer, count};
use crate::handshake::HandshakeError;

/// The shortest interval between two reports of failed handshakes with peers outside the address
/// book.
const REFUSALS_APART: Duration = Duration::from_secs(1);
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
    pub(super) fn on_swarm(
        &mut self,
        swarm: &mut Swarm<Behaviour>,
        happened: Happened<BehaviourEvent>,
    ) {
        match happened {
            Happened::Behaviour(BehaviourEvent::Talk(TalkEvent::Exchange(event))) => {
                self.on_exchange(swarm, event, false)
            }
            Happened::Behaviour(BehaviourEvent::OtherExchange(event)) => {
                self.on_exchange(swarm, event, true)
            }
            Happened::Behaviour(BehaviourEvent::Talk(TalkEvent::Gossip(event))) => {
                self.on_gossip(swarm, event)
            }
            Happened::Behaviour(BehaviourEvent::Talk(TalkEvent::Messages(event))) => match event {},
            Happened::Behaviour(BehaviourEvent::Ping(event)) => self.on_ping(swarm, event),
            // Only members' connections are tracked and reported to the application. There may be
            // thousands of other peers, and one of them may use a copy of a member's identity.
            Happened::ConnectionEstablished { peer_id, connection_id, .. }
                if swarm.behaviour().talk.is_member(connection_id) =>
            {
                let talk = &swarm.behaviour().talk;
                self.on_connection(peer_id, talk.connections(peer_id), talk.version(peer_id));
            }
            Happened::ConnectionClosed { peer_id, cause, .. } => {
                tracing::debug!(peer = %peer_id, ?cause, "connection closed");
                let connections = swarm.behaviour().talk.connections(peer_id);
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
            Happened::OutgoingConnectionError { peer_id: Some(peer), error, .. } => {
                tracing::debug!(%peer, %error, "dialling failed");
                if self.links.get(&peer).is_some_and(|link| link.connections == 0) {
                    self.retry_or_forget(peer);
                }
            }
            Happened::NewListenAddr { address, .. } if address != self.config.listen => {
                self.inbox.push(SwarmEvent::Listening(address), None);
            }
            Happened::ListenerClosed { reason, .. } => {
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
        } else if self.reported.is_some_and(|at| at.elapsed() < REFUSALS_APART) {
            // Limit the rate of reports, because unknown peers can cause any number of failures.
            return;
        } else {
            self.reported = Some(Instant::now());
        }
        self.notify(SwarmEvent::Refused { peer, refusal });
    }

    /// Reports a connection event to the application. The event is dropped only if the application
    /// is thousands of events behind.
    fn notify(&mut self, event: SwarmEvent) {
        if self.inbox.has_room(0) {
            self.inbox.push(event, None);
        } else {
            count(&self.shared.counters.inbound_refused, 1);
        }
    }

    fn on_exchange(
        &mut self,
        swarm: &Swarm<Behaviour>,
        event: request_response::Event<Request, Bytes>,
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
                        swarm.behaviour().talk.origin(connection_id),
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

    /// Passes a member's request to the application. Dropping `channel` tells the peer that the
    /// request was refused.
    fn on_request(&mut self, from: PeerId, request: Request, channel: ResponseChannel<Bytes>) {
        // The codec never decodes a `Request::Out`. If all handles are gone, nobody is left to
        // reply.
        let (Request::In(body, budget), Some(answers)) = (request, self.reply_to.upgrade()) else {
            return;
        };
        if !self.inbox.has_room(body.len()) {
            count(&self.shared.counters.inbound_refused, 1);
            return;
        }
        let reply = ReplySlot { channel, answers, permit: None };
        self.inbox.push(SwarmEvent::Request { from, body, reply }, budget);
    }

    /// Passes a non-member's request to the application. The request is refused if members' events
    /// are waiting for the application, or if too many such requests are in progress.
    fn on_other_request(
        &mut self,
        from: PeerId,
        origin: Option<IpAddr>,
        request: Request,
        channel: ResponseChannel<Bytes>,
    ) {
        let (Request::In(body, budget), Some(answers)) = (request, self.reply_to.upgrade()) else {
            return;
        };
        let permit = Arc::clone(&self.other_requests)
            .try_acquire_owned()
            .ok()
            .filter(|_| self.inbox.is_clear());
        if permit.is_none() {
            count(&self.shared.counters.inbound_refused, 1);
            return;
        }
        let reply = ReplySlot { channel, answers, permit };
        self.inbox.push(SwarmEvent::OtherRequest { from, origin, body, reply }, budget);
    }

    fn on_response(&mut self, id: PendingId, response: Bytes) {
        if let Some(PendingRequest { peer, answer }) = self.pending.remove(&id) {
            self.request_done(peer);
            // The caller may have given up.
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
        // The caller may have given up.
        drop(answer.send(Err(error)));
    }

    fn request_done(&mut self, peer: PeerId) {
        if let Some(link) = self.links.get_mut(&peer) {
            link.requests_in_flight = link.requests_in_flight.saturating_sub(1);
        }
    }

    fn on_gossip(&mut self, swarm: &mut Swarm<Behaviour>, event: gossipsub::Event) {
        match event {
            gossipsub::Event::Message { propagation_source: from, message_id, message } => {
                let body = Bytes::from(message.data);
                // Drop gossip while the application is behind. That is harmless, because gossip
                // arrives over several paths and again in the next epoch.
                if !self.inbox.is_clear() {
                    count(&self.shared.counters.gossip_ignored, 1);
                    let ignore = gossipsub::MessageAcceptance::Ignore;
                    swarm.behaviour_mut().talk.inner.gossip.report_message_validation_result(
                        &message_id,
                        &from,
                        ignore,
                    );
                    return;
                }
                let topic = message.topic.into_string();
                let id = GossipId { message: message_id, source: from };
                let event = SwarmEvent::Gossip { from, topic, id, body };
                count(&self.shared.counters.gossip_received, 1);
                self.inbox.push(event, None);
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
            // A non-member may use a member's id, so its round-trip time must not be recorded as
            // the member's.
            Ok(_) if !swarm.behaviour().talk.is_member(event.connection) => {}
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
