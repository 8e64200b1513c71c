//! The attacks on a shard's resources. Each has a key and a thread of its own, and goes on until
//! the run ends, with gas or without.

use std::io;
use std::time::Duration;

use anyhow::{Result, ensure};
use smt_attacks::{START, Source, WORK};
use smt_ledger::objects::{PART_BYTES, RegistryMethod};
use smt_types::gas::{CALL_GAS, DECLARED_GAS, REPLY_GAS};
use smt_types::{Address, Amount, Prices};

use super::user::{User, bytes, join};

/// Units of storage that an attacker keeps for its programs.
const PROGRAM_UNITS: u32 = 256;

/// The gas with which an attacker publishes its programs and creates its objects.
const PREPARATION_GAS: u64 = 64 * CALL_GAS;

/// The postage that one call pays at most. It leaves room for the call's own work, so a payer that
/// is admitted can always afford it.
const POSTAGE_MAX: u64 = CALL_GAS / 3 * 2;

/// What an attacker does again and again. It gets a new key without money, and the number of the
/// round.
pub(super) type Round = Box<dyn FnMut(&User, u32) -> Result<()> + Send>;

/// The rounds of an attack, and the keys or objects whose gas pays for them.
pub(super) type Plan = (Round, Vec<Address>);

/// An attack that is ready. No harm is done before its first round.
pub(super) struct Armed {
    pub(super) name: &'static str,
    /// Time from one round to the next.
    pub(super) pause: Duration,
    pub(super) round: Round,
    pub(super) payers: Vec<Address>,
}

impl Armed {
    /// An attack that needs no preparation.
    pub(super) fn new(name: &'static str, pause: Duration, (mut round, payers): Plan) -> Armed {
        let round = Box::new(move |stranger: &User, number| {
            round(stranger, number).or_else(ignore_timeout)
        });
        Armed { name, pause, round, payers }
    }
}

/// Buys `units` of storage for the attacker, and lets it prepare. Afterwards it has no gas, so all
/// that it spends comes from the treasury.
pub(super) fn equip(
    mut attacker: User,
    prices: &Prices,
    units: u32,
    prepare: impl FnOnce(User) -> Result<Plan>,
) -> Result<Plan> {
    attacker.buy(units)?;
    attacker.buy_gas(prices, PREPARATION_GAS)?;
    let plan = prepare(attacker.clone())?;
    attacker.manage(RegistryMethod::ReleaseGas, attacker.address(), &[])?;
    Ok(plan)
}

/// A way to exhaust a shard.
pub(super) struct Attack {
    pub(super) name: &'static str,
    /// Its share of the storage that attackers buy, in sixteenths.
    share: u32,
    pause: Duration,
    /// Publishes what it needs, with so many units of storage for objects.
    prepare: fn(User, u32) -> Result<Plan>,
}

impl Attack {
    /// Buys storage and publishes programs. All attacks together buy half of the shard's storage.
    pub(super) fn arm(&self, attacker: User, prices: &Prices) -> Result<Armed> {
        let units = (prices.units_max / 32).saturating_mul(self.share);
        let plan = equip(attacker, prices, units.saturating_add(PROGRAM_UNITS), |user| {
            (self.prepare)(user, units)
        })?;
        Ok(Armed::new(self.name, self.pause, plan))
    }
}

const fn attack(
    name: &'static str,
    share: u32,
    pause_ms: u64,
    prepare: fn(User, u32) -> Result<Plan>,
) -> Attack {
    Attack { name, share, pause: Duration::from_millis(pause_ms), prepare }
}

pub(super) const ATTACKS: &[Attack] = &[
    attack("scheduled loops", 1, 1_000, |user, units| {
        schedules(user, units, &smt_attacks::plain_loop(), 8)
    }),
    attack("deep stacks", 1, 1_000, |user, units| {
        schedules(user, units, &smt_attacks::deep_stack(1_000), 2)
    }),
    attack("large values", 4, 1_000, |user, units| {
        schedules(user, units, &smt_attacks::large_values(), 2)
    }),
    attack("empty values", 2, 1_000, |user, units| {
        schedules(user, units, &smt_attacks::empty_values(), 2)
    }),
    attack("overwrites", 1, 1_000, |user, units| {
        schedules(user, units, &smt_attacks::overwrites(), 1)
    }),
    attack("long answers", 1, 1_000, |user, units| {
        schedules(user, units, &smt_attacks::long_answers(), 1)
    }),
    attack("stray messages", 1, 1_000, |user, units| schedules(user, units, &stray_messages(), 40)),
    attack("stray payments", 1, 1_000, |user, units| {
        schedules(user, units, &smt_attacks::stray_payments(), 1)
    }),
    attack("expensive operations", 1, 250, operations),
    attack("uploads", 1, 250, uploads),
    attack("modules and upgrades", 1, 2_000, modules),
    attack("getters", 1, 5_000, getters),
];

/// A busy node may let a flood wait until it times out.
fn ignore_timeout(error: anyhow::Error) -> Result<()> {
    if error.downcast_ref().map(io::Error::kind) == Some(io::ErrorKind::WouldBlock) {
        Ok(())
    } else {
        Err(error)
    }
}

