//! Deleting what old epochs have left: everything, for a replica that keeps only its last ones; for
//! all others what no payment needs.
//!
//! Everything that grows is filed by epoch, or found from something that is: paid debts
//! ([`crate::index`]) lead to histories and look-ups by id, notes of forgotten batches to batches
//! with their votes. So nothing has to be remembered of how far a deletion has come: whatever is
//! older than the [`Horizon`] is deleted, in slices, also after a crash. The first write says from
//! which epoch on everything is there ([`stored::pruned`]); readers take nothing of earlier ones
//! for complete.
//!
//! A batch's number goes with it, and raises its gateway's watermark ([`stored::watermark`]). No
//! number up to that is voted on again.
//!
//! What stays, however old: the newest record of each kind that this replica has signed, each
//! gateway's newest batch, evidence, batches that are not forgotten, hand-overs and closing
//! headers, the nodes of the history, credits that are not consumed, and the newest header of
//! either side that lists a channel.

mod retention;

pub use retention::{Retention, Written};

use crate::index::Owed;
use crate::ports::{Column, Reader, Write};
use crate::stored::{self, shard_key};
use smt_types::batch::MAX_BATCH_PAYMENTS;
use smt_types::committee::MAX_REPLICAS;
use smt_types::log::Entry;
use smt_types::message::MAX_MESSAGE_BYTES;
use smt_types::{BatchNumber, Canonical, Digest, Epoch, ReplicaIndex, ShardAddress};
use std::collections::{BTreeMap, BTreeSet};

/// Fewest epochs that can be kept: as many cuts are caught up one by one by a replica that was
/// away.
pub const RETAINED_MIN: u64 = 64;

/// Epochs of which a replica that deletes no payments keeps everything: some hours, longer than
/// others need to hear of them.
pub const WHOLE_EPOCHS: u64 = 8_192;

/// Headers stay for so many epochs at least: proving a cut takes time, and needs them at its end.
pub(crate) const HEADERS_MIN: u64 = 1024;

/// Rows deleted at once: as many as a commit takes in a millisecond or two.
const SLICE_ROWS: usize = 1024;

/// Batches deleted at once, each with some rows beside it; and rows looked at that may be long.
const SLICE_LONG: usize = 64;

/// Entries of the log read at once, and the bytes of entries after which a slice ends.
const PAGE_ENTRIES: usize = 8;
const SLICE_BYTES: usize = 4 << 20;

/// Rows that an epoch mostly has in a column at most.
const ROWS_A_NUMBER: u64 = 8;

/// What is filed by its epoch alone.
const BY_EPOCH: [Column; 7] = [
    Column::Report,
    Column::CutVote,
    Column::ViewChange,
    Column::Prepared,
    Column::Cut,
    Column::OwnHeader,
    Column::Parts,
];

/// What is old.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Horizon {
    /// The first epoch of the own shard that stays.
    pub epoch: Epoch,
    /// The first that stays whole: of those between the two only payments do.
    pub whole: Epoch,
    /// By shard, the first header that stays; with those before go our credits that they show as
    /// consumed.
    pub headers: BTreeMap<ShardAddress, Epoch>,
    /// By shard, a later epoch before which such credits go already: they are many, and provers
    /// need only the headers.
    pub credits: BTreeMap<ShardAddress, Epoch>,
}

impl Horizon {
    /// For a replica of shard `here` that has decided `decided` and keeps `retained` epochs, or
    /// with 0 all payments.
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

/// The first position of the log that is in no cut before `epoch`; 0 if that is not known.
fn first_position(reader: &dyn Reader, epoch: Epoch) -> u64 {
    let Some(end) = stored::decision(reader, epoch).map(|decision| decision.value.log.end.position)
    else {
        return 0;
    };
    match stored::log_cut(reader, end) {
        Some((found, _, first, _)) if found == epoch => first,
        _ => end.saturating_add(1),
    }
}

/// Finds what is older than a horizon. It reads committed records and may run beside the replica.
#[derive(Debug)]
pub struct Pruner {
    here: ShardAddress,
    /// The epoch whose index rows are being deleted.
    owed: Option<Owed>,
    /// Where to go on in a column below a prefix: everything before has been deleted or spared.
    /// Looking from the start would read the marks of all deleted rows.
    passed: BTreeMap<(Column, Vec<u8>), Vec<u8>>,
    /// By shard: the next of its headers to be read, and how many of our credits those before show
    /// as consumed.
    consumed: BTreeMap<ShardAddress, (Epoch, u64)>,
    /// Headers that were spared as the newest ones to list a channel. They go once a later header
    /// lists it.
    spared: BTreeSet<(ShardAddress, Epoch)>,
}

type Row = (Vec<u8>, Vec<u8>);

impl Pruner {
    /// For a store of a replica of shard `here`. Begins at the oldest records, and so finds what an
    /// earlier one has spared.
    #[must_use]
    pub fn new(here: ShardAddress) -> Pruner {
        // The row with the empty key stays: it is no vote for a position.
        let passed = BTreeMap::from([((Column::LogVote, Vec::new()), vec![0])]);
        Pruner { here, owed: None, passed, consumed: BTreeMap::new(), spared: BTreeSet::new() }
    }

