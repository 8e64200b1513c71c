//! Batch verification of ed25519 signatures.
//!
//! A signature (R, S) under the key A is valid if 8·(S·B − k·A − R) = 0, where B is the base point
//! and k = H(R ‖ A ‖ message). A batch checks that 8·Σ zᵢ·(Sᵢ·B − kᵢ·Aᵢ − Rᵢ) = 0 for pseudorandom
//! coefficients zᵢ. That is one multiscalar multiplication. It has a term for B, a term for each
//! *distinct* key, and a term for each R. The coefficients of the R terms have 128 bits, half as
//! many as the others.
//!
//! **Why we do not use the library's batch verification.** `ed25519-zebra` evaluates the same
//! equation with `curve25519-dalek`, which works on one point at a time. It spends more than half
//! of its time on the two square roots that decompress each A and R. And its point additions use
//! only half of the capacity of the processor's multiplier.
//!
//! Our own engine ([`super::lanes`]) works on eight points at once, one in each lane of a vector.
//! For a batch of 1,024 it needs half of dalek's time with AVX2, or a quarter with AVX-512 IFMA, the
//! 52-bit multiply-add. For small batches and on other processors, dalek computes the sum, and each
//! key found in a [`KeyCache`] saves one square root.
//!
//! **Why it is sound.** Let Eᵢ = 8·(Sᵢ·B − kᵢ·Aᵢ − Rᵢ). The factor 8 puts Eᵢ into the group of
//! prime order ℓ, whatever small-order components A and R have. If every Eᵢ is 0, so is the sum. If
//! some Eᵢ is not 0, then with the other coefficients fixed, at most one zᵢ mod ℓ makes the sum 0.
//! There are 2¹²⁸ possible values of zᵢ, all different mod ℓ, so the chance of drawing that value
//! is at most 2⁻¹²⁸.
//!
//! The protocol's state machines have no source of randomness, so the zᵢ come from ChaCha20, keyed
//! by a hash of all keys, digests and signatures (Fiat–Shamir). Each invalid batch that an attacker
//! tries, even offline, passes with probability 2⁻¹²⁸.

use super::{Item, KeyCache, PublicKey};
use crate::CONTEXT_BATCH_CHECK;
use ark_ff::{BigInt, PrimeField as _};
use curve25519_dalek::constants::{ED25519_BASEPOINT_COMPRESSED, ED25519_BASEPOINT_POINT};
use curve25519_dalek::edwards::{CompressedEdwardsY, EdwardsPoint};
use curve25519_dalek::scalar::Scalar;
use curve25519_dalek::traits::{IsIdentity, VartimeMultiscalarMul};
use rand_chacha::ChaCha20Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};
use sha2::{Digest as _, Sha512};

#[cfg(target_arch = "x86_64")]
use super::lanes;

/// The implementation that evaluates the batch equation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Engine {
    Portable,
    /// Our implementation of Pippenger's method. The field is the window width, which is the
    /// size of the digits that coefficients are split into: 4 or 8 bits.
    #[cfg(target_arch = "x86_64")]
    Lanes(u32),
}

/// The smallest batch for which our engine beats dalek, which has a lower setup cost.
#[cfg(target_arch = "x86_64")]
const LANES_FROM: usize = 8;
/// The same on a processor without IFMA, where a product takes several times as many instructions.
#[cfg(target_arch = "x86_64")]
const NARROW_LANES_FROM: usize = 32;
/// The smallest batch that uses windows of 8 bits instead of 4. In Pippenger's method, wider
/// windows need fewer additions per point, but more buckets, which must be added up at the end.
/// From this size on, the saving is greater than that cost.
#[cfg(target_arch = "x86_64")]
const WIDE_FROM: usize = 144;

impl Engine {
    pub(super) fn for_batch(count: usize) -> Engine {
        #[cfg(target_arch = "x86_64")]
        if lanes::available()
            && count >= if lanes::has_ifma() { LANES_FROM } else { NARROW_LANES_FROM }
        {
            return Engine::Lanes(if count < WIDE_FROM { 4 } else { 8 });
        }
        Engine::Portable
    }

    /// Returns the *bias*, a constant that is subtracted from 128 random bits to give a coefficient
    /// z.
    ///
    /// Our engine subtracts 2^(width−1) from each digit of the random bits, and the bias is the
    /// number with that value in every digit. So the engine multiplies R by z = bits − bias, and
    /// the terms for A and B must use the same z.
    fn bias(self) -> u128 {
        match self {
            Engine::Portable => 0,
            #[cfg(target_arch = "x86_64")]
            Engine::Lanes(width) => {
                u128::from(lanes::bias(width)) << 64 | u128::from(lanes::bias(width))
            }
        }
    }
}

/// Computes the challenge k = H(R ‖ A ‖ message) mod ℓ.
pub(super) fn challenge(r: &[u8; 32], key: &PublicKey, message: &[u8]) -> Scalar {
    let hash = Sha512::new().chain_update(r).chain_update(key.0).chain_update(message).finalize();
    Scalar::from_bytes_mod_order_wide(&hash.into())
}

/// A number mod ℓ. It is faster than a [`Scalar`], which is unpacked for every operation.
type Coefficient = ark_curve25519::Fr;

