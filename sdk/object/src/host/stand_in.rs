//! The host functions in a unit test. They mirror the network's, but work on a shard in memory.

use std::collections::btree_map::Range;
use std::ops::Bound::{self, Excluded, Unbounded};

use super::limits::*;
use super::machine::{self, Failure, Machine, bound, digest, end, with};
use super::scratch::Scratch;
use super::shard::{Content, Instance, Message, Scheduled};
use crate::call::{Refusal, Result};
use crate::data::{Address, Data};
use crate::ensure;
use crate::reach::CALL_MARK;

pub(crate) const REGISTRY: Address = Address(*b"the registry of a test's objects");

fn paying<T>(price: u64, bytes: usize, act: impl FnOnce(&mut Machine) -> T) -> T {
    with(|machine| {
        machine.pay(price, bytes);
        act(machine)
    })
}

fn storing<T>(price: u64, bytes: usize, act: impl FnOnce(&mut Machine) -> T) -> T {
    paying(price + STORED_BYTE_FUEL * bytes as u64, 0, act)
}

/// The caller's address. Aborts a query that has no login.
pub fn caller() -> [u8; 32] {
    let caller = paying(HOST_FUEL, 32, |machine| machine.frame().caller);
    caller
        .unwrap_or_else(|| {
            end("login_required", "this getter asks who calls it: use `Local::get_as`")
        })
        .0
}

/// The address of the object's owner.
pub fn owner() -> [u8; 32] {
    paying(HOST_FUEL, 32, |machine| machine.object().owner.0)
}

/// The object's address.
pub fn object() -> [u8; 32] {
    paying(HOST_FUEL, 32, |machine| machine.frame().object.0)
}

/// The call's seed, which is all zeros in a query.
pub fn seed() -> [u8; 32] {
    paying(HOST_FUEL, 32, |machine| machine.frame().seed)
}

/// The hash of the running program.
pub fn program() -> [u8; 32] {
    paying(HOST_FUEL, 32, |machine| machine.object().program.hash)
}

/// The address of the shard's registry.
pub fn registry() -> [u8; 32] {
    paying(HOST_FUEL, 32, |_| REGISTRY.0)
}

/// The current time, in milliseconds since 1970.
pub fn time() -> u64 {
    paying(HOST_FUEL, 0, |machine| machine.shard.time)
}

/// The call's deadline. It equals the current time, because the calls of a unit test cannot be
/// delayed.
pub fn deadline() -> u64 {
    time()
}

/// The number of the operation.
pub fn ordinal() -> u64 {
    paying(HOST_FUEL, 0, |machine| machine.shard.ordinal)
}

/// The value under this key.
pub fn read(key: &[u8]) -> Option<Vec<u8>> {
    paying(READ_FUEL + KEY_FUEL, key.len(), |machine| {
        machine
            .object()
            .state
            .get(key)
            .cloned()
            .inspect(|value| machine.pay(decoding(value), 2 * value.len()))
    })
}

/// The first entry whose key is greater than `after` and begins with `prefix`. `after` must also
/// begin with `prefix`.
pub fn next(prefix: &[u8], after: &[u8]) -> Option<(Vec<u8>, Vec<u8>)> {
    step(prefix, (Excluded(after), Unbounded), |mut entries| entries.next())
}

/// The last entry whose key is less than `before` and begins with `prefix`. `before` must also
/// begin with `prefix`.
pub fn previous(prefix: &[u8], before: &[u8]) -> Option<(Vec<u8>, Vec<u8>)> {
    step(prefix, (Unbounded, Excluded(before)), |mut entries| entries.next_back())
}

