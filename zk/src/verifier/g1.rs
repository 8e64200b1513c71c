//! Computes the inputs with which the circuit that verifies a Groth16 proof checks that the proof's
//! points A and C are in G1, the curve y^2 = x^3 + 3.
//!
//! A point (x, y) is represented as (U, V) = (-x / y, 1 / y), the form that the pairing needs, and
//! infinity as (0, 0). Divided by y^3, the curve's equation becomes V + U^3 - 3 V^3 = 0.

use super::{Assertion, Ring, Word};
use ark_bn254::{Fq, G1Affine};
use ark_ec::AffineRepr as _;
use ark_ff::Field as _;

/// The assertion that the template `G1Points(n)` checks. Each group of four [`Word`]s must be U, V,
/// U^2 and V^2, either for a point on the curve or for infinity.
#[derive(Clone, Copy, Debug)]
pub struct G1Points;

impl G1Points {
    /// Returns the words U, V, U^2 and V^2 of a point.
    #[must_use]
    pub fn words(point: &G1Affine) -> [Word; 4] {
        // No point of G1 has y = 0, because the group's order is an odd prime. So the defaults
        // apply only to infinity, which has no coordinates.
        let v = point.y().and_then(|y| y.inverse()).unwrap_or_default();
        let u = -point.x().unwrap_or_default() * v;
        [u, v, u * u, v * v].map(Word::from)
    }

    /// Returns the words U, V, U^2 and V^2 without checking that they describe a point on the
    /// curve.
    #[must_use]
    pub fn words_of(u: Fq, v: Fq) -> [Word; 4] {
        [u, v, u * u, v * v].map(Word::from)
    }
}

impl Assertion for G1Points {
    const TAG: u64 = 1;

    /// Returns three values for each point, which are all 0 if the point is valid. Two check the
    /// squares of U and V, and the third is the curve's equation.
    fn relations<T: Ring>(&self, words: &[T]) -> Vec<T> {
        let point = |words: &[T; 4]| {
            let [u, v, uu, vv] = words.clone();
            [
                u.clone() * u.clone() - uu.clone(),
                v.clone() * v.clone() - vv.clone(),
                v.clone() + u * uu - T::small(3) * v * vv,
            ]
        };
        words.as_chunks::<4>().0.iter().flat_map(point).collect()
    }
}
