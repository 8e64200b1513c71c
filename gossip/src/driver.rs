//! The *driver*: the task that owns the libp2p swarm and carries out the commands of the
//! *application*, the code that uses this crate. It is a single event loop whose handlers never
//! wait.
//!
//! The *address book* lists the peers that the application wants to stay connected to. The driver
//! dials them, and redials with backoff when a connection fails. It also tracks our requests until
//! their responses arrive.
//!
//! *Other peers* are peers that are not committee members. Their requests use a separate protocol.

use std::{
    collections::{BTreeSet, HashMap},
    hash::{BuildHasher, RandomState},
    sync::Arc,
    time::{Duration, Instant},
};

use bytes::Bytes;
use futures::StreamExt;
use libp2p::{
    PeerId, Swarm,
    request_response::OutboundRequestId,
    swarm::dial_opts::{DialOpts, PeerCondition},
};
use tokio::sync::{Notify, mpsc, oneshot};

use crate::behaviour::Behaviour;
use crate::config::SwarmConfig;
use crate::event::{Answer, RequestError};
use crate::handle::{Command, Peer, Shared, count};
use crate::inbox::Inbox;

mod events;
mod start;

pub use start::spawn;

/// When two peers know each other, the one with the larger id waits this long before dialling. That
/// usually avoids a second connection, which would cost about 70 KiB at each end.
const SECOND_DIALLER_DELAY: Duration = Duration::from_secs(1);

/// Why the event loop has returned.
enum Exit {
    /// The application has shut the swarm down, or has dropped its handles or its event receiver.
    Stopped,
    /// A connection's task has panicked, so the swarm must be rebuilt.
    Panicked,
}

/// Identifies one of our requests. The protocols for members and for other peers number their
/// requests independently, so the id includes the protocol.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct PendingId {
    /// Whether the request uses the protocol for other peers.
    as_other: bool,
    request_id: OutboundRequestId,
}

/// One of our requests that is waiting for its response.
struct PendingRequest {
    peer: PeerId,
    answer: oneshot::Sender<Result<Bytes, RequestError>>,
}

/// The driver's state for one peer that is connected or is to be dialled.
#[derive(Default)]
struct Link {
    /// The number of open connections on which the peer has proven to be a committee member.
    connections: usize,
    requests_in_flight: usize,
    /// The number of consecutive failures, counting failed dials and connections that never
    /// answered a ping.
    failures: u32,
    /// When to dial the peer next.
    due: Option<Instant>,
}

/// The state of the event loop. It outlives the libp2p swarm, which is rebuilt after a panic.
struct Driver {
    config: SwarmConfig,
    shared: Arc<Shared>,
    commands: mpsc::Receiver<Command>,
    /// The application's responses to requests, and its verdicts on whether gossip is valid.
    answers: mpsc::UnboundedReceiver<Answer>,
    /// The sending end of `answers`. Each incoming request gets a clone, through which the
    /// application responds. It is a weak sender, so that the driver does not keep its own queue
    /// open.
    reply_to: mpsc::WeakUnboundedSender<Answer>,
    /// The application's queue of events.
    inbox: Inbox,
    links: HashMap<PeerId, Link>,
    pending: HashMap<PendingId, PendingRequest>,
    /// The next dial time of every link, earliest first.
    timers: BTreeSet<(Instant, PeerId)>,
    /// A counter that is hashed with `random` to produce the jitter of each backoff.
    draws: u64,
    random: RandomState,
    /// When a failed handshake of a peer outside the address book was last reported.
    refusal_reported_at: Option<Instant>,
    /// Notified when a connection's task panics.
    panicked: Arc<Notify>,
}

