//! Computes all inputs of `verifier.circom`, the circuit that verifies a Groth16 proof (A, B, C)
//! for a public input h.
//!
//! The prover does the verification itself, and passes the intermediate results to the circuit as
//! [`Word`]s.
//!
//! With the verifying key (alpha, beta, gamma, delta, IC0, IC1), a verification has these parts:
//!
//! 1. The [`Comb`] computes vk_x = IC0 + h IC1.
//! 2. The [Miller loops](super::miller) run for (-A, B), (vk_x, gamma), (C, delta) and (alpha,
//!    beta). Their product is f, an element of the field Fp12, written as a polynomial in w.
//! 3. Instead of the pairing's final exponentiation, the prover supplies a [root](super::residue)
//!    c, its inverse c', and i in {0, 1, 2} such that `c^e = f w^(2i)`.
//! 4. The polynomial identities of the loops are combined with random factors rho. The prover
//!    supplies the quotient Q of that combination by Fp12's modulus, and the circuit checks it at a
//!    random point z.
//! 5. The closing [`Equation`] checks a random combination of all [relations](super::Assertion) at
//!    once.
//!
//! The random values come from a [`Transcript`], which absorbs the words in four sections:
//!
//! | section | contents | drawn afterwards |
//! | --- | --- | --- |
//! | key | T = Miller(alpha, beta), the lines of delta, and the comb's tables | nothing |
//! | points | the proof's points, B's lines, the comb's sums, c, c', and the Miller loop's values | factors rho |
//! | quotient | the quotient Q of the Miller loop's polynomial identities | a point z |
//! | values | the intermediate values at z | the closing equation's multipliers |

use super::closing::multipliers;
use super::miller::{self, Constants, Identities, Lines, Terms};
use super::residue::{self, residue, residue_of_few};
use super::{
    Assertion as _, Comb, Equation, G1Points, Polynomial, Ring, Transcript, TwistLines, Weight,
    Word, fp12,
};
use crate::Inputs;
use ark_bn254::{Bn254, Fq, Fq2, Fq12, Fr, G1Affine, G2Affine};
use ark_ec::AffineRepr as _;
use ark_ff::{AdditiveGroup as _, BigInt as Limbs, Field as _, PrimeField as _};
use ark_groth16::{Proof, VerifyingKey};
use num_bigint::BigInt;
use smt_types::crypto::Field;

const TAG: u64 = 4;

/// The parameters of the template `Verifier`: the steps of its Miller loop and the columns of its
/// comb.
#[derive(Clone, Debug)]
pub struct Shape {
    lines: TwistLines,
    columns: usize,
}

impl Shape {
    /// Returns the shape of a real verification, with the full Miller loop and 32 columns.
    #[must_use]
    pub fn whole() -> Shape {
        Shape { lines: TwistLines::whole(), columns: 32 }
    }

    /// Returns a small shape for tests. It has a short Miller loop over `digits`, which must end in
    /// 0, and a comb with few columns. A circuit of this shape does not really verify a proof,
    /// because it can be satisfied for any points B and C.
    #[must_use]
    pub fn few(digits: &[i8], columns: usize) -> Shape {
        Shape { lines: TwistLines::steps(digits), columns }
    }

    /// Returns the index of the first word of c in the section of points. It follows the comb's
    /// words, of which there are 8 per column and 5 at the end.
    #[must_use]
    pub fn roots(&self) -> usize {
        self.comb_start() + 8 * self.columns + 5
    }

    /// Returns the index of the comb's first word in the section of points. Before it come 4 words
    /// each for A and C, 12 for B, and 6 for each of B's lines. A full loop omits the last 2 words.
    fn comb_start(&self) -> usize {
        20 + 6 * self.lines.count() - if self.lines.is_whole() { 2 } else { 0 }
    }

    /// Returns the slope and the intercept of each line in the Miller loop of `point`, or `None`
    /// for the point at infinity.
    fn lines_of(&self, point: &G2Affine) -> Option<Lines> {
        let lines = self.lines.lines([point.x()?, point.y()?], |_, slope| slope)?;
        Some(lines.iter().map(|line| [line.slope, line.intercept]).collect())
    }

