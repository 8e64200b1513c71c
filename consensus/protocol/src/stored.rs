//! The keys of stored records, and typed functions that read them and build their writes.
//! [`Column`] documents the layout of each column. A batch is identified by the digest of its
//! header, so `header: &Digest` names a batch.

mod kept;
mod log;

pub use kept::*;
pub use log::*;

use crate::ports::{Column, Reader, RequestKey, Write};
use smt_types::batch::Batch;
use smt_types::credit::{Credit, Parcel, Stretch};
use smt_types::cut::{CutVote, Decision, Phase, PhaseCertificate, Proposal, ViewChange};
use smt_types::evidence::{Evidence, SignedHeader};
use smt_types::header::CertifiedHeader;
use smt_types::message::{MAX_MESSAGE_BYTES, Message};
use smt_types::report::Report;
use smt_types::seat::MAX_HAND_OVERS;
use smt_types::vote::{Applied, Certificate, Vote};
use smt_types::{
    Address, BatchHeader, BatchNumber, Canonical, Committee, CutValue, Digest, Epoch, Excerpt,
    HandOver, PaymentId, PublicKey, ReplicaIndex, Seq, ShardAddress, SignedPayment, Slot,
    Succession, View,
};
use std::sync::Arc;

/// Returns the key of an epoch. It is big endian, so that keys sort by epoch.
#[must_use]
pub fn epoch_key(epoch: Epoch) -> Vec<u8> {
    epoch.0.to_be_bytes().to_vec()
}

/// Returns the key of a cut in [`Column::Undo`]. It has only one byte, so later cuts overwrite the
/// rows of headers that this replica has never seen certified.
#[must_use]
pub fn undo_key(epoch: Epoch) -> Vec<u8> {
    vec![epoch.0.to_le_bytes()[0]]
}

/// Returns the key of the eviction record for a batch that left memory when `epoch` was the newest
/// cut.
#[must_use]
pub(crate) fn forgotten_key(epoch: Epoch, header: &Digest) -> Vec<u8> {
    let mut key = epoch_key(epoch);
    key.extend(header.0);
    key
}

/// Returns the writes that record a batch's eviction from memory while `epoch` is the newest cut.
/// The record goes into `column`, which determines when the batch is pruned.
pub(crate) fn forget(column: Column, header: &BatchHeader, epoch: Epoch) -> [Write; 3] {
    let digest = header.digest();
    [
        delete(Column::Live, digest.0.to_vec()),
        put(column, forgotten_key(epoch, &digest), &(header.gateway, header.number)),
        put(Column::Forgotten, last_forgotten_key(&digest), &epoch),
    ]
}

/// Returns the key of (epoch, view).
#[must_use]
pub fn view_key(epoch: Epoch, view: View) -> Vec<u8> {
    let mut key = epoch_key(epoch);
    key.extend(view.0.to_be_bytes());
    key
}

/// Returns the key of (epoch, view, phase).
#[must_use]
pub fn phase_key(epoch: Epoch, view: View, phase: Phase) -> Vec<u8> {
    let mut key = view_key(epoch, view);
    key.push(match phase {
        Phase::Prepare => 0,
        Phase::Commit => 1,
    });
    key
}

/// Returns the key of a gateway's watermark in the committee that begins with epoch `since`. It is
/// also the prefix of the keys of the gateway's batch numbers.
pub(crate) fn watermark_key(since: Epoch, gateway: ReplicaIndex) -> Vec<u8> {
    [epoch_key(since), vec![gateway.0]].concat()
}

/// Returns the key of a gateway's batch number in the committee that begins with epoch `since`.
#[must_use]
pub fn number_key(since: Epoch, gateway: ReplicaIndex, number: BatchNumber) -> Vec<u8> {
    [watermark_key(since, gateway), number.0.to_be_bytes().to_vec()].concat()
}

/// Returns the key in [`Column::Forgotten`] that holds the epoch in which a batch was last evicted.
/// It sorts after all eviction records.
pub(crate) fn last_forgotten_key(header: &Digest) -> Vec<u8> {
    forgotten_key(Epoch(u64::MAX), header)
}

/// Returns the key of (header digest, replica).
#[must_use]
pub fn applied_key(header: &Digest, replica: ReplicaIndex) -> Vec<u8> {
    let mut key = header.0.to_vec();
    key.push(replica.0);
    key
}

