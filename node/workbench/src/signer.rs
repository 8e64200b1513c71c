//! Chooses the key that signs for the `object` commands.
//!
//! On a development network, the default signer is the *key for objects*, an unencrypted key that
//! the wallet creates for this purpose only.

use smt_base::durable;
use smt_base::output::{Failure, say};
use smt_types::address::Hrp;
use smt_types::crypto::SecretKey;
use smt_wallet::defaults::signing_key;
use smt_wallet::keyring::Keyring;
use smt_wallet::keystore::KeyName;
use smt_wallet::secret::{PassphraseSource, Seed, read_seed};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

const KEY_FILE: &str = "objects.key";

/// Which key signs. With neither a name nor a file, it is the default key.
#[derive(Debug, Default)]
pub struct Signer {
    /// The name of a key in the wallet.
    pub from: Option<KeyName>,
    /// A file with an unencrypted key.
    pub key_file: Option<PathBuf>,
    /// Where the passphrase comes from.
    pub passphrase: PassphraseSource,
}

impl Signer {
    /// Loads the key that is named, or else the wallet's only key.
    ///
    /// No recovery phrase restores the key for objects, so it must not own anything outside
    /// development networks.
    pub fn key(&self, keyring: &Keyring) -> Result<SecretKey, Failure> {
        if self.is_key_for_objects(keyring.hrp) {
            return key_for_objects(&keyring.wallet_dir);
        }
        signing_key(keyring, self.from.as_ref(), self.key_file.as_deref(), &self.passphrase)
    }

    /// Returns whether [`Signer::key`] would have to create the key for objects in the wallet
    /// `dir`.
    pub fn would_create_key(&self, dir: &Path, hrp: Hrp) -> bool {
        self.is_key_for_objects(hrp) && !dir.join(KEY_FILE).exists()
    }

    pub(crate) fn is_key_for_objects(&self, hrp: Hrp) -> bool {
        self.from.is_none() && self.key_file.is_none() && hrp == Hrp::Dev
    }
}

fn key_for_objects(dir: &Path) -> Result<SecretKey, Failure> {
    let path = dir.join(KEY_FILE);
    if !path.exists() {
        let seed = hex::encode(Seed::generate()?.as_bytes());
        match durable::make_dir(dir).and_then(|()| durable::create(&path, seed.as_bytes())) {
            Ok(()) => say(&format!(
                "A new key signs your operations: {}. Its holder owns the objects that you create.",
                path.display()
            )),
            // Another command has created the key at the same time.
            Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
            Err(error) => return Err(Failure::file(&path, &error)),
        }
    }
    Ok(SecretKey::from_seed(*read_seed(&path)?.as_bytes()))
}
