//! A Groth16 prover and verifier on BN254, for an [`R1cs`] that circom has compiled.
//!
//! A proof consists of three curve points A, B and C. Most of the work goes into their sums:
//! multi-scalar multiplications, in which each signal multiplies a point of the proving key.
//!
//! The prover differs from that of Groth's paper in two ways, neither of which is visible in a
//! proof:
//!
//! - The sums are linear in the signals. So the prover keeps the previous proof's sums, and adds
//!   only the changes of the signals. Inputs that stay the same then cost nothing, such as
//!   placeholder shards, unchanged headers and the verifying key.
//! - A proof is first made without random blinding, which saves the sum for B in G1, and is
//!   randomised afterwards. This gives the same distribution. Source: Baghery, Kohlweiss, Siim and
//!   Volkhov, "Another Look at Extraction and Randomization of Groth's zk-SNARK" (2020).

use crate::domain::{Domain, reverse_bits};
use crate::msm::Scalars;
use crate::r1cs::{R1cs, R1csError};
use crate::solver::Solver;
use crate::witness::{WitnessError, WitnessProgram};
use crate::{Inputs, setup};
use ark_bn254::{Bn254, Fr, G1Projective, G2Projective};
use ark_ec::CurveGroup as _;
use ark_ff::AdditiveGroup as _;
use ark_groth16::{
    Groth16, PreparedVerifyingKey, Proof, ProvingKey, VerifyingKey, prepare_verifying_key,
};
use ark_relations::gr1cs::SynthesisError;
use ark_serialize::{CanonicalDeserialize, CanonicalSerialize};
use smt_types::crypto::Field;
use std::mem;
use std::sync::{Mutex, PoisonError};

/// A circuit with its proving key. It takes about 600 bytes of memory per constraint, and 300 more
/// during a proof.
pub struct Prover {
    r1cs: R1cs,
    /// The fast way to compute a witness, directly from the constraints. It is `None` if the solver
    /// cannot handle this circuit.
    solver: Option<Solver>,
    /// The program that circom generates to compute a witness. It is used if the solver fails.
    program: WitnessProgram,
    /// The proving key, with two changes: `h_query` is in the bit-reversed order in which `domain`
    /// produces values, and the points for B in G1 are dropped.
    key: ProvingKey<Bn254>,
    domain: Domain,
    /// The signals and sums of the previous proof, which the next proof updates.
    sums: Mutex<Sums>,
}

/// A witness, and its multi-scalar multiplications with the key's points for A, for B and for the
/// private signals. In the default value, everything is 0.
#[derive(Default)]
struct Sums {
    signals: Vec<Fr>,
    a: G1Projective,
    b: G2Projective,
    private: G1Projective,
}

/// A prepared verifying key.
pub struct Verifier(PreparedVerifyingKey<Bn254>);

/// The reason why a prover cannot be created, or cannot make a proof.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ProveError {
    /// The constraint system cannot be read.
    #[error("reading the constraint system")]
    R1cs(#[from] R1csError),
    /// The witness could not be computed.
    #[error("computing the witness")]
    Witness(#[from] WitnessError),
    /// The signals violate the constraint with this index. Either the statement is false, or the
    /// inputs or the witness program belong to another circuit.
    #[error("there is no witness: the statement is false (constraint {0})")]
    False(usize),
    /// The proving key belongs to another constraint system.
    #[error(
        "the proving key is of another circuit: it has {got} points where there should be {want}"
    )]
    Key {
        /// The number of points in the key.
        got: usize,
        /// The number of points that the circuit needs.
        want: usize,
    },
    /// The operating system could not supply random bytes.
    #[error("no random numbers: {0}")]
    Random(getrandom::Error),
    /// An error of the arkworks library.
    #[error("Groth16: {0}")]
    Groth16(SynthesisError),
}

impl From<SynthesisError> for ProveError {
    fn from(error: SynthesisError) -> ProveError {
        ProveError::Groth16(error)
    }
}

/// Serialises a point, a proof or a key in the compressed form of arkworks.
#[must_use]
pub fn compressed(value: &impl CanonicalSerialize) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(value.compressed_size());
    if value.serialize_compressed(&mut bytes).is_err() {
        unreachable!("writing to memory does not fail");
    }
    bytes
}

/// Checks that a proving key has the number of points that these constraints need.
pub fn fits(key: &ProvingKey<Bn254>, r1cs: &R1cs) -> Result<(), ProveError> {
    // The FFTs cover all constraints, and one extra constraint for each public signal.
    let domain = r1cs
        .constraints()
        .saturating_add(r1cs.public)
        .checked_next_power_of_two()
        .unwrap_or(usize::MAX);
    let private = r1cs.signals.saturating_sub(r1cs.public);
    let points = [
        (key.a_query.len(), r1cs.signals),
        (key.b_g1_query.len(), r1cs.signals),
        (key.b_g2_query.len(), r1cs.signals),
        (key.l_query.len(), private),
        (key.h_query.len(), domain),
    ];
    match points.into_iter().find(|(got, want)| got != want) {
        Some((got, want)) => Err(ProveError::Key { got, want }),
        None => Ok(()),
    }
}

