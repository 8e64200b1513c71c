//! Stores the names that the user has given to networks, such as `testnet`.
//!
//! All names and the default are in one file, `networks.json`, which is replaced as a whole under a
//! lock. The module [`network`](crate::network) pins the genesis itself, so a named network's
//! receipts and proofs can be verified offline.
//!
//! A name keeps its genesis hash until it is removed, or is moved to a genesis that lists the old
//! one as an [ancestor](smt_types::genesis::Ancestor).
//!
//! The name `local` is built in. It always refers to the development network on this machine, never
//! to another kind of network.

use crate::network::{Network, NetworkError};
use serde::{Deserialize, Serialize};
use smt_base::durable;
use smt_base::version::{Format, FormatError, Version, optional};
use smt_client::EndpointUrl;
use smt_types::{Digest, NetworkKind};
use std::collections::BTreeMap;
use std::fs::File;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;

const FILE: &str = "networks.json";
const LOCK_FILE: &str = "networks.lock";
const LOCAL: &str = "local";

/// The limit fits the maximum number of names, each with the maximum number of URLs.
const FORMAT: Format = Format::new("list of networks", 1).up_to(32 << 20);

const NAMES_MAX: usize = 256;

/// The maximum number of endpoints of a network. A command may try them all.
const ENDPOINTS_MAX: usize = 8;

/// A network's name: 1 to 64 characters from `a–z 0–9 - _`, starting with a letter or digit.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String")]
pub struct NetworkName(String);

impl NetworkName {
    /// Returns the built-in name of the development network on this machine.
    #[must_use]
    pub fn local() -> NetworkName {
        NetworkName(LOCAL.to_owned())
    }

    fn is_local(&self) -> bool {
        self.0 == LOCAL
    }
}

impl TryFrom<String> for NetworkName {
    type Error = NamesError;

    fn try_from(text: String) -> Result<Self, NamesError> {
        if crate::is_name(&text) {
            Ok(NetworkName(text))
        } else {
            Err(NamesError::Name(smt_base::text::unless_secret(&text).chars().take(80).collect()))
        }
    }
}

impl std::str::FromStr for NetworkName {
    type Err = NamesError;

    fn from_str(text: &str) -> Result<Self, NamesError> {
        text.to_owned().try_into()
    }
}

impl std::fmt::Display for NetworkName {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

/// The network that a name refers to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Named {
    /// The genesis hash that the user supplied.
    #[serde(with = "hash_text")]
    pub genesis_hash: Digest,
    /// The endpoints' URLs, in the order in which they are tried. The list is empty on a machine
    /// that only signs and verifies.
    #[serde(serialize_with = "with_passwords")]
    pub endpoints: Vec<EndpointUrl>,
}

/// The content of `networks.json`: a wallet's named networks, and which of them is the default.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Names {
    version: Version<{ FORMAT.version }>,
    /// `None` until a network is added or the user chooses `local`.
    default: Option<NetworkName>,
    networks: BTreeMap<NetworkName, Named>,
    /// The endpoint of each network that `join` has added for its own follower.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    followers: BTreeMap<NetworkName, EndpointUrl>,
}

/// The outcome of [`save`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Saved {
    /// The network's name.
    pub name: NetworkName,
    /// Whether commands use this network when `--network` is omitted.
    pub is_default: bool,
}

