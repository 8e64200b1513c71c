//! Arithmetic on eight elements of the field mod p = 2²⁵⁵ − 19 at once, one in each lane of an
//! AVX-512 vector.
//!
//! Products use the 52-bit multiply-add if the processor has it ([`ifma`]), and otherwise the
//! 32-bit multiplier ([`narrow`]).
//!
//! An element consists of five limbs in base 2⁵¹. Carries are not fully propagated, so a limb can
//! slightly exceed 51 bits. Invariant: every limb of a [`Field`] is at most [`LIMB_MAX`], which is
//! below 2⁵¹ + 2¹⁵. So a limb always fits the 52 bits that the multiply-add reads.
//!
//! Intermediate results break the invariant: even the sum of two limbs can exceed 52 bits. So each
//! arithmetic operation ends with [`reduce`], which restores the invariant. It accepts limbs up to
//! [`WIDE_MAX`], which is 2⁶¹ − 1. The table shows that all operations stay within that limit.
//!
//! | operation | input limbs are below | limbs before [`reduce`] are below | why |
//! | --- | --- | --- | --- |
//! | `add` | 2⁵¹ + 2¹⁵ | 2⁵² + 2¹⁶ | |
//! | `sub` | 2⁵¹ + 2¹⁵ | 2⁵³ | 2p is added first, and each of its limbs is at least 2⁵² − 38, so nothing falls below 0 |
//! | `mul`, `square` | 2⁵¹ + 2¹⁵ | 2⁶⁰ | see [`ifma`] and [`narrow`] |
//! | `canonical` | 2⁶¹ | | the reduced value is below 2p, so p is subtracted at most once |

mod ifma;
mod limbs;
mod narrow;

pub(super) use limbs::Field;

use core::arch::x86_64::{
    __m512i, __mmask8, _mm512_add_epi64, _mm512_and_si512, _mm512_cmpeq_epi64_mask,
    _mm512_loadu_si512, _mm512_mask_blend_epi64, _mm512_or_si512, _mm512_setzero_si512,
    _mm512_slli_epi64, _mm512_srli_epi64, _mm512_storeu_si512, _mm512_sub_epi64,
    _mm512_test_epi64_mask,
};
use limbs::{BITS, LIMB_MAX, MASK, WIDE_MAX, add_19_times, assert_at_most, reduce, splat};

#[inline]
pub(crate) fn has_ifma() -> bool {
    is_x86_feature_detected!("avx512ifma")
}

/// The limbs of 2p. Each is at least as large as any limb of an element, so adding 2p before a
/// subtraction prevents underflow.
const TWICE_P: [u64; 5] = [2 * (MASK - 18), 2 * MASK, 2 * MASK, 2 * MASK, 2 * MASK];

/// Proves the bounds in the module's table at compile time. Compilation fails if an assertion fails
/// or a value overflows 64 bits.
const _: () = {
    // `reduce`: the carry fits the 32 bits that the multiplier reads, and the result keeps the
    // invariant.
    let carry = WIDE_MAX >> BITS;
    let (first, other) = (MASK + 19 * carry, MASK + carry);
    assert!(carry < 1 << 32 && first <= LIMB_MAX && other <= LIMB_MAX);
    // `add` and `sub` stay within the input bound of `reduce`. `sub` never borrows, because it
    // first adds 2p = 2²⁵⁶ − 38.
    assert!(2 * LIMB_MAX <= WIDE_MAX);
    assert!(TWICE_P[0] + 38 == 1 << 52);
    let mut k = 0;
    while k < 5 {
        assert!(TWICE_P[k] >= LIMB_MAX && LIMB_MAX + TWICE_P[k] <= WIDE_MAX);
        assert!(k == 0 || TWICE_P[k] + 2 == 1 << 52);
        k += 1;
    }
    // `canonical`: the carry out of value + 19 is 0 or 1. It is enough to check the greatest limbs,
    // which give the greatest carry.
    let mut out = (first + 19) >> BITS;
    k = 1;
    while k < 5 {
        out = (other + out) >> BITS;
        k += 1;
    }
    assert!(out == 1);
};

