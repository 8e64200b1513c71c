//! Deleting what old epochs have left: everything, for a replica that keeps only its last ones; for all others what no payment needs.
//!
//! Everything that grows is filed by epoch, or found from something that is: paid debts ([`crate::index`]) lead to histories and look-ups by
//! id, notes of forgotten batches to batches with their votes. So nothing has to be remembered of how far a deletion has come: whatever is older
//! than the [`Horizon`] is deleted, in slices, also after a crash. The first write says from which epoch on everything is there
//! ([`archive::pruned`]); readers take nothing of earlier ones for complete.
//!
//! What stays, however old: the newest record of each kind that this replica has signed, evidence, void slots, batches that are not forgotten,
//! hand-overs and closing headers, credits that their shard has not consumed with the headers that show them, and one row for each batch that a gateway has made
//! ([`Column::Number`]): a number is voted on once, ever. For provers, the own header of each round in which a committee of any shard has closed
//! stays too: no proof can skip such a round, however late it is made.

use crate::archive::{self, shard_key};
use crate::index::Owed;
use crate::ports::{Column, Reader, Write};
use smt_types::batch::MAX_BATCH_PAYMENTS;
use smt_types::committee::MAX_REPLICAS;
use smt_types::header::CertifiedHeader;
use smt_types::hierarchy::round_us;
use smt_types::log::Entry;
use smt_types::message::MAX_MESSAGE_BYTES;
use smt_types::{BatchNumber, Canonical, Digest, Epoch, HandOver, ReplicaIndex, ShardAddress};
use std::collections::{BTreeMap, BTreeSet};

/// Fewest epochs that can be kept: as many cuts are caught up one by one by a replica that was away.
pub const RETAINED_MIN: u64 = 64;

/// Epochs of which a replica that deletes no payments keeps everything: some hours, longer than others need to hear of them.
pub const WHOLE_EPOCHS: u64 = 8_192;

/// Headers stay for so many epochs at least: proving a cut takes time, and needs them at its end.
pub(crate) const HEADERS_MIN: u64 = 1024;

/// Rows deleted at once: as many as a commit takes in a millisecond or two.
const SLICE_ROWS: usize = 1024;

/// Batches deleted at once, each with some rows beside it; and rows looked at that may be long.
const SLICE_LONG: usize = 64;

/// Rows that an epoch mostly has in a column at most.
const ROWS_A_NUMBER: u64 = 8;

/// What is filed by its epoch alone.
const BY_EPOCH: [Column; 6] =
    [Column::Report, Column::CutVote, Column::ViewChange, Column::Prepared, Column::Cut, Column::OwnHeader];

/// What is old.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Horizon {
    /// The first epoch of the own shard that stays.
    pub epoch: Epoch,
    /// The first that stays whole: of those between the two only payments do.
    pub whole: Epoch,
    /// By shard, the first header that stays; with those before go our credits that they show as consumed.
    pub headers: BTreeMap<ShardAddress, Epoch>,
}

impl Horizon {
    /// For a replica of shard `here` that has decided `decided` and keeps `retained` epochs, or with 0 all payments.
    #[must_use]
    pub fn new(reader: &dyn Reader, here: ShardAddress, decided: Epoch, retained: u64) -> Horizon {
        let whole = if retained == 0 { WHOLE_EPOCHS } else { retained };
        let others = archive::remote_shards(reader).into_iter().map(|(shard, remote)| (shard, remote.newest));
        let headers = others.chain([(here, decided)]).map(|(shard, newest)| {
            let first = newest.0.saturating_sub(whole.max(HEADERS_MIN));
            (shard, Epoch(first))
        });
        let whole = Epoch(decided.0.saturating_sub(whole));
        let epoch = if retained == 0 { Epoch(0) } else { whole };
        Horizon { epoch, whole, headers: headers.collect() }
    }
}

/// The first position of the log that is in no cut before `epoch`; 0 if that is not known.
fn first_position(reader: &dyn Reader, epoch: Epoch) -> u64 {
    let Some(end) = archive::decision(reader, epoch).map(|decision| decision.value.log.end.position) else { return 0 };
    match archive::log_cut(reader, end) {
        Some((found, _, first, _)) if found == epoch => first,
        _ => end.saturating_add(1),
    }
}

/// Finds what is older than a horizon. It reads committed records and may run beside the replica.
#[derive(Debug)]
pub struct Pruner {
    here: ShardAddress,
    /// Length of a round in microseconds, if headers are kept for provers.
    round_us: Option<u64>,
    /// The epoch whose index rows are being deleted.
    owed: Option<Owed>,
    /// Where to go on in a column below a prefix: everything before has been deleted or spared. Looking from the start would read the marks of
    /// all deleted rows.
    passed: BTreeMap<(Column, Vec<u8>), Vec<u8>>,
}

type Row = (Vec<u8>, Vec<u8>);

impl Pruner {
    /// For a store of a replica of shard `here`. Begins at the oldest records, and so finds what an earlier one has spared.
    #[must_use]
    pub fn new(here: ShardAddress) -> Pruner {
        // The row with the empty key stays: it is no vote for a position.
        let passed = BTreeMap::from([((Column::LogVote, Vec::new()), vec![0])]);
        Pruner { here, round_us: None, owed: None, passed }
    }

