//! The store's rows. `columns` declares the types of each column, and [`Rows`] reads and writes
//! them. The functions here read or write several rows together. A batch is identified by the
//! digest of its header, so `header: &Digest` names a batch.

mod columns;
mod kept;
mod key;
mod log;
mod rows;

pub use columns::*;
pub use kept::*;
pub use key::{Key, Prefix};
pub use log::*;
pub use rows::{AnyRows, Rows, Scan};

use crate::ports::{Reader, Write};
use smt_types::batch::Batch;
use smt_types::credit::{Credit, Parcel, Stretch};
use smt_types::header::CertifiedHeader;
use smt_types::message::Message;
use smt_types::report::Report;
use smt_types::seat::MAX_HAND_OVERS;
use smt_types::vote::{Applied, Vote};
use smt_types::{
    BatchHeader, BatchNumber, Committee, Digest, Epoch, HandOver, PaymentId, ReplicaIndex,
    ShardAddress, SignedPayment, Slot, Succession,
};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Returns the key of a cut in the ledger's columns for undoing it. It has only one byte, so later
/// cuts overwrite the rows of headers that this replica has never seen certified.
#[must_use]
pub fn undo_key(epoch: Epoch) -> u8 {
    epoch.0.to_le_bytes()[0]
}

/// Returns the writes that record a batch's eviction from memory while `epoch` is the newest cut.
/// The record goes into `evictions`, which determines when the batch is pruned.
pub(crate) fn forget(evictions: Evictions, header: &BatchHeader, epoch: Epoch) -> [Write; 3] {
    let digest = header.digest();
    [
        LIVE.delete(digest),
        evictions.put((epoch, digest), &(header.gateway, header.number)),
        LAST_FORGOTTEN.put(digest, &epoch),
    ]
}

pub(crate) fn put_batch(digest: &Digest, batch: &Batch, vote: Option<&Vote>) -> Write {
    BATCHES.put_as(*digest, &(batch.as_excerpt(), vote))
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
    let first_from = |number: u64| {
        let numbers = NUMBERS.scan(reader).under((since, gateway));
        let ((.., found), _) = numbers.from((since, gateway, BatchNumber(number))).first()?;
        Some(found.0)
    };
    let watermark = WATERMARKS.get(reader, (since, gateway)).unwrap_or_default();
    let (mut newest, mut step) = (first_from(watermark.0)?, 1u64);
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
    RETIRED.scan(reader).values().next()
}

const HAND_OVERS_MAX: usize = 64;

/// Returns the write that stores a hand-over. The caller must have verified the hand-over.
#[must_use]
pub fn put_hand_over(hand_over: &HandOver) -> Write {
    HAND_OVERS.put((hand_over.header.shard, hand_over.header.epoch), hand_over)
}

/// Returns the hand-overs of a shard, oldest first.
#[must_use]
pub fn hand_overs(reader: &dyn Reader, shard: ShardAddress) -> Vec<HandOver> {
    HAND_OVERS.scan(reader).under(shard).limit(MAX_HAND_OVERS).values().collect()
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
    let known: BTreeMap<ShardAddress, Epoch> = known.iter().copied().collect();
    let is_new = |(shard, closing): &_| known.get(shard).is_none_or(|since| closing >= since);
    let mut new: Vec<_> = HAND_OVERS.scan(reader).keys().filter(is_new).collect();
    new.sort_by_key(|(shard, _)| !known.contains_key(shard));
    let found = new.into_iter().filter_map(|key| HAND_OVERS.get(reader, key));
    found.take(HAND_OVERS_MAX).map(|hand_over| Message::HandOver(Box::new(hand_over))).collect()
}

/// Returns the applied records for a batch.
#[must_use]
pub fn applied(reader: &dyn Reader, header: &Digest) -> Vec<Applied> {
    APPLIED.scan(reader).under(*header).values().collect()
}

/// Returns all our reports for an epoch, in order of view.
#[must_use]
pub fn reports(reader: &dyn Reader, epoch: Epoch) -> Vec<Report> {
    REPORTS.scan(reader).under(epoch).values().collect()
}

/// Returns the certified headers of a shard from `epoch` on.
#[must_use]
pub fn headers(
    reader: &dyn Reader,
    shard: ShardAddress,
    epoch: Epoch,
    limit: usize,
) -> Vec<CertifiedHeader> {
    HEADERS.scan(reader).under(shard).from((shard, epoch)).limit(limit).values().collect()
}

