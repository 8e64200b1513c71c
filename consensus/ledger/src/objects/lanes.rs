//! Lanes ensure that each operation runs at most once, with a bounded amount of state
//! (`docs/internals/protocol.md`, 9).
//!
//! For each [lane](smt_types::LaneId), the state has a row with the next seq.
//!
//! Keeping these rows for ever would fill the state. So each operation has an expiry time, and a
//! row lasts only until all operations that have run in its lane have expired. If an operation is
//! submitted again while the row exists, it is rejected because its seq is used. If it is submitted
//! later, it is rejected as expired. An expired row counts as absent, so it does not matter how
//! soon the row is deleted.
//!
//! The rows are among the [ledger's own](super::state::ledger_key). They count against no quota.
//!
//! | key | value |
//! | --- | --- |
//! | `l`, object, caller's key, lane | [`Row`] |
//! | `x`, the row's expiry time (big endian), object, caller's key, lane | empty; these keys index the lanes by expiry |

use super::state::{Bytes, Changes, States, decode, ledger_key};
use borsh::{BorshDeserialize, BorshSerialize};
use smt_consensus::planted::{Bug, planted};
use smt_types::log::MAX_ENTRY_ITEMS;
use smt_types::{Address, Canonical, LaneId, Operation, Seq};

/// The maximum number of expired lanes that one log entry deletes. This is twice as many as an
/// entry can create, so deletion keeps up.
const DELETED_MAX: usize = 2 * MAX_ENTRY_ITEMS as usize;

/// Expiry times are rounded up to a whole second, so that a busy lane seldom moves in the expiry
/// index.
const EXPIRY_ROUNDING_US: u64 = 1_000_000;

/// The stored state of a lane.
#[derive(Clone, Copy, Debug, Default, BorshSerialize, BorshDeserialize)]
pub(super) struct Row {
    pub(super) next: Seq,
    /// The time by which all operations that have run in the lane have expired, in microseconds.
    pub(super) until_us: u64,
}

/// Encodes a lane for use in the keys of its rows. Who pays the gas is left out, because operations
/// share their seqs whoever pays.
fn encode(lane: &LaneId) -> Vec<u8> {
    (lane.object, lane.caller, lane.lane).to_bytes()
}

fn row_key(lane: &[u8]) -> Bytes {
    ledger_key(b'l', &[lane])
}

fn index_key(until_us: u64, lane: &[u8]) -> Bytes {
    ledger_key(b'x', &[&until_us.to_be_bytes(), lane])
}

/// Returns the object whose lane a key belongs to, or `None` if it is no key of a lane. `key` is
/// what follows the all-zero address.
pub(super) fn object_of(key: &[u8]) -> Option<Address> {
    let lane = match key.split_first()? {
        (b'l', lane) => lane,
        (b'x', rest) => rest.get(size_of::<u64>()..)?,
        _ => return None,
    };
    lane.first_chunk().copied().map(Address)
}

fn stored(states: &States, lane: &[u8]) -> Option<Row> {
    decode(states.get(&row_key(lane))?)
}

pub(super) fn row(states: &States, lane: &LaneId, time_us: u64) -> Option<Row> {
    stored(states, &encode(lane)).filter(|row| row.until_us > time_us)
}

/// Returns the changes that mark an operation's seq as used. Returns `None` if the operation is not
/// valid at `time_us` because of its expiry time, or is not the next one in its lane.
pub(super) fn advance(states: &States, operation: &Operation, time_us: u64) -> Option<Changes> {
    let lane = encode(&operation.lane_id());
    let old = stored(states, &lane);
    let before = old.filter(|row| row.until_us > time_us).unwrap_or_default();
    if !operation.is_timely(time_us) || before.next != operation.seq {
        return None;
    }
    let own_us = operation.expires_us.checked_next_multiple_of(EXPIRY_ROUNDING_US)?;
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

pub(super) fn delete_expired(states: &States, time_us: u64) -> Changes {
    let (first, end) = (index_key(0, &[]), index_key(time_us.saturating_add(1), &[]));
    let length = first.len();
    let index = states.starting_at(&first).take_while(|(key, _)| **key < *end).take(DELETED_MAX);
    let keys =
        index.flat_map(|(key, _)| [row_key(key.get(length..).unwrap_or_default()), key.into()]);
    keys.map(|key| (key, None)).collect()
}
