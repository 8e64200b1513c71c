//! Ed25519 keys and signatures, with which clients and replicas sign. Signatures are verified under
//! the [ZIP-215](https://zips.z.cash/zip-0215) rules, singly or in batches.
//!
//! ZIP-215 defines exactly which signatures are valid: the key `A` and the nonce `R` may be any
//! encoding of any curve point, `S` is below the group order, and the equation is multiplied by the
//! cofactor. Batch and single verification then accept the same signatures, so replicas agree
//! whichever method they use.
//!
//! We add one rule: decoding refuses a key of small order, since anyone can sign for it. Decoding
//! does not check that the bytes are a curve point, because that costs a square root (about 4 µs),
//! which verification has to compute anyway.
//!
//! `B` is the base point throughout.

mod batch;
#[cfg(target_arch = "x86_64")]
mod lanes;

use super::CONTEXT_RESEED;
use super::cache::Cache;
use super::comb::{Comb, Point, multiples};
use crate::codec::{DecodeError, WEAK_KEY, invalid};
use crate::{Address, Digest, Domain};
use borsh::{BorshDeserialize, BorshSerialize};
use curve25519_dalek::constants::ED25519_BASEPOINT_POINT;
use curve25519_dalek::edwards::{CompressedEdwardsY, EdwardsPoint};
use curve25519_dalek::scalar::Scalar;
use curve25519_dalek::traits::{Identity, IsIdentity};
use ed25519_zebra::{SigningKey, VerificationKey};
use std::collections::BTreeMap;
use std::fmt;
use std::io::Read;
use std::sync::{Arc, LazyLock, Mutex, PoisonError};
use zeroize::Zeroize;

use batch::Engine;

/// A signature to check: the key, the signed digest and the signature.
pub type Item = (PublicKey, Digest, Signature);

/// The seven values of `y` (little endian, sign bit clear) that encode a point of small order. With
/// either sign bit, they make 14 encodings.
///
/// The eight points of small order have five values of y: 0, 1, −1, and two more for the points of
/// order 8. The values 0 and 1 can also be written as p and p + 1, where p = 2²⁵⁵ − 19, which makes
/// seven. The 14 encodings include some with x = 0 and the sign bit set, because ZIP-215 accepts
/// them as points.
const SMALL_ORDER_Y: [[u8; 32]; 7] = [
    first_byte(0x00),
    first_byte(0x01),
    below_two_to_255(0xec),
    below_two_to_255(0xed),
    below_two_to_255(0xee),
    [
        0xc7, 0x17, 0x6a, 0x70, 0x3d, 0x4d, 0xd8, 0x4f, 0xba, 0x3c, 0x0b, 0x76, 0x0d, 0x10, 0x67,
        0x0f, 0x2a, 0x20, 0x53, 0xfa, 0x2c, 0x39, 0xcc, 0xc6, 0x4e, 0xc7, 0xfd, 0x77, 0x92, 0xac,
        0x03, 0x7a,
    ],
    [
        0x26, 0xe8, 0x95, 0x8f, 0xc2, 0xb2, 0x27, 0xb0, 0x45, 0xc3, 0xf4, 0x89, 0xf2, 0xef, 0x98,
        0xf0, 0xd5, 0xdf, 0xac, 0x05, 0xd3, 0xc6, 0x33, 0x39, 0xb1, 0x38, 0x02, 0x88, 0x6d, 0x53,
        0xfc, 0x05,
    ],
];

const fn first_byte(byte: u8) -> [u8; 32] {
    let mut bytes = [0; 32];
    bytes[0] = byte;
    bytes
}

/// Returns the number 2²⁵⁵ − 256 + `first` as 32 little-endian bytes. With 0xed, this is p.
const fn below_two_to_255(first: u8) -> [u8; 32] {
    let mut bytes = [0xff; 32];
    bytes[0] = first;
    bytes[31] = 0x7f;
    bytes
}

fn is_small_order(bytes: &[u8; 32]) -> bool {
    let mut y = *bytes;
    if let Some(last) = y.last_mut() {
        *last &= 0x7f;
    }
    SMALL_ORDER_Y.contains(&y)
}

