//! Finds a network's files in an archive, and those of the [ancestors](Ancestor) that it continues.
//!
//! One archive serves a network through all its restarts. The original network has its genesis and
//! its shards' folders at the top. Each later one has them in a subfolder, which is named with the
//! first 16 digits of its genesis hash.

use crate::error::{ArchiveError, Flaw};
use crate::folder::{Folder, GENESIS};
use crate::trust::Trust;
use smt_consensus::Network;
use smt_genesis::{NetworkError, network_of};
use smt_types::genesis::{Ancestor, MAX_GENESIS_BYTES};
use smt_types::{Canonical as _, Digest, Genesis, ShardAddress};
use std::io::ErrorKind;
use std::path::Path;
use std::sync::Arc;

/// Returns the subfolder, ending in a slash, for a restarted network with this genesis hash.
#[must_use]
pub fn subfolder_of(Digest(hash): Digest) -> String {
    format!("{:016x}/", u64::from_be_bytes(hash.first_chunk().copied().unwrap_or_default()))
}

/// A network whose genesis is verified.
#[derive(Clone)]
pub struct ArchivedNetwork {
    /// The genesis.
    pub genesis: Arc<Genesis>,
    /// Its hash.
    pub hash: Digest,
    /// The shards and committees that it defines.
    pub network: Arc<Network>,
    /// How the network has ended, if it is an ancestor of the trusted network.
    pub ended: Option<Ancestor>,
}

impl ArchivedNetwork {
    /// Verifies and hashes the genesis of the newest network.
    ///
    /// # Errors
    /// [`NetworkError`] if it is invalid.
    pub fn new(genesis: Genesis) -> Result<ArchivedNetwork, NetworkError> {
        let (network, hash) = network_of(&genesis)?;
        Ok(ArchivedNetwork { genesis: genesis.into(), hash, network: network.into(), ended: None })
    }

    /// Verifies that `file` is the genesis of the ancestor `old`.
    ///
    /// # Errors
    /// [`Flaw::Malformed`].
    pub fn of_ancestor(old: &Ancestor, file: &[u8]) -> Result<ArchivedNetwork, Flaw> {
        let genesis = Genesis::from_bytes(file, MAX_GENESIS_BYTES).ok();
        match genesis.map(ArchivedNetwork::new) {
            Some(Ok(network)) if network.hash == old.genesis_hash => {
                Ok(ArchivedNetwork { ended: Some(old.clone()), ..network })
            }
            _ => Err(Flaw::Malformed("it has another genesis than the earlier network")),
        }
    }

    /// Returns each ancestor, newest first, with its subfolder in an archive.
    pub fn ancestors(&self) -> impl Iterator<Item = (&Ancestor, String)> {
        let all = self.genesis.ancestors();
        all.iter().map(move |old| match Some(old) == all.last() {
            true => (old, String::new()),
            false => (old, subfolder_of(old.genesis_hash)),
        })
    }

    /// Reads the genesis of the ancestor `old` from its folder `dir`. Returns `None` if there is
    /// none.
    ///
    /// # Errors
    /// [`ArchiveError`] if the file cannot be read, or is another genesis.
    pub fn read_ancestor(old: &Ancestor, dir: &Path) -> Result<Option<Self>, ArchiveError> {
        let path = dir.join(GENESIS);
        match std::fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            read => Self::of_ancestor(old, &read.map_err(ArchiveError::file(&path))?)
                .map(Some)
                .map_err(ArchiveError::invalid(dir.display())),
        }
    }

    /// Returns the network's subfolder in an archive. It is empty, or ends in a slash.
    #[must_use]
    pub fn subfolder(&self) -> String {
        if self.genesis.predecessor.is_some() { subfolder_of(self.hash) } else { String::new() }
    }

    /// Returns the root of trust for this network's shard that contains `shard`.
    ///
    /// # Panics
    /// If `shard` has fewer digits than this network's shards.
    #[must_use]
    pub fn trust(&self, shard: ShardAddress) -> Trust {
        let trust = shard.prefix(self.genesis.level).and_then(|own| Trust::new(&self.network, own));
        let mut trust = trust.expect("shards split, but never merge");
        trust.last = self.ended.as_ref().and_then(|old| Some(old.end_of(shard)?.1));
        trust
    }

    /// Opens the folder of this network's shard that contains `shard`, in the archive at `root`.
    ///
    /// # Errors
    /// As for [`Folder::open`], and [`Flaw::Unreleased`].
    pub fn folder(&self, root: &Path, shard: ShardAddress) -> Result<Folder, ArchiveError> {
        crate::version0::refuse(root)?;
        Folder::open(&root.join(self.subfolder()), self.genesis.clone(), self.trust(shard).into())
    }
}
