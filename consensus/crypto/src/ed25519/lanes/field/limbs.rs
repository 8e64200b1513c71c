//! The limbs of an element, their bounds, and the reduction that every operation ends with.

use core::arch::x86_64::{
    __m512i, _mm512_add_epi64, _mm512_and_si512, _mm512_cmple_epu64_mask, _mm512_mul_epu32,
    _mm512_set1_epi64, _mm512_srli_epi64,
};

pub(super) const BITS: u32 = 51;
pub(super) const MASK: u64 = (1 << BITS) - 1;
pub(super) const LIMB_MAX: u64 = MASK + (1 << 15);
pub(super) const WIDE_MAX: u64 = (1 << 61) - 1;

/// Eight field elements. Vector k holds limb k of all eight elements.
#[derive(Clone, Copy)]
pub(in super::super) struct Field(pub(super) [__m512i; 5]);

#[inline]
#[target_feature(enable = "avx512f")]
pub(super) fn splat(word: u64) -> __m512i {
    _mm512_set1_epi64(word.cast_signed())
}

#[inline]
#[target_feature(enable = "avx512f")]
pub(super) fn assert_at_most(limbs: &[__m512i; 5], max: u64) {
    if cfg!(any(test, debug_assertions)) {
        for limb in limbs {
            assert!(_mm512_cmple_epu64_mask(*limb, splat(max)) == 0xff, "a limb above {max:#x}");
        }
    }
}

/// Returns `sum + 19·small` in each lane. `small` must be below 2³², because the multiplier reads
/// only 32 bits.
#[inline]
#[target_feature(enable = "avx512f")]
pub(super) fn add_19_times(sum: __m512i, small: __m512i) -> __m512i {
    _mm512_add_epi64(sum, _mm512_mul_epu32(small, splat(19)))
}

/// Brings all limbs down to at most `LIMB_MAX`, without changing the value mod p. Each of `limbs`
/// must be at most [`WIDE_MAX`].
///
/// The bits of each limb beyond the lowest 51 are carried into the next limb. The carry out of the
/// top limb is multiplied by 19 and added to the lowest limb, since 2²⁵⁵ = 19 mod p.
#[inline]
#[target_feature(enable = "avx512f")]
pub(super) fn reduce(limbs: [__m512i; 5]) -> Field {
    assert_at_most(&limbs, WIDE_MAX);
    let mut carry = limbs;
    let mut kept = limbs;
    for k in 0..5 {
        carry[k] = _mm512_srli_epi64::<BITS>(limbs[k]);
        kept[k] = _mm512_and_si512(limbs[k], splat(MASK));
    }
    Field([
        add_19_times(kept[0], carry[4]),
        _mm512_add_epi64(kept[1], carry[0]),
        _mm512_add_epi64(kept[2], carry[1]),
        _mm512_add_epi64(kept[3], carry[2]),
        _mm512_add_epi64(kept[4], carry[3]),
    ])
}