    /// Keeps the headers that provers need, in a network with epochs of `epoch_us`.
    #[must_use]
    pub fn for_provers(self, epoch_us: u64) -> Pruner {
        Pruner { round_us: Some(round_us(epoch_us)), ..self }
    }

    /// The next deletions, to be committed as one set, and before the next call. None when all that is left is younger than `horizon`.
    pub fn next(&mut self, reader: &dyn Reader, horizon: &Horizon) -> Vec<Write> {
        if archive::pruned(reader) < horizon.epoch {
            // Rows that a cut still owes are written first: they need its batches.
            let unpaid = reader.range(Column::Unindexed, &[], &[], 1);
            let is_paid = unpaid.first().is_none_or(|(key, _)| *key >= archive::epoch_key(horizon.epoch));
            return if is_paid { vec![archive::put_pruned(horizon.epoch)] } else { Vec::new() };
        }
        if archive::thinned(reader) < horizon.whole {
            return vec![archive::put_thinned(horizon.whole)];
        }
        // Index rows are found by what is in the batches, so those go later.
        let steps = [Pruner::index, Pruner::batches, Pruner::log, Pruner::cuts, Pruner::headers];
        steps.iter().map(|step| step(self, reader, horizon)).find(|writes| !writes.is_empty()).unwrap_or_default()
    }

