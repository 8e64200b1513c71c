//! Writes the rows by which queries search the archive, and deletes those of pruned segments.
//!
//! A segment is indexed only once it is known to end on this node's own chain of headers. Valid
//! signatures do not prove that: a test network may have begun again from the same genesis, and
//! retired keys may have leaked.

use crate::handle::ReplicaHandle;
use crate::past::{self, Indexed};
use smt_archive::listing::segment_name;
use smt_archive::span::union;
use smt_archive::{ArchiveError, Flaw, Folder, Segment, Span};
use smt_consensus::{Column, Write, stored};
use smt_store::disk::Disk;

/// The rows that are sorted and written together.
const ROWS_AT_ONCE: usize = 1 << 18;

/// Indexes the newest segment that has no rows yet, or deletes the rows of pruned ones. Returns
/// whether there was anything to do.
pub(super) fn advance(handle: &ReplicaHandle, folder: &Folder) -> Result<bool, ArchiveError> {
    let (past, listing) = (&handle.past, folder.listing());
    let Indexed { runs, oldest } = past.indexed();
    let runs = union(runs);
    let (files, stored) = (listing.epochs(), past.in_store());
    let unindexed = files.iter().flat_map(|run| Span::from(run).without(&runs));
    // The files may be ahead of the store, or end in a gap. Then only the part that the store has
    // too can be compared with it.
    let candidates =
        Vec::from_iter(unindexed.flat_map(|run| run.among(&stored).into_iter().chain([run])));
    if let Some(unindexed) = candidates.into_iter().rfind(|run| past.digest_of(run.last).is_some())
    {
        let index = |segment: &Segment| {
            index(handle, folder, segment, unindexed.within(segment.head().span))
        };
        match past.in_segment(unindexed.last, index) {
            Ok(span) => {
                let runs = (&runs | &union([span])).iter().map(Span::from).collect();
                commit(handle, [Indexed { runs, oldest: oldest.min(span.first) }.write()])?;
            }
            // The file has been set aside, or an operator has deleted it.
            Err(ArchiveError::Invalid { .. } | ArchiveError::Missing(_))
                if *folder.listing() != *listing => {}
            Err(error) => return Err(error),
        }
        return Ok(true);
    }
    let kept = Span {
        first: listing.epochs().first().map_or(0, |run| listing.start.min(*run.start())),
        last: u64::MAX,
    };
    if oldest < kept.first {
        // The runs shrink first. If the node stops in between, `oldest` still says that rows are
        // left.
        let shrunk = Indexed { runs: kept.among(&runs), oldest };
        let disk = Disk::new(handle.store().clone());
        let rows =
            stored::rows(&disk, Column::Archived, &[], &[0]).take_while(|_| handle.is_running());
        let old = rows.filter(|(key, _)| stored::number_of(key) < Some(kept.first));
        commit(
            handle,
            std::iter::once(shrunk.write())
                .chain(old.map(|(key, _)| stored::delete(Column::Archived, key))),
        )?;
        commit(handle, [Indexed { oldest: kept.first, ..shrunk }.write()])?;
    }
    Ok(false)
}

/// Verifies the epochs of `span` in a segment, which anybody may have copied into the folder, and
/// writes their rows.
fn index(
    handle: &ReplicaHandle,
    folder: &Folder,
    segment: &Segment,
    span: Span,
) -> Result<Span, ArchiveError> {
    let last = segment.head().cut(span.last).map(|cut| cut.header.digest());
    if handle.past.digest_of(span.last) != last {
        let path = folder.path(&segment_name(segment.head().span));
        return Err(ArchiveError::invalid(path.display())(Flaw::OtherChain(span.last)));
    }
    let mut rows = Vec::new();
    for epoch in span.epochs() {
        rows.extend(
            past::tags(&segment.read(epoch)?, folder.trust()).into_iter().map(|tag| (tag, epoch)),
        );
        if rows.len() >= ROWS_AT_ONCE || epoch == span.last {
            // The store takes sorted keys much faster.
            rows.sort_unstable();
            rows.dedup();
            commit(
                handle,
                rows.drain(..).map(|(tag, epoch)| {
                    stored::put(Column::Archived, past::index_key(tag, epoch), &())
                }),
            )?;
        }
    }
    Ok(span)
}

fn commit(
    handle: &ReplicaHandle,
    writes: impl IntoIterator<Item = Write>,
) -> Result<(), ArchiveError> {
    match handle.store().commit_in_parts(&mut writes.into_iter(), &|| handle.is_running()) {
        Ok(true) => Ok(()),
        Ok(false) => Err(ArchiveError::Interrupted),
        Err(error) => Err(ArchiveError::file(handle.store().dir())(std::io::Error::other(error))),
    }
}
