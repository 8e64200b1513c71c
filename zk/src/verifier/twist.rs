//! Computes the inputs with which a circuit checks the point B of a Groth16 proof, and the lines
//! that the pairing derives from B.
//!
//! B must be in the group G2. This group lies on the twist, a curve whose coordinates are in the
//! field Fp2. The map psi is the Frobenius map on the twist.
//!
//! The pairing's Miller loop multiplies B by a constant, the loop count, by doubling and adding.
//! Each doubling or addition uses a line y = l x - n, with the slope l and the intercept n. The
//! loop keeps a running point T in affine coordinates:
//!
//! 1. It starts at T = B.
//! 2. For each signed digit of the loop count, it doubles T along a tangent. If the digit is not 0,
//!    it then adds ±B along a chord.
//! 3. It ends with two more chords, which add psi(B) and -psi^2(B).
//!
//! The prover supplies all lines as [`Word`]s, and the circuit only checks [relations](Assertion)
//! between them. The header of `twist.circom` has the soundness argument.

use super::{Assertion, Ring, Weight, Word};
use ark_bn254::{Config, Fq, Fq2, G2Affine};
use ark_ec::AffineRepr as _;
use ark_ec::bn::BnConfig;
use ark_ec::short_weierstrass::SWCurveConfig as _;
use ark_ff::{AdditiveGroup as _, Field as _};

/// A pair of coordinates in Fp2, which need not lie on the twist.
type Point = [Fq2; 2];

/// An element of Fp2 over a ring, the real part first.
type Pair<T> = [T; 2];

fn add<T: Ring>(a: &Pair<T>, b: &Pair<T>) -> Pair<T> {
    [a[0].clone() + b[0].clone(), a[1].clone() + b[1].clone()]
}

fn sub<T: Ring>(a: &Pair<T>, b: &Pair<T>) -> Pair<T> {
    [a[0].clone() - b[0].clone(), a[1].clone() - b[1].clone()]
}

fn mul<T: Ring>(a: &Pair<T>, b: &Pair<T>) -> Pair<T> {
    let product = |i: usize, j: usize| a[i].clone() * b[j].clone();
    [product(0, 0) - product(1, 1), product(0, 1) + product(1, 0)]
}

fn twice<T: Ring>(a: &Pair<T>) -> Pair<T> {
    a.clone().map(|part| T::small(2) * part)
}

fn constant<T: Ring>(value: Fq2) -> Pair<T> {
    [T::constant(value.c0), T::constant(value.c1)]
}

/// Returns `c` times the conjugate of `a`, which is how psi maps a coordinate.
fn image<T: Ring>(c: Fq2, a: &Pair<T>) -> Pair<T> {
    let [re, im] = constant::<T>(c);
    let term = |c: &T, i: usize| c.clone() * a[i].clone();
    [term(&re, 0) + term(&im, 1), term(&im, 0) - term(&re, 1)]
}

fn pair<T: Ring>(words: &[T], at: usize) -> Pair<T> {
    [words[at].clone(), words[at + 1].clone()]
}

/// Returns the factor by which psi^2 multiplies the x coordinate. It is an element of Fp.
fn psi2_x() -> Fq {
    let mut conjugate = Config::TWIST_MUL_BY_Q_X;
    conjugate.conjugate_in_place();
    (conjugate * Config::TWIST_MUL_BY_Q_X).c0
}

fn psi([mut x, mut y]: Point) -> Point {
    x.conjugate_in_place();
    y.conjugate_in_place();
    [x * Config::TWIST_MUL_BY_Q_X, y * Config::TWIST_MUL_BY_Q_Y]
}

/// One line of the Miller loop, with the x coordinate of the point T after that step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Line {
    /// The slope l.
    pub slope: Fq2,
    /// The intercept n = l x - y.
    pub intercept: Fq2,
    /// The x coordinate of T after this step.
    pub next: Fq2,
}