/// Returns the key of a slot. The keys of one payer begin with its address and sort by seq.
pub(crate) fn slot_key(slot: &Slot) -> Vec<u8> {
    [&slot.payer.0[..], &slot.seq.0.to_be_bytes()].concat()
}

/// Returns the key of a shard.
#[must_use]
pub fn shard_key(shard: ShardAddress) -> Vec<u8> {
    let mut key = vec![shard.level()];
    key.extend(shard.index().to_be_bytes());
    key
}

/// Returns the shard that a key begins with.
#[must_use]
pub fn key_shard(key: &[u8]) -> Option<ShardAddress> {
    let (level, index) = key.split_first()?;
    ShardAddress::new(*level, u32::from_be_bytes(*index.first_chunk()?))
}

/// Returns the key of (shard, number or epoch).
#[must_use]
pub fn shard_number_key(shard: ShardAddress, number: u64) -> Vec<u8> {
    let mut key = shard_key(shard);
    key.extend(number.to_be_bytes());
    key
}

/// Returns the key of (position in the log, term).
#[must_use]
pub fn log_key(position: u64, term: Epoch) -> Vec<u8> {
    [position.to_be_bytes(), term.0.to_be_bytes()].concat()
}

/// Returns the key of (object, position in the log).
#[must_use]
pub fn object_log_key(object: &Address, position: u64) -> Vec<u8> {
    [&object.0[..], &position.to_be_bytes()].concat()
}

/// Returns the key of (position in the log, term, phase).
#[must_use]
pub fn log_vote_key(position: u64, term: Epoch, phase: Phase) -> Vec<u8> {
    let mut key = log_key(position, term);
    key.push(match phase {
        Phase::Prepare => 0,
        Phase::Commit => 1,
    });
    key
}

/// Returns the number or epoch at the end of a key.
#[must_use]
pub fn number_of(key: &[u8]) -> Option<u64> {
    key.last_chunk::<8>().map(|bytes| u64::from_be_bytes(*bytes))
}

/// The value of a row in an account's history. It usually only points to the payment, so that the
/// payment is stored once.
#[derive(Clone, Debug, PartialEq, Eq, borsh::BorshSerialize, borsh::BorshDeserialize)]
pub enum HistoryRow {
    /// A payment of this shard, by the number of its batch ([`cut_batch`]) and its index there. The
    /// tag on disk is 0.
    Payment(u16, u16),
    /// A credit from another shard, by its source and number. The tag on disk is 1.
    Credit(ShardAddress, u64),
    /// A payment made by an object of this shard. No batch contains it, so the row does. The tag on
    /// disk is 2.
    Paid(Credit),
    /// The sum of a cut's fees. The tag on disk is 3.
    Fees(Credit),
}

/// Returns the history key of a payment that an account has made: address ‖ epoch ‖ 0 ‖ seq.
/// Numbers are big endian, so that keys sort by time. For an object, the payment's number within
/// the cut replaces the seq.
#[must_use]
pub fn paid_key(payer: &Address, epoch: Epoch, seq: Seq) -> Vec<u8> {
    history_key(payer, epoch, 0, seq.0)
}

/// Returns the history key of a payment that an account has received: address ‖ epoch ‖ 1 ‖ number
/// within the cut.
#[must_use]
pub fn received_key(payee: &Address, epoch: Epoch, number: u64) -> Vec<u8> {
    history_key(payee, epoch, 1, number)
}

/// Returns the key of a row in an account's history. `side` is 0 for the payer and 1 for the payee.
fn history_key(address: &Address, epoch: Epoch, side: u8, number: u64) -> Vec<u8> {
    let mut key = Vec::with_capacity(49);
    key.extend(address.0);
    key.extend(epoch.0.to_be_bytes());
    key.push(side);
    key.extend(number.to_be_bytes());
    key
}

/// Decodes a history key into its epoch, whether the account is the payer, and the seq or number.
#[must_use]
pub fn read_history_key(key: &[u8]) -> Option<(Epoch, bool, u64)> {
    let (_, rest) = key.split_at_checked(32)?;
    let (epoch, rest) = rest.split_first_chunk::<8>()?;
    let (side, number) = rest.split_first()?;
    let number = <[u8; 8]>::try_from(number).ok()?;
    (*side <= 1)
        .then(|| (Epoch(u64::from_be_bytes(*epoch)), *side == 0, u64::from_be_bytes(number)))
}

