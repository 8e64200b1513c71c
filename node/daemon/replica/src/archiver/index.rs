//! Maintains the index by which queries find an account, payment or operation in the archive.
//!
//! Each row of the index records that a [`Tag`](lineage::Tag) occurs in an epoch, and [`Indexed`]
//! lists the epochs that are fully indexed.
//!
//! A [`Segment`] is indexed only once it is known to end on this node's own chain of headers. Valid
//! signatures do not prove that, because a test network may have started over from the same
//! genesis, and retired keys may have leaked.
//!
//! The index is in the store instead of the archive, so the archive's files are the same on all
//! nodes. A new store therefore has to read the whole archive once.

use crate::handle::ReplicaHandle;
use crate::lineage;
use crate::past::{ARCHIVED, Indexed, Past};
use smt_archive::listing::segment_name;
use smt_archive::span::union;
use smt_archive::{ArchiveError, Flaw, Folder, Segment, Span};
use smt_base::output::chain;
use smt_consensus::Write;
use smt_store::disk::Disk;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tracing::error;

const ROWS_AT_ONCE: usize = 1 << 18;

const PAUSE: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(60);

pub(super) async fn run_for_ancestors(handle: Arc<ReplicaHandle>) {
    loop {
        let (own, began) = (handle.clone(), Instant::now());
        let pass = tokio::task::spawn_blocking(move || {
            for past in own.lineage.earlier().filter(|_| own.status().paused.is_none()) {
                let Some(folder) = &past.folder else { continue };
                // Rescan, because other processes fetch and prune these files, as do the nodes of
                // the other shards into which the old shard was split.
                if advance(&own, past, folder)? || folder.rescan()? {
                    return Ok(true);
                }
            }
            own.lineage.set_indexing(false);
            super::ancestors::derive_start_accounts(&own).map(|()| false)
        });
        let has_more = match pass.await {
            Ok(Ok(has_more)) => has_more,
            Ok(Err(ArchiveError::Interrupted)) | Err(_) => return,
            Ok(Err(error)) => {
                error!("cannot index the history from before the restart: {}", chain(&error));
                false
            }
        };
        handle.lineage.set_indexing(has_more);
        if !has_more {
            // Listing many years of files takes a second, so spend little of the time on that.
            tokio::time::sleep(began.elapsed().saturating_mul(100).clamp(PAUSE, PAUSE_MAX)).await;
        }
    }
}

/// Indexes the newest segment that has no rows yet, or else deletes the rows of pruned segments.
/// Returns `true` if it worked on a segment, in which case the caller should call it again at once.
pub(super) fn advance(
    handle: &ReplicaHandle,
    past: &Past,
    folder: &Folder,
) -> Result<bool, ArchiveError> {
    let listing = folder.listing();
    let Indexed { runs, oldest } = past.indexed();
    let runs = union(runs);
    let (files, stored) = (listing.epochs(), past.in_store());
    let unindexed = files.iter().flat_map(|run| Span::from(run).without(&runs));
    // A run of archived epochs can be indexed only if this node knows the header of its last epoch.
    // The node lacks that header if the run ends after the store's newest epoch, or at an epoch
    // that the store has skipped. So also try the parts of the run that overlap with the store's
    // epochs.
    let candidates =
        Vec::from_iter(unindexed.flat_map(|run| run.among(&stored).into_iter().chain([run])));
    if let Some(unindexed) = candidates.into_iter().rfind(|run| past.digest_of(run.last).is_some())
    {
        let index = |segment: &Segment| {
            index(handle, past, folder, segment, unindexed.within(segment.preface().span))
        };
        match past.in_segment(unindexed.last, index) {
            Ok(span) => {
                let runs = (&runs | &union([span])).iter().map(Span::from).collect();
                commit(handle, [Indexed { runs, oldest: oldest.min(span.first) }.write(past)])?;
            }
            // The folder's list of files has changed, so the segment was set aside as damaged or an
            // operator deleted it. That is not an error: the next call works with the new list.
            Err(ArchiveError::Invalid { .. } | ArchiveError::Missing(_))
                if *folder.listing() != *listing => {}
            Err(error) => return Err(error),
        }
        return Ok(true);
    }
    // `listing.start` is the first epoch that pruning keeps. Rows also stay for any older files
    // that still exist.
    let kept = Span {
        first: listing.epochs().first().map_or(0, |run| listing.start.min(*run.start())),
        last: u64::MAX,
    };
    if oldest < kept.first {
        // Shrink the indexed runs first, and raise `oldest` last. If the node stops in between,
        // `oldest` shows that rows remain to be deleted.
        let shrunk = Indexed { runs: kept.among(&runs), oldest };
        let disk = Disk::new(handle.store().clone());
        let keys = ARCHIVED.scan(&disk).keys().take_while(|_| handle.is_running());
        let pruned = Span { first: 1, last: kept.first.saturating_sub(1) }.shifted(past.offset);
        let old = keys.filter(|(_, running)| pruned.epochs().contains(running));
        commit(
            handle,
            std::iter::once(shrunk.write(past)).chain(old.map(|key| ARCHIVED.delete(key))),
        )?;
        commit(handle, [Indexed { oldest: kept.first, ..shrunk }.write(past)])?;
    }
    Ok(false)
}

/// Verifies the epochs of `span` in a segment, writes their index rows, and returns `span`. The
/// segment is not trusted, because it could have been copied into the folder from anywhere.
fn index(
    handle: &ReplicaHandle,
    past: &Past,
    folder: &Folder,
    segment: &Segment,
    span: Span,
) -> Result<Span, ArchiveError> {
    let last = segment.preface().cut(span.last).map(|cut| cut.header.digest());
    if past.digest_of(span.last) != last {
        let path = folder.path(&segment_name(segment.preface().span));
        return Err(ArchiveError::invalid(path.display())(Flaw::OtherChain(span.last)));
    }
    let mut rows = Vec::new();
    for epoch in span.epochs() {
        let tags = lineage::tags(&segment.read(epoch)?, folder.trust().fee, handle.node().shard);
        rows.extend(tags.into_iter().map(|tag| (tag, epoch.saturating_add(past.offset))));
        if rows.len() >= ROWS_AT_ONCE || epoch == span.last {
            // The store writes sorted keys much faster.
            rows.sort_unstable();
            rows.dedup();
            commit(handle, rows.drain(..).map(|key| ARCHIVED.put(key, &())))?;
        }
    }
    Ok(span)
}

pub(super) fn commit(
    handle: &ReplicaHandle,
    writes: impl IntoIterator<Item = Write>,
) -> Result<(), ArchiveError> {
    match handle.store().commit_in_parts(&mut writes.into_iter(), &|| handle.is_running()) {
        Ok(true) => Ok(()),
        Ok(false) => Err(ArchiveError::Interrupted),
        Err(error) => Err(ArchiveError::file(handle.store().dir())(std::io::Error::other(error))),
    }
}
