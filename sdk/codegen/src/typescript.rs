//! Generates the TypeScript client of a program, which builds on the package `smt-client` in
//! `sdk/typescript`, or on a copy of that package.
//!
//! The generated code passes the library a codec for each type, such as `t.list(t.u32)`, which
//! converts values to bytes and back. The library calls a codec a `Form`.

use crate::clean::{Event, Program, Rules, camel, is_fieldless, map_join};
use crate::library::Library;
use smt_ledger::objects::{Case, Method, MethodKind, Named, Plain, Type};

pub(super) const RULES: Rules = Rules {
    spell: camel,
    types: "Address Answer Array CallOptions Connection CreateOptions Map Object ObjectEvent \
            PayingOptions Presence Promise Set SharedObject Signer Stream Uint8Array WaitOptions",
    cases: "",
    members: "",
    // The last five names are reserved because JavaScript calls such methods implicitly.
    methods: "ask change changePaying constructor events objectAddress operations proofOf \
              simulate simulateChange then toJSON toLocaleString toString valueOf",
    parameters: "arguments await break case catch class const continue debugger default delete do \
                 else enum eval export extends false finally for function if implements import in \
                 instanceof interface let new null options package private protected public \
                 return static super switch t this throw true try typeof undefined var void while \
                 with yield",
    tuples: 0..=usize::MAX,
    takes_any_key: true,
};

pub(super) fn write(
    Program { name, text, types, methods, waiting, events, create, presence, library }: &Program,
) -> String {
    let types = map_join(types, "", declare);
    let method_code = |method: &Method| method_code(method, *waiting == Some(method.id));
    let first: Vec<_> =
        presence.iter().map(presence_field).chain([constructor(name, create)]).collect();
    // This is the code without the program's documentation. It serves only to find the imports.
    let code = first.concat()
        + &map_join(methods, "", method_code)
        + &map_join(events, "", event_code)
        + &types;
    // Import only what the code uses, because strict projects refuse unused imports.
    let has_getter = methods.iter().any(|method| method.kind == MethodKind::Getter);
    let imports = [
        ("type Address", code.contains("t.address")),
        ("type Answer", has_getter),
        ("type CallOptions", code.contains("options?: CallOptions")),
        ("type Connection", true),
        ("type CreateOptions", true),
        ("type ObjectEvent", !events.is_empty()),
        ("type PayingOptions", methods.iter().any(|method| method.payable)),
        ("Presence", presence.is_some()),
        ("SharedObject", true),
        ("type Signer", true),
        ("type Stream", !events.is_empty()),
        ("t", true),
        ("type WaitOptions", has_getter),
    ];
    let methods = methods.iter().map(|method| comment(&method.text, "  ") + &method_code(method));
    let events = events.iter().map(|event| comment(&event.text, "  ") + &event_code(event));
    let from = if *library == Library::Package { "smt-client" } else { "./smt-client/index.js" };
    format!(
        "import {{ {} }} from \"{from}\";\n{types}\n{}export class {name} extends SharedObject \
         {{\n{}}}\n",
        map_join(imports.iter().filter(|(_, is_needed)| *is_needed), ", ", |(name, _)| (*name)
            .to_owned()),
        comment(text, ""),
        map_join(first.into_iter().chain(methods).chain(events), "\n", |member| member),
    )
}

/// Generates the client's method for one getter or mutator.
fn method_code(method: &Method, waits: bool) -> String {
    let Method { id, name, kind, arguments, returns, payable, caller_pays, .. } = method;
    let defaults = [(*caller_pays, "ownGas: true, "), (waits, "waitForMessages: true, ")];
    let passed = match map_join(defaults.iter().filter(|(is_set, _)| *is_set), "", |it| it.1.into())
    {
        defaults if defaults.is_empty() => "options".to_owned(),
        defaults => format!("{{ {defaults}...options }}"),
    };
    let (answer, verb, options) = match (kind, payable) {
        (MethodKind::Getter, _) => ("Answer", "ask", "WaitOptions"),
        (_, false) => ("Promise", "change", "CallOptions"),
        (_, true) => ("Promise", "changePaying", "PayingOptions"),
    };
    format!(
        "  {name}({}): {answer}<{}> {{\n    return this.{verb}({id}, {}, {}, {passed});\n  }}\n",
        parameters(arguments, options),
        type_name(returns),
        values(arguments),
        codec(returns),
    )
}

/// Generates the static method `name`, which creates a new object and returns a client for it.
/// `arguments` are those of the program's `init` method.
fn constructor(class: &str, (name, arguments): &(String, Vec<Named>)) -> String {
    format!(
        "  /** Creates an object of a published program, owned by the signer. */
  static async {name}(connection: Connection, program: string, signer: Signer, {}): \
         Promise<{class}> {{
    return new {class}(connection, await connection.createWith(program, signer, {}, options), \
         signer);
  }}
",
        parameters(arguments, "CreateOptions"),
        values(arguments),
    )
}

/// Generates a list of typed parameters, which ends with an optional parameter of the type named by
/// `options`.
fn parameters(arguments: &[Named], options: &str) -> String {
    map_join(arguments, "", |Named { name, of }| format!("{name}: {}, ", type_name(of)))
        + "options?: "
        + options
}

