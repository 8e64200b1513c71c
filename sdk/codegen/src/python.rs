//! Generates Python clients, which build on the library in `sdk/python`.
//!
//! A *form* is the library's codec for a type, such as `t.list(t.u32)`. It converts values to bytes
//! and back.

use crate::clean::{Event, Names, Program, Rules, are_words, each, is_page_range, snake};
use smt_ledger::objects::{Case, Method, MethodKind, Named, Plain, Type};

pub(super) const RULES: Rules = Rules {
    spell: snake,
    types: "Address Answer Dict False List Literal None Set SharedObject True Tuple",
    cases: "",
    // `mro` is reserved because every class has that attribute, and a dataclass would mistake it
    // for the field's default.
    members: "and as assert async await bool break bytes class continue def del elif else except \
              finally float for from global if import in int is lambda mro nonlocal not or pass \
              raise return self smt_client str try while with yield",
    methods: "ask change change_paying events object_address operations proof_of simulate \
              simulate_change",
    parameters: "t timeout",
    tuples: 0..=usize::MAX,
    takes_any_key: false,
};

/// The imports of a generated client. It uses `List` and `Tuple` instead of the built-ins, so that
/// a method can be called `list`. It qualifies the library's other names, so that a record can be
/// called `Event`.
const IMPORTS: &str = "from __future__ import annotations

from dataclasses import dataclass
from typing import Dict, List, Literal, Set, Tuple

import smt_client
from smt_client import Address, Answer, SharedObject, t
";

/// The code fragments for a payable method: the library function to call, the extra keyword
/// parameters, and the arguments that pass them on.
const PAYING: (&str, &str, &str) = (
    "change_paying",
    "pay: int = 0, idempotency_key: str | None = None, idempotency_period: float | None = None, ",
    "pay=pay, idempotency_key=idempotency_key, idempotency_period=idempotency_period, ",
);

/// The code fragments in which the blocking class differs from the asyncio class.
struct Manner {
    base: &'static str,
    answer: &'static str,
    /// The prefix of the names of the library's other classes.
    library: &'static str,
    def: &'static str,
    wait: &'static str,
}

const BLOCKING: Manner =
    Manner { base: "SharedObject", answer: "Answer", library: "smt_client.", def: "def", wait: "" };

const ASYNCIO: Manner = Manner {
    base: "smt_client.AsyncSharedObject",
    answer: "smt_client.AsyncAnswer",
    library: "smt_client.Async",
    def: "async def",
    wait: "await ",
};

/// Generates the client's source. It is the same for the package and for a copy of the library,
/// because Python imports either as `smt_client`.
pub(super) fn write(
    Program { name, text, types, methods, events, create, presence, .. }: &Program,
) -> String {
    let class = |name: &str, manner: &Manner| {
        // The constructor and the presence property must come first in the class. One of the
        // program's methods could be called `classmethod` or `property`, and would shadow that
        // decorator for everything after it.
        let first = constructor(name, create, manner)
            + &each(presence, "", |of| presence_field(of, manner));
        let members = first
            + &each(methods, "", |of| method(of, manner))
            + &each(events, "", |of| event(of, manner));
        format!("\n\nclass {name}({}):\n{}", manner.base, block(comment(text, "    ") + &members))
    };
    let mut names = Names::new(&format!("{} {name} {}", RULES.types, each(types, " ", shown)));
    let twin = names.free(format!("Async{name}"));
    let types: String = types.iter().map(|of| declare(of, &mut names)).collect();
    format!("{IMPORTS}{types}{}{}", class(name, &BLOCKING), class(&twin, &ASYNCIO))
}

fn method(
    Method { id, name, kind, text, arguments, returns, payable }: &Method,
    manner: &Manner,
) -> String {
    let Manner { answer, def, wait, .. } = manner;
    let (parameters, call) =
        (parameters(arguments), format!("{id}, {}, {}", values(arguments), form(returns)));
    let (returns, text) = (shown(returns), comment(text, "        "));
    if *kind == MethodKind::Getter {
        format!(
            "\n    def {name}(self{parameters}) -> {answer}[{returns}]:\n{text}        return \
             self.ask({call})\n"
        )
    } else {
        let (verb, options, passed) = if *payable { PAYING } else { ("change", "", "") };
        let head = format!(
            "{def} {name}(self{parameters}, *, {options}timeout: float | None = None) -> {returns}"
        );
        format!(
            "\n    {head}:\n{text}        return {wait}self.{verb}({call}, \
             {passed}timeout=timeout)\n"
        )
    }
}

fn constructor(
    class: &str,
    (name, arguments): &(String, Vec<Named>),
    Manner { library, def, wait, .. }: &Manner,
) -> String {
    format!(
        r#"
    @classmethod
    {def} {name}(cls, connection: {library}Connection, program: str, signer: smt_client.Signer{}, *, near: Address | None = None, timeout: float | None = None) -> {class}:
        """Creates an object of a published program, owned by the signer."""
        return cls(connection, {wait}connection.create_with(program, signer, {}, near=near, timeout=timeout), signer)
"#,
        parameters(arguments),
        values(arguments),
    )
}

fn parameters(arguments: &[Named]) -> String {
    each(arguments, "", |Named { name, of }| format!(", {name}: {}", shown(of)))
}

/// Returns two Python expressions: the codec for the tuple of arguments, and the list of their
/// values.
fn values(arguments: &[Named]) -> String {
    let forms = each(arguments, ", ", |argument| form(&argument.of));
    format!("t.tuple({forms}), [{}]", each(arguments, ", ", |argument| argument.name.clone()))
}

