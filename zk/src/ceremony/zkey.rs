//! Reads and writes `.zkey` files, in which snarkjs stores the Groth16 key from a trusted setup
//! ceremony.
//!
//! A file belongs to one [`R1cs`], and has ten numbered sections:
//!
//! | section | contents |
//! | --- | --- |
//! | 1 | the proof system, which is 1 for Groth16 |
//! | 2 | the header: both fields' moduli, three sizes, and the points alpha, beta, gamma, delta |
//! | 3 | IC: a point for the constant 1, and one for each public signal |
//! | 4 | the factors in a and b of every constraint |
//! | 5, 6, 7 | A, B in G1, and B in G2: a point for each signal |
//! | 8 | L: a point for each private signal |
//! | 9 | H: the points for the quotient polynomial |
//! | 10 | the transcript, which lists the contributions to the ceremony |
//!
//! snarkjs needs section 4 to make proofs. Our prover reads the constraints from the `.r1cs` file
//! instead, so the section only serves to recognise the circuit.

use super::CeremonyError::{self, Format};
use super::forms::{factors, forms};
use super::points::{self, Curve, read, read_one};
use super::sections::{self, Sections, is_field, number, take};
use crate::artefacts::INSECURE_SEED;
use crate::r1cs::R1cs;
use crate::setup::Seeded;
use ark_bn254::{Bn254, Fq, Fr, G1Affine, G2Affine};
use ark_ec::AffineRepr as _;
use ark_ec::short_weierstrass::Affine;
use ark_ff::{PrimeField as _, UniformRand as _};
use ark_groth16::{ProvingKey, VerifyingKey};
use std::io::{Read, Seek, Write};

/// The contents of a `.zkey` file from any stage of a ceremony. In memory, it takes about 400 bytes
/// per signal and 44 bytes per factor.
#[derive(Clone, Debug, PartialEq)]
pub struct Zkey {
    pub(super) key: ProvingKey<Bn254>,
    /// The undecoded bytes of section 4.
    pub(super) factors: Vec<u8>,
    /// Whether the transcript lists a contribution of a secret. The other kind of contribution is a
    /// beacon, whose value is public.
    pub(super) has_secret: bool,
}

fn count(length: usize) -> [u8; 4] {
    u32::try_from(length).unwrap_or(u32::MAX).to_le_bytes()
}

impl Zkey {
    /// Reads a file. Checks that every point is in its group, and that every list has the length
    /// that the header implies. This takes about 100 µs per signal on one core.
    ///
    /// # Errors
    /// [`CeremonyError`].
    pub fn read(source: impl Read + Seek) -> Result<Zkey, CeremonyError> {
        let mut file = Sections::open(source)?;
        if file.read(1)? != 1u32.to_le_bytes() {
            return Err(Format("it is for another proof system"));
        }
        let header = file.read(2)?;
        let rest = &mut header.as_slice();
        if !is_field::<Fq>(rest) || !is_field::<Fr>(rest) {
            return Err(Format("it is for another curve"));
        }
        let sizes =
            [number(rest), number(rest), number(rest)].map(|size| u64::from(size.unwrap_or(0)));
        // `public` does not count the constant 1. `domain` is the size of the prover's FFTs.
        let [signals, public, domain] = sizes;
        let short = || Format("the header is too short");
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
            return Err(Format("the header is wrong"));
        }
        let ic_points = public.saturating_add(1);
        let private = signals.saturating_sub(ic_points);
        let mut list = |kind, list, count: u64, size: u64| {
            let (got, want) = (file.length(kind), count.saturating_mul(size));
            if got == want {
                file.read(kind)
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
                gamma_abc_g1: read(&list(3, "IC", ic_points, 64)?, "IC")?,
            },
            beta_g1,
            delta_g1,
            a_query: read(&list(5, "A", signals, 64)?, "A")?,
            b_g1_query: read(&list(6, "B in G1", signals, 64)?, "B in G1")?,
            b_g2_query: read(&list(7, "B in G2", signals, 128)?, "B in G2")?,
            l_query: read(&list(8, "L", private, 64)?, "L")?,
            h_query: read(&list(9, "H", domain, 64)?, "H")?,
        };
        let factors = file.read(4)?;
        let has_secret = lists_a_secret(&file.read(10)?)
            .ok_or(Format("its list of contributions is damaged"))?;
        Ok(Zkey { key, factors, has_secret })
    }

    /// Returns whether the file claims to be for these constraints. Only `snarkjs zkey verify`
    /// checks that the key's points really follow from them.
    #[must_use]
    pub fn is_for(&self, r1cs: &R1cs) -> bool {
        let key = &self.key;
        (key.a_query.len(), key.vk.gamma_abc_g1.len()) == (r1cs.signals, r1cs.public)
            && self.factors == factors(&forms(r1cs))
    }

    /// Returns the proving key, after checking it for faults that would let anybody forge proofs.
    ///
    /// # Errors
    /// [`CeremonyError::Identity`], [`CeremonyError::Gamma`], [`CeremonyError::Delta`] or
    /// [`CeremonyError::NoSecret`] if the key has such a fault.
    pub fn into_key(self) -> Result<ProvingKey<Bn254>, CeremonyError> {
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
        if !self.has_secret {
            return Err(CeremonyError::NoSecret);
        }
        Ok(self.key)
    }
}

/// Returns whether a transcript lists a contribution of a secret, or `None` if it is malformed.
fn lists_a_secret(mut transcript: &[u8]) -> Option<bool> {
    const SECRET: u32 = 0;
    const BEACON: u32 = 1;
    let rest = &mut transcript;
    let _circuit_hash = take::<64>(rest)?;
    let mut has_secret = false;
    for _ in 0..number(rest)? {
        // The contributor's proof consists of three points of G1, one of G2, and a hash.
        let _proof = take::<{ 3 * 64 + 128 + 64 }>(rest)?;
        match number(rest)? {
            SECRET => has_secret = true,
            BEACON => {}
            _ => return None,
        }
        let parameter_bytes = usize::try_from(number(rest)?).ok()?;
        *rest = rest.get(parameter_bytes..)?;
    }
    rest.is_empty().then_some(has_secret)
}

/// Returns whether the key has the same alpha as the keys of development networks, whose secrets
/// anybody can derive from a public seed.
#[must_use]
pub fn is_insecure(key: &VerifyingKey<Bn254>) -> bool {
    let alpha = Fr::rand(&mut Seeded::new(&INSECURE_SEED));
    key.alpha_g1 == G1Affine::generator() * alpha
}

/// Writes an existing proving key as a `.zkey` file, so that snarkjs can make proofs with it. `key`
/// must belong to the circuit `r1cs`. The file's transcript is empty.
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
    sections::begin(&mut out, 10)?;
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
    // Write an empty transcript: zeros for the circuit's hash (64 bytes) and for the number of
    // contributions (4 bytes).
    sections::write(&mut out, 10, &[0; 68])
}

fn list<P: Curve>(points: &[Affine<P>]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(points.len().saturating_mul(points::size::<P>()));
    for point in points {
        points::write(point, &mut bytes);
    }
    bytes
}
