//! Arithmetic on eight elements of the field mod p = 2²⁵⁵ − 19 at once, one in each lane of a
//! vector.
//!
//! An element consists of five limbs in base 2⁵¹. Carries are not fully propagated, so a limb can
//! slightly exceed 51 bits. Invariant: every limb of a [`Field`] is at most [`LIMB_MAX`], which is
//! below 2⁵¹ + 2¹⁵. So a limb always fits the 52 bits that a multiplication reads.
//!
//! Intermediate results break the invariant: even the sum of two limbs can exceed 52 bits. So each
//! arithmetic operation ends with [`reduce`], which restores the invariant. It accepts limbs up to
//! [`WIDE_MAX`], which is 2⁶¹ − 1. The table shows that all operations stay within that limit.
//!
//! | operation | input limbs are below | limbs before [`reduce`] are below | why |
//! | --- | --- | --- | --- |
//! | `add` | 2⁵¹ + 2¹⁵ | 2⁵² + 2¹⁶ | |
//! | `sub` | 2⁵¹ + 2¹⁵ | 2⁵³ | 2p is added first, and each of its limbs is at least 2⁵² − 38, so nothing falls below 0 |
//! | `mul`, `square` | 2⁵¹ + 2¹⁵ | 2⁶¹ | see [`product`] |
//! | `canonical` | 2⁶¹ | | the reduced value is below 2p, so p is subtracted at most once |

mod limbs;
mod product;

pub(super) use limbs::Field;

use fearless_simd::{mask64x8, prelude::*, u64x8};
use fearless_simd_macros::simd;
use limbs::{BITS, LIMB_MAX, MASK, TWICE_P, WIDE_MAX, assert_at_most, reduce, times_19};
use product::square_times;

/// Proves the bounds in the module's table at compile time. Compilation fails if an assertion fails
/// or a value overflows 64 bits.
const _: () = {
    // `reduce`: the result keeps the invariant.
    let carry = WIDE_MAX >> BITS;
    let (first, other) = (MASK + 19 * carry, MASK + carry);
    assert!(first <= LIMB_MAX && other <= LIMB_MAX);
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

impl<S: Simd> Field<S> {
    #[inline(always)]
    pub(super) fn splat(simd: S, limbs: &Limbs) -> Self {
        let mut vectors = [u64x8::splat(simd, 0); 5];
        for k in 0..5 {
            vectors[k] = u64x8::splat(simd, limbs[k]);
        }
        Field::from_limbs(vectors)
    }

    #[inline(always)]
    pub(super) fn from_limbs(limbs: [u64x8<S>; 5]) -> Self {
        assert_at_most(&limbs, LIMB_MAX);
        Field(limbs)
    }

    #[inline(always)]
    pub(super) fn limbs(&self) -> [u64x8<S>; 5] {
        self.0
    }

    #[inline(always)]
    pub(super) fn simd(&self) -> S {
        self.0[0].token()
    }

    /// Reads eight little-endian integers, `bytes[i]` into lane i, ignoring bit 255. The limbs are
    /// below 2⁵¹, but the values are not reduced mod p.
    #[inline(always)]
    pub(super) fn from_bytes(simd: S, bytes: &[[u8; 32]; 8]) -> Self {
        let mut words = [u64x8::splat(simd, 0); 4];
        for (lane, bytes) in bytes.iter().enumerate() {
            for (word, bytes) in words.iter_mut().zip(bytes.as_chunks().0) {
                word[lane] = u64::from_le_bytes(*bytes);
            }
        }
        let [a, b, c, d] = words;
        let mut limbs = [a, a >> 51 | b << 13, b >> 38 | c << 26, c >> 25 | d << 39, d >> 12];
        for limb in &mut limbs {
            *limb &= MASK;
        }
        Field(limbs)
    }

    #[inline(always)]
    pub(super) fn add(&self, other: &Self) -> Self {
        let mut limbs = self.0;
        for k in 0..5 {
            limbs[k] += other.0[k];
        }
        reduce(limbs)
    }

    #[inline(always)]
    pub(super) fn sub(&self, other: &Self) -> Self {
        assert_at_most(&other.0, LIMB_MAX);
        let mut limbs = self.0;
        for k in 0..5 {
            limbs[k] = limbs[k] + TWICE_P[k] - other.0[k];
        }
        reduce(limbs)
    }

    #[inline(always)]
    pub(super) fn mul(&self, other: &Self) -> Self {
        product::mul(self.simd(), self, other)
    }

    #[inline(always)]
    pub(super) fn square(&self) -> Self {
        square_times(self.simd(), [*self], 1)[0]
    }

    /// Takes `other` in the lanes whose bit is set in `mask`, and `self` in the rest.
    #[inline(always)]
    pub(super) fn select(&self, other: &Self, mask: u8) -> Self {
        let (mut limbs, mask) = (self.0, mask64x8::from_bitmask(self.simd(), mask.into()));
        for k in 0..5 {
            limbs[k] = mask.select(other.0[k], limbs[k]);
        }
        Field(limbs)
    }

    /// Reduces each element fully, to its unique value below p, and returns the limbs.
    #[inline(always)]
    fn canonical(&self) -> [u64x8<S>; 5] {
        let mut limbs = reduce(self.0).0;
        // Compute q = ⌊value / p⌋ as the carry out of value + 19. It is at most 1, since the value
        // is below 2p.
        let mut carry = u64x8::splat(self.simd(), 19);
        for limb in limbs {
            carry = (limb + carry) >> BITS;
        }
        // value − q·p = value + 19·q − q·2²⁵⁵, so add 19·q and drop the last carry.
        carry = times_19(carry);
        for limb in &mut limbs {
            let sum = *limb + carry;
            (*limb, carry) = (sum & MASK, sum >> BITS);
        }
        limbs
    }

    #[inline(always)]
    pub(super) fn is_zero(&self) -> u8 {
        let [a, b, c, d, e] = self.canonical();
        (a | b | c | d | e).simd_eq(0).to_bitmask() as u8
    }

    /// Returns the mask of the lanes whose element is odd, which RFC 8032 calls "negative".
    #[inline(always)]
    pub(super) fn is_odd(&self) -> u8 {
        (self.canonical()[0] & 1).simd_eq(1).to_bitmask() as u8
    }
}

/// Computes x^((p − 5)/8) = x^(2²⁵² − 3), the power that a square root needs, for `N` vectors side
/// by side. The intermediate results are x^(2ⁿ − 1) for n = 2, 4, 5, 10, 20, 40, 50, 100, 200, 250.
#[simd]
pub(super) fn pow_p58<S: Simd, const N: usize>(simd: S, x: [Field<S>; N]) -> [Field<S>; N] {
    let square_and_mul = |base, times: u32, factor: [Field<S>; N]| -> [Field<S>; N] {
        let squared: [Field<S>; N] = square_times(simd, base, times);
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
