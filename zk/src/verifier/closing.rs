//! Solves the *closing equation*, with which the circuit that verifies a proof checks many
//! [relations](super::Assertion) at once. Relations hold mod p, the modulus of BN254's base field.
//!
//! The circuit computes in another field, where products of numbers mod p would overflow. So each
//! [`Word`] is taken as a [`Polynomial`] in Y, and a relation becomes an integer polynomial R(Y)
//! for which R(2^32) must be 0 mod p.
//!
//! Instead of each relation, the circuit checks one random linear combination of them. Relations
//! are grouped in blocks of 36. Random multipliers are drawn from the Fiat-Shamir transcript: mu_a
//! for block a, and nu_b for position b in a block. The prover then supplies a quotient k and a
//! polynomial C of carries such that
//!
//! ```text
//! sum_a mu_a(Y) sum_b nu_b(Y) R_ab(Y) = k(Y) p(Y) + (Y - 2^32) C(Y)
//! ```
//!
//! At Y = 2^32 the last term vanishes, so the left side is a multiple of p. The circuit checks the
//! equation by comparing both sides at a random point y.
//!
//! No coefficient may wrap around in the circuit's field. The bounds follow from the relations'
//! [`Weight`]. `closing.circom` has the soundness argument.

use super::{Polynomial, Ring as _, Transcript, Weight, Word};
use crate::Inputs;
use ark_bn254::{Fq, Fr};
use ark_ff::{BigInt as Limbs, PrimeField as _};
use num_bigint::{BigInt, BigUint, Sign};
use smt_types::crypto::Field;

const BLOCK: usize = 36;
const LIMBS_K: usize = 16;
const CARRIES: usize = 36;

/// The hints for the template `Closing`. `k` and `c` include offsets that make them non-negative.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Closing {
    /// The quotient k plus 2^1020, in 64-bit limbs, lowest first.
    pub k: [u64; LIMBS_K],
    /// The coefficients of C, each plus 2^([`carry_bits`] - 1).
    pub c: Vec<Fr>,
    /// The point at which the equation is checked, drawn from the transcript.
    pub y: Fr,
}

/// The error returned if some relation is not 0 mod p, so that the closing equation has no
/// solution.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a relation does not hold")]
pub struct Open {
    /// Hints that solve the equation up to a remainder, for tests. They pass every range check, so
    /// only the equation itself rejects them.
    pub nearest: Closing,
}

fn modulus() -> BigInt {
    BigUint::from(Fq::MODULUS).into()
}

/// Builds `count` multipliers from numbers that were drawn from the transcript. A multiplier is a
/// polynomial with 8 coefficients of 15 bits, and each number yields two multipliers.
pub(super) fn multipliers(numbers: &[Limbs<4>], count: usize) -> Vec<Polynomial> {
    let halves = numbers.iter().flat_map(|number| {
        let bits = BigUint::from(*number);
        [0u32, 120].map(|start| {
            let part = |i: u32| (&bits >> (start + 15 * i)) % (1u32 << 15);
            Polynomial((0..8).map(|i| part(i).into()).collect())
        })
    });
    halves.take(count).collect()
}

/// Returns the number of bits that a coefficient of C needs, for relations of this total weight.
/// This includes the offset that makes the coefficient non-negative. The circuit computes the same
/// number.
///
/// # Panics
/// If the weight is so large that coefficients could wrap around in the field. The circuit asserts
/// the same.
#[must_use]
pub fn carry_bits(weight: Weight) -> u32 {
    // Bound the left side by giving every word and both multipliers their largest coefficients.
    let largest_word = Polynomial::word(
        &Word::new([u64::MAX, u64::MAX, u64::MAX, (1 << 62) - 1]).unwrap_or_else(|| unreachable!()),
    );
    let random = Polynomial(vec![BigInt::from((1 << 15) - 1); 8]);
    let mut left = Polynomial::default();
    let mut product = random.clone() * random;
    for t in weight.0 {
        left = left + product.clone() * Polynomial(vec![t.into()]);
        product = product * largest_word.clone();
    }
    left.0.resize(CARRIES + 1, BigInt::ZERO);
    let (mut carry, mut largest_carry, mut largest) = (BigInt::ZERO, BigInt::ZERO, BigInt::ZERO);
    for size in left.0 {
        // A coefficient of k p adds at most four products of two 64-bit limbs.
        let size = size + (BigInt::from(4) << 128);
        carry = ((carry + &size) >> 32) + 1;
        largest_carry = largest_carry.max(carry.clone());
        largest = largest.max(size);
    }
    let bits = u32::try_from(largest_carry.bits()).unwrap_or(u32::MAX) + 1;
    let carried = BigInt::from(1) << (bits - 1);
    let sum = largest + &carried + (carried << 32);
    assert!(sum < BigUint::from(Fr::MODULUS).into(), "coefficients wrap");
    bits
}

/// The relations that one closing equation checks, with the transcript that has absorbed all the
/// values in them.
#[derive(Clone, Debug)]
pub struct Equation {
    /// The transcript in its state before the multipliers are drawn.
    pub transcript: Transcript,
    /// The relations, each of which must be 0 mod p at Y = 2^32.
    pub relations: Vec<Polynomial>,
    /// An optional last block, given as one sum because its relations already have random factors
    /// of their own.
    pub last: Option<Polynomial>,
    /// The total weight of all relations.
    pub weight: Weight,
}

impl Equation {
    /// Draws random numbers from the transcript, one for every two multipliers.
    pub fn draw(&mut self) -> Vec<Limbs<4>> {
        let count = self.blocks() + BLOCK;
        self.transcript.squeeze(count.div_ceil(2)).into_iter().map(Fr::into_bigint).collect()
    }

