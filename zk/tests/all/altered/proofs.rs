//! Whole verifications: of few steps (`verifier-2`), and in the circuits that networks are proven
//! with.

use super::assertions::{class, move_limb, near, plus_r};
use super::equation::{Opened, other_number, put};
use super::random::Random;
use super::{Attempt, Bits, Kind, Source};
use crate::trapdoor::Trapdoor;
use ark_bn254::{Fq, Fq12, Fr};
use ark_ec::CurveGroup as _;
use ark_ff::{AdditiveGroup as _, BigInt as Limbs, Field as _, PrimeField as _};
use num_bigint::BigUint;
use smt_types::crypto::Field;
use smt_zk::Inputs;
use smt_zk::verifier::{
    Attacker, Closing, Equation, Polynomial, Section, Shape, Verification, Word,
};

/// The name of a section's input.
const SECTIONS: [(Section, &str); 3] =
    [(Section::Points, "word"), (Section::Quotient, "quotient"), (Section::Values, "value")];

/// Gives another word for an honest one at an index.
type Choice<'a> = Box<dyn FnMut(Section, usize, Word) -> Word + 'a>;

/// An attacker's choices: each replaces what is honest.
#[derive(Default)]
struct Plan<'a> {
    word: Option<Choice<'a>>,
    limb: Option<(Section, usize, usize)>,
    challenge: Option<Box<dyn FnMut(Section, Limbs<4>) -> Limbs<4> + 'a>>,
}

impl Attacker for Plan<'_> {
    fn word(&mut self, section: Section, index: usize, honest: Word) -> Word {
        self.word.as_mut().map_or(honest, |word| word(section, index, honest))
    }

    fn limbs(&mut self, section: Section, honest: &mut [Polynomial]) {
        if let Some((_, index, limb)) = self.limb.filter(|(other, ..)| *other == section) {
            move_limb(&mut honest[index], limb);
        }
    }

    fn challenge(&mut self, section: Section, _: usize, honest: Limbs<4>) -> Limbs<4> {
        self.challenge.as_mut().map_or(honest, |challenge| challenge(section, honest))
    }
}

/// Verifications, and what else their circuit takes.
pub(crate) struct Proofs {
    pub(crate) honest: Vec<Verification>,
    /// Others that are consistent in themselves, and whether they are true.
    pub(crate) others: Vec<(Verification, bool)>,
    /// Where c is among the words.
    pub(crate) roots: usize,
    /// Of the rest of the circuit, in its order.
    pub(crate) before: Inputs,
    pub(crate) names: Vec<&'static str>,
    /// Words of each section.
    pub(crate) counts: [usize; 3],
}

fn counts(verification: &Verification) -> [usize; 3] {
    let inputs = verification.inputs();
    SECTIONS.map(|(_, name)| {
        inputs.0.iter().find(|(other, _)| *other == name).map_or(0, |(_, limbs)| limbs.len() / 4)
    })
}

impl Proofs {
    /// For `verifier-2`: two steps and two columns. Every B and C have a witness.
    pub(crate) fn of_few() -> Proofs {
        let (shape, trapdoor) = (Shape::few(&[1, 0], 2), Trapdoor::new(3));
        let key = shape.key(&trapdoor.key()).unwrap();
        let h = Fr::from(12345u64);
        let make = |salt, factor| {
            Verification::of_few(&shape, &key, &trapdoor.prove(Fr::ONE, salt), h, factor)
                .expect("no point at infinity")
        };
        let before = Inputs(vec![("h", vec![Field::from_ark(&h)]), ("base", vec![Field::ZERO])]);
        let honest = vec![make(4, [0, 0]), make(5, [1, 0]), make(6, [0, 1])];
        Proofs {
            counts: counts(&honest[0]),
            honest,
            others: [[1, 1], [2, 0], [0, 2], [-1, 0]]
                .map(|factor| (make(7, factor), false))
                .to_vec(),
            roots: shape.roots(),
            names: before.0.iter().map(|(name, _)| *name).chain(OWN).collect(),
            before,
        }
    }

