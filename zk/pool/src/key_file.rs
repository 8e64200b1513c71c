//! Reads and hashes the file with the shielded pool's proving key, which wallets need to prove
//! their transfers.
//!
//! The genesis contains only the file's hash. The file itself is split into parts and stored in the
//! pool's object, so that the key stays available for as long as the money does.

use crate::pool::program_hash;
use crate::prover::{Prover, ProverError, VerifyingKey};
use smt_pool_program::{KEY_PART_BYTES, Terms, key_hash};
use smt_types::genesis::NamedPool;
use smt_types::{Digest, Genesis, NetworkKind};
use smt_verify::KeyError;
use std::path::Path;

/// The size limit for a proving key's file, in bytes. A real key has 4.7 MB.
pub const KEY_FILE_BYTES_MAX: usize = 8 << 20;

/// The contents of a proving key's file.
#[derive(Clone, Debug, Default)]
pub struct KeyFile(pub Vec<u8>);

impl KeyFile {
    /// Reads a file without validating its contents.
    ///
    /// # Errors
    /// [`ProverError::KeyFile`] if it cannot be read, or is too long.
    pub fn read(file: &Path) -> Result<KeyFile, ProverError> {
        let is_short = file.metadata().is_ok_and(|about| about.len() <= KEY_FILE_BYTES_MAX as u64);
        let bytes = is_short.then(|| std::fs::read(file).ok()).flatten();
        bytes.map(KeyFile).ok_or_else(|| ProverError::KeyFile(file.to_owned()))
    }

    /// Returns the parts in which the pool stores the file, in order.
    pub fn parts(&self) -> std::slice::Chunks<'_, u8> {
        self.0.chunks(KEY_PART_BYTES)
    }

    /// Returns the hash chain with which the pool verifies each part as it is uploaded. Element i
    /// is the hash of part i and element i + 1. One extra element of all zeros ends the list.
    #[must_use]
    pub fn hashes(&self) -> Vec<[u8; 32]> {
        let (mut hashes, mut rest) = (vec![[0; 32]], [0; 32]);
        for part in self.parts().rev() {
            rest = key_hash(part, &rest);
            hashes.insert(0, rest);
        }
        hashes
    }

    /// Returns the hash that identifies the whole file.
    #[must_use]
    pub fn hash(&self) -> [u8; 32] {
        self.hashes().first().copied().unwrap_or_default()
    }
}

/// Returns the genesis entry for a pool with the proving key in `file`. This makes a trial proof,
/// so that a wrong key is noticed before money depends on it.
///
/// # Errors
/// Fails if the file has no key for the pool's circuit, or if the key's trusted setup is too weak
/// for this kind of network.
pub fn name_pool(file: &Path, kind: NetworkKind) -> Result<NamedPool, ProverError> {
    let (proving_key, prover) = (Digest(KeyFile::read(file)?.hash()), Prover::open(file)?);
    prover.check()?;
    let key = prover.verifying_key();
    key.check_strength(kind)?;
    let verifying_key = key.as_bytes().try_into().map_err(|_| KeyError::Malformed)?;
    Ok(NamedPool { program: program_hash(), verifying_key, proving_key })
}

/// Returns the [`Terms`] of a network's pool. `hash` is the hash of `genesis`. If the genesis names
/// no key for the pool, the terms contain the insecure development key.
#[must_use]
pub fn terms(genesis: &Genesis, hash: &Digest) -> Terms {
    let (key, proving_key) = match &genesis.pool {
        Some(named) => (named.verifying_key.to_vec(), named.proving_key.0),
        None => (VerifyingKey::development().as_bytes().to_vec(), [0; 32]),
    };
    // A pool that was carried over from an earlier network keeps that network's hash and price.
    let origin = genesis.pool_origin(*hash);
    Terms { network: origin.genesis_hash.0, key, proving_key, unit_price: origin.unit_price.0 }
}
