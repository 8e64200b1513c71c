//! Declares the subcommands and flags of `smt-node wallet` for private payments.
//!
//! clap turns the doc comments of subcommands and flags into the help text, so those comments
//! address the user.

use super::{Payer, Prefix, Sum, What, parse_sum};
use clap::{Args, Subcommand};
use smt_wallet::ids::Once;
use smt_wallet::keystore::KeyName;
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
    pub(crate) const USUAL: Timeout = Timeout { seconds: 30 };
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
    /// Name of the key; the same as --from
    #[arg(conflicts_with_all = ["from", "key_file"])]
    pub name: Option<KeyName>,
    /// The flags that choose the key if it is not given by position.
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
    /// Continue the private payments whose outcome was never shown, unless they have expired.
    /// Repeating it is safe
    Finish {
        /// The key.
        #[command(flatten)]
        owner: Owner,
        /// When to stop waiting.
        #[command(flatten)]
        timeout: Timeout,
    },
    /// Write an account's viewing key, which can read all its past and future private payments but
    /// cannot spend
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
    /// Read the account of the viewing key in this file. The file must be readable only by you. -
    /// for standard input
    #[arg(long, value_name = "FILE", conflicts_with_all = ["name", "from", "key_file"])]
    pub viewing_key: Option<PathBuf>,
    /// When to stop waiting.
    #[command(flatten)]
    pub timeout: Timeout,
}

/// The commands of `wallet pool`.
#[derive(Debug, Subcommand)]
pub enum Pool {
    /// Show the terms and the size of the network's pool
    Show(Timeout),
    /// Create the pool that the network's genesis names, and store its proving key there. Anybody
    /// can do that, and repeating it is safe
    Create(CreatePool),
    /// Make a proving key for the genesis of a test network, without a ceremony. The pool's users
    /// have to trust you
    MakeKey {
        /// Folder for the key's file
        #[arg(long, value_name = "FOLDER", default_value = ".")]
        out: PathBuf,
    },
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
    /// When to stop waiting.
    #[command(flatten)]
    pub timeout: Timeout,
}