    fn blocks(&self) -> usize {
        self.relations.len().div_ceil(BLOCK) + usize::from(self.last.is_some())
    }

    /// Draws the multipliers, and computes the hints that solve the equation.
    ///
    /// # Errors
    /// [`Open`] if a relation is not 0 mod p. With a probability of at most 2^-119, the random
    /// combination hides a false relation, and there is no error.
    pub fn close(mut self) -> Result<Closing, Box<Open>> {
        let drawn = self.draw();
        self.close_with(&drawn)
    }

    /// Returns the left side of the equation, with multipliers built from the numbers in `drawn`.
    #[must_use]
    pub fn left(&self, drawn: &[Limbs<4>]) -> Polynomial {
        let blocks = self.blocks();
        let drawn = multipliers(drawn, blocks + BLOCK);
        let (mu, nu) = drawn.split_at(blocks);
        let mut left = Polynomial::default();
        for (mu, block) in mu.iter().zip(self.relations.chunks(BLOCK)) {
            let terms = block.iter().zip(nu).map(|(relation, nu)| nu.clone() * relation.clone());
            left = left + mu.clone() * terms.fold(Polynomial::default(), |sum, term| sum + term);
        }
        if let (Some(last), Some(mu)) = (&self.last, mu.last()) {
            left = left + mu.clone() * last.clone();
        }
        left
    }

    /// Computes the hints for multipliers built from `drawn`, which tests may choose freely.
    /// [`draw`](Equation::draw) must already have been called, because y is drawn from the state in
    /// which it leaves the transcript.
    ///
    /// # Errors
    /// As for [`close`](Equation::close).
    ///
    /// # Panics
    /// If limbs outside their ranges make a hint too large.
    pub fn close_with(&self, drawn: &[Limbs<4>]) -> Result<Closing, Box<Open>> {
        let left = self.left(drawn);
        // Divide the left side at Y = 2^32 by p, rounding down. If all relations hold, `rest` is 0.
        let (p, base) = (modulus(), BigInt::from(1u64 << 32));
        let value = left.at(&base);
        let mut k: BigInt = &value / &p;
        let mut rest = value - &k * &p;
        if rest.sign() == Sign::Minus {
            rest += &p;
            k -= 1;
        }

        let k: BigInt = k + (BigInt::from(1) << 1020);
        let digits = k.magnitude().to_u64_digits();
        assert!(
            k.sign() != Sign::Minus && digits.len() <= LIMBS_K,
            "the quotient is out of its range"
        );
        let mut limbs = [0; LIMBS_K];
        limbs[..digits.len()].copy_from_slice(&digits);
        let mut quotient = vec![BigInt::ZERO; 2 * LIMBS_K];
        for (i, limb) in limbs.iter().enumerate() {
            quotient[2 * i] = (*limb).into();
        }
        // Remove the offset from the polynomial again: 2^1020 is 2^60 Y^30.
        quotient[30] -= BigInt::from(1u64 << 60);

        // Subtract k p and the remainder, in digits of 32 bits. The difference is then 0 at
        // Y = 2^32, so it divides exactly by Y - 2^32.
        let modulus = Polynomial::word(&Word::new(Fq::MODULUS.0).unwrap_or_else(|| unreachable!()));
        let mut difference = left - Polynomial(quotient) * modulus;
        difference.0.resize(CARRIES + 1, BigInt::ZERO);
        for (coefficient, digit) in difference.0.iter_mut().zip(rest.iter_u32_digits()) {
            *coefficient -= digit;
        }
        let offset = BigInt::from(1) << (carry_bits(self.weight) - 1);
        let mut carry = BigInt::ZERO;
        let mut c = Vec::with_capacity(CARRIES);
        for coefficient in &difference.0[..CARRIES] {
            carry = (carry - coefficient) / &base;
            let shifted = &carry + &offset;
            assert!(
                shifted.sign() != Sign::Minus && shifted < &offset * 2,
                "a carry is out of its range"
            );
            c.push(Fr::from(shifted.magnitude().clone()));
        }
        assert_eq!(carry, difference.0[CARRIES], "the division comes out even");

        let k = limbs;
        let y = Closing::point(&mut self.transcript.clone(), &k, &c);
        let closing = Closing { k, c, y };
        if rest == BigInt::ZERO { Ok(closing) } else { Err(Box::new(Open { nearest: closing })) }
    }
}

impl Closing {
    /// Appends these hints to a circuit's other inputs.
    #[must_use]
    pub fn after(&self, mut inputs: Inputs) -> Inputs {
        let k = self.k.iter().map(|limb| Field::from_u64(*limb)).collect();
        let c = self.c.iter().map(Field::from_ark).collect();
        inputs.0.extend([("k", k), ("c", c), ("y", vec![Field::from_ark(&self.y)])]);
        inputs
    }

    /// Absorbs the hints k and C into the transcript, and draws the point y. The limbs of k are
    /// packed three to a field element, as in the circuit.
    pub fn point(transcript: &mut Transcript, k: &[u64; LIMBS_K], c: &[Fr]) -> Fr {
        let packs = k.chunks(3).map(|limbs| Fr::from(BigUint::from_slice(&halves(limbs))));
        let section: Vec<Fr> = packs.chain(c.iter().copied()).collect();
        transcript.absorb(&section);
        transcript.squeeze(1)[0]
    }
}

fn halves(limbs: &[u64]) -> Vec<u32> {
    limbs
        .iter()
        .flat_map(|limb| [*limb & 0xffff_ffff, limb >> 32])
        .filter_map(|half| u32::try_from(half).ok())
        .collect()
}
