//! The stored records of the log: its entries, their votes, and the outcomes of their items.

use super::columns::{
    CAUSED, ENTRIES, FIRST_ATTEMPTS, LOG_CUTS, LOG_VOTES, OBJECT_LOG, OUTCOMES, OUTPUTS,
};
use super::kept::decision;
use crate::order::log::Placement;
use crate::ports::{Reader, Write};
use smt_types::log::{Entry, Item, LogVote};
use smt_types::operation::{Outcome, Outputs};
use smt_types::verdict::CallId;
use smt_types::{Digest, Domain, Epoch, LogPoint, OperationId, Seq, hash};

/// Returns all entries of a term from a position on.
pub fn entries_from(
    reader: &dyn Reader,
    term: Epoch,
    position: u64,
) -> impl Iterator<Item = Entry> {
    let entries = ENTRIES.scan(reader).from(position).rows();
    entries.filter_map(move |((_, found), entry)| (found == term).then_some(entry))
}

/// The maximum number of log entries in one answer to a peer. A limit on bytes is not enough,
/// because even a short entry has signatures that the peer must verify.
const ANSWER_ENTRIES: usize = 512;

/// Returns the entries with which to answer a peer's request for the log: consecutive entries of
/// `term` from `position` on, until their size reaches `bytes`.
///
/// The store can also hold abandoned entries of other terms at these positions. They are not read,
/// so they neither fill the answer nor cost time.
#[must_use]
pub fn answer_entries(reader: &dyn Reader, term: Epoch, position: u64, bytes: usize) -> Vec<Entry> {
    let entries = (position..=u64::MAX).map_while(|position| ENTRIES.get(reader, (position, term)));
    one_answer(entries, bytes)
}

/// Like [`answer_entries`], but follows the hash chain back from `last`, down to the entry that
/// comes `after` that position.
#[must_use]
pub fn answer_entries_back(
    reader: &dyn Reader,
    term: Epoch,
    (after, mut last): (u64, LogPoint),
    bytes: usize,
) -> Vec<Entry> {
    let next = || {
        let entry = ENTRIES.get(reader, (last.position, term))?;
        let placement = Placement::of(&entry.signed.header);
        let is_wanted = placement.point == last && last.position > after;
        last = placement.previous();
        is_wanted.then_some(entry)
    };
    one_answer(std::iter::from_fn(next), bytes)
}

fn one_answer(entries: impl Iterator<Item = Entry>, bytes: usize) -> Vec<Entry> {
    let (mut entries, mut found, mut length) = (entries.take(ANSWER_ENTRIES), Vec::new(), 0usize);
    while length < bytes
        && let Some(entry) = entries.next()
    {
        length = length.saturating_add(borsh::object_length(&entry).unwrap_or(usize::MAX));
        found.push(entry);
    }
    found
}

/// Returns this replica's votes for the entry at a position of a term, by phase.
#[must_use]
pub fn log_votes(reader: &dyn Reader, term: Epoch, position: u64) -> Vec<LogVote> {
    LOG_VOTES.scan(reader).under((position, term)).values().collect()
}

/// Returns the [`Outputs`] of an operation.
#[must_use]
pub fn outputs(reader: &dyn Reader, id: &OperationId) -> Outputs {
    OUTPUTS.get(reader, *id).unwrap_or_default()
}

pub(crate) fn put_cause(outputs: &Outputs, id: OperationId) -> Option<Write> {
    let cause = outputs.due.as_ref()?.credit.as_ref()?;
    Some(CAUSED.put(cause.payment, &id))
}

pub(crate) fn put_first_attempt(item: &Item, id: OperationId) -> Option<Write> {
    let operation = &item.signed().filter(|signed| signed.operation.seq == Seq(0))?.operation;
    let attempt = (id, operation.method, hash::hash(Domain::Arguments, &operation.arguments));
    Some(FIRST_ATTEMPTS.put(call_key(&CallId::of(operation)), &attempt))
}

