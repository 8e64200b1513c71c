//! Helpers with which the light client decodes and hashes the untrusted bytes of a proof file.

use ark_bn254::Fr;
use ark_ff::{BigInt, PrimeField as _};

/// The error for bytes that are not a valid encoding. It holds a description of the fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("malformed: {0}")]
pub struct Malformed(pub(crate) &'static str);

/// A cursor over the bytes that have not been read yet.
#[derive(Clone, Copy)]
pub(crate) struct Rest<'a>(pub(crate) &'a [u8]);

impl<'a> Rest<'a> {
    pub(crate) fn take(&mut self, count: usize) -> Result<&'a [u8], Malformed> {
        let (taken, rest) = self.0.split_at_checked(count).ok_or(Malformed("it ends early"))?;
        self.0 = rest;
        Ok(taken)
    }

    pub(crate) fn array<const N: usize>(&mut self) -> Result<[u8; N], Malformed> {
        self.take(N)?.try_into().map_err(|_| Malformed("it ends early"))
    }

    pub(crate) fn u8(&mut self) -> Result<u8, Malformed> {
        Ok(u8::from_le_bytes(self.array()?))
    }

    pub(crate) fn u16(&mut self) -> Result<u16, Malformed> {
        Ok(u16::from_le_bytes(self.array()?))
    }

    pub(crate) fn u32(&mut self) -> Result<u32, Malformed> {
        Ok(u32::from_le_bytes(self.array()?))
    }

    pub(crate) fn u64(&mut self) -> Result<u64, Malformed> {
        Ok(u64::from_le_bytes(self.array()?))
    }

    pub(crate) fn u128(&mut self) -> Result<u128, Malformed> {
        Ok(u128::from_le_bytes(self.array()?))
    }

    /// Returns the bytes that have been read since `start`, an earlier copy of this cursor.
    pub(crate) fn since(&self, start: Rest<'a>) -> &'a [u8] {
        &start.0[..start.0.len() - self.0.len()]
    }

    pub(crate) fn end(&self) -> Result<(), Malformed> {
        if self.0.is_empty() { Ok(()) } else { Err(Malformed("bytes after the end")) }
    }
}

pub(crate) fn hash(context: &str, parts: &[&[u8]]) -> [u8; 32] {
    let mut hasher = blake3::Hasher::new_derive_key(context);
    for part in parts {
        hasher.update(part);
    }
    *hasher.finalize().as_bytes()
}

/// Decodes a big-endian element of the scalar field. Fails unless it is below the modulus.
pub(crate) fn element(bytes: &[u8; 32]) -> Result<Fr, Malformed> {
    let mut limbs = [0u64; 4];
    for (limb, bytes) in limbs.iter_mut().rev().zip(bytes.as_chunks::<8>().0) {
        *limb = u64::from_be_bytes(*bytes);
    }
    Fr::from_bigint(BigInt::new(limbs)).ok_or(Malformed("a field element is not below the modulus"))
}

/// Splits a 32-byte digest, which may be too large for one field element, into two elements of 16
/// bytes each, big endian.
pub(crate) fn halves(bytes: &[u8; 32]) -> [Fr; 2] {
    let whole = u128::from_be_bytes;
    let (high, low) = bytes.as_chunks::<16>().0.split_at(1);
    [high, low].map(|half| Fr::from(half.first().copied().map_or(0, whole)))
}
