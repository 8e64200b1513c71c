//! Clients in Rust. They stand on `sdk/rust`.

use crate::clean::{Program, Rules, each, snake};
use smt_ledger::objects::{Method, MethodKind, Named, Plain, Type};

pub(super) const RULES: Rules = Rules {
    spell: snake,
    types: "Option Self String Vec",
    cases: "Self",
    members: "abstract as async await become box break const continue crate do dyn else enum extern false final fn for gen if impl in \
        let loop macro match mod move mut override priv pub ref return self static struct super trait true try type typeof unsafe \
        unsized use virtual where while yield",
    // A method of the program would hide these.
    methods: "ask change clone deref into new operations to_owned",
    parameters: "",
    tuples: 1..=6,
};

pub(super) fn write(Program { name, text, types, methods, .. }: &Program) -> String {
    let (types, text, methods) = (each(types, "", declare), comment(text, ""), each(methods, "", method));
    format!(
        "#![allow(dead_code, missing_docs, nonstandard_style, clippy::all, reason = \"the program chooses names and methods\")]
{types}
{text}#[derive(Clone)]
pub struct {name} {{
    object: smt_client::SharedObject,
}}

impl std::ops::Deref for {name} {{
    type Target = smt_client::SharedObject;

    fn deref(&self) -> &Self::Target {{
        &self.object
    }}
}}

impl {name} {{
    /// Without a key it can only read.
    pub fn new(connection: &smt_client::Connection, address: smt_client::Address, key: Option<&smt_client::Key>) -> Self {{
        Self {{ object: smt_client::SharedObject::new(connection, address, key) }}
    }}
{methods}}}
"
    )
}

fn method(Method { id, name, kind, text, arguments, returns }: &Method) -> String {
    let (answer, verb) = if *kind == MethodKind::Getter { ("Answer", "ask") } else { ("Result", "change") };
    let pass = |Named { name, of }: &Named| match of {
        Type::Plain(Plain::String) => (format!(", {name}: &str"), format!("&{name}.to_owned()")),
        _ => (format!(", {name}: {}", shown(of)), format!("&{name}")),
    };
    let (parameters, values): (String, Vec<_>) = arguments.iter().map(pass).unzip();
    format!(
        "\n{}    pub fn {name}(&self{parameters}) -> smt_client::{answer}<{}> {{\n        self.object.{verb}({id}, &[{}])\n    }}\n",
        comment(text, "    "),
        shown(returns),
        values.join(", "),
    )
}

fn declare(of: &Type) -> String {
    let (word, lines) = match of {
        Type::Record { fields, .. } => {
            ("struct", each(fields, "", |field| format!("        pub {}: {},\n", field.name, shown(&field.of))))
        }
        Type::Choice { cases, .. } => {
            ("enum", each(cases.iter().enumerate(), "", |(place, case)| format!("        {case} = {place},\n")))
        }
        _ => return String::new(),
    };
    format!("\nsmt_client::data! {{\n    pub {word} {of} {{\n{lines}    }}\n}}\n")
}

fn shown(of: &Type) -> String {
    match of {
        Type::Plain(Plain::Unit) => "()".into(),
        Type::Plain(Plain::String) => "String".into(),
        Type::Plain(Plain::Bytes) => "smt_client::Bytes".into(),
        Type::Plain(Plain::Address) => "smt_client::Address".into(),
        Type::Plain(word) => word.to_string(),
        Type::Option { option } => format!("Option<{}>", shown(option)),
        Type::List { list } => format!("Vec<{}>", shown(list)),
        Type::Tuple { tuple } => format!("({}{})", each(tuple, ", ", shown), if tuple.len() == 1 { "," } else { "" }),
        Type::Record { record: name, .. } | Type::Choice { choice: name, .. } => name.clone(),
    }
}

/// One line with single spaces cannot hold code that `cargo test` would run. rustdoc would pass HTML on.
fn comment(text: &str, indent: &str) -> String {
    if text.is_empty() { String::new() } else { format!("{indent}/// {}\n", text.replace('<', "&lt;")) }
}
