//! Field elements, the numbers that zero-knowledge circuits compute with. Programs use these
//! conversions to prepare the inputs of Poseidon hashes and the public inputs of proofs.

use crate::call::{Refusal, Result};

/// A value in a Circom circuit: a big-endian number below the modulus of the scalar field of BN254.
pub type Element = [u8; 32];

/// The modulus of the field, as two big-endian halves.
const MODULUS: [[u8; 16]; 2] = [
    0x30644e72e131a029b85045b68181585d_u128.to_be_bytes(),
    0x2833e84879b9709143e1f593f0000001_u128.to_be_bytes(),
];

/// Converts a number to an element.
pub fn element(number: u128) -> Element {
    let mut bytes = [0; 32];
    bytes[16..].copy_from_slice(&number.to_be_bytes());
    bytes
}

/// Splits an address or a hash into two elements of 16 bytes each. A single element cannot hold
/// every value of 32 bytes, because it must be below the modulus.
pub fn halves(bytes: &[u8; 32]) -> [Element; 2] {
    [0, 1].map(|half| element(u128::from_be_bytes(bytes.as_chunks().0[half])))
}

/// Returns whether the number is below the modulus.
pub fn is_element(number: &[u8; 32]) -> bool {
    number.as_slice() < MODULUS.as_flattened()
}

/// Parses a proof's public input as snarkjs writes it: in decimal, below the modulus, and without
/// sign or leading zeros. Refuses any other form with `bad_element`, so that no two strings give
/// the same element.
pub fn element_from_decimal(text: &str) -> Result<Element> {
    let number = parse_decimal(text).filter(is_element);
    number.ok_or_else(|| {
        Refusal::new("bad_element", "expected a decimal number below the modulus of BN254")
    })
}

/// Parses a decimal number below 2^256, without sign or leading zeros, into big-endian bytes.
pub(super) fn parse_decimal(text: &str) -> Option<[u8; 32]> {
    if matches!(text.as_bytes(), [] | [b'0', _, ..]) {
        return None;
    }
    let mut limbs = [0u32; 8];
    // Process nine digits at a time; only the first group can be shorter. The wrapping operations
    // never overflow, and are used because checked products take several times the fuel.
    for digits in text.as_bytes().rchunks(9).rev() {
        let mut carry = 0u64;
        for digit in digits {
            if !digit.is_ascii_digit() {
                return None;
            }
            carry = carry.wrapping_mul(10).wrapping_add(u64::from(digit - b'0'));
        }
        for limb in limbs.iter_mut().rev() {
            let wide = u64::from(*limb).wrapping_mul(1_000_000_000).wrapping_add(carry);
            (*limb, carry) = (wide as u32, wide >> 32);
        }
        if carry != 0 {
            return None;
        }
    }
    limbs.map(u32::to_be_bytes).as_flattened().try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_element_has_one_text() {
        for value in [0, 7, 999_999_999, 1_000_000_000, u128::MAX] {
            assert_eq!(element_from_decimal(&value.to_string()).unwrap(), element(value));
        }
        let modulus =
            "21888242871839275222246405745257275088548364400416034343698204186575808495617";
        let two_to_256 =
            "115792089237316195423570985008687907853269984665640564039457584007913129639936";
        assert!(element_from_decimal(&modulus.replace("617", "616")).is_ok());
        for text in ["", "00", "07", "+7", "-7", " 7", "0x7", "1e3", "७", modulus, two_to_256] {
            assert_eq!(element_from_decimal(text).unwrap_err().kind, "bad_element", "{text}");
        }
    }
}
