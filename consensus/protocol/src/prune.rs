//! Deletes the records of old epochs from the store.
//!
//! An operator can limit how many epochs a replica retains, and everything older is then deleted.
//! Without such a limit, old epochs are only *thinned*: their payments are kept, but records such
//! as reports and cut votes are deleted.
//!
//! Each call of [`Pruner::next`] returns a slice: a small set of deletions of rows that are older
//! than the [`Horizon`]. Before anything is deleted, the first epoch that stays complete is
//! recorded ([`stored::pruned`]), and readers treat all earlier epochs as incomplete.
//!
//! # Finding old records
//!
//! Pruning does not store its progress, and simply starts again after a crash. That works because
//! every record that accumulates either has an epoch in its key, or can be found from such a
//! record:
//!
//! - Each cut has a [manifest](crate::index), which leads to the credits that it has consumed.
//! - When a batch is evicted from memory, an [eviction record](stored::FORGOTTEN) is written under
//!   the current epoch. It leads to the batch and its votes.
//!
//! # Batch numbers
//!
//! A replica stores the gateways' batch numbers so that it never votes for two batches with the
//! same number. Deleting a batch also deletes its number, which would allow a second vote. So
//! pruning records the gateway's [watermark](stored::WATERMARKS), and the replica never votes on a
//! number up to the watermark.
//!
//! # Exceptions
//!
//! These records are kept however old they are:
//!
//! - the newest record of each kind that this replica has signed;
//! - each gateway's newest batch, and the batches that are still in memory;
//! - evidence of misbehaviour;
//! - the rows of the [index](crate::index), which the driver drops, and among them request ids,
//!   which have their own limit ([`crate::requests`]);
//! - hand-overs, and the last header of each closed committee;
//! - the nodes of the hash tree over the shard's history;
//! - credits that are not consumed;
//! - for each channel, the newest header of each of its two shards that has changed the channel,
//!   because that header proves the channel's state.

mod retention;

pub use retention::{Retention, Written};

use crate::ports::{Column, Reader, Write};
use crate::stored::{self, Evictions, Key as _, Rows};
use smt_types::{BatchNumber, Canonical, Digest, Epoch, ReplicaIndex, ShardAddress};
use std::collections::{BTreeMap, BTreeSet};

/// The minimum number of epochs that a replica retains. So a peer that has missed up to this many
/// cuts can still fetch them one by one.
pub const RETAINED_MIN: u64 = 64;

/// The number of epochs after which a replica that keeps all payments thins an epoch. That is a few
/// hours, which gives other nodes enough time to fetch the epoch.
pub const WHOLE_EPOCHS: u64 = 8_192;

/// The minimum number of epochs for which headers are kept. Proving a cut takes time, and the cut's
/// headers must still exist when the proof is finished.
pub(crate) const HEADERS_MIN: u64 = 1024;

/// The maximum number of rows deleted in one slice. The store commits that many in a millisecond or
/// two.
const SLICE_ROWS: usize = 1024;

/// The maximum number of batches deleted in one slice, each of which has several rows. It also
/// limits how many potentially large rows are read at once.
const SLICE_LARGE_ROWS: usize = 64;

const PAGE_ENTRIES: usize = 8;
/// A slice ends once it has deleted this many bytes of log entries and outcomes.
const SLICE_BYTES: usize = 4 << 20;

/// A generous estimate of a column's rows per epoch or log position, which only sizes reads.
const ROWS_PER_NUMBER: u64 = 8;

/// The columns whose keys begin with an epoch, and whose rows can be deleted without looking
/// anything else up.
const BY_EPOCH: [Column; 8] = [
    Column::Report,
    Column::CutVote,
    Column::ViewChange,
    Column::Prepared,
    Column::Cut,
    Column::OwnHeader,
    Column::Parts,
    Column::VoidPayment,
];

