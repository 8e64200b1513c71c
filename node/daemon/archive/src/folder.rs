//! Reads, adds and deletes the archive files of one shard.
//!
//! For each network, an archive has `genesis.bin` and one folder for each shard. A folder holds
//! [segments](Segment), [checkpoints](crate::balances) and a [`Listing`].
//!
//! A file gets its final name only when it is complete, verified and synced. So a node, the
//! commands and a web server can use a folder at the same time, without a lock.

use crate::body::{Decided, Expected};
use crate::error::{ArchiveError, Flaw};
use crate::frame::Frame;
use crate::listing::{self, INDEX, INDEX_FORMAT, Listing, START, checkpoint_name, segment_name};
use crate::preface::{Cut, Preface};
use crate::segment::{self, ChecksumWriter, Segment};
use crate::span::Span;
use crate::trust::Trust;
use smt_base::durable::{self, TEMPORARY};
use smt_base::lock;
use smt_base::version::Format;
use smt_types::{Canonical as _, DecodeError, Genesis};
use std::collections::VecDeque;
use std::fs::{self, DirBuilder, File, Permissions};
use std::io::{self, ErrorKind, Read, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tempfile::NamedTempFile;

/// The name of the genesis file in an archive.
pub const GENESIS: &str = "genesis.bin";

/// The maximum number of segments that are kept open. Each takes a file descriptor, and about 200
/// KB for its [`Preface`].
const OPEN_MAX: usize = 8;

/// The age at which an unchanged temporary file is assumed to be left over from a crashed process.
const ABANDONED_AGE: Duration = Duration::from_secs(600);

/// A callback that long-running work calls with the epoch that it has reached. The callback may
/// report progress, and returns `false` to cancel the work.
pub type ShouldContinue<'a> = &'a dyn Fn(u64) -> bool;

/// The files of one shard.
pub struct Folder {
    root: PathBuf,
    dir: PathBuf,
    genesis: Arc<Genesis>,
    trust: Arc<Trust>,
    listing: Mutex<Arc<Listing>>,
    open: Mutex<VecDeque<Arc<Segment>>>,
}

impl Folder {
    /// Opens the folder for the shard of `trust` in the network's directory `root`. Nothing is
    /// created until a file is added.
    ///
    /// # Errors
    /// [`ArchiveError::File`] if the folder cannot be listed, or if the archive belongs to another
    /// genesis.
    pub fn open(
        root: &Path,
        genesis: Arc<Genesis>,
        trust: Arc<Trust>,
    ) -> Result<Folder, ArchiveError> {
        let path = root.join(GENESIS);
        match fs::read(&path) {
            Ok(bytes) if bytes != genesis.to_bytes() => {
                match Genesis::from_bytes(&bytes, bytes.len()) {
                    Err(DecodeError::Newer(newer)) => Err(io::Error::other(newer)),
                    _ => Err(io::Error::other(
                        "it is the genesis of another network, or it is damaged",
                    )),
                }
            }
            Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
        .map_err(ArchiveError::file(&path))?;
        let (root, dir) = (root.to_owned(), root.join(trust.shard().to_string()));
        let folder =
            Folder { root, dir, genesis, trust, listing: Mutex::default(), open: Mutex::default() };
        folder.rescan()?;
        Ok(folder)
    }

    /// Returns the genesis of the archive's network.
    #[must_use]
    pub fn genesis(&self) -> &Arc<Genesis> {
        &self.genesis
    }

    /// Returns the shard's genesis header and known committees, against which the files are
    /// verified.
    #[must_use]
    pub fn trust(&self) -> &Trust {
        &self.trust
    }

    /// Returns the full path of the file `name`, which is relative to the shard's folder.
    #[must_use]
    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.join(name)
    }

    /// Returns a function that converts a verification failure (`Flaw`) into an error that names
    /// the whole folder. Use it if no single file is at fault.
    pub fn invalid(&self) -> impl Fn(Flaw) -> ArchiveError {
        ArchiveError::invalid(self.dir.display())
    }

    /// Returns the list of files as of the last scan, including the changes that this process has
    /// made since.
    #[must_use]
    pub fn listing(&self) -> Arc<Listing> {
        lock(&self.listing).clone()
    }

    /// Lists the files again, because other processes may have changed them. Returns whether the
    /// listing has changed.
    ///
    /// # Errors
    /// [`ArchiveError::File`].
    pub fn rescan(&self) -> Result<bool, ArchiveError> {
        let mut listing = lock(&self.listing);
        let found = Listing::scan(&self.dir).map_err(ArchiveError::file(&self.dir))?;
        lock(&self.open).clear();
        Ok(*std::mem::replace(&mut *listing, Arc::new(found)) != **listing)
    }

    /// Opens the segment of exactly this span, or returns it from the cache. Fails if the file's
    /// preface covers other epochs than its name states.
    ///
    /// # Errors
    /// [`ArchiveError::File`], [`ArchiveError::Invalid`].
    pub fn segment(&self, span: Span) -> Result<Arc<Segment>, ArchiveError> {
        if let Some(open) = lock(&self.open).iter().find(|open| open.preface().span == span) {
            return Ok(open.clone());
        }
        let path = self.path(&segment_name(span));
        let segment = Arc::new(Segment::open(&path, &self.trust)?);
        if segment.preface().span != span {
            return Err(ArchiveError::invalid(path.display())(Flaw::OtherSpan(
                segment.preface().span,
            )));
        }
        segment.preface().check_kept(&self.trust).map_err(ArchiveError::invalid(path.display()))?;
        let mut open = lock(&self.open);
        open.push_front(segment.clone());
        open.truncate(OPEN_MAX);
        Ok(segment)
    }

    /// Opens a segment that has `epoch`.
    ///
    /// # Errors
    /// [`ArchiveError`], which is `Missing` if there is none.
    pub fn segment_of(&self, epoch: u64) -> Result<Arc<Segment>, ArchiveError> {
        let open =
            || self.segment(self.listing().segment_of(epoch).ok_or(ArchiveError::missing(epoch))?);
        match open() {
            // The file is gone. Another process may have merged this piece into the segment of its
            // whole volume, so list the files again and retry.
            Err(ArchiveError::File { source, .. }) if source.kind() == ErrorKind::NotFound => {
                self.rescan().and_then(|_| open())
            }
            opened => opened,
        }
    }

    /// Returns the cut of `epoch`, read from the segment that contains it or from the segment that
    /// begins right after it.
    ///
    /// # Errors
    /// As for [`Folder::segment_of`].
    pub fn cut(&self, epoch: u64) -> Result<Cut, ArchiveError> {
        self.preface_around(epoch)?.cut(epoch).cloned().ok_or(ArchiveError::missing(epoch))
    }

    /// Returns a preface that contains the cut of `epoch`. A preface also carries the cut just
    /// before its first epoch, so the next segment's preface is used if no segment contains
    /// `epoch`.
    pub(crate) fn preface_around(&self, epoch: u64) -> Result<Preface, ArchiveError> {
        let has_own = self.listing().segment_of(epoch).is_some();
        Ok(self
            .segment_of(if has_own { epoch } else { epoch.saturating_add(1) })?
            .preface()
            .clone())
    }

    /// Returns the epochs that the folder should have: from the first one that it keeps to its
    /// newest, or to the last epoch if the network has been restarted.
    #[must_use]
    pub fn extent(&self) -> Span {
        let extent = self.listing().extent();
        Span { last: self.trust.last.map_or(extent.last, |last| last.epoch.0), ..extent }
    }

    /// If the network has been restarted, verifies that the segments from the epoch `first` on lead
    /// to its [last header](smt_types::genesis::LastHeader). Their signatures prove too little,
    /// because the keys may have leaked.
    ///
    /// # Errors
    /// [`ArchiveError`].
    pub fn check_anchored(&self, first: u64) -> Result<(), ArchiveError> {
        let Some(last) = self.trust.last else { return Ok(()) };
        let (mut epoch, mut digest) = (last.epoch.0, last.digest);
        while epoch >= first.max(1) {
            let segment = self.segment_of(epoch)?;
            if segment.preface().cut(epoch).map(|cut| cut.header.digest()) != Some(digest) {
                return Err(self.invalid()(Flaw::Chain(epoch)));
            }
            (epoch, digest) =
                (segment.preface().before.epoch(), segment.preface().before.header.digest());
        }
        Ok(())
    }

    /// Renames the segments with epochs that a restart has lost to `NAME.lost`. Their earlier
    /// epochs are first copied to a shorter segment.
    ///
    /// # Errors
    /// [`ArchiveError`].
    pub fn set_lost_aside(&self) -> Result<(), ArchiveError> {
        let Some(last) = self.trust.last.map(|last| last.epoch.0) else { return Ok(()) };
        let late = Vec::from_iter(self.listing().segments(Span { first: last, last: u64::MAX }));
        for span in late.into_iter().filter(|span| self.segment(*span).is_err()) {
            let (name, kept) = (segment_name(span), Span { last: last.saturating_sub(1), ..span });
            if let Ok(segment) = Segment::open(&self.path(&name), &self.trust)
                && let Some(preface) = segment.preface().slice(kept)
            {
                let frame_of = |expected: &Expected<'_>| {
                    segment.frame(expected.epoch())?.ok_or(ArchiveError::missing(expected.epoch()))
                };
                self.add(&preface, &name, &|_| true, frame_of, |_, _| Ok(()))?;
            }
            self.rename(&name, "lost")?;
        }
        Ok(())
    }

    /// Checks that the segments cover all epochs of `span`.
    ///
    /// # Errors
    /// [`ArchiveError::Missing`] with the first gap.
    pub fn require(&self, span: Span) -> Result<(), ArchiveError> {
        span.without(&self.listing().epochs())
            .first()
            .map_or(Ok(()), |gap| Err(ArchiveError::Missing(*gap)))
    }

    /// Reads all cuts of `span` in order, and verifies that each segment continues the one before.
    pub fn read(&self, span: Span) -> impl Iterator<Item = Result<Decided, ArchiveError>> {
        let mut before = None;
        span.epochs().map(move |epoch| {
            let segment = self.segment_of(epoch)?;
            let decided = segment.read(epoch)?;
            match before.replace(decided.cut.header.digest()) {
                Some(digest) if digest != decided.cut.header.predecessor => {
                    Err(ArchiveError::invalid(
                        self.path(&segment_name(segment.preface().span)).display(),
                    )(Flaw::Chain(epoch)))
                }
                _ => Ok(decided),
            }
        })
    }

    /// Returns the last epoch whose cut is before `time_us`, or 0 if there is none.
    ///
    /// # Errors
    /// [`ArchiveError::Missing`] if that time lies in a gap, or before the first epoch that is
    /// kept.
    pub fn epoch_before(&self, time_us: u64) -> Result<u64, ArchiveError> {
        let mut found = 0;
        // Search each gapless range of archived epochs, oldest first. `opening` is the cut just
        // before the range.
        for run in self.listing().epochs().iter().map(Span::from) {
            let opening = self.cut(run.first.saturating_sub(1))?;
            if opening.epoch() > 0 && opening.time_us() >= time_us {
                return Err(ArchiveError::Missing(Span {
                    first: u64::saturating_add(found, 1),
                    last: opening.epoch(),
                }));
            }
            // Cut times ascend, so a binary search finds the last epoch before `time_us`.
            let (mut low, mut high) = (opening.epoch(), run.last.saturating_add(1));
            while high.saturating_sub(low) > 1 {
                let middle = low.midpoint(high);
                if self.cut(middle)?.time_us() < time_us { low = middle } else { high = middle }
            }
            if low < run.last {
                return Ok(low);
            }
            found = low;
        }
        Ok(found)
    }

    /// Verifies that `preface` agrees with the segments before and after it on the cuts that they
    /// share.
    ///
    /// # Errors
    /// [`Flaw::Chain`] if they disagree. A neighbour that cannot be read is ignored.
    pub fn check_neighbours(&self, preface: &Preface) -> Result<(), Flaw> {
        let (opening, Span { last, .. }) = (preface.before.epoch(), preface.span);
        for (neighbour, shared) in [(opening, opening), (last.saturating_add(1), last)] {
            if self
                .segment_of(neighbour)
                .is_ok_and(|other| other.preface().cut(shared) != preface.cut(shared))
            {
                return Err(Flaw::Chain(shared));
            }
        }
        Ok(())
    }

    /// Verifies and writes the segment for `preface`, and deletes the [pieces](Listing::pieces)
    /// that it replaces. `frame_of` supplies each frame, and `origin` names the source in errors.
    ///
    /// Each frame is verified against the preface before it is written. The preface does not cover
    /// the payers' signatures, so `check` should verify them, unless the source has already done
    /// so.
    ///
    /// # Errors
    /// [`ArchiveError`], in which case the folder is unchanged.
    pub fn add(
        &self,
        preface: &Preface,
        origin: &str,
        should_continue: ShouldContinue<'_>,
        mut frame_of: impl FnMut(&Expected<'_>) -> Result<Frame, ArchiveError>,
        check: fn(&Decided, &Trust) -> Result<(), Flaw>,
    ) -> Result<(), ArchiveError> {
        let (invalid, unwritable) = (ArchiveError::invalid(origin), ArchiveError::file(&self.dir));
        preface
            .verify(&self.trust)
            .and_then(|()| preface.check_kept(&self.trust))
            .map_err(&invalid)?;
        self.check_neighbours(preface).map_err(&invalid)?;
        let mut output = ChecksumWriter::new(self.create_temporary().map_err(&unwritable)?);
        output.write(&segment::beginning(preface)).map_err(&unwritable)?;
        for expected in Expected::all(preface) {
            if !should_continue(expected.epoch()) {
                return Err(ArchiveError::Interrupted);
            }
            let frame = frame_of(&expected)?;
            expected
                .open(&frame)
                .and_then(|decided| check(&decided, &self.trust))
                .map_err(&invalid)?;
            output.write(frame.as_bytes()).map_err(&unwritable)?;
        }
        let file = output.finish().map_err(&unwritable)?;
        self.update_and_publish(|listing| {
            self.persist(file, &self.path(&segment_name(preface.span)))?;
            listing.set(preface.span, true);
            let is_replaced =
                |piece: &&Span| **piece != preface.span && piece.within(preface.span) == **piece;
            let replaced: Vec<Span> = listing.pieces.iter().filter(is_replaced).copied().collect();
            replaced.into_iter().try_for_each(|piece| self.delete(listing, piece))
        })
    }

    /// Copies a segment from the web server or peer named `origin`, and returns its span. `accept`
    /// sees the preface first and may refuse the segment.
    ///
    /// # Errors
    /// [`ArchiveError`], in which case the folder is unchanged.
    pub fn copy(
        &self,
        source: &mut dyn Read,
        origin: &str,
        should_continue: ShouldContinue<'_>,
        accept: impl FnOnce(&Preface) -> Result<(), Flaw>,
    ) -> Result<Span, ArchiveError> {
        let failed = ArchiveError::fetch(origin);
        let preface = segment::read_preface(source, &self.trust).map_err(&failed)?;
        accept(&preface).map_err(ArchiveError::invalid(origin))?;
        let frame_of = |expected: &Expected<'_>| -> Result<Frame, ArchiveError> {
            let frame = Frame::read(source, expected.bytes_max()).map_err(&failed)?;
            expected.screen(&frame).map_err(ArchiveError::invalid(origin))?;
            Ok(frame)
        };
        self.add(&preface, origin, should_continue, frame_of, Decided::check_payers)
            .map(|()| preface.span)
    }

    /// Writes the checkpoint file for `epoch`, and adds it to the listing. The caller must have
    /// verified `bytes`.
    pub(crate) fn add_checkpoint(&self, epoch: u64, bytes: &[u8]) -> Result<(), ArchiveError> {
        self.update_and_publish(|listing| {
            self.write(&self.path(&checkpoint_name(epoch)), bytes)?;
            listing.checkpoints.insert(epoch);
            Ok(())
        })
    }

    /// Renames a damaged file to `NAME.damaged`, so that its epochs count as missing and are
    /// fetched again.
    ///
    /// # Errors
    /// [`ArchiveError::File`].
    pub fn set_aside(&self, name: &str) -> Result<(), ArchiveError> {
        self.rename(name, "damaged")
    }

    fn rename(&self, name: &str, extension: &str) -> Result<(), ArchiveError> {
        let path = self.path(name);
        unless_gone(fs::rename(&path, path.with_added_extension(extension)))
            .map_err(ArchiveError::file(&path))?;
        self.rescan().and_then(|_| self.publish())
    }

    /// Prunes the archive so that `start` is the first epoch to keep, and returns the number of
    /// deleted files. All files that end before `start` are deleted, except for the checkpoint of
    /// epoch `start - 1`, from which later balances are computed.
    ///
    /// The new start is written first, so that no node fetches the files that are being deleted.
    /// After an interruption, the same call finishes the work.
    ///
    /// # Errors
    /// [`ArchiveError::File`].
    pub fn keep_from(&self, start: u64) -> Result<usize, ArchiveError> {
        let (old, mut deleted) = (self.listing(), 0usize);
        self.update_and_publish(|listing| {
            self.write(&self.path(START), format!("{start}\n").as_bytes())?;
            listing.start = start;
            for span in old
                .segments(Span { first: 1, last: start.saturating_sub(1) })
                .filter(|span| span.last < start)
            {
                self.delete(listing, span)?;
                deleted = deleted.saturating_add(1);
            }
            for epoch in old.checkpoints.range(..start.saturating_sub(1)) {
                remove(&self.path(&checkpoint_name(*epoch)), Format::new("checkpoint", 1))?;
                listing.checkpoints.remove(epoch);
                deleted = deleted.saturating_add(1);
            }
            Ok(())
        })?;
        Ok(deleted)
    }

    /// Writes `index.json`, and creates the folder if it does not exist.
    ///
    /// # Errors
    /// [`ArchiveError::File`].
    pub fn publish(&self) -> Result<(), ArchiveError> {
        self.update_and_publish(|_| Ok(()))
    }

    /// Deletes the temporary files that crashed processes have left.
    ///
    /// # Errors
    /// [`ArchiveError::File`].
    pub fn sweep(&self) -> Result<(), ArchiveError> {
        let names = listing::names(&self.dir).map_err(ArchiveError::file(&self.dir))?;
        let age =
            |path: &Path| fs::metadata(path).and_then(|file| file.modified()).ok()?.elapsed().ok();
        let temporary =
            names.iter().filter(|name| name.starts_with(TEMPORARY)).map(|name| self.path(name));
        temporary.filter(|path| age(path) > Some(ABANDONED_AGE)).try_for_each(|path| {
            unless_gone(fs::remove_file(&path)).map_err(ArchiveError::file(&path))
        })
    }

    fn update_and_publish(
        &self,
        change: impl FnOnce(&mut Listing) -> io::Result<()>,
    ) -> Result<(), ArchiveError> {
        let is_ours = INDEX_FORMAT.may_replace(&self.path(INDEX)).map_err(io::Error::other);
        is_ours.map_err(ArchiveError::file(&self.dir))?;
        let mut listing = lock(&self.listing);
        let changed = change(Arc::make_mut(&mut listing));
        let published =
            changed.and_then(|()| self.write(&self.path(INDEX), &serde_json::to_vec(&**listing)?));
        published.map_err(ArchiveError::file(&self.dir))
    }

    fn delete(&self, listing: &mut Listing, span: Span) -> io::Result<()> {
        remove(&self.path(&segment_name(span)), Format::new("segment", 1))
            .map(|()| listing.set(span, false))
    }

    fn write(&self, path: &Path, bytes: &[u8]) -> io::Result<()> {
        let mut file = self.create_temporary()?;
        file.write_all(bytes)?;
        self.persist(file, path)
    }

    /// Creates a temporary file, which is deleted on drop unless it is persisted. The first call
    /// also creates the archive's directories and genesis file.
    fn create_temporary(&self) -> io::Result<NamedTempFile> {
        // A web server runs as another user, so the files are readable by all, unless the network
        // is closed (it keeps objects' data private).
        let mode = if self.genesis.is_closed() { 0o700 } else { 0o755 };
        // Refuse to write as root into another user's archive, because that user could not use the
        // files.
        durable::check_owner(&self.root)?;
        DirBuilder::new().recursive(true).mode(mode).create(&self.dir)?;
        let create = || {
            tempfile::Builder::new()
                .prefix(TEMPORARY)
                .permissions(Permissions::from_mode(mode & 0o644))
                .tempfile_in(&self.dir)
        };
        if !self.root.join(GENESIS).exists() {
            let mut file = create()?;
            file.write_all(&self.genesis.to_bytes())?;
            self.persist(file, &self.root.join(GENESIS))?;
        }
        create()
    }

    /// Renames a complete temporary file to `path`. The file and its directory are synced, because
    /// the node may delete its own copy of the data next.
    fn persist(&self, file: NamedTempFile, path: &Path) -> io::Result<()> {
        let parent = path.parent().unwrap_or(&self.dir);
        if !parent.is_dir() {
            fs::create_dir_all(parent)?;
            durable::sync_dir(&self.dir)?;
        }
        file.as_file().sync_all()?;
        file.persist(path)?;
        durable::sync_dir(parent)
    }
}

impl std::fmt::Display for Folder {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "shard {}", self.trust.shard())?;
        self.trust.last.map_or(Ok(()), |_| write!(f, " of network {}", self.genesis.network))
    }
}

/// Deletes a file, unless another process has done that already. It fails for a file of a later
/// version.
fn remove(path: &Path, format: Format) -> io::Result<()> {
    let mut line = Vec::new();
    unless_gone(File::open(path).and_then(|file| file.take(32).read_to_end(&mut line).map(drop)))?;
    format.check(path, &line).map_err(io::Error::other)?;
    unless_gone(fs::remove_file(path))
}

fn unless_gone(result: io::Result<()>) -> io::Result<()> {
    result.or_else(|error| if error.kind() == ErrorKind::NotFound { Ok(()) } else { Err(error) })
}
