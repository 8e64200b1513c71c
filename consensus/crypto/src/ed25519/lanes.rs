//! Evaluates the ed25519 verification equations on eight points at a time: one in each *lane* of a
//! vector.
//!
//! An equation holds if a sum of multiples of points has *small* order, which means that 8 times
//! the sum is the neutral point.
//!
//! The submodules are compiled twice, for AVX2 and for AVX-512 with IFMA, and this file chooses
//! between them. The first stands for all of x86-64-v3, and the second for all that Ice Lake has.
//!
//! A function that computes with vectors has to be `#[simd]` or `#[inline(always)]`, and should do
//! so outside closures. Otherwise each instruction can become a call.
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
use fearless_simd::Level;

pub(super) use fixed::Table;
pub(super) use sum::{Term, bias};

/// Runs `$body` with the best instructions of this processor, which must be [`available`].
macro_rules! with_best {
    (|$simd:ident| $body:expr) => {
        match (Level::new().as_avx512(), Level::new().as_avx2()) {
            (Some($simd), _) => $body,
            (None, Some($simd)) => $body,
            (None, None) => panic!("this processor lacks AVX2"),
        }
    };
}

pub(super) fn available() -> bool {
    Level::new().as_avx2().is_some()
}

pub(super) fn has_ifma() -> bool {
    Level::new().as_avx512().is_some()
}

#[cfg(test)]
pub(super) fn available_or_skip() -> bool {
    if !available() {
        println!("SKIPPED: this processor has no AVX2");
    }
    available()
}

/// Returns whether 8 times the sum of all terms is the neutral point.
pub(super) fn is_small(width: u32, long: &[Term<4>], short: &[Term<2>]) -> bool {
    if width == 8 {
        with_best!(|simd| sum::is_small::<_, 8>(simd, long, short))
    } else {
        with_best!(|simd| sum::is_small::<_, 4>(simd, long, short))
    }
}

/// Precomputes the table that [`is_small_fixed`] needs for `point`: m·16ⁱ·`point`, for all i < 64
/// and m ≤ 8. Building it takes about 2 ms.
///
/// Returns `None` if the processor lacks AVX2.
pub(super) fn table(mut point: EdwardsPoint) -> Option<Table> {
    if !available() {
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
    with_best!(|simd| fixed::table(simd, |digit, times| multiples[digit][times]))
}

/// Checks the equation of a single signature: returns whether 8·(Σ scalar·point − R) is the neutral
/// point. `terms` has the tables of the key and of the base point, each with its scalar. `r` is the
/// encoding of the signature's point R.
pub(super) fn is_small_fixed(terms: [(&Table, Scalar); 2], r: &[u8; 32]) -> bool {
    // The tables are made for digits of 4 bits.
    let terms = terms.map(|(table, scalar)| (table, biased(scalar.as_bytes(), 4)));
    with_best!(|simd| fixed::is_small(simd, terms, r))
}

pub(super) fn words(bits: u128) -> [u64; 2] {
    [bits as u64, (bits >> 64) as u64]
}

/// Converts `scalar` to the form that the submodules expect: four 64-bit words with [`bias`] added
/// to each.
///
/// The submodules split a scalar into digits of `width` bits, and subtract 2^(width−1) from each
/// digit to make it signed. The bias adds the same amount in advance, so the value stays the same.
/// The scalar is below 2²⁵³, so the last word cannot overflow.
pub(super) fn biased(scalar: &[u8; 32], width: u32) -> [u64; 4] {
    let mut words = [0; 4];
    let mut carry = 0;
    for (word, bytes) in words.iter_mut().zip(scalar.as_chunks().0) {
        let sum = u128::from(u64::from_le_bytes(*bytes)) + u128::from(bias(width)) + carry;
        (*word, carry) = (sum as u64, sum >> 64);
    }
    words
}
