//! Accounts for the storage that objects and keys use, and fails calls that exceed a quota.
//!
//! A row's [full key](super::state::full_key) is `full` in the code.
//!
//! Each row counts in the [`Usage`] of its [holder](smt_types::registry), as [`charge`] defines it.
//! Usage depends on nothing but the rows. So code that writes a row need not handle quotas, and an
//! audit can recompute every usage.
//!
//! A program is deleted once no object refers to it and no publisher pays for storing it.

use super::call::Called;
use super::failure::refuse;
use super::queue::{self, Request};
use super::records::{self, programs_used};
use super::size::{
    self, Charge, Storage, Tally, Usage, Users, quota_key, row_cost, units_for, users_key,
};
use super::state::{Bytes, Changes, FIRST_KEY_BYTE, MEMBERS, SAVED, States};
use smt_types::operation::Failure;
use smt_types::{Address, Digest};
use std::collections::BTreeMap;

/// Returns the holder that pays for a row, and the bytes that the row adds to its usage. Returns
/// `None` for rows that count against no quota because they are limited in another way, such as
/// lanes and queued messages.
pub(super) fn charge(storage: &Storage, full: &[u8], value: &[u8]) -> Option<Charge> {
    let (object, key) = full.split_first_chunk().map(|(object, key)| (Address(*object), key))?;
    if object == Address::default() {
        return queue::charge(full, value);
    }
    if object == storage.registry {
        return records::charge(key, value, row_cost(full.len(), value.len()));
    }
    // These rows track the gas that the object's members have used.
    if key.starts_with(MEMBERS) {
        return Some((
            object,
            Usage { other: row_cost(full.len(), value.len()), ..Usage::default() },
        ));
    }
    // An upgrade saves copies of the old rows under the prefix `SAVED`. The prefix is not charged,
    // so a copy costs exactly as much as its original. An upgrade can therefore tell in advance how
    // much storage it must reserve for the copies.
    let own = key.strip_prefix(SAVED).unwrap_or(key);
    let state = row_cost(object.0.len().saturating_add(own.len()), value.len());
    // Keys that begin below `FIRST_KEY_BYTE` are the ledger's bookkeeping, which is free.
    (*own.first()? >= FIRST_KEY_BYTE).then_some((object, Usage { state, ..Usage::default() }))
}

fn tally(storage: &Storage, states: &States, changes: &Changes) -> Tally {
    let mut tally = Tally::default();
    for (full, value) in changes {
        let [old, new] =
            [states.get(full), value.as_deref()].map(|value| charge(storage, full, value?));
        tally.change(states, old, new);
    }
    tally
}

/// Applies `changes` to `states`, and keeps the accounting up to date. It updates the holders'
/// usage and the programs' reference counts, and deletes the programs that are no longer needed.
/// Returns the keys of all rows written.
pub(super) fn enter(storage: &Storage, states: &mut States, mut changes: Changes) -> Vec<Bytes> {
    changes.extend(ownership_rows(storage, states, &changes));
    changes.extend(program_rows(storage, states, &changes));
    let (mut tally, mut keys) =
        (Tally::default(), Vec::with_capacity(changes.len().saturating_add(1)));
    for (full, value) in changes {
        let mut old = None;
        states.replace(&full, value.as_ref(), &mut |value| old = charge(storage, &full, value));
        // The tally reads each holder's old usage from `states`, which this loop is changing. That
        // is safe, because `changes` never contains a usage row.
        tally.change(states, old, value.and_then(|value| charge(storage, &full, &value)));
        keys.push(full);
    }
    for (key, usage) in tally.rows() {
        states.set(&key, usage.as_ref());
        keys.push(key);
    }
    keys
}