    /// Of the proof for h under this key.
    pub(crate) fn whole(trapdoor: &Trapdoor, h: Fr) -> Proofs {
        let shape = Shape::whole();
        let key = shape.key(&trapdoor.key()).unwrap();
        let proof = trapdoor.prove(h, 1);
        // w^2 has the full power of 3 in its order, 27, once what is prime to 3 is taken out of it.
        let order = BigUint::from(Fq::MODULUS).pow(12) - 1u8;
        let mut w2 = Fq12::ZERO;
        w2.c0.c1.c0 = Fq::ONE;
        let root = |power: u64| w2.pow((&order / 27u8 * power).to_u64_digits());
        assert!(root(1) != Fq12::ONE && root(9) != Fq12::ONE && root(27) == Fq12::ONE);
        let turned = |by| Verification::with_root(&shape, &key, &proof, h, by).unwrap();
        let false_proofs = [
            ark_groth16::Proof { a: -proof.a, ..proof.clone() },
            ark_groth16::Proof { b: -proof.b, ..proof.clone() },
            ark_groth16::Proof { c: (proof.c + proof.a).into_affine(), ..proof.clone() },
            Trapdoor::new(99).prove(h, 1),
        ];
        let mut others: Vec<_> = false_proofs
            .iter()
            .map(|proof| (Verification::of_invalid(&shape, &key, proof, h).unwrap(), false))
            .collect();
        // c is one of three: nothing depends on which.
        others.extend([
            (turned(root(9)), true),
            (turned(root(1)), false),
            (turned(root(3)), false),
        ]);
        let (before, names) = (Inputs::default(), OWN.to_vec());
        let honest = vec![Verification::new(&shape, &key, &proof, h).unwrap()];
        Proofs { counts: counts(&honest[0]), honest, others, roots: shape.roots(), before, names }
    }

    fn opened(&self, verification: &Verification, plan: Plan) -> Opened<'_> {
        let (own, equation) = verification.equation(plan);
        let inputs = move |closing: &Closing| {
            let mut inputs = self.before.clone();
            inputs.0.extend(closing.after(own.clone()).0);
            inputs
        };
        Opened { equation, inputs: Box::new(inputs) }
    }

    /// A lie at a word, with the last value at z chosen when the multipliers are known, or Q when z
    /// is.
    fn stale(&self, honest: &Verification, random: &mut Random) -> Attempt {
        let lie = (Section::Points, self.roots + random.below(24));
        let plan = |change: (Section, usize, Fq), z: Option<Limbs<4>>| Plan {
            word: Some(Box::new(move |section, index, word| {
                let by = if (section, index) == lie { Fq::ONE } else { Fq::ZERO };
                let more =
                    if (section, index) == (change.0, change.1) { change.2 } else { Fq::ZERO };
                if by + more == Fq::ZERO { word } else { Word::from(word.value() + by + more) }
            })),
            challenge: Some(Box::new(move |section, honest| match z {
                Some(z) if section == Section::Quotient => z,
                _ => honest,
            })),
            ..Plan::default()
        };
        if random.below(2) == 0 {
            let mut z = Limbs::zero();
            let first = Plan {
                challenge: Some(Box::new(|section, honest| {
                    if section == Section::Quotient {
                        z = honest;
                    }
                    honest
                })),
                ..plan((Section::Values, 0, Fq::ZERO), None)
            };
            let (_, equation) = honest.equation(first);
            let rest = class(&equation.last.unwrap());
            let mut low = z;
            low.0[3] &= (1 << 48) - 1;
            let at = Fq::from(BigUint::from(low));
            let modulus = at.pow([12]) - Fq::from(18u8) * at.pow([6]) + Fq::from(82u8);
            let by = rest * modulus.inverse().unwrap();
            let opened = self.opened(honest, plan((Section::Quotient, 0, by), Some(z)));
            let drawn = opened.equation.clone().draw();
            assert_eq!(
                class(&opened.equation.left(&drawn)),
                Fq::ZERO,
                "with the old z all is true"
            );
            return opened.stale(Kind::Stale, &drawn);
        }
        let by = |by: Fq| plan((Section::Values, self.counts[2] - 1, by), None);
        let (_, zero) = honest.equation(by(Fq::ZERO));
        let drawn = zero.clone().draw();
        let (_, one) = honest.equation(by(Fq::ONE));
        let [zero, one] = [zero, one].map(|equation: Equation| class(&equation.left(&drawn)));
        let solved = -zero * (one - zero).inverse().unwrap();
        self.opened(honest, by(solved)).stale(Kind::Stale, &drawn)
    }
}

/// What a verification takes, in the circuits' order.
const OWN: [&str; 9] = ["factor", "bit", "vk", "word", "quotient", "value", "k", "c", "y"];

impl Source for Proofs {
    fn inputs(&self) -> &[&'static str] {
        &self.names
    }

