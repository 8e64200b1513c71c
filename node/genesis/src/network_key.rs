//! Validates the verifying keys in a genesis, and verifies the network's recursive proofs with
//! them.
//!
//! There is one key per circuit. `Step` proves up to 27 shards. A network that one `Step` cannot
//! cover also needs `Join`, which combines three proofs. The genesis hash covers the hash of these
//! keys.
//!
//! Anyone who knows the secrets from which a key was made can forge proofs. So the allowed keys
//! depend on the kind of network:
//!
//! - A development network uses the built-in keys, with which anybody can forge proofs.
//! - A network of value has either no keys or keys from multi-party setup ceremonies.
//! - A test network may also have keys that its [coordinator](crate::description) has made alone.

use ark_bn254::Bn254;
use ark_serialize::CanonicalDeserialize as _;
use smt_types::claim::Tiling;
use smt_types::crypto::{Field, poseidon};
use smt_types::genesis::{VERIFYING_KEY_BYTES, VerifyingKeys};
use smt_types::{Digest, Genesis, NetworkKind, ShardAddress};
use smt_verify::{Circuit, JOIN, MaxGap, Refused, Verified, VerifyingKey};
use smt_zk::{Keys, recursion};
use std::fmt;

/// A network's validated keys in the form that light clients need. They can verify the proof of the
/// whole network, whatever its size, but not the proofs of smaller triangles.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LightKey {
    /// The hash of the keys, to which the genesis hash and each proof's claim commit.
    pub hash: Field,
    /// Whom a verifier has to trust.
    pub trust: Trust,
    /// The keys themselves.
    pub bytes: Box<VerifyingKeys>,
    /// The parsed key for the proof of the whole network: the `Join` key if there is one, and
    /// otherwise the `Step` key.
    top: VerifyingKey,
}

/// A network's validated keys in the form that nodes and provers need. It verifies the proof of
/// every triangle of shards.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NetworkKey {
    /// Verifies the proofs of triangles.
    pub keys: Keys,
    light: LightKey,
    step: CircuitKey,
    join: Option<CircuitKey>,
}

/// Identifies the key files that a prover needs for one circuit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CircuitKey {
    /// Name of the circuit.
    pub name: &'static str,
    /// The hash of its verifying key.
    pub vk_hash: Field,
    is_built_in: bool,
}

impl CircuitKey {
    /// Returns the key's hash if the network has its own key, or `None` for a built-in key.
    #[must_use]
    pub fn own_hash(&self) -> Option<&Field> {
        (!self.is_built_in).then_some(&self.vk_hash)
    }
}

/// Who could forge proofs under a key, and so whom a verifier has to trust. It is derived from the
/// key itself, so it is known offline. The variants are ordered from weakest to strongest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Trust {
    /// A built-in key, whose secrets are public.
    Everybody,
    /// A key that one person has made with `smt-node zk setup`.
    Coordinator,
    /// Any other key. It is assumed to come from a ceremony, but only the ceremony's transcript can
    /// confirm that.
    Ceremony,
}

impl Trust {
    /// Returns the variant's name as it appears in JSON.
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
    /// The key is malformed, or lets anybody forge proofs.
    #[error("the verifying key is refused: {0}")]
    Key(#[from] smt_verify::KeyError),
    /// The recursive circuit cannot verify proofs under this key.
    #[error("the verifying key is refused: {0}")]
    Circuit(#[from] recursion::KeyError),
    /// The key is a development key.
    #[error(
        "anybody can forge proofs for this verifying key: it is a development key, or its \
         ceremony began with a public secret"
    )]
    Development,
    /// One person has made the key, which is not allowed on a network of value.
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
    /// No circuit supports this number of shards and committee size.
    #[error("there is no circuit for {shards} shards with {replicas} replicas each")]
    Shape {
        /// Number of shards.
        shards: usize,
        /// Number of replicas in the first committee.
        replicas: usize,
    },
}

impl LightKey {
    /// Returns the keys of a network, or `None` if the network has no proofs. This is quick for
    /// built-in keys, whose hashes are precomputed.
    ///
    /// # Errors
    /// [`NetworkKeyError`] if the genesis has invalid keys, or keys that do not suit the network's
    /// size or kind.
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

