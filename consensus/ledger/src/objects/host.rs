//! The host functions, through which a WebAssembly program reads its state, makes payments and so
//! on.
//!
//! `docs/reference/host-functions.md` lists the functions with their parameters and prices. Each
//! function only copies bytes from and to the module's memory, and leaves the work to a method of
//! [`Call`].
//!
//! The parameters follow a convention. An input is passed as its offset in the module's memory
//! (such as `at` or `key`), followed by its length unless that is fixed. For an output, `to` is the
//! offset of the module's buffer and `capacity` is the buffer's size. A parameter named `caller` is
//! wasmi's handle on the running instance, not the address that made the call.

use super::bill::Expense;
use super::built_in::answer;
use super::call::{Call, MAX_LOG_BYTES};
use super::crypto::Scheme;
use super::failure::{failure, refuse};
use super::limiter::Limiter;
use super::state::{MAX_KEY_BYTES, MAX_VALUE_BYTES, StateEntry};
use smt_types::operation::{
    Cause, Failure, MAX_ANSWER_BYTES, MAX_ARGUMENT_BYTES, MAX_FAILURE_BYTES,
};
use smt_types::{Address, Amount};
use std::fmt;
use std::mem::take;
use wasmi::errors::HostError;
use wasmi::{Caller, Engine, Error, Linker, Memory, TrapCode};

/// The base fuel of a host call.
pub(super) const HOST_FUEL: u64 = 100;

/// The host's data for a running call, which the engine keeps in its store.
#[derive(Default)]
pub(super) struct Run {
    pub(super) call: Call,
    /// The bytes that the host function `arguments` will copy to the module. At first these are the
    /// call's arguments. Later they are the result of `invoke`, or a value that did not fit the
    /// module's buffer.
    pub(super) arguments: Vec<u8>,
    pub(super) answer: Vec<u8>,
    pub(super) memory: Option<Memory>,
    pub(super) limiter: Limiter,
}

#[derive(Debug)]
pub(super) struct Stopped(pub(super) Failure);

impl fmt::Display for Stopped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.text)
    }
}

impl HostError for Stopped {}

fn stopped(failure: Failure) -> Error {
    Error::host(Stopped(failure))
}

