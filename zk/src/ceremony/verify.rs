//! Verifies a key against circuit, first phase and transcript.

use super::points::{G1Affine, same_ratio, sum};
use super::random::Stream;
use super::{CeremonyError, Origin, Phase1, Zkey, contribution};
use crate::r1cs::R1cs;
use ark_bn254::{Bn254, G2Affine};
use ark_ec::AffineRepr as _;
use ark_groth16::ProvingKey;

impl Zkey {
    /// Checks for faults that let anybody forge: in the key's points, or because no contributor had
    /// a secret.
    ///
    /// # Errors
    /// [`CeremonyError::Identity`], [`CeremonyError::Gamma`], [`CeremonyError::Delta`],
    /// [`CeremonyError::NoSecret`].
    pub(super) fn is_sound(&self) -> Result<(), CeremonyError> {
        let (key, vk) = (&self.key, &self.key.vk);
        let points = [
            ("alpha", vk.alpha_g1.is_zero()),
            ("beta", vk.beta_g2.is_zero() || key.beta_g1.is_zero()),
            ("delta", vk.delta_g2.is_zero() || key.delta_g1.is_zero()),
            ("IC", vk.gamma_abc_g1.iter().any(G1Affine::is_zero)),
        ];
        if let Some((name, _)) = points.into_iter().find(|(_, is_zero)| *is_zero) {
            return Err(CeremonyError::Identity(name));
        }
        if vk.gamma_g2 != G2Affine::generator() {
            return Err(CeremonyError::Gamma);
        }
        if vk.delta_g2 == vk.gamma_g2 {
            return Err(CeremonyError::Delta);
        }
        let has_secret =
            self.contributions.iter().any(|contribution| contribution.origin == Origin::Secret);
        if has_secret { Ok(()) } else { Err(CeremonyError::NoSecret) }
    }

    /// Checks the whole ceremony: that the key was begun from this circuit and first phase; that
    /// each contributor knew the factor by which they changed delta, and the last a beacon, if
    /// there is one, gives what it should; that the key's delta is where this leads, and all else
    /// is as it was, divided by delta where it has to be. Cost: as of [`Zkey::begin`].
    ///
    /// Whether one of the contributors has forgotten their secret, only they know.
    ///
    /// # Errors
    /// [`CeremonyError`] with the first thing that does not hold.
    pub fn verify(
        &self,
        r1cs: &R1cs,
        phase1: &Phase1,
        progress: &mut dyn FnMut(f64),
    ) -> Result<(), CeremonyError> {
        self.is_sound()?;
        let delta = contribution::check(&self.circuit, &self.contributions)?;
        let begun = Zkey::begin(r1cs, phase1, progress)?;
        let (was, is) = (&begun.key, &self.key);
        let holds =
            |is_right: bool, fault| if is_right { Ok(()) } else { Err(CeremonyError::Key(fault)) };
        holds(was.vk.gamma_abc_g1.len() == is.vk.gamma_abc_g1.len(), "IC has another length")?;
        holds(was.a_query.len() == is.a_query.len(), "it is for another number of signals")?;
        holds(was.vk.gamma_abc_g1 == is.vk.gamma_abc_g1, "IC")?;
        let secrets = |key: &ProvingKey<Bn254>| (key.vk.alpha_g1, key.beta_g1, key.vk.beta_g2);
        holds(secrets(was) == secrets(is), "alpha or beta")?;
        holds(was.a_query == is.a_query, "A")?;
        holds(was.b_g1_query == is.b_g1_query && was.b_g2_query == is.b_g2_query, "B")?;
        holds(begun.factors == self.factors, "the constraints' factors")?;
        holds(begun.circuit == self.circuit, "the hash that contributions are bound to")?;

        let (g1, g2) = (G1Affine::generator(), G2Affine::generator());
        holds(is.delta_g1 == delta, "delta is not what the contributions lead to")?;
        holds(same_ratio([g1, delta], [g2, is.vk.delta_g2]), "delta in G2 is another")?;
        let mut random = Stream::secret()?;
        let mut is_divided = |was: &[G1Affine], is: &[G1Affine]| {
            let factors = random.factors(was.len());
            // A circuit may have no private signals at all.
            let sums = [sum(is, &factors), sum(was, &factors)];
            was.len() == is.len()
                && (was.is_empty() || same_ratio(sums, [g2, self.key.vk.delta_g2]))
        };
        holds(is_divided(&was.l_query, &is.l_query), "L")?;
        holds(is_divided(&was.h_query, &is.h_query), "H")
    }
}
