//! Verifies Groth16 proofs over BN254 when a program calls `groth16_verify`. The ledger and the
//! SDK's support for unit tests both compile this file, so tests and replicas cannot disagree.
//!
//! | item | encoding |
//! | --- | --- |
//! | coordinate | 32 bytes, big endian, below the modulus |
//! | point of G1 | x, y |
//! | point of G2 | x₀, x₁, y₀, y₁, where x = x₀ + x₁·i. This is the order of snarkjs's JSON, not Ethereum's |
//! | key | alpha in G1; beta, gamma and delta in G2; then `IC`, a point of G1 for the constant 1 and for each public input |
//! | proof | A in G1, B in G2, C in G1 |
//!
//! The point at infinity has no encoding, because no honest key or proof contains it.

use ark_bn254::{Bn254, Fq, Fq2, Fr, G1Affine, G1Projective, G2Affine};
use ark_ec::pairing::Pairing;
use ark_ec::short_weierstrass::{Affine, SWCurveConfig};
use ark_ec::{AffineRepr as _, CurveGroup as _};
use ark_ff::{AdditiveGroup as _, BigInt, BigInteger as _, PrimeField, Zero as _};

/// A verifying key.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the letters of Groth's paper, and snarkjs's `IC`")]
pub struct Key {
    pub alpha: G1Affine,
    pub beta: G2Affine,
    pub gamma: G2Affine,
    pub delta: G2Affine,
    pub ic: Vec<G1Affine>,
}

/// A verifying key with the part of the pairings precomputed that is the same for all proofs.
#[derive(Clone, Debug)]
pub struct PreparedKey {
    alpha: G1Affine,
    /// The lines of the Miller loop for beta, gamma and delta.
    lines: [<Bn254 as Pairing>::G2Prepared; 3],
    ic: Vec<G1Affine>,
}

impl Key {
    /// Reads a key and checks all its points. The error is a text for the program's developer.
    pub fn read(mut bytes: &[u8]) -> Result<Key, String> {
        let bad =
            |name: &str| format!("the verifying key's {name} is not a point of its group on BN254");
        let alpha = g1(&mut bytes).ok_or_else(|| bad("alpha"))?;
        let mut next = |name| g2(&mut bytes).ok_or_else(|| bad(name));
        let (beta, gamma, delta) = (next("beta")?, next("gamma")?, next("delta")?);
        if delta.x == gamma.x {
            return Err("anybody can forge proofs under a key whose delta is ±gamma: run \
                        `snarkjs zkey contribute`"
                .into());
        }
        let mut ic = Vec::new();
        while ic.is_empty() || !bytes.is_empty() {
            ic.push(g1(&mut bytes).ok_or_else(|| bad(&format!("IC[{}]", ic.len())))?);
        }
        Ok(Key { alpha, beta, gamma, delta, ic })
    }

    /// Precomputes the key's part of the pairings, for verifying proofs.
    pub fn prepare(self) -> PreparedKey {
        PreparedKey {
            alpha: self.alpha,
            lines: [self.beta, self.gamma, self.delta].map(Into::into),
            ic: self.ic,
        }
    }
}

impl PreparedKey {
    /// Returns whether `proof` is valid for these public inputs. Fails if the key is for another
    /// number of inputs.
    pub fn verify(&self, proof: &[u8], inputs: &[Fr]) -> Result<bool, String> {
        let Some((constant, points)) =
            self.ic.split_first().filter(|(_, points)| points.len() == inputs.len())
        else {
            let (wanted, given) = (self.ic.len().saturating_sub(1), inputs.len());
            return Err(format!(
                "the verifying key is for {wanted} public inputs, not for {given}"
            ));
        };
        let Some((a, b, c)) = read_proof(proof) else { return Ok(false) };
        let public = (weighted_sum(points, inputs) + constant).into_affine();
        let [beta, gamma, delta] = self.lines.clone();
        // e(A, B) = e(alpha, beta) e(public, gamma) e(C, delta). The target group is written
        // additively, so its 1 is called zero.
        let product =
            Bn254::multi_miller_loop([-a, self.alpha, public, c], [b.into(), beta, gamma, delta]);
        Ok(Bn254::final_exponentiation(product).is_some_and(|output| output.is_zero()))
    }
}

/// Returns the bytes of a point of G1, for provers that use arkworks.
pub fn g1_bytes(point: &G1Affine) -> Vec<u8> {
    [point.x, point.y].map(|number| number.into_bigint().to_bytes_be()).concat()
}

/// Returns the bytes of a point of G2.
pub fn g2_bytes(point: &G2Affine) -> Vec<u8> {
    [point.x.c0, point.x.c1, point.y.c0, point.y.c1]
        .map(|number| number.into_bigint().to_bytes_be())
        .concat()
}

/// Computes the sum of `points[i] * weights[i]` by double-and-add. This takes one addition for each
/// set bit, which is what fuel is charged for. We avoid the multi-scalar multiplication of
/// arkworks, because it may start threads.
fn weighted_sum(points: &[G1Affine], weights: &[Fr]) -> G1Projective {
    let weights: Vec<_> = weights.iter().map(|weight| weight.into_bigint()).collect();
    let mut sum = G1Projective::ZERO;
    for bit in (0..Fr::MODULUS_BIT_SIZE as usize).rev() {
        sum.double_in_place();
        for (point, _) in points.iter().zip(&weights).filter(|(_, weight)| weight.get_bit(bit)) {
            sum += point;
        }
    }
    sum
}

/// Reads the points A, B and C. Returns `None` if a point is invalid or bytes are left over.
fn read_proof(mut bytes: &[u8]) -> Option<(G1Affine, G2Affine, G1Affine)> {
    let points = (g1(&mut bytes)?, g2(&mut bytes)?, g1(&mut bytes)?);
    bytes.is_empty().then_some(points)
}

fn g1(bytes: &mut &[u8]) -> Option<G1Affine> {
    point(coordinate(bytes)?, coordinate(bytes)?)
}

fn g2(bytes: &mut &[u8]) -> Option<G2Affine> {
    let mut pair = || Some(Fq2::new(coordinate(bytes)?, coordinate(bytes)?));
    point(pair()?, pair()?)
}

/// Returns the point (x, y) if it is finite, on the curve and in the subgroup of prime order.
fn point<C: SWCurveConfig>(x: C::BaseField, y: C::BaseField) -> Option<Affine<C>> {
    let point = Affine::<C>::new_unchecked(x, y);
    (!point.is_zero() && point.is_on_curve() && point.is_in_correct_subgroup_assuming_on_curve())
        .then_some(point)
}

/// Consumes a big-endian coordinate of 32 bytes. Returns `None` if the input is too short or the
/// number is not below the modulus.
fn coordinate(bytes: &mut &[u8]) -> Option<Fq> {
    let mut limbs = [0; 4];
    for (limb, part) in limbs.iter_mut().rev().zip(bytes.split_off(..32)?.as_chunks().0) {
        *limb = u64::from_be_bytes(*part);
    }
    Fq::from_bigint(BigInt::new(limbs))
}
