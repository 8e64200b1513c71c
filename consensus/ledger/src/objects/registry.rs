//! The built-in program through which clients publish programs, and create and upgrade objects.
//!
//! A module does not fit into one operation, so it is uploaded in parts. Its hash identifies it. `registry.json` describes the methods. The state:
//!
//! | key | value |
//! | --- | --- |
//! | `part`, program, uploader, number | a part of a module |
//! | `program`, program | [`Published`] |
//! | `object`, object | [`Instance`] |
//! | `upgrade`, object | nothing: the object's upgrade is going on |
//! | `turn` | the object whose upgrade has gone on last |

use super::built_in::{answer, read};
use super::call::Call;
use super::description::UPGRADE;
use super::failure::{invalid_arguments, out_of_fuel, refuse, unknown_method, unknown_object};
use super::instance::{Instance, Step, Upgrade};
use super::program::Program;
use super::programs::Programs;
use super::queue::{counters, scheduled_methods};
use super::state::{Bytes, Changes, States, decode, full_key};
use borsh::{BorshDeserialize, BorshSerialize};
use ciborium::Value;
use smt_types::operation::{Failure, Outcome};
use smt_types::{Address, Canonical, Digest, Domain, ShardAddress, hash};

/// Bytes of a part of a module: what fits an operation.
pub const PART_BYTES: usize = 8_000;

/// Most parts.
const PARTS_MAX: u32 = 17;

/// Fuel of comparing two versions, for each byte of their descriptions, and for each scheduled call.
const COMPARE_FUEL: usize = 16;
const SCHEDULED_FUEL: usize = 200;

/// Fuel of trying an address for a new object. The more shards there are, the more tries it takes.
const ADDRESS_FUEL: u64 = 50;

/// Most fuel that a call of the registry may have: compiling the longest module takes 7 million.
pub const MAX_REGISTRY_FUEL: u64 = 8_000_000;

/// Methods of the registry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u32)]
pub enum RegistryMethod {
    /// `upload(program, number, part)`.
    Upload = 1,
    /// `publish(program, parts)`.
    Publish = 2,
    /// `create(program)`: answers the object's address.
    Create = 3,
    /// `upgrade(object, program)`.
    Upgrade = 4,
    /// `cancel(object)`: ends an upgrade.
    Cancel = 5,
    /// `seal(object)`: it keeps its program for ever.
    Seal = 6,
}

/// Who has uploaded a program, and in how many parts.
#[derive(Clone, Copy, Debug, BorshSerialize, BorshDeserialize)]
struct Published {
    uploader: Address,
    parts: u32,
}

/// The program.
#[derive(Debug)]
pub(crate) struct Registry {
    pub(crate) shard: ShardAddress,
    pub(crate) programs: Programs,
}

fn key(name: &str, rest: &[&[u8]]) -> Vec<u8> {
    [name.as_bytes(), &[0], &rest.concat()].concat()
}

fn part_key(program: &Digest, uploader: &Address, number: u32) -> Vec<u8> {
    key("part", &[&program.0, &uploader.0, &number.to_be_bytes()])
}

fn object_key(object: &Address) -> Vec<u8> {
    key("object", &[&object.0])
}

/// Among all states: key of an object's mark that an upgrade is going on. Without an object, what all these keys begin with.
pub(crate) fn upgrade_key(registry: &Address, object: &[u8]) -> Vec<u8> {
    full_key(registry, &key("upgrade", &[object]))
}

/// Key of an object's [`Instance`] among all states.
pub(crate) fn instance_key(registry: &Address, object: &Address) -> Vec<u8> {
    full_key(registry, &object_key(object))
}

/// Among all states: key of the object whose upgrade has gone on last.
pub(crate) fn turn_key(registry: &Address) -> Vec<u8> {
    full_key(registry, &key("turn", &[]))
}

pub(crate) fn instance(registry: &Address, states: &States, object: &Address) -> Option<Instance> {
    states.get(instance_key(registry, object).as_slice()).and_then(|bytes| decode(bytes))
}

/// Among all states: what the keys of all published programs begin with. The hash follows.
pub(crate) fn program_prefix(registry: &Address) -> Vec<u8> {
    full_key(registry, &key("program", &[]))
}

