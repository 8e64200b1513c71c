//! Copies the files that a local [`Folder`] lacks from a [`Mirror`], and
//! verifies each file.

use super::folders::{Pinned, Progress, folders_of, print, shards, time_of};
use anyhow::{Context as _, bail, ensure};
use smt_archive::listing::{Listing, START};
use smt_archive::network::subfolder_of;
use smt_archive::span::union;
use smt_archive::web::Mirror;
use smt_archive::{ArchiveError, ArchivedNetwork, Folder, Span};
use smt_base::output::{chain, say};
use smt_types::Genesis;
use std::io::ErrorKind;
use std::path::PathBuf;

/// The number of failed files after which copying stops, because the rest would most likely fail
/// too.
const FAILURES_MAX: usize = 20;

/// The maximum number of passes over the list of files. A listed file can disappear during a pass,
/// because the publishing node merges small segments into larger ones.
const PASSES: usize = 3;

/// A published archive to copy.
#[derive(Debug)]
pub struct Fetch {
    /// The published archive.
    pub mirror: Mirror,
    /// The directory to copy to.
    pub dir: PathBuf,
    /// The network.
    pub pinned: Pinned,
    /// The only shard to work on, as the user has written it.
    pub shard: Option<String>,
}

impl Fetch {
    /// Copies the missing files and prints a line for each folder. Fails if a gap remains.
    pub fn run(&self) -> anyhow::Result<()> {
        let networks = self.networks()?;
        let wanted = networks.first().map(|newest| shards(&newest.genesis, self.shard.as_deref()));
        let wanted = wanted.transpose()?.unwrap_or_default();
        let (mut copied, mut failed, mut has_gaps) = (0usize, 0usize, false);
        for network in networks.iter().rev() {
            let mirror = self.mirror.within(network.subfolder());
            for folder in folders_of(network, &self.dir, &wanted)? {
                let Some(listing) = mirror.listing(folder.trust().shard())? else { continue };
                let failures = Fetch::copy_shard(&mirror, &folder, listing)?;
                has_gaps |= folder.require(folder.extent()).is_err();
                failures.iter().for_each(|failure| say(&chain(failure)));
                (copied, failed) =
                    (copied.saturating_add(1), failed.saturating_add(failures.len()));
            }
        }
        ensure!(copied > 0, "{} publishes no index.json for any of these shards", self.mirror);
        if failed > 0 {
            bail!(
                "{failed} file(s) were not copied, and the others are kept. Repeat the command, \
                 or use another archive"
            );
        }
        ensure!(
            !has_gaps,
            "{} does not have the missing epochs, so fetch them from another archive",
            self.mirror
        );
        Ok(())
    }

    /// Downloads and verifies the genesis of the pinned network, and of those of its ancestors that
    /// the mirror has. The newest comes first.
    fn networks(&self) -> anyhow::Result<Vec<ArchivedNetwork>> {
        // Some web servers answer a request for a missing file with another error than 404.
        let file = match self.mirror.within(subfolder_of(self.pinned.genesis_hash)).genesis() {
            Ok(Some(file)) if Genesis::read(&file).is_ok() => file,
            _ => self
                .mirror
                .genesis()?
                .with_context(|| format!("{} has no genesis.bin", self.mirror))?,
        };
        let newest = self.pinned.check(&file, &self.mirror)?;
        let mut all = vec![newest.clone()];
        for (old, subfolder) in newest.ancestors() {
            let Some(file) = self.mirror.within(subfolder).genesis()? else {
                say(&format!("note: {} lacks the earlier network {}", self.mirror, old.network));
                continue;
            };
            let network = ArchivedNetwork::of_ancestor(old, &file);
            all.push(network.map_err(ArchiveError::invalid(&self.mirror))?);
        }
        Ok(all)
    }

