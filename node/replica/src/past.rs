//! The shard's past as this node has it: recent epochs in its store, and older ones in its archive.
//!
//! Rows of [`Column::Archived`] lead from an id or an address to the archived epochs in which it
//! occurs, so a query opens only those segments. The rows are derived from the files, and
//! `archiver` writes them again for any file that has none.

use smt_archive::body::{Decided, Expected};
use smt_archive::frame::Frame;
use smt_archive::listing::segment_name;
use smt_archive::span::{WINDOW_EPOCHS, union};
use smt_archive::{ArchiveError, Epochs, Folder, Head, Span, Trust, balances, receipt, segment};
use smt_base::lock;
use smt_consensus::{Column, Reader, Write, stored};
use smt_ledger::history::Body;
use smt_store::disk::Committed;
use smt_store::{KeyRange, Order, Store};
use smt_types::proof::{HistoryReceipt, Record};
use smt_types::{Address, Canonical as _, Digest, Epoch};
use std::sync::{Arc, Mutex};
use tracing::error;

/// The bytes of a segment in one answer to a peer. Only the last answer is shorter.
pub(crate) const PART_BYTES: usize = 1 << 20;

/// The most epochs that are read for one id. Only a faulty shard gives one id to several credits.
const EPOCHS_OF_ID_MAX: usize = 8;

/// The first bytes of an id, or of the hash of an address. Other things with the same tag only cost
/// a needless read.
pub(crate) type Tag = [u8; 8];

fn tag_of_id(Digest([a, b, c, d, e, f, g, h, ..]): &Digest) -> Tag {
    [*a, *b, *c, *d, *e, *f, *g, *h]
}

/// A payer can choose any bytes as its payee, so an address is hashed first.
fn tag_of_address(address: &Address) -> Tag {
    tag_of_id(&Digest(*blake3::hash(&address.0).as_bytes()))
}

/// The tags of everything that a query can find in a cut.
pub(crate) fn tags(decided: &Decided, trust: &Trust) -> Vec<Tag> {
    let postings = balances::postings(decided, trust.fee);
    let of_money = postings
        .iter()
        .flat_map(|posting| [tag_of_id(&posting.id.0), tag_of_address(&posting.account)]);
    let credits = decided.body.credits.iter().map(|credit| tag_of_id(&credit.payment.0));
    of_money.chain(credits).chain(decided.body.outcomes().map(|ran| tag_of_id(&ran.id.0))).collect()
}

/// The key in [`Column::Archived`] that says that `tag` occurs in `epoch`.
pub(crate) fn index_key(tag: Tag, epoch: u64) -> Vec<u8> {
    [tag, epoch.to_be_bytes()].concat()
}

/// What is known about the rows of [`Column::Archived`]. It is stored under the empty key.
#[derive(Clone, Debug, Default, borsh::BorshSerialize, borsh::BorshDeserialize)]
pub(crate) struct Indexed {
    /// The runs of epochs that have all their rows.
    pub(crate) runs: Vec<Span>,
    /// No row is of an earlier epoch.
    pub(crate) oldest: u64,
}

impl Indexed {
    fn read(reader: &dyn Reader) -> Indexed {
        let row = reader.get(Column::Archived, &[]);
        row.and_then(|row| Indexed::from_bytes(&row, row.len()).ok()).unwrap_or_default()
    }

    pub(crate) fn write(&self) -> Write {
        stored::put(Column::Archived, Vec::new(), self)
    }
}

/// The last epoch that the node of this store has put into an archive, if it has ever had one.
pub fn last_archived(reader: &dyn Reader) -> Option<Epoch> {
    Indexed::read(reader).runs.last().map(|run| Epoch(run.last))
}

/// Where a peer's download of a segment continues: the epochs that are left, and the offset in the
/// frame of the first one.
pub type Rest = (Span, u64);

/// Reads the past from the store and from the archive. All methods block.
pub struct Past {
    store: Arc<Store>,
    trust: Arc<Trust>,
    /// The node's archive, unless it has a retention and its operator has named none.
    pub(crate) folder: Option<Arc<Folder>>,
    /// Epochs whose rows in the store are damaged. They count as missing, so that the archive gets
    /// them from peers.
    unreadable: Mutex<Epochs>,
    /// The cut that was read last. Callers often ask for several records or pages of one.
    last_cut: Mutex<Option<Arc<Decided>>>,
    /// The frame that was made last, with its epoch. A large one is sent in several parts.
    last_frame: Mutex<Option<(u64, Arc<Frame>)>>,
}

impl Past {
    pub(crate) fn new(store: Arc<Store>, trust: Arc<Trust>, folder: Option<Arc<Folder>>) -> Past {
        Past {
            store,
            trust,
            folder,
            unreadable: Mutex::default(),
            last_cut: Mutex::default(),
            last_frame: Mutex::default(),
        }
    }

