//! Stand-ins for the host functions. A program calls the stand-ins when it runs natively in a unit
//! test. They apply the network's rules and fuel prices, but work on a shard in memory, which a
//! `Machine` holds while a call runs.

use std::collections::btree_map::Range;
use std::ops::Bound::{self, Excluded, Unbounded};
use std::sync::Arc;

use super::limits::*;
use super::machine::{self, Failure, Machine, abort, check_length, digest, with};
use super::scratch::Scratch;
use super::shard::{Content, FREE_BYTES, Instance, Message, Scheduled};
use crate::call::{Refusal, Result};
use crate::data::{Address, Data};
use crate::ensure;
use crate::reach::CALL_MARK;

/// The registry's address in a test. No object is stored there: `call` simulates its methods.
pub(crate) const REGISTRY: Address = Address(*b"the registry of a test's objects");

fn with_charge<T>(price: u64, bytes: usize, act: impl FnOnce(&mut Machine) -> T) -> T {
    with(|machine| {
        machine.charge(price, bytes);
        act(machine)
    })
}

fn with_storage_charge<T>(price: u64, bytes: usize, act: impl FnOnce(&mut Machine) -> T) -> T {
    with_charge(price + STORED_BYTE_FUEL * bytes as u64, 0, act)
}

/// Returns the caller's address. Aborts a query that has no login.
pub fn caller() -> [u8; 32] {
    let caller = with_charge(HOST_FUEL, 32, |machine| machine.frame().caller);
    caller
        .unwrap_or_else(|| {
            abort("login_required", "this getter asks who calls it: use `Local::get_as`")
        })
        .0
}

/// Returns the address of the object's owner.
pub fn owner() -> [u8; 32] {
    with_charge(HOST_FUEL, 32, |machine| machine.object().owner.0)
}

/// Returns the object's address.
pub fn object() -> [u8; 32] {
    with_charge(HOST_FUEL, 32, |machine| machine.frame().object.0)
}

/// Returns the call's seed, which is all zeros in a query.
pub fn seed() -> [u8; 32] {
    with_charge(HOST_FUEL, 32, |machine| machine.frame().seed)
}

/// Returns the hash of the running program.
pub fn program() -> [u8; 32] {
    with_charge(HOST_FUEL, 32, |machine| machine.object().program.hash)
}

/// Returns the address of the shard's registry.
pub fn registry() -> [u8; 32] {
    with_charge(HOST_FUEL, 32, |_| REGISTRY.0)
}

/// Returns the current time, in milliseconds since 1970.
pub fn time() -> u64 {
    with_charge(HOST_FUEL, 0, |machine| machine.shard.time)
}

/// Returns the call's deadline. It equals the current time, because the calls of a unit test cannot
/// be delayed.
pub fn deadline() -> u64 {
    time()
}

/// Returns the ordinal of the operation.
pub fn ordinal() -> u64 {
    with_charge(HOST_FUEL, 0, |machine| machine.shard.ordinal)
}

/// Returns the value under this key.
pub fn read(key: &[u8]) -> Option<Vec<u8>> {
    // `KEY_FUEL` and `decoding_fuel` estimate the SDK's own work. The value's bytes count twice,
    // because the node charges for reading them and again for copying them into the module.
    with_charge(READ_FUEL + KEY_FUEL, key.len(), |machine| {
        machine
            .object()
            .state
            .get(key)
            .cloned()
            .inspect(|value| machine.charge(decoding_fuel(value), 2 * value.len()))
    })
}

/// Returns the first entry whose key is greater than `after` and begins with `prefix`. `after` must
/// also begin with `prefix`.
pub fn next(prefix: &[u8], after: &[u8]) -> Option<(Vec<u8>, Vec<u8>)> {
    find_entry(prefix, (Excluded(after), Unbounded), |mut entries| entries.next())
}

