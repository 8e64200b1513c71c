//! Groth16 on BN254 with one public input.

use alloc::vec::Vec;
use ark_bn254::{Bn254, Fr, G1Affine, G1Projective, G2Affine};
use ark_ec::pairing::Pairing as _;
use ark_ec::{AffineRepr as _, CurveGroup as _};
use ark_ff::{PrimeField as _, Zero as _};
use ark_serialize::{CanonicalDeserialize, Compress, Validate};

/// Bytes of a proof: A, B, C, compressed.
pub const PROOF_BYTES: usize = 128;
/// Bytes of a verifying key for one public input, compressed, as ark-groth16 writes it.
pub const KEY_BYTES: usize = 32 + 64 + 64 + 64 + 8 + 2 * 32;

/// A verifying key that has been checked: all its points are in their groups and none is at
/// infinity, gamma is G2's generator, delta is another point, and it is for one public input.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VerifyingKey {
    alpha: G1Affine,
    beta: G2Affine,
    delta: G2Affine,
    constant: G1Affine,
    factor: G1Affine,
}

/// Why a verifying key is refused. Proofs under keys with these faults can be forged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum KeyError {
    /// Not five points and two more, compressed.
    #[error("it is no verifying key for BN254")]
    Malformed,
    /// Another number of public inputs than one.
    #[error("it is for {0} public inputs, not for one")]
    PublicInputs(u64),
    /// A point at infinity.
    #[error("{0} is the point at infinity")]
    Identity(&'static str),
    /// The circuits have gamma as a constant.
    #[error("gamma is not the generator of G2")]
    Gamma,
    /// Proofs under such a key can be forged by anybody.
    #[error("delta is equal to gamma")]
    Delta,
}

fn next<T: CanonicalDeserialize>(rest: &mut &[u8], validate: Validate) -> Result<T, KeyError> {
    T::deserialize_with_mode(rest, Compress::Yes, validate).map_err(|_| KeyError::Malformed)
}

impl VerifyingKey {
    /// Reads ark-groth16's compressed form. Cost: about a millisecond.
    ///
    /// # Errors
    /// [`KeyError`].
    pub fn read(bytes: &[u8]) -> Result<VerifyingKey, KeyError> {
        VerifyingKey::read_with(bytes, Validate::Yes)
    }

    /// [`VerifyingKey::read`] for a key of this program's own, whose points a test has found to be
    /// in their groups.
    pub(crate) fn read_built_in(bytes: &[u8]) -> Result<VerifyingKey, KeyError> {
        VerifyingKey::read_with(bytes, Validate::No)
    }

    fn read_with(bytes: &[u8], validate: Validate) -> Result<VerifyingKey, KeyError> {
        let rest = &mut { bytes };
        let alpha: G1Affine = next(rest, validate)?;
        let [beta, gamma, delta] =
            [next::<G2Affine>(rest, validate)?, next(rest, validate)?, next(rest, validate)?];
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

    /// Whether `proof` is one about `public`. Points are checked to be in their groups. Cost: some
    /// 1.5 ms.
    #[must_use]
    pub fn verify(&self, proof: &[u8; PROOF_BYTES], public: Fr) -> bool {
        let rest = &mut proof.as_slice();
        let points =
            (next(rest, Validate::Yes), next(rest, Validate::Yes), next(rest, Validate::Yes));
        let (Ok::<G1Affine, _>(a), Ok::<G2Affine, _>(b), Ok::<G1Affine, _>(c)) = points else {
            return false;
        };
        let value: G1Projective = self.factor.mul_bigint(public.into_bigint()) + self.constant;
        // e(A, B) = e(alpha, beta) e(value, gamma) e(C, delta), with everything on one side.
        let left: Vec<G1Affine> = [a, -self.alpha, (-value).into_affine(), -c].into();
        let right = [b, self.beta, G2Affine::generator(), self.delta];
        let product = Bn254::multi_miller_loop(left, right);
        // The group is written additively: its zero is 1 in the field.
        Bn254::final_exponentiation(product).is_some_and(|output| output.is_zero())
    }
}
