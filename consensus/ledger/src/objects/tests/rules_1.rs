//! The fuel and the charges of rules 1, as release 0.1.0 computes them.
//!
//! Replicas of different releases run one log together, and archives replay old logs. So no number
//! in `rules_1.txt` may ever change. A change of the engine or of a price needs new [`Rules`].

use super::quotas::{Market, NONE, PRICES, key};
use super::*;
use smt_attacks::{Source, data};

/// Instructions that are listed by the types of their operands.
const INSTRUCTIONS: &[(&str, &str)] = &[
    ("i32", "i32.eqz i32.clz i32.ctz i32.popcnt i32.extend8_s i32.extend16_s i64.extend_i32_s"),
    ("i32", "i64.extend_i32_u f32.convert_i32_s f64.convert_i32_u f32.reinterpret_i32"),
    ("i32", "i32.load i32.load8_u i32.load16_s i64.load i64.load32_u f32.load f64.load"),
    ("i64", "i64.eqz i64.clz i64.popcnt i64.extend32_s i32.wrap_i64 f64.convert_i64_s"),
    ("f32", "f32.neg f32.ceil f32.sqrt i32.trunc_f32_s i64.trunc_sat_f32_u f64.promote_f32"),
    ("f64", "f64.abs f64.floor f64.trunc f64.nearest f64.sqrt i64.trunc_f64_u f32.demote_f64"),
    ("i32 i32", "i32.add i32.sub i32.mul i32.div_s i32.div_u i32.rem_s i32.rem_u i32.and i32.or"),
    ("i32 i32", "i32.xor i32.shl i32.shr_s i32.rotl i32.eq i32.lt_u i32.ge_s"),
    ("i64 i64", "i64.add i64.mul i64.div_s i64.rem_u i64.shr_u i64.rotr i64.ne i64.gt_s"),
    ("f32 f32", "f32.add f32.mul f32.div f32.min f32.copysign f32.lt"),
    ("f64 f64", "f64.sub f64.mul f64.div f64.max f64.eq"),
    ("i32 i32 i32", "select"),
];

/// Other work, each the body of a method. `$f` has 64 locals, and the table has it at index 0.
const BODIES: &[&str] = &[
    "nop",
    "i32.const 7 local.tee $i local.set $i local.get $i drop",
    "global.get $g global.set $g",
    "i32.const 8 i64.const 7 i64.store i32.const 8 i32.const 7 i32.store8",
    "local.get $i if nop else nop nop end",
    "block block local.get $i br_table 0 1 end end",
    "loop local.get $i i32.const 1 i32.add local.tee $i i32.const 99 i32.lt_u br_if 0 end",
    "call $f",
    "i32.const 0 call_indirect",
    "memory.size drop",
    "i32.const 3 memory.grow drop",
    "i32.const 9 memory.grow drop call $f",
    "i32.const 0 i32.const 1 i32.const 5000 memory.fill",
    "i32.const 1 i32.const 0 i32.const 5000 memory.copy",
    "i32.const 1 i32.const 0 table.get table.set",
    "ref.null func i32.const 100 table.grow drop",
    "i32.const 0 ref.null func i32.const 64 table.fill",
    "i32.const 1 i32.const 0 i32.const 63 table.copy",
    "unreachable",
    "loop br 0 end",
];

/// Host functions with their arguments. A key is at 0, an object's address at 64, and an empty array
/// at 96. An argument that ends in `L` has 64 bits. A name that ends in `?` has a result.
const HOST_CALLS: &[&str] = &[
    "context 512; caller 512; owner 512; object 512; seed 512; program 512; registry 512",
    "time?; ordinal?; fuel?; fee?; amount?",
    "arguments 512",
    "answer 512 300",
    "log 0 8",
    "panicked 0 8",
    "emit 0 8 512 300",
    "write 0 8 512 300",
    "write 0 8 512 300; read? 0 8 512 999",
    "write 0 8 512 300; next? 0 0 0 512 999",
    "write 0 8 512 300; previous? 0 0 0 512 999",
    "write 0 8 512 300; remove 0 8; next? 0 0 0 512 999",
    "write 0 8 512 300; storage_left?",
    "balance?",
    "gas?",
    "sponsor 64 1",
    "pay 64 5L 0 8",
    "send 64 1 512 30",
    "send 64 1 512 30; declare_gas 200000L",
    "send 64 1 512 30; then 3 96 1 100000L",
    "registry 512; invoke? 512 99 0 0",
    "schedule? -1L 0L 1 512 30",
    "cancel 5L",
    "sha256 512 3000 512",
    "ed25519_verify? 512 32 512 300 512 64",
    "p256_verify? 512 65 512 300 512 64",
    "poseidon 512 3 512",
    "groth16_verify? 512 576 512 256 512 1",
    "destroy",
];