    fn reader(&self) -> Committed<'_> {
        Committed(&self.store)
    }

    /// The epochs from which the store alone can make segments. Each run ends with a certified
    /// header.
    pub fn in_store(&self) -> Epochs {
        let reader = self.reader();
        let newest = self
            .store
            .scan(Column::Parts, &KeyRange::all(), Order::Descending, 1)
            .unwrap_or_default();
        let decided = newest.first().and_then(|(key, _)| stored::number_of(key)).unwrap_or(0);
        // A segment also needs the header before its first epoch.
        let kept = Span { first: stored::thinned(&reader).0.saturating_add(1), last: decided };
        let gaps = stored::gaps(&reader)
            .map(|(before, fetched)| Span { first: before.0.saturating_add(1), last: fetched.0 });
        let lacking = union(gaps.chain(lock(&self.unreadable).iter().map(Span::from)));
        let is_certified =
            |epoch: &u64| stored::header(&reader, self.trust.shard(), Epoch(*epoch)).is_some();
        let certified = |run: Span| {
            let newest = Span { first: run.last.saturating_sub(WINDOW_EPOCHS), ..run }.within(run);
            Some(Span { last: newest.epochs().rfind(is_certified)?, ..run })
        };
        union(kept.without(&lacking).into_iter().filter_map(certified))
    }

    /// The epochs that the files of the archive have.
    fn in_files(&self) -> Epochs {
        self.folder.as_ref().map(|folder| folder.listing().epochs()).unwrap_or_default()
    }

    pub(crate) fn indexed(&self) -> Indexed {
        Indexed::read(&self.reader())
    }

    /// The epochs of the archive that are indexed, and therefore known to be on this node's chain.
    /// Queries use no others.
    pub fn searchable(&self) -> Epochs {
        let files = self.in_files();
        if files.is_empty() {
            files
        } else {
            union(self.indexed().runs.into_iter().flat_map(|run| run.among(&files)))
        }
    }

    /// The epochs that the archive should have, and that neither it nor the store has.
    pub fn missing(&self) -> Vec<Span> {
        let Some(folder) = &self.folder else { return Vec::new() };
        let (listing, stored) = (folder.listing(), self.in_store());
        let last = stored
            .last()
            .map_or(0, |run| *run.end())
            .max(stored::first_kept(&self.reader()).0.saturating_sub(1));
        Span { last, ..listing.extent() }.without(&(&stored | &listing.epochs()))
    }

    /// The last sealed epoch and the number of missing ones, if this node has an archive.
    pub fn progress(&self) -> Option<(u64, u64)> {
        Some((
            self.folder.as_ref()?.listing().extent().last,
            self.missing().into_iter().map(Span::count).sum(),
        ))
    }

    /// The first epoch from which on this node has no gap, if its store has none from `stored_from`
    /// on. It is 0 if nothing is missing.
    pub fn first_complete(&self, stored_from: Epoch) -> Epoch {
        let archived = stored_from
            .0
            .checked_sub(1)
            .and_then(|before| self.searchable().get(&before).map(|run| *run.start()));
        archived.map_or(stored_from, |first| Epoch(if first > 1 { first } else { 0 }))
    }

    /// The digest of the header of `epoch` on this node's own chain, if the store knows it or an
    /// indexed segment continues it.
    pub(crate) fn digest_of(&self, epoch: u64) -> Option<Digest> {
        let next = epoch.checked_add(1)?;
        let header =
            |epoch| stored::own_header(&self.reader(), Epoch(epoch)).map(|stored| stored.header);
        let archived = || {
            let folder = self.folder.as_ref().filter(|_| self.searchable().contains(&next))?;
            Some(folder.segment_of(next).ok()?.head().cut(next)?.header.clone())
        };
        header(epoch)
            .map(|own| own.digest())
            .or_else(|| Some(header(next).or_else(archived)?.predecessor))
    }

    /// Reads something from the segment that has `epoch`. A damaged file is set aside, so that the
    /// node fetches it again.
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

    /// Stops using the copy of `epoch` that is damaged: its file if there is one, and else its rows
    /// in the store.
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

    /// The head of a span within one window, put together from files and from the store.
    pub(crate) fn head(&self, span: Span) -> Result<Head, ArchiveError> {
        let files = self.in_files();
        let part = |first: u64| {
            let rest = Span { first, last: span.last };
            match rest.without(&files).into_iter().next().filter(|run| run.first == first) {
                Some(run) => {
                    Head::stored(run, &self.reader(), &self.trust).ok_or(ArchiveError::Missing(run))
                }
                None => self.in_segment(first, |segment| {
                    segment.head().slice(rest).ok_or(ArchiveError::missing(first))
                }),
            }
        };
        let mut head = part(span.first)?;
        while head.span.last < span.last {
            let next = part(head.span.last.saturating_add(1))?;
            head = head.join(next);
        }
        Ok(head)
    }

    /// The frame of an epoch, not verified. Returns `None` if nothing has happened in it.
    pub(crate) fn frame(&self, epoch: u64) -> Result<Option<Frame>, ArchiveError> {
        if self.folder.as_ref().is_some_and(|folder| folder.listing().segment_of(epoch).is_some()) {
            return self.in_segment(epoch, |segment| segment.frame(epoch));
        }
        let body =
            Body::stored(Epoch(epoch), &self.reader()).ok_or(ArchiveError::missing(epoch))?;
        Ok((body != Body::default()).then(|| Frame::pack(&body)))
    }

    /// The next bytes of a segment for a peer, and where they continue. Without an `offset`, it
    /// begins a segment with the newest epochs of `span` that this node has.
    ///
    /// # Errors
    /// [`ArchiveError`], which is `Missing` if this node has none of them.
    pub fn serve(
        &self,
        span: Span,
        offset: Option<u64>,
    ) -> Result<(Vec<u8>, Option<Rest>), ArchiveError> {
        let run = span
            .among(&(&self.in_store() | &self.in_files()))
            .pop()
            .ok_or(ArchiveError::Missing(span))?;
        let run = run.within(Span::window_of(run.last));
        let mut bytes = match offset {
            None => segment::beginning(&self.head(run)?),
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

    /// What the cut of an epoch has decided, verified against its header.
    ///
    /// # Errors
    /// [`ArchiveError`], which is `Missing` if neither the store nor the archive has it.
    pub fn read(&self, epoch: u64) -> Result<Arc<Decided>, ArchiveError> {
        if let Some(last) = lock(&self.last_cut).clone().filter(|last| last.cut.epoch() == epoch) {
            return Ok(last);
        }
        let from_store = || {
            let head =
                Head::stored(Span { first: epoch, last: epoch }, &self.reader(), &self.trust)?;
            Expected::of(&head, epoch)?.verify(Body::stored(Epoch(epoch), &self.reader())?).ok()
        };
        let decided = Arc::new(match from_store() {
            Some(decided) => decided,
            None if self.searchable().contains(&epoch) => {
                self.in_segment(epoch, |segment| segment.read(epoch))?
            }
            None => return Err(ArchiveError::missing(epoch)),
        });
        *lock(&self.last_cut) = Some(decided.clone());
        Ok(decided)
    }

    /// Up to `limit` archived epochs of `span` in which an account has paid or was paid.
    pub fn epochs_of(&self, account: &Address, span: Span, order: Order, limit: usize) -> Vec<u64> {
        self.epochs_with(tag_of_address(account), span, order, limit)
    }

    fn epochs_with(&self, tag: Tag, span: Span, order: Order, limit: usize) -> Vec<u64> {
        if self.folder.is_none() || span.count() == 0 {
            return Vec::new();
        }
        let range = KeyRange::all()
            .from(&index_key(tag, span.first))
            .before(&index_key(tag, span.last.saturating_add(1)));
        let rows = self.store.scan(Column::Archived, &range, order, limit).unwrap_or_default();
        rows.iter().filter_map(|(key, _)| stored::number_of(key)).collect()
    }

    /// The archived epochs that may have this id, among those that the store may no longer have.
    fn epochs_of_id(&self, id: &Digest) -> Vec<u64> {
        let older = Span { first: 1, last: stored::first_kept(&self.reader()).0.saturating_sub(1) };
        self.epochs_with(tag_of_id(id), older, Order::Descending, EPOCHS_OF_ID_MAX)
    }

    /// Whether [`Past::find`] is worth its cost for this id. This reads no file.
    pub fn may_have(&self, id: &Digest) -> bool {
        self.folder.is_some() && !self.epochs_of_id(id).is_empty()
    }

    /// The record with this id and its cut, if it is in the archive and the store may no longer
    /// have it.
    pub fn find(&self, id: &Digest) -> Option<(Arc<Decided>, Record)> {
        self.epochs_of_id(id).into_iter().find_map(|epoch| {
            let decided = self.read(epoch).ok()?;
            decided.body.record(id).map(|record| (decided, record))
        })
    }

    /// The receipt of such a record, if `is_wanted` accepts the record.
    pub fn receipt(
        &self,
        id: &Digest,
        is_wanted: impl FnOnce(&Record) -> bool,
    ) -> Option<HistoryReceipt> {
        let (decided, record) = self.find(id).filter(|(_, record)| is_wanted(record))?;
        self.in_segment(decided.cut.epoch(), |segment| {
            Ok(receipt::receipt(segment.head(), &decided, record))
        })
        .ok()?
    }
}
