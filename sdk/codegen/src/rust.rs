//! Generates Rust clients, which build on the library in `sdk/rust`.

use crate::clean::{
    Event, Names, Program, Rules, are_words, each, is_page_range, page_item, snake,
};
use smt_ledger::objects::{Case, Method, MethodKind, Named, Plain, Type};

pub(super) const RULES: Rules = Rules {
    spell: snake,
    types: "Option Self String Vec",
    cases: "Self",
    members: "abstract as async await become box break const continue crate do dyn else enum \
              extern false final fn for gen if impl in let loop macro match mod move mut override \
              priv pub ref return self static struct super trait true try type typeof unsafe \
              unsized use virtual where while yield",
    // These names are reserved, because a method of the program would shadow the client's own.
    methods: "ask change change_paying clone deref into new object_address operations simulate \
              to_owned with_timeout",
    parameters: "",
    tuples: 1..=12,
    takes_any_key: false,
};

/// The flavour of client to generate: asynchronous or blocking.
struct Form {
    /// The path of the library module that this flavour uses.
    library: &'static str,
    is_async: bool,
}

pub(super) fn write(program: &Program) -> String {
    let types = each(&program.types, "", declare);
    let asynchronous = client(program, &Form { library: "smt_client", is_async: true });
    let blocking = client(program, &Form { library: "smt_client::blocking", is_async: false });
    let blocking = each(blocking.lines(), "\n", |line| format!("    {line}").trim_end().to_owned());
    format!(
        "#![allow(dead_code, missing_docs, nonstandard_style, unused_imports, clippy::all, reason \
         = \"the program chooses names and methods\")]
{types}
{asynchronous}
/// The same client for code without `async`.
pub mod blocking {{
    use super::*;

{blocking}
}}
"
    )
}

fn client(
    Program { name, text, methods, events, create, presence, .. }: &Program,
    form: &Form,
) -> String {
    let (text, library) = (comment(text, ""), form.library);
    let (methods, events) =
        (each(methods, "", |of| method(of, form)), each(events, "", |of| event(of, form)));
    let (create, presence) =
        (constructor(create, form), each(presence, "", |of| presence_field(of, form)));
    format!(
        "{text}#[derive(Clone)]
pub struct {name} {{
    object: {library}::SharedObject,
}}

impl std::ops::Deref for {name} {{
    type Target = {library}::SharedObject;

    fn deref(&self) -> &Self::Target {{
        &self.object
    }}
}}

impl {name} {{
    /// Without a signer it can only read.
    pub fn new(connection: &{library}::Connection, address: smt_client::Address, signer: \
         Option<&dyn smt_client::Signer>) -> Self {{
        Self {{ object: {library}::SharedObject::new(connection, address, signer) }}
    }}

    /// The same client, but its calls and reads give up after this time.
    #[must_use]
    pub fn with_timeout(&self, timeout: std::time::Duration) -> Self {{
        Self {{ object: self.object.with_timeout(timeout) }}
    }}
{create}{presence}{methods}{events}}}
"
    )
}

fn method(
    Method { id, name, kind, text, arguments, returns, payable }: &Method,
    form: &Form,
) -> String {
    let (answer, verb) = match (kind, form.is_async) {
        (MethodKind::Getter, _) => (format!("{}::Answer", form.library), "ask"),
        (_, true) => ("smt_client::Call".into(), "change"),
        (_, false) => ("smt_client::Result".into(), "change"),
    };
    let (parameters, values) = passed(arguments);
    let (verb, pay, paid) = if *payable {
        ("change_paying", ", pay: smt_client::Pay", ", pay")
    } else {
        (verb, "", "")
    };
    format!(
        "\n{}    pub fn {name}(&self{parameters}{pay}) -> {answer}<{}> {{\n        \
         self.object.{verb}({id}, &[{values}]{paid})\n    }}\n",
        comment(text, "    "),
        shown(returns),
    )
}

fn constructor(
    (name, arguments): &(String, Vec<Named>),
    Form { library, is_async }: &Form,
) -> String {
    let (function, wait) = if *is_async { ("async fn", ".await") } else { ("fn", "") };
    let (parameters, values) = passed(arguments);
    format!(
        "
    /// Creates an object of a published program, owned by the signer.
    pub {function} {name}(connection: &{library}::Connection, program: smt_client::Digest, signer: \
         &dyn smt_client::Signer{parameters}) -> smt_client::Result<Self> {{
        connection.create_with(program, signer, &[{values}]){wait}.map(|address| \
         Self::new(connection, address, Option::Some(signer)))
    }}
"
    )
}

