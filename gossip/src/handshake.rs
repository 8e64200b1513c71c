//! The handshake at the beginning of each connection.
//!
//! ```text
//! TCP · Noise (peer id) · hello (network and role) · Yamux · everything else
//! ```
//!
//! Both sides send a hello (protocol versions, network, genesis and a fresh nonce, see [`hello`])
//! and compare. Then each proves its role over the other's nonce. A connection uses the newest
//! version that both sides speak; a peer without one, or of another network, is disconnected. A
//! committee member may send messages, requests and gossip; another peer may not
//! ([`members_only::MembersOnly`]). [`Admission`] makes and checks the proofs: here they are bytes.
//!
//! libp2p's identify does not do: it runs when the connection is open already, so frames of unknown
//! peers would be read before its answer is there, and it proves no key but the connection's own.
//! Here a connection has no streams before the hello is done. It can make us hold the buffers of
//! Noise and of [`hello`] until the transport's time limit, and the number of such connections is
//! bounded ([`crate::Limits::pending_max`]).

use std::{
    collections::VecDeque,
    fmt,
    sync::{Mutex, PoisonError},
};

use libp2p::{Multiaddr, PeerId, multiaddr::Protocol};

pub(crate) mod guard;
pub(crate) mod hello;
pub(crate) mod members_only;
mod pending;
pub(crate) mod upgrade;

#[cfg(test)]
mod tests;

/// Bytes of a nonce.
pub const NONCE_BYTES: usize = 32;
/// Most bytes of a proof.
pub const PROOF_BYTES_MAX: usize = 512;
/// Connections whose hello is done and that the swarm has not reported yet. Only failed dials can
/// fill this.
const ADMITTED_MAX: usize = 1_024;
/// Failed handshakes that wait to be reported.
const REFUSALS_MAX: usize = 16;

/// Which network a node belongs to, and which wire versions it speaks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NetworkTag {
    /// The oldest wire version that it speaks. A version covers everything that is said on a
    /// connection.
    pub oldest: u16,
    /// The newest one. The node speaks all versions in between.
    pub newest: u16,
    /// The network's number.
    pub network: u32,
    /// Its genesis hash.
    pub genesis: [u8; 32],
}

impl NetworkTag {
    /// Prefix of every protocol's name. It has no version: peers of two releases have to understand
    /// each other.
    #[must_use]
    pub fn prefix(&self) -> String {
        let genesis = Hex(&self.genesis).to_string();
        let short: String = genesis.chars().take(16).collect();
        format!("/smt/{}/{short}", self.network)
    }

    /// The newest version that both nodes speak.
    fn common_version(&self, other: &NetworkTag) -> Option<u16> {
        let newest = self.newest.min(other.newest);
        (newest >= self.oldest.max(other.oldest)).then_some(newest)
    }

    /// `wire version 9` or `wire versions 9 to 10`.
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

/// What a proof signs. The nonce is the listener's and new on each connection, and the connection
/// proves both ids, so a proof is valid on one connection only.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Challenge {
    /// The peer that proves its role.
    pub speaker: PeerId,
    /// The peer that checks the proof.
    pub listener: PeerId,
    /// The listener's random bytes.
    pub nonce: [u8; NONCE_BYTES],
}

/// A peer's role on one connection.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PeerRole {
    /// A committee member: may send messages, requests and gossip. The bytes name the member; they
    /// are only compared here. A member is connected under one peer id at a time, the newest.
    Member(Vec<u8>),
    /// Another peer of the network.
    Other,
}

/// Proves our role and checks that of peers. Called on the connections' tasks; a call may take a
/// few hundred microseconds.
pub trait Admission: fmt::Debug + Send + Sync {
    /// Our proof, at most [`PROOF_BYTES_MAX`] bytes.
    fn introduce(&self, challenge: &Challenge) -> Vec<u8>;

    /// The speaker's role, by its proof.
    ///
    /// # Errors
    /// Why it is disconnected, as text for the log.
    fn judge(&self, challenge: &Challenge, proof: &[u8]) -> Result<PeerRole, String>;

    /// A connection is open on which `peer` has proven to be `member`. Called before anything is
    /// read from it, in the order of the connections, on the swarm's task: it must not wait.
    fn enter(&self, member: &[u8], peer: PeerId) {
        let _ = (member, peer);
    }
}

/// Why a handshake failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum HandshakeError {
    /// It has another genesis or another network number.
    #[error("the peer is of another network: it has {theirs}, we have {ours}")]
    OtherNetwork {
        /// The peer's network.
        theirs: NetworkTag,
        /// Our network.
        ours: NetworkTag,
    },
    /// It is of our network, but speaks none of our versions.
    #[error("the peer speaks {}, we speak {} (genesis {})", theirs.versions(), ours.versions(), Hex(&ours.genesis))]
    OtherVersion {
        /// The peer's network and versions.
        theirs: NetworkTag,
        /// Our network and versions.
        ours: NetworkTag,
    },
    /// It does not prove the role that it claims.
    #[error("the peer's proof is refused: {0}")]
    Proof(String),
}

/// The result of a handshake.
#[derive(Debug)]
pub(crate) struct Greeted {
    pub(crate) role: PeerRole,
    /// The wire version of the connection.
    pub(crate) version: u16,
}

/// Results of handshakes, from the connections' tasks to the swarm's.
#[derive(Debug, Default)]
pub(crate) struct HandshakeResults(Mutex<Waiting>);

#[derive(Debug, Default)]
struct Waiting {
    /// The hello is done, and the swarm does not know the connection yet.
    admitted: VecDeque<(PeerId, Multiaddr, Greeted)>,
    refusals: Vec<(PeerId, HandshakeError)>,
}

impl HandshakeResults {
    fn with<T>(&self, change: impl FnOnce(&mut Waiting) -> T) -> T {
        change(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// A hello is done. Kept by peer and address: the transport does not know the connection's
    /// number.
    fn admit(&self, peer: PeerId, addr: &Multiaddr, greeted: Greeted) {
        self.with(|waiting| {
            // Left over from dials that another peer answered.
            while waiting.admitted.len() >= ADMITTED_MAX {
                waiting.admitted.pop_front();
            }
            waiting.admitted.push_back((peer, bare(addr), greeted));
        });
    }

    /// The result for a connection that is being established; each hello serves one connection.
    fn take(&self, peer: PeerId, addr: &Multiaddr) -> Option<Greeted> {
        let addr = bare(addr);
        self.with(|waiting| {
            let found =
                waiting.admitted.iter().position(|(who, at, _)| *who == peer && *at == addr)?;
            waiting.admitted.remove(found).map(|(.., greeted)| greeted)
        })
    }

    /// Keeps a failure for the report. Unknown peers can cause any number, so only a few are kept.
    fn refuse(&self, peer: PeerId, refusal: HandshakeError) {
        self.with(|waiting| {
            if waiting.refusals.len() < REFUSALS_MAX {
                waiting.refusals.push((peer, refusal));
            }
        });
    }

    /// Failures since the last call.
    pub(crate) fn refusals(&self) -> Vec<(PeerId, HandshakeError)> {
        self.with(|waiting| std::mem::take(&mut waiting.refusals))
    }
}

/// Without a `/p2p/…` at its end, which a dialled address has and its connection may not.
fn bare(addr: &Multiaddr) -> Multiaddr {
    let mut addr = addr.clone();
    if let Some(Protocol::P2p(_)) = addr.iter().last() {
        addr.pop();
    }
    addr
}
