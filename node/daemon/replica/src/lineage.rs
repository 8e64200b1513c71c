//! A shard's history through all restarts of its network, and the search in its archive.
//!
//! The shard's *lineage* is the shard itself, and the shard that contained it in each
//! [ancestor](smt_types::genesis::Ancestor) of the network. Every network counts its epochs from 0.
//! Here the count continues across restarts: an epoch's *running number* adds the epochs of all
//! earlier networks. So a network's epoch 0 has the same running number as its predecessor's last
//! epoch. Without a restart, running numbers equal epochs.
//!
//! The store holds an index of the archive in [`ARCHIVED`]. It maps an account's address,
//! or the id of a payment or operation, to the running numbers of the epochs in which it occurs. So
//! a query opens only the segments of those epochs.

use crate::past::{ARCHIVED, Continuation, Past};
use smt_archive::body::Decided;
use smt_archive::{ArchiveError, ArchivedNetwork, Span, receipt};
use smt_consensus::stored::{self, Key as _};
use smt_ledger::history::{RanEntry, postings};
use smt_store::{KeyRange, Order, Store, StoreError};
use smt_types::log::{Item, position_of};
use smt_types::proof::{HistoryReceipt, RanOperation, Record};
use smt_types::{Address, Amount, Digest, Epoch, ShardAddress, SnapshotHeader};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Maximum number of archived epochs that are read when searching for one id. An id normally occurs
/// in one epoch, because only a faulty shard gives the same id to several credits.
const EPOCHS_OF_ID_MAX: usize = 8;

/// The short form under which the archive's index lists an id or an address. It is the first bytes
/// of the id, or of the address's hash. A collision only costs a needless read.
pub(crate) type Tag = [u8; 8];

fn tag_of_id(Digest([a, b, c, d, e, f, g, h, ..]): &Digest) -> Tag {
    [*a, *b, *c, *d, *e, *f, *g, *h]
}

/// Returns the tag of an address. The address is hashed, because a payer can choose any bytes as
/// the payee and could otherwise force collisions.
fn tag_of_address(address: &Address) -> Tag {
    tag_of_id(&Digest(*blake3::hash(&address.0).as_bytes()))
}

/// Returns the tag of an object's operations, which differs from that of its payments.
fn tag_of_calls(object: &Address) -> Tag {
    tag_of_address(object).map(|byte| !byte)
}

fn called<'a>(entry: &'a RanEntry, ran: &'a RanOperation) -> impl Iterator<Item = Address> + 'a {
    let emitters = ran.events.iter().map(|(object, ..)| *object);
    entry.item_of(ran).and_then(Item::object).into_iter().chain(emitters)
}

/// Returns the tags under which a node of the shard `here` lists a cut: its accounts whose balances
/// have changed, their payments and credits, the operations, and the objects that those have
/// called.
pub(crate) fn tags(
    Decided { cut, body, .. }: &Decided,
    fee: Amount,
    here: ShardAddress,
) -> Vec<Tag> {
    let mut tags = Vec::new();
    for posting in postings(body, cut.header.shard, fee) {
        if here.contains(&posting.account) {
            tags.extend([tag_of_id(&posting.id.0), tag_of_address(&posting.account)]);
        }
    }
    // List cancellations separately, because they change no balance if the network has no fees.
    for signed in body.payments.iter().filter(|signed| signed.payment.amount == Amount::ZERO) {
        tags.extend([tag_of_id(&signed.payment.id().0), tag_of_address(&signed.payment.payee)]);
    }
    let own = body.credits.iter().filter(|it| here.contains(&it.payer) || here.contains(&it.payee));
    tags.extend(own.map(|credit| tag_of_id(&credit.payment.0)));
    for (entry, ran) in
        body.entries.iter().flat_map(|it| it.outcomes.iter().map(move |ran| (it, ran)))
    {
        tags.extend(called(entry, ran).map(|it| tag_of_calls(&it)).chain([tag_of_id(&ran.id.0)]));
    }
    tags
}

/// One network's shard in a lineage.
pub struct Generation {
    /// The number of restarts before that network.
    pub number: usize,
    /// The network's genesis hash.
    pub genesis_hash: Digest,
    /// The shard.
    pub shard: ShardAddress,
    /// The running number of its epoch 0.
    pub offset: u64,
    /// The fee of a payment.
    pub fee: Amount,
    /// The epochs that this node has. It is `None` for an ancestor whose genesis the node lacks.
    pub past: Option<Arc<Past>>,
    /// The epoch and the digest of the last header, if the network is an ancestor.
    last: Option<(u64, Digest)>,
}