impl Driver {
    /// Runs the event loop until the swarm is stopped or a connection's task panics.
    async fn run(&mut self, swarm: &mut Swarm<Behaviour>) -> Exit {
        let inbox = self.inbox.clone();
        loop {
            let due = self.timers.first().map(|&(at, _)| at);
            tokio::select! {
                // libp2p reports a connection change, a request, a response, gossip or a ping.
                event = swarm.select_next_some() => self.on_swarm(swarm, event),
                () = self.shared.wake.notified() => self.on_wake(swarm),
                command = self.commands.recv() => match command {
                    Some(command) => self.on_command(swarm, command),
                    None => return Exit::Stopped,
                },
                Some(answer) = self.answers.recv() => Self::on_answer(swarm, answer),
                () = sleep_until(due), if due.is_some() => self.dial_due_peers(swarm),
                () = self.panicked.notified() => return Exit::Panicked,
                () = self.shared.stop.notified() => return Exit::Stopped,
                // The application has dropped its event receiver.
                () = inbox.closed() => return Exit::Stopped,
            }
        }
    }

    /// Applies the address book changes, disconnections and failed handshakes that other tasks have
    /// queued.
    fn on_wake(&mut self, swarm: &mut Swarm<Behaviour>) {
        let mut book = self.shared.book();
        let (added, removed) = (std::mem::take(&mut book.added), std::mem::take(&mut book.removed));
        let to_disconnect = std::mem::take(&mut book.to_disconnect);
        drop(book);
        for peer in added {
            self.on_peer_added(peer);
        }
        for peer in removed {
            self.on_peer_removed(swarm, peer);
        }
        for peer in to_disconnect {
            hang_up(swarm, peer);
        }
        for (peer, refusal) in self.shared.handshakes.refusals() {
            // Lengthen the peer's backoff, and report the failed handshake to the application.
            self.on_refusal(peer, refusal);
        }
    }

    /// Schedules a dial for a peer that was added to the address book, unless it is already
    /// connected.
    fn on_peer_added(&mut self, peer: PeerId) {
        let link = self.links.entry(peer).or_default();
        if link.connections > 0 {
            return;
        }
        // After a failed dial, keep to the backoff even if the peer has new addresses. Without this
        // rule, every announcement of an address would cause a dial.
        match (link.failures, link.due) {
            (0, _) => self.schedule(peer, self.dial_delay(peer)),
            (_, Some(_)) => {}
            (_, None) => {
                let wait = self.backoff(peer).saturating_add(self.dial_delay(peer));
                self.schedule(peer, wait);
            }
        }
    }

    /// Disconnects a peer that was removed from the address book. Its state is dropped when its
    /// last connection closes.
    fn on_peer_removed(&mut self, swarm: &mut Swarm<Behaviour>, peer: PeerId) {
        if self.shared.book().peers.get(&peer).is_some_and(|entry| !entry.addrs.is_empty()) {
            // The peer has been added again in the meantime.
            return;
        }
        hang_up(swarm, peer);
        if self.links.get(&peer).is_none_or(|link| link.connections == 0) {
            // No connection is open, so drop the peer's link, timer and shared entry now.
            self.forget(peer);
        }
    }

    /// Schedules a dial for every peer in the address book after the swarm has been rebuilt.
    fn redial_address_book(&mut self) {
        let book = self.shared.book();
        let known = book.peers.iter().filter(|(_, peer)| !peer.addrs.is_empty());
        let known: Vec<PeerId> = known.map(|(&id, _)| id).collect();
        drop(book);
        for peer in known {
            self.on_peer_added(peer);
        }
    }

    /// Forgets all connections, pending requests and timers after a panic.
    fn reset(&mut self) {
        // Dropping the response channels fails the requests for the callers that wait on them.
        self.pending.clear();
        self.timers.clear();
        let gone: Vec<PeerId> = self
            .links
            .iter_mut()
            .filter_map(|(&peer, link)| {
                link.due = None;
                link.requests_in_flight = 0;
                (std::mem::take(&mut link.connections) > 0).then_some(peer)
            })
            .collect();
        for peer in gone {
            // Mark the peer as disconnected in the shared table, and notify the application.
            self.on_disconnected(peer);
        }
    }

