//! Computes multi-scalar multiplications, Σ sᵢ Pᵢ, for the Groth16 prover. The points Pᵢ come from
//! the proving key, and the scalars sᵢ from the witness.
//!
//! This is Pippenger's method. Each scalar is split into signed digits of equal width, and each
//! digit position is called a *window*. Within a window, all points with the same digit are added
//! into one bucket, so that only the bucket's sum has to be multiplied by the digit.
//!
//! The method is tuned in three ways:
//!
//! - Most scalars of a witness are bits. A scalar of 1 or -1 is not split into digits, and its
//!   point is simply added or subtracted.
//! - One witness multiplies several lists of points, so its digits are computed only once.
//! - Buckets are kept in affine coordinates. An addition then needs a field inversion, but a whole
//!   batch of additions shares one inversion. That leaves 6 field multiplications per addition
//!   instead of 10.
//!
//! A point cannot join the batch if the batch already adds to its bucket. Nor can it join if it has
//! the same x as the bucket's sum, because the affine formula would divide by 0. Such a point goes
//! into the bucket's overflow, a second sum whose coordinates need no inversion.
//!
//! Key generation uses the same digits and batches, through [`FixedBase`].
//!
//! Source: Pippenger, "On the evaluation of powers and related problems" (1976). The affine batches
//! follow gnark-crypto.

#![allow(
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    reason = "elements and points have no overflow, digits 16 bits"
)]

use ark_bn254::Fr;
use ark_ec::short_weierstrass::{Affine, Bucket, Projective, SWCurveConfig};
use ark_ec::{AffineRepr as _, CurveGroup as _};
use ark_ff::{
    AdditiveGroup as _, BigInt, Field as _, PrimeField as _, Zero as _,
    serial_batch_inversion_and_mul,
};
use rayon::prelude::*;
use std::iter::successors;

/// The number of bits that the digits have to cover. Of a scalar and its negative, the smaller one
/// is split into digits. That number is below half the modulus, so its highest digit never produces
/// a carry.
const BITS: u32 = 254;
/// The widest digit, in bits. A wider one would not fit an `i16` together with its sign.
const WIDTH_MAX: u32 = 15;
/// The maximum number of additions that share one inversion. In a larger batch, points would hit
/// the same bucket too often.
const BATCH_MAX: usize = 512;
/// The number of buckets for the points whose scalar is 1 or -1. One bucket would give the same
/// sum, but a batch can add to each bucket only once. So the points are spread over many buckets.
const PLAIN_BUCKETS: usize = 8 * BATCH_MAX;

/// A list of scalars, split into digits for multiplication.
pub(crate) struct Scalars {
    ones: Vec<u32>,
    minus_ones: Vec<u32>,
    /// The indices of the scalars that are not 0, 1 or -1.
    others: Vec<u32>,
    /// The digits of the scalars in `others`, with one list per window and the lowest window first.
    /// Each digit is between -2^(width - 1) and 2^(width - 1).
    digits: Vec<Vec<i16>>,
    width: u32,
}

/// Estimates the field multiplications needed for `count` scalars with digits of `width` bits. Each
/// window costs 6 per point to fill the buckets, and 26 per bucket to add them up.
fn cost(count: usize, width: u32) -> usize {
    let buckets = 1usize << (width - 1);
    (6 * count + 26 * buckets) * BITS.div_ceil(width) as usize
}

fn width_for(count: usize) -> u32 {
    (2..=WIDTH_MAX).min_by_key(|width| cost(count, *width)).unwrap_or(WIDTH_MAX)
}

/// Returns the magnitude of the integer closest to 0 that represents `scalar`, and whether that
/// integer is negative.
fn signed(scalar: &Fr) -> (BigInt<4>, bool) {
    let (positive, negative) = (scalar.into_bigint(), (-*scalar).into_bigint());
    if negative < positive { (negative, true) } else { (positive, false) }
}

impl Scalars {
    /// Splits `scalars` into digits of the cheapest width. There must be at most 2^32 scalars.
    pub(crate) fn new(scalars: &[Fr]) -> Scalars {
        let plain = [Fr::ZERO, Fr::ONE, -Fr::ONE];
        Scalars::with_width(
            scalars,
            width_for(scalars.iter().filter(|scalar| !plain.contains(scalar)).count()),
        )
    }

