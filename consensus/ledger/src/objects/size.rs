//! Tracks and limits the size of each object's state. Scheduled calls run without a client, so without a limit one faulty program could
//! fill the memory of all replicas.

use super::failure::refuse;
use super::queue::size_key;
use super::state::{Bytes, Changes, FIRST_KEY_BYTE, States, decode};
use smt_types::Canonical;
use smt_types::operation::Failure;
use std::collections::BTreeMap;

/// Most bytes of an object's state.
pub(super) const STATE_BYTES_MAX: u64 = 256 << 20;

/// What a row costs beside its key and value: about what maps and trie need for it.
const ROW_BYTES: u64 = 512;

/// The memory that a replica needs for a row, in bytes. `key_len` includes the object's address.
#[must_use]
pub fn row_cost(key_len: usize, value_len: usize) -> u64 {
    let bytes = u64::try_from(key_len.saturating_add(value_len)).unwrap_or(u64::MAX);
    ROW_BYTES.saturating_add(bytes).saturating_add(bytes / 2)
}

/// For each object whose size changes: the key of its size, the size before, and the size after.
fn sizes(states: &States, changes: &Changes) -> impl Iterator<Item = (Bytes, u64, u64)> {
    let mut growth: BTreeMap<&[u8; 32], i64> = BTreeMap::new();
    for (full, value) in changes {
        let is_own = |(object, key): &(&[u8; 32], &[u8])| **object != [0; 32] && key.first() >= Some(&FIRST_KEY_BYTE);
        let Some((object, _)) = full.split_first_chunk().filter(is_own) else { continue };
        let size = |value: &Bytes| i64::try_from(row_cost(full.len(), value.len())).ok();
        let [old, new] = [states.get(full), value.as_ref()].map(|value| value.and_then(size).unwrap_or(0));
        let sum = growth.entry(object).or_default();
        *sum = sum.saturating_add(new).saturating_sub(old);
    }
    growth.into_iter().filter(|(_, growth)| *growth != 0).map(|(object, growth)| {
        let key = size_key(object);
        let before: u64 = states.get(&key).and_then(|bytes| decode(bytes)).unwrap_or(0);
        (key, before, before.saturating_add_signed(growth))
    })
}

/// Refuses changes with which an object grows beyond the bound.
pub(super) fn check(states: &States, changes: &Changes) -> Result<(), Failure> {
    if sizes(states, changes).any(|(_, before, after)| after > before.max(STATE_BYTES_MAX)) {
        return Err(refuse("state_full", format!("an object's state has at most {} MiB", STATE_BYTES_MAX >> 20)));
    }
    Ok(())
}

/// The rows with the sizes after these changes.
pub(super) fn rows(states: &States, changes: &Changes) -> Changes {
    sizes(states, changes).map(|(key, _, after)| (key, Some(after.to_bytes().into()))).collect()
}
