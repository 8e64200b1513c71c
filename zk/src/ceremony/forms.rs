//! A circuit's constraints in the form that snarkjs uses.

use super::points;
use crate::r1cs::R1cs;
use ark_bn254::Fr;
use ark_ff::Field as _;

/// Factors of a signal, by constraint.
pub(super) type Column = Vec<(Fr, usize)>;

/// The constraints' left, right and product forms, with a constraint more for each public signal,
/// by which their polynomials are independent.
pub(super) fn forms(r1cs: &R1cs) -> [Vec<Column>; 3] {
    let mut forms = r1cs.forms().map(|form| form.map(Iterator::collect).collect::<Vec<Column>>());
    let [left, ..] = &mut forms;
    left.extend((0..r1cs.public).map(|signal| vec![(Fr::ONE, signal)]));
    forms
}

pub(super) fn column(columns: &[Column], index: usize) -> &[(Fr, usize)] {
    columns.get(index).map_or(&[], Vec::as_slice)
}

/// Section 4: for each factor of the left and right forms which of the two, constraint, signal, and
/// its value times 2^512.
pub(super) fn factors([left, right, _]: &[Vec<Column>; 3]) -> Vec<u8> {
    let by = points::montgomery::<Fr>().square();
    let number = |number: usize| u32::try_from(number).unwrap_or(u32::MAX).to_le_bytes();
    let (mut all, mut count) = (Vec::new(), 0usize);
    for (constraint, left) in left.iter().enumerate() {
        for (form, terms) in [(0, left.as_slice()), (1, column(right, constraint))] {
            for (factor, signal) in terms {
                all.extend([form, constraint, *signal].into_iter().flat_map(number));
                all.extend(points::little_endian(*factor * by));
            }
            count = count.saturating_add(terms.len());
        }
    }
    [number(count).as_slice(), &all].concat()
}
