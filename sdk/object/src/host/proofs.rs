//! Stand-ins for the node's Poseidon hash and Groth16 verifier, used when a program runs natively
//! in a unit test. They also work outside a call of an object, so that a test can prepare its data.

#[cfg(feature = "zk")]
mod permutation;

use super::limits::*;
use super::machine::{fail, is_running, with};
use crate::zk::elements::{Element, is_element};

/// Returns the Poseidon hash of 1 to 12 field elements. Aborts the call on any other input.
pub fn poseidon(inputs: &[Element]) -> Element {
    if !(1..=POSEIDON_INPUTS_MAX).contains(&inputs.len()) {
        fail(
            "bad_element",
            &format!("Poseidon takes 1 to {POSEIDON_INPUTS_MAX} inputs, not {}", inputs.len()),
        );
    }
    charge_and_check(inputs, POSEIDON_FUEL * (inputs.len() as u64 + 1), 32);
    arithmetic::poseidon(inputs)
}

/// Returns whether the proof is valid for these public inputs. Aborts the call if the key or an
/// input is invalid. The fuel depends on the inputs' set bits, because each costs the verifier one
/// point addition.
pub fn groth16_verify(key: &[u8], proof: &[u8], inputs: &[Element]) -> bool {
    if [key, proof, inputs.as_flattened()].iter().any(|bytes| bytes.len() > ARGUMENT_BYTES_MAX) {
        fail(
            "too_long",
            &format!("key, proof and inputs have at most {ARGUMENT_BYTES_MAX} bytes each"),
        );
    }
    let bits: u64 = inputs.as_flattened().iter().map(|byte| u64::from(byte.count_ones())).sum();
    charge_and_check(
        inputs,
        PROOF_FUEL + INPUT_FUEL * inputs.len() as u64 + INPUT_BIT_FUEL * bits,
        key.len() + proof.len(),
    );
    arithmetic::verify(key, proof, inputs).unwrap_or_else(|text| fail("bad_verifying_key", &text))
}

/// Checks that each input is below the field's modulus. If a call is running, first charges `price`
/// and the fuel for copying the inputs and `other_bytes` more bytes.
fn charge_and_check(inputs: &[Element], price: u64, other_bytes: usize) {
    if is_running() {
        with(|machine| machine.charge(price, size_of_val(inputs) + other_bytes));
    }
    if let Some(index) = inputs.iter().position(|input| !is_element(input)) {
        fail("bad_element", &format!("input {index} is not below the modulus of BN254"));
    }
}

/// The computations themselves, on inputs that have already been checked.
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

/// Stubs that tell the developer to enable the feature `zk`.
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
