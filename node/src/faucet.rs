//! `smt-node faucet`: creates the key of a test network's faucet, the account that gives out free
//! test money.

use anyhow::Context as _;
use clap::Args;
use smt_base::output;
use smt_daemon::run::faucet::{create_key, read_key};
use smt_types::address::Hrp;
use std::path::PathBuf;

/// Make the key of a test network's faucet, or show its address.
///
/// The network's description names the address, and payments to it refill the faucet. Serve the
/// faucet with `smt-node run --faucet-key FILE` or `smt-node join --faucet-key FILE`.
#[derive(Debug, Args)]
pub struct FaucetCommand {
    /// The key file
    file: PathBuf,
    /// Create the file with a new key. It is not encrypted, because a node starts unattended. Only
    /// its owner can read it
    #[arg(long)]
    new: bool,
}

impl FaucetCommand {
    /// Creates or reads the key file, and prints the key's address with the prefix of test
    /// networks.
    ///
    /// # Errors
    /// The key file cannot be written or read.
    pub fn run(&self) -> anyhow::Result<()> {
        let key = if self.new { create_key(&self.file)? } else { read_key(&self.file)? };
        let address = key.public().address().to_bech32(Hrp::Test);
        output::print(&format!("address {address}")).context("writing to standard output")
    }
}