/// The bytes of a published program.
pub(crate) fn module(registry: &Address, states: &States, program: &Digest) -> Option<Vec<u8>> {
    let get = |key: Vec<u8>| states.get(full_key(registry, &key).as_slice());
    let published: Published = decode(get(key("program", &[&program.0]))?)?;
    let parts: Option<Vec<&Bytes>> =
        (0..published.parts).map(|number| get(part_key(program, &published.uploader, number))).collect();
    Some(parts?.into_iter().flat_map(|part| part.iter().copied()).collect())
}

/// 32 bytes.
fn hash_of(value: Value) -> Option<[u8; 32]> {
    value.into_bytes().ok()?.try_into().ok()
}

impl Registry {
    /// The mark that a program is published, for a rehearsal: its module is compiled already.
    pub(crate) fn published(registry: &Address, program: &Digest) -> Changes {
        let published = Published { uploader: Address::default(), parts: 0 };
        let place = full_key(registry, &key("program", &[&program.0]));
        Changes::from([(place.into(), Some(published.to_bytes().into()))])
    }

    fn upload(call: &mut Call, program: Digest, number: u32, part: &[u8]) -> Outcome {
        if number >= PARTS_MAX || part.is_empty() || part.len() > PART_BYTES {
            return Err(refuse("bad_part", format!("a module has up to {PARTS_MAX} parts of 1 to {PART_BYTES} bytes")));
        }
        if call.read(&key("program", &[&program.0]))?.is_none() {
            let uploader = call.context.caller;
            call.write(&part_key(&program, &uploader, number), Some(part))?;
        }
        answer(&())
    }

    fn publish(&self, call: &mut Call, program: Digest, parts: u32) -> Outcome {
        let place = key("program", &[&program.0]);
        if call.read(&place)?.is_some() {
            return answer(&());
        }
        let uploader = call.context.caller;
        let mut bytes = Vec::new();
        if parts > PARTS_MAX {
            return Err(refuse("bad_part", format!("a module has at most {PARTS_MAX} parts")));
        }
        for number in 0..parts {
            let part = call.read(&part_key(&program, &uploader, number))?;
            bytes.extend(part.ok_or_else(|| refuse("part_missing", format!("part {number} was not uploaded")))?);
        }
        if hash::hash(Domain::Program, &bytes) != program {
            return Err(refuse("wrong_hash", "the parts are not those of this program"));
        }
        self.programs.check(call, &bytes)?;
        call.write(&place, Some(&Published { uploader, parts }.to_bytes()))?;
        answer(&())
    }

    fn create(&self, call: &mut Call, program: Digest) -> Outcome {
        self.check_published(call, &program)?;
        let ordinal = call.context.ordinal;
        let address = |number: u32| Address::of_object(hash::hash_of(Domain::Object, &(self.shard, ordinal, number)).0);
        let mut tries = (0..=u32::MAX).map_while(|number| call.pay(ADDRESS_FUEL, 0).ok().map(|()| address(number)));
        let object = tries.find(|address| self.shard.contains(address)).ok_or_else(out_of_fuel)?;
        let instance = Instance::new(program, call.context.caller);
        call.write(&object_key(&object), Some(&instance.to_bytes()))?;
        answer(&Value::Bytes(object.0.to_vec()))
    }

    fn check_published(&self, call: &mut Call, program: &Digest) -> Result<(), Failure> {
        let found = call.read(&key("program", &[&program.0]))?;
        found.map(|_| ()).ok_or_else(|| refuse("unknown_program", format!("program {program} was not published here")))
    }

    /// An object of the caller.
    fn own(call: &mut Call, object: &Address) -> Result<Instance, Failure> {
        let found = call.read(&object_key(object))?.and_then(|bytes| decode::<Instance>(&bytes));
        let found = found.ok_or_else(unknown_object)?;
        let is_own = found.owner == call.context.caller;
        if is_own { Ok(found) } else { Err(refuse("not_owner", "only the object's owner may do this")) }
    }

    /// An object of the caller that is not being upgraded.
    fn own_at_rest(call: &mut Call, object: &Address) -> Result<Instance, Failure> {
        let found = Some(Registry::own(call, object)?).filter(|found| found.upgrade.is_none());
        found.ok_or_else(|| refuse("upgrading", "an upgrade of this object is going on"))
    }

    fn seal(call: &mut Call, object: Address) -> Outcome {
        let instance = Instance { is_sealed: true, ..Registry::own_at_rest(call, &object)? };
        call.write(&object_key(&object), Some(&instance.to_bytes()))?;
        answer(&())
    }