pub(super) fn functions(engine: &Engine) -> Result<Linker<Run>, Error> {
    let mut linker = Linker::new(engine);
    linker
        .func_wrap("smt", "context", context)?
        .func_wrap("smt", "caller", bytes32(|call| Ok(call.caller()?.0)))?
        .func_wrap("smt", "owner", bytes32(|call| Ok(call.context.owner.0)))?
        .func_wrap("smt", "object", bytes32(|call| Ok(call.context.object.0)))?
        .func_wrap("smt", "seed", bytes32(|call| Ok(call.seed().0)))?
        .func_wrap("smt", "program", bytes32(|call| Ok(call.context.program.0)))?
        .func_wrap("smt", "registry", bytes32(|call| Ok(call.context.registry.0)))?
        .func_wrap("smt", "time", number(|call| call.volatile_context().time_us / 1_000))?
        .func_wrap("smt", "deadline", number(|call| call.volatile_context().deadline_us() / 1_000))?
        .func_wrap("smt", "ordinal", number(|call| call.volatile_context().ordinal))?
        .func_wrap("smt", "fuel", number(|call| call.fuel()))?
        .func_wrap("smt", "fee", number(|call| call.context.fee.0))?
        .func_wrap(
            "smt",
            "arguments",
            |mut caller: Caller<'_, Run>, to: u32| -> Result<(), Error> {
                with_call(&mut caller, |call| call.spend(Expense::Host, HOST_FUEL, 0))?;
                let bytes = take(&mut caller.data_mut().arguments);
                copy_to_module(&mut caller, to, u32::MAX, Some(&bytes)).map(|_| ())
            },
        )?
        .func_wrap(
            "smt",
            "answer",
            |mut caller: Caller<'_, Run>, at: u32, length: u32| -> Result<(), Error> {
                with_call(&mut caller, |call| {
                    call.spend(Expense::Host, HOST_FUEL, length as usize)
                })?;
                caller.data_mut().answer = copy_from_module(&caller, at, length, MAX_ANSWER_BYTES)?;
                Ok(())
            },
        )?
        .func_wrap(
            "smt",
            "read",
            |mut caller: Caller<'_, Run>, key: u32, length: u32, to: u32, capacity: u32| {
                let key = copy_from_module(&caller, key, length, MAX_KEY_BYTES)?;
                let value = with_call(&mut caller, |call| call.read(&key))?;
                copy_to_module(&mut caller, to, capacity, value.as_deref())
            },
        )?
        .func_wrap("smt", "next", search(Call::next))?
        .func_wrap("smt", "previous", search(Call::previous))?
        .func_wrap(
            "smt",
            "write",
            |mut caller: Caller<'_, Run>, key: u32, length: u32, at: u32, bytes: u32| {
                let key = copy_from_module(&caller, key, length, MAX_KEY_BYTES)?;
                let value = copy_from_module(&caller, at, bytes, MAX_VALUE_BYTES)?;
                with_call(&mut caller, |call| call.write(&key, Some(&value)))
            },
        )?
        .func_wrap("smt", "remove", |mut caller: Caller<'_, Run>, key: u32, length: u32| {
            let key = copy_from_module(&caller, key, length, MAX_KEY_BYTES)?;
            with_call(&mut caller, |call| call.write(&key, None))
        })?
        .func_wrap(
            "smt",
            "emit",
            |mut caller: Caller<'_, Run>, name: u32, length: u32, at: u32, bytes: u32| {
                let name = read_text(&caller, name, length, MAX_KEY_BYTES)?;
                let event = copy_from_module(&caller, at, bytes, MAX_VALUE_BYTES)?;
                with_call(&mut caller, |call| call.emit(name, event))
            },
        )?
        .func_wrap("smt", "log", |mut caller: Caller<'_, Run>, at: u32, length: u32| {
            with_call(&mut caller, |call| call.spend(Expense::Host, HOST_FUEL, length as usize))?;
            let line = read_text(&caller, at, length, MAX_VALUE_BYTES)?;
            caller.data_mut().call.note(&line);
            Ok::<_, Error>(())
        })?
        .func_wrap(
            "smt",
            "panicked",
            |mut caller: Caller<'_, Run>, at: u32, length: u32| -> Result<(), Error> {
                with_call(&mut caller, |call| {
                    call.spend(Expense::Host, HOST_FUEL, length as usize)
                })?;
                let text = read_text(&caller, at, length, MAX_VALUE_BYTES)?;
                Err(stopped(failure(
                    Cause::Panicked,
                    text.lines().take(MAX_FAILURE_BYTES).collect::<Vec<_>>().join(" "),
                )))
            },
        )?
        .func_wrap("smt", "balance", |mut caller: Caller<'_, Run>| {
            with_call(&mut caller, |call| Ok(call.balance()?.0))
        })?
        .func_wrap(
            "smt",
            "pay",
            |mut caller: Caller<'_, Run>, payee: u32, amount: u64, at: u32, length: u32| {
                let (payee, memo) = (
                    read_address(&caller, payee)?,
                    copy_from_module(&caller, at, length, MAX_ARGUMENT_BYTES)?,
                );
                with_call(&mut caller, |call| call.transfer(payee, Amount(amount), memo))
            },
        )?
        .func_wrap(
            "smt",
            "send",
            |mut caller: Caller<'_, Run>, object: u32, method: u32, at: u32, length: u32| {
                let (object, arguments) = (
                    read_address(&caller, object)?,
                    copy_from_module(&caller, at, length, MAX_ARGUMENT_BYTES)?,
                );
                with_call(&mut caller, |call| call.message(object, method, &arguments))
            },
        )?
        .func_wrap(
            "smt",
            "then",
            |mut caller: Caller<'_, Run>, method: u32, at: u32, length: u32, gas: u64| {
                let arguments = copy_from_module(&caller, at, length, MAX_ARGUMENT_BYTES)?;
                with_call(&mut caller, |call| call.then(method, arguments, gas))
            },
        )?
        .func_wrap("smt", "declare_gas", |mut caller: Caller<'_, Run>, gas: u64| {
            with_call(&mut caller, |call| call.declare_gas(gas))
        })?
        .func_wrap("smt", "gas", |mut caller: Caller<'_, Run>| {
            with_call(&mut caller, Call::gas_left)
        })?
        .func_wrap("smt", "storage_left", |mut caller: Caller<'_, Run>| {
            with_call(&mut caller, Call::storage_left)
        })?
        .func_wrap("smt", "sponsor", |mut caller: Caller<'_, Run>, member: u32, is_member: u32| {
            let member = read_address(&caller, member)?;
            with_call(&mut caller, |call| call.name_member(&member, is_member != 0))
        })?
        .func_wrap("smt", "amount", number(|call| call.context.amount.0))?
        .func_wrap("smt", "destroy", |mut caller: Caller<'_, Run>| {
            with_call(&mut caller, Call::destroy)
        })?
        .func_wrap("smt", "sha256", sha256)?
        .func_wrap("smt", "ed25519_verify", verify_signature(Scheme::Ed25519))?
        .func_wrap("smt", "p256_verify", verify_signature(Scheme::P256))?
        .func_wrap("smt", "poseidon", poseidon)?
        .func_wrap("smt", "groth16_verify", groth16_verify)?
        .func_wrap("smt", "invoke", invoke)?
        .func_wrap("smt", "schedule", schedule)?
        .func_wrap("smt", "cancel", |mut caller: Caller<'_, Run>, number: u64| {
            with_call(&mut caller, |call| call.cancel(number))
        })?;
    Ok(linker)
}