/// Returns a write of the canonical bytes of `value`.
#[must_use]
pub fn put<T: borsh::BorshSerialize>(column: Column, key: Vec<u8>, value: &T) -> Write {
    Write { column, key, value: Some(smt_types::codec::to_bytes(value)) }
}

/// Returns a write that deletes the row at `key`.
#[must_use]
pub fn delete(column: Column, key: Vec<u8>) -> Write {
    Write { column, key, value: None }
}

/// What the store keeps of a batch, together with this replica's vote on it, if any.
pub type StoredBatch = (Excerpt, Option<Vote>);

pub(crate) fn put_batch(digest: &Digest, batch: &Batch, vote: Option<&Vote>) -> Write {
    put(Column::Batch, digest.0.to_vec(), &(batch.as_excerpt(), vote))
}

/// Returns the payments that were fetched for the cut in progress, with their votes.
pub fn shelved(reader: &dyn Reader) -> impl Iterator<Item = (Excerpt, Certificate)> {
    rows(reader, Column::Shelf, &[], &[])
        .filter_map(|(_, value)| Canonical::from_bytes(&value, MAX_MESSAGE_BYTES).ok())
}

/// Returns `None` if the value is missing or cannot be decoded.
pub(crate) fn get<T: Canonical>(reader: &dyn Reader, column: Column, key: &[u8]) -> Option<T> {
    T::from_bytes(&reader.get(column, key)?, MAX_MESSAGE_BYTES).ok()
}

/// Like [`Reader::range`], but decodes the values, and skips those that cannot be decoded.
fn scan<T: Canonical>(
    reader: &dyn Reader,
    column: Column,
    prefix: &[u8],
    from: &[u8],
    limit: usize,
) -> Vec<T> {
    let rows = reader.range(column, prefix, from, limit);
    rows.iter().filter_map(|(_, value)| T::from_bytes(value, MAX_MESSAGE_BYTES).ok()).collect()
}

/// The page size of [`rows`], which is limited because some rows are megabytes long.
const PAGE_ROWS: usize = 256;

/// Returns all rows whose keys start with `prefix`, at or after `from`, in key order, read a page
/// at a time.
pub fn rows<'a>(
    reader: &'a dyn Reader,
    column: Column,
    prefix: &'a [u8],
    from: &[u8],
) -> impl Iterator<Item = (Vec<u8>, Vec<u8>)> + use<'a> {
    let mut next = Some(from.to_vec());
    let pages = std::iter::from_fn(move || {
        let page = reader.range(column, prefix, &next.take()?, PAGE_ROWS);
        next = page
            .last()
            .filter(|_| page.len() >= PAGE_ROWS)
            .map(|(last, _)| [last.as_slice(), &[0]].concat());
        Some(page)
    });
    pages.flatten()
}

/// Returns all evidence held, each with the replica it is against.
#[must_use]
pub fn evidence(reader: &dyn Reader) -> Vec<(Evidence, ReplicaIndex)> {
    scan(reader, Column::Evidence, &[], &[], usize::MAX)
}

/// Returns a stored batch.
#[must_use]
pub fn batch(reader: &dyn Reader, header: &Digest) -> Option<StoredBatch> {
    get(reader, Column::Batch, &header.0)
}

pub(crate) fn lock(reader: &dyn Reader, slot: &Slot) -> Option<SignedPayment> {
    get(reader, Column::Lock, &slot_key(slot))
}

/// Returns the first slot at or after `from` that has a lock in the store. Slots are ordered by
/// payer and then by seq, so the result can belong to another payer.
pub(crate) fn next_lock(reader: &dyn Reader, from: &Slot) -> Option<Slot> {
    let (key, _) = reader.range(Column::Lock, &[], &slot_key(from), 1).pop()?;
    Some(Slot { payer: Address(*key.first_chunk()?), seq: Seq(number_of(&key)?) })
}

/// Returns whether a batch is stored.
#[must_use]
pub fn has_batch(reader: &dyn Reader, header: &Digest) -> bool {
    reader.get(Column::Batch, &header.0).is_some()
}

