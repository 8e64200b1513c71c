//! Compiles WebAssembly modules and runs them as the programs of shared objects. The engine is the
//! interpreter `wasmi`.
//!
//! A module exports `memory` and `call(method, length) -> i32`, where `length` is the size of the
//! arguments. `call` returns 0 if it has produced an answer, and 1 for a refusal, which is an error
//! that the program itself reports. A module also carries a [`Description`].
//!
//! Every call gets a new or reset instance of the module (a `Sandbox`), so no data is left over
//! from an earlier call.
//!
//! Fuel, limits and the engine's exact version are part of the network's rules, because a call must
//! fail in the same way on every replica. For the same reason, an outcome never depends on the
//! machine:
//!
//! | what happens | result |
//! | --- | --- |
//! | A module traps, or the engine refuses it. | The call fails with our own text, not the engine's. |
//! | The engine panics while it compiles a module or first starts it. | The call fails with `bad_module`, because only the module can be the cause. |
//! | The machine has no memory left. | A panic stops the replica. |
//! | A host function panics, or the engine panics during a call. | The panic stops the replica. On x86-64 the process aborts, because the interpreter cannot unwind. |
//!
//! The interpreter is compiled with overflow checks, although they make it a fifth slower. It runs
//! strangers' modules with unsafe code, where a panic is better than a wrapped offset.

use super::call::{Call, Context, MAX_FUEL};
use super::defect::Defect;
use super::description::{Description, Method, MethodKind};
use super::failure::{failure, invalid_arguments, out_of_fuel, refuse, unknown_method};
use super::host::{self, Run, Stopped};
use super::program::Program;
use super::sandbox::{Sandbox, resettable};
use super::state::States;
use super::structure::{PAGE_FUEL, Structure};
use smt_types::operation::{Cause, Failure, Outcome};
use std::fmt;
use std::mem::take;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use wasmi::errors::ErrorKind;
use wasmi::{
    CompilationMode, Config, CustomFuelCosts, Engine, Error, Linker, OperatorCost, Store, TrapCode,
};

const DEPTH_MAX: usize = 512;
const STACK_BYTES_MAX: usize = 256 << 10;

/// The number of bytes that one unit of fuel pays for when an instruction fills, copies or grows
/// memory.
const BYTES_PER_FUEL: u32 = 16;

const _: () = assert!(PAGE_FUEL * BYTES_PER_FUEL as u64 == 64 << 10);

/// Decoding one byte of a refusal costs as much fuel as copying this many bytes.
const REFUSAL_WEIGHT: usize = 8;

/// A module whose only function is invalid. Compiling it frees the compiler's buffers.
///
/// After a successful compilation, the engine keeps its buffers for reuse, and they can be several
/// times as large as the code. It drops them only when a compilation fails. So this invalid module
/// is compiled after each real module.
const INVALID: &[u8] =
    b"\0asm\x01\0\0\0\x01\x04\x01\x60\0\0\x03\x02\x01\0\x0a\x05\x01\x03\0\x1a\x0b";

/// The text by which the engine's errors and panics report a failed allocation.
const NO_MEMORY: &str = "out of system memory";

pub(crate) struct Module {
    module: wasmi::Module,
    linker: Linker<Run>,
    text: String,
    is_resettable: bool,
    pub(super) start_fuel: u64,
    pub(crate) description: Description,
}

impl fmt::Debug for Module {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Module({})", self.description.name)
    }
}

/// Creates an engine and a linker with the host functions. Each module gets its own engine, because
/// an engine frees compiled code only when it is dropped.
fn linker() -> Linker<Run> {
    let mut config = Config::default();
    // The engine charges for translation and validation only if it compiles lazily during a call.
    // Our modules are compiled in advance, so these prices are 0.
    let copying = CustomFuelCosts {
        bytes_copied_per_fuel: BYTES_PER_FUEL,
        fuel_per_bytes_translated: 0,
        fuel_per_bytes_validated: 0,
    };
    config
        .consume_fuel(true)
        .operator_cost(instruction_fuel())
        .fuel_cost(copying)
        .compilation_mode(CompilationMode::Eager)
        .ignore_custom_sections(true)
        .set_max_recursion_depth(DEPTH_MAX)
        .set_max_stack_height(STACK_BYTES_MAX)
        .set_max_cached_stacks(0)
        .allow_start_fn(false)
        .wasm_multi_value(false)
        .wasm_tail_call(false)
        .wasm_multi_memory(false)
        .wasm_custom_page_sizes(false)
        .wasm_wide_arithmetic(false);
    host::functions(&Engine::new(&config)).expect("no function is defined twice")
}

