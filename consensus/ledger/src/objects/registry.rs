//! The [registry](smt_types::registry): the built-in program through which clients publish
//! programs, and create and upgrade objects.
//!
//! A module does not fit into one operation, so it is uploaded in parts, and is identified by its
//! hash. `registry.json` describes the methods, and `records.rs` the state. On a network with
//! prices, a payment to the registry buys storage (`deposits.rs`) or gas (`refills.rs`).

use super::bill::Expense;
use super::built_in::{answer, read};
use super::call::{Call, WRITE_FUEL};
use super::creation::{NO_ARGUMENTS, founded_address};
use super::description::{INIT, MethodKind, UPGRADE};
use super::failure::{invalid_arguments, refuse, unknown_method, unknown_object};
use super::instance::{Instance, Step, Upgrade};
use super::price::{Goods, price_of, read_memo};
use super::program::Program;
use super::programs::Programs;
use super::queue::{Counters, Request, counters, counters_key, heads, scheduled_methods};
use super::records::{PART_BYTES, PARTS_MAX, Published, key, object_key, part_key, program_key};
use super::removal::check_no_pending;
use super::size::{Storage, quota_key, units_key, usage};
use super::state::{Changes, decode, full_key};
use ciborium::Value;
use smt_types::gas::Rates;
use smt_types::operation::{Failure, Outcome};
pub use smt_types::registry::RegistryMethod;
use smt_types::{Address, Amount, Canonical, Digest, Domain, Prices, ShardAddress, hash};

const COMPARE_FUEL: usize = 64;
const SCHEDULED_FUEL: usize = 200;

/// The fuel limit of a call of the registry. Publishing the longest module takes up to 57 million.
pub const MAX_REGISTRY_FUEL: u64 = 60_000_000;

/// The id of the method that handles payments.
const FUND: u32 = 11;

#[derive(Debug)]
pub(crate) struct Registry {
    pub(crate) shard: ShardAddress,
    pub(crate) storage: Storage,
    pub(crate) programs: Programs,
}

fn decode_bytes32(value: Value) -> Option<[u8; 32]> {
    value.into_bytes().ok()?.try_into().ok()
}

impl Registry {
    pub(super) const DESCRIPTION: &str = include_str!("registry.json");

    /// Returns the state change that marks a program as published, without storing its module. A
    /// dry run of an upgrade (`upgrade_preview.rs`) uses this for modules that it has compiled
    /// itself.
    pub(crate) fn published(registry: &Address, program: &Digest) -> Changes {
        let place = full_key(registry, &program_key(program));
        Changes::from([(place.into(), Some(Published::default().to_bytes().into()))])
    }

    fn upload(call: &mut Call, program: Digest, number: u32, part: &[u8]) -> Outcome {
        if number >= PARTS_MAX || part.is_empty() || part.len() > PART_BYTES {
            return Err(refuse(
                "bad_part",
                format!("a module has up to {PARTS_MAX} parts of 1 to {PART_BYTES} bytes"),
            ));
        }
        if call.read(&program_key(&program))?.is_none() {
            let uploader = call.context.caller;
            call.write(&part_key(&program, &uploader, number), Some(part))?;
        }
        answer(&())
    }

    /// Joins the parts that the caller has uploaded, checks the module, and records it as
    /// published. If the program already exists but its publisher has stopped paying for it, the
    /// caller becomes the new publisher.
    fn publish(&self, call: &mut Call, program: Digest, parts: u32) -> Outcome {
        let (place, uploader) = (program_key(&program), call.context.caller);
        if let Some(published) = call.published(&program)? {
            if published.uploader == Address::default() {
                call.change_publisher(&program, published, uploader)?;
            }
            return answer(&());
        }
        let mut bytes = Vec::new();
        if parts > PARTS_MAX {
            return Err(refuse("bad_part", format!("a module has at most {PARTS_MAX} parts")));
        }
        for number in 0..parts {
            let part = call.read(&part_key(&program, &uploader, number))?;
            bytes.extend(part.ok_or_else(|| {
                refuse("part_missing", format!("part {number} was not uploaded"))
            })?);
        }
        if hash::hash(Domain::Program, &bytes) != program {
            return Err(refuse("wrong_hash", "the parts are not those of this program"));
        }
        self.programs.check(call, &bytes)?;
        let length = u64::try_from(bytes.len()).unwrap_or(u64::MAX);
        call.write(&place, Some(&Published { uploader, parts, length }.to_bytes()))?;
        answer(&())
    }

