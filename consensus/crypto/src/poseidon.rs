//! The Poseidon hash over the scalar field of BN254, and the type for that field's elements.
//! Poseidon is cheap inside a zero-knowledge circuit, so it hashes whatever the circuits must
//! recompute, such as snapshot headers.
//!
//! The parameters (x⁵, 8 full rounds) and constants are circomlib's. Tests compare each constant
//! with the `light-poseidon` library, and the results with vectors from circomlibjs.
//!
//! We have our own implementation because `light-poseidon` is too slow. With that library, an idle
//! network of 27 replicas spends half its CPU time on hashing the shards' headers.

use super::permutation::Permutation;
use crate::Digest;
use crate::codec::{DecodeError, invalid};
use ark_bn254::Fr;
use ark_ff::{BigInt, PrimeField};
use borsh::{BorshDeserialize, BorshSerialize};
use std::fmt;
use std::io::Read;
use std::sync::OnceLock;

/// The field's modulus p, big endian:
/// 21888242871839275222246405745257275088548364400416034343698204186575808495617.
pub const MODULUS: [u8; 32] = [
    0x30, 0x64, 0x4e, 0x72, 0xe1, 0x31, 0xa0, 0x29, 0xb8, 0x50, 0x45, 0xb6, 0x81, 0x81, 0x58, 0x5d,
    0x28, 0x33, 0xe8, 0x48, 0x79, 0xb9, 0x70, 0x91, 0x43, 0xe1, 0xf5, 0x93, 0xf0, 0x00, 0x00, 0x01,
];

/// The maximum number of inputs to one Poseidon hash.
pub const MAX_INPUTS: usize = 12;

/// An element of the scalar field of BN254: 32 bytes, big endian, below the modulus.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, BorshSerialize)]
pub struct Field([u8; 32]);

impl Field {
    /// Zero.
    pub const ZERO: Field = Field([0; 32]);

    /// Reads an element from 32 big-endian bytes.
    ///
    /// # Errors
    /// [`DecodeError::Malformed`] for a number that is not below the modulus.
    pub fn from_bytes(bytes: [u8; 32]) -> Result<Field, DecodeError> {
        if bytes < MODULUS {
            Ok(Field(bytes))
        } else {
            Err(DecodeError::Malformed("field element ≥ p".into()))
        }
    }

    /// Returns the bytes, big endian.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }

    /// Converts a 64-bit number to a field element.
    #[must_use]
    pub fn from_u64(value: u64) -> Field {
        Field::from_u128(u128::from(value))
    }

    /// Converts a 128-bit number to a field element.
    #[must_use]
    pub fn from_u128(value: u128) -> Field {
        let mut bytes = [0; 32];
        if let Some(low) = bytes.last_chunk_mut::<16>() {
            *low = value.to_be_bytes();
        }
        Field(bytes)
    }

    /// Splits a digest into two field elements, because 256 bits do not fit a single element. The
    /// elements hold bytes 0–15 and bytes 16–31, each read as big endian.
    #[must_use]
    pub fn from_digest_halves(digest: &Digest) -> (Field, Field) {
        let whole = &digest.0;
        let half = |part: Option<&[u8; 16]>| {
            Field::from_u128(part.map_or(0, |bytes| u128::from_be_bytes(*bytes)))
        };
        (half(whole.first_chunk()), half(whole.last_chunk()))
    }

    /// Returns the element in arkworks' form.
    #[must_use]
    pub fn to_ark(&self) -> Fr {
        let mut limbs = [0u64; 4];
        for (limb, bytes) in limbs.iter_mut().rev().zip(self.0.as_chunks::<8>().0) {
            *limb = u64::from_be_bytes(*bytes);
        }
        // `from_bigint` refuses only numbers ≥ p, which this type never holds.
        Fr::from_bigint(BigInt::new(limbs)).unwrap_or_default()
    }

    /// Converts an element from arkworks' form.
    #[must_use]
    pub fn from_ark(value: &Fr) -> Field {
        let mut bytes = [0; 32];
        for (out, limb) in
            bytes.as_chunks_mut::<8>().0.iter_mut().zip(value.into_bigint().0.iter().rev())
        {
            *out = limb.to_be_bytes();
        }
        Field(bytes)
    }

