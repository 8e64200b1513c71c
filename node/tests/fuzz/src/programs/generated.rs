//! Valid random programs. `wasm-smith` makes the functions, memory, tables and segments.
//!
//! To make a program of them, we import host functions and call them at random places, add a
//! description, and export a function `call` that calls all others in a loop until the fuel is
//! gone.

use crate::fuzz_bodies::Random;
use arbitrary::Unstructured;
use smt_attacks::binary::{
    CODE, CUSTOM, EXPORTS, FUNCTIONS, IMPORTS, Sections, TYPES, instructions, number, sized,
};
use smt_attacks::{Source, WORK};
use wasm_smith::Config;
use wasmparser::{BinaryReader, FuncType, FunctionBody, Operator, Parser, Payload, ValType};

/// Host functions, with their numbers of parameters and whether they return a value. All of these
/// are `i32`.
const HOST: [(&str, usize, bool); 11] = [
    ("seed", 1, false),
    ("arguments", 1, false),
    ("answer", 2, false),
    ("log", 2, false),
    ("read", 4, true),
    ("next", 5, true),
    ("write", 4, false),
    ("remove", 2, false),
    ("emit", 4, false),
    ("invoke", 4, true),
    ("sponsor", 2, false),
];

const I32: u8 = 0x7f;
const CALL: u8 = 0x10;
const DROP: u8 = 0x1a;

/// The program of a seed.
pub(super) fn module(seed: u64) -> Vec<u8> {
    let mut random = Random(seed);
    loop {
        let module = adapted(&smithed(&mut random), &mut random);
        if module.len() <= smt_ledger::objects::MAX_MODULE_BYTES {
            return module;
        }
    }
}

fn smithed(random: &mut Random) -> Vec<u8> {
    let config = Config {
        // A trap would end the call before it has used its fuel.
        disallow_traps: random.below(8) > 0,
        allow_floats: random.below(2) == 0,
        max_instructions: 1 << (4 + random.below(8)),
        min_types: 1,
        min_funcs: 1,
        max_funcs: 1 << random.below(7),
        max_imports: 0,
        max_exports: 0,
        min_memories: 1,
        max_memory32_bytes: 64 << 10 << random.below(8),
        max_table_elements: 10_000,
        allow_start_export: false,
        multi_value_enabled: false,
        memory64_enabled: false,
        tail_call_enabled: false,
        exceptions_enabled: false,
        gc_enabled: false,
        simd_enabled: false,
        relaxed_simd_enabled: false,
        threads_enabled: false,
        ..Config::default()
    };
    loop {
        let bytes: Vec<u8> =
            (0..64 << random.below(8)).flat_map(|_| random.next().to_le_bytes()).collect();
        let Ok(module) = wasm_smith::Module::new(config.clone(), &mut Unstructured::new(&bytes))
        else {
            continue;
        };
        let module = module.to_bytes();
        // Some have a segment that does not fit.
        let refusal = smt_ledger::objects::describe(&adapted(&module, &mut Random(0))).err();
        if refusal.is_none_or(|refusal| !refusal.text.contains("does not start")) {
            return module;
        }
    }
}

/// Makes a program of a module without imports and exports.
fn adapted(module: &[u8], random: &mut Random) -> Vec<u8> {
    let mut sections = Sections::of(module);
    let function_type = |sections: &mut Sections, parameters: usize, results: usize| {
        number(sections.push(
            TYPES,
            &[vec![0x60], sized(&vec![I32; parameters]), sized(&vec![I32; results])].concat(),
        ))
    };
    for (name, parameters, returns) in HOST {
        let of = function_type(&mut sections, parameters, returns.into());
        sections.push(IMPORTS, &[sized(b"smt"), sized(name.as_bytes()), vec![0], of].concat());
    }
    let host_calls = [0, 0, 1, 10][random.below(4)];
    sections.change_bodies(|_, body| with_host(body, host_calls, random));
    let of = function_type(&mut sections, 2, 1);
    let call = HOST.len() + sections.push(FUNCTIONS, &of);
    sections.push(CODE, &sized(&driver(module, random)));
    sections.push(EXPORTS, &[sized(b"call"), vec![0], number(call)].concat());
    sections.push(EXPORTS, &[sized(b"memory"), vec![2, 0]].concat());
    sections
        .0
        .push((CUSTOM, Sections::of(&Source::new(&[(WORK, "")]).module()).get(CUSTOM).clone()));
    sections.module()
}

/// A body whose calls allow for the imports, with calls of the host before `percent` of its
/// instructions.
fn with_host(body: &[u8], percent: usize, random: &mut Random) -> Vec<u8> {
    let mut operators =
        FunctionBody::new(BinaryReader::new(body, 0)).get_operators_reader().unwrap();
    let mut code = body[..operators.original_position()].to_vec();
    while !operators.eof() {
        if random.below(100) < percent {
            let function = random.below(HOST.len());
            let (_, parameters, returns) = HOST[function];
            // `context` puts the caller's address at 0, whose bytes make valid keys.
            code.extend([0x41, 0, CALL, 0]);
            (0..parameters).for_each(|_| code.extend([0x41, 1 + random.below(8) as u8]));
            code.extend([CALL, function as u8].into_iter().chain(returns.then_some(DROP)));
        }
        match operators.read_with_offset().unwrap() {
            (Operator::Call { function_index }, _) => code.extend(call(function_index as usize)),
            (_, start) => code.extend(&body[start..operators.original_position()]),
        }
    }
    code
}

/// Calls the function that had this index before the imports.
fn call(function: usize) -> Vec<u8> {
    [vec![CALL], number(HOST.len() + function)].concat()
}

/// The body of `call`.
fn driver(module: &[u8], random: &mut Random) -> Vec<u8> {
    let (mut types, mut functions) = (Vec::<FuncType>::new(), Vec::new());
    for payload in Parser::new(0).parse_all(module) {
        match payload.unwrap() {
            Payload::TypeSection(all) => {
                types.extend(all.into_iter_err_on_gc_types().map(Result::unwrap))
            }
            Payload::FunctionSection(all) => functions.extend(all.into_iter().map(Result::unwrap)),
            _ => {}
        }
    }
    let mut code = [vec![0], instructions("loop")].concat();
    for (function, of) in functions.into_iter().enumerate() {
        let of = &types[of as usize];
        let argument = |of: &ValType| match of {
            ValType::Ref(of) => {
                format!("ref.null {} ", if of.is_func_ref() { "func" } else { "extern" })
            }
            number => format!("{number}.const {} ", random.next() as i32 >> random.below(32)),
        };
        code.extend(instructions(&of.params().iter().map(argument).collect::<String>()));
        code.extend(call(function));
        code.extend(of.results().iter().map(|_| DROP));
    }
    [code, instructions("br 0 end unreachable end")].concat()
}
