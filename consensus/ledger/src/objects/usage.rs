//! Counts the bytes that an item takes from the shard's budget: all that replicas store or keep in
//! memory because it has run.

use super::call::Called;
use super::size::row_cost;
use super::state::{Bytes, Changes, States};
use smallvec::SmallVec;
use smt_types::Canonical;
use smt_types::log::Item;
use smt_types::operation::{CALL_US, Notes};

/// Bytes of a change beside its key and value, and of an outcome beside its answer.
const CHANGE_BYTES: u64 = 32;
const OUTCOME_BYTES: u64 = 128;

/// Least bytes of an operation, for each [`CALL_US`] until it expires. Its lane stays in memory for
/// so long, so this bounds the lanes.
const OPERATION_BYTES: u64 = 1 << 10;

/// Bytes of the row that a credit becomes, beside the credit.
const CREDIT_KEY_BYTES: usize = 64;

fn length(bytes: &[u8]) -> u64 {
    u64::try_from(bytes.len()).unwrap_or(u64::MAX)
}

/// The bytes of the rows at `changed`. `states` had `rows` rows before; only the additional ones
/// need room in maps and trie.
pub(super) fn of_rows(states: &States, changed: &[Bytes], rows: usize) -> u64 {
    let (fixed, mut changed) = (row_cost(0, 0), changed.iter().collect::<SmallVec<[_; 8]>>());
    changed.sort_unstable();
    changed.dedup();
    let added = u64::try_from(states.len().saturating_sub(rows)).unwrap_or(u64::MAX);
    let bytes = |key: &Bytes| {
        let cost = row_cost(key.len(), states.get(key).map_or(0, |value| value.len()));
        cost.saturating_sub(fixed).saturating_add(CHANGE_BYTES)
    };
    changed.into_iter().map(bytes).fold(added.saturating_mul(fixed), u64::saturating_add)
}

/// About the same for changes that are not entered yet.
pub(super) fn of_changes(states: &States, changes: &Changes) -> u64 {
    let bytes = |(key, value): (&Bytes, &Option<Bytes>)| {
        let cost = row_cost(key.len(), value.as_ref().map_or(0, |value| value.len()));
        if states.contains_key(key) { cost.saturating_sub(row_cost(0, 0)) } else { cost }
    };
    changes.iter().map(bytes).fold(0, u64::saturating_add)
}

/// The bytes of a call's outcome and notes, and of its payments and messages on their way.
pub(super) fn of_call(Called { outcome, notes, .. }: &Called) -> u64 {
    let outcome = match outcome {
        Ok(answer) => length(answer),
        Err(failure) => {
            length(failure.kind.as_bytes()).saturating_add(length(failure.text.as_bytes()))
        }
    };
    let stored = if *notes == Notes::default() { 0 } else { length(&notes.to_bytes()) };
    // The sender pays for the way there and back. So sending costs far more than delivering, and
    // deliveries keep up.
    let sent = notes.sent.iter().filter(|credit| !credit.is_reply());
    let ways =
        sent.map(|credit| row_cost(CREDIT_KEY_BYTES, credit.to_bytes().len()).saturating_mul(2));
    ways.chain([outcome, stored]).fold(OUTCOME_BYTES, u64::saturating_add)
}

/// The least bytes of an item that has run at `time_us`.
pub(super) fn least(item: &Item, time_us: u64) -> u64 {
    item.signed().map_or(0, |signed| {
        let left_us = signed.operation.expires_us.saturating_sub(time_us);
        OPERATION_BYTES.max(OPERATION_BYTES.saturating_mul(left_us) / CALL_US)
    })
}
