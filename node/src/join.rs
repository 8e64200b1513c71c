//! The command line of `smt-node join`.

use crate::run::RunCommand;
use crate::wallet::cli::parse_digest;
use clap::Args;
use smt_base::config::{ConfigError, Layered};
use smt_client::EndpointUrl;
use smt_daemon::join::Join;
use smt_daemon::run::RunSettings;
use smt_types::Digest;
use smt_wallet::names::NetworkName;
use std::io::IsTerminal as _;
use std::path::PathBuf;
use std::process::ExitCode;

/// Join a network with an endpoint's URL and the genesis hash, and run a follower.
///
/// Only the hash is trusted, so get it from the network's founders and not from the endpoint. The
/// follower only makes outgoing connections, so it works behind NAT. The network is also saved in
/// the wallet. Unless it is a development network, it becomes the default if the wallet has none.
///
/// This is `smt-node run` with different defaults, and it takes the same flags and settings.
/// --state is a directory in ~/.local/share/smt/nodes, --follow is a random shard, --rpc is
/// 127.0.0.1:9401 or a free port, and --retain-bytes is 4GiB. The same command restarts the node,
/// even while the endpoint is down. With --keys from `smt-node seat request`, the node asks for a
/// seat in the shard that it follows.
#[derive(Debug, Args)]
pub struct JoinCommand {
    /// Any endpoint of the network, such as https://testnet.example.org
    #[allow(rustdoc::bare_urls, reason = "this is the help text")]
    #[arg(env = "SMT_JOIN_URL")]
    url: EndpointUrl,
    /// The network's genesis hash, from a source that you trust
    #[arg(long, value_name = "HASH", env = "SMT_GENESIS_HASH", value_parser = parse_digest)]
    genesis_hash: Digest,
    /// The network's name in the wallet [default: testnet, mainnet or devnet]
    #[arg(long, value_name = "NAME")]
    name: Option<NetworkName>,
    /// The wallet's directory [default: ~/.local/share/smt/wallet]
    #[arg(long, value_name = "DIR", env = "SMT_WALLET_DIR")]
    wallet_dir: Option<PathBuf>,
    #[command(flatten, next_help_heading = "Options of `smt-node run`")]
    run: RunCommand,
}

impl JoinCommand {
    /// Loads the settings that the user has given. `log` is the value of the global flag --log.
    ///
    /// # Errors
    /// [`ConfigError`].
    pub fn settings(&self, log: Option<&str>) -> Result<Layered<RunSettings>, ConfigError> {
        let layered = self.run.settings(log)?;
        // On a terminal, a line for each connection would bury the progress of the join.
        if layered.origin("log") == "default" && std::io::stderr().is_terminal() {
            return self.run.settings(Some("warn"));
        }
        Ok(layered)
    }

    /// Runs the node until it is interrupted.
    ///
    /// # Errors
    /// As for [`Join::run`].
    pub fn run(self, layered: &Layered<RunSettings>) -> anyhow::Result<ExitCode> {
        let JoinCommand { url, genesis_hash, name, wallet_dir, .. } = self;
        Join { url, genesis_hash, name, wallet_dir }.run(layered)
    }
}
