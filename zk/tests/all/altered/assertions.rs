//! Assertions of one kind for themselves: points of G1, lines of a point of G2, the sum of a key's
//! points.

use super::equation::{Opened, number, put};
use super::random::Random;
use super::{Attempt, Kind, Source};
use crate::trapdoor::{g1, g2};
use ark_bn254::{Fq, Fq2, Fr, G1Affine, G2Affine};
use ark_ec::{AffineRepr as _, CurveGroup as _};
use ark_ff::{AdditiveGroup as _, BigInt as Limbs, BigInteger as _, Field as _, PrimeField as _};
use num_bigint::{BigInt, BigUint};
use smt_zk::verifier::{
    Assertion, Closing, Comb, Equation, G1Points, Polynomial, Ring, Transcript, TwistLines, Weight,
    Word,
};

/// A word near another, or one that somebody could mix up with it.
pub(crate) fn near(word: &Word, random: &mut Random) -> Word {
    let value = word.value();
    let other = match random.below(7) {
        0 | 1 => value + Fq::ONE,
        2 => value - Fq::ONE,
        3 => value + Fq::from(1u64 << 40),
        4 => -value,
        5 => Fq::ZERO,
        _ => random.fq(),
    };
    Word::from(other)
}

/// The word's integer plus r, or minus r: the same mod r, where circuits count.
pub(crate) fn plus_r(word: &Word) -> Option<Word> {
    let (mut more, mut less) = (Limbs(word.limbs()), Limbs(word.limbs()));
    more.add_with_carry(&Fr::MODULUS);
    let borrows = less.sub_with_borrow(&Fr::MODULUS);
    Word::new(more.0).or_else(|| Word::new(less.0).filter(|_| !borrows))
}

/// Limb `limb` plus 2^64, the next one minus 1: the same word and pack, another polynomial.
pub(crate) fn move_limb(term: &mut Polynomial, limb: usize) {
    term.0[2 * limb] += BigInt::from(1) << 64;
    term.0[2 * limb + 2] -= 1;
}

fn terms(words: &[Word]) -> Vec<Polynomial> {
    words.iter().map(Polynomial::word).collect()
}

fn opened<'a, C: Assertion>(
    assertion: &'a C,
    words: &'a [Word],
    terms: &[Polynomial],
) -> Opened<'a> {
    Opened {
        equation: assertion.equation(words, terms),
        inputs: Box::new(|closing| assertion.inputs(words, closing)),
    }
}

/// What can be done to every assertion. `words`: honest ones.
fn alter<C: Assertion>(assertion: &C, words: &[Word], kind: Kind, random: &mut Random) -> Attempt {
    let mut other = words.to_vec();
    let i = random.below(words.len());
    match kind {
        Kind::Honest => opened(assertion, words, &terms(words)).plain(kind, true),
        Kind::Representative => {
            for word in &mut other {
                if random.below(2) == 0 {
                    *word = word.other_representative().unwrap_or(*word);
                }
            }
            opened(assertion, &other, &terms(&other)).plain(kind, true)
        }
        Kind::Word => {
            other[i] = near(&words[i], random);
            opened(assertion, &other, &terms(&other)).plain(kind, assertion.holds(&other))
        }
        Kind::WordPlusR => {
            let found = (0..words.len())
                .map(|j| (i + j) % words.len())
                .find_map(|j| Some((j, plus_r(&words[j])?)));
            let Some((j, word)) = found else { return alter(assertion, words, Kind::Word, random) };
            other[j] = word;
            opened(assertion, &other, &terms(&other)).plain(kind, assertion.holds(&other))
        }
        Kind::WordLimbs => {
            let limb = random.below(3);
            let mut moved = terms(words);
            move_limb(&mut moved[i], limb);
            let mut attempt = opened(assertion, words, &moved).plain(kind, false);
            for index in [limb, limb + 1] {
                put(&mut attempt.inputs, "word", 4 * i + index, number(&moved[i].0[2 * index]));
            }
            attempt
        }
        Kind::WideWord => wide(assertion, words, i),
        Kind::Stale => stale(assertion, words, i, random),
        Kind::WideCarries => {
            other[i] = Word::from(words[i].value() + Fq::from(5u8));
            if assertion.holds(&other) {
                return alter(assertion, words, Kind::Honest, random);
            }
            opened(assertion, &other, &terms(&other)).wrap()
        }
        _ => opened(assertion, words, &terms(words)).alter(kind, random),
    }
}