/// A single element, in the form that is used for constants and in memory.
pub(super) type Limbs = [u64; 5];

#[inline]
#[target_feature(enable = "avx512f")]
#[allow(unsafe_code, reason = "the intrinsic takes a raw pointer")]
pub(super) fn load(words: &[u64; 8]) -> __m512i {
    // SAFETY: reads the 64 bytes of `words`, at any alignment.
    unsafe { _mm512_loadu_si512(words.as_ptr().cast()) }
}

#[inline]
#[target_feature(enable = "avx512f")]
#[allow(unsafe_code, reason = "the intrinsic takes a raw pointer")]
pub(super) fn store(words: &mut [u64; 8], lanes: __m512i) {
    // SAFETY: writes the 64 bytes of `words`, at any alignment.
    unsafe { _mm512_storeu_si512(words.as_mut_ptr().cast(), lanes) }
}

impl Field {
    #[inline]
    #[target_feature(enable = "avx512f")]
    pub(super) fn splat(limbs: &Limbs) -> Field {
        Field::from_limbs([
            splat(limbs[0]),
            splat(limbs[1]),
            splat(limbs[2]),
            splat(limbs[3]),
            splat(limbs[4]),
        ])
    }

    #[inline]
    #[target_feature(enable = "avx512f")]
    pub(super) fn from_limbs(limbs: [__m512i; 5]) -> Field {
        assert_at_most(&limbs, LIMB_MAX);
        Field(limbs)
    }

    #[inline]
    pub(super) fn limbs(&self) -> [__m512i; 5] {
        self.0
    }

    /// Reads eight little-endian integers, `bytes[i]` into lane i, ignoring bit 255. The limbs are
    /// below 2⁵¹, but the values are not reduced mod p.
    #[inline]
    #[target_feature(enable = "avx512f")]
    pub(super) fn from_bytes(bytes: &[[u8; 32]; 8]) -> Field {
        let mut words = [[0; 8]; 4];
        for (lane, bytes) in bytes.iter().enumerate() {
            for (word, bytes) in words.iter_mut().zip(bytes.as_chunks().0) {
                word[lane] = u64::from_le_bytes(*bytes);
            }
        }
        let [a, b, c, d] = [load(&words[0]), load(&words[1]), load(&words[2]), load(&words[3])];
        let mut limbs = [
            a,
            _mm512_or_si512(_mm512_srli_epi64::<51>(a), _mm512_slli_epi64::<13>(b)),
            _mm512_or_si512(_mm512_srli_epi64::<38>(b), _mm512_slli_epi64::<26>(c)),
            _mm512_or_si512(_mm512_srli_epi64::<25>(c), _mm512_slli_epi64::<39>(d)),
            _mm512_srli_epi64::<12>(d),
        ];
        for limb in &mut limbs {
            *limb = _mm512_and_si512(*limb, splat(MASK));
        }
        Field(limbs)
    }

    #[inline]
    #[target_feature(enable = "avx512f")]
    pub(super) fn add(&self, other: &Field) -> Field {
        let mut limbs = self.0;
        for k in 0..5 {
            limbs[k] = _mm512_add_epi64(limbs[k], other.0[k]);
        }
        reduce(limbs)
    }

    #[inline]
    #[target_feature(enable = "avx512f")]
    pub(super) fn sub(&self, other: &Field) -> Field {
        assert_at_most(&other.0, LIMB_MAX);
        let mut limbs = self.0;
        for k in 0..5 {
            limbs[k] = _mm512_sub_epi64(_mm512_add_epi64(limbs[k], splat(TWICE_P[k])), other.0[k]);
        }
        reduce(limbs)
    }

    #[inline]
    #[target_feature(enable = "avx512f")]
    #[allow(unsafe_code, reason = "a function compiled for IFMA may only run where that exists")]
    pub(super) fn mul(&self, other: &Field) -> Field {
        assert_at_most(&self.0, LIMB_MAX);
        assert_at_most(&other.0, LIMB_MAX);
        // SAFETY: the unsafe branch runs only if the processor has IFMA.
        if has_ifma() { unsafe { ifma::mul(self, other) } } else { narrow::mul(self, other) }
    }