    fn upgrade(&self, call: &mut Call, object: Address, program: Digest) -> Outcome {
        let mut instance = Registry::own_at_rest(call, &object)?;
        if instance.is_sealed {
            return Err(refuse("sealed", "the object is sealed: it keeps its program for ever"));
        }
        self.check_published(call, &program)?;
        let module =
            |program| self.programs.get(program).ok_or_else(|| refuse("unknown_program", "the program is not here"));
        let (old, new) = (module(&instance.program)?, module(&program)?);
        let compared = old.description().len().saturating_add(new.description().len()).saturating_mul(COMPARE_FUEL);
        let waiting = (counters(call.states(), &object).scheduled as usize).saturating_mul(SCHEDULED_FUEL);
        call.pay(u64::try_from(compared.saturating_add(waiting)).unwrap_or(u64::MAX), 0)?;
        let mut against = new.description.against(&old.description);
        let scheduled = scheduled_methods(call.states(), &object);
        let gone = scheduled.into_iter().find(|method| !new.offers(*method));
        against.extend(gone.map(|method| format!("a call of method {method} is scheduled: keep that method")));
        if !against.is_empty() {
            return Err(refuse("does_not_fit", against.join("; ")));
        }
        instance.error.clear();
        let step = if new.description.method(UPGRADE).is_some() {
            Some(Step::Save(Vec::new()))
        } else {
            instance.program = program;
            let dropped: Vec<Vec<u8>> = new.description.dropped(&old.description).map(|name| key(name, &[])).collect();
            (!dropped.is_empty()).then_some(Step::Clear(dropped))
        };
        instance.upgrade = step.map(|step| Upgrade { program, step });
        if instance.upgrade.is_some() {
            call.write(&key("upgrade", &[&object.0]), Some(&[]))?;
        }
        call.write(&object_key(&object), Some(&instance.to_bytes()))?;
        answer(&())
    }

    fn cancel(call: &mut Call, object: Address) -> Outcome {
        let mut instance = Registry::own(call, &object)?;
        let is_cancelled = instance.upgrade.as_mut().is_some_and(Upgrade::undo);
        if !is_cancelled {
            return Err(refuse("no_upgrade", "no upgrade is going on that could be cancelled"));
        }
        "the owner has cancelled it".clone_into(&mut instance.error);
        call.write(&object_key(&object), Some(&instance.to_bytes()))?;
        answer(&())
    }
}

impl Program for Registry {
    fn call(&self, method: u32, arguments: &[u8], call: &mut Call) -> Outcome {
        // A program could multiply itself, or change another one in the middle of its call.
        if call.context.caller.is_object() {
            return Err(refuse("not_allowed", "a program cannot call the registry"));
        }
        let hash = |value: Value| hash_of(value).ok_or_else(|| invalid_arguments("programs and objects have 32 bytes"));
        match method {
            1 => {
                let usage = "upload takes [program, number, part]: bytes, a number, bytes";
                let (program, number, part): (Value, u32, Value) = read(arguments, 3, usage)?;
                let part = part.into_bytes().map_err(|_| invalid_arguments(usage))?;
                Registry::upload(call, Digest(hash(program)?), number, &part)
            }
            2 => {
                let usage = "publish takes [program, parts]: bytes and a number";
                let (program, parts): (Value, u32) = read(arguments, 2, usage)?;
                self.publish(call, Digest(hash(program)?), parts)
            }
            3 => {
                let (program,): (Value,) = read(arguments, 1, "create takes [program]: bytes")?;
                self.create(call, Digest(hash(program)?))
            }
            4 => {
                let usage = "upgrade takes [object, program]: bytes and bytes";
                let (object, program): (Value, Value) = read(arguments, 2, usage)?;
                self.upgrade(call, Address(hash(object)?), Digest(hash(program)?))
            }
            5 => {
                let (object,): (Value,) = read(arguments, 1, "cancel takes [object]: bytes")?;
                Registry::cancel(call, Address(hash(object)?))
            }
            6 => {
                let (object,): (Value,) = read(arguments, 1, "seal takes [object]: bytes")?;
                Registry::seal(call, Address(hash(object)?))
            }
            _ => Err(unknown_method(method)),
        }
    }

    fn description(&self) -> &str {
        include_str!("registry.json")
    }

    fn fuel_max(&self) -> u64 {
        MAX_REGISTRY_FUEL
    }
}
