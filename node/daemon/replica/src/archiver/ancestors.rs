//! Opens the archived history of the network's [ancestors](smt_types::genesis::Ancestor).
//!
//! The old nodes could not archive their shard's [last epoch](smt_types::genesis::LastHeader),
//! because the restart itself creates it. So a new node adds that epoch from the files beside its
//! genesis, or else fetches it like any missing epoch.

use crate::handle::ReplicaHandle;
use crate::past::Past;
use smt_archive::balances::Balances;
use smt_archive::body::{Decided, Expected};
use smt_archive::frame::Frame;
use smt_archive::listing::segment_name;
use smt_archive::preface::Summary;
use smt_archive::{ArchiveError, ArchivedNetwork, Cut, Folder, Preface, Span};
use smt_genesis::restart::{PREDECESSOR_FILE, last_epoch_path, read_last_epoch};
use smt_store::Store;
use smt_types::{Bounded, ShardAddress};
use std::io;
use std::path::Path;
use std::sync::Arc;

/// Opens the past of `shard` in each ancestor of `network`, newest first. An item is `None` if the
/// node does not have that ancestor's genesis.
///
/// `own` is the node's archive, and `default` the one in its state directory. `smt-node restart`
/// leaves the old epochs in `default`, even if the node is going to keep no archive, or a new one.
pub(crate) fn open(
    network: &ArchivedNetwork,
    shard: ShardAddress,
    store: &Arc<Store>,
    [default, own]: [&Path; 2],
    genesis_dir: &Path,
) -> Result<Vec<Option<Past>>, ArchiveError> {
    let mut pasts = Vec::new();
    for (old, subfolder) in network.ancestors() {
        let mut found = None;
        for root in [default, own] {
            let read = ArchivedNetwork::read_ancestor(old, &root.join(&subfolder))?;
            found = read.map(|network| (network, root)).or(found);
        }
        let (is_predecessor, path) = (pasts.is_empty(), genesis_dir.join(PREDECESSOR_FILE));
        if found.is_none()
            && is_predecessor
            && let Ok(file) = std::fs::read(&path)
        {
            let network = ArchivedNetwork::of_ancestor(old, &file);
            found = Some((network.map_err(ArchiveError::invalid(path.display()))?, own));
        }
        let open =
            |(network, root): (_, &Path)| Past::open(store.clone(), &network, shard, Some(root));
        let past = found.map(open).transpose()?;
        if let Some(folder) = past.as_ref().and_then(|past| past.folder.as_ref()) {
            folder.set_lost_aside()?;
            let path = genesis_dir.join(last_epoch_path(folder.trust().shard()));
            if is_predecessor && path.exists() && folder.cut(folder.extent().last).is_err() {
                add_last_epoch(folder, &path)?;
            }
        }
        pasts.push(past);
    }
    Ok(pasts)
}

/// Gives each restarted network's folder the accounts with which it begins, if it lacks them. They
/// are computed from the predecessor's last epoch, so a follower needs no file with the start
/// state.
pub(super) fn derive_start_accounts(handle: &ReplicaHandle) -> Result<(), ArchiveError> {
    let pasts = [&handle.past].into_iter().chain(handle.lineage.earlier());
    let folders = Vec::from_iter(pasts.filter_map(|past| past.folder.as_deref()));
    for [new, old] in folders.array_windows().rev() {
        let Some(start) = new.cut(0).ok().filter(|_| !new.listing().checkpoints.contains(&0))
        else {
            continue;
        };
        // The replay fails at once if epochs or balances are missing.
        let Ok(last) = Balances::at(old, old.extent().last, &|_| handle.is_running()) else {
            continue;
        };
        let own =
            last.accounts().clone().into_iter().filter(|it| start.header.shard.contains(&it.0));
        Balances::new(start.clone(), own).map_err(new.invalid())?.save(new)?;
    }
    Ok(())
}

/// Verifies the last epoch in the file at `path`, and adds it to `folder` as a segment.
fn add_last_epoch(folder: &Folder, path: &Path) -> Result<(), ArchiveError> {
    let last = read_last_epoch(path).map_err(io::Error::other).map_err(ArchiveError::file(path))?;
    let (epoch, (header, parts)) = (last.header.epoch.0, last.before);
    let cut = Cut { header: last.header, parts: last.parts };
    let preface = Preface {
        span: Span { first: epoch, last: epoch },
        before: Cut { header, parts },
        history: last.history,
        summaries: Bounded::truncated(vec![Summary { cut, transactions: last.transactions }]),
        signatures: Bounded::default(),
        hand_overs: Bounded::default(),
    };
    // After a fork, the archive may have the side that was abandoned.
    let base = preface.before.epoch();
    if folder.cut(base).is_ok_and(|cut| cut != preface.before)
        && let Some(span) = folder.listing().segment_of(base)
    {
        folder.set_aside(&segment_name(span))?;
    }
    let (origin, frame) =
        (path.display().to_string(), |_: &Expected<'_>| Ok(Frame::pack(&last.body)));
    folder.add(&preface, &origin, &|_| true, frame, Decided::check_payers)
}
