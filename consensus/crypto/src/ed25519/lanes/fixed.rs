//! One signature under a key that is used again and again, eight digits at a time.
//!
//! A [`Table`] has 0 to 8 times 16ⁱ·P for each of a scalar's 64 signed digits. So a multiple of P
//! is a sum of 64 of its points, without any doubling, and each lane adds up eight of them.

use super::point::{Affine, Extended, Stored};
use super::sum::{NEUTRAL_ENCODING, add_lanes, bucket_indices, decompress_all};

/// Points of a table for eight digits: 0 to 8 times that of each.
const GROUP_POINTS: usize = 9 * 8;

/// Multiples of a point, 72 KiB. m·16^(8·g + lane)·P has the index 72·g + 8·m + lane.
pub(in super::super) struct Table(Vec<Stored>);

/// The table whose encodings `multiple(i, m)` gives: that of m·16ⁱ·P, for i < 64 and m ≤ 8. `None`
/// if one is no point.
#[target_feature(enable = "avx512f")]
pub(super) fn table(multiple: impl Fn(usize, usize) -> [u8; 32]) -> Option<Table> {
    let at =
        |index: usize| multiple(index / GROUP_POINTS * 8 + index % 8, index % GROUP_POINTS / 8);
    decompress_all(&(0..8 * GROUP_POINTS).map(at).collect::<Vec<_>>()).map(Table)
}

/// Whether 8·(Σ coefficient·P − R) is the neutral point. Coefficients have the bias of 4 bits.
/// `false` too if `r` is no point.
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
