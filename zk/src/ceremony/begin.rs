//! The key of a circuit with delta = 1, from a first phase: nobody needs to know tau for it, since
//! all its points are sums of the first phase's.

use super::forms::{Column, column, factors, forms};
use super::meter::Meter;
use super::points::{Affine, Curve, G1Affine, Projective, absorb};
use super::{CeremonyError, Phase1, Zkey};
use crate::r1cs::R1cs;
use ark_bn254::{Bn254, Fr, G2Affine};
use ark_ec::AffineRepr as _;
use ark_ff::{One as _, Zero as _};
use ark_groth16::{ProvingKey, VerifyingKey};
use blake2::{Blake2b512, Digest as _};

/// Powers of tau that snarkjs reads at a time while it hashes a circuit.
const HASHED_PART: usize = 1 << 14;

/// A form by signals instead of constraints.
fn columns(form: &[Column], signals: usize) -> Vec<Column> {
    let mut columns = vec![Column::new(); signals];
    for (constraint, terms) in form.iter().enumerate() {
        for (factor, signal) in terms {
            if let Some(column) = columns.get_mut(*signal) {
                column.push((*factor, constraint));
            }
        }
    }
    columns
}

/// A signal's polynomial, as a sum of those of its constraints.
fn combine<P: Curve>(column: &[(Fr, usize)], constraints: &[Affine<P>]) -> Projective<P> {
    column.iter().fold(Projective::zero(), |sum, (factor, constraint)| {
        match constraints.get(*constraint) {
            Some(point) if factor.is_one() => sum + point,
            Some(point) if (-*factor).is_one() => sum - point,
            Some(point) => sum + point.into_group() * factor,
            None => sum,
        }
    })
}

/// The hash of the key before all contributions, which binds them to circuit and first phase.
fn hash(key: &ProvingKey<Bn254>, phase1: &Phase1) -> [u8; 64] {
    let mut hasher = Blake2b512::new();
    absorb(&mut hasher, &key.vk.alpha_g1);
    absorb(&mut hasher, &key.beta_g1);
    absorb(&mut hasher, &key.vk.beta_g2);
    absorb(&mut hasher, &key.vk.gamma_g2);
    absorb(&mut hasher, &key.delta_g1);
    absorb(&mut hasher, &key.vk.delta_g2);
    absorb_list(&mut hasher, &key.vk.gamma_abc_g1, key.vk.gamma_abc_g1.len());
    absorb_list(&mut hasher, &quotient_powers(phase1), phase1.odd.len().saturating_sub(1));
    absorb_list(&mut hasher, &key.l_query, key.l_query.len());
    absorb_list(&mut hasher, &key.a_query, key.a_query.len());
    absorb_list(&mut hasher, &key.b_g1_query, key.b_g1_query.len());
    absorb_list(&mut hasher, &key.b_g2_query, key.b_g2_query.len());
    hasher.finalize().into()
}

fn absorb_list<P: Curve>(hasher: &mut Blake2b512, list: &[Affine<P>], length: usize) {
    hasher.update(u32::try_from(length).unwrap_or(u32::MAX).to_be_bytes());
    for point in list {
        absorb(hasher, point);
    }
}

/// tau^(i + m) - tau^i for i < m - 1, and one more where snarkjs's last part is a whole one.
fn quotient_powers(phase1: &Phase1) -> Vec<G1Affine> {
    let size = phase1.odd.len();
    let count = if size > HASHED_PART { size } else { size.saturating_sub(1) };
    let pairs = phase1.powers.iter().zip(phase1.powers.iter().skip(size)).take(count);
    let pairs: Vec<(G1Affine, G1Affine)> = pairs.map(|(low, high)| (*low, *high)).collect();
    Meter::new(0, &mut |_| {}).points(&pairs, |(low, high)| *high - low)
}

impl Zkey {
    /// The key that a ceremony begins with: delta is 1. It is a function of circuit and first
    /// phase. Memory: some 1.5 KB a constraint.
    ///
    /// # Errors
    /// [`CeremonyError::Power`] if the first phase is not for the circuit's size, see
    /// [`Phase1::power_for`].
    pub(super) fn begin(
        r1cs: &R1cs,
        phase1: &Phase1,
        progress: &mut dyn FnMut(f64),
    ) -> Result<Zkey, CeremonyError> {
        let want = Phase1::power_for(r1cs);
        if want != phase1.power {
            return Err(CeremonyError::Power { got: phase1.power, want });
        }
        let forms = forms(r1cs);
        let factors = factors(&forms);
        let [left, right, product] = forms.map(|form| columns(&form, r1cs.signals));
        let signals: Vec<usize> = (0..r1cs.signals).collect();
        // G2 costs three times as much, and the sums have all three forms.
        let mut meter = Meter::new(signals.len().saturating_mul(4), progress);
        let sums = meter.points(&signals, |signal| {
            combine(column(&left, *signal), &phase1.beta_lagrange)
                + combine(column(&right, *signal), &phase1.alpha_lagrange)
                + combine(column(&product, *signal), &phase1.lagrange_g1)
        });
        drop(product);
        let (public, private) = sums.split_at_checked(r1cs.public).unwrap_or_default();
        let key = ProvingKey {
            vk: VerifyingKey {
                alpha_g1: phase1.alpha_g1,
                beta_g2: phase1.beta_g2,
                gamma_g2: G2Affine::generator(),
                delta_g2: G2Affine::generator(),
                gamma_abc_g1: public.to_vec(),
            },
            beta_g1: phase1.beta_g1,
            delta_g1: G1Affine::generator(),
            a_query: meter.points(&left, |column| combine(column, &phase1.lagrange_g1)),
            b_g1_query: meter.points(&right, |column| combine(column, &phase1.lagrange_g1)),
            b_g2_query: meter.points(&right, |column| combine(column, &phase1.lagrange_g2)),
            h_query: phase1.odd.clone(),
            l_query: private.to_vec(),
        };
        let circuit = hash(&key, phase1);
        Ok(Zkey { key, factors, circuit, contributions: Vec::new() })
    }
}

impl Phase1 {
    /// log2 of the constraints that the first phase of a circuit has to be for: its own and one for
    /// each public signal.
    #[must_use]
    pub fn power_for(r1cs: &R1cs) -> u32 {
        r1cs.constraints().saturating_add(r1cs.public).next_power_of_two().trailing_zeros()
    }
}