/// Word i plus 2 p, which has 255 bits: the same class, the top limb outside its range. For
/// assertions whose words are all that they absorb.
fn wide<C: Assertion>(assertion: &C, words: &[Word], i: usize) -> Attempt {
    let value = BigUint::from(words[i].value()) + BigUint::from(Fq::MODULUS) * 2u8;
    let digits = value.to_u64_digits();
    let spill = (digits[3] >> 61) & 1;
    let mut elements = Word::elements(words);
    elements[i] = Fr::from(value - (BigUint::from(spill) << 253u32));
    let power = Fr::from(2u8).pow([(i % 253) as u64]);
    elements[words.len() + i / 253] +=
        power * (Fr::from(spill) - Fr::from(words[i].limbs()[3] >> 61));
    let mut transcript = Transcript::new(C::TAG);
    transcript.absorb(&elements);
    let mut wide = terms(words);
    for (j, digit) in digits.iter().enumerate() {
        wide[i].0[2 * j] = (*digit).into();
    }
    let equation = Equation { transcript, ..assertion.equation(words, &wide) };
    let inputs = Box::new(|closing: &Closing| assertion.inputs(words, closing));
    let mut attempt = Opened { equation, inputs }.plain(Kind::WideWord, false);
    for (j, digit) in digits.iter().enumerate() {
        put(&mut attempt.inputs, "word", 4 * i + j, Fr::from(*digit));
    }
    attempt
}

/// A lie at word i, and another word chosen when the multipliers are known, so that the sum of all
/// relations is 0 with them. It would pass if that word were absorbed after they are drawn, or not
/// at all.
fn stale<C: Assertion>(assertion: &C, words: &[Word], i: usize, random: &mut Random) -> Attempt {
    let mut other = words.to_vec();
    other[i] = Word::from(words[i].value() + Fq::ONE);
    let drawn = assertion.equation(&other, &terms(&other)).draw();
    let sum = |j: usize, value: Fq| {
        let mut words = other.clone();
        words[j] = Word::from(value);
        // The transcript has no say in it, and costs most.
        let (transcript, relations) = (Transcript::new(1), assertion.relations(&terms(&words)));
        let equation = Equation { transcript, relations, last: None, weight: Weight::default() };
        class(&equation.left(&drawn))
    };
    let start = random.below(words.len());
    let solved =
        (0..words.len()).map(|j| (start + j) % words.len()).filter(|j| *j != i).find_map(|j| {
            let value = other[j].value();
            let [zero, one, two] = [0u8, 1, 2].map(|t| sum(j, value + Fq::from(t)));
            let slope = one - zero;
            let is_linear = two - one == slope;
            Some((j, value - zero * slope.inverse().filter(|_| is_linear)?))
        });
    let (j, value) = solved.expect("some word stands in its relations once");
    other[j] = Word::from(value);
    if assertion.holds(&other) {
        return alter(assertion, words, Kind::Honest, random);
    }
    opened(assertion, &other, &terms(&other)).stale(Kind::Stale, &drawn)
}

/// What a polynomial is at 2^32, mod p.
pub(crate) fn class(polynomial: &Polynomial) -> Fq {
    let value = polynomial.at(&BigInt::from(1u64 << 32));
    let magnitude = Fq::from(value.magnitude().clone());
    if value < BigInt::ZERO { -magnitude } else { magnitude }
}