    fn start(
        &self,
        call: &mut Call,
        object: Address,
        program: &Digest,
        arguments: &[u8],
    ) -> Outcome {
        let has_init =
            self.programs.get(program).is_some_and(|module| module.description.init().is_some());
        call.initialise(&self.storage, object, has_init, arguments)?;
        answer(&Value::Bytes(object.0.to_vec()))
    }

    /// Creates a [founded](super::founded_address) object.
    fn found(&self, call: &mut Call, program: Digest, arguments: &[u8], guests: u64) -> Outcome {
        call.pay(0, arguments.len())?;
        let object = founded_address(self.shard, &program, arguments, guests);
        call.add_founded(object, program)?;
        if self.storage.prices.is_some() {
            // `false` skips the check that a sealed object's rates only rise.
            call.set_rates(&object, false, Rates { guests, ..Rates::default() })?;
        }
        self.start(call, object, &program, arguments)
    }

    /// Implements the method `storage`. The answer is the holder's storage limit in bytes, and the
    /// price of the shard's next unit. That price is 0 if storage is free or sold out.
    fn storage_of(&self, call: &mut Call, holder: &Address) -> Outcome {
        let (quota, in_use) = (
            call.read_accounting_row(&quota_key(holder))?,
            call.read_accounting_row(&units_key())?,
        );
        let price = self.storage.prices.and_then(|prices| price_of(&prices, in_use, 1));
        answer(&(self.storage.capacity(holder, quota), price.unwrap_or_default().0))
    }

    fn find(call: &mut Call, object: &Address) -> Result<Instance, Failure> {
        let found = call.read(&object_key(object))?.and_then(|bytes| decode::<Instance>(&bytes));
        found.filter(|found| !found.is_removed()).ok_or_else(unknown_object)
    }

    fn find_owned(call: &mut Call, object: &Address) -> Result<Instance, Failure> {
        let found = Registry::find(call, object)?;
        let is_own = found.owner == call.context.caller;
        if is_own {
            Ok(found)
        } else {
            Err(refuse("not_owner", "only the object's owner may do this"))
        }
    }

    fn find_owned_idle(call: &mut Call, object: &Address) -> Result<Instance, Failure> {
        let found =
            Some(Registry::find_owned(call, object)?).filter(|found| found.upgrade.is_none());
        found.ok_or_else(|| refuse("upgrading", "an upgrade of this object is going on"))
    }

    fn find_owned_unsealed(call: &mut Call, object: &Address) -> Result<Instance, Failure> {
        let found = Some(Registry::find_owned_idle(call, object)?).filter(|found| !found.is_sealed);
        found.ok_or_else(|| {
            refuse(
                "sealed",
                "the object is sealed: it keeps its program, its storage and its gas for ever",
            )
        })
    }

    /// [Seals](super::Instance::is_sealed) an object of the caller, which cannot be undone. If
    /// another object (its `ancestor`) has paid its gas so far, the object now pays for itself.
    /// Sealing an object again changes nothing.
    fn seal(call: &mut Call, object: Address) -> Outcome {
        let found = Registry::find_owned_idle(call, &object)?;
        let instance = Instance {
            is_sealed: true,
            ancestor: found.ancestor.filter(|_| found.is_sealed),
            ..found
        };
        call.write(&object_key(&object), Some(&instance.to_bytes()))?;
        answer(&())
    }

    /// Transfers an object to a new owner.
    fn hand_over(call: &mut Call, object: Address, owner: Address) -> Outcome {
        let found = Registry::find_owned_idle(call, &object)?;
        // When an object is removed, its storage returns to the object that created it. That
        // creator may still belong to the former owner, so forget it. A sealed object keeps its
        // creator, because no owner may redirect a sealed object's storage.
        let creator = found.creator.filter(|_| found.is_sealed);
        // From now on the object pays for its own program. If it still relied on the publisher's
        // quota, the new owner could keep the publisher from ever getting that storage deposit
        // back.
        let program_bytes = call.program_bytes(&found.program, None)?;
        if owner == Address::default() {
            return Err(invalid_arguments(
                "nobody has the address of zeros. To give an object up, seal it",
            ));
        }
        if owner.is_object() && owner.family() != object.family() {
            return Err(refuse(
                "other_family",
                "an object can own only objects of its family: create it with `--near`",
            ));
        }
        if owner.is_object() {
            Registry::find(call, &owner)?;
        }
        let instance =
            Instance { owner, creator, ancestor: None, program_bytes, heir: None, ..found };
        call.find_heir(&object, &instance)?;
        call.write(&object_key(&object), Some(&instance.to_bytes()))?;
        answer(&())
    }

