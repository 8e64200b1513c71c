//! The background tasks that keep a node's archive complete.
//!
//! The archive's [segments](smt_archive::segment::Segment) let the node answer queries about epochs
//! that its RocksDB store no longer has. To *seal* an epoch is to copy it from the store into a
//! segment.
//!
//! The tasks keep no list of pending work. On every pass they compare the files with the store to
//! find what is left to do, so they recover from a crash, or from an operator's changes to the
//! files.

pub(crate) mod ancestors;
mod fill;
mod ids;
mod index;
mod seal;

use crate::handle::ReplicaHandle;
use crate::peers::PeerBook;
use smt_archive::web::Mirror;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tokio::task::JoinHandle;

pub use seal::{first_needed, overdue_epochs, seal_all, seal_the_rest};

/// The archive within a state directory, for a node whose operator has named none.
pub const DEFAULT_DIR: &str = "archive";

/// Where a node keeps its archive, and how it fills it.
#[derive(Clone, Debug)]
pub struct ArchiveSettings {
    /// The archive's directory.
    pub dir: PathBuf,
    /// Whether epochs are sealed within seconds. If this is not set, they are sealed much later,
    /// but still before the store prunes their headers.
    pub is_prompt: bool,
    /// Web servers with a copy of the archive, which are a source of missing epochs besides peers.
    pub mirrors: Vec<Mirror>,
}

impl ArchiveSettings {
    /// Chooses the archive settings for a node with the state directory `state`. `named` is the
    /// archive directory that the operator has configured, if any.
    ///
    /// A node that keeps its whole history (`keeps_all`) always has an archive, by default in
    /// `state/archive`, because that is where it puts the epochs that it has missed and fetches
    /// later. Any other node has no archive (`None`) unless the operator names a directory.
    #[must_use]
    pub fn choose(
        named: Option<PathBuf>,
        state: &Path,
        keeps_all: bool,
        mirrors: Vec<Mirror>,
    ) -> Option<ArchiveSettings> {
        let is_prompt = named.is_some();
        named.or_else(|| keeps_all.then(|| state.join(DEFAULT_DIR))).map(|dir| ArchiveSettings {
            dir,
            is_prompt,
            mirrors,
        })
    }
}

/// Starts the tasks that seal and index epochs, and fetch missing ones. Without `settings`, the
/// node keeps no archive, and only indexes what it has from before a restart. `disk_reserve_mib` is
/// the disk space that must stay free, and fetching pauses well before it would use that space.
pub(crate) fn spawn(
    handle: &Arc<ReplicaHandle>,
    peer_book: &Arc<PeerBook>,
    settings: Option<ArchiveSettings>,
    disk_reserve_mib: u32,
) -> Vec<JoinHandle<()>> {
    let mut tasks = Vec::new();
    if handle.lineage.earlier().next().is_some() {
        tasks.push(tokio::spawn(index::run_for_ancestors(handle.clone())));
    }
    let Some((settings, folder)) = settings.zip(handle.past.folder.clone()) else { return tasks };
    tasks.push(tokio::spawn(seal::Sealer::new(handle.clone(), folder, settings.is_prompt).run()));
    for past in handle.lineage.earlier().chain([&handle.past]) {
        let Some(folder) = past.folder.clone() else { continue };
        let mirrors = settings.mirrors.iter().map(|mirror| mirror.within(past.subfolder.clone()));
        let filler = fill::Filler {
            handle: handle.clone(),
            peer_book: peer_book.clone(),
            past: past.clone(),
            folder,
            mirrors: mirrors.collect(),
            disk_reserve_mib,
        };
        tasks.push(tokio::spawn(filler.run()));
    }
    tasks
}
