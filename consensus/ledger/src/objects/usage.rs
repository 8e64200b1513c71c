//! Counts the bytes that a log item takes from the shard's budget. They cover everything that
//! replicas store or keep in memory because the item has run.
//!
//! `row_cost` charges a fixed overhead for each row, which is `row_cost(0, 0)`, plus an amount that
//! grows with the row's length.

use super::call::Called;
use super::size::row_cost;
use super::state::{Bytes, Changes, States};
use smallvec::SmallVec;
use smt_types::Canonical;
use smt_types::log::Item;
use smt_types::operation::{CALL_US, Outputs};

/// The overhead of a change on top of its key and value, and of an outcome on top of its answer, in
/// bytes.
const CHANGE_BYTES: u64 = 32;
const OUTCOME_BYTES: u64 = 128;

/// The minimum bytes charged to an operation. An operation that expires more than [`CALL_US`]
/// microseconds after it runs has a proportionally higher minimum.
///
/// The row of the operation's [lane](smt_types::LaneId) must stay in memory until that expiry, so
/// that the operation cannot run twice. Charging for the time lets the byte budget bound the number
/// of such rows.
const OPERATION_BYTES: u64 = 1 << 10;

const CREDIT_KEY_BYTES: usize = 64;

fn length(bytes: &[u8]) -> u64 {
    u64::try_from(bytes.len()).unwrap_or(u64::MAX)
}

/// Returns the bytes charged for the rows with the keys `changed`.
///
/// `states` is the state after the change, and `rows_before` is its number of rows before the
/// change. Only added rows pay the fixed overhead, because an overwritten row needs no new place in
/// the state's map and Merkle trie.
pub(super) fn of_rows(states: &States, changed: &[Bytes], rows_before: usize) -> u64 {
    let (fixed, mut changed) = (row_cost(0, 0), changed.iter().collect::<SmallVec<[_; 8]>>());
    changed.sort_unstable();
    changed.dedup();
    let added = u64::try_from(states.len().saturating_sub(rows_before)).unwrap_or(u64::MAX);
    let bytes = |key: &Bytes| {
        let cost = row_cost(key.len(), states.get(key).map_or(0, |value| value.len()));
        cost.saturating_sub(fixed).saturating_add(CHANGE_BYTES)
    };
    changed.into_iter().map(bytes).fold(added.saturating_mul(fixed), u64::saturating_add)
}

/// Estimates the bytes that `changes` will be charged, before they are applied to `states`.
pub(super) fn of_changes(states: &States, changes: &Changes) -> u64 {
    let bytes = |(key, value): (&Bytes, &Option<Bytes>)| {
        let cost = row_cost(key.len(), value.as_ref().map_or(0, |value| value.len()));
        if states.contains_key(key) { cost.saturating_sub(row_cost(0, 0)) } else { cost }
    };
    changes.iter().map(bytes).fold(0, u64::saturating_add)
}

/// Returns the bytes charged for a call's outcome and other outputs, and for transporting its
/// payments and messages.
pub(super) fn of_call(Called { outcome, outputs, .. }: &Called) -> u64 {
    let outcome = match outcome {
        Ok(answer) => length(answer),
        Err(failure) => {
            length(failure.kind.as_bytes()).saturating_add(length(failure.text.as_bytes()))
        }
    };
    let stored = if *outputs == Outputs::default() { 0 } else { length(&outputs.to_bytes()) };
    // Charge the sender twice, for the message and for its reply. Sending then takes far more of
    // the budget than delivering does, so objects cannot send messages faster than the shard
    // delivers them.
    let sent = outputs.sent.iter().filter(|credit| !credit.is_reply());
    let round_trips =
        sent.map(|credit| row_cost(CREDIT_KEY_BYTES, credit.to_bytes().len()).saturating_mul(2));
    round_trips.chain([outcome, stored]).fold(OUTCOME_BYTES, u64::saturating_add)
}

pub(super) fn minimum(item: &Item, time_us: u64) -> u64 {
    item.signed().map_or(0, |signed| {
        let left_us = signed.operation.expires_us.saturating_sub(time_us);
        OPERATION_BYTES.max(OPERATION_BYTES.saturating_mul(left_us) / CALL_US)
    })
}