/// Returns the writes that delete the outcomes of an entry's operations, with all rows that belong
/// to them. Also returns the size of their answers, in bytes.
pub(crate) fn delete_outcomes(reader: &dyn Reader, entry: &Entry) -> (Vec<Write>, usize) {
    let (mut writes, mut bytes) = (Vec::new(), 0usize);
    for (ordinal, item) in entry.numbered() {
        let Some((id, outcome)) = outcome_at(reader, ordinal, item) else { continue };
        bytes = bytes.saturating_add(outcome.map_or(0, |answer| answer.len()));
        writes.extend([OUTCOMES.delete(id), OUTPUTS.delete(id)]);
        let row = match item {
            Item::Due { .. } => put_cause(&outputs(reader, &id), id),
            _ => put_first_attempt(item, id),
        };
        writes.extend(row.map(|row| Write::delete(row.column, row.key)));
    }
    (writes, bytes)
}

/// Returns the key of a call in `FIRST_ATTEMPTS`.
pub(crate) fn call_key(call: &CallId) -> Digest {
    hash::hash_of(Domain::RequestLane, call)
}

/// Finds the cut that added `position` to the log. Returns its epoch, and the last position, first
/// position and term of its new entries.
#[must_use]
pub fn log_cut(reader: &dyn Reader, position: u64) -> Option<(Epoch, u64, u64, Epoch)> {
    // A cut's row has its last position as the key, so the first row at or after `position` is the
    // only candidate.
    let (last, (epoch, first, term)) = LOG_CUTS.scan(reader).from(position).first()?;
    (first <= position).then_some((epoch, last, first, term))
}

/// Returns the new entries of the cut of `epoch`, in order.
pub fn entries_of(reader: &dyn Reader, epoch: Epoch) -> impl Iterator<Item = Entry> {
    entry_keys(reader, epoch).filter_map(|key| ENTRIES.get(reader, key))
}

pub(crate) fn entry_keys(
    reader: &dyn Reader,
    epoch: Epoch,
) -> impl Iterator<Item = (u64, Epoch)> + use<> {
    let cut = decision(reader, epoch)
        .and_then(|decision| log_cut(reader, decision.value.log.end.position));
    // If the cut has added no entries, its log ends with an entry of an earlier cut.
    let own = cut.filter(|(found, ..)| *found == epoch);
    own.into_iter()
        .flat_map(|(_, last, first, term)| (first..=last).map(move |position| (position, term)))
}

/// Returns the id, ordinal and outcome of each operation that has run in an entry, in order.
pub fn outcomes(reader: &dyn Reader, entry: &Entry) -> Vec<(OperationId, u64, Outcome)> {
    let ran = |(ordinal, item)| {
        outcome_at(reader, ordinal, item).map(|(id, outcome)| (id, ordinal, outcome))
    };
    entry.numbered().filter_map(ran).collect()
}

/// Returns the writes that delete an entry's rows in `OBJECT_LOG`, one for each object that
/// it has called, directly or not.
pub(crate) fn delete_object_log(reader: &dyn Reader, entry: &Entry) -> impl Iterator<Item = Write> {
    let nested =
        outcomes(reader, entry).into_iter().flat_map(|(id, ..)| outputs(reader, &id).calls);
    let objects: std::collections::BTreeSet<_> =
        entry.items.iter().filter_map(Item::object).chain(nested.map(|call| call.object)).collect();
    objects.into_iter().map(|object| OBJECT_LOG.delete((object, entry.signed.header.position)))
}

/// Returns the id and outcome of an item if it has run at `ordinal`. Being listed there is not
/// enough: an operation that was not the next of its [lane](smt_types::LaneId) is skipped, and runs
/// at a later ordinal or never.
#[must_use]
pub fn outcome_at(
    reader: &dyn Reader,
    ordinal: u64,
    item: &Item,
) -> Option<(OperationId, Outcome)> {
    let id = item.id(ordinal)?;
    OUTCOMES.get(reader, id).filter(|(ran, _)| *ran == ordinal).map(|(_, outcome)| (id, outcome))
}