/// Builds the host function `next` or `previous`, with which a program iterates over its state.
///
/// The host function uses `find` to get the key-value pair after or before `key`, among the keys
/// that share their first `prefix` bytes with `key`. It writes the length of the found key (`u32`,
/// little endian), that key and its value to the module's buffer. It returns their total length, or
/// −1 if there is no such pair.
fn search(
    find: impl Fn(&mut Call, &[u8], usize) -> Result<Option<StateEntry>, Failure>,
) -> impl Fn(Caller<'_, Run>, u32, u32, u32, u32, u32) -> Result<i32, Error> {
    move |mut caller, key, length, prefix, to, capacity| {
        let key = copy_from_module(&caller, key, length, MAX_KEY_BYTES)?;
        let found = with_call(&mut caller, |call| find(call, &key, prefix as usize))?;
        let entry = found.map(|(key, value)| {
            let length = u32::try_from(key.len()).unwrap_or(u32::MAX);
            [&length.to_le_bytes()[..], &key, &value].concat()
        });
        copy_to_module(&mut caller, to, capacity, entry.as_deref())
    }
}

/// Calls a method of another object, and waits for the result. The result is the byte 0 followed by
/// the answer, or the byte 1 followed by the failure. Returns the length of the result, which the
/// module then fetches with the host function `arguments`.
fn invoke(
    mut caller: Caller<'_, Run>,
    object: u32,
    method: u32,
    at: u32,
    length: u32,
) -> Result<u32, Error> {
    let (object, arguments) = (
        read_address(&caller, object)?,
        copy_from_module(&caller, at, length, MAX_ARGUMENT_BYTES)?,
    );
    let result = match with_call(&mut caller, |call| call.invoke(object, method, &arguments))? {
        Ok(answer) => [vec![0], answer].concat(),
        Err(Failure { kind, text, .. }) => {
            [vec![1], answer(&(kind, text)).map_err(stopped)?].concat()
        }
    };
    let length = u32::try_from(result.len()).unwrap_or(u32::MAX);
    caller.data_mut().arguments = result;
    Ok(length)
}

