//! The handshake at the beginning of each connection. It checks that the peer belongs to our
//! network, and establishes the peer's [role](PeerRole). A connection has these layers:
//!
//! ```text
//! TCP · Noise (peer id) · hello (network and role) · Yamux · everything else
//! ```
//!
//! Both sides send a [`hello`] with their protocol versions, network, genesis and a fresh nonce. A
//! peer is disconnected if it belongs to another network or has no version in common with us.
//!
//! Each side then proves its role, with a proof that is bound to the other side's nonce. Only a
//! committee member may use the protocols for messages, requests and gossip
//! ([`members_only::MembersOnly`]). This crate treats proofs as opaque bytes, which [`Admission`]
//! creates and verifies.
//!
//! libp2p's identify protocol is not enough. It runs on a connection that is already open, so we
//! would read frames from unknown peers before it completes, and it proves no key other than the
//! connection's own.
//!
//! With our handshake, a connection has no streams until the peer's role is known. So an unfinished
//! handshake ties up only the buffers of Noise and of [`hello`], and only until it times out. The
//! number of unfinished handshakes is bounded too ([`crate::Limits::pending_max`]).
//!
//! Gossip is relayed unchanged between peers of different versions, so it must use the oldest
//! format that is still supported.

use std::{
    collections::VecDeque,
    fmt,
    sync::{Mutex, PoisonError},
};

use libp2p::{Multiaddr, PeerId, multiaddr::Protocol};

pub(crate) mod closing;
mod crowding;
pub(crate) mod guard;
pub(crate) mod hello;
pub(crate) mod members_only;
pub(crate) mod pending;
pub(crate) mod upgrade;

#[cfg(test)]
mod tests;

/// The size of a nonce, in bytes.
pub const NONCE_BYTES: usize = 32;
/// The largest proof of a role, in bytes.
pub const PROOF_BYTES_MAX: usize = 512;
/// The maximum number of finished handshakes that may wait for the swarm to report their
/// connection. An entry stays behind only if its dial fails after the handshake, so the queue is
/// normally almost empty.
const ADMITTED_MAX: usize = 1_024;
const REFUSALS_MAX: usize = 16;

/// Which network a node belongs to, and which wire versions it speaks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NetworkTag {
    /// The oldest wire version that the node speaks. One version number covers all protocols on a
    /// connection.
    pub oldest: u16,
    /// The newest wire version that the node speaks. It also speaks all versions between the oldest
    /// and this one.
    pub newest: u16,
    /// The network's number.
    pub network: u32,
    /// Its genesis hash.
    pub genesis: [u8; 32],
}

impl NetworkTag {
    /// Returns the prefix of this network's libp2p protocol names, made of the network's number and
    /// the start of its genesis hash. It contains no version, because peers of different releases
    /// have to understand each other.
    #[must_use]
    pub fn prefix(&self) -> String {
        let genesis = Hex(&self.genesis).to_string();
        let short: String = genesis.chars().take(16).collect();
        format!("/smt/{}/{short}", self.network)
    }

    fn common_version(&self, other: &NetworkTag) -> Option<u16> {
        let newest = self.newest.min(other.newest);
        (newest >= self.oldest.max(other.oldest)).then_some(newest)
    }

    fn versions(&self) -> String {
        let NetworkTag { oldest, newest, .. } = self;
        if oldest == newest {
            format!("wire version {newest}")
        } else {
            format!("wire versions {oldest} to {newest}")
        }
    }
}

impl fmt::Display for NetworkTag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "genesis {} (network {}, {})", Hex(&self.genesis), self.network, self.versions())
    }
}

struct Hex<'a>(&'a [u8]);

impl fmt::Display for Hex<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}

/// The data that a peer signs to prove its role. The verifying side picks a fresh nonce for each
/// connection, and the connection authenticates both peer ids. So a proof cannot be replayed on
/// another connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Challenge {
    /// The peer that proves its role.
    pub speaker: PeerId,
    /// The peer that checks the proof.
    pub listener: PeerId,
    /// The listener's random bytes.
    pub nonce: [u8; NONCE_BYTES],
}

/// A peer's *role* on one connection: whether it has proven to be a committee member.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PeerRole {
    /// A committee member, which may send messages, requests and gossip. The bytes identify the
    /// member, and this crate only compares them. If a member connects under a new peer id, its
    /// connections under other ids are closed.
    Member(Vec<u8>),
    /// A peer of the same network that is not a committee member, such as a follower. Identifiers
    /// call these *other* peers.
    Other,
}

