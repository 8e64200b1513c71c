//! Reads a node's files for `smt-node run`, and checks them against each other before anything else
//! starts. If two files do not match, the error names both.

use smt_base::durable;
use smt_base::version::FormatError;
use smt_consensus::Network;
use smt_genesis::address_book::{AddressBook, BookError, Place};
use smt_genesis::key_file::KeyFile;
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
    /// The file cannot be decoded as a genesis.
    #[error("{} is no genesis file that this release can read", file.display())]
    Decode {
        /// The file.
        file: PathBuf,
        /// The cause.
        #[source]
        source: DecodeError,
    },
    /// The genesis file decodes, but its content is invalid.
    #[error("the genesis file {} is invalid", file.display())]
    Genesis {
        /// The file.
        file: PathBuf,
        /// The cause.
        #[source]
        source: NetworkError,
    },
    /// Genesis and address book belong to different networks.
    #[error(
        "{} has genesis hash {found}, but {} belongs to the network with genesis hash {wanted}",
        genesis.display(),
        book.display()
    )]
    OtherGenesis {
        /// The genesis.
        genesis: PathBuf,
        /// The hash of the genesis.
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
    Keys(#[from] FormatError),
    /// The genesis has no such replica.
    #[error(
        "{} has the keys of replica {node}, which is not in the genesis {}",
        keys.display(),
        genesis.display()
    )]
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
        "the keys in {} have no seat in the genesis {}: they are spare or for another network, or \
         the genesis was built from another \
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
    #[error(
        "{} belongs to another network: its {kind} key is {found}, but the genesis has {wanted} \
         for replica {node}",
        keys.display()
    )]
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
    #[error(
        "{} has keys for the network with genesis hash {found}, but the genesis has hash {wanted}",
        keys.display()
    )]
    OtherNetwork {
        /// The key file.
        keys: PathBuf,
        /// The genesis hash in the key file.
        found: Digest,
        /// The hash of the genesis.
        wanted: Digest,
    },
    /// The next keys are for another seat, or are genesis keys instead of new ones.
    #[error(
        "{} has no new keys for seat {node}: make them with `smt-node seat request`",
        keys.display()
    )]
    NextKeys {
        /// The key file.
        keys: PathBuf,
        /// The replica.
        node: NodeId,
    },
    /// The identity differs from the one in the address book.
    #[error(
        "{} has peer id {found}, but {} has {wanted} for replica {node}",
        keys.display(),
        book.display()
    )]
    OtherPeer {
        /// The file with the identity.
        keys: PathBuf,
        /// The peer id of that identity.
        found: String,
        /// The address book.
        book: PathBuf,
        /// The peer id in the address book.
        wanted: String,
        /// The replica.
        node: NodeId,
    },
    /// The key file has publicly known development keys, but the network is not for development.
    #[error(
        "{} has development keys, which anybody can derive, but {} is no development network",
        keys.display(),
        genesis.display()
    )]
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
        /// The network's number of shards.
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
    /// The hash of the genesis.
    pub genesis_hash: Digest,
    /// The network's shards and committees.
    pub network: Network,
    /// The address book, if there is one.
    pub book: Option<AddressBook>,
    /// The replica.
    pub node: NodeId,
    /// The replica's entry in the address book.
    pub place: Option<Place>,
    /// The replica's secret keys.
    pub secrets: ReplicaSecrets,
    /// Whether the keys were made after genesis, to take over a seat. In that case the address
    /// book's entry for the seat describes the previous holder, who may have run on another
    /// machine.
    pub is_successor: bool,
    /// The key of the replica's faucet account, if the genesis lists that account as a faucet.
    pub faucet: Option<SecretKey>,
}

impl ReplicaFiles {
    /// Reads a replica's files and checks them against each other. An identity in the directory
    /// `state` takes precedence over the one in the key file. This can take seconds for a large
    /// network, because [`network_of`] computes the genesis state.
    ///
    /// # Errors
    /// [`FilesError`].
    pub fn read(
        genesis_file: &Path,
        book_file: Option<&Path>,
        key_file: &Path,
        state: &Path,
    ) -> Result<ReplicaFiles, FilesError> {
        // Read the small files first, because they reveal most mistakes.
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
        // Genesis keys must match both public keys of the seat. The BabyJubJub key is the one whose
        // signatures the circuits check.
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
        // The identity must match the address book, because peers expect that peer id at our
        // address.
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

    /// Reads the keys that are to take over this replica's seat once the committee approves them.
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

    /// Reads and checks the files of a follower of `shard`, which has no key file. The follower
    /// uses the identity in `state` if there is one, and otherwise a new one at each start.
    ///
    /// # Errors
    /// [`FilesError`].
    pub fn follow(
        genesis_file: &Path,
        book_file: Option<&Path>,
        shard: &str,
        state: &Path,
    ) -> Result<ReplicaFiles, FilesError> {
        // A follower's consensus keys are random placeholders that never sign anything.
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

fn seat_of(network: &Network, key: &PublicKey) -> Option<NodeId> {
    network.committees.iter().find_map(|committee| {
        let replica = committee.indices().find(|replica| committee.seats(*replica, key))?;
        Some(NodeId { shard: committee.shard(), replica })
    })
}

/// The number of shards above which computing the genesis state takes seconds, so the user is told
/// to wait.
const QUICK_SHARDS_MAX: usize = 729;

type Public = (Genesis, Network, Digest, Option<AddressBook>);

/// Reads and validates the genesis, and computes its committees and its hash. Also reads the
/// address book if one is given, and checks that it belongs to this genesis.
pub fn network_from(genesis_file: &Path, book_file: Option<&Path>) -> Result<Public, FilesError> {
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

/// Reads and decodes a genesis file, without validating its content.
///
/// # Errors
/// [`FilesError::Read`] and [`FilesError::Decode`].
pub fn read_genesis(file: &Path) -> Result<Genesis, FilesError> {
    let failed = |source| FilesError::Read { file: file.to_owned(), source };
    let bytes = durable::read(file, MAX_GENESIS_BYTES).map_err(failed)?;
    Genesis::from_bytes(&bytes, MAX_GENESIS_BYTES)
        .map_err(|source| FilesError::Decode { file: file.to_owned(), source })
}