impl Prover {
    /// Creates a prover from the constraints, the witness program and the proving key of one
    /// circuit.
    ///
    /// # Errors
    /// [`ProveError::Key`] if the key has the wrong size. A wrong key of the right size is noticed
    /// only when a proof fails to verify.
    pub fn new(
        r1cs: R1cs,
        program: WitnessProgram,
        mut key: ProvingKey<Bn254>,
    ) -> Result<Prover, ProveError> {
        fits(&key, &r1cs)?;
        let domain =
            Domain::new(key.h_query.len()).ok_or(SynthesisError::PolynomialDegreeTooLarge)?;
        reverse_bits(&mut key.h_query);
        key.b_g1_query = Vec::new();
        Ok(Prover {
            solver: Solver::new(&r1cs),
            r1cs,
            program,
            key,
            domain,
            sums: Mutex::default(),
        })
    }

    /// Creates a prover whose key is derived from `seed`. This is **insecure**, because anybody who
    /// knows the seed can prove anything. Use it only for development networks.
    ///
    /// # Errors
    /// [`ProveError`] if the constraints are malformed.
    pub fn with_insecure_key(
        r1cs: &[u8],
        program: &[u8],
        seed: [u8; 32],
    ) -> Result<Prover, ProveError> {
        let r1cs = R1cs::read(r1cs)?;
        let key = setup::key(&r1cs, &seed, &mut |_| {})?;
        Prover::new(r1cs, WitnessProgram::new(program.to_vec()), key)
    }

    /// Returns a verifier for this prover's proofs.
    #[must_use]
    pub fn verifier(&self) -> Verifier {
        Verifier(prepare_verifying_key(&self.key.vk))
    }

    /// Returns the verifying key.
    #[must_use]
    pub fn verifying_key(&self) -> &VerifyingKey<Bn254> {
        &self.key.vk
    }

    /// Returns the number of constraints in the circuit.
    #[must_use]
    pub fn constraints(&self) -> usize {
        self.r1cs.constraints()
    }

    /// Makes a proof for `inputs`. Also returns the proof's public values: the circuit's outputs,
    /// followed by its public inputs. Proofs are randomised, so two proofs of one statement differ.
    ///
    /// # Errors
    /// [`ProveError::False`] for a false statement.
    pub fn prove(&self, inputs: &Inputs) -> Result<(Proof<Bn254>, Vec<Field>), ProveError> {
        self.prove_in_stages(inputs, &mut |_| {})
    }

    /// Works like [`Prover::prove`], and calls `done` with the name of each stage when that stage
    /// finishes, so that the caller can measure the stages.
    ///
    /// # Errors
    /// As for `prove`.
    pub fn prove_in_stages(
        &self,
        inputs: &Inputs,
        done: &mut dyn FnMut(&'static str),
    ) -> Result<(Proof<Bn254>, Vec<Field>), ProveError> {
        let (signals, values) = self.witness(inputs)?;
        done("witness");
        // Skip signal 0, which is the constant 1.
        let public = signals.iter().take(self.r1cs.public).skip(1).map(Field::from_ark).collect();
        let mut seed = [0; 32];
        getrandom::fill(&mut seed).map_err(ProveError::Random)?;
        let proof = self.proof(signals, values, done);
        Ok((
            Groth16::<Bn254>::rerandomize_proof(
                &self.key.vk,
                &proof,
                &mut setup::Seeded::new(&seed),
            ),
            public,
        ))
    }

    /// Computes all signals, and checks that they satisfy the constraints. Also returns the values
    /// of a, b and c in every constraint.
    fn witness(&self, inputs: &Inputs) -> Result<(Vec<Fr>, [Vec<Fr>; 3]), ProveError> {
        let elements: Vec<Fr> =
            inputs.0.iter().flat_map(|(_, values)| values).map(Field::to_ark).collect();
        let solved = self.solver.as_ref().and_then(|solver| solver.signals(&self.r1cs, &elements));
        if let Some(signals) = solved
            && let Ok(values) = self.r1cs.values(&signals)
        {
            return Ok((signals, values));
        }
        let signals = self.program.signals(inputs)?;
        let values = self.r1cs.values(&signals).map_err(ProveError::False)?;
        Ok((signals, values))
    }

    /// Computes the proof for `signals` with the paper's blinding factors r and s set to 0, so
    /// **the result hides nothing yet**. `values` holds the values of a, b and c in every
    /// constraint.
    #[expect(
        clippy::arithmetic_side_effects,
        reason = "field elements and points have no overflow"
    )]
    fn proof(
        &self,
        signals: Vec<Fr>,
        values: [Vec<Fr>; 3],
        done: &mut dyn FnMut(&'static str),
    ) -> Proof<Bn254> {
        let key = &self.key;
        let quotient = self.quotient(&signals, values);
        done("quotient");
        let kept = || self.sums.lock().unwrap_or_else(PoisonError::into_inner);
        // Take the sums out of the mutex. A concurrent proof then starts from 0 instead of waiting.
        let Sums { signals: mut changes, mut a, mut b, mut private } = mem::take(&mut *kept());
        changes.resize(signals.len(), Fr::ZERO);
        changes.iter_mut().zip(&signals).for_each(|(old, new)| *old = *new - *old);
        // The second argument of `sum` is the index of the signal that multiplies the first point.
        // `l_query` has points only for the private signals, which follow the public ones.
        let scalars = Scalars::new(&changes);
        a += scalars.sum(&key.a_query, 0);
        done("A");
        b += scalars.sum(&key.b_g2_query, 0);
        done("B");
        private += scalars.sum(&key.l_query, self.r1cs.public);
        drop((scalars, changes));
        *kept() = Sums { signals, a, b, private };
        let c = private + Scalars::new(&quotient).sum(&key.h_query, 0);
        done("C");
        Proof {
            a: (a + key.vk.alpha_g1).into_affine(),
            b: (b + key.vk.beta_g2).into_affine(),
            c: c.into_affine(),
        }
    }

    /// Interpolates a, b and c from their `values` in the constraints, and evaluates a · b - c on
    /// the [odd coset](crate::domain).
    ///
    /// Groth16 needs the quotient of a · b - c by the domain's vanishing polynomial. No division is
    /// done here, because the key's points in `h_query` already account for the divisor.
    #[expect(clippy::arithmetic_side_effects, reason = "field elements have no overflow")]
    fn quotient(&self, signals: &[Fr], mut values: [Vec<Fr>; 3]) -> Vec<Fr> {
        // Add one constraint for each public signal, as the key's setup does.
        values[0].extend(signals.iter().take(self.r1cs.public));
        for values in &mut values {
            values.resize(self.domain.size(), Fr::ZERO);
            reverse_bits(values);
            self.domain.to_odd_coset(values);
        }
        // `to_odd_coset` has multiplied each value by n, so divide a · b by n² and c by n.
        let ([mut a, b, c], scale) = (values, self.domain.size_inverse());
        for ((a, b), c) in a.iter_mut().zip(b).zip(c) {
            *a = (*a * b * scale - c) * scale;
        }
        a
    }
}