/// Returns the fuel prices of instructions. Those not listed keep the engine's default, which is 1
/// for nearly all. Each price covers the worst case, which `scripts/fuzz programs` measures.
fn instruction_fuel() -> OperatorCost {
    let mut cost = OperatorCost::default();
    macro_rules! prices {
        ($($price:literal: $($name:ident)*;)*) => { $($(cost.$name = $price;)*)* };
    }
    prices! {
        // These can make the engine copy an operand.
        1: block drop;
        2: loop_ i64_const f32_const f64_const;
        3: local_tee select typed_select;
        8: call;
        // Most instructions need others to supply their operands, which cost fuel too. The
        // following instructions can be chained without that. If a program mixes them in a random
        // order, the CPU mispredicts each of the interpreter's jumps, which a price of 1 would not
        // cover.
        2: global_get global_set if_ i32_eqz i64_eqz i32_clz i32_ctz i32_popcnt
            i64_clz i64_ctz i64_popcnt i32_wrap_i64 i64_extend_i32_s
            i32_extend8_s i32_extend16_s i64_extend8_s i64_extend16_s i64_extend32_s ref_is_null
            f32_abs f32_neg f64_abs f64_neg
            i32_reinterpret_f32 i64_reinterpret_f64 f32_reinterpret_i32 f64_reinterpret_i64
            memory_size table_size ref_func data_drop elem_drop;
        // A load can miss the processor's caches.
        5: i32_load i64_load f32_load f64_load i32_load8_s i32_load8_u i32_load16_s i32_load16_u
            i64_load8_s i64_load8_u i64_load16_s i64_load16_u i64_load32_s i64_load32_u;
        4: br_table table_get table_set
            i32_div_s i32_div_u i32_rem_s i32_rem_u i64_div_s i64_div_u i64_rem_s i64_rem_u
            f32_ceil f32_floor f32_trunc f32_nearest f64_ceil f64_floor f64_trunc f64_nearest
            f32_demote_f64 f64_promote_f32
            i32_trunc_f32_s i32_trunc_f32_u i32_trunc_f64_s i32_trunc_f64_u
            i64_trunc_f32_s i64_trunc_f32_u i64_trunc_f64_s i64_trunc_f64_u
            i32_trunc_sat_f32_s i32_trunc_sat_f32_u i32_trunc_sat_f64_s i32_trunc_sat_f64_u
            i64_trunc_sat_f32_s i64_trunc_sat_f32_u i64_trunc_sat_f64_s i64_trunc_sat_f64_u
            f32_convert_i32_s f32_convert_i32_u f32_convert_i64_s f32_convert_i64_u
            f64_convert_i32_s f64_convert_i32_u f64_convert_i64_s f64_convert_i64_u;
        // Some processors are slow with subnormal numbers.
        10: f32_mul f32_div f32_sqrt f64_mul f64_div f64_sqrt;
        10: call_indirect memory_grow memory_fill memory_copy memory_init
            table_grow table_fill table_copy table_init;
    }
    cost
}

impl Module {
    /// Checks a module's structure and compiles it. Cost: about 40 µs per kilobyte.
    pub(super) fn new(bytes: &[u8]) -> Result<Module, Defect> {
        let Structure { description, start_fuel, prevents_reset, .. } = Structure::check(bytes)?;
        let text =
            description.ok_or_else(|| Defect::new("the module has no `#[shared_object]`"))?;
        let text = str::from_utf8(text).map_err(|_| Defect::new("the description is not UTF-8"))?;
        let description = Description::parse(text)?;
        let linker = linker();
        // If possible, compile a rewritten module whose instances can be reset between calls.
        let resettable = if prevents_reset { None } else { resettable(bytes) };
        let compile = |bytes| catch_engine_panic(|| wasmi::Module::new(linker.engine(), bytes));
        let module = compile(resettable.as_deref().unwrap_or(bytes))?.map_err(|error| {
            let is_exhausted = matches!(error.kind(), ErrorKind::Translation(why)
                if why.to_string().contains(NO_MEMORY));
            panic_if_out_of_memory(is_exhausted);
            Defect::found("not a valid module", error)
        })?;
        drop(compile(INVALID));
        Ok(Module {
            module,
            linker,
            text: text.to_owned(),
            is_resettable: resettable.is_some(),
            start_fuel,
            description,
        })
    }

    /// Checks that the module can be instantiated. If that works once, it works for every call.
    pub(super) fn try_start(&self) -> Result<(), Defect> {
        let mut is_exhausted = false;
        let started = catch_engine_panic(|| self.start(&mut is_exhausted));
        panic_if_out_of_memory(is_exhausted);
        let text = "the module does not start. It must export `memory` and `call`, and import \
                    only host functions";
        started?.map(|_| ()).map_err(|error| Defect::found(text, error))
    }

    fn start(&self, is_exhausted: &mut bool) -> Result<Sandbox, Error> {
        let mut store = Store::new(self.linker.engine(), Run::default());
        store.limiter(|run| &mut run.limiter);
        let instance = self.linker.instantiate_and_start(&mut store, &self.module);
        *is_exhausted = store.data().limiter.is_exhausted;
        Sandbox::new(store, instance?, self.is_resettable)
    }
}

