//! Reads the shard's past epochs in one network. [`lineage`](crate::lineage) joins the epochs of a
//! restarted network and its ancestors. Recent epochs are in the RocksDB store, and older epochs
//! are in the archive's [segments](segment::Segment).

use smt_archive::body::{Decided, Expected};
use smt_archive::frame::Frame;
use smt_archive::listing::segment_name;
use smt_archive::span::{VOLUME_EPOCHS, union};
use smt_archive::{ArchiveError, ArchivedNetwork, Epochs, Folder, Preface, Span, Trust, segment};
use smt_base::lock;
use smt_consensus::{Reader, Write, stored};
use smt_ledger::history::Body;
use smt_store::{KeyRange, Order, Store};
use smt_types::{Digest, Epoch, Genesis, NetworkId, ShardAddress, SnapshotHeader};
use std::path::Path;
use std::sync::{Arc, Mutex};
use tracing::error;

/// The number of bytes of a segment that a peer gets in one answer. The last answer can be shorter.
pub(crate) const PART_BYTES: usize = 1 << 20;

smt_consensus::declare_rows! {
    /// The archive's index. A row means that a [tag](crate::lineage) occurs in the epoch with that
    /// running number.
    pub(crate) ARCHIVED in Archived: ([u8; 8], u64) => ();
    /// What the index covers of an ancestor, or with `None` of this network.
    ARCHIVED_EPOCHS in ArchivedEpochs: Option<NetworkId> => Indexed;
}

/// The epochs that the archive's index covers.
#[derive(Clone, Debug, Default, borsh::BorshSerialize, borsh::BorshDeserialize)]
pub(crate) struct Indexed {
    pub(crate) runs: Vec<Span>,
    /// No epoch before this one has any entries in the index.
    pub(crate) oldest: u64,
}

impl Indexed {
    pub(crate) fn write(&self, past: &Past) -> Write {
        ARCHIVED_EPOCHS.put(past.indexed_key(), self)
    }
}

/// Returns the last archived epoch that this store has indexed, or `None` if the node has never had
/// an archive.
pub fn last_archived(reader: &dyn Reader) -> Option<Epoch> {
    ARCHIVED_EPOCHS.get(reader, None)?.runs.last().map(|run| Epoch(run.last))
}

/// Where a peer's download of a segment continues: the epochs that are left, and the offset in the
/// first epoch's [`Frame`].
pub type Continuation = (Span, u64);

/// Reads past epochs from the store and from the archive. All methods block.
pub struct Past {
    store: Arc<Store>,
    trust: Arc<Trust>,
    /// The number of epochs that the shard has had in earlier networks.
    pub(crate) offset: u64,
    pub(crate) subfolder: String,
    /// The node's archive. It is `None` if the node prunes its history and the operator has
    /// configured no archive.
    pub(crate) folder: Option<Arc<Folder>>,
    /// Epochs whose data in the store is damaged. They count as missing, so that the archive tasks
    /// fetch them from peers.
    unreadable: Mutex<Epochs>,
    /// The cut that was read last. Callers often read the same cut repeatedly.
    last_cut: Mutex<Option<Arc<Decided>>>,
    /// The frame that was read last. It is cached because a large frame is sent in several parts.
    last_frame: Mutex<Option<(u64, Arc<Frame>)>>,
}

impl Past {
    /// Opens the past of the shard of `network` that contains `shard`. `archive` is the top
    /// directory of the node's archive, if it has one.
    ///
    /// # Errors
    /// As for [`Folder::open`].
    pub fn open(
        store: Arc<Store>,
        network: &ArchivedNetwork,
        shard: ShardAddress,
        archive: Option<&Path>,
    ) -> Result<Past, ArchiveError> {
        let (trust, subfolder) = (Arc::new(network.trust(shard)), network.subfolder());
        let open = |root: &Path| network.folder(root, shard);
        let earlier = network.genesis.ancestors().iter().filter_map(|old| old.end_of(shard));
        Ok(Past {
            store,
            folder: archive.map(open).transpose()?.map(Arc::new),
            trust,
            offset: earlier.map(|(_, last)| last.epoch.0).sum(),
            subfolder,
            unreadable: Mutex::default(),
            last_cut: Mutex::default(),
            last_frame: Mutex::default(),
        })
    }

