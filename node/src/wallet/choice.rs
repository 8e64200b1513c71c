//! Selects the wallet and the network for the commands `wallet`, `object`, `light` and `verify`.
//!
//! A wallet holds the user's names for networks, each with a genesis hash and the URLs of some
//! endpoints. The built-in name `local` means the development network on this machine. Two flags
//! select the network:
//!
//! | given | network | endpoint |
//! | --- | --- | --- |
//! | `--network` | the named network | all of its endpoints, beginning at the first that is ready |
//! | `--network` and `--rpc` | the named network | the URL, if it serves this network |
//! | `--rpc` | the network that the URL serves | the URL |
//! | neither | the default | all of its endpoints, beginning at the first that is ready |
//!
//! Commands that verify offline never ask an endpoint, so `--rpc` does not change their network.

use clap::Args;
use smt_base::output::{Exit, Failure};
use smt_client::EndpointUrl;
use smt_types::Digest;
use smt_wallet::defaults::wallet_dir;
use smt_wallet::names::{Named, Names, NetworkName};
use smt_wallet::network::{Network, NetworkError};
use smt_wallet::remote::Remote;
use std::path::PathBuf;

/// The flags that choose the wallet and the network.
#[derive(Clone, Debug, Args)]
pub struct Choice {
    /// Directory for keys, networks, open ids and receipts [default: $XDG_DATA_HOME/smt/wallet]
    #[arg(long, global = true, value_name = "DIR", env = "SMT_WALLET_DIR")]
    pub wallet_dir: Option<PathBuf>,
    /// Name of the network; `local` is the development network on this machine [default: see
    /// `smt-node network`]
    #[arg(long, global = true, value_name = "NAME", env = "SMT_NETWORK")]
    pub network: Option<NetworkName>,
}

impl Choice {
    pub(crate) fn dir(&self) -> Result<PathBuf, Failure> {
        wallet_dir(self.wallet_dir.clone())
    }

    /// Looks up the network given with `--network`, or else the wallet's default network. Returns
    /// its name with its genesis hash and endpoints, or `None` for `local`, which has no stored
    /// entry.
    fn named(&self) -> Result<Option<(NetworkName, Named)>, Failure> {
        let names = match self.dir() {
            // Without a home directory there is no wallet, and so no default network.
            Err(_) if self.network.is_none() => return Ok(None),
            dir => Names::read(&dir?)?,
        };
        let name = self.network.clone().unwrap_or_else(|| names.default_name());
        Ok(names.get(&name)?.cloned().map(|named| (name, named)))
    }

    /// Returns the endpoints to call, as in the table at the top of this file, without contacting
    /// them yet. `rpc` is the value of `--rpc`.
    pub(crate) fn remote(&self, rpc: Option<EndpointUrl>) -> Result<Remote, Failure> {
        let named = if rpc.is_some() && self.network.is_none() { None } else { self.named()? };
        Ok(match named {
            None => Remote::new(rpc),
            Some((name, named)) => Remote::named(
                name,
                Named { endpoints: rpc.map_or(named.endpoints, |url| vec![url]), ..named },
            ),
        })
    }

    /// Loads a genesis that the wallet has stored earlier, for a command that works offline. Loads
    /// the genesis with `hash` if a hash is given, and otherwise that of the chosen network.
    ///
    /// If the wallet lacks the genesis, the error message ends with `advice`, which tells the user
    /// which flag to pass instead.
    pub(crate) fn pinned(&self, hash: Option<Digest>, advice: &str) -> Result<Network, Failure> {
        let named = if hash.is_some() && self.network.is_none() { None } else { self.named()? };
        let missing =
            |what: &str| Failure::text(Exit::Usage, "no_genesis", format!("{what}: {advice}"));
        let hash = match (hash, named) {
            (Some(hash), Some((name, named))) if hash != named.genesis_hash => {
                let text = format!("network {name} has genesis {}, not {hash}", named.genesis_hash);
                return Err(Failure::text(Exit::Failed, "other_genesis", text));
            }
            (Some(hash), _) => hash,
            (None, Some((_, named))) => named.genesis_hash,
            (None, None) => {
                return Err(missing(
                    "the wallet keeps no genesis for the network `local`, and no other is chosen \
                     with --network NAME",
                ));
            }
        };
        match self.dir().map(|dir| Network::by_hash(&dir, hash)) {
            Err(_) | Ok(Err(NetworkError::Unknown(_))) => {
                Err(missing(&format!("this wallet does not have genesis {hash}")))
            }
            Ok(found) => Ok(found?),
        }
    }
}