impl Verifier {
    /// Returns whether the 128 bytes of `proof` are a valid proof for the values `public`.
    ///
    /// This also checks that the points are in their groups, and that the number of values matches
    /// the key. The library alone would treat missing values as 0 and ignore extra ones.
    #[must_use]
    pub fn verify(&self, proof: &[u8], public: &[Field]) -> bool {
        let mut rest = proof;
        let Ok(proof) = Proof::<Bn254>::deserialize_compressed(&mut rest) else { return false };
        let public: Vec<Fr> = public.iter().map(Field::to_ark).collect();
        let values = self.0.vk.gamma_abc_g1.len().checked_sub(1);
        rest.is_empty()
            && values == Some(public.len())
            && Groth16::<Bn254>::verify_proof(&self.0, &proof, &public).unwrap_or(false)
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::arithmetic_side_effects, reason = "tests")]
    use super::*;
    use ark_circom::CircomReduction;

    #[test]
    fn each_proof_of_a_series_is_the_librarys_and_is_then_randomised() {
        let r1cs = include_bytes!("../../circuits/vectors/triangle-4.r1cs");
        let program = include_bytes!("../../circuits/vectors/triangle-4.wasm");
        let prover = Prover::with_insecure_key(r1cs, program, [3; 32]).unwrap();
        let key = setup::key(&prover.r1cs, &[3; 32], &mut |_| {}).unwrap();
        let forms = prover.r1cs.matrices();
        let values = |numbers: [u64; 6]| numbers.map(Field::from_u64).to_vec();
        for sent in [[3, 15, 0, 1, 8, 7], [15; 6], [4, 15, 0, 9, 8, 7]] {
            let inputs =
                Inputs(vec![("sent", values(sent)), ("received", values([0, 8, 3, 7, 14, 1]))]);
            let (signals, values) = prover.witness(&inputs).unwrap();
            let theirs =
                Groth16::<Bn254, CircomReduction>::create_proof_with_reduction_and_matrices(
                    &key,
                    Fr::ZERO,
                    Fr::ZERO,
                    &forms,
                    prover.r1cs.public,
                    prover.r1cs.constraints(),
                    &signals,
                );
            assert_eq!(prover.proof(signals, values, &mut |_| {}), theirs.unwrap());

            let [(one, public), (other, _)] = [(); 2].map(|()| prover.prove(&inputs).unwrap());
            assert!(one.a != other.a && one.b != other.b && one.c != other.c);
            assert!(prover.verifier().verify(&compressed(&one), &public));
        }

        let mut short = key;
        short.h_query.pop();
        let refused =
            Prover::new(prover.r1cs.clone(), WitnessProgram::new(program.to_vec()), short);
        assert!(matches!(refused, Err(ProveError::Key { got: 63, want: 64 })));
    }
}