    /// Carries out a command of the application: sends a request, or publishes gossip.
    fn on_command(&mut self, swarm: &mut Swarm<Behaviour>, command: Command) {
        match command {
            Command::Request { peer, body, as_other, answer } => {
                self.send_request(swarm, peer, body, as_other, answer)
            }
            Command::Publish { topic, body } => {
                let topic = libp2p::gossipsub::TopicHash::from_raw(topic);
                match swarm.behaviour_mut().member_protocols.inner.gossip.publish(topic, body) {
                    // A duplicate means that we or another peer have already published this
                    // message.
                    Ok(_) | Err(libp2p::gossipsub::PublishError::Duplicate) => {}
                    Err(error) => {
                        count(&self.shared.counters.gossip_unsent, 1);
                        tracing::debug!(%error, "gossip not sent");
                    }
                }
            }
            #[cfg(test)]
            // A test runs its closure on the libp2p swarm.
            Command::Do(action) => (action.0)(swarm),
        }
    }

    /// Sends a request to `peer`, and keeps `answer` to deliver the response. `as_other` selects
    /// the protocol for other peers. The request fails at once if the peer is not connected, or if
    /// too many of our requests to it are in flight.
    fn send_request(
        &mut self,
        swarm: &mut Swarm<Behaviour>,
        peer: PeerId,
        body: Bytes,
        as_other: bool,
        answer: oneshot::Sender<Result<Bytes, RequestError>>,
    ) {
        let link = self.links.get_mut(&peer).filter(|link| link.connections > 0);
        let refusal = match link {
            // Refuse at once, because libp2p would hold on to the request while it dials without
            // any address.
            None => RequestError::NotConnected,
            Some(link) if link.requests_in_flight >= self.config.limits.requests_per_peer_max => {
                RequestError::Busy
            }
            Some(link) => {
                link.requests_in_flight = link.requests_in_flight.saturating_add(1);
                let behaviour = swarm.behaviour_mut();
                let protocol = if as_other {
                    &mut behaviour.other_exchange
                } else {
                    &mut behaviour.member_protocols.inner.exchange
                };
                let request_id = protocol.send_request(&peer, body);
                self.pending
                    .insert(PendingId { as_other, request_id }, PendingRequest { peer, answer });
                return;
            }
        };
        // The caller may have given up by now.
        drop(answer.send(Err(refusal)));
    }

    /// Passes the application's response to a request, or its verdict on a gossip message, to
    /// libp2p. Gossipsub forwards a message only once the verdict accepts it. A response is
    /// discarded if its stream has closed in the meantime.
    fn on_answer(swarm: &mut Swarm<Behaviour>, answer: Answer) {
        match answer {
            // A response to a member.
            Answer::Reply(channel, body) => {
                drop(
                    swarm
                        .behaviour_mut()
                        .member_protocols
                        .inner
                        .exchange
                        .send_response(channel, body),
                );
            }
            // A response to a non-member.
            Answer::OtherReply(channel, body) => {
                drop(swarm.behaviour_mut().other_exchange.send_response(channel, body))
            }
            Answer::Verdict(id, verdict) => {
                let known = swarm
                    .behaviour_mut()
                    .member_protocols
                    .inner
                    .gossip
                    .report_message_validation_result(&id.message, &id.source, verdict.into());
                if !known {
                    tracing::debug!("verdict on a message that is no longer kept");
                }
            }
        }
    }

    /// Dials every peer whose timer has expired, unless it has connected in the meantime.
    fn dial_due_peers(&mut self, swarm: &mut Swarm<Behaviour>) {
        let now = Instant::now();
        while let Some(&(at, peer)) = self.timers.first() {
            if at > now {
                return;
            }
            self.timers.pop_first();
            let Some(link) = self.links.get_mut(&peer) else {
                continue;
            };
            link.due = None;
            if link.connections == 0 {
                self.dial(swarm, peer);
            }
        }
    }

