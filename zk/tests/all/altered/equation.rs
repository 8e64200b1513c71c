//! What an attacker does to the equation that closes all relations, whatever these are about.

use super::random::Random;
use super::{Attempt, Bits, Kind};
use ark_bn254::{Fq, Fr};
use ark_ff::{BigInt as Limbs, BigInteger as _, Field as _, PrimeField as _};
use num_bigint::{BigInt, BigUint};
use smt_types::crypto::Field;
use smt_zk::Inputs;
use smt_zk::verifier::{Closing, Equation, Polynomial, Ring as _, Word, carry_bits};

/// Inputs but for k, C, y, and what these are for.
pub(crate) struct Opened<'a> {
    pub(crate) equation: Equation,
    pub(crate) inputs: Box<dyn Fn(&Closing) -> Inputs + 'a>,
}

pub(crate) fn number(value: &BigInt) -> Fr {
    let r: BigInt = BigUint::from(Fr::MODULUS).into();
    Fr::from((((value % &r) + &r) % &r).magnitude().clone())
}

/// An integer below 2^256 plus r, if that has 254 bits: what else the bits of an element can spell.
pub(crate) fn other_number(number: &Limbs<4>) -> Option<Limbs<4>> {
    let mut other = *number;
    other.add_with_carry(&Fr::MODULUS);
    (other.num_bits() <= 254).then_some(other)
}

impl Opened<'_> {
    /// Everything as it is, with hints that close it, or come nearest. `may_hold`: nothing beside
    /// the equation is against it.
    pub(crate) fn plain(mut self, kind: Kind, may_hold: bool) -> Attempt {
        let drawn = self.equation.draw();
        let closing = self.equation.close_with(&drawn);
        let is_true = may_hold && closing.is_ok();
        assert!(is_true || !kind.is_harmless(), "{kind:?}: the native code refuses it");
        let closing = closing.unwrap_or_else(|open| open.nearest);
        Attempt::new(kind, (self.inputs)(&closing), is_true)
    }

    /// The equation closed with other multipliers than the transcript gives.
    pub(crate) fn stale(mut self, kind: Kind, drawn: &[Limbs<4>]) -> Attempt {
        self.equation.draw();
        let closing = self.equation.close_with(drawn).expect("the attack is one");
        Attempt::new(kind, (self.inputs)(&closing), false)
    }

    /// One of the kinds of [`Kind::EQUATION`], of a true assertion.
    pub(crate) fn alter(mut self, kind: Kind, random: &mut Random) -> Attempt {
        let mut drawn = self.equation.draw();
        let after = self.equation.transcript.clone();
        let point = |k: &[u64; 16], c: &[Fr]| Closing::point(&mut after.clone(), k, c);
        if kind == Kind::OtherDecomposition {
            let (start, count) = (random.below(drawn.len()), drawn.len());
            let found = (0..count).map(|i| (start + i) % count).find_map(|i| {
                let other = other_number(&drawn[i])?;
                Some((std::mem::replace(&mut drawn[i], other), other))
            });
            // Of 19 elements and more, each has another string of bits in one of three cases.
            let closing = self.equation.close_with(&drawn).unwrap();
            let Some((honest, other)) = found else {
                return Attempt::new(Kind::Honest, (self.inputs)(&closing), true);
            };
            let attempt = Attempt::new(kind, (self.inputs)(&closing), false);
            return Attempt { bits: Bits::Spell(honest, other), ..attempt };
        }
        let mut closing = self.equation.close_with(&drawn).unwrap();
        let mut indices = Vec::new();
        match kind {
            Kind::BitOfTwo => {
                let attempt = Attempt::new(kind, (self.inputs)(&closing), false);
                return Attempt {
                    bits: Bits::Two(random.below(1 << 30), random.below(254)),
                    ..attempt
                };
            }
            Kind::Quotient => {
                let i = random.below(16);
                closing.k[i] = closing.k[i].wrapping_add(random.of(&[1, u64::MAX]));
                closing.y = point(&closing.k, &closing.c);
            }
            Kind::Carry => {
                let i = random.below(36);
                closing.c[i] += random.of(&[Fr::from(1u8), -Fr::from(1u8)]);
                closing.y = point(&closing.k, &closing.c);
            }
            Kind::Point => {
                let any = random.fr();
                closing.y = random.of(&[closing.y + Fr::from(1u8), -closing.y, any]);
            }
            // k_i + 2^64, k_(i+1) - 1 with one pack: y stays, and C can follow, since (2^64 - Y^2)
            // p(Y) is (Y - 2^32) (-(Y + 2^32) p(Y)).
            Kind::QuotientLimbs => {
                let i = random.of(&[0usize, 1, 3, 4, 6, 7, 9, 10, 12, 13]);
                let p = Polynomial::word(&Word::new(Fq::MODULUS.0).unwrap());
                let shift = p * Polynomial(vec![BigInt::from(1u64 << 32), BigInt::from(1)]);
                for (j, value) in shift.0.iter().enumerate() {
                    closing.c[2 * i + j] += number(value);
                }
                closing.y = point(&closing.k, &closing.c);
                indices = vec![
                    (i, Fr::from(closing.k[i]) + Fr::from(2u8).pow([64])),
                    (i + 1, Fr::from(closing.k[i + 1]) - Fr::from(1u8)),
                ];
            }
            _ => unreachable!("{kind:?}"),
        }
        let mut inputs = (self.inputs)(&closing);
        for (index, value) in indices {
            put(&mut inputs, "k", index, value);
        }
        Attempt::new(kind, inputs, false)
    }

    /// A false assertion with carries that are any field elements: k with the left side = k p mod
    /// r, and C by division in Fr.
    pub(crate) fn wrap(mut self) -> Attempt {
        let drawn = self.equation.draw();
        let left = self.equation.left(&drawn);
        let p = Polynomial::word(&Word::new(Fq::MODULUS.0).unwrap());
        let base = BigInt::from(1u64 << 32);
        let k = number(&left.at(&base)) / number(&p.at(&base));
        let mut limbs = [0; 16];
        limbs[..4].copy_from_slice(&k.into_bigint().0);
        let quotient = limbs.iter().flat_map(|limb| [BigInt::from(*limb), BigInt::ZERO]).collect();
        let mut difference = left - Polynomial(quotient) * p;
        difference.0.resize(37, BigInt::ZERO);
        let offset = Fr::from(2u8).pow([u64::from(carry_bits(self.equation.weight)) - 1]);
        let inverse = number(&base).inverse().unwrap();
        let mut carry = Fr::from(0u8);
        let mut c = Vec::new();
        for coefficient in &difference.0[..36] {
            carry = (carry - number(coefficient)) * inverse;
            c.push(carry + offset);
        }
        assert_eq!(carry, number(&difference.0[36]), "closes mod r");
        limbs[15] += 1 << 60;
        let y = Closing::point(&mut self.equation.transcript, &limbs, &c);
        Attempt::new(Kind::WideCarries, (self.inputs)(&Closing { k: limbs, c, y }), false)
    }
}

/// Another value at an index of an input.
pub(crate) fn put(inputs: &mut Inputs, name: &str, index: usize, value: Fr) {
    let (_, values) = inputs.0.iter_mut().find(|(other, _)| *other == name).unwrap();
    values[index] = Field::from_ark(&value);
}
