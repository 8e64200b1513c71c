//! Keeps a node's archive complete. The archive holds the shard's history in immutable files called
//! *segments*. To *seal* an epoch is to copy it from the store into a segment.
//!
//! | module | does |
//! | --- | --- |
//! | `seal` | writes the store's epochs to segments, merges small segments, and writes checkpoints of the accounts |
//! | `index` | writes the rows by which queries search the segments, and deletes the rows of pruned segments |
//! | `fill` | fetches the epochs that neither the store nor the archive has, from peers and from web servers |
//!
//! Each round derives its work from the files and the store, so neither a crash nor an operator's
//! command can lose any work.

mod fill;
mod index;
mod seal;

use crate::handle::ReplicaHandle;
use crate::peers::PeerBook;
use smt_archive::web::Mirror;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tokio::task::JoinHandle;

pub use seal::{first_needed, seal_the_rest};

/// Where a node keeps its archive.
#[derive(Clone, Debug)]
pub struct ArchiveSettings {
    /// The directory.
    pub dir: PathBuf,
    /// Whether epochs are sealed within seconds. Otherwise they are sealed only when the store is
    /// about to forget their headers.
    pub is_prompt: bool,
    /// Published archives that may have what the peers lack.
    pub mirrors: Vec<Mirror>,
}

impl ArchiveSettings {
    /// Chooses the archive settings for a node with the state directory `state`. `named` is the
    /// archive directory that the operator has configured, if any.
    ///
    /// A node that keeps its whole history always has an archive, because that is where it puts the
    /// epochs that it has missed.
    #[must_use]
    pub fn choose(
        named: Option<PathBuf>,
        state: &Path,
        keeps_all: bool,
        mirrors: Vec<Mirror>,
    ) -> Option<ArchiveSettings> {
        let is_prompt = named.is_some();
        named.or_else(|| keeps_all.then(|| state.join("archive"))).map(|dir| ArchiveSettings {
            dir,
            is_prompt,
            mirrors,
        })
    }
}

/// Starts the tasks that seal and fill a replica's archive. Filling stops before it would touch the
/// disk reserve of `disk_reserve_mib`.
pub(crate) fn spawn(
    handle: &Arc<ReplicaHandle>,
    peer_book: &Arc<PeerBook>,
    settings: ArchiveSettings,
    disk_reserve_mib: u32,
) -> Vec<JoinHandle<()>> {
    let Some(folder) = handle.past.folder.clone() else { return Vec::new() };
    let sealer = seal::Sealer::new(handle.clone(), folder.clone(), settings.is_prompt);
    let filler = fill::Filler {
        handle: handle.clone(),
        peer_book: peer_book.clone(),
        folder,
        mirrors: settings.mirrors,
        disk_reserve_mib,
    };
    vec![tokio::spawn(sealer.run()), tokio::spawn(filler.run())]
}
