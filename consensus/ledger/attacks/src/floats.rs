//! Runs every floating-point instruction on the values where processors could differ, and hashes
//! the bits of all results.
//!
//! A test of the ledger checks [`DIGEST`] on this machine, and `scripts/test floats` on aarch64.
#![allow(clippy::arithmetic_side_effects, reason = "small numbers of our own")]

use crate::source::{Source, data};

/// What [`digest`] must be on every machine.
pub const DIGEST: u64 = 0xb5b0_280f_e4e4_8940;

const UNARY: [&str; 7] = ["abs", "neg", "ceil", "floor", "trunc", "nearest", "sqrt"];
const BINARY: [&str; 7] = ["add", "sub", "mul", "div", "min", "max", "copysign"];
const COMPARISONS: [&str; 6] = ["eq", "ne", "lt", "gt", "le", "ge"];

/// Ties in rounding, the ends of the integer types, and the ends of `f32`.
const NUMBERS: [f64; 17] = [
    0.1,
    0.499_999_999_999_999_94,
    0.5,
    1.0,
    1.5,
    2.5,
    3.0,
    8_388_607.5,
    16_777_217.0,
    2_147_483_647.5,
    4_294_967_295.5,
    4_503_599_627_370_495.5,
    9.223_372_036_854_776e18,
    1.844_674_407_370_955e19,
    3.402_823_567_797_336_6e38,
    1e-40,
    7e-46,
];

/// Hashes all results. `run` calls method 1 of a module, and returns its answer: the first 8 bytes
/// of its memory.
pub fn digest(run: impl Fn(&[u8]) -> [u8; 8]) -> u64 {
    let mut digest = 0u64;
    let mut add = |from: &str, to: &str, code: String| {
        digest =
            digest.wrapping_mul(31).wrapping_add(u64::from_le_bytes(run(&module(from, to, &code))));
    };
    for float in ["f32", "f64"] {
        UNARY.iter().for_each(|name| add(float, float, format!("A {float}.{name}")));
        BINARY.iter().for_each(|name| add(float, float, format!("A B {float}.{name}")));
        for name in COMPARISONS {
            // The engine fuses a comparison with the branch that follows it.
            for then in ["", "if (result i32) i32.const 5 else i32.const 6 end"] {
                add(float, "i32", format!("A B {float}.{name} {then}"));
            }
        }
        for (integer, sign, bits) in
            [("i32", "s", 31), ("i32", "u", 32), ("i64", "s", 63), ("i64", "u", 64)]
        {
            add(integer, float, format!("A {float}.convert_{integer}_{sign}"));
            add(float, integer, format!("A {integer}.trunc_sat_{float}_{sign}"));
            let low = if sign == "s" { bits } else { 0 };
            let fits = format!(
                "A {float}.const -0x1p{low} {float}.gt A {float}.const 0x1p{bits} {float}.lt \
                 i32.and"
            );
            add(
                float,
                integer,
                format!("A {float}.const 0 {fits} select {integer}.trunc_{float}_{sign}"),
            );
        }
    }
    add("f32", "f64", "A f64.promote_f32".into());
    add("f64", "f32", "A f32.demote_f64".into());
    digest
}

/// The bits of the operands of a type, with both signs.
#[expect(clippy::cast_possible_truncation, reason = "the nearest `f32` is wanted")]
fn operands(of: &str) -> Vec<u64> {
    let (sign, normal, numbers) = match of.ends_with("32") {
        true => (1u64 << 31, 1u64 << 23, NUMBERS.map(|number| (number as f32).to_bits().into())),
        false => (1 << 63, 1 << 52, NUMBERS.map(f64::to_bits)),
    };
    let (infinity, quiet) = (sign - normal, normal / 2);
    let edges = [0, 1, normal - 1, normal, 2 * normal + 1, infinity - 1, infinity];
    let nans = [1, quiet - 1, quiet, quiet + 5, normal - 1].map(|payload| infinity | payload);
    edges.into_iter().chain(nans).chain(numbers).flat_map(|bits| [bits, bits | sign]).collect()
}

/// Runs `code` for all operands `A` and `B`: from memory, and as constants, for which the engine
/// has other instructions.
fn module(from: &str, to: &str, code: &str) -> Vec<u8> {
    let bits = match to {
        "f32" => "i32.reinterpret_f32 i64.extend_i32_u",
        "f64" => "i64.reinterpret_f64",
        "i32" => "i64.extend_i32_u",
        _ => "",
    };
    let with =
        |a: &str, b: &str| format!("{} {bits} call $mix ", code.replace('A', a).replace('B', b));
    let [a, b] = ["$i", "1"].map(|index| format!("({from}.load offset=8 (local.get {index}))"));
    let constant = |bits: &u64| {
        let value = match from.strip_prefix('f') {
            Some(width) => format!("i{width}.const {bits} {from}.reinterpret_i{width}"),
            None => format!("{from}.const {bits}"),
        };
        let mixed =
            if code.contains('B') { with(&a, &value) + &with(&value, &a) } else { String::new() };
        with(&value, &value) + &mixed
    };
    let operands = operands(from);
    let each = |index: &str, body: &str| {
        let (next, end) = (
            format!("(local.tee {index} (i32.add (local.get {index}) (i32.const 8)))"),
            8 * operands.len(),
        );
        format!(
            "(local.set {index} (i32.const 0)) (loop {body} (br_if 0 (i32.ne {next} (i32.const \
             {end}))))"
        )
    };
    let work = each(
        "$i",
        &(each("1", &with(&a, &b)) + &operands.iter().map(constant).collect::<String>()),
    );
    let mix = "(func $mix (param i64) (i64.store (i32.const 0) (i64.rotl
        (i64.mul (i64.add (i64.load (i32.const 0)) (local.get 0)) (i64.const 0x9e3779b97f4a7c15)) \
               (i64.const 29))))";
    let more =
        data(8, &operands.iter().flat_map(|bits| bits.to_le_bytes()).collect::<Vec<_>>()) + mix;
    Source { more, ..Source::new(&[(1, &(work + "(call $answer (i32.const 0) (i32.const 8))"))]) }
        .module()
}
