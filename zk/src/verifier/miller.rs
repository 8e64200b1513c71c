//! Writes Groth16's pairing equation as polynomial identities, which a circuit can check cheaply.
//!
//! # The equation
//!
//! A pairing is a Miller loop followed by a final exponentiation. The loop has one step for each
//! digit (-1, 0 or 1) of a fixed number. A step squares a running value in the field Fp12, and
//! multiplies it by one or two [lines](super::Line). The lines are derived from the pairing's point
//! of G2, and evaluated at its point of G1. An element of Fp12 is a polynomial in w modulo
//! M = w^12 - 18 w^6 + 82.
//!
//! A proof (A, B, C) is valid if the final exponentiation maps this product to 1:
//!
//! `f = Miller(-A, B) Miller(vk_x, gamma) Miller(C, delta) T`
//!
//! Here `T = Miller(alpha, beta)`, gamma and delta come from the verifying key, and vk_x is
//! computed from the key and the public input.
//!
//! The circuit avoids the final exponentiation. Instead, the prover supplies an element c, its
//! inverse c', and i in {0, 1, 2} such that `f w^(2i) = c^e` for a fixed exponent e. These exist
//! only if the proof is valid.
//!
//! # The identities
//!
//! The circuit also avoids reducing products modulo M. The prover supplies the loop's reduced value
//! after every second step, which is called a committed value. The unreduced result of the two
//! steps minus that value is an *identity*: a polynomial that must be 0 modulo M.
//!
//! So a random combination of all identities must equal Q M, for a quotient Q that the prover
//! supplies. The circuit checks this at a random point w = z. The header of `miller.circom` has the
//! soundness argument.
//!
//! The formulas are written once and evaluated in three rings:
//!
//! - Over polynomials in w, they give the identities from which Q is computed.
//! - Over Fp at z, they give the intermediate values, which become hints.
//! - Over numbers that are split into limbs, they give the [relations](super::Assertion) with which
//!   the circuit checks these hints.

use super::fp12::{self, Unreduced};
use super::{Ring, TwistLines};
use ark_bn254::{Fq, Fq2, Fq12, G2Affine};
use ark_ec::AffineRepr as _;
use ark_ff::{AdditiveGroup as _, Field as _};

/// The slope and the intercept of each line of a Miller loop, in the loop's order.
pub(super) type Lines = Vec<[Fq2; 2]>;

/// The inputs of the template `MillerProduct`, as elements of a ring.
#[derive(Clone, Debug)]
pub(super) struct Terms<T> {
    /// Whether there is no proof to verify, as in the base case of the recursion. The identity for
    /// the pairing equation is then left out.
    pub(super) base: bool,
    /// The flags for i = 1 and for i = 2.
    pub(super) factor: [i64; 2],
    /// The points -A, vk_x and C, each as (U, V) = (-x / y, 1 / y).
    pub(super) points: [[T; 2]; 3],
    /// The lines of B's Miller loop, with four elements per line.
    pub(super) lines: Vec<T>,
    /// The 12 coefficients of T, followed by four elements for each line of delta.
    pub(super) key: Vec<T>,
    /// The coefficients of c and of its inverse c'.
    pub(super) roots: [Vec<T>; 2],
    /// The committed values of the loop, with 12 coefficients each.
    pub(super) committed: Vec<T>,
    /// The coefficients of the quotient Q.
    pub(super) quotient: Vec<T>,
}

/// The identities, evaluated at z. Their sum, weighted with the random factors, must equal
/// `multiple`.
pub(super) struct Identities<T> {
    pub(super) list: Vec<T>,
    /// The value of Q M at z.
    pub(super) multiple: T,
}

/// The values that are the same for every key: the lines of gamma, and the coefficients of the
/// Frobenius maps.
pub(super) struct Constants {
    gamma: Lines,
    /// For each of the maps x^p, x^(p^2) and x^(p^3) and each k, the factors by which x's
    /// coefficients k and (k + 6) mod 12 contribute to the image's coefficient k.
    images: [[[Fq; 2]; 12]; 3],
}

impl Constants {
    /// Computes the constants for the loop that `lines` describes. Gamma is always G2's generator.
    pub(super) fn new(lines: &TwistLines) -> Constants {
        let generator = G2Affine::generator();
        let gamma = lines.lines([generator.x, generator.y], |_, slope| slope).unwrap_or_default();
        let gamma = gamma.iter().map(|line| [line.slope, line.intercept]).collect();
        Constants { gamma, images: fp12::images() }
    }
}

/// Evaluates a polynomial from its coefficients and the precomputed powers of the argument.
fn value_at<T: Ring>(coefficients: &[T], powers: &[T]) -> T {
    let terms = coefficients
        .iter()
        .zip(powers)
        .map(|(coefficient, power)| coefficient.clone() * power.clone());
    terms.fold(T::small(0), |sum, term| sum + term)
}

