//! The task that owns libp2p: one loop that awaits only the next event.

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
use tokio::sync::{Notify, Semaphore, mpsc, oneshot};

use crate::behaviour::Behaviour;
use crate::codec::Request;
use crate::config::SwarmConfig;
use crate::event::{Answer, RequestError};
use crate::handle::{Command, Peer, Shared, count};
use crate::inbox::Inbox;

mod events;
mod start;

pub use start::spawn;

/// Of two peers that know each other, the one with the larger id dials this much later. So usually
/// there is one connection and not two; each takes some 70 KiB at both ends.
const SECOND_DIALLER_DELAY: Duration = Duration::from_secs(1);
enum Exit {
    Stopped,
    Panicked,
}

/// Each of the two exchanges numbers its own requests.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct QuestionId {
    as_other: bool,
    request_id: OutboundRequestId,
}

/// A question of ours.
struct Question {
    peer: PeerId,
    answer: oneshot::Sender<Result<Bytes, RequestError>>,
}

/// State of one peer.
#[derive(Default)]
struct Link {
    connections: usize,
    questions: usize,
    /// Failures in a row: failed dials, and connections that never answered a ping.
    failures: u32,
    /// When to dial it.
    due: Option<Instant>,
}

struct Driver {
    config: SwarmConfig,
    shared: Arc<Shared>,
    commands: mpsc::Receiver<Command>,
    answers: mpsc::UnboundedReceiver<Answer>,
    /// For reply slots; weak, so that the task itself does not keep its own queue open.
    reply_to: mpsc::WeakUnboundedSender<Answer>,
    inbox: Inbox,
    /// Permits for requests of other peers.
    other_requests: Arc<Semaphore>,
    links: HashMap<PeerId, Link>,
    pending: HashMap<QuestionId, Question>,
    /// The `due` of every link, ordered.
    timers: BTreeSet<(Instant, PeerId)>,
    /// Random numbers drawn so far.
    draws: u64,
    random: RandomState,
    /// When a failed handshake of a peer outside the address book was last reported.
    reported: Option<Instant>,
    panicked: Arc<Notify>,
}

impl Driver {
    async fn run(&mut self, swarm: &mut Swarm<Behaviour>) -> Exit {
        let delivery = self.inbox.delivery().clone();
        loop {
            self.inbox.pump();
            let due = self.timers.first().map(|&(at, _)| at);
            tokio::select! {
                happened = swarm.select_next_some() => self.on_swarm(swarm, happened),
                () = self.shared.wake.notified() => self.on_wake(swarm),
                command = self.commands.recv() => match command {
                    Some(command) => self.on_command(swarm, command),
                    None => return Exit::Stopped,
                },
                Some(answer) = self.answers.recv() => Self::on_answer(swarm, answer),
                () = self.inbox.room(), if self.inbox.waits() => {}
                () = sleep_until(due), if due.is_some() => self.on_due(swarm),
                () = self.panicked.notified() => return Exit::Panicked,
                () = self.shared.stop.notified() => return Exit::Stopped,
                () = delivery.closed() => return Exit::Stopped,
            }
        }
    }

    /// The address book has changed, or a connection was closed.
    fn on_wake(&mut self, swarm: &mut Swarm<Behaviour>) {
        let mut book = self.shared.book();
        let (added, removed) = (std::mem::take(&mut book.added), std::mem::take(&mut book.removed));
        let hung_up = std::mem::take(&mut book.hung_up);
        drop(book);
        for peer in added {
            self.admit(peer);
        }
        for peer in removed {
            self.dismiss(swarm, peer);
        }
        for peer in hung_up {
            hang_up(swarm, peer);
        }
        for (peer, refusal) in self.shared.handshakes.refusals() {
            self.on_refusal(peer, refusal);
        }
    }

    /// A peer is in the address book: it is dialled.
    fn admit(&mut self, peer: PeerId) {
        let link = self.links.entry(peer).or_default();
        if link.connections > 0 {
            return;
        }
        // New addresses do not shorten the wait after a failure. Otherwise each new address record
        // would cause a dial.
        match (link.failures, link.due) {
            (0, _) => self.schedule(peer, self.dial_delay(peer)),
            (_, Some(_)) => {}
            (_, None) => {
                let wait = self.backoff(peer).saturating_add(self.dial_delay(peer));
                self.schedule(peer, wait);
            }
        }
    }

    /// A peer has left the address book: its connections are closed, and its state is dropped with
    /// the last of them.
    fn dismiss(&mut self, swarm: &mut Swarm<Behaviour>, peer: PeerId) {
        if self.shared.book().peers.get(&peer).is_some_and(|entry| !entry.addrs.is_empty()) {
            // Added again meanwhile.
            return;
        }
        hang_up(swarm, peer);
        if self.links.get(&peer).is_none_or(|link| link.connections == 0) {
            self.forget(peer);
        }
    }

    /// After a restart: the whole address book.
    fn readmit(&mut self) {
        let book = self.shared.book();
        let known = book.peers.iter().filter(|(_, peer)| !peer.addrs.is_empty());
        let known: Vec<PeerId> = known.map(|(&id, _)| id).collect();
        drop(book);
        for peer in known {
            self.admit(peer);
        }
    }

