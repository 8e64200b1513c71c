//! The key that a network's proofs are made and checked with.
//!
//! The genesis hash covers the key's hash. A development network uses the built-in key for its shape, with which
//! anybody can forge proofs. A network of value has either no key, or one from a ceremony, stored in its genesis file.
//! A test network may also have a key that its coordinator has made alone. [`Trust`] says whom a reader of proofs relies on.

use ark_bn254::Bn254;
use ark_serialize::CanonicalDeserialize as _;
use smt_types::crypto::Field;
use smt_types::genesis::VERIFYING_KEY_BYTES;
use smt_types::{Digest, Genesis, NetworkKind};
use smt_verify::{Refused, Verified, VerifyingKey};
use smt_zk::recursion;
use std::fmt;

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
    trust: Trust,
}

/// Who could forge proofs under a key, and so whom their reader trusts. The key itself tells, so this is known offline.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trust {
    /// A built-in key, whose secrets are public.
    Everybody,
    /// A key of `smt-node zk setup`.
    Coordinator,
    /// Any other key. Only the ceremony's transcript shows that there was one.
    Ceremony,
}

impl Trust {
    /// One word, for JSON.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Trust::Everybody => "everybody",
            Trust::Coordinator => "coordinator",
            Trust::Ceremony => "ceremony",
        }
    }
}

impl fmt::Display for Trust {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Trust::Everybody => "development network: anybody can forge such a proof",
            Trust::Coordinator => {
                "you trust the network's committees and its coordinator, who made the key for proofs alone and can forge them if its \
                 secrets were kept"
            }
            Trust::Ceremony => {
                "you trust the network's committees, and that the key for proofs is from a ceremony in which at least one participant \
                 deleted their secret"
            }
        })
    }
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
    /// One person has made it, and the network's money is real.
    #[error(
        "one person has made this verifying key with `smt-node zk setup` and could forge proofs; that is for test networks only, \
         and a network of value needs a key from a ceremony"
    )]
    Coordinator,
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
        let Some(bytes) = genesis.verifying_key() else {
            return Ok((genesis.is_development() && is_even)
                .then(|| NetworkKey::development(genesis.level, replicas))
                .flatten());
        };
        if !is_even {
            return Err(NetworkKeyError::Shape { shards: genesis.committees.len(), replicas });
        }
        let key = NetworkKey::own(genesis.level, replicas, bytes)?;
        if key.trust == Trust::Coordinator && genesis.kind() == NetworkKind::Value {
            return Err(NetworkKeyError::Coordinator);
        }
        Ok(Some(key))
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
            trust: Trust::Everybody,
        })
    }

    /// A network's own key, from a ceremony or from its coordinator.
    ///
    /// # Errors
    /// [`NetworkKeyError`].
    pub fn own(level: u8, replicas: usize, bytes: &[u8; VERIFYING_KEY_BYTES]) -> Result<NetworkKey, NetworkKeyError> {
        let shape = || NetworkKeyError::Shape { shards: 3usize.saturating_pow(u32::from(level)), replicas };
        let circuit = smt_verify::circuit(level, replicas).ok_or_else(shape)?.name;
        let (key, vk_hash, trust) = checked(bytes)?;
        Ok(NetworkKey { circuit, vk_hash, bytes: Box::new(*bytes), key, trust })
    }

    /// The key's hash, unless it is a built-in key.
    #[must_use]
    pub fn own_hash(&self) -> Option<&Field> {
        (self.trust != Trust::Everybody).then_some(&self.vk_hash)
    }

    /// Whom a reader of proofs under this key trusts.
    #[must_use]
    pub fn trust(&self) -> Trust {
        self.trust
    }

    /// Checks a proof file for the network with this genesis hash.
    ///
    /// # Errors
    /// [`Refused`].
    pub fn verify(&self, file: &[u8], genesis: &Digest) -> Result<Verified, Refused> {
        smt_verify::verify_under(&self.key, self.vk_hash.as_bytes(), file, &genesis.0)
    }
}

/// Checks a key from elsewhere, computes its hash, and tells who has made it.
///
/// # Errors
/// [`NetworkKeyError`] for keys that allow forgery, development keys included.
pub fn checked(bytes: &[u8; VERIFYING_KEY_BYTES]) -> Result<(VerifyingKey, Field, Trust), NetworkKeyError> {
    let key = VerifyingKey::read(bytes)?;
    let points = ark_groth16::VerifyingKey::<Bn254>::deserialize_compressed(bytes.as_slice());
    let points = points.map_err(|_| smt_verify::KeyError::Malformed)?;
    if smt_zk::ceremony::is_insecure(&points) {
        return Err(NetworkKeyError::Development);
    }
    let trust = if smt_zk::solo::is_marked(&points) { Trust::Coordinator } else { Trust::Ceremony };
    Ok((key, recursion::vk_hash(&points)?, trust))
}