/// Reads a little-endian number. Returns `None` unless it is below ℓ.
fn coefficient(bytes: &[u8; 32]) -> Option<Coefficient> {
    let mut words = [0; 4];
    for (word, bytes) in words.iter_mut().zip(bytes.as_chunks().0) {
        *word = u64::from_le_bytes(*bytes);
    }
    Coefficient::from_bigint(BigInt(words))
}

fn bytes_of(coefficient: Coefficient) -> [u8; 32] {
    let mut bytes = [0; 32];
    bytes.copy_from_slice(coefficient.into_bigint().0.map(u64::to_le_bytes).as_flattened());
    bytes
}

/// The terms of the batch equation, with all signs flipped. The batch is valid if their sum has
/// small order, which means that 8 times the sum is 0.
struct Sum {
    base: Coefficient,
    /// Each distinct key, with its coefficient.
    keys: Vec<(PublicKey, Coefficient)>,
    /// Each signature's R, with its coefficient before the bias is subtracted.
    nonces: Vec<([u8; 32], u128)>,
}

impl Sum {
    /// Builds the terms for `items`. Returns `None` if an S is out of range.
    #[allow(clippy::arithmetic_side_effects, reason = "scalars mod ℓ: no result is out of range")]
    fn of(items: &[Item], bias: u128) -> Option<Sum> {
        // Seed the coefficients with a hash of the whole batch. All fields have a fixed width, so
        // the concatenation is unambiguous. One buffer hashes several times faster than many
        // pieces.
        let mut bytes = Vec::with_capacity(size_of_val(items));
        for (key, digest, signature) in items {
            bytes.extend_from_slice(&key.0);
            bytes.extend_from_slice(&digest.0);
            bytes.extend_from_slice(&signature.0);
        }
        let mut random = ChaCha20Rng::from_seed(blake3::derive_key(CONTEXT_BATCH_CHECK, &bytes));
        let bias = Coefficient::from(bias);

        // Sort by key, so that the signatures of one key are adjacent and can share a term.
        let mut sorted: Vec<&Item> = items.iter().collect();
        sorted.sort_unstable_by_key(|item| item.0);
        let mut sum = Sum {
            base: Coefficient::default(),
            keys: Vec::with_capacity(items.len()),
            nonces: Vec::with_capacity(items.len()),
        };
        for (key, digest, signature) in sorted {
            let (r, s) = signature.halves();
            let s = coefficient(&s)?;
            let mut bits = [0; 16];
            random.fill_bytes(&mut bits);
            let bits = u128::from_le_bytes(bits);
            let z = Coefficient::from(bits) - bias;
            sum.base -= z * s;
            let part = z * coefficient(challenge(&r, key, &digest.0).as_bytes())?;
            match sum.keys.last_mut() {
                Some((last, of_key)) if last == key => *of_key += part,
                _ => sum.keys.push((*key, part)),
            }
            sum.nonces.push((r, bits));
        }
        Some(sum)
    }

    fn is_small_portable(&self, cache: Option<&KeyCache>) -> bool {
        let long = self.keys.iter().map(|(_, coefficient)| *coefficient).chain([self.base]);
        let scalars = long.map(|coefficient| Scalar::from_bytes_mod_order(bytes_of(coefficient)));
        let keys = self
            .keys
            .iter()
            .map(|(key, _)| cache.map_or_else(|| key.decompress(), |cache| cache.point(key)));
        let points = keys.chain([Some(ED25519_BASEPOINT_POINT)]);
        let nonces = self.nonces.iter().map(|(r, _)| CompressedEdwardsY(*r).decompress());
        let sum = EdwardsPoint::optional_multiscalar_mul(
            scalars.chain(self.nonces.iter().map(|(_, z)| Scalar::from(*z))),
            points.chain(nonces),
        );
        sum.is_some_and(|sum| sum.mul_by_cofactor().is_identity())
    }

    #[cfg(target_arch = "x86_64")]
    fn is_small_in_lanes(&self, width: u32) -> bool {
        let keys = self.keys.iter().map(|(key, scalar)| (key.0, scalar));
        let base = (ED25519_BASEPOINT_COMPRESSED.0, &self.base);
        // The engine takes each coefficient as 64-bit words with the bias added. `biased` adds it
        // to the 256-bit coefficients, and the nonces' 128 bits already include it.
        let long: Vec<lanes::Term<4>> = keys
            .chain([base])
            .map(|(point, scalar)| (point, lanes::biased(&bytes_of(*scalar), width)))
            .collect();
        let short: Vec<lanes::Term<2>> =
            self.nonces.iter().map(|(r, bits)| (*r, lanes::words(*bits))).collect();
        lanes::is_small(width, &long, &short)
    }
}

pub(super) fn all_valid(engine: Engine, items: &[Item], cache: Option<&KeyCache>) -> bool {
    let Some(sum) = Sum::of(items, engine.bias()) else { return false };
    match engine {
        Engine::Portable => sum.is_small_portable(cache),
        #[cfg(target_arch = "x86_64")]
        Engine::Lanes(width) => sum.is_small_in_lanes(width),
    }
}

#[cfg(test)]
mod tests;