/// The assertion that the template `TwistLines(steps, digits, whole)` checks: the given lines are
/// those of B's Miller loop.
#[derive(Clone, Debug)]
pub struct TwistLines {
    /// The digits of the loop count (-1, 0 or 1), highest first and without the leading 1.
    digits: Vec<i8>,
    /// Whether this is the full loop, including the two final chords.
    whole: bool,
}

impl TwistLines {
    /// Returns the assertion for the full Miller loop.
    #[must_use]
    pub fn whole() -> TwistLines {
        let mut digits = Config::ATE_LOOP_COUNT.to_vec();
        // The library lists the digits lowest first. Drop the leading 1, which the start at T = B
        // accounts for.
        digits.pop();
        digits.reverse();
        TwistLines { digits, whole: true }
    }

    /// Returns the assertion for a shortened loop over `digits`, without the two final chords.
    /// Tests use it to keep their circuits small.
    #[must_use]
    pub fn steps(digits: &[i8]) -> TwistLines {
        TwistLines { digits: digits.to_vec(), whole: false }
    }

    /// Returns the loop's digits, highest first.
    #[must_use]
    pub fn digits(&self) -> &[i8] {
        &self.digits
    }

    /// Returns whether this is the full loop, including the two final chords.
    #[must_use]
    pub fn is_whole(&self) -> bool {
        self.whole
    }

    /// Returns the number of lines in the loop, both tangents and chords.
    #[must_use]
    pub fn count(&self) -> usize {
        self.digits.len() + self.chords()
    }

    fn chords(&self) -> usize {
        self.digits.iter().filter(|digit| **digit != 0).count() + 2 * usize::from(self.whole)
    }

    /// Returns the number of coefficients of the quotient Q in `miller.circom`, for this loop.
    ///
    /// That circuit multiplies the lines of three Miller loops as polynomials, two digits at a
    /// time. Q is the quotient of such products by Fp12's modulus, which has degree 12. So for
    /// products of degree up to d, Q has d - 11 coefficients.
    #[must_use]
    pub fn quotient_words(&self) -> usize {
        // An element of Fp12 has degree 11, and a line has degree 9. Each digit squares the
        // product. The digit 0 then adds three lines (27), and any other six lines and an element
        // (65).
        let step = |degree: usize, digit: &i8| 2 * degree + if *digit == 0 { 27 } else { 65 };
        let two = self.digits.chunks(2).map(|digits| digits.iter().fold(11, step));
        // The final product has five elements, a factor of degree 4, and six lines in a full loop.
        let end = 11 + 44 + 4 + 54 * usize::from(self.whole);
        two.chain([end]).max().unwrap_or_default() - 11
    }

    /// Computes the lines of the Miller loop of `b`, in order.
    ///
    /// `bend` receives each line's index and slope, and returns the slope to use. Tests use it to
    /// falsify a slope, from which all later lines are then computed. Returns `None` if the two
    /// points of a chord have the same x, which cannot happen for a point on the twist.
    #[must_use]
    pub fn lines(&self, b: Point, bend: impl Fn(usize, Fq2) -> Fq2) -> Option<Vec<Line>> {
        let mut lines = Vec::new();
        let mut t = b;
        // Adds `q` to T, or doubles T if `q` is `None`.
        let mut step = |q: Option<Point>| {
            let slope = match q {
                None => (t[0].square() * Fq2::from(3u8)) * t[1].double().inverse()?,
                Some(q) => (t[1] - q[1]) * (t[0] - q[0]).inverse()?,
            };
            let slope = bend(lines.len(), slope);
            let intercept = slope * t[0] - t[1];
            let next = slope.square() - t[0] - q.unwrap_or(t)[0];
            lines.push(Line { slope, intercept, next });
            t = [next, intercept - slope * next];
            Some(())
        };
        for digit in &self.digits {
            step(None)?;
            match digit {
                1 => step(Some(b))?,
                -1 => step(Some([b[0], -b[1]]))?,
                _ => {}
            }
        }
        if self.whole {
            let one = psi(b);
            let two = psi(one);
            step(Some(one))?;
            step(Some([two[0], -two[1]]))?;
        }
        Some(lines)
    }

