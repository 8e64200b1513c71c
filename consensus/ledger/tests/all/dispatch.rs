//! The interpreter goes from one instruction's handler to the next with a call that the optimiser
//! has to turn into a jump. If it fails to for a single handler, a program that repeats that
//! instruction overflows the stack of every replica.

use smt_attacks::Source;
use wasmi::{Caller, Config, Engine, Linker, Module, Store};

/// Instructions: their types, the types of operands and result (`t` for their own), and their
/// names.
const TYPED: &[(&str, &str, &str, &str)] = &[
    ("i32 i64 f32 f64", "t t", "t", "add sub mul"),
    ("i32 i64 f32 f64", "t t", "i32", "eq ne"),
    ("i32 i64 f32 f64", "i32", "t", "load"),
    ("i32 i64 f32 f64", "i32 t", "", "store"),
    ("i32 i64", "t t", "t", "div_s div_u rem_s rem_u and or xor shl shr_s shr_u rotl rotr"),
    ("i32 i64", "t t", "i32", "lt_s lt_u gt_s gt_u le_s le_u ge_s ge_u"),
    ("i32 i64", "t", "t", "clz ctz popcnt extend8_s extend16_s"),
    ("i32 i64", "t", "i32", "eqz"),
    ("i32 i64", "i32", "t", "load8_s load8_u load16_s load16_u"),
    ("i32 i64", "i32 t", "", "store8 store16"),
    ("i32 i64", "f32", "t", "trunc_f32_s trunc_f32_u trunc_sat_f32_s trunc_sat_f32_u"),
    ("i32 i64", "f64", "t", "trunc_f64_s trunc_f64_u trunc_sat_f64_s trunc_sat_f64_u"),
    ("f32 f64", "t t", "t", "div min max copysign"),
    ("f32 f64", "t t", "i32", "lt gt le ge"),
    ("f32 f64", "t", "t", "abs neg ceil floor trunc nearest sqrt"),
    ("f32 f64", "i32", "t", "convert_i32_s convert_i32_u"),
    ("f32 f64", "i64", "t", "convert_i64_s convert_i64_u"),
    ("i32", "i64", "t", "wrap_i64"),
    ("i32", "f32", "t", "reinterpret_f32"),
    ("i64", "i32", "t", "extend_i32_s extend_i32_u load32_s load32_u"),
    ("i64", "t", "t", "extend32_s"),
    ("i64", "f64", "t", "reinterpret_f64"),
    ("i64", "i32 t", "", "store32"),
    ("f32", "f64", "t", "demote_f64"),
    ("f32", "i32", "t", "reinterpret_i32"),
    ("f64", "f32", "t", "promote_f32"),
    ("f64", "i64", "t", "reinterpret_i64"),
];

/// The others: operands, result, and text. `@` stands for the operands, and `#` for each type.
const OTHERS: &[(&str, &str, &str)] = &[
    ("#", "#", "@ nop"),
    ("#", "#", "@ local.tee $out_#"),
    ("# # i32", "#", "@ select"),
    ("#", "#", "@ call $same_#"),
    ("# i32", "#", "block (result #) @ br_if 0 end"),
    ("#", "#", "loop (result #) block (result #) @ br 0 end end"),
    ("# i32", "#", "block (result #) local.get $# block (result #) @ br_table 0 1 end br 0 end"),
    ("i32", "", "@ call_indirect"),
    ("i32", "i64", "@ i32.const 1 i32.add call_indirect (result i64)"),
    ("", "i64", "call $fuel"),
    ("", "i32", "memory.size"),
    ("i32", "i32", "@ memory.grow"),
    ("", "i32", "i32.const -1 memory.grow"),
    ("i32 i32 i32", "", "@ memory.fill"),
    ("i32 i32 i32", "", "@ memory.copy"),
    ("i32 i32 i32", "", "@ memory.init 0"),
    ("", "", "data.drop 0 elem.drop 0"),
    ("", "i32", "table.size 0"),
    ("i32", "i32", "ref.null func @ table.grow 0"),
    ("", "i32", "ref.null func i32.const -1 table.grow 0"),
    ("i32", "i32", "@ table.get 0 ref.is_null"),
    ("i32", "", "@ ref.func $nothing table.set 0"),
    ("i32", "", "@ ref.null func table.set 0"),
    ("i32", "", "@ ref.null func @ table.fill 0"),
    ("i32 i32 i32", "", "@ table.copy"),
    ("i32 i32 i32", "", "@ table.init 0"),
];

const TYPES: [&str; 4] = ["i32", "i64", "f32", "f64"];

fn for_each_type(text: &str) -> String {
    TYPES.map(|ty| text.replace('#', ty)).join(" ")
}

/// An instruction with its operands in constants, locals and registers, and with each use of its
/// result. These have different handlers.
fn forms(operands: &str, result: &str, text: &str) -> String {
    let mut lists = vec![String::new()];
    for ty in operands.split_whitespace() {
        let sources =
            ["#.const 3", "local.get $#", "global.get $#"].map(|source| source.replace('#', ty));
        lists = lists
            .iter()
            .flat_map(|list| sources.iter().map(move |source| format!("{list} {source}")))
            .collect();
    }
    let uses = [
        "global.set $out_#",
        "local.set $out_#",
        "#.eqz br_if 0",
        "#.eqz if nop else nop end",
        "#.eqz drop",
    ];
    let uses = match result {
        "" => &[""],
        "i32" | "i64" => &uses[..],
        _ => &uses[..2],
    };
    let form = |list: &str, used: &str| {
        format!("block {} {} end\n", text.replace('@', list), used.replace('#', result))
    };
    lists.iter().flat_map(|list| uses.iter().map(move |used| form(list, used))).collect()
}

