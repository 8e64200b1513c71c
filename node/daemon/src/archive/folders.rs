//! Opens the folders of an archive, and finds the epochs of a range of dates in them.
//!
//! For each network, an archive has the genesis and one [`Folder`] per shard.

use anyhow::{Context as _, bail, ensure};
use jiff::Timestamp;
use smt_archive::folder::GENESIS;
use smt_archive::network::subfolder_of;
use smt_archive::rows::time_text;
use smt_archive::{ArchiveError, ArchivedNetwork, Flaw, Folder, Span};
use smt_base::output::{self, say};
use smt_genesis::restart::version0;
use smt_types::genesis::MAX_GENESIS_BYTES;
use smt_types::{Canonical as _, DecodeError, Digest, Genesis, ShardAddress};
use std::cell::Cell;
use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// The genesis hash, which is the only thing that the work on an archive trusts.
#[derive(Debug)]
pub struct Pinned {
    /// The hash.
    pub genesis_hash: Digest,
}

impl Pinned {
    /// Verifies that the bytes of a genesis file have the pinned hash. `origin` names their source
    /// in errors.
    pub fn check(
        &self,
        bytes: &[u8],
        origin: &dyn std::fmt::Display,
    ) -> anyhow::Result<ArchivedNetwork> {
        let invalid = || {
            format!(
                "the genesis in {origin} is damaged; replace it with a copy from any node or \
                 archive"
            )
        };
        let genesis = match Genesis::from_bytes(bytes, MAX_GENESIS_BYTES) {
            Err(DecodeError::Newer(newer)) => bail!("cannot read the genesis in {origin}: {newer}"),
            Err(_) if version0::restarted_genesis(bytes).is_some() => {
                bail!("{origin} {}", version0::REFUSAL)
            }
            other => other.with_context(invalid)?,
        };
        let network = ArchivedNetwork::new(genesis).with_context(invalid)?;
        ensure!(
            network.hash == self.genesis_hash,
            "{origin} belongs to the network with genesis {}, not to {}",
            network.hash,
            self.genesis_hash
        );
        Ok(network)
    }

    /// Verifies the genesis of the archive in `dir`.
    pub fn open(&self, dir: &Path) -> anyhow::Result<ArchivedNetwork> {
        smt_archive::version0::refuse(dir)?;
        let restarted = dir.join(subfolder_of(self.genesis_hash)).join(GENESIS);
        let path = if restarted.exists() { restarted } else { dir.join(GENESIS) };
        let bytes = std::fs::read(&path).with_context(|| {
            format!(
                "{} is no archive of this network: cannot read {}",
                dir.display(),
                path.display()
            )
        })?;
        self.check(&bytes, &dir.display())
    }
}

/// Parses `word`, the value of `--shard`. Returns all shards if the flag is absent.
pub(crate) fn shards(genesis: &Genesis, word: Option<&str>) -> anyhow::Result<Vec<ShardAddress>> {
    let Some(word) = word else { return Ok(ShardAddress::all(genesis.level).collect()) };
    let shard = smt_api::convert::shard(&word.to_owned().into(), genesis.level);
    Ok(vec![shard.map_err(|error| anyhow::anyhow!("--shard {word}: {}", error.message))?])
}

/// Opens the folders of `network` that contain the sorted `shards`. They may be empty.
pub(crate) fn folders_of(
    network: &ArchivedNetwork,
    dir: &Path,
    shards: &[ShardAddress],
) -> anyhow::Result<Vec<Folder>> {
    let mut own = Vec::from_iter(shards.iter().filter_map(|it| it.prefix(network.genesis.level)));
    own.dedup();
    let open = |shard| {
        let folder = network.folder(dir, shard)?;
        // Open the newest segment to learn the shard's committees. Ignore an error, because the
        // code that needs the segment reports it.
        drop(folder.segment_of(folder.listing().extent().last));
        Ok(folder)
    };
    own.into_iter().map(open).collect()
}

/// The folders that contain some shards, for each network from the newest back through all
/// restarts. A network has none if the archive lacks its genesis.
pub type Generations = Vec<Vec<Folder>>;

