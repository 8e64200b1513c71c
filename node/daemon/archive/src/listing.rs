//! Names the files in a shard's archive folder, and keeps track of which files exist.
//!
//! | path | content |
//! | --- | --- |
//! | `0000/0000000001-0000000256.segment` | a segment, named by its first and last epoch, in a folder for each 1,000 volumes |
//! | `accounts/0000001234.accounts` | a checkpoint: all accounts at that epoch |
//! | `start` | the first epoch to keep, once the archive has been pruned |
//! | `index.json` | the [`Listing`], because web servers do not list folders |

use crate::span::{self, Epochs, Span, VOLUME_EPOCHS};
use serde::{Deserialize, Serialize};
use smt_base::version::{Format, optional};
use std::collections::BTreeSet;
use std::io;
use std::path::Path;

/// The name of the published listing.
pub const INDEX: &str = "index.json";

/// The format of the published listing.
pub const INDEX_FORMAT: Format = Format::new("index of an archive", 1).up_to(16 << 20);

/// The name of the file with the first epoch to keep.
pub const START: &str = "start";

const START_FORMAT: Format = Format::new("start of an archive", 1);

const GROUP_EPOCHS: u64 = 1000 * VOLUME_EPOCHS;

/// Returns the path of a segment within the shard's folder.
#[must_use]
pub fn segment_name(span: Span) -> String {
    format!(
        "{:04}/{:010}-{:010}.segment",
        span.first.saturating_sub(1) / GROUP_EPOCHS,
        span.first,
        span.last
    )
}

/// Returns the path of a checkpoint within the shard's folder.
#[must_use]
pub fn checkpoint_name(epoch: u64) -> String {
    format!("accounts/{epoch:010}.accounts")
}

/// The files of a shard, as derived from their names alone. The listing stays small for an archive
/// of any age, because consecutive whole volumes are merged into one span.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Listing {
    /// The first epoch to keep, or 0 if the archive has never been pruned.
    pub start: u64,
    /// The ranges of epochs that are stored as whole volumes, oldest first.
    pub volumes: Vec<Span>,
    /// The spans of the *pieces*, the segments that hold only part of a [volume](VOLUME_EPOCHS).
    /// They are deleted once the whole volume is in one segment.
    pub pieces: BTreeSet<Span>,
    /// The epochs of the checkpoints.
    pub checkpoints: BTreeSet<u64>,
}

impl Listing {
    /// Lists a shard's folder. A folder that does not exist counts as empty.
    ///
    /// # Errors
    /// An error of the file system, or a `start` file that does not contain a number.
    pub fn scan(dir: &Path) -> io::Result<Listing> {
        let (mut listing, mut volumes) = (Listing::default(), Epochs::new());
        for folder in names(dir)?.into_iter().filter(|name| dir.join(name).is_dir()) {
            for file in names(&dir.join(&folder))? {
                let name = format!("{folder}/{file}");
                let mut numbers = file.split(['-', '.']).map_while(|number| number.parse().ok());
                match (numbers.next(), numbers.next()) {
                    (Some(epoch), None) if name == checkpoint_name(epoch) => {
                        listing.checkpoints.insert(epoch);
                    }
                    (Some(first), Some(last)) if name == segment_name(Span { first, last }) => {
                        match (Span { first, last }) {
                            span if span.is_volume() => volumes.insert(span.epochs()),
                            span => listing.pieces.extend(span.fits_volume().then_some(span)),
                        }
                    }
                    _ => {}
                }
            }
        }
        listing.volumes = volumes.iter().map(Span::from).collect();
        if let Some(bytes) =
            optional(START_FORMAT.read(&dir.join(START))).map_err(io::Error::other)?
        {
            listing.start = String::from_utf8_lossy(&bytes).trim().parse().map_err(|_| {
                io::Error::other("its file `start` holds no epoch: delete that file")
            })?;
        }
        // Pruning always leaves at least one segment, so a `start` after the last segment means
        // that the `start` file is damaged. Ignore it, because otherwise no epoch would count as
        // missing and an empty archive would look complete.
        if listing.start > listing.extent().last {
            listing.start = 0;
        }
        Ok(listing)
    }

    /// Returns all epochs that are in some segment.
    #[must_use]
    pub fn epochs(&self) -> Epochs {
        span::union(self.volumes.iter().chain(&self.pieces).copied())
    }

    /// Returns the span from the first epoch to keep to the newest archived epoch. A complete
    /// archive has no gaps in this span.
    #[must_use]
    pub fn extent(&self) -> Span {
        Span { first: self.start.max(1), last: self.epochs().last().map_or(0, |run| *run.end()) }
    }

    /// Returns the span of the segment that contains `epoch`. If several do, it picks the one that
    /// ends last.
    #[must_use]
    pub fn segment_of(&self, epoch: u64) -> Option<Span> {
        let has_it = |span: &&Span| span.epochs().contains(&epoch);
        let whole = self.volumes.iter().find(has_it).map(|_| Span::volume_of(epoch));
        whole.or_else(|| self.pieces.iter().filter(has_it).max_by_key(|piece| piece.last).copied())
    }

    /// Returns the spans of all segments that overlap `span`: first the whole volumes in order, and
    /// then the pieces.
    pub fn segments(&self, span: Span) -> impl Iterator<Item = Span> {
        let runs =
            self.volumes.iter().map(move |run| run.within(span)).filter(|run| run.count() > 0);
        let volumes = runs.flat_map(|run| {
            let next = move |volume: &Span| {
                (volume.last < run.last).then(|| Span::volume_of(volume.last.saturating_add(1)))
            };
            std::iter::successors(Some(Span::volume_of(run.first)), next)
        });
        volumes
            .chain(self.pieces.iter().copied().filter(move |piece| piece.within(span).count() > 0))
    }

    pub(crate) fn set(&mut self, span: Span, exists: bool) {
        let mut volumes = span::union(self.volumes.iter().copied());
        match (span.is_volume(), exists) {
            (true, true) => volumes.insert(span.epochs()),
            (true, false) => volumes.remove(span.epochs()),
            (false, true) => drop(self.pieces.insert(span)),
            (false, false) => drop(self.pieces.remove(&span)),
        }
        self.volumes = volumes.iter().map(Span::from).collect();
    }
}

pub(crate) fn names(dir: &Path) -> io::Result<Vec<String>> {
    match std::fs::read_dir(dir) {
        Ok(entries) => {
            entries.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        Err(error) => Err(error),
    }
}
