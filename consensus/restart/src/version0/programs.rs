//! Adapts a compiled program of version 0 to today's host functions.
//!
//! Only `then` has changed. It has gained a last parameter, the gas that is prepaid for the reply,
//! and a module that imports it without that parameter no longer starts. Passing 0 gives the old
//! behaviour.

use smt_ledger::objects::imports;
use wasm_encoder::{CodeSection, Encode as _, EntityType, ImportSection, Module, RawSection};
use wasmparser::{BinaryReader, CodeSectionReader, Operator, Parser, Payload, TypeRef};

const THEN: (&str, &str) = ("smt", "then");

/// The encoded type `(i32, i32, i32, i64) -> ()`.
const THEN_TYPE: [u8; 7] = [0x60, 4, 0x7f, 0x7f, 0x7f, 0x7e, 0];

/// The encoded instruction `i64.const 0`.
const NO_GAS: [u8; 2] = [0x42, 0];

/// Returns `old` with the new argument in each call of `then`, or `None` if it is no valid module.
/// A module that does not import `then` keeps its bytes.
pub(super) fn adapt(old: &[u8]) -> Option<Vec<u8>> {
    // A program imports only functions, so an import's position is its function index.
    let imported = imports(old);
    if !imported.contains(&THEN) {
        return Some(old.to_vec());
    }
    let (mut new, mut then_type) = (Module::new(), 0);
    for payload in Parser::new(0).parse_all(old) {
        let payload = payload.ok()?;
        let Some((id, range)) = payload.as_section() else { continue };
        let data = old.get(range.clone())?;
        match payload {
            Payload::TypeSection(types) => {
                let mut data = Vec::new();
                then_type = types.count();
                then_type.checked_add(1)?.encode(&mut data);
                data.extend(
                    old.get(types.original_position()..range.end)?.iter().chain(&THEN_TYPE),
                );
                new.section(&RawSection { id, data: &data })
            }
            Payload::ImportSection(old_imports) => {
                let mut section = ImportSection::new();
                for import in old_imports {
                    let import = import.ok()?;
                    let TypeRef::Func(own) = import.ty else { return None };
                    let of = if (import.module, import.name) == THEN { then_type } else { own };
                    section.import(import.module, import.name, EntityType::Function(of));
                }
                new.section(&section)
            }
            Payload::CodeSectionStart { .. } => new.section(&with_gas(data, &imported)?),
            _ => new.section(&RawSection { id, data }),
        };
    }
    Some(new.finish())
}

/// Copies a code section, and pushes the gas before each call of `then`.
fn with_gas(code: &[u8], imported: &[(&str, &str)]) -> Option<CodeSection> {
    let mut section = CodeSection::new();
    for body in CodeSectionReader::new(BinaryReader::new(code, 0)).ok()? {
        let body = body.ok()?;
        let (mut new, mut rest) = (Vec::<u8>::new(), body.range());
        for operator in body.get_operators_reader().ok()?.into_iter_with_offsets() {
            if let (Operator::Call { function_index }, at) = operator.ok()?
                && imported.get(function_index as usize) == Some(&THEN)
            {
                new.extend(code.get(rest.start..at)?.iter().chain(&NO_GAS));
                rest.start = at;
            }
        }
        section.raw(&[new.as_slice(), code.get(rest)?].concat());
    }
    Some(section)
}
