//! Programs that are WebAssembly modules, and the engine that runs them.
//!
//! A module has the exports `memory` and `call(method, length) -> i32`: 0 if it has answered, 1 if it has refused. Every call has an instance of its
//! own, so nothing is left over for the next one. The module `smt` has what it may import; pointers and lengths are 32-bit:
//!
//! | function | does |
//! | --- | --- |
//! | `context(to)` | writes 144 bytes: caller, owner, object, seed (32 each), time in ms and ordinal (u64, little endian) |
//! | `arguments(to)` | writes the arguments, of which `call` got the length |
//! | `answer(at, length)` | takes the answer, or the refusal: CBOR `[kind, text]` |
//! | `read(key, length, to, room) -> i32` | writes as much of a value as there is room for; answers its length, −1 if there is none |
//! | `next(key, length, prefix, to, room) -> i32` | the same with the first entry behind `key` that shares its first `prefix` bytes: length of the key (u32), key, value |
//! | `write(key, length, at, length)`, `remove(key, length)` | change the state |
//! | `emit(name, length, at, length)` | an event for those who follow the object |
//! | `log(at, length)` | a line for people |
//! | `panicked(at, length)` | ends the call with this text |
//! | `fuel() -> i64` | what is left |
//! | `balance() -> i64` | what the object can spend |
//! | `pay(payee, amount: i64, memo, length)` | pays; `payee` points to 32 bytes, as `object` does below |
//! | `send(object, method, arguments, length)` | sends a message |
//! | `invoke(object, method, arguments, length) -> i32` | calls another object of the shard. Answers the length of the result, which `arguments` then writes: a byte 0 and the answer, or a byte 1 and the refusal |
//! | `schedule(time: i64, every: i64, method, arguments, length) -> i64` | schedules a call of this object, and answers its number; in ms, `every` is 0 for once |
//! | `cancel(number: i64)` | cancels a scheduled call |
//!
//! Fuel, limits and the exact version of the engine belong to the network's rules: replicas have to fail alike.

use super::built_in::answer;
use super::call::{
    Call, Context, MAX_FUEL, MAX_KEY_BYTES, MAX_VALUE_BYTES, States, failure, invalid_arguments, out_of_fuel, refuse,
    unknown_method,
};
use super::description::{Description, Method, MethodKind};
use super::program::Program;
use smt_types::operation::{Cause, Failure, MAX_ANSWER_BYTES, MAX_ARGUMENT_BYTES, Outcome};
use smt_types::{Address, Amount};
use std::fmt;
use std::mem::take;
use std::panic::{AssertUnwindSafe, catch_unwind};
use wasmi::errors::HostError;
use wasmi::{
    Caller, CompilationMode, Config, EnforcedLimits, Engine, Error, Instance, Linker, Memory, Store, StoreLimits,
    StoreLimitsBuilder, TrapCode,
};

/// Longest module, in bytes.
pub const MAX_MODULE_BYTES: usize = 128 << 10;

/// Most memory of a call, in bytes.
const MEMORY_BYTES_MAX: usize = 8 << 20;

/// Most entries of a module's table of functions.
const TABLE_MAX: usize = 10_000;

/// Functions that may be active at once.
const DEPTH_MAX: usize = 512;

/// Fuel for each page of memory that an instance starts with.
const PAGE_FUEL: u64 = 2_000;

/// Fuel of calling the host, beside what it does.
const HOST_FUEL: u64 = 100;

/// Fuel that starting an instance may use when a module is checked.
const START_FUEL: u64 = 1_000_000;

/// The section of a module that has its description.
const DESCRIPTION_SECTION: &str = "smt.object";

/// A compiled module.
pub(crate) struct Module {
    module: wasmi::Module,
    linker: Linker<Run>,
    text: String,
    /// Length of its code. Starting an instance takes the longer, the more tables and data the code has.
    bytes: usize,
    pub(crate) description: Description,
}

impl fmt::Debug for Module {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Module({})", self.description.name)
    }
}

