//! Generates a Groth16 proving key for a test network, without a multi-party setup ceremony.
//!
//! The secrets come from the operating system's random numbers, and exist only in the memory of the
//! process. Nobody else can check that, so users of the key's proofs have to trust the person who
//! made it.
//!
//! Such a key must not be mistaken for a ceremony's key, even if only its 296-byte verifying key is
//! copied. So the key itself carries a tag: the x coordinates of its points alpha, beta and delta
//! each end in ten zero bits. To produce the tag, each secret is incremented from a random start
//! until its point qualifies. The secret keeps more than 240 bits of entropy.
//!
//! A ceremony's key has the tag by chance once in 2³⁰ times. The tag prevents mistakes, but not
//! fraud: only a ceremony's transcript proves that the ceremony took place.
#![allow(clippy::arithmetic_side_effects, reason = "field elements and points have no overflow")]

use crate::prover::ProveError;
use crate::r1cs::R1cs;
use crate::setup::{self, Seeded};
use ark_bn254::{Bn254, Fq, Fr, G1Affine, G2Affine};
use ark_ec::{AffineRepr, CurveGroup as _};
use ark_ff::{Field as _, PrimeField as _, UniformRand as _};
use ark_groth16::{ProvingKey, VerifyingKey};

/// The number of zero bits at the end of a tagged point's x coordinate.
const TAG_BITS: u32 = 10;

/// The reason why a key could not be generated.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SoloError {
    /// The operating system could not supply random bytes.
    #[error("cannot get random bytes from the system: {0}")]
    Random(getrandom::Error),
    /// The circuit is too large.
    #[error(transparent)]
    Circuit(#[from] ProveError),
}

/// Generates a proving key from fresh secrets, which it does not return. `progress` is called with
/// the fraction of the work that is done, from 0 to 1.
///
/// # Errors
/// [`SoloError`].
pub fn key(r1cs: &R1cs, progress: &mut dyn FnMut(f64)) -> Result<ProvingKey<Bn254>, SoloError> {
    let mut seed = [0u8; 32];
    getrandom::fill(&mut seed).map_err(SoloError::Random)?;
    let random = &mut Seeded::new(&seed);
    Ok(setup::key_of(r1cs, secrets(random), random, progress).map_err(ProveError::Groth16)?)
}

/// Draws the secrets alpha, beta and delta so that their points have the tag.
pub fn secrets(random: &mut Seeded) -> [Fr; 3] {
    [tagged::<G1Affine>(random), tagged::<G2Affine>(random), tagged::<G2Affine>(random)]
}

/// Returns whether the key has the tag, which means that [`key`] has made it.
#[must_use]
pub fn is_tagged(key: &VerifyingKey<Bn254>) -> bool {
    has_tag(&key.alpha_g1) && has_tag(&key.beta_g2) && has_tag(&key.delta_g2)
}

/// Draws a random secret whose multiple of the generator has the tag. This takes about
/// 2^[`TAG_BITS`] point additions.
fn tagged<P: AffineRepr<ScalarField = Fr, BaseField: ark_ff::Field<BasePrimeField = Fq>>>(
    random: &mut Seeded,
) -> Fr {
    let mut secret = Fr::rand(random);
    let mut point = (P::generator() * secret).into_affine();
    while !has_tag(&point) {
        secret += Fr::ONE;
        point = (point + P::generator()).into_affine();
    }
    secret
}

/// Returns whether the point's x coordinate ends in the zero bits of the tag. In G2, where a
/// coordinate has two components, only the first is examined.
fn has_tag<P: AffineRepr<BaseField: ark_ff::Field<BasePrimeField = Fq>>>(point: &P) -> bool {
    let first = point.x().and_then(|x| x.to_base_prime_field_elements().next());
    first.is_some_and(|x| {
        let [low, ..] = x.into_bigint().0;
        low.trailing_zeros() >= TAG_BITS
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ceremony::is_insecure;

    #[test]
    fn each_key_has_new_secrets_and_the_mark() {
        let r1cs = R1cs::read(include_bytes!("../../circuits/vectors/triangle-4.r1cs")).unwrap();
        let [one, other] = [(); 2].map(|()| key(&r1cs, &mut |_| {}).unwrap().vk);
        assert!(
            one.alpha_g1 != other.alpha_g1
                && one.beta_g2 != other.beta_g2
                && one.delta_g2 != other.delta_g2
        );
        assert!(one.beta_g2 != one.delta_g2);
        assert!(is_tagged(&one) && is_tagged(&other) && !is_insecure(&one));
        assert!(!is_tagged(&setup::key(&r1cs, &[3; 32], &mut |_| {}).unwrap().vk));
    }
}
