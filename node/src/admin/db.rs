//! `smt-node db`: maintenance of a node's store.

use clap::{Args, Subcommand};
use serde_json::json;
use smt_base::output;
use smt_daemon::store::check::{Finding, check};
use smt_daemon::store::{prune, snapshot};
use std::path::PathBuf;
use std::process::ExitCode;

/// Check or prune a store, export a shard's state, or create a store from it.
#[derive(Debug, Args)]
pub struct DbCommand {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Check that a store is undamaged. Changes nothing.
    ///
    /// Exit code 0 if the store is sound. Otherwise the exit code is 1, and lines marked BAD show
    /// what is wrong and where. The check reads the whole store and takes some extra microseconds
    /// per account.
    Check(Check),
    /// Delete old epochs now and free their disk space.
    Prune(Prune),
    /// Write a snapshot to a file: from running replicas (--from) or from the store of a stopped
    /// node (--state).
    ///
    /// A snapshot holds the state at one cut: accounts, objects, credits on their way to other
    /// shards, history, and the changes of the shard's committee since genesis. Export and import
    /// verify all of it against a snapshot header that a quorum of the shard's committee has
    /// signed.
    Export(Export),
    /// Create a store from a snapshot, for `smt-node run`.
    ///
    /// A snapshot holds no keys, votes or locks. A replica therefore votes from an imported store
    /// only if its keys get their seat after the import, or if you ran `smt-node init
    /// --first-start` before the import.
    Import(Import),
}

impl DbCommand {
    /// Runs the subcommand, and prints the result.
    ///
    /// # Errors
    /// A file cannot be used, data fails a check, or a node is using the store.
    pub fn run(self) -> anyhow::Result<ExitCode> {
        let result = match self.action {
            Action::Check(check) => return check.run(),
            Action::Prune(Prune { state, genesis, retain_epochs, also_unarchived }) => {
                prune::Prune { state, genesis, retain_epochs, also_unarchived }.run()
            }
            Action::Export(Export { file, genesis, shard, from, identity, state, keys }) => {
                snapshot::Export { file, genesis, shard, from, identity, state, keys }.run()
            }
            Action::Import(Import { file, genesis, state, keys, follow }) => {
                snapshot::Import { file, genesis, state, keys, follow }.run()
            }
        };
        output::print(&result?)?;
        Ok(ExitCode::SUCCESS)
    }
}

#[derive(Debug, Args)]
struct Check {
    /// The replica's state directory
    #[arg(long, value_name = "DIR")]
    state: PathBuf,
    /// The network's genesis file
    #[arg(long, value_name = "FILE")]
    genesis: PathBuf,
    /// Print one line of JSON instead of text
    #[arg(long)]
    json: bool,
}

impl Check {
    /// Checks the store and prints the findings. The exit code is 1 if any step has found a fault.
    fn run(&self) -> anyhow::Result<ExitCode> {
        let Check { state, genesis, json } = self;
        let findings = check(state, genesis)?;
        let sound = findings.iter().all(|finding| finding.sound);
        let text = if *json {
            let list = findings
                .iter()
                .map(|f| json!({ "part": f.part, "sound": f.sound, "text": f.text }));
            format!("{}\n", json!({ "sound": sound, "findings": list.collect::<Vec<_>>() }))
        } else {
            let line = |f: &Finding| {
                format!("{:<4} {:<8} {}\n", if f.sound { "ok" } else { "BAD" }, f.part, f.text)
            };
            findings.iter().map(line).collect()
        };
        output::print(&text)?;
        Ok(if sound { ExitCode::SUCCESS } else { ExitCode::FAILURE })
    }
}

#[derive(Debug, Args)]
struct Prune {
    /// The replica's state directory
    #[arg(long, value_name = "DIR")]
    state: PathBuf,
    /// The network's genesis file
    #[arg(long, value_name = "FILE")]
    genesis: PathBuf,
    /// Delete payments older than N epochs; at least 64
    #[arg(long, value_name = "N")]
    retain_epochs: u64,
    /// Also delete epochs that the node has not yet put into its archive
    #[arg(long)]
    also_unarchived: bool,
}

#[derive(Debug, Args)]
struct Export {
    /// File to write. An existing file is not overwritten.
    file: PathBuf,
    /// The network's genesis file.
    #[arg(long, value_name = "FILE")]
    genesis: PathBuf,
    /// The shard to export (0.2.1, or root). Not needed with --keys.
    #[arg(long, value_name = "SHARD", required_unless_present = "keys")]
    shard: Option<String>,
    /// Address of a running replica of the shard, /ip4/ADDRESS/tcp/PORT/p2p/PEER. May be repeated.
    #[arg(
        long,
        value_name = "MULTIADDR",
        required_unless_present = "state",
        conflicts_with = "state"
    )]
    from: Vec<String>,
    /// With --from on a closed network, a directory created by `smt-node init` whose peer id the
    /// replicas admit.
    #[arg(long, value_name = "DIR", requires = "from")]
    identity: Option<PathBuf>,
    /// State directory of a stopped node.
    #[arg(long, value_name = "DIR")]
    state: Option<PathBuf>,
    /// Key file of the replica that --state belongs to. Without it, --state belongs to a follower.
    #[arg(long, value_name = "FILE", requires = "state", conflicts_with = "shard")]
    keys: Option<PathBuf>,
}

#[derive(Debug, Args)]
struct Import {
    /// The snapshot.
    file: PathBuf,
    /// The network's genesis file.
    #[arg(long, value_name = "FILE")]
    genesis: PathBuf,
    /// State directory to create the store in. It must not have one yet.
    #[arg(long, value_name = "DIR")]
    state: PathBuf,
    /// Key file of the replica that will use the store.
    #[arg(long, value_name = "FILE", required_unless_present = "follow")]
    keys: Option<PathBuf>,
    /// Create the store for a follower of this shard.
    #[arg(long, value_name = "SHARD", conflicts_with = "keys")]
    follow: Option<String>,
}
