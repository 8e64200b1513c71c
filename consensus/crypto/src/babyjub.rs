//! EdDSA-Poseidon signatures on the curve BabyJubJub. Replicas sign snapshot headers with this
//! scheme, because a zero-knowledge circuit can verify it cheaply. It is compatible with
//! circomlib's `EdDSAPoseidonVerifier` and with circomlibjs.
//!
//! The curve is a·x² + y² = 1 + d·x²·y², with a = 168700 and d = 168696. Its coordinates lie in the
//! scalar field of BN254, whose modulus is p. The curve has 8·l points, where l is prime, and the
//! base point B₈ generates the subgroup of order l.
//!
//! A signature (R, S) of the message m under the key A is valid if and only if:
//!
//! - S < l,
//! - S·B₈ = R + Poseidon(Rx, Ry, Ax, Ay, m)·(8·A), and
//! - 8·A ≠ 0, which excludes keys of small order, as the circuit does.
//!
//! The arithmetic comes from arkworks' `ark-ed-on-bn254`, which writes the same curve with a = 1 by
//! substituting X = √a·x. The substitution preserves point addition, so coordinates are converted
//! only where a point is packed or unpacked, and where its x is hashed.
//!
//! Verification mostly uses the same few keys, those of the committees. So [`JubKeyCache`] keeps a
//! table of precomputed multiples, a [`Comb`], for each key.
//!
//! Scalar multiplication does not run in constant time, whether by arkworks or with a comb. We
//! accept this timing leak because only replicas sign with these keys, and only once per epoch.
#![expect(clippy::arithmetic_side_effects, reason = "field and group operations do not overflow")]

use super::cache::Cache;
use super::comb::{Comb, Point, multiples};
use super::poseidon::{Field, permute};
use super::{CONTEXT_JUB_NONCE, CONTEXT_JUB_SCALAR};
use crate::codec::{DecodeError, invalid};
use ark_bn254::Fr as Base;
use ark_ec::{AffineRepr, CurveGroup};
use ark_ed_on_bn254::{EdwardsAffine, EdwardsProjective, Fr as Scalar};
use ark_ff::{AdditiveGroup, BigInt, Field as _, MontFp, PrimeField, Zero as _};
use borsh::{BorshDeserialize, BorshSerialize};
use std::fmt;
use std::io::Read;
use std::sync::{Arc, LazyLock};
use zeroize::Zeroize;

/// The smaller square root of 168700. The choice of root does not matter, because the conversions
/// in both directions use the same one.
const SQRT_A: Base =
    MontFp!("7214280148105020021932206872019688659210616427216992810330019057549499971851");
const SQRT_A_INVERSE: Base =
    MontFp!("2957874849018779266517920829765869116077630550401372566248359756137677864698");
/// The coefficient d of the curve in arkworks' form, which is d / a.
const D_OVER_A: Base =
    MontFp!("9706598848417545097372247223557719406784115219466060233080913168975159366771");
const BASE8_X: Base =
    MontFp!("5299619240641551281634865583518297030282874472190772894086521144482721001553");
const BASE8_Y: Base =
    MontFp!("16950150798460657717958625567821834550301663161624707787222815936182638968203");

impl Point for EdwardsProjective {
    type TableEntry = EdwardsAffine;
    const TEETH: usize = 6;
    const SPACING: usize = 42;

    fn zero() -> Self {
        ark_ff::Zero::zero()
    }

    fn plus(self, entry: &EdwardsAffine) -> Self {
        self + entry
    }

    fn to_table(points: Vec<Self>) -> Vec<EdwardsAffine> {
        EdwardsProjective::normalize_batch(&points)
    }
}
const _: () = assert!(
    EdwardsProjective::TEETH * EdwardsProjective::SPACING >= Scalar::MODULUS_BIT_SIZE as usize
);

static BASE: LazyLock<Comb<EdwardsProjective>> = LazyLock::new(|| Comb::new(base8()));

struct Circom {
    x: Base,
    y: Base,
}

fn base8() -> EdwardsProjective {
    EdwardsAffine::new_unchecked(BASE8_X * SQRT_A, BASE8_Y).into_group()
}

fn coordinates(point: &EdwardsAffine) -> Circom {
    Circom { x: point.x * SQRT_A_INVERSE, y: point.y }
}

/// Returns whether x counts as negative, which means that it is above (p − 1)/2.
fn is_negative(x: &Base) -> bool {
    x.into_bigint() > Base::MODULUS_MINUS_ONE_DIV_TWO
}

fn little_endian(bytes: &[u8; 32]) -> BigInt<4> {
    let mut limbs = [0; 4];
    for (limb, chunk) in limbs.iter_mut().zip(bytes.as_chunks::<8>().0) {
        *limb = u64::from_le_bytes(*chunk);
    }
    BigInt::new(limbs)
}

fn to_little_endian(number: &BigInt<4>) -> [u8; 32] {
    let mut bytes = [0; 32];
    for (chunk, limb) in bytes.as_chunks_mut::<8>().0.iter_mut().zip(number.0) {
        *chunk = limb.to_le_bytes();
    }
    bytes
}

