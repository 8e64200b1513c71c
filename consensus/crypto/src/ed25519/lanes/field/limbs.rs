//! The limbs of an element, their bounds, and the reduction that every operation ends with.

use fearless_simd::{prelude::*, u64x8};

pub(super) const BITS: u32 = 51;
pub(super) const MASK: u64 = (1 << BITS) - 1;
pub(super) const LIMB_MAX: u64 = MASK + (1 << 15);
pub(super) const WIDE_MAX: u64 = (1 << 61) - 1;

/// The limbs of 2p. Each is at least as large as any limb of an element, so adding 2p before a
/// subtraction prevents underflow.
pub(super) const TWICE_P: [u64; 5] = [2 * (MASK - 18), 2 * MASK, 2 * MASK, 2 * MASK, 2 * MASK];

/// Eight field elements. Vector k holds limb k of all eight elements.
#[derive(Clone, Copy)]
pub(in super::super) struct Field<S: Simd>(pub(super) [u64x8<S>; 5]);

#[inline(always)]
pub(super) fn assert_at_most<S: Simd>(limbs: &[u64x8<S>; 5], max: u64) {
    if cfg!(any(test, debug_assertions)) {
        assert!(limbs.iter().flat_map(|it| **it).all(|it| it <= max), "a limb above {max:#x}");
    }
}

#[inline(always)]
pub(super) fn times_19<S: Simd>(words: u64x8<S>) -> u64x8<S> {
    words + (words << 1) + (words << 4)
}

/// Brings all limbs down to at most `LIMB_MAX`, without changing the value mod p. Each of `limbs`
/// must be at most [`WIDE_MAX`].
///
/// The bits of each limb beyond the lowest 51 are carried into the next limb. The carry out of the
/// top limb is multiplied by 19 and added to the lowest limb, since 2²⁵⁵ = 19 mod p.
#[inline(always)]
pub(super) fn reduce<S: Simd>(mut limbs: [u64x8<S>; 5]) -> Field<S> {
    assert_at_most(&limbs, WIDE_MAX);
    let mut carry = times_19(limbs[4] >> BITS);
    for limb in &mut limbs {
        (*limb, carry) = ((*limb & MASK) + carry, *limb >> BITS);
    }
    Field(limbs)
}