    /// Checks that `program` is compatible with the object, and starts the upgrade.
    fn upgrade(&self, call: &mut Call, object: Address, program: Digest) -> Outcome {
        let mut instance = Registry::find_owned_unsealed(call, &object)?;
        // An object counts only once as a user of each program. So an upgrade to the same program
        // must not change who pays.
        let is_same = program == instance.program;
        let program_bytes = if is_same {
            instance.program_bytes
        } else {
            call.program_bytes(&program, Some(instance.owner))?
        };
        let module = |program| {
            self.programs
                .get(program)
                .ok_or_else(|| refuse("unknown_program", "the program is not here"))
        };
        let (old, new) = (module(&instance.program)?, module(&program)?);
        let compare_fuel = old
            .description()
            .len()
            .saturating_add(new.description().len())
            .saturating_mul(COMPARE_FUEL);
        let scheduled_fuel =
            (counters(call.states(), &object).scheduled as usize).saturating_mul(SCHEDULED_FUEL);
        call.spend(
            Expense::Host,
            u64::try_from(compare_fuel.saturating_add(scheduled_fuel)).unwrap_or(u64::MAX),
            0,
        )?;
        let mut incompatibilities = new.description.against(&old.description);
        let scheduled = scheduled_methods(call.states(), &object);
        // The new version must still offer every method that has a scheduled call. The SDK's own
        // methods (ids from `INIT` on) are exempt, because a developer cannot cancel their calls.
        // If such a method is gone, the queue drops the call when it is due.
        let gone = scheduled.into_iter().find(|method| *method < INIT && !new.offers(*method));
        incompatibilities.extend(
            gone.map(|method| format!("a call of method {method} is scheduled: keep that method")),
        );
        if counters(call.states(), &object).pending > 0 {
            let replies =
                old.description.methods.iter().filter(|method| method.kind == MethodKind::Reply);
            let gone =
                replies.map(|method| method.id).filter(|id| new.description.method(*id).is_none());
            incompatibilities.extend(
                gone.map(|id| {
                    format!("messages are pending: keep method {id}, which takes replies")
                }),
            );
        }
        if !incompatibilities.is_empty() {
            return Err(refuse("does_not_fit", incompatibilities.join("; ")));
        }
        instance.error.clear();
        // The new program may fix a scheduled call that keeps failing, so end that call's back-off.
        call.requests.push((object, Request::Retry));
        // If the new program must convert the state or build an index, the first step saves a copy
        // of the state. If not, at most one step is needed, which deletes the dropped fields and
        // indexes.
        let step = if new.description.converts(&old.description) {
            Some(Step::Save(Vec::new()))
        } else {
            (instance.program, instance.program_bytes) = (program, program_bytes);
            let dropped = new.description.obsolete(&old.description);
            (!dropped.is_empty()).then_some(Step::Clear(dropped))
        };
        // Reserve quota for both the state and the backup copy that a conversion makes.
        let reserved = usage(call.states(), &object).state.saturating_mul(2);
        instance.upgrade = step.map(|step| Upgrade { program, step, reserved, program_bytes });
        if instance.upgrade.is_some() {
            // This marker makes the sequencer put the upgrade's steps into the log.
            call.write(&key("upgrade", &[&object.0]), Some(&[]))?;
        }
        call.write(&object_key(&object), Some(&instance.to_bytes()))?;
        answer(&())
    }

    fn cancel(call: &mut Call, object: Address) -> Outcome {
        let mut instance = Registry::find_owned(call, &object)?;
        let is_cancelled = instance.upgrade.as_mut().is_some_and(Upgrade::undo);
        if !is_cancelled {
            return Err(refuse("no_upgrade", "no upgrade is going on that could be cancelled"));
        }
        "the owner has cancelled it".clone_into(&mut instance.error);
        call.write(&object_key(&object), Some(&instance.to_bytes()))?;
        answer(&())
    }

