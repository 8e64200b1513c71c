//! The handle through which the application sends messages and manages peers, and the state that it
//! shares with the swarm's task.

use std::{
    collections::{BTreeSet, HashMap},
    sync::{
        Arc, Mutex, MutexGuard, OnceLock, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

use bytes::Bytes;
use libp2p::{Multiaddr, PeerId};
use tokio::sync::{Notify, mpsc, oneshot, watch};

use crate::config::{
    GOSSIP_BODY_BYTES_MAX, Limits, MESSAGE_BYTES_MAX, PeerAddr, REQUEST_BYTES_MAX,
};
use crate::event::{Answer, GossipId, PublishError, RequestError, SendError, Validation};
use crate::handshake::HandshakeResults;
use crate::outbox::Outbox;

/// What is known of a peer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeerStatus {
    /// The peer's id.
    pub peer: PeerId,
    /// Its first address, if it is in the address book.
    pub addr: Option<Multiaddr>,
    /// Whether the peer is connected.
    pub connected: bool,
    /// The wire version of the connection.
    pub version: Option<u16>,
    /// Last measured round trip.
    pub round_trip: Option<Duration>,
    /// The number of one-way messages queued for the peer.
    pub waiting: usize,
}

/// The swarm's counters since it started.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
#[non_exhaustive]
pub struct Stats {
    /// One-way messages written to a connection.
    pub messages_sent: u64,
    /// One-way messages handed to the application.
    pub messages_received: u64,
    /// One-way messages dropped because an outbox was full.
    pub messages_overflowed: u64,
    /// One-way messages dropped because they waited too long or their stream failed.
    pub messages_expired: u64,
    /// Bytes written to all connections.
    pub bytes_sent: u64,
    /// Bytes read from all connections.
    pub bytes_received: u64,
    /// Requests and connection events dropped because the application is behind, plus large
    /// messages refused for lack of memory.
    pub inbound_refused: u64,
    /// Gossip handed to the application.
    pub gossip_received: u64,
    /// Gossip not handed to the application because it is behind.
    pub gossip_ignored: u64,
    /// Our own gossip messages that could not be sent to any peer.
    pub gossip_unsent: u64,
    /// Handshakes that failed.
    pub hellos_refused: u64,
    /// Times the swarm was built again after a panic.
    pub restarts: u64,
}

#[derive(Debug, Default)]
pub(crate) struct Counters {
    pub(crate) messages_sent: AtomicU64,
    pub(crate) messages_received: AtomicU64,
    pub(crate) messages_overflowed: AtomicU64,
    pub(crate) messages_expired: AtomicU64,
    pub(crate) bytes_sent: AtomicU64,
    pub(crate) bytes_received: AtomicU64,
    pub(crate) inbound_refused: AtomicU64,
    pub(crate) gossip_received: AtomicU64,
    pub(crate) gossip_ignored: AtomicU64,
    pub(crate) gossip_unsent: AtomicU64,
    pub(crate) hellos_refused: AtomicU64,
    pub(crate) restarts: AtomicU64,
}

/// Adds to a counter. A 64-bit counter does not overflow in practice.
pub(crate) fn count(counter: &AtomicU64, n: u64) {
    counter.fetch_add(n, Ordering::Relaxed);
}

#[derive(Debug)]
pub(crate) enum Command {
    Request {
        peer: PeerId,
        body: Bytes,
        /// Whether to use the protocol for peers that are not committee members.
        as_other: bool,
        answer: oneshot::Sender<Result<Bytes, RequestError>>,
    },
    Publish {
        topic: String,
        body: Bytes,
    },
    #[cfg(test)]
    Do(TestAction),
}

#[cfg(test)]
pub(crate) type Swarm = libp2p::Swarm<crate::behaviour::Behaviour>;

#[cfg(test)]
pub(crate) struct TestAction(pub(crate) Box<dyn FnOnce(&mut Swarm) + Send>);

#[cfg(test)]
impl std::fmt::Debug for TestAction {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("TestAction")
    }
}

#[derive(Debug)]
pub(crate) struct Peer {
    /// The peer's addresses. The list is empty for a peer outside the address book.
    pub(crate) addrs: Vec<Multiaddr>,
    /// Whether the addresses were set by [`SwarmHandle::visit`], which makes the entry temporary.
    pub(crate) is_visited: bool,
    /// The wire version of its newest connection; none while it is not connected.
    pub(crate) version: Option<u16>,
    pub(crate) round_trip: Option<Duration>,
    pub(crate) topics: BTreeSet<String>,
    pub(crate) outbox: Arc<Outbox>,
}

