//! Computes a sum Σ coefficient·point, and checks whether it has small order.
//!
//! The algorithm is Pippenger's. It splits each coefficient into digits of `WIDTH` bits. For each
//! digit position, it adds all points whose digit is i into bucket i, and then computes Σ
//! i·bucketᵢ.
//!
//! Eight neighbouring digit positions form a group, and are processed at once. All eight lanes of a
//! vector work on the same point, but each lane has its own digit position and its own buckets.
//! Bucket i of a lane is at index 8·i + lane.
//!
//! A signature has two points, with coefficients of 256 and 128 bits. With 8-bit digits, that makes
//! 4 + 2 groups, and so 6 vector additions. Giving each lane a different point would need 11.
//!
//! Digits are signed, which halves the number of buckets: for the digit −i, the point is subtracted
//! from bucket i. To get signed digits without carries, the caller adds [`bias`] to the
//! coefficient, and each digit d of the result is read as d − 2^(WIDTH−1). The two offsets cancel
//! out. The digit 0 has a bucket too, which is left out of the sum.

use super::point::{Affine, Bucket, Extended, NEUTRAL, Stored, decompress};
use fearless_simd::Simd;
use fearless_simd_macros::simd;

/// One term of a sum: a point's encoding, and its coefficient plus [`bias`] in little-endian words.
pub(in super::super) type Term<const WORDS: usize> = ([u8; 32], [u64; WORDS]);

/// Returns the bias that is added to each word of a coefficient. It has a one in the highest bit of
/// every digit: 2^(width−1)·Σ 2^(width·i).
pub(in super::super) const fn bias(width: u32) -> u64 {
    // 0x88…8 for 4 bits, 0x80…80 for 8.
    (u64::MAX / ((1 << width) - 1)) << (width - 1)
}

#[simd]
pub(super) fn decompress_all<S: Simd>(simd: S, encodings: &[[u8; 32]]) -> Option<Vec<Stored>> {
    let mut points = Vec::with_capacity(encodings.len());
    for part in encodings.chunks(16) {
        let mut groups = [[NEUTRAL_ENCODING; 8]; 2];
        groups.as_flattened_mut()[..part.len()].copy_from_slice(part);
        for ((affine, valid), group) in decompress(simd, &groups).iter().zip(part.chunks(8)) {
            if *valid != 0xff {
                return None;
            }
            points.extend_from_slice(&affine.store()[..group.len()]);
        }
    }
    Some(points)
}

pub(super) const NEUTRAL_ENCODING: [u8; 32] = {
    let mut bytes = [0; 32];
    bytes[0] = 1;
    bytes
};

/// Reads eight digits from the low bits of `digits`. Returns the bucket index for each lane, and
/// the mask of the lanes whose digit is negative.
#[inline]
pub(super) fn bucket_indices<const WIDTH: u32>(digits: u64) -> ([usize; 8], u8) {
    let half = 1i64 << (WIDTH - 1);
    let (mut at, mut negative) = ([0; 8], 0);
    for lane in 0..8u32 {
        let digit = (digits >> (lane * WIDTH)) & ((1 << WIDTH) - 1);
        let signed = digit.cast_signed() - half;
        at[lane as usize] = 8 * (signed.unsigned_abs() as usize) + lane as usize;
        negative |= u8::from(signed < 0) << lane;
    }
    (at, negative)
}

/// Adds each point to the eight buckets that the digits of its coefficient in `group` select.
/// Coefficients that are too short to have this group are skipped.
#[simd]
fn add_terms<S: Simd, const WIDTH: u32, const WORDS: usize>(
    simd: S,
    buckets: &mut [Bucket],
    terms: &[Term<WORDS>],
    points: &[Stored],
    group: usize,
) {
    let groups_in_word = (8 / WIDTH) as usize;
    let (word, shift) = (group / groups_in_word, 8 * WIDTH * (group % groups_in_word) as u32);
    if word >= WORDS {
        return;
    }
    for ((_, coefficient), point) in terms.iter().zip(points) {
        let (at, negative) = bucket_indices::<WIDTH>(coefficient[word] >> shift);
        Extended::gather(simd, buckets, &at)
            .add_affine(&Affine::splat(simd, point), negative)
            .scatter(buckets, &at);
    }
}

/// Computes Σ i·bucketᵢ in each lane, as a sum of running sums.
#[simd]
fn add_buckets<S: Simd>(simd: S, buckets: &[Bucket]) -> Extended<S> {
    let (mut running, mut total) = (Extended::neutral(simd), Extended::neutral(simd));
    for digit in (1..buckets.len() / 8).rev() {
        let mut at = [8 * digit; 8];
        for (lane, at) in at.iter_mut().enumerate() {
            *at += lane;
        }
        running = running.add(simd, &Extended::gather(simd, buckets, &at));
        total = total.add(simd, &running);
    }
    total
}

/// Returns whether 8 times the sum of all terms is the neutral point. Returns `false` if an
/// encoding is not a curve point.
#[simd]
pub(in super::super) fn is_small<S: Simd, const WIDTH: u32>(
    simd: S,
    long: &[Term<4>],
    short: &[Term<2>],
) -> bool {
    let encodings: Vec<[u8; 32]> =
        long.iter().map(|(point, _)| *point).chain(short.iter().map(|(point, _)| *point)).collect();
    let Some(points) = decompress_all(simd, &encodings) else { return false };
    let (long_points, short_points) = points.split_at(long.len());

    let mut buckets = vec![NEUTRAL; 8 * ((1 << (WIDTH - 1)) + 1)];
    let (mut sum, mut shift) = (Extended::neutral(simd), 0);
    // Combine the groups by Horner's rule, starting with the most significant.
    for group in (0..(256 / (8 * WIDTH)) as usize).rev() {
        buckets.fill(NEUTRAL);
        add_terms::<S, WIDTH, 4>(simd, &mut buckets, long, long_points, group);
        add_terms::<S, WIDTH, 2>(simd, &mut buckets, short, short_points, group);
        sum = sum.double(simd, shift).add(simd, &add_buckets(simd, &buckets));
        shift = 8 * WIDTH as usize;
    }
    add_lanes(simd, sum, WIDTH as usize).double(simd, 3).is_neutral() & 1 == 1
}

/// Combines the eight lanes into Σ 2^(width·i)·(lane i). The result is in lane 0.
#[simd]
pub(super) fn add_lanes<S: Simd>(simd: S, mut sum: Extended<S>, width: usize) -> Extended<S> {
    // Fold lanes 4 to 7 onto lanes 0 to 3, then 2 and 3 onto 0 and 1, and then 1 onto 0.
    for step in [4usize, 2, 1] {
        let mut lanes = [NEUTRAL; 8];
        sum.scatter(&mut lanes, &[0, 1, 2, 3, 4, 5, 6, 7]);
        let mut at = [0; 8];
        for (lane, at) in at.iter_mut().enumerate() {
            *at = (lane + step) % 8;
        }
        sum = sum.add(simd, &Extended::gather(simd, &lanes, &at).double(simd, step * width));
    }
    sum
}

#[cfg(test)]
mod tests;