    /// Validates keys that are not built in, computes their hash, and determines whom they require
    /// a verifier to trust.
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
        // Take the weaker trust of the two, because the secrets of either key are enough to forge a
        // global proof.
        LightKey::new(bytes.clone(), [step, join], step_trust.min(join_trust))
    }

    /// Verifies `file`, an encoded proof of the whole network, against the genesis hash `genesis`.
    ///
    /// # Errors
    /// [`Refused`].
    pub fn verify(&self, file: &[u8], genesis: &Digest) -> Result<Verified, Refused> {
        self.verify_within(file, genesis, MaxGap::DEFAULT)
    }

    /// Verifies a proof file like [`LightKey::verify`], but with a custom `max_gap`. The file
    /// contains the header of the shard that the client is interested in. `max_gap` limits how much
    /// newer that header can be than the oldest header that the proof covers.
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

    /// Builds a `LightKey` from keys whose trust is already known. `hashes` holds the hashes of the
    /// `Step` key and of the `Join` key. The second is zero if there is no `Join` key.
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
    /// Returns the keys of a network, or `None` if the network has no proofs. This hashes the keys,
    /// so callers should keep the result.
    ///
    /// # Errors
    /// As [`LightKey::of`].
    pub fn of(genesis: &Genesis) -> Result<Option<NetworkKey>, NetworkKeyError> {
        LightKey::of(genesis)?
            .map(|light| NetworkKey::new(Circuits::of(genesis)?, light))
            .transpose()
    }

    /// Returns the built-in development keys for 3^`level` shards with `replicas` seats each, or
    /// `None` if no circuit supports such a network.
    #[must_use]
    pub fn development(level: u8, replicas: usize) -> Option<NetworkKey> {
        let circuits = Circuits::new(level, replicas).ok()?;
        NetworkKey::new(circuits, circuits.built_in()?).ok()
    }

    /// Validates a network's own keys, which come from ceremonies or from its coordinator.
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

    /// Returns the circuit that proves `triangle`: `Join` if the triangle is too large for one
    /// `Step`, and otherwise `Step`.
    #[must_use]
    pub fn circuit(&self, triangle: ShardAddress) -> CircuitKey {
        // Levels start at 0 for the whole network, so a lower level is a larger triangle.
        self.join
            .filter(|_| triangle.level() < self.keys.tiling().step_level())
            .unwrap_or(self.step)
    }

    /// Returns the circuits that the network uses: `Step`, followed by `Join` if it is needed.
    pub fn circuits(&self) -> impl Iterator<Item = CircuitKey> + use<> {
        [self.step].into_iter().chain(self.join)
    }

    /// Returns whom a verifier of proofs under these keys has to trust.
    #[must_use]
    pub fn trust(&self) -> Trust {
        self.light.trust
    }

    /// Verifies `file`, an encoded proof of the whole network, against the genesis hash `genesis`.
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

#[derive(Clone, Copy)]
struct Circuits {
    tiling: Tiling,
    step: &'static Circuit,
}

impl Circuits {
    /// Selects the circuits for a genesis. All committees must have the same size, because a `Step`
    /// circuit is built for one committee size.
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

    /// Validates keys that are not built in. The `Join` key must be present if and only if the
    /// proof of the whole network is a `Join` proof, because light clients use the `Join` key
    /// whenever the genesis has one.
    fn own(self, bytes: &VerifyingKeys) -> Result<LightKey, NetworkKeyError> {
        let shards_of_step = ShardAddress::count(self.tiling.span());
        match (self.tiling.has_joins(), bytes.join.is_some()) {
            (true, false) => Err(NetworkKeyError::NoJoin(shards_of_step)),
            (false, true) => Err(NetworkKeyError::NeedlessJoin(shards_of_step)),
            _ => LightKey::checked(bytes),
        }
    }
}

/// Validates one circuit's verifying key, and returns its hash and whom a verifier has to trust.
///
/// Refuses a key that was made from the public secrets of development networks. A key that one
/// person has made is recognised by a tag that `smt-node zk setup` leaves in its curve points.
fn hash_and_trust(bytes: &[u8; VERIFYING_KEY_BYTES]) -> Result<(Field, Trust), NetworkKeyError> {
    VerifyingKey::read(bytes)?;
    let points = ark_groth16::VerifyingKey::<Bn254>::deserialize_compressed(bytes.as_slice());
    let points = points.map_err(|_| smt_verify::KeyError::Malformed)?;
    if smt_zk::ceremony::is_insecure(&points) {
        return Err(NetworkKeyError::Development);
    }
    let trust = if smt_zk::solo::is_tagged(&points) { Trust::Coordinator } else { Trust::Ceremony };
    Ok((recursion::vk_hash(&points)?, trust))
}
