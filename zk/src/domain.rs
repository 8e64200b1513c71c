//! Polynomials between their coefficients and their values, in the two indices that a quotient
//! takes them.
//!
//! The *domain* is the group of n-th roots of 1, n a power of two; its *odd coset* has the n-th
//! roots of -1. Both follow from dividing: a polynomial modulo X^2m - s^2 gives its remainders
//! modulo X^m - s and X^m + s, down to single values. So one table of roots serves all steps of
//! both, a block of a step takes one root, and values come in the order in which the remainders do:
//! with the bits of their indices reversed.
//!
//! Source: Gentleman and Sande (1966); as remainders: Fiduccia, "Polynomial evaluation via the
//! division algorithm" (1972).

#![allow(clippy::arithmetic_side_effects, reason = "elements have no overflow")]

use ark_bn254::Fr;
use ark_ff::{AdditiveGroup as _, FftField as _, Field as _};

/// Blocks below this are worked on by one thread.
const PARALLEL_MIN: usize = 1 << 14;

/// The roots for one n.
pub(crate) struct Domain {
    /// s for every block: of the domain at 0, then 2b and 2b + 1 below b; of the odd coset the same
    /// from 1.
    roots: Vec<Fr>,
    size_inverse: Fr,
}

impl Domain {
    /// For polynomials of up to `count` coefficients; `None` for more than BN254 has roots for.
    /// Memory: 32 bytes a coefficient.
    pub(crate) fn new(count: usize) -> Option<Domain> {
        let size = count.checked_next_power_of_two()?;
        // Of the odd coset; without it there is no table to make room for.
        Fr::get_root_of_unity(u64::try_from(size).ok()?.checked_mul(2)?)?;
        let mut roots = Vec::with_capacity(size);
        roots.push(Fr::ONE);
        while roots.len() < size {
            // A quarter of a turn for block 1, an eighth and three for 2 and 3, …
            let turn = Fr::get_root_of_unity(u64::try_from(roots.len()).ok()?.checked_mul(4)?)?;
            for index in 0..roots.len() {
                let root = roots.get(index).map_or(Fr::ONE, |root| *root * turn);
                roots.push(root);
            }
        }
        let size_inverse = Fr::from(u64::try_from(size).ok()?).inverse()?;
        Some(Domain { roots, size_inverse })
    }

    /// Number of coefficients and of values.
    pub(crate) fn size(&self) -> usize {
        self.roots.len()
    }

    /// 1 / n.
    pub(crate) fn size_inverse(&self) -> Fr {
        self.size_inverse
    }

    /// Values on the domain, the bits of their indices reversed, become those on the odd coset,
    /// times n.
    pub(crate) fn to_odd_coset(&self, values: &mut [Fr]) {
        self.combine(values, 0);
        self.divide(values, 1);
    }

    /// n times the coefficients of a remainder, from its values.
    fn combine(&self, values: &mut [Fr], block: usize) {
        let Some((low, high)) = halves(values) else { return };
        in_parallel(low, high, |half, side| self.combine(half, 2 * block + side));
        if block == 0 {
            for (low, high) in low.iter_mut().zip(high) {
                (*low, *high) = (*low + *high, *low - *high);
            }
        } else {
            // 1 / s is -s of the block that lies opposite on its step.
            let opposite = 3 * (1usize << block.ilog2()) - 1 - block;
            let root = self.roots.get(opposite).copied().unwrap_or(Fr::ZERO);
            for (low, high) in low.iter_mut().zip(high) {
                (*low, *high) = (*low + *high, (*high - *low) * root);
            }
        }
    }

    /// Values from the coefficients of a remainder.
    fn divide(&self, values: &mut [Fr], block: usize) {
        let Some((low, high)) = halves(values) else { return };
        let root = self.roots.get(block).copied().unwrap_or(Fr::ZERO);
        for (low, high) in low.iter_mut().zip(high.iter_mut()) {
            let product = *high * root;
            (*low, *high) = (*low + product, *low - product);
        }
        in_parallel(low, high, |half, side| self.divide(half, 2 * block + side));
    }
}

/// Both halves; `None` for a single value.
fn halves(values: &mut [Fr]) -> Option<(&mut [Fr], &mut [Fr])> {
    (values.len() > 1).then(|| values.split_at_mut(values.len() / 2))
}

fn in_parallel(low: &mut [Fr], high: &mut [Fr], work: impl Fn(&mut [Fr], usize) + Sync) {
    if low.len() < PARALLEL_MIN {
        work(low, 0);
        work(high, 1);
    } else {
        rayon::join(|| work(low, 0), || work(high, 1));
    }
}

/// Exchanges values so that the bits of their indices are reversed. Their number is a power of two.
pub(crate) fn reverse_bits<T>(values: &mut [T]) {
    let bits = values.len().trailing_zeros();
    for index in 0..values.len() {
        let other = index.reverse_bits().checked_shr(usize::BITS - bits).unwrap_or(0);
        if index < other {
            values.swap(index, other);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ark_poly::{EvaluationDomain as _, Radix2EvaluationDomain};

    #[test]
    fn values_on_the_odd_coset_are_the_librarys() {
        for size in [1usize, 2, 4, 8, 64, 1 << 15] {
            let domain = Domain::new(size).unwrap();
            assert_eq!(domain.size(), size);
            let values: Vec<Fr> =
                (0..size as u64).map(|index| Fr::from(index * index + 3)).collect();
            let mut ours = values.clone();
            reverse_bits(&mut ours);
            domain.to_odd_coset(&mut ours);
            reverse_bits(&mut ours);

            let theirs = <Radix2EvaluationDomain<Fr>>::new(size).unwrap();
            let half_turn = Fr::get_root_of_unity(2 * size as u64).unwrap();
            let coefficients = theirs.ifft(&values);
            let want = theirs.get_coset(half_turn).unwrap().fft(&coefficients);
            let scaled: Vec<Fr> = ours.iter().map(|value| *value * domain.size_inverse()).collect();
            assert_eq!(scaled, want, "{size}");
        }
        assert_eq!(Domain::new(5).unwrap().size(), 8);
        assert!(Domain::new(1 << 40).is_none());
    }
}
