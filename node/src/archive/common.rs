//! Arguments and helpers that the `smt-node archive` commands share.
//!
//! An archive is a directory with the network's genesis, and one *folder* of history per shard. A
//! folder holds *segments*, which are files with a range (`Span`) of epochs, and *checkpoints*,
//! which hold all balances at one epoch. Its *listing* names these files. Its *extent* is the range
//! from its first to its last epoch, including any gaps.

use anyhow::{Context as _, bail, ensure};
use clap::Args;
use jiff::Timestamp;
use smt_archive::folder::GENESIS;
use smt_archive::rows::time_text;
use smt_archive::{ArchiveError, Folder, Span, Trust};
use smt_base::output::{self, say};
use smt_consensus::Network;
use smt_types::genesis::MAX_GENESIS_BYTES;
use smt_types::{Canonical as _, DecodeError, Digest, Genesis, ShardAddress};
use std::cell::Cell;
use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The genesis hash, which is the only thing that the archive commands trust.
#[derive(Debug, Args)]
pub(super) struct Pinned {
    /// The hash of the network's genesis, from a source that you trust
    #[arg(long, value_name = "HASH", env = "SMT_GENESIS_HASH", value_parser = digest)]
    pub(super) genesis_hash: Digest,
}

/// Parses a hash or an id.
pub(super) fn digest(text: &str) -> Result<Digest, &'static str> {
    Digest::from_hex(smt_base::text::without_0x(text)).ok_or("expected 64 hex digits")
}

/// A network whose genesis has the hash that the user has given with `--genesis-hash`.
pub(super) struct VerifiedNetwork {
    pub(super) genesis: Arc<Genesis>,
    network: Network,
}

impl Pinned {
    /// Verifies that the bytes of a genesis file have the pinned hash. `origin` names their source
    /// in errors.
    pub(super) fn check(
        &self,
        bytes: &[u8],
        origin: &dyn std::fmt::Display,
    ) -> anyhow::Result<VerifiedNetwork> {
        let invalid = || {
            format!(
                "the genesis in {origin} is damaged; replace it with a copy from any node or \
                 archive"
            )
        };
        let genesis = match Genesis::from_bytes(bytes, MAX_GENESIS_BYTES) {
            Err(DecodeError::Newer(newer)) => bail!("cannot read the genesis in {origin}: {newer}"),
            other => other.with_context(invalid)?,
        };
        let (network, found) = smt_genesis::network_of(&genesis).with_context(invalid)?;
        ensure!(
            found == self.genesis_hash,
            "{origin} belongs to the network with genesis {found}, not to {}",
            self.genesis_hash
        );
        Ok(VerifiedNetwork { genesis: Arc::new(genesis), network })
    }

    /// Verifies the genesis of the archive in `dir`.
    pub(super) fn open(&self, dir: &Path) -> anyhow::Result<VerifiedNetwork> {
        let path = dir.join(GENESIS);
        let bytes = std::fs::read(&path).with_context(|| {
            format!("{} is no archive: cannot read {}", dir.display(), path.display())
        })?;
        self.check(&bytes, &dir.display())
    }
}

impl VerifiedNetwork {
    /// Parses `word`, the value of `--shard`. Returns all shards if the flag is absent.
    pub(super) fn shards(&self, word: Option<&str>) -> anyhow::Result<Vec<ShardAddress>> {
        let Some(word) = word else { return Ok(ShardAddress::all(self.genesis.level).collect()) };
        let shard = smt_api::convert::shard(&word.to_owned().into(), self.genesis.level);
        Ok(vec![shard.map_err(|error| anyhow::anyhow!("--shard {word}: {}", error.message))?])
    }

    /// Returns the root of trust for a shard's files: its genesis header and its first committee.
    pub(super) fn trust(&self, shard: ShardAddress) -> anyhow::Result<Trust> {
        Trust::new(&self.network, shard).context("the genesis has no such shard")
    }

    /// Opens a shard's folder, which may be empty, and learns the shard's committees from its
    /// newest segment.
    pub(super) fn folder(&self, dir: &Path, shard: ShardAddress) -> anyhow::Result<Folder> {
        let folder = Folder::open(dir, self.genesis.clone(), Arc::new(self.trust(shard)?))?;
        // Ignore an error here. The code that needs this segment will report it.
        drop(folder.segment_of(folder.listing().extent().last));
        Ok(folder)
    }
}