/// `g1-points-2`.
pub(crate) struct Points;

impl Source for Points {
    fn inputs(&self) -> &[&'static str] {
        &["word", "k", "c", "y"]
    }

    fn attempt(&self, kind: Kind, random: &mut Random) -> Attempt {
        let [one, two] = [0; 2]
            .map(|_| if random.below(16) == 0 { G1Affine::identity() } else { g1(random.fr()) });
        let honest = [G1Points::words(&one), G1Points::words(&two)];
        if kind != Kind::Own {
            return alter(&G1Points, &honest.concat(), kind, random);
        }
        // Pairs with their squares, points or not.
        let [u, v] = [honest[0][0].value(), honest[0][1].value()];
        let [u, v] = match random.below(8) {
            0 => [-u, v],
            1 => [u, -v],
            2 => [v, u],
            3 => [honest[1][0].value(), v],
            4 => [Fq::ZERO, v],
            5 => [u, Fq::ZERO],
            6 => [random.fq(), random.fq()],
            _ => [-u, -v],
        };
        let words = [G1Points::words_of(u, v), honest[1]].concat();
        opened(&G1Points, &words, &terms(&words)).plain(kind, G1Points.holds(&words))
    }
}

/// `g1-points-2` by an attacker who knows that the transcript leaves out word 2, U^2 of the first
/// point.
pub(crate) struct Unbound;

impl Assertion for Unbound {
    const TAG: u64 = G1Points::TAG;

    fn relations<T: Ring>(&self, words: &[T]) -> Vec<T> {
        G1Points.relations(words)
    }

    fn transcript(&self, words: &[Word]) -> Transcript {
        let mut elements = Word::elements(words);
        elements[2] = Fr::ZERO;
        let mut transcript = Transcript::new(Self::TAG);
        transcript.absorb(&elements);
        transcript
    }
}

impl Source for Unbound {
    fn inputs(&self) -> &[&'static str] {
        Points.inputs()
    }

    fn attempt(&self, kind: Kind, random: &mut Random) -> Attempt {
        let words = [0; 2].map(|_| G1Points::words(&g1(random.fr()))).concat();
        alter(self, &words, if kind == Kind::Own { Kind::Stale } else { kind }, random)
    }
}

/// `twist-lines-2` and `twist-lines`.
pub(crate) struct Lines(pub(crate) TwistLines);

impl Source for Lines {
    fn inputs(&self) -> &[&'static str] {
        &["word", "k", "c", "y"]
    }

    fn attempt(&self, kind: Kind, random: &mut Random) -> Attempt {
        let assertion = &self.0;
        let point = g2(random.fr());
        let b = [point.x, point.y];
        if kind != Kind::Own {
            return alter(assertion, &assertion.words(&point).unwrap(), kind, random);
        }
        let lines = |b: [Fq2; 2]| assertion.lines(b, |_, slope| slope);
        let honest = lines(b).unwrap();
        let by = Fq2::new(random.fq(), random.fq());
        let bent = random.below(assertion.count());
        let words = match random.below(6) {
            // A line through its first point alone, and the loop on from where it leads.
            0 | 1 => assertion
                .lines(b, |line, slope| if line == bent { slope + by } else { slope })
                .map(|lines| assertion.words_of(b, &lines)),
            // A point of another twist.
            2 => {
                lines([b[0], b[1] + by]).map(|lines| assertion.words_of([b[0], b[1] + by], &lines))
            }
            3 => Some(assertion.words_of([b[0], -b[1]], &honest)),
            4 => lines([g2(random.fr()).x, b[1]]).map(|lines| assertion.words_of(b, &lines)),
            // Of the twist, and not of the subgroup, which the whole loop alone looks at.
            _ => (0..64)
                .find_map(|_| {
                    G2Affine::get_point_from_x_unchecked(Fq2::new(random.fq(), random.fq()), false)
                })
                .and_then(|point| assertion.words(&point)),
        };
        let words = words.expect("no chord is vertical, but for one in 2^250");
        opened(assertion, &words, &terms(&words)).plain(kind, assertion.holds(&words))
    }
}