fn step(
    prefix: &[u8],
    bounds: (Bound<&[u8]>, Bound<&[u8]>),
    pick: impl FnOnce(Range<'_, Vec<u8>, Vec<u8>>) -> Option<(&Vec<u8>, &Vec<u8>)>,
) -> Option<(Vec<u8>, Vec<u8>)> {
    paying(READ_FUEL + KEY_FUEL, 0, |machine| {
        let found = pick(machine.object().state.range::<[u8], _>(bounds))
            .filter(|(key, _)| key.starts_with(prefix));
        let found = found.map(|(key, value)| (key.clone(), value.clone()));
        found.inspect(|(key, value)| machine.pay(decoding(value), 2 * (key.len() + value.len())))
    })
}

/// Adds or replaces an entry. Ends the call in a getter.
pub fn write(key: &[u8], value: &[u8]) {
    set(key, Some(value));
}

/// Removes an entry, if there is one. Ends the call in a getter.
pub fn remove(key: &[u8]) {
    set(key, None);
}

fn set(key: &[u8], value: Option<&[u8]>) {
    let bytes = value.unwrap_or_default();
    storing(WRITE_FUEL + encoding(bytes), key.len() + bytes.len(), |machine| {
        machine.changed.insert(key.to_vec());
        machine.set(|object| &mut object.state, key.to_vec(), value.map(<[u8]>::to_vec));
    });
}

/// Sends an event to the clients that watch the object. The events of a query are discarded.
pub fn emit(name: &str, event: &[u8]) {
    bound("the name of an event", name.len(), 256);
    storing(WRITE_FUEL + encoding(event), name.len() + event.len(), |machine| {
        machine.event_bytes += name.len() + event.len();
        bound("the events of a call", machine.event_bytes, EVENT_BYTES_MAX);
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

/// The fuel that is left.
pub fn fuel() -> u64 {
    paying(HOST_FUEL, 0, |machine| machine.fuel)
}

/// The object's balance.
pub fn balance() -> u64 {
    paying(READ_FUEL, 0, |machine| machine.object().counters.balance)
}

/// The fee of a payment.
pub fn fee() -> u64 {
    paying(HOST_FUEL, 0, |machine| machine.shard.fee)
}

/// The gas that is left to pay for the object's calls.
pub fn gas() -> u64 {
    paying(READ_FUEL, 0, |machine| machine.object().gas)
}

/// Adds a member whose calls the object pays for, or removes one.
pub fn sponsor(member: &Address, is_member: bool) {
    storing(WRITE_FUEL, member.0.len(), |machine| {
        machine.set(|object| &mut object.members, *member, is_member.then_some(()));
    });
}

/// The money that has come with the call.
pub fn amount() -> u64 {
    paying(HOST_FUEL, 0, |machine| machine.frame().amount)
}

/// Pays `amount` to `payee`. The memo may encode a method call. Aborts the running call if the
/// payment is invalid or the balance is too low.
pub fn pay(payee: &Address, amount: u64, memo: &[u8]) {
    storing(SEND_FUEL, memo.len(), |machine| {
        let (balance, fee) = (machine.counters().balance, machine.shard.fee);
        let (content, max) =
            match memo.strip_prefix(&[CALL_MARK]).and_then(<[u8]>::split_first_chunk) {
                Some((method, bytes)) => {
                    (Content::Call(u32::from_le_bytes(*method), bytes.to_vec()), SENT_BYTES_MAX + 5)
                }
                None => (Content::Memo(String::from_utf8_lossy(memo).into_owned()), 64),
            };
        if amount == 0 {
            return post(machine, *payee, 0, content, false);
        }
        if memo.len() > max || *payee == machine.frame().object {
            end(
                "bad_payment",
                "a memo has at most 64 bytes and a call 1 KiB, and an object cannot pay itself",
            );
        }
        let Some(rest) = amount.checked_add(fee).and_then(|cost| balance.checked_sub(cost)) else {
            end(
                "insufficient_funds",
                format!("the object has {balance} and cannot pay {amount} and the fee of {fee}"),
            );
        };
        machine.counters().balance = rest;
        machine.push(|object| &mut object.paid, (*payee, amount));
        let is_object =
            *payee == Address::of_object(payee.0) || machine.shard.objects.contains_key(payee);
        let is_object = is_object || *payee == REGISTRY;
        post(machine, *payee, amount, content, is_object);
    });
}

/// Sends a message.
pub fn send(object: &Address, method: u32, bytes: &[u8]) {
    bound("a message", bytes.len(), SENT_BYTES_MAX);
    storing(SEND_FUEL + encoding(bytes), bytes.len(), |machine| {
        post(machine, *object, 0, Content::Call(method, bytes.to_vec()), true);
    });
}

/// Records a payment or message as the latest one that the call has sent.
///
/// If it calls a program, it is also stored as *pending*, which means that it awaits a reply. A
/// payment to a key needs no reply, because it always succeeds. It becomes pending only if `then`
/// later names a method that should receive the outcome.
fn post(machine: &mut Machine, to: Address, amount: u64, content: Content, calls_program: bool) {
    let (reply, turn) = ((!calls_program).then(|| Ok(().to_bytes())), Some(machine.shard.ordinal));
    let message = Message { to, amount, content, gas: None, then: None, reply, turn };
    let number = calls_program.then(|| keep(machine, None, message.clone()));
    machine.frame().latest = Some((number, message));
}

/// Stores a pending message under `number`, or under a new number if that is `None`. Returns the
/// number.
fn keep(machine: &mut Machine, number: Option<u64>, message: Message) -> u64 {
    let number = number.unwrap_or_else(|| {
        machine.counters().calls += 1;
        machine.object().counters.calls
    });
    machine.set(|object| &mut object.pending, number, Some(message));
    number
}

/// Sets the gas for the message that the call has just sent. That message must carry no money.
pub fn declare_gas(gas: u64) {
    paying(READ_FUEL, 0, |machine| {
        if !DECLARED_GAS.contains(&gas) {
            end(
                "bad_gas",
                format!("a message has {} to {} gas", DECLARED_GAS.start(), DECLARED_GAS.end()),
            );
        }
        let Some((number @ Some(_), message @ Message { amount: 0, gas: None, .. })) =
            &mut machine.frame().latest
        else {
            end("bad_gas", "gas can be declared once, right after a message without money");
        };
        message.gas = Some(gas);
        let (number, message) = (*number, message.clone());
        keep(machine, number, message);
    });
}

/// Names the method that takes the reply to the call's latest payment or message.
pub fn then(method: u32, bytes: &[u8]) {
    storing(WRITE_FUEL + encoding(bytes), bytes.len(), |machine| {
        if bytes.len() > SENT_BYTES_MAX
            || machine.object().program.method(method).is_none_or(|found| found.kind != "reply")
        {
            end(
                "bad_then",
                format!("`then` needs a method `#[reply({method})]`, and takes at most 1 KiB"),
            );
        }
        let (number, message) = machine
            .frame()
            .latest
            .take()
            .unwrap_or_else(|| end("bad_then", "`then` must follow a payment or message"));
        keep(machine, number, Message { then: Some((method, bytes.to_vec())), ..message });
    });
}

/// Calls another object. Returns the byte 0 followed by the answer, or the byte 1 followed by the
/// refusal.
pub fn invoke(object: &Address, method: u32, bytes: &[u8]) -> Vec<u8> {
    bound("the arguments", bytes.len(), ARGUMENT_BYTES_MAX);
    with(|machine| {
        machine.pay(
            READ_FUEL + CHANGE_FUEL * machine.changed.len() as u64 + encoding(bytes),
            bytes.len(),
        )
    });
    let result = match call(*object, method, bytes) {
        Ok(answer) => [vec![0], answer].concat(),
        Err(Refusal { kind, text }) => [vec![1], (kind, text).to_bytes()].concat(),
    };
    paying(HOST_FUEL + decoding(&result), result.len(), |_| result)
}

fn call(object: Address, method: u32, bytes: &[u8]) -> Result<Vec<u8>> {
    let caller = with(|machine| {
        let is_new = machine.frames.iter().all(|frame| frame.object != object);
        ensure!(is_new, "reentrant", "an object occurs only once in a chain of calls");
        if machine.frames.len() >= CHAIN_MAX {
            end("too_deep", format!("a chain of calls has at most {CHAIN_MAX} objects"));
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
            return Ok((256u64 << 20, 0u64).to_bytes());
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

fn create(caller: Address, bytes: &[u8]) -> Result<Vec<u8>> {
    let (hash, arguments): ([u8; 32], Vec<u8>) = Data::from_bytes(bytes)?;
    let (address, new) = paying(CREATE_FUEL, 0, |machine| {
        ensure!(
            machine.frames.iter().all(|frame| !frame.is_init),
            "not_allowed",
            "`init` cannot create objects"
        );
        let program = machine.shard.programs.iter().find(|program| program.hash == hash).copied();
        let program = program
            .ok_or_else(|| Refusal::new("unknown_program", "publish it with `Local::publish`"))?;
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
        "out_of_fuel" | "too_deep" => end(&refusal.kind, refusal.text),
        "panicked" | "invalid_arguments" => {
            Refusal::new("call_failed", format!("in the other object: {}", refusal.text))
        }
        _ => refusal,
    }
}

/// Schedules a call, and returns its number. `every` is the period in milliseconds, or 0 to run the
/// call once.
pub fn schedule(time: u64, every: u64, method: u32, bytes: &[u8]) -> u64 {
    bound("the arguments", bytes.len(), ARGUMENT_BYTES_MAX);
    storing(SEND_FUEL + encoding(bytes), bytes.len(), |machine| {
        machine.counters().calls += 1;
        if !machine.object().program.offers(method) {
            end("bad_schedule", format!("the program has no mutator {method} to schedule"));
        }
        if machine.object().scheduled.len() >= SCHEDULED_MAX {
            end(
                "too_many_calls",
                format!("at most {SCHEDULED_MAX} scheduled calls wait at an object"),
            );
        }
        let (number, time) = (machine.object().counters.calls, time.max(machine.shard.time));
        let call = Scheduled { time, every, method, arguments: bytes.to_vec(), failures: 0 };
        machine.set(|object| &mut object.scheduled, number, Some(call));
        number
    })
}

/// Cancels a scheduled call.
pub fn cancel(number: u64) {
    paying(2 * WRITE_FUEL, 0, |machine| machine.set(|object| &mut object.scheduled, number, None));
}

/// Removes the object once the call has succeeded.
pub fn destroy() {
    storing(SEND_FUEL, 0, |machine| {
        if machine.frame().is_init {
            end("not_allowed", "`init` cannot destroy its object: return an error instead");
        }
        machine.counters().is_destroyed = true;
    });
}

pub(crate) fn scratch<T>(act: impl FnOnce(&mut Scratch) -> T) -> T {
    with(|machine| act(&mut machine.frame().scratch))
}

/// Charges `fuel`, if a call is running.
pub(crate) fn charge(fuel: u64) {
    if machine::nest(0).is_some() {
        paying(fuel, 0, |_| ());
    }
}
