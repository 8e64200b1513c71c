//! Builds modules from WebAssembly text, so that a test can write what no compiler would.

use serde_json::{Value, json};

/// The host functions with their types. A module imports those that it calls.
const IMPORTS: &[(&str, &str)] = &[
    ("context", "(param i32)"),
    ("caller", "(param i32)"),
    ("owner", "(param i32)"),
    ("object", "(param i32)"),
    ("seed", "(param i32)"),
    ("program", "(param i32)"),
    ("registry", "(param i32)"),
    ("time", "(result i64)"),
    ("ordinal", "(result i64)"),
    ("arguments", "(param i32)"),
    ("answer", "(param i32 i32)"),
    ("panicked", "(param i32 i32)"),
    ("log", "(param i32 i32)"),
    ("read", "(param i32 i32 i32 i32) (result i32)"),
    ("next", "(param i32 i32 i32 i32 i32) (result i32)"),
    ("previous", "(param i32 i32 i32 i32 i32) (result i32)"),
    ("write", "(param i32 i32 i32 i32)"),
    ("remove", "(param i32 i32)"),
    ("emit", "(param i32 i32 i32 i32)"),
    ("fuel", "(result i64)"),
    ("balance", "(result i64)"),
    ("fee", "(result i64)"),
    ("pay", "(param i32 i64 i32 i32)"),
    ("send", "(param i32 i32 i32 i32)"),
    ("declare_gas", "(param i64)"),
    ("gas", "(result i64)"),
    ("storage_left", "(result i64)"),
    ("sponsor", "(param i32 i32)"),
    ("then", "(param i32 i32 i32 i64)"),
    ("amount", "(result i64)"),
    ("invoke", "(param i32 i32 i32 i32) (result i32)"),
    ("schedule", "(param i64 i64 i32 i32 i32) (result i64)"),
    ("destroy", ""),
    ("cancel", "(param i64)"),
    ("sha256", "(param i32 i32 i32)"),
    ("ed25519_verify", "(param i32 i32 i32 i32 i32 i32) (result i32)"),
    ("p256_verify", "(param i32 i32 i32 i32 i32 i32) (result i32)"),
    ("poseidon", "(param i32 i32 i32)"),
    ("groth16_verify", "(param i32 i32 i32 i32 i32 i32) (result i32)"),
];

/// The id of `init`.
pub(crate) const INIT: u32 = 0xFFFF_FF00;

/// The source of a module. Method bodies have the locals `$i` (i32) and `$x` (i64), and call host
/// functions by name: `(call $fuel)`.
#[derive(Clone, Debug)]
pub struct Source {
    /// The body of each method, by id.
    pub methods: Vec<(u32, String)>,
    /// Pages of memory that it starts with.
    pub pages: u32,
    /// More functions, data and so on.
    pub more: String,
    /// The name in its description. Modules that differ only in this are different programs.
    pub name: String,
    /// The names of its state's fields, all of them maps.
    pub fields: Vec<String>,
    /// The method that takes payments.
    pub receiver: Option<u32>,
    /// The method that takes replies.
    pub reply: Option<u32>,
}

impl Source {
    /// A module with these mutators and one page of memory.
    #[must_use]
    pub fn new(methods: &[(u32, &str)]) -> Source {
        let methods = methods.iter().map(|(id, body)| (*id, (*body).to_owned())).collect();
        Source {
            methods,
            pages: 1,
            more: String::new(),
            name: "Attack".into(),
            fields: Vec::new(),
            receiver: None,
            reply: None,
        }
    }

    /// The module, with its description.
    ///
    /// # Panics
    /// If the text is not WebAssembly.
    #[must_use]
    pub fn module(&self) -> Vec<u8> {
        let Source { methods, pages, more, name, fields, receiver, reply } = self;
        let branch = |(id, body): &(u32, String)| {
            format!("(if (i32.eq (local.get 0) (i32.const {id})) (then {body}))")
        };
        let bodies: String = methods.iter().map(branch).collect();
        let is_called = |function: &str| {
            [&bodies, more].iter().any(|text| text.contains(&format!("call ${function}")))
        };
        let import = |(function, ty): &(&str, &str)| {
            format!(r#"(import "smt" "{function}" (func ${function} {ty}))"#)
        };
        let imports: String =
            IMPORTS.iter().filter(|(function, _)| is_called(function)).map(import).collect();
        let kind = |id: u32| match id {
            INIT => "init",
            _ if Some(id) == *receiver => "receiver",
            _ if Some(id) == *reply => "reply",
            _ => "mutator",
        };
        let offered: Vec<Value> = methods
            .iter()
            .map(|(id, _)| json!([id, format!("m{id}"), kind(*id), "", [], "unit"]))
            .collect();
        let state: Vec<Value> =
            fields.iter().map(|field| json!([field, "table", null, "u8"])).collect();
        let description =
            json!({"abi": 1, "name": name, "text": "", "state": state, "methods": offered});
        let description = escaped(description.to_string().as_bytes());
        let text = format!(
            r#"(module {imports} (memory (export "memory") {pages}) {more} (@custom "smt.object" {description})
                (func (export "call") (param i32 i32) (result i32) (local $i i32) (local $x i64) {bodies} (i32.const 0)))"#
        );
        wat::parse_str(text).expect("the text is a module")
    }
}

/// Repeats `body` while more than `least` fuel is left. `$i` counts the rounds.
#[must_use]
pub fn while_fuel(least: u64, body: &str) -> String {
    format!(
        "(loop $again {body} (local.set $i (i32.add (local.get $i) (i32.const 1)))
            (br_if $again (i64.gt_u (call $fuel) (i64.const {least}))))"
    )
}

/// A segment that puts `bytes` into the memory at `at`.
#[must_use]
pub fn data(at: u32, bytes: &[u8]) -> String {
    format!("(data (i32.const {at}) {})", escaped(bytes))
}

fn escaped(bytes: &[u8]) -> String {
    format!("\"{}\"", bytes.iter().map(|byte| format!("\\{byte:02x}")).collect::<String>())
}
