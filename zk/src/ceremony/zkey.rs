//! The `.zkey` file: proving key, verifying key and transcript.
//!
//! Sections: 1 protocol; 2 moduli, sizes, alpha, beta, gamma, delta; 3 IC; 4 factors of the
//! constraints' left and right forms (what snarkjs proves with); 5 a, 6 b in G1, 7 b in G2, 8 the
//! sums of private signals over delta; 9 the quotient's points; 10 the transcript. Section 4 is
//! kept as it is: here the constraints come from the `.r1cs` file.

use super::CeremonyError;
use super::contribution::Contribution;
use super::forms::{factors, forms};
use super::points::{self, Curve, read, read_one};
use super::sections::{self, Sections, is_field, number, take};
use crate::r1cs::R1cs;
use ark_bn254::{Bn254, Fq, Fr};
use ark_ff::PrimeField as _;
use ark_groth16::{ProvingKey, VerifyingKey};
use std::io::{Read, Seek, Write};

/// A key on its way through a ceremony, or at its end. Memory: some 400 bytes a signal, and 44 a
/// factor of the constraints.
#[derive(Clone, Debug, PartialEq)]
pub struct Zkey {
    pub(super) key: ProvingKey<Bn254>,
    pub(super) factors: Vec<u8>,
    /// Hash of the key as it was before all contributions.
    pub(super) circuit: [u8; 64],
    pub(super) contributions: Vec<Contribution>,
}

fn count(length: usize) -> [u8; 4] {
    u32::try_from(length).unwrap_or(u32::MAX).to_le_bytes()
}

impl Zkey {
    /// Reads a file and checks that every point is in its group and every list has its length.
    /// Whether it is the key of some circuit, [`Zkey::verify`] says. Cost: some 100 µs a signal on
    /// one core.
    ///
    /// # Errors
    /// [`CeremonyError`].
    pub fn read(source: impl Read + Seek) -> Result<Zkey, CeremonyError> {
        let mut file = Sections::open(source, "zkey")?;
        if file.whole(1)? != 1u32.to_le_bytes() {
            return Err(file.fault("it is for another proof system"));
        }
        let header = file.whole(2)?;
        let rest = &mut header.as_slice();
        if !is_field::<Fq>(rest) || !is_field::<Fr>(rest) {
            return Err(file.fault("it is for another curve"));
        }
        let sizes =
            [number(rest), number(rest), number(rest)].map(|size| u64::from(size.unwrap_or(0)));
        let [signals, public, domain] = sizes;
        let short = || file.fault("the header is too short");
        let mut g1 =
            |name| read_one::<ark_bn254::g1::Config>(&take::<64>(rest).ok_or_else(short)?, name);
        let (alpha_g1, beta_g1) = (g1("alpha")?, g1("beta")?);
        let g2 = |rest: &mut &[u8], name| {
            read_one::<ark_bn254::g2::Config>(&take::<128>(rest).ok_or_else(short)?, name)
        };
        let (beta_g2, gamma_g2) = (g2(rest, "beta")?, g2(rest, "gamma")?);
        let delta_g1 = read_one(&take::<64>(rest).ok_or_else(short)?, "delta")?;
        let delta_g2 = g2(rest, "delta")?;
        if !rest.is_empty() || !domain.is_power_of_two() || public >= signals {
            return Err(file.fault("the header is wrong"));
        }
        let ones = public.saturating_add(1);
        let private = signals.saturating_sub(ones);
        let mut list = |kind, list, count: u64, size: u64| {
            let (got, want) = (file.length(kind), count.saturating_mul(size));
            if got == want {
                file.whole(kind)
            } else {
                Err(CeremonyError::Length { list, got, want })
            }
        };
        let key = ProvingKey {
            vk: VerifyingKey {
                alpha_g1,
                beta_g2,
                gamma_g2,
                delta_g2,
                gamma_abc_g1: read(&list(3, "IC", ones, 64)?, "IC")?,
            },
            beta_g1,
            delta_g1,
            a_query: read(&list(5, "A", signals, 64)?, "A")?,
            b_g1_query: read(&list(6, "B in G1", signals, 64)?, "B in G1")?,
            b_g2_query: read(&list(7, "B in G2", signals, 128)?, "B in G2")?,
            l_query: read(&list(8, "L", private, 64)?, "L")?,
            h_query: read(&list(9, "H", domain, 64)?, "H")?,
        };
        let factors = file.whole(4)?;
        let transcript = file.whole(10)?;
        let rest = &mut transcript.as_slice();
        let early = || file.fault("its contributions end early");
        let circuit = take(rest).ok_or_else(early)?;
        let contributions = (0..number(rest).ok_or_else(early)?).map(|_| Contribution::read(rest));
        let contributions = contributions.collect::<Result<_, _>>()?;
        if !rest.is_empty() {
            return Err(file.fault("bytes after the last contribution"));
        }
        Ok(Zkey { key, factors, circuit, contributions })
    }

