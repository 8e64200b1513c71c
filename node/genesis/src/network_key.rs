//! The key that a network's proofs are made and checked with.
//!
//! The genesis hash covers the key's hash. A development network uses the built-in key for its shape, with which
//! anybody can forge proofs. A network of value has either no key, or one from a ceremony, stored in its genesis file.

use ark_bn254::Bn254;
use ark_serialize::CanonicalDeserialize as _;
use smt_types::crypto::Field;
use smt_types::genesis::VERIFYING_KEY_BYTES;
use smt_types::{Digest, Genesis, Purpose};
use smt_verify::{Refused, Verified, VerifyingKey};
use smt_zk::recursion;

/// A verified key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NetworkKey {
    /// Name of the circuit.
    pub circuit: &'static str,
    /// The key's hash, as the circuit computes it.
    pub vk_hash: Field,
    /// The bytes in the genesis.
    pub bytes: Box<[u8; VERIFYING_KEY_BYTES]>,
    key: VerifyingKey,
    is_development: bool,
}

/// Why a network cannot use a key.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum NetworkKeyError {
    /// It is malformed, or lets anybody forge proofs.
    #[error("the verifying key is refused: {0}")]
    Key(#[from] smt_verify::KeyError),
    /// The circuit cannot verify proofs under it.
    #[error("the verifying key is refused: {0}")]
    Circuit(#[from] recursion::KeyError),
    /// It is a development key.
    #[error(
        "anybody can forge proofs for this verifying key: it is a development key, or its ceremony began with a public secret"
    )]
    Development,
    /// No circuit fits the network's shape.
    #[error("there is no circuit for {shards} shards with {replicas} replicas each")]
    Shape {
        /// Number of shards.
        shards: usize,
        /// Number of replicas in the first committee.
        replicas: usize,
    },
}

impl NetworkKey {
    /// A network's key; `None` if the network is not proven. Takes some milliseconds for a key from a ceremony.
    ///
    /// # Errors
    /// [`NetworkKeyError`] if the genesis has an invalid key.
    pub fn of(genesis: &Genesis) -> Result<Option<NetworkKey>, NetworkKeyError> {
        let replicas = genesis.committees.first().map_or(0, |committee| committee.len());
        let is_even = genesis.committees.iter().all(|committee| committee.len() == replicas);
        match &genesis.purpose {
            Purpose::Value => Ok(None),
            Purpose::Development if is_even => Ok(NetworkKey::development(genesis.level, replicas)),
            Purpose::Development => Ok(None),
            Purpose::Proven(key) if is_even => NetworkKey::of_ceremony(genesis.level, replicas, key).map(Some),
            Purpose::Proven(_) => Err(NetworkKeyError::Shape { shards: genesis.committees.len(), replicas }),
        }
    }

    /// The built-in development key for this shape, if there is one.
    #[must_use]
    pub fn development(level: u8, replicas: usize) -> Option<NetworkKey> {
        let circuit = smt_verify::circuit(level, replicas)?;
        Some(NetworkKey {
            circuit: circuit.name,
            vk_hash: Field::from_bytes(circuit.vk_hash).ok()?,
            bytes: Box::new(*circuit.key),
            key: VerifyingKey::read(circuit.key).ok()?,
            is_development: true,
        })
    }

    /// A key from a ceremony.
    ///
    /// # Errors
    /// [`NetworkKeyError`].
    pub fn of_ceremony(
        level: u8,
        replicas: usize,
        bytes: &[u8; VERIFYING_KEY_BYTES],
    ) -> Result<NetworkKey, NetworkKeyError> {
        let shape = || NetworkKeyError::Shape { shards: 3usize.saturating_pow(u32::from(level)), replicas };
        let circuit = smt_verify::circuit(level, replicas).ok_or_else(shape)?.name;
        let (key, vk_hash) = checked(bytes)?;
        Ok(NetworkKey { circuit, vk_hash, bytes: Box::new(*bytes), key, is_development: false })
    }

    /// The key's hash, if it is from a ceremony.
    #[must_use]
    pub fn ceremony(&self) -> Option<&Field> {
        (!self.is_development).then_some(&self.vk_hash)
    }

    /// Checks a proof file for the network with this genesis hash.
    ///
    /// # Errors
    /// [`Refused`].
    pub fn verify(&self, file: &[u8], genesis: &Digest) -> Result<Verified, Refused> {
        smt_verify::verify_under(&self.key, self.vk_hash.as_bytes(), file, &genesis.0)
    }
}

/// Checks a key from elsewhere and computes its hash.
///
/// # Errors
/// [`NetworkKeyError`] for keys that allow forgery, development keys included.
pub fn checked(bytes: &[u8; VERIFYING_KEY_BYTES]) -> Result<(VerifyingKey, Field), NetworkKeyError> {
    let key = VerifyingKey::read(bytes)?;
    let points = ark_groth16::VerifyingKey::<Bn254>::deserialize_compressed(bytes.as_slice());
    let points = points.map_err(|_| smt_verify::KeyError::Malformed)?;
    if smt_zk::ceremony::is_insecure(&points) {
        return Err(NetworkKeyError::Development);
    }
    Ok((key, recursion::vk_hash(&points)?))
}
