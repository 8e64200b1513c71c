//! A replica's secret keys in memory, and the seeds from which they are derived.
//!
//! A replica has three keys. The libp2p identity key authenticates its connections. The other two
//! are its consensus keys: an ed25519 key for votes and other records, and a BabyJubJub key for
//! signatures that are verified inside zero-knowledge proofs. The keys are independent, so a leak
//! of one key does not compromise the others.

use smt_gossip::{PeerId, SpawnError, keypair_from_seed};
use smt_types::committee::ReplicaKeys;
use smt_types::crypto::{Field, JubSecretKey, SecretKey};
use smt_types::hash::{self, Domain};
use smt_types::message::NodeId;
use smt_types::{Digest, JubSignature, PublicKey, Signature, Signer};
use zeroize::Zeroizing;

/// The seeds of a replica's secrets, as stored in its key file.
#[derive(Clone)]
pub struct ReplicaSeeds {
    /// Seed of the libp2p identity key.
    pub identity: Zeroizing<[u8; 32]>,
    /// Seed of the ed25519 key.
    pub ed25519: Zeroizing<[u8; 32]>,
    /// Seed of the BabyJubJub key.
    pub babyjubjub: Zeroizing<[u8; 32]>,
}

impl ReplicaSeeds {
    /// Derives the seeds of replica `node` in a development network. Anybody who knows the
    /// network's `seed` can do the same.
    #[must_use]
    pub fn development(seed: u64, node: NodeId) -> ReplicaSeeds {
        let derive = |what| Zeroizing::new(development_seed(seed, what, &node));
        ReplicaSeeds {
            identity: derive("replica identity"),
            ed25519: derive("replica ed25519"),
            babyjubjub: derive("replica babyjubjub"),
        }
    }

    /// Generates new seeds with the operating system's random number generator.
    ///
    /// # Errors
    /// The random number generator fails.
    pub fn generate() -> Result<ReplicaSeeds, getrandom::Error> {
        let draw = || {
            let mut bytes = Zeroizing::new([0u8; 32]);
            getrandom::fill(bytes.as_mut()).map(|()| bytes)
        };
        Ok(ReplicaSeeds { identity: draw()?, ed25519: draw()?, babyjubjub: draw()? })
    }
}

/// All secrets of one replica.
#[derive(Clone)]
pub struct ReplicaSecrets {
    ed25519: SecretKey,
    jub: JubSecretKey,
    identity: Zeroizing<[u8; 32]>,
}

impl ReplicaSecrets {
    /// Derives the secret keys from their seeds.
    #[must_use]
    pub fn new(seeds: &ReplicaSeeds) -> ReplicaSecrets {
        ReplicaSecrets {
            ed25519: SecretKey::from_seed(*seeds.ed25519),
            jub: JubSecretKey::from_seed(*seeds.babyjubjub),
            identity: seeds.identity.clone(),
        }
    }

    /// Derives the secrets of replica `node` in a development network. Anybody who knows the
    /// network's `seed` can do the same.
    #[must_use]
    pub fn development(seed: u64, node: NodeId) -> ReplicaSecrets {
        ReplicaSecrets::new(&ReplicaSeeds::development(seed, node))
    }

    /// Replaces the seed of the libp2p identity, and keeps the consensus keys.
    #[must_use]
    pub fn with_identity(self, identity: Zeroizing<[u8; 32]>) -> ReplicaSecrets {
        ReplicaSecrets { identity, ..self }
    }

    /// Returns the public consensus keys, with a proof that the replica possesses their secret
    /// keys.
    #[must_use]
    pub fn public(&self) -> ReplicaKeys {
        ReplicaKeys::prove(&self.ed25519, &self.jub)
    }

    /// Derives the replica's libp2p peer id from its identity key.
    ///
    /// # Errors
    /// [`SpawnError`] if libp2p refuses the key.
    pub fn peer_id(&self) -> Result<PeerId, SpawnError> {
        Ok(keypair_from_seed(&mut self.identity_seed())?.public().to_peer_id())
    }

    /// Seed of the libp2p identity key.
    #[must_use]
    pub fn identity_seed(&self) -> [u8; 32] {
        *self.identity
    }
}

impl Signer for ReplicaSecrets {
    fn key(&self) -> PublicKey {
        self.ed25519.public()
    }

    fn sign(&self, digest: &Digest) -> Signature {
        self.ed25519.sign(digest.as_bytes())
    }

    fn sign_jub(&self, message: &Field) -> JubSignature {
        self.jub.sign(message)
    }
}

/// Derives a 32-byte secret from the `seed` of a development network. `what` names the secret's
/// purpose, such as `"faucet"`, and `index` distinguishes secrets with the same purpose.
#[must_use]
pub fn development_seed<T: borsh::BorshSerialize>(seed: u64, what: &str, index: &T) -> [u8; 32] {
    hash::hash_of(Domain::DevelopmentSeed, &(seed, what, index)).0
}
