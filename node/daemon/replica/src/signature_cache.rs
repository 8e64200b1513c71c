//! A cache of valid signatures, which saves a replica from verifying the same signature twice.
//!
//! The same payment can arrive several times: its batch is retransmitted, or other gateways batch
//! it again because its certificate is late. Both happen when a replica is overloaded, and
//! verifying every copy would keep the replica overloaded. Signatures on headers repeat too,
//! because they arrive first alone, then in certificates, and then with credits.

use rayon::prelude::*;
use smt_types::crypto::Field;
use smt_types::hash::keyed_hash_each;
use smt_types::{Checker, Digest, JubPublicKey, JubSignature, PublicKey, Signature};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The number of cache entries, which take 4 MiB. That is enough for the largest number of payments
/// that can be waiting for a cut.
const CAPACITY: usize = 1 << 18;

/// Minimum number of signatures per part when verification is split over several CPU cores. One
/// batch stays whole: halves cost more per signature, and rayon's threads spin after their work.
const PART_MIN: usize = 1_024;

type Item = (PublicKey, Digest, Signature);

/// A signature scheme. Each has its own hash key, so that their fingerprints cannot be confused.
#[derive(Clone, Copy)]
enum Scheme {
    Ed25519,
    BabyJubJub,
}

/// A signature checker that remembers valid signatures, so that the inner checker `C` need not
/// verify them again. It stores a fingerprint of each: a 128-bit hash, under a secret key, of the
/// public key, the digest and the signature.
pub(crate) struct SignatureCache<C> {
    inner: C,
    keys: [[u8; 32]; 2],
    /// A direct-mapped table with the newest fingerprint at each index, or 0 in an empty entry.
    valid: Mutex<Box<[u128]>>,
}

impl<C: Checker> SignatureCache<C> {
    /// Creates an empty cache. `key` must be random and secret.
    pub(crate) fn new(inner: C, key: [u8; 32]) -> SignatureCache<C> {
        let keys = [0, 1].map(|scheme| *blake3::keyed_hash(&key, &[scheme]).as_bytes());
        SignatureCache { inner, keys, valid: Mutex::new(vec![0; CAPACITY].into_boxed_slice()) }
    }

    fn fingerprint(
        &self,
        scheme: Scheme,
        key: &[u8; 32],
        signed: &[u8; 32],
        signature: &[u8; 64],
    ) -> u128 {
        let secret = match (scheme, &self.keys) {
            (Scheme::Ed25519, [secret, _]) | (Scheme::BabyJubJub, [_, secret]) => secret,
        };
        let mut parts = [*key, *signed, [0; 32], [0; 32]];
        parts[2..].as_flattened_mut().copy_from_slice(signature);
        shorten(blake3::keyed_hash(secret, parts.as_flattened()).as_bytes())
    }

    fn known(&self) -> MutexGuard<'_, Box<[u128]>> {
        self.valid.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn check_cached(&self, fingerprint: u128, check: impl FnOnce() -> bool) -> bool {
        if contains(&self.known(), fingerprint) {
            return true;
        }
        let is_valid = check();
        if is_valid {
            insert(&mut self.known(), fingerprint);
        }
        is_valid
    }

    fn ed25519(
        &self,
        check: fn(&C, &PublicKey, &Digest, &Signature) -> bool,
        (key, digest, signature): (&PublicKey, &Digest, &Signature),
    ) -> bool {
        let fingerprint =
            self.fingerprint(Scheme::Ed25519, key.as_bytes(), digest.as_bytes(), &signature.0);
        self.check_cached(fingerprint, || check(&self.inner, key, digest, signature))
    }

    fn check_new(&self, items: &[Item], check: impl Fn(&[Item]) -> Vec<bool> + Sync) -> Vec<bool> {
        let [secret, _] = &self.keys;
        let hashes = keyed_hash_each(secret, items);
        let fingerprints = Vec::from_iter(hashes.iter().map(|hash| shorten(&hash.0)));
        let mut valid: Vec<bool> = {
            let known = self.known();
            fingerprints.iter().map(|fingerprint| contains(&known, *fingerprint)).collect()
        };
        let mut new: Vec<Item> = Vec::with_capacity(items.len());
        new.extend(items.iter().zip(&valid).filter(|(_, known)| !**known).map(|(item, _)| *item));
        if new.is_empty() {
            return valid;
        }
        let answers = match new.len() / PART_MIN {
            0 | 1 => check(&new),
            parts => new.par_chunks(new.len().div_ceil(parts)).flat_map_iter(&check).collect(),
        };
        let mut answers = answers.into_iter();
        let mut known = self.known();
        for (valid, fingerprint) in
            valid.iter_mut().zip(&fingerprints).filter(|(valid, _)| !**valid)
        {
            *valid = answers.next().unwrap_or(false);
            if *valid {
                insert(&mut known, *fingerprint);
            }
        }
        valid
    }
}

