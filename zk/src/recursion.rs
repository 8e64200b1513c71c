//! Support for recursive proofs: the hash of a verifying key, and the [hints](crate::verifier) with
//! which a circuit verifies a proof under that key.
//!
//! A recursive circuit verifies earlier proofs of itself. But it cannot contain its own verifying
//! key, because the key is derived from the circuit. So the key is passed in as a hint, and the
//! circuit's claim commits to the key's hash. A light client checks that hash against genesis, and
//! then has to verify only the latest proof.
//!
//! A Groth16 verifying key consists of the points alpha, beta, gamma and delta, and the points IC0
//! and IC1 for the public input. The circuits support only one public input, and require gamma to
//! be the generator of G2.
//!
//! The hash covers values that are precomputed from these points, rather than the points
//! themselves. So the circuit can skip the parts of the pairings that depend only on the key.

use crate::verifier::{Shape, Verification, Word, key_hash};
use ark_bn254::{Bn254, G2Affine};
use ark_ec::AffineRepr as _;
use ark_groth16::{Proof, VerifyingKey};
use smt_types::crypto::Field;

/// The reason why the circuits cannot verify proofs under a verifying key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum KeyError {
    /// The key's gamma is not the generator of G2, which the circuit has built in as gamma.
    #[error("gamma is not the generator of G2")]
    Gamma,
    /// The key's delta equals its gamma, which lets anybody forge proofs.
    #[error("delta is equal to gamma")]
    Delta,
    /// A point of the key, or a point that is precomputed from the key, is the point at infinity.
    #[error("{0} is the point at infinity")]
    Identity(&'static str),
    /// The key is not for exactly one public input.
    #[error("the key is for {0} public inputs, not for one")]
    PublicInputs(usize),
    /// The light client's decoder refuses the key's bytes.
    #[error(transparent)]
    Bytes(#[from] smt_verify::KeyError),
    /// The network is too large for one `Step`, but no key for `Join` was given.
    #[error("a network of this size also needs a verifying key for the circuit `join`")]
    NoJoin,
}

/// Computes the hash of a verifying key as the circuits do, which takes a few milliseconds.
///
/// The hash covers the [`Word`]s that are precomputed from the key and passed to the circuit. The
/// key's points must be in their groups, which is checked when a key is read.
///
/// # Errors
/// [`KeyError`] if the key cannot belong to one of our circuits, or would let anybody forge proofs.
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

/// Computes the hints with which the template `Proof` (`circuits/lib/proof.circom`) verifies
/// `proof`, given with its public input. Pass no proof if the circuit is to skip the verification.
///
/// Returns `None` if the circuits cannot use `key`, or if the proof does not verify under it.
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
