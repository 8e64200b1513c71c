//! One contributor's part: delta before and after, and a proof of knowing the factor between them.
//!
//! The proof is a random point s, s times the factor, and a point of G2 that follows from the hash
//! of everything before (the circuit, the contributions until then, s and its multiple), times the
//! factor. Whoever does not know the factor cannot make the last one, and nobody can take it over
//! into another ceremony or another position of this one.

use super::CeremonyError;
use super::points::{G1Affine, G2Affine, absorb, read_one, same_ratio};
use super::random::Stream;
use super::sections::{number, take};
use ark_bn254::Fr;
use ark_ec::AffineRepr as _;
use blake2::{Blake2b512, Digest as _};

/// Where a contribution's factor comes from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Origin {
    /// A secret that its maker is trusted to have forgotten.
    Secret,
    /// A public value that nobody could choose.
    Beacon {
        /// 1 to 255 bytes.
        value: Vec<u8>,
        /// It was hashed 2^this times: 10 to 32.
        iterations_log2: u8,
    },
}

/// One contribution.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Contribution {
    /// The contributor's name, not checked.
    pub name: String,
    /// Where its factor comes from.
    pub origin: Origin,
    /// delta, after it.
    pub(super) delta: G1Affine,
    pub(super) base: G1Affine,
    pub(super) multiple: G1Affine,
    pub(super) proof: G2Affine,
    pub(super) transcript: [u8; 64],
}

/// The hash that the next contribution's proof is bound to, without what that one adds.
pub(super) fn transcript(circuit: &[u8; 64], earlier: &[Contribution]) -> Blake2b512 {
    let mut hasher = Blake2b512::new_with_prefix(circuit);
    for contribution in earlier {
        contribution.absorb(&mut hasher);
    }
    hasher
}

/// The point that a contribution's proof is a multiple of.
fn challenge(
    mut transcript: Blake2b512,
    base: &G1Affine,
    multiple: &G1Affine,
) -> ([u8; 64], G2Affine) {
    absorb(&mut transcript, base);
    absorb(&mut transcript, multiple);
    let hash: [u8; 64] = transcript.finalize().into();
    let seed = hash.first_chunk().copied().unwrap_or_default();
    (hash, Stream::new(&seed).g2())
}

impl Contribution {
    fn absorb(&self, hasher: &mut Blake2b512) {
        for point in [&self.delta, &self.base, &self.multiple] {
            absorb(hasher, point);
        }
        absorb(hasher, &self.proof);
        hasher.update(self.transcript);
    }

    /// The hash that snarkjs shows the contributor.
    #[must_use]
    pub fn hash(&self) -> [u8; 64] {
        let mut hasher = Blake2b512::new();
        self.absorb(&mut hasher);
        hasher.finalize().into()
    }

    /// Whether its maker knew the factor between `before` and its delta, after just this
    /// transcript.
    fn check(&self, before: &G1Affine, transcript: Blake2b512) -> Result<(), &'static str> {
        let (hash, point) = challenge(transcript, &self.base, &self.multiple);
        if hash != self.transcript {
            return Err("it was made after another transcript");
        }
        if !same_ratio([self.base, self.multiple], [point, self.proof]) {
            return Err("its maker does not show the factor");
        }
        if !same_ratio([*before, self.delta], [point, self.proof]) {
            return Err("its delta is not the one before times its factor");
        }
        if let Origin::Beacon { value, iterations_log2 } = &self.origin {
            let mut stream = Stream::beacon(value, *iterations_log2);
            let factor: Fr = stream.element();
            let base = stream.g1();
            if (base, base.into_group() * factor) != (self.base, self.multiple.into_group()) {
                return Err("its factor is not what the beacon gives");
            }
        }
        Ok(())
    }

    /// Takes one off the front of a list.
    pub(super) fn read(rest: &mut &[u8]) -> Result<Contribution, CeremonyError> {
        let fault = |fault| CeremonyError::Format { format: "zkey", fault };
        let early = || fault("its contributions end early");
        let [delta, base, multiple] = [take::<64>(rest), take(rest), take(rest)];
        let proof = take::<128>(rest).ok_or_else(early)?;
        let transcript = take(rest).ok_or_else(early)?;
        let [kind, length] = [number(rest), number(rest)];
        let length = length.and_then(|length| usize::try_from(length).ok()).ok_or_else(early)?;
        let (mut parameters, after) = rest.split_at_checked(length).ok_or_else(early)?;
        *rest = after;
        let (mut name, mut value, mut iterations) = (String::new(), Vec::new(), 0);
        let mut last = 0;
        while let Some([parameter]) = take(&mut parameters) {
            if parameter <= last {
                return Err(fault("a contribution's parameters are not in order"));
            }
            last = parameter;
            let [size] = take(&mut parameters).ok_or_else(early)?;
            if parameter == 2 {
                iterations = size;
                continue;
            }
            let (content, after) =
                parameters.split_at_checked(usize::from(size)).ok_or_else(early)?;
            parameters = after;
            match parameter {
                1 => {
                    name = String::from_utf8(content.to_vec())
                        .map_err(|_| fault("a contributor's name is not text"))?
                }
                3 => value = content.to_vec(),
                _ => return Err(fault("a contribution has an unknown parameter")),
            }
        }
        let origin = match kind {
            Some(0) => Origin::Secret,
            Some(1) => beacon(value, iterations)?,
            _ => return Err(fault("a contribution of an unknown kind")),
        };
        let point = |bytes: Option<[u8; 64]>| read_one(&bytes.ok_or_else(early)?, "a contribution");
        let [delta, base, multiple] = [point(delta)?, point(base)?, point(multiple)?];
        let proof = read_one(&proof, "a contribution")?;
        Ok(Contribution { name, origin, delta, base, multiple, proof, transcript })
    }
}

/// Checks a beacon's bounds. More iterations would take too long to verify.
///
/// # Errors
/// [`CeremonyError::Beacon`].
pub(super) fn beacon(value: Vec<u8>, iterations_log2: u8) -> Result<Origin, CeremonyError> {
    let is_right = (1..=255).contains(&value.len()) && (10..=32).contains(&iterations_log2);
    is_right.then_some(Origin::Beacon { value, iterations_log2 }).ok_or(CeremonyError::Beacon)
}

/// Checks a chain of contributions from delta = 1 on; where it leads.
///
/// # Errors
/// [`CeremonyError::Contribution`] with the first that does not hold.
pub(super) fn check(circuit: &[u8; 64], chain: &[Contribution]) -> Result<G1Affine, CeremonyError> {
    let (mut delta, mut hasher) = (G1Affine::generator(), transcript(circuit, &[]));
    for (index, contribution) in (1..).zip(chain) {
        let checked = contribution.check(&delta, hasher.clone());
        checked.map_err(|fault| CeremonyError::Contribution { index, fault })?;
        contribution.absorb(&mut hasher);
        delta = contribution.delta;
    }
    Ok(delta)
}