/// Returns the write that stores a certified header.
pub(crate) fn put_header(certified: &CertifiedHeader) -> Write {
    HEADERS.put((certified.header.shard, certified.header.epoch), certified)
}

/// Returns the other shards of which a store has headers.
#[must_use]
pub fn remote_shards(reader: &dyn Reader) -> BTreeMap<ShardAddress, RemoteShard> {
    REMOTE_SHARDS.scan(reader).rows().collect()
}

/// Returns the epoch of the newest header of another shard.
#[must_use]
pub fn newest_of(reader: &dyn Reader, shard: ShardAddress) -> Option<Epoch> {
    Some(REMOTE_SHARDS.get(reader, shard)?.newest)
}

/// Returns the newest stored header of another shard that lists a channel with our shard.
/// That header is never pruned.
#[must_use]
pub fn linked_header(reader: &dyn Reader, shard: ShardAddress) -> Option<CertifiedHeader> {
    HEADERS.get(reader, (shard, REMOTE_SHARDS.get(reader, shard)?.linked))
}

/// Looks up a payment in the cuts that are kept. Returns its batch's header digest, its index in that
/// batch, and the epoch of its cut.
#[must_use]
pub fn payment(reader: &dyn Reader, id: &PaymentId) -> Option<(Digest, u16, Epoch)> {
    let (epoch, batch, index) = PAYMENTS.get(reader, *id)?;
    Some((CUT_BATCHES.get(reader, (epoch, batch))?, index, epoch))
}

/// Returns the epoch of the kept cut that has recorded a credit.
#[must_use]
pub fn credited(reader: &dyn Reader, id: PaymentId) -> Option<Epoch> {
    // The index can show a row just before its cut is committed.
    CREDITED.get(reader, id).filter(|epoch| *epoch >= pruned(reader) && CUTS.has(reader, *epoch))
}

/// Returns the id and the slot of each void payment, from the cut of `epoch` on.
pub fn voids_from(reader: &dyn Reader, epoch: Epoch) -> impl Iterator<Item = (PaymentId, Slot)> {
    let voided = VOIDED.scan(reader).from(epoch).keys();
    voided.filter_map(|(_, id)| Some((id, VOIDS.get(reader, id)?.0)))
}

/// Returns a void payment itself, with the epoch of its cut. The store has it only until that epoch
/// is thinned, and only if the cut had room for it.
#[must_use]
pub fn void_payment(reader: &dyn Reader, id: &PaymentId) -> Option<(SignedPayment, Epoch)> {
    let (_, epoch) = VOIDS.get(reader, *id)?;
    Some((VOID_PAYMENTS.get(reader, (epoch, *id))?, epoch))
}

/// Returns the key of the parcel that brings the channel with `peer` to `count` credits.
pub(crate) fn parcel_key(peer: ShardAddress, count: u64) -> (ShardAddress, u64) {
    (peer, count.saturating_sub(1))
}

/// Returns the write that stores a parcel sent to or received from `peer`.
#[must_use]
pub fn put_parcel(parcels: Parcels, peer: ShardAddress, parcel: &Parcel) -> Write {
    parcels.put(parcel_key(peer, parcel.after().count), parcel)
}

/// Returns the parcel that contains credit `number` of the channel with `peer`.
#[must_use]
pub fn parcel(
    reader: &dyn Reader,
    parcels: Parcels,
    peer: ShardAddress,
    number: u64,
) -> Option<Parcel> {
    let (_, found) = parcels.scan(reader).under(peer).from((peer, number)).first()?;
    (found.before().count <= number).then_some(found)
}

/// Returns the parcels of the channel with `peer` that hold the credits `first..count`. If they do
/// not all fit into a message, the oldest parcels are left out. Returns `None` if no stored parcel
/// ends at `count`.
#[must_use]
pub fn stretch(
    reader: &dyn Reader,
    parcels: Parcels,
    peer: ShardAddress,
    first: u64,
    count: u64,
) -> Option<Stretch> {
    Stretch::gather(first, count, |count| parcels.get(reader, parcel_key(peer, count)))
}

/// Returns a credit received from another shard, which is kept as long as the history that refers
/// to it. This reads and hashes its whole parcel.
#[must_use]
pub fn credit(reader: &dyn Reader, source: ShardAddress, number: u64) -> Option<Credit> {
    let parcel = parcel(reader, INBOX, source, number)?;
    parcel.numbered().find(|(found, _)| *found == number).map(|(_, credit)| credit.clone())
}