/// A call that is being run.
#[derive(Default)]
struct Run {
    call: Call,
    arguments: Vec<u8>,
    answer: Vec<u8>,
    memory: Option<Memory>,
    limits: StoreLimits,
}

/// What ended a call from outside the module.
#[derive(Debug)]
struct Stopped(Failure);

impl fmt::Display for Stopped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.text)
    }
}

impl HostError for Stopped {}

fn stopped(failure: Failure) -> Error {
    Error::host(Stopped(failure))
}

/// An engine with the functions that modules import. Each module has its own: an engine keeps the code of all its modules until it ends.
fn host(floats: bool) -> Linker<Run> {
    let mut config = Config::default();
    config
        .consume_fuel(true)
        .compilation_mode(CompilationMode::Eager)
        .enforced_limits(EnforcedLimits::strict())
        .set_max_recursion_depth(DEPTH_MAX)
        .allow_start_fn(false)
        .floats(floats)
        .wasm_tail_call(false)
        .wasm_multi_memory(false)
        .wasm_custom_page_sizes(false)
        .wasm_wide_arithmetic(false);
    functions(&Engine::new(&config)).expect("no function is defined twice")
}

impl Module {
    /// Compiles a module and starts it once. Cost: some 40 µs a kilobyte.
    ///
    /// # Errors
    /// Refused, with what is wrong with it.
    pub(crate) fn new(bytes: &[u8], floats: bool) -> Result<Module, Failure> {
        let bad = |text: String| refuse("bad_module", text);
        if bytes.len() > MAX_MODULE_BYTES {
            return Err(bad(format!("the module has {} bytes; at most {MAX_MODULE_BYTES} are allowed", bytes.len())));
        }
        let linker = host(floats);
        let module = guarded(|| wasmi::Module::new(linker.engine(), bytes))?.map_err(|error| {
            let hint = if floats { "" } else { " (this network's programs have no floating-point numbers)" };
            bad(format!("not a valid module{hint}: {error}"))
        })?;
        let section = module.custom_sections().find(|section| section.name() == DESCRIPTION_SECTION);
        let section = section.ok_or_else(|| bad("the module has no `#[shared_object]`".into()))?;
        let text = String::from_utf8_lossy(section.data()).into_owned();
        let description = Description::read(&text).map_err(bad)?;
        let module = Module { module, linker, text, bytes: bytes.len(), description };
        let mut store = module.store(Run { limits: limits(), ..Run::default() });
        let started = guarded(|| {
            store.set_fuel(START_FUEL)?;
            module.instance(&mut store)?.get_typed_func::<(u32, u32), u32>(&store, "call").map(|_| ())
        });
        started?.map_err(|error| bad(format!("the module does not start: {error}")))?;
        Ok(module)
    }

    fn store(&self, run: Run) -> Store<Run> {
        let mut store = Store::new(self.linker.engine(), run);
        store.limiter(|run| &mut run.limits);
        store
    }

    fn instance(&self, store: &mut Store<Run>) -> Result<Instance, Error> {
        let instance = self.linker.instantiate_and_start(&mut *store, &self.module)?;
        let memory = instance.get_memory(&*store, "memory").ok_or_else(|| Error::new("it exports no memory"))?;
        store.data_mut().memory = Some(memory);
        let price = PAGE_FUEL.saturating_mul(memory.size(&*store));
        let left = store.get_fuel()?.checked_sub(price).ok_or(TrapCode::OutOfFuel)?;
        store.set_fuel(left)?;
        Ok(instance)
    }

    fn enter(&self, store: &mut Store<Run>, method: u32) -> Result<u32, Error> {
        store.set_fuel(store.data().call.fuel())?;
        let instance = self.instance(store)?;
        let length = u32::try_from(store.data().arguments.len()).unwrap_or(u32::MAX);
        instance.get_typed_func::<(u32, u32), u32>(&*store, "call")?.call(store, (method, length))
    }
}