    /// Up to `limit` rows of a column with `prefix` and a number before `end` that have not been passed.
    fn old(&self, reader: &dyn Reader, column: Column, prefix: &[u8], end: u64, limit: usize) -> Vec<Row> {
        let from = self.passed.get(&(column, prefix.to_vec())).map_or(prefix, Vec::as_slice);
        let number = |key: &[u8]| key.get(prefix.len()..)?.first_chunk::<8>().map(|bytes| u64::from_be_bytes(*bytes));
        // The first one says how many there can be: rows behind the last old one would be read in vain, and may be long.
        let first = reader.range(column, prefix, from, 1).first().and_then(|(key, _)| number(key));
        let left = first.map_or(0, |first| end.saturating_sub(first)).saturating_mul(ROWS_A_NUMBER);
        let mut rows = match usize::try_from(left).unwrap_or(usize::MAX).min(limit) {
            0 => Vec::new(),
            limit => reader.range(column, prefix, from, limit),
        };
        rows.truncate(rows.partition_point(|(key, _)| number(key).is_some_and(|number| number < end)));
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
            if owed.take_back(self.here, |write| writes.push(write)) {
                self.owed = None;
            }
        }
        writes
    }

    fn batches(&mut self, reader: &dyn Reader, horizon: &Horizon) -> Vec<Write> {
        let rows = self.old(reader, Column::Forgotten, &[], horizon.epoch.0, SLICE_LONG);
        self.pass(Column::Forgotten, &[], &rows);
        let since = || {
            archive::hand_overs(reader, self.here).pop().and_then(|last| last.header.epoch.next()).unwrap_or_default()
        };
        let mut newest: BTreeMap<ReplicaIndex, Option<BatchNumber>> = BTreeMap::new();
        let mut writes = Vec::new();
        for (key, value) in rows {
            let digest = key.last_chunk::<32>().map(|bytes| Digest(*bytes));
            if let (Some(digest), Ok((gateway, number))) =
                (digest, <(ReplicaIndex, BatchNumber)>::from_bytes(&value, 16))
            {
                let newest = newest.entry(gateway).or_insert_with(|| archive::newest_number(reader, since(), gateway));
                if reader.get(Column::Live, &digest.0).is_some() {
                    // Taken back since. It leaves another note when it is forgotten once more.
                } else if *newest == Some(number) {
                    // The gateway may ask for what it has signed last. Looked at again with the next epochs.
                    let later = archive::forgotten_key(horizon.epoch, &digest);
                    writes.push(Write { column: Column::Forgotten, key: later, value: Some(value) });
                } else {
                    let key = digest.0.to_vec();
                    for (column, most) in
                        [(Column::Applied, MAX_REPLICAS), (Column::Certificate, usize::from(MAX_BATCH_PAYMENTS))]
                    {
                        let rows = reader.range(column, &key, &key, most);
                        writes.extend(rows.into_iter().map(|(key, _)| archive::delete(column, key)));
                    }
                    writes.push(archive::delete(Column::Batch, key));
                }
            }
            writes.push(archive::delete(Column::Forgotten, key));
        }
        writes
    }

    /// Entries of the log in old cuts, with what came of their operations; own votes go earlier, as those for cuts do.
    fn log(&mut self, reader: &dyn Reader, horizon: &Horizon) -> Vec<Write> {
        let [first, whole] =
            [horizon.epoch, horizon.whole.max(horizon.epoch)].map(|epoch| first_position(reader, epoch));
        for (column, end, limit) in
            [(Column::LogVote, whole, SLICE_ROWS), (Column::Entry, first, 1), (Column::LogCut, first, SLICE_ROWS)]
        {
            let rows = self.old(reader, column, &[], end, limit);
            self.pass(column, &[], &rows);
            let mut writes = Vec::new();
            for (key, value) in rows {
                if column == Column::Entry
                    && let Ok(entry) = Entry::from_bytes(&value, MAX_MESSAGE_BYTES)
                {
                    for (id, ..) in archive::outcomes(reader, &entry) {
                        writes.push(archive::delete(Column::Outcome, id.0.0.to_vec()));
                        writes.push(archive::delete(Column::Outcome, archive::notes_key(&id)));
                    }
                }
                writes.push(archive::delete(column, key));
            }
            if !writes.is_empty() {
                return writes;
            }
        }
        Vec::new()
    }

    fn cuts(&mut self, reader: &dyn Reader, horizon: &Horizon) -> Vec<Write> {
        for column in BY_EPOCH {
            loop {
                let mut rows = self.old(reader, column, &[], horizon.whole.max(horizon.epoch).0, SLICE_LONG);
                if rows.is_empty() {
                    break;
                }
                self.pass(column, &[], &rows);
                if self.old(reader, column, &[], u64::MAX, 1).is_empty() {
                    rows.pop();
                }
                // A cut says what has become of the slots of its epoch, and is needed as long as there are payments of it.
                let has_payments = |key: &[u8]| {
                    let is_kept = key >= archive::epoch_key(horizon.epoch).as_slice();
                    let owes =
                        || [Column::Unindexed, Column::Indexed].iter().any(|owed| reader.get(*owed, key).is_some());
                    column == Column::Cut && is_kept && owes()
                };
                let old = rows.into_iter().filter(|(key, _)| !has_payments(key));
                let writes: Vec<Write> = old.map(|(key, _)| archive::delete(column, key)).collect();
                if !writes.is_empty() {
                    return writes;
                }
            }
        }
        Vec::new()
    }

    fn headers(&mut self, reader: &dyn Reader, horizon: &Horizon) -> Vec<Write> {
        let changes = reader.range(Column::LastChange, &[], &[], usize::MAX);
        let shown: BTreeSet<Epoch> = changes.iter().filter_map(|(_, value)| Epoch::from_bytes(value, 8).ok()).collect();
        for (shard, first) in &horizon.headers {
            let prefix = shard_key(*shard);
            loop {
                let rows = self.old(reader, Column::Header, &prefix, first.0, SLICE_LONG);
                if rows.is_empty() {
                    break;
                }
                // Counts only grow: the newest header that names our credits says it for all.
                let consumed = rows.iter().rev().find_map(|(_, value)| self.consumed(value));
                // They are payments too.
                let consumed = consumed.filter(|_| horizon.epoch > Epoch(0)).unwrap_or_default();
                let credits = self.old(reader, Column::Outbox, &prefix, consumed, SLICE_ROWS);
                if !credits.is_empty() {
                    self.pass(Column::Outbox, &prefix, &credits);
                    return credits.into_iter().map(|(key, _)| archive::delete(Column::Outbox, key)).collect();
                }
                self.pass(Column::Header, &prefix, &rows);
                let ends = self.closing_rounds(reader);
                let is_spared =
                    |epoch| *shard == self.here && (shown.contains(&epoch) || self.stands_at(reader, epoch, &ends));
                let epoch = |key: &[u8]| key.last_chunk::<8>().map(|bytes| Epoch(u64::from_be_bytes(*bytes)));
                let old = rows.into_iter().filter(|(key, _)| {
                    epoch(key).is_none_or(|epoch| !is_spared(epoch) && !archive::has_hand_over(reader, *shard, epoch))
                });
                let writes: Vec<Write> = old.map(|(key, _)| archive::delete(Column::Header, key)).collect();
                if !writes.is_empty() {
                    return writes;
                }
            }
        }
        Vec::new()
    }

    /// When the rounds ended in which committees have closed.
    fn closing_rounds(&self, reader: &dyn Reader) -> Vec<u64> {
        let end = |(_, value): Row| {
            let hand_over = HandOver::from_bytes(&value, MAX_MESSAGE_BYTES).ok()?;
            hand_over.header.dense.time_us.checked_next_multiple_of(self.round_us?)
        };
        archive::rows(reader, Column::HandOver, &[], &[]).filter_map(end).collect()
    }

    /// Whether the own header of `epoch` is the newest one stamped up to one of `ends`.
    fn stands_at(&self, reader: &dyn Reader, epoch: Epoch, ends: &[u64]) -> bool {
        if ends.is_empty() {
            return false;
        }
        let headers = archive::headers(reader, self.here, epoch, 2);
        let stamp = |at: usize| headers.get(at).map_or(u64::MAX, |certified| certified.header.dense.time_us);
        ends.iter().any(|end| (stamp(0)..stamp(1)).contains(end))
    }

    /// How many of our credits the shard of a stored header has consumed, if it says.
    fn consumed(&self, header: &[u8]) -> Option<u64> {
        let certified = CertifiedHeader::from_bytes(header, MAX_MESSAGE_BYTES).ok()?;
        certified.changes.0.iter().find(|change| change.peer == self.here).map(|change| change.received.count)
    }
}
