//! Constraints that somebody forgot or wrote wrong: a constraint system's file, changed.

use ark_bn254::Fr;
use ark_ff::{AdditiveGroup as _, BigInteger as _, Field as _, PrimeField as _};
use smt_zk::R1cs;
use std::ops::Range;

type Form = Vec<(u32, Fr)>;

/// The constraints of a file.
#[derive(Clone)]
pub(crate) struct Constraints {
    signals: u32,
    /// Outputs, public inputs, private inputs.
    counts: [u32; 3],
    pub(crate) constraints: Vec<[Form; 3]>,
}

fn word(bytes: &[u8], at: &mut usize) -> u32 {
    *at += 4;
    u32::from_le_bytes(bytes[*at - 4..*at].try_into().unwrap())
}

impl Constraints {
    pub(crate) fn read(bytes: &[u8]) -> Constraints {
        let section = |wanted: u32| {
            let mut at = 12;
            loop {
                let kind = word(bytes, &mut at);
                let length = u64::from_le_bytes(bytes[at..at + 8].try_into().unwrap()) as usize;
                at += 8;
                if kind == wanted {
                    return at;
                }
                at += length;
            }
        };
        let mut at = section(1) + 36;
        let [signals, outputs, public, private] = [0; 4].map(|_| word(bytes, &mut at));
        at += 8;
        let count = word(bytes, &mut at);
        let mut at = section(2);
        let mut form = |_| {
            let terms = word(bytes, &mut at);
            let term = |_| {
                let signal = word(bytes, &mut at);
                at += 32;
                (signal, Fr::from_le_bytes_mod_order(&bytes[at - 32..at]))
            };
            (0..terms).map(term).collect::<Form>()
        };
        let constraints = (0..count).map(|_| [0, 1, 2].map(&mut form)).collect();
        Constraints { signals, counts: [outputs, public, private], constraints }
    }

    pub(crate) fn r1cs(&self) -> R1cs {
        let mut constraints: Vec<u8> = Vec::new();
        for form in self.constraints.iter().flatten() {
            constraints.extend((form.len() as u32).to_le_bytes());
            for (signal, factor) in form {
                constraints.extend(signal.to_le_bytes());
                constraints.extend(factor.into_bigint().to_bytes_le());
            }
        }
        let mut header = 32u32.to_le_bytes().to_vec();
        header.extend(Fr::MODULUS.to_bytes_le());
        let [outputs, public, private] = self.counts;
        for count in [self.signals, outputs, public, private, 0, 0, self.constraints.len() as u32] {
            header.extend(count.to_le_bytes());
        }
        let mut file = b"r1cs\x01\0\0\0\x02\0\0\0".to_vec();
        for (kind, section) in [(1u32, header), (2, constraints)] {
            file.extend(kind.to_le_bytes());
            file.extend((section.len() as u64).to_le_bytes());
            file.extend(section);
        }
        R1cs::read(&file).unwrap()
    }

    /// The signals that are inputs.
    pub(crate) fn inputs(&self) -> Range<u32> {
        let [outputs, public, private] = self.counts;
        1 + outputs..1 + outputs + public + private
    }

    /// Says nothing any more. It stays in its index.
    pub(crate) fn forget(&mut self, constraint: usize) {
        self.constraints[constraint] = Default::default();
    }

    /// The constraints of this kind.
    pub(crate) fn find(&self, is: impl Fn(&[Form; 3]) -> bool) -> Vec<usize> {
        (0..self.constraints.len())
            .filter(|constraint| is(&self.constraints[*constraint]))
            .collect()
    }

    /// The signal stands in no constraint but this one.
    pub(crate) fn unbind(&mut self, signal: u32, keep: usize) {
        for (_, forms) in
            self.constraints.iter_mut().enumerate().filter(|(constraint, _)| *constraint != keep)
        {
            for form in forms {
                form.retain(|(other, _)| *other != signal);
            }
        }
    }

    /// Numbers whose lowest bit is what this constraint says have one bit more than they had.
    pub(crate) fn widen(&mut self, constraint: usize) {
        let bit = self.signals;
        self.signals += 1;
        // The sum has factors +-2, +-4, ...: the next power of two has the sign of these.
        let top = |form: &Form| {
            let of = |sign: Fr| {
                let powers = form
                    .iter()
                    .filter(|(signal, _)| *signal != 0)
                    .map(|(_, factor)| *factor * sign);
                let powers = powers
                    .filter(|factor| factor.into_bigint().num_bits() < 250 && *factor != Fr::ONE);
                powers.max().map(|power| power.double() * sign)
            };
            of(Fr::ONE).or_else(|| of(-Fr::ONE)).unwrap()
        };
        for side in &mut self.constraints[constraint][..2] {
            side.push((bit, top(side)));
        }
        self.constraints.push([vec![(bit, Fr::ONE)], vec![(0, -Fr::ONE), (bit, Fr::ONE)], vec![]]);
    }
}

/// b (b - 1) = 0 for one signal.
pub(crate) fn is_bit([a, b, c]: &[Form; 3]) -> bool {
    let alone = |form: &Form| form.len() == 1 && form[0].0 != 0;
    let minus = |form: &Form| form.len() == 2 && form.iter().any(|(signal, _)| *signal == 0);
    let signal = |form: &Form| form.iter().map(|(signal, _)| *signal).max();
    c.is_empty() && signal(a) == signal(b) && ((alone(a) && minus(b)) || (alone(b) && minus(a)))
}
