//! The Poseidon hash with circom's parameters, for the unit tests of programs.
//!
//! The constants depend on the width of the hash's state, which is the number of inputs plus one. A
//! table of all constants would take long to compile. So they are generated when a width is first
//! used, with the Grain linear-feedback shift register (LFSR) that the paper specifies. Source:
//! Grassi et al., "Poseidon" (2021), appendix E.

use std::iter::{repeat_with, zip};
use std::sync::OnceLock;

use ark_bn254::Fr;
use ark_ff::{AdditiveGroup as _, BigInt, BigInteger as _, Field as _, PrimeField as _};

/// The number of full rounds. Half of them come before the partial rounds, and half after.
const FULL_ROUNDS: usize = 8;

/// The number of partial rounds, for 1 to 12 inputs.
const PARTIAL_ROUNDS: [usize; 12] = [56, 57, 56, 60, 60, 63, 64, 63, 60, 66, 60, 65];

const ELEMENT_BITS: usize = 254;

/// Hashes 1 to 12 elements. Each round adds constants to the state, applies the S-box x⁵, and
/// multiplies by the matrix. A full round applies the S-box to all elements, and a partial round
/// only to the first.
pub(super) fn hash(inputs: &[Fr]) -> Fr {
    static ALL: [OnceLock<Parameters>; 12] = [const { OnceLock::new() }; 12];
    let (index, width) = (inputs.len() - 1, inputs.len() + 1);
    let Parameters { constants, matrix } =
        ALL[index].get_or_init(|| Parameters::draw(width, PARTIAL_ROUNDS[index]));
    let partial = FULL_ROUNDS / 2..FULL_ROUNDS / 2 + PARTIAL_ROUNDS[index];
    let mut state = vec![Fr::ZERO];
    state.extend_from_slice(inputs);
    for (round, constants) in constants.chunks(width).enumerate() {
        for (element, constant) in zip(&mut state, constants) {
            *element += constant;
        }
        let raised = if partial.contains(&round) { 1 } else { width };
        for element in &mut state[..raised] {
            *element *= element.square().square();
        }
        state = matrix
            .chunks(width)
            .map(|row| zip(row, &state).map(|(a, b)| *a * b).sum::<Fr>())
            .collect();
    }
    state[0]
}

/// The round constants and the mixing matrix for one width. Both are flat lists, with `width`
/// elements for each round or each row of the matrix.
struct Parameters {
    constants: Vec<Fr>,
    matrix: Vec<Fr>,
}

impl Parameters {
    /// Generates the round constants, and then the Cauchy matrix with the elements 1 / (xᵢ + yⱼ).
    fn draw(width: usize, partial_rounds: usize) -> Parameters {
        let mut grain = Grain::new(width, partial_rounds);
        // A round constant that is not below the modulus is rejected and drawn again. The numbers
        // for the matrix are reduced modulo the field instead.
        let count = (FULL_ROUNDS + partial_rounds) * width;
        let constants =
            repeat_with(|| grain.number()).filter_map(Fr::from_bigint).take(count).collect();
        let drawn: Vec<Fr> = (0..2 * width)
            .map(|_| Fr::from_be_bytes_mod_order(&grain.number().to_bytes_be()))
            .collect();
        let (xs, ys) = drawn.split_at(width);
        let sums = xs.iter().flat_map(|x| ys.iter().map(move |y| *x + y));
        let matrix =
            sums.map(|sum| sum.inverse().expect("no sum is zero for these widths")).collect();
        Parameters { constants, matrix }
    }
}

/// The Grain LFSR, a shift register of 80 bits. The oldest bit is the lowest.
struct Grain(u128);

impl Grain {
    /// Seeds the register with the hash's parameters and discards its first 160 bits of output, as
    /// the paper specifies.
    fn new(width: usize, partial_rounds: usize) -> Grain {
        // Each pair is a value and its number of bits. The first two select a prime field and a
        // power as the S-box.
        let fields: [(usize, usize); 7] = [
            (1, 2),
            (0, 4),
            (ELEMENT_BITS, 12),
            (width, 12),
            (FULL_ROUNDS, 10),
            (partial_rounds, 10),
            ((1 << 30) - 1, 30),
        ];
        let mut grain = Grain(0);
        for (value, size) in fields {
            for bit in (0..size).rev() {
                grain.push((value >> bit) & 1 == 1);
            }
        }
        for _ in 0..160 {
            grain.step();
        }
        grain
    }

    fn push(&mut self, bit: bool) {
        self.0 = (self.0 >> 1) | (u128::from(bit) << 79);
    }

    fn step(&mut self) -> bool {
        const TAPS: u128 = (1 << 62) | (1 << 51) | (1 << 38) | (1 << 23) | (1 << 13) | 1;
        let bit = (self.0 & TAPS).count_ones() & 1 == 1;
        self.push(bit);
        bit
    }

    /// Draws a number, highest bit first. The register's output is read in pairs, and the second
    /// bit of a pair is used only if the first is set.
    fn number(&mut self) -> BigInt<4> {
        let pairs = repeat_with(|| (self.step(), self.step()));
        let bits: Vec<bool> =
            pairs.filter_map(|(is_used, bit)| is_used.then_some(bit)).take(ELEMENT_BITS).collect();
        BigInt::<4>::from_bits_be(&bits)
    }
}