    fn reader(&self) -> &Store {
        &self.store
    }

    /// Returns the ranges of epochs for which a segment can be built from the store alone. This
    /// excludes epochs that were pruned, skipped by state sync, or found damaged. Each range is
    /// shortened so that it ends with a certified header.
    pub fn in_store(&self) -> Epochs {
        if self.trust.last.is_some() {
            return Epochs::new();
        }
        let (reader, decided) = (self.reader(), self.newest());
        // `thinned` is the first epoch that pruning has left complete. Start one epoch later,
        // because a segment also needs the header before its first epoch.
        let kept = Span { first: stored::thinned(reader).0.saturating_add(1), last: decided };
        // Each state sync has skipped the epochs after `before`, up to that of the fetched state.
        let gaps = stored::gaps(reader)
            .map(|(before, fetched)| Span { first: before.0.saturating_add(1), last: fetched.0 });
        let lacking = union(gaps.chain(lock(&self.unreadable).iter().map(Span::from)));
        let is_certified = |epoch: &u64| {
            stored::HEADERS.get(reader, (self.trust.shard(), Epoch(*epoch))).is_some()
        };
        let certified = |run: Span| {
            let newest = Span { first: run.last.saturating_sub(VOLUME_EPOCHS), ..run }.within(run);
            Some(Span { last: newest.epochs().rfind(is_certified)?, ..run })
        };
        union(kept.without(&lacking).into_iter().filter_map(certified))
    }

    /// Returns the epochs that the archive's files contain.
    pub fn in_files(&self) -> Epochs {
        self.folder.as_ref().map(|folder| folder.listing().epochs()).unwrap_or_default()
    }

    pub(crate) fn indexed(&self) -> Indexed {
        ARCHIVED_EPOCHS.get(self.reader(), self.indexed_key()).unwrap_or_default()
    }

    fn indexed_key(&self) -> Option<NetworkId> {
        self.trust.last.map(|_| self.trust.genesis.network)
    }

    /// Returns the archived epochs that queries can use, which are the indexed ones. An epoch is
    /// indexed only once it is known to belong to this node's chain of headers.
    pub fn searchable(&self) -> Epochs {
        let files = self.in_files();
        if files.is_empty() {
            files
        } else {
            union(self.indexed().runs.into_iter().flat_map(|run| run.among(&files)))
        }
    }

    /// Returns the epochs that the archive should have, but that are neither in its files nor in
    /// the store. They have to be fetched from peers.
    pub fn missing(&self) -> Vec<Span> {
        let Some(folder) = &self.folder else { return Vec::new() };
        let (listing, stored) = (folder.listing(), self.in_store());
        if self.trust.last.is_some() {
            return folder.extent().without(&listing.epochs());
        }
        // The archive should reach from the first epoch that it keeps to the store's newest epoch,
        // and at least cover all epochs before `first_kept`, which the store has pruned or skipped.
        let last = stored
            .last()
            .map_or(0, |run| *run.end())
            .max(stored::first_kept(self.reader()).0.saturating_sub(1));
        Span { last, ..listing.extent() }.without(&(&stored | &listing.epochs()))
    }

    /// Returns the last archived epoch and the number of missing epochs, or `None` if this node has
    /// no archive.
    pub fn progress(&self) -> Option<(u64, u64)> {
        Some((
            self.folder.as_ref()?.listing().extent().last,
            self.missing().into_iter().map(Span::count).sum(),
        ))
    }

    /// Returns the first epoch from which this node's history has no gap, given that the store is
    /// complete from `stored_from` on. Returns 0 if the history reaches back to the genesis.
    pub fn first_complete(&self, stored_from: Epoch) -> Epoch {
        let archived = stored_from
            .0
            .checked_sub(1)
            .and_then(|before| self.searchable().get(&before).map(|run| *run.start()));
        archived.map_or(stored_from, |first| Epoch(if first > 1 { first } else { 0 }))
    }

