//! Eight elements of the field mod p = 2²⁵⁵ − 19 side by side, one in each lane of AVX-512.
//!
//! Products use the multiply-add of 52 bits where the processor has it ([`ifma`]), and else the
//! multiplier of 32 bits ([`narrow`]).
//!
//! An element is five limbs of 51 bits. *Invariant:* every limb of a [`Field`] is at most
//! [`LIMB_MAX`], below 2⁵¹ + 2¹⁵; it is what [`reduce`] leaves of limbs up to [`WIDE_MAX`], below
//! 2⁶¹. So a limb always fits the 52 bits that IFMA reads, and two of them added do not: sums and
//! differences are reduced too.
//!
//! | operation | limbs in, below | before [`reduce`], below | why |
//! | --- | --- | --- | --- |
//! | `add` | 2⁵¹ + 2¹⁵ | 2⁵² + 2¹⁶ | |
//! | `sub` | 2⁵¹ + 2¹⁵ | 2⁵³ | 2p is added first: each of its limbs is at least 2⁵² − 38, so nothing falls below 0 |
//! | `mul`, `square` | 2⁵¹ + 2¹⁵ | 2⁶⁰ | see [`ifma`] and [`narrow`] |
//! | `canonical` | 2⁶¹ | | reduced, the value is below 2p: p is taken off once or not at all |
//!
//! The constants below prove the table when they are compiled; tests look at the limbs themselves.

mod ifma;
mod narrow;

use core::arch::x86_64::{
    __m512i, __mmask8, _mm512_add_epi64, _mm512_and_si512, _mm512_cmpeq_epi64_mask,
    _mm512_cmple_epu64_mask, _mm512_loadu_si512, _mm512_mask_blend_epi64, _mm512_mul_epu32,
    _mm512_or_si512, _mm512_set1_epi64, _mm512_setzero_si512, _mm512_slli_epi64, _mm512_srli_epi64,
    _mm512_storeu_si512, _mm512_sub_epi64, _mm512_test_epi64_mask,
};

/// Whether the processor has the multiply-add of 52 bits, which makes products faster.
#[inline]
pub(crate) fn has_ifma() -> bool {
    is_x86_feature_detected!("avx512ifma")
}

/// Bits of a limb.
const BITS: u32 = 51;
const MASK: u64 = (1 << BITS) - 1;
/// Limbs of 2p, above every limb of an element: what a difference is lifted by.
const TWICE_P: [u64; 5] = [2 * (MASK - 18), 2 * MASK, 2 * MASK, 2 * MASK, 2 * MASK];

/// The greatest limb of an element.
const LIMB_MAX: u64 = MASK + (1 << 15);
/// The greatest limb that [`reduce`] takes.
const WIDE_MAX: u64 = (1 << 61) - 1;

/// The table of the module head. A constant that leaves 64 bits does not compile, nor does one that
/// fails an assertion.
const _: () = {
    // `reduce`: its own factor is read whole, and it keeps the invariant.
    let carry = WIDE_MAX >> BITS;
    let (first, other) = (MASK + 19 * carry, MASK + carry);
    assert!(carry < 1 << 32 && first <= LIMB_MAX && other <= LIMB_MAX);
    // `add`, and `sub`, which never borrows; what it adds is 2p = 2²⁵⁶ − 38.
    assert!(2 * LIMB_MAX <= WIDE_MAX);
    assert!(TWICE_P[0] + 38 == 1 << 52);
    let mut k = 0;
    while k < 5 {
        assert!(TWICE_P[k] >= LIMB_MAX && LIMB_MAX + TWICE_P[k] <= WIDE_MAX);
        assert!(k == 0 || TWICE_P[k] + 2 == 1 << 52);
        k += 1;
    }
    // `canonical`: the carry out of value + 19 is 0 or 1, as the greatest limbs have the greatest.
    let mut out = (first + 19) >> BITS;
    k = 1;
    while k < 5 {
        out = (other + out) >> BITS;
        k += 1;
    }
    assert!(out == 1);
};

/// One element, as constants and memory hold it.
pub(super) type Limbs = [u64; 5];

/// Eight elements.
#[derive(Clone, Copy)]
pub(super) struct Field([__m512i; 5]);

/// Eight words, `words[i]` in lane i.
#[inline]
#[target_feature(enable = "avx512f")]
#[allow(unsafe_code, reason = "the intrinsic takes a raw pointer")]
pub(super) fn load(words: &[u64; 8]) -> __m512i {
    // SAFETY: reads the 64 bytes of `words`, at any alignment.
    unsafe { _mm512_loadu_si512(words.as_ptr().cast()) }
}

/// The way back.
#[inline]
#[target_feature(enable = "avx512f")]
#[allow(unsafe_code, reason = "the intrinsic takes a raw pointer")]
pub(super) fn store(words: &mut [u64; 8], lanes: __m512i) {
    // SAFETY: writes the 64 bytes of `words`, at any alignment.
    unsafe { _mm512_storeu_si512(words.as_mut_ptr().cast(), lanes) }
}

/// The same word in every lane.
#[inline]
#[target_feature(enable = "avx512f")]
fn splat(word: u64) -> __m512i {
    _mm512_set1_epi64(word.cast_signed())
}

