//! Checks the limits on the structure of a WebAssembly module, such as its number of functions. The
//! check is one pass that allocates almost nothing, and it also computes the fuel for starting an
//! instance.
//!
//! Within these limits, compiling takes time and memory in proportion to the module's length, and
//! no instruction does much more work than its fuel pays for. Without them, a small module could be
//! very expensive. For example, if a block could have multiple results, a branch instruction of two
//! bytes could compile to 32 copy instructions.

use super::defect::Defect;
pub use smt_types::registry::MAX_MODULE_BYTES;
use wasmparser::{
    BinaryReaderError, BlockType, ElementItems, FunctionBody, Operator, Parser, Payload,
};

/// The maximum size of an instance's memory, in pages of 64 KiB.
pub(super) const PAGES_MAX: u32 = 128;

/// The maximum number of entries of a module's table of functions, and of all its element segments
/// together.
pub(super) const ELEMENTS_MAX: u32 = 10_000;

/// The deepest allowed nesting of blocks. A `match` compiles to one nested block per arm, and a
/// program may have 256 methods.
const NESTING_MAX: u32 = 512;

/// A module may have this many functions, or one for every [`FUNCTION_BYTES`] of its length if that
/// is more. Storage is charged by a module's length, but even an empty function takes memory.
/// Without this limit, many tiny functions would take more memory than was paid for.
const FUNCTIONS_MAX: u32 = 2_048;
const FUNCTION_BYTES: u64 = 128;

const PARAMETERS_MAX: u32 = 32;
const LOCALS_MAX: u32 = 1_024;
const ALL_LOCALS_MAX: u32 = 65_536;
const IMPORTS_MAX: u32 = 64;
const EXPORTS_MAX: u32 = 16;

const ITEMS_MAX: u32 = 512;

/// The fuel that starting an instance costs for each page of its memory. `memory.grow` has the same
/// price.
pub(super) const PAGE_FUEL: u64 = 4_096;

/// The fuel that starting an instance costs for each function, global or segment, and for each
/// table element.
const ITEM_FUEL: u64 = 16;
const ELEMENT_FUEL: u64 = 2;

/// The name of the custom section with the program's description.
const DESCRIPTION_SECTION: &str = "smt.object";

#[derive(Default)]
pub(super) struct Structure<'a> {
    pub(super) description: Option<&'a [u8]>,
    pub(super) start_fuel: u64,
    /// Whether the module can change state that `sandbox.rs` does not restore when it reuses an
    /// instance. If so, each call needs a new instance.
    pub(super) prevents_reset: bool,
    functions_max: u32,
    elements: u64,
    locals: u64,
}

impl From<BinaryReaderError> for Defect {
    fn from(error: BinaryReaderError) -> Defect {
        Defect::found("not a valid module", error)
    }
}

