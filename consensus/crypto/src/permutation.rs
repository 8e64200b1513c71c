//! The permutation inside the Poseidon hash.
//!
//! The state is a vector of t field elements, where t is its width. Each round adds constants to
//! the state, raises elements to the fifth power, and multiplies the state by a t × t matrix. A
//! full round raises all elements, and a partial round only the first.
//!
//! Most rounds are partial, and most of their cost is the matrix product. But a step that involves
//! only the other elements gives the same result before or after the first element is raised. So
//! such steps can be moved between rounds, which `Permutation::new` does in two ways:
//!
//! - It factors each partial round's matrix into a sparse matrix (n₀₀, v; w, I) and a matrix (1, 0;
//!   0, N̂). The second factor leaves the first element alone, so it is merged into the previous
//!   round's matrix.
//! - It moves the round constants of all elements but the first into the next round.
//!
//! In this notation for block matrices, a semicolon separates the rows. n₀₀ is a single element, v
//! is a row, w is a column, and I is the identity. N̂ is the round's matrix without its first row
//! and column.
//!
//! A partial round then needs 2t − 1 products instead of t². For 12 inputs, the whole hash needs a
//! quarter of the work. Source: Grassi et al., "Poseidon" (2021), appendix B.
#![expect(clippy::arithmetic_side_effects, reason = "field operations do not overflow")]
#![expect(clippy::indexing_slicing, reason = "all sizes are the permutation's width, or one less")]

use ark_bn254::{Fr, FrConfig};
use ark_ff::{
    AdditiveGroup as _, BigInt, BigInteger as _, Field as _, MontConfig as _, PrimeField as _,
};
use std::iter::zip;

type Matrix = Vec<Vec<Fr>>;

/// The number of full rounds. Half of them come before the partial rounds, and half after.
const FULL_ROUNDS: usize = 8;

/// The number of partial rounds, for 1 to 12 inputs.
const PARTIAL_ROUNDS: [usize; 12] = [56, 57, 56, 60, 60, 63, 64, 63, 60, 66, 60, 65];

/// The parameters for each width from 2 to 13: one row of constants per round, followed by the rows
/// of the matrix. Elements are big endian. `vectors_types.py` writes and checks the file. As Rust
/// code, these numbers would triple the time to compile this crate.
const PARAMETERS: &[u8] = include_bytes!("poseidon/parameters.bin");

const ELEMENT_BYTES: usize = 32;

/// The permutation for one state width, with its precomputed constants and matrices.
pub(super) struct Permutation {
    full: [Matrix; 2],
    partial: Vec<Partial>,
    /// The matrix of all full rounds, except for the round that uses `bridge`.
    matrix: Matrix,
    /// The matrix of the last full round before the partial rounds. It includes the factors that
    /// were moved out of the partial rounds.
    bridge: Matrix,
}

struct Partial {
    constant: Fr,
    /// The first row of the sparse matrix: n₀₀, then v.
    row: Vec<Fr>,
    /// The first column of the sparse matrix below n₀₀, which is w.
    column: Vec<Fr>,
}

impl Permutation {
    /// Prepares the permutation with circom's parameters, which takes up to about 10 ms. Returns
    /// `None` unless `inputs` is 1 to 12.
    pub(super) fn new(inputs: usize) -> Option<Permutation> {
        let (mut constants, matrix) = parameters(inputs)?;
        let mut after = constants.split_off(constants.len() - FULL_ROUNDS / 2);
        let mut between = constants.split_off(FULL_ROUNDS / 2);

        // Factor the matrices, from the last partial round to the first. `next` is the matrix to
        // factor, and `inner` is its N̂. Since N̂ moves in front of the round's constants, the
        // constants must be multiplied by N̂ too.
        let (mut partial, mut next) = (Vec::new(), matrix.clone());
        for constants in between.iter_mut().rev() {
            let inner: Matrix = next[1..].iter().map(|row| row[1..].to_vec()).collect();
            let mut row = vec![next[0][0]];
            row.extend(solve_left(&inner, &next[0][1..]));
            partial.push(Partial {
                constant: Fr::ZERO,
                row,
                column: next[1..].iter().map(|row| row[0]).collect(),
            });
            let moved = matrix_times_vector(&inner, &constants[1..]);
            constants[1..].copy_from_slice(&moved);
            next = merge_into_previous(&inner, &matrix);
        }
        partial.reverse();

        // Move the constants forward. Each partial round keeps only its first constant, and the
        // rest ends up in the full round that follows the partial rounds.
        let mut carried = vec![Fr::ZERO; matrix.len()];
        for (round, constants) in zip(&mut partial, &between) {
            add(&mut carried, constants);
            round.constant = carried[0];
            carried[0] = dot(&round.row[1..], &carried[1..]);
        }
        add(after.first_mut()?, &carried);
        Some(Permutation { full: [constants, after], partial, matrix, bridge: next })
    }

