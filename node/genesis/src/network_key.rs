//! The keys that a network's proofs are made and checked with: that of `Step`, and that of `Join`
//! if one `Step` cannot cover the network.
//!
//! The genesis hash covers their hash. A development network uses the built-in keys, with which
//! anybody can forge proofs. A network of value has either no keys, or keys from ceremonies, stored
//! in its genesis file. A test network may also have keys that its coordinator has made alone.
//! [`Trust`] says whom a reader of proofs relies on.

use ark_bn254::Bn254;
use ark_serialize::CanonicalDeserialize as _;
use smt_types::claim::Tiling;
use smt_types::crypto::{Field, poseidon};
use smt_types::genesis::{VERIFYING_KEY_BYTES, VerifyingKeys};
use smt_types::{Digest, Genesis, NetworkKind, ShardAddress};
use smt_verify::{Circuit, JOIN, MaxGap, Refused, Verified, VerifyingKey};
use smt_zk::{Keys, recursion};
use std::fmt;

/// A network's checked keys as readers need them: for the proof of the whole network, whatever its
/// shape.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LightKey {
    /// The hash of the keys, as the genesis hash and each claim have it.
    pub hash: Field,
    /// Whom a reader of proofs trusts.
    pub trust: Trust,
    /// The keys themselves.
    pub bytes: Box<VerifyingKeys>,
    top: VerifyingKey,
}

/// A network's checked keys as nodes and provers need them: for the proof of each triangle.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NetworkKey {
    /// Verifies the proofs of triangles.
    pub keys: Keys,
    light: LightKey,
    step: CircuitKey,
    join: Option<CircuitKey>,
}

/// Names the files that a prover needs for one circuit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CircuitKey {
    /// Name of the circuit.
    pub name: &'static str,
    /// The hash of its verifying key.
    pub vk_hash: Field,
    is_built_in: bool,
}

impl CircuitKey {
    /// The key's hash, unless it is a built-in key.
    #[must_use]
    pub fn own_hash(&self) -> Option<&Field> {
        (!self.is_built_in).then_some(&self.vk_hash)
    }
}

/// Who could forge proofs under a key, and so whom their reader trusts. The key itself tells, so
/// this is known offline. The weakest comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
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
                "you trust the network's committees and its coordinator, who made the key for \
                 proofs alone and can forge them if its secrets were kept"
            }
            Trust::Ceremony => {
                "you trust the network's committees, and that the key for proofs is from a \
                 ceremony in which at least one participant deleted their secret"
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
        "anybody can forge proofs for this verifying key: it is a development key, or its \
         ceremony began with a public secret"
    )]
    Development,
    /// One person has made it, and the network's money is real.
    #[error(
        "one person has made this verifying key with `smt-node zk setup` and could forge proofs; \
         that is for test networks only, and a network of value needs a key from a ceremony"
    )]
    Coordinator,
    /// The network needs `Join`, and has no key for it.
    #[error(
        "a network of more than {0} shards also needs a key for the circuit join; name it as \
         join_verifying_key"
    )]
    NoJoin(u32),
    /// The network has a key for `Join`, and no use for it.
    #[error(
        "a network of up to {0} shards does not use the circuit join; remove join_verifying_key"
    )]
    NeedlessJoin(u32),
    /// One key is named for both circuits.
    #[error(
        "verifying_key and join_verifying_key are the same key, but each circuit needs its own"
    )]
    SameKey,
    /// No circuit fits the network's shape.
    #[error("there is no circuit for {shards} shards with {replicas} replicas each")]
    Shape {
        /// Number of shards.
        shards: usize,
        /// Number of replicas in the first committee.
        replicas: usize,
    },
}

