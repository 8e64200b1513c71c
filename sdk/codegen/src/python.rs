//! Generates the Python client of a program, which builds on the library in `sdk/python`.
//!
//! The generated code passes the library a codec for each type, such as `t.list(t.u32)`, which
//! converts values to bytes and back. The library calls a codec a `Form`.

use crate::clean::{Event, Names, Program, Rules, is_fieldless, is_page_range, map_join, snake};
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
    parameters: "id t timeout wait_for_messages",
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
const PAYING: (&str, &str, &str) = ("change_paying", "pay: int = 0, ", "pay=pay, ");

/// The code fragments in which the blocking class differs from the asyncio class.
struct Flavour {
    /// The client's base class.
    base: &'static str,
    /// The class that getters return.
    answer: &'static str,
    /// The prefix of the names of the library's other classes.
    library: &'static str,
    /// The keywords that define a method that waits for the network.
    def: &'static str,
    /// The prefix of a call that waits for the network.
    wait: &'static str,
}

const BLOCKING: Flavour = Flavour {
    base: "SharedObject",
    answer: "Answer",
    library: "smt_client.",
    def: "def",
    wait: "",
};

const ASYNCIO: Flavour = Flavour {
    base: "smt_client.AsyncSharedObject",
    answer: "smt_client.AsyncAnswer",
    library: "smt_client.Async",
    def: "async def",
    wait: "await ",
};

/// Generates the client's source: the imports, the program's types, a blocking class and an asyncio
/// class. The source is the same for the package and for a copy of the library, because Python
/// imports either as `smt_client`.
pub(super) fn write(
    Program { name, text, types, methods, waiting, events, create, presence, .. }: &Program,
) -> String {
    let class = |name: &str, flavour: &Flavour| {
        // The constructor and the presence property must come first in the class. One of the
        // program's methods could be called `classmethod` or `property`, and would shadow that
        // decorator for everything after it.
        let first = constructor(name, create, flavour)
            + &map_join(presence, "", |of| presence_field(of, flavour));
        let members = first
            + &map_join(methods, "", |of| method(of, flavour, *waiting == Some(of.id)))
            + &map_join(events, "", |of| event(of, flavour));
        format!("\n\nclass {name}({}):\n{}", flavour.base, block(comment(text, "    ") + &members))
    };
    let mut names =
        Names::new(&format!("{} {name} {}", RULES.types, map_join(types, " ", type_name)));
    let async_name = names.reserve(format!("Async{name}"));
    let types: String = types.iter().map(|of| declare(of, &mut names)).collect();
    format!("{IMPORTS}{types}{}{}", class(name, &BLOCKING), class(&async_name, &ASYNCIO))
}

/// Generates the client's method for one getter or mutator.
fn method(
    Method { id, name, kind, text, arguments, returns, payable, caller_pays }: &Method,
    flavour: &Flavour,
    waits: bool,
) -> String {
    let Flavour { answer, def, wait, .. } = flavour;
    let (parameters, call) =
        (parameters(arguments), format!("{id}, {}, {}", values(arguments), codec(returns)));
    let (returns, text) = (type_name(returns), comment(text, "        "));
    if *kind == MethodKind::Getter {
        format!(
            "\n    def {name}(self{parameters}) -> {answer}[{returns}]:\n{text}        return \
             self.ask({call})\n"
        )
    } else {
        let (verb, options, passed) = if *payable { PAYING } else { ("change", "", "") };
        let (waits, own_gas) = (
            if waits { "True" } else { "False" },
            if *caller_pays { "own_gas=True, " } else { "" },
        );
        let head = format!(
            "{def} {name}(self{parameters}, *, {options}id: str | None = None, \
             wait_for_messages: bool = {waits}, timeout: float | None = None) -> {returns}"
        );
        format!(
            "\n    {head}:\n{text}        return {wait}self.{verb}({call}, \
             {passed}id=id, {own_gas}wait_for_messages=wait_for_messages, timeout=timeout)\n"
        )
    }
}

/// Generates the class method `name`, which creates a new object and returns a client for it.
/// `arguments` are those of the program's `init` method.
fn constructor(
    class: &str,
    (name, arguments): &(String, Vec<Named>),
    Flavour { library, def, wait, .. }: &Flavour,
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
    map_join(arguments, "", |Named { name, of }| format!(", {name}: {}", type_name(of)))
}

/// Returns two Python expressions: the codec for the tuple of arguments, and the list of their
/// values.
fn values(arguments: &[Named]) -> String {
    let codecs = map_join(arguments, ", ", |argument| codec(&argument.of));
    format!("t.tuple({codecs}), [{}]", map_join(arguments, ", ", |argument| argument.name.clone()))
}

fn presence_field(Named { name, of }: &Named, Flavour { library, .. }: &Flavour) -> String {
    let head = format!("def {name}(self) -> {library}Presence[{}]", type_name(of));
    format!("\n    @property\n    {head}:\n        return {library}Presence(self, {})\n", codec(of))
}

fn event(Event { name, method, text, of }: &Event, Flavour { library, .. }: &Flavour) -> String {
    let parameters = "self, start: int | None = None, failed: smt_client.Failed | None = None";
    let head = format!(
        "def {method}({parameters}) -> {library}Stream[smt_client.Event[{}]]",
        type_name(of)
    );
    let text = comment(text, "        ");
    format!(
        "\n    {head}:\n{text}        return self.events(\"{name}\", {}, start, failed)\n",
        codec(of)
    )
}