impl Peer {
    pub(crate) fn new(limits: &Limits) -> Self {
        Self {
            addrs: Vec::new(),
            is_visited: false,
            version: None,
            round_trip: None,
            topics: BTreeSet::new(),
            outbox: Arc::new(Outbox::new(limits)),
        }
    }
}

#[derive(Debug, Default)]
pub(crate) struct Book {
    pub(crate) peers: HashMap<PeerId, Peer>,
    /// Peers to be dialled.
    pub(crate) added: Vec<PeerId>,
    /// Peers that were removed from the book and have to be disconnected.
    pub(crate) removed: Vec<PeerId>,
    /// Peers that have to be disconnected but stay in the book.
    pub(crate) to_disconnect: Vec<PeerId>,
}

#[derive(Debug)]
pub(crate) struct Shared {
    pub(crate) local: PeerId,
    /// The listening address, which is set before the first handle is created.
    pub(crate) listen: OnceLock<Multiaddr>,
    pub(crate) topics: Vec<String>,
    pub(crate) ask_only: bool,
    pub(crate) limits: Limits,
    pub(crate) counters: Counters,
    pub(crate) handshakes: HandshakeResults,
    /// Wakes the swarm's task when the book has changed or a handshake has failed.
    pub(crate) wake: Notify,
    pub(crate) stop: Notify,
    book: Mutex<Book>,
}

impl Shared {
    pub(crate) fn new(local: PeerId, topics: Vec<String>, ask_only: bool, limits: Limits) -> Self {
        Self {
            local,
            listen: OnceLock::new(),
            topics,
            ask_only,
            limits,
            counters: Counters::default(),
            handshakes: HandshakeResults::default(),
            wake: Notify::new(),
            stop: Notify::new(),
            book: Mutex::new(Book::default()),
        }
    }

    /// Locks the address book. Poisoning is ignored, because code under this lock only moves data
    /// and cannot leave the book unusable.
    pub(crate) fn book(&self) -> MutexGuard<'_, Book> {
        self.book.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn outbox(&self, peer: PeerId) -> Arc<Outbox> {
        let mut book = self.book();
        let entry = book.peers.entry(peer).or_insert_with(|| Peer::new(&self.limits));
        Arc::clone(&entry.outbox)
    }
}

/// Controls a running swarm; clones are cheap. The swarm stops when all clones have been dropped,
/// or when its [`crate::EventReceiver`] is dropped.
#[derive(Debug, Clone)]
pub struct SwarmHandle {
    pub(crate) shared: Arc<Shared>,
    pub(crate) commands: mpsc::Sender<Command>,
    pub(crate) answers: mpsc::UnboundedSender<Answer>,
    pub(crate) done: watch::Receiver<()>,
}

impl SwarmHandle {
    /// Returns our own peer id.
    #[must_use]
    pub fn local_peer(&self) -> PeerId {
        self.shared.local
    }

    /// Returns the address on which we listen, including the port that the system chose. If we
    /// listen on all interfaces, this is the first address that was reported.
    #[must_use]
    pub fn listen_addr(&self) -> &Multiaddr {
        self.shared.listen.get_or_init(Multiaddr::empty)
    }

    /// Puts a peer into the address book (or gives it another address), dials it and keeps it
    /// connected. Our own id is ignored.
    pub fn add_peer(&self, entry: PeerAddr) {
        self.set_peer(entry.peer, vec![entry.addr]);
    }

    /// Adds a peer that may be reachable at several addresses to the address book. All addresses
    /// are dialled at once, and the first that answers is used.
    pub fn set_peer(&self, peer: PeerId, addrs: Vec<Multiaddr>) {
        self.set_addresses(peer, addrs, false);
    }

    /// Dials a peer at once and keeps it connected until [`Self::leave`] is called. Neither call
    /// affects a peer that was added with [`Self::set_peer`].
    pub fn visit(&self, peer: PeerId, addrs: Vec<Multiaddr>) {
        self.set_addresses(peer, addrs, true);
    }

    /// Removes and disconnects a peer that was added by `visit`.
    pub fn leave(&self, peer: PeerId) {
        self.remove_if(peer, |entry| entry.is_visited);
    }

