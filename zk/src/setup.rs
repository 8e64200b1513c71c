//! Generates Groth16 keys without a ceremony: development keys from a public seed, and the keys for
//! test networks in [`crate::solo`].
//!
//! ark-groth16's generator makes the same keys from the same secrets, and a test compares them. We
//! do not use that generator, because it first builds its own constraint system, which takes about
//! 3 KB per constraint, and because it reports no progress.
//!
//! Each constraint of the [`R1cs`] is assigned one point of the [domain](crate::domain).
//! Interpolating a signal's coefficients over the domain gives three polynomials, which the paper
//! calls u_i, v_i and w_i. The key is built from their values at a secret point t, which are called
//! `a`, `b` and `c` here. Gamma is 1, and the groups have their usual generators.
//!
//! The key's points for the quotient polynomial follow snarkjs instead of the paper. In the paper,
//! the prover multiplies these points by the polynomial's coefficients. Here it multiplies them by
//! values on the odd coset, which saves one FFT in each proof.
//!
//! Source: Groth, "On the Size of Pairing-based Non-interactive Arguments" (2016), section 3.2.

use crate::msm::FixedBase;
use crate::r1cs::R1cs;
use ark_bn254::{Bn254, Fr, G1Projective, G2Projective};
use ark_ec::short_weierstrass::{Affine, SWCurveConfig};
use ark_ec::{CurveGroup, PrimeGroup};
use ark_ff::{FftField as _, Field as _, UniformRand, Zero as _};
use ark_groth16::{ProvingKey, VerifyingKey};
use ark_poly::{EvaluationDomain as _, GeneralEvaluationDomain};
use ark_relations::gr1cs::SynthesisError;
use ark_std::rand::{self, RngCore};
use smt_types::{Domain, hash};

/// The number of points that are computed between two reports of progress.
const CHUNK_POINTS: usize = 1 << 17;

/// A deterministic random number generator that expands a seed with BLAKE3.
pub struct Seeded(blake3::OutputReader);

impl Seeded {
    /// Creates the generator from which the key for `seed` draws its secrets.
    #[must_use]
    pub fn new(seed: &[u8; 32]) -> Seeded {
        Seeded(hash::hasher(Domain::DevelopmentSeed).update(seed).finalize_xof())
    }
}

impl RngCore for Seeded {
    fn next_u32(&mut self) -> u32 {
        let mut bytes = [0; 4];
        self.0.fill(&mut bytes);
        u32::from_le_bytes(bytes)
    }

    fn next_u64(&mut self) -> u64 {
        let mut bytes = [0; 8];
        self.0.fill(&mut bytes);
        u64::from_le_bytes(bytes)
    }

    fn fill_bytes(&mut self, bytes: &mut [u8]) {
        self.0.fill(bytes);
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), rand::Error> {
        self.0.fill(bytes);
        Ok(())
    }
}

/// The values of each signal's three polynomials at the secret point t.
struct AtPoint {
    a: Vec<Fr>,
    b: Vec<Fr>,
    c: Vec<Fr>,
}

impl AtPoint {
    /// Evaluates the signals' polynomials at t. `lagrange` holds the values of the domain's
    /// Lagrange polynomials at t.
    #[expect(clippy::arithmetic_side_effects, reason = "field elements have no overflow")]
    fn new(r1cs: &R1cs, lagrange: &[Fr]) -> AtPoint {
        let [mut a, b, c] = r1cs.forms().map(|form| {
            let mut values = vec![Fr::zero(); r1cs.signals];
            for (terms, at) in form.zip(lagrange) {
                for (factor, signal) in terms {
                    if let Some(value) = values.get_mut(signal) {
                        *value += *at * factor;
                    }
                }
            }
            values
        });
        // Add one constraint for each public signal, so that the polynomials of these signals are
        // linearly independent.
        for (value, at) in
            a.iter_mut().take(r1cs.public).zip(lagrange.iter().skip(r1cs.constraints()))
        {
            *value += at;
        }
        AtPoint { a, b, c }
    }
}

/// Multiplies a group's generator by scalars, and reports the progress to `done`.
struct Multiples<'a, P: SWCurveConfig> {
    table: FixedBase<P>,
    /// The cost of one point in this group, relative to a point in G1.
    weight: usize,
    /// Called after each chunk of points, with their number times `weight`.
    done: &'a mut dyn FnMut(usize),
}

