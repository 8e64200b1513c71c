//! Stand-ins for the node's hash and signature functions, used when a program runs natively in a
//! unit test. They also work outside a call of an object, so that a test can prepare its data.

use super::limits::*;
use super::machine::{fail, is_running, with};
#[cfg(feature = "crypto")]
use crate::crypto::algorithms;

/// Returns the SHA-256 hash.
pub fn sha256(bytes: &[u8]) -> [u8; 32] {
    // The price includes copying the 32 bytes of the hash to the program.
    check_and_charge(SHA256_FUEL + 32 * BYTE_FUEL, &[bytes]);
    algorithms::sha256(bytes)
}

/// Returns whether the Ed25519 signature is valid.
pub fn ed25519_verify(key: &[u8], message: &[u8], signature: &[u8]) -> bool {
    check_and_charge(ED25519_FUEL, &[key, message, signature]);
    algorithms::ed25519_verify(key, message, signature)
}

/// Returns whether the ECDSA signature over P-256 is valid.
pub fn p256_verify(key: &[u8], message: &[u8], signature: &[u8]) -> bool {
    check_and_charge(P256_FUEL, &[key, message, signature]);
    algorithms::p256_verify(key, message, signature)
}

/// Checks the lengths of `inputs`. Inside a call, also charges `price` and the fuel for their
/// bytes.
fn check_and_charge(price: u64, inputs: &[&[u8]]) {
    if let Some(long) = inputs.iter().find(|input| input.len() > ARGUMENT_BYTES_MAX) {
        fail(
            "too_long",
            &format!("{} bytes where at most {ARGUMENT_BYTES_MAX} are allowed", long.len()),
        );
    }
    let bytes: usize = inputs.iter().map(|input| input.len()).sum();
    if is_running() {
        with(|machine| machine.charge(price + HASHED_BYTE_FUEL * bytes as u64, bytes));
    }
}

/// Stubs that tell the developer to enable the feature `crypto`.
#[cfg(not(feature = "crypto"))]
mod algorithms {
    const ADVICE: &str =
        r#"to hash and verify in tests, add `features = ["crypto"]` to smt-object in Cargo.toml"#;

    pub(super) fn sha256(_: &[u8]) -> [u8; 32] {
        panic!("{ADVICE}")
    }

    pub(super) fn ed25519_verify(_: &[u8], _: &[u8], _: &[u8]) -> bool {
        panic!("{ADVICE}")
    }

    pub(super) use ed25519_verify as p256_verify;
}
