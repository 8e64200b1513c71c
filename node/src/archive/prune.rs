//! `smt-node archive prune`: deletes the oldest history from an archive.
//!
//! [`Balances`] are computed by applying that history to the genesis or to a checkpoint. So before
//! the command deletes any segments, it writes a checkpoint for the archive's new start.

use super::flags::Local;
use anyhow::bail;
use clap::Args;
use smt_archive::balances::Balances;
use smt_archive::span::VOLUME_EPOCHS;
use smt_archive::{ArchiveError, Folder, Span};
use smt_daemon::archive::folders::{Moment, Progress, explain, moment, print, time_of};

/// Delete the oldest files of an archive.
///
/// It first writes a checkpoint with the balances at the new beginning, so that statements and
/// exports still work. Only whole segments are deleted, so up to 255 older epochs stay. A running
/// node does not fetch the deleted epochs again.
#[derive(Debug, Args)]
pub(super) struct Prune {
    #[command(flatten)]
    archive: Local,
    /// Delete history from before this day in UTC, such as 2020-01-01, or before a time such as
    /// 2020-01-01T12:00:00+02:00
    #[arg(long, value_name = "DATE", value_parser = moment)]
    before: Moment,
    /// Delete the files. Without this flag, the command only prints what it would delete
    #[arg(long)]
    yes: bool,
}

impl Prune {
    pub(super) fn run(&self) -> anyhow::Result<()> {
        for folder in self.archive.chosen().folders()? {
            let report = self.prune(&folder)?;
            print(&format!("{folder}: {report}"))?;
        }
        Ok(())
    }

    /// Deletes the segments of one shard that lie entirely before `--before`, and returns a message
    /// for the user. Without `--yes`, it only describes what it would delete.
    fn prune(&self, folder: &Folder) -> anyhow::Result<String> {
        let (listing, extent) = (folder.listing(), folder.listing().extent());
        // If the network ended before that time, keep only its last epoch. It needs no checkpoint
        // of balances.
        if let Some(last) = folder.trust().last.filter(|it| it.time_us < self.before.begins_us) {
            let what = "all but its last epoch, so that its receipts cannot be exchanged";
            return Ok(match self.yes {
                true => format!("deleted {} file(s) with {what}", folder.keep_from(last.epoch.0)?),
                false => format!("add --yes to delete {what}"),
            });
        }
        let last_old = match folder.epoch_before(self.before.begins_us) {
            // The time falls into a gap, so only the epochs before that gap are known to be older.
            Err(ArchiveError::Missing(gap)) => gap.first.saturating_sub(1),
            found => found.map_err(|error| explain(folder, error))?,
        };
        // Never delete the newest segment, because its signed header is needed to verify the
        // checkpoint. Also include any files before the archive's current start, which an
        // interrupted run may have left behind.
        let start =
            Span::volume_of(last_old.saturating_add(1).min(extent.last)).first.max(extent.first);
        let oldest =
            listing.epochs().first().map_or(extent.first, |run| extent.first.min(*run.start()));
        let old = Span { first: oldest, last: start.saturating_sub(1) };
        if old.count() == 0 {
            return Ok(format!(
                "nothing to delete, because no whole segment of {VOLUME_EPOCHS} epochs is that old"
            ));
        }
        // The balances are replayed from `base`: the epoch after the last usable checkpoint, or 1.
        let base = listing
            .checkpoints
            .range(..=old.last)
            .next_back()
            .map_or(1, |epoch| epoch.saturating_add(1));
        if let Err(gap) = folder.require(Span { first: base, ..old }) {
            // The archive has a gap, so the balances at the requested start cannot be computed.
            // Suggest the earliest start that would work, which is the first segment boundary after
            // the next checkpoint.
            let later = listing
                .checkpoints
                .range(old.last..)
                .next()
                .map(|epoch| Span::volume_of(*epoch).last.saturating_add(1));
            let advice = match later.filter(|start| *start <= extent.last) {
                Some(start) => {
                    format!("The earliest time that works is --before {}", time_of(folder, start))
                }
                None => "Its node writes new balances after a gap, so try again in some minutes"
                    .to_owned(),
            };
            bail!("{folder}: the balances at that time are unknown, because {gap}. {advice}");
        }
        let what = format!("{old}, so that the archive begins at {}", time_of(folder, start));
        if !self.yes {
            return Ok(format!("add --yes to delete {what}"));
        }
        let progress = Progress::new("replaying the balances of", folder, old.last);
        let balances = Balances::at(folder, old.last, &|epoch| progress.reach(epoch));
        balances.map_err(|error| explain(folder, error))?.save(folder)?;
        Ok(format!("deleted {} file(s) with {what}", folder.keep_from(start)?))
    }
}