/// The hooks with which the user of this crate proves our role and verifies the roles of peers.
/// Proofs are created and verified in the connections' tasks, where a call is allowed to take a few
/// hundred microseconds.
pub trait Admission: fmt::Debug + Send + Sync {
    /// Returns the proof of our role, which has at most [`PROOF_BYTES_MAX`] bytes.
    fn introduce(&self, challenge: &Challenge) -> Vec<u8>;

    /// Verifies the speaker's proof and returns its role.
    ///
    /// # Errors
    /// The reason for disconnecting the peer, as text for the log.
    fn judge(&self, challenge: &Challenge, proof: &[u8]) -> Result<PeerRole, String>;

    /// Notifies the application that a connection has opened on which `peer` proved to be `member`.
    /// The swarm's task calls this in the order of the connections, before it reads anything from
    /// the new connection, so the call must not block.
    fn enter(&self, member: &[u8], peer: PeerId) {
        let _ = (member, peer);
    }

    /// Returns the number of the *sender* under which the traffic of `peer` is counted. Each sender
    /// gets its own memory for one message of the largest size and its own portions of the
    /// application's queue, so its messages arrive whatever the others do. There must be few
    /// numbers, and a member must keep its number when it changes its peer id.
    fn sender_number(&self, peer: PeerId) -> Option<usize> {
        let _ = peer;
        None
    }
}

/// Why a handshake failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum HandshakeError {
    /// The peer has a different genesis or network number.
    #[error("the peer is of another network: it has {theirs}, we have {ours}")]
    OtherNetwork {
        /// The peer's network.
        theirs: NetworkTag,
        /// Our network.
        ours: NetworkTag,
    },
    /// The peer belongs to our network but speaks none of our wire versions.
    #[error(
        "the peer speaks {}, we speak {} (genesis {})",
        theirs.versions(),
        ours.versions(),
        Hex(&ours.genesis)
    )]
    OtherVersion {
        /// The peer's network and versions.
        theirs: NetworkTag,
        /// Our network and versions.
        ours: NetworkTag,
    },
    /// The peer failed to prove the role that it claims.
    #[error("the peer's proof is refused: {0}")]
    Proof(String),
}

#[derive(Debug)]
pub(crate) struct Greeted {
    pub(crate) role: PeerRole,
    pub(crate) version: u16,
}

/// Passes the results of handshakes from the connections' tasks, which perform the handshakes, to
/// the task that owns the libp2p swarm, which accepts or denies the connections.
#[derive(Debug, Default)]
pub(crate) struct HandshakeResults(Mutex<Waiting>);

#[derive(Debug, Default)]
struct Waiting {
    admitted: VecDeque<(PeerId, Multiaddr, Greeted)>,
    refusals: Vec<(PeerId, HandshakeError)>,
}

impl HandshakeResults {
    fn with<T>(&self, change: impl FnOnce(&mut Waiting) -> T) -> T {
        change(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Records a successful handshake. It is keyed by peer and address, because the transport does
    /// not know the connection's id.
    fn admit(&self, peer: PeerId, addr: &Multiaddr, greeted: Greeted) {
        self.with(|waiting| {
            while waiting.admitted.len() >= ADMITTED_MAX {
                waiting.admitted.pop_front();
            }
            waiting.admitted.push_back((peer, without_peer_id(addr), greeted));
        });
    }

    /// Removes and returns the handshake result for a connection that is being established.
    fn take(&self, peer: PeerId, addr: &Multiaddr) -> Option<Greeted> {
        let addr = without_peer_id(addr);
        self.with(|waiting| {
            let found =
                waiting.admitted.iter().position(|(who, at, _)| *who == peer && *at == addr)?;
            waiting.admitted.remove(found).map(|(.., greeted)| greeted)
        })
    }

    /// Records a failed handshake for reporting. Unknown peers can cause any number of failures, so
    /// only a few are kept.
    fn refuse(&self, peer: PeerId, refusal: HandshakeError) {
        self.with(|waiting| {
            if waiting.refusals.len() < REFUSALS_MAX {
                waiting.refusals.push((peer, refusal));
            }
        });
    }

    pub(crate) fn refusals(&self) -> Vec<(PeerId, HandshakeError)> {
        self.with(|waiting| std::mem::take(&mut waiting.refusals))
    }
}

/// Strips a trailing `/p2p/…`, which a dialled address has but the connection's address may lack.
fn without_peer_id(addr: &Multiaddr) -> Multiaddr {
    let mut addr = addr.clone();
    if let Some(Protocol::P2p(_)) = addr.iter().last() {
        addr.pop();
    }
    addr
}
