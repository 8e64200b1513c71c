//! Converts between two representations of Fp12, the extension field in which BN254's pairing is
//! computed.
//!
//! In the circuit, an element is a polynomial in w with 12 coefficients in Fp, modulo
//! M = w^12 - 18 w^6 + 82.
//!
//! arkworks uses a tower of fields instead, which amounts to 6 coefficients in Fp2. The half `c0`
//! holds those of w^0, w^2 and w^4, and the half `c1` those of w^1, w^3 and w^5. The imaginary unit
//! of Fp2 is u = w^6 - 9. So the term (a + b u) w^k equals (a - 9 b) w^k + b w^(k+6).

use super::{Ring, Word};
use ark_bn254::{Fq, Fq2, Fq6, Fq12};
use ark_ff::{AdditiveGroup as _, Field as _};
use std::ops::{Add, Mul, Sub};

/// Returns the coefficients of `f` as a polynomial in w, lowest first.
#[must_use]
pub(super) fn coefficients(f: &Fq12) -> [Fq; 12] {
    let [a, b] = [&f.c0, &f.c1];
    let parts = [a.c0, b.c0, a.c1, b.c1, a.c2, b.c2];
    std::array::from_fn(|k| {
        if k < 6 { parts[k].c0 - Fq::from(9u8) * parts[k].c1 } else { parts[k - 6].c1 }
    })
}

/// Returns the element of Fp12 that has these coefficients as a polynomial in w.
#[must_use]
pub(super) fn element(coefficients: &[Fq; 12]) -> Fq12 {
    let part = |k: usize| {
        Fq2::new(coefficients[k] + Fq::from(9u8) * coefficients[k + 6], coefficients[k + 6])
    };
    Fq12::new(Fq6::new(part(0), part(2), part(4)), Fq6::new(part(1), part(3), part(5)))
}

/// Evaluates a line of the Miller loop, with slope l and intercept n, at a point of G1 that is
/// given as (U, V) = (-x / y, 1 / y). The result is 1 + l U w + n V w^3.
#[must_use]
pub(super) fn line([l, n]: [Fq2; 2], [u, v]: [Fq; 2]) -> Fq12 {
    let mut out = Fq12::ONE;
    out.c1.c0 = l;
    out.c1.c0.mul_assign_by_fp(&u);
    out.c1.c1 = n;
    out.c1.c1.mul_assign_by_fp(&v);
    out
}

/// Returns the constants with which the circuit computes the Frobenius maps x^p, x^(p^2) and
/// x^(p^3).
///
/// Each map is linear in the coefficients c of x. Coefficient j of the image is
/// `a * c[j] + b * c[(j + 6) % 12]`, and the result holds `[a, b]` for each map and each j.
pub(super) fn images() -> [[[Fq; 2]; 12]; 3] {
    let image = |power: usize, k: usize| {
        let mut unit = [Fq::ZERO; 12];
        unit[k] = Fq::ONE;
        let mut out = element(&unit);
        out.frobenius_map_in_place(power);
        coefficients(&out)
    };
    std::array::from_fn(|i| {
        std::array::from_fn(|j| [image(i + 1, j)[j], image(i + 1, (j + 6) % 12)[j]])
    })
}

/// A polynomial in w that is not reduced modulo M, lowest coefficient first. To prove an equation
/// in Fp12, the prover shows that the difference of its sides is a multiple of M. It uses this type
/// to compute the quotient.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Unreduced(Vec<Fq>);

impl Unreduced {
    pub(super) fn w() -> Unreduced {
        Unreduced(vec![Fq::ZERO, Fq::ONE])
    }

    pub(super) fn constant(value: Fq) -> Unreduced {
        Unreduced(vec![value])
    }

    pub(super) fn times(mut self, factor: Fq) -> Unreduced {
        self.0.iter_mut().for_each(|value| *value *= factor);
        self
    }

    /// Divides by M, and returns the quotient and the remainder.
    pub(super) fn divide(mut self) -> (Vec<Fq>, Vec<Fq>) {
        let mut quotient = vec![Fq::ZERO; self.0.len().saturating_sub(12)];
        for i in (12..self.0.len()).rev() {
            let top = std::mem::take(&mut self.0[i]);
            self.0[i - 6] += Fq::from(18u8) * top;
            self.0[i - 12] -= Fq::from(82u8) * top;
            quotient[i - 12] = top;
        }
        self.0.truncate(12);
        (quotient, self.0)
    }
}

impl Add for Unreduced {
    type Output = Unreduced;
    fn add(mut self, other: Unreduced) -> Unreduced {
        self.0.resize(self.0.len().max(other.0.len()), Fq::ZERO);
        self.0.iter_mut().zip(other.0).for_each(|(sum, value)| *sum += value);
        self
    }
}

impl Sub for Unreduced {
    type Output = Unreduced;
    fn sub(self, other: Unreduced) -> Unreduced {
        self + other.times(-Fq::ONE)
    }
}

impl Mul for Unreduced {
    type Output = Unreduced;
    fn mul(self, other: Unreduced) -> Unreduced {
        let mut out = vec![Fq::ZERO; (self.0.len() + other.0.len()).saturating_sub(1)];
        for (i, a) in self.0.iter().enumerate().filter(|(_, a)| **a != Fq::ZERO) {
            for (j, b) in other.0.iter().enumerate() {
                out[i + j] += *a * b;
            }
        }
        Unreduced(out)
    }
}

impl Ring for Unreduced {
    fn small(value: i64) -> Unreduced {
        Unreduced(vec![Fq::from(value)])
    }

    fn word(word: &Word) -> Unreduced {
        Unreduced(vec![word.value()])
    }
}