/// Returns the header digest of the batch to which `gateway` has given `number`, in the committee
/// that begins with epoch `since`.
#[must_use]
pub fn number(
    reader: &dyn Reader,
    since: Epoch,
    gateway: ReplicaIndex,
    number: BatchNumber,
) -> Option<Digest> {
    get(reader, Column::Number, &number_key(since, gateway, number))
}

/// Returns a gateway's *watermark*: the highest of its batch numbers whose row has been pruned. The
/// caller must assume that we have voted on every number up to that watermark, even if the number
/// has no row.
#[must_use]
pub fn watermark(reader: &dyn Reader, since: Epoch, gateway: ReplicaIndex) -> Option<BatchNumber> {
    get(reader, Column::Number, &watermark_key(since, gateway))
}

/// Returns the highest stored batch number of a gateway, in the committee that begins with epoch
/// `since`. That number's row is never pruned.
///
/// A `Reader` cannot scan backwards, so this searches, with about 2 · log₂ n look-ups for n stored
/// numbers.
#[must_use]
pub fn newest_number(
    reader: &dyn Reader,
    since: Epoch,
    gateway: ReplicaIndex,
) -> Option<BatchNumber> {
    let prefix = watermark_key(since, gateway);
    let first_from = |number: u64| {
        let rows = reader.range(
            Column::Number,
            &prefix,
            &number_key(since, gateway, BatchNumber(number)),
            1,
        );
        rows.first().and_then(|(key, _)| number_of(key))
    };
    let (mut newest, mut step) =
        (first_from(watermark(reader, since, gateway).unwrap_or_default().0)?, 1u64);
    // Search exponentially: double the step until it overshoots, and halve it from then on.
    let mut is_bounded = false;
    while step > 0 {
        let later = newest.checked_add(step).and_then(first_from);
        (newest, is_bounded) = (later.unwrap_or(newest), is_bounded || later.is_none());
        step = if is_bounded { step / 2 } else { step.saturating_mul(2) };
    }
    Some(BatchNumber(newest))
}

/// Returns why a signing key that was used with this store has stopped voting permanently, or
/// `None` if no key has.
#[must_use]
pub fn retired(reader: &dyn Reader) -> Option<String> {
    scan(reader, Column::Retired, &[], &[], 1).pop()
}

/// Returns why a signing key has stopped voting for good, if it has. `row` is the public key, or is
/// empty for a key of the genesis committee.
pub(crate) fn retired_at(reader: &dyn Reader, row: &[u8]) -> Option<String> {
    get(reader, Column::Retired, row)
}

const HELD: &[u8] = b"held";

/// Returns the wall time at which this store first ran with `key`, in microseconds. It is 0 if the
/// operator has declared that the key never ran before. A node writes this time before it uses the
/// key.
#[must_use]
pub fn held_since(reader: &dyn Reader, key: &PublicKey) -> Option<u64> {
    get(reader, Column::Kept, &[HELD, key.as_bytes().as_slice()].concat())
}

/// Returns the write that stores the time that [`held_since`] reads.
#[must_use]
pub fn put_held_since(key: &PublicKey, time_us: u64) -> Write {
    put(Column::Kept, [HELD, key.as_bytes().as_slice()].concat(), &time_us)
}

const HAND_OVERS_MAX: usize = 64;

/// Returns the write that stores a hand-over. The caller must have verified the hand-over.
#[must_use]
pub fn put_hand_over(hand_over: &HandOver) -> Write {
    put(
        Column::HandOver,
        shard_number_key(hand_over.header.shard, hand_over.header.epoch.0),
        hand_over,
    )
}

pub(crate) fn has_hand_over(reader: &dyn Reader, shard: ShardAddress, closing: Epoch) -> bool {
    reader.get(Column::HandOver, &shard_number_key(shard, closing.0)).is_some()
}

/// Returns the hand-overs of a shard, oldest first.
#[must_use]
pub fn hand_overs(reader: &dyn Reader, shard: ShardAddress) -> Vec<HandOver> {
    scan(reader, Column::HandOver, &shard_key(shard), &shard_key(shard), MAX_HAND_OVERS)
}

