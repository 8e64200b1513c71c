//! Locates the payment journals in a wallet's folder. An account's journal is in
//! `networks/<network number>/<address>`.
//!
//! A signature names its network only by its number, and `smt-node wallet sign` might know nothing
//! else about the network. So a network's directory is named after the number.
//!
//! But two networks can have the same number, and their journals must not be mixed. So the *pin*,
//! `pin.json`, ties the directory to the first genesis that the wallet sees with that number.

use super::{JournalError, Result};
use crate::store::Store;
use serde::{Deserialize, Serialize};
use smt_types::{Digest, NetworkId};
use std::path::{Path, PathBuf};

/// The format version of everything in a network's directory. It is stored in the pin file.
const VERSION: u32 = 1;

const PIN: &str = "pin.json";

/// The maximum size of a pin file, in bytes.
const PIN_BYTES_MAX: usize = 4_096;

/// Returns the user's wallet folder, which `smt-node wallet` and this library share:
/// `SMT_WALLET_DIR`, or `smt/wallet` in the user's data directory. Returns `None` if the
/// environment names neither.
pub fn default_folder() -> Option<PathBuf> {
    let set =
        |name: &str| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    let data = set("XDG_DATA_HOME").or_else(|| set("LOCALAPPDATA").filter(|_| cfg!(windows)));
    let data = data.or_else(|| set("HOME").map(|home| home.join(".local/share")));
    set("SMT_WALLET_DIR").or_else(|| data.map(|data| data.join("smt/wallet")))
}

/// Returns the directory of a network's data.
pub fn network_dir(folder: &Path, network: NetworkId) -> PathBuf {
    folder.join("networks").join(network.to_string())
}

/// The genesis that a network's directory belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pin {
    /// The genesis hash.
    pub hash: Digest,
    /// The digest of the genesis file, which makes a stored copy cheap to check.
    pub file: Digest,
}

/// The contents of `pin.json`.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct PinFile {
    version: u32,
    genesis_hash: String,
    file_digest: String,
}

/// The one field of `pin.json` that every format version has.
#[derive(Deserialize)]
struct Versioned {
    version: u32,
}

impl Pin {
    /// Reads the pin in a network's directory, or returns `None` if there is none. Fails if the
    /// file is damaged or has another format version.
    pub fn read(dir: &Path) -> Result<Option<Pin>> {
        let bytes = Store::on_disk(dir).read(PIN, PIN_BYTES_MAX);
        let Some(bytes) = bytes.map_err(|source| file_error(dir, source))? else { return Ok(None) };
        // Check the version first, because a later version may have other fields.
        let Versioned { version } =
            serde_json::from_slice(&bytes).map_err(|error| damaged(dir, error))?;
        if version != VERSION {
            return Err(JournalError::Version {
                path: dir.to_owned(),
                found: version,
                known: VERSION,
            });
        }
        let pin: PinFile = serde_json::from_slice(&bytes).map_err(|error| damaged(dir, error))?;
        match (Digest::from_hex(&pin.genesis_hash), Digest::from_hex(&pin.file_digest)) {
            (Some(hash), Some(file)) => Ok(Some(Pin { hash, file })),
            _ => Err(damaged(dir, "its digests must be 64 hex digits each")),
        }
    }

    /// Writes this pin to a network's directory, unless the directory already has one. Returns the
    /// pin that is in effect, which may differ from `self`.
    pub fn keep(self, dir: &Path) -> Result<Pin> {
        let pin = PinFile {
            version: VERSION,
            genesis_hash: self.hash.to_hex(),
            file_digest: self.file.to_hex(),
        };
        let bytes = serde_json::to_vec(&pin).map_err(|error| damaged(dir, error))?;
        Store::on_disk(dir).create(PIN, &bytes).map_err(|source| file_error(dir, source))?;
        Pin::read(dir)?.ok_or_else(|| damaged(dir, "it was deleted while being read"))
    }

    /// Returns the directory for this genesis in a wallet's folder. Several networks can have the
    /// same number, so the first of these cases applies:
    ///
    /// 1. If `<number>-<hash>` exists, it is used.
    /// 2. If `<number>` has this pin or none yet, it is pinned and used.
    /// 3. If `<number>` belongs to another genesis, `<number>-<hash>` is used.
    pub(crate) fn directory(self, folder: &Path, network: NetworkId) -> Result<PathBuf> {
        let first = network_dir(folder, network);
        let other = first.with_file_name(format!("{network}-{}", self.hash.to_hex()));
        let has_other = other
            .try_exists()
            .map_err(|source| JournalError::File { path: other.clone(), source })?;
        Ok(if !has_other && self.keep(&first)? == self { first } else { other })
    }
}

fn damaged(dir: &Path, reason: impl std::fmt::Display) -> JournalError {
    JournalError::Damaged { path: dir.join(PIN), reason: reason.to_string() }
}

fn file_error(dir: &Path, source: std::io::Error) -> JournalError {
    JournalError::File { path: dir.join(PIN), source }
}