/// Opens the folders that contain `shards`, in `newest` and in all its ancestors.
pub fn generations(
    newest: &ArchivedNetwork,
    dir: &Path,
    shards: &[ShardAddress],
) -> anyhow::Result<Generations> {
    let mut all = vec![folders_of(newest, dir, shards)?];
    for (old, subfolder) in newest.ancestors() {
        let network = ArchivedNetwork::read_ancestor(old, &dir.join(subfolder))?;
        all.push(network.map_or(Ok(Vec::new()), |network| folders_of(&network, dir, shards))?);
    }
    Ok(all)
}

/// Returns whether a folder has no epochs.
pub fn is_empty(folder: &Folder) -> bool {
    folder.listing().extent().last == 0
}

/// An archive on this machine, or one of its shards.
#[derive(Debug)]
pub struct Local {
    /// The archive's directory.
    pub dir: PathBuf,
    /// The network.
    pub pinned: Pinned,
    /// The only shard to work on, as the user has written it.
    pub shard: Option<String>,
}

impl Local {
    /// Opens the folders that have segments, oldest network first.
    pub fn folders(&self) -> anyhow::Result<Vec<Folder>> {
        Ok(self.open()?.into_iter().rev().flatten().filter(|folder| !is_empty(folder)).collect())
    }

    /// Opens the folders of the wanted shards. Prints a note if some are missing or pruned, and
    /// fails if all are empty.
    pub fn open(&self) -> anyhow::Result<Generations> {
        let newest = self.pinned.open(&self.dir)?;
        let wanted = shards(&newest.genesis, self.shard.as_deref())?;
        let all = generations(&newest, &self.dir, &wanted)?;
        ensure!(
            !all.iter().flatten().all(is_empty),
            "{} has no segments{}",
            self.dir.display(),
            self.shard.as_ref().map_or("", |_| " of that shard")
        );
        let present = all.iter().take(1).flatten().filter(|folder| !is_empty(folder)).count();
        if present < wanted.len() {
            say(&format!(
                "note: the archive has {present} of the network's {} shards",
                wanted.len()
            ));
        }
        if all.iter().skip(1).any(|folders| folders.iter().all(is_empty)) {
            say("note: the archive lacks a network from before a restart");
        }
        for folder in all.iter().flatten().filter(|folder| folder.listing().start > 1) {
            say(&format!(
                "note: {folder} is pruned before {}",
                time_of(folder, folder.listing().start)
            ));
        }
        Ok(all)
    }
}

/// A day or an instant, as the microseconds since 1970 at which it begins and ends.
#[derive(Clone, Copy, Debug)]
pub struct Moment {
    /// The beginning, which is included.
    pub begins_us: u64,
    /// The end. It equals the beginning for an instant.
    pub ends_us: u64,
}

/// Parses a day in UTC, such as `2026-03-31`, or a time with its offset, such as
/// `2026-03-31T12:00:00+02:00`. A time without an offset is refused, because some would mean their
/// local time by it, and others UTC.
pub fn moment(text: &str) -> Result<Moment, &'static str> {
    const DAY_US: u64 = 86_400_000_000;
    let day = format!("{text}T00:00:00Z").parse::<Timestamp>().map(|begins| (begins, DAY_US));
    let (begins, length_us) =
        day.or_else(|_| text.parse().map(|begins| (begins, 0))).map_err(|_| {
            "expected a day such as 2026-03-31, or a time with its offset such as \
         2026-03-31T12:00:00Z or 2026-03-31T14:00:00+02:00"
        })?;
    let begins_us = u64::try_from(begins.as_microsecond()).map_err(|_| "that is before 1970")?;
    Ok(Moment { begins_us, ends_us: begins_us.saturating_add(length_us) })
}

/// A range of dates.
#[derive(Debug)]
pub struct Dates {
    /// The first day or instant, or `None` for the archive's beginning.
    pub from: Option<Moment>,
    /// The last day or instant, or `None` for the archive's end.
    pub to: Option<Moment>,
}