impl<T: Ring> Terms<T> {
    /// Evaluates all identities and Q M at `z`. `shape` gives the digits of the loop.
    ///
    /// `define` is called with each intermediate result, in the circuit's order, and returns the
    /// value to continue with. So a caller can record the result as a hint. Or it can substitute
    /// the hint, and record the relation that the result and the hint are equal.
    pub(super) fn identities(
        &self,
        shape: &TwistLines,
        constants: &Constants,
        z: &T,
        define: &mut dyn FnMut(T) -> T,
    ) -> Identities<T> {
        // `low` holds z^0 to z^11, and `high` holds as many powers of z^12 as Q needs, which has
        // `quotient_words` coefficients.
        let mut low = vec![T::small(1), z.clone()];
        for i in 2..12 {
            low.push(define(low[i - 1].clone() * z.clone()));
        }
        let mut high = vec![T::small(1)];
        for i in 1..shape.quotient_words().div_ceil(12) {
            let product = if i == 1 {
                low[11].clone() * z.clone()
            } else {
                high[i - 1].clone() * high[1].clone()
            };
            high.push(define(product));
        }
        let t = define(value_at(&self.key[..12], &low));
        let roots = [0, 1].map(|i| define(value_at(&self.roots[i], &low)));
        let committed: Vec<T> =
            self.committed.chunks(12).map(|f| define(value_at(f, &low))).collect();

        // Evaluate Q in groups of 12 coefficients, and multiply it by M.
        let rows: Vec<T> = self.quotient.chunks(12).map(|row| value_at(row, &low)).collect();
        let q = define(value_at(&rows, &high));
        let small = T::small;
        let multiple = q * (high[1].clone() - small(18) * low[6].clone() + small(82));

        // At a point (U, V), a line with slope l and intercept n is 1 + l U w + n V w^3. Both l and
        // n have a real and an imaginary part, and the imaginary unit is w^6 - 9. For each point,
        // precompute the factors of these four parts.
        let nine = |power: usize| small(9) * low[power].clone();
        let powers =
            [low[1].clone(), low[7].clone() - nine(1), low[3].clone(), low[9].clone() - nine(3)];
        let points: Vec<Vec<T>> = self
            .points
            .iter()
            .map(|point| (0..4).map(|k| define(point[k / 2].clone() * powers[k].clone())).collect())
            .collect();

        // Compute c'^p, c^(p^2) and c'^(p^3). With the powers of c and c' that the loop multiplies
        // in, their product is c^-e.
        let images: Vec<T> = (0..3)
            .map(|i| {
                let root = &self.roots[(i + 1) % 2];
                let coefficient = |k: usize| {
                    let [own, other] = constants.images[i][k].map(T::constant);
                    own * root[k].clone() + other * root[(k + 6) % 12].clone()
                };
                define(value_at(&(0..12).map(coefficient).collect::<Vec<_>>(), &low))
            })
            .collect();

        // Run the three Miller loops together, with one running value.
        let mut list = Vec::new();
        let mut running = roots[1].clone();
        let mut line = 0;
        let times_line = |running: T, pair: usize, line: usize| {
            let coefficients: Vec<T> = match pair {
                0 => self.lines[4 * line..][..4].to_vec(),
                1 => constants.gamma[line]
                    .iter()
                    .flat_map(|part| [part.c0, part.c1])
                    .map(T::constant)
                    .collect(),
                _ => self.key[12 + 4 * line..][..4].to_vec(),
            };
            running * (small(1) + value_at(&coefficients, &points[pair]))
        };
        let digits = shape.digits();
        for (step, digit) in digits.iter().enumerate() {
            let square = running.clone() * running;
            running = define(match digit {
                1 => square * roots[1].clone(),
                -1 => square * roots[0].clone(),
                _ => square,
            });
            let is_committed = step % 2 == 1 || step + 1 == digits.len();
            // Each of the three loops has one line for the digit 0, and two lines otherwise.
            let last = if *digit == 0 { 2 } else { 5 };
            for i in 0..=last {
                let next = times_line(running, i % 3, line + i / 3);
                if is_committed && i == last {
                    let f = committed[step / 2].clone();
                    list.push(next - f.clone());
                    running = f;
                } else {
                    running = define(next);
                }
            }
            line += (last + 1) / 3;
        }
        // Multiply by the lines that follow the last step.
        for i in line..shape.count() {
            for pair in 0..3 {
                running = define(times_line(running, pair, i));
            }
        }
        let [first, second, third] = [0, 1, 2].map(|i: usize| images[i].clone());
        running = define(running * t * first);
        running = define(running * second * third);
        // The last two identities are f w^(2i) c^-e = 1 and c c' = 1. `shift` is w^(2i).
        let [one, two] = self.factor;
        let shift =
            small(1 - one - two) + small(one) * low[2].clone() + small(two) * low[4].clone();
        let equation = running * shift - small(1);
        list.push(if self.base { small(0) } else { equation });
        let [c, inverse] = roots;
        list.push(c * inverse - small(1));
        Identities { list, multiple }
    }
}