fn scalar_bytes(scalar: Scalar) -> [u8; 32] {
    to_little_endian(&scalar.into_bigint())
}

/// Packs a point like circomlibjs' `packPoint`: y in little endian, with the top bit set iff x is
/// negative.
fn pack(point: &EdwardsAffine) -> [u8; 32] {
    let Circom { x, y } = coordinates(point);
    let mut bytes = to_little_endian(&y.into_bigint());
    if let Some(last) = bytes.last_mut().filter(|_| is_negative(&x)) {
        *last |= 0x80;
    }
    bytes
}

/// Splits a packed point into whether x is negative, and the coordinate y. Returns `None` if y is
/// not below p, or if the sign bit is set although x = 0.
fn split(packed: &[u8; 32]) -> Option<(bool, Base)> {
    let mut bytes = *packed;
    let last = bytes.last_mut()?;
    let negative = *last & 0x80 != 0;
    *last &= 0x7f;
    let y = Base::from_bigint(little_endian(&bytes))?;
    let x_is_zero = y == Base::ONE || y == -Base::ONE;
    (!(negative && x_is_zero)).then_some((negative, y))
}

/// Decodes a point of any order. Returns `None` unless `packed` is the canonical encoding of a
/// point on the curve.
fn unpack(packed: &[u8; 32]) -> Option<EdwardsAffine> {
    let (negative, y) = split(packed)?;
    let y2 = y.square();
    // d/a is not a square, so the denominator is never 0.
    let x2 = (Base::ONE - y2) * (Base::ONE - D_OVER_A * y2).inverse()?;
    let mut x = x2.sqrt()?;
    if is_negative(&(x * SQRT_A_INVERSE)) != negative {
        x = -x;
    }
    Some(EdwardsAffine::new_unchecked(x, y))
}

/// Computes Poseidon(Rx, Ry, Ax, Ay, m) mod l. The reduction is harmless, because the result only
/// ever multiplies a point of order l.
fn challenge(r: &EdwardsAffine, a: &EdwardsAffine, message: &Field) -> Scalar {
    let (r, a) = (coordinates(r), coordinates(a));
    let hash = permute(&[r.x, r.y, a.x, a.y, message.to_ark()]);
    Scalar::from_le_bytes_mod_order(&to_little_endian(&hash.into_bigint()))
}

/// A public key A that is prepared for verification: its point, and precomputed multiples of 8·A.
struct Prepared {
    key: EdwardsAffine,
    eight: Comb<EdwardsProjective>,
}

impl Prepared {
    /// Returns `None` if `key` is not a curve point or has small order, because no signature is
    /// valid under such a key.
    fn new(key: &JubPublicKey) -> Option<Prepared> {
        let key = unpack(&key.0)?;
        let eight = key.into_group().double().double().double();
        (!eight.is_zero()).then(|| Prepared { key, eight: Comb::new(eight) })
    }

    fn check(&self, message: &Field, signature: &JubSignature) -> Option<bool> {
        let r = unpack(signature.0.first_chunk()?)?;
        // `from_bigint` refuses S ≥ l. Without that check, S and S + l would both satisfy the
        // equation.
        let s = Scalar::from_bigint(little_endian(signature.0.last_chunk()?))?;
        // Check S·B₈ − k·(8·A) = R, where k is the challenge.
        let minus_k = -challenge(&r, &self.key, message);
        Some(
            multiples([(&BASE, scalar_bytes(s)), (&self.eight, scalar_bytes(minus_k))])
                == r.into_group(),
        )
    }
}

/// A bounded cache of keys and their precomputed multiples. Each cached key takes 4 KiB and halves
/// the cost of a verification.
#[derive(Debug)]
pub struct JubKeyCache(Cache<Option<Arc<Prepared>>>);

impl JubKeyCache {
    /// Creates a cache with room for `keys` keys. With 0, nothing is cached.
    #[must_use]
    pub fn new(keys: usize) -> JubKeyCache {
        JubKeyCache(Cache::new(keys))
    }
}

/// A packed BabyJubJub public key. The bytes are canonical, but only [`JubPublicKey::is_valid`]
/// checks that they are a usable key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize)]
pub struct JubPublicKey([u8; 32]);

impl JubPublicKey {
    /// Reads a key in circomlibjs' packed form.
    ///
    /// # Errors
    /// [`DecodeError::Malformed`] for bytes that `packPoint` never writes.
    pub fn from_bytes(bytes: [u8; 32]) -> Result<Self, DecodeError> {
        match split(&bytes) {
            Some(_) => Ok(JubPublicKey(bytes)),
            None => Err(DecodeError::Malformed("packed BabyJubJub point".into())),
        }
    }

    /// Returns the packed form.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }

    /// Returns whether this key is a curve point in the prime-order subgroup, other than the
    /// neutral point. The check runs when a committee is built, and takes well under 1 ms.
    #[must_use]
    pub fn is_valid(&self) -> bool {
        unpack(&self.0).is_some_and(|point| {
            !point.is_zero() && point.is_in_correct_subgroup_assuming_on_curve()
        })
    }