    /// Whether the key says that it is for these constraints. That it is, [`Zkey::verify`] shows.
    #[must_use]
    pub fn is_for(&self, r1cs: &R1cs) -> bool {
        let key = &self.key;
        (key.a_query.len(), key.vk.gamma_abc_g1.len()) == (r1cs.signals, r1cs.public)
            && self.factors == factors(&forms(r1cs))
    }

    /// All contributions, in order.
    #[must_use]
    pub fn contributions(&self) -> &[Contribution] {
        &self.contributions
    }

    /// The hash of circuit and first phase that all contributions are bound to.
    #[must_use]
    pub fn circuit(&self) -> &[u8; 64] {
        &self.circuit
    }

    /// The key, to prove with.
    ///
    /// # Errors
    /// [`CeremonyError::Identity`], [`CeremonyError::Gamma`], [`CeremonyError::Delta`] or
    /// [`CeremonyError::NoSecret`] for one that lets anybody forge.
    pub fn into_key(self) -> Result<ProvingKey<Bn254>, CeremonyError> {
        self.is_sound()?;
        Ok(self.key)
    }
}

/// Writes a key that is used already, for snarkjs to prove with. There is no transcript in the
/// file. `key` has to be of this circuit.
///
/// # Errors
/// [`CeremonyError::Io`].
pub fn export(
    key: &ProvingKey<Bn254>,
    r1cs: &R1cs,
    mut out: impl Write,
) -> Result<(), CeremonyError> {
    let ProvingKey { vk, beta_g1, delta_g1, a_query, b_g1_query, b_g2_query, h_query, l_query } =
        key;
    sections::begin(&mut out, "zkey", 10)?;
    sections::write(&mut out, 1, &1u32.to_le_bytes())?;
    let mut header = Vec::new();
    for modulus in [Fq::MODULUS, Fr::MODULUS] {
        header.extend(32u32.to_le_bytes());
        header.extend(modulus.0.into_iter().flat_map(u64::to_le_bytes));
    }
    header.extend(count(a_query.len()));
    header.extend(count(vk.gamma_abc_g1.len().saturating_sub(1)));
    header.extend(count(h_query.len()));
    points::write(&vk.alpha_g1, &mut header);
    points::write(beta_g1, &mut header);
    points::write(&vk.beta_g2, &mut header);
    points::write(&vk.gamma_g2, &mut header);
    points::write(delta_g1, &mut header);
    points::write(&vk.delta_g2, &mut header);
    sections::write(&mut out, 2, &header)?;
    sections::write(&mut out, 3, &list(&vk.gamma_abc_g1))?;
    sections::write(&mut out, 4, &factors(&forms(r1cs)))?;
    sections::write(&mut out, 5, &list(a_query))?;
    sections::write(&mut out, 6, &list(b_g1_query))?;
    sections::write(&mut out, 7, &list(b_g2_query))?;
    sections::write(&mut out, 8, &list(l_query))?;
    sections::write(&mut out, 9, &list(h_query))?;
    // The circuit's hash and the number of contributions.
    sections::write(&mut out, 10, &[0; 68])
}

fn list<P: Curve>(points: &[points::Affine<P>]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(points.len().saturating_mul(points::size::<P>()));
    for point in points {
        points::write(point, &mut bytes);
    }
    bytes
}
