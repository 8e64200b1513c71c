//! The task that owns the libp2p swarm and carries out the application's commands. It is a single
//! event loop whose handlers never wait.
//!
//! The driver dials the peers of the [address book](crate::PeerAddr), and redials with backoff when
//! a connection fails.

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
mod probes;
mod start;

pub use start::spawn;

/// When two peers know each other, the one with the larger id waits this long before dialling. That
/// usually avoids a second connection, which would cost about 70 KiB at each end.
const SECOND_DIALLER_DELAY: Duration = Duration::from_secs(1);

enum Exit {
    Stopped,
    Panicked,
}

/// Identifies one of our requests. The protocols for members and for other peers number their
/// requests independently, so the id includes the protocol.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct PendingId {
    as_other: bool,
    request_id: OutboundRequestId,
}

struct PendingRequest {
    peer: PeerId,
    answer: oneshot::Sender<Result<Bytes, RequestError>>,
}

#[derive(Default)]
struct PeerState {
    /// The number of open connections on which the peer has proven to be a committee member.
    connections: usize,
    requests_in_flight: usize,
    /// The number of consecutive failures, counting failed dials and connections that never
    /// answered a ping.
    failures: u32,
    due: Option<Instant>,
    /// The pings that the peer has answered since its last gossip, if it sends [`probes`].
    silent_pings: Option<u32>,
}

/// The state of the event loop. It outlives the libp2p swarm, which is rebuilt after a panic.
struct Driver {
    config: SwarmConfig,
    shared: Arc<Shared>,
    commands: mpsc::Receiver<Command>,
    /// The application's responses to requests, and its validations of gossip.
    answers: mpsc::UnboundedReceiver<Answer>,
    /// The sending end of `answers`. It is weak, so that the driver does not keep its own queue
    /// open.
    reply_to: mpsc::WeakUnboundedSender<Answer>,
    inbox: Inbox,
    peer_states: HashMap<PeerId, PeerState>,
    pending: HashMap<PendingId, PendingRequest>,
    /// The next dial time of every peer, earliest first.
    timers: BTreeSet<(Instant, PeerId)>,
    /// A counter that is hashed with `random` to produce random numbers.
    draws: u64,
    random: RandomState,
    /// When a failed handshake of a peer outside the address book was last reported.
    refusal_reported_at: Option<Instant>,
    panicked: Arc<Notify>,
}

impl Driver {
    async fn run(&mut self, swarm: &mut Swarm<Behaviour>) -> Exit {
        let inbox = self.inbox.clone();
        let mut probing = tokio::time::interval(probes::INTERVAL);
        probing.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        loop {
            let due = self.timers.first().map(|&(at, _)| at);
            tokio::select! {
                event = swarm.select_next_some() => self.on_swarm(swarm, event),
                () = self.shared.wake.notified() => self.on_wake(swarm),
                command = self.commands.recv() => match command {
                    Some(command) => self.on_command(swarm, command),
                    None => return Exit::Stopped,
                },
                Some(answer) = self.answers.recv() => Self::on_answer(swarm, answer),
                () = sleep_until(due), if due.is_some() => self.dial_due_peers(swarm),
                _ = probing.tick() => self.publish_probe(swarm),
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
            self.on_refusal(peer, refusal);
        }
    }

    fn on_peer_added(&mut self, peer: PeerId) {
        let state = self.peer_states.entry(peer).or_default();
        if state.connections > 0 {
            return;
        }
        // After a failed dial, keep to the backoff even if the peer has new addresses. Without this
        // rule, every announcement of an address would cause a dial.
        match (state.failures, state.due) {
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
        if self.peer_states.get(&peer).is_none_or(|state| state.connections == 0) {
            self.forget(peer);
        }
    }

    fn redial_address_book(&mut self) {
        let book = self.shared.book();
        let known = book.peers.iter().filter(|(_, peer)| !peer.addrs.is_empty());
        let known: Vec<PeerId> = known.map(|(&id, _)| id).collect();
        drop(book);
        for peer in known {
            self.on_peer_added(peer);
        }
    }

    fn reset(&mut self) {
        // Dropping the response channels fails the requests for the callers that wait on them.
        self.pending.clear();
        self.timers.clear();
        let gone: Vec<PeerId> = self
            .peer_states
            .iter_mut()
            .filter_map(|(&peer, state)| {
                state.due = None;
                state.requests_in_flight = 0;
                (std::mem::take(&mut state.connections) > 0).then_some(peer)
            })
            .collect();
        for peer in gone {
            self.on_disconnected(peer);
        }
    }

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
            Command::Do(action) => (action.0)(swarm),
        }
    }

