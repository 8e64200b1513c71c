//! Computes the witness that lets a circuit verify a Groth16 proof without the pairing's expensive
//! final exponentiation.
//!
//! The first half of the pairings, their Miller loops, yields a product f in the field Fp12. The
//! proof is valid if the final exponentiation gives `f^((p^12 - 1) / r) = 1`. Here p is the modulus
//! of BN254's base field, and r is the order of its groups.
//!
//! Instead, the prover supplies an element c and a number i in {0, 1, 2} such that
//! `f w^(2i) = c^e`, where:
//!
//! - `e = 6 x + 2 + p - p^2 + p^3`, and x is BN254's parameter. This is a multiple of r, so the
//!   final exponentiation would map c^e to 1.
//! - w is the generator of Fp12 over Fp. Because 3 divides e, only a cube can have an e-th root,
//!   and the factor w^(2i) turns f into a cube.
//!
//! Two flags encode i: one is set for i = 1, and the other for i = 2. The header of `miller.circom`
//! has the full argument.

use ark_bn254::{Config, Fq, Fq12, Fr};
use ark_ec::bn::BnConfig as _;
use ark_ff::{AdditiveGroup as _, Field as _, One as _, PrimeField as _};
use num_bigint::BigUint;

fn power(base: Fq12, exponent: &BigUint) -> Fq12 {
    base.pow(exponent.to_u64_digits())
}

/// Returns the factor by which the circuit multiplies f for these flags. For honest flags it is 1,
/// w^2 or w^4.
#[must_use]
pub(super) fn factor([one, two]: [i64; 2]) -> Fq12 {
    let mut out = Fq12::ZERO;
    // In arkworks' layout, these are the coefficients of 1, w^2 and w^4.
    out.c0.c0.c0 = Fq::from(1 - one - two);
    out.c0.c1.c0 = Fq::from(one);
    out.c0.c2.c0 = Fq::from(two);
    out
}

/// Returns d + p - p^2 + p^3, the exponent for a Miller loop over the number d.
fn exponent(d: BigUint) -> BigUint {
    let p = BigUint::from(Fq::MODULUS);
    p.pow(3) - p.pow(2) + p + d
}

/// Returns the exponent e for the full Miller loop, which has d = 6 x + 2.
pub(super) fn whole_exponent() -> BigUint {
    exponent(BigUint::from(Config::X[0]) * 6u8 + 2u8)
}

/// Computes c and the flags for `f`, the product of the Miller loops. Returns `None` if and only if
/// the final exponentiation does not map `f` to 1.
#[must_use]
pub(super) fn residue(f: Fq12) -> Option<(Fq12, [i64; 2])> {
    let (p, r) = (BigUint::from(Fq::MODULUS), BigUint::from(Fr::MODULUS));
    let order = p.pow(12) - 1u8;
    let final_exponent = &order / &r;
    if power(f, &final_exponent) != Fq12::one() {
        return None;
    }
    let is_cube = |flags: &[i64; 2]| power(f * factor(*flags), &(&order / 3u8)) == Fq12::one();
    let flags = [[0, 0], [1, 0], [0, 1]].into_iter().find(is_cube)?;
    let f = f * factor(flags);
    // Take the e-th root in two parts. We have e = 3 r m, where r m is coprime to the order of f,
    // so the (r m)-th root is a plain power. The cube root is found by trial, using that 27 is the
    // highest power of 3 that divides p^12 - 1.
    let e = whole_exponent();
    let cube = power(f, &(&e / 3u8).modinv(&final_exponent)?);
    let rest = &order / 27u8;
    let mut c = power(cube, &BigUint::from(3u8).modinv(&rest)?);
    // So far c is a cube root only up to a 27th root of 1, and the powers of `zeta` are those
    // roots.
    let zeta = power(factor([1, 0]), &rest);
    let mut tries = 0..27;
    while c.square() * c != cube {
        tries.next()?;
        c *= zeta;
    }
    debug_assert_eq!(power(c, &e), f, "c^e = f w^(2i)");
    Some((c, flags))
}

/// Computes c for tests, whose shortened Miller loop runs over the number `d` instead of 6 x + 2.
/// If the exponent d + p - p^2 + p^3 is coprime to p^12 - 1, every `f` has a root c. Otherwise this
/// returns `None`.
#[must_use]
pub(super) fn residue_of_few(f: Fq12, d: u64) -> Option<Fq12> {
    let order = BigUint::from(Fq::MODULUS).pow(12) - 1u8;
    Some(power(f, &exponent(d.into()).modinv(&order)?))
}