fn deploy(user: &User, source: &Source, count: u32, units: u32) -> Result<Vec<Address>> {
    let program = user.publish(&source.module())?;
    (0..count).map(|_| user.create(&program, units.checked_div(count).unwrap_or(units))).collect()
}

/// A program that sends as many messages in each call as it can afford. Each declares `gas`.
pub(super) fn mailings(to: Option<Address>, method: u32, arguments: &[u8], gas: u64) -> Source {
    let count = POSTAGE_MAX.checked_div(gas.saturating_add(REPLY_GAS)).unwrap_or(1);
    smt_attacks::mailings(to.as_ref().map(|to| &to.0), method, arguments, gas, count)
}

/// The same with the longest messages and the least gas, to addresses without an object.
fn stray_messages() -> Source {
    mailings(None, 1, &[0; 1_024], *DECLARED_GAS.start())
}

/// Objects that work without a client while they have gas, and have money to pay with. Their owner
/// starts them, so no rate applies.
pub(super) fn schedules(mut user: User, units: u32, source: &Source, count: u32) -> Result<Plan> {
    let objects = deploy(&user, source, count, units)?;
    objects.iter().try_for_each(|object| user.pay(*object, Amount(1 << 32), Vec::new()))?;
    // After a failure, the next round continues with the next object. One that works has used up
    // its share, so it would not answer again.
    let (mut idle, mut started) = (objects.clone().into_iter(), 0u32);
    let round: Round = Box::new(move |_, _| {
        for object in idle.by_ref() {
            user.call(object, START, &[])?;
            started = started.saturating_add(1);
        }
        ensure!(started > count / 2, "only {started} of {count} objects have started");
        Ok(())
    });
    Ok((round, objects))
}

/// 200 operations a second, as many as one address may send. Half of them use all their fuel, and
/// the others send messages. The objects' owner signs them, so they meet neither a rate nor a
/// trial.
fn operations(user: User, units: u32) -> Result<Plan> {
    let sources = [smt_attacks::plain_loop(), stray_messages()];
    let objects = sources
        .iter()
        .map(|source| deploy(&user, source, 25, units / 2))
        .collect::<Result<Vec<_>>>()?
        .concat();
    let payers = objects.clone();
    Ok((
        Box::new(move |_, _| user.fire(objects.iter().map(|object| (*object, WORK, Vec::new())))),
        payers,
    ))
}

/// Parts that are never published, from a key with gas and from keys without.
fn uploads(user: User, _units: u32) -> Result<Plan> {
    let payers = vec![user.address()];
    let round: Round = Box::new(move |stranger, round| {
        let upload = |number: u8| {
            let program = blake3::hash(&[&round.to_le_bytes()[..], &[number]].concat());
            let arguments = vec![bytes(program.as_bytes()), 0.into(), bytes(&[number; PART_BYTES])];
            (user.registry, RegistryMethod::Upload as u32, arguments)
        };
        [&user, stranger].into_iter().try_for_each(|sender| sender.fire((0..12).map(upload)))
    });
    Ok((round, payers))
}

/// Modules that would take much memory or time, and upgrades between programs without a common
/// field.
fn modules(user: User, _units: u32) -> Result<Plan> {
    for source in
        [smt_attacks::compile_bomb(), smt_attacks::wide_branches(), smt_attacks::deep_stack(10_000)]
    {
        let refusal = user.publish(&source.module()).err().map(|error| error.to_string());
        ensure!(refusal.is_some(), "the network has accepted a module beyond the engine's limits");
    }
    let with_fields = |prefix: char| {
        let fields = (0..64).map(|number| format!("{prefix}{number}")).collect();
        user.publish(&Source { fields, ..Source::new(&[(WORK, "")]) }.module())
    };
    let programs = [with_fields('a')?, with_fields('b')?];
    let objects = (0..10).map(|_| user.create(&programs[0], 1)).collect::<Result<Vec<_>>>()?;
    // An object pays for the steps of its upgrade.
    let payers = [&objects[..], &[user.address()]].concat();
    let round: Round = Box::new(move |_, round| {
        // These are refused once the quota is full or the gas is gone.
        drop(user.publish(
            &Source { name: format!("M{round}"), ..smt_attacks::deep_stack(1_000) }.module(),
        ));
        let upgrade = |object: &Address, program| {
            (user.registry, RegistryMethod::Upgrade as u32, vec![bytes(&object.0), program])
        };
        user.fire(
            objects
                .iter()
                .flat_map(|object| programs.clone().map(|program| upgrade(object, program))),
        )
    });
    Ok((round, payers))
}

/// 300 reads at once of five objects in a chain, each of which grows to 8 MiB. Reads need no gas.
fn getters(user: User, _units: u32) -> Result<Plan> {
    let mut first = user.create(&user.publish(&smt_attacks::plain_loop().module())?, 1)?;
    for _ in 0..5 {
        first = user.create(&user.publish(&smt_attacks::memory_chain(&first.0).module())?, 1)?;
    }
    let round: Round = Box::new(move |stranger, _| {
        std::thread::scope(|scope| {
            let readers: Vec<_> =
                (0..60).map(|_| scope.spawn(|| stranger.read_many(first, WORK, 5))).collect();
            readers.into_iter().try_for_each(join)
        })
    });
    Ok((round, Vec::new()))
}
