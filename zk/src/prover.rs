//! Groth16 on BN254 over circom's artefacts: a proof, its check.
//!
//! Two things differ from the paper's prover, and neither shows in a proof:
//!
//! - The sums over the signals are linear, so each proof adds only the *changes* since the last
//!   one. Padded shards, unchanged headers and the verifying key then cost nothing.
//! - A proof is made without secrets, which saves the sum for B in G1, and is randomised
//!   afterwards. That gives the same distribution. Source: Baghery, Kohlweiss, Siim and Volkhov,
//!   "Another Look at Extraction and Randomization of Groth's zk-SNARK" (2020).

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

/// A circuit with its key, ready to prove. Memory: some 600 bytes a constraint, and 300 more while
/// it proves.
pub struct Prover {
    r1cs: R1cs,
    /// Computes witnesses from the constraints, if the circuit allows it.
    solver: Option<Solver>,
    /// Computes them otherwise.
    program: Option<WitnessProgram>,
    /// The quotient's points in the order in which `domain` gives values, and none for B in G1.
    key: ProvingKey<Bn254>,
    domain: Domain,
    /// Those of the last proof.
    sums: Mutex<Sums>,
}

/// Signals, and the sums of their multiples of the key's points. By default all are 0.
#[derive(Default)]
struct Sums {
    signals: Vec<Fr>,
    a: G1Projective,
    b: G2Projective,
    private: G1Projective,
}

/// A prepared verifying key.
pub struct Verifier(PreparedVerifyingKey<Bn254>);

/// Why there is no proof.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ProveError {
    /// A constraint system that cannot be read.
    #[error("reading the constraint system")]
    R1cs(#[from] R1csError),
    /// No witness.
    #[error("computing the witness")]
    Witness(#[from] WitnessError),
    /// The witness does not satisfy the constraints: program and constraint system do not belong
    /// together.
    #[error("the witness violates constraint {0}")]
    Constraint(usize),
    /// A proving key of another constraint system.
    #[error(
        "the proving key is of another circuit: it has {got} points where there should be {want}"
    )]
    Key {
        /// The key's.
        got: usize,
        /// What the circuit needs.
        want: usize,
    },
    /// The operating system gives no random numbers.
    #[error("no random numbers: {0}")]
    Random(getrandom::Error),
    /// The library refuses.
    #[error("Groth16: {0}")]
    Groth16(SynthesisError),
}

impl From<SynthesisError> for ProveError {
    fn from(error: SynthesisError) -> ProveError {
        ProveError::Groth16(error)
    }
}

/// The canonical bytes of a point or a record of points.
#[must_use]
pub fn compressed(value: &impl CanonicalSerialize) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(value.compressed_size());
    if value.serialize_compressed(&mut bytes).is_err() {
        unreachable!("writing to memory does not fail");
    }
    bytes
}

/// Whether a key has as many points as a proof of these constraints takes.
///
/// # Errors
/// [`ProveError::Key`] if it has not.
pub(crate) fn fits(key: &ProvingKey<Bn254>, r1cs: &R1cs) -> Result<(), ProveError> {
    let domain = r1cs
        .constraints()
        .saturating_add(r1cs.public)
        .checked_next_power_of_two()
        .unwrap_or(usize::MAX);
    let private = r1cs.signals.saturating_sub(r1cs.public);
    let points = [
        (key.a_query.len(), r1cs.signals),
        (key.l_query.len(), private),
        (key.h_query.len(), domain),
    ];
    match points.into_iter().find(|(got, want)| got != want) {
        Some((got, want)) => Err(ProveError::Key { got, want }),
        None => Ok(()),
    }
}

impl Prover {
    /// Of parts that belong together.
    ///
    /// # Errors
    /// [`ProveError::Key`] for a key of another size. Whether it is this circuit's, the first proof
    /// shows.
    pub fn new(
        r1cs: R1cs,
        program: WitnessProgram,
        key: ProvingKey<Bn254>,
    ) -> Result<Prover, ProveError> {
        Ok(Prover { program: Some(program), ..Prover::without_program(r1cs, key)? })
    }

    /// For a circuit whose witnesses the [`Solver`] computes.
    ///
    /// # Errors
    /// As [`Prover::new`].
    pub fn without_program(r1cs: R1cs, mut key: ProvingKey<Bn254>) -> Result<Prover, ProveError> {
        fits(&key, &r1cs)?;
        let domain =
            Domain::new(key.h_query.len()).ok_or(SynthesisError::PolynomialDegreeTooLarge)?;
        reverse_bits(&mut key.h_query);
        key.b_g1_query = Vec::new();
        Ok(Prover {
            solver: Solver::new(&r1cs),
            r1cs,
            program: None,
            key,
            domain,
            sums: Mutex::default(),
        })
    }

    /// With a key from a fixed seed. **Insecure**: whoever knows the seed can prove anything. For
    /// development networks alone.
    ///
    /// # Errors
    /// [`ProveError`] for artefacts that are none.
    pub fn with_insecure_key(
        r1cs: &[u8],
        program: &[u8],
        seed: [u8; 32],
    ) -> Result<Prover, ProveError> {
        let r1cs = R1cs::read(r1cs)?;
        let key = setup::key(&r1cs, &seed, &mut |_| {})?;
        Prover::new(r1cs, WitnessProgram::read(program)?, key)
    }

