//! Generates the Rust client of a program, which builds on the library in `sdk/rust`.

use crate::clean::{
    Event, Names, Program, Rules, is_fieldless, is_page_range, map_join, page_item, snake,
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
    // These names are reserved, because a program's method with such a name would shadow a built-in
    // method of the client.
    methods: "ask change change_paying clone deref into new object_address operations simulate \
              to_owned waiting_for_messages with_id with_timeout",
    parameters: "",
    tuples: 1..=12,
    takes_any_key: false,
};

struct Flavour {
    /// The path of the library module that this flavour uses.
    library: &'static str,
    is_async: bool,
}

pub(super) fn write(program: &Program) -> String {
    let types = map_join(&program.types, "", declare);
    let asynchronous = client(program, &Flavour { library: "smt_client", is_async: true });
    let blocking = client(program, &Flavour { library: "smt_client::blocking", is_async: false });
    let blocking =
        map_join(blocking.lines(), "\n", |line| format!("    {line}").trim_end().to_owned());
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
    Program { name, text, methods, waiting, events, create, presence, .. }: &Program,
    flavour: &Flavour,
) -> String {
    let (text, library) = (comment(text, ""), flavour.library);
    let (methods, events) = (
        map_join(methods, "", |of| method(of, flavour, *waiting == Some(of.id))),
        map_join(events, "", |of| event(of, flavour)),
    );
    let (create, presence) =
        (constructor(create, flavour), map_join(presence, "", |of| presence_field(of, flavour)));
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

    /// The same client, for one call with this request id. That call runs at most once.
    #[must_use]
    pub fn with_id(&self, id: impl std::convert::Into<Option<smt_client::RequestId>>) -> Self {{
        Self {{ object: self.object.with_id(id) }}
    }}

    /// The same client, but its calls also wait for the messages that they cause.
    #[must_use]
    pub fn waiting_for_messages(&self) -> Self {{
        Self {{ object: self.object.waiting_for_messages() }}
    }}
{create}{presence}{methods}{events}}}
"
    )
}

/// Generates the client's method for one getter or mutator.
fn method(
    Method { id, name, kind, text, arguments, returns, payable, caller_pays }: &Method,
    flavour: &Flavour,
    waits: bool,
) -> String {
    let (answer, verb) = match (kind, flavour.is_async) {
        (MethodKind::Getter, _) => (format!("{}::Answer", flavour.library), "ask"),
        (_, true) => ("smt_client::Call".into(), "change"),
        (_, false) => ("smt_client::Result".into(), "change"),
    };
    let (parameters, values) = parameters_and_values(arguments);
    let (verb, pay, paid) =
        if *payable { ("change_paying", ", pay: u64", ", pay") } else { (verb, "", "") };
    let own_gas = if *caller_pays { ".with_own_gas()" } else { "" };
    let waiting = if waits { ".waiting_for_messages()" } else { "" };
    format!(
        "\n{}    pub fn {name}(&self{parameters}{pay}) -> {answer}<{}> {{\n        \
         self.object{own_gas}{waiting}.{verb}({id}, &[{values}]{paid})\n    }}\n",
        comment(text, "    "),
        type_name(returns),
    )
}

/// Generates the associated function `name`, which creates a new object and returns a client for
/// it. `arguments` are those of the program's `init` method.
fn constructor(
    (name, arguments): &(String, Vec<Named>),
    Flavour { library, is_async }: &Flavour,
) -> String {
    let (function, wait) = if *is_async { ("async fn", ".await") } else { ("fn", "") };
    let (parameters, values) = parameters_and_values(arguments);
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
fn parameters_and_values(arguments: &[Named]) -> (String, String) {
    let pass = |Named { name, of }: &Named| match of {
        Type::Plain(Plain::String) => (format!(", {name}: &str"), format!("&{name}.to_owned()")),
        _ => (format!(", {name}: {}", type_name(of)), format!("&{name}")),
    };
    let (parameters, values): (String, Vec<_>) = arguments.iter().map(pass).unzip();
    (parameters, values.join(", "))
}

fn presence_field(Named { name, of }: &Named, Flavour { library, .. }: &Flavour) -> String {
    let head = format!("pub fn {name}(&self) -> {library}::Presence<{}>", type_name(of));
    format!("\n    {head} {{\n        {library}::Presence::new(&self.object)\n    }}\n")
}

fn event(Event { name, method, text, of }: &Event, flavour: &Flavour) -> String {
    let (function, stream, wait) =
        if flavour.is_async { ("async fn", "Watch", ".await") } else { ("fn", "Iter", "") };
    let stream = format!("{}::{stream}<smt_client::Event<{}>>", flavour.library, type_name(of));
    format!(
        "\n{}    pub {function} {method}(&self, from: Option<u64>) -> \
         smt_client::Result<{stream}> {{
        self.object.events(\"{name}\", from){wait}
    }}
",
        comment(text, "    "),
    )
}

