//! Lanes: what makes each operation run at most once, in a bounded state
//! (`docs/internals/protocol.md`, 9).
//!
//! A lane's row has its next seq, and lasts until every operation that has run in it has expired.
//! So an operation that comes again finds either its seq used or its time over. A row whose time is
//! over counts as absent, so it does not matter how soon it is deleted.
//!
//! The rows are under the address of zeros, beside those of `queue`, and belong to no quota.
//!
//! | key | value |
//! | --- | --- |
//! | `l`, object, caller's key, lane | [`Row`] |
//! | `x`, the row's time (big endian), object, caller's key, lane | none: the lanes in the order in which they end |

use super::state::{Bytes, Changes, States, decode, ledger_key};
use borsh::{BorshDeserialize, BorshSerialize};
use smt_consensus::planted::{Bug, planted};
use smt_types::log::MAX_ENTRY_ITEMS;
use smt_types::{Canonical, LaneId, Operation, Seq};

/// Most lanes that an entry deletes: twice as many as it can begin.
const DELETED_MAX: usize = 2 * MAX_ENTRY_ITEMS as usize;

/// Rows last until a whole second, so that a busy lane seldom moves in the index.
const STEP_US: u64 = 1_000_000;

/// What is known of a lane.
#[derive(Clone, Copy, Debug, Default, BorshSerialize, BorshDeserialize)]
pub(super) struct Row {
    pub(super) next: Seq,
    /// By this time all operations that have run in the lane have expired, microseconds.
    pub(super) until_us: u64,
}

/// `lane`: the bytes of a [`LaneId`].
fn row_key(lane: &[u8]) -> Bytes {
    ledger_key(b'l', &[lane])
}

fn index_key(until_us: u64, lane: &[u8]) -> Bytes {
    ledger_key(b'x', &[&until_us.to_be_bytes(), lane])
}

fn stored(states: &States, lane: &[u8]) -> Option<Row> {
    decode(states.get(&row_key(lane))?)
}

/// A lane's row, unless its time is over.
pub(super) fn row(states: &States, lane: &LaneId, time_us: u64) -> Option<Row> {
    stored(states, &lane.to_bytes()).filter(|row| row.until_us > time_us)
}

/// The changes by which an operation uses its seq. `None` if it may not run at this time, or is not
/// the next of its lane.
pub(super) fn advance(states: &States, operation: &Operation, time_us: u64) -> Option<Changes> {
    let lane = operation.lane_id().to_bytes();
    let old = stored(states, &lane);
    let before = old.filter(|row| row.until_us > time_us).unwrap_or_default();
    if !operation.is_timely(time_us)
        || (before.next != operation.seq && !planted(Bug::IgnoreOperationSeq))
    {
        return None;
    }
    let own_us = operation.expires_us.checked_next_multiple_of(STEP_US)?;
    let until_us = if planted(Bug::ForgetLaneEarly) { own_us } else { own_us.max(before.until_us) };
    let mut changes = Changes::from([(
        row_key(&lane),
        Some(Row { next: before.next.next()?, until_us }.to_bytes().into()),
    )]);
    if old.is_none_or(|old| old.until_us != until_us) {
        changes.extend(old.map(|old| (index_key(old.until_us, &lane), None)));
        changes.insert(index_key(until_us, &lane), Some(Bytes::default()));
    }
    Some(changes)
}

/// The changes that delete the oldest lanes whose time is over.
pub(super) fn ended(states: &States, time_us: u64) -> Changes {
    let (first, end) = (index_key(0, &[]), index_key(time_us.saturating_add(1), &[]));
    let length = first.len();
    let index = states.starting_at(&first).take_while(|(key, _)| **key < *end).take(DELETED_MAX);
    let keys =
        index.flat_map(|(key, _)| [row_key(key.get(length..).unwrap_or_default()), key.into()]);
    keys.map(|key| (key, None)).collect()
}