/// Returns a shard's committees, starting with `genesis` and following the stored hand-overs. This
/// costs one Poseidon hash over the keys of each committee.
#[must_use]
pub fn succession(reader: &dyn Reader, genesis: &Arc<Committee>) -> Succession {
    Succession::restore(genesis.clone(), hand_overs(reader, genesis.shard()))
}

/// Returns the hand-overs that a peer lacks, in answer to its
/// [`Ask::HandOvers`](smt_types::message::Ask::HandOvers).
///
/// `known` is the list of that request.
#[must_use]
pub fn hand_overs_for(reader: &dyn Reader, known: &[(ShardAddress, Epoch)]) -> Vec<Message> {
    let known: std::collections::BTreeMap<ShardAddress, Epoch> = known.iter().copied().collect();
    let new = rows(reader, Column::HandOver, &[], &[]).filter_map(|(key, value)| {
        let since = known.get(&key_shard(&key)?);
        (number_of(&key)? >= since.map_or(0, |since| since.0)).then_some((since.is_none(), value))
    });
    let mut new: Vec<(bool, Vec<u8>)> = new.collect();
    new.sort_by_key(|(is_unlisted, _)| *is_unlisted);
    let decoded =
        new.iter().filter_map(|(_, value)| HandOver::from_bytes(value, MAX_MESSAGE_BYTES).ok());
    decoded.take(HAND_OVERS_MAX).map(|hand_over| Message::HandOver(Box::new(hand_over))).collect()
}

/// Returns a certificate with all known votes for a batch.
#[must_use]
pub fn certificate(reader: &dyn Reader, header: &Digest) -> Option<Certificate> {
    get(reader, Column::Certificate, &header.0)
}

/// Returns the applied records for a batch.
#[must_use]
pub fn applied(reader: &dyn Reader, header: &Digest) -> Vec<Applied> {
    scan(reader, Column::Applied, &header.0, &header.0, smt_types::committee::MAX_REPLICAS)
}

/// Returns one replica's applied record for a batch.
#[must_use]
pub fn applied_by(reader: &dyn Reader, header: &Digest, replica: ReplicaIndex) -> Option<Applied> {
    get(reader, Column::Applied, &applied_key(header, replica))
}

/// Returns our report for an epoch and view.
#[must_use]
pub fn report(reader: &dyn Reader, epoch: Epoch, view: View) -> Option<Report> {
    get(reader, Column::Report, &view_key(epoch, view))
}

/// Returns all our reports for an epoch, in order of view.
#[must_use]
pub fn reports(reader: &dyn Reader, epoch: Epoch) -> Vec<Report> {
    scan(reader, Column::Report, &epoch_key(epoch), &epoch_key(epoch), usize::MAX)
}

/// Returns our cut vote for an epoch, view and phase.
#[must_use]
pub fn cut_vote(reader: &dyn Reader, epoch: Epoch, view: View, phase: Phase) -> Option<CutVote> {
    get(reader, Column::CutVote, &phase_key(epoch, view, phase))
}

/// Returns all our cut votes for an epoch.
#[must_use]
pub fn cut_votes(reader: &dyn Reader, epoch: Epoch) -> Vec<CutVote> {
    scan(reader, Column::CutVote, &epoch_key(epoch), &epoch_key(epoch), usize::MAX)
}

/// Returns all our view changes for an epoch, in order of view.
#[must_use]
pub fn view_changes(reader: &dyn Reader, epoch: Epoch) -> Vec<ViewChange> {
    scan(reader, Column::ViewChange, &epoch_key(epoch), &epoch_key(epoch), usize::MAX)
}

/// Returns the highest prepared value of an epoch.
#[must_use]
pub fn prepared(reader: &dyn Reader, epoch: Epoch) -> Option<(CutValue, PhaseCertificate)> {
    get(reader, Column::Prepared, &epoch_key(epoch))
}

/// Returns our newest proposal.
#[must_use]
pub fn proposal(reader: &dyn Reader) -> Option<Proposal> {
    get(reader, Column::Proposal, &[])
}

/// Returns the decision of a cut. It is `None` for a pruned epoch even if the row still exists,
/// because the cut's batches may be gone.
#[must_use]
pub fn decision(reader: &dyn Reader, epoch: Epoch) -> Option<Decision> {
    if epoch < pruned(reader) { None } else { get(reader, Column::Cut, &epoch_key(epoch)) }
}