    /// Computes the words of a verifying key: 12 for T, 4 for each line of delta, and 34 for the
    /// comb's precomputed points. Returns `None` unless the key is for one public input. Also
    /// returns `None` if alpha, beta, delta or one of the comb's points is infinity.
    #[must_use]
    pub fn key(&self, key: &VerifyingKey<Bn254>) -> Option<Vec<Word>> {
        let [zero, one] = key.gamma_abc_g1[..] else { return None };
        if key.alpha_g1.is_zero() {
            return None;
        }
        let beta = self.lines_of(&key.beta_g2)?;
        // With c = c' = 1, this is the plain Miller loop.
        let (_, t) = miller::values(&self.lines, &[(uv(&key.alpha_g1), &beta)], [Fq12::ONE; 2]);
        let mut out = fp12::coefficients(&t).map(Word::from).to_vec();
        let delta = self.lines_of(&key.delta_g2)?;
        out.extend(delta.iter().flatten().flat_map(|part| [part.c0, part.c1]).map(Word::from));
        out.extend(Comb::key(self.columns, [zero, one])?);
        Some(out)
    }
}

/// Hashes a verifying key's words, as the circuit does.
#[must_use]
pub fn key_hash(words: &[Word]) -> Fr {
    key_section(words).squeeze(1)[0]
}

fn key_section(words: &[Word]) -> Transcript {
    let mut transcript = Transcript::new(TAG);
    transcript.absorb(&words.iter().flat_map(Word::limbs).map(Fr::from).collect::<Vec<_>>());
    transcript
}

/// Converts a point (x, y) to (U, V) = (-x / y, 1 / y), the form at which lines are evaluated.
fn uv(point: &G1Affine) -> [Fq; 2] {
    let [u, v, ..] = G1Points::words(point).map(|word| word.value());
    [u, v]
}

/// The transcript sections whose words the prover supplies as hints.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Section {
    /// The proof's points, B's lines, the comb's sums, c, c', and the values of the Miller loop.
    Points,
    /// The coefficients of the quotient Q.
    Quotient,
    /// The intermediate values at the random point z.
    Values,
}

/// The inputs of the template `Verifier` for one proof, as far as they are known before any
/// challenge is drawn.
#[derive(Clone, Debug)]
pub struct Verification {
    shape: Shape,
    key: Vec<Word>,
    /// The public input and its digits.
    pub comb: Comb,
    /// Whether there is no proof to verify, as in the base case of the recursion.
    pub base: bool,
    /// The flags for i = 1 and for i = 2 in c^e = f w^(2i). Each is 0 or 1.
    pub factor: [i64; 2],
    /// The words of the section of points.
    pub words: Vec<Word>,
}

impl Verification {
    /// Prepares the verification of `proof` for the public input `h`, under the key whose words are
    /// `key`. Returns `None` if the proof does not verify, or if B or vk_x is infinity, which the
    /// circuit cannot represent.
    #[must_use]
    pub fn new(shape: &Shape, key: &[Word], proof: &Proof<Bn254>, h: Fr) -> Option<Verification> {
        Verification::make(shape, key, proof, h, |f| {
            residue(f).map(|(c, factor)| (c, factor, false))
        })
    }

    /// Prepares a verification for a test with a shape from `Shape::few`. The proof need not be
    /// valid, because with the short loop's exponent every product f has a root c.
    ///
    /// `factor` holds the flags for i. A test may pass flags other than 0 or 1, and c is then
    /// computed to match them.
    #[must_use]
    pub fn of_few(
        shape: &Shape,
        key: &[Word],
        proof: &Proof<Bn254>,
        h: Fr,
        factor: [i64; 2],
    ) -> Option<Verification> {
        // The short loop runs over this number, whose binary digits follow an implied leading 1.
        let number = shape.lines.digits().iter().fold(1, |sum, digit| 2 * sum + i64::from(*digit));
        let root = |f| residue_of_few(f * residue::factor(factor), u64::try_from(number).ok()?);
        Verification::make(shape, key, proof, h, |f| Some((root(f)?, factor, false)))
    }

    /// Prepares the verification of a valid proof, but multiplies c by `by`. For tests.
    #[must_use]
    pub fn with_root(
        shape: &Shape,
        key: &[Word],
        proof: &Proof<Bn254>,
        h: Fr,
        by: Fq12,
    ) -> Option<Verification> {
        Verification::make(shape, key, proof, h, |f| {
            residue(f).map(|(c, factor)| (c * by, factor, false))
        })
    }