/// Why a name cannot be used or changed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum NamesError {
    /// Invalid name.
    #[error(
        "{0:?} is not a network name: 1 to 64 of a-z, 0-9, - and _, starting with a letter or \
         digit"
    )]
    Name(String),
    /// The built-in name cannot be added or removed.
    #[error("the name {LOCAL} is built in: it stands for the development network on this machine")]
    Local,
    /// No such name.
    #[error(
        "no network is named {name}; this wallet has {known}. Add it with: smt-node network add \
         {name} URL --genesis-hash HASH"
    )]
    Unknown {
        /// The requested name.
        name: NetworkName,
        /// The names that exist.
        known: String,
    },
    /// The name already refers to a network with another genesis.
    #[error(
        "{name} is the network with genesis {pinned}. Choose another name, or first run: smt-node \
         network remove {name}"
    )]
    Taken {
        /// The name.
        name: NetworkName,
        /// The genesis hash that the name refers to.
        pinned: Digest,
    },
    /// Too many names or endpoints.
    #[error(
        "a wallet has at most {NAMES_MAX} networks, and a network at most {ENDPOINTS_MAX} \
         endpoints"
    )]
    TooMany,
    /// The file cannot be read or written.
    #[error(transparent)]
    Stored(#[from] FormatError),
    /// The genesis is refused, or a file cannot be used.
    #[error(transparent)]
    Network(#[from] NetworkError),
}

impl Names {
    /// Reads the names in `wallet_dir`. A missing file yields no names.
    ///
    /// # Errors
    /// [`NamesError::Stored`] if the file is damaged or cannot be read.
    pub fn read(wallet_dir: &Path) -> Result<Names, NamesError> {
        Ok(optional(FORMAT.json(&wallet_dir.join(FILE)))?.unwrap_or_default())
    }

    /// Returns the name that commands use without `--network`.
    #[must_use]
    pub fn default_name(&self) -> NetworkName {
        self.default.clone().unwrap_or_else(NetworkName::local)
    }

    /// Iterates over all networks except `local`, in order of their names.
    pub fn iter(&self) -> impl Iterator<Item = (&NetworkName, &Named)> {
        self.networks.iter()
    }

    /// Returns the network that `name` refers to, or `None` for `local`.
    ///
    /// # Errors
    /// [`NamesError::Unknown`].
    pub fn get(&self, name: &NetworkName) -> Result<Option<&Named>, NamesError> {
        let found = self.networks.get(name);
        if found.is_some() || name.is_local() {
            return Ok(found);
        }
        let known: Vec<&str> =
            self.networks.keys().map(|name| name.0.as_str()).chain([LOCAL]).collect();
        Err(NamesError::Unknown { name: name.clone(), known: known.join(", ") })
    }

    /// Chooses a name for `network`: the name that its genesis or an ancestor already has, or else
    /// the first free one for its kind (`testnet`, `testnet-2` and so on).
    fn name_for(&self, network: &Network) -> NetworkName {
        let genesis = network.genesis();
        let ancestors = genesis.ancestors().iter().filter(|_| !genesis.is_development());
        for hash in [network.hash()].into_iter().chain(ancestors.map(|old| old.genesis_hash)) {
            let is_same = |name: &&NetworkName| {
                self.networks.get(name).is_some_and(|named| named.genesis_hash == hash)
            };
            if let Some(name) = self.default.iter().chain(self.networks.keys()).find(is_same) {
                return name.clone();
            }
        }
        let stem = match network.genesis().kind() {
            NetworkKind::Development => "devnet",
            NetworkKind::Test => "testnet",
            NetworkKind::Value => "mainnet",
        };
        let (mut name, mut number) = (NetworkName(stem.to_owned()), 1u32);
        while self.networks.contains_key(&name) {
            number = number.saturating_add(1);
            name = NetworkName(format!("{stem}-{number}"));
        }
        name
    }
}

/// Verifies `genesis_file` against `hash`, pins it and gives the network a name. This works offline
/// and is idempotent.
///
/// If `name` is `None`, the network keeps its current name, or is called `testnet`, `mainnet` or
/// `devnet`. The new `endpoints` are placed before those already stored for the name. The first
/// network that is saved becomes the default, unless it is a development network that the user has
/// not named. A development network is short-lived, and as the default it would hide the next one
/// on this machine.
///
/// # Errors
/// [`NamesError`]. The names are then unchanged.
pub fn save(
    wallet_dir: &Path,
    name: Option<&NetworkName>,
    hash: Digest,
    genesis_file: &[u8],
    endpoints: &[EndpointUrl],
) -> Result<Saved, NamesError> {
    change(wallet_dir, |names| {
        if name.is_some_and(NetworkName::is_local) {
            return Err(NamesError::Local);
        }
        // A name that is in use can move only to a network that continues the named one after a
        // restart, and never to a development network.
        let taken = name.and_then(|name| names.networks.get_key_value(name));
        let ancestors = crate::network::read_genesis(genesis_file, Some(hash))?.0;
        let ancestors = if ancestors.is_development() { &[] } else { ancestors.ancestors() };
        let is_continued =
            |named: &Named| ancestors.iter().any(|old| old.genesis_hash == named.genesis_hash);
        if let Some((name, named)) =
            taken.filter(|(_, named)| named.genesis_hash != hash && !is_continued(named))
        {
            return Err(NamesError::Taken { name: name.clone(), pinned: named.genesis_hash });
        }
        let network = Network::pin(wallet_dir, hash, genesis_file)?;
        let is_passing = name.is_none() && network.genesis().is_development();
        let name = name.cloned().unwrap_or_else(|| names.name_for(&network));
        let known = names.networks.remove(&name).map(|named| named.endpoints).unwrap_or_default();
        if endpoints.len() > ENDPOINTS_MAX || names.networks.len() >= NAMES_MAX {
            return Err(NamesError::TooMany);
        }
        // A follower that the user names is no longer one that `join` may replace.
        names.followers.retain(|of, url| *of != name || !endpoints.contains(url));
        let mut merged = Vec::new();
        for url in endpoints.iter().cloned().chain(known) {
            if merged.len() < ENDPOINTS_MAX && !merged.contains(&url) {
                merged.push(url);
            }
        }
        names.networks.insert(name.clone(), Named { genesis_hash: hash, endpoints: merged });
        if !is_passing {
            names.default.get_or_insert_with(|| name.clone());
        }
        let is_default = names.default_name() == name;
        Ok(Saved { name, is_default })
    })
}

/// Moves two endpoints to the front of a network's list, for `smt-node join`: the user's own
/// `follower`, and then the `url` that the user gave. The follower replaces the one that the
/// previous `join` added. No other endpoint is removed, so a new one is left out if the list is
/// full. Returns whether none was left out.
///
/// # Errors
/// [`NamesError`]. The names are then unchanged.
pub fn add_joined(
    wallet_dir: &Path,
    name: &NetworkName,
    url: EndpointUrl,
    follower: Option<EndpointUrl>,
) -> Result<bool, NamesError> {
    change(wallet_dir, |names| {
        let mut named = names.get(name)?.ok_or(NamesError::Local)?.clone();
        if let Some(follower) = &follower {
            let previous = names.followers.remove(name);
            named.endpoints.retain(|known| Some(known) != previous.as_ref());
            if !named.endpoints.contains(follower) {
                names.followers.insert(name.clone(), follower.clone());
            }
        }
        let mut is_complete = true;
        for new in [url].into_iter().chain(follower) {
            named.endpoints.retain(|known| *known != new);
            if named.endpoints.len() < ENDPOINTS_MAX {
                named.endpoints.insert(0, new);
            } else {
                is_complete = false;
            }
        }
        names.networks.insert(name.clone(), named);
        Ok(is_complete)
    })
}

/// Makes a network the default.
///
/// # Errors
/// [`NamesError::Unknown`].
pub fn make_default(wallet_dir: &Path, name: &NetworkName) -> Result<(), NamesError> {
    change(wallet_dir, |names| {
        names.get(name)?;
        names.default = Some(name.clone());
        Ok(())
    })
}

/// Removes a name. The network's pinned genesis and its receipts are kept.
///
/// # Errors
/// [`NamesError::Unknown`], [`NamesError::Local`].
pub fn remove(wallet_dir: &Path, name: &NetworkName) -> Result<(), NamesError> {
    change(wallet_dir, |names| {
        names.get(name)?.ok_or(NamesError::Local)?;
        names.networks.remove(name);
        names.followers.remove(name);
        names.default.take_if(|default| default == name);
        Ok(())
    })
}

/// Serialises endpoints with their passwords, for a file that only its owner can read.
fn with_passwords<S: serde::Serializer>(urls: &[EndpointUrl], to: S) -> Result<S::Ok, S::Error> {
    to.collect_seq(urls.iter().map(EndpointUrl::expose_secret))
}

fn change<T>(
    wallet_dir: &Path,
    edit: impl FnOnce(&mut Names) -> Result<T, NamesError>,
) -> Result<T, NamesError> {
    let lock = || {
        durable::make_dir(wallet_dir)?;
        let file = File::options()
            .append(true)
            .create(true)
            .mode(0o600)
            .open(wallet_dir.join(LOCK_FILE))?;
        file.lock().map(|()| file)
    };
    let _lock =
        lock().map_err(|source| NetworkError::File { path: wallet_dir.to_owned(), source })?;
    let mut names = Names::read(wallet_dir)?;
    let outcome = edit(&mut names)?;
    let path = wallet_dir.join(FILE);
    let bytes = serde_json::to_vec_pretty(&names).map_err(|error| FORMAT.invalid(&path, error))?;
    FORMAT.replace(&path, &bytes)?;
    Ok(outcome)
}

mod hash_text {
    use serde::{Deserialize as _, Deserializer, Serializer, de::Error as _};
    use smt_types::Digest;

    pub(super) fn serialize<S: Serializer>(hash: &Digest, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(&hash.to_hex())
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Digest, D::Error> {
        Digest::from_hex(&String::deserialize(from)?)
            .ok_or_else(|| D::Error::custom("expected 64 hex digits"))
    }
}