    /// Returns the circuit's words for the point `b` and its `lines`, two for each element of Fp2.
    ///
    /// The first 12 words hold B's x, y and x^2, both coordinates of psi(B), and the x coordinate
    /// of psi^2(B). Then each line has 6 words: its slope, its intercept and the next x of T.
    #[must_use]
    pub fn words_of(&self, b: Point, lines: &[Line]) -> Vec<Word> {
        let [x, y] = b;
        let one = psi(b);
        let mut parts = vec![x, y, x.square(), one[0], one[1], x * Fq2::new(psi2_x(), Fq::ZERO)];
        parts.extend(lines.iter().flat_map(|line| [line.slope, line.intercept, line.next]));
        if self.whole {
            // Omit the last x coordinate, because the circuit uses that of psi^3(B) in its place.
            parts.pop();
        }
        parts.into_iter().flat_map(|part| [part.c0, part.c1]).map(Word::from).collect()
    }

    /// Returns the words for a point of G2 and its lines, or `None` for infinity, which has no
    /// coordinates.
    #[must_use]
    pub fn words(&self, point: &G2Affine) -> Option<Vec<Word>> {
        let (x, y) = point.xy()?;
        Some(self.words_of([x, y], &self.lines([x, y], |_, slope| slope)?))
    }

    /// Returns the weights that the circuit assumes for four groups of relations: those of the
    /// point B, of one tangent, of one chord, and the extra relations of the loop's last chord.
    #[must_use]
    pub fn weights() -> [Weight; 4] {
        let word = || Weight([0, 1, 0, 0]);
        let two = || [word(), word()];
        let line = || [two(), two(), two()];
        let sum = |list: Vec<Weight>| {
            list.into_iter().fold(Weight::default(), |sum, weight| sum + weight)
        };
        let last = end(&[two(), two()], &line());
        [
            sum(point(&vec![word(); 12])),
            sum(tangent(&line(), &[two(), two()], &two())),
            sum(chord(&line(), &[two(), two()], &two(), &[two(), two()])),
            sum(last.1) + sum(last.0.to_vec()),
        ]
    }
}

/// Returns the relations of the template `TwistPoint`. They check that B is on the twist, and that
/// the words for its images under psi and psi^2 are right.
fn point<T: Ring>(words: &[T]) -> Vec<T> {
    let [x, y, xx] = [0, 2, 4].map(|at| pair(words, at));
    let b = constant(ark_bn254::g2::Config::COEFF_B);
    let second = [0, 1].map(|i| T::constant(psi2_x()) * words[i].clone() - words[10 + i].clone());
    [
        sub(&mul(&x, &x), &xx),
        sub(&sub(&mul(&y, &y), &mul(&xx, &x)), &b),
        sub(&image(Config::TWIST_MUL_BY_Q_X, &x), &pair(words, 6)),
        sub(&image(Config::TWIST_MUL_BY_Q_Y, &y), &pair(words, 8)),
        second,
    ]
    .concat()
}

/// Returns the relations of the template `Tangent`, which doubles T. They check the next x, that
/// the line goes through T, and that it has the tangent's slope.
///
/// `line` holds l, n and the next x. `before` holds l and n of the previous line, and `x` is the x
/// coordinate of T.
fn tangent<T: Ring>(line: &[Pair<T>; 3], before: &[Pair<T>; 2], x: &Pair<T>) -> Vec<T> {
    let [l, n, next] = line;
    [
        sub(&sub(&mul(l, l), &twice(x)), next),
        passes_through(l, n, before, x),
        sub(&mul(&add(&twice(next), x), x), &twice(&mul(n, l))),
    ]
    .concat()
}

