//! The host functions for proofs in a unit test. They also work outside a call, so that a test can
//! prepare its data.

#[cfg(feature = "zk")]
mod permutation;

use super::limits::*;
use super::machine::{fail, is_running, with};
use crate::zk::elements::{Element, is_element};

/// The Poseidon hash.
pub fn poseidon(inputs: &[Element]) -> Element {
    if !(1..=POSEIDON_INPUTS_MAX).contains(&inputs.len()) {
        fail(
            "bad_element",
            &format!("Poseidon takes 1 to {POSEIDON_INPUTS_MAX} inputs, not {}", inputs.len()),
        );
    }
    admit(inputs, POSEIDON_FUEL * (inputs.len() as u64 + 1), 32);
    arithmetic::poseidon(inputs)
}

/// Whether the proof is valid.
pub fn groth16_verify(key: &[u8], proof: &[u8], inputs: &[Element]) -> bool {
    if [key, proof, inputs.as_flattened()].iter().any(|bytes| bytes.len() > ARGUMENT_BYTES_MAX) {
        fail(
            "too_long",
            &format!("key, proof and inputs have at most {ARGUMENT_BYTES_MAX} bytes each"),
        );
    }
    let bits: u64 = inputs.as_flattened().iter().map(|byte| u64::from(byte.count_ones())).sum();
    admit(
        inputs,
        PROOF_FUEL + INPUT_FUEL * inputs.len() as u64 + INPUT_BIT_FUEL * bits,
        key.len() + proof.len(),
    );
    arithmetic::verify(key, proof, inputs).unwrap_or_else(|text| fail("bad_verifying_key", &text))
}

/// Charges fuel if a call is running, and checks that each input is below the modulus.
fn admit(inputs: &[Element], price: u64, other_bytes: usize) {
    if is_running() {
        with(|machine| machine.pay(price, size_of_val(inputs) + other_bytes));
    }
    if let Some(index) = inputs.iter().position(|input| !is_element(input)) {
        fail("bad_element", &format!("input {index} is not below the modulus of BN254"));
    }
}

#[cfg(feature = "zk")]
mod arithmetic {
    use ark_bn254::Fr;
    use ark_ff::{BigInteger as _, PrimeField as _};

    use super::permutation;
    use crate::zk::elements::Element;
    use crate::zk::groth16::Key;

    pub(super) fn poseidon(inputs: &[Element]) -> Element {
        permutation::hash(&scalars(inputs))
            .into_bigint()
            .to_bytes_be()
            .try_into()
            .expect("an element has 32 bytes")
    }

    pub(super) fn verify(key: &[u8], proof: &[u8], inputs: &[Element]) -> Result<bool, String> {
        Key::read(key)?.prepare().verify(proof, &scalars(inputs))
    }

    fn scalars(inputs: &[Element]) -> Vec<Fr> {
        inputs.iter().map(|input| Fr::from_be_bytes_mod_order(input)).collect()
    }
}

#[cfg(not(feature = "zk"))]
mod arithmetic {
    const ADVICE: &str =
        r#"to hash and verify in tests, add `features = ["zk"]` to smt-object in Cargo.toml"#;

    pub(super) fn poseidon(_: &[[u8; 32]]) -> [u8; 32] {
        panic!("{ADVICE}")
    }

    pub(super) fn verify(_: &[u8], _: &[u8], _: &[[u8; 32]]) -> Result<bool, String> {
        panic!("{ADVICE}")
    }
}