    /// Dials `peer` at all its addresses, unless it has been removed from the address book.
    /// Schedules a retry if libp2p refuses to start the dial.
    fn dial(&mut self, swarm: &mut Swarm<Behaviour>, peer: PeerId) {
        let addrs = self
            .shared
            .book()
            .peers
            .get(&peer)
            .map(|entry| entry.addrs.clone())
            .unwrap_or_default();
        if addrs.is_empty() {
            return;
        }
        let options = DialOpts::peer_id(peer)
            // `PeerCondition::Disconnected` would be wrong here, because a non-member connection
            // with the same id must not prevent the dial.
            .condition(PeerCondition::NotDialing)
            .addresses(addrs)
            // By default libp2p dials from the listening port. That helps with NATs, but a new
            // connection can collide with the remains of the previous one.
            .allocate_new_port()
            .build();
        if let Err(error) = swarm.dial(options) {
            tracing::debug!(%peer, %error, "not dialled");
            self.retry(peer);
        }
    }

    /// Counts a failure, and schedules the peer's next dial after the backoff.
    fn retry(&mut self, peer: PeerId) {
        let wait = self.backoff(peer).saturating_add(self.dial_delay(peer));
        if let Some(link) = self.links.get_mut(&peer) {
            link.failures = link.failures.saturating_add(1);
        }
        self.schedule(peer, wait);
    }

    /// Sets the timer to dial `peer` after `wait`, replacing any earlier timer for that peer.
    fn schedule(&mut self, peer: PeerId, wait: Duration) {
        let now = Instant::now();
        let at = now.checked_add(wait).unwrap_or(now);
        if let Some(link) = self.links.get_mut(&peer) {
            if let Some(old) = link.due.replace(at) {
                self.timers.remove(&(old, peer));
            }
            self.timers.insert((at, peer));
        }
    }

    /// Cancels the timer for dialling `peer`, if there is one.
    fn unschedule(&mut self, peer: PeerId) {
        if let Some(old) = self.links.get_mut(&peer).and_then(|link| link.due.take()) {
            self.timers.remove(&(old, peer));
        }
    }

    /// Returns the wait before the next dial. It grows exponentially with the peer's failures, and
    /// is randomly shortened by up to half so that peers do not all reconnect at once.
    fn backoff(&mut self, peer: PeerId) -> Duration {
        let limits = &self.config.limits;
        let failures = self.links.get(&peer).map_or(0, |link| link.failures);
        let doubled = 1u32.checked_shl(failures.min(20)).unwrap_or(u32::MAX);
        let whole = limits.backoff_min.saturating_mul(doubled).min(limits.backoff_max);
        self.draws = self.draws.wrapping_add(1);
        // The hasher is keyed with system randomness. The jitter does not need to be secret.
        let draw = u32::from(self.random.hash_one((self.draws, peer)).to_le_bytes()[0]);
        let half = whole.checked_div(2).unwrap_or_default();
        let part = half.saturating_mul(draw).checked_div(255).unwrap_or_default();
        half.saturating_add(part)
    }

    /// Returns the extra wait that keeps two peers from dialling each other at once. See
    /// [`SECOND_DIALLER_DELAY`].
    fn dial_delay(&self, peer: PeerId) -> Duration {
        // A visited peer is one that we connect to only temporarily. It does not dial us, so there
        // is no need to wait for it.
        let is_visited = self.shared.book().peers.get(&peer).is_some_and(|entry| entry.is_visited);
        if is_visited || self.shared.local < peer { Duration::ZERO } else { SECOND_DIALLER_DELAY }
    }

    /// Applies `change` to the peer's entry in the table that is shared with the application. Does
    /// nothing if the peer is neither connected nor in the address book.
    fn with_peer(&self, peer: PeerId, change: impl FnOnce(&mut Peer)) {
        if let Some(entry) = self.shared.book().peers.get_mut(&peer) {
            change(entry);
        }
    }
}

/// Closes all connections to `peer`.
fn hang_up(swarm: &mut Swarm<Behaviour>, peer: PeerId) {
    if swarm.disconnect_peer_id(peer).is_err() {
        tracing::debug!(%peer, "nothing to hang up");
    }
}

/// Sleeps until `due`. Returns at once for `None`, in which case the event loop does not poll it.
async fn sleep_until(due: Option<Instant>) {
    if let Some(at) = due {
        tokio::time::sleep_until(at.into()).await;
    }
}