/// Returns the last entry whose key is less than `before` and begins with `prefix`. `before` must
/// also begin with `prefix`.
pub fn previous(prefix: &[u8], before: &[u8]) -> Option<(Vec<u8>, Vec<u8>)> {
    find_entry(prefix, (Unbounded, Excluded(before)), |mut entries| entries.next_back())
}

/// Returns the key and value of the entry that `pick` selects within `bounds`, if the key begins
/// with `prefix`. Charges fuel for the read.
fn find_entry(
    prefix: &[u8],
    bounds: (Bound<&[u8]>, Bound<&[u8]>),
    pick: impl FnOnce(Range<'_, Vec<u8>, Vec<u8>>) -> Option<(&Vec<u8>, &Vec<u8>)>,
) -> Option<(Vec<u8>, Vec<u8>)> {
    with_charge(READ_FUEL + KEY_FUEL, 0, |machine| {
        let found = pick(machine.object().state.range::<[u8], _>(bounds))
            .filter(|(key, _)| key.starts_with(prefix));
        let found = found.map(|(key, value)| (key.clone(), value.clone()));
        // As in `read`, the bytes count twice.
        found.inspect(|(key, value)| {
            machine.charge(decoding_fuel(value), 2 * (key.len() + value.len()))
        })
    })
}

/// Adds or replaces an entry. Aborts the call in a query.
pub fn write(key: &[u8], value: &[u8]) {
    set(key, Some(value));
}

/// Removes an entry, if there is one. Aborts the call in a query.
pub fn remove(key: &[u8]) {
    set(key, None);
}

fn set(key: &[u8], value: Option<&[u8]>) {
    let bytes = value.unwrap_or_default();
    with_storage_charge(WRITE_FUEL + encoding_fuel(bytes), key.len() + bytes.len(), |machine| {
        // `invoke` charges for each changed key.
        machine.changed.insert(key.to_vec());
        machine.set(|object| &mut object.state, key.to_vec(), value.map(<[u8]>::to_vec));
    });
}

/// Sends an event to the clients that watch the object. The events of a query are discarded.
pub fn emit(name: &str, event: &[u8]) {
    check_length("the name of an event", name.len(), 256);
    with_storage_charge(WRITE_FUEL + encoding_fuel(event), name.len() + event.len(), |machine| {
        machine.event_bytes += name.len() + event.len();
        check_length("the events of a call", machine.event_bytes, EVENT_BYTES_MAX);
        if !machine.is_query {
            machine.push(|object| &mut object.events, (name.to_owned(), event.to_vec()));
        }
    });
}

/// Writes a line to the object's log. This also works outside of a call.
pub fn log(text: &str) {
    println!("{text}");
    charge(HOST_FUEL + BYTE_FUEL * text.len() as u64);
}

/// Returns the fuel that is left.
pub fn fuel() -> u64 {
    with_charge(HOST_FUEL, 0, |machine| machine.fuel)
}

/// Returns the object's balance.
pub fn balance() -> u64 {
    with_charge(READ_FUEL, 0, |machine| machine.object().counters.balance)
}

/// Returns the fee of a payment.
pub fn fee() -> u64 {
    with_charge(HOST_FUEL, 0, |machine| machine.shard.fee)
}

/// Returns the gas that is left to pay for the object's calls.
pub fn gas() -> u64 {
    with_charge(READ_FUEL, 0, |machine| machine.object().gas)
}

/// Returns how many more bytes the object can store.
pub fn storage_left() -> u64 {
    with(|machine| {
        machine.charge(2 * READ_FUEL + CHANGE_FUEL * machine.changed.len() as u64, 0);
        machine.object().storage_left
    })
}

/// Adds a member whose calls the object pays for, or removes one.
pub fn sponsor(member: &Address, is_member: bool) {
    with_storage_charge(WRITE_FUEL, member.0.len(), |machine| {
        machine.set(|object| &mut object.members, *member, is_member.then_some(()));
    });
}

/// Returns the money that has come with the call.
pub fn amount() -> u64 {
    with_charge(HOST_FUEL, 0, |machine| machine.frame().amount)
}

/// Pays `amount` to `payee`. Aborts the running call if the payment is invalid or the balance does
/// not cover the amount and the fee.
///
/// A memo that begins with `CALL_MARK` encodes a method call: the method's id follows in 4 bytes,
/// and then the arguments. A payment of 0 costs no fee and is not delivered, but `then` can still
/// follow it.
pub fn pay(payee: &Address, amount: u64, memo: &[u8]) {
    with_storage_charge(SEND_FUEL, memo.len(), |machine| {
        let (balance, fee) = (machine.counters().balance, machine.shard.fee);
        let (content, max) =
            match memo.strip_prefix(&[CALL_MARK]).and_then(<[u8]>::split_first_chunk) {
                Some((method, bytes)) => {
                    (Content::Call(u32::from_le_bytes(*method), bytes.to_vec()), SENT_BYTES_MAX + 5)
                }
                None => (Content::Memo(String::from_utf8_lossy(memo).into_owned()), 64),
            };
        if amount == 0 {
            return record_sent(machine, *payee, 0, content, false);
        }
        if memo.len() > max || *payee == machine.frame().object {
            abort(
                "bad_payment",
                "a memo has at most 64 bytes and a call 1 KiB, and an object cannot pay itself",
            );
        }
        let Some(rest) = amount.checked_add(fee).and_then(|cost| balance.checked_sub(cost)) else {
            abort(
                "insufficient_funds",
                format!("the object has {balance} and cannot pay {amount} and the fee of {fee}"),
            );
        };
        machine.counters().balance = rest;
        machine.push(|object| &mut object.paid, (*payee, amount));
        let is_object = is_object(machine, payee);
        record_sent(machine, *payee, amount, content, is_object);
    });
}

/// Returns whether `address` is that of an object. The test's own objects and the registry count
/// whatever their addresses.
fn is_object(machine: &Machine, address: &Address) -> bool {
    address.is_object() || machine.shard.objects.contains_key(address) || *address == REGISTRY
}

/// Sends a message without money, which calls `method` of `object` with the arguments in `bytes`.
pub fn send(object: &Address, method: u32, bytes: &[u8]) {
    check_length("a message", bytes.len(), SENT_BYTES_MAX);
    with_storage_charge(SEND_FUEL + encoding_fuel(bytes), bytes.len(), |machine| {
        if !is_object(machine, object) {
            abort("unknown_object", "only objects get messages, and this is the address of a key");
        }
        record_sent(machine, *object, 0, Content::Call(method, bytes.to_vec()), true);
    });
}

/// Records a payment or message as the latest one that the call has sent.
///
/// If `calls_program` is true, the message is also stored as pending. A payment to a key needs no
/// reply, because it always succeeds. It becomes pending only if `then` later names a method that
/// should receive the outcome.
fn record_sent(
    machine: &mut Machine,
    to: Address,
    amount: u64,
    content: Content,
    calls_program: bool,
) {
    // If no program runs, the reply is a success from the start, and needs no cut to arrive.
    let shard = Arc::make_mut(&mut machine.shard);
    let (reply, stage) = if calls_program {
        (None, shard.sent())
    } else {
        (Some(Ok(().to_bytes())), shard.queued())
    };
    let message =
        Message { to, amount, content, gas: None, then: None, reply_gas: 0, reply, stage };
    let number = calls_program.then(|| store_pending(machine, None, message.clone()));
    machine.frame().latest = Some((number, message));
}

fn store_pending(machine: &mut Machine, number: Option<u64>, message: Message) -> u64 {
    let number = number.unwrap_or_else(|| {
        machine.counters().calls += 1;
        machine.object().counters.calls
    });
    machine.set(|object| &mut object.pending, number, Some(message));
    number
}

/// Sets the gas for the message that the call has just sent. That message must carry no money.
pub fn declare_gas(gas: u64) {
    with_charge(READ_FUEL, 0, |machine| {
        if !DECLARED_GAS.contains(&gas) {
            abort(
                "bad_gas",
                format!("a message has {} to {} gas", DECLARED_GAS.start(), DECLARED_GAS.end()),
            );
        }
        let Some((number @ Some(_), message @ Message { amount: 0, gas: None, .. })) =
            &mut machine.frame().latest
        else {
            abort("bad_gas", "gas can be declared once, right after a message without money");
        };
        message.gas = Some(gas);
        let (number, message) = (*number, message.clone());
        store_pending(machine, number, message);
    });
}

/// Names the method that will handle the reply to the call's latest payment or message. `bytes`
/// holds additional arguments for that method.
pub fn then(method: u32, bytes: &[u8], reply_gas: u64) {
    with_storage_charge(WRITE_FUEL + encoding_fuel(bytes), bytes.len(), |machine| {
        if bytes.len() > SENT_BYTES_MAX
            || machine.object().program.method(method).is_none_or(|found| found.kind != "reply")
        {
            abort(
                "bad_then",
                format!("`then` needs a method `#[reply({method})]`, and takes at most 1 KiB"),
            );
        }
        if reply_gas > *DECLARED_GAS.end() {
            abort("bad_gas", format!("a reply has at most {} more gas", DECLARED_GAS.end()));
        }
        let (number, message) = machine
            .frame()
            .latest
            .take()
            .unwrap_or_else(|| abort("bad_then", "`then` must follow a payment or message"));
        let then = Some((method, bytes.to_vec()));
        store_pending(machine, number, Message { then, reply_gas, ..message });
    });
}

/// Calls another object. Returns the byte 0 followed by the answer, or the byte 1 followed by the
/// refusal.
pub fn invoke(object: &Address, method: u32, bytes: &[u8]) -> Vec<u8> {
    check_length("the arguments", bytes.len(), ARGUMENT_BYTES_MAX);
    with(|machine| {
        machine.charge(
            READ_FUEL + CHANGE_FUEL * machine.changed.len() as u64 + encoding_fuel(bytes),
            bytes.len(),
        )
    });
    let result = match call(*object, method, bytes) {
        Ok(answer) => [vec![0], answer].concat(),
        Err(Refusal { kind, text }) => [vec![1], (kind, text).to_bytes()].concat(),
    };
    with_charge(HOST_FUEL + decoding_fuel(&result), result.len(), |_| result)
}

/// Runs the nested call for `invoke`, after checking that it is not reentrant or too deep, and that
/// the method exists. Simulates the registry's methods `storage` (id 17) and `create` (id 3).
fn call(object: Address, method: u32, bytes: &[u8]) -> Result<Vec<u8>> {
    let caller = with(|machine| {
        let is_new = machine.frames.iter().all(|frame| frame.object != object);
        ensure!(is_new, "reentrant", "an object occurs only once in a chain of calls");
        if machine.frames.len() >= CHAIN_MAX {
            abort("too_deep", format!("a chain of calls has at most {CHAIN_MAX} objects"));
        }
        let is_offered =
            machine.shard.objects.get(&object).is_none_or(|found| found.program.offers(method));
        ensure!(
            is_offered,
            "call_failed",
            "in the other object: the program has no method {method}"
        );
        Ok(machine.frame().object)
    })?;
    if object == REGISTRY {
        if method == 17 {
            // A unit test has no quotas, so `storage` answers as on a network without prices.
            return Ok((FREE_BYTES, 0u64).to_bytes());
        }
        ensure!(
            method == 3,
            "not_allowed",
            "a program can call only `create` and `storage` of the registry"
        );
        return create(caller, bytes);
    }
    machine::enter(object, Some(caller), || machine::handle(method, bytes)).map_err(seen_by_caller)
}

/// Simulates the registry's `create`. `bytes` encodes the program's hash and the arguments for its
/// constructor, `init`. Returns the encoded address of the new object, which has the same owner as
/// the calling object.
fn create(caller: Address, bytes: &[u8]) -> Result<Vec<u8>> {
    let (hash, arguments): ([u8; 32], Vec<u8>) = Data::from_bytes(bytes)?;
    let (address, new) = with_charge(CREATE_FUEL, 0, |machine| {
        ensure!(
            machine.frames.iter().all(|frame| !frame.is_init),
            "not_allowed",
            "`init` cannot create objects"
        );
        let program = machine.shard.programs.iter().find(|program| program.hash == hash).copied();
        let program = program
            .ok_or_else(|| Refusal::new("unknown_program", "publish it with `Local::publish`"))?;
        // `machine.calls` counts the operation's calls, so each new object gets another address.
        let address = Address::of_object(digest((caller, machine.shard.ordinal, machine.calls)));
        Ok((address, Instance::new(program, machine.object().owner)))
    })?;
    machine::create(address, new, caller, &arguments)
        .map(|()| address.to_bytes())
        .map_err(seen_by_caller)
}

/// Converts a called object's failure into the refusal that its caller sees. Running out of fuel or
/// exceeding the call depth aborts the caller too.
fn seen_by_caller(failure: Failure) -> Refusal {
    let refusal = Refusal::from(failure);
    match refusal.kind.as_str() {
        "out_of_fuel" | "too_deep" => abort(&refusal.kind, refusal.text),
        "panicked" | "invalid_arguments" => {
            Refusal::new("call_failed", format!("in the other object: {}", refusal.text))
        }
        _ => refusal,
    }
}

/// Schedules a call, and returns its number. `every` is the period in milliseconds, or 0 to run the
/// call once.
pub fn schedule(time: u64, every: u64, method: u32, bytes: &[u8]) -> u64 {
    check_length("the arguments", bytes.len(), ARGUMENT_BYTES_MAX);
    with_storage_charge(SEND_FUEL + encoding_fuel(bytes), bytes.len(), |machine| {
        machine.counters().calls += 1;
        if !machine.object().program.offers(method) {
            abort("bad_schedule", format!("the program has no mutator {method} to schedule"));
        }
        if machine.object().scheduled.len() >= SCHEDULED_MAX {
            abort(
                "too_many_calls",
                format!("at most {SCHEDULED_MAX} scheduled calls wait at an object"),
            );
        }
        let (number, time) = (machine.object().counters.calls, time.max(machine.shard.time));
        let turn = Arc::make_mut(&mut machine.shard).next_turn();
        let call = Scheduled { time, every, method, arguments: bytes.to_vec(), failures: 0, turn };
        machine.set(|object| &mut object.scheduled, number, Some(call));
        number
    })
}

/// Cancels a scheduled call.
pub fn cancel(number: u64) {
    with_charge(2 * WRITE_FUEL, 0, |machine| {
        machine.set(|object| &mut object.scheduled, number, None)
    });
}

/// Removes the object once the call has succeeded.
pub fn destroy() {
    with_storage_charge(SEND_FUEL, 0, |machine| {
        if machine.frame().is_init {
            abort("not_allowed", "`init` cannot destroy its object: return an error instead");
        }
        machine.counters().is_destroyed = true;
    });
}

pub(crate) fn scratch<T>(act: impl FnOnce(&mut Scratch) -> T) -> T {
    with(|machine| act(&mut machine.frame().scratch))
}

/// Charges `fuel`, if a call is running.
pub(crate) fn charge(fuel: u64) {
    // `nest(0)` reads the nesting depth of methods without changing it. It is `None` outside a
    // call.
    if machine::nest(0).is_some() {
        with_charge(fuel, 0, |_| ());
    }
}