    /// After a panic: no connection, no stream, no timer is left.
    fn reset(&mut self) {
        self.pending.clear(); // drops the askers' channels, which tells them
        self.timers.clear();
        let gone: Vec<PeerId> = self
            .links
            .iter_mut()
            .filter_map(|(&peer, link)| {
                link.due = None;
                link.questions = 0;
                (std::mem::take(&mut link.connections) > 0).then_some(peer)
            })
            .collect();
        for peer in gone {
            self.on_disconnected(peer);
        }
    }

    fn on_command(&mut self, swarm: &mut Swarm<Behaviour>, command: Command) {
        match command {
            Command::Request { peer, body, as_other, answer } => {
                self.ask(swarm, peer, body, as_other, answer)
            }
            Command::Publish { topic, body } => {
                let topic = libp2p::gossipsub::TopicHash::from_raw(topic);
                match swarm.behaviour_mut().talk.inner.gossip.publish(topic, body) {
                    // A duplicate is on its way already, ours or another's.
                    Ok(_) | Err(libp2p::gossipsub::PublishError::Duplicate) => {}
                    Err(error) => {
                        count(&self.shared.counters.gossip_unsent, 1);
                        tracing::debug!(%error, "gossip not sent");
                    }
                }
            }
            #[cfg(test)]
            Command::Do(deed) => (deed.0)(swarm),
        }
    }

    fn ask(
        &mut self,
        swarm: &mut Swarm<Behaviour>,
        peer: PeerId,
        body: Bytes,
        as_other: bool,
        answer: oneshot::Sender<Result<Bytes, RequestError>>,
    ) {
        let link = self.links.get_mut(&peer).filter(|link| link.connections > 0);
        let refusal = match link {
            // libp2p would dial without addresses and keep the request meanwhile.
            None => RequestError::NotConnected,
            Some(link) if link.questions >= self.config.limits.requests_per_peer_max => {
                RequestError::Busy
            }
            Some(link) => {
                link.questions = link.questions.saturating_add(1);
                let behaviour = swarm.behaviour_mut();
                let ask = if as_other {
                    &mut behaviour.other_exchange
                } else {
                    &mut behaviour.talk.inner.exchange
                };
                let request_id = ask.send_request(&peer, Request::Out(body));
                self.pending.insert(QuestionId { as_other, request_id }, Question { peer, answer });
                return;
            }
        };
        // The asker may have given up by now.
        drop(answer.send(Err(refusal)));
    }

    fn on_answer(swarm: &mut Swarm<Behaviour>, answer: Answer) {
        match answer {
            Answer::Reply(channel, body) => {
                drop(swarm.behaviour_mut().talk.inner.exchange.send_response(channel, body));
            }
            Answer::OtherReply(channel, body) => {
                drop(swarm.behaviour_mut().other_exchange.send_response(channel, body))
            }
            Answer::Verdict(id, verdict) => {
                let known = swarm
                    .behaviour_mut()
                    .talk
                    .inner
                    .gossip
                    .report_message_validation_result(&id.message, &id.source, verdict.into());
                if !known {
                    tracing::debug!("verdict on a message that is no longer kept");
                }
            }
        }
    }

    fn on_due(&mut self, swarm: &mut Swarm<Behaviour>) {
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
            // Not `Disconnected`: another peer may be connected with this id, which does not count.
            .condition(PeerCondition::NotDialing)
            .addresses(addrs)
            // libp2p dials from the listening port by default. That helps against NATs, but a new
            // connection can collide with the remains of the last one.
            .allocate_new_port()
            .build();
        if let Err(error) = swarm.dial(options) {
            tracing::debug!(%peer, %error, "not dialled");
            self.retry(peer);
        }
    }

    /// Dials the peer again after a wait that grows with its failures.
    fn retry(&mut self, peer: PeerId) {
        let wait = self.backoff(peer).saturating_add(self.dial_delay(peer));
        if let Some(link) = self.links.get_mut(&peer) {
            link.failures = link.failures.saturating_add(1);
        }
        self.schedule(peer, wait);
    }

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

    fn unschedule(&mut self, peer: PeerId) {
        if let Some(old) = self.links.get_mut(&peer).and_then(|link| link.due.take()) {
            self.timers.remove(&(old, peer));
        }
    }

    /// Exponential in the failures, and random between half and the whole, so that peers do not all
    /// come back at once.
    fn backoff(&mut self, peer: PeerId) -> Duration {
        let limits = &self.config.limits;
        let failures = self.links.get(&peer).map_or(0, |link| link.failures);
        let doubled = 1u32.checked_shl(failures.min(20)).unwrap_or(u32::MAX);
        let whole = limits.backoff_min.saturating_mul(doubled).min(limits.backoff_max);
        self.draws = self.draws.wrapping_add(1);
        // Keyed with system randomness; it need not be secret.
        let draw = u32::from(self.random.hash_one((self.draws, peer)).to_le_bytes()[0]);
        let half = whole.checked_div(2).unwrap_or_default();
        let part = half.saturating_mul(draw).checked_div(255).unwrap_or_default();
        half.saturating_add(part)
    }

    /// See [`SECOND_DIALLER_DELAY`].
    fn dial_delay(&self, peer: PeerId) -> Duration {
        // A peer that is visited does not dial us.
        let is_visited = self.shared.book().peers.get(&peer).is_some_and(|entry| entry.is_visited);
        if is_visited || self.shared.local < peer { Duration::ZERO } else { SECOND_DIALLER_DELAY }
    }

    /// The entry of a connected or known peer.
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

async fn sleep_until(due: Option<Instant>) {
    if let Some(at) = due {
        tokio::time::sleep_until(at.into()).await;
    }
}
