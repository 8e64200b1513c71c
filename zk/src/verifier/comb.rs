//! Computes vk_x = IC0 + h IC1 for the circuit that verifies a Groth16 proof. IC0 and IC1 are curve
//! points of the verifying key, and h is the public input.
//!
//! The prover supplies the slope and the result of every point addition as [`Word`]s, and the
//! circuit only checks [relations](Assertion) between them.
//!
//! The multiplication by h uses the comb method:
//!
//! 1. h is made odd, and written in binary with the digits +1 and -1 instead of 1 and 0.
//! 2. The digits are cut into 8 rows, called teeth, of `columns` digits each.
//! 3. Two tables hold precomputed multiples of IC1, each for four teeth. A column's four digits
//!    have 16 combinations, but half are the negatives of the others, so a table has 8 points.
//! 4. For each column, highest first, an accumulator is doubled and one entry of each table is
//!    added to it.
//!
//! The relations cannot check an addition of two equal points. To rule that out, the accumulator
//! starts at a fixed point O that is unrelated to the key. At the end, adding the last point, IC0 -
//! 2^columns O, removes O again. The result (x, y) is given as (U, V) = (-x / y, 1 / y), the form
//! that the pairing needs. The header of `comb.circom` has the soundness argument.

use super::relation::inputs;
use super::{Assertion, Closing, Ring, Transcript, Weight, Word};
use crate::Inputs;
use ark_bn254::{Fq, Fr, G1Affine, G1Projective};
use ark_ec::{AffineRepr as _, CurveGroup as _};
use ark_ff::{AdditiveGroup as _, BigInteger as _, Field as _, PrimeField as _};
use num_bigint::BigUint;
use sha2::{Digest as _, Sha256};
use smt_types::crypto::Field;

/// The public string from whose hash the starting point O is derived.
const ORIGIN: &[u8] = b"smt-node groth16 verifier comb origin ";

/// The assertion that the template `Comb(columns)` checks, for one key and one public input.
#[derive(Clone, Debug)]
pub struct Comb {
    columns: usize,
    /// The public input.
    pub h: Fr,
    /// The digits of h, lowest first, with 1 for +1 and 0 for -1. Only tests of attacks use other
    /// values.
    pub bits: Vec<u8>,
    /// The key's words: 32 for the two tables, and 2 for the last point.
    pub key: Vec<Word>,
}

/// Returns the accumulator's starting point O, whose discrete logarithm nobody knows to any base.
///
/// Its x is the SHA-256 hash of a public string and a one-byte counter, read as a big-endian number
/// mod p. The first counter that gives a point on the curve is used, with the even y.
pub fn comb_origin() -> G1Affine {
    let point = |count: u8| {
        let x = Fq::from_be_bytes_mod_order(
            &Sha256::new().chain_update(ORIGIN).chain_update([count]).finalize(),
        );
        let y = (x.square() * x + Fq::from(3u8)).sqrt()?;
        let y = if y.into_bigint().is_even() { y } else { -y };
        Some(G1Affine::new_unchecked(x, y))
    };
    (0..=u8::MAX)
        .find_map(point)
        .unwrap_or_else(|| unreachable!("half of all abscissas are points'"))
}

impl Comb {
    /// Computes the words of the two tables and the last point from `ic`, which holds IC0 and IC1.
    /// Returns `None` if one of these points is infinity, which has no coordinates.
    #[must_use]
    pub fn key(columns: usize, ic: [G1Affine; 2]) -> Option<Vec<Word>> {
        let shift =
            |point: G1Affine, by: usize| point.into_group() * Fr::from(2u8).pow([by as u64]);
        let mut points = Vec::new();
        for table in 0..2 {
            let teeth: [G1Projective; 4] =
                std::array::from_fn(|tooth| shift(ic[1], columns * (4 * table + tooth)));
            for index in 0..8 {
                let sign = |bit: usize| {
                    if index >> bit & 1 == 1 { teeth[bit + 1] } else { -teeth[bit + 1] }
                };
                points.push(sign(0) + sign(1) + sign(2) - teeth[0]);
            }
        }
        points.push(ic[0].into_group() - shift(comb_origin(), columns));
        let coordinates =
            points.into_iter().map(|point| point.into_affine().xy().map(|(x, y)| [x, y]));
        Some(
            coordinates.collect::<Option<Vec<_>>>()?.concat().into_iter().map(Word::from).collect(),
        )
    }