    /// The next deletions, to be committed as one set, and before the next call. None when all that
    /// is left is younger than `horizon`.
    pub fn next(&mut self, reader: &dyn Reader, horizon: &Horizon) -> Vec<Write> {
        if stored::pruned(reader) < horizon.epoch {
            // Rows that a cut still owes are written first: they need its batches.
            let unpaid = reader.range(Column::Unindexed, &[], &[], 1);
            let is_paid =
                unpaid.first().is_none_or(|(key, _)| *key >= stored::epoch_key(horizon.epoch));
            return if is_paid { vec![stored::put_pruned(horizon.epoch)] } else { Vec::new() };
        }
        if stored::thinned(reader) < horizon.whole {
            return vec![stored::put_thinned(horizon.whole)];
        }
        // Index rows are found by what is in the batches, so those go later.
        let steps = [
            Pruner::index,
            Pruner::voids,
            Pruner::batches,
            Pruner::log,
            Pruner::cuts,
            Pruner::credits,
            Pruner::headers,
        ];
        steps
            .iter()
            .map(|step| step(self, reader, horizon))
            .find(|writes| !writes.is_empty())
            .unwrap_or_default()
    }

    /// Up to `limit` rows of a column with `prefix` and a number before `end` that have not been
    /// passed.
    fn old(
        &self,
        reader: &dyn Reader,
        column: Column,
        prefix: &[u8],
        end: u64,
        limit: usize,
    ) -> Vec<Row> {
        let from = self.passed.get(&(column, prefix.to_vec())).map_or(prefix, Vec::as_slice);
        let number = |key: &[u8]| {
            key.get(prefix.len()..)?.first_chunk::<8>().map(|bytes| u64::from_be_bytes(*bytes))
        };
        // The first one says how many there can be: rows behind the last old one would be read in
        // vain, and may be long.
        let first = reader.range(column, prefix, from, 1).first().and_then(|(key, _)| number(key));
        let left = first.map_or(0, |first| end.saturating_sub(first)).saturating_mul(ROWS_A_NUMBER);
        let mut rows = match usize::try_from(left).unwrap_or(usize::MAX).min(limit) {
            0 => Vec::new(),
            limit => reader.range(column, prefix, from, limit),
        };
        rows.truncate(
            rows.partition_point(|(key, _)| number(key).is_some_and(|number| number < end)),
        );
        rows
    }

    fn pass(&mut self, column: Column, prefix: &[u8], rows: &[Row]) {
        if let Some((last, _)) = rows.last() {
            self.passed.insert((column, prefix.to_vec()), [last.as_slice(), &[0]].concat());
        }
    }

    fn index(&mut self, reader: &dyn Reader, horizon: &Horizon) -> Vec<Write> {
        let mut writes = Vec::new();
        while writes.is_empty() {
            if self.owed.is_none() {
                let rows = self.old(reader, Column::Indexed, &[], horizon.epoch.0, 1);
                self.pass(Column::Indexed, &[], &rows);
                let Some((key, value)) = rows.first() else { break };
                self.owed = Owed::read(key, value, reader);
            }
            // A damaged row is skipped: what it refers to stays.
            let Some(owed) = &mut self.owed else { continue };
            if owed.take_back(|write| writes.push(write)) {
                self.owed = None;
            }
        }
        writes
    }

    fn voids(&mut self, reader: &dyn Reader, horizon: &Horizon) -> Vec<Write> {
        let rows = self.old(reader, Column::Voided, &[], horizon.epoch.0, SLICE_ROWS);
        self.pass(Column::Voided, &[], &rows);
        let both = |(key, _): Row| {
            let id = key.last_chunk::<32>().map(|id| stored::delete(Column::Void, id.to_vec()));
            id.into_iter().chain([stored::delete(Column::Voided, key)])
        };
        rows.into_iter().flat_map(both).collect()
    }