/// Looks at a bound in tests and debug builds.
#[inline]
#[target_feature(enable = "avx512f")]
fn assert_at_most(limbs: &[__m512i; 5], most: u64) {
    if cfg!(any(test, debug_assertions)) {
        for limb in limbs {
            assert!(_mm512_cmple_epu64_mask(*limb, splat(most)) == 0xff, "a limb above {most:#x}");
        }
    }
}

/// `sum + 19·small`, where `small` is below 2³².
#[inline]
#[target_feature(enable = "avx512f")]
fn add_19_times(sum: __m512i, small: __m512i) -> __m512i {
    _mm512_add_epi64(sum, _mm512_mul_epu32(small, splat(19)))
}

/// Carries once, all limbs at the same time; 2²⁵⁵ comes back as 19. `limbs`: up to [`WIDE_MAX`].
#[inline]
#[target_feature(enable = "avx512f")]
fn reduce(limbs: [__m512i; 5]) -> Field {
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

impl Field {
    /// The same element in every lane; its limbs up to [`LIMB_MAX`].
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

    /// Eight vectors of one limb each, as [`Field::limbs`] gave them.
    #[inline]
    #[target_feature(enable = "avx512f")]
    pub(super) fn from_limbs(limbs: [__m512i; 5]) -> Field {
        assert_at_most(&limbs, LIMB_MAX);
        Field(limbs)
    }

    /// The limbs, for memory.
    #[inline]
    pub(super) fn limbs(&self) -> [__m512i; 5] {
        self.0
    }

    /// Eight integers below 2²⁵⁵ (bit 255 is dropped), little endian, `bytes[i]` into lane i. Limbs
    /// below 2⁵¹, the value not below p where the bytes are not.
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
        // SAFETY: the processor has IFMA.
        if has_ifma() { unsafe { ifma::mul(self, other) } } else { narrow::mul(self, other) }
    }

    #[inline]
    #[target_feature(enable = "avx512f")]
    pub(super) fn square(&self) -> Field {
        self.square_times(1)
    }

    /// Squared `times` times. The element stays in registers meanwhile.
    #[inline]
    #[target_feature(enable = "avx512f")]
    #[allow(unsafe_code, reason = "a function compiled for IFMA may only run where that exists")]
    fn square_times(&self, times: u32) -> Field {
        assert_at_most(&self.0, LIMB_MAX);
        // SAFETY: the processor has IFMA.
        if has_ifma() {
            unsafe { ifma::square_times(self, times) }
        } else {
            narrow::square_times(self, times)
        }
    }

    /// Where `mask` has a bit, `other`.
    #[inline]
    #[target_feature(enable = "avx512f")]
    pub(super) fn select(&self, other: &Field, mask: __mmask8) -> Field {
        let mut limbs = self.0;
        for k in 0..5 {
            limbs[k] = _mm512_mask_blend_epi64(mask, limbs[k], other.0[k]);
        }
        Field(limbs)
    }

    /// The one representative below p.
    #[inline]
    #[target_feature(enable = "avx512f")]
    fn canonical(&self) -> [__m512i; 5] {
        let mut limbs = reduce(self.0).0;
        // q: how many times p fits, the carry out of value + 19. At most 1, since the value is
        // below 2p.
        let mut carry = splat(19);
        for limb in limbs {
            carry = _mm512_srli_epi64::<BITS>(_mm512_add_epi64(limb, carry));
        }
        // value − q·p = value + 19·q − q·2²⁵⁵: the last carry falls away.
        carry = add_19_times(_mm512_setzero_si512(), carry);
        for limb in &mut limbs {
            let sum = _mm512_add_epi64(*limb, carry);
            carry = _mm512_srli_epi64::<BITS>(sum);
            *limb = _mm512_and_si512(sum, splat(MASK));
        }
        limbs
    }

    /// In which lanes the element is zero.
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

    /// In which lanes the element is odd: "negative" in RFC 8032.
    #[inline]
    #[target_feature(enable = "avx512f")]
    pub(super) fn is_odd(&self) -> __mmask8 {
        _mm512_test_epi64_mask(self.canonical()[0], splat(1))
    }
}

/// x^((p − 5)/8) = x^(2²⁵² − 3), by way of x^(2ⁿ − 1) for n = 2, 4, 5, 10, 20, 40, 50, 100,
/// 200, 250.
#[inline]
#[target_feature(enable = "avx512f")]
pub(super) fn pow_p58(x: &Field) -> Field {
    let n2 = x.square().mul(x);
    let n4 = n2.square_times(2).mul(&n2);
    let n5 = n4.square().mul(x);
    let n10 = n5.square_times(5).mul(&n5);
    let n20 = n10.square_times(10).mul(&n10);
    let n40 = n20.square_times(20).mul(&n20);
    let n50 = n40.square_times(10).mul(&n10);
    let n100 = n50.square_times(50).mul(&n50);
    let n200 = n100.square_times(100).mul(&n100);
    let n250 = n200.square_times(50).mul(&n50);
    n250.square_times(2).mul(x)
}

#[cfg(test)]
pub(super) mod tests;
