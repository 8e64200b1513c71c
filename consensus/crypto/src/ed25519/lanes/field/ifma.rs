//! Multiplication mod p = 2²⁵⁵ − 19 with the 52-bit multiply-add of AVX-512 IFMA.
//!
//! A [`Field`] element has five limbs in base 2⁵¹, each below 2⁵¹ + 2¹⁵ (`LIMB_MAX`).
//!
//! The method is schoolbook multiplication, in which column k sums everything of weight 2⁵¹ᵏ. The
//! instructions split the product of limbs i and j at bit 52, into a low and a high half. The low
//! half goes to column i + j. The high half goes to the next column, and is doubled because 2⁵² =
//! 2·2⁵¹.
//!
//! Nothing overflows. A column has at most 5 low halves below 2⁵², and at most 5 doubled high
//! halves, each below 2·(2⁵⁰ + 2¹⁶). So a column is below 2⁵⁵. Since 2²⁵⁵ = 19 mod p, the reduction
//! then adds 19 times column k + 5 to column k, which gives less than 2⁶⁰.

use super::limbs::{Field, LIMB_MAX, reduce};
use core::arch::x86_64::{
    __m512i, _mm512_add_epi64, _mm512_madd52hi_epu64, _mm512_madd52lo_epu64, _mm512_setzero_si512,
    _mm512_slli_epi64,
};

/// Proves the bounds in the module header at compile time.
const _: () = {
    // The multiplier reads only 52 bits of a limb.
    assert!(LIMB_MAX < 1 << 52);
    // In `mul`, column k has one low half for each pair of limbs whose indices add up to k, and
    // twice the high half of each pair that adds up to k − 1. `square` sums the same halves in
    // another order.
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

/// Combines the sums of low and high halves into a reduced element. `low[k]` has the weight 2⁵¹ᵏ,
/// and `high[k]` has the weight 2⁵¹ᵏ⁺⁵².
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

/// Squares `x` with 15 products of limbs, instead of the 25 that `mul` needs. Each product of two
/// different limbs is computed once and doubled, and then the limbs' squares are added.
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

#[target_feature(enable = "avx512f,avx512ifma")]
pub(super) fn square_times<const N: usize>(mut fields: [Field; N], times: u32) -> [Field; N] {
    for _ in 0..times {
        for x in &mut fields {
            *x = square(x);
        }
    }
    fields
}