/// The boundaries before which records are deleted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Horizon {
    /// The first epoch of our shard that is kept.
    pub epoch: Epoch,
    /// The first epoch that is kept in full. From `epoch` up to here, only the payments are kept.
    pub whole: Epoch,
    /// For each shard, the epoch of the first header that is kept. Our outgoing credits are deleted
    /// too if an earlier header shows that the shard has consumed them.
    pub headers: BTreeMap<ShardAddress, Epoch>,
    /// For each shard, a second boundary for our outgoing credits. A credit is deleted once a
    /// header before this epoch shows that the shard has consumed it. This boundary can be later
    /// than the one in `headers`, because credits take much space and provers need only the
    /// headers.
    pub credits: BTreeMap<ShardAddress, Epoch>,
}

impl Horizon {
    /// Returns the horizon of a replica of shard `here` whose newest cut is `decided`. It keeps
    /// `retained` epochs, or all payments if `retained` is 0.
    #[must_use]
    pub fn new(reader: &dyn Reader, here: ShardAddress, decided: Epoch, retained: u64) -> Horizon {
        let whole = if retained == 0 { WHOLE_EPOCHS } else { retained };
        let others =
            stored::remote_shards(reader).into_iter().map(|(shard, remote)| (shard, remote.newest));
        let newest: Vec<(ShardAddress, Epoch)> = others.chain([(here, decided)]).collect();
        let keeping = |epochs| {
            newest
                .iter()
                .map(|(shard, newest)| (*shard, Epoch(newest.0.saturating_sub(epochs))))
                .collect()
        };
        let (headers, credits) = (keeping(whole.max(HEADERS_MIN)), keeping(whole));
        let whole = Epoch(decided.0.saturating_sub(whole));
        let epoch = if retained == 0 { Epoch(0) } else { whole };
        Horizon { epoch, whole, headers, credits }
    }
}

/// Returns the first position of the log that no cut before `epoch` includes, or 0 if that is not
/// known.
fn first_position(reader: &dyn Reader, epoch: Epoch) -> u64 {
    let Some(end) = stored::decision(reader, epoch).map(|decision| decision.value.log.end.position)
    else {
        return 0;
    };
    // If an earlier cut has added position `end`, the cut of `epoch` has added no entries.
    match stored::log_cut(reader, end) {
        Some((found, _, first, _)) if found == epoch => first,
        _ => end.saturating_add(1),
    }
}

/// Finds the records that are older than a horizon, and returns the writes that delete them. It
/// reads only committed records, so it may run concurrently with the replica if its caller
/// observes [`Pruner::is_current`].
#[derive(Debug)]
pub struct Pruner {
    here: ShardAddress,
    /// Where to resume scanning, for each column and key prefix. All earlier rows have been deleted
    /// or deliberately kept. Scanning from the start each time would read the tombstones of all
    /// deleted rows.
    resume_at: BTreeMap<(Column, Vec<u8>), Vec<u8>>,
    /// For each other shard, the epoch of the next old header to read, and how many of our credits
    /// the headers so far show as consumed.
    consumed: BTreeMap<ShardAddress, (Epoch, u64)>,
    /// The old headers that were kept because each is the newest proof of some channel's state.
    /// Such a header is deleted once a later header proves the state of that channel.
    spared: BTreeSet<(ShardAddress, Epoch)>,
    /// The batches that the newest slice deletes, each with the epoch of its last eviction.
    batches: Vec<(Epoch, Digest)>,
}

type Row = (Vec<u8>, Vec<u8>);

impl Pruner {
    /// Creates a pruner for the store of a replica of shard `here`. It starts at the oldest
    /// records, so it also revisits those that an earlier pruner had to keep.
    #[must_use]
    pub fn new(here: ShardAddress) -> Pruner {
        Pruner {
            here,
            resume_at: BTreeMap::new(),
            consumed: BTreeMap::new(),
            spared: BTreeSet::new(),
            batches: Vec::new(),
        }
    }

