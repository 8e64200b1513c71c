//! What the second phase takes of the first: the Lagrange polynomials of a domain at the secret
//! tau, in both groups.
//!
//! A `.ptau` file: 1 header; 2 powers of tau in G1, 3 in G2, 4 times alpha, 5 times beta, 6 beta in
//! G2; 7 contributions; 12 to 15 the Lagrange polynomials that follow from 2 to 5, for each power
//! of two. The last ones are there if the file was prepared for the second phase. [`Phase1::read`]
//! checks that all points belong to one tau, alpha and beta. Who took part, and whether they showed
//! what they knew, `snarkjs powersoftau verify` says, or a hash that many have published.

use super::CeremonyError;
use super::points::{Affine, Curve, G1Affine, G1Projective, G2Affine, read, same_ratio, size, sum};
use super::random::Stream;
use super::sections::{Sections, is_field, number};
use crate::artefacts::INSECURE_SEED;
use crate::setup::Seeded;
use ark_bn254::{Bn254, Fq, Fr};
use ark_ec::{AffineRepr as _, CurveGroup, PrimeGroup as _};
use ark_ff::UniformRand as _;
use ark_groth16::VerifyingKey;
use ark_poly::{EvaluationDomain as _, Radix2EvaluationDomain};
use std::io::{Read, Seek};

/// Sections of the Lagrange polynomials.
const LAGRANGE: [u32; 4] = [12, 13, 14, 15];

/// A first phase, for circuits of one size. Memory: 450 bytes a constraint of its domain.
#[derive(Clone, Debug)]
pub struct Phase1 {
    /// log2 of the domain's size m.
    pub(super) power: u32,
    /// tau^i for i < 2m; the last may be missing, and is infinity then.
    pub(super) powers: Vec<G1Affine>,
    pub(super) tau_g2: G2Affine,
    pub(super) alpha_g1: G1Affine,
    pub(super) beta_g1: G1Affine,
    pub(super) beta_g2: G2Affine,
    /// Of the domain of m elements.
    pub(super) lagrange_g1: Vec<G1Affine>,
    pub(super) lagrange_g2: Vec<G2Affine>,
    pub(super) alpha_lagrange: Vec<G1Affine>,
    pub(super) beta_lagrange: Vec<G1Affine>,
    /// Of the domain of 2m elements, those at odd indices.
    pub(super) odd: Vec<G1Affine>,
}

/// `count` points of a section, behind the first `from`.
fn points<P: Curve, R: Read + Seek>(
    file: &mut Sections<R>,
    section: u32,
    from: u64,
    count: u64,
    name: &'static str,
) -> Result<Vec<Affine<P>>, CeremonyError> {
    let size = u64::try_from(size::<P>()).unwrap_or(u64::MAX);
    read(&file.part(section, from.saturating_mul(size), count.saturating_mul(size))?, name)
}

/// The point of a list that has one.
fn only<P: Curve>(list: Vec<Affine<P>>) -> Affine<P> {
    list.first().copied().unwrap_or_default()
}

impl Phase1 {
    /// Reads what circuits with 2^`power` constraints need, and checks it. Cost: some 300 µs a
    /// constraint on one core.
    ///
    /// # Errors
    /// [`CeremonyError`] for a file that is too small, not prepared, damaged, or contradicts
    /// itself.
    pub fn read(
        source: impl Read + Seek,
        power: u32,
        progress: &mut dyn FnMut(f64),
    ) -> Result<Phase1, CeremonyError> {
        let mut file = Sections::open(source, "ptau")?;
        let header = file.whole(1)?;
        let rest = &mut header.as_slice();
        if !is_field::<Fq>(rest) {
            return Err(file.fault("it is for another curve"));
        }
        let got = number(rest).unwrap_or(0);
        // From 2^15 constraints on, snarkjs's hash of a circuit takes one more power of tau than a
        // file of the same size has.
        let want = if power < 15 { power } else { power.saturating_add(1) };
        if got < want || power > 27 {
            return Err(CeremonyError::Power { got, want });
        }
        if LAGRANGE.iter().any(|section| file.length(*section) == 0) {
            return Err(file.fault("it is not prepared: snarkjs powersoftau prepare phase2"));
        }
        let size = 1u64 << power;
        let twice = size.saturating_mul(2);
        let mut g1 = |section, from, count, name| {
            points::<ark_bn254::g1::Config, _>(&mut file, section, from, count, name)
        };
        let there = if got > power { twice } else { twice.saturating_sub(1) };
        let mut powers = g1(2, 0, there, "tau")?;
        powers.resize(usize::try_from(twice).unwrap_or(usize::MAX), G1Affine::zero());
        // The polynomials for 2^p constraints stand behind those for fewer, 2^p - 1 in all.
        let before = size.saturating_sub(1);
        let lagrange_g1 = g1(12, before, size, "tau's polynomials")?;
        let odd = g1(12, twice.saturating_sub(1), twice, "tau's larger polynomials")?
            .into_iter()
            .skip(1)
            .step_by(2)
            .collect();
        let (alpha_g1, beta_g1) = (g1(4, 0, 1, "alpha")?, g1(5, 0, 1, "beta")?);
        let alpha_lagrange = g1(14, before, size, "alpha's polynomials")?;
        let beta_lagrange = g1(15, before, size, "beta's polynomials")?;
        progress(0.2);
        let mut g2 = |section, from, count, name| {
            points::<ark_bn254::g2::Config, _>(&mut file, section, from, count, name)
        };
        let (tau_g2, beta_g2) = (g2(3, 1, 1, "tau in G2")?, g2(6, 0, 1, "beta in G2")?);
        let phase1 = Phase1 {
            power,
            powers,
            tau_g2: only(tau_g2),
            alpha_g1: only(alpha_g1),
            beta_g1: only(beta_g1),
            beta_g2: only(beta_g2),
            lagrange_g1,
            lagrange_g2: g2(13, before, size, "tau's polynomials in G2")?,
            alpha_lagrange,
            beta_lagrange,
            odd,
        };
        progress(0.5);
        phase1.check()?;
        progress(1.0);
        Ok(phase1)
    }