    /// Permutes the state (0, inputs…) and returns its first element.
    pub(super) fn hash(&self, inputs: &[Fr]) -> Fr {
        let mut state = Vec::with_capacity(inputs.len() + 1);
        state.push(Fr::ZERO);
        state.extend_from_slice(inputs);
        let [first, last] = &self.full;
        for (index, constants) in first.iter().enumerate() {
            let is_last = index + 1 == first.len();
            state = full_round(state, constants, if is_last { &self.bridge } else { &self.matrix });
        }
        for round in &self.partial {
            let raised = fifth(state[0] + round.constant);
            state[0] = round.row[0] * raised + dot(&round.row[1..], &state[1..]);
            for (element, factor) in zip(&mut state[1..], &round.column) {
                *element += *factor * raised;
            }
        }
        for constants in last {
            state = full_round(state, constants, &self.matrix);
        }
        state[0]
    }
}

fn parameters(inputs: usize) -> Option<(Matrix, Matrix)> {
    let rounds = FULL_ROUNDS + *PARTIAL_ROUNDS.get(inputs.checked_sub(1)?)?;
    let width = inputs + 1;
    let skipped: usize = zip(2..width, PARTIAL_ROUNDS)
        .map(|(width, partial)| (FULL_ROUNDS + partial + width) * width)
        .sum();
    let rows =
        PARAMETERS[skipped * ELEMENT_BYTES..].chunks(width * ELEMENT_BYTES).take(rounds + width);
    let mut constants: Matrix = rows
        .map(|row| row.chunks(ELEMENT_BYTES).map(Fr::from_be_bytes_mod_order).collect())
        .collect();
    let matrix = constants.split_off(rounds);
    Some((constants, matrix))
}

fn full_round(mut state: Vec<Fr>, constants: &[Fr], matrix: &Matrix) -> Vec<Fr> {
    for (element, constant) in zip(&mut state, constants) {
        *element = fifth(*element + constant);
    }
    matrix_times_vector(matrix, &state)
}

fn fifth(x: Fr) -> Fr {
    x * x.square().square()
}

/// Computes the dot product Σ aᵢ·bᵢ of at most 16 pairs.
///
/// The products are added unreduced and the sum is reduced once, which halves the work.
///
/// Nothing overflows. Elements are in Montgomery form with R = 2^256, and are below the modulus p <
/// 0.19·R. So the sum of 16 products is below 0.58·R². The reduction adds less than p·R, which
/// gives less than 0.77·R² and still fits 512 bits. It then divides by R.
#[expect(clippy::cast_possible_truncation, reason = "the lower and the upper half of 128 bits")]
fn dot(a: &[Fr], b: &[Fr]) -> Fr {
    debug_assert!(a.len() <= 16);
    let mut sum = [0u64; 8];
    for (a, b) in zip(a, b) {
        let mut product = [0u64; 8];
        for i in 0..4 {
            let mut carry = 0;
            for j in 0..4 {
                let wide = u128::from(a.0.0[i]) * u128::from(b.0.0[j])
                    + u128::from(product[i + j])
                    + carry;
                product[i + j] = wide as u64;
                carry = wide >> 64;
            }
            product[i + 4] = carry as u64;
        }
        add_at(&mut sum, 0, &product);
    }
    for i in 0..4 {
        // Montgomery reduction: add the multiple of p that makes limb i zero.
        let factor = u128::from(sum[i].wrapping_mul(FrConfig::INV));
        let mut multiple = [0u64; 5];
        let mut carry = 0;
        for (limb, modulus) in zip(&mut multiple, Fr::MODULUS.0) {
            let wide = factor * u128::from(modulus) + carry;
            *limb = wide as u64;
            carry = wide >> 64;
        }
        multiple[4] = carry as u64;
        add_at(&mut sum, i, &multiple);
    }
    let mut rest = BigInt::new([sum[4], sum[5], sum[6], sum[7]]);
    while rest >= Fr::MODULUS {
        rest.sub_with_borrow(&Fr::MODULUS);
    }
    Fr::new_unchecked(rest)
}