/// An archive on this machine, or one of its shards.
#[derive(Debug, Args)]
pub(super) struct Local {
    /// The archive's directory
    pub(super) dir: PathBuf,
    #[command(flatten)]
    pub(super) pinned: Pinned,
    /// Only this shard (0.2.1, or root) [default: all that the archive has]
    #[arg(long, value_name = "SHARD")]
    shard: Option<String>,
}

impl Local {
    /// Opens the folders that have segments. Prints a note if shards are missing or pruned.
    pub(super) fn folders(&self) -> anyhow::Result<Vec<Folder>> {
        Ok(self.folders_and_missing()?.0)
    }

    /// Like [`Local::folders`], but also returns the wanted shards that have no segments.
    pub(super) fn folders_and_missing(&self) -> anyhow::Result<(Vec<Folder>, Vec<ShardAddress>)> {
        let known = self.pinned.open(&self.dir)?;
        let wanted = known.shards(self.shard.as_deref())?;
        let present = wanted.iter().filter(|shard| self.dir.join(shard.to_string()).is_dir());
        let mut folders = present
            .map(|shard| known.folder(&self.dir, *shard))
            .collect::<anyhow::Result<Vec<_>>>()?;
        folders.retain(|folder| folder.listing().extent().last > 0);
        ensure!(
            !folders.is_empty(),
            "{} has no segments{}",
            self.dir.display(),
            self.shard.as_ref().map_or("", |_| " of that shard")
        );
        if folders.len() < wanted.len() {
            say(&format!(
                "note: the archive has {} of the network's {} shards",
                folders.len(),
                wanted.len()
            ));
        }
        for folder in folders.iter().filter(|folder| folder.listing().start > 1) {
            say(&format!(
                "note: shard {} is pruned before {}",
                folder.trust().shard(),
                time_of(folder, folder.listing().start)
            ));
        }
        let mut missing = wanted;
        missing.retain(|shard| folders.iter().all(|folder| folder.trust().shard() != *shard));
        Ok((folders, missing))
    }
}

/// A day or an instant, as the microseconds since 1970 at which it begins and ends.
#[derive(Clone, Copy, Debug)]
pub(super) struct Moment {
    pub(super) begins_us: u64,
    pub(super) ends_us: u64,
}

/// Parses a day in UTC, such as `2026-03-31`, or a time with its offset, such as
/// `2026-03-31T12:00:00+02:00`. A time without an offset is refused, because some would mean their
/// local time by it, and others UTC.
pub(super) fn moment(text: &str) -> Result<Moment, &'static str> {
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
#[derive(Debug, Args)]
pub(super) struct Dates {
    /// The first day, such as 2026-03-01, or a time such as 2026-03-01T12:00:00+02:00. Days are in
    /// UTC [default: the archive's beginning]
    #[arg(long, value_name = "DATE", value_parser = moment)]
    from: Option<Moment>,
    /// The last day, which is included, or the time at which to end [default: the archive's end]
    #[arg(long, value_name = "DATE", value_parser = moment)]
    to: Option<Moment>,
}

impl Dates {
    /// Returns the epochs whose cuts lie in the range of dates. Fails if the folder has a gap among
    /// them, or if it does not cover the whole range.
    pub(super) fn span(&self, folder: &Folder) -> anyhow::Result<Span> {
        if self.from.zip(self.to).is_some_and(|(from, to)| from.begins_us >= to.ends_us) {
            bail!("--from is not before --to");
        }
        let (shard, extent) = (folder.trust().shard(), folder.listing().extent());
        // `epoch_before` finds the last epoch before a time, and `require` fails at a gap.
        let find = || {
            let first = self.from.map_or(Ok(extent.first), |from| {
                folder.epoch_before(from.begins_us).map(|last| last.saturating_add(1))
            })?;
            let span = Span {
                first,
                last: self.to.map_or(Ok(extent.last), |to| folder.epoch_before(to.ends_us))?,
            };
            folder.require(span).map(|()| span)
        };
        let span = find().map_err(|error| explain(folder, error))?;
        // A date that no cut precedes may lie before a restart.
        for (flag, time_us, before) in [
            ("--from", self.from.map(|from| from.begins_us), span.first.saturating_sub(1)),
            ("--to", self.to.map(|to| to.ends_us), span.last),
        ] {
            let Some(time_us) = time_us else { continue };
            let cut = folder.cut(before).map_err(|error| explain(folder, error))?;
            ensure!(
                cut.is_before(time_us, folder.genesis()),
                "{flag} is not after the network's restart, which shard {shard} completed at {}. \
                 Leave out --from to begin at the restart, and use the old network's archive for \
                 the time before",
                time_of(folder, 1)
            );
        }
        let end = || time_of(folder, extent.last);
        ensure!(
            span.first <= extent.last,
            "the archive of shard {shard} ends earlier than --from, at {}",
            end()
        );
        // Only a later cut proves that no more epochs belong to the range.
        ensure!(
            self.to.is_none() || span.last < extent.last,
            "the archive of shard {shard} ends earlier than --to, at {}. Fetch the later epochs, \
             or give an earlier --to",
            end()
        );
        Ok(span)
    }
}