/// Runs `act`, in which the engine processes an untrusted module, and turns a panic into an error
/// that rejects the module. All replicas get the same modules, so a panic would otherwise stop them
/// all. A panic for lack of memory is propagated.
fn catch_engine_panic<T>(act: impl FnOnce() -> T) -> Result<T, Defect> {
    catch_unwind(AssertUnwindSafe(act)).map_err(|panic| {
        if panic.downcast_ref::<String>().is_some_and(|text| text.ends_with(NO_MEMORY)) {
            resume_unwind(panic);
        }
        Defect::new("the engine has failed on this module")
    })
}

/// Stops the replica if an allocation has failed. Other replicas may have had enough memory, so
/// recording a failed call would make this replica diverge.
fn panic_if_out_of_memory(is_exhausted: bool) {
    assert!(!is_exhausted, "this machine has no memory left for a program");
}

/// Validates a module as a network would, and returns its description. This is for developer tools.
///
/// # Errors
/// The refusal that a network would give, followed by the engine's explanation if there is one.
pub fn describe(bytes: &[u8]) -> Result<Description, Failure> {
    Ok(checked(bytes).map_err(|defect| Defect::new(defect.for_developer_tools()))?.description)
}

pub(super) fn checked(bytes: &[u8]) -> Result<Module, Defect> {
    let module = Module::new(bytes)?;
    module.try_start().map(|()| module)
}

/// Calls a method of a module on an empty state, for tests of the engine.
///
/// # Errors
/// Fails if the module is refused or the call fails.
pub fn call_once(module: &[u8], method: u32, arguments: &[u8]) -> Outcome {
    Call::new(Context::default(), &States::new(), MAX_FUEL)
        .run(&checked(module)?, method, arguments)
        .outcome
}

impl Program for Module {
    fn call(&self, method: u32, arguments: &[u8], call: &mut Call) -> Outcome {
        call.pay(self.start_fuel, 0)?;
        let mut is_exhausted = false;
        let sandbox =
            Sandbox::spare(self.linker.engine()).map_or_else(|| self.start(&mut is_exhausted), Ok);
        panic_if_out_of_memory(is_exhausted);
        let mut sandbox = sandbox.map_err(engine_failure).inspect_err(|_| call.set_fuel(0))?;
        // The host functions need `call`, so move it into the instance while the method runs.
        let result = sandbox.enter(
            Run { call: take(call), arguments: arguments.to_vec(), ..Run::default() },
            method,
        );
        let left = sandbox.store.get_fuel().unwrap_or_default();
        let Run { call: back, answer, limiter, .. } = take(sandbox.store.data_mut());
        panic_if_out_of_memory(limiter.is_exhausted);
        *call = back;
        call.bill.note_memory(sandbox.memory_bytes());
        if result.is_ok() {
            sandbox.keep();
        }
        call.set_fuel(left);
        match result {
            Ok(0) => Ok(answer),
            Ok(_) => call
                .pay(0, answer.len().saturating_mul(REFUSAL_WEIGHT))
                .and_then(|()| Err(refusal(method, &answer))),
            Err(error) => {
                let failure = engine_failure(error);
                if failure.cause == Cause::OutOfFuel {
                    // The engine charges for several instructions at once, so it may stop with some
                    // fuel left. Count that fuel as used too.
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

    fn is_payable(&self, method: u32) -> bool {
        self.description.method(method).is_some_and(|method| method.payable)
    }

    fn receiver(&self) -> Option<u32> {
        self.description
            .methods
            .iter()
            .find(|method| method.kind == MethodKind::Receiver)
            .map(|method| method.id)
    }
}

/// Decodes a program's refusal, which is a CBOR pair of a kind and a text. The SDK's kinds
/// `unknown_method` and `invalid_arguments` become the same failures that the ledger itself raises
/// in these cases.
fn refusal(method: u32, answer: &[u8]) -> Failure {
    let (kind, text): (String, String) = ciborium::from_reader(answer).unwrap_or_default();
    match kind.as_str() {
        "unknown_method" => unknown_method(method),
        "invalid_arguments" => invalid_arguments(text),
        _ => refuse(&kind, text),
    }
}

fn engine_failure(error: Error) -> Failure {
    let code = error.as_trap_code();
    panic_if_out_of_memory(code == Some(TrapCode::OutOfSystemMemory));
    // A host function has aborted the call, and has already chosen the failure.
    if let Some(Stopped(failure)) = error.downcast() {
        return failure;
    }
    let text = match code {
        Some(TrapCode::OutOfFuel) => return out_of_fuel(),
        Some(TrapCode::StackOverflow) => "too deep a recursion",
        Some(TrapCode::MemoryOutOfBounds) => {
            "memory out of bounds; most often too deep a recursion: the stack has 64 KiB"
        }
        Some(TrapCode::UnreachableCodeReached) => {
            "the program has reached an `unreachable` instruction"
        }
        Some(TrapCode::IntegerDivisionByZero) => "division by zero",
        Some(TrapCode::IntegerOverflow | TrapCode::BadConversionToInteger) => {
            "the result does not fit an integer"
        }
        Some(
            TrapCode::TableOutOfBounds | TrapCode::IndirectCallToNull | TrapCode::BadSignature,
        ) => "the table has no such function",
        _ => "the engine has stopped the program",
    };
    failure(Cause::Trapped, text)
}
