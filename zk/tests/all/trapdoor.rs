//! Keys whose secrets are known, so that there are proofs of anything without a circuit: what a
//! verifier has to accept.
#![allow(unreachable_pub, reason = "tests")]
use ark_bn254::{Bn254, Fr, G1Affine, G2Affine};
use ark_ec::{AffineRepr, CurveGroup};
use ark_ff::Field as _;
use ark_groth16::{Groth16, Proof, VerifyingKey, prepare_verifying_key};
use ark_serialize::CanonicalSerialize as _;

/// Discrete logarithms of a key with one public input and gamma = 1.
#[derive(Clone, Copy, Debug)]
pub struct Trapdoor {
    pub alpha: Fr,
    pub beta: Fr,
    pub delta: Fr,
    pub ic: [Fr; 2],
}

pub fn g1(k: Fr) -> G1Affine {
    (G1Affine::generator() * k).into_affine()
}

pub fn g2(k: Fr) -> G2Affine {
    (G2Affine::generator() * k).into_affine()
}

impl Trapdoor {
    pub fn new(seed: u64) -> Trapdoor {
        let number = |i: u64| Fr::from(1_000_003 * seed + i).pow([17]);
        Trapdoor { alpha: number(1), beta: number(2), delta: number(3), ic: [number(4), number(5)] }
    }

    pub fn key(&self) -> VerifyingKey<Bn254> {
        VerifyingKey {
            alpha_g1: g1(self.alpha),
            beta_g2: g2(self.beta),
            gamma_g2: G2Affine::generator(),
            delta_g2: g2(self.delta),
            gamma_abc_g1: self.ic.map(g1).to_vec(),
        }
    }

    /// The key, compressed.
    pub fn bytes(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        self.key().serialize_compressed(&mut bytes).unwrap();
        bytes
    }

    /// A proof for any public input; `salt` chooses which.
    pub fn prove(&self, h: Fr, salt: u64) -> Proof<Bn254> {
        let [a, b] = [1, 2].map(|i| Fr::from(7_919 * salt + i).pow([19]));
        let c = (a * b - self.alpha * self.beta - self.ic[0] - h * self.ic[1])
            * self.delta.inverse().unwrap();
        Proof { a: g1(a), b: g2(b), c: g1(c) }
    }
}

/// What ark says.
pub fn verifies(key: &VerifyingKey<Bn254>, proof: &Proof<Bn254>, h: Fr) -> bool {
    Groth16::<Bn254>::verify_proof(&prepare_verifying_key(key), proof, &[h]).unwrap()
}
