//! The configuration and limits of a swarm.

use std::{fmt, io, net::IpAddr, str::FromStr, sync::Arc, time::Duration};

use libp2p::{Multiaddr, PeerId, identity::Keypair, multiaddr::Protocol};

use crate::handshake::{Admission, NetworkTag};

/// The largest request body, in bytes. It leaves room to forward 64 KiB of arguments in
/// hexadecimal.
pub const REQUEST_BYTES_MAX: usize = 132 << 10;
/// The largest response body, in bytes.
pub const RESPONSE_BYTES_MAX: usize = 8 << 20;
/// The maximum number of concurrent requests on the connection of a peer that is not a committee
/// member.
pub const OTHER_PEER_REQUESTS_MAX: usize = 6;
/// The largest one-way message, in bytes.
pub const MESSAGE_BYTES_MAX: usize = 4 << 20;
/// The most that a reader of gossip buffers, in bytes. Beyond that it closes its stream.
pub(crate) const GOSSIP_BUFFER_BYTES: usize = 64 << 10;
/// The largest gossip body, in bytes. A reader reads 8 KiB at a time, so it may buffer that much of
/// the next frame too. Another KiB is for the topic and the envelope.
pub const GOSSIP_BODY_BYTES_MAX: usize = GOSSIP_BUFFER_BYTES - (9 << 10);
/// The maximum number of topics that a swarm may have. Gossipsub ≥ 0.50 silently ignores a peer's
/// subscriptions beyond 100 topics, and each swarm needs one to check its links.
pub const TOPICS_MAX: usize = 99;
/// The topic on which swarms check their links.
pub(crate) const PROBE_TOPIC: &str = "probes";

/// How a swarm is set up.
#[derive(Clone)]
pub struct SwarmConfig {
    /// Our identity. The peer id is derived from its public key.
    pub keypair: Keypair,
    /// Where to listen, `/ip4/…/tcp/…`; port 0 lets the system choose.
    pub listen: Multiaddr,
    /// Our network. Peers of any other network are disconnected.
    pub network: NetworkTag,
    /// The hook that proves our role and verifies the roles of peers.
    pub admission: Arc<dyn Admission>,
    /// Whether this node is outside every committee, and so can only send requests
    /// ([`crate::SwarmHandle::request`]).
    pub ask_only: bool,
    /// Whether the peers are expected to be on the loopback address, as in a development network.
    /// If so, the first gossip heartbeat comes sooner.
    pub loopback: bool,
    /// The gossip topics to subscribe to, at most [`TOPICS_MAX`]. The swarm neither receives nor
    /// publishes on other topics.
    pub topics: Vec<String>,
    /// The non-members that always find room. The newest connection of each does not count towards
    /// [`Limits::other_peers_max`], and is never closed to make room for another.
    pub reserved_peers: Vec<PeerId>,
    /// The limits on memory and waiting times.
    pub limits: Limits,
}

impl SwarmConfig {
    /// Returns a configuration for a single machine, with the loopback address, a port chosen by
    /// the system and default limits.
    #[must_use]
    pub fn loopback(
        keypair: Keypair,
        network: NetworkTag,
        admission: Arc<dyn Admission>,
        topics: &[&str],
    ) -> Self {
        Self {
            keypair,
            listen: Multiaddr::from(IpAddr::from([127, 0, 0, 1])).with(Protocol::Tcp(0)),
            network,
            admission,
            ask_only: false,
            loopback: true,
            topics: topics.iter().map(|&topic| topic.to_owned()).collect(),
            reserved_peers: Vec::new(),
            limits: Limits::default(),
        }
    }
}

impl fmt::Debug for SwarmConfig {
    /// Formats the configuration without the secret key.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SwarmConfig")
            .field("peer", &self.keypair.public().to_peer_id())
            .field("listen", &self.listen)
            .field("network", &self.network)
            .field("ask_only", &self.ask_only)
            .field("loopback", &self.loopback)
            .field("topics", &self.topics)
            .finish_non_exhaustive()
    }
}

