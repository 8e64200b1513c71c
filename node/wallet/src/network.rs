//! Stores and loads the genesis of each network that the wallet uses, and checks endpoints against
//! it.
//!
//! Payments name a network only by a 32-bit number. If two networks had the same
//! number, a payment signed for one would also be valid in the other.
//!
//! So on first contact the wallet *pins* the network: it records the genesis hash for this number,
//! and stores the genesis file. From then on it refuses an endpoint with the same number but
//! another genesis.

use serde::{Deserialize, Serialize};
use smt_api::schema::NodeInfo;
use smt_api::wire::Hex32;
use smt_base::durable;
use smt_base::version::{Format, FormatError, Unsupported, Version, optional};
use smt_ledger::{GenesisState, LedgerError};
use smt_types::address::Hrp;
use smt_types::genesis::{GenesisError, MAX_GENESIS_BYTES};
use smt_types::{Address, Canonical, DecodeError, Digest, Genesis, NetworkId, NetworkKind};
use std::io;
use std::io::ErrorKind::AlreadyExists;
use std::ops::Deref;
use std::path::{Path, PathBuf};

/// The pin's version is also that of the layout of a network's directory.
const PIN: Format = Format::new("pin", 1);

const GENESIS: Format = Format::new("genesis", 1).up_to(MAX_GENESIS_BYTES);

/// The contents of `pin.json`, which ties a network's directory to one genesis.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Pin {
    version: Version<{ PIN.version }>,
    genesis_hash: Hex32,
    /// The digest of the genesis file, which makes a stored copy cheap to check.
    file_digest: Hex32,
}

impl Pin {
    fn read(dir: &Path) -> Result<Option<Pin>, NetworkError> {
        Ok(optional(PIN.json(&dir.join("pin.json")))?)
    }

    fn hash(&self) -> Digest {
        Digest(self.genesis_hash.0)
    }
}

/// A network whose genesis is pinned.
#[derive(Clone, Debug)]
pub struct Network {
    dir: PathBuf,
    verified: smt_client::Network,
    notice: Option<String>,
}

impl Deref for Network {
    type Target = smt_client::Network;

    fn deref(&self) -> &smt_client::Network {
        &self.verified
    }
}