    /// Returns whether the newest slice may still be committed. A cut can take payments from a
    /// batch of any age, and the slice would then delete them together with our new applied record.
    ///
    /// No other commit may come between this check and the slice's commit. If the check fails, the
    /// caller must drop the slice and call [`Pruner::start_again`].
    #[must_use]
    pub fn is_current(&self, reader: &dyn Reader) -> bool {
        self.batches.iter().all(|eviction| is_last_eviction(reader, *eviction))
    }

    /// Returns to the oldest records.
    pub fn start_again(&mut self) {
        *self = Pruner::new(self.here);
    }

    /// Returns the next slice of deletions. The caller must commit them atomically, before the next
    /// call. The result is empty when nothing older than `horizon` is left.
    pub fn next(&mut self, reader: &dyn Reader, horizon: &Horizon) -> Vec<Write> {
        self.batches.clear();
        if stored::pruned(reader) < horizon.epoch {
            // Wait until the old cuts' index rows are durable. Their request ids must outlast them,
            // and after a crash the rows are made from the cuts' batches.
            let unindexed = stored::UNINDEXED.scan(reader).limit(1).keys().next();
            let is_indexed = unindexed.is_none_or(|epoch| epoch >= horizon.epoch);
            return if is_indexed {
                vec![stored::PRUNED.put((), &horizon.epoch)]
            } else {
                Vec::new()
            };
        }
        if stored::thinned(reader) < horizon.whole {
            return vec![stored::THINNED.put((), &horizon.whole)];
        }
        let steps = [
            Pruner::prune_manifests,
            Pruner::prune_voids,
            Pruner::prune_batches,
            Pruner::prune_unused,
            Pruner::prune_log,
            Pruner::prune_cuts,
            Pruner::prune_credits,
            Pruner::prune_headers,
        ];
        steps
            .iter()
            .map(|step| step(self, reader, horizon))
            .find(|writes| !writes.is_empty())
            .unwrap_or_default()
    }

    /// Returns up to `limit` rows whose keys begin with `prefix` followed by a number below `end`,
    /// starting where the last slice ended.
    fn old_rows(
        &self,
        reader: &dyn Reader,
        column: Column,
        prefix: &[u8],
        end: u64,
        limit: usize,
    ) -> Vec<Row> {
        let from = self.resume_at.get(&(column, prefix.to_vec())).map_or(prefix, Vec::as_slice);
        let number = |key: &[u8]| {
            key.get(prefix.len()..)?.first_chunk::<8>().map(|bytes| u64::from_be_bytes(*bytes))
        };
        // Estimate from the first row how many old rows there can be. Rows beyond the last old one
        // would be read in vain, and may be large.
        let first = reader.range(column, prefix, from, 1).first().and_then(|(key, _)| number(key));
        let left =
            first.map_or(0, |first| end.saturating_sub(first)).saturating_mul(ROWS_PER_NUMBER);
        let mut rows = match usize::try_from(left).unwrap_or(usize::MAX).min(limit) {
            0 => Vec::new(),
            limit => reader.range(column, prefix, from, limit),
        };
        rows.truncate(
            rows.partition_point(|(key, _)| number(key).is_some_and(|number| number < end)),
        );
        rows
    }

    fn resume_after(&mut self, column: Column, prefix: &[u8], rows: &[Row]) {
        if let Some((last, _)) = rows.last() {
            self.resume_at.insert((column, prefix.to_vec()), [last.as_slice(), &[0]].concat());
        }
    }

    /// Returns the next [old rows](Pruner::old_rows) of a column decoded, and moves past them.
    fn take_old<K: stored::Key, V: Canonical>(
        &mut self,
        reader: &dyn Reader,
        rows: &Rows<K, V>,
        prefix: &[u8],
        end: u64,
        limit: usize,
    ) -> Vec<(K, V)> {
        let old = self.old_rows(reader, rows.column, prefix, end, limit);
        self.resume_after(rows.column, prefix, &old);
        old.iter().map_while(|(key, value)| rows.read(reader, key, value)).collect()
    }

