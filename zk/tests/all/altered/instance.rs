//! A compiled instance, and what its constraints say of attempts.

use super::faults::Constraints;
use super::random::Random;
use super::{Attempt, Bits, Kind, Source};
use ark_bn254::Fr;
use ark_ff::{BigInt, BigInteger as _, Field as _, Zero as _};
use sha2::{Digest as _, Sha256};
use smt_types::crypto::Field;
use smt_zk::{R1cs, Solver};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};

/// Constraints, how signals follow from them, and who attacks them.
pub(crate) struct Instance<'a> {
    pub(crate) name: &'static str,
    /// What attempts are asked about.
    r1cs: R1cs,
    /// Where signals come from, if from other constraints.
    sound: Option<R1cs>,
    solver: Solver,
    /// Constraints that give no signal; the last one that was against an attempt is looked at
    /// first.
    checks: Vec<usize>,
    last: AtomicUsize,
    /// How many numbers are taken apart.
    numbers: usize,
    pub(crate) source: &'a dyn Source,
}

/// The constraints of an instance, if they are those that `circuits/hashes.json` names: from
/// `SMT_CIRCUITS`, or as committed.
pub(crate) fn file(name: &str) -> Vec<u8> {
    let circuits = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../circuits");
    let bytes = match std::env::var_os("SMT_CIRCUITS") {
        Some(folder) => std::fs::read(Path::new(&folder).join(format!("{name}.r1cs"))).unwrap(),
        None => {
            let packed = std::fs::read(circuits.join(format!("vectors/{name}.r1cs.br"))).unwrap();
            let mut bytes = Vec::new();
            brotli_decompressor::BrotliDecompress(&mut packed.as_slice(), &mut bytes).unwrap();
            bytes
        }
    };
    let hashes = std::fs::read_to_string(circuits.join("hashes.json")).unwrap();
    let hashes: serde_json::Value = serde_json::from_str(&hashes).unwrap();
    let want = hashes["instances"][name]["r1cs"].as_str().unwrap();
    assert_eq!(
        want,
        hex::encode(Sha256::digest(&bytes)),
        "{name}: other constraints; scripts/generate circuits --write renews them"
    );
    bytes
}