/// Runs the engine. Everybody runs the same modules, so if the engine ever panics on one, all replicas would end.
fn guarded<T>(act: impl FnOnce() -> T) -> Result<T, Failure> {
    catch_unwind(AssertUnwindSafe(act)).map_err(|_| failure(Cause::Trapped, "the engine has failed on this module"))
}

/// Calls a method of a module on an empty state, for tests of the engine.
///
/// # Errors
/// Why the module is refused, or why the call has failed.
pub fn call_once(module: &[u8], method: u32, arguments: &[u8]) -> Outcome {
    let module = Module::new(module, true)?;
    Call::new(Context::default(), &States::new(), MAX_FUEL).run(&module, method, arguments).outcome
}

/// What a module offers.
///
/// # Errors
/// Refused, with what is wrong with it.
pub fn describe(bytes: &[u8]) -> Result<Description, Failure> {
    Module::new(bytes, true).map(|module| module.description)
}

impl Program for Module {
    fn call(&self, method: u32, arguments: &[u8], call: &mut Call) -> Outcome {
        call.pay(0, self.bytes / 4)?;
        let run = Run { call: take(call), arguments: arguments.to_vec(), limits: limits(), ..Run::default() };
        let mut store = self.store(run);
        // Without an answer of the engine, all fuel is used and nothing has changed: the call stays in the store.
        let result = guarded(|| self.enter(&mut store, method))?;
        let left = store.get_fuel().unwrap_or_default();
        let Run { call: back, answer, .. } = store.into_data();
        *call = back;
        call.set_fuel(left);
        match result {
            Ok(0) => Ok(answer),
            Ok(_) => Err(refusal(method, &answer)),
            Err(error) => {
                let failure = why(error);
                if failure.cause == Cause::OutOfFuel {
                    // The engine pays for several instructions at once, and may stop before it has nothing left.
                    call.set_fuel(0);
                }
                Err(failure)
            }
        }
    }

    fn description(&self) -> &str {
        &self.text
    }

    fn offers(&self, method: u32) -> bool {
        self.description.method(method).is_some_and(Method::is_callable)
    }

    fn receiver(&self) -> Option<u32> {
        self.description.methods.iter().find(|method| method.kind == MethodKind::Receiver).map(|method| method.id)
    }
}

fn limits() -> StoreLimits {
    StoreLimitsBuilder::new()
        .memory_size(MEMORY_BYTES_MAX)
        .table_elements(TABLE_MAX)
        .instances(1)
        .memories(1)
        .tables(1)
        .build()
}

/// A program's refusal. Two words are those of the SDK.
fn refusal(method: u32, answer: &[u8]) -> Failure {
    let (kind, text): (String, String) = ciborium::from_reader(answer).unwrap_or_default();
    match kind.as_str() {
        "unknown_method" => unknown_method(method),
        "invalid_arguments" => invalid_arguments(text),
        _ => refuse(&kind, text),
    }
}

/// Why the engine has ended a call.
fn why(error: Error) -> Failure {
    let trapped = |text: &str| failure(Cause::Trapped, text);
    match error.as_trap_code() {
        Some(TrapCode::OutOfFuel) => out_of_fuel(),
        Some(TrapCode::StackOverflow) => trapped("too deep a recursion"),
        Some(TrapCode::MemoryOutOfBounds) => {
            trapped("memory out of bounds; most often too deep a recursion: the stack has 64 KiB")
        }
        Some(code) => trapped(&code.to_string()),
        None => {
            let text = error.to_string();
            error.downcast::<Stopped>().map_or_else(|| trapped(&text), |stopped| stopped.0)
        }
    }
}

