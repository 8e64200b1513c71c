//! The attacks. Each has a key and a thread of its own, and goes on until the run ends.

use std::io;
use std::time::Duration;

use anyhow::{Result, ensure};
use smt_attacks::{START, Source, WORK};
use smt_ledger::objects::{PART_BYTES, RegistryMethod};
use smt_types::{Address, Amount};

use super::user::{User, bytes, join};

/// Units of storage that an attacker keeps for its programs.
const PROGRAM_UNITS: u32 = 256;

/// What an attacker does again and again. It gets a new key without money, and the number of the round.
pub(super) type Round = Box<dyn FnMut(&User, u32) -> Result<()> + Send>;

/// A way to exhaust a shard.
pub(super) struct Attack {
    pub(super) name: &'static str,
    /// Its share of the storage that attackers buy, in sixteenths.
    pub(super) share: u32,
    /// Time from one round to the next.
    pub(super) pause: Duration,
    /// Publishes what it needs, with so many units of storage for objects.
    prepare: fn(User, u32) -> Result<Round>,
}

impl Attack {
    /// Buys storage and publishes programs. No harm is done before the first round.
    pub(super) fn prepare(&self, mut attacker: User, units: u32) -> Result<Round> {
        attacker.buy(units.saturating_add(PROGRAM_UNITS))?;
        let mut round = (self.prepare)(attacker, units)?;
        Ok(Box::new(move |stranger, number| round(stranger, number).or_else(ignore_timeout)))
    }
}

const fn attack(name: &'static str, share: u32, pause_ms: u64, prepare: fn(User, u32) -> Result<Round>) -> Attack {
    Attack { name, share, pause: Duration::from_millis(pause_ms), prepare }
}

pub(super) const ATTACKS: &[Attack] = &[
    attack("scheduled loops", 1, 1_000, |user, units| schedules(user, units, &smt_attacks::plain_loop(), 8)),
    attack("deep stacks", 1, 1_000, |user, units| schedules(user, units, &smt_attacks::deep_stack(1_000), 2)),
    attack("large values", 4, 1_000, |user, units| schedules(user, units, &smt_attacks::large_values(), 2)),
    attack("empty values", 2, 1_000, |user, units| schedules(user, units, &smt_attacks::empty_values(), 2)),
    attack("overwrites", 1, 1_000, |user, units| schedules(user, units, &smt_attacks::overwrites(), 1)),
    attack("long answers", 1, 1_000, |user, units| schedules(user, units, &smt_attacks::long_answers(), 1)),
    attack("stray messages", 1, 1_000, |user, units| schedules(user, units, &smt_attacks::stray_messages(1_024), 40)),
    attack("stray payments", 1, 1_000, |user, units| schedules(user, units, &smt_attacks::stray_payments(), 1)),
    attack("operations of free keys", 1, 250, operations),
    attack("uploads", 1, 250, uploads),
    attack("modules and upgrades", 1, 2_000, modules),
    attack("getters", 1, 5_000, getters),
];

/// A busy node may let a flood wait until it times out.
fn ignore_timeout(error: anyhow::Error) -> Result<()> {
    if error.downcast_ref().map(io::Error::kind) == Some(io::ErrorKind::WouldBlock) { Ok(()) } else { Err(error) }
}

fn deploy(user: &User, source: &Source, count: u32, units: u32) -> Result<Vec<Address>> {
    let program = user.publish(&source.module())?;
    (0..count).map(|_| user.create(&program, units.checked_div(count).unwrap_or(units))).collect()
}

/// Objects that work for ever without a client, and have money to pay with.
fn schedules(mut user: User, units: u32, source: &Source, count: u32) -> Result<Round> {
    let objects = deploy(&user, source, count, units)?;
    objects.iter().try_for_each(|object| user.pay(*object, Amount(1 << 32), Vec::new()))?;
    // After a failure, the next round continues with the next object. One that works has used up its share, so it would not answer again.
    let (mut idle, mut started) = (objects.into_iter(), 0u32);
    Ok(Box::new(move |stranger, _| {
        for object in idle.by_ref() {
            stranger.call(object, START, &[])?;
            started = started.saturating_add(1);
        }
        ensure!(started > count / 2, "only {started} of {count} objects have started");
        Ok(())
    }))
}

/// 200 operations a second, as many as one address may send. They use all their fuel, half of them for messages.
fn operations(user: User, units: u32) -> Result<Round> {
    let sources = [smt_attacks::plain_loop(), smt_attacks::stray_messages(1_024)];
    let objects =
        sources.iter().map(|source| deploy(&user, source, 25, units / 2)).collect::<Result<Vec<_>>>()?.concat();
    Ok(Box::new(move |stranger, _| stranger.fire(objects.iter().map(|object| (*object, WORK, Vec::new())))))
}

/// Parts that are never published, from a key with a quota and from keys without.
fn uploads(user: User, _units: u32) -> Result<Round> {
    Ok(Box::new(move |stranger, round| {
        let upload = |number: u8| {
            let program = blake3::hash(&[&round.to_le_bytes()[..], &[number]].concat());
            let arguments = vec![bytes(program.as_bytes()), 0.into(), bytes(&[number; PART_BYTES])];
            (user.registry, RegistryMethod::Upload as u32, arguments)
        };
        [&user, stranger].into_iter().try_for_each(|sender| sender.fire((0..12).map(upload)))
    }))
}

/// Modules that would take much memory or time, and upgrades between programs without a common field.
fn modules(user: User, _units: u32) -> Result<Round> {
    for source in [smt_attacks::compile_bomb(), smt_attacks::wide_branches(), smt_attacks::deep_stack(10_000)] {
        let refusal = user.publish(&source.module()).err().map(|error| error.to_string());
        ensure!(refusal.is_some(), "the network has accepted a module beyond the engine's limits");
    }
    let with_fields = |prefix: char| {
        let fields = (0..64).map(|number| format!("{prefix}{number}")).collect();
        user.publish(&Source { fields, ..Source::new(&[(WORK, "")]) }.module())
    };
    let programs = [with_fields('a')?, with_fields('b')?];
    let objects = (0..10).map(|_| user.create(&programs[0], 1)).collect::<Result<Vec<_>>>()?;
    Ok(Box::new(move |_, round| {
        // These are refused once the quota is full.
        drop(user.publish(&Source { name: format!("M{round}"), ..smt_attacks::deep_stack(1_000) }.module()));
        let upgrade = |object: &Address, program| {
            (user.registry, RegistryMethod::Upgrade as u32, vec![bytes(&object.0), program])
        };
        user.fire(objects.iter().flat_map(|object| programs.clone().map(|program| upgrade(object, program))))
    }))
}

/// 300 reads at once of five objects in a chain, each of which grows to 8 MiB.
fn getters(user: User, _units: u32) -> Result<Round> {
    let mut first = user.create(&user.publish(&smt_attacks::plain_loop().module())?, 1)?;
    for _ in 0..5 {
        first = user.create(&user.publish(&smt_attacks::memory_chain(&first.0).module())?, 1)?;
    }
    Ok(Box::new(move |stranger, _| {
        std::thread::scope(|scope| {
            let readers: Vec<_> = (0..60).map(|_| scope.spawn(|| stranger.read_many(first, WORK, 5))).collect();
            readers.into_iter().try_for_each(join)
        })
    }))
}