/// Runs an instruction between two calls of a host function, which must find the machine's stack at
/// the same height.
fn assert_stack_is_level(operands: &str, result: &str, text: &str) {
    let items = for_each_type(
        "(global $# (mut #) (#.const 3)) (global $out_# (mut #) (#.const 0)) (func $same_# (param \
         #) (result #) local.get 0 return)",
    );
    let (locals, start) = (
        for_each_type("(local $# #) (local $out_# #)"),
        for_each_type("global.get $# local.set $#"),
    );
    let body = forms(operands, result, text);
    let more = format!(
        r#"{items} (func $nothing) (table 8 funcref) (elem func 0 0 0 0 0 0) (elem (i32.const 3) $nothing $fuel) (data "123456")
        (func (export "run") {locals} call $fuel drop {start} {body} call $fuel drop)"#
    );
    let engine = Engine::new(Config::default().consume_fuel(true));
    let module =
        Module::new(&engine, Source { pages: 2, more, ..Source::new(&[]) }.module()).expect(text);
    let (mut linker, mut store) = (Linker::new(&engine), Store::new(&engine, Vec::new()));
    let probe = |mut caller: Caller<'_, Vec<usize>>| {
        let local = 0u64;
        caller.data_mut().push(std::hint::black_box(&raw const local).addr());
        local
    };
    store.set_fuel(u64::MAX).unwrap();
    let instance = linker
        .func_wrap("smt", "fuel", probe)
        .unwrap()
        .instantiate_and_start(&mut store, &module)
        .unwrap();
    instance.get_typed_func::<(), ()>(&store, "run").unwrap().call(&mut store, ()).expect(text);
    let [first, .., last] = store.data()[..] else { panic!("the host was not called") };
    assert_eq!(first.abs_diff(last), 0, "`{text}` grows the stack");
}

#[test]
fn no_instruction_grows_the_stack() {
    run_every_instruction();
}

/// The release is compiled with other settings than the gate, so it needs the same check.
#[test]
#[ignore = "checks the optimised build: scripts/test release"]
fn timed_no_instruction_grows_the_stack_in_the_release() {
    run_every_instruction();
}

fn run_every_instruction() {
    for (types, operands, result, names) in TYPED {
        for (ty, name) in
            types.split(' ').flat_map(|ty| names.split(' ').map(move |name| (ty, name)))
        {
            let has_offset = name.starts_with("load") || name.starts_with("store");
            for offset in if has_offset { &["", "offset=70000"][..] } else { &[""] } {
                assert_stack_is_level(
                    &operands.replace('t', ty),
                    &result.replace('t', ty),
                    &format!("@ {ty}.{name} {offset}"),
                );
            }
        }
    }
    for (operands, result, text) in OTHERS {
        for ty in if operands.contains('#') { &TYPES[..] } else { &[""] } {
            assert_stack_is_level(
                &operands.replace('#', ty),
                &result.replace('#', ty),
                &text.replace('#', ty),
            );
        }
    }
}

/// No list of programs is sure to reach every path of every handler, so this reads their machine
/// code. They are not generic, so the node links the same code.
#[test]
#[cfg(all(target_arch = "x86_64", target_os = "linux"))]
#[ignore = "checks the optimised build: scripts/test release"]
fn timed_every_handler_jumps_to_the_next() {
    /// Functions that end a run, or only help a handler.
    const WITHOUT_JUMP: [&str; 3] = ["trap", "memory_copy_within", "memory_grow_outline"];
    /// Each calls one function through a pointer, which is no handler: it copies values, or asks
    /// the limiter.
    const WITH_CALL: [&str; 4] =
        ["branch_table_span_r", "branch_table_span_s", "memory_grow_outline", "table_grow_outline"];

    let mut objdump = std::process::Command::new("objdump");
    objdump
        .args(["--disassemble", "--demangle", "--no-show-raw-insn"])
        .arg(std::env::current_exe().unwrap());
    let listing =
        String::from_utf8(objdump.output().expect("objdump comes with the linker").stdout).unwrap();
    let (mut count, mut wrong) = (0, Vec::new());
    for (head, code) in listing.split("\n\n").filter_map(|function| function.split_once(">:\n")) {
        let Some((_, name)) = head.split_once(" <wasmi::engine::executor::handler::exec::") else {
            continue;
        };
        // A target relative to `rip` is a fixed function of another crate.
        let computed =
            || code.lines().filter(|line| line.contains(" *") && !line.contains("(%rip)"));
        let [jumps, calls] =
            ["\tjmp", "\tcall"].map(|kind| computed().filter(|line| line.contains(kind)).count());
        if (jumps == 0 && !WITHOUT_JUMP.contains(&name))
            || calls > usize::from(WITH_CALL.contains(&name))
        {
            wrong.push(name);
        }
        count += 1;
    }
    assert!(count > 1_000, "only {count} handlers: wasmi is not built with tail calls");
    assert!(
        wrong.is_empty(),
        "{} of {count} handlers may call the next one: {wrong:?}",
        wrong.len()
    );
}
