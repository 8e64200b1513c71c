//! Keeps a node's archive complete.
//!
//! | module | does |
//! | --- | --- |
//! | `seal` | writes the store's epochs to segments, merges pieces, and writes checkpoints |
//! | `index` | writes the rows by which queries search the segments, and deletes those of pruned ones |
//! | `fill` | fetches the epochs that neither the store nor the archive has, from peers and from web servers |
//!
//! Each round derives its work from the files and the store, so a crash or an operator's command at
//! any moment loses nothing.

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
    /// The archive of a node with the state directory `state`, whose operator may have `named` one.
    ///
    /// A node that keeps its whole history has an archive in any case, because that is where it
    /// puts the epochs that it has missed.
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

/// Starts the tasks that seal and fill the archive of a replica. They leave `disk_reserve_mib`
/// free.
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