impl Dates {
    /// Returns each folder's epochs whose cuts lie in the range of dates, oldest network first.
    /// Fails unless the folders cover the whole range without a gap. Without `--from`, the range
    /// extends into earlier networks until there is a gap. With `needs_balances`, each earlier
    /// network must also have its opening balances and all later epochs.
    pub fn spans<'a>(
        &self,
        all: &'a Generations,
        needs_balances: bool,
    ) -> anyhow::Result<Vec<(&'a Folder, Span)>> {
        if self.from.zip(self.to).is_some_and(|(from, to)| from.begins_us >= to.ends_us) {
            bail!("--from is not before --to");
        }
        let mut spans = Vec::new();
        for (folders, next) in all.iter().zip(1..) {
            let touched = folders.iter().filter(|folder| self.touches(folder));
            let own = touched.map(|folder| Ok((folder, self.span(folder)?)));
            spans.splice(0..0, own.collect::<anyhow::Result<Vec<_>>>()?);
            let Some(older) = all.get(next) else { break };
            let is_usable = |old: &Folder| match needs_balances {
                true => has_opening(old) && old.require(old.extent()).is_ok(),
                false => old.listing().epochs().contains(&old.extent().last),
            };
            let goes_back = match self.from {
                Some(from) => folders.iter().any(|it| restart_us(it) >= Some(from.begins_us)),
                None => {
                    folders.iter().all(|folder| default_first(folder) == 1)
                        && !older.is_empty()
                        && older.iter().all(is_usable)
                }
            };
            if !goes_back {
                break;
            }
            ensure!(
                !older.is_empty(),
                "--from is before a restart, and the archive lacks the network of that time. \
                 `smt-node archive fetch` copies it from another archive"
            );
        }
        ensure!(!spans.is_empty(), "the archive begins later than --to");
        Ok(spans)
    }

    /// Returns whether the range overlaps the time during which a folder's network ran.
    fn touches(&self, folder: &Folder) -> bool {
        let end = folder.trust().last.zip(self.from);
        end.is_none_or(|(last, from)| from.begins_us <= last.time_us)
            && self.to.is_none_or(|to| restart_us(folder) < Some(to.ends_us))
    }

    /// Returns the epochs of one folder that lie in the range.
    fn span(&self, folder: &Folder) -> anyhow::Result<Span> {
        let (extent, last) = (folder.extent(), folder.trust().last);
        ensure!(!is_empty(folder), "the archive lacks {folder}. Follow or fetch that shard");
        let to = self.to.filter(|to| last.is_none_or(|last| to.ends_us <= last.time_us));
        let find = || {
            let first = match self.from {
                None => default_first(folder),
                Some(from) if restart_us(folder) >= Some(from.begins_us) => 1,
                Some(from) => folder.epoch_before(from.begins_us)?.saturating_add(1),
            };
            let last = to.map_or(Ok(extent.last), |to| folder.epoch_before(to.ends_us))?;
            folder.require(Span { first, last })?;
            folder.check_anchored(first).map(|()| Span { first, last })
        };
        let span = find().map_err(|error| explain(folder, error))?;
        let end = || time_of(folder, extent.last);
        ensure!(
            span.first <= extent.last,
            "the archive of {folder} ends earlier than --from, at {}",
            end()
        );
        // Only a later cut proves that no more epochs belong to the range.
        ensure!(
            to.is_none() || span.last < extent.last,
            "the archive of {folder} ends earlier than --to, at {}. Fetch the later epochs, \
             or give an earlier --to",
            end()
        );
        Ok(span)
    }
}

/// Returns the epoch with which a folder's part begins if no date is given. In an earlier network,
/// that is the first epoch after the folder's last gap.
fn default_first(folder: &Folder) -> u64 {
    let after_gap =
        folder.trust().last.and(folder.listing().epochs().last().map(|run| *run.start()));
    folder.extent().first.max(after_gap.unwrap_or(0))
}

/// Returns the time of the restart that began a folder's network, if one did.
fn restart_us(folder: &Folder) -> Option<u64> {
    folder.genesis().restart_time_us(folder.trust().shard())
}