    fn batches(&mut self, reader: &dyn Reader, horizon: &Horizon) -> Vec<Write> {
        let rows = self.old(reader, Column::Forgotten, &[], horizon.epoch.0, SLICE_LONG);
        self.pass(Column::Forgotten, &[], &rows);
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
        for (key, value) in rows {
            let digest = key.last_chunk::<32>().map(|bytes| Digest(*bytes));
            let note = digest.zip(<(ReplicaIndex, BatchNumber)>::from_bytes(&value, 16).ok());
            if let Some((digest, (gateway, number))) =
                note.filter(|(digest, _)| is_last_note(reader, &key, digest))
            {
                // None has it if another batch had the number first.
                let has_it =
                    |since: &Epoch| stored::number(reader, *since, gateway, number) == Some(digest);
                let since = committees.iter().copied().find(has_it);
                let is_newest = since.is_some_and(|since| {
                    let find = || stored::newest_number(reader, since, gateway);
                    *newest.entry((since, gateway)).or_insert_with(find) == Some(number)
                });
                if is_newest {
                    // The gateway goes on from it, and may ask for what it has signed last. Looked
                    // at again with the next epochs.
                    let later = stored::forgotten_key(horizon.epoch, &digest);
                    writes.push(Write {
                        column: Column::Forgotten,
                        key: later,
                        value: Some(value),
                    });
                } else {
                    writes.extend(batch_rows(reader, &digest));
                    if let Some(since) = since {
                        writes.push(stored::delete(
                            Column::Number,
                            stored::number_key(since, gateway, number),
                        ));
                        let stored =
                            || stored::watermark(reader, since, gateway).unwrap_or_default();
                        let watermark = watermarks.entry((since, gateway)).or_insert_with(stored);
                        *watermark = number.max(*watermark);
                    }
                }
            }
            writes.push(stored::delete(Column::Forgotten, key));
        }
        let raise = |((since, gateway), number)| {
            stored::put(Column::Number, stored::watermark_key(since, gateway), &number)
        };
        writes.extend(watermarks.into_iter().map(raise));
        writes
    }

    /// Entries of the log in old cuts, with what came of their operations; own votes go earlier, as
    /// those for cuts do.
    fn log(&mut self, reader: &dyn Reader, horizon: &Horizon) -> Vec<Write> {
        let [first, whole] = [horizon.epoch, horizon.whole.max(horizon.epoch)]
            .map(|epoch| first_position(reader, epoch));
        let mut writes = self.take(reader, Column::LogVote, &[], whole);
        let mut bytes = 0usize;
        while writes.len() < SLICE_ROWS && bytes < SLICE_BYTES {
            let rows = self.old(reader, Column::Entry, &[], first, PAGE_ENTRIES);
            self.pass(Column::Entry, &[], &rows);
            if rows.is_empty() {
                writes.extend(self.take(reader, Column::LogCut, &[], first));
                break;
            }
            for (key, value) in rows {
                let entry = Entry::from_bytes(&value, MAX_MESSAGE_BYTES).ok();
                for (id, _, outcome) in
                    entry.iter().flat_map(|entry| stored::outcomes(reader, entry))
                {
                    bytes = bytes.saturating_add(outcome.map_or(0, |answer| answer.len()));
                    writes.push(stored::delete(Column::Outcome, id.0.0.to_vec()));
                    writes.push(stored::delete(Column::Outcome, stored::notes_key(&id)));
                }
                writes.extend(
                    entry.iter().flat_map(|entry| stored::delete_object_log(reader, entry)),
                );
                bytes = bytes.saturating_add(value.len());
                writes.push(stored::delete(Column::Entry, key));
            }
        }
        writes
    }

    /// Deletes a slice of short rows with `prefix` and a number before `end`.
    fn take(&mut self, reader: &dyn Reader, column: Column, prefix: &[u8], end: u64) -> Vec<Write> {
        let rows = self.old(reader, column, prefix, end, SLICE_ROWS);
        self.pass(column, prefix, &rows);
        rows.into_iter().map(|(key, _)| stored::delete(column, key)).collect()
    }

    fn cuts(&mut self, reader: &dyn Reader, horizon: &Horizon) -> Vec<Write> {
        for column in BY_EPOCH {
            loop {
                let mut rows =
                    self.old(reader, column, &[], horizon.whole.max(horizon.epoch).0, SLICE_LONG);
                // The newest row stays. It is not passed, because it goes once there is a newer
                // one.
                rows.pop_if(|(key, _)| {
                    reader.range(column, &[], &[key.as_slice(), &[0]].concat(), 1).is_empty()
                });
                if rows.is_empty() {
                    break;
                }
                self.pass(column, &[], &rows);
                // A cut says what has become of the slots of its epoch, and is needed as long as
                // there are payments of it.
                let has_payments = |key: &[u8]| {
                    let is_kept = key >= stored::epoch_key(horizon.epoch).as_slice();
                    let owes = || {
                        [Column::Unindexed, Column::Indexed]
                            .iter()
                            .any(|owed| reader.get(*owed, key).is_some())
                    };
                    column == Column::Cut && is_kept && owes()
                };
                let old = rows.into_iter().filter(|(key, _)| !has_payments(key));
                let writes: Vec<Write> = old.map(|(key, _)| stored::delete(column, key)).collect();
                if !writes.is_empty() {
                    return writes;
                }
            }
        }
        Vec::new()
    }