/// Returns the fingerprint with this hash. It is never 0, which stands for an empty entry.
fn shorten(hash: &[u8; 32]) -> u128 {
    hash.first_chunk().map_or(1, |half| u128::from_le_bytes(*half).max(1))
}

fn cache_index(fingerprint: u128) -> Option<usize> {
    usize::try_from(fingerprint.checked_rem(CAPACITY as u128)?).ok()
}

fn contains(known: &[u128], fingerprint: u128) -> bool {
    cache_index(fingerprint).and_then(|at| known.get(at)) == Some(&fingerprint)
}

fn insert(known: &mut [u128], fingerprint: u128) {
    if let Some(entry) = cache_index(fingerprint).and_then(|at| known.get_mut(at)) {
        *entry = fingerprint;
    }
}

impl<C: Checker> Checker for SignatureCache<C> {
    fn check(&self, key: &PublicKey, digest: &Digest, signature: &Signature) -> bool {
        self.ed25519(C::check, (key, digest, signature))
    }

    fn check_member(&self, key: &PublicKey, digest: &Digest, signature: &Signature) -> bool {
        self.ed25519(C::check_member, (key, digest, signature))
    }

    fn check_jub(&self, key: &JubPublicKey, message: &Field, signature: &JubSignature) -> bool {
        let fingerprint =
            self.fingerprint(Scheme::BabyJubJub, key.as_bytes(), message.as_bytes(), &signature.0);
        self.check_cached(fingerprint, || self.inner.check_jub(key, message, signature))
    }

    /// The inner checker gives one result for a whole group, so none of a group's signatures is
    /// cached if any of them is invalid.
    fn check_all(&self, items: &[Item]) -> bool {
        self.check_new(items, |new| vec![self.inner.check_all(new); new.len()])
            .iter()
            .all(|valid| *valid)
    }

    fn check_each(&self, items: &[Item]) -> Vec<bool> {
        self.check_new(items, |new| self.inner.check_each(new))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_types::RealChecker;
    use smt_types::crypto::SecretKey;
    use std::sync::atomic::{AtomicUsize, Ordering};

    /// Counts the calls.
    struct Counting(AtomicUsize);

    impl Checker for Counting {
        fn check(&self, key: &PublicKey, digest: &Digest, signature: &Signature) -> bool {
            self.0.fetch_add(1, Ordering::Relaxed);
            RealChecker.check(key, digest, signature)
        }

        fn check_jub(&self, key: &JubPublicKey, message: &Field, signature: &JubSignature) -> bool {
            RealChecker.check_jub(key, message, signature)
        }
    }

    fn signed(n: u8) -> Item {
        let (key, digest) = (SecretKey::from_seed([n; 32]), Digest([n; 32]));
        (key.public(), digest, key.sign(digest.as_bytes()))
    }

    #[test]
    fn a_batch_that_cores_share_has_its_answers_in_order() {
        let good: Vec<Item> = (1..=200).map(signed).cycle().take(1_000).collect();
        for bad in [0, 499, 500, 999] {
            let mut items = good.clone();
            items[bad].1 = Digest::ZERO;
            let checker = || SignatureCache::new(RealChecker, [7; 32]);
            assert!(!checker().check_all(&items));
            assert_eq!(
                checker().check_each(&items),
                (0..1_000).map(|at| at != bad).collect::<Vec<_>>()
            );
        }
    }

    #[test]
    fn a_valid_signature_is_checked_once_and_a_false_one_each_time() {
        let checker = SignatureCache::new(Counting(AtomicUsize::new(0)), [7; 32]);
        let asked = || checker.inner.0.swap(0, Ordering::Relaxed);
        let good: Vec<Item> = (1..=20).map(signed).collect();
        let mut mixed = good.clone();
        // Wrong signature, wrong digest, wrong key: all three are checked.
        (mixed[3].2, mixed[5].1, mixed[7].0) = (good[4].2, good[4].1, good[4].0);
        let want: Vec<bool> = (0..20).map(|at| ![3, 5, 7].contains(&at)).collect();
        assert_eq!(checker.check_each(&mixed), want);
        assert_eq!(asked(), 20);
        assert_eq!(checker.check_each(&mixed), want);
        assert_eq!(asked(), 3);
        assert_eq!(checker.check_each(&good), [true; 20]);
        assert_eq!(asked(), 3);
        assert!(checker.check_all(&good) && checker.check(&good[0].0, &good[0].1, &good[0].2));
        assert_eq!(asked(), 0);
        assert!(
            !checker.check_all(&mixed) && !checker.check(&mixed[3].0, &mixed[3].1, &mixed[3].2)
        );
    }
}