    /// Sets the peer's addresses in the address book. `is_visit` makes the entry temporary, but a
    /// visit never replaces a permanent entry.
    fn set_addresses(&self, peer: PeerId, addrs: Vec<Multiaddr>, is_visit: bool) {
        if peer == self.shared.local || addrs.is_empty() {
            return;
        }
        let mut book = self.shared.book();
        let entry = book.peers.entry(peer).or_insert_with(|| Peer::new(&self.shared.limits));
        if is_visit && !entry.is_visited && !entry.addrs.is_empty() {
            return;
        }
        entry.is_visited = is_visit;
        if entry.addrs != addrs {
            entry.addrs = addrs;
            book.added.push(peer);
            drop(book);
            self.shared.wake.notify_one();
        }
    }

    /// Removes a peer from the address book and disconnects it.
    pub fn remove_peer(&self, peer: PeerId) {
        self.remove_if(peer, |_| true);
    }

    /// Removes the peer from the address book if its entry satisfies `should_remove`. This only
    /// clears the addresses. The swarm's task then disconnects the peer and drops the entry.
    fn remove_if(&self, peer: PeerId, should_remove: impl Fn(&Peer) -> bool) {
        let mut book = self.shared.book();
        if let Some(entry) = book.peers.get_mut(&peer).filter(|entry| should_remove(entry)) {
            entry.addrs.clear();
            book.removed.push(peer);
            drop(book);
            self.shared.wake.notify_one();
        }
    }

    /// Closes all connections to a peer. A peer of the address book is dialled again.
    pub fn hang_up(&self, peer: PeerId) {
        self.shared.book().to_disconnect.push(peer);
        self.shared.wake.notify_one();
    }

    /// Queues a one-way message without waiting. If the peer's outbox is full, its oldest message
    /// is dropped. A message is also dropped if it waits too long ([`Limits::message_age_max`],
    /// [`Limits::backlog_age_max`]). [`Stats`] counts both cases.
    ///
    /// # Errors
    /// [`SendError`].
    pub fn send(&self, peer: PeerId, body: Bytes) -> Result<(), SendError> {
        self.send_all(peer, vec![body])
    }

    /// Queues several messages, like [`Self::send`]. They wake the connection only once and can
    /// share a packet.
    ///
    /// # Errors
    /// [`SendError`]. If a message is too large, the others are queued all the same.
    pub fn send_all(&self, peer: PeerId, mut bodies: Vec<Bytes>) -> Result<(), SendError> {
        let max = MESSAGE_BYTES_MAX.min(self.shared.limits.outbox_bytes_max);
        let too_large = bodies.iter().map(Bytes::len).find(|got| *got > max);
        bodies.retain(|body| body.len() <= max);
        let outbox = self.shared.book().peers.get(&peer).map(|entry| Arc::clone(&entry.outbox));
        let dropped = outbox.map(|outbox| outbox.push(Instant::now(), bodies));
        count(&self.shared.counters.messages_overflowed, dropped.unwrap_or(0));
        match too_large {
            Some(got) => Err(SendError::TooLarge { got, max }),
            None => dropped.map(drop).ok_or(SendError::UnknownPeer(peer)),
        }
    }

    /// Sends a request and waits for the response, for no longer than `timeout` or
    /// [`Limits::stream_timeout`].
    ///
    /// # Errors
    /// [`RequestError`].
    pub async fn request(
        &self,
        peer: PeerId,
        body: Bytes,
        timeout: Duration,
    ) -> Result<Bytes, RequestError> {
        self.send_request(peer, body, timeout, self.shared.ask_only).await
    }

    /// Sends a request over the protocol for non-members. A member needs this to reach a peer that
    /// no longer recognizes it as a member.
    ///
    /// # Errors
    /// [`RequestError`].
    pub async fn request_as_other(
        &self,
        peer: PeerId,
        body: Bytes,
        timeout: Duration,
    ) -> Result<Bytes, RequestError> {
        self.send_request(peer, body, timeout, true).await
    }

    /// Sends a request like [`Self::request`], but retries while too many of our requests to the
    /// peer are in flight.
    ///
    /// # Errors
    /// [`RequestError`], which is `Busy` if there is no room within `wait_max`.
    pub async fn request_when_free(
        &self,
        peer: PeerId,
        body: Bytes,
        wait_max: Duration,
        timeout: Duration,
    ) -> Result<Bytes, RequestError> {
        const PAUSE: Duration = Duration::from_millis(5);
        let started = Instant::now();
        loop {
            match self.request(peer, body.clone(), timeout).await {
                Err(RequestError::Busy) if started.elapsed() < wait_max => {
                    tokio::time::sleep(PAUSE).await
                }
                answer => return answer,
            }
        }
    }