    fn prices(&self) -> Result<Prices, Failure> {
        self.storage.prices.ok_or_else(|| {
            refuse(
                "no_prices",
                "storage and work are free on this network, so it has no units and no gas",
            )
        })
    }

    /// Handles a payment that buys storage or gas. If this fails, the whole amount goes back to the
    /// payer.
    fn fund(&self, call: &mut Call, (amount, memo, _): (u64, String, bool)) -> Outcome {
        let prices = self.prices()?;
        let usage = "the memo is an address without its prefix, and then perhaps a space and a \
                     number of units or the word `gas`";
        let (holder, goods) =
            read_memo(&memo, call.context.caller).ok_or_else(|| refuse("bad_memo", usage))?;
        match goods {
            Goods::Storage(target) => {
                if holder.is_object() {
                    Registry::find(call, &holder)?;
                }
                call.buy(&prices, &holder, target, Amount(amount))?;
            }
            Goods::Gas => {
                self.check_gas_holder(call, &holder)?;
                call.buy_gas(&prices, &holder, Amount(amount))?;
            }
        }
        answer(&())
    }

    /// Checks that `holder` can have gas. Keys, existing objects and the shard's built-in key-value
    /// table can, but the registry cannot, because it pays for no caller.
    fn check_gas_holder(&self, call: &mut Call, holder: &Address) -> Result<(), Failure> {
        self.prices()?;
        if holder.is_object() && *holder != self.storage.table {
            Registry::find(call, holder).map(drop)
        } else {
            Ok(())
        }
    }

    fn assign(&self, call: &mut Call, object: Address, units: u32) -> Outcome {
        self.prices()?;
        Registry::find(call, &object)?;
        call.assign(&object, units)?;
        answer(&())
    }

    fn check_release(&self, call: &mut Call, holder: &Address) -> Result<Prices, Failure> {
        let prices = self.prices()?;
        if holder.is_object() {
            Registry::find_owned_unsealed(call, holder)?;
        } else if *holder != call.context.caller {
            return Err(refuse("not_owner", "only a key itself may release its units or its gas"));
        }
        Ok(prices)
    }

    fn remove(&self, call: &mut Call, object: Address) -> Outcome {
        let instance = Registry::find_owned_unsealed(call, &object)?;
        let counters @ Counters { balance, .. } = counters(call.states(), &object);
        check_no_pending(&counters)?;
        if balance != Amount::ZERO {
            return Err(refuse(
                "not_empty",
                format!("the object has a balance of {balance}: pay it out first"),
            ));
        }
        if heads(call.states(), &object).next().is_some() {
            let text = "calls wait in the object's queue: cancel its scheduled calls, and let the \
                        others run";
            return Err(refuse("not_empty", text));
        }
        call.set_row(counters_key(&object), None)?;
        // Charge the fuel here, because `remove_object` charges none for its writes.
        call.pay(WRITE_FUEL.saturating_mul(3), 0)?;
        let heir = call.find_heir(&object, &instance)?;
        call.remove_object(&object, instance, heir);
        answer(&())
    }
}