    /// Reads a decimal string below the modulus, without sign or leading zero, as circom's tools
    /// write numbers.
    #[must_use]
    pub fn from_decimal(text: &str) -> Option<Field> {
        // The modulus has 77 decimal digits.
        let plain =
            !text.is_empty() && text.len() <= 77 && text.bytes().all(|b| b.is_ascii_digit());
        if !plain || (text.len() > 1 && text.starts_with('0')) {
            return None;
        }
        let mut bytes = [0u8; 32];
        for digit in text.bytes() {
            let mut carry = u16::from(digit.checked_sub(b'0')?);
            for byte in bytes.iter_mut().rev() {
                let wide = u16::from(*byte).checked_mul(10)?.checked_add(carry)?;
                let [high, low] = wide.to_be_bytes();
                *byte = low;
                carry = u16::from(high);
            }
            if carry != 0 {
                return None;
            }
        }
        Field::from_bytes(bytes).ok()
    }

    /// Returns the decimal string, as circom's tools write numbers.
    #[must_use]
    pub fn to_decimal(&self) -> String {
        self.to_ark().into_bigint().to_string()
    }
}

impl From<Fr> for Field {
    fn from(value: Fr) -> Field {
        Field::from_ark(&value)
    }
}

impl From<Field> for Fr {
    fn from(value: Field) -> Fr {
        value.to_ark()
    }
}

impl BorshDeserialize for Field {
    fn deserialize_reader<R: Read>(reader: &mut R) -> std::io::Result<Self> {
        let bytes = <[u8; 32]>::deserialize_reader(reader)?;
        Field::from_bytes(bytes).map_err(|_| invalid("field element not below the modulus"))
    }
}

impl fmt::Debug for Field {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "0x{}", hex::encode(self.0))
    }
}

static PERMUTATIONS: [OnceLock<Option<Permutation>>; MAX_INPUTS] =
    [const { OnceLock::new() }; MAX_INPUTS];

/// Hashes 1 to 12 elements, with the same result as circomlib's `Poseidon(n)` and circomlibjs'
/// `poseidon([..])`. The number of inputs is checked at compile time; [`poseidon_many`] accepts any
/// number. Cost: about 20 µs for 2 inputs, 110 µs for 12.
#[must_use]
pub fn poseidon<const N: usize>(inputs: &[Field; N]) -> Field {
    const { assert!(N >= 1 && N <= MAX_INPUTS, "Poseidon takes 1 to 12 inputs") };
    let mut elements = [Fr::default(); N];
    for (element, input) in elements.iter_mut().zip(inputs) {
        *element = input.to_ark();
    }
    Field::from_ark(&permute(&elements))
}

/// Computes [`poseidon`] for a number of elements that is known only at run time. Returns `None`
/// unless there are 1 to 12.
#[must_use]
pub fn poseidon_slice(inputs: &[Field]) -> Option<Field> {
    let hash = || Field::from_ark(&permute(&inputs.iter().map(Field::to_ark).collect::<Vec<_>>()));
    (1..=MAX_INPUTS).contains(&inputs.len()).then(hash)
}

/// Hashes any number of elements by chaining Poseidon.
///
/// The state starts as the number of elements, and each step hashes the state with the next 11
/// elements, or as many as remain. The result is the last state, and Poseidon(0) for an empty list.
/// Starting with the length ensures that the hash of one list cannot be extended into the hash of
/// another.
#[must_use]
pub fn poseidon_many(inputs: &[Field]) -> Field {
    let mut state = Fr::from(u64::try_from(inputs.len()).unwrap_or(u64::MAX));
    if inputs.is_empty() {
        return Field::from_ark(&permute(&[state]));
    }
    for chunk in inputs.chunks(CHUNK) {
        let mut elements = Vec::with_capacity(MAX_INPUTS);
        elements.push(state);
        elements.extend(chunk.iter().map(Field::to_ark));
        state = permute(&elements);
    }
    Field::from_ark(&state)
}

const CHUNK: usize = 11;

/// Computes Poseidon of `elements` in arkworks' form. Panics unless there are 1 to 12, which all
/// callers in this crate ensure.
pub(crate) fn permute(elements: &[Fr]) -> Fr {
    let index = elements.len().saturating_sub(1);
    let made = PERMUTATIONS
        .get(index)
        .and_then(|made| made.get_or_init(|| Permutation::new(elements.len())).as_ref());
    match made {
        Some(permutation) => permutation.hash(elements),
        None => unreachable!("there are permutations for 1 to 12 inputs"),
    }
}

#[cfg(test)]
mod tests;