/// The limits on a swarm's memory use and waiting times.
#[derive(Debug, Clone)]
pub struct Limits {
    /// The maximum number of one-way messages queued per peer. When the queue is full, the oldest
    /// is dropped.
    pub outbox_count_max: usize,
    /// The maximum number of bytes of one-way messages queued per peer. A single message larger
    /// than this is refused.
    pub outbox_bytes_max: usize,
    /// The longest that a one-way message waits for a slow link or a slow peer before it is
    /// dropped.
    pub message_age_max: Duration,
    /// The age above which queued messages are dropped when a new stream opens, for example after a
    /// reconnection. On an open stream, `message_age_max` applies instead. A receiver also drops a
    /// stream that has stalled for this long.
    ///
    /// The application retransmits what it still needs, so an old backlog is mostly duplicates,
    /// which the peer would have to verify before anything new.
    pub backlog_age_max: Duration,
    /// The time limit for a request and its response, after which libp2p abandons the stream. The
    /// same limit applies to each 64 KiB of a one-way message.
    pub stream_timeout: Duration,
    /// The maximum number of requests that we may have in flight to one peer.
    pub requests_per_peer_max: usize,
    /// The maximum number of events in one portion of the application's [queue](crate::fair). Each
    /// [sender](Admission::sender_number) has one portion for its messages, and one for its
    /// requests and gossip. Members without a number count as one sender, and non-members share a
    /// portion.
    pub inbox_count_max: usize,
    /// The maximum number of body bytes in one portion. A single body is always allowed, however
    /// large.
    pub inbox_bytes_max: usize,
    /// The maximum number of bytes of messages (above 132 KiB) being read at once, across all
    /// peers. Beyond that, each [sender](Admission::sender_number) has room for one message.
    pub reading_bytes_max: usize,
    /// The maximum number of inbound connections from peers that are not committee members. Above
    /// the limit, the swarm closes a connection of the IP network that has the most.
    /// [`SwarmConfig::reserved_peers`] come on top.
    pub other_peers_max: u32,
    /// The maximum number of requests in progress for each non-member's connection. Further ones
    /// are refused. Requests that outlive their connection count against the connection that
    /// replaces it, so the total is bounded too.
    pub other_requests_max: usize,
    /// The maximum number of inbound connections that have not finished the handshake. Further ones
    /// displace those of the most crowded IP network, and each address in the address book may have
    /// a few more. Each holds about 100 KiB of buffers for at most [`Self::handshake_timeout`].
    pub pending_max: usize,
    /// The maximum number of unfinished inbound handshakes from one IPv4 address or one IPv6 /48
    /// network.
    pub pending_per_address_max: usize,
    /// The time limit for a new connection to finish its handshake.
    pub handshake_timeout: Duration,
    /// The initial wait before redialling. It doubles after each failure, up to
    /// [`Self::backoff_max`], and the actual wait is a random 50 to 100 % of it.
    pub backoff_min: Duration,
    /// Longest wait before dialling again.
    pub backoff_max: Duration,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            outbox_count_max: 16_384,
            outbox_bytes_max: 16 << 20,
            message_age_max: Duration::from_secs(30),
            backlog_age_max: Duration::from_secs(3),
            stream_timeout: Duration::from_secs(20),
            requests_per_peer_max: 8,
            inbox_count_max: 1_024,
            inbox_bytes_max: MESSAGE_BYTES_MAX,
            reading_bytes_max: 64 << 20,
            other_peers_max: 64,
            other_requests_max: 8,
            pending_max: 512,
            // A whole development network may connect at once.
            pending_per_address_max: 96,
            handshake_timeout: Duration::from_secs(10),
            backoff_min: Duration::from_millis(100),
            backoff_max: Duration::from_secs(5),
        }
    }
}

/// An entry of the *address book*, the list of peers that the swarm dials and stays connected to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeerAddr {
    /// The peer that is expected at this address. Any other peer is disconnected.
    pub peer: PeerId,
    /// The address, without the `/p2p/…` part.
    pub addr: Multiaddr,
}

impl fmt::Display for PeerAddr {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/p2p/{}", self.addr, self.peer)
    }
}

impl FromStr for PeerAddr {
    type Err = PeerAddrError;

    fn from_str(text: &str) -> Result<Self, PeerAddrError> {
        let mut addr: Multiaddr = text
            .parse()
            .map_err(|source| PeerAddrError::Multiaddr { text: text.to_owned(), source })?;
        match addr.pop() {
            Some(Protocol::P2p(peer)) if !addr.is_empty() => Ok(Self { peer, addr }),
            _ => Err(PeerAddrError::NoPeer { text: text.to_owned() }),
        }
    }
}

/// Why a string is not a valid address book entry.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum PeerAddrError {
    /// Not a multiaddr at all.
    #[error("`{text}` is not a multiaddr")]
    Multiaddr {
        /// The string that was to be parsed.
        text: String,
        /// The parser's reason.
        source: libp2p::multiaddr::Error,
    },
    /// The string lacks the address or the peer id.
    #[error("`{text}` must name an address and end in /p2p/<peer id>")]
    NoPeer {
        /// The string that was to be parsed.
        text: String,
    },
}

/// Why a swarm did not start.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SpawnError {
    /// The port is in use.
    #[error("cannot listen on {addr}: the port is in use")]
    PortInUse {
        /// Where we wanted to listen.
        addr: Multiaddr,
    },
    /// The address cannot be listened on.
    #[error("cannot listen on {addr}")]
    Listen {
        /// Where we wanted to listen.
        addr: Multiaddr,
        /// The transport's reason.
        source: io::Error,
    },
    /// A setting that libp2p refuses.
    #[error("swarm setting refused: {reason}")]
    Config {
        /// The setting and the reason for refusing it.
        reason: String,
    },
    /// There are more topics than peers would accept subscriptions for.
    #[error("{got} topics, but peers accept at most {max}")]
    TooManyTopics {
        /// The number of configured topics.
        got: usize,
        /// [`TOPICS_MAX`].
        max: usize,
    },
}

/// Derives an Ed25519 identity from a 32-byte secret seed, and wipes the seed.
///
/// # Errors
/// [`SpawnError::Config`] if the key is refused.
pub fn keypair_from_seed(seed: &mut [u8; 32]) -> Result<Keypair, SpawnError> {
    Keypair::ed25519_from_bytes(seed)
        .map_err(|error| SpawnError::Config { reason: format!("identity key: {error}") })
}