impl<P: SWCurveConfig> Multiples<'_, P> {
    fn of(&mut self, scalars: &[Fr]) -> Vec<Affine<P>> {
        let mut points = Vec::with_capacity(scalars.len());
        for part in scalars.chunks(CHUNK_POINTS) {
            points.extend(self.table.multiples(part));
            (self.done)(part.len().saturating_mul(self.weight));
        }
        points
    }
}

pub(crate) fn key(
    r1cs: &R1cs,
    seed: &[u8; 32],
    progress: &mut dyn FnMut(f64),
) -> Result<ProvingKey<Bn254>, SynthesisError> {
    let mut random = Seeded::new(seed);
    key_of(r1cs, [(); 3].map(|()| Fr::rand(&mut random)), &mut random, progress)
}

/// Generates a proving key from the secrets alpha, beta and delta, and a point t drawn from
/// `random`. `progress` is called with the fraction of the work that is done, from 0 to 1.
///
/// This takes about 50 µs per constraint, and about 1 KB of memory per constraint in addition to
/// the constraints themselves.
///
/// # Errors
/// [`SynthesisError`] if there are more constraints than an FFT over BN254's scalar field can
/// handle.
#[expect(clippy::arithmetic_side_effects, reason = "field elements have no overflow")]
pub(crate) fn key_of(
    r1cs: &R1cs,
    [alpha, beta, delta]: [Fr; 3],
    random: &mut Seeded,
    progress: &mut dyn FnMut(f64),
) -> Result<ProvingKey<Bn254>, SynthesisError> {
    const G2_WEIGHT: usize = 3;
    let size = r1cs.constraints().saturating_add(r1cs.public);
    let domain =
        <GeneralEvaluationDomain<Fr>>::new(size).ok_or(SynthesisError::PolynomialDegreeTooLarge)?;
    let t = domain.sample_element_outside_domain(random);
    let vanishing = domain.evaluate_vanishing_polynomial(t);
    let AtPoint { a, b, c } = AtPoint::new(r1cs, &domain.evaluate_all_lagrange_coefficients(t));
    let per_delta = delta.inverse().ok_or(SynthesisError::DivisionByZero)?;
    let sums: Vec<Fr> =
        a.iter().zip(&b).zip(&c).map(|((a, b), c)| beta * a + alpha * b + c).collect();
    drop(c);
    let (public, private) = sums.split_at(r1cs.public);
    let private: Vec<Fr> = private.iter().map(|sum| *sum * per_delta).collect();
    // The prover supplies the values of a · b - c on the odd coset, the n-th roots of -1. On the
    // domain, the n-th roots of 1, that polynomial is 0. To interpolate it at t, each supplied
    // value is weighted with its Lagrange polynomial over all 2n points. At t, this equals the
    // Lagrange polynomial over the odd coset alone, times -`vanishing` / 2.
    let half_turn =
        Fr::get_root_of_unity(u64::try_from(domain.size()).unwrap_or(u64::MAX).saturating_mul(2));
    let odd_coset = half_turn
        .and_then(|root| domain.get_coset(root))
        .ok_or(SynthesisError::PolynomialDegreeTooLarge)?;
    let scale =
        -vanishing * per_delta * Fr::from(2u64).inverse().ok_or(SynthesisError::DivisionByZero)?;
    let mut quotient = odd_coset.evaluate_all_lagrange_coefficients(t);
    quotient.iter_mut().for_each(|at| *at *= scale);

    // Measure progress in points of G1. Each signal needs three points in G1 and one in G2.
    let total = r1cs.signals.saturating_mul(3 + G2_WEIGHT).saturating_add(domain.size());
    let mut made = 0usize;
    let mut done = |more: usize| {
        made = made.saturating_add(more);
        progress((made as f64 / total as f64).min(1.0));
    };
    let (g1, g2) = (G1Projective::generator(), G2Projective::generator());
    let mut in_g2 =
        Multiples { table: FixedBase::new(b.len()), weight: G2_WEIGHT, done: &mut done };
    let b_g2_query = in_g2.of(&b);
    drop(in_g2);
    let mut in_g1 = Multiples { table: FixedBase::new(total), weight: 1, done: &mut done };
    Ok(ProvingKey {
        vk: VerifyingKey {
            alpha_g1: (g1 * alpha).into_affine(),
            beta_g2: (g2 * beta).into_affine(),
            gamma_g2: g2.into_affine(),
            delta_g2: (g2 * delta).into_affine(),
            gamma_abc_g1: in_g1.of(public),
        },
        beta_g1: (g1 * beta).into_affine(),
        delta_g1: (g1 * delta).into_affine(),
        a_query: in_g1.of(&a),
        b_g1_query: in_g1.of(&b),
        b_g2_query,
        h_query: in_g1.of(&quotient),
        l_query: in_g1.of(&private),
    })
}