    fn attempt(&self, kind: Kind, random: &mut Random) -> Attempt {
        let honest = &self.honest[random.below(self.honest.len())];
        let at = random.below(3);
        let (section, name) = SECTIONS[at];
        let index = random.below(self.counts[at]);
        let alone = |change: &dyn Fn(Word, &mut Random) -> Word, random: &mut Random| {
            let word = |of: Section, at: usize, word: Word| {
                if (of, at) == (section, index) { change(word, random) } else { word }
            };
            self.opened(honest, Plan { word: Some(Box::new(word)), ..Plan::default() })
                .plain(kind, true)
        };
        match kind {
            Kind::Honest => self.opened(honest, Plan::default()).plain(kind, true),
            Kind::Representative => {
                let word = |_: Section, _: usize, word: Word| {
                    if random.below(2) == 0 {
                        word.other_representative().unwrap_or(word)
                    } else {
                        word
                    }
                };
                self.opened(honest, Plan { word: Some(Box::new(word)), ..Plan::default() })
                    .plain(kind, true)
            }
            Kind::Word => alone(&|word, random| near(&word, random), random),
            Kind::WordPlusR => {
                alone(&|word, random| plus_r(&word).unwrap_or_else(|| near(&word, random)), random)
            }
            Kind::WordLimbs | Kind::WideWord => {
                let limb = random.below(3);
                let plan = Plan { limb: Some((section, index, limb)), ..Plan::default() };
                let mut attempt = self.opened(honest, plan).plain(kind, false);
                let (_, limbs) = attempt.inputs.0.iter().find(|(other, _)| *other == name).unwrap();
                let [low, high] = [0, 1].map(|i| limbs[4 * index + limb + i].to_ark());
                put(&mut attempt.inputs, name, 4 * index + limb, low + Fr::from(2u8).pow([64]));
                put(&mut attempt.inputs, name, 4 * index + limb + 1, high - Fr::ONE);
                attempt
            }
            Kind::Stale => self.stale(honest, random),
            Kind::WideCarries => {
                let word = |of: Section, at: usize, word: Word| {
                    if (of, at) == (section, index) {
                        Word::from(word.value() + Fq::ONE)
                    } else {
                        word
                    }
                };
                self.opened(honest, Plan { word: Some(Box::new(word)), ..Plan::default() }).wrap()
            }
            // Of what is drawn before the equation; the equation's own are altered as of every
            // assertion.
            Kind::OtherDecomposition if random.below(2) == 0 => {
                let mut other = None;
                let challenge = |_: Section, honest: Limbs<4>| match other_number(&honest) {
                    Some(number) if other.is_none() => {
                        other = Some((honest, number));
                        number
                    }
                    _ => honest,
                };
                let opened = self.opened(
                    honest,
                    Plan { challenge: Some(Box::new(challenge)), ..Plan::default() },
                );
                let attempt = opened.plain(kind, other.is_none());
                let bits = other.map_or(Bits::Own, |(honest, other)| Bits::Spell(honest, other));
                Attempt { bits, ..attempt }
            }
            Kind::Own if random.below(4) == 0 => {
                // Then every value of the loop is 0 too, and c c' = 1 alone is against it.
                let word = |of: Section, at: usize, word: Word| {
                    if of == Section::Points && at >= self.roots {
                        Word::from(Fq::ZERO)
                    } else {
                        word
                    }
                };
                self.opened(honest, Plan { word: Some(Box::new(word)), ..Plan::default() })
                    .plain(kind, true)
            }
            Kind::Own => {
                let (other, is_true) = &self.others[random.below(self.others.len())];
                self.opened(other, Plan::default()).plain(kind, *is_true)
            }
            _ => self.opened(honest, Plan::default()).alter(kind, random),
        }
    }
}

/// A circuit whose last input has the hints of its verifiers. Each attempt attacks one of them.
pub(crate) struct Embedded {
    honest: Inputs,
    names: Vec<&'static str>,
    verifiers: Vec<Proofs>,
}

impl Embedded {
    pub(crate) fn new(honest: Inputs, verifiers: Vec<Proofs>) -> Embedded {
        Embedded { names: honest.0.iter().map(|(name, _)| *name).collect(), honest, verifiers }
    }
}

impl Source for Embedded {
    fn inputs(&self) -> &[&'static str] {
        &self.names
    }

    fn attempt(&self, kind: Kind, random: &mut Random) -> Attempt {
        let which = random.below(self.verifiers.len());
        let attempt = self.verifiers[which].attempt(kind, random);
        let (mut inputs, altered) = (self.honest.clone(), attempt.inputs.elements());
        let (_, hints) = inputs.0.last_mut().unwrap();
        hints.chunks_mut(altered.len()).nth(which).unwrap().copy_from_slice(&altered);
        Attempt { inputs, ..attempt }
    }
}