/// Returns the header that this replica has computed for an epoch.
#[must_use]
pub fn own_header(reader: &dyn Reader, epoch: Epoch) -> Option<StoredHeader> {
    get(reader, Column::OwnHeader, &epoch_key(epoch))
}

/// A header that this replica has computed, as it is stored.
#[derive(Clone, Debug, PartialEq, Eq, borsh::BorshSerialize, borsh::BorshDeserialize)]
pub struct StoredHeader {
    /// The header.
    pub header: smt_types::SnapshotHeader,
    /// The channels with other shards that the header's cut has changed.
    pub changes: smt_types::header::ChannelChanges,
    /// This replica's signature, if it has signed the header.
    pub signed: Option<SignedHeader>,
}

/// Returns a certified header.
#[must_use]
pub fn header(reader: &dyn Reader, shard: ShardAddress, epoch: Epoch) -> Option<CertifiedHeader> {
    get(reader, Column::Header, &shard_number_key(shard, epoch.0))
}

/// Returns the certified headers of a shard from `epoch` on.
#[must_use]
pub fn headers(
    reader: &dyn Reader,
    shard: ShardAddress,
    epoch: Epoch,
    limit: usize,
) -> Vec<CertifiedHeader> {
    scan(reader, Column::Header, &shard_key(shard), &shard_number_key(shard, epoch.0), limit)
}

/// What this replica knows of another shard from its headers.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, borsh::BorshSerialize, borsh::BorshDeserialize,
)]
pub struct RemoteShard {
    /// The epoch of the shard's newest known header.
    pub newest: Epoch,
    /// The epoch of the shard's newest known header that changed a channel with our shard.
    pub linked: Epoch,
    /// How many of our credits the shard is known to have consumed.
    pub consumed: u64,
}

/// Returns the other shards of which a store has headers.
#[must_use]
pub fn remote_shards(reader: &dyn Reader) -> std::collections::BTreeMap<ShardAddress, RemoteShard> {
    let rows = reader.range(Column::Other, &[], &[], usize::MAX);
    rows.iter()
        .filter_map(|(key, value)| {
            Some((key_shard(key)?, RemoteShard::from_bytes(value, 128).ok()?))
        })
        .collect()
}

/// Returns the epoch of the newest header of another shard.
#[must_use]
pub fn newest_of(reader: &dyn Reader, shard: ShardAddress) -> Option<Epoch> {
    let other: RemoteShard = get(reader, Column::Other, &shard_key(shard))?;
    Some(other.newest)
}

/// Returns the newest stored header of another shard that has changed a channel with our shard.
/// That header is never pruned.
#[must_use]
pub fn linked_header(reader: &dyn Reader, shard: ShardAddress) -> Option<CertifiedHeader> {
    let other: RemoteShard = get(reader, Column::Other, &shard_key(shard))?;
    header(reader, shard, other.linked)
}

/// Returns a replica's newest cut vote in a decided cut. For this replica itself, it is the newest
/// cut vote that it has cast.
#[must_use]
pub fn seen(reader: &dyn Reader, replica: ReplicaIndex) -> Option<CutVote> {
    get(reader, Column::Seen, &[replica.0])
}

/// Looks up a payment in the indexed cuts. Returns its batch's header digest, its index in that
/// batch, and the epoch of its cut.
#[must_use]
pub fn payment(reader: &dyn Reader, id: &PaymentId) -> Option<(Digest, u16, Epoch)> {
    let (epoch, batch, index) = get(reader, Column::Payment, &id.0.0)?;
    Some((cut_batch(reader, epoch, batch)?, index, epoch))
}

pub(crate) fn cut_batch_key(epoch: Epoch, number: u16) -> Vec<u8> {
    [&epoch.0.to_be_bytes()[..], &number.to_be_bytes()].concat()
}

/// Returns the header digest of the batch that has this `number` among those of an indexed cut.
#[must_use]
pub fn cut_batch(reader: &dyn Reader, epoch: Epoch, number: u16) -> Option<Digest> {
    get(reader, Column::CutBatch, &cut_batch_key(epoch, number))
}

/// Looks up a payment whose slot a cut has voided. Returns that slot, and the epoch of that cut.
#[must_use]
pub fn void(reader: &dyn Reader, id: &PaymentId) -> Option<(Slot, Epoch)> {
    get(reader, Column::Void, &id.0.0)
}