impl LightKey {
    /// A network's keys; `None` if the network is not proven. Built-in keys need no hashing, so
    /// they are quick.
    ///
    /// # Errors
    /// [`NetworkKeyError`] if the genesis has invalid keys, or not those that its shape needs.
    pub fn of(genesis: &Genesis) -> Result<Option<LightKey>, NetworkKeyError> {
        let circuits = Circuits::of(genesis);
        let Some(bytes) = genesis.verifying_keys() else {
            return Ok(circuits
                .ok()
                .filter(|_| genesis.is_development())
                .and_then(Circuits::built_in));
        };
        let key = circuits?.own(bytes)?;
        if key.trust == Trust::Coordinator && genesis.kind() == NetworkKind::Value {
            return Err(NetworkKeyError::Coordinator);
        }
        Ok(Some(key))
    }

    /// Checks keys from elsewhere, computes their hash, and tells who has made them.
    ///
    /// # Errors
    /// [`NetworkKeyError`] for keys that allow forgery, development keys included.
    pub fn checked(bytes: &VerifyingKeys) -> Result<LightKey, NetworkKeyError> {
        let (step, step_trust) = hash_and_trust(&bytes.step)?;
        let (join, join_trust) =
            bytes.join.as_ref().map_or(Ok((Field::ZERO, step_trust)), hash_and_trust)?;
        if step == join {
            return Err(NetworkKeyError::SameKey);
        }
        // The secrets of either key are enough to forge a global proof.
        LightKey::new(bytes.clone(), [step, join], step_trust.min(join_trust))
    }

    /// Checks a proof file for the network with this genesis hash.
    ///
    /// # Errors
    /// [`Refused`].
    pub fn verify(&self, file: &[u8], genesis: &Digest) -> Result<Verified, Refused> {
        self.verify_within(file, genesis, MaxGap::DEFAULT)
    }

    /// As [`LightKey::verify`], with another limit on the gap between the file's dates.
    ///
    /// # Errors
    /// [`Refused`].
    pub fn verify_within(
        &self,
        file: &[u8],
        genesis: &Digest,
        max_gap: MaxGap,
    ) -> Result<Verified, Refused> {
        smt_verify::verify_under_within(&self.top, self.hash.as_bytes(), file, &genesis.0, max_gap)
    }

    fn new(
        bytes: VerifyingKeys,
        hashes: [Field; 2],
        trust: Trust,
    ) -> Result<LightKey, NetworkKeyError> {
        Ok(LightKey {
            hash: poseidon(&hashes),
            trust,
            top: VerifyingKey::read(bytes.top())?,
            bytes: Box::new(bytes),
        })
    }
}

impl NetworkKey {
    /// A network's keys; `None` if the network is not proven. This hashes the keys, so keep the
    /// result.
    ///
    /// # Errors
    /// As [`LightKey::of`].
    pub fn of(genesis: &Genesis) -> Result<Option<NetworkKey>, NetworkKeyError> {
        LightKey::of(genesis)?
            .map(|light| NetworkKey::new(Circuits::of(genesis)?, light))
            .transpose()
    }

    /// The built-in development keys for this shape, if there are circuits for it.
    #[must_use]
    pub fn development(level: u8, replicas: usize) -> Option<NetworkKey> {
        let circuits = Circuits::new(level, replicas).ok()?;
        NetworkKey::new(circuits, circuits.built_in()?).ok()
    }

    /// A network's own keys, from ceremonies or from its coordinator.
    ///
    /// # Errors
    /// [`NetworkKeyError`].
    pub fn own(
        level: u8,
        replicas: usize,
        bytes: &VerifyingKeys,
    ) -> Result<NetworkKey, NetworkKeyError> {
        let circuits = Circuits::new(level, replicas)?;
        NetworkKey::new(circuits, circuits.own(bytes)?)
    }

    /// The circuit that proves a triangle.
    #[must_use]
    pub fn circuit(&self, triangle: ShardAddress) -> CircuitKey {
        self.join
            .filter(|_| triangle.level() < self.keys.tiling().step_level())
            .unwrap_or(self.step)
    }

