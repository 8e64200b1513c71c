//! Verifies a single ed25519 signature under a frequently used key, such as a committee member's.
//!
//! Verification multiplies the key and the base point by a scalar each. Both points are known in
//! advance, so their multiples can be precomputed.
//!
//! A scalar is written in base 16, as 64 signed digits from −8 to 7. For each digit position i, the
//! [`Table`] of a point P holds m·16ⁱ·P for m = 0 to 8. So multiplying P only needs to add or
//! subtract 64 table entries, without any doubling. The digits are processed in eight groups of
//! eight, with one digit in each lane of a vector.

use super::point::{Affine, Extended, Stored};
use super::sum::{NEUTRAL_ENCODING, add_lanes, bucket_indices, decompress_all};
use fearless_simd::Simd;
use fearless_simd_macros::simd;

const GROUP_POINTS: usize = 9 * 8;

/// The precomputed multiples of a point P, which take 72 KiB. For the digit position i = 8·group +
/// lane, the multiple m·16ⁱ·P is at index 72·group + 8·m + lane.
pub(in super::super) struct Table(Vec<Stored>);

/// Builds the table of a point P. `multiple(i, m)` must return the encoding of m·16ⁱ·P, for i < 64
/// and m ≤ 8.
pub(super) fn table(simd: impl Simd, multiple: impl Fn(usize, usize) -> [u8; 32]) -> Option<Table> {
    let at =
        |index: usize| multiple(index / GROUP_POINTS * 8 + index % 8, index % GROUP_POINTS / 8);
    decompress_all(simd, &(0..8 * GROUP_POINTS).map(at).collect::<Vec<_>>()).map(Table)
}

/// Checks a signature's equation: returns whether `r` encodes a point R and 8·(Σ coefficient·P − R)
/// is the neutral point. Each of `terms` is the table of a point P with its coefficient.
///
/// The caller must have added 0x88…8 to each coefficient, because a digit d is read as the signed
/// digit d − 8.
#[simd]
pub(super) fn is_small<S: Simd>(simd: S, terms: [(&Table, [u64; 4]); 2], r: &[u8; 32]) -> bool {
    let mut encodings = [NEUTRAL_ENCODING; 8];
    encodings[0] = *r;
    let [(nonce, valid)] = super::point::decompress(simd, &[encodings]);
    // Start with −R in lane 0. The mask 0xff makes `add_affine` subtract in all lanes.
    let mut sum = Extended::neutral(simd).add_affine(&nonce, 0xff);
    for (table, coefficient) in terms {
        for (group, points) in table.0.chunks(GROUP_POINTS).enumerate() {
            let (at, negative) = bucket_indices::<4>(coefficient[group / 2] >> (32 * (group % 2)));
            sum = sum.add_affine(&Affine::gather(simd, points, &at), negative);
        }
    }
    // Sum the lanes into lane 0, multiply by 8 with three doublings, and test lane 0. The argument
    // 0 gives all lanes the same weight, because the tables already include the powers of 16.
    valid == 0xff && add_lanes(simd, sum, 0).double(simd, 3).is_neutral() & 1 == 1
}