    fn with_width(scalars: &[Fr], width: u32) -> Scalars {
        let (mut ones, mut minus_ones, mut others) = (Vec::new(), Vec::new(), Vec::new());
        for (index, scalar) in (0u32..).zip(scalars) {
            if *scalar == Fr::ONE {
                ones.push(index);
            } else if *scalar == -Fr::ONE {
                minus_ones.push(index);
            } else if !scalar.is_zero() {
                others.push(index);
            }
        }
        let (mask, half) = ((1u64 << width) - 1, 1u64 << (width - 1));
        let mut digits = vec![Vec::with_capacity(others.len()); BITS.div_ceil(width) as usize];
        for scalar in others.iter().filter_map(|index| scalars.get(*index as usize)) {
            let (BigInt([mut a, mut b, mut c, mut d]), is_negative) = signed(scalar);
            let mut carry = 0;
            for window in &mut digits {
                let digit = (a & mask) + carry;
                // A digit above half the window's range becomes negative, and carries 1 into the
                // next digit.
                carry = u64::from(digit > half);
                let digit = (digit as i64 - ((carry << width) as i64)) as i16;
                window.push(if is_negative { -digit } else { digit });
                // Shift the 256-bit number right by one digit.
                a = a >> width | b << (64 - width);
                b = b >> width | c << (64 - width);
                c = c >> width | d << (64 - width);
                d >>= width;
            }
        }
        Scalars { ones, minus_ones, others, digits, width }
    }

    /// Returns the sum of `points[i]` times the scalar at index `first + i`. Points without a
    /// scalar, and scalars without a point, are ignored.
    pub(crate) fn sum<P: SWCurveConfig>(
        &self,
        points: &[Affine<P>],
        first: usize,
    ) -> Projective<P> {
        let at = |index: &u32| points.get((*index as usize).checked_sub(first)?);
        let plain = |indices: &[u32]| {
            let mut buckets = Buckets::new(PLAIN_BUCKETS);
            for (bucket, point) in (0..PLAIN_BUCKETS).cycle().zip(indices.iter().filter_map(at)) {
                buckets.add(bucket, *point);
            }
            buckets.total()
        };
        let window = |digits: &Vec<i16>| {
            let mut buckets = Buckets::new(1usize << (self.width - 1));
            for (index, digit) in self.others.iter().zip(digits) {
                // Bucket i collects the digits ±(i + 1). The digit 0 adds nothing.
                let Some(bucket) = usize::from(digit.unsigned_abs()).checked_sub(1) else {
                    continue;
                };
                let Some(point) = at(index) else { continue };
                buckets.add(bucket, if *digit < 0 { -*point } else { *point });
            }
            buckets.weighted_total()
        };
        let (plain, windows): (Projective<P>, Vec<Projective<P>>) = rayon::join(
            || plain(&self.ones) - plain(&self.minus_ones),
            || self.digits.par_iter().map(window).collect(),
        );
        // Combine the windows by Horner's rule, starting with the highest.
        let shifted = |sum: Projective<P>, window: &Projective<P>| {
            (0..self.width).fold(sum, |sum, _| sum.double()) + window
        };
        windows.iter().rev().fold(Projective::zero(), shifted) + plain
    }
}

/// A table for multiplying a group's generator by many scalars.
pub(crate) struct FixedBase<P: SWCurveConfig> {
    /// For each window w, the generator times d · 2^(w · width), for the digits d = 1, 2, 3, ….
    windows: Vec<Vec<Affine<P>>>,
    width: u32,
}

impl<P: SWCurveConfig> FixedBase<P> {
    /// Builds a table that is sized for multiplying about `count` scalars in total. It holds at
    /// most 280,000 points.
    pub(crate) fn new(count: usize) -> FixedBase<P> {
        let width = width_for(count);
        let shifted = |unit: &Projective<P>| Some((0..width).fold(*unit, |unit, _| unit.double()));
        let units: Vec<_> = successors(Some(P::GENERATOR.into()), shifted)
            .take(BITS.div_ceil(width) as usize)
            .collect();
        let window = |unit: Affine<P>| {
            let multiples = successors(Some(unit.into_group()), |multiple| Some(*multiple + unit));
            Projective::normalize_batch(&multiples.take(1 << (width - 1)).collect::<Vec<_>>())
        };
        FixedBase {
            windows: Projective::normalize_batch(&units).into_par_iter().map(window).collect(),
            width,
        }
    }

