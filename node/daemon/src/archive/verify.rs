//! Verifies all files in each [`Folder`] of an archive.
//!
//! Progress is saved in a [`Bookmark`], so that an interrupted run can continue.

use super::folders::{Local, Progress, is_empty, lacks_opening, print, time_of};
use anyhow::ensure;
use blake3::Hasher;
use smt_archive::balances::Balances;
use smt_archive::listing::{INDEX, INDEX_FORMAT, Listing, checkpoint_name, segment_name};
use smt_archive::{ArchiveError, Flaw, Folder, Span, version0::has_old_body};
use smt_base::output::{chain, say};
use smt_base::version::{Format, FormatError, cached, optional};
use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// The interval at which progress is saved.
const SAVE_INTERVAL: Duration = Duration::from_secs(2);

const BOOKMARK: Format = Format::new("bookmark of a verification", 1);

/// An archive to verify.
#[derive(Debug)]
pub struct Verify {
    /// The archive.
    pub archive: Local,
    /// Whether to rename damaged files, so that they count as missing.
    pub set_aside: bool,
}

/// The progress of an earlier run that found no problem. For each shard, it holds the last verified
/// epoch and a hash of the [file metadata](file_fingerprint) of all
/// [volumes](smt_archive::span::VOLUME_EPOCHS) up to that epoch. The hash reveals whether any of
/// those files has changed since.
///
/// The bookmark is kept in the user's cache, because a file in the archive could be forged.
type Bookmark = BTreeMap<String, (u64, String)>;

struct Run {
    bookmark: Bookmark,
    /// Where the bookmark is saved, or `None` if no path could be determined.
    path: Option<PathBuf>,
    saved_at: Instant,
    set_aside: bool,
    problems: usize,
}

impl Verify {
    /// Prints a line for each folder and each problem, and fails if there is a problem.
    pub fn run(&self) -> anyhow::Result<()> {
        let all = self.archive.open()?.into_iter().rev().flatten();
        let ((missing, folders), path): ((Vec<_>, Vec<_>), _) =
            (all.partition(is_empty), self.bookmark_path());
        let earlier = path.as_ref().map(|path| cached(BOOKMARK.json(path))).transpose()?;
        let bookmark = earlier.flatten().unwrap_or_default();
        let mut run = Run {
            bookmark,
            path,
            saved_at: Instant::now(),
            set_aside: self.set_aside,
            problems: 0,
        };
        folders.iter().try_for_each(|folder| run.verify(folder))?;
        for folder in missing {
            if run.last_listed(&folder.path(INDEX))? > 0 {
                run.problems = run.problems.saturating_add(1);
                print(&format!("{folder} lacks all segments that its {INDEX} lists"))?;
            }
        }
        // Ignore an error, because most runs are too short to write a bookmark.
        drop(run.path.map(std::fs::remove_file));
        ensure!(
            run.problems == 0,
            "the archive has {} problem(s). Its node fetches missing files if a peer has them, \
             and so does `smt-node archive fetch`",
            run.problems
        );
        Ok(())
    }

    /// Each combination of archive and genesis hash has its own bookmark.
    fn bookmark_path(&self) -> Option<PathBuf> {
        let cache = std::env::var_os("XDG_CACHE_HOME")
            .map(PathBuf::from)
            .or_else(|| Some(std::env::home_dir()?.join(".cache")))?;
        let named = format!(
            "{} {:?}",
            self.archive.pinned.genesis_hash,
            self.archive.dir.canonicalize().ok()?
        );
        Some(
            cache
                .join("smt-node")
                .join(format!("archive-verify-{}.json", blake3::hash(named.as_bytes()))),
        )
    }
}

impl Run {
    /// Verifies one shard's segments and checkpoints, and looks for gaps.
    fn verify(&mut self, folder: &Folder) -> anyhow::Result<()> {
        let before = self.problems;
        // A running node writes a segment before it lists it, so scan after reading the index.
        let listed = self.last_listed(&folder.path(INDEX))?;
        folder.rescan()?;
        let listing = folder.listing();
        let extent = listing.extent();
        let progress = Progress::new("verifying", folder, extent.last);
        let (verified, mut fingerprints) = (self.last_verified(folder), Hasher::new());
        for span in listing.segments(Span { first: 1, ..extent }) {
            fingerprints.update(&file_fingerprint(folder, span));
            if span.last > verified || !span.is_volume() {
                self.report_problem(
                    folder,
                    &segment_name(span),
                    verify_segment(folder, span, &progress),
                )?;
                self.save_progress(folder, span, &fingerprints);
            }
        }
        drop(progress);
        for epoch in &listing.checkpoints {
            let loaded = match folder.cut(*epoch) {
                Err(_) if *epoch > extent.last => {
                    let flaw = Flaw::Malformed("it is newer than the last segment");
                    Err(ArchiveError::invalid(folder.path(&checkpoint_name(*epoch)).display())(
                        flaw,
                    ))
                }
                // The segment for this checkpoint is damaged or missing, which is reported
                // separately.
                Err(_) => Ok(()),
                // Loading a checkpoint verifies its balances against the header of its cut.
                Ok(_) => Balances::load(folder, *epoch).map(drop),
            };
            self.report_problem(folder, &checkpoint_name(*epoch), loaded)?;
        }
        let expected = Span { last: folder.extent().last.max(listed), ..extent };
        let gaps = expected.without(&listing.epochs()).into_iter().map(|gap| gap.to_string());
        // A pruned archive also needs its opening balances, the checkpoint just before its start.
        for missing in gaps
            .chain(lacks_opening(folder).then(|| checkpoint_name(extent.first.saturating_sub(1))))
        {
            self.problems = self.problems.saturating_add(1);
            print(&format!("{folder} lacks {missing}"))?;
        }
        if self.problems > before {
            return Ok(());
        }
        folder.check_anchored(extent.first)?;
        let (from, to, last) = (
            time_of(folder, extent.first),
            time_of(folder, extent.last),
            folder.cut(extent.last)?.header.digest(),
        );
        print(&format!(
            "{folder}: verified {extent}, from {from} to {to}; the last header is {last}"
        ))
    }

