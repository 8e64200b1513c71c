//! Logins: how a client proves its key to an endpoint.
//!
//! Byte layout of a challenge (integers little endian): genesis hash 32 B · node 32 B · expiry u64.
//! A login is the challenge · the client's key 32 B · length of the host u32 and that many bytes (≤
//! 255). The client signs the hash of these bytes in [`Domain::Login`] with ed25519, and appends
//! the 64-byte signature.
//!
//! The client takes the host from the URL that it has dialled. So a foreign endpoint that relays a
//! challenge gets a login for its own host, which the real node refuses.

use crate::codec::Bounded;
use crate::hash::{self, Digest, Domain};
use crate::{PublicKey, Signature};
use borsh::{BorshDeserialize, BorshSerialize};

/// Length of a challenge, in bytes.
pub const CHALLENGE_BYTES: usize = 32 + 32 + 8;

/// Longest host name, in bytes.
pub const MAX_HOST_BYTES: usize = 255;

/// Longest signed login, in bytes.
pub const MAX_LOGIN_BYTES: usize = CHALLENGE_BYTES + 32 + 4 + MAX_HOST_BYTES + 64;

/// What a node asks its clients to sign.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Challenge {
    /// The network's genesis hash.
    pub genesis: [u8; 32],
    /// Identifies the node.
    pub node: [u8; 32],
    /// The node refuses the login from this time on, microseconds since 1970.
    pub expires_us: u64,
}

/// What a client signs: calls that carry this to `host` are mine.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Login {
    /// The node's challenge.
    pub challenge: Challenge,
    /// The client's key.
    pub key: PublicKey,
    /// The host that the client has dialled, without a port.
    pub host: Bounded<u8, MAX_HOST_BYTES>,
}

impl Login {
    /// `None` if `host` is too long.
    #[must_use]
    pub fn new(challenge: Challenge, key: PublicKey, host: &str) -> Option<Login> {
        Some(Login {
            challenge,
            key,
            host: Bounded::new(host.to_ascii_lowercase().into_bytes()).ok()?,
        })
    }

    /// What the client signs.
    #[must_use]
    pub fn id(&self) -> Digest {
        hash::hash_of(Domain::Login, self)
    }

    /// Signs with the client's key.
    #[must_use]
    pub fn sign(self, key: &crate::crypto::SecretKey) -> SignedLogin {
        let signature = key.sign(self.id().as_bytes());
        SignedLogin { login: self, signature }
    }
}

/// A login with its client's signature.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SignedLogin {
    /// The login.
    pub login: Login,
    /// ed25519 over the 32 bytes of its id.
    pub signature: Signature,
}
