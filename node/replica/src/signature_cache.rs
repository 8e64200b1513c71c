//! A cache of valid signatures.
//!
//! A payment arrives again when its batch is retransmitted, and in other gateways' batches when its
//! certificate is late. Both happen when a replica is overloaded, and verifying every copy would
//! keep it overloaded. Header signatures repeat too, because they arrive first alone, then in
//! certificates, and then with credits.

use rayon::prelude::*;
use smt_types::crypto::Field;
use smt_types::{Checker, Digest, JubPublicKey, JubSignature, PublicKey, Signature};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The number of cache entries, which take 4 MiB. That is enough for the largest number of payments
/// that can be waiting for a cut.
const CACHED: usize = 1 << 18;

/// The fewest signatures in one part when a batch is split over several CPU cores. Smaller parts
/// would cost more per signature.
const PART_MIN: usize = 384;

type Item = (PublicKey, Digest, Signature);

#[derive(Clone, Copy)]
enum Scheme {
    Ed25519,
    BabyJubJub,
}

/// A signature checker that remembers valid signatures, so that the inner checker `C` verifies each
/// only once. It stores a *mark* for each: 128 bits of a secretly keyed hash of the public key, the
/// digest and the signature.
pub(crate) struct SignatureCache<C> {
    inner: C,
    /// The secret hash keys, one for each signature scheme.
    keys: [[u8; 32]; 2],
    /// A direct-mapped table that holds the newest mark at each index, or 0 if the entry is empty.
    valid: Mutex<Box<[u128]>>,
}

impl<C: Checker> SignatureCache<C> {
    /// Creates an empty cache. `key` must be random and secret.
    pub(crate) fn new(inner: C, key: [u8; 32]) -> SignatureCache<C> {
        let keys = [0, 1].map(|scheme| *blake3::keyed_hash(&key, &[scheme]).as_bytes());
        SignatureCache { inner, keys, valid: Mutex::new(vec![0; CACHED].into_boxed_slice()) }
    }

    /// Computes the mark for a public key, a signed digest and a signature.
    fn mark(
        &self,
        scheme: Scheme,
        key: &[u8; 32],
        signed: &[u8; 32],
        signature: &[u8; 64],
    ) -> u128 {
        let secret = match (scheme, &self.keys) {
            (Scheme::Ed25519, [secret, _]) | (Scheme::BabyJubJub, [_, secret]) => secret,
        };
        let hash = blake3::keyed_hash(secret, &[&key[..], signed, signature].concat());
        // A mark is never 0, which stands for an empty entry.
        hash.as_bytes().first_chunk().map_or(1, |mark| u128::from_le_bytes(*mark).max(1))
    }

    fn known(&self) -> MutexGuard<'_, Box<[u128]>> {
        self.valid.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn once(&self, mark: u128, check: impl FnOnce() -> bool) -> bool {
        if has(&self.known(), mark) {
            return true;
        }
        let is_valid = check();
        if is_valid {
            keep(&mut self.known(), mark);
        }
        is_valid
    }

    /// Verifies an ed25519 signature with `check` unless it is cached. `check` is `C::check` or
    /// `C::check_member`.
    fn ed25519(
        &self,
        check: fn(&C, &PublicKey, &Digest, &Signature) -> bool,
        (key, digest, signature): (&PublicKey, &Digest, &Signature),
    ) -> bool {
        let mark = self.mark(Scheme::Ed25519, key.as_bytes(), digest.as_bytes(), &signature.0);
        self.once(mark, || check(&self.inner, key, digest, signature))
    }

    /// Returns the validity of each item. Uncached signatures are verified with `check`, in
    /// parallel if there are many.
    fn check_new(&self, items: &[Item], check: impl Fn(&[Item]) -> Vec<bool> + Sync) -> Vec<bool> {
        let mark = |(key, digest, signature): &Item| {
            self.mark(Scheme::Ed25519, key.as_bytes(), digest.as_bytes(), &signature.0)
        };
        let marks: Vec<u128> = items.iter().map(mark).collect();
        let mut valid: Vec<bool> = {
            let known = self.known();
            marks.iter().map(|mark| has(&known, *mark)).collect()
        };
        let new: Vec<Item> =
            items.iter().zip(&valid).filter(|(_, known)| !**known).map(|(item, _)| *item).collect();
        if new.is_empty() {
            return valid;
        }
        let answers = match new.len() / PART_MIN {
            0 | 1 => check(&new),
            parts => new.par_chunks(new.len().div_ceil(parts)).flat_map_iter(&check).collect(),
        };
        let mut answers = answers.into_iter();
        let mut known = self.known();
        for (valid, mark) in valid.iter_mut().zip(&marks).filter(|(valid, _)| !**valid) {
            *valid = answers.next().unwrap_or(false);
            if *valid {
                keep(&mut known, *mark);
            }
        }
        valid
    }
}

fn cache_index(mark: u128) -> Option<usize> {
    usize::try_from(mark.checked_rem(CACHED as u128)?).ok()
}

fn has(known: &[u128], mark: u128) -> bool {
    cache_index(mark).and_then(|at| known.get(at)) == Some(&mark)
}

fn keep(known: &mut [u128], mark: u128) {
    if let Some(entry) = cache_index(mark).and_then(|at| known.get_mut(at)) {
        *entry = mark;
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
        let mark = self.mark(Scheme::BabyJubJub, key.as_bytes(), message.as_bytes(), &signature.0);
        self.once(mark, || self.inner.check_jub(key, message, signature))
    }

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