    fn prune_manifests(&mut self, reader: &dyn Reader, horizon: &Horizon) -> Vec<Write> {
        let rows = self.take_old(reader, stored::INDEXED, &[], horizon.epoch.0, 1);
        rows.iter().flat_map(|(epoch, manifest)| manifest.deletions(*epoch)).collect()
    }

    fn prune_voids(&mut self, reader: &dyn Reader, horizon: &Horizon) -> Vec<Write> {
        let rows = self.take_old(reader, stored::VOIDED, &[], horizon.epoch.0, SLICE_ROWS);
        let both =
            |((epoch, id), ())| [stored::VOIDS.delete(id), stored::VOIDED.delete((epoch, id))];
        rows.into_iter().flat_map(both).collect()
    }

    fn prune_batches(&mut self, reader: &dyn Reader, horizon: &Horizon) -> Vec<Write> {
        self.delete_evicted(reader, stored::FORGOTTEN, horizon.epoch)
    }

    /// Deletes a slice of the batches of which no cut has taken anything. Nobody has paid for them,
    /// so they go even if all payments are kept.
    fn prune_unused(&mut self, reader: &dyn Reader, horizon: &Horizon) -> Vec<Write> {
        self.delete_evicted(reader, stored::UNUSED, horizon.whole.max(horizon.epoch))
    }

    /// Deletes a slice of the batches with eviction records in `records` from before `end`, and
    /// raises their gateways' watermarks.
    fn delete_evicted(
        &mut self,
        reader: &dyn Reader,
        records: Evictions,
        end: Epoch,
    ) -> Vec<Write> {
        let rows = self.take_old(reader, records, &[], end.0, SLICE_LARGE_ROWS);
        if rows.is_empty() {
            return Vec::new();
        }
        // The first epochs of the committees, the newest first.
        let closed = stored::hand_overs(reader, self.here).into_iter().rev();
        let committees: Vec<Epoch> =
            closed.filter_map(|last| last.header.epoch.next()).chain([Epoch(0)]).collect();
        let mut newest: BTreeMap<(Epoch, ReplicaIndex), Option<BatchNumber>> = BTreeMap::new();
        let mut watermarks: BTreeMap<(Epoch, ReplicaIndex), BatchNumber> = BTreeMap::new();
        let mut writes = Vec::new();
        for ((epoch, digest), (gateway, number)) in rows {
            if is_last_eviction(reader, (epoch, digest)) {
                // Batch numbers are stored per committee, so find the committee under which
                // `number` maps to this batch. There is none if the gateway had already used the
                // number for another batch.
                let has_it = |since: &Epoch| {
                    stored::NUMBERS.get(reader, (*since, gateway, number)) == Some(digest)
                };
                let since = committees.iter().copied().find(has_it);
                let is_newest = since.is_some_and(|since| {
                    let find = || stored::newest_number(reader, since, gateway);
                    *newest.entry((since, gateway)).or_insert_with(find) == Some(number)
                });
                if is_newest {
                    // Keep the gateway's newest batch. The gateway's numbering continues from it,
                    // and after a restart the gateway may ask us for the last batch that it has
                    // signed. Move the eviction record to a later epoch, so that a later pass
                    // checks the batch again.
                    writes.push(records.put((end, digest), &(gateway, number)));
                } else {
                    writes.extend(delete_batch(reader, digest));
                    self.batches.push((epoch, digest));
                    if let Some(since) = since {
                        writes.push(stored::NUMBERS.delete((since, gateway, number)));
                        let stored =
                            || stored::WATERMARKS.get(reader, (since, gateway)).unwrap_or_default();
                        let watermark = watermarks.entry((since, gateway)).or_insert_with(stored);
                        *watermark = number.max(*watermark);
                    }
                }
            }
            writes.push(records.delete((epoch, digest)));
        }
        writes.extend(watermarks.iter().map(|(key, number)| stored::WATERMARKS.put(*key, number)));
        writes
    }