    #[inline]
    #[target_feature(enable = "avx512f")]
    pub(super) fn square(&self) -> Field {
        square_times([*self], 1)[0]
    }

    /// Takes `other` in the lanes whose bit is set in `mask`, and `self` in the rest.
    #[inline]
    #[target_feature(enable = "avx512f")]
    pub(super) fn select(&self, other: &Field, mask: __mmask8) -> Field {
        let mut limbs = self.0;
        for k in 0..5 {
            limbs[k] = _mm512_mask_blend_epi64(mask, limbs[k], other.0[k]);
        }
        Field(limbs)
    }

    /// Reduces each element fully, to its unique value below p, and returns the limbs.
    #[inline]
    #[target_feature(enable = "avx512f")]
    fn canonical(&self) -> [__m512i; 5] {
        let mut limbs = reduce(self.0).0;
        // Compute q = ⌊value / p⌋ as the carry out of value + 19. It is at most 1, since the value
        // is below 2p.
        let mut carry = splat(19);
        for limb in limbs {
            carry = _mm512_srli_epi64::<BITS>(_mm512_add_epi64(limb, carry));
        }
        // value − q·p = value + 19·q − q·2²⁵⁵, so add 19·q and drop the last carry.
        carry = add_19_times(_mm512_setzero_si512(), carry);
        for limb in &mut limbs {
            let sum = _mm512_add_epi64(*limb, carry);
            carry = _mm512_srli_epi64::<BITS>(sum);
            *limb = _mm512_and_si512(sum, splat(MASK));
        }
        limbs
    }

    #[inline]
    #[target_feature(enable = "avx512f")]
    pub(super) fn is_zero(&self) -> __mmask8 {
        let limbs = self.canonical();
        let mut any = limbs[0];
        for limb in limbs {
            any = _mm512_or_si512(any, limb);
        }
        _mm512_cmpeq_epi64_mask(any, _mm512_setzero_si512())
    }

    /// Returns the mask of the lanes whose element is odd, which RFC 8032 calls "negative".
    #[inline]
    #[target_feature(enable = "avx512f")]
    pub(super) fn is_odd(&self) -> __mmask8 {
        _mm512_test_epi64_mask(self.canonical()[0], splat(1))
    }
}

#[inline]
#[target_feature(enable = "avx512f")]
#[allow(unsafe_code, reason = "a function compiled for IFMA may only run where that exists")]
fn square_times<const N: usize>(fields: [Field; N], times: u32) -> [Field; N] {
    fields.iter().for_each(|field| assert_at_most(&field.0, LIMB_MAX));
    // SAFETY: the unsafe branch runs only if the processor has IFMA.
    if has_ifma() {
        unsafe { ifma::square_times(fields, times) }
    } else {
        fields.map(|field| narrow::square_times(&field, times))
    }
}

/// Computes x^((p − 5)/8) = x^(2²⁵² − 3), the power that a square root needs, for `N` vectors side
/// by side. The intermediate results are x^(2ⁿ − 1) for n = 2, 4, 5, 10, 20, 40, 50, 100, 200, 250.
#[inline]
#[target_feature(enable = "avx512f")]
pub(super) fn pow_p58<const N: usize>(x: [Field; N]) -> [Field; N] {
    let square_and_mul = |base: [Field; N], times: u32, factor: [Field; N]| -> [Field; N] {
        let squared = square_times(base, times);
        core::array::from_fn(|i| squared[i].mul(&factor[i]))
    };
    let n2 = square_and_mul(x, 1, x);
    let n4 = square_and_mul(n2, 2, n2);
    let n5 = square_and_mul(n4, 1, x);
    let n10 = square_and_mul(n5, 5, n5);
    let n20 = square_and_mul(n10, 10, n10);
    let n40 = square_and_mul(n20, 20, n20);
    let n50 = square_and_mul(n40, 10, n10);
    let n100 = square_and_mul(n50, 50, n50);
    let n200 = square_and_mul(n100, 100, n100);
    let n250 = square_and_mul(n200, 50, n50);
    square_and_mul(n250, 2, x)
}

#[cfg(test)]
pub(super) mod tests;
