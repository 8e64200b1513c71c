//! The Poseidon hash over the scalar field of BN254, with circom's parameters.
//!
//! The S-box is x^5. There are 8 full rounds, and the number of partial rounds depends on the
//! state's width. The round constants and the matrix are generated with the Grain LFSR, so this
//! crate needs no table of them. Source: Grassi et al., "Poseidon" (2021), appendix E.

use alloc::vec::Vec;
use ark_bn254::Fr;
use ark_ff::{
    AdditiveGroup as _, BigInt, Field as _, PrimeField as _, serial_batch_inversion_and_mul,
};

/// The number of full rounds. Half of them come before the partial rounds, and half after.
const FULL: usize = 8;
/// The number of partial rounds for a state of 2, 3, … elements.
const PARTIAL: [usize; 12] = [56, 57, 56, 60, 60, 63, 64, 63, 60, 66, 60, 65];
const INPUTS_MAX: usize = 12;
/// The size in bits of a number that is drawn from the LFSR.
const BITS: u32 = 254;

/// A lookup table that applies self-shrinking (see `Grain`) to eight LFSR bits at once. The index
/// is those eight bits, with the oldest as its lowest bit. An entry holds the number of bits that
/// are output, and the output bits, with the oldest as the highest bit.
const SHRUNK: [(u32, u64); 256] = {
    let (mut table, mut byte) = ([(0, 0); 256], 0);
    while byte < 256 {
        let mut pair = 0;
        while pair < 4 {
            if byte >> (2 * pair) & 1 == 1 {
                let (count, bits) = table[byte];
                table[byte] = (count + 1, bits << 1 | (byte >> (2 * pair + 1) & 1) as u64);
            }
            pair += 1;
        }
        byte += 1;
    }
    table
};

/// The Grain LFSR with self-shrinking: of each pair of bits, the second is output only if the first
/// is 1.
struct Grain {
    /// The 80 bits of the shift register, with the oldest lowest.
    state: u128,
    /// The output bits that have not been consumed yet, as `(count, buffer)`. They are the lowest
    /// `count` bits of the buffer, and bit 0 is the newest.
    ready: (u32, u64),
}

impl Grain {
    /// Seeds the register for a state of `width` elements and `partial` partial rounds, and
    /// discards the first 160 bits, as the paper specifies.
    fn new(width: u64, partial: u64) -> Grain {
        // Pairs of a value and its size in bits: the kind of field, the kind of S-box, the field's
        // bits, the width, the full rounds, the partial rounds, and a padding of ones.
        let fields = [
            (1, 2),
            (0, 4),
            (u64::from(BITS), 12),
            (width, 12),
            (8, 10),
            (partial, 10),
            ((1 << 30) - 1, 30),
        ];
        let (mut state, mut index) = (0u128, 0u32);
        for (value, size) in fields {
            for bit in (0..size).rev() {
                state |= u128::from(value >> bit & 1) << index;
                index += 1;
            }
        }
        let mut grain = Grain { state, ready: (0, 0) };
        for _ in 0..160 / 16 {
            grain.step();
        }
        grain.ready = (0, 0);
        grain
    }

    /// Advances the LFSR by 16 bits, of which about four survive the shrinking. All 16 can be
    /// computed at once, because a new bit depends only on bits that are at least 18 steps old.
    fn step(&mut self) {
        let s = self.state;
        let new = (s >> 62 ^ s >> 51 ^ s >> 38 ^ s >> 23 ^ s >> 13 ^ s) & 0xffff;
        self.state = s >> 16 | new << 64;
        for byte in [new & 0xff, new >> 8] {
            let (count, bits) = SHRUNK[byte as usize];
            self.ready = (self.ready.0 + count, self.ready.1 << count | bits);
        }
    }

    /// Returns the next `count` output bits, highest first. `count` must be at most 32.
    fn bits(&mut self, count: u32) -> u64 {
        while self.ready.0 < count {
            self.step();
        }
        self.ready.0 -= count;
        self.ready.1 >> self.ready.0 & ((1 << count) - 1)
    }

