//! The one equation that closes all relations: multipliers, quotient and carries.

use super::{Polynomial, Ring as _, Transcript, Weight, Word};
use crate::Inputs;
use ark_bn254::{Fq, Fr};
use ark_ff::{BigInt as Limbs, PrimeField as _};
use num_bigint::{BigInt, BigUint, Sign};
use smt_types::crypto::Field;

/// Relations a block.
const BLOCK: usize = 36;
const LIMBS_K: usize = 16;
const CARRIES: usize = 36;

/// The hints of `Closing`, plus their offsets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Closing {
    /// The quotient by p plus 2^1020, lowest limb first.
    pub k: [u64; LIMBS_K],
    /// The coefficients of C, each plus 2^([`carry_bits`] - 1).
    pub c: Vec<Fr>,
    /// Where the equation is checked: the transcript's.
    pub y: Fr,
}

/// Some relation is not 0 mod p, so the equation has no solution.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a relation does not hold")]
pub struct Open {
    /// A solution up to a remainder, for tests: every hint is in range, and the equation alone
    /// stands against it.
    pub nearest: Closing,
}

fn modulus() -> BigInt {
    BigUint::from(Fq::MODULUS).into()
}

/// Multipliers out of the numbers of squeezed elements: 8 coefficients of 15 bits, two multipliers
/// a number.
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

/// Bits that a coefficient of C takes for relations of this weight, its offset included; the
/// circuit computes the same.
///
/// # Panics
/// Where the circuit's assertions fail: weights too large for the field.
#[must_use]
pub fn carry_bits(weight: Weight) -> u32 {
    let most = Polynomial::word(
        &Word::new([u64::MAX, u64::MAX, u64::MAX, (1 << 62) - 1]).unwrap_or_else(|| unreachable!()),
    );
    let random = Polynomial(vec![BigInt::from((1 << 15) - 1); 8]);
    let mut left = Polynomial::default();
    let mut product = random.clone() * random;
    for t in weight.0 {
        left = left + product.clone() * Polynomial(vec![t.into()]);
        product = product * most.clone();
    }
    left.0.resize(CARRIES + 1, BigInt::ZERO);
    let (mut carry, mut largest_carry, mut largest) = (BigInt::ZERO, BigInt::ZERO, BigInt::ZERO);
    for size in left.0 {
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

/// Relations that one equation closes, and the transcript that has absorbed all that they are
/// about.
#[derive(Clone, Debug)]
pub struct Equation {
    /// Before anything is drawn for the equation.
    pub transcript: Transcript,
    /// Each is to be 0 mod p.
    pub relations: Vec<Polynomial>,
    /// A last block of relations that have their random factors already: their sum.
    pub last: Option<Polynomial>,
    /// What all of them weigh.
    pub weight: Weight,
}

impl Equation {
    /// Draws the elements that the multipliers are made of, as the numbers that their bits spell.
    pub fn draw(&mut self) -> Vec<Limbs<4>> {
        let count = self.blocks() + BLOCK;
        self.transcript.squeeze(count.div_ceil(2)).into_iter().map(Fr::into_bigint).collect()
    }

    fn blocks(&self) -> usize {
        self.relations.len().div_ceil(BLOCK) + usize::from(self.last.is_some())
    }

    /// The hints.
    ///
    /// # Errors
    /// [`Open`] if a relation is not 0 mod p (but for a chance of 2^-119).
    pub fn close(mut self) -> Result<Closing, Box<Open>> {
        let drawn = self.draw();
        self.close_with(&drawn)
    }

    /// The left side of the equation for multipliers out of these numbers.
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

    /// The hints for multipliers out of these numbers, whether they are what was drawn or not. The
    /// transcript is where [`draw`](Equation::draw) leaves it.
    ///
    /// # Errors
    /// As of [`close`](Equation::close).
    ///
    /// # Panics
    /// Where limbs outside their ranges make a hint too large.
    pub fn close_with(&self, drawn: &[Limbs<4>]) -> Result<Closing, Box<Open>> {
        let left = self.left(drawn);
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
        quotient[30] -= BigInt::from(1u64 << 60);

        // Without the rest, in digits of 32 bits, the difference is 0 at 2^32, and the division
        // comes out even.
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
    /// A circuit's inputs with these hints after all others.
    #[must_use]
    pub fn after(&self, mut inputs: Inputs) -> Inputs {
        let k = self.k.iter().map(|limb| Field::from_u64(*limb)).collect();
        let c = self.c.iter().map(Field::from_ark).collect();
        inputs.0.extend([("k", k), ("c", c), ("y", vec![Field::from_ark(&self.y)])]);
        inputs
    }

    /// Absorbs the hints and squeezes y.
    pub fn point(transcript: &mut Transcript, k: &[u64; LIMBS_K], c: &[Fr]) -> Fr {
        let packs = k.chunks(3).map(|limbs| Fr::from(BigUint::from_slice(&halves(limbs))));
        let section: Vec<Fr> = packs.chain(c.iter().copied()).collect();
        transcript.absorb(&section);
        transcript.squeeze(1)[0]
    }
}

/// 64-bit limbs as the 32-bit ones that `BigUint` takes.
fn halves(limbs: &[u64]) -> Vec<u32> {
    limbs
        .iter()
        .flat_map(|limb| [*limb & 0xffff_ffff, limb >> 32])
        .filter_map(|half| u32::try_from(half).ok())
        .collect()
}