    /// Deletes a slice of the log entries of old cuts, with their operations' outcomes. Also
    /// deletes our log votes, which unlike the entries are not kept in thinned epochs.
    fn prune_log(&mut self, reader: &dyn Reader, horizon: &Horizon) -> Vec<Write> {
        let [first, whole] = [horizon.epoch, horizon.whole.max(horizon.epoch)]
            .map(|epoch| first_position(reader, epoch));
        let mut writes = self.delete_old_rows(reader, Column::LogVote, &[], whole);
        let mut bytes = 0usize;
        while writes.len() < SLICE_ROWS && bytes < SLICE_BYTES {
            let rows = self.take_old(reader, stored::ENTRIES, &[], first, PAGE_ENTRIES);
            if rows.is_empty() {
                writes.extend(self.delete_old_rows(reader, Column::LogCut, &[], first));
                break;
            }
            for (key, entry) in rows {
                let (outcomes, answers) = stored::delete_outcomes(reader, &entry);
                writes.extend(outcomes);
                writes.extend(stored::delete_object_log(reader, &entry));
                let length = borsh::object_length(&entry).unwrap_or(usize::MAX);
                bytes = bytes.saturating_add(answers).saturating_add(length);
                writes.push(stored::ENTRIES.delete(key));
            }
        }
        writes
    }

    /// Deletes a slice of the rows whose keys begin with `prefix` followed by a number below `end`.
    /// It reads up to `SLICE_ROWS` rows at once, so it is meant for columns with small rows.
    fn delete_old_rows(
        &mut self,
        reader: &dyn Reader,
        column: Column,
        prefix: &[u8],
        end: u64,
    ) -> Vec<Write> {
        let rows = self.old_rows(reader, column, prefix, end, SLICE_ROWS);
        self.resume_after(column, prefix, &rows);
        rows.into_iter().map(|(key, _)| Write::delete(column, key)).collect()
    }

    /// Deletes a slice of the old rows in the `BY_EPOCH` columns.
    fn prune_cuts(&mut self, reader: &dyn Reader, horizon: &Horizon) -> Vec<Write> {
        for column in BY_EPOCH {
            loop {
                let mut rows = self.old_rows(
                    reader,
                    column,
                    &[],
                    horizon.whole.max(horizon.epoch).0,
                    SLICE_LARGE_ROWS,
                );
                // Keep the column's newest row. Do not move the resume point past it, because it
                // must be deleted once there is a newer one.
                rows.pop_if(|(key, _)| {
                    reader.range(column, &[], &[key.as_slice(), &[0]].concat(), 1).is_empty()
                });
                if rows.is_empty() {
                    break;
                }
                self.resume_after(column, &[], &rows);
                // Keep a cut as long as its payments are kept, because it records what became of
                // their slots.
                let has_payments = |key: &[u8]| {
                    let is_kept = key >= horizon.epoch.to_key().as_slice();
                    let has_index_record = || {
                        [Column::Unindexed, Column::Indexed]
                            .iter()
                            .any(|index| reader.get(*index, key).is_some())
                    };
                    column == Column::Cut && is_kept && has_index_record()
                };
                let old = rows.into_iter().filter(|(key, _)| !has_payments(key));
                let writes: Vec<Write> = old.map(|(key, _)| Write::delete(column, key)).collect();
                if !writes.is_empty() {
                    return writes;
                }
            }
        }
        Vec::new()
    }