/// Returns the parameter list of a generated method, and the expressions that pass the arguments to
/// the library.
fn passed(arguments: &[Named]) -> (String, String) {
    let pass = |Named { name, of }: &Named| match of {
        Type::Plain(Plain::String) => (format!(", {name}: &str"), format!("&{name}.to_owned()")),
        _ => (format!(", {name}: {}", shown(of)), format!("&{name}")),
    };
    let (parameters, values): (String, Vec<_>) = arguments.iter().map(pass).unzip();
    (parameters, values.join(", "))
}

fn presence_field(Named { name, of }: &Named, Form { library, .. }: &Form) -> String {
    let head = format!("pub fn {name}(&self) -> {library}::Presence<{}>", shown(of));
    format!("\n    {head} {{\n        {library}::Presence::new(&self.object)\n    }}\n")
}

fn event(Event { name, method, text, of }: &Event, form: &Form) -> String {
    let (function, stream, wait) =
        if form.is_async { ("async fn", "Watch", ".await") } else { ("fn", "Iter", "") };
    let stream = format!("{}::{stream}<smt_client::Event<{}>>", form.library, shown(of));
    format!(
        "\n{}    pub {function} {method}(&self, from: Option<u64>) -> \
         smt_client::Result<{stream}> {{
        self.object.events(\"{name}\", from){wait}
    }}
",
        comment(text, "    "),
    )
}

fn declare(of: &Type) -> String {
    let (word, lines) = match of {
        Type::Record { fields, .. } if is_page_range(fields) => {
            return format!("\npub type {of} = smt_client::PageRange;\n");
        }
        Type::Record { fields, .. } => {
            if let Some(item) = page_item(fields) {
                return format!("\npub type {of} = smt_client::Page<{}>;\n", shown(item));
            }
            (
                "pub struct",
                each(fields, "", |field| {
                    format!("        pub {}: {},\n", field.name, shown(&field.of))
                }),
            )
        }
        Type::Choice { cases, .. } => {
            let known = each(cases.iter().enumerate(), "", |(place, case)| {
                format!("        {} = {place},\n", variant(case))
            });
            let unknown =
                Names::new(&each(cases, " ", |case| case.name.clone())).free("Unknown".into());
            let word = if are_words(cases) {
                "#[derive(Copy, Eq, PartialOrd, Ord, Hash)]\n    pub enum"
            } else {
                "pub enum"
            };
            (word, format!("{known}        _ => {unknown},\n"))
        }
        _ => return String::new(),
    };
    format!("\nsmt_client::data! {{\n    {word} {of} {{\n{lines}    }}\n}}\n")
}

/// Writes one variant for the `data!` macro. The macro needs names even for unnamed fields, so
/// these are called `_0`, `_1` and so on.
fn variant(case: &Case) -> String {
    let fields = |start| {
        each(&case.fields, ", ", |Named { name, of }| format!("{start}{name}: {}", shown(of)))
    };
    match case {
        _ if case.is_unit() => case.name.clone(),
        _ if case.is_tuple() => format!("{}({})", case.name, fields("_")),
        _ => format!("{} {{ {} }}", case.name, fields("")),
    }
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
        Type::Bytes { bytes } => format!("smt_client::ByteArray<{bytes}>"),
        Type::Array { array, len } => format!("[{}; {len}]", shown(array)),
        Type::Set { set } => format!("std::collections::BTreeSet<{}>", shown(set)),
        Type::Map { key, map } => {
            format!("std::collections::BTreeMap<{}, {}>", shown(key), shown(map))
        }
        Type::Tuple { tuple } => {
            format!("({}{})", each(tuple, ", ", shown), if tuple.len() == 1 { "," } else { "" })
        }
        Type::Record { record: name, .. } | Type::Choice { choice: name, .. } => name.clone(),
    }
}

/// Formats untrusted `text` as a doc comment. The text is a single line with single spaces, so it
/// cannot contain a doctest that `cargo test` would run. `<` is escaped, because rustdoc passes
/// HTML through.
fn comment(text: &str, indent: &str) -> String {
    if text.is_empty() {
        String::new()
    } else {
        format!("{indent}/// {}\n", text.replace('<', "&lt;"))
    }
}
