//! The number types in which the prover evaluates the [relations](super::Assertion) of the circuit
//! that verifies a Groth16 proof.

use super::Word;
use ark_bn254::Fq;
use num_bigint::BigInt;
use std::ops::{Add, Mul, Sub};

/// A ring in which a relation can be evaluated.
pub trait Ring: Clone + Add<Output = Self> + Sub<Output = Self> + Mul<Output = Self> {
    /// Converts a small integer constant.
    fn small(value: i64) -> Self;
    /// Converts a word into an element of this ring.
    fn word(word: &Word) -> Self;
    /// Converts a constant of Fp. The circuit splits such a constant into limbs, so it is treated
    /// as a word.
    fn constant(value: Fq) -> Self {
        Self::word(&Word::from(value))
    }
}

impl Ring for Fq {
    fn small(value: i64) -> Fq {
        Fq::from(value)
    }

    fn word(word: &Word) -> Fq {
        word.value()
    }
}

/// An integer polynomial in Y, lowest coefficient first. A word with the limbs w0 to w3 becomes
/// w0 + w1 Y^2 + w2 Y^4 + w3 Y^6, which equals the word at Y = 2^32.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Polynomial(pub Vec<BigInt>);

impl Polynomial {
    /// Evaluates the polynomial at `y`.
    #[must_use]
    pub fn at(&self, y: &BigInt) -> BigInt {
        self.0.iter().rev().fold(BigInt::ZERO, |sum, coefficient| sum * y + coefficient)
    }

    fn combine(mut self, other: &Polynomial, sign: i8) -> Polynomial {
        let size = self.0.len().max(other.0.len());
        self.0.resize(size, BigInt::ZERO);
        for (sum, term) in self.0.iter_mut().zip(&other.0) {
            *sum += term * sign;
        }
        self
    }
}

impl Add for Polynomial {
    type Output = Polynomial;
    fn add(self, other: Polynomial) -> Polynomial {
        self.combine(&other, 1)
    }
}

impl Sub for Polynomial {
    type Output = Polynomial;
    fn sub(self, other: Polynomial) -> Polynomial {
        self.combine(&other, -1)
    }
}

impl Mul for Polynomial {
    type Output = Polynomial;
    fn mul(self, other: Polynomial) -> Polynomial {
        let mut out = vec![BigInt::ZERO; (self.0.len() + other.0.len()).saturating_sub(1)];
        for (i, a) in self.0.iter().enumerate() {
            for (j, b) in other.0.iter().enumerate() {
                out[i + j] += a * b;
            }
        }
        Polynomial(out)
    }
}

impl Ring for Polynomial {
    fn small(value: i64) -> Polynomial {
        Polynomial(vec![value.into()])
    }

    /// Uses limb i as the coefficient of Y^(2i), because a limb has 64 bits and Y stands for 2^32.
    fn word(word: &Word) -> Polynomial {
        let mut out = vec![BigInt::ZERO; 7];
        for (i, limb) in word.limbs().into_iter().enumerate() {
            out[2 * i] = limb.into();
        }
        Polynomial(out)
    }
}

/// The *weight* of a formula, from which the circuit bounds the formula's coefficients.
///
/// Expand the formula into terms, each an integer times a product of 0 to 3 words. Element i is the
/// sum of the absolute values of those integers, over the terms with i words. For example,
/// 3 a b - 2 c - d + 5 has the weight `[5, 3, 3, 0]`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Weight(pub [u64; 4]);

impl Add for Weight {
    type Output = Weight;
    fn add(self, other: Weight) -> Weight {
        Weight(std::array::from_fn(|i| self.0[i] + other.0[i]))
    }
}

impl Sub for Weight {
    type Output = Weight;
    #[expect(clippy::suspicious_arithmetic_impl, reason = "absolute values add up")]
    fn sub(self, other: Weight) -> Weight {
        self + other
    }
}

impl Mul for Weight {
    type Output = Weight;
    /// Returns the weight of a product of two formulas. A term with i words times a term with j
    /// words has i + j words. Panics above three words, which the circuit's bounds do not cover.
    fn mul(self, other: Weight) -> Weight {
        let mut out = [0; 4];
        for (i, a) in self.0.iter().enumerate() {
            for (j, b) in other.0.iter().enumerate() {
                assert!(i + j < 4 || a * b == 0, "a product of more than three words");
                if i + j < 4 {
                    out[i + j] += a * b;
                }
            }
        }
        Weight(out)
    }
}

impl Ring for Weight {
    fn small(value: i64) -> Weight {
        Weight([value.unsigned_abs(), 0, 0, 0])
    }

    fn word(_: &Word) -> Weight {
        Weight([0, 1, 0, 0])
    }
}