/// Returns two expressions: the codec for the tuple of arguments, and the array of their values.
fn values(arguments: &[Named]) -> String {
    let codecs = map_join(arguments, ", ", |argument| codec(&argument.of));
    format!("t.tuple({codecs}), [{}]", map_join(arguments, ", ", |argument| argument.name.clone()))
}

fn presence_field(Named { name, of }: &Named) -> String {
    format!("  readonly {name}: Presence<{}> = new Presence(this, {});\n", type_name(of), codec(of))
}

fn event_code(Event { name, method, of, .. }: &Event) -> String {
    format!(
        "  {method}(from?: bigint): Stream<ObjectEvent<{}>> {{\n    return \
         this.events(\"{name}\", {}, from);\n  }}\n",
        type_name(of),
        codec(of),
    )
}

/// Generates the declaration of a record or a choice, and a function of the same name that returns
/// its codec.
///
/// A record becomes an interface. A choice becomes a union of strings if no variant has fields, and
/// otherwise a tagged union.
fn declare(of: &Type) -> String {
    match of {
        Type::Record { record, fields } => format!(
            "\nexport interface {record} {{\n{}}}\nconst {record} = () => t.record<{record}>({{ \
             {} }});\n",
            map_join(fields, "", |field| format!("  {}: {};\n", field.name, type_name(&field.of))),
            map_join(fields, ", ", |field| format!("{}: {}", field.name, codec(&field.of))),
        ),
        Type::Choice { choice, cases } if is_fieldless(cases) => format!(
            "\nexport type {choice} = {}\"unknown\";\nconst {choice} = () => \
             t.choice<{choice}>({});\n",
            map_join(cases, "", |case| format!("\"{}\" | ", case.name)),
            map_join(cases, ", ", |case| format!("\"{}\"", case.name)),
        ),
        Type::Choice { choice, cases } => format!(
            "\nexport type {choice} =\n{}  | {{ tag: \"unknown\" }};\nconst {choice} = () => \
             t.variants<{choice}>({});\n",
            map_join(cases, "", variant),
            map_join(cases, ", ", |case| format!("[\"{}\", {}]", case.name, fields(case, codec))),
        ),
        _ => String::new(),
    }
}

/// Generates one member of a tagged union, such as `| { tag: "Move", value: number }`.
fn variant(case: &Case) -> String {
    let value = match case.fields.as_slice() {
        [] => String::new(),
        [only] if case.is_tuple() => format!(", value: {}", type_name(&only.of)),
        _ => format!(", value: {}", fields(case, type_name)),
    };
    format!("  | {{ tag: \"{}\"{value} }}\n", case.name)
}

/// Writes a variant's fields as an array if they are unnamed, or else as an object. `write`
/// produces either the type or the codec of each field.
fn fields(case: &Case, write: fn(&Type) -> String) -> String {
    match case.is_tuple() {
        true => format!("[{}]", map_join(&case.fields, ", ", |field| write(&field.of))),
        false => format!(
            "{{ {} }}",
            map_join(&case.fields, ", ", |Named { name, of }| format!("{name}: {}", write(of)))
        ),
    }
}

fn type_name(of: &Type) -> String {
    match of {
        Type::Plain(Plain::Unit) => "void".into(),
        Type::Plain(Plain::Bool) => "boolean".into(),
        Type::Plain(Plain::U64 | Plain::I64 | Plain::U128 | Plain::I128) => "bigint".into(),
        Type::Plain(Plain::String | Plain::Char) => "string".into(),
        Type::Plain(Plain::Bytes) | Type::Bytes { .. } => "Uint8Array".into(),
        Type::Plain(Plain::Address) => "Address".into(),
        Type::Plain(_) => "number".into(),
        Type::Option { option } => format!("{} | null", type_name(option)),
        Type::List { list: of } | Type::Array { array: of, .. } => {
            format!("Array<{}>", type_name(of))
        }
        Type::Set { set } => format!("Set<{}>", type_name(set)),
        Type::Map { key, map } => format!("Map<{}, {}>", type_name(key), type_name(map)),
        Type::Tuple { tuple } => format!("[{}]", map_join(tuple, ", ", type_name)),
        Type::Record { record: name, .. } | Type::Choice { choice: name, .. } => name.clone(),
    }
}

fn codec(of: &Type) -> String {
    match of {
        Type::Plain(word) => format!("t.{word}"),
        Type::Option { option } => format!("t.option({})", codec(option)),
        Type::List { list } => format!("t.list({})", codec(list)),
        Type::Bytes { bytes } => format!("t.byteArray({bytes})"),
        Type::Array { array, len } => format!("t.list({}, {len})", codec(array)),
        Type::Set { set } => format!("t.set({})", codec(set)),
        Type::Map { key, map } => format!("t.map({}, {})", codec(key), codec(map)),
        Type::Tuple { tuple } => format!("t.tuple({})", map_join(tuple, ", ", codec)),
        Type::Record { record: name, .. } | Type::Choice { choice: name, .. } => {
            format!("{name}()")
        }
    }
}

/// Formats untrusted `text` as a doc comment. `@` is escaped, because compilers and bundlers obey
/// `@` directives in comments.
fn comment(text: &str, indent: &str) -> String {
    let text = text.replace("*/", "* /").replace('@', "&#64;");
    if text.is_empty() { text } else { format!("{indent}/** {text} */\n") }
}
