//! Verifies a single signature under a frequently used key, processing eight digits of a scalar at
//! a time.
//!
//! A scalar is written as 64 signed digits in base 16. For each digit position i, the [`Table`] of
//! a point P holds 0 to 8 times 16ⁱ·P. So any multiple of P is a sum of 64 table entries, without
//! any doubling, and each of the eight AVX-512 lanes adds up eight of them.

use super::point::{Affine, Extended, Stored};
use super::sum::{NEUTRAL_ENCODING, add_lanes, bucket_indices, decompress_all};

/// The number of table entries for a group of eight digits: the nine multiples 0 to 8 for each
/// digit.
const GROUP_POINTS: usize = 9 * 8;

/// The precomputed multiples of a point P, which take 72 KiB. The multiple m·16^(8·g + lane)·P is
/// at index 72·g + 8·m + lane.
pub(in super::super) struct Table(Vec<Stored>);

/// Builds the table of a point P. `multiple(i, m)` must return the encoding of m·16ⁱ·P, for i < 64
/// and m ≤ 8. Returns `None` if an encoding is not a curve point.
#[target_feature(enable = "avx512f")]
pub(super) fn table(multiple: impl Fn(usize, usize) -> [u8; 32]) -> Option<Table> {
    let at =
        |index: usize| multiple(index / GROUP_POINTS * 8 + index % 8, index % GROUP_POINTS / 8);
    decompress_all(&(0..8 * GROUP_POINTS).map(at).collect::<Vec<_>>()).map(Table)
}

/// Whether `r` encodes a point R and 8·(Σ coefficient·P − R) is the neutral point. The caller must
/// have added 0x88…8 to each coefficient, because a digit d is read as the signed digit d − 8.
#[target_feature(enable = "avx512f")]
pub(super) fn is_small(terms: [(&Table, [u64; 4]); 2], r: &[u8; 32]) -> bool {
    let mut encodings = [NEUTRAL_ENCODING; 8];
    encodings[0] = *r;
    let (nonce, valid) = super::point::decompress(&encodings);
    let mut sum = Extended::neutral().add_affine(&nonce, 0xff);
    for (table, coefficient) in terms {
        for (group, points) in table.0.chunks(GROUP_POINTS).enumerate() {
            let (at, negative) = bucket_indices::<4>(coefficient[group / 2] >> (32 * (group % 2)));
            sum = sum.add_affine(&Affine::gather(points, &at), negative);
        }
    }
    valid == 0xff && add_lanes(sum, 0).double(3).is_neutral() & 1 == 1
}
