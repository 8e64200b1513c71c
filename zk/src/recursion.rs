//! Proofs inside proofs: the hash of a verifying key, and the hints with which a circuit verifies a
//! proof under it.
//!
//! A circuit cannot contain its own key. So it takes the key as a hint, and its claim commits to
//! the key's hash. The reader compares that hash with the one in genesis, and checks one proof.

use crate::verifier::{Shape, Verification, Word, key_hash};
use ark_bn254::{Bn254, G2Affine};
use ark_ec::AffineRepr as _;
use ark_groth16::{Proof, VerifyingKey};
use smt_types::crypto::Field;

/// Why a verifying key is none that the circuit verifies under.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum KeyError {
    /// gamma is not the generator of G2, which the circuit has as a constant.
    #[error("gamma is not the generator of G2")]
    Gamma,
    /// With delta = gamma anybody forges proofs.
    #[error("delta is equal to gamma")]
    Delta,
    /// A point at infinity, or the point that makes a table entry infinite.
    #[error("{0} is the point at infinity")]
    Identity(&'static str),
    /// Not one public input.
    #[error("the key is for {0} public inputs, not for one")]
    PublicInputs(usize),
    /// The light client refuses its bytes.
    #[error(transparent)]
    Bytes(#[from] smt_verify::KeyError),
    /// The network is larger than one `Step`.
    #[error("a network of this size also needs a verifying key for the circuit `join`")]
    NoJoin,
}

/// The hash of a verifying key, as the circuits compute it: of the words that the circuit takes of
/// the key, all of which follow from it. Its points are taken to be in their groups, as reading a
/// key checks. Cost: some milliseconds.
///
/// # Errors
/// [`KeyError`] for a key that no such circuit has, or that would let anybody forge.
pub fn vk_hash(key: &VerifyingKey<Bn254>) -> Result<Field, KeyError> {
    Ok(Field::from_ark(&key_hash(&words(key)?)))
}

fn words(key: &VerifyingKey<Bn254>) -> Result<Vec<Word>, KeyError> {
    let [zero, one] = key.gamma_abc_g1[..] else {
        return Err(KeyError::PublicInputs(key.gamma_abc_g1.len().saturating_sub(1)));
    };
    let identities = [
        ("alpha", key.alpha_g1.is_zero()),
        ("beta", key.beta_g2.is_zero()),
        ("delta", key.delta_g2.is_zero()),
        ("IC0", zero.is_zero()),
        ("IC1", one.is_zero()),
    ];
    if let Some((name, _)) = identities.into_iter().find(|(_, is_zero)| *is_zero) {
        return Err(KeyError::Identity(name));
    }
    if key.gamma_g2 != G2Affine::generator() {
        return Err(KeyError::Gamma);
    }
    if key.delta_g2 == key.gamma_g2 {
        return Err(KeyError::Delta);
    }
    Shape::whole().key(key).ok_or(KeyError::Identity("a point made of IC0 and IC1"))
}

/// The hints of the template `Proof`, for a proof with its public input or for none. `None` if the
/// proof does not verify under the key.
pub(crate) fn hints(
    key: &VerifyingKey<Bn254>,
    proof: Option<(Proof<Bn254>, Field)>,
) -> Option<Vec<Field>> {
    let (shape, words) = (Shape::whole(), words(key).ok()?);
    let verification = match proof {
        Some((proof, public)) => Verification::new(&shape, &words, &proof, public.to_ark()),
        None => Verification::none(&shape, &words),
    };
    Some(verification?.inputs().elements())
}
