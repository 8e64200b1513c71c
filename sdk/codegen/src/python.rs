//! Clients in Python. They stand on `sdk/python`.

use crate::clean::{Program, Rules, each, snake};
use smt_ledger::objects::{Method, MethodKind, Plain, Type};

pub(super) const RULES: Rules = Rules {
    spell: snake,
    types: "Address Answer False List Literal None SharedObject True Tuple",
    cases: "",
    // Every class has `mro`, which a dataclass would take for the field's default.
    members: "and as assert async await bool break bytes class continue def del elif else except finally float for from global if \
        import in int is lambda mro nonlocal not or pass raise return self str try while with yield",
    methods: "ask change operations",
    parameters: "t",
    tuples: 0..=usize::MAX,
};

/// With `List` and `Tuple`, a method can have the name `list`.
const IMPORTS: &str = "from __future__ import annotations

from dataclasses import dataclass
from typing import List, Literal, Tuple

from smt_client import Address, Answer, SharedObject, t
";

pub(super) fn write(Program { name, text, types, methods, .. }: &Program) -> String {
    let body = block(comment(text, "    ") + &each(methods, "", method));
    format!("{IMPORTS}{}\n\nclass {name}(SharedObject):\n{body}", each(types, "", declare))
}

fn method(Method { id, name, kind, text, arguments, returns }: &Method) -> String {
    let answer = shown(returns);
    let (answer, verb) =
        if *kind == MethodKind::Getter { (format!("Answer[{answer}]"), "ask") } else { (answer, "change") };
    format!(
        "\n    def {name}(self{}) -> {answer}:\n{}        return self.{verb}({id}, t.tuple({}), [{}], {})\n",
        each(arguments, "", |argument| format!(", {}: {}", argument.name, shown(&argument.of))),
        comment(text, "        "),
        each(arguments, ", ", |argument| form(&argument.of)),
        each(arguments, ", ", |argument| argument.name.clone()),
        form(returns),
    )
}

fn declare(of: &Type) -> String {
    match of {
        Type::Record { record, fields } => {
            let fields = each(fields, "", |field| format!("    {}: {}\n", field.name, shown(&field.of)));
            format!("\n\n@dataclass\nclass {record}:\n{}", block(fields))
        }
        Type::Choice { choice, cases } => format!("\n\n{choice} = Literal[{}]\n", subscript(quoted(cases))),
        _ => String::new(),
    }
}

fn shown(of: &Type) -> String {
    match of {
        Type::Plain(Plain::Unit) => "None".into(),
        Type::Plain(word @ (Plain::Bool | Plain::Bytes)) => word.to_string(),
        Type::Plain(Plain::F64) => "float".into(),
        Type::Plain(Plain::String) => "str".into(),
        Type::Plain(Plain::Address) => "Address".into(),
        Type::Plain(_) => "int".into(),
        Type::Option { option } => format!("{} | None", shown(option)),
        Type::List { list } => format!("List[{}]", shown(list)),
        Type::Tuple { tuple } => format!("Tuple[{}]", subscript(each(tuple, ", ", shown))),
        Type::Record { record: name, .. } | Type::Choice { choice: name, .. } => name.clone(),
    }
}

/// What turns the type's values into bytes and back.
fn form(of: &Type) -> String {
    match of {
        Type::Plain(word) => format!("t.{word}"),
        Type::Option { option } => format!("t.option({})", form(option)),
        Type::List { list } => format!("t.list({})", form(list)),
        Type::Tuple { tuple } => format!("t.tuple({})", each(tuple, ", ", form)),
        Type::Record { record, fields } => {
            format!("t.record({record}{})", each(fields, "", |field| format!(", {}", form(&field.of))))
        }
        Type::Choice { cases, .. } => format!("t.choice({})", quoted(cases)),
    }
}

fn quoted(cases: &[String]) -> String {
    each(cases, ", ", |case| format!("\"{case}\""))
}

fn block(lines: String) -> String {
    if lines.is_empty() { "    pass\n".into() } else { lines }
}

fn subscript(items: String) -> String {
    if items.is_empty() { "()".into() } else { items }
}

/// doctest runs a text that begins with `>>>`.
fn comment(text: &str, indent: &str) -> String {
    let text = text.trim_start_matches(['>', ' ']).replace('\\', "\\\\").replace('"', "\\\"");
    if text.is_empty() { text } else { format!("{indent}\"\"\"{text}\"\"\"\n") }
}
