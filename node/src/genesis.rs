//! `smt-node genesis`: creates the files from which a new network starts. These are the genesis,
//! the replicas' keys, and the [address book](smt_genesis::AddressBook).

mod build;
mod development;
mod export;
mod operator;
mod restart;
pub(crate) mod words;

pub use restart::RestartCommand;

use anyhow::Context as _;
use clap::{Args, Subcommand};
use smt_base::durable;
use smt_daemon::run::replica_files::network_from;
use smt_genesis::{GENESIS_FILE, NETWORK_FILE};
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

/// Found a network, continue one that has failed, or describe one.
///
/// For a test network or a network of value, each node operator runs `genesis operator` and sends
/// the public file to a coordinator. The coordinator writes a description, from which everybody
/// builds the same genesis with `genesis build`. No secret leaves its machine.
///
/// Without a command, --seed and --out create a development network with a key file for each
/// replica. It is INSECURE, because anybody can derive all keys from the seed. Each replica has a
/// faucet account. Existing files are never overwritten.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true, arg_required_else_help = true)]
pub struct GenesisCommand {
    #[command(subcommand)]
    action: Option<Action>,
    #[command(flatten)]
    development: development::Development,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Make the secret keys of your replicas, and one public file for the network's coordinator.
    ///
    /// Use new keys for each network. Existing files are never overwritten.
    Operator(operator::OperatorCommand),
    /// Build a network's genesis and address book from its description and the operators' files.
    ///
    /// The same files give the same genesis hash on every machine, so each operator should build it
    /// and compare. Each operator gets the same seats in all shards, unless the description asks
    /// for mixed committees. The output says how few of them could stop the network or create
    /// money.
    Build(build::BuildCommand),
    /// Export the store of a stopped node, so that a new genesis can continue its network.
    ///
    /// An export has the shard's state, and the payments and operations that came after its last
    /// cut. It holds no secret key, but on a closed network it shows the state of all objects. The
    /// store is not changed. `genesis build --from` and `dev --from` read exports.
    Export(export::ExportCommand),
    /// Describe a genesis in words: kind, shards, money, limits and seats.
    Show {
        /// A genesis file, or a directory with genesis.bin. If the directory has network.toml too,
        /// the operators are shown
        path: PathBuf,
    },
}

impl GenesisCommand {
    /// Runs the selected subcommand. Without a subcommand, creates a development network.
    ///
    /// # Errors
    /// Invalid flags or files, and files that exist or cannot be written.
    pub fn run(&self) -> anyhow::Result<()> {
        match &self.action {
            Some(Action::Operator(operator)) => operator.run(),
            Some(Action::Build(build)) => build.run(),
            Some(Action::Export(export)) => export.run(),
            Some(Action::Show { path }) => show(path),
            None => self.development.run(),
        }
    }
}

fn show(path: &Path) -> anyhow::Result<()> {
    let file = if path.is_dir() { path.join(GENESIS_FILE) } else { path.to_owned() };
    let book = Some(path.join(NETWORK_FILE)).filter(|book| book.exists());
    let (genesis, _, hash, book) = network_from(&file, book.as_deref())?;
    smt_genesis::network::check_possession(&genesis)?;
    let source = if book.is_some() {
        format!(
            "\nOperators and addresses are taken from {NETWORK_FILE}. To verify them, repeat \
             `smt-node genesis build`.\n"
        )
    } else {
        String::new()
    };
    let parts = [
        words::network(&genesis, &hash)?,
        words::limits(&genesis),
        words::accounts(&genesis),
        words::seats(&genesis, book.as_ref()),
        source,
    ];
    print(&parts.concat())
}

/// Writes a new file that everybody can read.
fn publish(path: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    let written = durable::create(path, bytes)
        .and_then(|()| fs::set_permissions(path, fs::Permissions::from_mode(0o644)));
    written.with_context(|| format!("writing {}", path.display()))
}

fn print(text: &str) -> anyhow::Result<()> {
    smt_base::output::print(text).context("writing to standard output")
}