    fn send_request(
        &mut self,
        swarm: &mut Swarm<Behaviour>,
        peer: PeerId,
        body: Bytes,
        as_other: bool,
        answer: oneshot::Sender<Result<Bytes, RequestError>>,
    ) {
        let state = self.peer_states.get_mut(&peer).filter(|state| state.connections > 0);
        let refusal = match state {
            // Refuse at once, because libp2p would hold on to the request while it dials without
            // any address.
            None => RequestError::NotConnected,
            Some(state) if state.requests_in_flight >= self.config.limits.requests_per_peer_max => {
                RequestError::Busy
            }
            Some(state) => {
                state.requests_in_flight = state.requests_in_flight.saturating_add(1);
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

    /// Passes the application's response, or its validation of gossip, to libp2p. A response is
    /// discarded if its stream has closed in the meantime.
    fn on_answer(swarm: &mut Swarm<Behaviour>, answer: Answer) {
        match answer {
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
            Answer::OtherReply(channel, body) => {
                drop(swarm.behaviour_mut().other_exchange.send_response(channel, body))
            }
            Answer::Validation(id, validation) => {
                let known = swarm
                    .behaviour_mut()
                    .member_protocols
                    .inner
                    .gossip
                    .report_message_validation_result(&id.message, &id.source, validation.into());
                if !known {
                    tracing::debug!("validation of a message that is no longer kept");
                }
            }
        }
    }

    fn dial_due_peers(&mut self, swarm: &mut Swarm<Behaviour>) {
        let now = Instant::now();
        while let Some(&(at, peer)) = self.timers.first() {
            if at > now {
                return;
            }
            self.timers.pop_first();
            let Some(state) = self.peer_states.get_mut(&peer) else {
                continue;
            };
            state.due = None;
            if state.connections == 0 {
                self.dial(swarm, peer);
            }
        }
    }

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

    fn retry(&mut self, peer: PeerId) {
        let wait = self.backoff(peer).saturating_add(self.dial_delay(peer));
        if let Some(state) = self.peer_states.get_mut(&peer) {
            state.failures = state.failures.saturating_add(1);
        }
        self.schedule(peer, wait);
    }

    fn schedule(&mut self, peer: PeerId, wait: Duration) {
        let now = Instant::now();
        let at = now.checked_add(wait).unwrap_or(now);
        if let Some(state) = self.peer_states.get_mut(&peer) {
            if let Some(old) = state.due.replace(at) {
                self.timers.remove(&(old, peer));
            }
            self.timers.insert((at, peer));
        }
    }

    fn unschedule(&mut self, peer: PeerId) {
        if let Some(old) = self.peer_states.get_mut(&peer).and_then(|state| state.due.take()) {
            self.timers.remove(&(old, peer));
        }
    }

    /// Returns the wait before the next dial. It grows exponentially with the peer's failures, and
    /// is randomly shortened by up to half so that peers do not all reconnect at once.
    fn backoff(&mut self, peer: PeerId) -> Duration {
        let limits = &self.config.limits;
        let failures = self.peer_states.get(&peer).map_or(0, |state| state.failures);
        let doubled = 1u32.checked_shl(failures.min(20)).unwrap_or(u32::MAX);
        let whole = limits.backoff_min.saturating_mul(doubled).min(limits.backoff_max);
        let draw = u32::from(self.draw(peer).to_le_bytes()[0]);
        let half = whole.checked_div(2).unwrap_or_default();
        let part = half.saturating_mul(draw).checked_div(255).unwrap_or_default();
        half.saturating_add(part)
    }

    /// Returns a random number that need not be secret. The hasher is keyed with system randomness.
    fn draw(&mut self, peer: PeerId) -> u64 {
        self.draws = self.draws.wrapping_add(1);
        self.random.hash_one((self.draws, peer))
    }

    /// Returns the extra wait that keeps two peers from dialling each other at once. See
    /// [`SECOND_DIALLER_DELAY`].
    fn dial_delay(&self, peer: PeerId) -> Duration {
        // A peer that we only [visit](crate::SwarmHandle::visit) does not dial us, so there is no
        // need to wait for it.
        let is_visited = self.shared.book().peers.get(&peer).is_some_and(|entry| entry.is_visited);
        if is_visited || self.shared.local < peer { Duration::ZERO } else { SECOND_DIALLER_DELAY }
    }

    fn with_peer(&self, peer: PeerId, change: impl FnOnce(&mut Peer)) {
        if let Some(entry) = self.shared.book().peers.get_mut(&peer) {
            change(entry);
        }
    }
}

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
