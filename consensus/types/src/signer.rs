//! The traits through which protocol code makes and verifies signatures.
//!
//! A node uses [`RealChecker`] and real secret keys. The simulator implements the same two traits
//! with a keyed hash. Real elliptic-curve arithmetic would add minutes to 200 simulated runs, and
//! would test nothing about the protocol.

use crate::crypto::{Field, JubKeyCache, JubSecretKey, KeyCache, SecretKey};
use crate::{
    Digest, JubPublicKey, JubSignature, PublicKey, ReplicaKeys, Signature, SnapshotHeader,
};
use std::sync::LazyLock;

/// Signs with the two keys of one replica: an ed25519 key for all records, and a BabyJubJub key for
/// a second signature on snapshot headers, which circuits can verify.
pub trait Signer: Send {
    /// Returns the replica's ed25519 public key.
    fn key(&self) -> PublicKey;

    /// Signs the 32 bytes of `digest` with ed25519.
    fn sign(&self, digest: &Digest) -> Signature;
    /// Signs `message` with EdDSA-Poseidon on BabyJubJub.
    fn sign_jub(&self, message: &Field) -> JubSignature;
    /// Returns the message that is signed with BabyJubJub for `header`. It must agree with
    /// [`Checker::header_message`].
    fn header_message(&self, header: &SnapshotHeader) -> Field {
        header.poseidon()
    }
}

/// The real secret keys of a replica, for tests.
pub struct Keys(pub SecretKey, pub JubSecretKey);

impl Keys {
    /// Derives both secret keys from one seed.
    #[must_use]
    pub fn of(seed: [u8; 32]) -> Keys {
        Keys(SecretKey::from_seed(seed), JubSecretKey::from_seed(seed))
    }

    /// Returns the public keys, with proofs of possession.
    #[must_use]
    pub fn prove(&self) -> ReplicaKeys {
        ReplicaKeys::prove(&self.0, &self.1)
    }
}

impl Signer for Keys {
    fn key(&self) -> PublicKey {
        self.0.public()
    }

    fn sign(&self, digest: &Digest) -> Signature {
        self.0.sign(digest.as_bytes())
    }

    fn sign_jub(&self, message: &Field) -> JubSignature {
        self.1.sign(message)
    }
}

/// Checks signatures.
pub trait Checker: Send + Sync {
    /// Returns whether `signature` is a valid ed25519 signature of `digest`, under the ZIP-215
    /// rules.
    fn check(&self, key: &PublicKey, digest: &Digest, signature: &Signature) -> bool;
    /// Returns whether `signature` is a valid EdDSA-Poseidon signature of `message` on BabyJubJub.
    fn check_jub(&self, key: &JubPublicKey, message: &Field, signature: &JubSignature) -> bool;
    /// Returns the message that is signed with BabyJubJub for `header`. By default this is the
    /// header's Poseidon digest, which circuits can recompute. The simulator may use a cheaper
    /// hash.
    fn header_message(&self, header: &SnapshotHeader) -> Field {
        header.poseidon()
    }
    /// Verifies like [`Checker::check`], for the key of a committee member. Such keys are few and
    /// sign constantly, so an implementation may precompute tables for them.
    fn check_member(&self, key: &PublicKey, digest: &Digest, signature: &Signature) -> bool {
        self.check(key, digest, signature)
    }
    /// Returns whether all signatures are valid. An implementation may verify them as a batch, but
    /// must agree with single checks.
    fn check_all(&self, items: &[(PublicKey, Digest, Signature)]) -> bool {
        items.iter().all(|(key, digest, signature)| self.check(key, digest, signature))
    }
    /// Returns whether each signature is valid, in order. An implementation may verify them as a
    /// batch, but must agree with single checks.
    fn check_each(&self, items: &[(PublicKey, Digest, Signature)]) -> Vec<bool> {
        items.iter().map(|(key, digest, signature)| self.check(key, digest, signature)).collect()
    }
}

/// A checker that uses the real signature schemes, without a cache.
#[derive(Clone, Copy, Debug, Default)]
pub struct RealChecker;

impl Checker for RealChecker {
    fn check(&self, key: &PublicKey, digest: &Digest, signature: &Signature) -> bool {
        key.verify(digest.as_bytes(), signature)
    }

    fn check_jub(&self, key: &JubPublicKey, message: &Field, signature: &JubSignature) -> bool {
        key.verify(message, signature)
    }

    fn check_all(&self, items: &[(PublicKey, Digest, Signature)]) -> bool {
        crate::crypto::verify_batch(items)
    }
    fn check_each(&self, items: &[(PublicKey, Digest, Signature)]) -> Vec<bool> {
        crate::crypto::verify_each(items)
    }
}

/// A checker that uses the real signature schemes, with bounded caches of keys. Replicas use it,
/// because they see the same keys again and again.
///
/// Its results are the same as those of [`RealChecker`].
#[derive(Debug)]
pub struct CachedChecker {
    committees: JubKeyCache,
}

/// The capacity of the cache of committee members' BabyJubJub keys. It is enough to keep most of
/// the 243 keys of 27 shards with 9 replicas each. Those keys take 1 MiB in the cache.
const COMMITTEE_KEYS: usize = 1024;

/// The decompressed ed25519 keys, which take 14 MB. That is room for the payers of a few seconds of
/// full load. Decompressing a key always gives the same point, so all replicas of a process share
/// this cache.
static KEYS: LazyLock<KeyCache> = LazyLock::new(|| KeyCache::new(65_536));

impl Default for CachedChecker {
    /// Creates a checker, which grows by 4 KiB for each committee member whose header signature it
    /// verifies.
    fn default() -> Self {
        CachedChecker { committees: JubKeyCache::new(COMMITTEE_KEYS) }
    }
}

impl Checker for CachedChecker {
    fn check(&self, key: &PublicKey, digest: &Digest, signature: &Signature) -> bool {
        key.verify_cached(digest.as_bytes(), signature, &KEYS)
    }

    fn check_jub(&self, key: &JubPublicKey, message: &Field, signature: &JubSignature) -> bool {
        key.verify_cached(message, signature, &self.committees)
    }

    fn check_member(&self, key: &PublicKey, digest: &Digest, signature: &Signature) -> bool {
        key.verify_member(digest.as_bytes(), signature)
    }

    fn check_all(&self, items: &[(PublicKey, Digest, Signature)]) -> bool {
        crate::crypto::verify_batch_cached(items, &KEYS)
    }

    fn check_each(&self, items: &[(PublicKey, Digest, Signature)]) -> Vec<bool> {
        crate::crypto::verify_each_cached(items, &KEYS)
    }
}
