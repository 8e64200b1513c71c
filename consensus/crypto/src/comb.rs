//! Fast scalar multiplication of points that are used repeatedly, such as base points and committee
//! keys, by Lim and Lee's comb method.
//!
//! Plain double-and-add handles one bit of the scalar in each step. A *comb* handles several evenly
//! spaced bits, its *teeth*, by looking up their combined contribution in a precomputed table. For
//! example, with 8 teeth that are 32 bits apart, one step handles the bits 0, 32, …, 224. A scalar
//! of 256 bits then needs only 32 steps.
//!
//! The method does not run in constant time, so its timing can leak information about a secret
//! scalar.
#![expect(clippy::arithmetic_side_effects, reason = "group operations do not overflow")]

use std::ops::Add;

pub(super) trait Point: Copy + Add<Output = Self> {
    type TableEntry;
    /// The number of scalar bits that are looked up together.
    const TEETH: usize;
    /// The distance between two teeth, in bits. `TEETH * SPACING` must cover every bit of a scalar.
    const SPACING: usize;

    fn zero() -> Self;
    fn plus(self, entry: &Self::TableEntry) -> Self;
    fn to_table(points: Vec<Self>) -> Vec<Self::TableEntry>;
}

/// The table for a point P. It holds the sum of every subset of the points 2^(SPACING·i)·P, for i <
/// TEETH.
pub(super) struct Comb<P: Point>(Vec<P::TableEntry>);

impl<P: Point> Comb<P> {
    /// Builds the table for a point P, with 2^TEETH additions and about 256 doublings. `tooth`
    /// starts as P, and is 2^(SPACING·i)·P in iteration i.
    pub(super) fn new(mut tooth: P) -> Comb<P> {
        let mut sums = vec![P::zero()];
        for _ in 0..P::TEETH {
            let with_tooth: Vec<P> = sums.iter().map(|sum| *sum + tooth).collect();
            sums.extend(with_tooth);
            (0..P::SPACING).for_each(|_| tooth = tooth + tooth);
        }
        Comb(P::to_table(sums))
    }

    /// Reads the bits `at`, `at` + SPACING, … of `scalar`, and returns the table entry whose index
    /// these bits form.
    fn sum(&self, scalar: &[u8; 32], at: usize) -> Option<&P::TableEntry> {
        let bit = |position: usize| {
            scalar.get(position / 8).map_or(0, |byte| usize::from(byte >> (position % 8) & 1))
        };
        self.0.get(
            (0..P::TEETH).fold(0, |index, tooth| index | bit(at + tooth * P::SPACING) << tooth),
        )
    }
}

/// Computes Σ scalar·point over `terms`, whose scalars are little endian. This costs SPACING
/// doublings in all, and SPACING additions for each point.
pub(super) fn multiples<P: Point, const N: usize>(terms: [(&Comb<P>, [u8; 32]); N]) -> P {
    let mut total = P::zero();
    for at in (0..P::SPACING).rev() {
        total = total + total;
        for sum in terms.iter().filter_map(|(comb, scalar)| comb.sum(scalar, at)) {
            total = total.plus(sum);
        }
    }
    total
}

#[cfg(test)]
mod tests {
    use super::*;
    use ark_ec::PrimeGroup as _;
    use ark_ed_on_bn254::{EdwardsProjective, Fr};
    use ark_ff::{BigInteger as _, PrimeField as _};
    use curve25519_dalek::{
        constants::ED25519_BASEPOINT_POINT, edwards::EdwardsPoint, scalar::Scalar,
    };

    /// 0, 1, −1 and whatever 3^1000 is, by the library's own multiplication.
    fn agree<P: Point + PartialEq, S: Copy>(
        one: P,
        scalars: [S; 4],
        bytes: fn(S) -> [u8; 32],
        times: fn(P, S) -> P,
    ) {
        let other = times(one, scalars[3]);
        let combs = [one, other].map(Comb::new);
        for a in scalars {
            for b in scalars {
                let sum = multiples([(&combs[0], bytes(a)), (&combs[1], bytes(b))]);
                assert!(sum == times(one, a) + times(other, b));
            }
        }
    }

    #[test]
    fn multiples_are_the_libraries() {
        let some = (0..1000).fold(Fr::from(1u8), |product, _| product * Fr::from(3u8));
        let bytes = |scalar: Fr| {
            let mut bytes = [0; 32];
            bytes.copy_from_slice(&scalar.into_bigint().to_bytes_le());
            bytes
        };
        let scalars = [Fr::from(0u8), Fr::from(1u8), -Fr::from(1u8), some];
        agree(EdwardsProjective::generator(), scalars, bytes, |point, scalar| point * scalar);

        let some = (0..1000).fold(Scalar::ONE, |product, _| product * Scalar::from(3u8));
        let scalars = [Scalar::ZERO, Scalar::ONE, -Scalar::ONE, some];
        agree::<EdwardsPoint, _>(
            ED25519_BASEPOINT_POINT,
            scalars,
            |s| s.to_bytes(),
            |point, scalar| point * scalar,
        );
    }
}