fn ownership_rows(storage: &Storage, states: &States, changes: &Changes) -> Changes {
    let mut rows = Changes::new();
    for (full, value) in changes.iter().filter(|(full, _)| full.starts_with(&storage.registry.0)) {
        let [old, new] = [states.get(full), value.as_deref()]
            .map(|value| records::ownership_key(&storage.registry, full, value?));
        if old != new {
            rows.extend(old.map(|key| (key, None)));
            rows.extend(new.map(|key| (key, Some(Bytes::default()))));
        }
    }
    rows
}

/// Returns the further changes that follow from `changes` to the registry's records of objects.
/// They update the programs' reference counts, and delete the programs that have neither a
/// reference nor a publisher.
fn program_rows(storage: &Storage, states: &States, changes: &Changes) -> Changes {
    let mut users: BTreeMap<Digest, Users> = BTreeMap::new();
    for (full, value) in changes.iter().filter(|(full, _)| full.starts_with(&storage.registry.0)) {
        for (value, step) in [(states.get(full), -1), (value.as_deref(), 1)] {
            for (program, bytes) in
                value.into_iter().flat_map(|value| programs_used(&storage.registry, full, value))
            {
                users
                    .entry(program)
                    .or_insert_with(|| size::value(states.get(&users_key(&program))))
                    .count(bytes, step);
            }
        }
    }
    let mut rows = Changes::new();
    for (program, users) in users {
        let (key, row) = (users_key(&program), size::row(&users));
        // A count of zero is not stored, so `None` means that the last reference is gone.
        if row.is_none() {
            rows.extend(
                records::abandoned(&storage.registry, states, &program)
                    .into_iter()
                    .map(|key| (key.into(), None)),
            );
        }
        if states.get(&key) != row.as_deref() {
            rows.insert(key, row);
        }
    }
    rows
}

/// Computes the usage of each affected holder before and after a call. It counts the call's
/// `changes`, and the storage for the calls that its `requests` schedule.
pub(super) fn with_requests(
    storage: &Storage,
    states: &States,
    changes: &Changes,
    requests: &[(Address, Request)],
) -> Tally {
    let mut tally = tally(storage, states, changes);
    for (object, request) in requests {
        let Request::Schedule(queued) = request else { continue };
        tally.change(
            states,
            None,
            Some((*object, Usage { other: queued.cost(object), ..Usage::default() })),
        );
    }
    tally
}

/// Refuses a call that makes a holder's usage grow beyond its quota. A call that does not increase
/// the usage is allowed even if the holder is over its quota.
fn check(
    storage: &Storage,
    states: &States,
    Called { changes, requests, .. }: &Called,
) -> Result<(), Failure> {
    for (holder, (before, after)) in with_requests(storage, states, changes, requests).0 {
        if after.bytes() <= before.bytes() {
            continue;
        }
        let key = quota_key(&holder);
        let quota =
            size::value(changes.get(&key).map_or_else(|| states.get(&key), Option::as_deref));
        let capacity = storage.capacity(&holder, quota);
        if after.bytes() > capacity {
            return Err(state_full(storage, &holder, after.bytes(), capacity));
        }
    }
    Ok(())
}

pub(super) fn admit(storage: &Storage, states: &States, called: Called) -> Called {
    match check(storage, states, &called) {
        Ok(()) => called,
        Err(failure) => called.fail(failure),
    }
}

fn state_full(storage: &Storage, holder: &Address, bytes: u64, capacity: u64) -> Failure {
    let (whose, shrink) = if holder.is_object() {
        ("the object's", "Delete entries, wait for the replies to its messages")
    } else {
        ("your key's", "Remove programs with `smt-node object remove`")
    };
    let buy = match storage.prices.filter(|_| !storage.is_built_in(holder)) {
        Some(_) => format!(
            ", or raise the quota to {} units with `smt-node object fund`",
            units_for(bytes)
        ),
        None => String::new(),
    };
    let (needed, has) = (bytes.div_ceil(1 << 10), capacity >> 10);
    refuse(
        "state_full",
        format!(
            "{whose} storage is full: it has {has} KiB and would need {needed} KiB. {shrink}{buy}"
        ),
    )
}
