//! The stored records of the log: its entries, their votes, and the outcomes of their items.

use super::{decision, delete, get, log_key, number_of, object_log_key, put, rows, scan};
use crate::ports::{Column, Reader, Write};
use smt_types::log::{Entry, Item, LogCertificate, LogVote};
use smt_types::message::MAX_MESSAGE_BYTES;
use smt_types::operation::{Outcome, Outputs};
use smt_types::verdict::CallId;
use smt_types::{Address, Canonical, Digest, Domain, Epoch, OperationId, PaymentId, Seq, hash};

/// Returns all entries of a term from a position on.
pub fn entries_from(
    reader: &dyn Reader,
    term: Epoch,
    position: u64,
) -> impl Iterator<Item = Entry> {
    let rows = rows(reader, Column::Entry, &[], &position.to_be_bytes());
    let rows = rows.filter(move |(key, _)| number_of(key) == Some(term.0));
    rows.filter_map(|(_, value)| Entry::from_bytes(&value, MAX_MESSAGE_BYTES).ok())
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
    let (mut found, mut length) = (Vec::new(), 0usize);
    for position in (position..=u64::MAX).take(ANSWER_ENTRIES) {
        let Some(value) =
            (length < bytes).then(|| reader.get(Column::Entry, &log_key(position, term))).flatten()
        else {
            break;
        };
        length = length.saturating_add(value.len());
        found.extend(Entry::from_bytes(&value, MAX_MESSAGE_BYTES).ok());
    }
    found
}

/// Returns the entry at a position of a term.
#[must_use]
pub fn entry(reader: &dyn Reader, position: u64, term: Epoch) -> Option<Entry> {
    get(reader, Column::Entry, &log_key(position, term))
}

/// Returns this replica's votes for the entry at a position of a term, by phase.
#[must_use]
pub fn log_votes(reader: &dyn Reader, term: Epoch, position: u64) -> Vec<LogVote> {
    let key = log_key(position, term);
    scan(reader, Column::LogVote, &key, &key, 2)
}

/// Returns the newest quorum of prepare votes for a log entry that one of our votes relies on.
#[must_use]
pub fn log_proof(reader: &dyn Reader) -> Option<LogCertificate> {
    get(reader, Column::LogVote, &[])
}

/// Returns the ordinal and the outcome of an operation that has run.
#[must_use]
pub fn outcome(reader: &dyn Reader, id: &OperationId) -> Option<(u64, Outcome)> {
    get(reader, Column::Outcome, &id.0.0)
}

/// Returns the [`Outputs`] of an operation.
#[must_use]
pub fn outputs(reader: &dyn Reader, id: &OperationId) -> Outputs {
    get(reader, Column::Outcome, &outputs_key(id)).unwrap_or_default()
}

/// Returns the key of an operation's outputs in [`Column::Outcome`]. It sorts right after the key
/// of its outcome.
pub(crate) fn outputs_key(id: &OperationId) -> Vec<u8> {
    [&id.0.0[..], &[1]].concat()
}

/// Returns the id of the operation that has run the payment, message or reply `cause`.
#[must_use]
pub fn caused_by(reader: &dyn Reader, cause: &PaymentId) -> Option<OperationId> {
    get(reader, Column::Outcome, &cause_key(cause))
}

pub(crate) fn put_cause(outputs: &Outputs, id: OperationId) -> Option<Write> {
    let cause = outputs.due.as_ref()?.credit.as_ref()?;
    Some(put(Column::Outcome, cause_key(&cause.payment), &id))
}

fn cause_key(cause: &PaymentId) -> Vec<u8> {
    [&cause.0.0[..], &[3]].concat()
}

/// Looks up the attempt of `call` that has run, and returns its id, its method and the hash of its
/// arguments.
pub(crate) fn first_attempt(
    reader: &dyn Reader,
    call: &CallId,
) -> Option<(OperationId, u32, Digest)> {
    get(reader, Column::Outcome, &call_key(call))
}

pub(crate) fn put_first_attempt(item: &Item, id: OperationId) -> Option<Write> {
    let operation = &item.signed().filter(|signed| signed.operation.seq == Seq(0))?.operation;
    let attempt = (id, operation.method, hash::hash(Domain::Arguments, &operation.arguments));
    Some(put(Column::Outcome, call_key(&CallId::of(operation)), &attempt))
}

/// Returns the writes that delete the outcomes of an entry's operations, with all rows that belong
/// to them. Also returns the size of their answers, in bytes.
pub(crate) fn delete_outcomes(reader: &dyn Reader, entry: &Entry) -> (Vec<Write>, usize) {
    let (mut keys, mut bytes) = (Vec::new(), 0usize);
    for (ordinal, item) in entry.numbered() {
        let Some((id, outcome)) = outcome_at(reader, ordinal, item) else { continue };
        bytes = bytes.saturating_add(outcome.map_or(0, |answer| answer.len()));
        keys.extend([id.0.0.to_vec(), outputs_key(&id)]);
        let row = match item {
            Item::Due { .. } => put_cause(&outputs(reader, &id), id),
            _ => put_first_attempt(item, id),
        };
        keys.extend(row.map(|row| row.key));
    }
    (keys.into_iter().map(|key| delete(Column::Outcome, key)).collect(), bytes)
}

fn call_key(call: &CallId) -> Vec<u8> {
    [&hash::hash_of(Domain::RequestLane, call).0[..], &[2]].concat()
}

/// Finds the cut that added `position` to the log. Returns its epoch, and the last position, first
/// position and term of its new entries.
#[must_use]
pub fn log_cut(reader: &dyn Reader, position: u64) -> Option<(Epoch, u64, u64, Epoch)> {
    // A cut's row has its last position as the key, so the first row at or after `position` is the
    // only candidate.
    let (key, value) = reader.range(Column::LogCut, &[], &position.to_be_bytes(), 1).pop()?;
    let (epoch, first, term) = <(Epoch, u64, Epoch)>::from_bytes(&value, 24).ok()?;
    (first <= position).then_some((epoch, number_of(&key)?, first, term))
}

/// Returns the new entries of the cut of `epoch`, in order.
pub fn entries_of(reader: &dyn Reader, epoch: Epoch) -> impl Iterator<Item = Entry> {
    entry_keys(reader, epoch).filter_map(|(position, term)| entry(reader, position, term))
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

/// Returns the writes that delete an entry's rows in `Column::ObjectLog`, one for each object that
/// it has called, directly or not.
pub(crate) fn delete_object_log(reader: &dyn Reader, entry: &Entry) -> impl Iterator<Item = Write> {
    let nested =
        outcomes(reader, entry).into_iter().flat_map(|(id, ..)| outputs(reader, &id).calls);
    let objects: std::collections::BTreeSet<_> =
        entry.items.iter().filter_map(Item::object).chain(nested.map(|call| call.object)).collect();
    objects.into_iter().map(|object| {
        delete(Column::ObjectLog, object_log_key(&object, entry.signed.header.position))
    })
}

/// Returns the ordinals of the operations in the entry at `position` that have called an object,
/// directly or through another one.
#[must_use]
pub fn object_log(reader: &dyn Reader, object: &Address, position: u64) -> Vec<u64> {
    get(reader, Column::ObjectLog, &object_log_key(object, position)).unwrap_or_default()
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
    outcome(reader, &id).filter(|(ran, _)| *ran == ordinal).map(|(_, outcome)| (id, outcome))
}
