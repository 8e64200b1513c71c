//! What the subcommands share: the wallet's folder, the endpoint and its network.

use crate::wallet::choice::Choice;
use crate::wallet::cli::{Prefix, Send};
use smt_base::output::{Failure, Report, say};
use smt_types::address::Hrp;
use smt_types::{Address, Digest, NetworkId};
use smt_wallet::defaults::contact;
use smt_wallet::keyring::Keyring;
use smt_wallet::network::{Network, NetworkError};
use smt_wallet::remote::Remote;
use smt_wallet::request::WalletRequest;
use smt_workbench::assets;
use std::path::PathBuf;

/// The step of `wallet send` that calls an object. The caller supplies it to avoid an import cycle:
/// it belongs to the `object` commands, which depend on this module.
#[derive(Clone, Copy, Debug)]
pub struct ObjectSteps {
    /// Shows the call that a request asks for, and makes it if the user agrees.
    pub call: fn(&Choice, &Remote, &WalletRequest, Send) -> Result<Report, Failure>,
}

/// What every subcommand of `wallet` needs besides its own flags.
pub(super) struct Context {
    pub(super) choice: Choice,
    pub(super) dir: PathBuf,
    pub(super) remote: Remote,
    pub(super) objects: ObjectSteps,
}

impl Context {
    pub(super) fn keyring(&self, network: &Network) -> Keyring {
        Keyring::new(&self.dir, network.genesis())
    }

    /// Fails unless an object is a token or a collection of inscriptions.
    pub(super) fn check_asset(&self, asset: &Address) -> Result<(), Failure> {
        assets::holding(&self.dir, &self.remote, asset, asset).map(drop)
    }

    /// Returns the endpoint's network. Fails if the user has given a genesis hash in `wanted` and
    /// the network has a different hash.
    pub(super) fn network(&self, wanted: Option<Digest>) -> Result<Network, Failure> {
        let network = contact(&self.dir, &self.remote, wanted)?;
        match wanted.filter(|wanted| *wanted != network.hash()) {
            Some(wanted) => {
                Err(NetworkError::Hash { found: network.hash(), wanted: wanted.to_string() }.into())
            }
            None => Ok(network),
        }
    }
}

/// Returns the keyring of the chosen network, with the address prefix that the flags ask for. Keys
/// can be managed offline, so an unreachable node is not an error and yields the development
/// prefix.
pub(super) fn offline_keyring(context: &Context, prefix: &Prefix) -> Result<Keyring, Failure> {
    let (hrp, level) = match (prefix.kind, context.remote.genesis_hash()) {
        (Some(kind), _) => (kind.hrp(), None),
        (None, Some(hash)) => return Ok(context.keyring(&Network::by_hash(&context.dir, hash)?)),
        (None, None) => context
            .remote
            .node_info()
            .ok()
            .and_then(|info| Some((Hrp::parse(&info.address_prefix)?, Some(info.level))))
            .unwrap_or((Hrp::Dev, None)),
    };
    Ok(Keyring { wallet_dir: context.dir.clone(), hrp, level })
}

pub(super) fn hrp(context: &Context, prefix: &Prefix) -> Result<Hrp, Failure> {
    Ok(offline_keyring(context, prefix)?.hrp)
}

/// Returns the network in which to pay, after checking it against `--genesis-hash` and
/// `--network-id`.
pub(super) fn network_of(context: &Context, flags: &Send) -> Result<Network, Failure> {
    let network = context.network(flags.genesis_hash)?;
    if let Some(wanted) = flags.network_id.map(NetworkId).filter(|wanted| *wanted != network.id()) {
        return Err(NetworkError::Number { found: network.id(), wanted }.into());
    }
    if let Some(name) = context.remote.name() {
        say(&format!("paying in network {name}"));
    }
    Ok(network)
}
