//! Points in the bytes of snarkjs: affine, 32 bytes a coordinate, infinity as zeros. In files a
//! coordinate is its Montgomery form, little endian; in hashes it is the number itself, big endian,
//! and the second half of an element of Fq2 comes first.

use super::CeremonyError;
use ark_bn254::{Bn254, Fq, Fr};
use ark_ec::pairing::Pairing as _;
use ark_ec::short_weierstrass::SWCurveConfig;
use ark_ec::{AffineRepr as _, VariableBaseMSM as _};
use ark_ff::{BigInt, Field, PrimeField};
use blake2::{Blake2b512, Digest as _};
use rayon::iter::{IndexedParallelIterator as _, ParallelIterator as _};
use rayon::slice::ParallelSlice as _;

pub(super) use ark_bn254::{G1Affine, G1Projective, G2Affine};
pub(super) use ark_ec::short_weierstrass::{Affine, Projective};

/// G1 or G2.
pub(super) trait Curve:
    SWCurveConfig<BaseField: Field<BasePrimeField = Fq>, ScalarField = Fr>
{
}
impl<P: SWCurveConfig<BaseField: Field<BasePrimeField = Fq>, ScalarField = Fr>> Curve for P {}

/// 2^256, by which the Montgomery form of an element is larger.
pub(super) fn montgomery<F: PrimeField>() -> F {
    F::from(2u8).pow([256])
}

/// Its inverse.
pub(super) fn unscale<F: PrimeField>() -> F {
    montgomery::<F>().inverse().unwrap_or_default()
}

/// The element with this Montgomery form, or this multiple of it.
pub(super) fn scaled<F: PrimeField<BigInt = BigInt<4>>>(
    little_endian: &[u8; 32],
    by: &F,
) -> Option<F> {
    let mut limbs = [0u64; 4];
    for (limb, bytes) in limbs.iter_mut().zip(little_endian.as_chunks::<8>().0) {
        *limb = u64::from_le_bytes(*bytes);
    }
    F::from_bigint(BigInt::new(limbs)).map(|element| element * by)
}

/// The bytes of an element as a number, little endian.
pub(super) fn little_endian<F: PrimeField<BigInt = BigInt<4>>>(
    element: F,
) -> impl DoubleEndedIterator<Item = u8> {
    element.into_bigint().0.into_iter().flat_map(u64::to_le_bytes)
}

/// Length of a point.
pub(super) fn size<P: Curve>() -> usize {
    if P::BaseField::extension_degree() == 1 { 64 } else { 128 }
}

fn one<P: Curve>(bytes: &[u8], by: &Fq) -> Option<Affine<P>> {
    let coordinates = bytes
        .as_chunks::<32>()
        .0
        .iter()
        .map(|bytes| scaled(bytes, by))
        .collect::<Option<Vec<Fq>>>()?;
    let (x, y) = coordinates.split_at_checked(coordinates.len().checked_div(2)?)?;
    let element = |parts: &[Fq]| P::BaseField::from_base_prime_field_elems(parts.iter().copied());
    // (0, 0) is infinity to the library as well.
    let point = Affine::new_unchecked(element(x)?, element(y)?);
    (point.is_on_curve() && point.is_in_correct_subgroup_assuming_on_curve()).then_some(point)
}

/// Reads a point and checks that it is in its group.
///
/// # Errors
/// [`CeremonyError::Point`] with this name.
pub(super) fn read_one<P: Curve>(
    bytes: &[u8],
    name: &'static str,
) -> Result<Affine<P>, CeremonyError> {
    one(bytes, &unscale()).ok_or(CeremonyError::Point(name))
}

/// Reads a list of points and checks that each is in its group. Cost: some 50 µs a point of G2.
///
/// # Errors
/// [`CeremonyError::Point`] with the list's name.
pub(super) fn read<P: Curve>(
    bytes: &[u8],
    list: &'static str,
) -> Result<Vec<Affine<P>>, CeremonyError> {
    let by = unscale();
    let points: Option<Vec<_>> =
        bytes.par_chunks(size::<P>()).with_min_len(64).map(|point| one(point, &by)).collect();
    points.ok_or(CeremonyError::Point(list))
}

/// Appends a point as files have it.
pub(super) fn write<P: Curve>(point: &Affine<P>, out: &mut Vec<u8>) {
    let by = montgomery::<Fq>();
    for coordinate in [point.x, point.y] {
        for part in coordinate.to_base_prime_field_elements() {
            out.extend(little_endian(part * by));
        }
    }
}

/// Hashes a point.
pub(super) fn absorb<P: Curve>(hasher: &mut Blake2b512, point: &Affine<P>) {
    for coordinate in [point.x, point.y] {
        let bytes: Vec<u8> =
            coordinate.to_base_prime_field_elements().flat_map(little_endian).collect();
        hasher.update(bytes.into_iter().rev().collect::<Vec<u8>>());
    }
}

/// The sum of all points, each times its factor.
pub(super) fn sum<P: Curve>(points: &[Affine<P>], factors: &[Fr]) -> Affine<P> {
    Projective::<P>::msm_unchecked(points, factors).into()
}

/// Whether b = k a and d = k c for one k that is not 0, and no point is infinity.
pub(super) fn same_ratio([a, b]: [G1Affine; 2], [c, d]: [G2Affine; 2]) -> bool {
    let is_any_zero = a.is_zero() || b.is_zero() || c.is_zero() || d.is_zero();
    !is_any_zero && Bn254::pairing(a, d) == Bn254::pairing(b, c)
}