fn presence_field(Named { name, of }: &Named, Manner { library, .. }: &Manner) -> String {
    let head = format!("def {name}(self) -> {library}Presence[{}]", shown(of));
    format!("\n    @property\n    {head}:\n        return {library}Presence(self, {})\n", form(of))
}

fn event(Event { name, method, text, of }: &Event, Manner { library, .. }: &Manner) -> String {
    let parameters = "self, start: int | None = None, failed: smt_client.Failed | None = None";
    let head =
        format!("def {method}({parameters}) -> {library}Stream[smt_client.Event[{}]]", shown(of));
    let text = comment(text, "        ");
    format!(
        "\n    {head}:\n{text}        return self.events(\"{name}\", {}, start, failed)\n",
        form(of)
    )
}

fn declare(of: &Type, names: &mut Names) -> String {
    match of {
        Type::Record { record, fields } if is_page_range(fields) => {
            format!("\n\n{record} = smt_client.PageRange\n")
        }
        Type::Record { record, fields } => dataclass(record, fields),
        Type::Choice { choice, cases } if are_words(cases) => {
            format!(
                "\n\n{choice} = Literal[{}\"unknown\"]\n",
                each(cases, "", |case| format!("\"{}\", ", case.name))
            )
        }
        Type::Choice { choice, cases } => variants(choice, cases, names),
        _ => String::new(),
    }
}

fn dataclass(name: &str, fields: &[Named]) -> String {
    let fields = each(fields, "", |field| format!("    {}: {}\n", field.name, shown(&field.of)));
    format!("\n\n@dataclass\nclass {name}:\n{}", block(fields))
}

/// Declares an enum whose variants have fields. This generates a class for each variant, the union
/// of these classes, and the union's codec. The codec's name begins with `_`, so it cannot collide
/// with any other name.
fn variants(choice: &str, cases: &[Case], names: &mut Names) -> String {
    let class = |case: &Case| (names.free(format!("{choice}{}", case.name)), attributes(case));
    let classes: Vec<_> = cases.iter().map(class).collect();
    let unknown = names.free(format!("{choice}Unknown"));
    format!(
        "{}{}\n\n{choice} = {} | {unknown}\n_{choice}: t.Form[{choice}] = t.variants({}, \
         unknown={unknown})\n",
        each(&classes, "", |(class, fields)| dataclass(class, fields)),
        dataclass(&unknown, &[]),
        each(&classes, " | ", |(class, _)| class.clone()),
        each(&classes, ", ", |(class, fields)| format!(
            "({class}, [{}])",
            each(fields, ", ", |field| form(&field.of))
        )),
    )
}

/// Returns the attributes of a variant's class. Unnamed fields are called `value`, `value1`,
/// `value2` and so on.
fn attributes(case: &Case) -> Vec<Named> {
    let named = |Named { name, of }: &Named| Named {
        name: format!("value{}", name.trim_start_matches('0')),
        of: of.clone(),
    };
    if case.is_tuple() { case.fields.iter().map(named).collect() } else { case.fields.clone() }
}

fn shown(of: &Type) -> String {
    match of {
        Type::Plain(Plain::Unit) => "None".into(),
        Type::Plain(Plain::Bool) => "bool".into(),
        Type::Plain(Plain::Bytes) | Type::Bytes { .. } => "bytes".into(),
        Type::Plain(Plain::F32 | Plain::F64) => "float".into(),
        Type::Plain(Plain::String | Plain::Char) => "str".into(),
        Type::Plain(Plain::Address) => "Address".into(),
        Type::Plain(_) => "int".into(),
        Type::Option { option } => format!("{} | None", shown(option)),
        Type::List { list: of } | Type::Array { array: of, .. } => format!("List[{}]", shown(of)),
        Type::Set { set } => format!("Set[{}]", shown(set)),
        Type::Map { key, map } => format!("Dict[{}, {}]", shown(key), shown(map)),
        Type::Tuple { tuple } => format!("Tuple[{}]", subscript(each(tuple, ", ", shown))),
        Type::Record { record: name, .. } | Type::Choice { choice: name, .. } => name.clone(),
    }
}

/// Returns the expression for the type's codec, which converts its values to bytes and back.
fn form(of: &Type) -> String {
    match of {
        Type::Plain(word) => format!("t.{word}"),
        Type::Option { option } => format!("t.option({})", form(option)),
        Type::List { list } => format!("t.list({})", form(list)),
        Type::Bytes { bytes } => format!("t.byte_array({bytes})"),
        Type::Array { array, len } => format!("t.list({}, {len})", form(array)),
        Type::Set { set } => format!("t.set({})", form(set)),
        Type::Map { key, map } => format!("t.map({}, {})", form(key), form(map)),
        Type::Tuple { tuple } => format!("t.tuple({})", each(tuple, ", ", form)),
        Type::Record { record, fields } => {
            format!(
                "t.record({record}{})",
                each(fields, "", |field| format!(", {}", form(&field.of)))
            )
        }
        Type::Choice { cases, .. } if are_words(cases) => {
            format!("t.choice({})", each(cases, ", ", |case| format!("\"{}\"", case.name)))
        }
        Type::Choice { choice, .. } => format!("_{choice}"),
    }
}

fn block(lines: String) -> String {
    if lines.is_empty() { "    pass\n".into() } else { lines }
}

fn subscript(items: String) -> String {
    if items.is_empty() { "()".into() } else { items }
}

/// Formats `text` as a docstring. A leading `>>>` is removed, because doctest would run the text as
/// code.
fn comment(text: &str, indent: &str) -> String {
    let text = text.trim_start_matches(['>', ' ']).replace('\\', "\\\\").replace('"', "\\\"");
    if text.is_empty() { text } else { format!("{indent}\"\"\"{text}\"\"\"\n") }
}
