//! Resolves the names of keys, for every command that takes one.

use crate::keystore::{KeyName, Keystore};
use crate::secret::{PassphraseSource, Seed, Seeds};
use smt_base::output::{Exit, Failure};
use smt_genesis::keys::development_seed;
use smt_genesis::shape::development_key;
use smt_types::address::Hrp;
use smt_types::{Address, Genesis};
use std::path::{Path, PathBuf};

/// The keys that a user can name in one network: those in the wallet, and on a development network
/// also the [development keys](development_key). A key in the wallet hides a development key of the
/// same name.
#[derive(Clone, Debug)]
pub struct Keyring {
    /// The wallet's directory.
    pub wallet_dir: PathBuf,
    /// The network's address prefix, which tells its kind.
    pub hrp: Hrp,
    /// The network has 3^level shards. A command that works offline may not know that.
    pub level: Option<u8>,
}

impl Keyring {
    /// Returns the keyring for the network with this genesis.
    #[must_use]
    pub fn new(wallet_dir: &Path, genesis: &Genesis) -> Keyring {
        Keyring {
            wallet_dir: wallet_dir.to_owned(),
            hrp: genesis.hrp(),
            level: Some(genesis.level),
        }
    }

    /// Returns the address of a key. This needs no passphrase.
    ///
    /// # Errors
    /// `unknown_key`, or the key's file cannot be used.
    pub fn address(&self, name: &KeyName) -> Result<Address, Failure> {
        Ok(match self.find(name)? {
            Found::Development(seed) => crate::address_of(&seed),
            Found::Stored(_, address) => address,
        })
    }

    /// Returns the secret of a key. Only a key in the wallet needs the passphrase.
    ///
    /// # Errors
    /// As [`Keyring::address`], or the passphrase is missing or wrong.
    pub fn unlock(&self, name: &KeyName, passphrase: &PassphraseSource) -> Result<Seed, Failure> {
        Ok(match self.find(name)? {
            Found::Development(seed) => seed,
            Found::Stored(keystore, _) => keystore.unlock(name, &passphrase.ask(name.as_str())?)?,
        })
    }

    /// Returns the secret of a key together with that of its private payments.
    ///
    /// # Errors
    /// As [`Keyring::unlock`], or the key was imported and has no private balance.
    pub fn unlock_both(
        &self,
        name: &KeyName,
        passphrase: &PassphraseSource,
    ) -> Result<Seeds, Failure> {
        Ok(match self.find(name)? {
            Found::Development(public) => {
                let private = Seed::new(development_seed(0, "private account", public.as_bytes()));
                Seeds { public, private }
            }
            Found::Stored(keystore, _) => {
                keystore.unlock_both(name, &passphrase.ask(name.as_str())?)?
            }
        })
    }

    fn find(&self, name: &KeyName) -> Result<Found, Failure> {
        let keystore = Keystore::open(&self.wallet_dir)?;
        let built_in = development_key(name.as_str(), self.level.unwrap_or(0));
        let Some(account) = built_in.filter(|_| !keystore.path(name).exists()) else {
            let address = keystore.find(name)?.address;
            return Ok(Found::Stored(keystore, address));
        };
        let why = match (self.hrp, self.level) {
            (Hrp::Dev, Some(_)) => return Ok(Found::Development(Seed::new(account.seed))),
            (Hrp::Dev, None) => {
                "depends on the network, which does not answer. Name it with --rpc URL"
            }
            _ => {
                "exists only on development networks. Choose the one on this machine with \
                 --network local, or make a key with `smt-node wallet new`"
            }
        };
        Err(Failure::text(Exit::Failed, "unknown_key", format!("the key {name} {why}")))
    }
}

enum Found {
    Development(Seed),
    Stored(Keystore, Address),
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::keystore::Cost;
    use crate::secret::Passphrase;

    #[test]
    fn development_keys_are_funded_and_exist_nowhere_else() {
        let dir = tempfile::tempdir().unwrap();
        let genesis = smt_genesis::Shape::new(9, 4, 77, 500).genesis();
        let keyring = Keyring::new(dir.path(), &genesis);
        for name in (0..10).map(|number| format!("dev{number}").parse().unwrap()) {
            let address = keyring.address(&name).unwrap();
            assert!(genesis.accounts.iter().any(|(funded, _)| *funded == address));
            for kind in [smt_types::NetworkKind::Test, smt_types::NetworkKind::Value] {
                assert!(Keyring { hrp: kind.hrp(), ..keyring.clone() }.address(&name).is_err());
            }
            assert!(Keyring { level: None, ..keyring.clone() }.address(&name).is_err());
        }
        for name in ["dev", "dev01", "dev10"] {
            assert!(keyring.address(&name.parse().unwrap()).is_err(), "{name}");
        }

        let (name, cheap) = ("dev0".parse().unwrap(), Cost { memory_kib: 8, passes: 1, lanes: 1 });
        let (keystore, passphrase) =
            (Keystore::open(dir.path()).unwrap(), Passphrase::new("correct horse".into()));
        let own = keystore.create(&name, &Seed::new([7; 32]), &passphrase, cheap).unwrap();
        assert_eq!(keyring.address(&name).unwrap(), own.address);
    }
}