/// Schedules a call of the object's own `method` at `time`, and returns the number by which the
/// program can cancel the call. `every` is the period, or 0 for a call that runs once. Both `time`
/// and `every` are in milliseconds.
fn schedule(
    mut caller: Caller<'_, Run>,
    time: u64,
    every: u64,
    method: u32,
    at: u32,
    length: u32,
) -> Result<u64, Error> {
    let arguments = copy_from_module(&caller, at, length, MAX_ARGUMENT_BYTES)?;
    let [time_us, every_us] = [time, every].map(|ms| ms.saturating_mul(1_000));
    with_call(&mut caller, |call| call.schedule(time_us, every_us, method, arguments))
}

fn sha256(mut caller: Caller<'_, Run>, at: u32, length: u32, to: u32) -> Result<(), Error> {
    let bytes = copy_from_module(&caller, at, length, MAX_ARGUMENT_BYTES)?;
    let hash = with_call(&mut caller, |call| call.sha256(&bytes))?;
    copy_to_module(&mut caller, to, u32::MAX, Some(&hash)).map(|_| ())
}

fn verify_signature(
    scheme: Scheme,
) -> impl Fn(Caller<'_, Run>, u32, u32, u32, u32, u32, u32) -> Result<u32, Error> {
    move |mut caller, key, key_length, message, message_length, signature, signature_length| {
        let key = copy_from_module(&caller, key, key_length, MAX_ARGUMENT_BYTES)?;
        let message = copy_from_module(&caller, message, message_length, MAX_ARGUMENT_BYTES)?;
        let signature = copy_from_module(&caller, signature, signature_length, MAX_ARGUMENT_BYTES)?;
        with_call(&mut caller, |call| call.verify_signature(scheme, &key, &message, &signature))
            .map(u32::from)
    }
}

fn poseidon(mut caller: Caller<'_, Run>, inputs: u32, count: u32, to: u32) -> Result<(), Error> {
    let inputs = copy_from_module(&caller, inputs, count.saturating_mul(32), MAX_ARGUMENT_BYTES)?;
    let hash = with_call(&mut caller, |call| call.poseidon(inputs.as_chunks().0))?;
    copy_to_module(&mut caller, to, u32::MAX, Some(hash.as_bytes())).map(|_| ())
}

fn groth16_verify(
    mut caller: Caller<'_, Run>,
    key: u32,
    key_length: u32,
    proof: u32,
    proof_length: u32,
    inputs: u32,
    count: u32,
) -> Result<u32, Error> {
    let key = copy_from_module(&caller, key, key_length, MAX_ARGUMENT_BYTES)?;
    let proof = copy_from_module(&caller, proof, proof_length, MAX_ARGUMENT_BYTES)?;
    let inputs = copy_from_module(&caller, inputs, count.saturating_mul(32), MAX_ARGUMENT_BYTES)?;
    with_call(&mut caller, |call| call.groth16_verify(&key, &proof, inputs.as_chunks().0))
        .map(u32::from)
}

/// Writes the caller, owner, object, random seed, time and ordinal of the call into the module's
/// memory, 144 bytes in all. If a getter calls this function, the node must assume that the
/// getter's answer depends on the caller and on the time.
fn context(mut caller: Caller<'_, Run>, to: u32) -> Result<(), Error> {
    let bytes = with_call(&mut caller, |call| {
        call.spend(Expense::Host, HOST_FUEL, 0)?;
        let (who, seed, context) = (call.caller()?, call.seed(), call.volatile_context());
        let numbers = [context.time_us / 1_000, context.ordinal].map(u64::to_le_bytes).concat();
        Ok([[who.0, context.owner.0, context.object.0, seed.0].concat(), numbers].concat())
    })?;
    copy_to_module(&mut caller, to, u32::MAX, Some(&bytes)).map(|_| ())
}