    /// Prepares the verification of an invalid proof with c = 1, which is as close to a witness as
    /// an attacker can get. For tests.
    #[must_use]
    pub fn of_invalid(
        shape: &Shape,
        key: &[Word],
        proof: &Proof<Bn254>,
        h: Fr,
    ) -> Option<Verification> {
        Verification::make(shape, key, proof, h, |_| Some((Fq12::ONE, [0; 2], false)))
    }

    /// Prepares the inputs for the case that there is no proof to verify, as in a triangle's first
    /// `Step`. The groups' generators stand in for the proof, and the circuit uses h = 0.
    #[must_use]
    pub fn none(shape: &Shape, key: &[Word]) -> Option<Verification> {
        let proof =
            Proof { a: G1Affine::generator(), b: G2Affine::generator(), c: G1Affine::generator() };
        Verification::make(shape, key, &proof, Fr::ZERO, |_| Some((Fq12::ONE, [0; 2], true)))
    }

    /// Computes the section of points. `root` receives the product f of the Miller loops, and
    /// returns c, the flags for i, and whether there is no proof.
    fn make(
        shape: &Shape,
        key: &[Word],
        proof: &Proof<Bn254>,
        h: Fr,
        root: impl Fn(Fq12) -> Option<(Fq12, [i64; 2], bool)>,
    ) -> Option<Verification> {
        // The key's last 34 words are the comb's points. The comb's hints end with V and U of vk_x.
        let comb = Comb::fitting(shape.columns, &key[key.len() - 34..], h)?;
        let sums = comb.words()?;
        let [v, u] = [sums[sums.len() - 2].value(), sums[sums.len() - 1].value()];
        let b = shape.lines_of(&proof.b)?;
        let gamma = shape.lines_of(&G2Affine::generator())?;
        let pair = |words: &[Word]| Fq2::new(words[0].value(), words[1].value());
        let delta: Lines =
            key[12..key.len() - 34].chunks(4).map(|line| [pair(line), pair(&line[2..])]).collect();
        let pairs = [(uv(&-proof.a), &b), ([u, v], &gamma), (uv(&proof.c), &delta)];

        // Run the loops twice: first to get f and derive c from it, and then with c multiplied in,
        // which gives the intermediate values that the circuit checks.
        let (_, product) = miller::values(&shape.lines, &pairs, [Fq12::ONE; 2]);
        let t: [Fq; 12] = std::array::from_fn(|k| key[k].value());
        let (c, factor, base) = root(product * fp12::element(&t))?;
        let inverse = c.inverse()?;
        let (values, _) = miller::values(&shape.lines, &pairs, [c, inverse]);
        let mut words = [G1Points::words(&-proof.a), G1Points::words(&proof.c)].concat();
        words.extend(shape.lines.words(&proof.b)?);
        words.extend(sums);
        words.extend(
            [c, inverse].iter().chain(&values).flat_map(fp12::coefficients).map(Word::from),
        );
        Some(Verification { shape: shape.clone(), key: key.to_vec(), comb, base, factor, words })
    }

    /// Splits the section of points (`words`) and the key into the named parts from which the
    /// identities are built. `quotient` holds the coefficients of Q.
    fn terms<T: Ring>(&self, words: &[T], quotient: &[T]) -> Terms<T> {
        let roots = self.shape.roots();
        let point = |u: usize, v: usize| [words[u].clone(), words[v].clone()];
        Terms {
            base: self.base,
            factor: self.factor,
            // These are U and V of -A, of vk_x (the comb's last two words) and of C.
            points: [point(0, 1), point(roots - 1, roots - 2), point(4, 5)],
            // Of each line's six words, the first four are its slope and its intercept.
            lines: words[20..]
                .chunks(6)
                .take(self.shape.lines.count())
                .flat_map(|line| line[..4].to_vec())
                .collect(),
            key: self.key[..self.key.len() - 34].iter().map(T::word).collect(),
            roots: [words[roots..roots + 12].to_vec(), words[roots + 12..roots + 24].to_vec()],
            committed: words[roots + 24..].to_vec(),
            quotient: quotient.to_vec(),
        }
    }