/// Returns the id and the slot of each void payment, from the cut of `epoch` on.
pub fn voids_from(reader: &dyn Reader, epoch: Epoch) -> impl Iterator<Item = (PaymentId, Slot)> {
    rows(reader, Column::Voided, &[], &epoch_key(epoch)).filter_map(|(key, _)| {
        let id = PaymentId(Digest(*key.last_chunk()?));
        Some((id, void(reader, &id)?.0))
    })
}

/// Returns a void payment itself, with the epoch of its cut. The store has it only until that epoch
/// is thinned, and only if the cut had room for it.
#[must_use]
pub fn void_payment(reader: &dyn Reader, id: &PaymentId) -> Option<(SignedPayment, Epoch)> {
    let (_, epoch) = void(reader, id)?;
    Some((get(reader, Column::VoidPayment, &void_key(epoch, id))?, epoch))
}

pub(crate) fn request(reader: &dyn Reader, key: &RequestKey) -> Option<PaymentId> {
    get(reader, Column::Request, &key.to_key())
}

pub(crate) fn put_request(key: &RequestKey, payment: &PaymentId) -> Write {
    put(Column::Request, key.to_key(), payment)
}

pub(crate) fn void_key(epoch: Epoch, id: &PaymentId) -> Vec<u8> {
    [&epoch_key(epoch)[..], &id.0.0].concat()
}

/// Returns the writes that record a payment at a void slot: one row by its id, and one by its epoch
/// for pruning.
pub(crate) fn put_void(id: &PaymentId, slot: &Slot, epoch: Epoch) -> [Write; 2] {
    [
        put(Column::Void, id.0.0.to_vec(), &(slot, epoch)),
        put(Column::Voided, void_key(epoch, id), &()),
    ]
}

/// Returns the key of the parcel that brings a channel to `count` credits.
pub(crate) fn parcel_key(peer: ShardAddress, count: u64) -> Vec<u8> {
    shard_number_key(peer, count.saturating_sub(1))
}

/// Returns the write that stores a parcel sent to or received from `peer`. `column` selects the
/// outbox or the inbox.
#[must_use]
pub fn put_parcel(column: Column, peer: ShardAddress, parcel: &Parcel) -> Write {
    put(column, parcel_key(peer, parcel.after().count), parcel)
}

/// Returns the parcel that contains credit `number` of the channel with `peer`. `column` selects
/// the outbox or the inbox.
#[must_use]
pub fn parcel(
    reader: &dyn Reader,
    column: Column,
    peer: ShardAddress,
    number: u64,
) -> Option<Parcel> {
    let found: Parcel =
        scan(reader, column, &shard_key(peer), &shard_number_key(peer, number), 1).pop()?;
    (found.before().count <= number).then_some(found)
}

pub(crate) fn parcel_ending_at(
    reader: &dyn Reader,
    column: Column,
    peer: ShardAddress,
    count: u64,
) -> Option<Parcel> {
    get(reader, column, &parcel_key(peer, count))
}

/// Returns the parcels of the channel with `peer` that hold the credits `first..count`. If they do
/// not all fit into a message, the oldest parcels are left out. Returns `None` if no stored parcel
/// ends at `count`.
#[must_use]
pub fn stretch(
    reader: &dyn Reader,
    column: Column,
    peer: ShardAddress,
    first: u64,
    count: u64,
) -> Option<Stretch> {
    Stretch::gather(first, count, |count| parcel_ending_at(reader, column, peer, count))
}

/// Returns a credit received from another shard, which is kept as long as the history that refers
/// to it. This reads and hashes its whole parcel.
#[must_use]
pub fn credit(reader: &dyn Reader, source: ShardAddress, number: u64) -> Option<Credit> {
    let parcel = parcel(reader, Column::Inbox, source, number)?;
    parcel.numbered().find(|(found, _)| *found == number).map(|(_, credit)| credit.clone())
}

/// Returns the epoch of the cut that has recorded the credit `id` in the shard's history. The
/// credit can come from another shard or from an object of this shard, or can hold a cut's fees.
#[must_use]
pub fn credited(reader: &dyn Reader, id: &PaymentId) -> Option<Epoch> {
    get(reader, Column::Credited, &id.0.0)
}
