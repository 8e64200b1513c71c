//! The layout of the [registry](smt_types::registry)'s state.
//!
//! A program's module is too large for one operation, so it is uploaded and stored in numbered
//! parts.
//!
//! Each key in the table consists of a name, a zero byte and the other listed fields.
//!
//! | key | value | holder |
//! | --- | --- | --- |
//! | `part`, uploader, program, number | a part of a module | the uploader |
//! | `program`, program | [`Published`] | the uploader |
//! | `object`, object | [`Instance`] | the object |
//! | `upgrade`, object | empty; it marks an upgrade or removal in progress | the object |
//! | `turn` | the object whose upgrade has most recently advanced | |

use super::instance::Instance;
use super::size::{Charge, OBJECT_BYTES, Usage, compiled_cost, row_cost};
use super::state::{Bytes, States, decode, full_key, ledger_key};
use borsh::{BorshDeserialize, BorshSerialize};
pub use smt_types::registry::PART_BYTES;
use smt_types::{Address, Canonical, Digest};

/// The maximum number of parts that a module may have. The longest module fits even if each part is
/// only half full.
pub(super) const PARTS_MAX: u32 = 17;

const OBJECT: &[u8] = b"object\0";

/// The record of a published program: its uploader, its number of parts and its length. The
/// uploader becomes the all-zero address if the publisher stops paying for the program while other
/// people's objects still use it.
#[derive(Clone, Copy, Debug, Default, BorshSerialize, BorshDeserialize)]
pub(super) struct Published {
    pub(super) uploader: Address,
    pub(super) parts: u32,
    pub(super) length: u64,
}

pub(super) fn key(name: &str, rest: &[&[u8]]) -> Vec<u8> {
    [name.as_bytes(), &[0], &rest.concat()].concat()
}

pub(super) fn part_key(program: &Digest, uploader: &Address, number: u32) -> Vec<u8> {
    key("part", &[&uploader.0, &program.0, &number.to_be_bytes()])
}

pub(super) fn program_key(program: &Digest) -> Vec<u8> {
    key("program", &[&program.0])
}

/// Returns the key of an object's [`Instance`] in the state of its shard's registry.
#[must_use]
pub fn object_key(object: &Address) -> Vec<u8> {
    [OBJECT, &object.0].concat()
}

/// Returns the full key of the row that marks an object's upgrade as in progress. With an empty
/// `object`, returns the prefix of all such keys.
pub(crate) fn upgrade_key(registry: &Address, object: &[u8]) -> Vec<u8> {
    full_key(registry, &key("upgrade", &[object]))
}

pub(crate) fn instance_key(registry: &Address, object: &Address) -> Vec<u8> {
    [&registry.0[..], OBJECT, &object.0].concat()
}

pub(crate) fn turn_key(registry: &Address) -> Vec<u8> {
    full_key(registry, &key("turn", &[]))
}

pub(crate) fn instance(registry: &Address, states: &States, object: &Address) -> Option<Instance> {
    states.get(instance_key(registry, object).as_slice()).and_then(decode)
}

pub(crate) fn program_prefix(registry: &Address) -> Vec<u8> {
    full_key(registry, &key("program", &[]))
}

pub(crate) fn module(registry: &Address, states: &States, program: &Digest) -> Option<Vec<u8>> {
    let get = |key: Vec<u8>| states.get(full_key(registry, &key).as_slice());
    let published: Published = decode(get(program_key(program))?)?;
    let parts: Option<Vec<&[u8]>> = (0..published.parts)
        .map(|number| get(part_key(program, &published.uploader, number)))
        .collect();
    Some(parts?.concat())
}

pub(super) fn uploads(
    registry: &Address,
    states: &States,
    uploader: &Address,
    limit: usize,
) -> Vec<Digest> {
    let prefix = full_key(registry, &key("part", &[&uploader.0]));
    let rows = states.starting_at(&prefix);
    let programs = rows.map_while(|(key, _)| {
        key.strip_prefix(prefix.as_slice())?.first_chunk().copied().map(Digest)
    });
    // The parts of one program are adjacent, so dropping consecutive duplicates is enough.
    let mut last = None;
    programs.filter(|program| last.replace(*program) != Some(*program)).take(limit).collect()
}

/// Returns how many bytes a published module of `length` bytes takes from its uploader's quota.
/// They cover its parts, its `Published` record, and the memory for its compiled code.
#[must_use]
pub fn program_cost(length: usize) -> u64 {
    // Only the lengths of the keys matter, so any hash and address will do.
    let (name, nobody) = (Digest::ZERO, Address::default());
    let row = |key: &[u8], value: usize| row_cost(full_key(&nobody, key).len(), value);
    let part = |start: usize| {
        row(&part_key(&name, &nobody, 0), length.saturating_sub(start).min(PART_BYTES))
    };
    let published = row(&program_key(&name), Published::default().to_bytes().len());
    let compiled = compiled_cost(u64::try_from(length).unwrap_or(u64::MAX));
    (0..length)
        .step_by(PART_BYTES)
        .map(part)
        .chain([published, compiled])
        .fold(0, u64::saturating_add)
}

