//! Multiplication mod p = 2²⁵⁵ − 19.
//!
//! A [`Field`] element has five limbs in base 2⁵¹, each below 2⁵¹ + 2¹⁵ (`LIMB_MAX`). The method is
//! schoolbook multiplication, in which column k sums everything of weight 2⁵¹ᵏ. The product of limbs
//! i and j is split into a low half for column i + j, and a high half for the next column. Since
//! 2²⁵⁵ = 19 mod p, the reduction then adds 19 times column k + 5 to column k.
//!
//! **With AVX-512,** the multiply-add of IFMA splits a product at bit 52. So its high half counts
//! twice.
//!
//! **With AVX2,** the widest multiplier is that for floats, and two fused multiply-adds give both
//! halves exactly:
//!
//! 1. The first adds the product to 2¹⁰³. Floats of that size are multiples of 2⁵¹, so this rounds
//!    the product to its high half.
//! 2. The second subtracts the high half from the product, which leaves the low half. Rust rounds
//!    to the nearest float, so that is between −2⁵⁰ and 2⁵⁰.
//!
//! Each result includes an offset, [`HIGH`] or [`LOW`], which fixes its exponent. Subtracting the
//! offset's bits from the result's bits therefore turns the half into an integer.

use super::limbs::{BITS, Field, LIMB_MAX, TWICE_P, WIDE_MAX, assert_at_most, reduce, times_19};
use core::arch::x86_64::{_mm512_madd52hi_epu64, _mm512_madd52lo_epu64};
use fearless_simd::{f64x8, kernel, prelude::*, u64x8};
use fearless_simd_macros::simd;

/// The start of the range from 2⁵² to 2⁵³, in which neighbouring floats differ by exactly 1.
const INTEGERS: f64 = (1u64 << 52) as f64;
/// The offset of a product's high half.
const HIGH: f64 = (1u128 << 103) as f64;
/// The offset of the low half, which can be negative. So it is in the middle of that range.
const LOW: f64 = (3u64 << 51) as f64;
/// The multiple of 2p that is added to a result, so that negative low halves make no limb negative.
const LIFT: u64 = 32;

/// Proves at compile time that no sum leaves the range that [`reduce`] accepts.
const _: () = {
    let product = LIMB_MAX as u128 * LIMB_MAX as u128;
    assert!(LIMB_MAX < 1 << 52 && product + (1 << 50) < 1 << 103);
    // A column has at most five halves of each kind, and a limb is one column plus 19 times another.
    let high = (product >> BITS) as u64 + 1;
    assert!(20 * 5 * ((1 << 52) + high) + LIFT * TWICE_P[1] <= WIDE_MAX);
    // The lift covers the worst sum: one negative low half, and four more that count 19 times.
    assert!((1 + 19 * 4) << 50 <= LIFT * TWICE_P[0]);
};

/// The sum of low halves, and the sum of high halves.
type Halves<V> = [V; 2];

kernel!(
    #[inline(always)]
    fn add_with_ifma(simd: Avx512, words: [[u64; 8]; 4]) -> Halves<[u64; 8]> {
        let [low, high, a, b] = words.map(|words| u64x8::load_array(simd, words).into());
        let (low, high) = (_mm512_madd52lo_epu64(low, a, b), _mm512_madd52hi_epu64(high, a, b));
        [*u64x8::simd_from(simd, low), *u64x8::simd_from(simd, high)]
    }
);

#[inline(always)]
fn to_float<S: Simd>(limb: u64x8<S>) -> f64x8<S> {
    f64x8::from_bits(limb | INTEGERS.to_bits()) - INTEGERS
}

#[inline(always)]
fn add_product<S: Simd>(sums: &mut Halves<u64x8<S>>, a: u64x8<S>, b: u64x8<S>) {
    let simd = a.token();
    if let Some(avx512) = simd.level().as_avx512() {
        let [low, high] = add_with_ifma(avx512, [*sums[0], *sums[1], *a, *b]);
        *sums = [low.simd_into(simd), high.simd_into(simd)];
    } else {
        let (a, b) = (to_float(a), to_float(b));
        let high = a.mul_add_precise(b, HIGH);
        let low = a.mul_add_precise(b, HIGH + LOW - high);
        sums[0] += low.to_bits() - LOW.to_bits();
        sums[1] += high.to_bits() - HIGH.to_bits();
    }
}

/// Combines the halves into a reduced element. `sums[k]` is for the limbs whose indices add up to
/// k. Negative sums wrap around.
#[inline(always)]
pub(super) fn fold<S: Simd>(sums: [Halves<u64x8<S>>; 9]) -> Field<S> {
    let simd = sums[0][0].token();
    let has_ifma = simd.level().as_avx512().is_some();
    let mut columns = [u64x8::splat(simd, 0); 10];
    for (k, [low, high]) in sums.into_iter().enumerate() {
        columns[k] += low;
        columns[k + 1] = high << u32::from(has_ifma);
    }
    let mut limbs = [columns[0]; 5];
    for k in 0..5 {
        let lift = if has_ifma { 0 } else { LIFT * TWICE_P[k] };
        limbs[k] = columns[k] + times_19(columns[k + 5]) + lift;
    }
    reduce(limbs)
}

/// Runs `$body` for each index of a limb. The compiler does not unroll so long a loop by itself.
macro_rules! unroll {
    (|$i:ident| $body:expr) => { unroll!($i, $body, 0 1 2 3 4) };
    ($i:ident, $body:expr, $($number:literal)*) => {{ $({ let $i: usize = $number; $body; })* }};
}

#[simd]
pub(super) fn mul<S: Simd>(simd: S, Field(a): &Field<S>, Field(b): &Field<S>) -> Field<S> {
    assert_at_most(a, LIMB_MAX);
    assert_at_most(b, LIMB_MAX);
    let mut sums = [[u64x8::splat(simd, 0); 2]; 9];
    unroll!(|i| unroll!(|j| add_product(&mut sums[i + j], a[i], b[j])));
    fold(sums)
}

/// Squares `x` with 15 products of limbs, instead of the 25 that `mul` needs. Each product of two
/// different limbs is computed once and doubled, and then the limbs' squares are added.
#[inline(always)]
fn square<S: Simd>(simd: S, Field(x): &Field<S>) -> Field<S> {
    assert_at_most(x, LIMB_MAX);
    let mut sums = [[u64x8::splat(simd, 0); 2]; 9];
    unroll!(|i| unroll!(|j| if i < j {
        add_product(&mut sums[i + j], x[i], x[j]);
    }));
    for half in sums.as_flattened_mut() {
        *half <<= 1;
    }
    unroll!(|i| add_product(&mut sums[2 * i], x[i], x[i]));
    fold(sums)
}

#[simd]
pub(super) fn square_times<S: Simd, const N: usize>(
    simd: S,
    mut fields: [Field<S>; N],
    times: u32,
) -> [Field<S>; N] {
    for _ in 0..times {
        for x in &mut fields {
            *x = square(simd, x);
        }
    }
    fields
}