    /// Returns all relations in the circuit's order, and the identities evaluated at `z`.
    ///
    /// `words`, `quotient` and `values` are the three sections of hints. The relations check A and
    /// C, then B and its lines, then the comb, and finally that each of `values` equals the formula
    /// that defines it. If `values` is empty, as when only weights are computed, `z` stands in for
    /// each value.
    fn relations<T: Ring>(
        &self,
        constants: &Constants,
        words: &[T],
        quotient: &[T],
        z: &T,
        values: &[T],
    ) -> (Vec<T>, Identities<T>) {
        let (lines, sums) = (&self.shape.lines, self.shape.comb_start());
        let mut out = G1Points.relations(&words[..8]);
        out.extend(lines.relations(&words[8..sums]));
        out.extend(self.comb.relations(&words[sums..]));
        let mut next = values.iter();
        let identities =
            self.terms(words, quotient).identities(lines, constants, z, &mut |definition| {
                let value = next.next().unwrap_or(z).clone();
                out.push(definition - value.clone());
                value
            });
        (out, identities)
    }

    /// Returns the total weight of all relations and identities.
    #[must_use]
    pub fn weight(&self) -> Weight {
        self.weight_of(&Constants::new(&self.shape.lines))
    }

    /// Computes the total weight by evaluating all formulas with the weight of one word in place of
    /// each word. The flags are set to their worst case, so that the result holds for any proof.
    fn weight_of(&self, constants: &Constants) -> Weight {
        let all = |count: usize| vec![Weight([0, 1, 0, 0]); count];
        let worst_case = Verification { base: false, factor: [1; 2], ..self.clone() };
        let quotient = all(self.shape.lines.quotient_words());
        let (relations, identities) = worst_case.relations(
            constants,
            &all(self.words.len()),
            &quotient,
            &Weight([0, 1, 0, 0]),
            &[],
        );
        // For the lines of B, use the weight that `TwistLines` reports instead of adding up their
        // relations. The circuit counts the first tangent like all others, although it has no
        // previous line, and this result must match the circuit's.
        let exact = self.shape.lines.relations(&all(self.words.len())).len();
        // The first six relations check A and C, and the next `exact` are those of B and its lines.
        let others =
            relations[..6].iter().chain(&relations[6 + exact..]).chain(&identities.list).copied();
        others.fold(self.shape.lines.weight(0) + identities.multiple, |sum, weight| sum + weight)
    }

    /// Returns all inputs of the circuit, as an honest prover computes them.
    #[must_use]
    pub fn inputs(&self) -> Inputs {
        self.altered(|_, _, word| word).0
    }

    /// Returns the circuit's inputs with the changes that `attacker` makes, and whether all
    /// relations still hold. Tests use this to try attacks.
    pub fn altered(&self, attacker: impl Attacker) -> (Inputs, bool) {
        let (inputs, equation) = self.equation(attacker);
        match equation.close() {
            Ok(closing) => (closing.after(inputs), true),
            Err(open) => (open.nearest.after(inputs), false),
        }
    }