/// An ed25519 public key that is not of small order. The bytes need not be a curve point, in which
/// case no signature is valid under the key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize)]
pub struct PublicKey([u8; 32]);

impl PublicKey {
    /// Reads a key from untrusted bytes.
    ///
    /// # Errors
    /// [`DecodeError::WeakKey`] for each of the 14 encodings of a point of small order.
    pub fn from_bytes(bytes: [u8; 32]) -> Result<Self, DecodeError> {
        if is_small_order(&bytes) { Err(DecodeError::WeakKey) } else { Ok(PublicKey(bytes)) }
    }

    /// Returns the encoding, as it is hashed and signed.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }

    /// Returns whether `signature` is valid for `message` under ZIP-215. Cost: about 50 µs.
    #[must_use]
    pub fn verify(&self, message: &[u8], signature: &Signature) -> bool {
        let signature = ed25519_zebra::Signature::from_bytes(&signature.0);
        VerificationKey::try_from(self.0).is_ok_and(|key| key.verify(&signature, message).is_ok())
    }

    /// Verifies like [`PublicKey::verify`], but takes the decompressed key from `cache`, adding it
    /// if it is missing. Costs about 33 µs if the key is cached.
    #[must_use]
    pub fn verify_cached(&self, message: &[u8], signature: &Signature, cache: &KeyCache) -> bool {
        self.equation(message, signature).is_some_and(|(minus_k, s, r)| {
            let sum = |key| EdwardsPoint::vartime_double_scalar_mul_basepoint(&minus_k, &key, &s);
            cache.point(self).is_some_and(|key| matches_nonce(sum(key), r))
        })
    }

    /// Verifies like [`PublicKey::verify`], using cached multiples of a committee member's key.
    ///
    /// This costs two thirds of [`PublicKey::verify_cached`], and less with AVX-512 IFMA. The cache
    /// holds about 1,000 keys of 40 to 72 KiB each, so do not use this method for keys that others
    /// can choose freely.
    #[must_use]
    pub fn verify_member(&self, message: &[u8], signature: &Signature) -> bool {
        self.multiples().is_some_and(|key| self.verify_with(&key, &BASE, message, signature))
    }

    fn multiples(&self) -> Option<Arc<Multiples>> {
        let members = || MEMBERS.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = members().get(self) {
            return Some(known.clone());
        }
        let multiples = Arc::new(Multiples::new(self.decompress()?));
        let mut members = members();
        if members.len() >= MEMBERS_MAX {
            members.clear();
        }
        members.insert(*self, multiples.clone());
        Some(multiples)
    }

    /// Verifies `signature` with precomputed multiples of this key and of the base point. If `key`
    /// and `base` are different variants of `Multiples`, it falls back to plain verification.
    fn verify_with(
        &self,
        key: &Multiples,
        base: &Multiples,
        message: &[u8],
        signature: &Signature,
    ) -> bool {
        let Some((minus_k, s, r)) = self.equation(message, signature) else { return false };
        match (key, base) {
            (Multiples::Comb(key), Multiples::Comb(base)) => {
                matches_nonce(multiples([(key, minus_k.to_bytes()), (base, s.to_bytes())]), r)
            }
            #[cfg(target_arch = "x86_64")]
            (Multiples::Lanes(key), Multiples::Lanes(base)) => {
                lanes::is_small_fixed([(key, minus_k), (base, s)], &r)
            }
            #[cfg(target_arch = "x86_64")]
            _ => self.verify(message, signature),
        }
    }

    /// Returns −k, S and R of the verification equation 8·(S·B − k·A − R) = 0, where k is the
    /// challenge hash. Returns `None` if S is not below the group order.
    #[allow(clippy::arithmetic_side_effects, reason = "scalars: no result is out of range")]
    fn equation(
        &self,
        message: &[u8],
        signature: &Signature,
    ) -> Option<(Scalar, Scalar, [u8; 32])> {
        let (r, s) = signature.halves();
        let s = Option::<Scalar>::from(Scalar::from_canonical_bytes(s))?;
        Some((-batch::challenge(&r, self, message), s, r))
    }

    fn decompress(&self) -> Option<EdwardsPoint> {
        CompressedEdwardsY(self.0).decompress()
    }