    /// Draws a 254-bit number, highest bit first.
    fn number(&mut self) -> BigInt<4> {
        let mut limbs = [0u64; 4];
        for (limb, high) in limbs.iter_mut().zip([32, 32, 32, BITS - 224]).rev() {
            *limb = self.bits(high) << 32 | self.bits(32);
        }
        BigInt::new(limbs)
    }
}

/// The Poseidon permutation for one width, with its constants. Generating them takes a fraction of
/// a millisecond.
struct Permutation {
    partial: usize,
    constants: Vec<Fr>,
    matrix: Vec<Vec<Fr>>,
}

impl Permutation {
    fn new(width: usize) -> Permutation {
        let partial = PARTIAL[width - 2];
        let mut grain = Grain::new(width as u64, partial as u64);
        let mut constants = Vec::with_capacity((FULL + partial) * width);
        while constants.len() < (FULL + partial) * width {
            constants.extend(Fr::from_bigint(grain.number()));
        }
        // Draw the numbers x_i and y_j for the matrix. The paper draws again if two of them are
        // equal, but that does not happen for our widths.
        let drawn: Vec<Fr> = (0..2 * width).map(|_| reduced(grain.number())).collect();
        let (x, y) = drawn.split_at(width);
        // The matrix has the entries 1 / (x_i + y_j), which one batch inversion computes.
        let mut elements: Vec<Fr> = x.iter().flat_map(|x| y.iter().map(move |y| *x + y)).collect();
        serial_batch_inversion_and_mul(&mut elements, &Fr::ONE);
        Permutation {
            partial,
            constants,
            matrix: elements.chunks(width).map(<[Fr]>::to_vec).collect(),
        }
    }

    /// Permutes the state (0, inputs…), and returns the first element of the result.
    fn hash(&self, inputs: &[Fr]) -> Fr {
        let mut state = Vec::with_capacity(inputs.len() + 1);
        state.push(Fr::ZERO);
        state.extend_from_slice(inputs);
        for (round, constants) in self.constants.chunks(state.len()).enumerate() {
            let is_full = round < FULL / 2 || round >= FULL / 2 + self.partial;
            for (index, (element, constant)) in state.iter_mut().zip(constants).enumerate() {
                *element += constant;
                if is_full || index == 0 {
                    *element *= element.square().square();
                }
            }
            state = self
                .matrix
                .iter()
                .map(|row| row.iter().zip(&state).map(|(m, s)| *m * s).sum())
                .collect();
        }
        state[0]
    }
}

fn reduced(number: BigInt<4>) -> Fr {
    // The number is below 2^254, which is less than twice the modulus, so one subtraction is
    // enough.
    Fr::from_bigint(number).unwrap_or_else(|| {
        let mut less = number;
        ark_ff::BigInteger::sub_with_borrow(&mut less, &Fr::MODULUS);
        Fr::from_bigint(less).unwrap_or(Fr::ZERO)
    })
}

#[derive(Default)]
pub(crate) struct Poseidon([Option<Permutation>; INPUTS_MAX]);

impl Poseidon {
    /// Hashes 1 to 12 elements.
    pub(crate) fn hash(&mut self, inputs: &[Fr]) -> Fr {
        self.0[inputs.len() - 1]
            .get_or_insert_with(|| Permutation::new(inputs.len() + 1))
            .hash(inputs)
    }

    /// Hashes a list of any length. The running hash starts as the list's length, and is then
    /// hashed together with each chunk of up to 11 elements.
    pub(crate) fn hash_many(&mut self, inputs: &[Fr]) -> Fr {
        let mut elements = Vec::with_capacity(INPUTS_MAX);
        inputs.chunks(INPUTS_MAX - 1).fold(Fr::from(inputs.len() as u64), |state, chunk| {
            elements.clear();
            elements.push(state);
            elements.extend_from_slice(chunk);
            self.hash(&elements)
        })
    }
}

#[cfg(test)]
mod tests {
    extern crate std;
    use super::*;

    #[test]
    fn hashes_are_circoms() {
        // circomlibjs 0.1.7, as in consensus/crypto/vectors/poseidon.json.
        let (mut poseidon, one) = (Poseidon::default(), Fr::ONE);
        let hash: Fr =
            "18586133768512220936620570745912940619677854269274689475585506675881198879027"
                .parse()
                .unwrap();
        assert_eq!(poseidon.hash(&[one]), hash);
    }
}
