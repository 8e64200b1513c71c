//! The file of the proving key. A genesis names its hash, and the pool stores it in parts, so that
//! it lasts as long as the money.

use crate::pool::program_hash;
use crate::prover::{Prover, ProverError, VerifyingKey};
use smt_pool_program::{KEY_PART_BYTES, Terms, key_hash};
use smt_types::genesis::NamedPool;
use smt_types::{Digest, Genesis, NetworkKind};
use smt_verify::KeyError;
use std::path::Path;

/// Longest file of a proving key. A real one has 4.7 MB.
pub const KEY_FILE_BYTES_MAX: usize = 8 << 20;

/// The bytes of such a file.
#[derive(Clone, Debug, Default)]
pub struct KeyFile(pub Vec<u8>);

impl KeyFile {
    /// Reads a file without looking into it.
    ///
    /// # Errors
    /// [`ProverError::KeyFile`] if it cannot be read, or is too long.
    pub fn read(file: &Path) -> Result<KeyFile, ProverError> {
        let is_short = file.metadata().is_ok_and(|about| about.len() <= KEY_FILE_BYTES_MAX as u64);
        let bytes = is_short.then(|| std::fs::read(file).ok()).flatten();
        bytes.map(KeyFile).ok_or_else(|| ProverError::KeyFile(file.to_owned()))
    }

    /// Its parts in their order.
    pub fn parts(&self) -> std::slice::Chunks<'_, u8> {
        self.0.chunks(KEY_PART_BYTES)
    }

    /// For each part, the hash of it and all later ones. All zeros follow as the last hash.
    #[must_use]
    pub fn hashes(&self) -> Vec<[u8; 32]> {
        let (mut hashes, mut rest) = (vec![[0; 32]], [0; 32]);
        for part in self.parts().rev() {
            rest = key_hash(part, &rest);
            hashes.insert(0, rest);
        }
        hashes
    }

    /// The hash that names the whole file.
    #[must_use]
    pub fn hash(&self) -> [u8; 32] {
        self.hashes().first().copied().unwrap_or_default()
    }
}

/// What a genesis says about a pool with the proving key in this file. Cost: makes a proof, to
/// notice a wrong key before money depends on it.
///
/// # Errors
/// The file has no key for the pool's circuit, or the key is too weak for this kind of network.
pub fn name_pool(file: &Path, kind: NetworkKind) -> Result<NamedPool, ProverError> {
    let (proving_key, prover) = (Digest(KeyFile::read(file)?.hash()), Prover::open(file)?);
    prover.check()?;
    let key = prover.verifying_key();
    key.check_strength(kind)?;
    let verifying_key = key.as_bytes().try_into().map_err(|_| KeyError::Malformed)?;
    Ok(NamedPool { program: program_hash(), verifying_key, proving_key })
}

/// The terms of the pool of the network with this genesis and its hash. They have the development
/// key if the genesis names no other.
#[must_use]
pub fn terms(genesis: &Genesis, hash: &Digest) -> Terms {
    let (key, proving_key) = match &genesis.pool {
        Some(named) => (named.verifying_key.to_vec(), named.proving_key.0),
        None => (VerifyingKey::development().as_bytes().to_vec(), [0; 32]),
    };
    let origin = genesis.pool_origin(*hash);
    Terms {
        network: origin.network.genesis_hash.0,
        key,
        proving_key,
        unit_price: origin.unit_price.0,
    }
}
