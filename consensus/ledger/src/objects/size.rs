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

/// What an entry counts beside its key and value: about what maps and trie need for it.
const ENTRY_BYTES: usize = 128;

/// For each object whose size changes: the key of its size, the size before, and the size after.
fn sizes(states: &States, changes: &Changes) -> impl Iterator<Item = (Bytes, u64, u64)> {
    let mut growth: BTreeMap<&[u8; 32], i64> = BTreeMap::new();
    for (full, value) in changes {
        let is_own = |(object, key): &(&[u8; 32], &[u8])| **object != [0; 32] && key.first() >= Some(&FIRST_KEY_BYTE);
        let Some((object, key)) = full.split_first_chunk().filter(is_own) else { continue };
        let size = |value: &Bytes| i64::try_from([ENTRY_BYTES, key.len(), value.len()].iter().sum::<usize>()).ok();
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