    /// Returns the account of this key's owner: the key, hashed in [`Domain::Address`].
    #[must_use]
    pub fn address(&self) -> Address {
        Address(crate::hash::hash(Domain::Address, &self.0).0)
    }
}

impl BorshDeserialize for PublicKey {
    fn deserialize_reader<R: Read>(reader: &mut R) -> std::io::Result<Self> {
        let bytes = <[u8; 32]>::deserialize_reader(reader)?;
        PublicKey::from_bytes(bytes).map_err(|_| invalid(WEAK_KEY))
    }
}

impl fmt::Debug for PublicKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

impl fmt::Display for PublicKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

impl Point for EdwardsPoint {
    type TableEntry = EdwardsPoint;
    const TEETH: usize = 8;
    const SPACING: usize = 32;

    fn zero() -> Self {
        EdwardsPoint::identity()
    }

    #[allow(clippy::arithmetic_side_effects, reason = "points: no result is out of range")]
    fn plus(self, entry: &EdwardsPoint) -> Self {
        self + entry
    }

    fn to_table(points: Vec<Self>) -> Vec<Self> {
        points
    }
}

/// Returns whether `r` encodes a point R with 8·(sum − R) = 0. This is the last step of
/// verification, where `sum` is S·B − k·A.
#[allow(clippy::arithmetic_side_effects, reason = "points: no result is out of range")]
fn matches_nonce(sum: EdwardsPoint, r: [u8; 32]) -> bool {
    CompressedEdwardsY(r)
        .decompress()
        .is_some_and(|nonce| (sum - nonce).mul_by_cofactor().is_identity())
}

enum Multiples {
    Comb(Comb<EdwardsPoint>),
    /// A table for processors with AVX2 or more.
    #[cfg(target_arch = "x86_64")]
    Lanes(lanes::Table),
}

impl Multiples {
    fn new(point: EdwardsPoint) -> Multiples {
        #[cfg(target_arch = "x86_64")]
        if let Some(table) = lanes::table(point) {
            return Multiples::Lanes(table);
        }
        Multiples::Comb(Comb::new(point))
    }
}

static BASE: LazyLock<Multiples> = LazyLock::new(|| Multiples::new(ED25519_BASEPOINT_POINT));

/// The precomputed multiples of committee members' keys. A [`Cache`] would not do, because
/// colliding keys would keep evicting each other, and recomputing the multiples takes milliseconds.
static MEMBERS: Mutex<BTreeMap<PublicKey, Arc<Multiples>>> = Mutex::new(BTreeMap::new());

const MEMBERS_MAX: usize = 1024;

/// A bounded cache of decompressed keys, about 220 bytes each. It saves 4 of the 37 µs of a single
/// check.
#[derive(Debug)]
pub struct KeyCache(Cache<Option<EdwardsPoint>>);

impl KeyCache {
    /// Creates a cache with room for `keys` keys. With 0, nothing is cached.
    #[must_use]
    pub fn new(keys: usize) -> KeyCache {
        KeyCache(Cache::new(keys))
    }

    fn point(&self, key: &PublicKey) -> Option<EdwardsPoint> {
        self.0.get(&key.0, || key.decompress())
    }
}

/// An ed25519 signature: `R`, then `S` in little endian. Any 64 bytes decode, and only verification
/// rejects malformed ones.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize)]
pub struct Signature(pub [u8; 64]);

impl Signature {
    fn halves(&self) -> ([u8; 32], [u8; 32]) {
        let mut halves = [[0; 32]; 2];
        halves.as_flattened_mut().copy_from_slice(&self.0);
        (halves[0], halves[1])
    }
}

impl fmt::Debug for Signature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

/// An ed25519 secret key. Wiped when dropped; its `Debug` shows nothing.
pub struct SecretKey {
    key: SigningKey,
    public: PublicKey,
}

