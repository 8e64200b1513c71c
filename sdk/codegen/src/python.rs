//! Clients in Python. They stand on `sdk/python`.

use crate::clean::{Event, Names, Program, Rules, each, snake};
use smt_ledger::objects::{Method, MethodKind, Plain, Type};

pub(super) const RULES: Rules = Rules {
    spell: snake,
    types: "Address Answer False List Literal None SharedObject True Tuple",
    cases: "",
    // Every class has `mro`, which a dataclass would take for the field's default.
    members: "and as assert async await bool break bytes class continue def del elif else except finally float for from global if \
        import in int is lambda mro nonlocal not or pass raise return self smt_client str try while with yield",
    methods: "ask change events operations proof_of",
    parameters: "t timeout",
    tuples: 0..=usize::MAX,
};

/// With `List` and `Tuple`, a method can have the name `list`. The library's other names are qualified, so a record can be an `Event`.
const IMPORTS: &str = "from __future__ import annotations

from dataclasses import dataclass
from typing import List, Literal, Tuple

import smt_client
from smt_client import Address, Answer, SharedObject, t
";

/// The words in which the blocking class and the one for asyncio differ.
struct Manner {
    base: &'static str,
    answer: &'static str,
    stream: &'static str,
    def: &'static str,
    wait: &'static str,
}

const BLOCKING: Manner =
    Manner { base: "SharedObject", answer: "Answer", stream: "smt_client.Stream", def: "def", wait: "" };

const ASYNCIO: Manner = Manner {
    base: "smt_client.AsyncSharedObject",
    answer: "smt_client.AsyncAnswer",
    stream: "smt_client.AsyncStream",
    def: "async def",
    wait: "await ",
};

/// The code is the same for the package and for a copy: Python finds either as `smt_client`.
pub(super) fn write(Program { name, text, types, methods, events, .. }: &Program) -> String {
    let class = |name: &str, manner: &Manner| {
        let members = each(methods, "", |of| method(of, manner)) + &each(events, "", |of| event(of, manner));
        format!("\n\nclass {name}({}):\n{}", manner.base, block(comment(text, "    ") + &members))
    };
    let twin = Names::new(&each(types, " ", shown)).free(format!("Async{name}"));
    format!("{IMPORTS}{}{}{}", each(types, "", declare), class(name, &BLOCKING), class(&twin, &ASYNCIO))
}

fn method(Method { id, name, kind, text, arguments, returns }: &Method, manner: &Manner) -> String {
    let Manner { answer, def, wait, .. } = manner;
    let parameters = each(arguments, "", |argument| format!(", {}: {}", argument.name, shown(&argument.of)));
    let call = format!(
        "{id}, t.tuple({}), [{}], {}",
        each(arguments, ", ", |argument| form(&argument.of)),
        each(arguments, ", ", |argument| argument.name.clone()),
        form(returns),
    );
    let (returns, text) = (shown(returns), comment(text, "        "));
    if *kind == MethodKind::Getter {
        format!("\n    def {name}(self{parameters}) -> {answer}[{returns}]:\n{text}        return self.ask({call})\n")
    } else {
        let head = format!("{def} {name}(self{parameters}, *, timeout: float | None = None) -> {returns}");
        format!("\n    {head}:\n{text}        return {wait}self.change({call}, timeout=timeout)\n")
    }
}

fn event(Event { name, method, text, of }: &Event, Manner { stream, .. }: &Manner) -> String {
    let parameters = "self, start: int | None = None, failed: smt_client.Failed | None = None";
    let head = format!("def {method}({parameters}) -> {stream}[smt_client.Event[{}]]", shown(of));
    let text = comment(text, "        ");
    format!("\n    {head}:\n{text}        return self.events(\"{name}\", {}, start, failed)\n", form(of))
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
