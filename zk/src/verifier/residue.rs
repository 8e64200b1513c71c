//! The witness that replaces the final exponentiation: c and i in {0, 1, 2} with f w^(2i) = c^e.
//! The circuit's head (`miller.circom`) says why it suffices and why there is one.

use ark_bn254::{Config, Fq, Fq12, Fr};
use ark_ec::bn::BnConfig as _;
use ark_ff::{AdditiveGroup as _, Field as _, One as _, PrimeField as _};
use num_bigint::BigUint;

fn power(base: Fq12, exponent: &BigUint) -> Fq12 {
    base.pow(exponent.to_u64_digits())
}

/// What the circuit multiplies f with, from its two flags: 1, w^2, w^4 where they are honest.
#[must_use]
pub(super) fn factor([one, two]: [i64; 2]) -> Fq12 {
    let mut out = Fq12::ZERO;
    out.c0.c0.c0 = Fq::from(1 - one - two);
    out.c0.c1.c0 = Fq::from(one);
    out.c0.c2.c0 = Fq::from(two);
    out
}

/// d + p - p^2 + p^3.
fn exponent(d: BigUint) -> BigUint {
    let p = BigUint::from(Fq::MODULUS);
    p.pow(3) - p.pow(2) + p + d
}

/// e, for the loop's d = 6 x + 2.
pub(super) fn whole_exponent() -> BigUint {
    exponent(BigUint::from(Config::X[0]) * 6u8 + 2u8)
}

/// c and the flags of i for the product f of the pairings, not raised to anything. `None` iff f
/// does not become 1.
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
    // e = 3 r m with r m prime to the order of f; 27 is the full power of 3 in p^12 - 1.
    let e = whole_exponent();
    let cube = power(f, &(&e / 3u8).modinv(&final_exponent)?);
    let rest = &order / 27u8;
    let mut c = power(cube, &BigUint::from(3u8).modinv(&rest)?);
    let zeta = power(factor([1, 0]), &rest);
    let mut tries = 0..27;
    while c.square() * c != cube {
        tries.next()?;
        c *= zeta;
    }
    debug_assert_eq!(power(c, &e), f, "c^e = f w^(2i)");
    Some((c, flags))
}

/// c for a loop that stands for the number d and not for 6 x + 2, where d + p - p^2 + p^3 is prime
/// to p^12 - 1: for tests of few steps, which then take every f.
#[must_use]
pub(super) fn residue_of_few(f: Fq12, d: u64) -> Option<Fq12> {
    let order = BigUint::from(Fq::MODULUS).pow(12) - 1u8;
    Some(power(f, &exponent(d.into()).modinv(&order)?))
}