impl<'a> Instance<'a> {
    pub(crate) fn new(name: &'static str, bytes: &[u8], source: &'a dyn Source) -> Instance<'a> {
        let r1cs = R1cs::read(bytes).unwrap();
        let solver =
            Solver::new(&r1cs).unwrap_or_else(|| panic!("{name}: no constraint gives some signal"));
        Instance::with_solver(name, r1cs, None, solver, source)
    }

    /// Faulty constraints. Signals come from them, or from the sound ones where these leave some
    /// open.
    pub(crate) fn faulty(
        name: &'static str,
        sound: &Constraints,
        faulty: &Constraints,
        source: &'a dyn Source,
    ) -> Instance<'a> {
        let faulty = faulty.r1cs();
        if let Some(solver) = Solver::new(&faulty) {
            return Instance::with_solver(name, faulty, None, solver, source);
        }
        let sound = sound.r1cs();
        let solver = Solver::new(&sound).unwrap();
        Instance::with_solver(name, faulty, Some(sound), solver, source)
    }

    fn with_solver(
        name: &'static str,
        r1cs: R1cs,
        sound: Option<R1cs>,
        solver: Solver,
        source: &'a dyn Source,
    ) -> Instance<'a> {
        let checks = solver.checks(&r1cs);
        let mut out = Instance {
            name,
            r1cs,
            sound,
            solver,
            checks,
            last: AtomicUsize::new(0),
            numbers: 0,
            source,
        };
        let honest = source.attempt(Kind::Honest, &mut Random::new(0, name, 0));
        let mut numbers = 0;
        out.solver
            .signals_with(out.solved(), &out.inputs(&honest), &mut |_, _| numbers += 1)
            .unwrap();
        out.numbers = numbers;
        out
    }

    fn solved(&self) -> &R1cs {
        self.sound.as_ref().unwrap_or(&self.r1cs)
    }

    fn inputs(&self, attempt: &Attempt) -> Vec<Fr> {
        let of = |name: &&str| &attempt.inputs.0.iter().find(|(other, _)| other == name).unwrap().1;
        self.source.inputs().iter().flat_map(of).map(Field::to_ark).collect()
    }

    fn signals(&self, attempt: &Attempt) -> Vec<Fr> {
        let mut at = 0;
        let mut choose = |number: &BigInt<4>, bits: &mut [Fr]| match attempt.bits {
            Bits::Own => {}
            Bits::Spell(honest, other) => {
                if *number == honest && bits.len() == 254 {
                    for (i, bit) in bits.iter_mut().enumerate() {
                        *bit = Fr::from(other.get_bit(i));
                    }
                }
            }
            Bits::Two(which, from) => {
                if at == which % self.numbers {
                    two(bits, from);
                }
                at += 1;
            }
        };
        self.solver
            .signals_with(self.solved(), &self.inputs(attempt), &mut choose)
            .expect("as many inputs as there are")
    }

    /// Whether all constraints hold, and the output is what it has to be.
    pub(crate) fn accepts(&self, attempt: &Attempt) -> bool {
        let signals = self.signals(attempt);
        let last = self.last.load(Ordering::Relaxed);
        let refused = |constraint: usize| {
            let holds = self.r1cs.holds(constraint, &signals);
            if !holds {
                self.last.store(constraint, Ordering::Relaxed);
            }
            !holds
        };
        if attempt.output.is_some_and(|output| output != signals[1]) {
            return false;
        }
        !(refused(last)
            || self.checks.iter().any(|constraint| refused(*constraint))
            || (0..self.r1cs.constraints()).any(refused))
    }

    /// All constraints against an attempt.
    pub(crate) fn against(&self, attempt: &Attempt) -> Vec<usize> {
        let signals = self.signals(attempt);
        (0..self.r1cs.constraints())
            .filter(|constraint| !self.r1cs.holds(*constraint, &signals))
            .collect()
    }

    /// What circom's own witness program says of an attempt, where it is compiled.
    pub(crate) fn by_program(&self, attempt: &Attempt) -> String {
        let folder = std::env::var("SMT_CIRCUITS").unwrap_or_default();
        let file = std::path::Path::new(&folder).join(format!("{}.wasm", self.name));
        let Ok(bytes) = std::fs::read(&file) else {
            return format!("there is no {}", file.display());
        };
        match smt_zk::WitnessProgram::new(bytes).signals(&attempt.inputs) {
            Ok(signals) => {
                let against = (0..self.r1cs.constraints())
                    .filter(|constraint| !self.r1cs.holds(*constraint, &signals))
                    .count();
                format!("a witness that {against} constraints are against")
            }
            Err(error) => error.to_string(),
        }
    }

    /// The attempt of a seed at an index.
    pub(crate) fn attempt(&self, seed: u64, index: u64) -> Attempt {
        let mut random = Random::new(seed, self.name, index);
        let kind = random.of(&Kind::ALL);
        self.source.attempt(kind, &mut random)
    }

    /// What is wrong with the verdict on an attempt, if anything.
    pub(crate) fn verdict(&self, attempt: &Attempt) -> Option<&'static str> {
        match (self.accepts(attempt), attempt.is_true) {
            (true, false) => Some("ACCEPTED, and it is false"),
            (false, true) => Some("refused, and it is true"),
            _ => None,
        }
    }
}

/// The first pair x, 1 from an index on becomes x + 2, 0: the same sum, also within the 15 bits of
/// a multiplier's coefficient.
fn two(bits: &mut [Fr], from: usize) {
    let count = bits.len() - 1;
    let pair = (0..count)
        .map(|i| (from + i) % count)
        .find(|i| !bits[i + 1].is_zero() && i + 1 < count && (bits.len() < 254 || i % 15 != 14));
    // A number without such a pair: a bit that is 2, and its number another one.
    let Some(i) = pair else {
        bits[0] = Fr::from(2u8);
        return;
    };
    bits[i] += Fr::from(2u8);
    bits[i + 1] -= Fr::ONE;
}