/// Runs a part of a call that pays for itself.
fn with<T>(caller: &mut Caller<'_, Run>, act: impl FnOnce(&mut Call) -> Result<T, Failure>) -> Result<T, Error> {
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

/// A range of the module's memory. The caller pays for it.
fn get(caller: &Caller<'_, Run>, at: u32, length: u32, max: usize) -> Result<Vec<u8>, Error> {
    let (at, length) = (at as usize, length as usize);
    if length > max {
        return Err(stopped(refuse("too_long", format!("{length} bytes where at most {max} are allowed"))));
    }
    let range = memory(caller)?.data(caller).get(at..at.saturating_add(length));
    range.map(<[u8]>::to_vec).ok_or_else(|| TrapCode::MemoryOutOfBounds.into())
}

fn text(caller: &Caller<'_, Run>, at: u32, length: u32, max: usize) -> Result<String, Error> {
    get(caller, at, length, max).map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
}

fn address(caller: &Caller<'_, Run>, at: u32) -> Result<Address, Error> {
    get(caller, at, 32, 32).map(|bytes| Address(bytes.try_into().unwrap_or_default()))
}

/// Writes as many of the bytes as there is room for. Answers how many there are, −1 for none.
fn put(caller: &mut Caller<'_, Run>, at: u32, room: u32, bytes: Option<&[u8]>) -> Result<i32, Error> {
    let Some(bytes) = bytes else { return Ok(-1) };
    let fitting = bytes.get(..room as usize).unwrap_or(bytes);
    with(caller, |call| call.pay(0, fitting.len()))?;
    memory(caller)?.write(caller, at as usize, fitting).map_err(|_| Error::from(TrapCode::MemoryOutOfBounds))?;
    Ok(i32::try_from(bytes.len()).unwrap_or(i32::MAX))
}

/// The 144 bytes of `context`.
fn context(call: &Call) -> Vec<u8> {
    let context = &call.context;
    let time_ms = context.time_us / 1_000;
    let addresses = [&context.caller.0, &context.owner.0, &context.object.0, &context.seed.0].map(|part| &part[..]);
    [&addresses.concat()[..], &time_ms.to_le_bytes(), &context.ordinal.to_le_bytes()].concat()
}

/// What modules may import.
fn functions(engine: &Engine) -> Result<Linker<Run>, Error> {
    let mut linker = Linker::new(engine);
    linker
        .func_wrap("smt", "context", |mut caller: Caller<'_, Run>, to: u32| -> Result<(), Error> {
            with(&mut caller, |call| call.pay(HOST_FUEL, 0))?;
            let bytes = context(&caller.data().call);
            put(&mut caller, to, u32::MAX, Some(&bytes)).map(|_| ())
        })?
        .func_wrap("smt", "arguments", |mut caller: Caller<'_, Run>, to: u32| -> Result<(), Error> {
            with(&mut caller, |call| call.pay(HOST_FUEL, 0))?;
            let bytes = take(&mut caller.data_mut().arguments);
            put(&mut caller, to, u32::MAX, Some(&bytes)).map(|_| ())
        })?
        .func_wrap("smt", "answer", |mut caller: Caller<'_, Run>, at: u32, length: u32| -> Result<(), Error> {
            with(&mut caller, |call| call.pay(HOST_FUEL, length as usize))?;
            caller.data_mut().answer = get(&caller, at, length, MAX_ANSWER_BYTES)?;
            Ok(())
        })?
        .func_wrap("smt", "read", |mut caller: Caller<'_, Run>, key: u32, length: u32, to: u32, room: u32| {
            let key = get(&caller, key, length, MAX_KEY_BYTES)?;
            let value = with(&mut caller, |call| call.read(&key))?;
            put(&mut caller, to, room, value.as_deref())
        })?
        .func_wrap("smt", "next", next)?
        .func_wrap("smt", "write", |mut caller: Caller<'_, Run>, key: u32, length: u32, at: u32, bytes: u32| {
            let key = get(&caller, key, length, MAX_KEY_BYTES)?;
            let value = get(&caller, at, bytes, MAX_VALUE_BYTES)?;
            with(&mut caller, |call| call.write(&key, Some(&value)))
        })?
        .func_wrap("smt", "remove", |mut caller: Caller<'_, Run>, key: u32, length: u32| {
            let key = get(&caller, key, length, MAX_KEY_BYTES)?;
            with(&mut caller, |call| call.write(&key, None))
        })?
        .func_wrap("smt", "emit", |mut caller: Caller<'_, Run>, name: u32, length: u32, at: u32, bytes: u32| {
            let name = text(&caller, name, length, MAX_KEY_BYTES)?;
            let event = get(&caller, at, bytes, MAX_VALUE_BYTES)?;
            with(&mut caller, |call| call.emit(name, event))
        })?
        .func_wrap("smt", "log", |mut caller: Caller<'_, Run>, at: u32, length: u32| {
            let line = text(&caller, at, length, MAX_VALUE_BYTES)?;
            with(&mut caller, |call| call.pay(HOST_FUEL, 0).and_then(|()| call.log(&line)))
        })?
        .func_wrap("smt", "panicked", |caller: Caller<'_, Run>, at: u32, length: u32| -> Result<(), Error> {
            let text = text(&caller, at, length, MAX_VALUE_BYTES)?;
            Err(stopped(failure(Cause::Panicked, text.lines().collect::<Vec<_>>().join(" "))))
        })?
        .func_wrap("smt", "fuel", |mut caller: Caller<'_, Run>| {
            with(&mut caller, |call| call.pay(HOST_FUEL, 0).map(|()| call.fuel()))
        })?
        .func_wrap("smt", "balance", |mut caller: Caller<'_, Run>| with(&mut caller, |call| Ok(call.balance()?.0)))?
        .func_wrap("smt", "pay", |mut caller: Caller<'_, Run>, payee: u32, amount: u64, at: u32, length: u32| {
            let (payee, memo) = (address(&caller, payee)?, get(&caller, at, length, MAX_ARGUMENT_BYTES)?);
            with(&mut caller, |call| call.transfer(payee, Amount(amount), memo))
        })?
        .func_wrap("smt", "send", |mut caller: Caller<'_, Run>, object: u32, method: u32, at: u32, length: u32| {
            let (object, arguments) = (address(&caller, object)?, get(&caller, at, length, MAX_ARGUMENT_BYTES)?);
            with(&mut caller, |call| call.message(object, method, arguments))
        })?
        .func_wrap("smt", "invoke", invoke)?
        .func_wrap("smt", "schedule", schedule)?
        .func_wrap("smt", "cancel", |mut caller: Caller<'_, Run>, number: u64| {
            with(&mut caller, |call| call.cancel(number))
        })?;
    Ok(linker)
}