/// Combines the identities with the random factors `rho`, and divides the result by M. Returns the
/// coefficients of the quotient Q, and whether the remainder is 0, as it is if all identities hold.
pub(super) fn quotient(
    terms: &Terms<Fq>,
    shape: &TwistLines,
    constants: &Constants,
    rho: &[Fq],
) -> (Vec<Fq>, bool) {
    let constant = |values: &[Fq]| -> Vec<Unreduced> {
        values.iter().map(|value| Unreduced::constant(*value)).collect()
    };
    let terms = Terms {
        base: terms.base,
        factor: terms.factor,
        points: terms.points.map(|point| point.map(Unreduced::constant)),
        lines: constant(&terms.lines),
        key: constant(&terms.key),
        roots: [constant(&terms.roots[0]), constant(&terms.roots[1])],
        committed: constant(&terms.committed),
        quotient: Vec::new(),
    };
    let identities = terms.identities(shape, constants, &Unreduced::w(), &mut |value| value);
    let weighted = identities.list.into_iter().zip(rho).map(|(identity, rho)| identity.times(*rho));
    let (mut quotient, rest) = weighted.fold(Unreduced::default(), |sum, term| sum + term).divide();
    quotient.resize(shape.quotient_words(), Fq::ZERO);
    (quotient, rest.iter().all(|value| *value == Fq::ZERO))
}

/// Runs the Miller loop over `pairs`, each a point of G1 with the lines of a point of G2. The loop
/// starts at c', and multiplies by c' at each digit 1 and by c at each digit -1.
///
/// Returns the values to commit, and the complete product. The complete product also includes the
/// two extra lines with which BN254's loop ends.
pub(super) fn values(
    shape: &TwistLines,
    pairs: &[([Fq; 2], &Lines)],
    [c, inverse]: [Fq12; 2],
) -> (Vec<Fq12>, Fq12) {
    let mut running = inverse;
    let mut line = 0;
    let mut out = Vec::new();
    let multiply_by_lines = |running: &mut Fq12, line: &mut usize| {
        for (point, lines) in pairs {
            *running *= fp12::line(lines[*line], *point);
        }
        *line += 1;
    };
    for (step, digit) in shape.digits().iter().enumerate() {
        running.square_in_place();
        multiply_by_lines(&mut running, &mut line);
        if *digit != 0 {
            multiply_by_lines(&mut running, &mut line);
            running *= if *digit == 1 { inverse } else { c };
        }
        if step % 2 == 1 || step + 1 == shape.digits().len() {
            out.push(running);
        }
    }
    while line < shape.count() {
        multiply_by_lines(&mut running, &mut line);
    }
    (out, running)
}

#[cfg(test)]
mod tests {
    use super::super::residue::whole_exponent;
    use super::*;
    use ark_bn254::Fr;
    use ark_ff::PrimeField as _;
    use num_bigint::BigUint;

    /// What the identities take c' to, read off them: with all lines and T equal to 1, every c
    /// satisfies its own. An exponent that r does not divide would have a c for every f, and honest
    /// hints would never show it.
    #[test]
    fn the_exponent_of_c_is_a_multiple_of_r() {
        let lines = TwistLines::whole();
        let e = whole_exponent();
        assert_eq!(&e % BigUint::from(Fr::MODULUS), BigUint::ZERO);
        let c = fp12::element(&std::array::from_fn(|k| Fq::from(k as u64 * k as u64 + 3)));
        let inverse = c.inverse().unwrap();
        let (committed, _) = values(&lines, &[], [c, inverse]);
        let numbers = |f: &Fq12| fp12::coefficients(f).map(Unreduced::constant).to_vec();
        let nothing = Unreduced::constant(Fq::ZERO);
        let mut key = vec![nothing.clone(); 12 + 4 * lines.count()];
        key[0] = Unreduced::constant(Fq::ONE);
        let terms = Terms {
            base: false,
            factor: [0, 0],
            points: std::array::from_fn(|_| [nothing.clone(), nothing.clone()]),
            lines: vec![nothing; 4 * lines.count()],
            key,
            roots: [numbers(&c), numbers(&inverse)],
            committed: committed.iter().flat_map(numbers).collect(),
            quotient: Vec::new(),
        };
        let identities =
            terms.identities(&lines, &Constants::new(&lines), &Unreduced::w(), &mut |value| value);
        let (equation, steps) = {
            let mut list = identities.list;
            let unit = list.pop().unwrap();
            assert!(unit.divide().1.iter().all(|value| *value == Fq::ZERO));
            (list.pop().unwrap(), list)
        };
        assert_eq!(steps.len(), 32);
        assert!(
            steps.into_iter().all(|step| step.divide().1.iter().all(|value| *value == Fq::ZERO))
        );
        let mut rest = equation.divide().1;
        rest[0] += Fq::ONE;
        assert_eq!(rest, fp12::coefficients(&inverse.pow(e.to_u64_digits())));
    }
}
