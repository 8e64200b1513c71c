//! Compiles WebAssembly modules and runs them as programs. `host.rs` has the functions that they import.
//!
//! A module exports `memory` and `call(method, length) -> i32`, which returns 0 for an answer and 1 for a refusal. Every call gets a new
//! instance, so nothing is left over for the next one.
//!
//! Fuel, limits and the engine's exact version are part of the network's rules, because a call must fail in the same way on every replica.

use super::call::{Call, Context, MAX_FUEL};
use super::description::{Description, Method, MethodKind};
use super::failure::{failure, invalid_arguments, out_of_fuel, refuse, unknown_method};
use super::host::{self, Run, Stopped};
use super::program::Program;
use super::state::States;
use smt_types::operation::{Cause, Failure, Outcome};
use std::fmt;
use std::mem::take;
use std::panic::{AssertUnwindSafe, catch_unwind};
use wasmi::{
    CompilationMode, Config, EnforcedLimits, Engine, Error, Instance, Linker, Store, StoreLimits, StoreLimitsBuilder,
    TrapCode,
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

/// An engine with the functions that modules import. Each module has its own: an engine keeps the code of all its modules until it ends.
fn linker(floats: bool) -> Linker<Run> {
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
    host::functions(&Engine::new(&config)).expect("no function is defined twice")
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
        let linker = linker(floats);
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