impl Generation {
    /// Returns the digest that fixes everything up to the end of this network's `epoch`: that of
    /// its header, or the genesis hash for epoch 0. Returns `None` if this node does not know it.
    #[must_use]
    pub fn digest_of(&self, epoch: u64) -> Option<Digest> {
        match self.last {
            _ if epoch == 0 => Some(self.genesis_hash),
            Some((last, digest)) if epoch == last => Some(digest),
            _ => self.past.as_ref()?.digest_of(epoch),
        }
    }

    /// Returns the last epoch, if the network is an ancestor.
    #[must_use]
    pub fn last_epoch(&self) -> Option<u64> {
        self.last.map(|(epoch, _)| epoch)
    }
}

/// Reads a shard's past by running numbers. All methods block.
pub struct Lineage {
    store: Arc<Store>,
    earlier: Vec<Generation>,
    current: Generation,
    /// Whether the ancestors have segments that queries cannot find yet.
    is_indexing: AtomicBool,
}

impl Lineage {
    /// Joins the `past` of a shard of `network` with those in `earlier`, which has an item for each
    /// ancestor, newest first.
    pub(crate) fn new(
        store: Arc<Store>,
        network: &ArchivedNetwork,
        shard: ShardAddress,
        past: Arc<Past>,
        earlier: Vec<Option<Past>>,
    ) -> Lineage {
        let is_indexing = AtomicBool::new(earlier.iter().any(Option::is_some));
        let (mut all, mut offset) = (Vec::new(), 0u64);
        for (old, past) in network.genesis.ancestors().iter().zip(earlier).rev() {
            let (shard, last) = old.end_of(shard).expect("a genesis has all last headers");
            all.push(Generation {
                number: all.len(),
                genesis_hash: old.genesis_hash,
                shard,
                offset,
                fee: old.fee,
                past: past.map(Arc::new),
                last: Some((last.epoch.0, last.digest)),
            });
            offset = offset.saturating_add(last.epoch.0);
        }
        let current = Generation {
            number: all.len(),
            genesis_hash: network.hash,
            shard,
            offset,
            fee: network.genesis.limits.fee(),
            past: Some(past),
            last: None,
        };
        Lineage { store, earlier: all, current, is_indexing }
    }

    /// Returns the shard of the running network.
    #[must_use]
    pub fn current(&self) -> &Generation {
        &self.current
    }

    /// Returns the shard after this number of restarts, or the current one for any higher number.
    #[must_use]
    pub fn generation(&self, number: usize) -> &Generation {
        self.earlier.get(number).unwrap_or(&self.current)
    }

    /// Converts a running number to its generation and its epoch in that generation.
    #[must_use]
    pub fn locate(&self, running: u64) -> (&Generation, u64) {
        let all = self.earlier.iter().chain([&self.current]);
        let found = all.rev().find(|it| it.offset < running).unwrap_or(self.generation(0));
        (found, running.saturating_sub(found.offset))
    }

    pub(crate) fn earlier(&self) -> impl Iterator<Item = &Arc<Past>> {
        self.earlier.iter().rev().filter_map(|generation| generation.past.as_ref())
    }

    /// Returns whether the node has history from before a restart that queries cannot find yet.
    #[must_use]
    pub fn is_indexing(&self) -> bool {
        self.is_indexing.load(Ordering::Relaxed)
    }

    pub(crate) fn set_indexing(&self, is_indexing: bool) {
        self.is_indexing.store(is_indexing, Ordering::Relaxed);
    }

    /// Returns the running number from which this node's history has no gap, given that its store
    /// is complete from the epoch `stored_from` on. It is 1 if nothing is missing.
    #[must_use]
    pub fn first_complete(&self, stored_from: Epoch) -> u64 {
        let mut first = u64::MAX;
        for generation in self.earlier.iter().chain([&self.current]).rev() {
            let from =
                generation.last_epoch().map_or(stored_from, |it| Epoch(it.saturating_add(1)));
            let own =
                generation.past.as_ref().map_or(from, |past| past.first_complete(from)).0.max(1);
            first = generation.offset.saturating_add(own);
            if own > 1 {
                break;
            }
        }
        first
    }

    fn past_of(&self, running: u64) -> Result<(&Past, u64), ArchiveError> {
        let (generation, epoch) = self.locate(running);
        Ok((generation.past.as_deref().ok_or(ArchiveError::missing(epoch))?, epoch))
    }

    /// Returns the header with this running number, as [`Past::header`] does.
    #[must_use]
    pub fn header(&self, running: u64) -> Option<SnapshotHeader> {
        self.past_of(running).ok().and_then(|(past, epoch)| past.header(epoch))
    }