    /// `Step`, and then `Join` if the network needs it.
    pub fn circuits(&self) -> impl Iterator<Item = CircuitKey> + use<> {
        [self.step].into_iter().chain(self.join)
    }

    /// Whom a reader of proofs under these keys trusts.
    #[must_use]
    pub fn trust(&self) -> Trust {
        self.light.trust
    }

    /// Checks a proof file for the network with this genesis hash.
    ///
    /// # Errors
    /// [`Refused`].
    pub fn verify(&self, file: &[u8], genesis: &Digest) -> Result<Verified, Refused> {
        self.light.verify(file, genesis)
    }

    fn new(circuits: Circuits, light: LightKey) -> Result<NetworkKey, NetworkKeyError> {
        let keys = Keys::new(
            circuits.tiling,
            &light.bytes.step,
            light.bytes.join.as_ref().map(|key| key.as_slice()),
        )?;
        let named = |name, vk_hash| CircuitKey {
            name,
            vk_hash,
            is_built_in: light.trust == Trust::Everybody,
        };
        let step = named(circuits.step.name, keys.step_hash());
        let join = keys.join_hash().map(|hash| named(JOIN.name, hash));
        Ok(NetworkKey { keys, light, step, join })
    }
}

/// The circuits for a shape of network.
#[derive(Clone, Copy)]
struct Circuits {
    tiling: Tiling,
    step: &'static Circuit,
}

impl Circuits {
    fn of(genesis: &Genesis) -> Result<Circuits, NetworkKeyError> {
        let replicas = genesis.committees.first().map_or(0, |committee| committee.len());
        if genesis.committees.iter().any(|committee| committee.len() != replicas) {
            return Err(NetworkKeyError::Shape { shards: genesis.committees.len(), replicas });
        }
        Circuits::new(genesis.level, replicas)
    }

    fn new(level: u8, replicas: usize) -> Result<Circuits, NetworkKeyError> {
        let shape =
            NetworkKeyError::Shape { shards: 3usize.saturating_pow(u32::from(level)), replicas };
        let (tiling, step) =
            Tiling::new(level, replicas).zip(smt_verify::step_circuit(replicas)).ok_or(shape)?;
        Ok(Circuits { tiling, step })
    }

    fn built_in(self) -> Option<LightKey> {
        let join = self.tiling.has_joins().then_some(&JOIN);
        let bytes = VerifyingKeys { step: *self.step.key, join: join.map(|join| *join.key) };
        let [step, join] =
            [self.step.vk_hash, join.map_or([0; 32], |join| join.vk_hash)].map(Field::from_bytes);
        LightKey::new(bytes, [step.ok()?, join.ok()?], Trust::Everybody).ok()
    }

    /// Readers verify under the key of `Join` whenever there is one. So a network must have it
    /// exactly if its top proof is a `Join`.
    fn own(self, bytes: &VerifyingKeys) -> Result<LightKey, NetworkKeyError> {
        let shards_of_step = ShardAddress::count(self.tiling.span());
        match (self.tiling.has_joins(), bytes.join.is_some()) {
            (true, false) => Err(NetworkKeyError::NoJoin(shards_of_step)),
            (false, true) => Err(NetworkKeyError::NeedlessJoin(shards_of_step)),
            _ => LightKey::checked(bytes),
        }
    }
}

fn hash_and_trust(bytes: &[u8; VERIFYING_KEY_BYTES]) -> Result<(Field, Trust), NetworkKeyError> {
    VerifyingKey::read(bytes)?;
    let points = ark_groth16::VerifyingKey::<Bn254>::deserialize_compressed(bytes.as_slice());
    let points = points.map_err(|_| smt_verify::KeyError::Malformed)?;
    if smt_zk::ceremony::is_insecure(&points) {
        return Err(NetworkKeyError::Development);
    }
    let trust = if smt_zk::solo::is_marked(&points) { Trust::Coordinator } else { Trust::Ceremony };
    Ok((recursion::vk_hash(&points)?, trust))
}
