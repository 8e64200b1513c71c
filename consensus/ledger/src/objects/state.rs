//! The state of all objects in a shard, kept in one ordered map from bytes to bytes.
//!
//! Each key begins with a 32-byte address. In the table, ‖ means concatenation, and numbers are
//! single bytes.
//!
//! | key | value |
//! | --- | --- |
//! | object ‖ `0` ‖ member | the recent gas use of a member whose calls the object pays for (`gas.rs`) |
//! | object ‖ `1` ‖ key | the copy of the state from before an upgrade (`upgrade.rs`) |
//! | object ‖ key, where the key's first byte is `2` or more | the program's own data |
//! | all-zero address ‖ letter ‖ further parts | the ledger's own rows |
//!
//! The ledger's own rows hold the balances and queues of all objects (`queue.rs`), quotas
//! (`size.rs`), gas (`gas.rs`), lanes (`lanes.rs`) and request ids (`requests.rs`).

use super::map::{Map, Row};
use smallvec::SmallVec;
pub use smt_types::proof::MAX_VALUE_BYTES;
pub(crate) use smt_types::proof::row_key;
use smt_types::{Address, Canonical};
use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The maximum length of a key of an object's state, in bytes.
pub const MAX_KEY_BYTES: usize = 256;

/// The lowest byte with which a program's keys may begin. Lower first bytes are reserved for the
/// ledger.
pub(crate) const FIRST_KEY_BYTE: u8 = 2;

pub(super) const MEMBERS: &[u8] = &[0];

pub(crate) const SAVED: &[u8] = &[1];

pub(crate) type Bytes = Arc<[u8]>;

/// An *entry* of an object's state: a key of its program, and the value.
pub type StateEntry = (Vec<u8>, Vec<u8>);

/// The states of all objects, as a map from object ‖ key to value. A clone is cheap, and is not
/// affected by later changes.
pub(crate) type States = Map;

/// A set of changes, as a map from object ‖ key to the new value. `None` deletes the row.
pub(crate) type Changes = BTreeMap<Bytes, Option<Bytes>>;

/// Returns the key at which a forward scan of a program's data starts. It sorts after the object's
/// reserved rows (its members and its saved copy), and before all keys of the program. `base` is
/// the prefix of the object's keys, normally its address.
pub(crate) fn before_own(base: &[u8]) -> Vec<u8> {
    [base, SAVED, &[u8::MAX; MAX_KEY_BYTES]].concat()
}

/// Returns a key that sorts after all program keys that begin with `prefix`.
pub(super) fn after_all(prefix: &[u8]) -> Vec<u8> {
    [prefix, &[u8::MAX; MAX_KEY_BYTES + 1]].concat()
}

/// Finds the next row in a search over the `stored` rows, as if the uncommitted `changes` had been
/// applied to them. Also returns how many deletions in `changes` it has skipped on the way.
///
/// Both iterators must run in the same direction, which `earlier` names: pass `Less` for ascending
/// keys, and `Greater` for descending keys. The search ends at the first key for which `is_within`
/// is false.
pub(super) fn nearest<'a>(
    stored: impl Iterator<Item = Row<'a>>,
    changes: impl Iterator<Item = (&'a Bytes, &'a Option<Bytes>)>,
    earlier: Ordering,
    is_within: impl Fn(&[u8]) -> bool,
) -> (Option<StateEntry>, u64) {
    let (mut stored, mut skipped) = (stored.peekable(), 0u64);
    for (key, value) in changes {
        if !is_within(key)
            || stored.peek().is_some_and(|(old, _)| old.as_slice().cmp(key) == earlier)
        {
            break;
        }
        if let Some(value) = value {
            return (Some((key.to_vec(), value.to_vec())), skipped);
        }
        stored.next_if(|(old, _)| **old == **key);
        skipped = skipped.saturating_add(1);
    }
    (
        stored.next().filter(|(key, _)| is_within(key)).map(|(key, value)| (key, value.to_vec())),
        skipped,
    )
}

/// Returns the *full key*, under which the map stores the `key` of `object`.
pub(crate) fn full_key(object: &Address, key: &[u8]) -> Vec<u8> {
    [&object.0[..], key].concat()
}

/// Builds the key of one of the ledger's own rows: the all-zero address, the byte `kind`, and then
/// `parts`. No object has that address, so these keys cannot collide with a program's.
pub(super) fn ledger_key(kind: u8, parts: &[&[u8]]) -> Bytes {
    let mut key = SmallVec::<[u8; 128]>::from_slice(&[0; 32]);
    key.push(kind);
    parts.iter().for_each(|part| key.extend_from_slice(part));
    key[..].into()
}

/// Applies changes without any quota accounting, and returns their keys.
pub(crate) fn apply(states: &mut States, changes: Changes) -> Vec<Bytes> {
    let mut keys = Vec::new();
    for (key, value) in changes {
        states.set(&key, value.as_ref());
        keys.push(key);
    }
    keys
}

pub(super) fn decode<T: Canonical>(bytes: &[u8]) -> Option<T> {
    T::from_bytes(bytes, bytes.len()).ok()
}
