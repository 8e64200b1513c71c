//! `smt-node faucet`: creates the key of a test network's faucet, the account that gives out free
//! test money.

use anyhow::{Context as _, ensure};
use clap::{Args, Subcommand};
use smt_base::durable;
use smt_base::output;
use smt_types::address::Hrp;
use smt_types::crypto::SecretKey;
use smt_wallet::secret::{Seed, read_seed};
use std::path::{Path, PathBuf};
use zeroize::Zeroizing;

/// Make the key of a test network's faucet.
#[derive(Debug, Args)]
pub struct FaucetCommand {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Write a new key, and print its address for the network's description.
    ///
    /// The file is not encrypted, because a node starts unattended. Only its owner can read it.
    /// Serve the faucet with `smt-node run --faucet-key FILE` or `smt-node join --faucet-key FILE`.
    New {
        /// The key file to create
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Print the address of a faucet's key. Payments to it refill the faucet.
    Address {
        /// The key file
        file: PathBuf,
    },
}

impl FaucetCommand {
    /// Creates or reads the key file, and prints the key's address with the prefix of test
    /// networks.
    ///
    /// # Errors
    /// The key file cannot be written or read.
    pub fn run(&self) -> anyhow::Result<()> {
        let key = match &self.action {
            Action::New { out } => create_key(out)?,
            Action::Address { file } => read_key(file)?,
        };
        let address = key.public().address().to_bech32(Hrp::Test);
        output::print(&format!("address {address}")).context("writing to standard output")
    }
}

fn create_key(file: &Path) -> anyhow::Result<SecretKey> {
    ensure!(!file.exists(), "{} already exists and is not overwritten", file.display());
    let seed = Seed::generate()?;
    let text = Zeroizing::new(hex::encode(seed.as_bytes()));
    durable::create(file, text.as_bytes())
        .with_context(|| format!("cannot write {}", file.display()))?;
    Ok(SecretKey::from_seed(*seed.as_bytes()))
}

/// Reads a faucet's key: 64 hex digits in a file that only its owner can read.
pub(crate) fn read_key(file: &Path) -> anyhow::Result<SecretKey> {
    let seed = read_seed(file)
        .with_context(|| format!("cannot use {} as the faucet's key", file.display()))?;
    Ok(SecretKey::from_seed(*seed.as_bytes()))
}