    /// Our credits that old headers of other shards show as consumed. No history points to them, so
    /// they go even if all payments stay.
    fn credits(&mut self, reader: &dyn Reader, horizon: &Horizon) -> Vec<Write> {
        let here = self.here;
        for (shard, first) in horizon.headers.iter().filter(|(shard, _)| **shard != here) {
            let end = *horizon.credits.get(shard).unwrap_or(first).max(first);
            let (next, consumed) = self.consumed.entry(*shard).or_default();
            while *next < end {
                let left = usize::try_from(end.0.saturating_sub(next.0)).unwrap_or(usize::MAX);
                let headers = stored::headers(reader, *shard, *next, left.min(SLICE_LONG));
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
            let writes = self.take(reader, Column::Outbox, &shard_key(*shard), consumed);
            if !writes.is_empty() {
                return writes;
            }
        }
        Vec::new()
    }

    fn headers(&mut self, reader: &dyn Reader, horizon: &Horizon) -> Vec<Write> {
        let changes = reader.range(Column::LastChange, &[], &[], usize::MAX);
        let ours = changes
            .iter()
            .filter_map(|(_, value)| Some((self.here, Epoch::from_bytes(value, 8).ok()?)));
        let theirs =
            stored::remote_shards(reader).into_iter().map(|(shard, remote)| (shard, remote.linked));
        let needed: BTreeSet<(ShardAddress, Epoch)> = ours.chain(theirs).collect();
        for (shard, _) in self.spared.extract_if(.., |spared| !needed.contains(spared)) {
            self.passed.remove(&(Column::Header, shard_key(shard)));
        }
        for (shard, first) in &horizon.headers {
            let prefix = shard_key(*shard);
            loop {
                let rows = self.old(reader, Column::Header, &prefix, first.0, SLICE_LONG);
                if rows.is_empty() {
                    break;
                }
                self.pass(Column::Header, &prefix, &rows);
                let epoch = |key: &[u8]| stored::number_of(key).map(Epoch);
                let is_spared = |epoch| needed.contains(&(*shard, epoch));
                let spared =
                    rows.iter().filter_map(|(key, _)| epoch(key)).filter(|epoch| is_spared(*epoch));
                self.spared.extend(spared.map(|epoch| (*shard, epoch)));
                let old = rows.into_iter().filter(|(key, _)| {
                    epoch(key).is_none_or(|epoch| {
                        !is_spared(epoch) && !stored::has_hand_over(reader, *shard, epoch)
                    })
                });
                let writes: Vec<Write> =
                    old.map(|(key, _)| stored::delete(Column::Header, key)).collect();
                if !writes.is_empty() {
                    return writes;
                }
            }
        }
        Vec::new()
    }
}

/// Whether a batch has not returned as a guest since the note with this key. If it has, it leaves
/// another note when it is forgotten once more.
fn is_last_note(reader: &dyn Reader, key: &[u8], digest: &Digest) -> bool {
    // In the order in which a batch moves, so that none is missed on its way.
    let last = || reader.get(Column::Forgotten, &stored::last_forgotten_key(digest));
    let is_passed = |last: Vec<u8>| {
        Epoch::from_bytes(&last, 8).is_ok_and(|last| *stored::forgotten_key(last, digest) <= *key)
    };
    reader.get(Column::Live, &digest.0).is_none() && last().is_none_or(is_passed)
}

/// The deletions of a batch, with the votes and applied records for it.
fn batch_rows(reader: &dyn Reader, digest: &Digest) -> Vec<Write> {
    let key = digest.0.to_vec();
    let mut writes = vec![stored::delete(Column::Forgotten, stored::last_forgotten_key(digest))];
    for (column, most) in
        [(Column::Applied, MAX_REPLICAS), (Column::Certificate, usize::from(MAX_BATCH_PAYMENTS))]
    {
        writes.extend(
            reader
                .range(column, &key, &key, most)
                .into_iter()
                .map(|(key, _)| stored::delete(column, key)),
        );
    }
    writes.push(stored::delete(Column::Batch, key));
    writes
}