    pub(crate) fn multiples(&self, scalars: &[Fr]) -> Vec<Affine<P>> {
        scalars
            .par_chunks(PLAIN_BUCKETS)
            .flat_map_iter(|part| self.multiples_on_one_thread(part))
            .collect()
    }

    /// Multiplies the generator by each scalar. Every scalar gets its own bucket, to which one
    /// point of the table is added for each digit.
    fn multiples_on_one_thread(&self, scalars: &[Fr]) -> Vec<Affine<P>> {
        let mut buckets = Buckets::new(scalars.len());
        let Scalars { ones, minus_ones, others, digits, .. } =
            Scalars::with_width(scalars, self.width);
        ones.iter().for_each(|index| buckets.add(*index as usize, P::GENERATOR));
        minus_ones.iter().for_each(|index| buckets.add(*index as usize, -P::GENERATOR));
        for (window, digits) in self.windows.iter().zip(&digits) {
            for (index, digit) in others.iter().zip(digits) {
                let at = usize::from(digit.unsigned_abs()).checked_sub(1);
                let Some(point) = at.and_then(|at| window.get(at)) else { continue };
                buckets.add(*index as usize, if *digit < 0 { -*point } else { *point });
            }
            buckets.finish_batch();
        }
        let whole = |(sum, other): (Affine<P>, Bucket<P>)| {
            if other.is_zero() { sum } else { (Projective::from(other) + sum).into_affine() }
        };
        buckets.sums.into_iter().zip(buckets.overflow).map(whole).collect()
    }
}

/// An array of running sums of points, which are updated in batches.
struct Buckets<P: SWCurveConfig> {
    sums: Vec<Affine<P>>,
    /// For each bucket, whether the current batch already has an addition to it.
    busy: Vec<bool>,
    /// For each bucket, the overflow: the sum of the points that could not join a batch.
    overflow: Vec<Bucket<P>>,
    /// The pending additions, as pairs of a bucket and a point. For each of them, `differences`
    /// holds the difference of the x coordinates, which has to be inverted.
    batch: Vec<(usize, Affine<P>)>,
    differences: Vec<P::BaseField>,
    batch_size: usize,
}

impl<P: SWCurveConfig> Buckets<P> {
    fn new(count: usize) -> Buckets<P> {
        // With this size, about one point in sixteen finds its bucket already in the batch.
        let batch_size = (count / 8).clamp(1, BATCH_MAX);
        Buckets {
            sums: vec![Affine::identity(); count],
            busy: vec![false; count],
            overflow: vec![Bucket::ZERO; count],
            batch: Vec::with_capacity(batch_size),
            differences: Vec::with_capacity(batch_size),
            batch_size,
        }
    }

    /// Adds `point` to a bucket. The addition is normally queued, and runs when the batch is full.
    fn add(&mut self, bucket: usize, point: Affine<P>) {
        let indices =
            (self.sums.get_mut(bucket), self.busy.get_mut(bucket), self.overflow.get_mut(bucket));
        let (Some(sum), Some(busy), Some(other)) = indices else { return };
        if point.is_zero() {
            return;
        }
        if sum.is_zero() {
            *sum = point;
            return;
        }
        if *busy || sum.x == point.x {
            *other += point;
            return;
        }
        *busy = true;
        self.differences.push(point.x - sum.x);
        self.batch.push((bucket, point));
        if self.batch.len() == self.batch_size {
            self.finish_batch();
        }
    }

    fn finish_batch(&mut self) {
        serial_batch_inversion_and_mul(&mut self.differences, &P::BaseField::ONE);
        for ((bucket, point), inverse) in self.batch.drain(..).zip(self.differences.drain(..)) {
            let (Some(sum), Some(busy)) = (self.sums.get_mut(bucket), self.busy.get_mut(bucket))
            else {
                continue;
            };
            let slope = (point.y - sum.y) * inverse;
            let x = slope.square() - sum.x - point.x;
            sum.y = slope * (sum.x - x) - sum.y;
            sum.x = x;
            *busy = false;
        }
    }

