//! Valid modules that take as much time for their fuel, or as much memory for their length, as we
//! know how to.
//!
//! Method 1 fills the state, and method 2 does the work. Its arguments are two addresses: another
//! object of the same program, and the built-in table. Method 3 is there to be called by method 2.
#![allow(
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    reason = "small numbers of our own"
)]

use crate::binary::{CUSTOM, Sections, instructions, sized};
use crate::source::{INIT, Source, data, while_fuel};
use ark_bn254::{Fr, G1Affine, G2Affine};
use ark_ec::{AffineRepr as _, CurveGroup as _};
use ark_ff::{BigInteger as _, Field as _, PrimeField as _};
use smt_object::zk::groth16::{g1_bytes, g2_bytes};

/// A name, and what makes the module.
pub type Costly = (&'static str, fn() -> Vec<u8>);

/// Bytes of code that leave room for the rest of a module.
const LONG: usize = 523_000;

/// A number in `$i` that the processor cannot predict.
const SHUFFLE: &str =
    "(local.set $i (i32.add (i32.mul (local.get $i) (i32.const 1664525)) (i32.const 1013904223)))";

/// Makes the 256 bytes at 256 a key that differs from the others only at its end, by `$i`.
const KEY: &str =
    "(i32.store8 (i32.const 256) (i32.const 9)) (i32.store (i32.const 508) (local.get $i))";
const WRITE: &str = "(call $write (i32.const 256) (i32.const 256) (i32.const 0) (i32.const 1))";
const REMOVE: &str = "(call $remove (i32.const 256) (i32.const 256))";
const NEXT: &str =
    "(drop (call $next (i32.const 0) (i32.const 0) (i32.const 0) (i32.const 0) (i32.const 0)))";
const PREVIOUS: &str =
    "(drop (call $previous (i32.const 0) (i32.const 0) (i32.const 0) (i32.const 0) (i32.const 0)))";
const NO_UTF8: &str = "(memory.fill (i32.const 0) (i32.const 255) (i32.const 65536))";

/// A key, a message and its signature in hexadecimal, from RFC 8032 (section 7.1, test 2) and RFC
/// 6979 (A.2.5, with SHA-256).
pub const ED25519: [&str; 3] = [
    "3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c",
    "72",
    "92a009a9f0d4cab8720e820b5f642540a2b27b5416503f8fb3762223ebdb69da\
     085ac1e43e15996e458f3613d0f11d8c387b2eaeb4302aeeb00d291612bb0c00",
];
/// See [`ED25519`].
pub const P256: [&str; 3] = [
    "0460fed4ba255a9d31c961eb74c6356d68c049b8923b61fa6ce669622e60f29fb6\
     7903fe1008b8bc99a41ae9e95628bc64f2f1b20c2d7e9f5177a3c294d4462299",
    "73616d706c65",
    "efd48b2aacb6a8fd1140dd9cd45e81d69d2c877b56aaf991c34d0ea84eaf3716\
     f7cb1c942d657c41d436c7a1b6e29f65f3e900dbb9aff4064dc4ab2f843acda8",
];

/// All of them.
pub const COSTLY: &[Costly] = &[
    // Instructions.
    ("unary", || {
        long(&["i32.clz", "i32.ctz", "i32.popcnt", "i32.eqz", "i32.extend8_s", "i32.extend16_s"])
    }),
    ("tees", || {
        long(&["local.tee 0", "local.tee 1", "i32.clz", "loop end", "global.set 0 global.get 0"])
    }),
    ("binary", || {
        long(&[
            "local.get 0 i32.add",
            "local.get 1 i32.xor",
            "i32.const 3 i32.mul",
            "i32.const 5 i32.rotl",
            "i32.const 9 i32.or",
        ])
    }),
    ("mixed", || {
        long(&[
            "local.tee 1",
            "loop end",
            "local.get 0 block end drop",
            "global.get 0 i32.add",
            "local.get 1 i32.sub",
            "i32.const 1 local.set 1",
            "local.get 0 local.set 1",
            "block br 0 end",
            "local.get 1 local.get 0 local.set 1 i32.xor",
            "local.get 0 local.get 1 select",
            "local.get 0 if end",
            "i32.popcnt",
            "local.get 0 i32.eqz i32.or",
            "memory.size i32.add",
            "global.get 0 drop",
        ])
    }),
    ("arguments", || {
        let kinds = ["i32.const 0", "i32.const 1", "local.get 0", "local.get 1"].map(instructions);
        let (mut noise, end) = (noise(LONG), instructions("call 1"));
        let mut call = || {
            let arguments: Vec<u8> =
                noise.by_ref().take(32).flat_map(|x| kinds[x % kinds.len()].clone()).collect();
            [arguments, end.clone()].concat()
        };
        let code: Vec<u8> = (0..1_000).flat_map(|_| call()).collect();
        with_code(&format!("(func (param{}))", " i32".repeat(32)), &code)
    }),
    ("loops", || long(&["loop end"])),
    ("preserved-locals", || long(&["local.get 0 local.get 1 block end drop drop"])),
    ("branches", || long(&["local.get 1 br_if 0"])),
    ("wide-constants", || long(&["drop i32.const 0 local.get 1 br_if 0"])),
    ("returns", || long(&["local.get 1 if local.get 0 return end"])),
    ("divisions", || {
        long(&["i64.extend_i32_u i64.const -1 i64.xor i64.const 3 i64.div_u i32.wrap_i64"])
    }),
    ("conversions", || {
        long(&[
            "f64.convert_i32_u f64.nearest i32.trunc_sat_f64_u",
            "f32.convert_i32_s f32.ceil f32.sqrt i32.trunc_sat_f32_s",
        ])
    }),
    ("subnormals", || {
        let work = [
            "(f64.reinterpret_i64 (i64.add (local.get $x) (i64.const 77)))",
            &" f64.const 1.0001 f64.div f64.const 1.0001 f64.mul".repeat(50),
            " drop",
        ];
        forever(&work.concat()).module()
    }),
    ("branch-table", || {
        let targets: String = (0..256).map(|target| format!(" {target}")).collect();
        let jump = format!("(br_table {targets} (i32.shr_u (local.get $i) (i32.const 24)))");
        forever(&[SHUFFLE, &" block".repeat(256), &jump, &" end".repeat(256)].concat()).module()
    }),
    ("long-branch-table", || {
        let targets = [
            vec![0x0e],
            sized(&noise(LONG / 4).map(|x| u8::from(x % 2 == 0)).collect::<Vec<_>>()),
            vec![0],
        ];
        with_code(
            "",
            &[
                instructions("block (result i32) i32.const 0 local.get 0"),
                targets.concat(),
                instructions("end drop"),
            ]
            .concat()
            .repeat(4),
        )
    }),
    ("tall-stack", || {
        with_code(
            "",
            &[
                instructions("local.get 1").repeat(16_000),
                instructions("block end select").repeat(8_000),
            ]
            .concat(),
        )
    }),
    ("unreachable-calls", || {
        let wide = format!("(func (param{}))", " i64".repeat(32));
        with_code(
            &wide,
            &[instructions("unreachable"), instructions("call 1").repeat(LONG / 2)].concat(),
        )
    }),
    // Calls.
    ("calls", || Source { more: "(func $g)".into(), ..forever(&"(call $g)".repeat(100)) }.module()),
    ("indirect-calls", || {
        let names: String = (0..256).map(|index| format!(" $g{index}")).collect();
        let functions: String = (0..256).map(|index| format!("(func $g{index})")).collect();
        let work = format!("{SHUFFLE} (call_indirect (i32.shr_u (local.get $i) (i32.const 24)))");
        Source { more: format!("{functions} (table funcref (elem {names}))"), ..forever(&work) }
            .module()
    }),
    ("many-locals", || {
        Source {
            more: format!("(func $g (local{}))", " i64".repeat(1_024)),
            ..forever("(call $g)")
        }
        .module()
    }),
    ("recursion", || crate::deep_stack(0).module()),
    ("full-stack", || crate::deep_stack(1_024).module()),
    // Memory and tables.
    ("pointer-chase", || pointer_chase(128)),
    ("cached-pointer-chase", || pointer_chase(8)),
    ("scattered-loads", || {
        let load = "(local.set $i (i32.add (local.get $i) (i32.load (i32.shr_u (local.get $i) \
                    (i32.const 10)))))";
        Source { pages: 65, ..forever(&[SHUFFLE, load].concat()) }.module()
    }),
    ("touched-pages", || {
        let touch = "(i32.store (i32.shl (local.get $i) (i32.const 12)) (i32.const 1))";
        Source { pages: 128, ..once(&times(2_048, touch)) }.module()
    }),
    ("growth", || once("(drop (memory.grow (i32.const 127)))").module()),
    ("growth-in-steps", || once(&times(127, "(drop (memory.grow (i32.const 1)))")).module()),
    ("refused-growth", || forever(&"(drop (memory.grow (i32.const 999)))".repeat(20)).module()),
    ("long-copies", || {
        Source {
            pages: 64,
            ..forever("(memory.copy (i32.const 1) (i32.const 0) (i32.const 4000000))")
        }
        .module()
    }),
    ("short-copies", || {
        let copy = "(memory.copy (i32.const 4090) (i32.const 4089) (i32.const 15))
            (memory.fill (i32.const 4090) (i32.const 1) (i32.const 15))";
        forever(&copy.repeat(20)).module()
    }),
    ("table-copies", || {
        let work = "(table.init $e (i32.const 0) (i32.const 0) (i32.const 9999)) (table.copy \
                    (i32.const 1) (i32.const 0) (i32.const 9999))
            (table.fill (i32.const 0) (ref.func 0) (i32.const 9999))";
        Source {
            more: format!("(table 10000 funcref) (elem $e func{})", " 0".repeat(10_000)),
            ..forever(work)
        }
        .module()
    }),
    ("table-growth", || {
        Source {
            more: "(table 0 funcref)".into(),
            ..forever(&"(drop (table.grow (ref.null func) (i32.const 1)))".repeat(20))
        }
        .module()
    }),
    // Starting an instance.
    ("nothing", || once("").module()),
    ("elements", || Source { more: elements(), ..once("") }.module()),
    ("functions", || Source { more: "(func)".repeat(2_047), ..once("") }.module()),
    ("functions-with-locals", || {
        let mut sections =
            Sections::of(&Source { more: "(func)".repeat(2_047), ..once("") }.module());
        let locals = b"\x01\x80\x08\x7e\x0b";
        sections
            .change_bodies(|index, body| if index < 63 { locals.to_vec() } else { body.to_vec() });
        sections.module()
    }),
    ("everything", || {
        let types = (0..500).map(|bits| {
            (0..9).map(move |bit| [" i32", " i64"][bits >> bit & 1]).collect::<String>()
        });
        let types: String =
            types.map(|parameters| format!("(type (func (param{parameters})))")).collect();
        let items = "(global i32 (i32.const 0)) (data \"\") (elem func)".repeat(511);
        let nested = ["(func", &" block".repeat(512), &" end".repeat(512), ")"].concat();
        Source {
            more: [types, items, "(func)".repeat(2_046), nested, elements()].concat(),
            ..once("")
        }
        .module()
    }),
    ("long-types", || described(&wide(r#""u8""#, 6_400))),
    ("nested-types", || {
        described(&wide(
            &[r#"{"tuple":["#.repeat(14), r#""u8""#.into(), "]}".repeat(14)].concat(),
            180,
        ))
    }),
    ("short-cases", || {
        described(&format!(r#"{{"choice":"","cases":[{}""]}}"#, r#""a","#.repeat(8_000)))
    }),
    // Host functions.
    ("context", || {
        forever(
            "(call $context (i32.const 0)) (drop (call $time)) (call $arguments (i32.const 0)) \
             (drop (call $fuel))",
        )
        .module()
    }),
    ("answers", || {
        Source { pages: 4, ..forever("(call $answer (i32.const 0) (i32.const 262144))") }.module()
    }),
    ("refusal", || {
        // A text in 250,000 empty pieces.
        let work = "(memory.fill (i32.const 2) (i32.const 0x60) (i32.const 250000)) (call $answer \
                    (i32.const 0) (i32.const 250002))
            (return (i32.const 1))";
        Source { pages: 4, more: data(0, &[0x82, 0x7f]), ..once(work) }.module()
    }),
    ("short-lines", || forever("(call $log (i32.const 0) (i32.const 1))").module()),
    ("invalid-lines", || {
        once(&[NO_UTF8, "(loop $l (call $log (i32.const 0) (i32.const 4096)) (br $l))"].concat())
            .module()
    }),
    ("panic", || {
        once(
            "(memory.fill (i32.const 0) (i32.const 10) (i32.const 4096)) (call $panicked \
             (i32.const 0) (i32.const 4096))",
        )
        .module()
    }),
    ("events", || {
        forever("(call $emit (i32.const 0) (i32.const 256) (i32.const 0) (i32.const 0))").module()
    }),
    ("writes", || once(&while_fuel(9_000, &[KEY, WRITE].concat())).module()),
    ("reads", || {
        filled(&while_fuel(
            6_000,
            &[
                KEY,
                "(drop (call $read (i32.const 256) (i32.const 256) (i32.const 0) (i32.const 0)))",
            ]
            .concat(),
        ))
    }),
    ("next-over-removed", || {
        filled(&[times(650, &[KEY, REMOVE].concat()), format!("(loop $l {NEXT} (br $l))")].concat())
    }),
    ("previous", || filled(&format!("(loop $l {PREVIOUS} (br $l))"))),
    ("previous-over-removed", || {
        let last = format!("(loop $l {PREVIOUS} (br $l))");
        filled(&[times(150, &[KEY, REMOVE].concat()), last].concat())
    }),
    ("schedules", || {
        let schedule = "(call $cancel (call $schedule (i64.const 0) (i64.const 1) (i32.const 2) \
                        (i32.const 0) (i32.const 0)))";
        once(&while_fuel(40_000, schedule)).module()
    }),
    ("messages", || {
        let send = "(call $send (i32.const 0) (i32.const 3) (i32.const 0) (i32.const 0))";
        once(&["(call $arguments (i32.const 0))", &while_fuel(30_000, send)].concat()).module()
    }),
    ("declared-messages", || {
        let send = "(call $send (i32.const 0) (i32.const 3) (i32.const 0) (i32.const 0)) (call \
                    $declare_gas (i64.const 100000))";
        once(&["(call $arguments (i32.const 0))", &while_fuel(40_000, send)].concat()).module()
    }),
    ("gas-balances", || forever("(drop (call $gas))").module()),
    ("storage-left", || forever("(drop (call $storage_left))").module()),
    ("storage-left-with-changes", || {
        let ask = while_fuel(400_000, "(drop (call $storage_left))");
        once(&[times(650, &[KEY, WRITE].concat()), ask].concat()).module()
    }),
    ("members", || {
        let name = "(i32.store (i32.const 92) (local.get $i)) (call $sponsor (i32.const 64) \
                    (i32.const 1))";
        once(&while_fuel(20_000, name)).module()
    }),
    ("invocations", || invoking("", 0, 3, 0)),
    ("invocations-with-changes", || invoking(&times(650, &[KEY, WRITE].concat()), 0, 3, 0)),
    ("unknown-methods", || invoking("", 0, 99, 65_000)),
    ("tiny-arguments", || {
        invoking("(i32.store (i32.const 64) (i32.const 0x00fd9981))", 32, 4, 64_772)
    }),
    ("creations", || creating(false)),
    ("creations-with-init", || creating(true)),
    ("short-sha256", || {
        forever("(call $sha256 (i32.const 0) (i32.const 56) (i32.const 0))").module()
    }),
    ("long-sha256", || {
        forever("(call $sha256 (i32.const 0) (i32.const 65536) (i32.const 0))").module()
    }),
    ("ed25519", || checking("ed25519_verify", ED25519)),
    ("p256", || checking("p256_verify", P256)),
    ("narrow-hashes", || hashing(1)),
    ("wide-hashes", || hashing(12)),
    ("proofs", || verifying(1, Fr::from(2).pow([253]))),
    ("proofs-with-full-inputs", || verifying(150, Fr::from(2).pow([253]) - Fr::ONE)),
    ("proofs-with-many-inputs", || verifying(1_016, Fr::ONE)),
];

fn once(work: &str) -> Source {
    Source::new(&[(2, work), (3, "")])
}

fn forever(work: &str) -> Source {
    once(&format!("(loop $forever {work} (br $forever))"))
}

/// Repeats `body` for each `$i` below `count`.
fn times(count: u32, body: &str) -> String {
    format!(
        "(loop $times {body} (br_if $times (i32.lt_u (local.tee $i (i32.add (local.get $i) \
         (i32.const 1))) (i32.const {count}))))"
    )
}

fn noise(count: usize) -> impl Iterator<Item = usize> {
    let next = |x: &u64| Some(x.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1));
    std::iter::successors(Some(1), next).map(|x| usize::from(x.to_be_bytes()[0])).take(count)
}

/// Calls for ever a function that has `code` between `local.get 0` and its end, and returns an
/// `i32`. `more` follows that function.
fn with_code(more: &str, code: &[u8]) -> Vec<u8> {
    let more = format!(
        "(func $f (param i32) (result i32) (local i32) local.get 0) (global (mut i32) (i32.const \
         0)) {more}"
    );
    let mut sections =
        Sections::of(&Source { more, ..forever("(drop (call $f (i32.const 7)))") }.module());
    sections.change_bodies(|index, body| {
        let (start, end) = body.split_at(body.len() - 1);
        if index == 0 { [start, code, end].concat() } else { body.to_vec() }
    });
    sections.module()
}

/// The same with as many of these pieces as fit, in a random order. Each takes an `i32` and leaves
/// one.
fn long(pieces: &[&str]) -> Vec<u8> {
    let pieces: Vec<Vec<u8>> = pieces.iter().map(|piece| instructions(piece)).collect();
    let mut code = Vec::new();
    for piece in noise(LONG).map(|x| &pieces[x % pieces.len()]) {
        if code.len() < LONG {
            code.extend_from_slice(piece);
        }
    }
    with_code("", &code)
}

fn elements() -> String {
    format!("(table funcref (elem{}))", " 0".repeat(10_000))
}

/// A tuple of `count` times this type.
fn wide(of: &str, count: usize) -> String {
    format!(r#"{{"tuple":[{}]}}"#, vec![of; count].join(","))
}

/// A module whose one field has this type.
#[must_use]
pub fn described(of: &str) -> Vec<u8> {
    let methods = r#"[[2,"","mutator","",[],"unit"]]"#;
    let text = format!(
        r#"{{"abi":1,"name":"","text":"","state":[["a","value",null,{of}]],"methods":{methods}}}"#
    );
    let mut sections = Sections::of(&once("").module());
    *sections.get(CUSTOM) = [sized(b"smt.object"), text.into_bytes()].concat();
    sections.module()
}

/// Does `work` on a state with 1,200 long keys.
fn filled(work: &str) -> Vec<u8> {
    Source::new(&[(1, &times(1_200, &[KEY, WRITE].concat())), (2, work)]).module()
}

/// Does `first`, and then keeps calling a method of the object whose address is at `object`, with
/// the `length` bytes at 64.
fn invoking(first: &str, object: u32, method: u32, length: u32) -> Vec<u8> {
    let invoke = format!(
        "(drop (call $invoke (i32.const {object}) (i32.const {method}) (i32.const 64) (i32.const \
         {length})))"
    );
    once(&["(call $arguments (i32.const 0))", first, &while_fuel(500_000, &invoke)].concat())
        .module()
}

/// Keeps creating objects of its own program.
fn creating(has_init: bool) -> Vec<u8> {
    let create = "(call $registry (i32.const 0)) (call $program (i32.const 67))
        (drop (call $invoke (i32.const 0) (i32.const 3) (i32.const 64) (i32.const 35)))";
    let mut source =
        Source { more: data(64, &[0x81, 0x58, 32]), ..once(&while_fuel(500_000, create)) };
    source.methods.extend(has_init.then(|| (INIT, String::new())));
    source.module()
}

/// Keeps verifying a valid signature with this host function.
fn checking(function: &str, signed: [&str; 3]) -> Vec<u8> {
    let (mut arguments, mut more) = (String::new(), String::new());
    for (text, at) in signed.into_iter().zip([0, 128, 256]) {
        let bytes = hex::decode(text).expect("the vector is hexadecimal");
        arguments += &format!("(i32.const {at}) (i32.const {})", bytes.len());
        more += &data(at, &bytes);
    }
    let verify = format!("(if (i32.eqz (call ${function} {arguments})) (then unreachable))");
    Source { more, ..once(&while_fuel(200_000, &verify)) }.module()
}

fn hashing(inputs: u32) -> Vec<u8> {
    forever(&format!("(call $poseidon (i32.const 0) (i32.const {inputs}) (i32.const 0))")).module()
}

/// Keeps verifying a valid proof that has `count` times this public input. Replicas remember the
/// last key, so it changes each time.
fn verifying(count: u16, input: Fr) -> Vec<u8> {
    let g1 = |logarithm: Fr| g1_bytes(&(G1Affine::generator() * logarithm).into_affine());
    let g2 = |logarithm: Fr| g2_bytes(&(G2Affine::generator() * logarithm).into_affine());
    let (one, two) = (Fr::ONE, Fr::from(2));
    let key = [g1(one), g2(one), g2(one), g2(two), g1(one).repeat(usize::from(count) + 1)].concat();
    // In logarithms, A·B = alpha·beta + (1 + the inputs)·gamma + C·delta.
    let proof = [g1(one + (one + input * Fr::from(count)) + two), g2(one), g1(one)].concat();
    let inputs = input.into_bigint().to_bytes_be().repeat(count.into());
    let arguments = [0, key.len(), key.len(), proof.len(), key.len() + proof.len(), count.into()];
    let arguments = arguments.map(|number| format!("(i32.const {number})")).concat();
    // Sixteen pairs of alpha and beta with the same product. Calls use the two halves in turn.
    let heads: Vec<u8> =
        (1..=16u8).map(Fr::from).flat_map(|alpha| [g1(alpha), g2(one / alpha)].concat()).collect();
    let (heads_at, head_bytes) = (key.len() + proof.len() + inputs.len(), heads.len() / 16);
    let turn = "(i32.add (local.get $i) (i32.shl (i32.wrap_i64 (call $ordinal)) (i32.const 3)))";
    let head = format!("(i32.mul (i32.and {turn} (i32.const 15)) (i32.const {head_bytes}))");
    let verify = format!(
        "(memory.copy (i32.const 0) (i32.add (i32.const {heads_at}) {head}) (i32.const \
         {head_bytes}))
        (if (i32.eqz (call $groth16_verify {arguments})) (then unreachable))"
    );
    let more = data(0, &[key, proof, inputs, heads].concat());
    Source { pages: 2, more, ..once(&while_fuel(4_000_000, &verify)) }.module()
}

/// Follows a chain of pointers through all cache lines of so many pages, a power of two.
fn pointer_chase(pages: u32) -> Vec<u8> {
    let lines = pages << 10;
    let link = format!(
        "(i32.store (i32.shl (local.get $i) (i32.const 6)) (i32.shl (i32.and
            (i32.add (i32.mul (local.get $i) (i32.const 1664525)) (i32.const 1013904223)) \
         (i32.const {})) (i32.const 6)))",
        lines.saturating_sub(1)
    );
    let chase = format!(
        "(local.set $i (i32.const 0)) (loop $l local.get $i {} local.set $i br $l)",
        "i32.load ".repeat(200)
    );
    Source { pages, ..once(&[times(lines, &link), chase].concat()) }.module()
}