fn next(mut caller: Caller<'_, Run>, key: u32, length: u32, prefix: u32, to: u32, room: u32) -> Result<i32, Error> {
    let key = get(&caller, key, length, MAX_KEY_BYTES)?;
    let found = with(&mut caller, |call| call.next(&key, prefix as usize))?;
    let entry = found.map(|(key, value)| {
        let length = u32::try_from(key.len()).unwrap_or(u32::MAX);
        [&length.to_le_bytes()[..], &key, &value].concat()
    });
    put(&mut caller, to, room, entry.as_deref())
}

fn invoke(mut caller: Caller<'_, Run>, object: u32, method: u32, at: u32, length: u32) -> Result<u32, Error> {
    let (object, arguments) = (address(&caller, object)?, get(&caller, at, length, MAX_ARGUMENT_BYTES)?);
    let result = match with(&mut caller, |call| call.invoke(object, method, &arguments))? {
        Ok(answer) => [vec![0], answer].concat(),
        Err(Failure { kind, text, .. }) => [vec![1], answer(&(kind, text)).map_err(stopped)?].concat(),
    };
    let length = u32::try_from(result.len()).unwrap_or(u32::MAX);
    caller.data_mut().arguments = result;
    Ok(length)
}

fn schedule(
    mut caller: Caller<'_, Run>,
    time: u64,
    every: u64,
    method: u32,
    at: u32,
    length: u32,
) -> Result<u64, Error> {
    let arguments = get(&caller, at, length, MAX_ARGUMENT_BYTES)?;
    let [time_us, every_us] = [time, every].map(|ms| ms.saturating_mul(1_000));
    with(&mut caller, |call| call.schedule(time_us, every_us, method, arguments))
}