/// Why a network is refused.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum NetworkError {
    /// The endpoint did not answer.
    #[error(transparent)]
    Call(#[from] smt_client::Error),
    /// The endpoint's genesis differs from the pinned one.
    #[error(
        "this wallet knows network {network} with genesis {pinned}, but the endpoint has \
         genesis {found}. Payments would be valid in both networks. {}",
        advice(*network, *is_development)
    )]
    OtherGenesis {
        /// The network's number.
        network: NetworkId,
        /// The pinned hash.
        pinned: Digest,
        /// The endpoint's hash.
        found: String,
        /// Whether the pinned network is a development network.
        is_development: bool,
    },
    /// The network is not a development network, and the user has not supplied its genesis hash.
    #[error(
        "network {0} is new to this wallet, and is no development network. Get its genesis hash \
         from a source you trust, not from an endpoint, and run: smt-node network add NAME URL \
         --genesis-hash HASH"
    )]
    Unnamed(NetworkId),
    /// The genesis does not have the expected hash.
    #[error("the genesis file has hash {found} instead of {wanted}")]
    Hash {
        /// The file's hash.
        found: Digest,
        /// The expected hash.
        wanted: String,
    },
    /// The endpoint does not belong to the requested network.
    #[error("the endpoint belongs to network {found} instead of {wanted}")]
    Number {
        /// The endpoint's network.
        found: NetworkId,
        /// The requested network.
        wanted: NetworkId,
    },
    /// The endpoint does not send the genesis file.
    #[error(
        "the endpoint does not send the genesis file; get it from where the network publishes it \
         and run: smt-node network add NAME URL --genesis-hash HASH --genesis FILE"
    )]
    NoFile,
    /// This network is unknown.
    #[error("this wallet does not know {0}; fetch its genesis with: smt-node wallet genesis")]
    Unknown(String),
    /// The genesis is invalid.
    #[error("the genesis is invalid")]
    Genesis(#[from] GenesisError),
    /// The verifying key in the genesis is invalid.
    #[error("the genesis is invalid")]
    Key(#[from] smt_genesis::NetworkKeyError),
    /// The accounts in the genesis are invalid.
    #[error("the genesis is invalid")]
    State(#[from] LedgerError),
    /// A stored file cannot be read.
    #[error(transparent)]
    Stored(#[from] FormatError),
    /// An error of the file system.
    #[error("{}", path.display())]
    File {
        /// The file or directory.
        path: PathBuf,
        /// The cause.
        #[source]
        source: io::Error,
    },
}

/// Returns the advice for [`NetworkError::OtherGenesis`]. Forgetting a network also forgets its
/// receipts, so we suggest it only for a development network. For any other network, one endpoint's
/// claim is not enough reason to give up those records.
fn advice(network: NetworkId, is_development: bool) -> String {
    if is_development {
        format!(
            "If the old network no longer exists, run: smt-node network forget \
             {network}"
        )
    } else {
        "Use another endpoint".to_owned()
    }
}

/// Computes the genesis hash, which identifies a network in replies, flags and messages.
///
/// This builds the initial state, which costs one hash per account and about 1 ms per shard.
///
/// # Errors
/// [`NetworkError::Genesis`] or [`NetworkError::State`] if the genesis is invalid.
pub fn genesis_hash(genesis: &Genesis) -> Result<Digest, NetworkError> {
    let committees = smt_genesis::network::committees(genesis)?;
    Ok(smt_genesis::network::genesis_hash(genesis, &GenesisState::build(genesis, &committees)?)?)
}

/// Reads a genesis file, checks it against `wanted` if given, and returns it with its hash.
///
/// # Errors
/// [`NetworkError::Genesis`] for malformed bytes, [`NetworkError::Hash`] for another hash.
pub fn read_genesis(
    bytes: &[u8],
    wanted: Option<Digest>,
) -> Result<(Genesis, Digest), NetworkError> {
    let genesis = Genesis::from_bytes(bytes, MAX_GENESIS_BYTES).map_err(GenesisError::from)?;
    let found = genesis_hash(&genesis)?;
    match wanted {
        Some(wanted) if wanted != found => {
            Err(NetworkError::Hash { found, wanted: wanted.to_string() })
        }
        _ => Ok((genesis, found)),
    }
}

impl Network {
    /// Returns the network that an endpoint reports in `info`, checked against the wallet's pin, or
    /// pinned now if it is new. `wanted` is the genesis hash that the user expects, if any.
    pub(crate) fn contact(
        wallet_dir: &Path,
        info: &NodeInfo,
        wanted: Option<Digest>,
        fetch: impl FnOnce(Digest) -> Result<Genesis, NetworkError>,
    ) -> Result<Network, NetworkError> {
        let (network, found) = (NetworkId(info.network), Digest(info.genesis_hash.0));
        if let Some(wanted) = wanted.filter(|wanted| *wanted != found) {
            return Err(NetworkError::Hash { found, wanted: wanted.to_string() });
        }
        let dir = dir_for(wallet_dir, network, found)?;
        match Network::load(&dir) {
            // A missing or damaged genesis file is safe to fetch again, because it is verified
            // against its hash.
            Err(NetworkError::Stored(FormatError::Invalid(..)) | NetworkError::Unknown(_)) => {
                let network =
                    Network::accept(dir, network, found, fetch(found)?, wanted.is_some())?;
                // A command with `--id` needs no writable directory. It then checks the genesis
                // anew each time.
                match network.store() {
                    Ok(()) | Err(NetworkError::File { .. }) => Ok(network),
                    Err(error) => Err(error),
                }
            }
            loaded => loaded,
        }
    }

    /// Verifies the genesis `file` against `hash`, which the user has obtained from a trusted
    /// source, and pins its network. Works offline.
    ///
    /// # Errors
    /// [`NetworkError`].
    pub fn pin(wallet_dir: &Path, hash: Digest, file: &[u8]) -> Result<Network, NetworkError> {
        let network =
            Genesis::from_bytes(file, MAX_GENESIS_BYTES).map_err(GenesisError::from)?.network;
        let (dir, genesis) =
            (dir_for(wallet_dir, network, hash)?, read_genesis(file, Some(hash))?.0);
        if let Err(later @ NetworkError::Stored(FormatError::Version(_))) = Network::load(&dir) {
            return Err(later);
        }
        let network = Network::accept(dir, network, hash, genesis, true)?;
        network.store().map(|()| network)
    }

    /// Loads a network that the wallet has contacted before. Works offline.
    ///
    /// # Errors
    /// [`NetworkError::Unknown`] if it was never contacted.
    pub fn known(wallet_dir: &Path, network: NetworkId) -> Result<Network, NetworkError> {
        Network::load(&network_dir(wallet_dir, network))
    }

    /// Loads the pinned network with this genesis hash. Works offline.
    ///
    /// # Errors
    /// [`NetworkError::Unknown`] if there is none, unless a pin that cannot be read may be the one.
    pub fn by_hash(wallet_dir: &Path, hash: Digest) -> Result<Network, NetworkError> {
        let mut missing = NetworkError::Unknown(format!("a network of genesis {hash}"));
        let networks = wallet_dir.join("networks");
        for dir in durable::list(&networks).map_err(|source| file_error(&networks, source))? {
            match Pin::read(&dir) {
                Ok(Some(pin)) if pin.hash() == hash => return Network::load(&dir),
                Ok(_) => {}
                Err(error) => missing = error,
            }
        }
        Err(missing)
    }

    /// Loads all pinned networks that are not forgotten. Works offline.
    pub fn all(wallet_dir: &Path) -> impl Iterator<Item = Result<Network, NetworkError>> {
        let dirs = durable::list(&wallet_dir.join("networks")).into_iter().flatten();
        let loaded = dirs.filter(|dir| dir.extension().is_none()).map(|dir| Network::load(&dir));
        loaded.filter(|network| !matches!(network, Err(NetworkError::Unknown(_))))
    }

    /// Moves all data about a network to another directory, and returns the new path. The network's
    /// number can then be pinned to another genesis.
    ///
    /// # Errors
    /// [`NetworkError::Unknown`] if there is none.
    pub fn forget(wallet_dir: &Path, network: NetworkId) -> Result<PathBuf, NetworkError> {
        let dir = network_dir(wallet_dir, network);
        if !dir.exists() {
            return Err(NetworkError::Unknown(format!("network {network}")));
        }
        let mut taken: u32 = 0;
        let away = loop {
            let away = wallet_dir.join("networks").join(format!("{network}.forgotten-{taken}"));
            if !away.exists() {
                break away;
            }
            taken = taken.saturating_add(1);
        };
        std::fs::rename(&dir, &away)
            .and_then(|()| durable::sync_dir(&wallet_dir.join("networks")))
            .map_err(|source| file_error(&dir, source))?;
        Ok(away)
    }

    /// Loads a pinned network from its directory. Checks the stored genesis against the file digest
    /// in the pin, which is cheaper than recomputing the genesis hash.
    fn load(dir: &Path) -> Result<Network, NetworkError> {
        let Some(pin) = Pin::read(dir)? else {
            return Err(NetworkError::Unknown(format!("the network of {}", dir.display())));
        };
        let path = dir.join("genesis");
        let Some(bytes) = optional(GENESIS.read(&path))? else {
            return Err(NetworkError::Unknown(format!("the genesis in {}", path.display())));
        };
        let genesis = Genesis::from_bytes(&bytes, MAX_GENESIS_BYTES)
            .map_err(|error| undecodable(GENESIS, &path, &error))?;
        // Check everything but the committees' keys.
        genesis.check_shape()?;
        if genesis.file_digest() != Digest(pin.file_digest.0) {
            return Err(GENESIS.invalid(&path, "its hash differs from the pinned one").into());
        }
        let verified = smt_client::Network::trusted(genesis, pin.hash());
        Ok(Network { dir: dir.to_owned(), verified, notice: None })
    }

    /// Checks that `genesis`, whose hash is `hash`, belongs to `network` and may be pinned.
    ///
    /// `is_user_supplied` is true if the user obtained the hash or the file from a source other
    /// than the endpoint. If it is false, only a development network can be newly pinned.
    fn accept(
        dir: PathBuf,
        network: NetworkId,
        hash: Digest,
        genesis: Genesis,
        is_user_supplied: bool,
    ) -> Result<Network, NetworkError> {
        if genesis.network != network {
            return Err(NetworkError::Number { found: genesis.network, wanted: network });
        }
        let is_new = Pin::read(&dir)?.is_none();
        let verified = smt_client::Network::trusted(genesis, hash);
        if is_new && !is_user_supplied && !verified.is_development() {
            return Err(NetworkError::Unnamed(network));
        }
        let notice = is_new.then(|| first_contact(&dir, network, hash, is_user_supplied));
        Ok(Network { dir, verified, notice })
    }

    fn store(&self) -> Result<(), NetworkError> {
        let (genesis_hash, file_digest) = (self.hash().into(), self.genesis().file_digest().into());
        let pin = serde_json::json!(Pin { version: Version::default(), genesis_hash, file_digest })
            .to_string();
        let path = self.dir.join("pin.json");
        match durable::make_dir(&self.dir).and_then(|()| durable::create(&path, pin.as_bytes())) {
            Err(error) if error.kind() != AlreadyExists => return Err(file_error(&path, error)),
            // Another process may be pinning the same number concurrently, so check whose pin won.
            _ => dir_for(self.wallet_dir(), self.id(), self.hash())?,
        };
        let path = self.dir.join("genesis");
        durable::replace(&path, &self.genesis().to_bytes())
            .map_err(|error| file_error(&path, error))
    }

    /// Returns the network's number.
    #[must_use]
    pub fn id(&self) -> NetworkId {
        self.genesis().network
    }

    /// Returns the genesis hashes of this network and of those that it continues after restarts.
    pub fn lineage(&self) -> impl Iterator<Item = Digest> {
        self.genesis().ancestors().iter().map(|old| old.genesis_hash).chain([self.hash()])
    }

    /// Returns a message that tells the user the genesis hash, if the network has just been pinned.
    #[must_use]
    pub fn first_contact_notice(&self) -> Option<&str> {
        self.notice.as_deref()
    }

    /// Returns the fee of each payment. It comes from the pinned genesis, so no endpoint can
    /// misstate it.
    #[must_use]
    pub fn fee(&self) -> smt_types::Amount {
        self.genesis().limits.fee()
    }

    /// Returns the network's directory in the wallet.
    #[must_use]
    pub fn dir(&self) -> &Path {
        &self.dir
    }

    pub(crate) fn wallet_dir(&self) -> &Path {
        self.dir.ancestors().nth(2).expect("a network's directory is `networks/<number>` in it")
    }

    /// Returns the prefix of the network's addresses (the human-readable part of Bech32).
    #[must_use]
    pub fn hrp(&self) -> Hrp {
        self.genesis().hrp()
    }

    /// Formats an address with this network's prefix.
    #[must_use]
    pub fn show(&self, address: &Address) -> String {
        address.to_bech32(self.hrp())
    }
}

/// The directory is named after the network's number, because that is all that a signature says
/// about its network.
fn network_dir(wallet_dir: &Path, network: NetworkId) -> PathBuf {
    wallet_dir.join("networks").join(network.to_string())
}

/// Returns the directory of `network`, unless its number is pinned to a genesis hash other than
/// `found`.
fn dir_for(wallet_dir: &Path, network: NetworkId, found: Digest) -> Result<PathBuf, NetworkError> {
    let dir = network_dir(wallet_dir, network);
    match Pin::read(&dir)?.map(|pin| pin.hash()) {
        Some(pinned) if pinned != found => Err(other_genesis(&dir, network, pinned, found)),
        _ => Ok(dir),
    }
}

fn other_genesis(dir: &Path, network: NetworkId, pinned: Digest, found: Digest) -> NetworkError {
    let is_development = match Network::load(dir) {
        Ok(pinned) => pinned.genesis().is_development(),
        Err(_) => NetworkKind::of_number(network) == NetworkKind::Development,
    };
    NetworkError::OtherGenesis { network, pinned, found: found.to_string(), is_development }
}

fn first_contact(dir: &Path, network: NetworkId, hash: Digest, is_user_supplied: bool) -> String {
    let source = if is_user_supplied { "" } else { ", according to the endpoint" };
    let mut text =
        format!("network {network} is new to this wallet; its genesis hash is {hash}{source}");
    let others = dir
        .parent()
        .and_then(|networks| std::fs::read_dir(networks).ok())
        .into_iter()
        .flatten()
        .flatten();
    let others = others
        .filter(|entry| entry.path() != dir && matches!(Pin::read(&entry.path()), Ok(Some(_))));
    if others.count() > 0 {
        text.push_str(
            ". Payments in other networks stay there. `smt-node dev` without --state creates a \
             new network at each start",
        );
    }
    text
}

/// Converts the error of decoding a file that begins with a [`Label`](smt_types::codec::Label).
pub(crate) fn undecodable(format: Format, path: &Path, error: &DecodeError) -> FormatError {
    match error {
        DecodeError::Newer(it) => Unsupported::new(path, it.found.into(), it.known.into()).into(),
        _ => format.invalid(path, error),
    }
}

fn file_error(path: &Path, source: io::Error) -> NetworkError {
    NetworkError::File { path: path.to_owned(), source }
}