    /// Deletes a slice of our outgoing credits that their destination has consumed, according to
    /// its old headers. No account history refers to these credits, so they are deleted even if all
    /// payments are kept.
    fn prune_credits(&mut self, reader: &dyn Reader, horizon: &Horizon) -> Vec<Write> {
        let here = self.here;
        for (shard, first) in horizon.headers.iter().filter(|(shard, _)| **shard != here) {
            let end = *horizon.credits.get(shard).unwrap_or(first).max(first);
            let (next, consumed) = self.consumed.entry(*shard).or_default();
            while *next < end {
                let left = usize::try_from(end.0.saturating_sub(next.0)).unwrap_or(usize::MAX);
                let headers = stored::headers(reader, *shard, *next, left.min(SLICE_LARGE_ROWS));
                *next = headers
                    .last()
                    .and_then(|last| last.header.epoch.next())
                    .map_or(end, |after| after.min(end));
                let changes = headers
                    .iter()
                    .filter(|old| old.header.epoch < end)
                    .filter_map(|old| old.changes.with(here));
                *consumed = changes.map(|change| change.received.count).fold(*consumed, u64::max);
            }
            let consumed = *consumed;
            let writes = self.delete_old_rows(reader, Column::Outbox, &shard.to_key(), consumed);
            if !writes.is_empty() {
                return writes;
            }
        }
        Vec::new()
    }

    /// Deletes a slice of the old headers, except those that still prove a channel's state.
    fn prune_headers(&mut self, reader: &dyn Reader, horizon: &Horizon) -> Vec<Write> {
        // For each channel, `LastChange` has the epoch of our newest header that changed it, and
        // `linked` has that of the other shard's.
        let ours = stored::LAST_CHANGES.scan(reader).values().map(|epoch| (self.here, epoch));
        let theirs =
            stored::remote_shards(reader).into_iter().map(|(shard, remote)| (shard, remote.linked));
        let needed: BTreeSet<(ShardAddress, Epoch)> = ours.chain(theirs).collect();
        // If a header that we kept is no longer needed, scan its shard from the start again.
        for (shard, _) in self.spared.extract_if(.., |spared| !needed.contains(spared)) {
            self.resume_at.remove(&(Column::Header, shard.to_key()));
        }
        for (shard, first) in &horizon.headers {
            loop {
                let rows = self.take_old(
                    reader,
                    stored::HEADERS,
                    &shard.to_key(),
                    first.0,
                    SLICE_LARGE_ROWS,
                );
                if rows.is_empty() {
                    break;
                }
                let (spared, old): (Vec<_>, Vec<_>) =
                    rows.into_iter().map(|(key, _)| key).partition(|key| needed.contains(key));
                self.spared.extend(spared);
                let old = old.into_iter().filter(|key| !stored::HAND_OVERS.has(reader, *key));
                let writes: Vec<Write> = old.map(|key| stored::HEADERS.delete(key)).collect();
                if !writes.is_empty() {
                    return writes;
                }
            }
        }
        Vec::new()
    }
}

/// Returns whether an eviction record is the batch's last, so that the batch may be
/// deleted. That is not the case if a cut has since taken payments of the batch. Such a cut writes
/// a later eviction record, through which the batch is deleted.
fn is_last_eviction(reader: &dyn Reader, (epoch, digest): (Epoch, Digest)) -> bool {
    // The replica may be evicting the batch right now, which moves it from `LIVE` to `FORGOTTEN`.
    // Read the columns in that same order, so that we see the batch in at least one of them.
    !stored::LIVE.has(reader, digest)
        && stored::LAST_FORGOTTEN.get(reader, digest).is_none_or(|last| last <= epoch)
}

fn delete_batch(reader: &dyn Reader, digest: Digest) -> impl Iterator<Item = Write> {
    let applied = stored::APPLIED.scan(reader).under(digest).keys();
    applied.map(|key| stored::APPLIED.delete(key)).chain([
        stored::LAST_FORGOTTEN.delete(digest),
        stored::CERTIFICATES.delete(digest),
        stored::BATCHES.delete(digest),
    ])
}
