//! The flags that name a running network, and the key that pays for the load on it.

use std::path::PathBuf;

use anyhow::{Context, Result, anyhow, ensure};
use clap::{ArgGroup, Args};
use serde::Serialize;
use smt_client::{EndpointUrl, InvalidUrl};
use smt_types::crypto::SecretKey;
use smt_wallet::keyring::Keyring;
use smt_wallet::keystore::KeyName;
use smt_wallet::names::{Names, NetworkName};
use smt_wallet::network::Network;
use smt_wallet::secret::{PassphraseSource, read_seed};

use super::target::Target;

/// A running network, and a key with money on it.
#[derive(Clone, Debug, Args, Serialize)]
#[command(group = ArgGroup::new("running").args(["network", "endpoints"]).multiple(true))]
pub struct Access {
    /// Use the running network that the wallet knows by this name (see `smt-node network`).
    #[arg(long, value_name = "NAME")]
    pub network: Option<NetworkName>,
    /// Use the running network with these endpoints. One public URL is enough, within its limits.
    /// For high rates, list all replicas. With --network, they replace the wallet's endpoints.
    #[arg(long, value_name = "URL,…", value_delimiter = ',', value_parser = url)]
    pub endpoints: Vec<EndpointUrl>,
    /// Genesis file of that network [default: requested from the first endpoint]
    #[serde(skip)]
    #[arg(long, value_name = "FILE", requires = "endpoints", conflicts_with = "network")]
    pub genesis: Option<PathBuf>,
    /// The key of the wallet that funds the load's accounts. Without a key, the accounts are those
    /// of a development genesis.
    #[serde(skip)]
    #[arg(long, value_name = "NAME", requires = "running", conflicts_with = "key_file")]
    pub from: Option<KeyName>,
    /// The same for a key in a file of 64 hex digits, which only you may be able to read.
    #[serde(skip)]
    #[arg(long, value_name = "FILE", requires = "running")]
    pub key_file: Option<PathBuf>,
    /// The passphrase of --from.
    #[serde(skip)]
    #[command(flatten)]
    pub passphrase: PassphraseSource,
    /// The wallet's directory [default: $XDG_DATA_HOME/smt/wallet]
    #[serde(skip)]
    #[arg(long, value_name = "DIR", env = "SMT_WALLET_DIR")]
    pub wallet_dir: Option<PathBuf>,
}

impl Access {
    /// Whether a running network is named.
    pub fn is_running(&self) -> bool {
        self.network.is_some() || !self.endpoints.is_empty()
    }

    /// Contacts the network.
    ///
    /// # Errors
    /// The wallet does not know it, no replica answers, or one belongs to another network.
    pub fn target(&self) -> Result<Target> {
        let Some(name) = &self.network else {
            return Target::at(&self.endpoints, self.genesis.as_deref());
        };
        let dir = self.wallet()?;
        let named = Names::read(&dir)?.get(name)?.cloned();
        let named = named
            .context("the wallet keeps no endpoints for `local`; list them with --endpoints")?;
        let genesis = Network::by_hash(&dir, named.genesis_hash)?.dir().join("genesis");
        let urls = if self.endpoints.is_empty() { &named.endpoints } else { &self.endpoints };
        let target = Target::at(urls, Some(&genesis))?;
        let (pinned, found) = (named.genesis_hash, target.hash);
        ensure!(
            found == pinned,
            "network {name} has genesis {pinned}, but these endpoints have genesis {found}"
        );
        Ok(target)
    }

    /// The key, if one is named.
    ///
    /// # Errors
    /// It cannot be read or unlocked.
    pub fn key(&self, target: &Target) -> Result<Option<SecretKey>> {
        let seed = match (&self.key_file, &self.from) {
            (Some(path), _) => read_seed(path).context("--key-file")?,
            (None, Some(name)) => self
                .keyring(target)?
                .unlock(name, &self.passphrase)
                .map_err(|failure| anyhow!(failure.message.clone()))?,
            (None, None) => return Ok(None),
        };
        Ok(Some(SecretKey::from_seed(*seed.as_bytes())))
    }

    /// The keys that the user can name in this network.
    pub(crate) fn keyring(&self, target: &Target) -> Result<Keyring> {
        Ok(Keyring::new(&self.wallet()?, &target.genesis))
    }

    fn wallet(&self) -> Result<PathBuf> {
        self.wallet_dir
            .clone()
            .or_else(smt_wallet::default_dir)
            .context("HOME is not set: use --wallet-dir")
    }
}

/// Reads an endpoint. `HOST:PORT` stands for plain HTTP.
fn url(text: &str) -> Result<EndpointUrl, InvalidUrl> {
    let is_bare = text.contains(':') && !text.contains("://");
    if is_bare { format!("http://{text}").parse() } else { text.parse() }
}