/// Adds the shard to an error, with advice on what to do about missing or damaged files.
pub fn explain(folder: &Folder, error: ArchiveError) -> anyhow::Error {
    let start = folder.listing().start;
    match error {
        ArchiveError::Missing(span) if span.last < start && lacks_opening(folder) => {
            anyhow::anyhow!(
                "{folder}: the archive lacks its opening balances. `smt-node archive fetch` \
                 copies them from another archive"
            )
        }
        ArchiveError::Missing(span) if span.last < start => {
            anyhow::anyhow!(
                "{folder}: {error}, because it was pruned. It begins at {}",
                time_of(folder, start)
            )
        }
        ArchiveError::Missing(_) => {
            anyhow::anyhow!(
                "{folder}: {error}. `smt-node archive fetch` copies them from another archive"
            )
        }
        ArchiveError::Invalid { ref flaw, .. } if *flaw != Flaw::Restarted => {
            anyhow::anyhow!(
                "{error}. Run `smt-node archive verify --set-aside`, and fetch it again"
            )
        }
        other => other.into(),
    }
}

/// Returns whether a folder is unpruned, or has the checkpoint of the epoch before its start.
fn has_opening(folder: &Folder) -> bool {
    let listing = folder.listing();
    listing.start <= 1 || listing.checkpoints.contains(&listing.start.saturating_sub(1))
}

/// Returns whether a pruned folder lacks its opening balances. It needs none if only its last epoch
/// is left.
pub(crate) fn lacks_opening(folder: &Folder) -> bool {
    !has_opening(folder) && folder.trust().last.is_none_or(|it| it.epoch.0 > folder.listing().start)
}

/// Formats the time of an epoch's cut, or the epoch's number if the cut cannot be read.
pub fn time_of(folder: &Folder, epoch: u64) -> String {
    folder.cut(epoch).map_or_else(|_| format!("epoch {epoch}"), |cut| time_text(cut.time_us()))
}

/// Prints a result on standard output.
pub fn print(text: &str) -> anyhow::Result<()> {
    output::print(text).context("writing to standard output")
}

/// Fails if anything exists at `path`, even a broken link.
pub fn check_new(path: &Path) -> anyhow::Result<()> {
    ensure!(
        std::fs::symlink_metadata(path).is_err(),
        "{} already exists and is not overwritten",
        path.display()
    );
    Ok(())
}

/// Displays the progress of work on a span of epochs. Work that finishes quickly displays nothing.
pub struct Progress {
    /// The label, such as "verifying shard 0".
    what: String,
    last: u64,
    /// When progress was last displayed, or at first when the work began.
    shown: Cell<Instant>,
    is_terminal: bool,
}

impl Progress {
    /// Begins work on `folder` that ends at the epoch `last`. `verb` names the work.
    pub fn new(verb: &str, folder: &Folder, last: u64) -> Progress {
        let what = format!("{verb} {folder}");
        Progress {
            what,
            last,
            shown: Cell::new(Instant::now()),
            is_terminal: std::io::stderr().is_terminal(),
        }
    }

    /// Records that the work has reached `epoch`. Always returns `true` (continue), so that it can
    /// serve as a [`ShouldContinue`](smt_archive::folder::ShouldContinue) callback.
    pub fn reach(&self, epoch: u64) -> bool {
        let (pause, show): (u64, fn(&str)) =
            if self.is_terminal { (1, output::overwrite) } else { (5, say) };
        if self.shown.get().elapsed() >= Duration::from_secs(pause) {
            self.shown.set(Instant::now());
            show(&format!("{}: epoch {epoch} of {}", self.what, self.last));
        }
        true
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        if self.is_terminal {
            output::overwrite("");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::moment;

    #[test]
    fn an_offset_is_applied_and_an_unclear_time_is_refused() {
        let range_ms = |text| moment(text).map(|it| (it.begins_us / 1_000, it.ends_us / 1_000));
        // `date -u -d 2027-01-02 +%s` prints 1798848000.
        assert_eq!(range_ms("2027-01-02"), Ok((1_798_848_000_000, 1_798_934_400_000)));
        for text in [
            "2027-01-02T00:00:00.123Z",
            "2027-01-02T01:00:00.123456+01:00",
            "2027-01-01 18:30:00.123-0530",
        ] {
            assert_eq!(range_ms(text), Ok((1_798_848_000_123, 1_798_848_000_123)), "{text}");
        }
        for text in
            ["2027-01-02T08:32:00", "2027-01-02T08:32:00.1 CET", "2027-02-30", "1969-12-31", ""]
        {
            assert!(moment(text).is_err(), "{text}");
        }
    }
}
