//! The command line for private payments.

use super::{Once, Payer, Prefix, Sum, What, parse_sum};
use clap::{Args, Subcommand};
use smt_wallet::keystore::KeyName;
use std::path::PathBuf;

/// The storage that a pool starts with. It buys more by itself.
pub(crate) const POOL_UNITS: u32 = 16;

/// When to stop waiting.
#[derive(Clone, Copy, Debug, Args)]
#[group(skip)]
pub struct Timeout {
    /// Longest time to wait for each step, in seconds
    #[arg(long = "timeout", value_name = "SECONDS", default_value_t = Timeout::USUAL.seconds)]
    pub seconds: u32,
}

impl Timeout {
    pub(crate) const USUAL: Timeout = Timeout { seconds: 30 };
}

/// Flags of `wallet shield`.
#[derive(Debug, Args)]
pub struct Shield {
    /// The key that pays, and that owns the private balance.
    #[command(flatten)]
    pub payer: Payer,
    /// Amount in base units, or `all`. The pool's storage fee comes out of it, and the network's fee is paid on top
    #[arg(long, value_name = "UNITS", value_parser = parse_sum)]
    pub amount: Sum,
    /// Whether it continues an earlier payment.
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
    /// Whether it continues an earlier payment.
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
    /// Name of the key; the same as --from
    #[arg(conflicts_with_all = ["from", "key_file"])]
    pub name: Option<KeyName>,
    /// The other ways to give it.
    #[command(flatten)]
    pub key: Payer,
}

/// The commands of `wallet private`.
#[derive(Debug, Subcommand)]
pub enum Account {
    /// Show the address at which a key receives private payments
    Address {
        /// The key.
        #[command(flatten)]
        owner: Owner,
        /// The prefix of the address.
        #[command(flatten)]
        prefix: Prefix,
    },
    /// Show a private balance
    Balance(View),
    /// List private payments, newest first
    History(View),
    /// Continue the private payments whose outcome was never shown. Repeating it is safe
    Finish {
        /// The key.
        #[command(flatten)]
        owner: Owner,
        /// When to stop waiting.
        #[command(flatten)]
        timeout: Timeout,
    },
    /// Write the key that reads all past and future private payments of an account, and cannot spend
    ViewingKey {
        /// The key.
        #[command(flatten)]
        owner: Owner,
        /// The new file
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
        /// The prefix of the viewing key.
        #[command(flatten)]
        prefix: Prefix,
    },
}

/// Whose private account to read.
#[derive(Debug, Args)]
pub struct View {
    /// The key.
    #[command(flatten)]
    pub owner: Owner,
    /// Read the account of the viewing key in this file, which only you may be able to read. - for standard input
    #[arg(long, value_name = "FILE", conflicts_with_all = ["name", "from", "key_file"])]
    pub viewing_key: Option<PathBuf>,
    /// When to stop waiting.
    #[command(flatten)]
    pub timeout: Timeout,
}

/// The commands of `wallet pool`.
#[derive(Debug, Subcommand)]
pub enum Pool {
    /// Verify the wallet's pool, and show its terms and size
    Show(Timeout),
    /// Verify a pool, and use it for all private payments in this network. Money in another pool stays there
    Use {
        /// The pool's address, from a source that you trust
        address: String,
        /// The pool's proving key, from a source that you trust [default: the development key]
        #[arg(long, value_name = "FILE")]
        proving_key: Option<PathBuf>,
        /// When to stop waiting.
        #[command(flatten)]
        timeout: Timeout,
    },
    /// Create and seal a pool in the node's shard, and use it
    Create(CreatePool),
    /// Make a proving key for a test network on this machine alone. The pool's users have to trust you
    MakeKey {
        /// Folder for the key's file
        #[arg(long, value_name = "FOLDER", default_value = ".")]
        out: PathBuf,
    },
}

/// Flags of `wallet pool create`.
#[derive(Debug, Args)]
pub struct CreatePool {
    /// The proving key, from a ceremony or from `wallet pool make-key` [default: the development key]
    #[arg(long, value_name = "FILE")]
    pub proving_key: Option<PathBuf>,
    /// The pool's first storage on a network with prices, in units of 64 KiB. Its deposit stays locked for ever
    #[arg(long, value_name = "N", default_value_t = POOL_UNITS, value_parser = clap::value_parser!(u32).range(i64::from(POOL_UNITS)..))]
    pub units: u32,
    /// Pay and seal without asking
    #[arg(long)]
    pub yes: bool,
    /// The key that signs and pays.
    #[command(flatten)]
    pub payer: Payer,
    /// When to stop waiting.
    #[command(flatten)]
    pub timeout: Timeout,
}