/// Adds the shard to an error, with advice on what to do about missing or damaged files.
pub(super) fn explain(folder: &Folder, error: ArchiveError) -> anyhow::Error {
    let (shard, start) = (folder.trust().shard(), folder.listing().start);
    match error {
        ArchiveError::Missing(span) if span.last < start && lacks_opening(folder) => {
            anyhow::anyhow!(
                "shard {shard}: the archive lacks its opening balances. `smt-node archive fetch` \
                 copies them from another archive"
            )
        }
        ArchiveError::Missing(span) if span.last < start => {
            anyhow::anyhow!(
                "shard {shard}: {error}, because it was pruned. It begins at {}",
                time_of(folder, start)
            )
        }
        ArchiveError::Missing(_) => {
            anyhow::anyhow!(
                "shard {shard}: {error}. `smt-node archive fetch` copies them from another archive"
            )
        }
        ArchiveError::Invalid { .. } => {
            anyhow::anyhow!(
                "{error}. Run `smt-node archive verify --set-aside`, and fetch it again"
            )
        }
        other => other.into(),
    }
}

/// Returns whether a pruned archive lacks its opening balances, which are in the checkpoint of the
/// epoch before its start.
pub(super) fn lacks_opening(folder: &Folder) -> bool {
    let listing = folder.listing();
    listing.start > 1 && !listing.checkpoints.contains(&listing.start.saturating_sub(1))
}

/// Formats the time of an epoch's cut, or the epoch's number if the cut cannot be read.
pub(super) fn time_of(folder: &Folder, epoch: u64) -> String {
    folder.cut(epoch).map_or_else(|_| format!("epoch {epoch}"), |cut| time_text(cut.time_us()))
}

/// Prints a line of the result.
pub(super) fn print(text: &str) -> anyhow::Result<()> {
    output::print(text).context("writing to standard output")
}

/// Fails if a file that the command is about to write exists.
pub(super) fn check_new(path: &Path) -> anyhow::Result<()> {
    ensure!(
        std::fs::symlink_metadata(path).is_err(),
        "{} already exists and is not overwritten",
        path.display()
    );
    Ok(())
}

/// Displays the progress of work on a span of epochs. Work that finishes quickly displays nothing.
pub(super) struct Progress {
    /// The label, such as "verifying shard 0".
    what: String,
    last: u64,
    /// When progress was last displayed, or at first when the work began.
    shown: Cell<Instant>,
    is_terminal: bool,
}

impl Progress {
    /// Starts tracking work on `folder` that ends at the epoch `last`. `verb` begins the label.
    pub(super) fn new(verb: &str, folder: &Folder, last: u64) -> Progress {
        let what = format!("{verb} shard {}", folder.trust().shard());
        Progress {
            what,
            last,
            shown: Cell::new(Instant::now()),
            is_terminal: std::io::stderr().is_terminal(),
        }
    }

    /// Records that the work has reached `epoch`. Always returns `true` (continue), so that it can
    /// serve as a [`ShouldContinue`](smt_archive::folder::ShouldContinue) callback.
    pub(super) fn reach(&self, epoch: u64) -> bool {
        // On a terminal, overwrite one line every second. In a log, add a line every five seconds.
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
    /// Erases the progress line from the terminal.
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