    /// Checks a request's size, passes it to the swarm's task, and waits for the response.
    /// `timeout` includes the wait for room in the command queue.
    async fn send_request(
        &self,
        peer: PeerId,
        body: Bytes,
        timeout: Duration,
        as_other: bool,
    ) -> Result<Bytes, RequestError> {
        let max = REQUEST_BYTES_MAX;
        if body.len() > max {
            return Err(RequestError::TooLarge { got: body.len(), max });
        }
        let (answer, answered) = oneshot::channel();
        let ask = async {
            let command = Command::Request { peer, body, as_other, answer };
            let stopped = |_| RequestError::Stopped;
            self.commands.send(command).await.map_err(stopped)?;
            answered.await.unwrap_or(Err(RequestError::Stopped))
        };
        tokio::time::timeout(timeout, ask).await.unwrap_or(Err(RequestError::Timeout))
    }

    /// Publishes a message to all subscribers of one of our topics. A message without subscribers
    /// is not sent (see [`Stats::gossip_unsent`]). Identical bytes are sent on a topic at most once
    /// a minute.
    ///
    /// # Errors
    /// [`PublishError`].
    pub fn publish(&self, topic: &str, body: Bytes) -> Result<(), PublishError> {
        if body.len() > GOSSIP_BODY_BYTES_MAX {
            return Err(PublishError::TooLarge { got: body.len(), max: GOSSIP_BODY_BYTES_MAX });
        }
        if !self.shared.topics.iter().any(|known| known == topic) {
            return Err(PublishError::UnknownTopic);
        }
        let topic = topic.to_owned();
        self.commands.try_send(Command::Publish { topic, body }).map_err(|_| PublishError::Full)
    }

    /// Reports whether a gossiped message is valid and should be forwarded. Call this within 15 s
    /// of the message's arrival, after which the swarm forgets the message.
    pub fn report(&self, id: GossipId, validation: Validation) {
        drop(self.answers.send(Answer::Validation(id, validation)));
    }

    /// Returns the connected committee members, in no particular order.
    #[must_use]
    pub fn connected(&self) -> Vec<PeerId> {
        let book = self.shared.book();
        let connected = book.peers.iter().filter(|(_, peer)| peer.version.is_some());
        connected.map(|(&id, _)| id).collect()
    }

    /// Returns the wire version that we speak with a connected peer: the newest that both sides
    /// know. It is set before the peer's [`crate::SwarmEvent::Connected`].
    #[must_use]
    pub fn version(&self, peer: &PeerId) -> Option<u16> {
        self.shared.book().peers.get(peer)?.version
    }

    /// Returns the status of every peer in the address book and every connected committee member,
    /// ordered by id.
    #[must_use]
    pub fn peers(&self) -> Vec<PeerStatus> {
        let book = self.shared.book();
        let mut all: Vec<PeerStatus> = book
            .peers
            .iter()
            .map(|(&id, peer)| PeerStatus {
                peer: id,
                addr: peer.addrs.first().cloned(),
                connected: peer.version.is_some(),
                version: peer.version,
                round_trip: peer.round_trip,
                waiting: peer.outbox.len(),
            })
            .collect();
        drop(book);
        all.sort_unstable_by_key(|status| status.peer);
        all
    }

    /// Returns the number of connected peers that subscribe to `topic`.
    #[must_use]
    pub fn subscribers(&self, topic: &str) -> usize {
        let book = self.shared.book();
        let subscribed = |peer: &&Peer| peer.topics.contains(topic);
        book.peers.values().filter(subscribed).count()
    }

    /// Returns the swarm's counters since it started.
    #[must_use]
    pub fn stats(&self) -> Stats {
        let counters = &self.shared.counters;
        let read = |counter: &AtomicU64| counter.load(Ordering::Relaxed);
        Stats {
            messages_sent: read(&counters.messages_sent),
            messages_received: read(&counters.messages_received),
            messages_overflowed: read(&counters.messages_overflowed),
            messages_expired: read(&counters.messages_expired),
            bytes_sent: read(&counters.bytes_sent),
            bytes_received: read(&counters.bytes_received),
            inbound_refused: read(&counters.inbound_refused),
            gossip_received: read(&counters.gossip_received),
            gossip_ignored: read(&counters.gossip_ignored),
            gossip_unsent: read(&counters.gossip_unsent),
            hellos_refused: read(&counters.hellos_refused),
            restarts: read(&counters.restarts),
        }
    }

    /// Stops the swarm and waits until its port is free again. Messages still waiting are lost.
    pub async fn shutdown(&self) {
        self.shared.stop.notify_one();
        let mut done = self.done.clone();
        // The channel closes when the task exits.
        while done.changed().await.is_ok() {}
    }
}
