//! Calls of the program `sdk/fixtures/trader`, which uses all that programs can do beyond their
//! object.

use crate::random::Random;
use crate::shape::Shape;
use ciborium::Value;
use smt_ledger::objects::{LiveObjects, PART_BYTES, RegistryMethod, built_in, program_hash};
use smt_types::Address;
use smt_types::registry::RETRY;

/// The compiled program. It is kept in the repository, so that a seed gives the same run with every
/// compiler. `scripts/generate trader` renews it.
pub const MODULE: &[u8] = include_bytes!("../trader.wasm");

/// The method that takes numbered messages.
pub const HEAR: u32 = 5;

/// The method that takes the replies to them.
pub const TOLD: u32 = 12;

/// A method and its arguments.
pub type Call = (u32, Vec<Value>);

/// A hash or an address as an argument.
#[must_use]
pub fn bytes(bytes: &[u8]) -> Value {
    Value::Bytes(bytes.to_vec())
}

/// The calls of the registry that publish a module.
#[must_use]
pub fn publish(module: &[u8]) -> Vec<Call> {
    let (name, parts) = (bytes(&program_hash(module).0), module.chunks(PART_BYTES));
    let last = (RegistryMethod::Publish as u32, vec![name.clone(), (parts.len() as u64).into()]);
    let upload = |(number, part): (u64, _)| {
        (RegistryMethod::Upload as u32, vec![name.clone(), number.into(), bytes(part)])
    };
    (0..).zip(parts).map(upload).chain([last]).collect()
}

/// The call of the registry that creates an object.
#[must_use]
pub fn create(module: &[u8]) -> Call {
    (RegistryMethod::Create as u32, vec![bytes(&program_hash(module).0)])
}

/// The call of the registry that upgrades an object.
#[must_use]
pub fn upgrade(object: &Address, module: &[u8]) -> Call {
    (RegistryMethod::Upgrade as u32, vec![bytes(&object.0), bytes(&program_hash(module).0)])
}

/// A call of the registry that gives an object more storage, or releases some.
pub fn resize(object: &Address, random: &mut Random) -> Call {
    let method = random.pick(&[RegistryMethod::Assign, RegistryMethod::Release]);
    (method as u32, vec![bytes(&object.0), random.between(1, 5).into()])
}

/// A call of the registry that sets an object's rates.
#[must_use]
pub fn set_rates(object: &Address, member: u64, guests: u64) -> Call {
    (RegistryMethod::SetRates as u32, vec![bytes(&object.0), member.into(), guests.into()])
}

/// A call of the registry that moves gas from the caller to a key or an object.
#[must_use]
pub fn give_gas(holder: &Address, gas: u64) -> Call {
    (RegistryMethod::GiveGas as u32, vec![bytes(&holder.0), gas.into()])
}

/// A call of the registry that sets an object's rates, gives it gas, or releases its gas.
pub fn manage_gas(object: &Address, random: &mut Random) -> Call {
    const RATES: [u64; 5] = [0, 1_000_000, 2_000_000, 4_000_000, 4_000_000];
    match random.below(6) {
        0 => (RegistryMethod::ReleaseGas as u32, vec![bytes(&object.0)]),
        1 | 2 => give_gas(object, random.pick(&[1, 150_000_000])),
        _ => set_rates(object, random.pick(&RATES), random.pick(&RATES)),
    }
}

/// Schedules `count` calls.
#[must_use]
pub fn plan(time_us: u64, count: u64, how: u8) -> Call {
    (6, vec![(time_us / 1_000).into(), count.into(), how.into()])
}

/// Mostly one of `traders`; else an object that takes no payments, or one that does not exist.
pub fn object(traders: &[Address], shape: &Shape, random: &mut Random) -> Address {
    match random.below(10) {
        0 => built_in(random.pick(&shape.shards)),
        1 => Address::of_object([random.below(256) as u8; 32]),
        _ => random.pick(traders),
    }
}

/// Any call of a trader. Three in ten fail on request.
pub fn any(traders: &[Address], shape: &Shape, now: u64, random: &mut Random) -> Call {
    let how = random.below(10) as u8;
    let payee = if random.chance(700) {
        random.pick(&shape.owners).address
    } else {
        object(traders, shape, random)
    };
    match random.below(13) {
        8 | 9 => {
            let (other, back) = (object(traders, shape, random), random.below(6));
            (13, vec![bytes(&other.0), random.between(1, 30).into(), how.into(), back.into()])
        }
        10 => (RETRY, vec![random.below(12).into()]),
        11 if random.chance(500) => {
            (16, vec![bytes(&random.pick(traders).0), random.between(2, 12).into()])
        }
        11 => (17, Vec::new()),
        0..3 => (3, vec![bytes(&payee.0), random.between(1, 60).into(), how.into()]),
        3 | 4 => (4, vec![bytes(&random.pick(traders).0), how.into()]),
        5 if random.chance(300) => (8, vec![random.between(1, 900).into()]),
        5 => plan(now - 500_000 + random.below(3_000_000), random.between(1, 3), how),
        _ => {
            let next =
                |_| Value::Array(vec![bytes(&random.pick(traders).0), random.below(15).into()]);
            (10, vec![bytes(&payee.0), Value::Array((0..2).map(next).collect()), how.into()])
        }
    }
}

/// What a trader has counted itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the program explains them")]
pub struct Counts {
    pub held: u64,
    pub planned: u64,
    pub rung: u64,
    pub told: u64,
    pub heard: u64,
    pub faults: u64,
    pub answered: u64,
    pub refused: u64,
}

/// Asks a trader. `None` if it is not there.
#[must_use]
pub fn counts(live: &LiveObjects, trader: &Address) -> Option<Counts> {
    let answer = live.query(trader, 1, &[0x80], 0, None)?.outcome.unwrap();
    let ([held, planned, rung, told, heard, faults, answered, refused], _): ([u64; 8], u64) =
        ciborium::from_reader(&*answer).unwrap();
    Some(Counts { held, planned, rung, told, heard, faults, answered, refused })
}