fn host_calls(calls: &str) -> String {
    let constant = |word: &str| match word.strip_suffix('L') {
        Some(number) => format!("i64.const {number} "),
        None => format!("i32.const {word} "),
    };
    let call = |call: &str| {
        let mut words = call.split_whitespace();
        let name = words.next().unwrap().replace('?', " drop");
        format!("{}call ${name} ", words.map(constant).collect::<String>())
    };
    calls.split(';').map(call).collect()
}

/// A program whose method 1 runs `body`.
fn program(body: &str) -> Vec<u8> {
    let more = format!(
        "(func $f (local {})) (table 64 funcref) (elem (i32.const 0) $f)
         (global $g (mut i32) (i32.const 0)) {} {} {}",
        "i64 ".repeat(64),
        data(0, b"some key"),
        data(64, &Address::of_object([7; 32]).0),
        data(96, &[0x80])
    );
    let methods = [(1, body), (2, ""), (3, "")];
    Source { more, receiver: Some(2), reply: Some(3), ..Source::new(&methods) }.module()
}

/// Runs `body` once without prices, and describes its fuel.
fn fuel_of(body: &str) -> String {
    let mut trial = Trial::default();
    trial.live = World::new(Rules::OBJECTS).live;
    let module = program(body);
    let (_, published) = trial.upload(&module)(&mut trial);
    let object = trial.create(&program_hash(&module)).unwrap();
    let (outcome, fuel) = trial.call(object, 1, &[0x80]);
    let kind = outcome.map_or_else(|failure| failure.kind, |_| "ok".to_owned());
    format!("{kind}, fuel {fuel}, budget {}, publishing {published}", trial.budget_fuel)
}

/// Publishes and runs `body` on a network with prices, and describes all that it is charged. The
/// root covers every row, among them the deposits and each holder's use of storage.
fn charges_of(body: &str) -> String {
    let (mut market, module) = (Market::new(Some(PRICES)), program(body));
    market.world.endowed = None;
    market.buy_gas(key(ANN), 1 << 30);
    market.fund(key(ANN), 16);
    market.publish(ANN, &module).unwrap();
    let object = market.create(ANN, &module).unwrap();
    market.fund(object, 4);
    market.buy_gas(object, 1 << 30);
    market.bring(object, 1_000, "", 1);
    market.work();
    let before = market.left(object);
    let kind = market.call(ANN, object, 1, &NONE).map_or_else(|it| it.kind, |_| "ok".to_owned());
    let (gas, owner) = (before - market.left(object), market.left(key(ANN)));
    let root = root(&market.world.live.states).to_string();
    format!("{kind}, gas {gas}, owner's gas {owner}, root {}", &root[..16])
}

#[test]
fn fuel_and_charges_are_those_of_the_first_release() {
    let mut lines = Vec::new();
    for (operands, names) in INSTRUCTIONS {
        let operands: String = operands.split(' ').map(|it| format!("{it}.const 8 ")).collect();
        let line = |name| format!("{name}: {}", fuel_of(&format!("{operands}{name} drop")));
        lines.extend(names.split(' ').map(line));
    }
    lines.extend(BODIES.iter().map(|body| format!("{body}: {}", fuel_of(body))));
    for calls in HOST_CALLS {
        let body = host_calls(calls);
        lines.push(format!("{calls}: {}; with prices {}", fuel_of(&body), charges_of(&body)));
    }
    let frozen: Vec<&str> = include_str!("rules_1.txt").lines().collect();
    assert_eq!(lines.len(), frozen.len());
    for (line, frozen) in lines.iter().zip(frozen) {
        assert_eq!(line, frozen, "rules 1 must not change; put the change under new rules");
    }
}