    /// Creates the assertion for h = `d`, or for h = -`d` if `negative`. Returns `None` unless `d`
    /// is odd and below 2^(8 columns).
    #[must_use]
    pub fn new(columns: usize, key: &[Word], d: &BigUint, negative: bool) -> Option<Comb> {
        let all = (BigUint::from(1u8) << (8 * columns)) - 1u8;
        if *d > all || !d.bit(0) {
            return None;
        }
        // With n bits b_i, the digits 2 b_i - 1 represent 2 b - (2^n - 1). Solve this for b.
        let b = (if negative { all - d } else { all + d }) >> 1u32;
        let bits = (0..8 * columns as u64).map(|i| u8::from(b.bit(i))).collect();
        let h = Fr::from(d.clone());
        Some(Comb { columns, h: if negative { -h } else { h }, bits, key: key.to_vec() })
    }

    /// Creates the assertion with 32 columns, which fit any public input. An even h is made odd by
    /// adding the group's order r.
    #[must_use]
    pub fn of(key: &[Word], h: Fr) -> Option<Comb> {
        let h = BigUint::from(h.into_bigint());
        let d = if h.bit(0) { h } else { h + BigUint::from(Fr::MODULUS) };
        Comb::new(32, key, &d, false)
    }

    /// Creates the assertion for the public input `h`. With 32 columns any `h` fits. With fewer,
    /// returns `None` unless `h` is odd and below 2^(8 columns).
    #[must_use]
    pub fn fitting(columns: usize, key: &[Word], h: Fr) -> Option<Comb> {
        if columns == 32 {
            Comb::of(key, h)
        } else {
            Comb::new(columns, key, &h.into_bigint().into(), false)
        }
    }

    /// Packs the digits into field elements for the transcript, 128 digits per element.
    #[must_use]
    pub fn packs(&self) -> Vec<Fr> {
        let pack = |bits: &[u8]| {
            bits.iter().rev().fold(Fr::ZERO, |sum, bit| sum.double() + Fr::from(*bit))
        };
        self.bits.chunks(128).map(pack).collect()
    }

    /// Returns the coordinates of the entries that `column` selects from the two tables.
    ///
    /// This follows the template `Select8`, which multiplies each of a table's 8 entries by a
    /// selector and adds the products. If the digits are valid, one selector is 1 and the others
    /// are 0.
    fn entries<T: Ring>(&self, column: usize) -> [[T; 2]; 2] {
        [0, 1].map(|table| {
            let bit = |tooth: usize| {
                i64::from(self.bits[self.columns * (4 * table + tooth) + self.columns - 1 - column])
            };
            // The table holds only the sums whose first digit is -1. If that digit is +1, flip the
            // other three bits (this formula is XOR), and negate the entry's y below.
            let digits = [1, 2, 3].map(|tooth| bit(tooth) + bit(0) - 2 * bit(tooth) * bit(0));
            let mut sum: Option<[T; 2]> = None;
            for index in 0..8 {
                let selector =
                    |i: usize| if index >> i & 1 == 1 { digits[i] } else { 1 - digits[i] };
                let selector: i64 = (0..3).map(selector).product();
                if selector == 0 {
                    continue;
                }
                let [x, y] = self.point(8 * table + index);
                let times =
                    |factor: i64, part: T| if factor == 1 { part } else { T::small(factor) * part };
                let term = [times(selector, x), times(selector * (1 - 2 * bit(0)), y)];
                sum = Some(match sum {
                    None => term,
                    Some([x, y]) => {
                        let [more_x, more_y] = term;
                        [x + more_x, y + more_y]
                    }
                });
            }
            sum.unwrap_or_else(|| unreachable!("the selectors sum up to 1"))
        })
    }

    /// Returns the coordinates of one of the key's points. Indices 0 to 15 are the table entries,
    /// and 16 is the last point.
    fn point<T: Ring>(&self, index: usize) -> [T; 2] {
        [0, 1].map(|i| T::word(&self.key[2 * index + i]))
    }

    /// Computes the hints: the slope and the result of each addition, followed by V and U. Returns
    /// `None` if an addition has equal or opposite points, or if vk_x is infinity.
    #[must_use]
    pub fn words(&self) -> Option<Vec<Word>> {
        self.words_from(|_, slope| slope)
    }