impl<'a> Structure<'a> {
    pub(super) fn check(bytes: &'a [u8]) -> Result<Structure<'a>, Defect> {
        let length = at_most(
            bytes.len(),
            MAX_MODULE_BYTES,
            "bytes",
            "Split the program, or use fewer libraries",
        )?;
        let functions_max = FUNCTIONS_MAX.max(u32::try_from(length / FUNCTION_BYTES).unwrap_or(0));
        // Each instance gets a copy of the module's data, so the fuel for starting one grows with
        // the module's length.
        let mut structure =
            Structure { start_fuel: length / 2, functions_max, ..Structure::default() };
        for payload in Parser::new(0).parse_all(bytes) {
            structure.check_section(payload?)?;
        }
        Ok(structure)
    }

    fn check_section(&mut self, payload: Payload<'a>) -> Result<(), Defect> {
        match payload {
            Payload::TypeSection(types) => {
                at_most(types.count(), ITEMS_MAX, "function types", "Split the program")?;
                for function in types.into_iter_err_on_gc_types() {
                    let function = function?;
                    at_most(
                        function.params().len(),
                        PARAMETERS_MAX,
                        "parameters in a function",
                        "Pass a struct",
                    )?;
                    at_most(
                        function.results().len(),
                        1,
                        "results in a function or block",
                        MULTI_VALUE,
                    )?;
                }
            }
            Payload::ImportSection(imports) => {
                self.check_items(
                    imports.count(),
                    IMPORTS_MAX,
                    "imports",
                    "Import each host function once",
                )?;
            }
            Payload::ExportSection(exports) => {
                self.check_items(
                    exports.count(),
                    EXPORTS_MAX,
                    "exports",
                    "Only `call` and `memory` are needed",
                )?;
            }
            Payload::FunctionSection(all) => {
                self.check_items(all.count(), self.functions_max, "functions", "Split the program")?
            }
            Payload::GlobalSection(all) => {
                self.check_items(all.count(), ITEMS_MAX, "globals", "Keep them in memory")?
            }
            Payload::DataSection(all) => {
                self.check_items(all.count(), ITEMS_MAX, "data segments", "Merge them")?
            }
            Payload::DataCountSection { count, .. } => {
                _ = at_most(count, ITEMS_MAX, "data segments", "Merge them")?
            }
            Payload::MemorySection(memories) => {
                at_most(memories.count(), 1, "memories", "Merge them")?;
                for memory in memories {
                    let pages = at_most(
                        memory?.initial,
                        PAGES_MAX,
                        "pages of memory",
                        "Keep large data in the state",
                    )?;
                    self.add_start_fuel(pages, PAGE_FUEL);
                }
            }
            Payload::TableSection(tables) => {
                at_most(tables.count(), 1, "tables", "Merge them")?;
                for table in tables {
                    let entries = at_most(
                        table?.ty.initial,
                        ELEMENTS_MAX,
                        "table entries",
                        "Split the program",
                    )?;
                    self.add_start_fuel(entries / 4, 1);
                }
            }
            Payload::ElementSection(segments) => {
                self.check_items(segments.count(), ITEMS_MAX, "element segments", "Merge them")?;
                for segment in segments {
                    let count = match segment?.items {
                        ElementItems::Functions(items) => items.count(),
                        ElementItems::Expressions(_, items) => items.count(),
                    };
                    let sum = self.elements.saturating_add(count.into());
                    self.elements = at_most(sum, ELEMENTS_MAX, "elements", "Split the program")?;
                    self.add_start_fuel(count.into(), ELEMENT_FUEL);
                }
            }
            Payload::StartSection { .. } => {
                return Err(Defect::new("the module has a start function. Do its work in `call`"));
            }
            Payload::CodeSectionStart { count, .. } => {
                _ = at_most(count, self.functions_max, "functions", "Split the program")?
            }
            Payload::CodeSectionEntry(body) => {
                let (locals, prevents_reset) = check_function(&body)?;
                self.prevents_reset |= prevents_reset;
                let sum = self.locals.saturating_add(locals);
                self.locals =
                    at_most(sum, ALL_LOCALS_MAX, "locals in all functions", "Split the program")?;
            }
            Payload::CustomSection(section) if section.name() == DESCRIPTION_SECTION => {
                self.description.get_or_insert(section.data());
            }
            _ => {}
        }
        Ok(())
    }

    fn check_items(
        &mut self,
        count: u32,
        max: u32,
        what: &str,
        advice: &str,
    ) -> Result<(), Defect> {
        at_most(count, max, what, advice).map(|count| self.add_start_fuel(count, ITEM_FUEL))
    }

    fn add_start_fuel(&mut self, count: u64, price: u64) {
        self.start_fuel = self.start_fuel.saturating_add(count.saturating_mul(price));
    }
}

/// Returns the module and name of each import, as far as the bytes can be parsed. Tools use this to
/// explain why a module is refused.
#[must_use]
pub fn imports(bytes: &[u8]) -> Vec<(&str, &str)> {
    let section =
        Parser::new(0).parse_all(bytes).map_while(Result::ok).find_map(|payload| match payload {
            Payload::ImportSection(imports) => Some(imports),
            _ => None,
        });
    section
        .into_iter()
        .flatten()
        .map_while(Result::ok)
        .map(|import| (import.module, import.name))
        .collect()
}

const MULTI_VALUE: &str = "Compile it without multi-value";

/// Checks a function's limits. Returns the number of its locals, and whether one of its
/// instructions prevents reusing an instance.
fn check_function(body: &FunctionBody<'_>) -> Result<(u64, bool), Defect> {
    let mut locals = 0u64;
    for group in body.get_locals_reader()? {
        locals = locals.saturating_add(group?.0.into());
    }
    at_most(locals, LOCALS_MAX, "locals in a function", "Split the function")?;
    let (mut operators, mut depth, mut prevents) = (body.get_operators_reader()?, 0u32, false);
    while !operators.eof() {
        match operators.read()? {
            Operator::Block { blockty } | Operator::Loop { blockty } | Operator::If { blockty } => {
                if matches!(blockty, BlockType::FuncType(_)) {
                    return Err(Defect::new(format!(
                        "the module has a block with a function type. {MULTI_VALUE}"
                    )));
                }
                depth = depth.saturating_add(1);
                at_most(
                    depth,
                    NESTING_MAX,
                    "nested blocks",
                    "Split the function, or its longest `match`",
                )?;
            }
            Operator::End => depth = depth.saturating_sub(1),
            other => prevents |= prevents_reset(&other),
        }
    }
    Ok((locals, prevents))
}

/// Returns whether an instruction changes something that `sandbox.rs` does not restore when it
/// reuses an instance.
fn prevents_reset(operator: &Operator<'_>) -> bool {
    matches!(
        operator,
        Operator::GlobalSet { global_index: 1.. }
            | Operator::TableSet { .. }
            | Operator::TableGrow { .. }
            | Operator::TableFill { .. }
            | Operator::TableCopy { .. }
            | Operator::TableInit { .. }
            | Operator::ElemDrop { .. }
            | Operator::DataDrop { .. }
    )
}

pub(super) fn at_most(
    count: impl TryInto<u64>,
    max: impl TryInto<u64>,
    what: &str,
    advice: &str,
) -> Result<u64, Defect> {
    let (count, max) = (count.try_into().unwrap_or(u64::MAX), max.try_into().unwrap_or(u64::MAX));
    if count > max {
        return Err(Defect::new(format!(
            "the module has {count} {what}; the limit is {max}. {advice}"
        )));
    }
    Ok(count)
}