/// Generates the declaration of a record or a choice, inside the library's `data!` macro, which
/// implements its encoding.
///
/// The pagination types `PageRange` and `Page` become aliases of the library's types, so that the
/// library can page through the program's results.
fn declare(of: &Type) -> String {
    // In the format strings below, `{of}` prints the name of the record or choice.
    let (word, lines) = match of {
        Type::Record { fields, .. } if is_page_range(fields) => {
            return format!("\npub type {of} = smt_client::PageRange;\n");
        }
        Type::Record { fields, .. } => {
            if let Some(item) = page_item(fields) {
                return format!("\npub type {of} = smt_client::Page<{}>;\n", type_name(item));
            }
            (
                "pub struct",
                map_join(fields, "", |field| {
                    format!("        pub {}: {},\n", field.name, type_name(&field.of))
                }),
            )
        }
        Type::Choice { cases, .. } => {
            let known = map_join(cases.iter().enumerate(), "", |(place, case)| {
                format!("        {} = {place},\n", variant(case))
            });
            let unknown = Names::new(&map_join(cases, " ", |case| case.name.clone()))
                .reserve("Unknown".into());
            let word = if is_fieldless(cases) {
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
        map_join(&case.fields, ", ", |Named { name, of }| {
            format!("{start}{name}: {}", type_name(of))
        })
    };
    match case {
        _ if case.is_unit() => case.name.clone(),
        _ if case.is_tuple() => format!("{}({})", case.name, fields("_")),
        _ => format!("{} {{ {} }}", case.name, fields("")),
    }
}

fn type_name(of: &Type) -> String {
    syntax(of, |leaf| match leaf {
        Type::Bytes { bytes } => format!("smt_client::ByteArray<{bytes}>"),
        Type::Plain(Plain::Bytes) => "smt_client::Bytes".into(),
        _ => "smt_client::Address".into(),
    })
}

/// Returns the Rust syntax for a type, such as `Vec<u32>`. `library` writes the types that clients
/// and programs spell differently: addresses, and byte strings of any or of a fixed length.
pub(super) fn syntax(of: &Type, library: fn(&Type) -> String) -> String {
    let name = |of: &Type| syntax(of, library);
    match of {
        Type::Plain(Plain::Unit) => "()".into(),
        Type::Plain(Plain::String) => "String".into(),
        Type::Plain(Plain::Bytes | Plain::Address) | Type::Bytes { .. } => library(of),
        Type::Plain(word) => word.to_string(),
        Type::Option { option } => format!("Option<{}>", name(option)),
        Type::List { list } => format!("Vec<{}>", name(list)),
        Type::Array { array, len } => format!("[{}; {len}]", name(array)),
        Type::Set { set } => format!("std::collections::BTreeSet<{}>", name(set)),
        Type::Map { key, map } => {
            format!("std::collections::BTreeMap<{}, {}>", name(key), name(map))
        }
        Type::Tuple { tuple } => {
            format!("({}{})", map_join(tuple, ", ", name), if tuple.len() == 1 { "," } else { "" })
        }
        Type::Record { record: name, .. } | Type::Choice { choice: name, .. } => name.clone(),
    }
}

/// Formats untrusted `text` as a doc comment. The text is a single line with single spaces, so it
/// cannot contain a doctest that `cargo test` would run. `<` is escaped, because rustdoc passes
/// HTML through.
pub(super) fn comment(text: &str, indent: &str) -> String {
    if text.is_empty() {
        String::new()
    } else {
        format!("{indent}/// {}\n", text.replace('<', "&lt;"))
    }
}