pub(super) enum Subject {
    Object(Address),
    Program,
    Other,
}

pub(super) fn subject(key: &[u8]) -> Subject {
    match (key.split(|byte| *byte == 0).next(), key.last_chunk()) {
        (Some(b"object" | b"upgrade"), Some(object)) => Subject::Object(Address(*object)),
        (Some(b"part" | b"program"), _) => Subject::Program,
        _ => Subject::Other,
    }
}

/// Returns the holder of a row of the registry and the bytes charged to that holder, or `None` if
/// the row is free. `cost` is the ordinary charge for a key and value of this size.
///
/// A `Published` record is also charged for the compiled code. An `Instance` is charged a fixed
/// amount instead of `cost`, plus the programs that the object pays for and any space that its
/// upgrade has reserved.
pub(super) fn charge(key: &[u8], value: &[u8], cost: u64) -> Option<Charge> {
    let address = |bytes: &[u8]| bytes.first_chunk().copied().map(Address);
    let other = |other| Usage { other, ..Usage::default() };
    let (name, rest) = key.split_at(key.iter().position(|byte| *byte == 0)?);
    let charge = match name {
        b"part" => Some((address(rest.get(1..)?)?, other(cost))),
        b"program" => {
            let Published { uploader, length, .. } = decode(value)?;
            Some((uploader, other(cost.saturating_add(compiled_cost(length)))))
        }
        b"object" => {
            let instance: Instance = decode(value)?;
            let bytes =
                instance.programs().map(|(_, bytes)| bytes).fold(OBJECT_BYTES, u64::saturating_add);
            // An upgrade needs no reserved space during its final cleanup (`is_open`).
            let reserved = instance
                .upgrade
                .filter(|upgrade| !upgrade.is_open())
                .map_or(0, |upgrade| upgrade.reserved);
            Some((address(rest.get(1..)?)?, Usage { reserved, ..other(bytes) }))
        }
        _ => None,
    };
    // The rows of a program without a publisher are charged to no holder, because each of its
    // objects already pays for the whole program.
    charge.filter(|(holder, _)| *holder != Address::default())
}

/// Returns the programs that a row refers to, which must not be deleted while the row exists. Each
/// comes with the bytes that the row's object pays for it. The result is empty unless the row is an
/// object's `Instance`.
pub(super) fn programs_used(
    registry: &Address,
    full: &[u8],
    value: &[u8],
) -> impl Iterator<Item = (Digest, u64)> + use<> {
    let is_instance = full.strip_prefix(&registry.0[..]).is_some_and(|key| key.starts_with(OBJECT));
    is_instance
        .then(|| decode::<Instance>(value))
        .flatten()
        .into_iter()
        .flat_map(|instance| instance.programs())
}

/// Returns a row's key in the index that [`owned`] reads: the all-zero address, `h`, the owner and
/// the object. Returns `None` unless the row is the record of an object that another object owns,
/// and names no [heir](Instance::heir) yet.
pub(super) fn ownership_key(registry: &Address, full: &[u8], value: &[u8]) -> Option<Bytes> {
    let object = full.strip_prefix(&registry.0[..])?.strip_prefix(OBJECT)?;
    let Instance { owner, heir, .. } = decode(value)?;
    (owner.is_object() && heir.is_none()).then(|| ledger_key(b'h', &[&owner.0, object]))
}

pub(super) fn owned<'a>(
    states: &'a States,
    owner: &Address,
) -> impl Iterator<Item = Address> + use<'a> {
    let rows = states.with_prefix(ledger_key(b'h', &[&owner.0]));
    rows.filter_map(|(key, _)| key.last_chunk().copied().map(Address))
}

/// Returns the full keys of all rows of a program that has no publisher, so that they can be
/// deleted. The list is empty if the program has a publisher.
pub(super) fn abandoned(registry: &Address, states: &States, program: &Digest) -> Vec<Vec<u8>> {
    let (nobody, own) = (Address::default(), full_key(registry, &program_key(program)));
    let published = states
        .get(&own)
        .and_then(decode::<Published>)
        .filter(|published| published.uploader == nobody);
    let part = |number| full_key(registry, &part_key(program, &nobody, number));
    published
        .map_or_else(Vec::new, |published| (0..published.parts).map(part).chain([own]).collect())
}
