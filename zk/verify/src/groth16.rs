//! Verifies Groth16 proofs on BN254 with one public input. The points are named as in Groth's
//! paper.

use alloc::vec::Vec;
use ark_bn254::{Bn254, Fr, G1Affine, G1Projective, G2Affine};
use ark_ec::pairing::Pairing as _;
use ark_ec::{AffineRepr as _, CurveGroup as _};
use ark_ff::{PrimeField as _, Zero as _};
use ark_serialize::{CanonicalDeserialize, Compress, Validate};

/// The size of a proof in bytes. It consists of the compressed points A, B and C.
pub const PROOF_BYTES: usize = 128;
/// The size in bytes of a verifying key for one public input, in ark-groth16's compressed form.
pub const KEY_BYTES: usize = 32 + 64 + 64 + 64 + 8 + 2 * 32;

/// A validated verifying key for one public input. All its points are in their groups, and none is
/// at infinity. Gamma is the generator of G2, and delta differs from it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VerifyingKey {
    alpha: G1Affine,
    beta: G2Affine,
    delta: G2Affine,
    /// The point IC0. A public input h enters the pairing equation as `constant + h * factor`.
    constant: G1Affine,
    /// The point IC1.
    factor: G1Affine,
}

/// Why a verifying key is refused. Proofs under keys with these faults can be forged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum KeyError {
    /// The bytes are not a verifying key in ark-groth16's compressed form.
    #[error("it is no verifying key for BN254")]
    Malformed,
    /// The key is not for exactly one public input.
    #[error("it is for {0} public inputs, not for one")]
    PublicInputs(u64),
    /// One of the key's points is the point at infinity.
    #[error("{0} is the point at infinity")]
    Identity(&'static str),
    /// Gamma is not the generator of G2, which the circuits have built in as gamma.
    #[error("gamma is not the generator of G2")]
    Gamma,
    /// Delta equals gamma, which lets anybody forge proofs.
    #[error("delta is equal to gamma")]
    Delta,
}

fn next<T: CanonicalDeserialize>(rest: &mut &[u8], validate: Validate) -> Result<T, KeyError> {
    T::deserialize_with_mode(rest, Compress::Yes, validate).map_err(|_| KeyError::Malformed)
}

impl VerifyingKey {
    /// Decodes and validates a key in ark-groth16's compressed form. This takes about a
    /// millisecond.
    ///
    /// # Errors
    /// [`KeyError`].
    pub fn read(bytes: &[u8]) -> Result<VerifyingKey, KeyError> {
        VerifyingKey::read_with(bytes, Validate::Yes)
    }

    /// Decodes a built-in key like [`VerifyingKey::read`], but does not check that its points are
    /// in their groups. A test checks that instead.
    pub(crate) fn read_built_in(bytes: &[u8]) -> Result<VerifyingKey, KeyError> {
        VerifyingKey::read_with(bytes, Validate::No)
    }

    fn read_with(bytes: &[u8], validate: Validate) -> Result<VerifyingKey, KeyError> {
        let rest = &mut { bytes };
        let alpha: G1Affine = next(rest, validate)?;
        let [beta, gamma, delta] =
            [next::<G2Affine>(rest, validate)?, next(rest, validate)?, next(rest, validate)?];
        // A list follows with one constant point, and one point for each public input.
        let values: u64 = next(rest, validate)?;
        if values != 2 {
            return Err(KeyError::PublicInputs(values.saturating_sub(1)));
        }
        let [constant, factor] = [next::<G1Affine>(rest, validate)?, next(rest, validate)?];
        if !rest.is_empty() {
            return Err(KeyError::Malformed);
        }
        let points = [
            ("alpha", alpha.is_zero()),
            ("beta", beta.is_zero()),
            ("delta", delta.is_zero()),
            ("the constant term", constant.is_zero()),
            ("the factor of the public input", factor.is_zero()),
        ];
        if let Some((name, _)) = points.into_iter().find(|(_, is_zero)| *is_zero) {
            return Err(KeyError::Identity(name));
        }
        if gamma != G2Affine::generator() {
            return Err(KeyError::Gamma);
        }
        if delta == gamma {
            return Err(KeyError::Delta);
        }
        Ok(VerifyingKey { alpha, beta, delta, constant, factor })
    }

    /// Returns whether `proof` is valid for the public input `public`. This also checks that the
    /// proof's points are in their groups, and takes about 1.5 ms.
    #[must_use]
    pub fn verify(&self, proof: &[u8; PROOF_BYTES], public: Fr) -> bool {
        let rest = &mut proof.as_slice();
        let points =
            (next(rest, Validate::Yes), next(rest, Validate::Yes), next(rest, Validate::Yes));
        let (Ok::<G1Affine, _>(a), Ok::<G2Affine, _>(b), Ok::<G1Affine, _>(c)) = points else {
            return false;
        };
        let value: G1Projective = self.factor.mul_bigint(public.into_bigint()) + self.constant;
        // Check e(A, B) = e(alpha, beta) e(value, gamma) e(C, delta), with all pairings moved to
        // one side.
        let left: Vec<G1Affine> = [a, -self.alpha, (-value).into_affine(), -c].into();
        let right = [b, self.beta, G2Affine::generator(), self.delta];
        let product = Bn254::multi_miller_loop(left, right);
        // The library writes the target group additively, so `is_zero` tests for the field
        // element 1.
        Bn254::final_exponentiation(product).is_some_and(|output| output.is_zero())
    }
}
