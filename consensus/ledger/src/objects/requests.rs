//! Records the used [`RequestId`]s in the state, for replicas that start from a state without
//! having executed its cuts (`docs/internals/protocol.md`, 3.5).
//!
//! Each id contains a time, so one number covers almost all of them: *newest*, the latest time of a
//! used id. Such a replica refuses all ids up to that time. But an id may be dated after its cut,
//! because the payer's clock was ahead. If that id raised *newest*, one payer could make replicas
//! refuse everybody's ids. So such an id is kept as a row until a cut has reached its time. Adding
//! a row costs a payment's fee, as does a new account, which is kept for ever. A
//! [revocation](RequestId::revoked) also uses an id that is dated ahead.
//!
//! The rows are among the [ledger's own](super::state::ledger_key).
//!
//! | key | value |
//! | --- | --- |
//! | `d`, request id, payer | the payment that has used this id, which is dated ahead |
//! | `i` | newest, in microseconds since 1970 |
//! | `k` | the time at which the previous network stopped, after a restart |

use super::state::{Bytes, Changes, States, decode, ledger_key};
use smt_consensus::planted::{Bug, planted};
pub use smt_consensus::ports::UsedId;
use smt_types::{Address, Canonical, RequestId};

/// The maximum number of rows that one cut deletes, so that ids with the same date cannot make one
/// cut slow. Rows that stay longer do no harm.
const DELETED_MAX: usize = 65_536;

pub(super) fn ahead_key(id: &RequestId, payer: &Address) -> Bytes {
    ledger_key(b'd', &[&id.0, &payer.0])
}

pub(super) fn newest_key() -> Bytes {
    ledger_key(b'i', &[])
}

pub(super) fn restarted_key() -> Bytes {
    ledger_key(b'k', &[])
}

pub(super) fn time_us(states: &States, key: &[u8]) -> u64 {
    states.get(key).and_then(decode).unwrap_or_default()
}

pub(super) fn ahead(states: &States) -> impl Iterator<Item = UsedId> {
    states.with_prefix(ledger_key(b'd', &[])).filter_map(|(key, payment)| {
        let (rest, payer) = key.split_last_chunk()?;
        Some((RequestId(*rest.last_chunk()?), Address(*payer), decode(payment)?))
    })
}

/// Returns the changes by which a cut with the time `cut_us` records the ids of its payments.
pub(super) fn record(states: &States, cut_us: u64, used: impl Iterator<Item = UsedId>) -> Changes {
    let before_us = time_us(states, &newest_key());
    let (mut changes, mut newest_us) = (Changes::new(), before_us);
    let due = ahead(states).take_while(|(id, ..)| id.time_us() <= cut_us).take(DELETED_MAX);
    for (id, payer, _) in due {
        newest_us = newest_us.max(id.time_us());
        changes.insert(ahead_key(&id, &payer), None);
    }
    for (id, payer, payment) in used {
        if id.time_us() <= cut_us || planted(Bug::FutureIdRaisesNewest) {
            newest_us = newest_us.max(id.time_us());
        } else {
            changes.insert(ahead_key(&id, &payer), Some(payment.to_bytes().into()));
        }
    }
    if newest_us > before_us {
        changes.insert(newest_key(), Some(newest_us.to_bytes().into()));
    }
    changes
}
