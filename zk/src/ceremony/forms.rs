//! Encodes the constraints of an [`R1cs`] as snarkjs stores them in a `.zkey` file.

use super::points;
use crate::r1cs::R1cs;
use ark_bn254::Fr;
use ark_ff::Field as _;

/// One linear form, as pairs of a factor and a signal's index.
pub(super) type Form = Vec<(Fr, usize)>;

/// Returns three lists: the left, right and product forms of all constraints.
///
/// Like snarkjs, this appends the constraint signal · 0 = 0 for each public signal, because Groth16
/// needs the polynomials of these signals to be linearly independent. The extra constraints appear
/// only in the list of left forms.
pub(super) fn forms(r1cs: &R1cs) -> [Vec<Form>; 3] {
    let mut forms = r1cs.forms().map(|form| form.map(Iterator::collect).collect::<Vec<Form>>());
    let [left, ..] = &mut forms;
    left.extend((0..r1cs.public).map(|signal| vec![(Fr::ONE, signal)]));
    forms
}

fn terms_at(list: &[Form], index: usize) -> &[(Fr, usize)] {
    list.get(index).map_or(&[], Vec::as_slice)
}

/// Encodes section 4 of a `.zkey` file, which lists the terms of the left and right forms.
///
/// The section begins with the number of terms. Each term then has three 32-bit numbers: its form
/// (0 for left, 1 for right), its constraint and its signal. The factor follows, multiplied by
/// 2^512 in the field, as snarkjs expects.
pub(super) fn factors([left, right, _]: &[Vec<Form>; 3]) -> Vec<u8> {
    let by = points::montgomery::<Fr>().square();
    let number = |number: usize| u32::try_from(number).unwrap_or(u32::MAX).to_le_bytes();
    let (mut all, mut count) = (Vec::new(), 0usize);
    for (constraint, left) in left.iter().enumerate() {
        for (form, terms) in [(0, left.as_slice()), (1, terms_at(right, constraint))] {
            for (factor, signal) in terms {
                all.extend([form, constraint, *signal].into_iter().flat_map(number));
                all.extend(points::little_endian(*factor * by));
            }
            count = count.saturating_add(terms.len());
        }
    }
    [number(count).as_slice(), &all].concat()
}
