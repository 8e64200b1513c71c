//! Logins, with which a client proves to an endpoint that it owns a key.
//!
//! The node issues a [`Challenge`]. The client signs it together with its own key and the host name
//! in the URL that it has dialled.
//!
//! The host name prevents a relay attack. A malicious endpoint could give the client an honest
//! node's challenge, and then present the signed login to that node. But the login contains the
//! malicious endpoint's host name, so the honest node refuses it.
//!
//! The byte layouts, with integers in little endian:
//!
//! - A challenge is the genesis hash (32 bytes), the node (32 bytes) and the expiry (u64).
//! - A login is the challenge, the client's key (32 bytes), the length of the host name (u32) and
//!   the host name (at most 255 bytes).
//! - A signed login is the login, followed by the 64-byte ed25519 signature of its hash in
//!   [`Domain::Login`].

use crate::codec::Bounded;
use crate::hash::{self, Digest, Domain};
use crate::{PublicKey, Signature};
use borsh::{BorshDeserialize, BorshSerialize};

/// Length of a challenge, in bytes.
pub const CHALLENGE_BYTES: usize = 32 + 32 + 8;

/// The maximum length of a host name, in bytes.
pub const MAX_HOST_BYTES: usize = 255;

/// The maximum size of a signed login, in bytes.
pub const MAX_LOGIN_BYTES: usize = CHALLENGE_BYTES + 32 + 4 + MAX_HOST_BYTES + 64;

/// What a node asks its clients to sign.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Challenge {
    /// The network's genesis hash.
    pub genesis: [u8; 32],
    /// Identifies the node.
    pub node: [u8; 32],
    /// The time from which the node refuses the login, in microseconds since 1970.
    pub expires_us: u64,
}

/// The statement that a client signs: calls that present this login to `host` are made by the owner
/// of `key`.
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
    /// Creates a login for `host`, which is converted to lower case. Returns `None` if `host` is
    /// too long.
    #[must_use]
    pub fn new(challenge: Challenge, key: PublicKey, host: &str) -> Option<Login> {
        Some(Login {
            challenge,
            key,
            host: Bounded::new(host.to_ascii_lowercase().into_bytes()).ok()?,
        })
    }

    /// Returns the digest that the client signs.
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
    /// The ed25519 signature over the 32 bytes of the login's id.
    pub signature: Signature,
}