impl SecretKey {
    /// Derives a key from `seed` as in RFC 8032. If the public key has small order (a chance of
    /// about 2⁻²⁵⁰), the seed is replaced by its hash and the derivation is repeated.
    /// [`SecretKey::seed`] then returns the replacement.
    #[must_use]
    pub fn from_seed(mut seed: [u8; 32]) -> SecretKey {
        loop {
            let mut key = SigningKey::from(seed);
            if let Ok(public) = PublicKey::from_bytes(key.verification_key().into()) {
                let secret = SecretKey { key, public };
                // `SigningKey` is `Copy`, so wipe the local copy here. `drop` wipes the copy in
                // `secret`.
                key.zeroize();
                seed.zeroize();
                return secret;
            }
            key.zeroize();
            seed = blake3::derive_key(CONTEXT_RESEED, &seed);
        }
    }

    /// Returns the public key.
    #[must_use]
    pub fn public(&self) -> PublicKey {
        self.public
    }

    /// Signs `message` as in RFC 8032. Signing is deterministic.
    #[must_use]
    pub fn sign(&self, message: &[u8]) -> Signature {
        Signature(self.key.sign(message).to_bytes())
    }

    /// Returns the seed, for the keystore.
    #[must_use]
    pub fn seed(&self) -> &[u8; 32] {
        self.key.as_bytes()
    }
}

impl Clone for SecretKey {
    fn clone(&self) -> Self {
        SecretKey { key: self.key, public: self.public }
    }
}

impl Drop for SecretKey {
    fn drop(&mut self) {
        self.key.zeroize();
    }
}

impl fmt::Debug for SecretKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SecretKey(…)")
    }
}

/// Returns whether **all** signatures are valid. An empty batch is valid.
///
/// The result agrees with verifying each signature singly, except with probability 2⁻¹²⁸. In a
/// batch of 1,024, each signature costs about 4 µs with AVX-512 IFMA, and 9 µs with AVX2.
#[must_use]
pub fn verify_batch(items: &[Item]) -> bool {
    match items {
        [] => true,
        [(key, digest, signature)] => key.verify(&digest.0, signature),
        _ => batch::all_valid(Engine::for_batch(items.len()), items, None),
    }
}

/// Verifies like [`verify_batch`], but takes decompressed keys from `cache` where that is faster.
/// With AVX2 or more, only small batches use the cache. Larger batches go to the vectorised code,
/// which decompresses eight keys at once.
#[must_use]
pub fn verify_batch_cached(items: &[Item], cache: &KeyCache) -> bool {
    match items {
        [] => true,
        [(key, digest, signature)] => key.verify_cached(&digest.0, signature, cache),
        _ => batch::all_valid(Engine::for_batch(items.len()), items, Some(cache)),
    }
}

/// Returns whether this processor has AVX2, with which batches are verified eight points at a time.
#[must_use]
pub fn has_lanes() -> bool {
    #[cfg(target_arch = "x86_64")]
    return lanes::available();
    #[cfg(not(target_arch = "x86_64"))]
    false
}

const GROUP: usize = 32;

/// Returns whether each signature is valid, in order.
///
/// If all are valid, this costs one batch check. Otherwise each group of 32 is checked as a batch,
/// and the signatures of the failing groups are checked singly. With these two levels, an attacker
/// who sends only invalid signatures makes us pay about twice the cost of single checks. With a
/// full bisection, the factor would be log₂ n.
#[must_use]
pub fn verify_each(items: &[Item]) -> Vec<bool> {
    find_valid(items, verify_batch)
}

/// Verifies like [`verify_each`], but uses `cache` as [`verify_batch_cached`] does.
#[must_use]
pub fn verify_each_cached(items: &[Item], cache: &KeyCache) -> Vec<bool> {
    find_valid(items, |items| verify_batch_cached(items, cache))
}

fn find_valid(items: &[Item], all_valid: impl Fn(&[Item]) -> bool) -> Vec<bool> {
    if all_valid(items) {
        return vec![true; items.len()];
    }
    let mut valid = Vec::with_capacity(items.len());
    for group in items.chunks(GROUP) {
        // If this group is the whole batch, it has just failed, so do not check it again.
        if group.len() < items.len() && all_valid(group) {
            valid.extend(group.iter().map(|_| true));
        } else {
            valid.extend(group.chunks(1).map(&all_valid));
        }
    }
    valid
}

#[cfg(test)]
mod tests;
