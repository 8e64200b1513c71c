//! The form in which elements of BN254's base field Fp are passed to the circuit that verifies a
//! Groth16 proof.
//!
//! A proof's coordinates are in Fp, but the circuit computes in the slightly smaller scalar field
//! Fr. So it receives each coordinate as an integer that is split into four limbs.

use ark_bn254::{Fq, Fr};
use ark_ff::{BigInt as Limbs, BigInteger as _, PrimeField};
use num_bigint::BigUint;

/// A *word*: an integer below 2^254 that stands for its residue mod p. It is stored in 64-bit
/// limbs, lowest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Word([u64; 4]);

impl Word {
    /// Creates a word from its limbs, or returns `None` if the number is 2^254 or more.
    #[must_use]
    pub fn new(limbs: [u64; 4]) -> Option<Word> {
        (limbs[3] >> 62 == 0).then_some(Word(limbs))
    }

    /// Returns the limbs, lowest first.
    #[must_use]
    pub fn limbs(&self) -> [u64; 4] {
        self.0
    }

    /// Returns the element of Fp that this word stands for.
    #[must_use]
    pub fn value(&self) -> Fq {
        Fq::from(self.number())
    }

    /// Returns this word plus p, if that sum is below 2^254. Tests use this second encoding of the
    /// same element.
    #[must_use]
    pub fn other_representative(&self) -> Option<Word> {
        let mut limbs = Limbs(self.0);
        limbs.add_with_carry(&Fq::MODULUS);
        Word::new(limbs.0)
    }

    fn number(self) -> BigUint {
        Limbs(self.0).into()
    }

    /// Packs words into elements of the scalar field, so that the Fiat-Shamir transcript can hash
    /// them.
    ///
    /// A word has 254 bits, but an element holds only 253 full bits. So each word gives one element
    /// with its bits 0 to 252. The words' top bits follow, packed 253 to an element.
    #[must_use]
    pub fn elements(words: &[Word]) -> Vec<Fr> {
        let low = (BigUint::from(1u8) << 253u32) - 1u8;
        let packs = words.iter().map(|word| Fr::from(word.number() & &low));
        let spills = words.chunks(253).map(|chunk| {
            let bits = chunk.iter().rev().map(|word| word.0[3] >> 61);
            Fr::from(bits.fold(BigUint::ZERO, |sum, bit| (sum << 1u32) + bit))
        });
        packs.chain(spills).collect()
    }
}

impl From<Fq> for Word {
    fn from(value: Fq) -> Word {
        Word(value.into_bigint().0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_stop_at_254_bits() {
        let largest = [u64::MAX, u64::MAX, u64::MAX, (1 << 62) - 1];
        assert!(Word::new(largest).is_some());
        assert!(Word::new([0, 0, 0, 1 << 62]).is_none());
        assert!(Word::new(largest).unwrap().other_representative().is_none());
        let small = Word::from(Fq::from(5u8));
        let other = small.other_representative().unwrap();
        assert_ne!(small, other);
        assert_eq!(other.value(), Fq::from(5u8));
        assert!(other.other_representative().is_none(), "2 p has 255 bits");
    }

    #[test]
    fn every_bit_is_in_the_elements_once() {
        let zero = Word([0; 4]);
        let none = Word::elements(&vec![zero; 255]);
        assert_eq!(none.len(), 255 + 2);
        assert!(none.iter().all(|element| *element == Fr::from(0u8)));
        let mut seen = std::collections::HashSet::new();
        for index in [0, 1, 252, 253, 254] {
            for bit in 0..254 {
                let mut words = vec![zero; 255];
                words[index].0[bit / 64] = 1 << (bit % 64);
                assert!(seen.insert(Word::elements(&words)), "bit {bit} of word {index}");
            }
        }
    }
}