    /// Returns the last epoch that the index at `path` lists, or 0 if there is no index. An index
    /// that cannot be read counts as a problem.
    fn last_listed(&mut self, path: &Path) -> anyhow::Result<u64> {
        match optional(INDEX_FORMAT.json::<Listing>(path)).map(Option::unwrap_or_default) {
            Ok(index) => {
                let spans = index.volumes.iter().chain(&index.pieces);
                Ok(spans.map(|span| span.last).max().unwrap_or(0))
            }
            Err(FormatError::Version(error)) => Err(error.into()),
            Err(error) => {
                self.problems = self.problems.saturating_add(1);
                print(&format!("{}. Replace or delete it", chain(&error)))?;
                Ok(0)
            }
        }
    }

    fn report_problem(
        &mut self,
        folder: &Folder,
        name: &str,
        outcome: Result<(), ArchiveError>,
    ) -> anyhow::Result<()> {
        let Err(error) = outcome else { return Ok(()) };
        self.problems = self.problems.saturating_add(1);
        let remedy = match error {
            ArchiveError::Invalid { flaw: Flaw::Body(at), .. } if has_old_body(folder, at) => {
                return Err(folder.invalid()(Flaw::Unreleased).into());
            }
            ArchiveError::Invalid { flaw: Flaw::Restarted, .. } => "",
            ArchiveError::Invalid { .. } if self.set_aside => {
                folder.set_aside(name).map(|()| ". It is set aside")?
            }
            ArchiveError::Invalid { .. } => ". Add --set-aside, so that it counts as missing",
            _ => "",
        };
        print(&format!("{}{remedy}", chain(&error)))
    }

    /// Returns the last epoch that an interrupted run has verified, or 0 if there was no such run
    /// or the files have changed since.
    fn last_verified(&self, folder: &Folder) -> u64 {
        let Some((last, hash)) = self.bookmark.get(&folder.to_string()) else {
            return 0;
        };
        let (listing, mut fingerprints) = (folder.listing(), Hasher::new());
        for volume in
            listing.segments(Span { first: 1, last: *last }).filter(|span| span.is_volume())
        {
            fingerprints.update(&file_fingerprint(folder, volume));
        }
        if fingerprints.finalize().to_string() != *hash {
            return 0;
        }
        say(&format!("continuing an interrupted run after epoch {last} of {folder}"));
        *last
    }

    /// Records that all volumes up to the end of `span` are verified, unless a problem has been
    /// found.
    fn save_progress(&mut self, folder: &Folder, span: Span, fingerprints: &Hasher) {
        let Some(path) = self.path.as_ref().filter(|_| self.problems == 0 && span.is_volume())
        else {
            return;
        };
        self.bookmark.insert(folder.to_string(), (span.last, fingerprints.finalize().to_string()));
        if self.saved_at.elapsed() >= SAVE_INTERVAL {
            self.saved_at = Instant::now();
            // Ignore an error. Without the bookmark, an interrupted run merely starts over.
            drop(BOOKMARK.replace(path, &serde_json::to_vec(&self.bookmark).unwrap_or_default()));
        }
    }
}

/// Returns bytes that change whenever a segment's file is written or replaced. They include the
/// inode's change time, because users cannot set it back.
fn file_fingerprint(folder: &Folder, span: Span) -> Vec<u8> {
    let file = std::fs::metadata(folder.path(&segment_name(span))).ok();
    smt_types::codec::to_bytes(&(
        span,
        file.map(|file| (file.ino(), file.ctime(), file.ctime_nsec())),
    ))
}

/// Verifies the signatures and contents of the segment with the epochs `span`, and that its headers
/// form one chain with those of the adjacent segments.
fn verify_segment(folder: &Folder, span: Span, progress: &Progress) -> Result<(), ArchiveError> {
    let segment = match folder.segment(span) {
        // The node has merged this piece into a larger segment since the files were listed.
        Err(ArchiveError::File { source, .. }) if source.kind() == ErrorKind::NotFound => {
            folder.segment_of(span.first)?
        }
        opened => opened?,
    };
    progress.reach(span.first);
    segment.verify(folder.trust(), |decided| _ = progress.reach(decided.cut.epoch()))?;
    folder
        .check_neighbours(segment.preface())
        .map_err(ArchiveError::invalid(folder.path(&segment_name(span)).display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bookmark_keeps_version_1() {
        let changed = "a stored format has changed: add a version and a migration";
        let sample = r#"{"shard 0":[256,"07"]}"#;
        let read: Bookmark = serde_json::from_str(sample).expect(changed);
        assert_eq!(serde_json::to_string(&read).unwrap(), sample, "{changed}");
    }
}