    /// Runs the transcript through all sections. Returns the circuit's inputs without the hints of
    /// the closing equation, and that equation.
    pub fn equation(&self, mut attacker: impl Attacker) -> (Inputs, Equation) {
        let lines = &self.shape.lines;
        let constants = Constants::new(lines);
        let mut transcript = key_section(&self.key);
        let words: Vec<Word> = self
            .words
            .iter()
            .enumerate()
            .map(|(i, word)| attacker.word(Section::Points, i, *word))
            .collect();
        // Absorb the section of points and the digits of h, both packed into field elements, and
        // then h and the flags.
        let mut section = Word::elements(&words);
        section.extend(self.comb.packs());
        let flags = i64::from(self.base) + 2 * self.factor[0] + 4 * self.factor[1];
        section.extend([self.comb.h, Fr::from(flags)]);
        transcript.absorb(&section);

        // Draw rho and compute Q. There is one identity for every two steps of the Miller loop, one
        // for c^e = f w^(2i), and one for c c' = 1.
        let count = lines.digits().len().div_ceil(2) + 2;
        let mut draw =
            |transcript: &mut Transcript, count: usize, section: Section| -> Vec<Limbs<4>> {
                let elements = transcript.squeeze(count).into_iter().enumerate();
                elements
                    .map(|(i, element)| attacker.challenge(section, i, element.into_bigint()))
                    .collect()
            };
        // Each drawn number yields two factors. A factor is a polynomial over limbs, whose value at
        // 2^32 is the number that it stands for.
        let rho = multipliers(&draw(&mut transcript, count.div_ceil(2), Section::Points), count);
        let numbers: Vec<Fq> =
            rho.iter().map(|rho| number(&rho.at(&BigInt::from(1u64 << 32)))).collect();
        let at: Vec<Fq> = words.iter().map(Word::value).collect();
        let (quotient, _) = miller::quotient(&self.terms(&at, &[]), lines, &constants, &numbers);
        let quotient: Vec<Word> = quotient
            .into_iter()
            .enumerate()
            .map(|(i, q)| attacker.word(Section::Quotient, i, q.into()))
            .collect();
        transcript.absorb(&Word::elements(&quotient));

        // Draw z, and record each intermediate value at z as a hint.
        let z = transcript.squeeze(1)[0].into_bigint();
        let z = random_word(attacker.challenge(Section::Quotient, 0, z));
        let mut values: Vec<Word> = Vec::new();
        let quotient_at: Vec<Fq> = quotient.iter().map(Word::value).collect();
        self.terms(&at, &quotient_at).identities(
            lines,
            &constants,
            &z.value(),
            &mut |definition| {
                let word = attacker.word(Section::Values, values.len(), definition.into());
                values.push(word);
                word.value()
            },
        );
        transcript.absorb(&Word::elements(&values));

        // Build the closing equation, in which each word is a polynomial over its limbs.
        let mut terms = |words: &[Word], section: Section| {
            let mut terms: Vec<Polynomial> = words.iter().map(Polynomial::word).collect();
            attacker.limbs(section, &mut terms);
            terms
        };
        let [points, quotients, at_z] =
            [(&words, Section::Points), (&quotient, Section::Quotient), (&values, Section::Values)]
                .map(|(words, section)| terms(words, section));
        let (relations, identities) =
            self.relations(&constants, &points, &quotients, &Polynomial::word(&z), &at_z);
        // The last relation states that the combined identities equal `multiple`, which is Q times
        // Fp12's modulus at z.
        let weighted = identities.list.into_iter().zip(rho).map(|(identity, rho)| rho * identity);
        let last =
            weighted.fold(Polynomial::default() - identities.multiple, |sum, term| sum + term);
        let weight = self.weight_of(&constants);

        let limbs =
            |words: &[Word]| words.iter().flat_map(Word::limbs).map(Field::from_u64).collect();
        let inputs = Inputs(vec![
            ("factor", self.factor.map(|flag| Field::from_ark(&Fr::from(flag))).to_vec()),
            ("bit", self.comb.bits.iter().map(|bit| Field::from_u64(u64::from(*bit))).collect()),
            ("vk", limbs(&self.key)),
            ("word", limbs(&words)),
            ("quotient", limbs(&quotient)),
            ("value", limbs(&values)),
        ]);
        (inputs, Equation { transcript, relations, last: Some(last), weight })
    }
}

/// The ways in which a test can deviate from an honest prover. Everything after a changed value is
/// computed from that value.
pub trait Attacker {
    /// Returns the word to use at an index of a section, instead of `honest`.
    fn word(&mut self, _section: Section, _place: usize, honest: Word) -> Word {
        honest
    }

    /// Changes the limbs of a section's words, given as polynomial coefficients, so that they
    /// differ from what the transcript has absorbed.
    fn limbs(&mut self, _section: Section, _honest: &mut [Polynomial]) {}

    /// Returns the number to use for a challenge that is drawn after a section, instead of
    /// `honest`.
    fn challenge(&mut self, _section: Section, _place: usize, honest: Limbs<4>) -> Limbs<4> {
        honest
    }
}

impl<F: FnMut(Section, usize, Word) -> Word> Attacker for F {
    fn word(&mut self, section: Section, index: usize, honest: Word) -> Word {
        self(section, index, honest)
    }
}

/// Reduces a non-negative integer mod p.
fn number(value: &BigInt) -> Fq {
    Fq::from(value.magnitude().clone())
}

/// Returns the lowest 240 bits of `number` as a word. This is how the circuit derives the point z
/// from the transcript's output.
fn random_word(number: Limbs<4>) -> Word {
    let mut limbs = number.0;
    limbs[3] &= (1 << 48) - 1;
    Word::new(limbs).unwrap_or_else(|| unreachable!("240 bits"))
}