    /// Returns the newest epoch whose header the store has. If this network has been restarted,
    /// returns its last epoch.
    pub fn newest(&self) -> u64 {
        if let Some(last) = self.trust.last {
            return last.epoch.0;
        }
        let rows = self.store.select(stored::OWN_HEADERS, &KeyRange::all(), Order::Descending, 1);
        rows.unwrap_or_default().first().map_or(0, |(epoch, _)| epoch.0)
    }

    /// Returns the header of `epoch` in this node's own chain of headers, from the store or from an
    /// indexed segment.
    pub fn header(&self, epoch: u64) -> Option<SnapshotHeader> {
        if epoch == 0 {
            return Some(self.trust.genesis.clone());
        }
        let archived = || {
            let folder = self.folder.as_ref().filter(|_| self.searchable().contains(&epoch))?;
            Some(folder.segment_of(epoch).ok()?.preface().cut(epoch)?.header.clone())
        };
        let stored = || stored::OWN_HEADERS.get(self.reader(), Epoch(epoch)).map(|own| own.header);
        self.trust.last.map_or_else(stored, |_| None).or_else(archived)
    }

    /// Returns the digest of the header of `epoch` in this node's own chain of headers. The next
    /// header is enough for that, because it names its predecessor.
    pub fn digest_of(&self, epoch: u64) -> Option<Digest> {
        let named = || Some(self.header(epoch.checked_add(1)?)?.predecessor);
        let last = self.trust.last.filter(|last| last.epoch.0 == epoch).map(|last| last.digest);
        last.or_else(|| Some(self.header(epoch)?.digest())).or_else(named)
    }

    /// Calls `read` on the segment that contains `epoch`. If the file turns out to be damaged, it
    /// is discarded, so that the node fetches it again.
    pub(crate) fn in_segment<T>(
        &self,
        epoch: u64,
        read: impl FnOnce(&segment::Segment) -> Result<T, ArchiveError>,
    ) -> Result<T, ArchiveError> {
        let folder = self.folder.as_ref().ok_or(ArchiveError::missing(epoch))?;
        let read = folder.segment_of(epoch).and_then(|segment| read(&segment));
        if let Err(damage @ ArchiveError::Invalid { .. }) = &read {
            self.discard(epoch, damage);
        }
        read
    }

    /// Stops using a damaged copy of `epoch`, so that the epoch is fetched again.
    pub(crate) fn discard(&self, epoch: u64, damage: &ArchiveError) {
        error!(epoch, "{damage}; the node fetches it again");
        match self
            .folder
            .as_ref()
            .and_then(|folder| Some((folder, folder.listing().segment_of(epoch)?)))
        {
            Some((folder, span)) => {
                drop(folder.set_aside(&segment_name(span)).inspect_err(|error| error!("{error}")))
            }
            None => lock(&self.unreadable).insert(epoch..=epoch),
        }
    }

    /// Builds the [`Preface`] of a segment for `span`, which must lie within one
    /// [volume](VOLUME_EPOCHS). Each header comes from an archive file if possible, and otherwise
    /// from the store.
    pub(crate) fn preface(&self, span: Span) -> Result<Preface, ArchiveError> {
        let files = self.in_files();
        let part = |first: u64| {
            let rest = Span { first, last: span.last };
            match rest.without(&files).into_iter().next().filter(|run| run.first == first) {
                Some(run) => Preface::stored(run, self.reader(), &self.trust)
                    .ok_or(ArchiveError::Missing(run)),
                None => self.in_segment(first, |segment| {
                    segment.preface().slice(rest).ok_or(ArchiveError::missing(first))
                }),
            }
        };
        let mut preface = part(span.first)?;
        while preface.span.last < span.last {
            let next = part(preface.span.last.saturating_add(1))?;
            preface = preface.join(next);
        }
        Ok(preface)
    }

