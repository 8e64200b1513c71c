//! Recovers payments from an archive for a restart of the network, after the stores that had them
//! are lost.

use super::folders::{Pinned, Progress, explain, folders_of, shards};
use anyhow::ensure;
use smt_archive::folder::GENESIS;
use smt_archive::{ArchiveError, Folder, Span};
use smt_genesis::restart::Remains;
use smt_restart::{Choices, Evidence};
use std::path::Path;

/// Returns whether `dir` has a genesis, at its top or in the subfolder of a restarted network.
pub fn is_archive(dir: &Path) -> bool {
    let inner = std::fs::read_dir(dir).into_iter().flatten().flatten().map(|entry| entry.path());
    inner.chain([dir.to_owned()]).any(|dir| dir.join(GENESIS).exists())
}

/// Adds to `remains` the payments that the archive in `dir` has beyond each shard's base state.
/// Fails if the archive is empty, damaged or of another network.
pub fn add_lost_payments(
    dir: &Path,
    remains: &mut Remains,
    choices: &Choices,
) -> anyhow::Result<()> {
    let network = Pinned { genesis_hash: remains.genesis_hash }.open(dir)?;
    let mut has_segments = false;
    for folder in folders_of(&network, dir, &shards(&network.genesis, None)?)? {
        let (shard, last) = (folder.trust().shard(), folder.listing().extent().last);
        has_segments |= last > 0;
        let Some(exported) = remains.base_epoch(shard, choices) else { continue };
        let runs =
            Span { first: exported.0.saturating_add(1), last }.among(&folder.listing().epochs());
        let progress = Progress::new("reading the archive of", &folder, last);
        for epoch in runs.into_iter().flat_map(Span::epochs) {
            remains.receipts.push(payments_of(&folder, epoch).map_err(|it| explain(&folder, it))?);
            progress.reach(epoch);
        }
    }
    ensure!(has_segments, "{} has a genesis, but is no archive with segments", dir.display());
    Ok(())
}

fn payments_of(folder: &Folder, epoch: u64) -> Result<Evidence, ArchiveError> {
    let segment = folder.segment_of(epoch)?;
    let decided = segment.read(epoch)?;
    decided.check_payers(folder.trust()).map_err(folder.invalid())?;
    let hand_overs = &segment.preface().hand_overs;
    Ok(Evidence::of_verified_cut(decided.cut.header, hand_overs, decided.body.payments))
}
