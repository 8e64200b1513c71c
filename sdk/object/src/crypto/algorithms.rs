//! Implements SHA-256 and the signature checks that programs can call. The node and the SDK's
//! support for unit tests both compile this file, so they always agree.

use ed25519_dalek::{Signature, VerifyingKey};
use ring::digest::{SHA256, digest};
use ring::signature::{ECDSA_P256_SHA256_ASN1, ECDSA_P256_SHA256_FIXED, UnparsedPublicKey};

pub(crate) fn sha256(bytes: &[u8]) -> [u8; 32] {
    digest(&SHA256, bytes).as_ref().try_into().expect("a SHA-256 hash has 32 bytes")
}

/// Verifies an Ed25519 signature by the strict rules, which also refuse a key or an `R` of small
/// order.
pub(crate) fn ed25519_verify(key: &[u8], message: &[u8], signature: &[u8]) -> bool {
    let (Ok(key), Ok(signature)) = (VerifyingKey::try_from(key), Signature::from_slice(signature))
    else {
        return false;
    };
    key.verify_strict(message, &signature).is_ok()
}

/// Verifies a P-256 signature, which is taken as raw r and s if it has 64 bytes, and as DER
/// otherwise. So a DER signature of exactly 64 bytes is misread and refused. But it is that short
/// only if r and s have six or more leading zero bytes between them, which is less likely than one
/// in a hundred billion.
pub(crate) fn p256_verify(key: &[u8], message: &[u8], signature: &[u8]) -> bool {
    let form =
        if signature.len() == 64 { &ECDSA_P256_SHA256_FIXED } else { &ECDSA_P256_SHA256_ASN1 };
    UnparsedPublicKey::new(form, key).verify(message, signature).is_ok()
}
