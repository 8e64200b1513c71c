//! The WebAssembly instance in which a call runs. Starting an instance costs several times as much
//! as resetting a used one, so each thread keeps a few instances for reuse.
//!
//! Replicas keep different instances, so a program must not be able to tell a reset instance from a
//! new one. The table lists everything that a program can change:
//!
//! | state | why nothing is left over |
//! | --- | --- |
//! | the memory's content | All of it is overwritten with its initial content. |
//! | the memory's size | An instance whose memory has grown is dropped. |
//! | the first global, which compilers use as the stack pointer | It is set to its initial value. |
//! | other globals, the table, segments | A module that has an instruction to change them always gets a new instance. |

use super::host::Run;
use std::cell::RefCell;
use wasmi::{Engine, Error, Global, Instance, Memory, Store, TypedFunc, Val};
use wasmparser::{BinaryReader, Parser, Payload};

/// The number of instances that a thread keeps, and the largest memory that each may have, in
/// bytes. An instance also keeps its compiled code alive, even after the program is removed.
/// Including that code, a thread's instances take up to 36 MiB.
const SPARES_MAX: usize = 4;
const MEMORY_BYTES_MAX: usize = 256 << 10;

const BLOCK_BYTES: usize = 256;

/// The name under which the first global is exported, because the engine gives access only to
/// exported globals.
const GLOBAL: &str = "smt.global";

thread_local! {
    static SPARES: RefCell<Vec<Sandbox>> = const { RefCell::new(Vec::new()) };
}

pub(super) struct Sandbox {
    pub(super) store: Store<Run>,
    memory: Memory,
    /// The module's exported entry point, which receives a method's id and the length of its
    /// arguments.
    call: TypedFunc<(u32, u32), u32>,
    /// The initial state to reset to, or `None` if the instance cannot be reset.
    start: Option<InitialState>,
}

/// The state of an instance before its first call.
struct InitialState {
    memory_bytes: usize,
    /// The initial memory from its first non-zero block to its last. The stack and heap around that
    /// range are all zeros, which are faster to fill than to copy.
    data: Box<[u8]>,
    data_offset: usize,
    global: Global,
    value: Val,
}

impl InitialState {
    fn new(memory: &[u8], global: Global, value: Val) -> InitialState {
        // Whole blocks are compared much faster than single bytes.
        let (blocks, _) = memory.as_chunks::<BLOCK_BYTES>();
        let is_used = |block: &[u8; BLOCK_BYTES]| *block != [0; BLOCK_BYTES];
        let used = blocks.iter().position(is_used).zip(blocks.iter().rposition(is_used));
        let (first, data) = used
            .and_then(|(first, last)| Some((first, blocks.get(first..=last)?)))
            .unwrap_or_default();
        let (data, data_offset) = (data.as_flattened().into(), first.saturating_mul(BLOCK_BYTES));
        InitialState { memory_bytes: memory.len(), data, data_offset, global, value }
    }

    fn restore(&self, memory: &mut [u8]) {
        let (before, rest) = memory.split_at_mut(self.data_offset);
        let (data, after) = rest.split_at_mut(self.data.len());
        before.fill(0);
        data.copy_from_slice(&self.data);
        after.fill(0);
    }
}

impl Sandbox {
    /// Wraps a new instance. `is_resettable` must be true only if its module came from
    /// [`resettable`].
    pub(super) fn new(
        store: Store<Run>,
        instance: Instance,
        is_resettable: bool,
    ) -> Result<Sandbox, Error> {
        let memory = instance
            .get_memory(&store, "memory")
            .ok_or_else(|| Error::new("it exports no memory"))?;
        let (call, bytes) = (instance.get_typed_func(&store, "call")?, memory.data(&store));
        let global = instance
            .get_global(&store, GLOBAL)
            .filter(|_| is_resettable && bytes.len() <= MEMORY_BYTES_MAX);
        let start = global.map(|global| InitialState::new(bytes, global, global.get(&store)));
        Ok(Sandbox { store, memory, call, start })
    }

    /// Returns a reset instance of the module that `engine` belongs to, if this thread has kept
    /// one. Each module has its own engine.
    pub(super) fn spare(engine: &Engine) -> Option<Sandbox> {
        let fits = |spare: &mut Sandbox| Engine::same(spare.store.engine(), engine);
        let mut spare = SPARES.with_borrow_mut(|spares| spares.extract_if(.., fits).next())?;
        let start = spare.start.as_ref()?;
        start.restore(spare.memory.data_mut(&mut spare.store));
        start.global.set(&mut spare.store, start.value.clone()).ok()?;
        Some(spare)
    }

    /// Runs a method, and returns the result of the module's entry point. `run` holds the
    /// arguments, the fuel and everything else that the host functions need. It is moved into the
    /// store, and the caller must take it back out afterwards.
    pub(super) fn enter(&mut self, run: Run, method: u32) -> Result<u32, Error> {
        let (fuel, length) =
            (run.call.fuel(), u32::try_from(run.arguments.len()).unwrap_or(u32::MAX));
        *self.store.data_mut() = Run { memory: Some(self.memory), ..run };
        self.store.set_fuel(fuel)?;
        self.call.call(&mut self.store, (method, length))
    }

    pub(super) fn memory_bytes(&self) -> usize {
        self.memory.data_size(&self.store)
    }

    pub(super) fn keep(self) {
        if self.start.as_ref().is_some_and(|start| start.memory_bytes == self.memory_bytes()) {
            SPARES.with_borrow_mut(|spares| {
                spares.insert(0, self);
                spares.truncate(SPARES_MAX);
            });
        }
    }
}

/// Returns a copy of the module that also exports its first global, so that a reset can restore it.
/// The copy is valid exactly if the original is. Call this only for a module that has no
/// instruction to change other globals, the table or segments.
///
/// Returns `None` if the module has no stack pointer, or already exports something under the name
/// `GLOBAL`.
pub(super) fn resettable(module: &[u8]) -> Option<Vec<u8>> {
    const EXPORT_SECTION: u8 = 7;
    // An export descriptor: kind 3 (a global) and index 0.
    const FIRST_GLOBAL: [u8; 2] = [3, 0];

    let mut sections = Parser::new(0).parse_all(module).map_while(Result::ok);
    let globals = sections.find_map(|payload| match payload {
        Payload::GlobalSection(globals) => Some(globals),
        _ => None,
    })?;
    let Payload::ExportSection(exports) = sections.next()? else { return None };
    let is_name_free =
        exports.clone().into_iter().all(|export| export.is_ok_and(|export| export.name != GLOBAL));
    if !is_name_free || !globals.clone().into_iter().next()?.ok()?.ty.mutable {
        return None;
    }
    let mut old = BinaryReader::new(module.get(exports.range())?, 0);
    let count = usize::try_from(old.read_var_u32().ok()?).ok()?.checked_add(1)?;
    let old = old.read_bytes(old.bytes_remaining()).ok()?;
    let new =
        [&leb128(count), old, &leb128(GLOBAL.len()), GLOBAL.as_bytes(), &FIRST_GLOBAL].concat();
    let (before, after) = (module.get(..globals.range().end)?, module.get(exports.range().end..)?);
    Some([before, &[EXPORT_SECTION], &leb128(new.len()), &new, after].concat())
}

/// Encodes a number below 2^21 as LEB128, padded to three bytes.
fn leb128(number: usize) -> [u8; 3] {
    [number | 0x80, (number >> 7) | 0x80, number >> 14].map(|part| part.to_le_bytes()[0])
}

#[cfg(test)]
pub(super) fn spare_count() -> usize {
    SPARES.with_borrow(Vec::len)
}