/// Generates the declaration of a record or a choice.
///
/// A record becomes a dataclass, except that the pagination type `PageRange` becomes an alias of
/// the library's class. A choice without fields becomes a `Literal` of its variants' names.
fn declare(of: &Type, names: &mut Names) -> String {
    match of {
        Type::Record { record, fields } if is_page_range(fields) => {
            format!("\n\n{record} = smt_client.PageRange\n")
        }
        Type::Record { record, fields } => dataclass(record, fields),
        Type::Choice { choice, cases } if is_fieldless(cases) => {
            format!(
                "\n\n{choice} = Literal[{}\"unknown\"]\n",
                map_join(cases, "", |case| format!("\"{}\", ", case.name))
            )
        }
        Type::Choice { choice, cases } => variants(choice, cases, names),
        _ => String::new(),
    }
}

fn dataclass(name: &str, fields: &[Named]) -> String {
    let fields =
        map_join(fields, "", |field| format!("    {}: {}\n", field.name, type_name(&field.of)));
    format!("\n\n@dataclass\nclass {name}:\n{}", block(fields))
}

/// Declares an enum whose variants have fields. This generates a class for each variant, the union
/// of these classes, and the union's codec. The codec's name begins with `_`, so it cannot collide
/// with any other name.
fn variants(choice: &str, cases: &[Case], names: &mut Names) -> String {
    let class = |case: &Case| (names.reserve(format!("{choice}{}", case.name)), attributes(case));
    let classes: Vec<_> = cases.iter().map(class).collect();
    let unknown = names.reserve(format!("{choice}Unknown"));
    format!(
        "{}{}\n\n{choice} = {} | {unknown}\n_{choice}: t.Form[{choice}] = t.variants({}, \
         unknown={unknown})\n",
        map_join(&classes, "", |(class, fields)| dataclass(class, fields)),
        dataclass(&unknown, &[]),
        map_join(&classes, " | ", |(class, _)| class.clone()),
        map_join(&classes, ", ", |(class, fields)| format!(
            "({class}, [{}])",
            map_join(fields, ", ", |field| codec(&field.of))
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

fn type_name(of: &Type) -> String {
    match of {
        Type::Plain(Plain::Unit) => "None".into(),
        Type::Plain(Plain::Bool) => "bool".into(),
        Type::Plain(Plain::Bytes) | Type::Bytes { .. } => "bytes".into(),
        Type::Plain(Plain::F32 | Plain::F64) => "float".into(),
        Type::Plain(Plain::String | Plain::Char) => "str".into(),
        Type::Plain(Plain::Address) => "Address".into(),
        Type::Plain(_) => "int".into(),
        Type::Option { option } => format!("{} | None", type_name(option)),
        Type::List { list: of } | Type::Array { array: of, .. } => {
            format!("List[{}]", type_name(of))
        }
        Type::Set { set } => format!("Set[{}]", type_name(set)),
        Type::Map { key, map } => format!("Dict[{}, {}]", type_name(key), type_name(map)),
        Type::Tuple { tuple } => format!("Tuple[{}]", subscript(map_join(tuple, ", ", type_name))),
        Type::Record { record: name, .. } | Type::Choice { choice: name, .. } => name.clone(),
    }
}

fn codec(of: &Type) -> String {
    match of {
        Type::Plain(word) => format!("t.{word}"),
        Type::Option { option } => format!("t.option({})", codec(option)),
        Type::List { list } => format!("t.list({})", codec(list)),
        Type::Bytes { bytes } => format!("t.byte_array({bytes})"),
        Type::Array { array, len } => format!("t.list({}, {len})", codec(array)),
        Type::Set { set } => format!("t.set({})", codec(set)),
        Type::Map { key, map } => format!("t.map({}, {})", codec(key), codec(map)),
        Type::Tuple { tuple } => format!("t.tuple({})", map_join(tuple, ", ", codec)),
        Type::Record { record, fields } => {
            format!(
                "t.record({record}{})",
                map_join(fields, "", |field| format!(", {}", codec(&field.of)))
            )
        }
        Type::Choice { cases, .. } if is_fieldless(cases) => {
            format!("t.choice({})", map_join(cases, ", ", |case| format!("\"{}\"", case.name)))
        }
        Type::Choice { choice, .. } => format!("_{choice}"),
    }
}

fn block(lines: String) -> String {
    if lines.is_empty() { "    pass\n".into() } else { lines }
}

/// Returns the text for the brackets of `Tuple[…]`. Python spells the empty tuple `Tuple[()]`.
fn subscript(items: String) -> String {
    if items.is_empty() { "()".into() } else { items }
}

/// Formats `text` as a docstring. A leading `>>>` is removed, because doctest would run the text as
/// code.
fn comment(text: &str, indent: &str) -> String {
    let text = text.trim_start_matches(['>', ' ']).replace('\\', "\\\\").replace('"', "\\\"");
    if text.is_empty() { text } else { format!("{indent}\"\"\"{text}\"\"\"\n") }
}
