//! Multiplication mod p = 2²⁵⁵ − 19 with the 32-bit multiplier of AVX-512, for processors that lack
//! IFMA.
//!
//! A [`Field`] element has five limbs of about 51 bits, which are too wide for the multiplier. So
//! each limb is split into two digits, of 26 and of about 25 bits, and digit i has the weight
//! 2^⌈25.5·i⌉. This is the radix 2^25.5 of Bernstein, "Curve25519: new Diffie-Hellman speed
//! records", PKC 2006.
//!
//! The products are summed in ten columns. The product of digits i and j goes to column (i + j) mod
//! 10. It counts twice if i and j are both odd, since both weights were rounded up. It counts 19
//! times if i + j ≥ 10, since 2²⁵⁵ = 19 mod p.

use super::limbs::{Field, LIMB_MAX, add_19_times, reduce, splat};
use core::arch::x86_64::{
    __m512i, _mm512_add_epi64, _mm512_and_si512, _mm512_mul_epu32, _mm512_setzero_si512,
    _mm512_slli_epi64, _mm512_sllv_epi64, _mm512_srli_epi64,
};

/// Proves at compile time that every factor fits 32 bits, and that every limb fits 60 bits before
/// it is reduced.
const _: () = {
    let greatest = [(1 << 26) - 1, LIMB_MAX >> 26];
    assert!(4 * greatest[1] < 1 << 32 && 19 * greatest[0] < 1 << 32 && greatest[1] <= greatest[0]);
    let mut columns = [0; 10];
    let mut pair = 0;
    while pair < 100 {
        let (i, j) = (pair / 10, pair % 10);
        let factor = if i + j >= 10 { 19 } else { 1 } << doublings(i, j);
        columns[(i + j) % 10] += factor * greatest[i % 2] * greatest[j % 2];
        pair += 1;
    }
    assert!(columns[9] >> 25 < 1 << 32);
    let mut k = 0;
    while k < 5 {
        assert!(columns[2 * k] + (1 << 51) + 19 * (columns[(2 * k + 9) % 10] >> 25) < 1 << 60);
        k += 1;
    }
};

const fn doublings(i: usize, j: usize) -> u64 {
    (i & j & 1) as u64
}

/// Runs `$body` once for each digit index from 0 to 9. This unrolls the loop by hand, because the
/// compiler does not unroll a loop over a hundred products.
macro_rules! each_digit {
    (|$i:ident| $body:expr) => { each_digit!($i, $body, 0 1 2 3 4 5 6 7 8 9) };
    ($i:ident, $body:expr, $($number:literal)*) => {{ $({ let $i: usize = $number; $body; })* }};
}

#[inline]
#[target_feature(enable = "avx512f")]
fn digits(Field(limbs): &Field) -> [__m512i; 10] {
    let mut digits = [_mm512_setzero_si512(); 10];
    for k in 0..5 {
        digits[2 * k] = _mm512_and_si512(limbs[k], splat((1 << 26) - 1));
        digits[2 * k + 1] = _mm512_srli_epi64::<26>(limbs[k]);
    }
    digits
}

/// Adds 2^`shift`·`a`·`b` to column (i + j) mod 10, with the factors 2 and 19 that the module
/// header explains. `a` is digit `i` of one element, and `b` is digit `j` of the other.
#[inline]
#[target_feature(enable = "avx512f")]
fn add_product(
    columns: &mut [__m512i; 10],
    (a, i): (__m512i, usize),
    (b, j): (__m512i, usize),
    shift: u64,
) {
    let a = _mm512_sllv_epi64(a, splat(shift + doublings(i, j)));
    let b = if i + j >= 10 { _mm512_mul_epu32(b, splat(19)) } else { b };
    let column = &mut columns[(i + j) % 10];
    *column = _mm512_add_epi64(*column, _mm512_mul_epu32(a, b));
}

/// Joins each pair of columns into a limb. The bits of an odd column beyond the lowest 25 are
/// carried into the next limb.
#[inline]
#[target_feature(enable = "avx512f")]
fn fold(columns: &[__m512i; 10]) -> Field {
    let mut limbs = [_mm512_setzero_si512(); 5];
    for k in 0..5 {
        let odd = _mm512_and_si512(columns[2 * k + 1], splat((1 << 25) - 1));
        let kept = _mm512_add_epi64(columns[2 * k], _mm512_slli_epi64::<26>(odd));
        let carry = _mm512_srli_epi64::<25>(columns[(2 * k + 9) % 10]);
        limbs[k] = if k == 0 { add_19_times(kept, carry) } else { _mm512_add_epi64(kept, carry) };
    }
    reduce(limbs)
}

#[target_feature(enable = "avx512f")]
pub(super) fn mul(a: &Field, b: &Field) -> Field {
    let (a, b, mut columns) = (digits(a), digits(b), [_mm512_setzero_si512(); 10]);
    each_digit!(|i| each_digit!(|j| add_product(&mut columns, (a[i], i), (b[j], j), 0)));
    fold(&columns)
}

/// Squares `a`, using only 55 products, since digits i and j give the same product as j and i.
#[inline]
#[target_feature(enable = "avx512f")]
fn square(a: &Field) -> Field {
    let (a, mut columns) = (digits(a), [_mm512_setzero_si512(); 10]);
    each_digit!(|i| each_digit!(|j| if i <= j {
        add_product(&mut columns, (a[i], i), (a[j], j), u64::from(i < j));
    }));
    fold(&columns)
}

#[target_feature(enable = "avx512f")]
pub(super) fn square_times(x: &Field, times: u32) -> Field {
    let mut x = *x;
    for _ in 0..times {
        x = square(&x);
    }
    x
}
