//! The pool that the user has chosen in a network, and the key that it must have.
//!
//! Whoever knows the secrets behind a pool's key can empty the pool. So the key comes from the user, and never from the network.

use crate::files;
use crate::node::Node;
use borsh::{BorshDeserialize, BorshSerialize};
use smt_base::output::{Exit, Failure, say};
use smt_pool::{Prover, ProverError, VerifyingKey};
use smt_types::{Address, Amount, Canonical as _, NetworkKind};
use std::path::{Path, PathBuf};

const FILE: &str = "chosen";

/// A pool's verifying key, and where its proving key is.
#[derive(Clone, Debug, BorshSerialize, BorshDeserialize)]
pub struct PoolKey {
    pub(crate) verifying: Vec<u8>,
    /// The name of the wallet's copy. The development key needs none.
    file: Option<String>,
}

impl PoolKey {
    /// The proving key in a file, which is copied into the wallet, or else the development key.
    ///
    /// # Errors
    /// The file has no key for the pool's circuit, or the key is too weak for this kind of network.
    pub fn adopt(node: &Node, path: Option<&Path>) -> Result<PoolKey, Failure> {
        let key = match path {
            Some(path) => {
                let prover = Prover::open(path).map_err(bad_key)?;
                prover.check().map_err(bad_key)?;
                prover.verifying_key()
            }
            None => VerifyingKey::development(),
        };
        check_strength(NetworkKind::of_number(node.network.id()), &key)?;
        let file = path.map(|path| copy(node, path)).transpose()?;
        Ok(PoolKey { verifying: key.as_bytes().to_vec(), file })
    }

    /// Makes a key on this machine alone, in `folder`, and returns its file.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn make_solo(folder: &Path) -> Result<PathBuf, Failure> {
        Ok(Prover::solo(folder).map_err(bad_key)?.1)
    }

    /// The arguments that create a pool with this key. `unit_price` is what storage costs now, on a network with prices.
    ///
    /// # Errors
    /// The wallet's record of the key is damaged.
    pub fn pool_arguments(&self, node: &Node, unit_price: Option<Amount>) -> Result<Vec<u8>, Failure> {
        let fee = unit_price.map_or(Amount::ZERO, |price| smt_pool::storage_fee(price, node.network.fee()));
        if fee > Amount::ZERO {
            say(&format!("The pool will take {fee} from each deposit and transfer, to buy its own storage."));
        }
        Ok(smt_pool::terms(&node.network.hash(), &self.verifying()?, fee).to_arguments())
    }

    pub(crate) fn verifying(&self) -> Result<VerifyingKey, Failure> {
        VerifyingKey::read(&self.verifying).map_err(bad_key)
    }

    pub(crate) fn prover(&self, node: &Node) -> Result<Prover, Failure> {
        let Some(name) = &self.file else { return Prover::development().map_err(bad_key) };
        let path = node.dir().join(name);
        let prover = Prover::open(&path).map_err(bad_key)?;
        if prover.verifying_key() != self.verifying()? {
            return Err(files::damaged(&path, "restore it with `smt-node wallet pool use`"));
        }
        Ok(prover)
    }
}

/// A pool, and the key that it must have.
#[derive(Clone, Debug, BorshSerialize, BorshDeserialize)]
pub struct Chosen {
    /// The pool's address.
    pub address: Address,
    /// The key.
    pub key: PoolKey,
}

impl Chosen {
    /// The wallet's pool in the node's network.
    ///
    /// # Errors
    /// Its record cannot be read.
    pub fn load(node: &Node) -> Result<Option<Chosen>, Failure> {
        let path = node.dir().join(FILE);
        let read = files::read(&path)?.map(|bytes| Chosen::from_bytes(&bytes, bytes.len()));
        read.transpose().map_err(|_| files::damaged(&path, "choose the pool again with `smt-node wallet pool use`"))
    }

    /// Makes it the wallet's pool in the node's network.
    ///
    /// # Errors
    /// Its record cannot be written.
    pub fn store(&self, node: &Node) -> Result<(), Failure> {
        files::write(&node.dir().join(FILE), &self.to_bytes())
    }
}

fn check_strength(kind: NetworkKind, key: &VerifyingKey) -> Result<(), Failure> {
    let text = if key.is_insecure() && kind != NetworkKind::Development {
        "anybody can forge proofs for the development key, so a pool of this network needs its own: give --proving-key FILE"
    } else if key.is_solo() && kind == NetworkKind::Value {
        "one person has made this key and could empty the pool; a network of value needs a key from a ceremony"
    } else {
        return Ok(());
    };
    Err(Failure::text(Exit::Failed, "insecure_key", text))
}

fn copy(node: &Node, path: &Path) -> Result<String, Failure> {
    let bytes = std::fs::read(path).map_err(|error| Failure::file(path, &error))?;
    let name = format!("{}.key", blake3::hash(&bytes).to_hex());
    files::write(&node.dir().join(&name), &bytes).map(|()| name)
}

fn bad_key(error: ProverError) -> Failure {
    Failure::new(Exit::Failed, "bad_proving_key", &error)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_development_key_serves_only_development_networks() {
        let kinds = [NetworkKind::Development, NetworkKind::Test, NetworkKind::Value];
        assert_eq!(kinds.map(|kind| check_strength(kind, &VerifyingKey::development()).is_ok()), [true, false, false]);
    }
}