    /// Returns the cut with this running number.
    ///
    /// # Errors
    /// As for [`Past::read`].
    pub fn read(&self, running: u64) -> Result<Arc<Decided>, ArchiveError> {
        self.past_of(running).and_then(|(past, epoch)| past.read(epoch))
    }

    /// Answers a peer that downloads a segment, as [`Past::serve`] does, but by running numbers.
    ///
    /// # Errors
    /// As for [`Past::serve`].
    pub fn serve(
        &self,
        span: Span,
        offset: Option<u64>,
    ) -> Result<(Vec<u8>, Option<Continuation>), ArchiveError> {
        let (past, last) = self.past_of(span.last)?;
        let (bytes, rest) =
            past.serve(Span { first: span.first.saturating_sub(past.offset), last }, offset)?;
        Ok((bytes, rest.map(|(span, offset)| (span.shifted(past.offset), offset))))
    }

    /// Returns up to `limit` running numbers of `span` in which an account has paid or was paid.
    ///
    /// # Errors
    /// [`StoreError`] if the index cannot be read.
    pub fn epochs_of(
        &self,
        account: &Address,
        span: Span,
        order: Order,
        limit: usize,
    ) -> Result<Vec<u64>, StoreError> {
        self.epochs_with(tag_of_address(account), span, order, limit)
    }

    fn epochs_with(
        &self,
        tag: Tag,
        span: Span,
        order: Order,
        limit: usize,
    ) -> Result<Vec<u64>, StoreError> {
        let mut pasts = self.earlier().chain(&self.current.past);
        if span.count() == 0 || pasts.all(|past| past.folder.is_none()) {
            return Ok(Vec::new());
        }
        let range = KeyRange::all()
            .from(&(tag, span.first).to_key())
            .before(&(tag, span.last.saturating_add(1)).to_key());
        let rows = self.store.select(ARCHIVED, &range, order, limit)?;
        Ok(rows.into_iter().map(|((_, running), ())| running).collect())
    }

    /// Returns whether the archive proves that the ancestors have run no operation of `object` from
    /// the [ordinal](smt_types::log::ordinal) `from` on.
    #[must_use]
    pub fn has_no_calls_from(&self, object: &Address, from: u64) -> bool {
        let span = Span { first: self.first_complete(Epoch(0)), last: self.current.offset };
        let newest = self.epochs_with(tag_of_calls(object), span, Order::Descending, 1);
        // If the index lists no call, the object's last call precedes all epochs that the node has.
        let Ok(Ok(decided)) = newest.map(|it| self.read(it.first().copied().unwrap_or(span.first)))
        else {
            return false;
        };
        let entries = decided.body.entries.iter();
        let all = entries.flat_map(|entry| entry.outcomes.iter().map(move |ran| (entry, ran)));
        let mut own = all.filter(|(entry, ran)| called(entry, ran).any(|it| it == *object));
        match own.next_back() {
            Some((_, ran)) => ran.ordinal < from,
            None => span.first == 1 || position_of(from).0 > decided.cut.parts.log.position,
        }
    }

    /// Returns the running numbers that the index lists for this id, newest first. Recent epochs,
    /// for which the store still has all payments, are left out.
    fn epochs_of_id(&self, id: &Digest) -> Vec<u64> {
        let pruned = stored::first_kept(&*self.store).0.saturating_sub(1);
        let older = Span { first: 1, last: self.current.offset.saturating_add(pruned) };
        self.epochs_with(tag_of_id(id), older, Order::Descending, EPOCHS_OF_ID_MAX)
            .unwrap_or_default()
    }

    /// Returns whether [`Lineage::find`] could find this id. The check is cheap, because it reads
    /// no archive file.
    #[must_use]
    pub fn may_have(&self, id: &Digest) -> bool {
        !self.epochs_of_id(id).is_empty()
    }

    /// Searches the archive for the payment, credit or operation with this id, and returns its
    /// epoch's running number and its record. Epochs that the store still has are not searched.
    #[must_use]
    pub fn find(&self, id: &Digest) -> Option<(u64, Record)> {
        let mut listed = self.epochs_of_id(id).into_iter();
        listed.find_map(|running| Some((running, self.read(running).ok()?.body.record(id)?)))
    }

    /// Builds the history receipt for the archived payment, credit or operation with this id.
    /// Returns `None` if there is no such record, or if `is_wanted` rejects it.
    pub fn receipt(
        &self,
        id: &Digest,
        is_wanted: impl FnOnce(&Record) -> bool,
    ) -> Option<HistoryReceipt> {
        let (running, record) = self.find(id).filter(|(_, record)| is_wanted(record))?;
        let (past, epoch) = self.past_of(running).ok()?;
        receipt::receipt(past.folder.as_ref()?, &*past.read(epoch).ok()?, record).ok()
    }
}
