//! Elements and points that follow from a hash, as snarkjs draws them: ChaCha20's key stream in
//! words of 32 bits, the key's words big endian; an element is what has the drawn number as its
//! Montgomery form.

use super::CeremonyError;
use super::points::{Affine, Curve, G1Affine, G2Affine, scaled, unscale};
use ark_bn254::{Fq, Fr};
use ark_ec::AffineRepr as _;
use ark_ff::{BigInt, PrimeField};
use chacha20::ChaCha20;
use chacha20::cipher::{KeyIvInit as _, StreamCipher as _};
use sha2::{Digest as _, Sha256};

/// Random words that follow from a hash.
pub(super) struct Stream(ChaCha20);

impl Stream {
    /// From a hash's first 32 bytes.
    pub(super) fn new(hash: &[u8; 32]) -> Stream {
        let mut key = *hash;
        key.as_chunks_mut::<4>().0.iter_mut().for_each(|word| word.reverse());
        Stream(ChaCha20::new((&key).into(), &[0; 12].into()))
    }

    /// One that nobody can guess.
    ///
    /// # Errors
    /// [`CeremonyError::Random`].
    pub(super) fn secret() -> Result<Stream, CeremonyError> {
        let mut seed = [0u8; 32];
        getrandom::fill(&mut seed).map_err(CeremonyError::Random)?;
        Ok(Stream::new(&seed))
    }

    /// What the beacon makes of a public value: SHA-256 of it, 2^`iterations_log2` times, so that
    /// nobody knows the outcome in time to prefer another value. Cost: some 10 s for 2^26.
    pub(super) fn beacon(value: &[u8], iterations_log2: u8) -> Stream {
        let mut hash: [u8; 32] = Sha256::digest(value).into();
        for _ in 1..1u64.checked_shl(u32::from(iterations_log2)).unwrap_or(u64::MAX) {
            hash = Sha256::digest(hash).into();
        }
        Stream::new(&hash)
    }

    fn word(&mut self) -> u32 {
        let mut bytes = [0; 4];
        self.0.apply_keystream(&mut bytes);
        u32::from_le_bytes(bytes)
    }

    pub(super) fn element<F: PrimeField<BigInt = BigInt<4>>>(&mut self) -> F {
        let by = unscale::<F>();
        loop {
            let mut bytes = [0u8; 32];
            for limb in bytes.as_chunks_mut::<8>().0 {
                let (high, low) = (u64::from(self.word()), u64::from(self.word()));
                *limb = (high << 32 | low).to_le_bytes();
            }
            // Both moduli have 254 bits.
            if let Some(last) = bytes.last_mut() {
                *last &= 0x3f;
            }
            if let Some(element) = scaled(&bytes, &by) {
                return element;
            }
        }
    }

    /// `count` factors for a sum that only equal lists have in common.
    pub(super) fn factors(&mut self, count: usize) -> Vec<Fr> {
        std::iter::repeat_with(|| self.element()).take(count).collect()
    }

    fn point<P: Curve>(&mut self, x: impl Fn(&mut Stream) -> P::BaseField) -> Affine<P> {
        loop {
            let (x, is_greater) = (x(self), self.word() & 1 == 1);
            if let Some(point) = Affine::<P>::get_point_from_x_unchecked(x, is_greater) {
                return point.mul_by_cofactor();
            }
        }
    }

    pub(super) fn g1(&mut self) -> G1Affine {
        self.point(|stream| stream.element::<Fq>())
    }

    pub(super) fn g2(&mut self) -> G2Affine {
        self.point(|stream| {
            let first = stream.element();
            ark_bn254::Fq2::new(first, stream.element())
        })
    }
}