    /// What the proofs of this key are checked with.
    #[must_use]
    pub fn verifier(&self) -> Verifier {
        Verifier(prepare_verifying_key(&self.key.vk))
    }

    /// The verifying key.
    #[must_use]
    pub fn verifying_key(&self) -> &VerifyingKey<Bn254> {
        &self.key.vk
    }

    /// Constraints of the circuit.
    #[must_use]
    pub fn constraints(&self) -> usize {
        self.r1cs.constraints()
    }

    /// A proof for these inputs, and the public values it is about: outputs, then public inputs.
    /// Two proofs of one statement differ.
    ///
    /// # Errors
    /// [`ProveError::Witness`] for a false statement.
    pub fn prove(&self, inputs: &Inputs) -> Result<(Proof<Bn254>, Vec<Field>), ProveError> {
        self.prove_in_stages(inputs, &mut |_| {})
    }

    /// [`Prover::prove`]; `done` hears the name of each stage when it ends.
    ///
    /// # Errors
    /// As there.
    pub fn prove_in_stages(
        &self,
        inputs: &Inputs,
        done: &mut dyn FnMut(&'static str),
    ) -> Result<(Proof<Bn254>, Vec<Field>), ProveError> {
        let (signals, values) = self.witness(inputs)?;
        done("witness");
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

    /// All signals, and the values of a, b and c in the constraints, which hold.
    fn witness(&self, inputs: &Inputs) -> Result<(Vec<Fr>, [Vec<Fr>; 3]), ProveError> {
        let elements: Vec<Fr> =
            inputs.0.iter().flat_map(|(_, values)| values).map(Field::to_ark).collect();
        let solved = self.solver.as_ref().and_then(|solver| solver.signals(&self.r1cs, &elements));
        if let Some(signals) = solved
            && let Ok(values) = self.r1cs.values(&signals)
        {
            return Ok((signals, values));
        }
        // It also says what is wrong with a false statement.
        let signals =
            self.program.as_ref().ok_or(SynthesisError::Unsatisfiable)?.signals(inputs)?;
        let values = self.r1cs.values(&signals).map_err(ProveError::Constraint)?;
        Ok((signals, values))
    }

    /// The proof for these signals with the paper's r and s set to 0, so **it hides nothing yet**.
    /// `values`: of a, b and c in the constraints.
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
        // A proof that is made meanwhile starts from 0.
        let Sums { signals: mut changes, mut a, mut b, mut private } = mem::take(&mut *kept());
        changes.resize(signals.len(), Fr::ZERO);
        changes.iter_mut().zip(&signals).for_each(|(old, new)| *old = *new - *old);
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

    /// The values of a b - c on the odd coset of the domain, as the polynomials that they are in
    /// the constraints. They are those of the quotient times the domain's polynomial, which the
    /// key's points have in them.
    #[expect(clippy::arithmetic_side_effects, reason = "field elements have no overflow")]
    fn quotient(&self, signals: &[Fr], mut values: [Vec<Fr>; 3]) -> Vec<Fr> {
        // A constraint more for each public signal, as in the key.
        values[0].extend(signals.iter().take(self.r1cs.public));
        for values in &mut values {
            values.resize(self.domain.size(), Fr::ZERO);
            reverse_bits(values);
            self.domain.to_odd_coset(values);
        }
        let ([mut a, b, c], scale) = (values, self.domain.size_inverse());
        for ((a, b), c) in a.iter_mut().zip(b).zip(c) {
            *a = (*a * b * scale - c) * scale;
        }
        a
    }
}

impl Verifier {
    /// Whether these 128 bytes are a proof about these public values. Points are checked to be in
    /// their groups, and values to be as many as the key has: the library takes missing ones for 0
    /// and leaves out what is too much.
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
    use crate::setup::tests::SnarkjsReduction;

    #[test]
    fn each_proof_of_a_series_is_the_librarys_and_is_then_randomised() {
        let r1cs = include_bytes!("../../circuits/vectors/triangle-4.r1cs");
        let program = include_bytes!("../../circuits/vectors/triangle-4.wasm");
        let prover = Prover::with_insecure_key(r1cs, program, [3; 32]).unwrap();
        let key = setup::key(&prover.r1cs, &[3; 32], &mut |_| {}).unwrap();
        let forms =
            prover.r1cs.forms().map(|form| form.map(Iterator::collect).collect::<Vec<Vec<_>>>());
        let values = |numbers: [u64; 6]| numbers.map(Field::from_u64).to_vec();
        for sent in [[3, 15, 0, 1, 8, 7], [15; 6], [4, 15, 0, 9, 8, 7]] {
            let inputs =
                Inputs(vec![("sent", values(sent)), ("received", values([0, 8, 3, 7, 14, 1]))]);
            let (signals, values) = prover.witness(&inputs).unwrap();
            let theirs =
                Groth16::<Bn254, SnarkjsReduction>::create_proof_with_reduction_and_matrices(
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

        let mut short = prover.key.clone();
        short.h_query.pop();
        let refused =
            Prover::new(prover.r1cs.clone(), WitnessProgram::read(program).unwrap(), short);
        assert!(matches!(refused, Err(ProveError::Key { got: 63, want: 64 })));
    }
}
