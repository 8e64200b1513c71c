//! Evaluates the ed25519 verification equations with AVX-512, on eight points at a time: one in
//! each *lane* of a vector.
//!
//! This file is the safe entry to the submodules, which may only run on a processor with AVX-512.
#![allow(
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    clippy::needless_range_loop,
    reason = "kernel on fixed-size arrays; every index is bounded by a constant length, every \
              number by a digit's width"
)]

mod field;
mod fixed;
mod point;
mod sum;

use curve25519_dalek::{edwards::EdwardsPoint, scalar::Scalar, traits::Identity as _};

pub(super) use field::has_ifma;
pub(super) use fixed::Table;
pub(super) use sum::{Term, bias};

/// Whether this processor has AVX-512.
pub(super) fn available() -> bool {
    is_x86_feature_detected!("avx512f")
}

/// Whether this processor has AVX-512, for tests that need it. If not, prints the line that the
/// test report counts as a skip.
#[cfg(test)]
pub(super) fn available_or_skip() -> bool {
    if !available() {
        println!("SKIPPED: this processor has no AVX-512");
    }
    available()
}

/// Whether 8 times the sum of all terms is the neutral point. The `long` terms have coefficients of
/// 256 bits and the `short` ones of 128 bits. `width` is the window width in bits.
#[allow(
    unsafe_code,
    reason = "a function compiled for more than the baseline may only run where that exists"
)]
pub(super) fn is_small(width: u32, long: &[Term<4>], short: &[Term<2>]) -> bool {
    assert!(available(), "asked for on a processor that cannot");
    // SAFETY: the assertion above shows that the processor has AVX-512.
    unsafe {
        if width == 8 { sum::is_small::<8>(long, short) } else { sum::is_small::<4>(long, short) }
    }
}

/// Precomputes the multiples of `point` for [`is_small_fixed`], which takes about 2 ms. Returns
/// `None` without IFMA, where a table would gain little.
#[allow(
    unsafe_code,
    reason = "a function compiled for more than the baseline may only run where that exists"
)]
pub(super) fn table(mut point: EdwardsPoint) -> Option<Table> {
    if !available() || !has_ifma() {
        return None;
    }
    let mut multiples = [[[0; 32]; 9]; 64];
    for digit in &mut multiples {
        let mut multiple = EdwardsPoint::identity();
        for encoding in digit {
            *encoding = multiple.compress().0;
            multiple += point;
        }
        (0..4).for_each(|_| point += point);
    }
    // SAFETY: the check above shows that the processor has AVX-512.
    unsafe { fixed::table(|digit, times| multiples[digit][times]) }
}

/// Whether 8·(Σ scalar·point − R) is the neutral point.
#[allow(
    unsafe_code,
    reason = "a function compiled for more than the baseline may only run where that exists"
)]
pub(super) fn is_small_fixed(terms: [(&Table, Scalar); 2], r: &[u8; 32]) -> bool {
    let terms = terms.map(|(table, scalar)| (table, biased(scalar.as_bytes(), 4)));
    // SAFETY: a `Table` can only have been built on a processor with AVX-512.
    unsafe { fixed::is_small(terms, r) }
}

/// Splits a 128-bit coefficient into two words, the low word first.
pub(super) fn words(bits: u128) -> [u64; 2] {
    [bits as u64, (bits >> 64) as u64]
}

/// Splits `scalar` into four words and adds [`bias`] to each, with carries. The bias lets the sum
/// read the scalar as signed digits of `width` bits. The scalar is below 2²⁵³, so the last word
/// cannot overflow.
pub(super) fn biased(scalar: &[u8; 32], width: u32) -> [u64; 4] {
    let mut words = [0; 4];
    let mut carry = 0;
    for (word, bytes) in words.iter_mut().zip(scalar.as_chunks().0) {
        let sum = u128::from(u64::from_le_bytes(*bytes)) + u128::from(bias(width)) + carry;
        (*word, carry) = (sum as u64, sum >> 64);
    }
    words
}