/// `comb-2` and `comb`, under one key.
pub(crate) struct Sums {
    columns: usize,
    key: Vec<Word>,
}

impl Sums {
    pub(crate) fn new(columns: usize) -> Sums {
        let ic = [31u64, 1_000_003]
            .map(|k| (G1Affine::generator() * Fr::from(k).inverse().unwrap()).into_affine());
        Sums { columns, key: Comb::key(columns, ic).unwrap() }
    }

    fn digest(&self) -> Fr {
        let mut transcript = Transcript::new(Comb::TAG);
        transcript.absorb(&self.key.iter().flat_map(Word::limbs).map(Fr::from).collect::<Vec<_>>());
        transcript.squeeze(1)[0]
    }

    /// Some h, and the digits of any number that is it mod r.
    fn honest(&self, random: &mut Random) -> Comb {
        let mut number =
            BigUint::from_slice(&[0; 8].map(|_| random.below(1 << 32) as u32)) | BigUint::from(1u8);
        number &= (BigUint::from(1u8) << (8 * self.columns)) - 1u8;
        Comb::new(self.columns, &self.key, &number, random.below(2) == 0).unwrap()
    }
}

impl Source for Sums {
    fn inputs(&self) -> &[&'static str] {
        &["h", "bit", "key", "word", "k", "c", "y"]
    }

    fn attempt(&self, kind: Kind, random: &mut Random) -> Attempt {
        let honest = self.honest(random);
        let words = honest.words().expect("no sum is of equal or opposite points");
        let attempt = match kind {
            // It absorbs more than its words.
            Kind::WideWord => alter(&honest, &words, Kind::WordLimbs, random),
            Kind::Own => self.own(honest, &words, random),
            _ => alter(&honest, &words, kind, random),
        };
        Attempt { output: Some(self.digest()), ..attempt }
    }
}

impl Sums {
    fn own(&self, honest: Comb, words: &[Word], random: &mut Random) -> Attempt {
        let plain = |assertion: &Comb, words: &[Word], is_true: bool| {
            opened(assertion, words, &terms(words))
                .plain(Kind::Own, is_true && assertion.holds(words))
        };
        let mut other = honest.clone();
        let bit = random.below(other.bits.len());
        match random.below(5) {
            // Digits of another number, with its sums.
            0 => {
                other.bits[bit] ^= 1;
                plain(&other, &other.words().unwrap(), false)
            }
            1 => {
                let any = random.fr();
                other.h += random.of(&[Fr::from(1u8), Fr::from(2u8), -Fr::from(2u8), any]);
                plain(&other, words, false)
            }
            // 0, 1 -> 2, 0: the same number and pack, and the sums of what the tables have outside
            // their entries.
            2 => {
                let Some(at) = other.bits.windows(2).position(|pair| pair == [0, 1]) else {
                    return plain(&honest, words, true);
                };
                other.bits[at] = 2;
                other.bits[at + 1] = 0;
                plain(&other, &other.words().unwrap(), false)
            }
            // The slope of another line, and the sums on from where it leads.
            3 => {
                let slopes = (0..self.columns)
                    .flat_map(|i| [8 * i, 8 * i + 2, 8 * i + 5])
                    .chain([8 * self.columns]);
                let at = random.of(&slopes.collect::<Vec<_>>());
                let by = random.fq();
                let bent =
                    honest.words_from(|i, slope| if i == at { Some(slope? + by) } else { slope });
                plain(&honest, &bent.unwrap(), true)
            }
            // Another key, and its sums: the digest is another one.
            _ => {
                let at = random.below(34);
                other.key[at] = near(&other.key[at], random);
                let sums = other.words();
                plain(&other, sums.as_deref().unwrap_or(words), false)
            }
        }
    }
}
