//! SHA-256, and the verification of signatures that were made outside the network, for example by a
//! passkey, a device or another service.
//!
//! ```
//! use smt_object::*;
//!
//! /// Checks that a shop has signed a voucher for this caller at this object.
//! fn check(shop: &[u8; 32], number: u64, signature: &[u8]) -> Result<()> {
//!     let voucher = (object(), caller(), number).to_bytes();
//!     ensure!(ed25519_verify(shop, &voucher, signature), "bad_voucher", "the shop has not signed this voucher");
//!     Ok(())
//! }
//! ```
//!
//! Anybody who sees a signature can submit it too, so the signed message has to name the object and
//! the caller. Recognise a repetition by the message, because one message has many valid
//! signatures.
//!
//! In a module the host does the work, and bytes beyond 64 KiB end the call with `too_long`. Unit
//! tests need this crate's feature `crypto`.

#[cfg(all(feature = "crypto", not(target_arch = "wasm32")))]
pub(crate) mod algorithms;

use crate::host;

/// The SHA-256 hash. It costs 500 fuel, and 4 for each byte.
#[must_use]
pub fn sha256(bytes: &[u8]) -> [u8; 32] {
    host::sha256(bytes)
}

/// Whether `signature` is the key's Ed25519 signature of `message` (RFC 8032). It costs 50,000
/// fuel, and 4 for each byte.
///
/// A key has 32 bytes, and a signature 64. Malformed ones are not valid, nor is a key of small
/// order, for which anybody could sign.
#[must_use]
pub fn ed25519_verify(key: &[u8], message: &[u8], signature: &[u8]) -> bool {
    host::ed25519_verify(key, message, signature)
}

/// Whether `signature` is the key's ECDSA signature of `message`, over P-256 with SHA-256 (ES256).
/// It costs 100,000 fuel, and 4 for each byte.
///
/// A key has 65 bytes: the byte 4, x and y. A signature is in DER, as passkeys make it, or has the
/// 64 bytes of r and s, as WebCrypto makes it. Malformed ones are not valid.
#[must_use]
pub fn p256_verify(key: &[u8], message: &[u8], signature: &[u8]) -> bool {
    host::p256_verify(key, message, signature)
}