    /// That there are a tau outside the domain, an alpha and a beta, none of them 0, from which all
    /// points follow: lists are compared by their sums with random factors.
    pub(super) fn check(&self) -> Result<(), CeremonyError> {
        let fault = |is_right: bool, fault| {
            if is_right { Ok(()) } else { Err(CeremonyError::Phase1(fault)) }
        };
        let (g1, g2) = (G1Affine::generator(), G2Affine::generator());
        let size = self.lagrange_g1.len();
        let mut random = Stream::secret()?;

        fault(self.powers.first() == Some(&g1), "the first power of tau is not 1")?;
        // A tau inside the domain would make its polynomials 0 and 1.
        fault(self.powers.get(size) != Some(&g1), "tau is a root of 1")?;
        // The last power may be missing.
        let factors = random.factors(size.saturating_mul(2).saturating_sub(2));
        let shifted = self.powers.get(1..).unwrap_or_default();
        let next = [sum(&self.powers, &factors), sum(shifted, &factors)];
        fault(same_ratio(next, [g2, self.tau_g2]), "the powers of tau are none")?;
        let last = self.powers.last().copied().unwrap_or_default();
        let before = self.powers.iter().rev().nth(1).copied().unwrap_or_default();
        fault(
            last.is_zero() || same_ratio([before, last], [g2, self.tau_g2]),
            "the powers of tau are none",
        )?;

        // A polynomial by its values, which are the factors, and by its coefficients.
        let factors = random.factors(size);
        let values = sum(&self.lagrange_g1, &factors);
        fault(
            values == self.polynomial(factors.clone()),
            "the polynomials do not follow from tau",
        )?;
        let odd = random.factors(size);
        let spread = odd.iter().flat_map(|factor| [Fr::default(), *factor]).collect();
        fault(
            sum(&self.odd, &odd) == self.polynomial(spread),
            "the larger polynomials do not follow from tau",
        )?;

        let in_g2 = sum(&self.lagrange_g2, &factors);
        fault(same_ratio([g1, values], [g2, in_g2]), "the polynomials in G2 are others")?;
        fault(same_ratio([g1, self.beta_g1], [g2, self.beta_g2]), "beta in G2 is another")?;
        let beta = [values, sum(&self.beta_lagrange, &factors)];
        fault(same_ratio(beta, [g2, self.beta_g2]), "beta's polynomials do not follow from beta")?;
        // alpha is in G1 alone: e(alpha, values) = e(alpha's polynomials, 1).
        let alpha = sum(&self.alpha_lagrange, &factors);
        fault(!self.alpha_g1.is_zero(), "alpha is 0")?;
        fault(
            same_ratio([self.alpha_g1, alpha], [g2, in_g2]),
            "alpha's polynomials do not follow from alpha",
        )
    }

    /// The polynomial with these values on its domain, at tau.
    fn polynomial(&self, values: Vec<Fr>) -> G1Affine {
        let domain = Radix2EvaluationDomain::new(values.len());
        let coefficients = domain
            .map(|domain: Radix2EvaluationDomain<Fr>| domain.ifft(&values))
            .unwrap_or_default();
        sum(&self.powers, &coefficients)
    }
}

/// Whether a key has an alpha that everybody knows: it is a development key, or was begun from the
/// first phase of one.
#[must_use]
pub fn is_insecure(key: &VerifyingKey<Bn254>) -> bool {
    let alpha = Fr::rand(&mut Seeded::new(&INSECURE_SEED));
    key.alpha_g1 == (G1Projective::generator() * alpha).into_affine()
}
