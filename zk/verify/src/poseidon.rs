//! Poseidon over the scalar field of BN254 with circom's parameters, from its definition alone.
//!
//! x^5, 8 full rounds, and as many partial ones as the width asks for. Round constants and matrix
//! are drawn from the Grain LFSR as the paper's appendix says, so no table is carried along.
//! Source: Grassi et al., "Poseidon" (2021), appendix E.

use alloc::vec::Vec;
use ark_bn254::Fr;
use ark_ff::{
    AdditiveGroup as _, BigInt, Field as _, PrimeField as _, serial_batch_inversion_and_mul,
};

/// Full rounds, half of them before the partial ones.
const FULL: usize = 8;
/// Partial rounds of a state of 2, 3, … elements.
const PARTIAL: [usize; 12] = [56, 57, 56, 60, 60, 63, 64, 63, 60, 66, 60, 65];
/// Elements that one hash takes at most.
const INPUTS_MAX: usize = 12;
/// Bits of a drawn number.
const BITS: u32 = 254;

/// What self-shrinking leaves of eight bits, the oldest lowest: how many, and themselves, the
/// oldest highest.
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

/// The Grain LFSR, self-shrunk: of two bits the second counts if the first is 1.
struct Grain {
    /// The next 80 bits, the oldest lowest.
    state: u128,
    /// How many bits are made and not used yet, and they, the youngest lowest. Above them stand
    /// used ones.
    ready: (u32, u64),
}

impl Grain {
    fn new(width: u64, partial: u64) -> Grain {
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

    /// Sixteen new bits, of which about four are left: each depends on none younger than 18 steps.
    fn step(&mut self) {
        let s = self.state;
        let new = (s >> 62 ^ s >> 51 ^ s >> 38 ^ s >> 23 ^ s >> 13 ^ s) & 0xffff;
        self.state = s >> 16 | new << 64;
        for byte in [new & 0xff, new >> 8] {
            let (count, bits) = SHRUNK[byte as usize];
            self.ready = (self.ready.0 + count, self.ready.1 << count | bits);
        }
    }

    /// The next 32 bits or fewer, highest first.
    fn bits(&mut self, count: u32) -> u64 {
        while self.ready.0 < count {
            self.step();
        }
        self.ready.0 -= count;
        self.ready.1 >> self.ready.0 & ((1 << count) - 1)
    }

    /// A number of 254 bits, highest first.
    fn number(&mut self) -> BigInt<4> {
        let mut limbs = [0u64; 4];
        for (limb, high) in limbs.iter_mut().zip([32, 32, 32, BITS - 224]).rev() {
            *limb = self.bits(high) << 32 | self.bits(32);
        }
        BigInt::new(limbs)
    }
}

/// The permutation of one width, ready for use. Making it costs a fraction of a millisecond.
struct Permutation {
    partial: usize,
    /// One a state element and round.
    constants: Vec<Fr>,
    /// Row by row.
    matrix: Vec<Vec<Fr>>,
}

impl Permutation {
    fn new(width: usize) -> Permutation {
        let partial = PARTIAL[width - 2];
        let mut grain = Grain::new(width as u64, partial as u64);
        let mut constants = Vec::with_capacity((FULL + partial) * width);
        while constants.len() < (FULL + partial) * width {
            // What is not below the modulus is drawn again.
            constants.extend(Fr::from_bigint(grain.number()));
        }
        // x_i and y_j differ for these widths, so no sum is drawn twice (the paper would draw
        // again).
        let drawn: Vec<Fr> = (0..2 * width).map(|_| reduced(grain.number())).collect();
        let (x, y) = drawn.split_at(width);
        // Each is 1 / (x_i + y_j); one inversion serves all.
        let mut elements: Vec<Fr> = x.iter().flat_map(|x| y.iter().map(move |y| *x + y)).collect();
        serial_batch_inversion_and_mul(&mut elements, &Fr::ONE);
        Permutation {
            partial,
            constants,
            matrix: elements.chunks(width).map(<[Fr]>::to_vec).collect(),
        }
    }

    /// The first element after all rounds, from (0, inputs).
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
    // At most 2^254, which is less than two moduli.
    Fr::from_bigint(number).unwrap_or_else(|| {
        let mut less = number;
        ark_ff::BigInteger::sub_with_borrow(&mut less, &Fr::MODULUS);
        Fr::from_bigint(less).unwrap_or(Fr::ZERO)
    })
}

/// Poseidon hashes, each width made when it is first needed.
#[derive(Default)]
pub(crate) struct Poseidon([Option<Permutation>; INPUTS_MAX]);

impl Poseidon {
    /// Of 1 to 12 elements.
    pub(crate) fn hash(&mut self, inputs: &[Fr]) -> Fr {
        self.0[inputs.len() - 1]
            .get_or_insert_with(|| Permutation::new(inputs.len() + 1))
            .hash(inputs)
    }

    /// Of a list: its length first, then the hash so far with the next up to 11 elements.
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