    pub(crate) fn frame(&self, epoch: u64) -> Result<Option<Frame>, ArchiveError> {
        if self.folder.as_ref().is_some_and(|folder| folder.listing().segment_of(epoch).is_some()) {
            return self.in_segment(epoch, |segment| segment.frame(epoch));
        }
        let body = Body::stored(Epoch(epoch), self.reader()).ok_or(ArchiveError::missing(epoch))?;
        Ok((body != Body::default()).then(|| Frame::pack(&body)))
    }

    /// Answers a peer that downloads the epochs of `span` as a segment. Returns the next bytes of
    /// the segment, and where to continue unless the segment is complete.
    ///
    /// The first request has no `offset`. It starts a segment with the newest consecutive epochs of
    /// `span` that this node has within one volume. Each later request passes the span and the
    /// offset that the previous answer has returned.
    ///
    /// # Errors
    /// [`ArchiveError`], which is `Missing` if this node does not have the requested epochs.
    pub fn serve(
        &self,
        span: Span,
        offset: Option<u64>,
    ) -> Result<(Vec<u8>, Option<Continuation>), ArchiveError> {
        let run = span
            .among(&(&self.in_store() | &self.in_files()))
            .pop()
            .ok_or(ArchiveError::Missing(span))?;
        let run = run.within(Span::volume_of(run.last));
        let mut bytes = match offset {
            None => segment::beginning(&self.preface(run)?),
            Some(_) if run == span => Vec::new(),
            Some(_) => return Err(ArchiveError::Missing(span)),
        };
        let mut offset = usize::try_from(offset.unwrap_or(0)).unwrap_or(usize::MAX);
        for epoch in run.epochs() {
            let cached = lock(&self.last_frame)
                .clone()
                .filter(|(cached, _)| *cached == epoch)
                .map(|(_, frame)| frame);
            let Some(frame) = cached.map_or_else(
                || self.frame(epoch).map(|made| made.map(Arc::new)),
                |frame| Ok(Some(frame)),
            )?
            else {
                continue;
            };
            let left = frame.as_bytes().get(offset..).unwrap_or_default();
            let (now, later) =
                left.split_at(left.len().min(PART_BYTES.saturating_sub(bytes.len())));
            bytes.extend(now);
            if !later.is_empty() {
                *lock(&self.last_frame) = Some((epoch, frame.clone()));
                return Ok((
                    bytes,
                    Some((Span { first: epoch, ..run }, offset.saturating_add(now.len()) as u64)),
                ));
            }
            offset = 0;
        }
        Ok((bytes, None))
    }

    /// Returns the cut of `epoch` with its body, verified against its header. The store is tried
    /// first, and then the archive.
    ///
    /// # Errors
    /// [`ArchiveError`], which is `Missing` if neither the store nor the archive has it.
    pub fn read(&self, epoch: u64) -> Result<Arc<Decided>, ArchiveError> {
        if let Some(last) = lock(&self.last_cut).clone().filter(|last| last.cut.epoch() == epoch) {
            return Ok(last);
        }
        let from_store = || {
            let preface =
                Preface::stored(Span { first: epoch, last: epoch }, self.reader(), &self.trust)?;
            Expected::of(&preface, epoch)?.verify(Body::stored(Epoch(epoch), self.reader())?).ok()
        };
        let decided = Arc::new(match self.trust.last.map_or_else(from_store, |_| None) {
            Some(decided) => decided,
            None if self.searchable().contains(&epoch) => {
                self.in_segment(epoch, |segment| segment.read(epoch))?
            }
            None => return Err(ArchiveError::missing(epoch)),
        });
        *lock(&self.last_cut) = Some(decided.clone());
        Ok(decided)
    }

    /// Returns the genesis of the archive's network, if there is an archive.
    pub fn genesis(&self) -> Option<&Arc<Genesis>> {
        self.folder.as_deref().map(Folder::genesis)
    }
}