    fn total(mut self) -> Projective<P> {
        self.finish_batch();
        let mut total = Bucket::ZERO;
        for (sum, other) in self.sums.iter().zip(&self.overflow) {
            total += sum;
            total += other;
        }
        total.into()
    }

    /// Returns 1 times the first bucket, plus 2 times the second, and so on.
    ///
    /// This needs no multiplications. A running sum collects the buckets from the last to the
    /// first, and is added to the total after each bucket. So the k-th bucket is counted k times.
    fn weighted_total(mut self) -> Projective<P> {
        self.finish_batch();
        let (mut above, mut total) = (Bucket::ZERO, Bucket::ZERO);
        for (sum, other) in self.sums.iter().zip(&self.overflow).rev() {
            above += sum;
            above += other;
            total += &above;
        }
        total.into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::setup::Seeded;
    use ark_bn254::{g1, g2};
    use ark_ff::UniformRand as _;

    /// Scalars of every kind, several times each: bits, small ones, their negatives, borders of
    /// digits, whole ones.
    fn scalars(count: u64) -> Vec<Fr> {
        let mut random = Seeded::new(&[1; 32]);
        let half = Fr::from(-Fr::ONE.double().inverse().unwrap_or_default());
        let mut scalar = |index: u64| match index % 12 {
            0 | 1 => Fr::ZERO,
            2 | 3 => Fr::ONE,
            4 => -Fr::ONE,
            5 => Fr::from(index),
            6 => -Fr::from(index),
            7 => half,
            8 => -half,
            9 => Fr::from(1u64 << (index % 64)),
            10 => Fr::from(u128::MAX),
            _ => Fr::rand(&mut random),
        };
        (0..count).map(&mut scalar).collect()
    }

    fn check<P: SWCurveConfig<ScalarField = Fr>>(count: u64) {
        let mut random = Seeded::new(&[2; 32]);
        let mut points: Vec<Affine<P>> = Vec::new();
        for index in 0..count as usize {
            // Equal points, opposite ones and none meet in one bucket too.
            let known = points.len().checked_sub(7).and_then(|before| points.get(before)).copied();
            points.push(match (index % 5, known) {
                (1, Some(point)) => point,
                (2, Some(point)) => -point,
                (3, _) => Affine::identity(),
                _ => Projective::rand(&mut random).into_affine(),
            });
        }
        let scalars = scalars(count);
        let one_by_one: Projective<P> =
            points.iter().zip(&scalars).map(|(point, scalar)| *point * scalar).sum();
        let taken = Scalars::new(&scalars);
        assert_eq!(taken.sum(&points, 0), one_by_one, "{count}");
        // Without the first ones.
        let rest = points.get(3..).unwrap_or_default();
        let one_by_one: Projective<P> =
            rest.iter().zip(scalars.iter().skip(3)).map(|(point, scalar)| *point * scalar).sum();
        assert_eq!(taken.sum(rest, 3), one_by_one, "{count}");
    }

    #[test]
    fn sums_are_those_of_one_multiple_after_the_other() {
        for count in [0, 1, 2, 5, 13, 100, 3000] {
            check::<g1::Config>(count);
        }
        check::<g2::Config>(300);
    }

    #[test]
    fn a_table_gives_the_generators_multiples() {
        let scalars = scalars(60);
        let one_by_one: Vec<_> =
            scalars.iter().map(|scalar| (g1::Config::GENERATOR * scalar).into_affine()).collect();
        for count in [0, 100, 3000] {
            assert_eq!(
                FixedBase::new(count).multiples(&scalars),
                one_by_one,
                "a table for {count}"
            );
        }
    }

    #[test]
    fn digits_of_every_width_make_the_scalar() {
        // Many scalars take wide digits; none may be lost or doubled at a border.
        let scalars = scalars(240);
        for width in 2..=WIDTH_MAX {
            let taken = Scalars::with_width(&scalars, width);
            let base = Fr::from(1u64 << width);
            for (row, index) in taken.others.iter().enumerate() {
                let digits = taken.digits.iter().rev().filter_map(|window| window.get(row));
                let value = digits.fold(Fr::ZERO, |value, digit| value * base + Fr::from(*digit));
                assert_eq!(Some(&value), scalars.get(*index as usize), "width {width}");
            }
        }
    }
}
