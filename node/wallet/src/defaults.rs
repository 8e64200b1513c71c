//! Finds the directory, the network and the key that a command uses, whether or not the user has
//! named them.

use crate::keyring::Keyring;
use crate::keystore::{KeyEntry, KeyName, Keystore};
use crate::network::Network;
use crate::remote::Remote;
use crate::secret::{PassphraseSource, Seed, read_seed};
use smt_base::output::{Exit, Failure, say};
use smt_types::Digest;
use smt_types::crypto::SecretKey;
use std::path::{Path, PathBuf};

/// Returns the directory that the user has given, or else the default one.
pub fn wallet_dir(given: Option<PathBuf>) -> Result<PathBuf, Failure> {
    given.or_else(crate::default_dir).ok_or_else(|| {
        Failure::text(Exit::Usage, "no_directory", "HOME is not set: use --wallet-dir")
    })
}

/// Contacts the endpoint and returns its network. Prints a notice if the network is new to the
/// wallet.
///
/// If the network was chosen by name, the endpoint must have the genesis hash that the wallet has
/// stored for that name. Otherwise it must have the hash `wanted`, if one is given.
pub fn contact(
    wallet_dir: &Path,
    remote: &Remote,
    wanted: Option<Digest>,
) -> Result<Network, Failure> {
    let network = remote.network(wallet_dir, remote.genesis_hash().or(wanted))?;
    network.first_contact_notice().into_iter().for_each(say);
    Ok(network)
}

/// Loads the signing key, which may prompt for a passphrase. Call this before taking any lock.
pub fn signing_key(
    keyring: &Keyring,
    from: Option<&KeyName>,
    key_file: Option<&Path>,
    passphrase: &PassphraseSource,
) -> Result<SecretKey, Failure> {
    signing_seed(keyring, from, key_file, passphrase)
        .map(|seed| SecretKey::from_seed(*seed.as_bytes()))
}

/// Loads the key in `key_file`, or else the one named `from`, or else the wallet's only key.
pub fn signing_seed(
    keyring: &Keyring,
    from: Option<&KeyName>,
    key_file: Option<&Path>,
    passphrase: &PassphraseSource,
) -> Result<Seed, Failure> {
    match (key_file, from) {
        (Some(path), _) => Ok(read_seed(path)?),
        (None, Some(name)) => keyring.unlock(name, passphrase),
        (None, None) => keyring.unlock(&only_key(&keyring.wallet_dir)?.name, passphrase),
    }
}

/// Returns the wallet's only key, which is the default when the user names none. Fails if the
/// wallet has no key or several.
pub fn only_key(wallet_dir: &Path) -> Result<KeyEntry, Failure> {
    let text = match Keystore::open(wallet_dir)?.list()?.as_slice() {
        [key] => return Ok(key.clone()),
        [] => "the wallet has no key; create one with: smt-node wallet new".to_owned(),
        keys => {
            format!(
                "the wallet has {} keys, so name one (this command's --help says how); \
                 `smt-node wallet list` shows them",
                keys.len()
            )
        }
    };
    Err(Failure::text(Exit::Usage, "no_key", text))
}
