//! Handles libp2p's events.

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

use super::{Bytes, Driver, Question, QuestionId};
use crate::behaviour::{Behaviour, BehaviourEvent, TalkEvent};
use crate::codec::Request;
use crate::event::{GossipId, ReplySlot, RequestError, SwarmEvent, Verdict};
use crate::handle::{Peer, count};
use crate::handshake::HandshakeError;

/// Time between two reported failures of peers outside the address book.
const REFUSALS_APART: Duration = Duration::from_secs(1);
/// Failures that a failed handshake counts as: the next one will hardly succeed.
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
            // Connections of other peers do not count, and the application does not hear of them:
            // there may be thousands, and one may use a copy of a member's identity.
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
                // Only an error of the system ends accepting. Open connections stay.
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

    /// The last connection is gone: tells the application and clears what was true of the
    /// connection.
    pub(super) fn on_disconnected(&mut self, peer: PeerId) {
        self.with_peer(peer, |entry| {
            entry.version = None;
            entry.round_trip = None;
            entry.topics.clear();
        });
        self.notify(SwarmEvent::Disconnected(peer));
    }

    /// Dials a known peer again, and drops the state of an unknown one.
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

    /// A handshake failed.
    pub(super) fn on_refusal(&mut self, peer: PeerId, refusal: HandshakeError) {
        if let Some(link) = self.links.get_mut(&peer) {
            link.failures = link.failures.max(REFUSED_FAILURES);
        } else if self.reported.is_some_and(|at| at.elapsed() < REFUSALS_APART) {
            // Unknown peers can cause any number of these.
            return;
        } else {
            self.reported = Some(Instant::now());
        }
        self.notify(SwarmEvent::Refused { peer, refusal });
    }

    /// Reports a change of connections. It is dropped only if thousands wait for a slow
    /// application.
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
        let id = |request_id| QuestionId { as_other: is_other, request_id };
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

    /// A member's request. Dropping `channel` tells the peer that it was refused.
    fn on_request(&mut self, from: PeerId, request: Request, channel: ResponseChannel<Bytes>) {
        // `Request::Out` is never read. Without a handle there is no reply.
        let (Request::Question(body, budget), Some(answers)) = (request, self.reply_to.upgrade())
        else {
            return;
        };
        if !self.inbox.has_room(body.len()) {
            count(&self.shared.counters.inbound_refused, 1);
            return;
        }
        let reply = ReplySlot { channel, answers, permit: None };
        self.inbox.push(SwarmEvent::Request { from, body, reply }, budget);
    }

    /// Another peer's request. It is refused while members wait for the application, and when too
    /// many are under way.
    fn on_other_request(
        &mut self,
        from: PeerId,
        origin: Option<IpAddr>,
        request: Request,
        channel: ResponseChannel<Bytes>,
    ) {
        let (Request::Question(body, budget), Some(answers)) = (request, self.reply_to.upgrade())
        else {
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

    fn on_response(&mut self, id: QuestionId, response: Bytes) {
        if let Some(Question { peer, answer }) = self.pending.remove(&id) {
            self.question_done(peer);
            // The asker may have given up.
            drop(answer.send(Ok(response)));
        }
    }

    fn on_failure(&mut self, id: QuestionId, error: &OutboundFailure) {
        let Some(Question { peer, answer }) = self.pending.remove(&id) else {
            return;
        };
        self.question_done(peer);
        let error = match error {
            OutboundFailure::DialFailure => RequestError::NotConnected,
            OutboundFailure::Timeout => RequestError::Timeout,
            OutboundFailure::UnsupportedProtocols => RequestError::WrongProtocol,
            OutboundFailure::ConnectionClosed | OutboundFailure::Io(_) => RequestError::NoAnswer,
        };
        // The asker may have given up.
        drop(answer.send(Err(error)));
    }

    fn question_done(&mut self, peer: PeerId) {
        if let Some(link) = self.links.get_mut(&peer) {
            link.questions = link.questions.saturating_sub(1);
        }
    }

    fn on_gossip(&mut self, swarm: &mut Swarm<Behaviour>, event: gossipsub::Event) {
        match event {
            gossipsub::Event::Message { propagation_source: from, message_id, message } => {
                let body = Bytes::from(message.data);
                // A slow application can miss gossip: it arrives by several ways, and again in the
                // next epoch.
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
            // Another peer may use a member's id. Its round trip says nothing about the member.
            Ok(_) if !swarm.behaviour().talk.is_member(event.connection) => {}
            Ok(round_trip) => {
                // A connection that answers pings ends a row of failures.
                if let Some(link) = self.links.get_mut(&event.peer) {
                    link.failures = 0;
                }
                self.with_peer(event.peer, |entry| entry.round_trip = Some(round_trip));
            }
            Err(ping::Failure::Unsupported) => {}
            Err(error) => {
                // libp2p only reports it. A dead connection would swallow messages, so it is closed
                // and the peer is dialled again.
                tracing::debug!(peer = %event.peer, %error, "ping failed");
                swarm.close_connection(event.connection);
            }
        }
    }
}