/// Adds `other` to `to`, starting at limb `at`. The caller ensures that the sum fits.
#[expect(clippy::cast_possible_truncation, reason = "the lower and the upper half of 128 bits")]
fn add_at(to: &mut [u64; 8], at: usize, other: &[u64]) {
    let mut carry = 0;
    for (index, limb) in to[at..].iter_mut().enumerate() {
        let wide = u128::from(*limb) + u128::from(other.get(index).copied().unwrap_or(0)) + carry;
        *limb = wide as u64;
        carry = wide >> 64;
    }
}

fn add(to: &mut [Fr], other: &[Fr]) {
    for (to, other) in zip(to, other) {
        *to += other;
    }
}

fn matrix_times_vector(matrix: &Matrix, vector: &[Fr]) -> Vec<Fr> {
    matrix.iter().map(|row| dot(row, vector)).collect()
}

/// Computes the block product (1, 0; 0, `inner`) · `matrix`, which merges a factor of one round
/// into the matrix of the round before.
fn merge_into_previous(inner: &Matrix, matrix: &Matrix) -> Matrix {
    let column = |at: usize| matrix[1..].iter().map(|row| row[at]).collect::<Vec<Fr>>();
    let columns: Matrix = (0..matrix.len()).map(column).collect();
    let mut product = vec![matrix[0].clone()];
    product.extend(inner.iter().map(|row| columns.iter().map(|column| dot(row, column)).collect()));
    product
}

/// Solves x · `matrix` = `want` for x by Gaussian elimination. `matrix` must be invertible, which
/// the tests confirm by building the permutation of every width.
fn solve_left(matrix: &Matrix, want: &[Fr]) -> Vec<Fr> {
    let size = want.len();
    // Equation j: the sum of x_i · matrix[i][j] is want[j].
    let mut rows: Matrix =
        (0..size).map(|j| matrix.iter().map(|row| row[j]).chain([want[j]]).collect()).collect();
    for pivot in 0..size {
        if let Some(other) = (pivot..size).find(|other| rows[*other][pivot] != Fr::ZERO) {
            rows.swap(pivot, other);
        }
        let scale = rows[pivot][pivot].inverse().unwrap_or_default();
        rows[pivot].iter_mut().for_each(|entry| *entry *= scale);
        let done = rows[pivot].clone();
        for row in rows.iter_mut().enumerate().filter(|(at, _)| *at != pivot).map(|(_, row)| row) {
            let factor = row[pivot];
            for (entry, done) in zip(row, &done) {
                *entry -= factor * done;
            }
        }
    }
    rows.iter().map(|row| row[size]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use light_poseidon::parameters::bn254_x5::get_poseidon_parameters;
    use light_poseidon::{Poseidon, PoseidonHasher};

    #[test]
    fn every_constant_is_that_of_the_library() {
        let mut count = 0;
        for inputs in 1..=12u8 {
            let want = get_poseidon_parameters::<Fr>(inputs + 1).unwrap();
            let (constants, matrix) = parameters(usize::from(inputs)).unwrap();
            assert_eq!(
                (FULL_ROUNDS, constants.len()),
                (want.full_rounds, want.full_rounds + want.partial_rounds)
            );
            assert_eq!(constants.concat(), want.ark, "{inputs} inputs");
            assert_eq!(matrix, want.mds, "{inputs} inputs");
            count += want.ark.len() + want.width * want.width;
        }
        assert_eq!(PARAMETERS.len(), count * ELEMENT_BYTES);
    }

    #[test]
    fn one_reduction_serves_the_largest_products() {
        let (largest, one) = (-Fr::ONE, Fr::ONE);
        let raw = Fr::new_unchecked({
            let mut below = Fr::MODULUS;
            below.sub_with_borrow(&BigInt::one());
            below
        });
        for element in [largest, one, raw, Fr::ZERO] {
            for count in 0..=16u64 {
                let many = vec![element; usize::try_from(count).unwrap()];
                assert_eq!(dot(&many, &many), element.square() * Fr::from(count), "{count}");
            }
        }
    }

    #[test]
    fn every_width_is_the_plain_permutation() {
        for inputs in 1..=12 {
            let (mut plain, sparse) =
                (Poseidon::<Fr>::new_circom(inputs).unwrap(), Permutation::new(inputs).unwrap());
            let mut elements: Vec<Fr> = (0..inputs as u64).map(Fr::from).collect();
            for _ in 0..8 {
                let hash = sparse.hash(&elements);
                assert_eq!(hash, plain.hash(&elements).unwrap(), "{inputs} inputs");
                elements.rotate_left(1);
                elements[0] = hash;
            }
        }
        assert!(Permutation::new(0).is_none() && Permutation::new(13).is_none());
    }
}
