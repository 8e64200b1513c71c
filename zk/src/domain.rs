//! The FFTs that a Groth16 prover needs for its quotient polynomial.
//!
//! The *domain* is the group of n-th roots of 1, where n is a power of two. Its *odd coset*
//! consists of the n-th roots of -1. The prover knows a polynomial's values on the domain, and
//! needs its values on the odd coset. An inverse FFT yields the coefficients, and a forward FFT
//! then yields the new values.
//!
//! The forward FFT is computed by repeated division, because a polynomial's value at s is its
//! remainder modulo X - s. Take a remainder modulo X^(2m) - s^2, and write it as low + high X^m.
//! Its remainder modulo X^m - s is low + s high, and its remainder modulo X^m + s is low - s high.
//! Both are split again, until only single values are left. These come out in bit-reversed order.
//! The inverse FFT undoes the splits.
//!
//! Each split is called a block, and needs just one root s. The two halves of block b are split by
//! the blocks 2b and 2b + 1. The domain starts at block 0 (modulo X^n - 1), and the odd coset at
//! block 1 (modulo X^n + 1). So one table of roots serves both.
//!
//! Source: Gentleman and Sande (1966). For the view as remainders: Fiduccia, "Polynomial evaluation
//! via the division algorithm" (1972).

#![allow(clippy::arithmetic_side_effects, reason = "elements have no overflow")]

use ark_bn254::Fr;
use ark_ff::{AdditiveGroup as _, FftField as _, Field as _};

/// The minimum length of a block's halves at which they are processed on separate threads.
const PARALLEL_MIN: usize = 1 << 14;

/// The precomputed roots for FFTs of one size n.
pub(crate) struct Domain {
    /// The root s of each block, indexed by the block's number.
    roots: Vec<Fr>,
    size_inverse: Fr,
}

impl Domain {
    /// Precomputes the roots for polynomials of up to `count` coefficients, which takes 32 bytes
    /// per coefficient. Returns `None` if BN254's scalar field has no roots of unity for that size.
    pub(crate) fn new(count: usize) -> Option<Domain> {
        let size = count.checked_next_power_of_two()?;
        // The odd coset needs a 2n-th root of unity. Check that it exists before allocating the
        // table.
        Fr::get_root_of_unity(u64::try_from(size).ok()?.checked_mul(2)?)?;
        let mut roots = Vec::with_capacity(size);
        roots.push(Fr::ONE);
        while roots.len() < size {
            // Each pass doubles the table. As angles on the unit circle, block 1 gets 1/4 of a
            // turn, blocks 2 and 3 get 1/8 and 3/8, and so on.
            let turn = Fr::get_root_of_unity(u64::try_from(roots.len()).ok()?.checked_mul(4)?)?;
            for index in 0..roots.len() {
                let root = roots.get(index).map_or(Fr::ONE, |root| *root * turn);
                roots.push(root);
            }
        }
        let size_inverse = Fr::from(u64::try_from(size).ok()?).inverse()?;
        Some(Domain { roots, size_inverse })
    }

    pub(crate) fn size(&self) -> usize {
        self.roots.len()
    }

    pub(crate) fn size_inverse(&self) -> Fr {
        self.size_inverse
    }

    /// Replaces a polynomial's values on the domain with n times its values on the odd coset. Both
    /// are in bit-reversed order.
    pub(crate) fn to_odd_coset(&self, values: &mut [Fr]) {
        self.inverse_fft(values, 0);
        self.fft(values, 1);
    }

    /// Turns the values of a block's remainder into its coefficients, multiplied by the number of
    /// values.
    fn inverse_fft(&self, values: &mut [Fr], block: usize) {
        let Some((low, high)) = halves(values) else { return };
        in_parallel(low, high, |half, side| self.inverse_fft(half, 2 * block + side));
        if block == 0 {
            for (low, high) in low.iter_mut().zip(high) {
                (*low, *high) = (*low + *high, *low - *high);
            }
        } else {
            // No table of inverses is needed. Among the blocks 2^k to 2^(k+1) - 1, the roots of the
            // i-th from the start and the i-th from the end multiply to -1. So the opposite block's
            // root is -1 / s.
            let opposite = 3 * (1usize << block.ilog2()) - 1 - block;
            let root = self.roots.get(opposite).copied().unwrap_or(Fr::ZERO);
            for (low, high) in low.iter_mut().zip(high) {
                (*low, *high) = (*low + *high, (*high - *low) * root);
            }
        }
    }

    /// Turns the coefficients of a block's remainder into its values.
    fn fft(&self, values: &mut [Fr], block: usize) {
        let Some((low, high)) = halves(values) else { return };
        let root = self.roots.get(block).copied().unwrap_or(Fr::ZERO);
        for (low, high) in low.iter_mut().zip(high.iter_mut()) {
            let product = *high * root;
            (*low, *high) = (*low + product, *low - product);
        }
        in_parallel(low, high, |half, side| self.fft(half, 2 * block + side));
    }
}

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

/// Permutes `values` into bit-reversed order. Their number must be a power of two.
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
