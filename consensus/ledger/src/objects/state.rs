//! The state of all objects in a shard: one ordered map. It is a persistent data structure, so
//! copying it is free.
//!
//! | key | value |
//! | --- | --- |
//! | object, `0`, member | the members that the object pays for (`gas.rs`) |
//! | object, `1`, key | the state from before an upgrade (`upgrade.rs`) |
//! | object, a key that begins with `2` or more | the program's own data |
//! | the address of zeros, … | balances and queues of all objects (`queue.rs`), quotas (`size.rs`), gas (`gas.rs`), lanes (`lanes.rs`) |

use super::map::{Map, Row};
use smallvec::SmallVec;
pub use smt_types::proof::MAX_VALUE_BYTES;
pub(crate) use smt_types::proof::row_key;
use smt_types::{Address, Canonical};
use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Longest key of an object's state, in bytes.
pub const MAX_KEY_BYTES: usize = 256;

/// Keys of programs begin with this byte or a higher one. The ledger has the others.
pub(crate) const FIRST_KEY_BYTE: u8 = 2;

/// The prefix of the keys of an object's members.
pub(super) const MEMBERS: &[u8] = &[0];

/// The prefix of the keys under which an upgrade saves the old state.
pub(crate) const SAVED: &[u8] = &[1];

/// Keys and values. Copies share the bytes.
pub(crate) type Bytes = Arc<[u8]>;

/// A key of an object's state, and its value.
pub type StateEntry = (Vec<u8>, Vec<u8>);

/// All objects' states: object ‖ key → value. A copy costs nothing and stays as it is.
pub(crate) type States = Map;

/// New values by object ‖ key, none for those that are gone.
pub(crate) type Changes = BTreeMap<Bytes, Option<Bytes>>;

/// Behind the ledger's keys and before all of a program's own. `base`: what all of them begin with.
pub(crate) fn before_own(base: &[u8]) -> Vec<u8> {
    [base, SAVED, &[u8::MAX; MAX_KEY_BYTES]].concat()
}

/// Behind all of a program's keys that begin with `prefix`.
pub(super) fn behind_all(prefix: &[u8]) -> Vec<u8> {
    [prefix, &[u8::MAX; MAX_KEY_BYTES + 1]].concat()
}

/// The first row that is left of `stored` after `changes`, and how many removed ones come before
/// it. Both run in the same direction, in which an earlier key compares as `earlier`. The search
/// ends at the first key that is not within it.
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

pub(crate) fn full_key(object: &Address, key: &[u8]) -> Vec<u8> {
    [&object.0[..], key].concat()
}

/// The key of one of the ledger's own rows, under the address of zeros. `kind` is the letter in the
/// table of the module that owns the row.
pub(super) fn ledger_key(kind: u8, parts: &[&[u8]]) -> Bytes {
    let mut key = SmallVec::<[u8; 128]>::from_slice(&[0; 32]);
    key.push(kind);
    parts.iter().for_each(|part| key.extend_from_slice(part));
    key[..].into()
}

/// Enters changes. Returns their keys.
pub(crate) fn apply(states: &mut States, changes: Changes) -> Vec<Bytes> {
    let mut keys = Vec::new();
    for (key, value) in changes {
        states.set(&key, value.as_ref());
        keys.push(key);
    }
    keys
}

/// A value that the ledger has written.
pub(super) fn decode<T: Canonical>(bytes: &[u8]) -> Option<T> {
    T::from_bytes(bytes, bytes.len()).ok()
}