/// Returns the relations of the template `Chord`, which adds the point `q` to T. They check the
/// next x, and that the line goes through both T and `q`. The other arguments are as for `tangent`.
fn chord<T: Ring>(
    line: &[Pair<T>; 3],
    before: &[Pair<T>; 2],
    x: &Pair<T>,
    q: &[Pair<T>; 2],
) -> Vec<T> {
    let [l, n, next] = line;
    [
        sub(&sub(&sub(&mul(l, l), x), &q[0]), next),
        passes_through(l, n, before, x),
        sub(&sub(&mul(l, &q[0]), n), &q[1]),
    ]
    .concat()
}

/// Returns the relation that the line (l, n) goes through T, whose x coordinate is `x`.
///
/// T's y coordinate is not passed to the circuit. It equals n' - l' x, where (l', n') is the
/// previous line, `before`.
fn passes_through<T: Ring>(
    l: &Pair<T>,
    n: &Pair<T>,
    before: &[Pair<T>; 2],
    x: &Pair<T>,
) -> Pair<T> {
    sub(&sub(&mul(&add(l, &before[0]), x), n), &before[1])
}

/// Returns the x coordinate of psi^3(B), and the relations of the template `TwistEnd`. They check
/// that the loop ends at -psi^3(B), which proves that B is in G2. `b` holds B's coordinates.
fn end<T: Ring>(b: &[Pair<T>; 2], line: &[Pair<T>; 3]) -> (Pair<T>, Vec<T>) {
    let x = image(Config::TWIST_MUL_BY_Q_X * Fq2::new(psi2_x(), Fq::ZERO), &b[0]);
    let y = image(-Config::TWIST_MUL_BY_Q_Y, &b[1]);
    let relations = sub(&sub(&mul(&line[0], &x), &line[1]), &y);
    (x, relations.to_vec())
}

impl Assertion for TwistLines {
    const TAG: u64 = 2;

    /// Returns the relations for B and then for each line, in the circuit's order. `words` has the
    /// layout that `words_of` describes.
    fn relations<T: Ring>(&self, words: &[T]) -> Vec<T> {
        let b = [pair(words, 0), pair(words, 2)];
        let zero = || [T::small(0), T::small(0)];
        let mut out = point(words);
        // There is no previous line yet. The stand-in (0, y) gives T the y coordinate of B.
        let mut before = [zero(), b[1].clone()];
        let mut x = b[0].clone();
        let mut at = 12;
        let mut next_line = |last: Option<Pair<T>>| {
            let next = last.unwrap_or_else(|| pair(words, at + 4));
            let line = [pair(words, at), pair(words, at + 2), next];
            at += 6;
            line
        };
        let mut add_relations = |line: &[Pair<T>; 3], q: Option<[Pair<T>; 2]>| {
            out.extend(match q {
                None => tangent(line, &before, &x),
                Some(q) => chord(line, &before, &x, &q),
            });
            before = [line[0].clone(), line[1].clone()];
            x = line[2].clone();
        };
        for digit in &self.digits {
            add_relations(&next_line(None), None);
            if *digit != 0 {
                let y = b[1].clone().map(|part| T::small(i64::from(*digit)) * part);
                add_relations(&next_line(None), Some([b[0].clone(), y]));
            }
        }
        if self.whole {
            add_relations(&next_line(None), Some([pair(words, 6), pair(words, 8)]));
            // Only the x coordinate of psi^3(B) is needed here, so any line will do.
            let (third, _) = end(&b, &[zero(), zero(), zero()]);
            let line = next_line(Some(third));
            add_relations(&line, Some([pair(words, 10), b[1].clone()]));
            out.extend(end(&b, &line).1);
        }
        out
    }

    /// Returns the total weight of all relations, as the circuit counts it.
    fn weight(&self, _: usize) -> Weight {
        // The first tangent has no previous line, so its real weight is lower. The circuit gives
        // all tangents the same weight, and this count must match the circuit's.
        let [point, tangent, chord, end] = TwistLines::weights();
        let times = |weight: Weight, count: usize| weight * Weight([count as u64, 0, 0, 0]);
        point
            + times(tangent, self.digits.len())
            + times(chord, self.chords())
            + times(end, usize::from(self.whole))
    }
}
