//! Hashes, keys, signatures and addresses, and the canonical bytes that are hashed and signed.
//!
//! This crate does not depend on the protocol's records. `smt-types` defines the records, and
//! re-exports this crate as `smt_types::crypto`.
//!
//! | module | holds | used for |
//! | --- | --- | --- |
//! | [`hash`](mod@hash) | [`Digest`], BLAKE3 and the table of hash domains | ids, and everything that is signed |
//! | [`codec`] | the canonical byte form, with bounds | everything that is hashed or signed |
//! | [`ed25519`] | ed25519 under ZIP-215 rules, single and batch | everything a replica or a wallet signs |
//! | [`address`] | [`Address`], the hash of a key, and the shard that it falls into | accounts |
//! | [`poseidon`](mod@poseidon) | [`Field`] and Poseidon over BN254 | digests that a circuit recomputes |
//! | [`babyjub`] | EdDSA-Poseidon on BabyJubJub | snapshot headers, for the circuit |
#![cfg_attr(
    test,
    allow(clippy::arithmetic_side_effects, clippy::cast_possible_truncation, reason = "tests")
)]

pub mod address;
pub mod babyjub;
mod cache;
pub mod codec;
mod comb;
pub mod ed25519;
pub mod hash;
mod permutation;
pub mod poseidon;

pub use address::{Address, ShardAddress};
pub use babyjub::{JubKeyCache, JubPublicKey, JubSecretKey, JubSignature};
pub use cache::Cache;
pub use codec::{Bounded, Canonical, DecodeError};
pub use ed25519::{
    KeyCache, PublicKey, SecretKey, Signature, verify_batch, verify_batch_cached, verify_each,
    verify_each_cached,
};
pub use hash::{Digest, Domain};
pub use poseidon::{Field, poseidon, poseidon_many};

const CONTEXT_RESEED: &str = "smt 2026-11-20 ed25519 seed after a weak one";
const CONTEXT_BATCH_CHECK: &str = "smt 2026-11-20 ed25519 batch check";
const CONTEXT_JUB_SCALAR: &str = "smt 2026-11-20 babyjubjub secret scalar";
const CONTEXT_JUB_NONCE: &str = "smt 2026-11-20 babyjubjub nonce";

/// All BLAKE3 contexts that are not in [`Domain`]. None of them hashes a record of the protocol.
#[cfg(test)]
const CONTEXTS: [&str; 4] =
    [CONTEXT_RESEED, CONTEXT_BATCH_CHECK, CONTEXT_JUB_SCALAR, CONTEXT_JUB_NONCE];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn contexts_differ_from_one_another_and_from_all_domains() {
        for (i, context) in CONTEXTS.iter().enumerate() {
            assert!(!CONTEXTS.iter().take(i).any(|other| other == context));
            assert!(!Domain::ALL.iter().any(|domain| domain.context() == *context));
        }
    }
}