    /// Returns the key's x and y in circomlib's coordinates, which are the circuit's inputs.
    /// Returns `None` if the bytes are not a curve point.
    #[must_use]
    pub fn coordinates(&self) -> Option<(Field, Field)> {
        let Circom { x, y } = coordinates(&unpack(&self.0)?);
        Some((x.into(), y.into()))
    }

    /// Returns whether `signature` is valid for `message`, exactly as the circuit decides it. Cost:
    /// well under 1 ms.
    #[must_use]
    pub fn verify(&self, message: &Field, signature: &JubSignature) -> bool {
        Prepared::new(self).is_some_and(|key| key.check(message, signature).unwrap_or(false))
    }

    /// Verifies like [`JubPublicKey::verify`], but takes the prepared key from `cache`, adding it
    /// if it is missing.
    #[must_use]
    pub fn verify_cached(
        &self,
        message: &Field,
        signature: &JubSignature,
        cache: &JubKeyCache,
    ) -> bool {
        let key = cache.0.get(&self.0, || Prepared::new(self).map(Arc::new));
        key.is_some_and(|key| key.check(message, signature).unwrap_or(false))
    }
}

impl BorshDeserialize for JubPublicKey {
    fn deserialize_reader<R: Read>(reader: &mut R) -> std::io::Result<Self> {
        let bytes = <[u8; 32]>::deserialize_reader(reader)?;
        JubPublicKey::from_bytes(bytes).map_err(|_| invalid("packed BabyJubJub point"))
    }
}

impl fmt::Debug for JubPublicKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

/// A signature: the packed point R, then S in little endian. Any 64 bytes decode, and only
/// verification rejects malformed ones.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize)]
pub struct JubSignature(pub [u8; 64]);

impl fmt::Debug for JubSignature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

/// A BabyJubJub secret key. Wiped when dropped; its `Debug` shows nothing.
#[derive(Clone)]
pub struct JubSecretKey {
    seed: [u8; 32],
    scalar: Scalar,
    point: EdwardsAffine,
    public: JubPublicKey,
}

impl JubSecretKey {
    /// Derives a key from `seed`. The secret scalar is `hash_to_scalar` of the seed. If the
    /// scalar is zero (probability 2⁻²⁵¹), a counter byte after the seed is incremented and the
    /// derivation is repeated.
    #[must_use]
    pub fn from_seed(mut seed: [u8; 32]) -> JubSecretKey {
        let mut counter = 0u8;
        let scalar = loop {
            let scalar = hash_to_scalar(CONTEXT_JUB_SCALAR, &[&seed, &[counter]]);
            if !scalar.is_zero() {
                break scalar;
            }
            counter = counter.wrapping_add(1);
        };
        let point = (base8() * scalar).into_affine();
        let secret = JubSecretKey { seed, scalar, point, public: JubPublicKey(pack(&point)) };
        seed.zeroize();
        secret
    }

    /// Returns the public key, which is always valid.
    #[must_use]
    pub fn public(&self) -> JubPublicKey {
        self.public
    }

    /// Signs `message`. The nonce is a hash of the seed and the message, so signing needs no
    /// randomness and no two messages share a nonce.
    #[must_use]
    pub fn sign(&self, message: &Field) -> JubSignature {
        let nonce = hash_to_scalar(CONTEXT_JUB_NONCE, &[&self.seed, message.as_bytes()]);
        let r = multiples([(&BASE, scalar_bytes(nonce))]).into_affine();
        // S = r + h·8·k satisfies the verification equation S·B₈ = R + h·(8·A), where r is the
        // nonce, h the challenge and k the secret scalar.
        let eight_k = self.scalar.double().double().double();
        let s = nonce + challenge(&r, &self.point, message) * eight_k;
        let mut bytes = [0; 64];
        if let Some(part) = bytes.first_chunk_mut::<32>() {
            *part = pack(&r);
        }
        if let Some(part) = bytes.last_chunk_mut::<32>() {
            *part = to_little_endian(&s.into_bigint());
        }
        JubSignature(bytes)
    }
}

/// Hashes `parts` to a scalar: 64 bytes of BLAKE3 output in `context`, read as little endian, mod
/// l. The bias is below 2⁻²⁶⁰.
fn hash_to_scalar(context: &str, parts: &[&[u8]]) -> Scalar {
    let mut hasher = blake3::Hasher::new_derive_key(context);
    for part in parts {
        hasher.update(part);
    }
    let mut bytes = [0; 64];
    hasher.finalize_xof().fill(&mut bytes);
    let scalar = Scalar::from_le_bytes_mod_order(&bytes);
    bytes.zeroize();
    scalar
}

impl Drop for JubSecretKey {
    fn drop(&mut self) {
        self.seed.zeroize();
        self.scalar.zeroize();
    }
}

impl fmt::Debug for JubSecretKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JubSecretKey(…)")
    }
}

#[cfg(test)]
mod tests;
