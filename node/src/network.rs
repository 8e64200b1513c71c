//! `smt-node network`: manages the wallet's list of named networks.
//!
//! A name stands for a genesis hash and a list of endpoints, so that other commands need only
//! `--network NAME`.

use crate::wallet::cli::parse_digest;
use clap::{Args, Subcommand};
use serde_json::json;
use smt_base::durable;
use smt_base::output::{Exit, Failure, Report, finish, say};
use smt_client::EndpointUrl;
use smt_types::genesis::MAX_GENESIS_BYTES;
use smt_types::{Canonical as _, Digest, NetworkId};
use smt_wallet::defaults::wallet_dir;
use smt_wallet::names::{self, Named, Names, NetworkName};
use smt_wallet::network::Network;
use smt_wallet::remote::Remote;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

/// List and name the networks that `wallet`, `object` and `light` use, and choose the default.
///
/// Without a command, this lists the networks. `*` marks the default.
///
/// Exit codes: 0 done; 1 refused or failed; 2 wrong command line; 3 no endpoint has answered.
#[derive(Debug, Args)]
pub struct NetworkCommand {
    /// Directory of the wallet [default: $XDG_DATA_HOME/smt/wallet]
    #[arg(long, global = true, value_name = "DIR", env = "SMT_WALLET_DIR")]
    pub wallet_dir: Option<PathBuf>,
    /// Print one line of JSON instead of text
    #[arg(long, global = true)]
    json: bool,
    /// What to do.
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Name a network, or add endpoints to it. The first network becomes the default
    Add(Add),
    /// Make a network the default
    Use {
        /// The network's name, or `local` for the development network on this machine
        name: NetworkName,
    },
    /// Remove a network's name and endpoints. Keys and payments stay
    Remove {
        /// The network's name
        name: NetworkName,
    },
    /// Set aside all data about a network. Use it after the network was restarted from scratch with
    /// the same number
    Forget {
        /// Number of the network
        #[arg(value_name = "N")]
        number: u32,
    },
}

#[derive(Debug, Args)]
struct Add {
    /// Your name for the network
    name: NetworkName,
    /// The network's endpoints, http:// or https://. Commands use the first one that is ready, and
    /// switch to the next if it fails
    #[arg(value_name = "URL", required_unless_present = "genesis")]
    endpoints: Vec<EndpointUrl>,
    /// The genesis hash, from a source you trust
    #[arg(long, value_name = "HASH", value_parser = parse_digest)]
    genesis_hash: Digest,
    /// Read the genesis from this file instead of fetching it. Works offline
    #[arg(long, value_name = "FILE")]
    genesis: Option<PathBuf>,
    /// Make this network the default
    #[arg(long)]
    default: bool,
}

impl NetworkCommand {
    /// Runs the command and prints its outcome. This blocks, so do not call it from async code.
    pub fn run(self) -> ExitCode {
        finish(self.outcome(), self.json).into()
    }

    /// Runs the command. All but `forget` return the list of networks as it is afterwards.
    ///
    /// # Errors
    /// [`Failure`], with the exit code.
    pub fn outcome(&self) -> Result<Report, Failure> {
        let dir = wallet_dir(self.wallet_dir.clone())?;
        match &self.action {
            Some(Action::Add(flags)) => add(&dir, flags)?,
            None => {}
            Some(Action::Use { name }) => names::make_default(&dir, name)?,
            Some(Action::Remove { name }) => names::remove(&dir, name)?,
            Some(Action::Forget { number }) => return forget(&dir, *number),
        }
        list(&dir)
    }
}

fn add(dir: &Path, flags: &Add) -> Result<(), Failure> {
    let file = match &flags.genesis {
        Some(path) => {
            durable::read(path, MAX_GENESIS_BYTES).map_err(|error| Failure::file(path, &error))?
        }
        None => fetch(flags)?,
    };
    names::save(dir, Some(&flags.name), flags.genesis_hash, &file, &flags.endpoints)?;
    if flags.default {
        names::make_default(dir, &flags.name)?;
    }
    Ok(())
}

/// Fetches the genesis file from the first endpoint that answers. All endpoints are contacted, so
/// that an endpoint of another network is rejected right away. An unreachable endpoint only causes
/// a warning, unless none answers.
fn fetch(flags: &Add) -> Result<Vec<u8>, Failure> {
    let remote = |endpoints| {
        Remote::named(flags.name.clone(), Named { genesis_hash: flags.genesis_hash, endpoints })
    };
    let (mut answering, mut silent) = (None, Vec::new());
    for url in &flags.endpoints {
        let remote = remote(vec![url.clone()]);
        // `url` contacts the endpoint and checks its genesis hash.
        match remote.url() {
            Ok(_) => answering = answering.or(Some(remote)),
            Err(failure) if failure.kind == "other_genesis" => return Err(failure),
            Err(failure) => silent.push(failure.message.clone()),
        }
    }
    let remote = answering
        .ok_or_else(|| Failure::text(Exit::Unfinished, "unreachable", silent.join("; ")))?;
    silent.iter().for_each(|reason| say(&format!("warning: {reason}")));
    Ok(remote.genesis(flags.genesis_hash)?.to_bytes())
}

/// Moves the wallet's genesis and receipts for a network to another directory, so that the wallet
/// accepts a new network with the same number.
fn forget(dir: &Path, number: u32) -> Result<Report, Failure> {
    let away = Network::forget(dir, NetworkId(number))?.display().to_string();
    Ok(Report::new(
        format!("the wallet has forgotten network {number}; its data was moved to {away}"),
        json!({ "network": number, "moved_to": away }),
    ))
}

fn list(dir: &Path) -> Result<Report, Failure> {
    let names = Names::read(dir)?;
    let (default, local) = (names.default_name(), NetworkName::local());
    let title = |name: &NetworkName| format!("{} {name}", if *name == default { '*' } else { ' ' });
    let (mut lines, mut networks) = (Vec::new(), Vec::new());
    for (name, Named { genesis_hash, endpoints }) in names.iter() {
        // The genesis may be missing, because `network forget` sets it aside.
        let network = Network::by_hash(dir, *genesis_hash).ok();
        let (kind, number) =
            network.map(|network| (network.genesis().kind().as_str(), network.id().0)).unzip();
        lines.push(title(name));
        lines.extend(kind.map(|kind| format!("    kind      {kind}")));
        lines.push(format!("    genesis   {genesis_hash}"));
        lines.extend(endpoints.iter().map(|url| format!("    endpoint  {url}")));
        networks.push(json!({
            "name": name, "kind": kind, "network": number, "genesis_hash": genesis_hash.to_hex(),
            "endpoints": endpoints,
        }));
    }
    lines.extend([title(&local), "    the development network on this machine".to_owned()]);
    Ok(Report::new(lines.join("\n"), json!({ "default": default, "networks": networks })))
}