fn bytes32(
    read: fn(&mut Call) -> Result<[u8; 32], Failure>,
) -> impl Fn(Caller<'_, Run>, u32) -> Result<(), Error> {
    move |mut caller, to| {
        let bytes = with_call(&mut caller, |call| {
            call.spend(Expense::Host, HOST_FUEL, 0).and_then(|()| read(call))
        })?;
        copy_to_module(&mut caller, to, u32::MAX, Some(&bytes)).map(|_| ())
    }
}

fn number(read: fn(&mut Call) -> u64) -> impl Fn(Caller<'_, Run>) -> Result<u64, Error> {
    move |mut caller| {
        with_call(&mut caller, |call| call.spend(Expense::Host, HOST_FUEL, 0).map(|()| read(call)))
    }
}

/// Runs `act` on the current `Call`.
///
/// The engine and the `Call` each have a fuel counter. This copies the engine's remaining fuel to
/// the call before `act` runs, and copies what is left back afterwards.
fn with_call<T>(
    caller: &mut Caller<'_, Run>,
    act: impl FnOnce(&mut Call) -> Result<T, Failure>,
) -> Result<T, Error> {
    let fuel = caller.get_fuel()?;
    let call = &mut caller.data_mut().call;
    call.set_fuel(fuel);
    let done = act(call);
    let left = call.fuel();
    caller.set_fuel(left)?;
    done.map_err(stopped)
}

fn memory(caller: &Caller<'_, Run>) -> Result<Memory, Error> {
    caller.data().memory.ok_or_else(|| Error::new("no memory is exported"))
}

/// Copies `length` bytes out of the module's memory, and fails if `length` exceeds `max`. This
/// charges no fuel, so the host function must either charge for the bytes or end the call.
fn copy_from_module(
    caller: &Caller<'_, Run>,
    at: u32,
    length: u32,
    max: usize,
) -> Result<Vec<u8>, Error> {
    let (at, length) = (at as usize, length as usize);
    if length > max {
        return Err(stopped(refuse(
            "too_long",
            format!("{length} bytes where at most {max} are allowed"),
        )));
    }
    let range = memory(caller)?.data(caller).get(at..at.saturating_add(length));
    range.map(<[u8]>::to_vec).ok_or_else(|| TrapCode::MemoryOutOfBounds.into())
}

/// Reads a string from the module's memory, replacing invalid UTF-8. Fails if `length` exceeds
/// `max`.
///
/// No host function keeps more than `MAX_LOG_BYTES` of a string. So a longer string is truncated
/// first, which saves decoding the rest.
fn read_text(caller: &Caller<'_, Run>, at: u32, length: u32, max: usize) -> Result<String, Error> {
    let mut bytes = copy_from_module(caller, at, length, max)?;
    bytes.truncate(MAX_LOG_BYTES.saturating_add(char::MAX.len_utf8()));
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

fn read_address(caller: &Caller<'_, Run>, at: u32) -> Result<Address, Error> {
    copy_from_module(caller, at, 32, 32).map(|bytes| Address(bytes.try_into().unwrap_or_default()))
}

/// Writes up to `capacity` of the bytes into the module's memory. Returns their full length, or −1
/// if `bytes` is `None`.
///
/// If the bytes do not all fit, the host keeps them in place of the call's arguments. The module
/// can then allocate a larger buffer and fetch them with the host function `arguments`. So a long
/// value need not be looked up twice.
fn copy_to_module(
    caller: &mut Caller<'_, Run>,
    at: u32,
    capacity: u32,
    bytes: Option<&[u8]>,
) -> Result<i32, Error> {
    let Some(bytes) = bytes else { return Ok(-1) };
    let fitting = bytes.get(..capacity as usize).unwrap_or(bytes);
    with_call(caller, |call| call.pay(0, fitting.len()))?;
    memory(caller)?
        .write(&mut *caller, at as usize, fitting)
        .map_err(|_| Error::from(TrapCode::MemoryOutOfBounds))?;
    if fitting.len() < bytes.len() {
        bytes.clone_into(&mut caller.data_mut().arguments);
    }
    Ok(i32::try_from(bytes.len()).unwrap_or(i32::MAX))
}