impl Program for Registry {
    /// Checks that this kind of caller may use `method`, decodes the CBOR arguments, and dispatches
    /// to the method. The numbers in the `match` are the values of `RegistryMethod`.
    fn call(&self, method: u32, arguments: &[u8], call: &mut Call) -> Outcome {
        if method == FUND {
            let (payment,) = ciborium::from_reader(arguments)
                .map_err(|_| invalid_arguments("fund takes a payment"))?;
            return self.fund(call, payment);
        }
        // Another object may call only `create` and `storage` directly. With the other methods, it
        // could change a program while that program is running.
        let is_nested = !call.chain.is_empty();
        let may_be_nested =
            [RegistryMethod::Create as u32, RegistryMethod::Storage as u32].contains(&method);
        if is_nested && !may_be_nested {
            return Err(refuse(
                "not_allowed",
                "a program can call only `create` and `storage` of the registry. Send a message \
                 for the others",
            ));
        }
        let caller = call.context.caller;
        let for_keys = [
            RegistryMethod::Upload,
            RegistryMethod::Publish,
            RegistryMethod::RemoveProgram,
            RegistryMethod::Found,
        ];
        if caller.is_object() && for_keys.iter().any(|for_keys| *for_keys as u32 == method) {
            return Err(refuse(
                "not_allowed",
                "only keys publish and remove programs, and found objects",
            ));
        }
        if !self.shard.contains(&caller) && caller.is_object() {
            return Err(refuse(
                "other_shard",
                "an object can use only the registry of its own shard",
            ));
        }
        let hash = |value: Value| {
            decode_bytes32(value)
                .ok_or_else(|| invalid_arguments("programs and objects have 32 bytes"))
        };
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
                let usage = "create takes [program], [program, arguments] or [program, arguments, \
                             near], all of them bytes";
                let alone = read(arguments, 1, usage)
                    .map(|(program,)| (program, Value::from(NO_ARGUMENTS)));
                let two = alone
                    .or_else(|_| read(arguments, 2, usage))
                    .map(|(program, arguments)| (program, arguments, None));
                let (program, arguments, near): (Value, Value, Option<Value>) =
                    two.or_else(|_| read(arguments, 3, usage))?;
                let arguments = arguments.into_bytes().map_err(|_| invalid_arguments(usage))?;
                let program = Digest(hash(program)?);
                let object =
                    call.add_object(self.shard, program, near.map(hash).transpose()?.map(Address))?;
                self.start(call, object, &program, &arguments)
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
            7 => {
                let (object, units) =
                    read(arguments, 2, "assign takes [object, units]: bytes and a number")?;
                self.assign(call, Address(hash(object)?), units)
            }
            8 => {
                let (holder, units) =
                    read(arguments, 2, "release takes [holder, units]: bytes and a number")?;
                let holder = Address(hash(holder)?);
                let prices = self.check_release(call, &holder)?;
                answer(&call.release(&prices, &holder, units)?.0)
            }
            9 => {
                let (object,): (Value,) = read(arguments, 1, "remove takes [object]: bytes")?;
                self.remove(call, Address(hash(object)?))
            }
            10 => {
                let (program,): (Value,) =
                    read(arguments, 1, "remove_program takes [program]: bytes")?;
                call.remove_program(&Digest(hash(program)?))?;
                answer(&())
            }
            12 => {
                let (object, owner): (Value, Value) =
                    read(arguments, 2, "hand_over takes [object, owner]: bytes and bytes")?;
                Registry::hand_over(call, Address(hash(object)?), Address(hash(owner)?))
            }
            13 => {
                let (holder, gas) =
                    read(arguments, 2, "give_gas takes [holder, gas]: bytes and a number")?;
                let holder = Address(hash(holder)?);
                self.check_gas_holder(call, &holder)?;
                call.give_gas(&holder, gas)?;
                answer(&())
            }
            14 => {
                let (holder,): (Value,) = read(arguments, 1, "release_gas takes [holder]: bytes")?;
                let holder = Address(hash(holder)?);
                let prices = self.check_release(call, &holder)?;
                answer(&call.release_gas(&prices, &holder)?.0)
            }
            15 => {
                let (object, member, guests) = read(
                    arguments,
                    3,
                    "set_rates takes [object, member, guests]: bytes and two numbers",
                )?;
                let object = Address(hash(object)?);
                let is_sealed =
                    self.prices().and_then(|_| Registry::find_owned(call, &object))?.is_sealed;
                call.set_rates(&object, is_sealed, Rates { member, guests })?;
                answer(&())
            }
            16 => {
                let usage = "found takes [program, arguments, guests]: bytes, bytes and a number";
                let (program, arguments, guests): (Value, Value, u64) = read(arguments, 3, usage)?;
                let arguments = arguments.into_bytes().map_err(|_| invalid_arguments(usage))?;
                self.found(call, Digest(hash(program)?), &arguments, guests)
            }
            17 => {
                let (holder,): (Value,) = read(arguments, 1, "storage takes [holder]: bytes")?;
                self.storage_of(call, &Address(hash(holder)?))
            }
            _ => Err(unknown_method(method)),
        }
    }

    fn description(&self) -> &str {
        Registry::DESCRIPTION
    }

    /// Returns whether clients and objects may call `method` by its id. `FUND` is excluded because
    /// it trusts the amount in its arguments, and `UPGRADE` is reserved for the ledger in all
    /// programs.
    fn offers(&self, method: u32) -> bool {
        ![UPGRADE, FUND].contains(&method)
    }

    fn receiver(&self) -> Option<u32> {
        Some(FUND)
    }

    fn fuel_max(&self) -> u64 {
        MAX_REGISTRY_FUEL
    }
}
