//! The library behind `smt-node wallet` and the other commands that act for a user.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`secret`], [`keystore`] | reading secrets, storing keys encrypted |
//! | [`keyring`] | what the name of a key means in a network |
//! | [`phrase`] | recovery phrases, and the keys that are derived from them |
//! | [`network`] | the genesis that the wallet has pinned for each network |
//! | [`names`] | the user's names for networks, with their endpoints and a default |
//! | [`remote`] | a network's endpoints, behind one connection of [`smt_client`] |
//! | [`ids`] | the request ids of commands that have not printed an answer |
//! | [`request`] | what a link or a QR code asks the wallet to sign |
//! | [`assets`] | the tokens and collections that the user keeps track of |
//! | [`send`], [`receipts`] | makes payments over that connection, and keeps their receipts |
//! | [`silence`] | warns before a payment to a shard that appears to be down |
//! | [`defaults`] | the directory, the key and the network that a command uses |
//! | `failure` | the exit code and the advice for each error |
//!
//! A secret never appears on the command line, in the environment or in a message. It is written to
//! an unencrypted file only if the user asks for that.
//!
//! The rules for payments, the failover and all verification come from [`smt_client`].
//!
//! The wallet's directory has `keys/<name>.json`, `networks.json`, `open/<request id>`, `assets`
//! and `networks/<number>/{pin.json, genesis, receipts}`. Directories have mode 0700, files 0600.

pub mod assets;
pub mod defaults;
mod failure;
pub mod ids;
pub mod keyring;
pub mod keystore;
pub mod names;
pub mod network;
pub mod phrase;
pub mod receipts;
pub mod remote;
pub mod request;
pub mod secret;
pub mod send;
pub mod silence;

pub use failure::{IntoFailure, attempt_failure};

use secret::Seed;
use smt_types::Address;
use smt_types::crypto::SecretKey;
use std::path::PathBuf;

/// Returns the default directory of the wallet: `SMT_WALLET_DIR`, or `smt/wallet` in the user's
/// data directory. Returns `None` if the environment names neither.
#[must_use]
pub fn default_dir() -> Option<PathBuf> {
    let set =
        |name: &str| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    let data = set("XDG_DATA_HOME").or_else(|| set("HOME").map(|home| home.join(".local/share")));
    set("SMT_WALLET_DIR").or_else(|| data.map(|data| data.join("smt/wallet")))
}

/// Returns the address of the account that `seed` controls.
#[must_use]
pub fn address_of(seed: &Seed) -> Address {
    SecretKey::from_seed(*seed.as_bytes()).public().address()
}

fn is_name(text: &str) -> bool {
    let is_letter = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit();
    text.len() <= 64
        && text.starts_with(is_letter)
        && text.chars().all(|c| is_letter(c) || c == '-' || c == '_')
}
