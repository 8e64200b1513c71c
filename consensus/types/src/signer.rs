//! Traits between protocol code and signature schemes.
//!
//! The daemon uses [`RealChecker`] and real secrets. The simulator puts a keyed hash behind the
//! same two traits, because 200 seeds of real elliptic-curve arithmetic cost minutes and test
//! nothing about the protocol.

use crate::crypto::{Field, JubKeyCache, JubSecretKey, KeyCache, SecretKey};
use crate::{
    Digest, JubPublicKey, JubSignature, PublicKey, ReplicaKeys, Signature, SnapshotHeader,
};

/// Signs as one replica.
pub trait Signer: Send {
    /// Its ed25519 key.
    fn key(&self) -> PublicKey;

    /// ed25519 over the 32 bytes of `digest`.
    fn sign(&self, digest: &Digest) -> Signature;
    /// EdDSA-Poseidon on BabyJubJub over `message`.
    fn sign_jub(&self, message: &Field) -> JubSignature;
    /// What it signs of a header with BabyJubJub, as [`Checker::header_message`].
    fn header_message(&self, header: &SnapshotHeader) -> Field {
        header.poseidon()
    }
}

/// The real secret keys of a replica, for tests.
pub struct Keys(pub SecretKey, pub JubSecretKey);

impl Keys {
    /// Both from one seed.
    #[must_use]
    pub fn of(seed: [u8; 32]) -> Keys {
        Keys(SecretKey::from_seed(seed), JubSecretKey::from_seed(seed))
    }

    /// The public keys, with proofs of possession.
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
    /// ed25519, ZIP-215 rules.
    fn check(&self, key: &PublicKey, digest: &Digest, signature: &Signature) -> bool;
    /// EdDSA-Poseidon on BabyJubJub.
    fn check_jub(&self, key: &JubPublicKey, message: &Field, signature: &JubSignature) -> bool;
    /// What is signed of a header with BabyJubJub: its Poseidon digest, which circuits can work
    /// out. A stand-in may take a cheaper one.
    fn header_message(&self, header: &SnapshotHeader) -> Field {
        header.poseidon()
    }
    /// As [`Checker::check`], for the key of a committee's member: there are few of them, and they
    /// sign all the time.
    fn check_member(&self, key: &PublicKey, digest: &Digest, signature: &Signature) -> bool {
        self.check(key, digest, signature)
    }
    /// All of them, for many at once. The answer is that of single checks.
    fn check_all(&self, items: &[(PublicKey, Digest, Signature)]) -> bool {
        items.iter().all(|(key, digest, signature)| self.check(key, digest, signature))
    }
    /// Which of them are valid, in order. The answer is that of single checks.
    fn check_each(&self, items: &[(PublicKey, Digest, Signature)]) -> Vec<bool> {
        items.iter().map(|(key, digest, signature)| self.check(key, digest, signature)).collect()
    }
}

/// The real schemes.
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

/// The real schemes, and a bounded memory of keys: what a replica uses, which sees the same keys
/// again and again.
///
/// Answers what [`RealChecker`] answers.
#[derive(Debug)]
pub struct CachedChecker {
    keys: KeyCache,
    committees: JubKeyCache,
}

/// Keys of committees that are remembered: those of 27 shards with 9 replicas each, mostly; 1 MiB
/// for them.
const COMMITTEE_KEYS: usize = 1024;

impl CachedChecker {
    /// Remembers up to `keys` keys of payers and replicas, about 220 bytes each, allocated at once;
    /// and what headers are checked with, 4 KiB for each member of a committee that has signed one.
    #[must_use]
    pub fn new(keys: usize) -> CachedChecker {
        CachedChecker { keys: KeyCache::new(keys), committees: JubKeyCache::new(COMMITTEE_KEYS) }
    }
}

impl Default for CachedChecker {
    /// 16,384 keys: 3.5 MB.
    fn default() -> Self {
        CachedChecker::new(16_384)
    }
}

impl Checker for CachedChecker {
    fn check(&self, key: &PublicKey, digest: &Digest, signature: &Signature) -> bool {
        key.verify_cached(digest.as_bytes(), signature, &self.keys)
    }

    fn check_jub(&self, key: &JubPublicKey, message: &Field, signature: &JubSignature) -> bool {
        key.verify_cached(message, signature, &self.committees)
    }

    fn check_member(&self, key: &PublicKey, digest: &Digest, signature: &Signature) -> bool {
        key.verify_member(digest.as_bytes(), signature)
    }

    fn check_all(&self, items: &[(PublicKey, Digest, Signature)]) -> bool {
        crate::crypto::verify_batch_cached(items, &self.keys)
    }

    fn check_each(&self, items: &[(PublicKey, Digest, Signature)]) -> Vec<bool> {
        crate::crypto::verify_each_cached(items, &self.keys)
    }
}
