//! Address records, by which nodes discover where a replica can be reached. A replica signs its
//! peer id and addresses with its consensus key. So anybody can pass the record on, but nobody can
//! alter it.
//!
//! ```text
//! record = node · peer id · sequence number: u64 · 1 to ADDRESSES_MAX addresses,
//!          each an IP address and a port
//! signed = BLAKE3 in the domain `AddressRecord` of (genesis hash, record)
//! ```
//!
//! Among a replica's records, the one with the highest sequence number wins. If a faulty replica
//! signs two records with the same number, the higher digest wins, so that all nodes agree.
//!
//! A record with false addresses does little harm. It cannot be used for impersonation, because the
//! handshake verifies who answers at an address. Nor can it cause much traffic: each address must
//! be that of a single machine, there are at most [`ADDRESSES_MAX`], and failed dials are retried
//! with backoff.

use borsh::{BorshDeserialize, BorshSerialize};
use smt_consensus::Roster;
use smt_gossip::{Multiaddr, PeerId};
use smt_types::hash::{self, Domain};
use smt_types::message::NodeId;
use smt_types::{Bounded, DecodeError, Digest, PublicKey, Signature, Signer};
use std::net::{IpAddr, SocketAddr};

/// Maximum number of addresses per replica.
pub const ADDRESSES_MAX: usize = 4;
const PEER_BYTES_MAX: usize = 64;
/// Maximum length of a signed record in bytes.
pub const RECORD_BYTES_MAX: usize = 512;

/// An *address record*: the peer id and the addresses that a replica publishes under its signature.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct AddressRecord {
    /// The replica.
    pub node: NodeId,
    peer: Bounded<u8, PEER_BYTES_MAX>,
    /// The sequence number, which increases with each record of the replica.
    pub sequence: u64,
    addresses: Bounded<(IpAddr, u16), ADDRESSES_MAX>,
}

/// A record with its replica's signature.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SignedRecord {
    /// The signed record.
    pub record: AddressRecord,
    signature: Signature,
}

/// Why a record is refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RecordError {
    /// The record cannot be decoded.
    #[error("not an address record")]
    Malformed(#[from] DecodeError),
    /// The genesis has no such replica.
    #[error("the address record is for replica {0}, which is not in the genesis")]
    NoSuchReplica(NodeId),
    /// The record has no valid peer id.
    #[error("the address record of replica {0} has no valid peer id")]
    Peer(NodeId),
    /// The record has no address, or has one that must not be dialled.
    #[error("the address record of replica {0} has no address that other machines can dial")]
    Address(NodeId),
    /// The record is signed by a key that has been replaced.
    #[error("the address record of replica {0} is signed by an earlier key of that seat")]
    Replaced(NodeId),
    /// The signature is invalid.
    #[error("the address record of replica {0} is not signed by its consensus key")]
    Signature(NodeId),
}

impl AddressRecord {
    /// Creates a record for the replica `node` with the peer id `peer` and the first
    /// [`ADDRESSES_MAX`] of `addresses`.
    #[must_use]
    pub fn new(
        node: NodeId,
        peer: PeerId,
        sequence: u64,
        addresses: &[SocketAddr],
    ) -> AddressRecord {
        let addresses = addresses.iter().map(|addr| (addr.ip(), addr.port())).collect();
        AddressRecord {
            node,
            peer: Bounded::truncated(peer.to_bytes()),
            sequence,
            addresses: Bounded::truncated(addresses),
        }
    }

    /// Returns the peer id, or `None` if its bytes are invalid.
    #[must_use]
    pub fn peer(&self) -> Option<PeerId> {
        PeerId::from_bytes(&self.peer).ok()
    }

    /// Returns the addresses in the form in which libp2p dials them.
    #[must_use]
    pub fn multiaddrs(&self) -> Vec<Multiaddr> {
        self.addresses
            .iter()
            .map(|(ip, port)| smt_base::host::multiaddr(SocketAddr::new(*ip, *port)))
            .collect()
    }

    /// Returns whether `other` has the same content, apart from the sequence number.
    #[must_use]
    pub fn has_same_content(&self, other: &AddressRecord) -> bool {
        (self.node, &self.peer, &self.addresses) == (other.node, &other.peer, &other.addresses)
    }

    /// Returns the digest that the replica signs.
    #[must_use]
    pub fn digest(&self, genesis_hash: Digest) -> Digest {
        hash::hash_of(Domain::AddressRecord, &(genesis_hash, self))
    }

    /// Signs the record.
    #[must_use]
    pub fn sign(self, genesis_hash: Digest, signer: &dyn Signer) -> SignedRecord {
        let signature = signer.sign(&self.digest(genesis_hash));
        SignedRecord { record: self, signature }
    }

    /// Returns whether the record has at least one address, and [`is_plain`] holds for all of them.
    #[must_use]
    pub fn is_plain(&self, loopback: bool) -> bool {
        let plain = |(ip, port): &(IpAddr, u16)| is_plain(SocketAddr::new(*ip, *port), loopback);
        !self.addresses.is_empty() && self.addresses.iter().all(plain)
    }
}

/// Returns whether `addr` is the dialable address of a single machine. A loopback address is
/// accepted only if `loopback` is set, because a node on another machine would connect to itself.
#[must_use]
pub fn is_plain(addr: SocketAddr, loopback: bool) -> bool {
    let ip = addr.ip();
    let broadcast = matches!(ip, IpAddr::V4(ip) if ip.is_broadcast());
    addr.port() != 0
        && !ip.is_unspecified()
        && !ip.is_multicast()
        && !broadcast
        && (loopback || !ip.is_loopback())
}

impl SignedRecord {
    /// Verifies a record, and returns the seat's current key, which must have signed it. `loopback`
    /// tells whether this node itself uses a loopback address, and so may accept one.
    ///
    /// A valid record costs one signature check, about 50 µs. If that check fails, the seat's
    /// earlier keys are tried, to tell an outdated record from a forged one.
    ///
    /// # Errors
    /// [`RecordError`].
    pub fn check(
        &self,
        genesis_hash: Digest,
        roster: &Roster,
        loopback: bool,
    ) -> Result<PublicKey, RecordError> {
        let SignedRecord { record, signature } = self;
        let known = roster.of(record.node.shard).ok_or(RecordError::NoSuchReplica(record.node))?;
        let seats = known.committees().filter_map(|committee| committee.keys(record.node.replica));
        let mut keys: Vec<PublicKey> = seats.map(|keys| keys.ed25519).collect();
        keys.dedup();
        let key = keys.pop().ok_or(RecordError::NoSuchReplica(record.node))?;
        if record.peer().is_none() {
            return Err(RecordError::Peer(record.node));
        }
        if !record.is_plain(loopback) {
            return Err(RecordError::Address(record.node));
        }
        let digest = record.digest(genesis_hash);
        let has_signed = |key: &PublicKey| key.verify(digest.as_bytes(), signature);
        if has_signed(&key) {
            Ok(key)
        } else if keys.iter().any(has_signed) {
            Err(RecordError::Replaced(record.node))
        } else {
            Err(RecordError::Signature(record.node))
        }
    }

    /// Returns whether this record replaces `other`, which must be a record of the same replica.
    #[must_use]
    pub fn supersedes(&self, other: &SignedRecord, genesis_hash: Digest) -> bool {
        let rank =
            |signed: &SignedRecord| (signed.record.sequence, signed.record.digest(genesis_hash));
        rank(self) > rank(other)
    }
}
