//! Reads and writes the curve points in a `.zkey` file.
//!
//! A point is stored as its affine coordinates x and y, and the point at infinity as zeros. A
//! coordinate is one element of the base field in the group G1, and two elements in G2. Each
//! element takes 32 little-endian bytes, which hold its Montgomery form: the element times 2^256 in
//! the field.

use super::CeremonyError;
use ark_bn254::{Fq, Fr};
use ark_ec::short_weierstrass::{Affine, SWCurveConfig};
use ark_ff::{BigInt, Field, PrimeField};
use rayon::iter::{IndexedParallelIterator as _, ParallelIterator as _};
use rayon::slice::ParallelSlice as _;

/// The curve of either of BN254's groups, G1 or G2.
pub(super) trait Curve:
    SWCurveConfig<BaseField: Field<BasePrimeField = Fq>, ScalarField = Fr>
{
}
impl<P: SWCurveConfig<BaseField: Field<BasePrimeField = Fq>, ScalarField = Fr>> Curve for P {}

/// Returns 2^256, the factor that converts an element to its Montgomery form.
pub(super) fn montgomery<F: PrimeField>() -> F {
    F::from(2u8).pow([256])
}

fn montgomery_inverse<F: PrimeField>() -> F {
    montgomery::<F>().inverse().unwrap_or_default()
}

/// Decodes a little-endian field element, and multiplies it by `by`. Returns `None` if the number
/// is not below the modulus.
fn decode_scaled<F: PrimeField<BigInt = BigInt<4>>>(little_endian: &[u8; 32], by: &F) -> Option<F> {
    let mut limbs = [0u64; 4];
    for (limb, bytes) in limbs.iter_mut().zip(little_endian.as_chunks::<8>().0) {
        *limb = u64::from_le_bytes(*bytes);
    }
    F::from_bigint(BigInt::new(limbs)).map(|element| element * by)
}

/// Encodes an element as 32 little-endian bytes, without converting it to Montgomery form.
pub(super) fn little_endian<F: PrimeField<BigInt = BigInt<4>>>(
    element: F,
) -> impl Iterator<Item = u8> {
    element.into_bigint().0.into_iter().flat_map(u64::to_le_bytes)
}

pub(super) fn size<P: Curve>() -> usize {
    if P::BaseField::extension_degree() == 1 { 64 } else { 128 }
}

/// Decodes a point, or returns `None` unless the bytes encode a point of the group. `by` must be
/// `montgomery_inverse()`, which the caller computes once for a whole list.
fn decode_point<P: Curve>(bytes: &[u8], by: &Fq) -> Option<Affine<P>> {
    let coordinates = bytes
        .as_chunks::<32>()
        .0
        .iter()
        .map(|bytes| decode_scaled(bytes, by))
        .collect::<Option<Vec<Fq>>>()?;
    let (x, y) = coordinates.split_at_checked(coordinates.len().checked_div(2)?)?;
    let element = |parts: &[Fq]| P::BaseField::from_base_prime_field_elems(parts.iter().copied());
    // Infinity needs no special case, because arkworks also represents it as (0, 0).
    let point = Affine::new_unchecked(element(x)?, element(y)?);
    (point.is_on_curve() && point.is_in_correct_subgroup_assuming_on_curve()).then_some(point)
}

pub(super) fn read_one<P: Curve>(
    bytes: &[u8],
    name: &'static str,
) -> Result<Affine<P>, CeremonyError> {
    decode_point(bytes, &montgomery_inverse()).ok_or(CeremonyError::Point(name))
}

/// Reads a list of points in parallel, and checks that each is in its group. A point of G2 takes
/// about 50 µs.
pub(super) fn read<P: Curve>(
    bytes: &[u8],
    list: &'static str,
) -> Result<Vec<Affine<P>>, CeremonyError> {
    let by = montgomery_inverse();
    let points: Option<Vec<_>> = bytes
        .par_chunks(size::<P>())
        .with_min_len(64)
        .map(|point| decode_point(point, &by))
        .collect();
    points.ok_or(CeremonyError::Point(list))
}

pub(super) fn write<P: Curve>(point: &Affine<P>, out: &mut Vec<u8>) {
    let by = montgomery::<Fq>();
    for coordinate in [point.x, point.y] {
        for part in coordinate.to_base_prime_field_elements() {
            out.extend(little_endian(part * by));
        }
    }
}
