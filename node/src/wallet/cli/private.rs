//! Declares the subcommands and flags of `smt-node wallet` for private payments.

use super::{Payer, Prefix, Sum, What, parse_sum};
use clap::{Args, Subcommand};
use smt_wallet::ids::Once;
use smt_wallet::keystore::KeyName;
use smt_wallet::secret::PassphraseSource;
use std::path::PathBuf;

/// When to stop waiting.
#[derive(Clone, Copy, Debug, Args)]
#[group(skip)]
pub struct Timeout {
    /// Longest time to wait for each step, in seconds
    #[arg(long = "timeout", value_name = "SECONDS", default_value_t = Timeout::USUAL.seconds)]
    pub seconds: u32,
}

impl Timeout {
    /// The timeout that applies without `--timeout`.
    const USUAL: Timeout = Timeout { seconds: 30 };

    pub(crate) fn or_usual(seconds: Option<u32>) -> Timeout {
        seconds.map_or(Timeout::USUAL, |seconds| Timeout { seconds })
    }
}

/// Flags of `wallet shield`.
#[derive(Debug, Args)]
pub struct Shield {
    /// The key that pays, and that owns the private balance.
    #[command(flatten)]
    pub payer: Payer,
    /// Amount in base units, or `all`. The pool's storage fee comes out of it, and the network's
    /// fee is paid on top
    #[arg(long, value_name = "UNITS", value_parser = parse_sum)]
    pub amount: Sum,
    /// The payment's id.
    #[command(flatten)]
    pub once: Once,
    /// When to stop waiting.
    #[command(flatten)]
    pub timeout: Timeout,
}

/// Flags of `wallet unshield`.
#[derive(Debug, Args)]
pub struct Unshield {
    /// The key that owns the private balance.
    #[command(flatten)]
    pub payer: Payer,
    /// The payment.
    #[command(flatten)]
    pub what: What,
    /// Pay the gas with this funded key, in case the pool has none. Everybody can then see that
    /// the key has made the withdrawal. A passphrase from a file has to fit both keys
    #[arg(long, value_name = "NAME")]
    pub gas_from: Option<KeyName>,
    /// Use the key of --gas-from without asking
    #[arg(long, requires = "gas_from")]
    pub yes: bool,
    /// The payment's id.
    #[command(flatten)]
    pub once: Once,
    /// When to stop waiting.
    #[command(flatten)]
    pub timeout: Timeout,
}

/// The key that owns a private balance.
#[derive(Debug, Args)]
#[group(skip)]
pub struct Owner {
    /// Name of the key [default: the wallet's only key]
    pub name: Option<KeyName>,
    /// Where the passphrase comes from.
    #[command(flatten)]
    pub passphrase: PassphraseSource,
}

/// Flags of `wallet private-address`.
#[derive(Debug, Args)]
pub struct ShowAddress {
    /// The key.
    #[command(flatten)]
    pub owner: Owner,
    /// The prefix of the address.
    #[command(flatten)]
    pub prefix: Prefix,
}

/// Flags of `wallet viewing-key`.
#[derive(Debug, Args)]
pub struct WriteViewingKey {
    /// The key.
    #[command(flatten)]
    pub owner: Owner,
    /// The new file
    #[arg(long, value_name = "FILE")]
    pub out: PathBuf,
    /// The prefix of the viewing key.
    #[command(flatten)]
    pub prefix: Prefix,
}

/// The flags with which `wallet balance` and `wallet history` read a private account.
#[derive(Debug, Args)]
#[group(skip)]
pub struct View {
    /// Read a key's private account instead. Needs its passphrase, or --viewing-key
    #[arg(long)]
    pub private: bool,
    /// Read the private account of the viewing key in this file. The file must be readable only by
    /// you. - for standard input
    #[arg(long, value_name = "FILE", requires = "private")]
    pub viewing_key: Option<PathBuf>,
    /// Longest time to wait for each step of --private, in seconds [default: 30]
    #[arg(long, value_name = "SECONDS", requires = "private")]
    pub timeout: Option<u32>,
    /// Where the passphrase comes from.
    #[command(flatten)]
    pub passphrase: PassphraseSource,
}

/// Flags of `wallet pool`.
#[derive(Debug, Args)]
pub struct Pool {
    /// Longest time to wait for each step, in seconds [default: 30]
    #[arg(long, value_name = "SECONDS", global = true)]
    pub timeout: Option<u32>,
    /// What to do before the pool is shown.
    #[command(subcommand)]
    pub action: Option<PoolAction>,
}

/// The commands of `wallet pool`.
#[derive(Debug, Subcommand)]
pub enum PoolAction {
    /// Create the pool that the network's genesis names, and store its proving key there. Anybody
    /// can do that, and repeating it is safe
    Create(CreatePool),
}

/// Flags of `wallet pool create`.
#[derive(Debug, Args)]
pub struct CreatePool {
    /// The proving key that the genesis names. A development network needs none
    #[arg(value_name = "FILE")]
    pub file: Option<PathBuf>,
    /// Pay without asking
    #[arg(long)]
    pub yes: bool,
    /// The key that signs and pays.
    #[command(flatten)]
    pub payer: Payer,
}