#[cfg(test)]
mod tests {
    #![allow(clippy::arithmetic_side_effects, reason = "tests")]
    use super::*;
    use ark_circom::CircomReduction;
    use ark_ff::PrimeField;
    use ark_groth16::Groth16;
    use ark_groth16::r1cs_to_qap::R1CSToQAP;
    use ark_poly::EvaluationDomain;
    use ark_relations::gr1cs::{
        ConstraintSynthesizer, ConstraintSystemRef, LinearCombination, Variable,
    };
    use ark_relations::utils::matrix::Matrix;

    /// ark-circom's reduction, with the points for the quotient as snarkjs has them. ark-circom's
    /// own set-up leaves out the highest power of the secret, which no valid proof uses.
    struct SnarkjsReduction;

    impl R1CSToQAP for SnarkjsReduction {
        fn instance_map_with_evaluation<F: PrimeField, D: EvaluationDomain<F>>(
            cs: ConstraintSystemRef<F>,
            t: &F,
        ) -> Result<(Vec<F>, Vec<F>, Vec<F>, F, usize, usize), SynthesisError> {
            CircomReduction::instance_map_with_evaluation::<F, D>(cs, t)
        }

        fn witness_map_from_matrices<F: PrimeField, D: EvaluationDomain<F>>(
            matrices: &[Matrix<F>],
            public: usize,
            constraints: usize,
            signals: &[F],
        ) -> Result<Vec<F>, SynthesisError> {
            CircomReduction::witness_map_from_matrices::<F, D>(
                matrices,
                public,
                constraints,
                signals,
            )
        }

        fn h_query_scalars<F: PrimeField, D: EvaluationDomain<F>>(
            power_max: usize,
            t: F,
            _: F,
            per_delta: F,
        ) -> Result<Vec<F>, SynthesisError> {
            let mut scalars: Vec<F> =
                (0..2 * (power_max as u64 + 1)).map(|power| per_delta * t.pow([power])).collect();
            D::new(scalars.len()).unwrap().ifft_in_place(&mut scalars);
            Ok(scalars.into_iter().skip(1).step_by(2).collect())
        }
    }

    /// The constraints as the library's set-up asks for them.
    struct Constraints<'a>(&'a R1cs);

    impl ConstraintSynthesizer<Fr> for Constraints<'_> {
        fn generate_constraints(self, cs: ConstraintSystemRef<Fr>) -> Result<(), SynthesisError> {
            let missing = || Err(SynthesisError::AssignmentMissing);
            let mut signals = vec![Variable::One];
            for signal in 1..self.0.signals {
                let public = signal < self.0.public;
                signals.push(if public {
                    cs.new_input_variable(missing)?
                } else {
                    cs.new_witness_variable(missing)?
                });
            }
            let form = |terms: &[(Fr, usize)]| {
                LinearCombination(
                    terms
                        .iter()
                        .map(|(factor, signal)| (*factor, *signals.get(*signal).unwrap()))
                        .collect(),
                )
            };
            let [a, b, c] = self.0.forms();
            for ((a, b), c) in a.zip(b).zip(c) {
                let [a, b, c] = [a.collect::<Vec<_>>(), b.collect(), c.collect()];
                cs.enforce_r1cs_constraint(|| form(&a), || form(&b), || form(&c))?;
            }
            Ok(())
        }
    }

    #[test]
    fn a_key_is_what_the_library_makes_of_the_same_secrets() {
        let r1cs = R1cs::read(include_bytes!("../../circuits/vectors/triangle-4.r1cs")).unwrap();
        let (seed, mut told) = ([3; 32], 0.0);
        let ours = key(&r1cs, &seed, &mut |done| told = done).unwrap();
        let mut random = Seeded::new(&seed);
        let [alpha, beta, delta] = [(); 3].map(|()| Fr::rand(&mut random));
        let (g1, g2) = (G1Projective::generator(), G2Projective::generator());
        let circuit = Constraints(&r1cs);
        let theirs = Groth16::<Bn254, SnarkjsReduction>::generate_parameters_with_qap(
            circuit,
            alpha,
            beta,
            Fr::ONE,
            delta,
            g1,
            g2,
            &mut random,
        );
        assert_eq!(ours, theirs.unwrap());
        assert!(told > 0.9, "{told}");
    }
}
