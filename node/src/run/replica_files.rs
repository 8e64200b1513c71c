//! Reads genesis, address book and keys and checks them against each other before anything else
//! starts. Errors name both files that do not fit together.

use smt_base::durable;
use smt_consensus::Network;
use smt_genesis::address_book::{AddressBook, BookError, Place};
use smt_genesis::key_file::{KeyFile, KeyFileError};
use smt_genesis::keys::{ReplicaSecrets, ReplicaSeeds};
use smt_genesis::{NetworkError, network_of};
use smt_gossip::SpawnError;
use smt_replica::peers::identity::{self, Identity, IdentityError};
use smt_types::crypto::SecretKey;
use smt_types::genesis::MAX_GENESIS_BYTES;
use smt_types::message::NodeId;
use smt_types::{Canonical, DecodeError, Digest, Genesis, PublicKey, ShardAddress, Signer as _};
use std::io;
use std::path::{Path, PathBuf};

/// Why the files cannot be used.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum FilesError {
    /// The genesis file cannot be read.
    #[error("cannot read the genesis file {}", file.display())]
    Read {
        /// The file.
        file: PathBuf,
        /// The cause.
        #[source]
        source: io::Error,
    },
    /// It is no genesis file.
    #[error("{} is no genesis file, or one that needs a newer release", file.display())]
    Decode {
        /// The file.
        file: PathBuf,
        /// Why.
        #[source]
        source: DecodeError,
    },
    /// Its content is invalid.
    #[error("the genesis file {} is invalid", file.display())]
    Genesis {
        /// The file.
        file: PathBuf,
        /// The cause.
        #[source]
        source: NetworkError,
    },
    /// Genesis and address book belong to different networks.
    #[error("{} has genesis hash {found}, but {} belongs to the network with genesis hash {wanted}", genesis.display(), book.display())]
    OtherGenesis {
        /// The genesis.
        genesis: PathBuf,
        /// Its hash.
        found: Digest,
        /// The address book.
        book: PathBuf,
        /// The hash in the address book.
        wanted: Digest,
    },
    /// The address book is invalid.
    #[error(transparent)]
    Book(#[from] BookError),
    /// The key file is invalid.
    #[error(transparent)]
    Keys(#[from] KeyFileError),
    /// The genesis has no such replica.
    #[error("{} has the keys of replica {node}, which is not in the genesis {}", keys.display(), genesis.display())]
    NoSuchReplica {
        /// The key file.
        keys: PathBuf,
        /// The replica.
        node: NodeId,
        /// The genesis.
        genesis: PathBuf,
    },
    /// An operator's keys are in no committee.
    #[error(
        "the keys in {} have no seat in the genesis {}: they are spare or for another network, or the genesis was built from another \
         operator file than yours. `smt-node genesis show` lists the seats",
        keys.display(),
        genesis.display()
    )]
    NoSeat {
        /// The key file.
        keys: PathBuf,
        /// The genesis.
        genesis: PathBuf,
    },
    /// The keys differ from those in the genesis.
    #[error("{} belongs to another network: its {kind} key is {found}, but the genesis has {wanted} for replica {node}", keys.display())]
    OtherKey {
        /// The key file.
        keys: PathBuf,
        /// The kind of key.
        kind: &'static str,
        /// The key file's public key.
        found: String,
        /// The public key in the genesis.
        wanted: String,
        /// The replica.
        node: NodeId,
    },
    /// The keys were made for a seat of another network.
    #[error("{} has keys for the network with genesis hash {found}, but the genesis has hash {wanted}", keys.display())]
    OtherNetwork {
        /// The key file.
        keys: PathBuf,
        /// The hash in it.
        found: Digest,
        /// The hash of the genesis.
        wanted: Digest,
    },
    /// The next keys are for another seat, or are those of genesis.
    #[error("{} has no new keys for seat {node}: make them with `smt-node seat request`", keys.display())]
    NextKeys {
        /// The key file.
        keys: PathBuf,
        /// The replica.
        node: NodeId,
    },
    /// The identity differs from the one in the address book.
    #[error("{} has peer id {found}, but {} has {wanted} for replica {node}", keys.display(), book.display())]
    OtherPeer {
        /// The file with the identity.
        keys: PathBuf,
        /// Its peer id.
        found: String,
        /// The address book.
        book: PathBuf,
        /// The peer id in the address book.
        wanted: String,
        /// The replica.
        node: NodeId,
    },
    /// Publicly known keys in a network that is not for development.
    #[error("{} has development keys, which anybody can derive, but {} is no development network", keys.display(), genesis.display())]
    DevelopmentKeys {
        /// The key file.
        keys: PathBuf,
        /// The genesis.
        genesis: PathBuf,
    },
    /// The identity in the state directory is invalid.
    #[error(transparent)]
    OwnIdentity(#[from] IdentityError),
    /// The network has no such shard.
    #[error("there is no shard {shard} to follow: {} has {count} shards", genesis.display())]
    NoSuchShard {
        /// The requested shard.
        shard: String,
        /// The genesis.
        genesis: PathBuf,
        /// Its number of shards.
        count: u32,
    },
    /// The system has no randomness.
    #[error("cannot get random bytes from the system: {0}")]
    Random(getrandom::Error),
    /// libp2p refuses the identity key.
    #[error("cannot use the identity key of replica {0}")]
    Identity(NodeId, #[source] SpawnError),
}

/// A replica's configuration from its files.
pub struct ReplicaFiles {
    /// The genesis.
    pub genesis: Genesis,
    /// Its hash.
    pub genesis_hash: Digest,
    /// The network's shards and committees.
    pub network: Network,
    /// The address book, if there is one.
    pub book: Option<AddressBook>,
    /// The replica.
    pub node: NodeId,
    /// Its entry in the address book.
    pub place: Option<Place>,
    /// Its secrets.
    pub secrets: ReplicaSecrets,
    /// Whether they were made after the genesis. The address book then has the machine of an
    /// earlier key.
    pub is_successor: bool,
    /// Its faucet account's key, if the genesis has such a faucet.
    pub faucet: Option<SecretKey>,
}

impl ReplicaFiles {
    /// Reads the files and checks them against each other. An identity in `state` replaces that of
    /// the key file. Cost: see [`network_of`].
    ///
    /// # Errors
    /// [`FilesError`].
    pub fn read(
        genesis_file: &Path,
        book_file: Option<&Path>,
        key_file: &Path,
        state: &Path,
    ) -> Result<ReplicaFiles, FilesError> {
        // Small files first: they reveal most mistakes.
        let keys = KeyFile::read(key_file)?;
        let identity = Identity::read(state)?;
        let (genesis, network, genesis_hash, book) = network_from(genesis_file, book_file)?;
        if keys.development && !genesis.is_development() {
            return Err(FilesError::DevelopmentKeys {
                keys: key_file.to_owned(),
                genesis: genesis_file.to_owned(),
            });
        }
        let mut secrets = keys.secrets();
        let Some(node) = keys.node.or_else(|| seat_of(&network, &secrets.key())) else {
            return Err(FilesError::NoSeat {
                keys: key_file.to_owned(),
                genesis: genesis_file.to_owned(),
            });
        };
        let seat = network.committee(node.shard).and_then(|committee| committee.keys(node.replica));
        let place = book.as_ref().and_then(|book| book.places.get(&node)).cloned();
        let Some(seat) = seat else {
            let (keys, genesis) = (key_file.to_owned(), genesis_file.to_owned());
            return Err(FilesError::NoSuchReplica { keys, node, genesis });
        };
        let other_key = |kind, found: String, wanted: String| {
            Err(FilesError::OtherKey { keys: key_file.to_owned(), kind, found, wanted, node })
        };
        let (own, is_successor) = (secrets.public(), keys.joins.is_some());
        if let Some(found) = keys.joins.filter(|found| *found != genesis_hash) {
            return Err(FilesError::OtherNetwork {
                keys: key_file.to_owned(),
                found,
                wanted: genesis_hash,
            });
        }
        if !is_successor && own.ed25519 != seat.ed25519 {
            return other_key("ed25519", own.ed25519.to_string(), seat.ed25519.to_string());
        }
        if !is_successor && own.jub != seat.jub {
            return other_key(
                "BabyJubJub",
                hex::encode(own.jub.as_bytes()),
                hex::encode(seat.jub.as_bytes()),
            );
        }
        // Peers would expect another identity at our address.
        let source =
            if identity.is_some() { state.join(identity::FILE) } else { key_file.to_owned() };
        if let Some(identity) = identity {
            secrets = secrets.with_identity(identity.seed);
        }
        let peer = secrets.peer_id().map_err(|source| FilesError::Identity(node, source))?;
        if let (Some(place), Some(book_file)) = (&place, book_file)
            && peer != place.peer
            && !is_successor
        {
            let (found, wanted) = (peer.to_string(), place.peer.to_string());
            return Err(FilesError::OtherPeer {
                keys: source,
                found,
                book: book_file.to_owned(),
                wanted,
                node,
            });
        }
        let listed = |key: &SecretKey| genesis.faucets.contains(&key.public().address());
        let faucet = keys.faucet_key().filter(listed);
        Ok(ReplicaFiles {
            genesis,
            genesis_hash,
            network,
            book,
            node,
            place,
            secrets,
            is_successor,
            faucet,
        })
    }

    /// Reads keys that wait to replace these.
    ///
    /// # Errors
    /// [`FilesError`].
    pub fn next_keys(&self, key_file: &Path, state: &Path) -> Result<ReplicaSecrets, FilesError> {
        let (keys, wanted) = (KeyFile::read(key_file)?, self.genesis_hash);
        match keys.joins {
            Some(found) if found != wanted => {
                Err(FilesError::OtherNetwork { keys: key_file.to_owned(), found, wanted })
            }
            Some(_) if keys.node == Some(self.node) => Ok(match Identity::read(state)? {
                Some(identity) => keys.secrets().with_identity(identity.seed),
                None => keys.secrets(),
            }),
            _ => Err(FilesError::NextKeys { keys: key_file.to_owned(), node: self.node }),
        }
    }

    /// The same for a follower, which has no key file. Its identity is the one in `state`, or a new
    /// one at each start.
    ///
    /// # Errors
    /// [`FilesError`].
    pub fn follow(
        genesis_file: &Path,
        book_file: Option<&Path>,
        shard: &str,
        state: &Path,
    ) -> Result<ReplicaFiles, FilesError> {
        // These keys never sign anything.
        let mut secrets =
            ReplicaSecrets::new(&ReplicaSeeds::generate().map_err(FilesError::Random)?);
        if let Some(identity) = Identity::read(state)? {
            secrets = secrets.with_identity(identity.seed);
        }
        let (genesis, network, genesis_hash, book) = network_from(genesis_file, book_file)?;
        let found =
            shard.parse::<ShardAddress>().ok().filter(|shard| shard.level() == genesis.level);
        let Some(found) = found else {
            let count = ShardAddress::count(genesis.level);
            return Err(FilesError::NoSuchShard {
                shard: shard.to_owned(),
                genesis: genesis_file.to_owned(),
                count,
            });
        };
        let node = NodeId::follower(found);
        Ok(ReplicaFiles {
            genesis,
            genesis_hash,
            network,
            book,
            node,
            place: None,
            secrets,
            is_successor: false,
            faucet: None,
        })
    }
}

/// The seat that the genesis gives to this key.
fn seat_of(network: &Network, key: &PublicKey) -> Option<NodeId> {
    network.committees.iter().find_map(|committee| {
        let replica = committee.indices().find(|replica| committee.seats(*replica, key))?;
        Some(NodeId { shard: committee.shard(), replica })
    })
}

/// The network of a genesis with more shards takes seconds to compute.
const QUICK_SHARDS_MAX: usize = 729;

/// Genesis, network, genesis hash and address book.
type Public = (Genesis, Network, Digest, Option<AddressBook>);

pub(crate) fn network_from(
    genesis_file: &Path,
    book_file: Option<&Path>,
) -> Result<Public, FilesError> {
    let book = book_file.map(AddressBook::read).transpose()?;
    let genesis = read_genesis(genesis_file)?;
    if genesis.committees.len() > QUICK_SHARDS_MAX {
        smt_base::output::say(&format!(
            "computing the first state of {} shards ...",
            genesis.committees.len()
        ));
    }
    let of_genesis = |source| FilesError::Genesis { file: genesis_file.to_owned(), source };
    let (network, genesis_hash) = network_of(&genesis).map_err(of_genesis)?;
    if let (Some(book), Some(book_file)) = (&book, book_file) {
        if genesis_hash != book.genesis_hash {
            return Err(FilesError::OtherGenesis {
                genesis: genesis_file.to_owned(),
                found: genesis_hash,
                book: book_file.to_owned(),
                wanted: book.genesis_hash,
            });
        }
        book.check(&genesis)?;
    }
    Ok((genesis, network, genesis_hash, book))
}

/// Reads a genesis file and checks only its form.
///
/// # Errors
/// [`FilesError::Read`] and [`FilesError::Decode`].
pub fn read_genesis(file: &Path) -> Result<Genesis, FilesError> {
    let failed = |source| FilesError::Read { file: file.to_owned(), source };
    let bytes = durable::read(file, MAX_GENESIS_BYTES).map_err(failed)?;
    Genesis::from_bytes(&bytes, MAX_GENESIS_BYTES)
        .map_err(|source| FilesError::Decode { file: file.to_owned(), source })
}
