//! Converts the rows of a shard's objects from version 0. The programs' own data stays as it is.
//!
//! | row | in version 0 |
//! | --- | --- |
//! | an object's record | always names an heir, and there is no index of owned objects |
//! | `g`, a holder's gas | keeps its reserve from guests whether or not there are members |
//! | `m`, a pending message | has no gas for its reply |
//! | `l` and `x`, a lane | has the payer as the last byte of its key |
//! | a program | may need [adapting](super::programs), which changes its hash |
//!
//! The storage usages are not corrected here, because a restart computes them again.

use super::programs;
use borsh::BorshDeserialize;
use smt_ledger::objects::{Instance, PART_BYTES, StateEntry, Step, describe, program_hash};
use smt_types::{Address, Canonical, Digest};
use std::collections::{BTreeMap, BTreeSet};

/// The first bytes of the keys of the ledger's own rows.
const LEDGER: &[u8] = &[0; 32];

/// A chain of owners that is longer than this counts as a cycle, which version 0 has allowed.
const OWNERS_MAX: usize = 1024;

type Rows = BTreeMap<Vec<u8>, Vec<u8>>;

/// Converts the verified `rows` of the shard with this `registry`. Adds a note to `notes` for each
/// program that changes. Returns `None` if a row is invalid.
pub(crate) fn convert(
    rows: Vec<StateEntry>,
    Address(registry): Address,
    notes: &mut BTreeSet<String>,
) -> Option<Vec<StateEntry>> {
    let mut rows: Rows = rows.into_iter().map(convert_ledger_row).collect::<Option<_>>()?;
    let key = |name: &[u8], rest: &[u8]| [&registry[..], name, &[0], rest].concat();

    let mut hashes = BTreeMap::new();
    for (old, record) in take_all(&mut rows, &key(b"program", &[]))? {
        let (uploader, count, _): (Address, u32, u64) = borsh::from_slice(&record).ok()?;
        let part_key =
            |hash: Digest, at: u32| key(b"part", &(uploader, hash, at.to_be_bytes()).to_bytes());
        let parts = (0..count).map(|at| rows.remove(&part_key(Digest(old), at)));
        let module = programs::adapt(&parts.collect::<Option<Vec<_>>>()?.concat())?;
        let (new, parts) = (program_hash(&module), module.chunks(PART_BYTES));
        let record = (uploader, u32::try_from(parts.len()).ok()?, module.len() as u64);
        rows.insert(key(b"program", &new.0), record.to_bytes());
        rows.extend(parts.zip(0..).map(|(part, at)| (part_key(new, at), part.to_vec())));
        let users = rows.remove(&[LEDGER, b"p", &old].concat());
        rows.extend(users.map(|users| ([LEDGER, b"p", &new.0].concat(), users)));
        notes.extend((new.0 != old).then(|| note_on(Digest(old), new, &module)));
        hashes.insert(Digest(old), new);
    }

    let mut instances = BTreeMap::new();
    for (object, record) in take_all(&mut rows, &key(b"object", &[]))? {
        let (first, heir) = record.split_last_chunk::<32>()?;
        let instance: Instance = borsh::from_slice(&[first, &[1], heir].concat()).ok()?;
        instances.insert(Address(object), instance);
    }
    for (object, instance) in &instances {
        let mut new = instance.clone();
        for program in new.upgrade.iter_mut().map(|it| &mut it.program).chain([&mut new.program]) {
            *program = hashes.get(program).copied().unwrap_or(*program);
        }
        new.heir = instance.heir.filter(|_| !has_chain_to_heir(instance, &instances));
        if new.heir.is_none() && new.owner.is_object() {
            rows.insert([LEDGER, b"h", &new.owner.0, &object.0].concat(), Vec::new());
        }
        rows.insert(key(b"object", &object.0), new.to_bytes());
    }
    Some(rows.into_iter().collect())
}

fn convert_ledger_row((mut key, value): StateEntry) -> Option<StateEntry> {
    let mut rest = value.as_slice();
    let value = match key.strip_prefix(LEDGER) {
        // A holder that claims distant members keeps its reserve from guests, as it did before.
        Some([b'g', _, ..]) => {
            let (balance, kept) = <(u64, u64)>::deserialize(&mut rest).ok()?;
            [&(balance, kept, kept > 0).to_bytes()[..], rest].concat()
        }
        // The gas follows the addresses, the memo and the method for the reply.
        Some([b'm', ..]) => {
            let first = <([Address; 2], Vec<u8>, Option<(u32, Vec<u8>)>)>::deserialize(&mut rest);
            [&(first.ok()?, 0u64).to_bytes()[..], rest].concat()
        }
        Some([b'l' | b'x', ..]) => key.pop().and(Some(value))?,
        _ => value,
    };
    Some((key, value))
}

fn note_on(old: Digest, new: Digest, module: &[u8]) -> String {
    // The adapted module is a few bytes longer, which may be too long.
    let fate = describe(module).map_or("no longer starts".into(), |it| format!("is {}", it.name));
    format!(
        "The hash of program {old}, which {fate}. It is adapted to today's `then`, and its objects \
         run it as {new}. Give the new hash to whatever creates objects from the old one."
    )
}

/// Returns whether the ledger can find an object's heir by following its owners. Otherwise the
/// record has to keep naming it.
fn has_chain_to_heir(instance: &Instance, all: &BTreeMap<Address, Instance>) -> bool {
    let is_alive = |it: &Instance| it.upgrade.as_ref().is_none_or(|it| it.step != Step::Remove);
    let mut owners = std::iter::successors(Some(instance), |owned| all.get(&owned.owner));
    let is_key = !instance.owner.is_object() && instance.heir == Some(instance.owner);
    let has_owner = all.get(&instance.owner).map_or(is_key, is_alive);
    is_alive(instance) && has_owner && owners.nth(OWNERS_MAX).is_none()
}

/// Removes the rows whose keys consist of `prefix` and a 32-byte name, and returns them by name.
fn take_all(rows: &mut Rows, prefix: &[u8]) -> Option<Vec<([u8; 32], Vec<u8>)>> {
    let taken = rows.extract_if(.., |key, _| key.starts_with(prefix));
    taken.map(|(key, value)| Some((*key.last_chunk()?, value))).collect()
}
