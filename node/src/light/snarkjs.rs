//! Converts a Groth16 proof and its verifying key to the JSON of snarkjs, an independent verifier.

use ark_bn254::{Bn254, Fr, G1Affine, G2Affine};
use ark_groth16::{Proof, VerifyingKey};
use serde_json::{Value, json};

/// Encodes a G1 point as decimal projective coordinates with z = 1.
fn g1(point: &G1Affine) -> Value {
    json!([point.x.to_string(), point.y.to_string(), "1"])
}

/// Encodes a G2 point like `g1`.
fn g2(point: &G2Affine) -> Value {
    let pair = |value: ark_bn254::Fq2| json!([value.c0.to_string(), value.c1.to_string()]);
    json!([pair(point.x), pair(point.y), ["1", "0"]])
}

/// Returns the names and contents of `proof.json`, `public.json` and `verification_key.json`.
/// `claim` is the proof's only public input.
pub(super) fn files(
    proof: &Proof<Bn254>,
    claim: Fr,
    key: &VerifyingKey<Bn254>,
) -> [(&'static str, Value); 3] {
    let proof = json!({
        "pi_a": g1(&proof.a), "pi_b": g2(&proof.b), "pi_c": g1(&proof.c),
        "protocol": "groth16", "curve": "bn128",
    });
    let key = json!({
        "protocol": "groth16", "curve": "bn128", "nPublic": 1,
        "vk_alpha_1": g1(&key.alpha_g1), "vk_beta_2": g2(&key.beta_g2),
        "vk_gamma_2": g2(&key.gamma_g2), "vk_delta_2": g2(&key.delta_g2),
        "IC": key.gamma_abc_g1.iter().map(g1).collect::<Vec<_>>(),
    });
    [
        ("proof.json", proof),
        ("public.json", json!([claim.to_string()])),
        ("verification_key.json", key),
    ]
}