    /// Copies the missing files of one shard, and prints a summary. `listing` is the mirror's list
    /// of files. Returns an error for each file that could not be copied.
    fn copy_shard(
        mirror: &Mirror,
        folder: &Folder,
        mut listing: Listing,
    ) -> anyhow::Result<Vec<ArchiveError>> {
        folder.sweep()?;
        folder.set_lost_aside()?;
        // The copy counts as new if it has no epoch from before the mirror's start.
        let is_new =
            folder.listing().epochs().first().is_none_or(|run| *run.start() >= listing.start);
        let (shard, mut copied) = (folder.trust().shard(), 0);
        let mut failures = Fetch::copy_files(mirror, folder, &listing, &mut copied)?;
        let is_gone = |failure: &ArchiveError| {
            matches!(
                failure,
                ArchiveError::Fetch { source, .. } if source.kind() == ErrorKind::NotFound
            )
        };
        for _ in 1..PASSES {
            if failures.iter().any(is_gone) {
                listing = mirror.listing(shard)?.unwrap_or(listing);
                failures = Fetch::copy_files(mirror, folder, &listing, &mut copied)?;
            }
        }
        // If the published archive is pruned, a new copy should start at the same epoch. But the
        // web server could lie about that epoch. So adopt it only if we have verified the segment
        // that contains it and the checkpoint just before it.
        let (own, start) = (folder.listing(), listing.start);
        if is_new
            && own.start < start
            && own.segment_of(start).is_some()
            && own.checkpoints.contains(&start.saturating_sub(1))
        {
            // Record the new start in the file `START`, so that earlier epochs do not count as a
            // gap.
            folder.keep_from(start)?;
            say(&format!(
                "note: {} is pruned. To add older epochs from another archive, delete {}",
                mirror,
                folder.path(START).display()
            ));
        }
        // Write the folder's `index.json`, so that the copy can serve as a mirror too.
        folder.publish()?;
        let extent = folder.listing().extent();
        let gaps: String = folder
            .extent()
            .without(&folder.listing().epochs())
            .iter()
            .map(|gap| format!("; it still lacks {gap}"))
            .collect();
        print(&format!(
            "{folder}: copied {copied} file(s); the archive reaches epoch {} ({}){gaps}",
            extent.last,
            time_of(folder, extent.last)
        ))?;
        Ok(failures)
    }

    /// Makes one pass over the published `listing`, and copies the segments and checkpoints that
    /// `folder` lacks. Returns the failures of single files, but fails at once on a local file
    /// error.
    fn copy_files(
        mirror: &Mirror,
        folder: &Folder,
        listing: &Listing,
        copied: &mut usize,
    ) -> anyhow::Result<Vec<ArchiveError>> {
        let (own, mut failures) = (folder.listing(), Vec::new());
        let (volumes, epochs) = (union(own.volumes.iter().copied()), own.epochs());
        let wanted = Span { last: listing.extent().last, ..own.extent() };
        let progress = Progress::new("copying", folder, wanted.last);
        let should_continue = |epoch| progress.reach(epoch);
        // Copy a whole volume's file even if we have all its epochs in shorter segments.
        let is_lacking = |span: &Span| {
            !span.without(if span.is_volume() { &volumes } else { &epochs }).is_empty()
        };
        let segments = listing.segments(wanted).filter(is_lacking).map(|span| {
            progress.reach(span.first);
            mirror.copy_segment(folder, span, &should_continue, |_| Ok(())).map(drop)
        });
        let checkpoints = listing
            .checkpoints
            .range(wanted.first.saturating_sub(1)..)
            .filter(|epoch| !own.checkpoints.contains(epoch));
        for outcome in
            segments.chain(checkpoints.map(|epoch| mirror.copy_checkpoint(folder, *epoch)))
        {
            match outcome {
                Ok(()) => *copied = copied.saturating_add(1),
                Err(local @ ArchiveError::File { .. }) => return Err(local.into()),
                Err(failure) if failures.len() < FAILURES_MAX => failures.push(failure),
                Err(_) => break,
            }
        }
        Ok(failures)
    }
}