    /// Computes the hints like `words`, but lets a test choose the slopes as an attacker would. All
    /// later words are computed from the chosen slopes.
    ///
    /// `choose` receives the index of the slope's word and the correct slope, which is `None` if
    /// the two points have the same x. If the points are equal, the relations accept any slope.
    #[must_use]
    pub fn words_from(
        &self,
        choose: impl Fn(usize, Option<Fq>) -> Option<Fq>,
    ) -> Option<Vec<Word>> {
        let mut out: Vec<Fq> = Vec::new();
        let origin = comb_origin();
        let mut acc = [origin.x, origin.y];
        let slope = |a: [Fq; 2], q: [Fq; 2], at: usize| {
            choose(at, (q[0] - a[0]).inverse().map(|inverse| (q[1] - a[1]) * inverse))
        };
        let add = |acc: &mut [Fq; 2], q: [Fq; 2], out: &mut Vec<Fq>| {
            let l = slope(*acc, q, out.len())?;
            let x = l.square() - acc[0] - q[0];
            *acc = [x, l * (acc[0] - x) - acc[1]];
            out.extend([l, acc[0], acc[1]]);
            Some(())
        };
        for column in 0..self.columns {
            let [first, second] = self.entries::<Fq>(column);
            // Compute 2 acc + first as (acc + first) + acc, with the slopes l and m. This does not
            // need the y coordinate of the intermediate sum.
            let l = slope(acc, first, out.len())?;
            let x = l.square() - acc[0] - first[0];
            let m = (x - acc[0]).inverse().map(|inverse| -l - acc[1].double() * inverse);
            let m = choose(out.len() + 2, m)?;
            let next = m.square() - x - acc[0];
            let y = m * (acc[0] - next) - acc[1];
            out.extend([l, x, m, next, y]);
            acc = [next, y];
            add(&mut acc, second, &mut out)?;
        }
        add(&mut acc, self.point(16), &mut out)?;
        let v = acc[1].inverse()?;
        out.extend([v, -v * acc[0]]);
        Some(out.into_iter().map(Word::from).collect())
    }
}

impl Assertion for Comb {
    const TAG: u64 = 3;

    /// Returns the relations that check the hints in `words`, one relation per word. Each column
    /// has five for doubling and adding the first entry, and three for adding the second entry.
    /// Three more add the last point, and the final two check V and U.
    fn relations<T: Ring>(&self, words: &[T]) -> Vec<T> {
        let origin = comb_origin();
        let mut acc = [T::constant(origin.x), T::constant(origin.y)];
        let mut out = Vec::new();
        let word = |at: usize| words[at].clone();
        let add = |acc: &mut [T; 2], [qx, qy]: [T; 2], at: usize| {
            let [ax, ay] = acc.clone();
            let [l, x, y] = [word(at), word(at + 1), word(at + 2)];
            *acc = [x.clone(), y.clone()];
            [
                l.clone() * (qx.clone() - ax.clone()) - qy + ay.clone(),
                l.clone() * l.clone() - ax.clone() - qx - x.clone(),
                l * (ax - x) - ay - y,
            ]
        };
        for column in 0..self.columns {
            let [[qx, qy], second] = self.entries::<T>(column);
            let [ax, ay] = acc.clone();
            let [l, x, m, next, y] = std::array::from_fn(|i| word(8 * column + i));
            out.extend([
                l.clone() * (qx.clone() - ax.clone()) - qy + ay.clone(),
                l.clone() * l.clone() - ax.clone() - qx - x.clone(),
                (l + m.clone()) * (x.clone() - ax.clone()) + T::small(2) * ay.clone(),
                m.clone() * m.clone() - x - ax.clone() - next.clone(),
                m * (ax - next.clone()) - ay - y.clone(),
            ]);
            acc = [next, y];
            out.extend(add(&mut acc, second, 8 * column + 5));
        }
        let last = 8 * self.columns;
        out.extend(add(&mut acc, self.point(16), last));
        let [x, y] = acc;
        out.extend([word(last + 3) * y - T::small(1), word(last + 3) * x + word(last + 4)]);
        out
    }

    /// Returns the weight of the relations, which bounds their coefficients. The circuit assumes
    /// valid digits when it computes its bounds, so this uses valid digits too, even if a test has
    /// set others.
    fn weight(&self, words: usize) -> Weight {
        let honest = Comb { bits: vec![1; self.bits.len()], ..self.clone() };
        let words = vec![Weight([0, 1, 0, 0]); words];
        honest.relations(&words).into_iter().fold(Weight::default(), |sum, weight| sum + weight)
    }

    /// Absorbs everything that the relations depend on: first the key, and then the hints, h and
    /// its digits.
    fn transcript(&self, words: &[Word]) -> Transcript {
        let mut transcript = Transcript::new(Self::TAG);
        transcript.absorb(&self.key.iter().flat_map(Word::limbs).map(Fr::from).collect::<Vec<_>>());
        let mut section = Word::elements(words);
        section.push(self.h);
        section.extend(self.packs());
        transcript.absorb(&section);
        transcript
    }

    fn inputs(&self, words: &[Word], closing: &Closing) -> Inputs {
        let mut out = inputs(words, closing);
        let bits = self.bits.iter().map(|bit| Field::from_u64(u64::from(*bit))).collect();
        let key = self.key.iter().flat_map(Word::limbs).map(Field::from_u64).collect();
        out.0.extend([("h", vec![Field::from_ark(&self.h)]), ("bit", bits), ("key", key)]);
        out
    }
}
