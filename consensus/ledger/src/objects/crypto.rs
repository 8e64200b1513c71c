//! The host functions by which programs compute SHA-256 and verify signatures. Each function
//! charges its fuel before it does any work, whether or not the input is valid.

// The ledger and the SDK share `algorithms.rs`. That file lives in the SDK, because the SDK is
// copied into developers' projects. All replicas must get the same results, so changing that file
// changes the network's rules.
#[path = "../../../../sdk/object/src/crypto/algorithms.rs"]
mod algorithms;

use super::bill::Expense;
use super::call::Call;
use smt_types::operation::Failure;

pub(super) const SHA256_FUEL: u64 = 500;
pub(super) const ED25519_FUEL: u64 = 50_000;
pub(super) const P256_FUEL: u64 = 100_000;

/// The fuel for hashing a byte, in addition to the fuel for copying it from the program's memory.
pub(super) const HASHED_BYTE_FUEL: u64 = 2;

#[derive(Clone, Copy, Debug)]
pub(super) enum Scheme {
    Ed25519,
    P256,
}

impl Call {
    pub(super) fn sha256(&mut self, bytes: &[u8]) -> Result<[u8; 32], Failure> {
        self.pay_for_hashing(SHA256_FUEL, &[bytes])?;
        Ok(algorithms::sha256(bytes))
    }

    /// Returns whether a signature is valid. A malformed key or signature counts as invalid.
    pub(super) fn verify_signature(
        &mut self,
        scheme: Scheme,
        key: &[u8],
        message: &[u8],
        signature: &[u8],
    ) -> Result<bool, Failure> {
        let inputs = [key, message, signature];
        match scheme {
            Scheme::Ed25519 => {
                self.pay_for_hashing(ED25519_FUEL, &inputs)?;
                Ok(algorithms::ed25519_verify(key, message, signature))
            }
            Scheme::P256 => {
                self.pay_for_hashing(P256_FUEL, &inputs)?;
                Ok(algorithms::p256_verify(key, message, signature))
            }
        }
    }

    fn pay_for_hashing(&mut self, price: u64, inputs: &[&[u8]]) -> Result<(), Failure> {
        let bytes: usize = inputs.iter().map(|input| input.len()).sum();
        self.spend(
            Expense::Proof,
            price.saturating_add(HASHED_BYTE_FUEL.saturating_mul(bytes as u64)),
            bytes,
        )
    }
}
