//! SHA-256, and the verification of signatures that were made outside the network, for example by a
//! passkey, a device or another service.
//!
//! ```
//! use smt_object::*;
//!
//! /// Checks that a shop has signed a voucher for this caller at this object.
//! fn check(shop: &[u8; 32], number: u64, signature: &[u8]) -> Result<()> {
//!     let voucher = (object(), caller(), number).to_bytes();
//!     let is_signed = ed25519_verify(shop, &voucher, signature);
//!     ensure!(is_signed, "bad_voucher", "the shop has not signed this voucher");
//!     Ok(())
//! }
//! ```
//!
//! Anybody who sees a signature can submit it too, so the signed message has to name the object and
//! the caller. Detect replays by the message and not by the signature, because one message has many
//! valid signatures.
//!
//! On a network, the node runs these algorithms for the program. An argument of more than 64 KiB
//! aborts the call with `too_long`. Unit tests need this crate's feature `crypto`.

#[cfg(all(feature = "crypto", not(target_arch = "wasm32")))]
pub(crate) mod algorithms;

use crate::host;

/// Returns the SHA-256 hash. It costs 500 fuel, and 4 for each byte.
#[must_use]
pub fn sha256(bytes: &[u8]) -> [u8; 32] {
    host::sha256(bytes)
}

/// Returns whether `signature` is the key's Ed25519 signature of `message` (RFC 8032). It costs
/// 50,000 fuel, and 4 for each byte.
///
/// A key has 32 bytes, and a signature 64. The result is `false` if either is malformed, and for a
/// key of small order, for which anybody could sign.
#[must_use]
pub fn ed25519_verify(key: &[u8], message: &[u8], signature: &[u8]) -> bool {
    host::ed25519_verify(key, message, signature)
}

/// Returns whether `signature` is the key's ECDSA signature of `message`, over P-256 with SHA-256
/// (ES256). It costs 100,000 fuel, and 4 for each byte.
///
/// A key has 65 bytes: the byte 4, x and y. A signature is in DER, as passkeys make it, or has the
/// 64 bytes of r and s, as WebCrypto makes it. The result is `false` if the key or the signature is
/// malformed.
#[must_use]
pub fn p256_verify(key: &[u8], message: &[u8], signature: &[u8]) -> bool {
    host::p256_verify(key, message, signature)
}
