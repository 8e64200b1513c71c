//! Products by the multiply-add of 52 bits (AVX-512 IFMA).
//!
//! 5 low halves below 2⁵² and twice 5 high ones below 2⁵⁰ + 2¹⁶ make a column below 2⁵⁵. 19 times
//! another column is added.

use super::{Field, LIMB_MAX, reduce};
use core::arch::x86_64::{
    __m512i, _mm512_add_epi64, _mm512_madd52hi_epu64, _mm512_madd52lo_epu64, _mm512_setzero_si512,
    _mm512_slli_epi64,
};

/// The bounds of the module head.
const _: () = {
    // What the multiplier reads.
    assert!(LIMB_MAX < 1 << 52);
    // `mul`: column k has so many low halves as pairs of limbs make k, and twice the high halves of
    // those that make k − 1. `square` counts the same halves otherwise.
    let low = (1 << 52) - 1;
    let high = ((LIMB_MAX as u128 * LIMB_MAX as u128) >> 52) as u64;
    let pairs = [1, 2, 3, 4, 5, 4, 3, 2, 1, 0];
    let mut columns = [0; 10];
    let mut k = 0;
    while k < 10 {
        columns[k] = low * pairs[k] + if k > 0 { 2 * high * pairs[k - 1] } else { 0 };
        assert!(columns[k] < 1 << 55);
        k += 1;
    }
    k = 0;
    while k < 5 {
        assert!(columns[k] + 19 * columns[k + 5] < 1 << 60);
        k += 1;
    }
};

/// Sums of low and of high halves to an element: `low[k]` stands for 2⁵¹ᵏ, `high[k]` for 2⁵¹ᵏ⁺⁵².
#[inline]
#[target_feature(enable = "avx512f")]
pub(super) fn fold(low: [__m512i; 9], high: [__m512i; 9]) -> Field {
    let zero = _mm512_setzero_si512();
    let mut columns = [zero; 10];
    for k in 0..9 {
        columns[k] = _mm512_add_epi64(columns[k], low[k]);
        columns[k + 1] = _mm512_slli_epi64::<1>(high[k]);
    }
    let mut limbs = [zero; 5];
    for k in 0..5 {
        let above = columns[k + 5];
        let three = _mm512_add_epi64(above, _mm512_slli_epi64::<1>(above));
        let nineteen = _mm512_add_epi64(three, _mm512_slli_epi64::<4>(above));
        limbs[k] = _mm512_add_epi64(columns[k], nineteen);
    }
    reduce(limbs)
}

#[target_feature(enable = "avx512f,avx512ifma")]
pub(super) fn mul(a: &Field, b: &Field) -> Field {
    let mut low = [_mm512_setzero_si512(); 9];
    let mut high = low;
    for i in 0..5 {
        for j in 0..5 {
            low[i + j] = _mm512_madd52lo_epu64(low[i + j], a.0[i], b.0[j]);
            high[i + j] = _mm512_madd52hi_epu64(high[i + j], a.0[i], b.0[j]);
        }
    }
    fold(low, high)
}

/// 15 products instead of 25.
#[inline]
#[target_feature(enable = "avx512f,avx512ifma")]
fn square(x: &Field) -> Field {
    let mut low = [_mm512_setzero_si512(); 9];
    let mut high = low;
    for i in 0..5 {
        for j in i + 1..5 {
            low[i + j] = _mm512_madd52lo_epu64(low[i + j], x.0[i], x.0[j]);
            high[i + j] = _mm512_madd52hi_epu64(high[i + j], x.0[i], x.0[j]);
        }
    }
    for k in 0..9 {
        low[k] = _mm512_slli_epi64::<1>(low[k]);
        high[k] = _mm512_slli_epi64::<1>(high[k]);
    }
    for i in 0..5 {
        low[2 * i] = _mm512_madd52lo_epu64(low[2 * i], x.0[i], x.0[i]);
        high[2 * i] = _mm512_madd52hi_epu64(high[2 * i], x.0[i], x.0[i]);
    }
    fold(low, high)
}

/// `x` squared `times` times.
#[target_feature(enable = "avx512f,avx512ifma")]
pub(super) fn square_times(x: &Field, times: u32) -> Field {
    let mut x = *x;
    for _ in 0..times {
        x = square(&x);
    }
    x
}
